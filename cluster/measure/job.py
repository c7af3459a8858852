"""The groups job and phases of cluster/compare: the order job beside PostgreSQL, and on more nodes."""

import argparse
import contextlib
import dataclasses
import math
import statistics
import sys
from collections.abc import Iterator, Sequence
from typing import Any

import databases

from . import goals, postgres, stores
from .order_service import OrderService, set_up
from .shop import ITEMS, LIST_ORDERS, Shop
from .tables import markdown, number, progress, spread
from .workloads import CALLERS, Sample

BASE = 10600  # port numbers start here
ORDERS, USERS_MAX = 7168, 1024  # three rounds give each user a full list
PHASES_SHARDS, PHASES_SHARE_MIN = 4, 0.99
COUNTS = {"cpu_us": "server µs", "client_us": "client µs", "allocations": "allocations", "view_updates": "view updates",
          "restarts": "restarts", "two_phases": "in two phases"}
HEAD = ("operation", "target", "callers", "operations/s", "p50 ms", "p99 ms", *COUNTS.values(), "failed")


@dataclasses.dataclass(frozen=True)
class OrderLoad:
    name: str
    call: str
    share: float = 1  # of --job-orders
    callers: int = CALLERS
    library: bool = False
    first_number: int = 0  # of a call that creates no order

    def operations(self, orders: int) -> int:
        """The size of a round, which gives all callers equally many calls."""
        return math.ceil(self.share * orders / self.callers) * self.callers


HOT_CHECKOUT = OrderLoad("hot checkout", "checkout", 1 / 4)
LOADS = (OrderLoad("create", "create"), OrderLoad("pay", "pay"), OrderLoad("list", "list"), OrderLoad("job", "job", 1 / 2),
         OrderLoad("job, Rust library", "job", 1 / 2, library=True),
         OrderLoad("job of 8 callers, Rust library", "job", 1 / 4, callers=8, library=True),
         OrderLoad("job of one caller", "job", 1 / 32, callers=1),
         OrderLoad("job of one caller, Rust library", "job", 1 / 32, callers=1, library=True), HOT_CHECKOUT)
TWO_PHASES = OrderLoad("hot checkout in two phases", "checkout", 1 / 4)


@dataclasses.dataclass
class OrderRounds:
    """The rounds of one load on one store. Each figure is the best median among the counts of callers."""

    by_callers: dict[int, list[Sample]] = dataclasses.field(default_factory=dict)

    @property
    def fastest(self) -> list[Sample]:
        return max(self.by_callers.values(), key=lambda samples: statistics.median(one.rate for one in samples))

    @property
    def rate(self) -> float:
        return statistics.median(one.rate for one in self.fastest)

    @property
    def failed(self) -> int:
        return sum(one.failed for samples in self.by_callers.values() for one in samples)

    def cost(self, count: str = "cpu_us") -> float:
        costs = [cost for samples in self.by_callers.values() if (cost := per_operation(samples, count)) is not None]
        return min(costs) if costs else sys.exit(f"the nodes have no metric for {COUNTS[count]}")

    def rows(self, load: OrderLoad, shop: Shop) -> Iterator[list[str]]:
        """The cells below `HEAD`."""
        for callers, samples in self.by_callers.items():
            latencies = [statistics.median(getattr(one, field) for one in samples) for field in ("p50_ms", "p99_ms")]
            counts = [per_operation(samples, count) for count in COUNTS]
            yield [load.name, shop.name, str(callers), spread([one.rate for one in samples]),
                   *map(number, [*latencies, *counts]), str(sum(one.failed for one in samples))]


def per_operation(samples: Sequence[Sample], count: str) -> float | None:
    known = [one.counts[count] / one.operations for one in samples if count in one.counts]
    return statistics.median(known) if known else None


def measure(load: OrderLoad, shops: Sequence[Shop], wanted: argparse.Namespace, results: Any) -> list[OrderRounds]:
    """Gives all stores the same calls, and reverses their order in each round."""
    size = load.operations(wanted.job_orders)
    rounds = {shop: OrderRounds() for shop in shops}
    for turn in range(wanted.rounds):
        for shop in reversed(shops) if turn % 2 else shops:
            first = shop.expected.orders if load.call in ITEMS else load.first_number + turn * size
            for callers, sample in shop.measure(load.call, range(first, first + size), load.callers, load.library).items():
                rounds[shop].by_callers.setdefault(callers, []).append(sample)
                stores.helpers.keep(wanted.json, {"group": "job", "workload": load.name, "target": shop.name, "clients": callers,
                                                  **dataclasses.asdict(sample)})
                progress(f"{load.name}, {shop.name}, callers {callers}: {sample.rate:,.0f}/s")

    for shop, one in rounds.items():
        results.jobs += one.rows(load, shop)
        results.failed |= one.failed > 0
    return list(rounds.values())


def add_goals(results: Any, name: str, ours: OrderRounds, theirs: OrderRounds | None = None) -> None:
    if least := goals.JOB_RATE_RATIOS.get(name):
        ratio = [ours.rate / theirs.rate] if theirs else []
        results.goal(f"{name}, rate ÷ PostgreSQL", ratio, 2, "", least=least, failed=ours.failed)
    if most := goals.JOB_CPU_RATIOS.get(name):
        ratio = [ours.cost() / theirs.cost()] if theirs else []
        results.goal(f"{name}, processor time ÷ PostgreSQL", ratio, 2, "", most=most, failed=ours.failed)
    for count, heading in COUNTS.items():
        if most := goals.JOB_COUNTS.get((name, count)):
            results.goal(f"{name}, {heading}", [ours.cost(count)], 1, "", most=most, failed=ours.failed)


