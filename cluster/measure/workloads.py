"""The interface of a workload, and the workloads of plain keys."""

import abc
import dataclasses
import time
from typing import Any, ClassVar

from .stores import Store, helpers
from .tables import progress

CALLERS = 64
MANY_CALLERS = 256  # also for a fixed rate: with few callers, requests would wait for a caller and not for the store
FILL_CALLERS = 512
SHARDS = 8
WARMING_READS_PER_KEY = 3  # random reads then reach 95 % of the keys


@dataclasses.dataclass
class Sample:
    """One round of a workload."""

    operations: int  # only the successful ones
    seconds: float  # includes `catch_up_seconds`
    failed: int = 0
    p50_ms: float | None = None
    p99_ms: float | None = None
    late: int = 0  # further operations that ended after `seconds`; the counts include their work
    catch_up_seconds: float = 0
    counts: dict[str, float] = dataclasses.field(default_factory=dict)

    @classmethod
    def of(cls, report: Any) -> "Sample":
        """Reads a report of `trivet bench`."""
        calls, settings, seconds = report["all"], report["settings"], report["window_s"]
        failed = helpers.count_failures(report["errors"])
        # When a closed loop ends, each caller has one call in progress.
        late = round(settings["rate"] * seconds) - calls["ops"] if settings["rate"] else settings["concurrency"]
        return cls(calls["ops"], seconds, failed, calls["p50_us"] / 1e3, calls["p99_us"] / 1e3, max(0, late - failed))

    @property
    def rate(self) -> float:
        return self.operations / self.seconds


@dataclasses.dataclass(frozen=True)
class Workload(abc.ABC):
    name: str
    keys: int
    _: dataclasses.KW_ONLY
    table: str = "bench"
    callers: int = CALLERS
    shards: int = SHARDS
    slow_calls: bool = False  # the calls in progress are a large part of a round, so it lasts until they have ended

    @property
    def writes(self) -> bool:
        return True

    def tables(self) -> list[str]:
        """The table, followed by its views."""
        return [self.table]

    def create(self, store: Store) -> None:
        """Creates the table and its views."""
        if store.first_time("create", self.table):
            store.cluster.trivet("table", "create", self.table, "--hash", "--shards", str(self.shards))

    @abc.abstractmethod
    def fill(self, store: Store) -> None:
        """Writes the rows that a round expects."""

    def before_round(self) -> None:
        """Makes the calls that a round needs, but that must not add to its counts."""
        return

    @abc.abstractmethod
    def run(self, store: Store, seconds: float) -> Sample:
        """Runs one round."""

    def load(self, store: Store, mix: str) -> None:
        if store.first_time("load", self.table, mix, self.keys):
            progress(f"filling {store.name} for: {self.name}")
            store.bench(FILL_CALLERS, "--table", self.table, "--keys", self.keys, "--mix", mix, "--load", "--ops", 1)

    def bench(self, store: Store, seconds: float, *arguments: str) -> Sample:
        began = time.monotonic()
        sample = Sample.of(store.bench(self.callers, "--table", self.table, "--keys", self.keys,
                                       "--time", f"{seconds * 1e3:.0f}ms", *arguments))
        if not self.slow_calls:
            return sample
        return dataclasses.replace(sample, operations=sample.operations + sample.late, late=0,
                                   seconds=time.monotonic() - began)


@dataclasses.dataclass(frozen=True)
class Calls(Workload):
    """A mix of `trivet bench`. With `warm`, reads fill the row cache before the first round."""

    UNARY: ClassVar = ("--unary",)
    ZIPFIAN: ClassVar = ("--distribution", "zipfian:0.99")

    mix: str
    arguments: tuple[str, ...] = ()
    warm: bool = False

    @property
    def writes(self) -> bool:
        return "write" in self.mix

    def fill(self, store: Store) -> None:
        self.load(store, "scan" if "scan" in self.mix else "read")
        if self.warm and store.cluster:
            warm_row_cache(store, self.table, self.keys)

    def run(self, store: Store, seconds: float) -> Sample:
        return self.bench(store, seconds, "--mix", self.mix, *self.arguments)


def warm_row_cache(store: Store, table: str, keys: int) -> None:
    if store.first_time("warm", table, keys):
        store.bench(FILL_CALLERS, "--table", table, "--keys", keys, "--mix", "read",
                    "--ops", WARMING_READS_PER_KEY * keys)


def single_calls(keys: int) -> dict[str, Workload]:
    return {
        "get": Calls("get", keys, "read", warm=True),
        "unary-get": Calls("unary get", keys, "read", Calls.UNARY, warm=True),
        "put": Calls("put", keys, "write"),
        "unary-put": Calls("unary put", keys, "write", Calls.UNARY),
    }


def paced_puts(keys: int, rate: float) -> Workload:
    whole = max(1, round(rate))
    return Calls(f"put at {whole:,}/s", keys, "write", ("--rate", str(whole)), callers=MANY_CALLERS)


def ycsb(keys: int) -> dict[str, Workload]:
    return {
        "ycsb-a": Calls("YCSB A", keys, "read=50,write=50", Calls.ZIPFIAN, warm=True),
        "ycsb-b": Calls("YCSB B", keys, "read=95,write=5", Calls.ZIPFIAN, warm=True),
        "ycsb-e": Calls("YCSB E", keys, "scan=95,write=5", Calls.ZIPFIAN),
    }
