"""The group steady of cluster/compare: jobs at a constant rate, on more orders than fit into the memory budget."""

import argparse
import collections
import dataclasses
import itertools
import json
import math
import os
import statistics
import subprocess
import sys
from collections.abc import Iterator, Sequence
from typing import Any

from . import charts, counters, goals, memory, past_orders, stores
from .baseline import count_rows
from .order_service import OPERATIONS_MAX, OrderService, wait_for_views
from .orders import SHIPPED_TABLE, SHIPPED_VIEWS
from .shop import LIST_ORDERS
from .stores import DEADLINE, Store
from .tables import markdown, number, progress
from .workloads import MANY_CALLERS

BASE = 11800  # port numbers start here
HIGHEST_RATE_SECONDS = 60
HISTORY = "10m"
SHARD_ORDERS = 250_000  # the cluster would split larger shards during the import
REST_SECONDS_MAX = 120
PERIODS, TABLE_ROWS = 180, 6
EARLY, LATE = (1 / 30, 5 / 30), (25 / 30, 1)  # the parts of the run whose costs are compared
RATE_SHARE_MIN = 0.98


@dataclasses.dataclass(frozen=True)
class Period:
    minute: float  # of its middle
    seconds: float
    jobs: int
    p50_ms: float
    p99_ms: float
    errors: dict[str, int]
    cpu_us: float  # of all nodes
    client_us: float  # each job is the same work for the client, so this shows the speed of the machine
    machine_us: float
    resident_mib: float  # this and the next are those of the highest node
    peak_mib: float


def cost(periods: Sequence[Period]) -> float:
    return sum(one.cpu_us for one in periods) / sum(one.jobs for one in periods)


def client_cost(periods: Sequence[Period]) -> float:
    return sum(one.client_us for one in periods) / sum(one.jobs for one in periods)


def rate(periods: Sequence[Period]) -> float:
    return sum(one.jobs for one in periods) / sum(one.seconds for one in periods)


def late_cost_ratio(periods: Sequence[Period], minutes: float) -> float | None:
    early, late = ([one for one in periods if start <= one.minute / minutes < end] for start, end in (EARLY, LATE))
    return cost(late) / cost(early) if early and late else None


def create_tables(store: Store, orders: int) -> None:
    trivet = store.cluster.trivet
    shards = str(math.ceil(orders / SHARD_ORDERS))
    trivet("table", "create", SHIPPED_TABLE, "--hash", "--shards", shards, "--owner", "user_id", *DEADLINE)
    trivet("order", "setup", *DEADLINE)
    for table in (SHIPPED_TABLE, "order_keys", *SHIPPED_VIEWS):
        trivet("table", "alter", table, "--history", HISTORY, "--yes", *DEADLINE)
    store.wait_for_carriers()
    wait_for_views(store)


def wait_for_rest(store: Store, results: Any) -> None:
    """Earlier compactions would lower the highest rate, and make the first minutes expensive. Both would ease the goals."""
    try:
        counters.settle(store, REST_SECONDS_MAX)
    except TimeoutError:
        results.publish(f"The nodes were still busy after a rest of {REST_SECONDS_MAX} s.")


def unused_numbers(service: OrderService) -> range:
    return range(service.expected.orders, service.expected.orders + OPERATIONS_MAX)


def half_of_highest_rate(service: OrderService, results: Any) -> int:
    sample = service.bench("job", unused_numbers(service), MANY_CALLERS, service.store.cluster.nodes,
                           f"--time={HIGHEST_RATE_SECONDS}s", *DEADLINE)
    highest = sample.operations / sample.seconds
    results.publish(f"Without a limit, the nodes reached {highest:,.0f} jobs a second for {HIGHEST_RATE_SECONDS} s. "
                    "The run has half of that rate.")
    return max(1, round(highest / 2))


def run_jobs(service: OrderService, jobs_per_second: int, minutes: float) -> Iterator[Period]:
    """One client runs all jobs, so the load has no gaps. Its calls have the default deadline."""
    store = service.store
    seconds = round(60 * minutes)
    if seconds * jobs_per_second > OPERATIONS_MAX:
        sys.exit(f"choose a --steady-rate and --steady-minutes for at most {OPERATIONS_MAX:,} jobs")

    numbers = unused_numbers(service)
    command = [*service.command("job", numbers, MANY_CALLERS, store.cluster.nodes), f"--rate={jobs_per_second}",
               f"--time={seconds}s", f"--report-every={max(1, seconds // PERIODS)}s"]
    client = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
    store.cluster.commands.append(client)
    assert client.stdout

    elapsed = 0.0
    reported: collections.Counter[str] = collections.Counter()

    def read_counters() -> dict[str, float]:
        return counters.from_kernel(store) | {"client_us": counters.cpu_seconds([client.pid]) * 1e6}

    before = read_counters()
    for report in map(json.loads, client.stdout):
        if not (period := report.get("period")):
            stores.helpers.count_failures(collections.Counter(report["errors"]) - reported)
            service.accept("job", numbers, report)
            continue

        now = read_counters()
        stores.helpers.count_failures(period["errors"])
        reported.update(period["errors"])
        yield Period((elapsed + period["seconds"] / 2) / 60, period["seconds"], period["ops"],
                     period["latency"]["p50_us"] / 1e3, period["latency"]["p99_us"] / 1e3, period["errors"],
                     now["cpu_us"] - before["cpu_us"], now["client_us"] - before["client_us"], now["machine_us"] - before["machine_us"],
                     max(map(store.cluster.resident, store.cluster.nodes)) / 2**20, memory.highest_peak(store))
        elapsed += period["seconds"]
        before = now

    if client.wait():
        sys.exit(f"the jobs have ended with exit code {client.returncode}")