def publish_loads(measured: dict[str, list[OrderRounds]], results: Any) -> None:
    """cluster/chart reads the first table. Latencies are left out, because the stores have different numbers of callers."""
    rates = []
    costs = []
    for load in sorted(measured, key=lambda load: not load.startswith("job")):
        ours, theirs = pair = measured[load]
        counts = [number(per_operation(ours.fastest, count)) for count in ("allocations", "view_updates")]
        rates.append([load, *(spread([one.rate for one in rounds.fastest]) for rounds in pair), f"{ours.rate / theirs.rate:.2f}"])
        costs.append([load, number(ours.cost()), number(theirs.cost()), f"{ours.cost() / theirs.cost():.2f}", *counts])

    results.publish(
        markdown(("load", "Trivet, per second", "PostgreSQL, per second", "÷ PostgreSQL"), rates),
        "The costs of one operation are sums over all three servers:",
        markdown(("load", "Trivet, processor µs", "PostgreSQL, processor µs", "÷ PostgreSQL", "Trivet's allocations", "view updates"), costs))


def add_disk(shops: Sequence[Shop], wanted: argparse.Namespace, results: Any) -> None:
    sizes = []
    for shop in shops:
        orders = shop.expected.orders
        fresh, compacted = (size / orders for size in shop.disk_bytes())
        stores.helpers.keep(wanted.json, {"group": "disk", "target": shop.name, "orders": orders, "fresh": fresh, "compacted": compacted})
        results.notes.append(f"{shop.name}: one copy of an order takes {fresh:,.0f} bytes, and {compacted:,.0f} after a compaction.")
        sizes.append((fresh, compacted))

    names = ("Trivet, with views and history", "PostgreSQL, with indexes; compacted by `VACUUM FULL`")
    rows = [[name, *map(number, pair)] for name, pair in zip(names, sizes, strict=True)]
    results.publish(markdown(("bytes per order on one server, without logs", "fresh", "compacted"), rows))

    # A node compacts by itself, but VACUUM FULL locks the tables. So the goal compares with the size before it.
    (fresh, compacted), (vacuumed, rewritten) = sizes
    results.goal("disk per order, fresh ÷ PostgreSQL", [fresh / vacuumed], 2, "")
    results.goal("disk per order, compacted ÷ PostgreSQL", [compacted / vacuumed], 2, "", most=goals.COMPACTED_RATIO)
    results.goal("disk per order, compacted ÷ PostgreSQL after VACUUM FULL", [compacted / rewritten], 2, "")


def has_postgres(wanted: argparse.Namespace, results: Any) -> bool:
    if "postgres" not in wanted.peers:
        return False
    try:
        results.versions.insert(1, postgres.version())
    except databases.Missing as error:
        results.note(f"PostgreSQL is skipped: {error}")
        return False
    return True


def on_nodes(nodes: int, wanted: argparse.Namespace, results: Any) -> OrderRounds:
    """Measures all loads on a new cluster, and returns the rounds of the job."""
    users = max(1, min(USERS_MAX, wanted.rounds * wanted.job_orders // LIST_ORDERS))
    name = f"Trivet, {nodes} nodes" + (f", {wanted.job_shards} shards" if wanted.job_shards > 1 else "")
    with contextlib.ExitStack() as stack:
        store = stack.enter_context(stores.trivet(name, stores.helpers.find_or_build(), BASE, nodes))
        set_up(store, wanted.job_shards)
        shops: list[Shop] = [OrderService(store, users)]
        if nodes == goals.FEW_NODES and has_postgres(wanted, results):
            shops.append(stack.enter_context(postgres.start(users)))

        measured = {load.name: measure(load, shops, wanted, results) for load in LOADS}
        for shop in shops:
            shop.check_totals()
            results.notes.append(f"{shop.name}: the count and the sum of {shop.expected.orders:,} orders and the stock are exact.")

        if nodes == goals.FEW_NODES:
            for load, pair in measured.items():
                add_goals(results, load, *pair)
        if len(shops) > 1:
            publish_loads(measured, results)
            results.publish(f"Both stores had exact totals of all {shops[0].expected.orders:,} orders afterwards.")
            add_disk(shops, wanted, results)
    return measured["job"][0]


def compare(wanted: argparse.Namespace, results: Any) -> None:
    """The group job."""
    three = None
    for nodes in sorted(wanted.nodes):
        job = on_nodes(nodes, wanted, results)
        if nodes == goals.FEW_NODES:
            three = job
        elif three:
            results.goal(f"job, processor time on {nodes} nodes ÷ on {goals.FEW_NODES}", [job.cost() / three.cost()], 2, "",
                         most=goals.JOB_NODES_CPU_RATIOS.get(nodes), failed=job.failed + three.failed)


def two_phases(wanted: argparse.Namespace, results: Any) -> None:
    """The group phases."""
    with stores.trivet("Trivet, no carriers", stores.helpers.find_or_build(), BASE, serve=stores.helpers.NO_CARRIERS) as store:
        set_up(store, PHASES_SHARDS)
        service = OrderService(store, USERS_MAX)
        [rounds] = measure(TWO_PHASES, [service], wanted, results)
        service.check_totals()

    if (share := rounds.cost("two_phases")) < PHASES_SHARE_MIN:
        sys.exit(f"only {share:.0%} of the checkouts took two phases")
    results.goal(f"{TWO_PHASES.name}, restarts for each order", [rounds.cost("restarts")], 3, "", most=goals.RESTARTS,
                 failed=rounds.failed)
