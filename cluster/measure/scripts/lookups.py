"""Measures what a page of 20 rows of a view costs by value, compared with the same page by tag.

    cluster/benchmark lookups [--rounds 5] [--seconds 10] [--json FILE]

Starts three nodes, builds a view of 1,000 users with 100 sales each, and alternates between the two reads. Compare
figures only within one run, because clients and servers share the machine. Stops and wipes what it has started.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import importlib
import json
import pathlib
import statistics
import sys
from typing import Any

# The shared helpers have no type annotations.
helpers: Any = importlib.import_module("lib")

BASE = 9350  # port numbers start here
USERS = 1000
SALES = 100  # of each user
VIEW = """name = "sales_by_user"
kind = "rekeyed"
shards = 3

[[sources]]
table = "sales"
partition_by = "user_id"
order_by = ["-created_ms"]
"""


def build_view(cluster: Any) -> None:
    """Creates the view, with the partitions that `trivet bench` reads."""
    folder = pathlib.Path(cluster.data)
    with open(folder / "sales.jsonl", "w") as sales:
        for number in range(USERS * SALES):
            sale = {
                "id": f"s-{number}",
                "user_id": f"scan{number % USERS:010}",
                "created_ms": 1_772_355_600_000 + number * 1009,
                "note": "x" * 180,
            }
            print(json.dumps(sale), file=sales)
    (folder / "view.toml").write_text(VIEW)
    cluster.trivet("table", "create", "sales", "--hash", "--shards", "3")
    cluster.trivet("import", "sales", str(folder / "sales.jsonl"), "--key", "{id}")
    cluster.trivet("view", "create", str(folder / "view.toml"), "--wait")
    found = cluster.trivet("lookup", "sales_by_user", f"scan{7:010}", "--where", "created_ms >= 0", "--count")
    if found["count"] != SALES:
        sys.exit(f"a user has {found['count']} rows in the view instead of {SALES}")


def main() -> None:
    parser = argparse.ArgumentParser(description="Compares reads of a view by value and by tag.")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=10, help="seconds per measurement")
    parser.add_argument("--json", help="keep every report in this file, one a line")
    wanted = parser.parse_args()

    with helpers.Cluster("lookups", BASE, nodes=3) as cluster:
        cluster.up()
        build_view(cluster)
        page = ("--table", "sales_by_user", "--keys", str(USERS), "--scan-rows", "20", "--time", f"{wanted.seconds}s")
        print("| level | pages/s by tag | pages/s by value | cost by value |\n|---|---|---|---|")
        for level in ("linearizable", "max-age=1s"):
            rates: dict[str, list[float]] = {"scan": [], "lookup": []}
            for _ in range(wanted.rounds):
                for mix, runs in rates.items():
                    load = cluster.begin_bench(*page, "--mix", mix, "--level", level)
                    report, failed = helpers.report_of(load, wanted.seconds + 60)
                    helpers.keep(wanted.json, {"what": f"{mix}, {level}", **report})
                    if failed:
                        sys.exit(f"{mix}: {failed} operations failed: {report['errors']}")
                    runs.append(report["all"]["ops_per_s"])
            by_tag, by_value = statistics.median(rates["scan"]), statistics.median(rates["lookup"])
            print(f"| {level} | {by_tag:.0f} | {by_value:.0f} | {by_tag / by_value:.2f} times |")


if __name__ == "__main__":
    main()
