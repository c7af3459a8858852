"""Prints where the processor time of puts and gets goes, by number of shards.

    cluster/benchmark profile [--shards 1,3,8,64] [--logs own,carrier] [--rounds 3] [--seconds 3] [--callers 64] [--perf]

Starts three nodes for each number of shards and each kind of log:
  own      every shard keeps its own Raft log (carriers.gather_after_ms=0). Measures with the leaders spread over the nodes, and with
           all leaders on one node, which separates the cost of a Raft group from that of a leader.
  carrier  the shards share the log of a carrier (default settings). A single shard has no carrier, so it is left out.
Prints medians, and a least-squares fit of the costs with own logs. With --perf, also samples the nodes with Linux perf.
Stops and wipes what it has started.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import collections
import math
import re
import statistics
import subprocess
import sys

from lib import NO_CARRIERS, Cluster, find_or_build, has_carriers, note, report_of, version_of  # noqa: E402

BASE = 9880  # port numbers start here
LED_WITHIN_SECONDS = 20
TABLE = ("--table", "shop", "--keys", "20000")
NO_SPLITS = ("--set", "split.requests_per_second=1000000000")
LOGS = {"own": "own logs", "carrier": "carrier"}
# The mix of each call, and the histogram of the calls that share one round of a group: a log entry, or a confirmation.
CALLS = {"put": ("write", "trivet_shard_proposal_commands"), "get": ("read", "trivet_shard_gate_reads")}
# A sample belongs to the first part whose pattern matches the name of its function.
PARTS = {
    "kernel": r"^\[k\]",
    "RocksDB": r"rocksdb|LZ4|ZSTD|XXH|crc32c",
    "Raft": r"openraft|trivet(::|\.\.)raft",
    "rest of Trivet": r"trivet",
    "gRPC": r"h2(::|\.\.)|hyper|tonic|prost|http",
    "tasks": r"tokio|futures|mio",
    "memory": r"alloc|free|rjem|tcache|mem(cpy|move|set|cmp)|bytes(::|\.\.)",
    "other": r"",
}
Row = collections.namedtuple("Row", "shards logs leaders rate cost shared frames")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--shards", type=lambda text: [int(word) for word in text.split(",")], default=[1, 3, 8, 64])
    parser.add_argument("--logs", type=lambda text: text.split(","), default=list(LOGS), help="own, carrier or both")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=3, help="length of each measurement")
    parser.add_argument("--callers", type=int, default=64)
    parser.add_argument("--perf", action="store_true", help="also divide the time among the parts of a node")
    wanted = parser.parse_args()
    if not set(wanted.logs) <= set(LOGS):
        parser.error("--logs takes own, carrier or own,carrier")
    binary = find_or_build()
    serve = {"own": NO_SPLITS + NO_CARRIERS, "carrier": ()}
    if not has_carriers(binary):
        note(f"{version_of(binary)} has no carriers, so only own logs are measured")
        serve = {"own": NO_SPLITS}

    rows, samples = collections.defaultdict(list), collections.defaultdict(list)
    for shards in wanted.shards:
        for logs in wanted.logs:
            if logs not in serve or (logs, shards) == ("carrier", 1):
                continue
            with Cluster("profile", BASE, 3, serve[logs], binary) as cluster:
                cluster.up()
                report_of(cluster.begin_bench(*TABLE, "--shards", str(shards), "--load", "--mix", "read", "--warm-up", "0s", "--time", "1s"))
                name = "carrier, incomplete" if logs == "carrier" and cluster.wait_for_carriers() else LOGS[logs]
                cluster.trivet("cluster", "pause")
                for leaders in placements(cluster, logs, shards):
                    for call in CALLS:
                        rounds = [measure(cluster, call, wanted) for _ in range(wanted.rounds)]
                        rows[call].append(Row(shards, name, leaders, *map(statistics.median, zip(*rounds))))
                for call in CALLS if wanted.perf else ():
                    samples[call].append((shards, name, sample(cluster, call, wanted)))
    print_costs(rows)
    if wanted.perf:
        print_samples(samples)


def placements(cluster, logs, shards):
    """Arranges the leaders for each measurement in turn, and yields the number of leading nodes."""
    if logs == "carrier":
        yield len(cluster.wait_for_leaders(LED_WITHIN_SECONDS))
        return
    for leaders in sorted({1, min(3, shards)}):
        for at, shard in enumerate(cluster.trivet("shard", "list", "shop")):
            cluster.trivet("shard", "transfer", str(shard["id"]), "--to", str(1 + at % leaders))
        yield leaders


def pids(cluster):
    return ",".join(map(str, cluster.pids()))


def begin(cluster, call, wanted):
    return cluster.begin_bench(*TABLE, "--mix", CALLS[call][0], "--concurrency", str(wanted.callers), "--pids", pids(cluster),
                               "--warm-up", "200ms", "--time", f"{wanted.seconds}s")


def measure(cluster, call, wanted):
    """Calls per second, microseconds of all nodes per call, calls per round, and requests between nodes per round."""
    def counters():
        return sum((collections.Counter(cluster.metrics(node)) for node in cluster.nodes), collections.Counter())

    before = counters()
    report, failed = report_of(begin(cluster, call, wanted))
    if failed:
        sys.exit(f"calls have failed: {report['errors']}")
    counted, shared = counters() - before, CALLS[call][1]
    rounds = counted[f"{shared}_count"] or math.nan
    return (report["all"]["ops_per_s"], report["servers"]["cpu_s"] * 1e6 / report["all"]["ops"],
            counted[f"{shared}_sum"] / rounds, counted["trivet_peer_frames_sent_total"] / rounds)


def sample(cluster, call, wanted):
    """The number of samples in each part of the nodes."""
    load, file = begin(cluster, call, wanted), f"{cluster.data}/node1/perf.data"
    subprocess.run(["perf", "record", "--quiet", "--no-buildid", "--event", "cpu-clock", "--pid", pids(cluster), "--output", file,
                    "sleep", str(wanted.seconds)], check=True)
    report_of(load)
    report = subprocess.run(["perf", "report", "--quiet", "--stdio", "--fields", "sample,symbol", "--input", file],
                            check=True, capture_output=True, text=True)
    parts = collections.Counter()
    for count, function in re.findall(r"^ *(\d+) +(\[.*)$", report.stdout, re.MULTILINE):
        parts[next(part for part, pattern in PARTS.items() if re.search(pattern, function))] += int(count)
    return parts


def print_costs(rows):
    print("| call | shards | logs | leading nodes | calls/s | µs per call | calls per round | requests per round |\n" + "|---" * 8 + "|")
    for call in CALLS:
        for row in rows[call]:
            print(f"| {call} | {row.shards} | {row.logs} | {row.leaders} | {row.rate:,.0f} | {row.cost:.0f} "
                  f"| {row.shared:.1f} | {row.frames:.1f} |")
    for call in CALLS:
        own = [row for row in rows[call] if row.logs == LOGS["own"]]
        if len(own) < 3:
            continue
        rounds, costs = [1 / row.shared for row in own], [row.cost for row in own]
        per_round, per_call = statistics.linear_regression(rounds, costs)
        print(f"\nwith own logs, a {call} costs {per_call:.0f} µs, and a round {per_round:.0f} µs "
              f"(r² = {statistics.correlation(rounds, costs) ** 2:.2f})")


def print_samples(samples):
    print(f"\n| call | shards | logs | {' | '.join(PARTS)} |\n" + "|---" * (3 + len(PARTS)) + "|")
    for call in CALLS:
        for shards, logs, parts in samples[call]:
            print(f"| {call} | {shards} | {logs} | " + " | ".join(f"{100 * parts[part] / parts.total():.0f} %" for part in PARTS) + " |")


if __name__ == "__main__":
    main()
