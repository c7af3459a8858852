"""Measures workloads in alternating rounds, and sums up the rounds."""

import dataclasses
import statistics
import sys
import time
from collections.abc import Sequence

from . import counters
from .stores import Store, helpers
from .tables import number, progress, spread
from .workloads import Sample, Workload

HEAD = ("operation", "target", "operations/s", "p50 ms", "p99 ms", *counters.HEADINGS.values(), "failed")
DEFERRED_SECONDS = 1.1  # work that a server defers for up to a second belongs to the writes that caused it


@dataclasses.dataclass
class Series:
    """The rounds of one workload on one store."""

    workload: Workload
    store: Store
    samples: list[Sample] = dataclasses.field(default_factory=list)
    extra: list[Sample] = dataclasses.field(default_factory=list)  # rounds that only count system calls

    @property
    def rates(self) -> list[float]:
        return [sample.rate for sample in self.samples]

    @property
    def rate(self) -> float:
        return statistics.median(self.rates)

    @property
    def costs(self) -> list[float]:
        """The processor time of an operation in each round, in µs."""
        return [one.counts["cpu_us"] / (one.operations + one.late) for one in self.samples]

    @property
    def failed(self) -> int:
        return sum(sample.failed for sample in self.samples + self.extra)

    def latency(self, field: str) -> float | None:
        values: list[float] = [value for sample in self.samples if (value := getattr(sample, field)) is not None]
        return statistics.median(values) if values else None

    def per_operation(self, count: str) -> float | None:
        """The mean of all rounds, because a median would drop the rounds with a flush."""
        for samples in (self.samples, self.extra):
            if known := [sample for sample in samples if count in sample.counts]:
                return sum(one.counts[count] for one in known) / sum(one.operations + one.late for one in known)
        return None

    def figures(self) -> dict[str, float | None]:
        return {"rate": self.rate, **{field: self.latency(field) for field in ("p50_ms", "p99_ms")},
                **{count: self.per_operation(count) for count in counters.HEADINGS}}

    def ratios(self, other: "Series") -> dict[str, float | None]:
        divisors = other.figures()
        return {name: value / divisor if (divisor := divisors[name]) and value is not None else None
                for name, value in self.figures().items()}

    def row(self) -> list[str]:
        """The cells below `HEAD`."""
        _, *others = self.figures().values()
        return [self.workload.name, self.store.name, spread(self.rates), *map(number, others), str(self.failed)]


def prepare(series: Sequence[Series]) -> None:
    """Creates and fills the tables, and waits until the servers are idle."""
    steps = {one.store: len(one.store.done) for one in series}
    on_trivet = [one for one in series if one.store.cluster]
    for one in on_trivet:
        one.workload.create(one.store)
    for store in {one.store for one in on_trivet}:
        store.wait_for_carriers()
    for one in series:
        one.workload.fill(one.store)
    if any(len(store.done) > before for store, before in steps.items()):
        time.sleep(DEFERRED_SECONDS)
    for store in steps:
        counters.settle(store)


@dataclasses.dataclass(frozen=True)
class Rounds:
    count: int
    seconds: float
    json: str | None  # the file that keeps every round
    deferred_seconds: float = DEFERRED_SECONDS

    def sample(self, series: Series, *, traced: bool, rest: bool = True) -> Sample:
        """Runs one round. With `rest`, its counts include the background work that follows it."""
        workload, store = series.workload, series.store
        workload.before_round()
        with counters.counting(store, traced) as counts:
            sample = workload.run(store, self.seconds)
            if rest:
                time.sleep(self.deferred_seconds if workload.writes else 0)
                counters.settle(store)
        sample.counts |= counts
        helpers.keep(self.json, {"workload": workload.name, "target": store.name, "keys": workload.keys,
                                 "clients": workload.callers, "traced": traced, **dataclasses.asdict(sample)})
        if not sample.operations:
            sys.exit(f"{workload.name}: {store.name} answered no call in {self.seconds} s")
        progress(f"{workload.name}, {store.name}: {sample.rate:,.0f}/s")
        return sample

    def alternate(self, series: Sequence[Series], *, traced: bool, rest: bool = True) -> None:
        """Reverses the order in each round, so that a drift of the machine's speed favours no series."""
        for turn in range(self.count):
            for one in reversed(series) if turn % 2 else series:
                one.samples.append(self.sample(one, traced=traced, rest=rest))

    def measure(self, series: Sequence[Series]) -> None:
        """Counts system calls in an extra round, because tracing would slow different stores by different amounts."""
        self.alternate(series, traced=False)
        for one in series:
            one.extra.append(self.sample(one, traced=True))
