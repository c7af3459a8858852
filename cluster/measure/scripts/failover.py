"""Kills, freezes or slows leaders under load and prints how long clients stalled.

    cluster/benchmark failover [--kills 20] [--shards 64] [--clients 64] [--freeze | --slow] [--job] [--json FILE]

Starts three nodes and a table, and waits until its shards have a carrier. Each round loads all shards with reads and
writes, kills the node that leads most of them (kill -9), restarts it and waits until the cluster is healthy. The stall of
a kill is the longest client call around it, from the first attempt to the last response. Clients retry within a deadline;
a call fails if its client gives up. Stops and wipes what it has started.
With --freeze the node is stopped (SIGSTOP) until the load ends. Its connections stay open, as after a loss of power.
With --slow each sync of the node takes 400 ms longer until the load ends. This needs a C compiler.
With --job the load is the order job (create, pay, list) through the two other nodes, and the stall is the longest job.
A job repeats its failed calls.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import collections
import contextlib
import json
import os
import pathlib
import signal
import struct
import subprocess
import sys
import time

from lib import ROOT, Cluster, keep, quantile, report_of  # noqa: E402

BASE = 8800  # port numbers start here
WARM_UP_SECONDS, BEFORE_SECONDS = 0.5, 1.5  # of load before the fault
# Of load after the fault. A freeze outlasts the deadline of a call, and a slow disk the time for the transfer.
AFTER_SECONDS = {"kill": 3.0, "freeze": 7.0, "slow": 12.0}
LED_WITHIN_SECONDS = 20
SLOW_SYNC_MS = 400
JOBS_MAX = 10_000_000
SETUP_DEADLINE = ("--deadline", "60s")


class SlowSyncs:
    """Delays the syncs of single nodes, with the preloaded library of jepsen. Create it before the nodes start."""

    CONTROL_BYTES, DELAY_AT = 1064, 4  # as in `struct control` of the library

    def __init__(self, cluster):
        self.data = pathlib.Path(cluster.data)
        library, wrapper = self.data / "shim.so", self.data / "trivet"
        subprocess.run(["cc", "-shared", "-fPIC", "-O2", "-o", library, ROOT / "jepsen/src/disk/shim.c", "-ldl"], check=True)
        for node in cluster.nodes:
            (self.data / f"shim{node}").write_bytes(bytes(self.CONTROL_BYTES))

        # cluster/up gives all nodes one environment, so a wrapper selects the control file by the node's directory.
        wrapper.write_text(f"""#!/usr/bin/env bash
