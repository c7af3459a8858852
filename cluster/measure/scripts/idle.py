"""Measures the cost of idle Raft groups.

    cluster/benchmark idle [--groups 1000 | --tables N] [--nodes 3] [--rounds 1] [--seconds 60] [--rest 0] [--json FILE]
                 [-- ARGUMENT OF trivet serve ...]

Starts a cluster and creates tables with --groups shards in all, besides the system table's, or --tables tables of one shard.
With three nodes, every node holds a replica of each. Waits until all shards have a carrier and a leader and no leadership
changes, then --rest seconds more, and reads from /proc and /metrics what each process uses without any requests. Processor
time is the process's own, so other work on the machine disturbs little. Stops and wipes what it has started.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import pathlib
import sys
import time

from lib import Cluster, cpu_seconds, keep  # noqa: E402

BASE = 8600  # port numbers start here
TABLE_SHARDS_MAX = 500  # a new table may have at most 512
QUIET_SECONDS = 10  # without a change of leaders, until the cluster counts as quiet
SETTLE_SECONDS_MAX = 600


def usage(cluster, node):
    """The resources that a node has used since it started."""
    pid, switches = cluster.pid(node), 0
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        for line in (thread / "status").read_text().splitlines():
            if line.startswith("voluntary_ctxt_switches"):
                switches += int(line.split()[1])
    return {"at": time.monotonic(), "cpu": cpu_seconds(pid), "switches": switches, "rss": cluster.resident(node)}


def counters(cluster, node):
    known = cluster.metrics(node)
    return {
        "frames": known.get("trivet_peer_frames_sent_total", 0),
        "flushes": known.get("trivet_peer_flush_frames_count", 0),
        "leaders": int(known.get("trivet_node_leaders", 0)),
        "replicas": int(known.get("trivet_node_replicas", 0)),
        "changes": int(known.get("trivet_raft_leader_changes_total", 0)),
    }


def wait_until_quiet(cluster):
    began = quiet_since = time.monotonic()
    before = None
    while time.monotonic() - quiet_since < QUIET_SECONDS:
        if time.monotonic() - began > SETTLE_SECONDS_MAX:
            sys.exit(f"leaders still change after {SETTLE_SECONDS_MAX} s; changes per node: {before}")
        now = [counters(cluster, node)["changes"] for node in cluster.nodes]
        if now != before:
            before, quiet_since = now, time.monotonic()
        time.sleep(1)


def measure(cluster, seconds):
    """The figures of each node. The metrics are read outside the window, because serving them costs processor time."""
    counted = {node: counters(cluster, node) for node in cluster.nodes}
    first = {node: counted[node] | usage(cluster, node) for node in cluster.nodes}
    time.sleep(seconds)
    used = {node: usage(cluster, node) for node in cluster.nodes}
    figures = []
    for node, one in first.items():
        two = used[node] | counters(cluster, node)
        rate = {name: (two[name] - one[name]) / (two["at"] - one["at"]) for name in ("cpu", "switches", "frames", "flushes")}
        figures.append({"node": node, **rate, "rss": two["rss"], "replicas": two["replicas"], "leaders": two["leaders"],
                        "moved": two["changes"] - one["changes"]})
    return figures


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    size = parser.add_mutually_exclusive_group()
    size.add_argument("--groups", type=int, default=1000, help="number of shards, in as few tables as possible")
    size.add_argument("--tables", type=int, help="number of tables with one shard each")
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=1, help="number of measurements of the same cluster")
    parser.add_argument("--seconds", type=int, default=60)
    parser.add_argument("--rest", type=int, default=0, help="seconds to wait before the measurement, because queues fill slowly")
    parser.add_argument("--json", help="keep the figures in this file, one line a round")
    parser.add_argument("serve", nargs="*", help="after --: more arguments of trivet serve")
    wanted = parser.parse_args()
    groups, per_table = (wanted.tables, 1) if wanted.tables else (wanted.groups, TABLE_SHARDS_MAX)

    with Cluster("idle", BASE, wanted.nodes, wanted.serve) as cluster:
        cluster.up()
        began, remark = time.monotonic(), None
        for table, made in enumerate(range(0, groups, per_table), 1):
            cluster.trivet("table", "create", f"idle{table}", "--hash", "--shards", str(min(groups - made, per_table)))
        if groups:
            remark = cluster.wait_for_carriers()
            cluster.wait_for_leaders(SETTLE_SECONDS_MAX)
        wait_until_quiet(cluster)
        print(f"quiet {time.monotonic() - began - QUIET_SECONDS:.0f} s after the first table was requested", file=sys.stderr)
        time.sleep(wanted.rest)
        rounds = [measure(cluster, wanted.seconds) for _ in range(wanted.rounds)]

    print("| node | replicas | leads | % of a core | switches/s | frames sent/s | flushes/s | RSS MiB | leaderships moved |")
    print("|---|---|---|---|---|---|---|---|---|")
    for figures in rounds:
        for one in figures:
            print(f"| {one['node']} | {one['replicas']} | {one['leaders']} | {100 * one['cpu']:.1f} | {one['switches']:,.0f} "
                  f"| {one['frames']:,.0f} | {one['flushes']:,.0f} | {one['rss'] / 2**20:,.0f} | {one['moved']} |")
        keep(wanted.json, {"groups": groups, "seconds": wanted.seconds, "nodes": figures, "note": remark})


if __name__ == "__main__":
    main()
