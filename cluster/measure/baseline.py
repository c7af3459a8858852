"""The groups baseline-* and view-updates of cluster/compare, which run beside the binary of --baseline."""

import argparse
import contextlib
import dataclasses
import gzip
import sys
import time
from collections.abc import Sequence
from typing import Any

from . import counters, goals, memory, orders, stores, views
from .job import HOT_CHECKOUT, USERS_MAX, measure, per_operation
from .order_service import Jobs, OrderService, set_up
from .rounds import Rounds, Series, prepare
from .stores import DEADLINE, Store
from .tables import number, spread
from .workloads import CALLERS, Sample, Workload

BASE = 11200  # port numbers start here; the second cluster starts ten higher
# The periodic comparison of views would add to the rounds of only one binary.
NO_SCRUB = stores.settings("views.scrub_percent=0")
DEMO_FILE = stores.helpers.ROOT / "cluster" / "demo" / "orders.jsonl.gz"
NOTICES_SECONDS = 4  # imported orders are foreign, and their notices are removed about two seconds later
WIDE_SHARDS, BURST_WRITES = 64, 128
LATE_UPDATE_SECONDS = 6  # a source shard defers an update without effects for up to five seconds


def start_both(stack: contextlib.ExitStack, wanted: argparse.Namespace, nodes: int = goals.FEW_NODES) -> list[Store]:
    """A cluster of the measured binary, followed by one of the baseline if there is one."""
    binaries = {"": stores.helpers.find_or_build(), "baseline, ": wanted.baseline}
    return [stack.enter_context(stores.trivet(role + stores.helpers.version_of(binary), binary, BASE + 10 * at, nodes, NO_SCRUB))
            for at, (role, binary) in enumerate(binaries.items()) if binary]


def add_pair(pair: Sequence[Series], most: float, results: Any) -> None:
    """The nodes must still run."""
    rows = results.table("operation", "target", "operations/s", "p99 ms", "processor µs", "busiest node, µs", "allocations",
                         "peak MiB of a node", "failed")
    for one in pair:
        counts = [per_operation(one.samples, count) for count in ("busiest_us", "allocations")]
        rows.append([one.workload.name, one.store.name, spread(one.rates), number(one.latency("p99_ms")), spread(one.costs),
                     *map(number, [*counts, memory.highest_peak(one.store)]), one.failed])

    ours, theirs = pair
    name = f"{ours.workload.name} on three nodes ÷ baseline"
    goals.add_cost_ratio(results, f"{name}, processor time", ours, theirs, most)
    goals.add_ratio(results, f"{name}, rate", "rate", pair)
    goals.add_budget(results, ours.store)


def job(wanted: argparse.Namespace, results: Any) -> None:
    """The group baseline-job."""
    with contextlib.ExitStack() as stack:
        services = [OrderService(store, USERS_MAX) for store in start_both(stack, wanted)]
        pair = [Series(Jobs("job", service.users, service, shards=wanted.job_shards), service.store) for service in services]
        prepare(pair)
        Rounds(wanted.rounds, wanted.seconds, wanted.json, Jobs.DEFERRED_SECONDS).alternate(pair, traced=False)

        add_pair(pair, goals.BASELINE_JOB_RATIO, results)
        for service in services:
            service.check_totals()


def checkout(wanted: argparse.Namespace, results: Any) -> None:
    """The group baseline-checkout."""
    with contextlib.ExitStack() as stack:
        services = [OrderService(store, USERS_MAX) for store in start_both(stack, wanted)]
        for service in services:
            set_up(service.store, wanted.job_shards)

        ours, theirs = measure(HOT_CHECKOUT, services, wanted, results)
        for service in services:
            service.check_totals()

    results.goal(f"{HOT_CHECKOUT.name} on three nodes ÷ baseline, rate", [ours.rate / theirs.rate], 2, "",
                 least=goals.BASELINE_CHECKOUT_RATIO, failed=ours.failed + theirs.failed)


@dataclasses.dataclass(frozen=True)
class DemoImport(Workload):
    """`trivet order import` of the `keys` demo orders. A cluster can run it only once."""

    def tables(self) -> list[str]:
        return [orders.SHIPPED_TABLE, *orders.SHIPPED_VIEWS]

    def create(self, store: Store) -> None:
        set_up(store, self.shards)

    def fill(self, store: Store) -> None:
        """An import needs no rows."""

    def run(self, store: Store, seconds: float) -> Sample:
        def write() -> Sample:
            began = time.monotonic()
            store.cluster.trivet("order", "import", str(DEMO_FILE))
            return Sample(self.keys, time.monotonic() - began)

        return orders.with_catch_up(self, store, write)


def count_rows(store: Store, table: str) -> int:
    return int(store.cluster.trivet("scan", table, "--count", *DEADLINE)["count"])


def demo_import(wanted: argparse.Namespace, results: Any) -> None:
    """The group baseline-import."""
    with gzip.open(DEMO_FILE) as file:
        workload = DemoImport("`order import`", sum(1 for _ in file), shards=wanted.job_shards)
    rounds = Rounds(1, wanted.seconds, wanted.json, NOTICES_SECONDS)

    samples: dict[str, list[Sample]] = {}
    for turn in range(wanted.rounds):
        with contextlib.ExitStack() as stack:
            pair = [Series(workload, store, samples.setdefault(store.name, [])) for store in start_both(stack, wanted)]
            prepare(pair)
            rounds.alternate(pair[::-1] if turn % 2 else pair, traced=False)

            for one in pair:
                if (listed := count_rows(one.store, orders.SHIPPED_VIEWS[0])) != workload.keys:
                    sys.exit(f"{one.store.name} lists {listed} of {workload.keys} imported orders")
            if turn == wanted.rounds - 1:
                add_pair(pair, goals.BASELINE_IMPORT_RATIO, results)


def view_updates(wanted: argparse.Namespace, results: Any) -> None:
    """The group view-updates. It measures no times, so both binaries run at once."""
    workload = orders.Orders("write", orders.NEW_KEYS, ("newest",), WIDE_SHARDS, shards=WIDE_SHARDS)
    with contextlib.ExitStack() as stack:
        targets = start_both(stack, wanted, nodes=1)
        prepare([Series(workload, store) for store in targets])
        time.sleep(LATE_UPDATE_SECONDS)

        with contextlib.ExitStack() as window:
            counts = [window.enter_context(counters.counting(store, traced=False)) for store in targets]
            for store in targets:
                report = store.bench(CALLERS, "--table", workload.table, "--keys", workload.keys, "--mix", "order", "--ops", BURST_WRITES)
                if report["errors"]:
                    sys.exit(f"writes to {store.name} have failed: {report['errors']}")
            time.sleep(2 * LATE_UPDATE_SECONDS)

        rows = results.table("target", "writes", "view updates for each", "commands", "log entries")
        for store, counted in zip(targets, counts, strict=True):
            views.verify(store, workload.tables()[1:])
            writes = count_rows(store, workload.table)
            stores.helpers.keep(wanted.json, {"group": "view-updates", "target": store.name, "operations": writes, "counts": counted})
            rows.append([store.name, writes, *(number(counted[count] / writes) for count in ("view_updates", "commands", "log_entries"))])
            if store is targets[0]:
                results.goal(f"view updates for each write, {WIDE_SHARDS} × {WIDE_SHARDS} shards", [counted["view_updates"] / writes],
                             2, "", most=goals.WIDE_VIEW_UPDATES)
