"""Defines the measured views of orders, waits for them, and checks their rows."""

import concurrent.futures
import json
import pathlib
import sys
import time
from collections.abc import Mapping, Sequence

from .stores import DEADLINE, Store

FIELDS = ["order_id", "business_key", "user_id", "status", "amount", "items", "created_ms", "updated_ms"]
IS_SALE = "doc.status != 'cancelled' && doc.status != 'refunded'"
# The fields for `partition_by` and `order_by`.
REKEYED = {"newest": ("user_id", "-created_ms"), "largest": ("user_id", "-amount"),
           "updated": ("user_id", "-updated_ms"), "by_cart": ("business_key", "-created_ms")}
TOTALS = {"orders": "count", "spent": "sum(amount)"}
AGGREGATES = {"totals": TOTALS, "extremes": {**TOTALS, "first": "min(created_ms)", "last": "max(created_ms)"}}
FOUR_REKEYED = tuple(REKEYED)
FOUR_MIXED = ("newest", "largest", *AGGREGATES)
PROBES_PER_SHARD = 16  # random keys then miss a shard once in ten million times
WAIT_SECONDS_MAX = 600


def create(store: Store, table: str, view: str, shards: int, **settings: object) -> None:
    """Creates the view `TABLE_VIEW`."""
    definition: dict[str, object] = {"name": f"{table}_{view}", "shards": shards, "whole_transactions": False, **settings}
    if view in REKEYED:
        partition, order = REKEYED[view]
        source = {"partition_by": partition, "order_by": [order], "include": FIELDS}
        definition.update(kind="rekeyed")
    else:
        source = {"where": IS_SALE, "partition_by": "user_id"}
        definition.update(kind="aggregate", aggregates=AGGREGATES[view])
    file = pathlib.Path(store.cluster.data, "view.json")
    file.write_text(json.dumps({**definition, "sources": [{"table": table, **source}]}))
    try:
        store.cluster.trivet("view", "create", str(file))
    finally:
        file.unlink()


def shard_counts(store: Store, views: Sequence[str]) -> dict[str, int]:
    return {view: len(store.cluster.trivet("shard", "list", view, *DEADLINE)) for view in views}


def catch_up(store: Store, views: Mapping[str, int]) -> float:
    """Waits until views with these counts of shards have applied every acknowledged write. Returns the seconds."""
    began = time.monotonic()

    # A linearizable get waits for the view's shard. A count would add the cost of a scan, and the lag metric is late.
    def wait_for(view: str) -> None:
        probes = PROBES_PER_SHARD * views[view]
        while errors := store.bench(probes, "--table", view, "--mix", "read", "--ops", probes)["errors"]:
            if time.monotonic() - began > WAIT_SECONDS_MAX:
                sys.exit(f"the view {view} has not caught up after {WAIT_SECONDS_MAX} s: {errors}")
            if "VIEW_BEHIND" not in errors and "DEADLINE_EXCEEDED" not in errors:
                sys.exit(f"the view {view} cannot be read: {errors}")
            time.sleep(0.05)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(wait_for, views))
    return time.monotonic() - began if views else 0


def verify(store: Store, views: Sequence[str]) -> None:
    """Exits unless the views have the rows that their sources give. A view that skips work would look cheap."""
    for view in views:
        found = store.cluster.trivet("view", "verify", view, *DEADLINE)
        if not found["equal"] or found["unfit"] or not found["rows"]:
            sys.exit(f"the view {view} of {store.name} is empty, wrong or skips documents: {found}")
    if views and any(node.get("trivet_view_mismatches_total") for node in store.metrics()):
        sys.exit(f"an automatic comparison found wrong rows in a view of {store.name}")
