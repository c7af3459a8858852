#!/usr/bin/env python3
"""Asks views and SQLite the same questions about the demo's orders, and exits with 1 if an answer differs.

  TRIVET_BIN=path/to/trivet TRIVET_ENDPOINTS=… tests/cluster/view_kinds/test_sqlite.py [EVERY]

It takes every EVERY-th order (default: all), and creates tables and views whose names begin with `sql_`.
A demo order has one item. So each order also gets a list `discs`, with one element for each of its CDs and made-up
merchants. After the views are built, some orders change, expire or are deleted, so the answers also cover view maintenance.
"""

import gzip
import json
import os
import sqlite3
import subprocess
import sys
import time
from decimal import ROUND_HALF_UP, Decimal, getcontext
from pathlib import Path

ORDERS = Path(__file__).resolve().parents[3] / "cluster/demo/orders.jsonl.gz"
DISCS = "for_each = 'discs'\nwhere = 'item.cents != 1100'\n"
DAY = "{ day = 'date(doc.created_ms)' }"
VIEWS = {
    "sql_discs": ("rekeyed", DISCS + "partition_by = 'discs.merchant'\ninclude = ['order_id', 'discs.cents']"),
    "sql_merchant_orders": (
        "rekeyed",
        DISCS + "distinct = true\npartition_by = 'discs.merchant'\norder_by = ['-created_ms']\n"
        "include = ['order_id', 'discs.cents']",
    ),
    "sql_products": (
        "aggregate",
        "for_each = 'items'\npartition_by = 'items.product_id'\n"
        + "[aggregates]\nn = 'count'\nsold = 'sum(items.quantity)'\nmost = 'max(items.quantity)'\nmean = 'avg(amount)'",
    ),
    "sql_days": (
        "aggregate",
        DISCS + f"distinct = true\npartition_by = ['discs.merchant', {DAY}]\n"
        "[aggregates]\nn = 'count'\ncents = 'sum(discs.cents)'\nleast = 'min(discs.cents)'\nmean = 'avg(discs.cents)'",
    ),
    "sql_users": (
        "merged",
        "partition_by = 'user_id'\nas = 'first'\ninclude = ['order_id']\n[[sources]]\ntable = 'sql_points'\n"
        + "counter = true\nas = 'points'\npartition_by = { user = \"key.split('/')[1]\" }",
    ),
}
SCHEMA = """
CREATE TABLE orders (id TEXT PRIMARY KEY, doc TEXT);
CREATE TABLE points (user TEXT PRIMARY KEY, points INTEGER);
CREATE VIEW discs AS
  SELECT orders.id AS id, json_extract(doc, '$.created_ms') AS created, disc.key AS position,
         json_extract(disc.value, '$.merchant') AS merchant, json_extract(disc.value, '$.cents') AS cents
  FROM orders, json_each(doc, '$.discs') AS disc WHERE cents != 1100;
"""


def trivet(*arguments, text=None):
    command = [os.environ["TRIVET_BIN"], "--deadline=60s", *arguments]
    return subprocess.run(command, input=text, stdout=subprocess.PIPE, text=True, check=True).stdout


def rows(view):
    """The tag and the value of each row. The rows of a tag keep the order of the view."""
    found = [json.loads(line) for line in trivet("scan", view, "-o", "json").splitlines()]
    pairs = [(row["key"][1:].split("}")[0], json.loads(row["value"], parse_float=Decimal)) for row in found]
    return sorted(pairs, key=lambda pair: pair[0])


def mean(total, count):
    """SQLite's avg is floating point, so divide its exact sum by its count."""
    return (Decimal(total) / count).quantize(Decimal("1e-18"), ROUND_HALF_UP)


def store(db, orders, salt):
    lines = []
    for order in orders:
        number = int(order["order_id"][4:]) + salt
        discs = [
            {"merchant": f"m{(number + at * at) % 3}", "cents": 900 + 100 * ((number + at) % 7)}
            for at in range(order["items"][0]["quantity"])
        ]
        lines.append(json.dumps({**order, "discs": discs}))
        db.execute("REPLACE INTO orders VALUES (?, ?)", (order["order_id"], lines[-1]))
    trivet("import", "sql_orders", "-", "--key", "{order_id}", text="\n".join(lines))


def expire(db, order_id):
    """Gives an order a short time to live, and waits until its shard has deleted it."""
    trivet("expire", "sql_orders", order_id, "50ms")
    db.execute("DELETE FROM orders WHERE id = ?", [order_id])
    deadline = time.monotonic() + 60
    while "value" in json.loads(trivet("history", "sql_orders", order_id, "-o", "json").splitlines()[0]):
        assert time.monotonic() < deadline, f"{order_id} was not deleted"
        time.sleep(0.05)


