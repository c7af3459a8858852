"""The groups top-ten and cold-reads of cluster/compare: calls on rows that have moved often, or have left the caches."""

import argparse
import base64
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.parse
from collections.abc import Iterator, Sequence
from typing import Any

from . import counters, goals, stores
from .stores import DEADLINE, Store
from .tables import markdown, number, spread

BASE = 11600  # port numbers start here
TIMEOUT_SECONDS = 60
PRODUCTS, TOP, READS = 1_000, 10, 200
RANKING = {"name": "best", "kind": "aggregate", "shards": 1, "aggregates": {"sold": "sum(pieces)"}, "order_by": ["-sold"],
           "sources": [{"table": "lines", "partition_by": "month", "group_by": ["product"]}]}
COLD_CALLS, COLD_CALLERS = 128, 32
COLD_ROWS, COLD_ROW_BYTES = 1_600, 8_000  # few of the chosen rows then share a block


class HttpCaller(http.client.HTTPConnection):
    def __init__(self, store: Store, node: int) -> None:
        super().__init__("127.0.0.1", store.cluster.http_base + node, timeout=2 * TIMEOUT_SECONDS)

    def call(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Any:
        """Exits with the reason if the call fails."""
        self.request(method, path, None if body is None else json.dumps(body),
                     {"Trivet-Timeout": f"{TIMEOUT_SECONDS}s", "Content-Type": "application/json", **(headers or {})})
        response = self.getresponse()
        text = response.read().decode()
        if response.status >= http.HTTPStatus.MULTIPLE_CHOICES:
            sys.exit(f"{method} {path} failed: {text}")
        return json.loads(text or "null")


def leader_of(store: Store, table: str) -> int:
    store.cluster.wait_for_leaders(TIMEOUT_SECONDS)
    return int(store.cluster.trivet("shard", "list", table)[0]["leader"])


def order_line(name: str, product: int) -> dict[str, object]:
    return {"id": name, "month": "may", "product": product, "pieces": 1}


def baskets(sales: int) -> Iterator[list[int]]:
    """The products of each order. Product n is in every nth order, as Zipf's law has it."""
    chance = random.Random(1)
    phases = {product: chance.randrange(product) for product in range(1, PRODUCTS + 1)}
    for order in itertools.count():
        basket = [product for product, phase in phases.items() if order % product == phase][:sales]
        if not basket:
            return
        sales -= len(basket)
        yield basket


def sell(caller: HttpCaller, order: int, basket: Sequence[int]) -> None:
    def encoded(text: str) -> str:
        return base64.b64encode(text.encode()).decode()

    lines = [order_line(f"{{{order}}}:{product}", product) for product in basket]
    puts = [{"key": encoded(str(line["id"])), "put": {"value": encoded(json.dumps(line))}} for line in lines]
    caller.call("POST", "/trivet.v1.Kv/Batch", {"table": "lines", "operations": puts})
    # Without this wait, the view would combine several sales of a product into one move of its row.
    best_sellers(caller, 1)


def best_sellers(caller: HttpCaller, count: int) -> list[int]:
    """The sold pieces of the first products."""
    sold: list[int] = []
    cursor = ""
    while True:
        page = caller.call("GET", f"/v1/tables/best/rows?tag=may&limit={count - len(sold)}{cursor}")
        sold += [json.loads(row["value"])["sold"] for row in page["rows"]]
        if len(sold) == count or not page.get("cursor"):
            return sold
        cursor = f"&cursor={urllib.parse.quote(page['cursor'])}"


def cost_of_top(store: Store, caller: HttpCaller, expected: Sequence[int], reads: int) -> float:
    """The mean processor time of a read on all nodes, in µs."""
    before = counters.cpu_seconds(store.pids)
    for _ in range(reads):
        if (found := best_sellers(caller, TOP)) != expected:
            sys.exit(f"the best sellers have sold {found} pieces instead of {expected}")
    return (counters.cpu_seconds(store.pids) - before) * 1e6 / reads


def top_ten(wanted: argparse.Namespace, results: Any) -> None:
    """The group top-ten."""
    sold = dict.fromkeys(range(1, PRODUCTS + 1), 1)
    rows: list[list[str]] = []

    def measure(name: str) -> float:
        expected = sorted(sold.values(), reverse=True)[:TOP]
        counters.settle(store)
        first = cost_of_top(store, caller, expected, 1)
        costs = [cost_of_top(store, caller, expected, READS) for _ in range(wanted.rounds)]
        rows.append([name, number(first), spread(costs)])
        return statistics.median(costs)

    with stores.trivet("trivet", stores.helpers.find_or_build(), BASE) as store, tempfile.TemporaryDirectory() as directory:
        store.cluster.trivet("table", "create", "lines", "--hash")
        store.import_lines("lines", "{id}", (json.dumps(order_line(f"first-{product}", product)) + "\n" for product in sold))
        definition = pathlib.Path(directory, "view.json")
        definition.write_text(json.dumps(RANKING))
        store.cluster.trivet("view", "create", str(definition), "--wait", *DEADLINE)
        store.wait_for_carriers()

        with contextlib.closing(HttpCaller(store, leader_of(store, "best"))) as caller:
            before = measure("before the sales")
            for order, basket in enumerate(baskets(wanted.sales)):
                sell(caller, order, basket)
                sold.update({product: sold[product] + 1 for product in basket})
            after = measure(f"after {wanted.sales:,} sales")

    results.publish(markdown(("top ten", "first read, processor µs", "further reads, processor µs"), rows))
    results.goal(f"top ten after {wanted.sales:,} sales ÷ before, processor time", [after / before], 2, "",
                 most=goals.TOP_TEN_RATIO, applies=wanted.sales >= goals.SALES)


def in_flight(reads: Sequence[tuple[float, float]]) -> float:
    """The mean number of reads in progress, over the time in which there is any. A read is its start and its end."""
    busy = 0.0
    covered_until = 0.0
    for start, end in sorted(reads):
        busy += max(0, end - max(start, covered_until))
        covered_until = max(covered_until, end)
    return sum(end - start for start, end in reads) / busy


def restart_on_slow_disk(store: Store, log: pathlib.Path) -> None:
    """A restart also writes the memtables to files, and empties the caches."""
    library = log.with_name("slow_disk.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_name("slow_disk.c")], check=True)

    store.cluster.script("down")
    store.cluster.environment.update(LD_PRELOAD=str(library), SLOW_DISK_LOG=str(log))
    store.cluster.up()
    store.pids = store.cluster.pids()
    counters.settle(store)


def cold_reads(_: argparse.Namespace, results: Any) -> None:
    """The group cold-reads."""
    def put(key: int) -> None:
        with contextlib.closing(HttpCaller(store, leader)) as caller:
            caller.call("PUT", f"/v1/tables/users/rows/{key}", {}, {"If-Match": "*"})

    chance = random.Random(1)
    with tempfile.TemporaryDirectory() as directory, stores.trivet("trivet", stores.helpers.find_or_build(), BASE) as store:
        store.cluster.trivet("table", "create", "users", "--hash")
        store.import_lines("users", "{id}", (json.dumps({"id": key, "text": chance.randbytes(COLD_ROW_BYTES // 2).hex()}) + "\n"
                                             for key in range(COLD_ROWS)))
        log = pathlib.Path(directory, "reads")
        restart_on_slow_disk(store, log)
        leader = leader_of(store, "users")

        log.touch()
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(COLD_CALLERS) as pool:
            list(pool.map(put, chance.sample(range(COLD_ROWS), COLD_CALLS)))
        seconds = time.monotonic() - began
        time.sleep(1)  # followers apply the last entry later
        logged = [line.split() for line in log.read_text().splitlines()]

    by_node = {node: [(float(start), float(end)) for pid, start, end in logged if int(pid) == own]
               for node, own in enumerate(store.pids, 1)}
    if (fewest := min(map(len, by_node.values()))) < COLD_CALLS // 2:
        sys.exit(f"a node made only {fewest} file reads for {COLD_CALLS} puts, so its rows were not cold")

    rows = [["leader" if node == leader else "follower", len(reads), number(in_flight(reads))] for node, reads in by_node.items()]
    results.publish(markdown(("node", "file reads", "in flight, mean"), sorted(rows, reverse=True)),
                    f"The {COLD_CALLS} puts took {seconds:.2f} s.")
    results.goal(f"cold reads in flight during {COLD_CALLS} conditional puts, lowest node",
                 [min(map(in_flight, by_node.values()))], 1, "", least=goals.COLD_READS_IN_FLIGHT)
