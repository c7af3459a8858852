"""The groups whole-orders and fan-out of cluster/compare: joined views during failures, and during one huge change."""

import argparse
import concurrent.futures
import json
import statistics
import subprocess
import sys
import time
from typing import Any

from . import counters, goals, memory, stores, views
from .normalised import (
    FETCHED,
    JOINED,
    LINES_MEAN,
    NormalisedShop,
    ShopData,
    failed_calls,
    milliseconds,
)
from .stores import DEADLINE

BASE = 11400  # port numbers start here
WRITES = "--rate=200"
FEW_ORDERS = 300  # with few users, most pages have an order of the latest rounds
SPLIT_TABLES = (FETCHED, "shop_lines", "shop_orders")
TITLE_SECONDS_MAX = 900


def split_and_kill(shop: NormalisedShop, table: str) -> None:
    """Splits a shard of the table, kills the node that has led it, and starts this node again."""
    cluster = shop.store.cluster
    cluster.wait_for_leaders(views.WAIT_SECONDS_MAX)
    shard = min((shard for shard in cluster.shards() if shard["table"] == table), key=lambda shard: shard["id"])
    cluster.trivet("shard", "split", str(shard["id"]), *DEADLINE)
    cluster.kill(shard["leader"] or 1)
    cluster.up()


def whole_orders(wanted: argparse.Namespace, results: Any) -> None:
    """The group whole-orders. The first partial order ends it."""
    with stores.trivet("Trivet", stores.helpers.find_or_build(), BASE) as store, concurrent.futures.ThreadPoolExecutor() as pool:
        shop = NormalisedShop(store, ShopData(FEW_ORDERS))
        shop.fill()
        shop.build(FETCHED, results)

        reports = []
        for turn in range(wanted.rounds):
            load = pool.submit(shop.bench, FETCHED, 5 * wanted.seconds, WRITES, "--level=any", "--own")
            time.sleep(wanted.seconds)
            split_and_kill(shop, SPLIT_TABLES[turn % len(SPLIT_TABLES)])
            reports.append(load.result())
            stores.helpers.keep(wanted.json, {"group": "whole-orders", **reports[-1]})
        views.verify(store, [FETCHED])

    pages = sum(report["times"].get("page", {}).get("samples", 0) for report in reports)
    results.note(f"{pages:,} pages had {sum(report['listed_rows'] for report in reports):,} orders, all of them whole.")
    results.goal(f"pages without a partial order, during {wanted.rounds} splits and kills", [pages], 0, "",
                 least=goals.WHOLE_PAGES, failed=failed_calls(reports))


def change_title(shop: NormalisedShop, view: str) -> float:
    """Returns the seconds until the view shows the new title of product 1."""
    title = f"New title for {view}"
    began = time.monotonic()
    shop.store.cluster.trivet("patch", "shop_products", "1", "--set", f"title={json.dumps(title)}", *DEADLINE)
    while True:
        try:
            page = shop.page(view, "1")
            break
        except subprocess.CalledProcessError as error:
            if time.monotonic() - began > TITLE_SECONDS_MAX:
                sys.exit(f"{view} lacks the new title after {TITLE_SECONDS_MAX} s: {error.stderr}")
            time.sleep(counters.SETTLE_STEP_SECONDS)
    seconds = time.monotonic() - began

    titles = {line["product"]["title"] for order in page for line in order["lines"] if line["product_id"] == 1}
    if titles != {title}:
        sys.exit(f"a linearizable read of {view} has the titles {titles}")
    return seconds


def fan_out(wanted: argparse.Namespace, results: Any) -> None:
    """The group fan-out."""
    name = f"new title for {wanted.fan_out_lines:,} lines"
    applies = wanted.fan_out_lines >= goals.FAN_OUT_LINES
    budget = ("--set", f"memory_mb={goals.FAN_OUT_BUDGET_MIB}")
    with (stores.trivet("Trivet", stores.helpers.find_or_build(), BASE, nodes=1, serve=budget) as store,
          concurrent.futures.ThreadPoolExecutor() as pool):
        shop = NormalisedShop(store, ShopData(wanted.fan_out_lines // LINES_MEAN, has_one_product=True))
        shop.fill()
        shop.build(FETCHED, results)
        results.goal(f"{name}, fetched", [change_title(shop, FETCHED)], 2, " s", most=goals.FETCHED_TITLE_SECONDS, applies=applies)
        store.cluster.trivet("view", "drop", FETCHED, *DEADLINE)

        def write_orders() -> Any:
            return shop.bench(JOINED, wanted.seconds, WRITES, "--readers=0")

        shop.build(JOINED, results)
        counters.settle(store)
        before = [write_orders() for _ in range(wanted.rounds)]
        change = pool.submit(change_title, shop, JOINED)
        during = [write_orders()]
        while not change.done():
            during.append(write_orders())
        results.goal(f"{name}, joined", [change.result()], 1, " s", most=goals.JOINED_TITLE_SECONDS, applies=applies)
        [node] = memory.of_nodes(store)

    calm = statistics.median(milliseconds(before, "write", "p99"))
    results.goal(f"{name}, joined: p99 of writes ÷ {calm:.1f} ms before", [p99 / calm for p99 in milliseconds(during, "write", "p99")],
                 1, "", most=goals.FAN_OUT_P99_RATIO, failed=failed_calls(before + during), applies=applies)
    results.goal(f"{name}: peak memory, with the import and both builds", [node.peak], 0, " MiB",
                 most=goals.FAN_OUT_BUDGET_MIB, applies=applies)
