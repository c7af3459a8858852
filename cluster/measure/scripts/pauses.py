"""Prints how long writes stall while a shard is split, merged, moved or transferred, and while it leaves or joins a carrier.

    cluster/benchmark pauses [--times 50] [--rate 500] [--keys 20000] [--json FILE]

Starts four nodes and a table of one shard with three replicas, and loads the table. Each window writes at an even rate for
two seconds, makes one change in the middle and waits until the change is complete. The pause of a change is the longest
write in its window, from the time at which it was due to its response, client retries included. Windows without a change
show which pauses the machine causes. Then three nodes serve a table of two shards on one carrier. One shard leaves the
carrier to get another leader, and joins it again in a window of four seconds, because the cluster chooses the moment.
Stops and wipes what it has started.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import sys
import time

from lib import Cluster, keep, note, quantile, report_of  # noqa: E402

BASE = 9000  # port numbers start here
WARM_UP_SECONDS, BEFORE_SECONDS, WINDOW_SECONDS, JOIN_WINDOW_SECONDS = 0.5, 0.8, 2.0, 4.0
JOIN_SECONDS_MAX = 60
OWN_KINDS, GUEST_KINDS = ("nothing", "split", "merge", "move", "transfer"), ("leave", "join")
KINDS = OWN_KINDS + GUEST_KINDS
EAGER_CARRIERS = ("--set", "carriers.gather_after_ms=100")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--times", type=int, default=50, help="changes of each kind")
    parser.add_argument("--rate", type=int, default=500, help="writes begun per second")
    parser.add_argument("--keys", type=int, default=20000)
    parser.add_argument("--json", help="keep every pause in this file, one a line")
    wanted = parser.parse_args()

    def shards():
        """The table's shards in key order, once each has a leader."""
        while True:
            rows = sorted(cluster.trivet("shard", "list", "pauses"), key=lambda row: row["start_hex"])
            if all(row["leader"] is not None for row in rows):
                return rows
            time.sleep(0.05)

    def shard(verb, *arguments):
        cluster.trivet("shard", verb, *map(str, arguments))

    keys = ("--table", "pauses", "--keys", str(wanted.keys))
    writes = (*keys, "--mix", "write", "--rate", str(wanted.rate), "--concurrency", "32",
              "--warm-up", f"{int(WARM_UP_SECONDS * 1000)}ms")
    pauses = {kind: [] for kind in KINDS}

    def during(kind, change, seconds=WINDOW_SECONDS):
        load = cluster.begin_bench(*writes, "--time", f"{int(seconds * 1000)}ms")
        time.sleep(WARM_UP_SECONDS + BEFORE_SECONDS)
        change()
        if load.poll() is not None:
            note(f"a {kind} ended after its window, which may have missed the pause")
        report, failed = report_of(load)
        pause = {"change": kind, "longest_ms": report["all"]["max_us"] / 1e3, "p50_ms": report["all"]["p50_us"] / 1e3,
                 "failed": failed}
        pauses[kind].append(pause)
        keep(wanted.json, pause)

    def prepare(count):
        cluster.up()
        cluster.trivet("table", "create", "pauses", "--hash", "--shards", str(count), "--replication", "3")
        report_of(cluster.begin_bench(*keys, "--load", "--mix", "read", "--time", "1s"))

    def join():
        cluster.trivet("cluster", "resume")
        deadline = time.monotonic() + JOIN_SECONDS_MAX
        while any(row.get("carrier") is None for row in cluster.trivet("shard", "list", "pauses")):
            if time.monotonic() > deadline:
                sys.exit(f"a shard has no carrier after {JOIN_SECONDS_MAX} s")
            time.sleep(0.25)

    def progress(number, kinds):
        print(f"round {number + 1}: " + ", ".join(f"{kind} {pauses[kind][-1]['longest_ms']:.0f} ms" for kind in kinds),
              file=sys.stderr)

    with Cluster("pauses", BASE, nodes=4) as cluster:
        prepare(1)
        cluster.trivet("cluster", "pause")
        for number in range(wanted.times):
            during("nothing", lambda: None)
            (whole,) = shards()
            during("split", lambda: shard("split", whole["id"]))
            left, right = shards()
            during("merge", lambda: shard("merge", left["id"], right["id"], "--wait", "60s"))
            (whole,) = shards()
            hosts = [replica["node"] for replica in whole["replicas"]]
            away = next(node for node in cluster.nodes if node not in hosts)
            # Every third move moves the leader's replica.
            others = [node for node in hosts if node != whole["leader"]]
            leaving = whole["leader"] if number % 3 == 0 else others[number % len(others)]
            during("move", lambda: shard("move", whole["id"], "--from", leaving, "--to", away, "--wait", "60s"))
            (whole,) = shards()
            others = [replica["node"] for replica in whole["replicas"] if replica["node"] != whole["leader"]]
            during("transfer", lambda: shard("transfer", whole["id"], "--to", others[number % len(others)]))
            progress(number, OWN_KINDS)

    with Cluster("pauses", BASE, nodes=3, serve=EAGER_CARRIERS) as cluster:
        prepare(2)
        join()
        for number in range(wanted.times):
            cluster.trivet("cluster", "pause")
            guest = shards()[0]
            during("leave", lambda: shard("transfer", guest["id"], "--to", guest["leader"] % len(cluster.nodes) + 1))
            during("join", join, JOIN_WINDOW_SECONDS)
            progress(number, GUEST_KINDS)

    print("| change | times | longest write p50 ms | p90 ms | p99 ms | max ms | failed writes |")
    print("|---|---|---|---|---|---|---|")
    for kind in KINDS:
        longest = [pause["longest_ms"] for pause in pauses[kind]]
        print(f"| {kind} | {len(longest)} | {quantile(longest, 0.5):.0f} | {quantile(longest, 0.9):.0f} "
              f"| {quantile(longest, 0.99):.0f} | {max(longest):.0f} | {sum(pause['failed'] for pause in pauses[kind])} |")


if __name__ == "__main__":
    main()
