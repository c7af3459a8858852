"""Prints what a cluster still serves while several times its peak load arrives.

    cluster/benchmark overload [--times 5] [--seconds 60] [--cores 0.1] [--set KEY=VALUE] [--unary]

Starts three nodes with a tenth of a processor core each, so that the rest of the machine can overload them. Measures the
peak throughput first. Then callers send several times as many calls; a tenth of them is of the class `critical`. Afterwards
measures how soon half of the peak load is served as fast as before. With --unary, several times as many plain gRPC callers
arrive instead, each of which repeats a refused call at once. Needs root, to limit the nodes (cgroups). Stops and wipes
what it has started.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import time

from lib import Cluster, report_of  # noqa: E402

BASE = 9600  # port numbers start here


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--times", type=float, default=5, help="load, as a multiple of the peak throughput")
    parser.add_argument("--seconds", type=int, default=60, help="length of the overload")
    parser.add_argument("--unary", action="store_true", help="send plain unary gRPC calls, without the Rust client")
    parser.add_argument("--cores", type=float, default=0.1, help="processor cores of each node")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of the nodes")
    parser.add_argument("--mix", default="read=80,write=20")
    wanted = parser.parse_args()

    def bench(seconds, *arguments, warm_up=1):
        return cluster.begin_bench("--table", "shop", "--keys", "20000", "--mix", wanted.mix, "--warm-up", f"{warm_up}s",
                                   "--time", f"{seconds}s", *map(str, arguments))

    def measure(seconds, normal, critical, warm_up=1):
        """Lets normal and critical calls arrive together. Returns a report for each class."""
        many = MANY + (("--spread",) if wanted.unary else ())
        loads = [bench(seconds, *many, *normal, warm_up=warm_up),
                 bench(seconds, *many, *critical, "--class", "critical", warm_up=warm_up)]
        return [report_of(load, seconds + 60) for load in loads]

    def leaders():
        return {row["id"]: row["leader"] for row in cluster.trivet("shard", "list", "shop")}

    with Cluster("overload", BASE, nodes=3, serve=[f"--set {setting}" for setting in wanted.set]) as cluster:
        cluster.up()
        cluster.trivet("table", "create", "shop", "--hash", "--shards", "3")
        report_of(cluster.begin_bench("--table", "shop", "--keys", "20000", "--load", "--mix", "read", "--time", "1s"))
        cluster.limit(wanted.cores)
        run(wanted, measure, leaders)
        pauses = sum(cluster.metrics(node).get("trivet_storage_background_pauses_total", 0) for node in cluster.nodes)
        print(f"| pauses of flushes and compactions | {pauses:.0f} |")


def run(wanted, measure, leaders):
    def say(load, reports):
        """Prints a row for each class, and returns the number of answered calls per second."""
        for name, (report, failed) in zip(("normal", "critical"), reports):
            row = report["all"]
            successful = row["ops"] / max(1, row["ops"] + failed)
            print(f"| {load} | {name} | {row['ops_per_s']:,.0f} | {successful:.2%} | {row['p50_us'] / 1e3:.0f} | {row['p99_us'] / 1e3:.0f} |",
                  flush=True)
        return sum(report["all"]["ops_per_s"] for report, _ in reports)

    def at(rate):
        """The arguments for this many calls a second. Every tenth is critical."""
        return [("--rate", rate * part, "--concurrency", int(CALLERS_MAX * part)) for part in (0.9, 0.1)]

    def callers(number):
        """The arguments for this many callers that always have a call in progress. Every tenth makes critical calls."""
        return [("--concurrency", int(number * part)) for part in (0.9, 0.1)]

    print("| load | calls | answered calls/s | successful | p50 ms | p99 ms |\n|---|---|---|---|---|---|")
    enough = UNARY_CALLERS if wanted.unary else CALLERS
    peak = say("peak", measure(8, *callers(enough), warm_up=3))
    half = measure(5, *at(peak / 2))
    say("half of it", half)
    before = leaders()
    overload = measure(wanted.seconds, *(callers(wanted.times * enough) if wanted.unary else at(wanted.times * peak)))
    answered = say(f"{wanted.times:g} times the {'callers' if wanted.unary else 'peak'}", overload)
    changed = sum(before.get(shard) != leader for shard, leader in leaders().items())

    def p99(reports):
        return reports[0][0]["all"]["p99_us"]

    ended = time.monotonic()
    while time.monotonic() < ended + 30 and p99(measure(1, *at(peak / 2))) >= 2 * p99(half):
        pass
    print("\n| figure | measured |\n|---|---|")
    print(f"| answered calls under overload ÷ the peak | {answered / peak:.2f} |")
    print(f"| shards with a new leader, by election or by balancing | {changed} |")
    print(f"| seconds until half of the peak is served as fast as before | {time.monotonic() - ended:.0f} |")


# Callers that saturate the nodes.
CALLERS, UNARY_CALLERS = 1_024, 256
# More callers than can wait at the same time.
CALLERS_MAX = 100_000
# Eight clients, like eight application servers.
MANY = ("--clients", "8", "--deadline", "1s")

if __name__ == "__main__":
    main()
