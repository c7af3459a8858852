"""Prints how fast a table is backed up and restored, and what that costs clients.

    cluster/benchmark backups [--rows 1000000] [--rounds 3] [--seconds 10] [--changes]

Starts three nodes and loads a table with rows of 256 bytes. Compares `trivet backup` with an export, which scans the table in
the same way, and `trivet restore` with an import of the exported file. Then measures writes at 1,000 per second, first without
and then with a backup of all rows beside them. Stops and wipes what it has started.
With --changes, it instead compares a backup of one changed row with one of all rows, and catching up with 300 changes
(`trivet watch --after`) with one count of the table. Nothing follows the table, and the nodes restart before each command,
so that none has the changes in memory.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from lib import Cluster, cpu_seconds, quantile, report_of  # noqa: E402

BASE = 9300  # port numbers start here
RATE = 1000
CHANGES = 300  # spread over all keys, so that the search for them covers nearly the whole table


def measure_changes(cluster: Cluster, place: pathlib.Path, rounds: int) -> None:
    """Prints the time of commands that read changes or all rows, and the processor time that they cost the nodes."""
    found: dict[str, list[tuple[float, float]]] = {}

    def timed(kind: str, *arguments: str) -> str:
        cluster.script("down")
        cluster.up()
        used, began = sum(map(cpu_seconds, cluster.pids())), time.monotonic()
        output = subprocess.run([cluster.binary, *arguments, "--deadline", "60s"], env=cluster.environment, check=True,
                                stdout=subprocess.PIPE, text=True, timeout=900).stdout
        found.setdefault(kind, []).append((time.monotonic() - began, sum(map(cpu_seconds, cluster.pids())) - used))
        return output

    backup = ("backup", str(place), "--table", "rows", "--hold", "1h")
    for number in range(rounds):
        timed("backup of all rows", *backup, "--full")
        cluster.trivet("put", "rows", "changed", str(number))
        said = timed("backup of one changed row", *backup)
        if ": 1 row in " not in said:
            sys.exit(f"the backup has more than the changed row: {said}")
        before = cluster.trivet("put", "rows", "changed", "again")["version"]
        for key in range(CHANGES):
            cluster.trivet("put", "rows", f"changed-{key}", str(number))
        timed("count", "scan", "rows", "--count")
        timed("catching up", "watch", "rows", "--after", str(before), "--limit", str(CHANGES))

    medians = {kind: [quantile([one[at] for one in runs], 0.5) for at in (0, 1)] for kind, runs in found.items()}
    print("| command | time s | processor time of the nodes s |")
    print("|---|---|---|")
    for kind, base in (("backup of one changed row", "backup of all rows"), ("catching up", "count")):
        for name in (base, kind):
            print(f"| {name} | {medians[name][0]:.2f} | {medians[name][1]:.2f} |")
        ratios = (f"{own / other:.2f}" if other else "-" for own, other in zip(medians[kind], medians[base]))
        print(f"| ratio | {' | '.join(ratios)} |")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rows", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=10, help="length of each measurement of writes")
    parser.add_argument("--changes", action="store_true", help="measure backups of changes, and catching up")
    wanted = parser.parse_args()
    found = {}

    def timed(kind, *arguments):
        """Runs a command; notes its time and the memory of its process."""
        began = time.monotonic()
        process = subprocess.Popen([cluster.binary, *map(str, arguments), "--deadline", "60s"], env=cluster.environment,
                                   stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        said = process.stderr.read()
        _, status, usage = os.wait4(process.pid, 0)
        if status:
            sys.exit(f"{kind} failed: {said}")
        found.setdefault(kind, []).append((time.monotonic() - began, usage.ru_maxrss / 1024))

    with Cluster("backups", BASE, nodes=3) as cluster, tempfile.TemporaryDirectory() as directory:
        cluster.up()
        places = (pathlib.Path(directory) / f"place{number}" for number in range(1_000_000))
        file = pathlib.Path(directory) / "rows.jsonl"
        cluster.trivet("table", "create", "rows", "--hash", "--shards", "3")
        keys = ("--table", "rows", "--keys", str(wanted.rows), "--value-size", "256")
        report_of(cluster.begin_bench(*keys, "--load", "--mix", "read", "--time", "1s"), seconds=600)
        if wanted.changes:
            return measure_changes(cluster, next(places), wanted.rounds)
        for number in range(wanted.rounds):
            place = next(places)
            timed("export", "export", "rows", file, "--force")
            timed("backup", "backup", place, "--table", "rows")
            for kind, *arguments in (("import", "import", "again", file), ("restore", "restore", place, "--table", "rows=again")):
                if kind == "import":
                    cluster.trivet("table", "create", "again", "--hash", "--shards", "3")
                timed(kind, *arguments)
                cluster.trivet("table", "drop", "again", "--yes")
        writes = (*keys, "--mix", "write", "--rate", str(RATE), "--concurrency", "32", "--warm-up", "1s",
                  "--time", f"{wanted.seconds}s")
        # The nodes still clean up after the imports and restores, so the first measurement does not count.
        report_of(cluster.begin_bench(*writes))
        halves = {"without": [], "with": []}
        for number in range(wanted.rounds):
            for kind, reports in halves.items():
                load = cluster.begin_bench(*writes)
                while kind == "with" and load.poll() is None:
                    timed("backup beside writes", "backup", next(places), "--table", "rows")
                report, failed = report_of(load)
                reports.append((report["all"]["p50_us"] / 1e3, report["all"]["p99_us"] / 1e3, failed))

    print("| command | rows/s | memory MiB |")
    print("|---|---|---|")
    for kind in ("export", "backup", "import", "restore"):
        seconds, memory = (quantile([one[at] for one in found[kind]], 0.5) for at in (0, 1))
        print(f"| {kind} | {wanted.rows / seconds:,.0f} | {memory:.0f} |")
    print(f"\n| {RATE:,} writes/s | p50 ms | p99 ms | failed |")
    print("|---|---|---|---|")
    for kind, reports in halves.items():
        p50, p99 = (quantile([report[at] for report in reports], 0.5) for at in (0, 1))
        print(f"| {kind} a backup | {p50:.1f} | {p99:.1f} | {sum(report[2] for report in reports)} |")


if __name__ == "__main__":
    main()
