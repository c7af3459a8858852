"""The workloads of orders. A round lasts until the views have applied its writes."""

import dataclasses
import json
import pathlib
import random
import sys
import tempfile
import time
from collections.abc import Callable

from . import views
from .stores import Store
from .workloads import FILL_CALLERS, Sample, Workload

NEW_KEYS = 10**10  # the most that `trivet bench` can name; a random key is nearly always new
ORDERS_OF_USER = 20  # as in `trivet bench`
STATUS_ROWS_PER_SECOND = 2_000  # an import cannot run for a given time, so this sizes its rounds
VIEW_SHARDS = 4  # the default of a definition
SHIPPED_TABLE, SHIPPED_VIEWS = "orders", ("orders_by_user", "user_stats")


def with_catch_up(workload: Workload, store: Store, write: Callable[[], Sample]) -> Sample:
    shards = views.shard_counts(store, workload.tables()[1:])
    sample = write()
    seconds = views.catch_up(store, shards)
    return dataclasses.replace(sample, seconds=sample.seconds + seconds, catch_up_seconds=seconds)


@dataclasses.dataclass(frozen=True)
class Orders(Workload):
    """Writes orders with random amounts and times. An order that replaces another moves its row in every view."""

    view_names: tuple[str, ...] = ()
    view_shards: int = VIEW_SHARDS
    slow_calls: bool = dataclasses.field(default=True, kw_only=True)

    def tables(self) -> list[str]:
        return [self.table, *(f"{self.table}_{view}" for view in self.view_names)]

    def create(self, store: Store) -> None:
        super().create(store)
        for view in self.view_names:
            if store.first_time("view", self.table, view):
                views.create(store, self.table, view, self.view_shards)

    def fill(self, store: Store) -> None:
        if self.keys != NEW_KEYS:
            self.load(store, "order")
        views.catch_up(store, views.shard_counts(store, self.tables()[1:]))

    def run(self, store: Store, seconds: float) -> Sample:
        return with_catch_up(self, store, lambda: self.bench(store, seconds, "--mix", "order"))


@dataclasses.dataclass(frozen=True)
class StatusChanges(Orders):
    """Imports existing orders again with another `status`."""

    def fill(self, store: Store) -> None:
        if store.first_time("import", self.table):
            self.write(store, self.keys, FILL_CALLERS)

    def run(self, store: Store, seconds: float) -> Sample:
        return self.write(store, min(self.keys, round(STATUS_ROWS_PER_SECOND * seconds)), self.callers)

    def document(self, number: int, status: str) -> str:
        created_ms, amount = 1_700_000_000_000 + number * 1009, number % 100_000 / 100
        return json.dumps({
            "order_id": f"order{number:010}", "business_key": f"cart-order{number:010}",
            "user_id": f"user{number % max(1, self.keys // ORDERS_OF_USER):010}", "status": status, "amount": amount,
            "items": [{"product_id": "p-1", "quantity": 1, "price": amount}],
            "created_ms": created_ms, "updated_ms": created_ms,
        }, separators=(",", ":"))

    def write(self, store: Store, rows: int, callers: int) -> Sample:
        seed = next(store.seeds)
        numbers = random.Random(seed).sample(range(self.keys), rows)
        with tempfile.TemporaryDirectory(prefix="trivet-status-") as directory:
            file = pathlib.Path(directory, "orders.jsonl")
            file.write_text("".join(self.document(number, f"step{seed}") + "\n" for number in numbers))
            sample = with_catch_up(self, store, lambda: self.import_file(store, file, callers))
        if sample.operations != rows:
            sys.exit(f"the import wrote {sample.operations} of {rows} rows")
        return sample

    def import_file(self, store: Store, file: pathlib.Path, callers: int) -> Sample:
        began = time.monotonic()
        report = store.cluster.trivet("import", self.table, str(file), "--key", "{order_id}", "--concurrency", str(callers))
        return Sample(report["rows"], time.monotonic() - began)


def workloads(keys: int) -> dict[str, Workload]:
    """Each workload with views, and the same writes without views."""
    return {
        "mixed": Orders("order, four mixed views", keys, views.FOUR_MIXED, table="mixed"),
        "mixed-plain": Orders("order, no views", keys, table="plain"),
        "rekeyed": Orders("new order, four rekeyed views", NEW_KEYS, views.FOUR_REKEYED, table="rekeyed"),
        "rekeyed-plain": Orders("new order, no views", NEW_KEYS, table="plain_new"),
        "status": StatusChanges("change of status, a list and totals by user", keys, ("newest", "extremes"), table="status"),
        "status-plain": StatusChanges("change of status, no views", keys, table="plain_status"),
    }
