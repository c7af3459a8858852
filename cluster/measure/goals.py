"""Turns measurements into rows of the goals that cluster/compare prints."""

import statistics
from collections.abc import Sequence
from typing import Any

from .memory import Memory, highest_peak
from .rounds import Series
from .stores import Store
from .workloads import CALLERS, SHARDS

# The sizes for which the goals are stated.
KEYS, LARGE_KEYS, LONG_SECONDS = 100_000, 1_000_000, 600
MANY_SHARDS, MANY_SHARDS_RATIO = 64, 0.85
VALKEY_RATIO = 2.5
FRESH_KEYS_RATIOS = {"put": 4, "get": 5}
P99_RATIO = 0.5
MIXED_CPU_RATIO, REKEYED_RATIO = 3.5, 0.5
FEW_NODES, MANY_NODES, MANY_NODES_RATIO = 3, 9, 2.4
LAST_PERIOD_RATIO = 0.7
BEYOND_CACHES_MIB = 150

# The goals of orders.
JOB_RATE_RATIOS = {"job": 0.85, "hot checkout": 3}  # to PostgreSQL
JOB_CALLERS_RATIOS = {64: 0.85, 256: 1.05}  # to PostgreSQL at its best pool
JOB_CPU_RATIOS = {"create": 0.7, "pay": 0.7, "list": 1.7, "job of one caller": 2.6}  # to PostgreSQL
JOB_COUNTS = {("list", "allocations"): 120, ("job of one caller", "view_updates"): 4}
JOB_NODES_CPU_RATIOS = {5: 1.2}  # to three nodes
JOB_MANY_NODES_RATIOS = {False: 1.7, True: 2.1}  # by whether the business keys lie beside the user
JOB_GROUPS_CPU_RATIOS = {(False, 3, 1): 1.8, (True, 3, 1): 1.4, (False, 9, 3): 1.35, (True, 9, 3): 1.35}  # also by Raft groups
BASELINE_JOB_RATIO, BASELINE_IMPORT_RATIO = 1.1, 1.2
BASELINE_CHECKOUT_RATIO = 0.95
LIST_SHARDS, WIDE_VIEW_UPDATES = 1, 2
COMPACTED_RATIO = 0.7
RESTARTS = 0.1
BUILD_ORDERS, BUILD_RATIO = 5_000_000, 1.3
IMPORT_CPU_RATIO = 2.5

# The goals of a cluster that has run for a while.
SALES, TOP_TEN_RATIO = 30_000, 1.5
COLD_READS_IN_FLIGHT = 8
STEADY_ORDERS, STEADY_MINUTES, STEADY_BUDGET_MIB, STEADY_CPU_RATIO = 2_000_000, 30, 512, 1.3
CAPPED_ORDERS, CAP_MIB, BEYOND_MEMORY_RATIO = 3_200_000, 256, 4

# The goals of views with cuts.
CUTS_OWN_WRITE_MS, CUTS_RATE_RATIO = 100, 0.85
SHOP_ORDERS, SHOP_RATE = 150_000, 1_000
FETCHED_PAGE_CPU_RATIO, JOINED_PAGE_CPU_RATIO, BEST_SELLERS_CPU_RATIO = 0.8, 0.5, 0.01  # to PostgreSQL
SHOP_LATENCIES_MS = {"own order visible, p50": ("own", "p50", 150), "own order visible, p99": ("own", "p99", 500),
                     "age of the view, p99": ("age", "p99", 1_000)}
WHOLE_PAGES = 1_000_000
FAN_OUT_LINES, FAN_OUT_BUDGET_MIB, FAN_OUT_P99_RATIO = 1_000_000, 512, 2
FETCHED_TITLE_SECONDS, JOINED_TITLE_SECONDS = 1, 90


def add_ratio(results: Any, name: str, figure: str, pair: Sequence[Series], **bounds: float | None) -> None:
    """Adds a figure of the first series divided by that of the second. A failed call of either misses the goal."""
    ratio = pair[0].ratios(pair[1])[figure] if len(pair) == 2 else None
    results.goal(name, [] if ratio is None else [ratio], 2, "", failed=sum(one.failed for one in pair), **bounds)


def add_cost_ratio(results: Any, name: str, ours: Series, theirs: Series, most: float) -> None:
    """Adds the ratio of the median processor times."""
    ratio = statistics.median(ours.costs) / statistics.median(theirs.costs)
    results.goal(name, [ratio], 2, "", most=most, failed=ours.failed + theirs.failed)


def add_budget(results: Any, store: Store) -> None:
    budget = min(node["trivet_memory_budget_bytes"] for node in store.metrics())
    results.goal(f"peak memory of a node within its budget: {store.name}", [highest_peak(store)], 0, " MiB", most=round(budget / 2**20))


def add_put_ratios(calls: Any, cases: Sequence[Any]) -> None:
    """Adds the goals of the group puts that do not concern etcd. `calls` has measured the `cases`."""
    puts = [case for case in cases if (case.mix, case.clients) == ("write", CALLERS)]
    by_shards = {case.shards: case for case in puts if not case.arguments}
    valkey = next((case for case in puts if "--wait-aof" in case.arguments), None)
    for name, pair, least in (
        (f"{MANY_SHARDS} shards ÷ 1 shard", (by_shards.get(MANY_SHARDS), by_shards.get(1)), MANY_SHARDS_RATIO),
        (f"{SHARDS} shards ÷ Valkey with WAITAOF 1 1", (by_shards.get(SHARDS), valkey), VALKEY_RATIO),
    ):
        ratio = calls.ratio(*pair, lambda report: report["all"]["ops_per_s"]) if all(pair) else None
        calls.results.goal(f"puts, {CALLERS} clients, {name}", [] if ratio is None else [ratio], 2, "", least=least,
                           failed=sum(map(calls.failed, pair)), applies=calls.wanted.keys == KEYS)


def add_memory(results: Any, group: str, nodes: Sequence[Memory]) -> None:
    worst = max(nodes, key=lambda node: node.peak - node.caches)
    results.goal(f"peak memory of a node with {worst.caches:,} MiB of caches: {group}", [worst.peak], 0, " MiB",
                 most=worst.caches + BEYOND_CACHES_MIB)
    # Large caches that stay empty would hide what the rest of the process needs.
    beyond = max(node.peak - node.cached for node in nodes)
    results.notes.append(f"{group}: a node's peak memory exceeded the used part of its caches by up to {beyond:,.0f} MiB.")
