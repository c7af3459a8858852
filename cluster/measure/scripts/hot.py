"""Prints what a hot key costs a cluster of three nodes.

    cluster/benchmark hot [--rounds 5] [--seconds 3] [--callers 1024] [--cores 0.25]

One key gets 60 % of all linearizable reads. Carriers are off, so that each node leads one shard throughout. Measures the
throughput of a new client with and without shared reads, in turn and without a warm-up. Then counts the reads that reach
the nodes when 1,000 callers need one expired entry of a near cache.
Limiting the nodes needs root; --cores 0 does not limit them. Stops and wipes what it has started.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import statistics
import sys

from lib import NO_CARRIERS, Cluster, report_of  # noqa: E402

BASE = 9820  # port numbers start here
TABLE = ("--table", "shop", "--keys", "20000", "--mix", "read")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=3, help="length of each measurement")
    parser.add_argument("--callers", type=int, default=1024)
    parser.add_argument("--cores", type=float, default=0.25, help="processor cores of each node")
    wanted = parser.parse_args()

    def reads():
        return sum(cluster.metrics(node)['trivet_calls_total{method="get"}'] for node in cluster.nodes)

    def measure(seconds, *arguments):
        """Returns the reads per second, their p99 in milliseconds, and the share of them that reached a node."""
        before = reads()
        report, failed = report_of(cluster.begin_bench(*TABLE, "--distribution", "hot:0.6", "--concurrency", str(wanted.callers),
                                                       "--warm-up", "0s", "--time", f"{seconds}s", *arguments))
        if failed:
            sys.exit(f"reads failed: {report['errors']}")
        row = report["all"]
        # Each caller has one more read in progress at the end.
        return row["ops_per_s"], row["p99_us"] / 1e3, (reads() - before) / (row["ops"] + wanted.callers)

    def stampede():
        before = reads()
        cluster.trivet("bench", "stampede", "shop", "key0000000001")
        return reads() - before - 1  # one read fills the cache

    with Cluster("hot", BASE, nodes=3, serve=NO_CARRIERS) as cluster:
        cluster.up()
        cluster.trivet("table", "create", "shop", "--hash", "--shards", "3")
        report_of(cluster.begin_bench(*TABLE, "--load", "--warm-up", "0s", "--time", "1s"))
        if wanted.cores:
            cluster.limit(wanted.cores)
        ways = {f"not shared, first {wanted.seconds} s": (wanted.seconds, "--no-shared-reads"),
                f"shared, first {wanted.seconds} s": (wanted.seconds,), "shared, first second": (1,)}
        rounds = [[measure(*way) for way in ways.values()] for _ in range(wanted.rounds)]
        rows = [[statistics.median(column) for column in zip(*runs)] for runs in zip(*rounds)]
        print("| reads | reads/s | ratio | p99 ms | reach a node |\n|---|---|---|---|---|")
        for name, (rate, p99, sent) in zip(ways, rows):
            print(f"| {name} | {rate:,.0f} | {rate / rows[0][0]:.2f} | {p99:.0f} | {sent:.0%} |")
        most = max(stampede() for _ in range(4 * wanted.rounds))
        print(f"\nreads for 1,000 callers of one expired entry, most of {4 * wanted.rounds} tries: {most:.0f}")


if __name__ == "__main__":
    main()