[[ $1 == serve && $* =~ /node([0-9]+) ]] && export LD_PRELOAD='{library}' JEPSEN_SHIM='{self.data}/shim'${{BASH_REMATCH[1]}}
exec '{cluster.binary}' "$@"
""")
        wrapper.chmod(0o755)
        cluster.environment["TRIVET_BIN"] = str(wrapper)

    def delay(self, node, milliseconds):
        with open(self.data / f"shim{node}", "r+b") as control:
            control.seek(self.DELAY_AT)
            control.write(struct.pack("I", milliseconds))


def leaders(cluster, table):
    """The number of shards of a table that each node leads. Shards without a leader count for None."""
    return collections.Counter(shard["leader"] for shard in cluster.shards() if shard["table"] == table)


def begin_load(cluster, wanted, victim, seconds):
    callers = ("--concurrency", str(wanted.clients))
    if not wanted.job:
        return cluster.begin_bench("--table", "failover", "--mix", "read=50,write=50", "--keys", "10000", *callers,
                                   "--warm-up", f"{int(WARM_UP_SECONDS * 1000)}ms", "--time", f"{int(seconds * 1000)}ms")

    # A caller of the order service keeps its connection, so none may use the victim.
    others = ",".join(f"127.0.0.1:{BASE + node}" for node in cluster.nodes if node != victim)
    return cluster.begin_bench("job", "--endpoints", others, "--ops", str(JOBS_MAX), *callers,
                               "--time", f"{int((WARM_UP_SECONDS + seconds) * 1000)}ms")


def seconds_until_replaced(cluster, table, victim, load):
    """How long the victim keeps leading shards of the table; None if it does so until the load ends."""
    began = time.monotonic()
    while load.poll() is None:
        led = leaders(cluster, table)
        if led and not led.keys() & {victim, None}:
            return time.monotonic() - began
        with contextlib.suppress(subprocess.TimeoutExpired):
            load.wait(0.25)
    return None


def run_round(cluster, wanted, table, slow_syncs):
    """Strikes the leader once, and restarts it."""
    cluster.wait_for_leaders(LED_WITHIN_SECONDS)
    victim, led = leaders(cluster, table).most_common(1)[0]
    load = begin_load(cluster, wanted, victim, BEFORE_SECONDS + AFTER_SECONDS[wanted.fault])
    time.sleep(WARM_UP_SECONDS + BEFORE_SECONDS)

    row = {"victim": victim, "led": led}
    if slow_syncs:
        slow_syncs.delay(victim, SLOW_SYNC_MS)
        row["replaced_s"] = seconds_until_replaced(cluster, table, victim, load)
    else:
        os.kill(cluster.pid(victim), signal.SIGSTOP if wanted.fault == "freeze" else signal.SIGKILL)

    if wanted.job:
        output, _ = load.communicate(timeout=120)
        if load.returncode:
            sys.exit(f"the jobs have ended with exit code {load.returncode}")
        report = json.loads(output)
        row |= {"stall_ms": report["latency"]["max_us"] / 1e3, "failed": sum(report["errors"].values()), "calls": 3 * report["ops"]}
    else:
        report, failed = report_of(load)
        row |= {"stall_ms": report["all"]["max_us"] / 1e3, "failed": failed, "calls": report["all"]["ops"]}

    # A slow node restarts too. Otherwise it would refuse the leadership during the next rounds.
    if slow_syncs:
        slow_syncs.delay(victim, 0)
    if wanted.fault != "kill":
        cluster.kill(victim)
    cluster.up()
    return row


def print_table(kills, shards):
    stalls = [kill["stall_ms"] for kill in kills]
    total = {what: sum(kill[what] for kill in kills) for what in ("led", "calls", "failed")}
    print("| kills | shards | leaderships lost, mean | stall p50 ms | p90 ms | p99 ms | max ms | calls | failed calls |")
    print("|---|---|---|---|---|---|---|---|---|")
    print(f"| {len(kills)} | {shards} | {total['led'] / len(kills):.0f} | {quantile(stalls, 0.5):.0f} "
          f"| {quantile(stalls, 0.9):.0f} | {quantile(stalls, 0.99):.0f} | {max(stalls):.0f} | {total['calls']:,} | {total['failed']} |")

    if "replaced_s" in kills[0]:
        replaced = [kill["replaced_s"] for kill in kills if kill["replaced_s"] is not None]
        times = f", after {quantile(replaced, 0.5):.1f} s (median) and at most {max(replaced):.1f} s" if replaced else ""
        print(f"\nThe slow leader was replaced in {len(replaced)} of {len(kills)} rounds{times}.")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--kills", type=int, default=20)
    parser.add_argument("--shards", type=int, help="of each table; default: 64, or 3 with --job")
    parser.add_argument("--clients", type=int, default=64)
    faults = parser.add_mutually_exclusive_group()
    faults.add_argument("--freeze", dest="fault", action="store_const", const="freeze", help="stop the leader instead of killing it")
    faults.add_argument("--slow", dest="fault", action="store_const", const="slow", help="slow its syncs instead of killing it")
    parser.add_argument("--job", action="store_true", help="run the order job instead of reads and writes")
    parser.add_argument("--json", help="keep every kill in this file, one a line")
    parser.set_defaults(fault="kill")
    wanted = parser.parse_args()
    shards = wanted.shards or (3 if wanted.job else 64)

    kills = []
    with Cluster("failover", BASE, nodes=3) as cluster:
        slow_syncs = SlowSyncs(cluster) if wanted.fault == "slow" else None
        cluster.up()
        if wanted.job:
            cluster.trivet("order", "setup", "--checkout", "--shards", str(shards), *SETUP_DEADLINE)
        else:
            cluster.trivet("table", "create", "failover", "--hash", "--shards", str(shards))
        remark = cluster.wait_for_carriers()

        for number in range(wanted.kills):
            kill = run_round(cluster, wanted, "orders" if wanted.job else "failover", slow_syncs) | {"note": remark}
            kills.append(kill)
            keep(wanted.json, kill)
            print(f"kill {number + 1}: node {kill['victim']}, which led {kill['led']}: {kill['stall_ms']:.0f} ms, {kill['failed']} failed",
                  file=sys.stderr)
    print_table(kills, shards)


if __name__ == "__main__":
    main()
