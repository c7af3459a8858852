"""Starts the servers that a benchmark measures, and runs `trivet bench` against them."""

import contextlib
import dataclasses
import importlib
import itertools
import json
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

# The shared helpers have no type annotations.
helpers: Any = importlib.import_module("lib")

VALUE_BYTES = 256
DEADLINE = ("--deadline", "60s")  # a stall must show in the figures, and must not end the run


@dataclasses.dataclass(eq=False)
class Store:
    """Running servers. `command` is the start of a `trivet bench` that reaches them."""

    name: str
    command: Sequence[str]
    pids: Sequence[int]
    cluster: Any = None  # a `lib.Cluster`; None for a peer
    connections: Callable[[int], Sequence[str]] = lambda _: ()  # further arguments, by the number of callers
    done: set[tuple[object, ...]] = dataclasses.field(default_factory=set)
    # With a repeated seed, a run would find the keys of the previous run in the cache.
    seeds: Iterator[int] = dataclasses.field(default_factory=lambda: itertools.count(1))

    def first_time(self, *step: object) -> bool:
        """True only for the first call with these arguments, so that workloads share their preparation."""
        new = step not in self.done
        self.done.add(step)
        return new

    def bench(self, callers: int, *arguments: object) -> Any:
        """The report of one run. It has no warm-up, so counters around it cover only the reported operations."""
        command = [*self.command, *self.connections(callers), *DEADLINE, "-o", "json", "--warm-up", "0s",
                   "--value-size", VALUE_BYTES, "--concurrency", callers, "--seed", next(self.seeds), *arguments]
        done = subprocess.run(list(map(str, command)), check=False, capture_output=True, text=True)
        if not done.stdout.strip():
            sys.exit(f"trivet bench failed on {self.name}: {done.stderr.strip()}")
        return json.loads(done.stdout)

    def import_lines(self, table: str, key: str, lines: Iterable[str]) -> float:
        """Imports JSON lines, and returns the seconds of `trivet import`."""
        return self.run_import(["import", table, "--key", key], ["rows"], lines)

    def import_orders(self, lines: Iterable[str]) -> float:
        """Imports new orders, and returns the seconds of `trivet order import`."""
        # A call that is repeated after a timeout finds its own orders.
        return self.run_import(["order", "import"], ["imported", "present"], lines)

    def run_import(self, command: list[str], counted: Sequence[str], lines: Iterable[str]) -> float:
        """`counted` are the fields of the command's report that must add up to the number of lines."""
        with tempfile.NamedTemporaryFile("w", prefix="trivet-rows-", suffix=".jsonl") as file:
            written = 0
            for line in lines:
                file.write(line)
                written += 1
            file.flush()

            began = time.monotonic()
            report = self.cluster.trivet(*command, file.name, *DEADLINE)
            seconds = time.monotonic() - began

        rows = sum(report[field] for field in counted)
        if rows != written:
            sys.exit(f"the import wrote {rows} of {written} rows")
        return seconds

    def metrics(self) -> list[dict[str, float]]:
        """The metrics of each node; empty for a peer."""
        nodes = [self.cluster.metrics(node) for node in self.cluster.nodes] if self.cluster else []
        if not all(nodes):
            sys.exit(f"a node of {self.name} does not serve its metrics")
        return nodes

    def wait_for_carriers(self) -> None:
        if helpers.NO_CARRIERS[-1] in self.cluster.environment["CLUSTER_SERVE_ARGUMENTS"]:
            return
        if problem := self.cluster.wait_for_carriers():
            sys.exit(problem)


def settings(*assignments: str) -> list[str]:
    """The arguments of `trivet serve` for these settings."""
    return [word for assignment in assignments for word in ("--set", assignment)]


def of_cluster(name: str, cluster: Any) -> Store:
    command = (cluster.binary, "bench", "--endpoints", cluster.environment["TRIVET_ENDPOINTS"])
    return Store(name, command, cluster.pids(), cluster)


@contextlib.contextmanager
def trivet(name: str, binary: str, base: int, nodes: int = 3, serve: Sequence[str] = ()) -> Iterator[Store]:
    """A new cluster with ports from `base`. The end of the block stops and wipes it."""
    with helpers.Cluster("measure", base, nodes, serve, binary) as cluster:
        cluster.up()
        yield of_cluster(name, cluster)
