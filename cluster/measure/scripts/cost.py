"""Compares the processor time per call of this build with that of another.

    cluster/benchmark cost OTHER_BINARY [--rounds 10] [--seconds 2]
    cluster/benchmark cost --tls      compares this build with TLS, a token and a role with itself as an open cluster
    cluster/benchmark cost OTHER_BINARY --orders 5000    compares the rates of `order create`, with this many orders in each round

Starts three nodes of each build. 64 callers use them in turn, each with the client of its own build, and the order
changes with each round. Prints medians, and the middle half of the ratios. Stops and wipes what it has started.
TRIVET_BIN=/path/to/trivet uses that binary as this build, and builds nothing.
"""

import argparse
import os
import statistics

from lib import Cluster, quantile, report_of  # noqa: E402

BASE = 9840  # port numbers start here
TABLE = ("--table", "shop", "--keys", "20000", "--shards", "1")
# An automatic split in only one of the clusters would change the cost of its calls.
SERVE = ("--set", "split.requests_per_second=1000000000")
CALLS = {"read": ("--mix", "read"), "unary read": ("--mix", "read", "--unary"), "write": ("--mix", "write")}


def compare_orders(this: Cluster, other: Cluster, count: int, rounds: int) -> None:
    """Only this build has the load. On a cluster without transactions, its client makes the three writes of 0.3.0."""
    for cluster in (this, other):
        cluster.trivet("order", "setup", "--shards", "8")
        cluster.wait_for_carriers()
    rates: dict[Cluster, list[float]] = {this: [], other: []}
    for turn in range(rounds):
        for cluster in (this, other) if turn % 2 else (other, this):
            endpoints = cluster.environment["TRIVET_ENDPOINTS"]
            report = this.trivet("bench", "orders", "--orders", str(count), "--endpoints", endpoints)
            rates[cluster].append(count / report["seconds"])
    ratios = [one / two for one, two in zip(rates[this], rates[other])]
    print("| call | this build, a second | other build | ratio | middle half |\n|---|---|---|---|---|")
    print(f"| order create | {statistics.median(rates[this]):.0f} | {statistics.median(rates[other]):.0f} | "
          f"{statistics.median(ratios):.2f} | {quantile(ratios, 0.25):.2f} to {quantile(ratios, 0.75):.2f} |")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    compared = parser.add_mutually_exclusive_group(required=True)
    compared.add_argument("other", nargs="?", type=os.path.abspath, help="binary of the other build")
    compared.add_argument("--tls", action="store_true", help="measure the cost of TLS and authentication")
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--seconds", type=int, default=2, help="length of each measurement")
    parser.add_argument("--orders", type=int, help="measure `order create` instead, with this many orders a round")
    wanted = parser.parse_args()

    def measure(cluster, arguments):
        """Microseconds of processor time for one call: on the nodes, and on nodes and client together."""
        pids = ",".join(str(cluster.pid(node)) for node in cluster.nodes)
        report, _ = report_of(cluster.begin_bench(*TABLE, *arguments, "--pids", pids, "--warm-up", "200ms",
                                                  "--time", f"{wanted.seconds}s"))
        nodes = report["servers"]["cpu_s"]
        return [seconds * 1e6 / report["all"]["ops"] for seconds in (nodes, nodes + report["client_cpu_s"])]

    with Cluster("cost", BASE, 3, SERVE) as this, Cluster("cost", BASE + 10, 3, SERVE, wanted.other) as other:
        if wanted.tls:
            this.up_secured("shop")
        else:
            this.up()
        other.up()
        if wanted.orders:
            return compare_orders(this, other, wanted.orders, wanted.rounds)
        for cluster in (this, other):
            report_of(cluster.begin_bench(*TABLE, "--load", "--mix", "read", "--warm-up", "0s", "--time", "1s"))
        columns = "secured µs | open µs" if wanted.tls else "this build µs | other build µs"
        print(f"| call | time of | {columns} | ratio | middle half |\n|---|---|---|---|---|---|")
        for name, arguments in CALLS.items():
            orders = [(this, other) if turn % 2 else (other, this) for turn in range(wanted.rounds)]
            rounds = [{cluster: measure(cluster, arguments) for cluster in order} for order in orders]
            for at, part in enumerate(("nodes", "nodes and client")):
                ours, theirs = ([times[cluster][at] for times in rounds] for cluster in (this, other))
                ratios = [one / two for one, two in zip(ours, theirs)]
                print(f"| {name} | {part} | {statistics.median(ours):.1f} | {statistics.median(theirs):.1f} | "
                      f"{statistics.median(ratios):.3f} | {quantile(ratios, 0.25):.2f} to {quantile(ratios, 0.75):.2f} |", flush=True)


if __name__ == "__main__":
    main()
