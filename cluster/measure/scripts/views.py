"""Measures what a view costs and how well it keeps up.

    cluster/benchmark views [--rounds 3] [--seconds 15] [--orders 200000] [--rows 1000000] [--json FILE]

Starts three nodes and measures in this order:
  pace      writes orders at full speed, alternately without a view and with a view by user: the rates, the age of the view
            meanwhile, and how soon an order appears in its user's list
  lists     reads 20 orders of a user from the view, alternately with scans of 20 rows of a plain table
  behind    writes orders at half that rate without a view, while a view is built, with a view, with a paused view that
            lags, and while that view catches up
  backfill  creates a view of --rows existing orders: the time until it has applied them, and until it is ready
Compare figures only within one run, because clients and servers share the machine. Stops and wipes what it has started.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import pathlib
import statistics
import sys
import threading
import time

from lib import Cluster, keep, report_of  # noqa: E402

BASE = 9300  # port numbers start here
LONGEST_SECONDS = 3600  # time limit of a load
VIEW = """name = "orders_by_user"
kind = "rekeyed"
shards = 3

[[sources]]
table = "orders"
partition_by = "user_id"
order_by = ["-created_ms"]
include = ["order_id", "business_key", "user_id", "status", "amount", "items", "created_ms", "updated_ms"]
"""


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=15, help="seconds per measurement")
    parser.add_argument("--orders", type=int, default=200_000, help="number of orders that are overwritten repeatedly")
    parser.add_argument("--rows", type=int, default=1_000_000, help="number of orders for the backfill")
    parser.add_argument("--json", help="keep every report in this file, one a line")
    wanted = parser.parse_args()

    with Cluster("views", BASE, nodes=3) as cluster:
        cluster.up()
        definition = pathlib.Path(cluster.data) / "orders_by_user.toml"
        definition.write_text(VIEW)

        def bench(what, *arguments, seconds=wanted.seconds):
            report, failed = report_of(cluster.begin_bench(*arguments, "--time", f"{seconds}s"), LONGEST_SECONDS)
            keep(wanted.json, {"what": what, **report})
            if failed:
                print(f"{what}: {failed} operations failed: {report['errors']}", file=sys.stderr)
            return report

        def create_view():
            """Creates the view; the seconds until it has applied all existing orders, and until it is ready."""
            began = time.monotonic()
            cluster.trivet("view", "create", str(definition))
            taken = None
            while True:
                view = cluster.trivet("view", "describe", "orders_by_user")
                if taken is None and not any(lag["building"] for lag in view["lags"]):
                    taken = time.monotonic() - began
                if view["state"] == "READY":
                    return taken or time.monotonic() - began, time.monotonic() - began
                time.sleep(0.1)

        def drop_view():
            cluster.trivet("view", "drop", "orders_by_user")

        cluster.trivet("table", "create", "orders", "--hash", "--shards", "3")
        orders = ("--table", "orders", "--keys", str(wanted.orders), "--mix", "order")
        bench("load", *orders, "--load", seconds=2)
        median = statistics.median
        ms = lambda us: f"{us / 1e3:.1f}"

        # How the view keeps up with writes.
        alone, beside = [], []
        for _ in range(wanted.rounds):
            alone.append(bench("without a view", *orders))
            create_view()
            beside.append(bench("with a view", *orders, "--view", "orders_by_user"))
            drop_view()
        rate_alone, rate_beside = (median(one["all"]["ops_per_s"] for one in runs) for runs in (alone, beside))
        print("| orders/s | without a view | with one | share |\n|---|---|---|---|")
        print(f"| closed loop, 64 workers | {rate_alone:.0f} | {rate_beside:.0f} | {rate_beside / rate_alone:.0%} |\n")
        print("| of the view, meanwhile | p50 ms | p99 ms | max ms |\n|---|---|---|---|")
        for name, key in (("age", "age"), ("own order in the list after", "own")):
            spread = [one["view"][key] for one in beside]
            print(f"| {name} | {ms(median(s['p50_us'] for s in spread))} | {ms(median(s['p99_us'] for s in spread))} "
                  f"| {ms(max(s['max_us'] for s in spread))} |")

        # Lists from the view, compared with scans.
        create_view()
        kinds = ("a user's orders from the view", "a scan of a plain table")
        lists = {(kind, level): [] for level in ("linearizable", "max-age=1s") for kind in kinds}
        scan = ("--table", "plain", "--keys", "1000", "--mix", "scan", "--scan-rows", "20", "--value-size", "256")
        bench("load", *scan, "--load", seconds=1)
        for _ in range(wanted.rounds):
            for (kind, level), runs in lists.items():
                user = ("--table", "orders", "--keys", str(wanted.orders), "--mix", "list")
                runs.append(bench(f"{kind}, {level}", *(scan if kind == kinds[1] else user), "--level", level))
        print("\n| 20 rows | level | per second | p50 ms | p99 ms |\n|---|---|---|---|---|")
        for (kind, level), runs in lists.items():
            print(f"| {kind} | {level} | {median(one['all']['ops_per_s'] for one in runs):.0f} "
                  f"| {ms(median(one['all']['p50_us'] for one in runs))} "
                  f"| {ms(median(one['all']['p99_us'] for one in runs))} |")

        # What a lagging view costs writes to its source.
        rate = ("--rate", f"{rate_beside / 2:.0f}")
        names = ("without a view", "while one is built", "with one", "with one that is paused", "while it catches up")
        phases = {name: [] for name in names}
        for _ in range(wanted.rounds):
            phases["with one"].append(bench("with one", *orders, *rate))
            cluster.trivet("view", "pause", "orders_by_user")
            phases["with one that is paused"].append(bench("paused", *orders, *rate))
            resume = threading.Timer(2, cluster.trivet, ("view", "resume", "orders_by_user"))
            resume.start()
            phases["while it catches up"].append(bench("catching up", *orders, *rate))
            resume.join()
            drop_view()
            phases["without a view"].append(bench("without", *orders, *rate))
            create = threading.Timer(2, create_view)
            create.start()
            phases["while one is built"].append(bench("building", *orders, *rate))
            create.join()
        drop_view()
        print(f"\n| writes at {rate_beside / 2:.0f}/s | p50 ms | p99 ms |\n|---|---|---|")
        for name, runs in phases.items():
            print(f"| {name} | {ms(median(one['all']['p50_us'] for one in runs))} "
                  f"| {ms(median(one['all']['p99_us'] for one in runs))} |")

        # Backfill.
        cluster.trivet("table", "drop", "orders", "--yes")
        cluster.trivet("table", "create", "orders", "--hash", "--shards", "3")
        many = ("--table", "orders", "--keys", str(wanted.rows), "--mix", "order")
        began = time.monotonic()
        bench("load", *many, "--load", seconds=1)
        loaded = time.monotonic() - began
        resident = lambda: sum(cluster.resident(node) for node in cluster.nodes) / 2**20
        before, peak, done = resident(), 0.0, threading.Event()

        def watch():
            nonlocal peak
            while not done.is_set():
                peak = max(peak, resident())
                time.sleep(0.2)

        watcher = threading.Thread(target=watch)
        watcher.start()
        taken, ready = create_view()
        done.set()
        watcher.join()
        print(f"\n| {wanted.rows} orders | seconds | orders/s | of the speed of writing them |\n|---|---|---|---|")
        for name, seconds in (("written", loaded), ("taken in by the view", taken), ("and compared: READY", ready)):
            print(f"| {name} | {seconds:.1f} | {wanted.rows / seconds:.0f} | {loaded / seconds:.0%} |")
        print(f"\nresident memory of all three nodes: {before:.0f} MiB before the backfill, at most {peak:.0f} MiB during it")


if __name__ == "__main__":
    main()
