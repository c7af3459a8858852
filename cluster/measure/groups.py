"""The groups of cluster/compare that also print counts per operation."""

import argparse
import contextlib
import dataclasses
import pathlib
import statistics
from collections.abc import Callable, Sequence
from typing import Any

from . import charts, goals, memory, orders, scaling, stores, views, workloads
from .rounds import Rounds, Series, prepare
from .stores import Store
from .tables import markdown, number
from .workloads import Calls, Workload

BESIDE_ETCD = ("counts", "tail", "ycsb", "large")  # these groups share their servers and their data
NAMES = (*BESIDE_ETCD, "fresh", "views", "long", "scale")
PERIODS = 10  # of the group long
FRESH_WARM_UP_SECONDS = 10  # at the default number of keys


@dataclasses.dataclass
class Groups:
    wanted: argparse.Namespace
    results: Any
    binary: str
    base: int
    start_etcd: Callable[[contextlib.ExitStack], Store] | None

    def rounds(self, seconds: float | None = None) -> Rounds:
        return Rounds(self.wanted.rounds, seconds or self.wanted.seconds, self.wanted.json)

    def add_rows(self, series: Sequence[Series]) -> None:
        self.results.counts += [one.row() for one in series]
        self.results.failed |= any(one.failed for one in series)

    def measure(self, loads: Sequence[Workload], targets: Sequence[Store]) -> list[Series]:
        series = [Series(workload, store) for workload in loads for store in targets]
        prepare(series)
        self.rounds().measure(series)
        self.add_rows(series)
        return series

    def beside_etcd(self) -> None:
        chosen = [group for group in BESIDE_ETCD if group in self.wanted.only]
        with contextlib.ExitStack() as stack:
            targets = [stack.enter_context(stores.trivet("trivet", self.binary, self.base))]
            if self.start_etcd and chosen != ["counts"]:
                targets.append(self.start_etcd(stack))
            for group in chosen:
                {"counts": self.counts, "tail": self.tail, "ycsb": self.ycsb, "large": self.large}[group](targets)
            goals.add_memory(self.results, ", ".join(chosen), memory.of_nodes(targets[0]))

    def counts(self, targets: Sequence[Store]) -> None:
        for workload in workloads.single_calls(self.wanted.keys).values():
            self.measure([workload], targets[:1])

    def tail(self, targets: Sequence[Store]) -> None:
        keys, pair = self.wanted.keys, []
        if etcd := targets[1:]:
            loops = [Calls(f"put, {callers} clients", keys, "write", callers=callers)
                     for callers in (workloads.CALLERS, workloads.MANY_CALLERS)]
            peak = max(one.rate for one in self.measure(loops, etcd))
            pair = self.measure([workloads.paced_puts(keys, peak / 2)], targets)
        goals.add_ratio(self.results, "p99 of puts ÷ etcd's, both at half of etcd's peak rate", "p99_ms", pair,
                        most=goals.P99_RATIO, applies=keys == goals.KEYS)

    def ycsb(self, targets: Sequence[Store]) -> None:
        for workload in workloads.ycsb(self.wanted.keys).values():
            goals.add_ratio(self.results, f"{workload.name} ÷ etcd", "rate", self.measure([workload], targets))

    def large(self, targets: Sequence[Store]) -> None:
        keys = self.wanted.large_keys
        for state, warm in (("just written", False), ("after warming", True)):
            pair = self.measure([Calls(f"get, {keys:,} keys {state}", keys, "read", warm=warm)], targets)
            goals.add_ratio(self.results, f"linearizable gets ÷ etcd, {keys:,} keys {state}", "rate", pair)
        pair = self.measure([Calls(f"put, {keys:,} keys", keys, "write")], targets)
        goals.add_ratio(self.results, f"puts ÷ etcd, {keys:,} keys", "rate", pair)

    def fresh(self) -> None:
        keys = self.wanted.large_keys
        with contextlib.ExitStack() as stack:
            targets = [stack.enter_context(stores.trivet("trivet", self.binary, self.base))]
            if self.start_etcd:
                targets.append(self.start_etcd(stack))

            for call, mix in (("get", "read"), ("put", "write")):
                pair = [Series(Calls(f"{call}, {keys:,} fresh keys", keys, mix), store) for store in targets]
                prepare(pair)
                for one in pair:
                    one.workload.run(one.store, FRESH_WARM_UP_SECONDS * keys / goals.LARGE_KEYS)
                self.rounds().alternate(pair, traced=False)
                self.add_rows(pair)
                goals.add_ratio(self.results, f"{call}s on {keys:,} fresh keys ÷ etcd", "rate", pair,
                                least=goals.FRESH_KEYS_RATIOS[call], applies=keys == goals.LARGE_KEYS)

    def views(self) -> None:
        loads, nodes = orders.workloads(self.wanted.keys), []
        for name, text, figure, bound in (
            ("mixed", "processor time of an order with four mixed views", "cpu_us", {"most": goals.MIXED_CPU_RATIO}),
            ("rekeyed", "new orders with four rekeyed views", "rate", {"least": goals.REKEYED_RATIO}),
            ("status", "processor time of a change of status with a list and totals by user", "cpu_us", {}),
        ):
            # In a shared cluster, the writes without views would pay for flushing and compacting the rows of views.
            with (stores.trivet("trivet", self.binary, self.base) as store,
                  stores.trivet("trivet", self.binary, self.base + 10) as plain):
                pair = [Series(loads[name], store), Series(loads[f"{name}-plain"], plain)]
                prepare(pair)
                # Even views without a lag need a moment to prove it, which would distort a short round.
                self.rounds(3 * self.wanted.seconds).measure(pair)
                nodes += memory.of_nodes(store)
                views.verify(store, loads[name].tables()[1:])
            self.add_rows(pair)
            goals.add_ratio(self.results, f"{text} ÷ without views", figure, pair, **bound,
                            applies=self.wanted.keys == goals.KEYS)
            lag = statistics.median(sample.catch_up_seconds for sample in pair[0].samples)
            self.results.notes.append(f"{loads[name].name}: the figures include {lag:.1f} s a round for catching up.")
        goals.add_memory(self.results, "views", nodes)

    def long(self) -> None:
        keys, seconds = self.wanted.large_keys, self.wanted.long_seconds
        rounds = self.rounds(seconds / PERIODS)
        with stores.trivet("trivet", self.binary, self.base) as store:
            periods = [Series(Calls(f"put, period {at + 1} of {PERIODS}", keys, "write"), store) for at in range(PERIODS)]
            periods[0].workload.create(store)
            store.wait_for_carriers()
            files: set[pathlib.Path] = set()
            for at, period in enumerate(periods):
                # A rest would let compactions catch up. The two periods of the goal run without tracing.
                period.samples.append(rounds.sample(period, traced=0 < at < PERIODS - 1, rest=False))
                self.add_rows([period])
                files.update(pathlib.Path(store.cluster.data).glob("node*/store/db/*.sst"))
            removed, nodes = sum(not file.exists() for file in files), store.metrics()
            stored, pending = (max(node[f"trivet_storage_{name}_bytes"] for node in nodes) / 2**20
                               for name in ("data_table", "compaction_pending"))
            self.results.notes.append(
                f"long: compactions removed at least {removed:,} files. At the end, a node had up to {stored:,.0f} MiB "
                f"in {len(store.cluster.shards())} shards, and {pending:,.0f} MiB of pending compactions.")
            self.results.goal(f"puts in the last {rounds.seconds:g} s of {seconds} ÷ in the first",
                              [periods[-1].rate / periods[0].rate], 2, "", least=goals.LAST_PERIOD_RATIO,
                              failed=sum(period.failed for period in periods),
                              applies=removed and (keys, seconds) == (goals.LARGE_KEYS, goals.LONG_SECONDS))
            goals.add_memory(self.results, "long", memory.of_nodes(store))
        self.publish_periods(periods, rounds.seconds)

    def publish_periods(self, periods: Sequence[Series], seconds: float) -> None:
        shown = {"first": periods[0], "slowest": min(periods, key=lambda one: one.rate), "last": periods[-1]}
        rows = [[name, *(number(one.figures()[figure]) for figure in ("rate", "p99_ms", "cpu_us", "bytes_written"))]
                for name, one in shown.items()]
        head = (f"period of {seconds:g} s", "puts/s", "p99 ms", "processor µs per put", "bytes written per put")

        chart = charts.panels("minutes", [(at + 0.5) * seconds / 60 for at in range(len(periods))], {
            "Puts a second": {"": [one.rate for one in periods]},
            "Processor time of a put, µs": {"": [one.costs[0] for one in periods]},
        })
        ratio = periods[-1].rate / periods[0].rate
        self.results.publish(markdown(head, rows), f"The last period reaches {ratio:.2f} of the first.", chart=chart)

    def scale(self) -> None:
        plan = scaling.Scaling(self.binary, self.rounds(3 * self.wanted.seconds), self.wanted.cores, self.wanted.spread_seconds,
                               keys=min(self.wanted.keys, scaling.KEYS))
        plan.check_machine(goals.MANY_NODES)

        pair = [self.scaled(plan, size) for size in (goals.MANY_NODES, goals.FEW_NODES)]
        name = f"puts of {goals.MANY_NODES} nodes ÷ of {goals.FEW_NODES}, equal quotas, three times the callers"
        goals.add_ratio(self.results, name, "rate", [one.series for one in pair], least=goals.MANY_NODES_RATIO)
        goals.add_memory(self.results, "scale", [node for one in pair for node in one.memory])

    def scaled(self, plan: scaling.Scaling, size: int) -> scaling.Scaled:
        [one] = plan.measure(size, ["put"])
        self.add_rows([one.series])
        if one.leading < size:
            raise TimeoutError(f"only {one.leading} of {size} nodes led a shard; raise --spread-seconds")
        self.results.notes.append(
            f"scale: {one.leading} of {size} nodes led {one.shards} shards, after {one.transfers} transfers of "
            f"leadership by this script. The nodes used {one.quota_used:.0%} of their quotas."
            f"{'' if one.calm else ' Balancing had not ended; --spread-seconds gives it more time.'}")
        return one
