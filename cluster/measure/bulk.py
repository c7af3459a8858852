"""The groups build and import-cost of cluster/compare: what views cost for many orders at once."""

import argparse
import dataclasses
import json
import pathlib
import random
import sys
import tempfile
import time
from typing import Any

from . import counters, goals, stores, views
from .order_service import set_up
from .orders import SHIPPED_TABLE, SHIPPED_VIEWS, with_catch_up
from .rounds import Rounds, Series, prepare
from .stores import DEADLINE, Store
from .tables import progress
from .workloads import Sample, Workload

BASE = 10800  # port numbers start here
IMPORT_ORDERS = 30_000
ORDERS_OF_USER = 4  # on average; the groups of an aggregate must grow with the orders
SIZE_FACTOR = 10  # between the two builds
STATS = "user_stats"


def paid_order(number: int, users: int, chance: random.Random) -> str:
    """A line with an order of two items, as the order service stores it. `json.dumps` would take as long as the import."""
    user = f"user-{chance.randrange(users)}"
    price = chance.randrange(100, 10_000) / 100
    at = 1_700_000_000_000 + number * 1009
    items = ",".join(f'{{"product_id":"p-{chance.getrandbits(13)}","quantity":1,"price":{price:.2f}}}' for _ in range(2))
    trace = ",".join(f'{{"from":{old},"to":"{new}","at_ms":{at},"who":"{user}","request_id":"{chance.getrandbits(128):032x}"}}'
                     for old, new in (("null", "awaiting_payment"), ('"awaiting_payment"', "paid")))
    return (f'{{"order_id":"o-{chance.getrandbits(64):016x}","business_key":"cart-{number}","user_id":"{user}","status":"paid",'
            f'"amount":{2 * price:.2f},"items":[{items}],"created_ms":{at},"updated_ms":{at},"trace":[{trace}]}}\n')


def import_orders(store: Store, count: int) -> Sample:
    """Imports new orders."""
    seed = next(store.seeds)
    chance = random.Random(seed)
    users = max(1, count // ORDERS_OF_USER)
    lines = (paid_order(seed * count + at, users, chance) for at in range(count))
    return Sample(count, store.import_orders(lines))


def drop_views(store: Store) -> None:
    for view in SHIPPED_VIEWS:
        store.cluster.trivet("view", "drop", view, *DEADLINE)


@dataclasses.dataclass(frozen=True)
class Imports(Workload):
    """Imports `keys` new orders in each round."""

    has_views: bool

    def tables(self) -> list[str]:
        return [SHIPPED_TABLE, *(SHIPPED_VIEWS if self.has_views else ())]

    def create(self, store: Store) -> None:
        set_up(store, 1)
        if not self.has_views:
            drop_views(store)

    def fill(self, store: Store) -> None:
        """An import needs no rows."""

    def run(self, store: Store, seconds: float) -> Sample:
        return with_catch_up(self, store, lambda: import_orders(store, self.keys))


def import_cost(wanted: argparse.Namespace, results: Any) -> None:
    """The group import-cost."""
    binary = stores.helpers.find_or_build()
    with stores.trivet("trivet", binary, BASE) as store, stores.trivet("trivet", binary, BASE + 10) as plain:
        pair = [Series(Imports("import, two views", wanted.import_orders, has_views=True), store),
                Series(Imports("import, no views", wanted.import_orders, has_views=False), plain)]
        prepare(pair)
        Rounds(wanted.rounds, wanted.seconds, wanted.json).alternate(pair, traced=False)
        views.verify(store, SHIPPED_VIEWS)

    results.counts += [one.row() for one in pair]
    goals.add_ratio(results, "import with two views ÷ without, processor time", "cpu_us", pair, most=goals.IMPORT_CPU_RATIO)


def build_stats(orders: int) -> Sample:
    """Creates the view over existing orders, and waits until its first comparison has made it READY."""
    with stores.trivet("trivet", stores.helpers.find_or_build(), BASE, nodes=1) as store, tempfile.TemporaryDirectory() as directory:
        set_up(store, 1)
        file = pathlib.Path(directory, "view.json")
        file.write_text(json.dumps(store.cluster.trivet("view", "describe", STATS)["definition"]))
        drop_views(store)

        progress(f"importing {orders:,} orders")
        import_orders(store, orders)
        counters.settle(store)

        progress(f"building {STATS}")
        began = time.monotonic()
        with counters.counting(store, traced=False) as counts:
            store.cluster.trivet("view", "create", str(file), "--wait", *DEADLINE)
        seconds = time.monotonic() - began

        [metrics] = store.metrics()
        if metrics["trivet_view_mismatches_total"] or not metrics["trivet_view_rows_verified_total"]:
            sys.exit(f"the first comparison of {STATS} found wrong rows, or none at all")
    return Sample(orders, seconds, counts=counts)


def build(wanted: argparse.Namespace, results: Any) -> None:
    """The group build."""
    samples = []
    for orders in (max(1, wanted.build_orders // SIZE_FACTOR), wanted.build_orders):
        sample = build_stats(orders)
        stores.helpers.keep(wanted.json, {"group": "build", **dataclasses.asdict(sample)})
        results.note(f"{STATS} over {orders:,} orders was READY after {sample.seconds:.1f} s, "
                     f"and took {sample.counts['cpu_us'] / orders:.1f} µs of processor time per order.")
        samples.append(sample)

    small, large = (one.counts["cpu_us"] / one.operations for one in samples)
    sizes = f"at {samples[1].operations:,} ÷ at {samples[0].operations:,}"
    results.goal(f"building and comparing `{STATS}`, processor time per order {sizes}", [large / small], 2, "",
                 most=goals.BUILD_RATIO, applies=wanted.build_orders == goals.BUILD_ORDERS)
