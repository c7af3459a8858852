"""The group joins of cluster/compare: the views of a normalised shop beside the queries of PostgreSQL."""

import argparse
import dataclasses
import json
import statistics
import sys
from typing import Any

from . import counters, goals, job, postgres, stores
from .linked import wait_until
from .normalised import (
    BEST_SELLERS,
    FETCHED,
    JOINED,
    KEYS,
    PAGE_ROWS,
    NormalisedShop,
    ShopData,
    failed_calls,
    milliseconds,
)
from .tables import number, spread
from .workloads import Sample

BASE = 11200  # port numbers start here
POOL = 8  # connections of PostgreSQL
CHECKED_USERS = 20
MONTH, MONTH_START_MS, MONTH_END_MS = "2020-01", 1_577_833_200_000, 1_580_511_600_000  # in Berlin
# pgbench makes a number of calls, so these rates size its rounds.
PAGES_PER_SECOND, RANKINGS_PER_SECOND = 2_000, 30

PAGE = f"""
SELECT row_to_json(whole) FROM (
    SELECT o.*, json_build_object('name', u.name) AS customer, (
        SELECT json_agg(line) FROM (
            SELECT l.*, json_build_object('title', p.title) AS product
            FROM shop_lines l LEFT JOIN shop_products p ON p.id = l.product_id WHERE l.order_id = o.id ORDER BY l.position
        ) line
    ) AS lines
    FROM shop_orders o LEFT JOIN shop_users u ON u.id = o.user_id
    WHERE o.user_id = :user + 1 ORDER BY o.created_ms DESC LIMIT {PAGE_ROWS}
) whole;"""
RANKING = f"""
SELECT row_to_json(ranked) FROM (
    SELECT l.product_id, sum(l.price * l.quantity) AS revenue, count(DISTINCT o.user_id) AS buyers
    FROM shop_orders o JOIN shop_lines l ON l.order_id = o.id
    WHERE o.status = 'paid' AND o.created_ms >= {MONTH_START_MS} AND o.created_ms < {MONTH_END_MS}
    GROUP BY l.product_id ORDER BY revenue DESC LIMIT {PAGE_ROWS}
) ranked;"""


def sample_of(report: Any, call: str, counts: dict[str, float]) -> Sample:
    times = report["times"].get(call) or sys.exit(f"no {call} has succeeded: {report['errors']}")
    return Sample(times["samples"], report["seconds"], failed_calls([report]), times["p50_us"] / 1e3, times["p99_us"] / 1e3, counts=counts)


