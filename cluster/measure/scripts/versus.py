"""Compares two binaries in alternating rounds, and prints their rates and their counts per operation.

    cluster/benchmark versus OLD NEW [--only WORKLOAD,...] [--rounds 3] [--seconds 1] [--keys 20000] [--json FILE]

Workloads for --only, with 64 callers and 8 shards:
  get, unary-get, put, unary-put
  half-put   puts of 256 callers at --rate; by default at half of the rate that OLD reaches with 64
  mixed      orders that move their rows in two rekeyed views and two aggregates
  rekeyed    new orders with four rekeyed views
  status     an import that changes only `status`, with a list and totals by user
  cold-get   gets of five times --keys, on nodes with 10 MiB of caches
Only on request:
  mixed-plain, rekeyed-plain, status-plain   the same writes without views
  ycsb-a, ycsb-b, ycsb-e

Each binary runs three nodes and their client. It may be a script that sets a variable and ends with `exec trivet "$@"`.
Counts are sums over the nodes; a dash means that the binary lacks the metric, or that perf is not available.
Stops and wipes what it has started. Exits with 1 if a call failed or a view is wrong.
"""

import argparse
import contextlib
import dataclasses
import signal
import sys
from collections.abc import Sequence

from measure import memory, options, orders, stores, tables, views, workloads
from measure.rounds import HEAD, Rounds, Series, prepare

BASE = 10200  # port numbers start here
DEFAULT = ("get", "unary-get", "put", "unary-put", "half-put", "mixed", "rekeyed", "status", "cold-get")
COLD_KEYS_FACTOR = 5
# Otherwise, the periodic comparison of one workload's views would count as a cost of the next workloads.
NO_SCRUB = ("--set", "views.scrub_percent=0")
# The small write buffer moves the rows into files.
SMALL_CACHES = ("--set", "block_cache_mb=8", "--set", "row_cache_mb=2", "--set", "write_buffer_mb=16")


def catalogue(keys: int, order_keys: int, rate: float) -> dict[str, workloads.Workload]:
    """All workloads, in the order in which they run."""
    return {**workloads.single_calls(keys), "half-put": workloads.paced_puts(keys, rate), **workloads.ycsb(keys),
            **orders.workloads(order_keys),
            "cold-get": workloads.Calls("get beyond the caches", COLD_KEYS_FACTOR * keys, "read")}


def half_load(pair: Sequence[stores.Store], keys: int, rounds: Rounds) -> float:
    """Half of the rate of the first store. Both stores get the writes, so that their memtables stay alike."""
    series = [Series(workloads.single_calls(keys)["put"], store) for store in pair]
    prepare(series)
    dataclasses.replace(rounds, count=1, json=None).alternate(series, traced=False)
    return series[0].rate / 2


def ratio_row(old: Series, new: Series) -> list[str]:
    """The ratios of the two rows. Rate and processor time also get the range of the rounds, which shows the noise."""
    cells = {name: tables.number(ratio) for name, ratio in new.ratios(old).items()}
    rounds = [dataclasses.replace(new, samples=[ours]).ratios(dataclasses.replace(old, samples=[theirs]))
              for ours, theirs in zip(new.samples, old.samples, strict=True)]
    for name in ("rate", "cpu_us") if len(rounds) > 1 else ():
        ratios = [one[name] or 0 for one in rounds]
        cells[name] += f" ({min(ratios):.2f}–{max(ratios):.2f})"
    return [new.workload.name, "new ÷ old", *cells.values(), ""]


def compare(wanted: argparse.Namespace, names: Sequence[str], serve: Sequence[str]) -> tuple[list[Series], str]:
    """Measures workloads on one cluster of each binary. Returns their series, and a line about the memory."""
    rounds = Rounds(wanted.rounds, wanted.seconds, wanted.json)
    measured: dict[str, list[Series]] = {}
    with contextlib.ExitStack() as stack:
        pair = [stack.enter_context(stores.trivet(name, binary, base, serve=(*NO_SCRUB, *serve)))
                for name, binary, base in (("old", wanted.old, BASE), ("new", wanted.new, BASE + 10))]
        for name in names:
            rate = wanted.rate
            if name == "half-put" and not rate:
                rate = measured["put"][0].rate / 2 if "put" in measured else half_load(pair, wanted.keys, rounds)
            workload = catalogue(wanted.keys, wanted.orders, rate)[name]
            old, new = measured[name] = [Series(workload, store) for store in pair]
            prepare([old, new])
            rounds.alternate([old, new], traced=True)
            for store in pair:
                views.verify(store, workload.tables()[1:])
            for row in (old.row(), new.row(), ratio_row(old, new)):
                tables.print_row(row)
        peaks = [f"{store.name} {max(node.peak for node in memory.of_nodes(store)):,.0f} MiB" for store in pair]
    line = f"- Peak memory of a node{' with small caches' if serve else ''}: {', '.join(peaks)}."
    return [one for both in measured.values() for one in both], line


def main() -> None:
    parser = options.parser(__doc__, list(catalogue(1, 1, 1)), DEFAULT, seconds=1)
    parser.add_argument("old", type=options.program)
    parser.add_argument("new", type=options.program)
    parser.add_argument("--keys", type=options.whole, default=20_000, help="keys for puts and gets")
    parser.add_argument("--orders", type=options.whole, default=4_000, help="orders for mixed and status")
    parser.add_argument("--rate", type=options.whole, default=0, help="puts a second for half-put")
    wanted = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))

    tables.print_head(HEAD)
    failed, lines = 0, []
    for cold in (False, True):
        if names := [name for name in wanted.only if (name == "cold-get") == cold]:
            series, line = compare(wanted, names, SMALL_CACHES if cold else ())
            failed += sum(one.failed for one in series)
            lines.append(line)
    print("", *lines, sep="\n")
    if failed:
        sys.exit(f"{failed:,} calls failed, so the figures of their rows are not valid")


if __name__ == "__main__":
    main()