def answers(db):
    """For each view: its answer and SQLite's."""
    yield (
        "sql_discs",
        [(tag, row["order_id"], row["discs"]["cents"]) for tag, row in rows("sql_discs")],
        db.execute("SELECT merchant, id, cents FROM discs ORDER BY merchant, id, position").fetchall(),
    )
    yield (
        "sql_merchant_orders",
        [
            (tag, row["order_id"], len(row["discs"]), sum(disc["cents"] for disc in row["discs"]))
            for tag, row in rows("sql_merchant_orders")
        ],
        db.execute(
            "SELECT merchant, id, count(*), sum(cents) FROM discs GROUP BY 1, 2 ORDER BY merchant, created DESC, id"
        ).fetchall(),
    )
    times = [created for (created,) in db.execute("SELECT DISTINCT created FROM discs WHERE merchant = 'm1' ORDER BY 1")]
    since, until = times[len(times) // 4], times[len(times) // 2]
    period = ("--where", f"created_ms >= {since}", "--where", f"created_ms < {until}")
    for flags, order in (((), "created DESC, id"), (("--reverse",), "created, id DESC")):
        lines = trivet("lookup", "sql_merchant_orders", "m1", *period, *flags, "-o", "json").splitlines()
        yield (
            "sql_merchant_orders",
            [(row["order_by"]["created_ms"], row["source_key"]) for row in map(json.loads, lines)],
            db.execute(
                "SELECT DISTINCT created, id FROM discs WHERE merchant = 'm1' AND created >= ? AND created < ? "
                f"ORDER BY {order}",
                (since, until),
            ).fetchall(),
        )
    products = db.execute(
        """SELECT json_extract(value, '$.product_id'), count(*), sum(json_extract(value, '$.quantity')),
                  max(json_extract(value, '$.quantity')), sum(CAST(round(json_extract(doc, '$.amount') * 100) AS INT))
           FROM orders, json_each(doc, '$.items') GROUP BY 1 ORDER BY 1"""
    )
    yield (
        "sql_products",
        [tuple(row.values()) for _, row in rows("sql_products")],
        [(product, n, sold, most, mean(cents, 100 * n)) for product, n, sold, most, cents in products],
    )
    days = db.execute(
        """SELECT merchant, date(created / 1000, 'unixepoch'), count(DISTINCT id), sum(cents), min(cents), count(*)
           FROM discs GROUP BY 1, 2 ORDER BY 1, 2"""
    )
    yield (
        "sql_days",
        [tuple(row.values()) for _, row in rows("sql_days")],
        [(merchant, day, n, cents, least, mean(cents, discs)) for merchant, day, n, cents, least, discs in days],
    )
    yield (
        "sql_users",
        [(tag, row.get("first", {}).get("order_id"), row.get("points")) for tag, row in rows("sql_users")],
        db.execute(
            """SELECT user, min(id), max(points) FROM (
                 SELECT json_extract(doc, '$.user_id') AS user, id, NULL AS points FROM orders
                 UNION ALL SELECT user, NULL, points FROM points) GROUP BY 1 ORDER BY 1"""
        ).fetchall(),
    )


def main():
    getcontext().prec = 60
    with gzip.open(ORDERS, "rt") as lines:
        orders = [json.loads(line) for line in list(lines)[:: int(sys.argv[1]) if len(sys.argv) > 1 else 1]]
    db = sqlite3.connect(":memory:")
    db.executescript(SCHEMA)
    for table in ("sql_orders", "sql_points"):
        trivet("table", "create", table, "--hash")
    store(db, orders, 0)
    for name, (kind, rest) in VIEWS.items():
        # Of the orders of a user, the merged view must show the first.
        policy = "on_bad_document = 'skip'\n" if kind == "merged" else ""
        definition = f"name = '{name}'\nkind = '{kind}'\n{policy}shards = 2\n[[sources]]\ntable = 'sql_orders'\n{rest}"
        trivet("view", "create", "-", "--wait", text=definition)
    store(db, orders[::3], 1)
    for order in orders[:6]:
        trivet("incr", "sql_points", f"points/{order['user_id']}")
        add = "INSERT INTO points VALUES (?, 1) ON CONFLICT (user) DO UPDATE SET points = points + 1"
        db.execute(add, [order["user_id"]])
    for order in orders[:3]:
        trivet("del", "sql_orders", order["order_id"])
        db.execute("DELETE FROM orders WHERE id = ?", [order["order_id"]])
    for order in orders[3:6]:
        expire(db, order["order_id"])
    for order in orders[6:9]:
        trivet("expire", "sql_orders", order["order_id"], "1h")
    failed = False
    for view, found, expected in answers(db):
        if found and found == expected:
            trivet("view", "verify", view)
            print(f"{view}: {len(found)} rows equal SQLite's")
        else:
            failed = True
            first = next((pair for pair in zip(found, expected, strict=False) if pair[0] != pair[1]), None)
            print(f"{view}: {len(found)} rows, SQLite has {len(expected)}; the first difference: {first}")
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
