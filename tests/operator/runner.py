"""Draws the steps of a seed or replays given ones, each time on a new cluster."""

import json
import shutil
import tempfile
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from dataclasses import asdict, dataclass, field
from pathlib import Path
from random import Random

import clock
from day import Day, Skip, Step
from local_cluster import Cluster
from shell import Fault, Shell

THREE_NODES_EVERY = 8
# Each seed leaves out some features and favours others, which makes long chains within a feature likely.
FEATURE_FACTORS = (0, 1, 1, 3)
# The other features need these.
BASIC_FEATURES = ("tables", "rows")
DRAWS_MAX = 1_000


@dataclass(frozen=True)
class Settings:
    """What is equal for all days of a run."""

    binary: Path
    seconds_max: int
    long: bool
    keep_going: bool


@dataclass(frozen=True)
class Script:
    """A day that can be replayed."""

    nodes: int
    steps: list[Step]

    def encode(self) -> str:
        """The script as JSON, with one step a line."""
        steps = ",\n".join(json.dumps([type(step).__name__, asdict(step)]) for step in self.steps)
        return f'{{"nodes": {self.nodes}, "steps": [\n{steps}\n]}}\n'

    @staticmethod
    def decode(text: str) -> "Script":
        """The inverse of `encode`."""
        script = json.loads(text)
        return Script(script["nodes"], [Step.kinds[name](**fields) for name, fields in script["steps"]])


@dataclass(frozen=True)
class Finding:
    """A fault, with the steps and the commands up to it."""

    fault: Fault
    script: Script
    transcript: list[str]


@dataclass
class Result:
    """The first finding of each kind, and the number of steps by kind and outcome."""

    findings: dict[str, Finding] = field(default_factory=dict)
    counts: Counter[tuple[str, str]] = field(default_factory=Counter)


def draw_steps(day: Day, random: Random, count: int) -> Iterator[Step]:
    """Draws each step when the one before has run, so that it fits the state."""
    kinds = sorted(Step.kinds.values(), key=lambda kind: kind.__name__)
    factors = {feature: random.choice(FEATURE_FACTORS) for feature in sorted({kind.feature() for kind in kinds})}
    factors |= dict.fromkeys(BASIC_FEATURES, 1)
    weights = [kind.weight * factors[kind.feature()] for kind in kinds]
    # A feature is registered after those that it imports, so tables are created before rows are written.
    opening = [kind for kind in Step.kinds.values() for _ in range(kind.opening)]
    for _ in range(DRAWS_MAX):
        if count == 0:
            return
        kind = opening.pop(0) if opening else random.choices(kinds, weights)[0]
        try:
            step = kind.draw(day, random)
        except Skip:
            continue
        count -= 1
        yield step


def run_seed(settings: Settings, seed: int, count: int) -> Result:
    """Runs the day of a seed."""
    nodes = 3 if seed % THREE_NODES_EVERY == THREE_NODES_EVERY - 1 else 1
    return run_day(settings, nodes, lambda day: draw_steps(day, Random(seed), count))


def replay(settings: Settings, script: Script) -> Result:
    """Runs given steps."""
    return run_day(settings, script.nodes, lambda _: script.steps)


def run_day(settings: Settings, nodes: int, steps: Callable[[Day], Iterable[Step]]) -> Result:
    """Runs steps on a new cluster, and then compares all that it stores with the model."""
    directory = Path(tempfile.mkdtemp(prefix="trivet-operator-"))
    shell = Shell(settings.binary, directory, settings.seconds_max)
    day = Day(shell, Cluster(shell, nodes), long=settings.long)
    result, done = Result(), list[Step]()

    def note(faults: list[Fault]) -> None:
        for fault in faults:
            result.findings.setdefault(fault.kind, Finding(fault, Script(nodes, list(done)), list(shell.transcript)))

    try:
        day.cluster.found()
        for step in steps(day):
            done.append(step)
            result.counts[type(step).__name__, run_step(day, step)] += 1
            note(day.harmless)
            if result.findings and not settings.keep_going:
                return result
        day.check()
    except Fault as fault:
        note([*day.harmless, fault])
    finally:
        day.cluster.close()
        day.servers.close()
        shutil.rmtree(directory, ignore_errors=True)
    return result


def run_step(day: Day, step: Step) -> str:
    """Runs a step, waits for its background work, and returns its outcome."""
    day.step_began_ms = clock.now()
    try:
        outcome = "done" if step.run(day) else "refused"
    except Skip:
        return "skipped"
    except Fault as fault:
        # A dead node explains any other fault.
        day.cluster.check()
        if not step.reads_only:
            raise
        day.harmless.append(fault)
        return "wrong"
    for part in day.parts():
        part.settle(day)
    day.cluster.check()
    return outcome
