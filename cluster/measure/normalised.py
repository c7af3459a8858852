"""A normalised shop on Trivet: its generated rows, its views, and `trivet bench shop`.

The tables have the row counts and relations of TPC-H's customers, parts, orders and line items, with fewer columns.
"""

import dataclasses
import json
import pathlib
import random
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from . import counters
from .stores import DEADLINE, Store, helpers
from .tables import progress

Document = dict[str, Any]

KEYS = {"shop_users": "{id}", "shop_products": "{id}", "shop_orders": "{id}", "shop_lines": "{order_id}-{position}"}
LINES_MAX, LINES_MEAN = 7, 4  # of an order
PAGE_ROWS = 10
FIRST_MS, LAST_MS = 1_500_000_000_000, 1_710_000_000_000  # 80 months
FETCHED, JOINED, BEST_SELLERS = "orders_fetched", "orders_joined", "best_sellers"

USER_ORDERS = """
kind = "rekeyed"
[[sources]]
table = "shop_orders"
partition_by = "user_id"
order_by = ["-created_ms"]
[sources.join.lines]
table = "shop_lines"
on = { order_id = "id" }
many = true
order_by = ["position"]
"""
DEFINITIONS = {
    FETCHED: USER_ORDERS + """
fetch.product = { table = "shop_products", key = "{product_id}", include = ["title"] }
[sources.fetch]
customer = { table = "shop_users", key = "{user_id}", include = ["name"] }
""",
    JOINED: USER_ORDERS + """
join.product = { table = "shop_products", on = { id = "product_id" }, include = ["title"] }
[sources.join.customer]
table = "shop_users"
on = { id = "user_id" }
include = ["name"]
""",
    BEST_SELLERS: """
kind = "aggregate"
order_by = ["-revenue"]
[[sources]]
table = "shop_lines"
join.order = { table = "shop_orders", on = { id = "order_id" }, include = ["status", "created_ms", "user_id"] }
where = "doc.order != null && doc.order.status == 'paid'"
fields.amount = "decimal(doc.price) * doc.quantity"
fields.month = "date(doc.order.created_ms, 'Europe/Berlin').substring(0, 7)"
partition_by = "month"
group_by = ["product_id"]
[aggregates]
revenue = "sum(amount)"
buyers = "count_distinct(order.user_id)"
""",
}


@dataclasses.dataclass(frozen=True)
class ShopData:
    orders: int
    has_one_product: bool = False  # all lines name product 1

    @property
    def buyers(self) -> int:
        """Two of three users have orders."""
        return max(1, self.orders // 15)

    @property
    def products(self) -> int:
        return 2 * self.buyers

    def rows(self, table: str) -> Iterator[Document]:
        """The same rows at each call, with their fields in the order of the columns in joins.sql."""
        chance = random.Random(table)
        for row in self.plain_rows(table, chance):
            yield {**row, "comment": f"{chance.getrandbits(128):032x}"}

    def plain_rows(self, table: str, chance: random.Random) -> Iterator[Document]:
        if table == "shop_users":
            return ({"id": user + 1, "name": f"Customer {user:09}"} for user in range(self.buyers * 3 // 2))
        if table == "shop_products":
            return ({"id": product + 1, "title": f"Product {chance.getrandbits(96):024x}"} for product in range(self.products))
        if table == "shop_orders":
            return ({"id": order, "user_id": chance.randint(1, self.buyers), "status": "paid" if order % 20 else "cancelled",
                     "created_ms": chance.randrange(FIRST_MS, LAST_MS), "line_count": 1 + order % LINES_MAX}
                    for order in range(self.orders))

        sold = 1 if self.has_one_product else self.products
        return ({"order_id": order, "position": line + 1, "product_id": chance.randint(1, sold),
                 "quantity": chance.randint(1, 50), "price": chance.randrange(90_000, 200_000) / 100}
                for order in range(self.orders) for line in range(1 + order % LINES_MAX))


@dataclasses.dataclass(frozen=True)
class NormalisedShop:
    store: Store
    data: ShopData

    def fill(self) -> None:
        cluster = self.store.cluster
        for table in KEYS:
            cluster.trivet("table", "create", table, "--hash", *DEADLINE)

        for table, key in KEYS.items():
            progress(f"importing {table}")
            file = pathlib.Path(cluster.data, "rows.jsonl")
            with file.open("w") as lines:
                lines.writelines(json.dumps(row, separators=(",", ":")) + "\n" for row in self.data.rows(table))
            try:
                cluster.trivet("import", table, str(file), "--key", key)
            finally:
                file.unlink()

    def build(self, view: str, results: Any) -> None:
        """Creates a view, and waits until its first comparison has made it READY."""
        file = pathlib.Path(self.store.cluster.data, "view.toml")
        file.write_text(f'name = "{view}"{DEFINITIONS[view]}')
        began = time.monotonic()
        try:
            with counters.counting(self.store, traced=False) as counts:
                self.store.cluster.trivet("view", "create", str(file), "--wait", *DEADLINE)
        finally:
            file.unlink()

        results.note(f"{view} over {self.data.orders:,} orders was READY after {time.monotonic() - began:.0f} s, "
                     f"and took {counts['cpu_us'] / 1e6:.0f} s of processor time.")

        # A long build can keep a carrier busy. The balancer then spreads its shards, and leaves them apart for a while.
        if remark := self.store.cluster.wait_for_carriers():
            results.note(f"After that build, {remark}.")

    def bench(self, view: str, seconds: float, *arguments: str) -> Any:
        """The report of `trivet bench shop`. Exits if a page has a partial order."""
        report = self.store.cluster.trivet("bench", "shop", view, f"--users={self.data.buyers}", f"--products={self.data.products}",
                                           f"--time={seconds * 1e3:.0f}ms", *arguments, *DEADLINE)
        helpers.count_failures(report["errors"])
        return report

    def page(self, view: str, partition: str) -> list[Document]:
        """The first rows of a partition, with all acknowledged writes."""
        cluster = self.store.cluster
        command = [cluster.binary, "lookup", view, partition, f"--limit={PAGE_ROWS}", "--level=linearizable", "-o", "json", *DEADLINE]
        rows = subprocess.run(command, env=cluster.environment, check=True, capture_output=True, text=True).stdout
        return [json.loads(json.loads(row)["value"]) for row in rows.splitlines()]


def failed_calls(reports: list[Any]) -> int:
    return sum(sum(report["errors"].values()) for report in reports)


def milliseconds(reports: list[Any], time_name: str, quantile: str) -> list[float]:
    """One figure of each report that has it."""
    return [report["times"][time_name][f"{quantile}_us"] / 1e3 for report in reports if time_name in report["times"]]
