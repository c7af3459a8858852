"""Compares the prediction of `trivet cluster capacity` for the loss of a node with a measurement.

    cluster/benchmark capacity [--nodes 5] [--cores 0.3] [--rate 200] [--mix read=50,write=50] [--no-carriers] [--seconds 30]

Puts each node under a processor quota and sends calls at a fixed rate. Reads the prediction for the loss of the busiest
node, kills this node, and measures the processor time of the busiest one that is left. Balancing is paused, so only the
loss changes the placement. A run takes twice --seconds, and about half a minute more.

Needs root. Stops and wipes what it has started, and removes its cgroups. Exits with 1 if the prediction is off by more
than a fifth, or if the nodes did not serve the rate. TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import os
import signal
import sys
import time
from collections.abc import Iterable
from typing import Any

from measure import options, stores, tables

BASE = 11600  # port numbers start here
TABLE, KEYS, SHARDS_PER_NODE = "busy", 2_000, 2
SETTLE_SECONDS = 6  # for elections, and for the next sample of the nodes
ERROR_MAX = 0.2
SERVED_MIN = 0.97  # of the rate
QUOTA_USED_MAX = 0.95  # above this, the quota decides the measurement


def cores_used(cluster: Any, nodes: Iterable[int], seconds: int) -> dict[int, float]:
    """The cores that each node uses once the cluster has settled, as the kernel counts them."""
    time.sleep(SETTLE_SECONDS)
    began, before = time.monotonic(), {node: stores.helpers.cpu_seconds(cluster.pid(node)) for node in nodes}
    time.sleep(seconds)
    passed = time.monotonic() - began
    return {node: (stores.helpers.cpu_seconds(cluster.pid(node)) - used) / passed for node, used in before.items()}


def measure(store: stores.Store, wanted: argparse.Namespace) -> None:
    cluster = store.cluster
    cluster.trivet("table", "create", TABLE, "--hash", "--shards", str(SHARDS_PER_NODE * wanted.nodes), *stores.DEADLINE)
    data = ("--table", TABLE, "--keys", str(KEYS))
    store.bench(64, *data, "--load", "--mix", "read", "--time", "1s")
    store.wait_for_carriers()
    cluster.trivet("cluster", "pause", *stores.DEADLINE)
    cluster.limit(wanted.cores)
    load = cluster.begin_bench(*data, "--mix", wanted.mix, "--rate", str(wanted.rate), "--concurrency", "256",
                               "--warm-up", "0s", "--time", f"{2 * (SETTLE_SECONDS + wanted.seconds) + 3}s")

    before = cores_used(cluster, cluster.nodes, wanted.seconds)
    lost = max(before, key=lambda node: before[node])
    capacity = cluster.trivet("cluster", "capacity")
    predicted = next((loss["failover_cores"] for loss in capacity["losses"] if loss["node"] == lost), None)
    if predicted is None:
        sys.exit(f"the cluster makes no prediction: {'; '.join(capacity['notes'])}")
    if any(node["cores_available"] > wanted.cores * 1.001 for node in capacity["nodes"]):
        sys.exit(f"a node reports more cores than its quota: {capacity['nodes']}")
    cluster.kill(lost)
    after = cores_used(cluster, set(before) - {lost}, wanted.seconds)
    busiest = max(after, key=lambda node: after[node])
    report, failed = stores.helpers.report_of(load)

    ratio, served = predicted / after[busiest], report["all"]["ops_per_s"]
    tables.print_head(["nodes", "mix", "calls/s", "failed", "cores before", "predicted", "measured", "predicted ÷ measured"])
    tables.print_row([str(wanted.nodes), wanted.mix, f"{served:,.0f}", str(failed),
                      *(f"{cores:.3f}" for cores in (before[busiest], predicted, after[busiest])), f"{ratio:.2f}"])
    if served < SERVED_MIN * wanted.rate or max(before[lost], after[busiest]) > QUOTA_USED_MAX * wanted.cores:
        sys.exit("the nodes were saturated, so the ratio says nothing; use a lower --rate or more --cores")
    if abs(ratio - 1) > ERROR_MAX:
        sys.exit("the prediction is off by more than a fifth")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=options.whole, default=5, help="size of the cluster, at least 3")
    parser.add_argument("--cores", type=options.decimal, default=0.3, help="processor quota of each node")
    parser.add_argument("--rate", type=options.whole, default=200, help="calls per second")
    parser.add_argument("--mix", default="read=50,write=50", help="operations, as for `trivet bench`")
    parser.add_argument("--no-carriers", action="store_true", help="give each shard its own Raft log")
    parser.add_argument("--seconds", type=options.whole, default=30, help="length of each of the two measurements")
    wanted = parser.parse_args()
    if wanted.nodes < 3:
        parser.error("fewer than 3 nodes have no quorum after a loss")
    if os.geteuid() != 0:
        sys.exit("creating cgroups needs root")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    serve = stores.helpers.NO_CARRIERS if wanted.no_carriers else ()
    with stores.trivet("trivet", stores.helpers.find_or_build(), BASE, wanted.nodes, serve) as store:
        measure(store, wanted)


if __name__ == "__main__":
    main()