def table_of(periods: Sequence[Period], minutes: float) -> str:
    step = minutes / TABLE_ROWS
    rows = []
    for at, members in itertools.groupby(periods, lambda one: min(TABLE_ROWS - 1, int(one.minute / step))):
        part = list(members)
        tails = [one.p99_ms for one in part]
        busy = sum(one.machine_us for one in part) / 1e6 / sum(one.seconds for one in part) / (os.cpu_count() or 1)
        figures = (rate(part), cost(part), client_cost(part), statistics.median(one.p50_ms for one in part), statistics.median(tails),
                   max(tails), max(one.resident_mib for one in part))
        rows.append([f"{at * step:.3g} to {(at + 1) * step:.3g}", *map(number, figures), f"{100 * busy:.0f} %"])
    return markdown(("minutes", "jobs/s", "processor µs", "client's µs", "p50 ms", "p99 ms", "worst p99 ms", "memory, MiB",
                     "machine busy"), rows)


def chart_of(periods: Sequence[Period]) -> list[charts.Panel]:
    return charts.panels("minutes", [one.minute for one in periods], {
        "Processor time of a job, µs": {"": [cost([one]) for one in periods]},
        "Latency of a job, ms": {"p99": [one.p99_ms for one in periods], "p50": [one.p50_ms for one in periods]},
        "Jobs a second": {"": [rate([one]) for one in periods]},
        "Memory, MiB": {"highest node": [one.resident_mib for one in periods], "budget": [goals.STEADY_BUDGET_MIB] * len(periods)},
    })


def add_periods(periods: Sequence[Period], is_whole: bool, jobs_per_second: int, wanted: argparse.Namespace, results: Any) -> None:
    minutes = wanted.steady_minutes
    applies = is_whole and minutes >= goals.STEADY_MINUTES and wanted.steady_orders >= goals.STEADY_ORDERS
    failed = stores.helpers.FAILURES.total()
    peak = periods[-1].peak_mib
    ratio = late_cost_ratio(periods, minutes)
    early, late = (f"minutes {start * minutes:.3g} to {end * minutes:.3g}" for start, end in (EARLY, LATE))

    results.goal(f"processor time of a job in {late} ÷ in {early}", [ratio] if ratio else [], 2, "",
                 most=goals.STEADY_CPU_RATIO, applies=applies)
    results.goal(f"reached share of {jobs_per_second:,} jobs a second", [rate(periods) / jobs_per_second], 2, "",
                 least=RATE_SHARE_MIN, applies=applies)
    results.goal("peak memory of a node, with the import", [peak], 0, " MiB", most=goals.STEADY_BUDGET_MIB, applies=applies)
    results.goal("failed calls", [failed], 0, "", most=0)
    results.failed |= failed > 0

    sentences = [f"The run began with {wanted.steady_orders:,} orders.",
                 f"In {late}, a job cost {ratio:.2f} times as much as in {early}." if ratio else "",
                 f"A node took at most {peak:,.0f} MiB, including the import.", "" if failed else "No call failed."]
    results.publish(table_of(periods, minutes), " ".join(filter(None, sentences)), chart=chart_of(periods))


def check_totals(service: OrderService, results: Any) -> None:
    orders = service.expected.orders
    service.check_totals()
    for table in (SHIPPED_TABLE, SHIPPED_VIEWS[0]):
        if (rows := count_rows(service.store, table)) != orders:
            sys.exit(f"{table} has {rows:,} rows instead of {orders:,}")
    results.publish(f"The count and the sum of all {orders:,} orders were exact afterwards.")


def run(wanted: argparse.Namespace, results: Any) -> None:
    if wanted.steady_orders < LIST_ORDERS:
        sys.exit(f"choose at least {LIST_ORDERS} --steady-orders")

    budget = stores.settings(f"memory_mb={goals.STEADY_BUDGET_MIB}")
    with stores.trivet("Trivet", stores.helpers.find_or_build(), BASE, serve=budget) as store:
        service = OrderService(store, wanted.steady_orders // LIST_ORDERS)
        service.check_fixed_rates()

        create_tables(store, wanted.steady_orders)
        past_orders.load(service, wanted.steady_orders)
        wait_for_rest(store, results)
        jobs_per_second = wanted.steady_rate or half_of_highest_rate(service, results)
        wait_for_rest(store, results)
        results.note(f"Before the jobs, a node took up to {memory.highest_peak(store):,.0f} MiB.")

        periods = []
        is_whole = False
        try:
            for period in run_jobs(service, jobs_per_second, wanted.steady_minutes):
                periods.append(period)
                stores.helpers.keep(wanted.json, {"group": "steady", **dataclasses.asdict(period)})
                progress(f"minute {period.minute:.1f}: {rate([period]):,.0f} jobs/s, {cost([period]):,.0f} µs, "
                         f"p99 {period.p99_ms:,.0f} ms, {period.resident_mib:,.0f} MiB")
            is_whole = True
        finally:
            if periods:
                add_periods(periods, is_whole, jobs_per_second, wanted, results)
        check_totals(service, results)
