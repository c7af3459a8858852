"""Prints how well rules work on a cluster of three nodes.

    cluster/benchmark switch [--clients 50] [--switches 20] [--seconds 10]

Measures how soon clients learn that a rule was switched; how many calls a limit allows for a user whose calls reach the
nodes in the ratio 80 : 15 : 5; how well a dry run predicts the refusals; and what reads with a fallback get while two of
the three nodes are down. Stops and wipes what it has started.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import json
import os
import signal
import time

from lib import Cluster, report_of  # noqa: E402

BASE = 9700  # port numbers start here
LIMIT = 100  # calls per second of a user
RATES = (240, 45, 15)  # calls per second that reach nodes 1, 2 and 3


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--clients", type=int, default=50)
    parser.add_argument("--switches", type=int, default=20)
    parser.add_argument("--seconds", type=int, default=10, help="length of each measurement")
    wanted = parser.parse_args()
    print("| measured | result |\n|---|---|")

    def say(what, result):
        print(f"| {what} | {result} |", flush=True)

    with Cluster("switch", BASE, nodes=3) as cluster:
        cluster.up()
        cluster.trivet("table", "create", "shop", "--hash", "--shards", "3")
        report_of(cluster.begin_bench("--table", "shop", "--keys", "1000", "--load", "--mix", "read", "--time", "1s"))

        learned = cluster.trivet("bench", "--switches", str(wanted.switches), "--clients", str(wanted.clients))["learned"]
        say(f"{wanted.clients} clients learn a change: p50, p99, max of {learned['samples']:,}",
            ", ".join(f"{learned[name] / 1e3:.1f} ms" for name in ("p50_us", "p99_us", "max_us")))

        def user_calls():
            """Sends the calls of one user to the nodes. Returns the numbers of answered and refused calls."""
            endpoints = cluster.environment["TRIVET_ENDPOINTS"].split(",")
            loads = [cluster.begin_bench("--table", "shop", "--keys", "1000", "--mix", "read", "--spread", "--rate", str(rate),
                                         "--endpoints", endpoint, "--on-behalf-of", "user-1", "--warm-up", "2s",
                                         "--time", f"{wanted.seconds}s") for rate, endpoint in zip(RATES, endpoints)]
            reports = [report_of(load) for load in loads]
            return sum(report["all"]["ops"] for report, _ in reports), sum(failed for _, failed in reports)

        rules = os.path.join(cluster.data, "rules.toml")
        with open(rules, "w") as file:
            file.write(f'[fair]\nmatch = {{ table = "shop" }}\nlimit = "{LIMIT}/s per user"\n')
        forecast = cluster.begin("rule", "apply", rules, "--dry-run")
        time.sleep(0.5)
        user_calls()
        predicted = json.loads(forecast.communicate(timeout=60)[0])[0]["share"]
        cluster.trivet("rule", "apply", rules)
        answered, refused = user_calls()
        say(f"a user with {sum(RATES)} calls/s and a limit of {LIMIT}/s gets, per second", f"{answered / wanted.seconds:.1f}")
        say("share of refused calls: predicted, measured", f"{predicted:.1%}, {refused / (answered + refused):.1%}")
        cluster.trivet("rule", "drop", "fair")

        cluster.trivet("rule", "off", "recommendations")
        load = cluster.begin_bench("--table", "shop", "--keys", "1000", "--mix", "read", "--level", "max-age=500ms", "--or-older",
                                   "10m", "--rate", "200", "--deadline", "1s", "--warm-up", "3s", "--time", f"{wanted.seconds}s")
        time.sleep(2)
        for node in (2, 3):
            os.kill(cluster.pid(node), signal.SIGKILL)
        report, failed = report_of(load)
        say("reads with a fallback while no shard has a quorum: answered, failed, p50, p99",
            f"{report['all']['ops']:,}, {failed}, {report['all']['p50_us'] / 1e3:.1f} ms, {report['all']['p99_us'] / 1e3:.0f} ms")
        rule = cluster.trivet("rule", "list")["recommendations"]
        say("a feature that was turned off, without a quorum", "still off" if rule == {"on": False} else f"WRONG: {rule}")


if __name__ == "__main__":
    main()
