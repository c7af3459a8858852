"""Runs the order job on a Trivet cluster, with `trivet bench job`."""

import collections
import contextlib
import dataclasses
import decimal
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import Any, ClassVar

from . import counters
from .linked import wait_until
from .orders import SHIPPED_TABLE, SHIPPED_VIEWS
from .shop import LIST_ORDERS, Shop, Totals
from .stores import DEADLINE, Store, helpers
from .workloads import CALLERS, Sample, Workload

OPERATIONS_MAX = 10_000_000  # of `trivet bench job`
BESIDE_USER = "--keys-beside-user"
UNCOUNTED = range(2**40, 2**40 + OPERATIONS_MAX)  # order numbers that no round reaches
RESTARTS_MAX = 12  # a node compacts its data at seven to nine new files
LAST_TO_COMPACT = 2  # this node waits for nine files, so it is the most likely one to still have fresh data


def set_up(store: Store, shards: int) -> None:
    """Creates the tables of orders, and waits for their views and carriers."""
    store.cluster.trivet("order", "setup", "--checkout", "--shards", str(shards), *DEADLINE)
    store.wait_for_carriers()
    wait_for_views(store)


def wait_for_views(store: Store) -> None:
    """Waits until the views are ready, and also local if the orders have an owner."""
    def are_local() -> bool:
        table = store.cluster.trivet("table", "describe", SHIPPED_TABLE, *DEADLINE)
        return not table.get("owner") or set(SHIPPED_VIEWS) <= set(table.get("local_views") or ())

    wait_until("the views to be READY", lambda: all(view["state"] == "READY" for view in store.cluster.trivet("view", "list")))
    wait_until("the views to be local", are_local)


class OrderService(Shop):
    def __init__(self, store: Store, users: int, even_users: bool = False) -> None:
        super().__init__(store.name, users)
        self.store = store
        self.client = os.environ.get("JOB_CLIENT") or store.cluster.binary
        self.even_users = even_users
        self.order_ids: dict[range, str] = {}  # of each round of creates

    def leaders(self) -> list[int]:
        """The nodes that lead shards of the orders, beginning with the one that leads most."""
        def find() -> list[int]:
            led = collections.Counter(shard["leader"] for shard in self.store.cluster.shards() if shard["table"] == SHIPPED_TABLE)
            return [node for node, _ in led.most_common() if node]

        return wait_until("the orders have a leader", find)

    def command(self, call: str, numbers: range, callers: int, nodes: Sequence[int]) -> list[str]:
        """A `trivet bench job` against these nodes. JOB_CLIENT names another binary for that."""
        cluster = self.store.cluster
        endpoints = cluster.environment["TRIVET_ENDPOINTS"].split(",")
        return [self.client, "bench", "job", "-o", "json",
                *(["--even-users"] if self.even_users else []),
                f"--first={numbers.start}", f"--ops={len(numbers)}", f"--users={self.users}", f"--concurrency={callers}",
                "--endpoints", ",".join(endpoints[node - 1] for node in nodes), *(() if call == "job" else ("--only", call))]

    def check_fixed_rates(self) -> None:
        """Exits unless the client can keep a rate, so that a group fails before its long set-up."""
        if "--report-every" not in subprocess.check_output([self.client, "bench", "job", "--help"], text=True):
            sys.exit("this binary cannot run jobs at a fixed rate: name a newer one in JOB_CLIENT")

    def bench(self, call: str, numbers: range, callers: int, nodes: Sequence[int], *arguments: str) -> Sample:
        report = json.loads(subprocess.check_output([*self.command(call, numbers, callers, nodes), *arguments], text=True))
        helpers.count_failures(report["errors"])
        return self.accept(call, numbers, report)

    def accept(self, call: str, numbers: range, report: Any) -> Sample:
        """Checks the report of a run, and adds its orders to the expected totals."""
        if call in ("list", "job") and report["listed_orders"] != LIST_ORDERS * report["ops"]:
            sys.exit(f"{report['ops']} lists of {self.name} had only {report['listed_orders']} orders")
        self.expected.add(call, numbers[:report["ops"]])

        latency = report["latency"]
        return Sample(report["ops"], report["seconds"], sum(report["errors"].values()), latency["p50_us"] / 1e3,
                      latency["p99_us"] / 1e3, catch_up_seconds=report["catch_up_s"],
                      counts={"client_us": report["client_cpu_s"] * 1e6})

    def fill_lists(self, callers: int = CALLERS, *arguments: str) -> None:
        self.bench("create", range(LIST_ORDERS * self.users), callers, self.leaders(), *DEADLINE, *arguments)

    @contextlib.contextmanager
    def saturated(self, callers: int) -> Iterator[subprocess.Popen[bytes]]:
        """Runs jobs without a gap during the block. They give no report, so the expected totals are read afterwards."""
        command = [*self.command("job", UNCOUNTED, callers, self.store.cluster.nodes), *DEADLINE]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as load:
            try:
                yield load
                if load.poll() is not None:
                    sys.exit(f"the jobs on {self.name} have ended with exit code {load.returncode}")
            finally:
                load.kill()

        def are_totals_stable() -> bool:
            self.expected = self.totals()
            time.sleep(1)
            return self.totals() == self.expected

        wait_until("the last jobs to end", are_totals_stable)

    def measure(self, call: str, numbers: range, callers: int, library: bool) -> dict[int, Sample]:
        leader = self.leaders()[:1]
        with tempfile.NamedTemporaryFile(prefix="trivet-ids-") as file:
            ids = pathlib.Path(file.name)
            if call == "pay":
                ids.write_text(self.order_ids.pop(numbers))
            arguments = ["--ids", file.name] if call in ("create", "pay") else []
            if library:
                arguments.append("--library")
            with counters.counting(self.store, traced=False) as counts:
                sample = self.bench(call, numbers, callers, leader, *arguments)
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
        has_stock = any(table["name"] == "product_stock" for table in self.store.cluster.trivet("table", "list", *DEADLINE))
        return Totals(sum(user["orders"] for user in users), int(100 * sum(user["spent"] for user in users)),
                      sum(self.values("product_stock")) if has_stock else 0)

    def disk_bytes(self) -> tuple[float, float]:
        """No command compacts a node. But each restart writes the memtable to a file, and enough files start a compaction."""
        cluster = self.store.cluster
        node = min(LAST_TO_COMPACT, len(cluster.nodes))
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
    """The order job for a given time. `keys` is the number of users."""

    DEFERRED_SECONDS: ClassVar = 0.2  # a run itself waits for the views, so only followers still have work

    service: OrderService
    beside_user: bool = False
    leaders: list[int] = dataclasses.field(default_factory=list, init=False)

    def create(self, store: Store) -> None:
        set_up(store, self.shards)

    def fill(self, store: Store) -> None:
        self.service.fill_lists()

    def before_round(self) -> None:
        self.leaders[:] = self.service.leaders()

    def run(self, store: Store, seconds: float) -> Sample:
        first = self.service.expected.orders
        return self.service.bench("job", range(first, first + OPERATIONS_MAX), self.callers, self.leaders,
                                  f"--time={seconds * 1e3:.0f}ms", *DEADLINE, *([BESIDE_USER] if self.beside_user else []))
