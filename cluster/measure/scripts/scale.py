"""Measures puts, gets and orders with views on clusters of several sizes, with the same share of a core for each node.

    cluster/benchmark scale [--nodes 3 6 9] [--cores 0.15] [--only put,get,order] [--rounds 3] [--seconds 10] [--timeout 180]

Each table begins with two shards per node. The script saturates it until all nodes lead and its shards stay in place,
pauses balancing, and measures. Gets use the table and the placement of the puts. Orders are new and have four rekeyed
views; a round lasts until the views have applied them. cluster/benchmark quota measures how soon a table spreads.
If a node leads no shard at the timeout, the script transfers a leadership to it, and counts that in the table.

Needs root. Stops and wipes what it has started, and removes its cgroups. Exits with 1 if a call failed, a view is wrong,
or a node led no shard. TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import signal
import sys

from measure import options, scaling, stores, tables
from measure.rounds import HEAD, Rounds


def main() -> None:
    parser = options.parser(__doc__, scaling.WORKLOADS, scaling.WORKLOADS, scaling.SECONDS)
    parser.add_argument("--nodes", type=options.whole, nargs="+", default=[3, 6, 9], help="sizes of the clusters")
    parser.add_argument("--cores", type=options.decimal, default=scaling.CORES, help="processor quota of each node")
    parser.add_argument("--keys", type=options.whole, default=scaling.KEYS, help="keys for puts and gets")
    parser.add_argument("--timeout", type=options.whole, default=scaling.TIMEOUT, help="seconds that a table has to spread")
    parser.add_argument("--no-carriers", action="store_true", help="give each shard its own Raft log")
    wanted = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    plan = scaling.Scaling(stores.helpers.find_or_build(), Rounds(wanted.rounds, wanted.seconds, wanted.json),
                           wanted.cores, wanted.timeout, wanted.keys, not wanted.no_carriers)
    plan.check_machine(max(wanted.nodes))

    tables.print_head([*HEAD, "shards", "leading nodes", "balanced", "transfers",
                       "quota used", "peak MiB", "rate ÷ first size"])
    first_rates: dict[str, float | None] = {}
    invalid = []
    for nodes in wanted.nodes:
        for one in plan.measure(nodes, wanted.only):
            series, name = one.series, one.series.workload.name
            valid = one.leading == nodes and not series.failed
            first = first_rates.setdefault(name, series.rate if valid else None)
            tables.print_row([*series.row(), str(one.shards), str(one.leading), "yes" if one.calm else "no", str(one.transfers),
                              f"{100 * one.quota_used:.0f} %", f"{max(node.peak for node in one.memory):,.0f}",
                              tables.number(series.rate / first if valid and first else None)])
            if not valid:
                invalid.append(f"{name}: {one.leading} of {nodes} nodes led, and {series.failed:,} calls failed")
    if invalid:
        sys.exit("\n".join(invalid))


if __name__ == "__main__":
    main()
