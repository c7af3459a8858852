"""Runs the order job on a Trivet cluster, with `trivet bench job`."""

import collections
import dataclasses
import decimal
import json
import os
import pathlib
import subprocess
import sys
import tempfile
from typing import Any

from . import counters
from .linked import wait_until
from .orders import SHIPPED_TABLE, SHIPPED_VIEWS
from .shop import LIST_ORDERS, Shop, Totals
from .stores import DEADLINE, Store
from .workloads import CALLERS, Sample, Workload

OPERATIONS_MAX = 10_000_000  # of `trivet bench job`
RESTARTS_MAX = 12  # a node compacts its data at eight new files


def set_up(store: Store, shards: int) -> None:
    """Creates the tables of orders, and waits for their views and carriers."""
    cluster = store.cluster
    cluster.trivet("order", "setup", "--checkout", "--shards", str(shards), *DEADLINE)
    wait_until("the views are READY", lambda: all(view["state"] == "READY" for view in cluster.trivet("view", "list")))
    store.wait_for_carriers()


class OrderService(Shop):
    def __init__(self, store: Store, users: int) -> None:
        super().__init__(store.name, users)
        self.store = store
        self.order_ids: dict[range, str] = {}  # of each round of creates

    def leaders(self) -> list[int]:
        """The nodes that lead shards of the orders, beginning with the one that leads most."""
        def find() -> list[int]:
            led = collections.Counter(shard["leader"] for shard in self.store.cluster.shards() if shard["table"] == SHIPPED_TABLE)
            return [node for node, _ in led.most_common() if node]

        return wait_until("the orders have a leader", find)

    def bench(self, call: str, numbers: range, callers: int, nodes: list[int], *arguments: str) -> Sample:
        """Runs `trivet bench job` against these nodes. JOB_CLIENT names another binary for that."""
        cluster = self.store.cluster
        endpoints = cluster.environment["TRIVET_ENDPOINTS"].split(",")
        command = [os.environ.get("JOB_CLIENT") or cluster.binary, "bench", "job", "-o", "json", *arguments,
                   f"--first={numbers.start}", f"--ops={len(numbers)}", f"--users={self.users}", f"--concurrency={callers}",
                   "--endpoints", ",".join(endpoints[node - 1] for node in nodes), *(() if call == "job" else ("--only", call))]
        report = json.loads(subprocess.check_output(command, text=True))

        if call in ("list", "job") and report["listed_orders"] != LIST_ORDERS * report["ops"]:
            sys.exit(f"{report['ops']} lists of {self.name} had only {report['listed_orders']} orders")
        self.expected.add(call, numbers[:report["ops"]])

        latency = report["latency"]
        return Sample(report["ops"], report["seconds"], sum(report["errors"].values()), latency["p50_us"] / 1e3,
                      latency["p99_us"] / 1e3, catch_up_seconds=report["catch_up_s"],
                      counts={"client_us": report["client_cpu_s"] * 1e6})

    def measure(self, call: str, numbers: range, callers: int) -> dict[int, Sample]:
        leader = self.leaders()[:1]
        with tempfile.NamedTemporaryFile(prefix="trivet-ids-") as file:
            ids = pathlib.Path(file.name)
            if call == "pay":
                ids.write_text(self.order_ids.pop(numbers))
            with counters.counting(self.store, traced=False) as counts:
                sample = self.bench(call, numbers, callers, leader, *(("--ids", file.name) if call in ("create", "pay") else ()))
                counters.settle(self.store)
            if call == "create":
                self.order_ids[numbers] = ids.read_text()

        sample.counts |= counts
        return {callers: sample}

    def values(self, table: str) -> list[Any]:
        cluster = self.store.cluster
        rows = subprocess.check_output([cluster.binary, "export", table], env=cluster.environment, text=True)
        return [json.loads(json.loads(row)["value"], parse_float=decimal.Decimal) for row in rows.splitlines()]

    def totals(self) -> Totals:
        users = self.values("user_stats")
        return Totals(sum(user["orders"] for user in users), int(100 * sum(user["spent"] for user in users)),
                      sum(self.values("product_stock")))

    def disk_bytes(self) -> tuple[float, float]:
        """No command compacts a node. But each restart writes the memtable to a file, and enough files start a compaction."""
        cluster = self.store.cluster
        node = self.leaders()[0] % len(cluster.nodes) + 1
        fresh = self.bytes_after_restart(node)
        for _ in range(RESTARTS_MAX):
            if (size := self.bytes_after_restart(node)) < fresh:
                return fresh, size
        sys.exit(f"the files of node {node} have not shrunk after {RESTARTS_MAX} restarts: choose other --job-orders")

    def bytes_after_restart(self, node: int) -> float:
        cluster = self.store.cluster
        # The second write syncs the log, and with it the version that the first one has applied.
        for _ in range(2):
            cluster.trivet("incr", "product_stock", "bench-hot", "0", *DEADLINE)
        cluster.kill(node)
        cluster.up()
        self.store.pids = cluster.pids()

        def size_at_rest() -> float:
            metrics = cluster.metrics(node)
            is_compacting = metrics.get("trivet_storage_compaction_pending_bytes")
            return 0 if is_compacting else float(metrics.get("trivet_storage_data_table_bytes", 0))

        return wait_until("the node reports the size of its files", size_at_rest)


@dataclasses.dataclass(frozen=True)
class Jobs(Workload):
    """The order job for a given time, with callers at all nodes. `keys` is the number of users."""

    table: str = dataclasses.field(default=SHIPPED_TABLE, kw_only=True)
    services: dict[Store, OrderService] = dataclasses.field(default_factory=dict)

    def tables(self) -> list[str]:
        return [self.table, *SHIPPED_VIEWS]

    def create(self, store: Store) -> None:
        set_up(store, self.shards)
        self.services[store] = OrderService(store, self.keys)

    def fill(self, store: Store) -> None:
        service = self.services[store]
        service.bench("create", range(LIST_ORDERS * self.keys), CALLERS, service.leaders(), *DEADLINE)

    def run(self, store: Store, seconds: float) -> Sample:
        service = self.services[store]
        numbers = range(service.expected.orders, service.expected.orders + OPERATIONS_MAX)
        return service.bench("job", numbers, self.callers, list(store.cluster.nodes), f"--time={seconds * 1e3:.0f}ms", *DEADLINE)
