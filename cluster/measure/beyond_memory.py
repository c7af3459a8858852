"""The group beyond-memory of cluster/compare: the order job beside PostgreSQL, on more orders than a server can cache."""

import argparse
import contextlib
import os
import pathlib
import sys
from collections.abc import Iterator, Sequence
from typing import Any

from . import (
    counters,
    goals,
    job,
    memory,
    memory_cap,
    past_orders,
    postgres,
    steady,
    stores,
)
from .memory_cap import MemoryCap
from .order_service import OrderService
from .shop import LIST_ORDERS
from .tables import markdown, number, progress, spread

BASE = 12200  # port numbers start here
SERVERS = 3


@contextlib.contextmanager
def caps_for(store: str) -> Iterator[list[MemoryCap]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(memory_cap.create(f"{store}-{server}")) for server in range(SERVERS)]


@contextlib.contextmanager
def trivet_with_orders(orders: int, caps: Sequence[MemoryCap], cap_mib: int) -> Iterator[OrderService]:
    # A node takes this share of a limit that exists at its start.
    budget = stores.settings(f"memory_mb={cap_mib * 3 // 4}")
    with stores.trivet("Trivet", stores.helpers.find_or_build(), BASE, SERVERS, budget) as store:
        for node, cap in zip(store.cluster.nodes, caps, strict=True):
            store.cluster.kill(node)
            with cap.starting():
                store.cluster.up()
        store.pids = store.cluster.pids()

        service = OrderService(store, orders // LIST_ORDERS)
        steady.create_tables(store, orders)
        past_orders.load(service, orders)
        yield service


@contextlib.contextmanager
def postgres_with_orders(orders: int, caps: Sequence[MemoryCap], cap_mib: int) -> Iterator[postgres.Postgres]:
    users = orders // LIST_ORDERS
    # The manual of PostgreSQL recommends a quarter of the memory.
    settings = (f"shared_buffers={cap_mib // 4}MB", f"effective_cache_size={cap_mib // 2}MB")
    with postgres.start(users, settings=settings, caps=caps) as database:
        progress(f"loading {orders:,} orders into PostgreSQL")
        statements = pathlib.Path(__file__).with_name("past_orders.sql").read_text()
        database.members[0].sql(f"\\set orders {orders}\n\\set users {users}\n{statements}")
        database.wait_for_rows("pg_stat_replication WHERE replay_lsn < pg_current_wal_flush_lsn()", 0, database.session)
        for standby in database.members[1:]:
            standby.sql("CHECKPOINT")

        database.expected.add("job", range(orders))
        database.vacuums_after_rounds = False  # each would replace all that the server has cached
        yield database


def loads_for(wanted: argparse.Namespace) -> list[job.OrderLoad]:
    """No round meets the users of an earlier one, whose orders might still be cached."""
    return [job.OrderLoad("job, Rust library", "job", 1 / 2, library=True),
            job.OrderLoad("job of 8 callers, Rust library", "job", 1 / 4, callers=8, library=True),
            job.OrderLoad("list", "list", 1 / 2, first_number=wanted.rounds * wanted.job_orders)]


def publish(measured: dict[str, list[job.OrderRounds]], results: Any) -> None:
    rows = []
    for load, pair in measured.items():
        ours, theirs = pair
        rates = [spread([one.rate for one in rounds.fastest]) for rounds in pair]
        rows.append([load, *rates, f"{ours.rate / theirs.rate:.2f}", number(ours.cost()), number(theirs.cost())])
        results.goal(f"{load} beyond memory, rate ÷ PostgreSQL", [ours.rate / theirs.rate], 2, "", failed=ours.failed)

    head = ("load", "Trivet, per second", "PostgreSQL, per second", "÷ PostgreSQL", "Trivet, processor µs", "PostgreSQL, processor µs")
    results.publish(markdown(head, rows))


def compare(wanted: argparse.Namespace, results: Any) -> None:
    orders, cap_mib = wanted.capped_orders, wanted.cap_mib
    if not job.has_postgres(wanted, results):
        sys.exit("this group needs PostgreSQL")
    if orders % LIST_ORDERS or orders // LIST_ORDERS < 2 * wanted.rounds * wanted.job_orders:
        sys.exit(f"the rounds need unused users: choose a larger multiple of {LIST_ORDERS} for --capped-orders, or fewer --job-orders")

    with (caps_for("trivet") as our_caps, caps_for("postgres") as their_caps,
          trivet_with_orders(orders, our_caps, cap_mib) as service,
          postgres_with_orders(orders, their_caps, cap_mib) as database):
        counters.settle(service.store)
        os.sync()
        for cap in (*our_caps, *their_caps):
            cap.apply(cap_mib)

        our_mib = min(node["trivet_storage_data_table_bytes"] for node in service.store.metrics()) / 2**20
        their_mib = int(database.query(postgres.SIZE)) / 2**20
        results.goal("orders of the smaller store ÷ the memory of a server", [min(our_mib, their_mib) / cap_mib], 1, "",
                     least=goals.BEYOND_MEMORY_RATIO)

        publish({load.name: job.measure(load, [service, database], wanted, results) for load in loads_for(wanted)}, results)
        service.check_totals()
        database.check_totals()
        results.publish(f"Each server had {cap_mib:,} MiB. One copy of the {orders:,} orders took {our_mib:,.0f} MiB in Trivet, and "
                        f"{their_mib:,.0f} MiB in PostgreSQL. A node's resident memory was at most "
                        f"{memory.highest_peak(service.store):,.0f} MiB, including the import. Both stores had exact totals afterwards.")
