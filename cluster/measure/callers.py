"""The group callers of cluster/compare: the job beside PostgreSQL by the number of callers, and at one fixed rate."""

import argparse
import dataclasses
import functools
import math
import statistics
import sys
from collections.abc import Callable, Sequence
from typing import Any

from . import charts, counters, goals, job, postgres, stores
from .order_service import OPERATIONS_MAX, OrderService, set_up
from .shop import LIST_ORDERS
from .tables import markdown, number, progress, spread
from .workloads import MANY_CALLERS, Sample

BASE = 11400  # port numbers start here
CALLERS, POOLS, RATE = "1,8,32,64,256", "1,8,16,32,64", 400
POOL_MAX = 90  # PostgreSQL accepts 100 connections
FILL_POOL = 16
FIRST_RATE_OF_CONNECTION, FIRST_RATE_MAX = 400, 1_500  # these size a pool's first round; later ones follow its rate
TRIVET, POSTGRES = "Trivet", "PostgreSQL"


@dataclasses.dataclass
class CallerRounds:
    """The rounds of one store with one number of callers or connections."""

    store: str
    callers: int
    run: Callable[["CallerRounds"], Sample]
    samples: list[Sample] = dataclasses.field(default_factory=list)

    def median(self, figure: str = "rate") -> float:
        return float(statistics.median(getattr(one, figure) for one in self.samples))

    def cell(self, figure: str = "rate") -> str:
        return spread([getattr(one, figure) for one in self.samples])

    @property
    def failed(self) -> int:
        return sum(one.failed for one in self.samples)


def run_trivet(service: OrderService, seconds: int, rate: int | None, rounds: CallerRounds) -> Sample:
    first = service.expected.orders
    numbers = range(first, first + (rate * seconds if rate else OPERATIONS_MAX))
    leader = service.leaders()[:1]
    with counters.counting(service.store, traced=False) as counts:
        sample = service.bench("job", numbers, rounds.callers, leader, f"--rate={rate}" if rate else f"--time={seconds}s")
        counters.settle(service.store)
    sample.counts |= counts
    return sample


def next_numbers(database: postgres.Postgres, call: str, measured: float, pool: int) -> range:
    """Order numbers for at least this many calls after the planning, and equally many on each connection."""
    first = database.expected.orders
    numbers = range(first, first + pool * (postgres.PLANNING_CALLS + math.ceil(measured / pool)))
    database.expected.add(call, numbers)
    return numbers


def run_postgres(database: postgres.Postgres, seconds: int, rate: int | None, rounds: CallerRounds) -> Sample:
    pool = rounds.callers
    likely_rate = rounds.median() if rounds.samples else min(FIRST_RATE_MAX, FIRST_RATE_OF_CONNECTION * pool)
    numbers = next_numbers(database, "job", (rate or likely_rate) * seconds, pool)

    statements = postgres.STATEMENTS["job"]
    sample = database.run_at_rate(statements, numbers, pool, rate) if rate else database.run(statements, numbers, pool)
    database.vacuum()
    return sample


def alternate(load: str, series: Sequence[CallerRounds], wanted: argparse.Namespace, results: Any) -> None:
    for turn in range(wanted.rounds):
        for one in reversed(series) if turn % 2 else series:
            sample = one.run(one)
            one.samples.append(sample)
            results.failed |= sample.failed > 0
            stores.helpers.keep(wanted.json, {"group": "callers", "workload": load, "target": one.store,
                                              "clients": one.callers, **dataclasses.asdict(sample)})
            progress(f"{load}, {one.store}, callers {one.callers}: {sample.rate:,.0f}/s")


def best_pool(pools: Sequence[CallerRounds], callers: int) -> CallerRounds:
    """Callers can wait for a smaller pool, but cannot use a larger one."""
    return max((pool for pool in pools if pool.callers <= callers), key=CallerRounds.median)


def add_rates(ours: Sequence[CallerRounds], pools: Sequence[CallerRounds], results: Any) -> None:
    theirs = [best_pool(pools, one.callers) for one in ours]
    rows = []
    for one, pool in zip(ours, theirs, strict=True):
        ratio = one.median() / pool.median()
        rows.append([one.callers, one.cell(), pool.cell(), pool.callers, f"{ratio:.2f}"])
        if least := goals.JOB_CALLERS_RATIOS.get(one.callers):
            results.goal(f"job, rate ÷ PostgreSQL at its best pool, {one.callers} callers", [ratio], 2, "", least=least,
                         failed=one.failed)

    lines = {TRIVET: ours, f"{POSTGRES} at its best pool": theirs}
    chart = charts.panels("callers", [one.callers for one in ours], {
        "Jobs a second": {name: [one.median() for one in line] for name, line in lines.items()},
        "Processor time of a job, µs": {name: [job.per_operation(one.samples, "cpu_us") or 0 for one in line]
                                        for name, line in lines.items()},
    }, is_logarithmic=True)
    head = ("callers", "Trivet, jobs/s", "PostgreSQL, jobs/s", "its best pool", "÷ PostgreSQL")
    results.publish(markdown(head, rows), chart=chart)


def compare(wanted: argparse.Namespace, results: Any) -> None:
    if min(wanted.pools) > min(wanted.callers) or max(wanted.pools) > POOL_MAX:
        sys.exit(f"--pools needs a pool of at most {min(wanted.callers)} connections, and none above {POOL_MAX}")
    if not job.has_postgres(wanted, results):
        sys.exit("this group needs PostgreSQL")

    users = max(1, min(job.USERS_MAX, job.USERS_MAX * wanted.job_orders // job.ORDERS))
    with stores.trivet(TRIVET, stores.helpers.find_or_build(), BASE) as store:
        service = OrderService(store, users)
        service.check_fixed_rates()
        set_up(store, wanted.job_shards)

        with postgres.start(users) as database:
            database.run(postgres.STATEMENTS["create"], next_numbers(database, "create", LIST_ORDERS * users, FILL_POOL), FILL_POOL)
            database.vacuum()
            service.fill_lists(MANY_CALLERS)
            counters.settle(store)

            measure(service, database, wanted, results)
            service.check_totals()
            database.check_totals()
    results.publish("Both stores had exact totals afterwards.")


def measure(service: OrderService, database: postgres.Postgres, wanted: argparse.Namespace, results: Any) -> None:
    ours = [CallerRounds(TRIVET, callers, functools.partial(run_trivet, service, wanted.seconds, None))
            for callers in sorted(wanted.callers)]
    pools = [CallerRounds(POSTGRES, pool, functools.partial(run_postgres, database, wanted.seconds, None))
             for pool in wanted.pools]
    alternate("job", sorted(ours + pools, key=lambda one: one.callers), wanted, results)
    add_rates(ours, pools, results)

    pace = (2 * wanted.seconds, wanted.job_rate)
    pair = [CallerRounds(TRIVET, MANY_CALLERS, functools.partial(run_trivet, service, *pace)),
            CallerRounds(POSTGRES, best_pool(pools, MANY_CALLERS).callers, functools.partial(run_postgres, database, *pace))]
    load = f"{wanted.job_rate:,} jobs a second"
    alternate(load, pair, wanted, results)
    rows = [[one.store, number(one.median()), one.cell("p50_ms"), one.cell("p99_ms")] for one in pair]
    results.publish(markdown((f"at {load}", "reached", "p50 ms", "p99 ms"), rows))