@dataclasses.dataclass
class JoinComparison:
    shop: NormalisedShop
    database: postgres.Postgres
    wanted: argparse.Namespace
    results: Any
    calls: int = 0  # of PostgreSQL so far

    def fill_database(self) -> None:
        primary = self.database.members[0]
        for table in KEYS:
            rows = "".join("\t".join(map(str, row.values())) + "\n" for row in self.shop.data.rows(table))
            primary.sql(f"COPY {table} FROM STDIN;\n{rows}\\.\n")
        primary.sql("VACUUM ANALYZE;\nCHECKPOINT;")

    def check_page(self, view: str, partition: str, query: str) -> None:
        """Exits unless both stores give the same answer."""
        expected = json.loads(self.database.members[0].sql(f"SELECT coalesce(json_agg(row_to_json), '[]') FROM ({query[:-1]}) page"))
        found = self.shop.page(view, partition)
        if len(found) != len(expected) or any(ours | theirs != ours for ours, theirs in zip(found, expected, strict=True)):
            sys.exit(f"{view} has {found} for {partition}, but PostgreSQL has {expected}")

    def run_database(self, statement: str, per_second: int, *options: str) -> Sample:
        calls = POOL * (postgres.PLANNING_CALLS + 1) + per_second * self.wanted.seconds
        first = self.shop.data.orders + self.calls
        self.calls += calls
        return self.database.run(statement, range(first, first + calls), POOL, *options)

    def read_view(self, view: str, *arguments: str) -> Sample:
        with counters.counting(self.shop.store, traced=False) as counts:
            report = self.shop.bench(view, self.wanted.seconds, *arguments)
        return sample_of(report, "page", counts)

    def add_row(self, name: str, target: str, samples: list[Sample]) -> float:
        """Returns the processor time of one call."""
        for sample in samples:
            stores.helpers.keep(self.wanted.json, {"workload": name, "target": target, **dataclasses.asdict(sample)})

        costs = {count: statistics.median(one.counts[count] / one.operations for one in samples) for count in samples[0].counts}
        latencies = [statistics.median(getattr(one, field) for one in samples) if samples[0].p50_ms else None
                     for field in ("p50_ms", "p99_ms")]
        figures = map(number, [*latencies, *map(costs.get, counters.HEADINGS)])
        self.results.counts.append([name, target, spread([one.rate for one in samples]), *figures, sum(one.failed for one in samples)])
        return costs["cpu_us"]

    def add_ratio(self, name: str, rounds: list[tuple[Sample, Sample]], most: float | None) -> None:
        ours, theirs = map(list, zip(*rounds, strict=True))
        ratio = self.add_row(name, "Trivet", ours) / self.add_row(name, "PostgreSQL", theirs)
        self.results.goal(f"{name}, processor time ÷ PostgreSQL", [ratio], 3, "", most=most, failed=sum(one.failed for one in ours),
                          applies=self.shop.data.orders >= goals.SHOP_ORDERS)

    def pages(self, view: str, name: str, most: float) -> None:
        for user in range(CHECKED_USERS):
            self.check_page(view, str(user + 1), PAGE.replace(":user", str(user)))

        counters.settle(self.shop.store)
        rounds = [(self.read_view(view), self.run_database(PAGE, PAGES_PER_SECOND)) for _ in range(1 + self.wanted.rounds)]
        self.add_ratio(name, rounds[1:], most)  # the first round fills the caches

    def best_sellers(self) -> None:
        self.check_page(BEST_SELLERS, MONTH, RANKING)
        counters.settle(self.shop.store)
        rounds = [(self.read_view(BEST_SELLERS, "--partition", MONTH), self.run_database(RANKING, RANKINGS_PER_SECOND))
                  for _ in range(self.wanted.rounds)]
        self.add_ratio("best sellers of a month", rounds, goals.BEST_SELLERS_CPU_RATIO)

    def writes(self) -> None:
        rate = f"--rate={goals.SHOP_RATE}"
        statement = f"SELECT place_order(:number, :user + 1, {self.shop.data.products});"
        reports = []
        rounds = []
        for _ in range(self.wanted.rounds):
            counters.settle(self.shop.store)
            with counters.counting(self.shop.store, traced=False) as counts:
                reports.append(self.shop.bench(FETCHED, 2 * self.wanted.seconds, rate, "--readers=0", "--own"))
                self.shop.page(FETCHED, "1")

            # At a fixed rate, the latencies of pgbench include the wait at its first gate.
            theirs = dataclasses.replace(self.run_database(statement, goals.SHOP_RATE, rate), p50_ms=None, p99_ms=None)
            rounds.append((sample_of(reports[-1], "write", counts), theirs))

        name = f"{goals.SHOP_RATE:,} orders a second"
        self.add_ratio(name, rounds, None)
        for figure, (time_name, quantile, most) in goals.SHOP_LATENCIES_MS.items():
            self.results.goal(f"{name}, {figure}", milliseconds(reports, time_name, quantile), 0, " ms", most=most)

    def disk(self) -> None:
        """A restart writes the memtable to a file."""
        store = self.shop.store
        node = min(store.cluster.nodes, key=lambda node: store.cluster.metrics(node)["trivet_node_leaders"])
        store.cluster.kill(node)
        store.cluster.up()
        store.pids = store.cluster.pids()
        counters.settle(store)

        ours = wait_until("the size of the files", lambda: store.cluster.metrics(node).get("trivet_storage_data_table_bytes"))
        theirs = int(self.database.query(postgres.SIZE))
        orders = self.shop.data.orders
        self.results.note(f"One copy of an order takes {ours / orders:,.0f} bytes with {FETCHED}, and {theirs / orders:,.0f} in PostgreSQL.")
        self.results.goal("normalised shop, disk space ÷ PostgreSQL", [ours / theirs], 2, "")


def compare(wanted: argparse.Namespace, results: Any) -> None:
    if not job.has_postgres(wanted, results):
        sys.exit("this group needs PostgreSQL")

    data = ShopData(wanted.shop_orders)
    with stores.trivet("Trivet", stores.helpers.find_or_build(), BASE) as store, postgres.start(data.buyers, "joins.sql") as database:
        shop = NormalisedShop(store, data)
        comparison = JoinComparison(shop, database, wanted, results)
        comparison.fill_database()
        shop.fill()

        shop.build(FETCHED, results)
        comparison.disk()
        comparison.pages(FETCHED, "page with fetch", goals.FETCHED_PAGE_CPU_RATIO)
        shop.build(JOINED, results)
        comparison.pages(JOINED, "page with joins", goals.JOINED_PAGE_CPU_RATIO)
        shop.build(BEST_SELLERS, results)
        comparison.best_sellers()

        # The writes come last, because the stores get different random orders.
        for view in (JOINED, BEST_SELLERS):
            store.cluster.trivet("view", "drop", view, *stores.DEADLINE)
        comparison.writes()
