"""Kills leaders under load and prints how long clients stalled.

    cluster/failover [--kills 20] [--shards 64] [--clients 64] [--freeze] [--json FILE]

Starts three nodes and a table, and waits until its shards have a carrier. Each round loads all shards with reads and
writes, kills the node that leads most of them (kill -9), restarts it and waits until the cluster is healthy. The stall of
a kill is the longest client call around it, from the first attempt to the last response. Clients retry within a deadline;
a call fails if its client gives up. Stops and wipes what it has started.
With --freeze the node is stopped (SIGSTOP) until the load ends. Its connections stay open, as after a loss of power.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import os
import signal
import sys
import time

from lib import Cluster, keep, quantile, report_of  # noqa: E402

BASE = 8800  # port numbers start here
BEFORE_SECONDS, AFTER_SECONDS = 1.5, 3.0  # of load before and after the kill
AFTER_FREEZE_SECONDS = 7.0  # longer than the deadline of a call
LED_WITHIN_SECONDS = 20


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--kills", type=int, default=20)
    parser.add_argument("--shards", type=int, default=64)
    parser.add_argument("--clients", type=int, default=64)
    parser.add_argument("--freeze", action="store_true", help="stop the leader instead of killing it")
    parser.add_argument("--json", help="keep every kill in this file, one a line")
    wanted = parser.parse_args()

    kills = []
    with Cluster("failover", BASE, nodes=3) as cluster:
        cluster.up()
        cluster.trivet("table", "create", "failover", "--hash", "--shards", str(wanted.shards))
        remark = cluster.wait_for_carriers()
        leads = cluster.wait_for_leaders(LED_WITHIN_SECONDS)
        after_seconds = AFTER_FREEZE_SECONDS if wanted.freeze else AFTER_SECONDS
        window = f"{int((BEFORE_SECONDS + after_seconds) * 1000)}ms"
        for number in range(wanted.kills):
            victim = max(leads, key=leads.get)
            load = cluster.begin_bench("--table", "failover", "--mix", "read=50,write=50", "--warm-up", "500ms", "--concurrency",
                                       str(wanted.clients), "--keys", "10000", "--time", window)
            time.sleep(0.5 + BEFORE_SECONDS)
            os.kill(cluster.pid(victim), signal.SIGSTOP if wanted.freeze else signal.SIGKILL)
            report, failed = report_of(load)
            if wanted.freeze:
                cluster.kill(victim)
            kill = {"victim": victim, "led": leads[victim], "stall_ms": report["all"]["max_us"] / 1e3, "failed": failed,
                    "calls": report["all"]["ops"], "note": remark}
            kills.append(kill)
            keep(wanted.json, kill)
            print(f"kill {number + 1}: node {victim}, which led {kill['led']}: {kill['stall_ms']:.0f} ms, {failed} failed",
                  file=sys.stderr)
            cluster.up()
            leads = cluster.wait_for_leaders(LED_WITHIN_SECONDS)

    stalls = [kill["stall_ms"] for kill in kills]
    total = {what: sum(kill[what] for kill in kills) for what in ("led", "calls", "failed")}
    print("| kills | shards | leaderships lost, mean | stall p50 ms | p90 ms | p99 ms | max ms | calls | failed calls |")
    print("|---|---|---|---|---|---|---|---|---|")
    print(f"| {len(kills)} | {wanted.shards} | {total['led'] / len(kills):.0f} | {quantile(stalls, 0.5):.0f} "
          f"| {quantile(stalls, 0.9):.0f} | {quantile(stalls, 0.99):.0f} | {max(stalls):.0f} | {total['calls']:,} | {total['failed']} |")


if __name__ == "__main__":
    main()
