"""Measures the processor time that the checks of replicas and the canaries cost an idle cluster.

    cluster/benchmark checks [--rows 200000] [--shards 6] [--rounds 2] [--seconds 12]

Starts three nodes, writes the rows, and turns the checks off and on in turn. A pass follows the last one after a second,
so the checks use their whole share, as they do with much data. Exits with 1 if a node needs more than 2 % of a core.
Stops and wipes what it has started. TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import importlib
import json
import pathlib
import statistics
import sys
import time
from typing import Any

# The shared helpers have no type annotations.
helpers: Any = importlib.import_module("lib")

BASE = 9370  # port numbers start here
PERCENT_MAX = 2.0
SETTLE_SECONDS = 3
CANARY_WARM_UP_SECONDS = 10
SWITCHES = ("checks.replicas_percent", "checks.canary_every_ms")
COUNTERS = ("trivet_checks_pieces_total", "trivet_canaries_total")


def fill(cluster: Any, rows: int, shards: int) -> None:
    """Creates a table with rows of about 130 bytes."""
    path = pathlib.Path(cluster.data) / "rows.jsonl"
    with open(path, "w") as file:
        for number in range(rows):
            print(json.dumps({"id": f"r-{number}", "note": f"{number:010}" * 10}), file=file)
    cluster.trivet("table", "create", "rows", "--hash", "--shards", str(shards))
    cluster.trivet("import", "rows", str(path), "--key", "{id}")
    cluster.wait_for_carriers()


def percents(cluster: Any, seconds: int) -> list[float]:
    """The share of a core that each node uses."""
    time.sleep(SETTLE_SECONDS)
    began, before = time.monotonic(), {pid: helpers.cpu_seconds(pid) for pid in cluster.pids()}
    time.sleep(seconds)
    return [100 * (helpers.cpu_seconds(pid) - used) / (time.monotonic() - began) for pid, used in before.items()]


def main() -> None:
    parser = argparse.ArgumentParser(description="Measures the processor cost of checks and canaries.")
    parser.add_argument("--rows", type=int, default=200_000)
    parser.add_argument("--shards", type=int, default=6)
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--seconds", type=int, default=12, help="seconds per measurement")
    wanted = parser.parse_args()
    if min(vars(wanted).values()) < 1:
        parser.error("all numbers must be at least 1")

    with helpers.Cluster("checks", BASE, nodes=3) as cluster:
        cluster.up()
        fill(cluster, wanted.rows, wanted.shards)
        cluster.trivet("cluster", "settings", "set", "checks.replicas_every_ms=1000")
        off, on = [], []
        for _ in range(wanted.rounds):
            cluster.trivet("cluster", "settings", "set", *(f"{key}=0" for key in SWITCHES))
            off.append(percents(cluster, wanted.seconds))
            cluster.trivet("cluster", "settings", "reset", *SWITCHES)
            time.sleep(CANARY_WARM_UP_SECONDS - SETTLE_SECONDS)
            on.append(percents(cluster, wanted.seconds))
        print("| node | % of a core, off | on | cost | pieces | canaries |\n|---|---|---|---|---|---|")
        failures = []
        for at, node in enumerate(cluster.nodes):
            idle, checking = (statistics.mean(run[at] for run in runs) for runs in (off, on))
            metrics = cluster.metrics(node)
            pieces, canaries = (int(metrics.get(name, 0)) for name in COUNTERS)
            print(f"| {node} | {idle:.2f} | {checking:.2f} | {checking - idle:.2f} | {pieces} | {canaries} |")
            if not pieces or not canaries:
                failures.append(f"node {node} has run no checks or no canaries: raise --seconds")
            if checking - idle > PERCENT_MAX:
                failures.append(f"node {node} needs more than {PERCENT_MAX} % of a core")
    if failures:
        sys.exit("\n".join(failures))


if __name__ == "__main__":
    main()
