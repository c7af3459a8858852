"""The group cuts of cluster/compare: the same view with and without `whole_transactions`."""

import argparse
import dataclasses
import time
from typing import Any

from . import counters, goals, stores, views
from .orders import Orders
from .rounds import Rounds, Series, prepare
from .stores import Store
from .workloads import CALLERS

BASE = 11000  # port numbers start here
KEYS = 20_000
TABLE, VIEW = "orders", "newest"
RATE = 1_000  # of the other writes, while a caller waits for its own
IDLE_SECONDS = 5
NO_CANARIES = ("--set", "checks.canary_every_ms=0")  # they would append log entries to an idle cluster


@dataclasses.dataclass(frozen=True)
class OrdersWithCuts(Orders):
    def create(self, store: Store) -> None:
        Orders(self.name, self.keys, table=self.table).create(store)
        for view in self.view_names:
            views.create(store, self.table, view, self.view_shards, whole_transactions=True)


def add_own_writes(series: Series, wanted: argparse.Namespace, results: Any, most: int | None) -> None:
    load = ("--table", TABLE, "--keys", KEYS, "--mix", "order", "--rate", RATE, "--time", f"{wanted.seconds}s")
    reports = [series.store.bench(CALLERS, *load, "--view", f"{TABLE}_{VIEW}") for _ in range(wanted.rounds)]
    failed = sum(stores.helpers.count_failures(report["errors"]) for report in reports)
    for name in ("p50", "max"):
        results.goal(f"{series.workload.name}: own write visible beside {RATE:,} writes a second, {name}",
                     [report["view"]["own"][f"{name}_us"] / 1e3 for report in reports], 1, " ms", most=most, failed=failed)


def idle_log_entries(store: Store) -> float:
    counters.settle(store)
    with counters.counting(store, traced=False) as counts:
        time.sleep(IDLE_SECONDS)
    return counts["log_entries"]


def compare(wanted: argparse.Namespace, results: Any) -> None:
    binary = stores.helpers.find_or_build()
    with (stores.trivet("trivet", binary, BASE, serve=NO_CANARIES) as store,
          stores.trivet("trivet", binary, BASE + 10, serve=NO_CANARIES) as plain):
        pair = [Series(OrdersWithCuts("view with cuts", KEYS, (VIEW,), table=TABLE), store),
                Series(Orders("view without cuts", KEYS, (VIEW,), table=TABLE), plain)]
        prepare(pair)
        add_own_writes(pair[0], wanted, results, goals.CUTS_OWN_WRITE_MS)
        add_own_writes(pair[1], wanted, results, None)
        results.goal(f"view with cuts: log entries of the idle cluster in {IDLE_SECONDS} s", [idle_log_entries(store)], 0, "", most=0)

        Rounds(wanted.rounds, wanted.seconds, wanted.json).alternate(pair, traced=False)
        for one in pair:
            views.verify(one.store, one.workload.tables()[1:])

    results.counts += [one.row() for one in pair]
    goals.add_ratio(results, "writes until the view has them, rate with cuts ÷ without", "rate", pair, least=goals.CUTS_RATE_RATIO)
