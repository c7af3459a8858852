"""Reads the peak memory of nodes, and the sizes of their caches.

As a program, it compares the peak of nodes that have many busy shards and two views with their memory budget:

    PYTHONPATH=cluster python3 -m measure.memory --budget 512
"""

import argparse
import dataclasses
import os
import pathlib
import re
import subprocess
import sys

from . import stores, views
from .counters import process_field
from .stores import Store

CACHES = ("block_cache", "row_cache")
PORT_BASE = 23400
TABLE = "orders"
VIEWS = ("newest", "extremes")
LATE_VIEW = "largest"
VIEW_SHARDS = 4
CALLERS = 256
# Orders change the views. Large values, which the views read and skip, and reads fill the caches in a short time.
LOAD = ("--mix", "order=2,write=2,read=1", "--value-size", "8192", "--keys", "100000")
EXCESS_MAX = 0.1  # of the budget


@dataclasses.dataclass(frozen=True)
class Memory:
    """The memory of one node, in MiB."""

    peak: float  # resident, since the node started
    caches: int  # as configured
    cached: float  # the part of the caches that is in use


def configured_caches(store: Store, pid: int) -> int:
    arguments = pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:-1]
    command = [store.cluster.binary, *arguments, "--check-config"]
    settings = subprocess.check_output(command, env=store.cluster.environment, text=True)
    sizes = re.findall(rf"^(?:{'|'.join(CACHES)})_mb = (\d+)", settings, re.MULTILINE)
    if len(sizes) != len(CACHES):
        sys.exit("`trivet serve --check-config` does not print the sizes of the caches")
    return sum(map(int, sizes))


def highest_peak(store: Store) -> float:
    """The highest resident memory of any node since its start, in MiB."""
    return max(process_field(pid, "status", "VmHWM") for pid in store.pids) / 1024


def of_nodes(store: Store) -> list[Memory]:
    return [Memory(process_field(pid, "status", "VmHWM") / 1024, configured_caches(store, pid),
                   sum(metrics.get(f"trivet_storage_{cache}_bytes", 0) for cache in CACHES) / 2**20)
            for pid, metrics in zip(store.pids, store.metrics(), strict=True)]


def keep_busy(store: Store, shards: int, operations: int) -> None:
    """Creates a table with views, runs the load, and compares the views with the table."""
    store.cluster.trivet("table", "create", TABLE, "--hash", "--shards", str(shards), *stores.DEADLINE)
    for view in VIEWS:
        views.create(store, TABLE, view, VIEW_SHARDS)
    names = {f"{TABLE}_{view}": VIEW_SHARDS for view in VIEWS}
    store.wait_for_carriers()
    views.catch_up(store, names)

    report = store.cluster.trivet("bench", "--table", TABLE, *LOAD, "--concurrency", str(CALLERS),
                                  "--ops", str(operations), "--warm-up", "0s", *stores.DEADLINE)
    if report["errors"]:
        sys.exit(f"calls have failed: {report['errors']}")

    views.catch_up(store, names)
    for name in names:
        found = store.cluster.trivet("view", "verify", name, *stores.DEADLINE)
        if not found["equal"] or not found["rows"]:
            sys.exit(f"the view {name} is empty or wrong: {found}")


def print_nodes(store: Store) -> None:
    """Prints the peak of each node, the cost of its evictions, and what it holds now."""
    held = re.compile(r"trivet_(memory_used_bytes\{.*|storage_(block_cache|row_cache|memtable)_bytes)")
    for pid, node, metrics in zip(store.pids, of_nodes(store), store.metrics(), strict=True):
        print(f"peak {node.peak:,.0f} MiB, {stores.helpers.cpu_seconds(pid):.1f} s of processor time, "
              f"{metrics['trivet_shard_change_searches_total']:,.0f} searches for changes")
        for name in sorted(filter(held.fullmatch, metrics)):
            print(f"  {metrics[name] / 2**20:7.1f} MiB  {name}")


def main() -> None:
    parser = argparse.ArgumentParser(description="Fails if a busy node exceeds its memory budget by over a tenth.")
    parser.add_argument("--budget", type=int, default=512, help="memory_mb of each node")
    parser.add_argument("--nodes", type=int, default=1, help="a single node leads all shards, and so needs the most")
    parser.add_argument("--shards", type=int, default=256)
    parser.add_argument("--operations", type=int, default=100_000)
    parser.add_argument("--no-carriers", action="store_true", help="give each shard a Raft group of its own")
    options = parser.parse_args()

    # A binary without this setting ignores the variable, but would refuse a flag.
    os.environ["TRIVET_MEMORY_MB"] = str(options.budget)
    serve = stores.helpers.NO_CARRIERS if options.no_carriers else ()
    with stores.trivet("trivet", stores.helpers.find_or_build(), PORT_BASE, options.nodes, serve) as store:
        keep_busy(store, options.shards, options.operations)
        print_nodes(store)

        # All shards now send full pages at once.
        views.create(store, TABLE, LATE_VIEW, VIEW_SHARDS)
        views.catch_up(store, {f"{TABLE}_{LATE_VIEW}": VIEW_SHARDS})
        peak = highest_peak(store)

    print(f"peak after the build of a third view: {peak:,.0f} MiB")
    if peak > options.budget * (1 + EXCESS_MAX):
        sys.exit(f"a peak of {peak:,.0f} MiB exceeds the budget of {options.budget:,} MiB by more than a tenth")


if __name__ == "__main__":
    main()
