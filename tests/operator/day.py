"""What all features share: steps, the state of the model, moments, and the rule by which answers are judged.

The rule: a command succeeds with the right result, or is refused for a reason that the model knows.
"""

import copy
import itertools
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from random import Random
from typing import ClassVar, TypeVar, cast

from clock import Window
from local_cluster import Cluster
from shell import Answer, Fault, Shell

RETRY_PAUSE_SECONDS = 0.05


class Skip(Exception):
    """The step makes no sense in this state, for example because shrinking has removed the step that it refers to."""


@dataclass(frozen=True)
class Reason:
    """Why a command may be refused, with the exit codes or error reasons that fit. If `certain`, it must be refused."""

    text: str
    errors: tuple[int | str, ...]
    certain: bool

    def explains(self, answer: Answer) -> bool:
        """Whether the refusal fits this reason."""
        return answer.exit_code in self.errors or answer.reason() in self.errors


def must(condition: object, text: str, *errors: int | str) -> list[Reason]:
    """If the condition holds, the command must be refused."""
    return [Reason(text, errors, certain=True)] if condition else []


def may(condition: object, text: str, *errors: int | str) -> list[Reason]:
    """If the condition holds, the command may be refused."""
    return [Reason(text, errors, certain=False)] if condition else []


def judge(answer: Answer, reasons: Iterable[Reason]) -> bool:
    """Returns whether the command succeeded. Fails if it had to be refused, or was refused without a reason."""
    if answer.exit_code == 0:
        for reason in reasons:
            if reason.certain:
                raise Fault(f"`{answer.command}` succeeds although {reason.text}", answer.output.strip()[:200])
        return True
    if not any(reason.explains(answer) for reason in reasons):
        raise Fault(f"`{answer.command}` is refused without a reason ({answer.reason()})", answer.message())
    return False


def expect(found: object, expected: object, kind: str) -> None:
    """Fails unless the two are equal."""
    if found != expected:
        raise Fault(kind, f"expected {str(expected)[:300]}, found {str(found)[:300]}")


class Part:
    """One feature's part of the model. The constructor takes no arguments, and gives the state of a new cluster."""

    def frozen(self) -> "Part":
        """A copy that later steps do not change."""
        return copy.deepcopy(self)

    def settle(self, day: "Day") -> None:
        """Runs after each step, and waits for the background work that the step has caused."""

    def check(self, day: "Day") -> None:
        """Compares this part with the product. Runs after a restart and at the end of the day."""

    def protects(self, table: str) -> bool:
        """Whether something of this part can stop applying to a table when it gets another name."""
        return False

    def after_restore(self, day: "Day", saved: list["State"], *, whole: bool, replace: bool) -> None:
        """Checks and adopts what a restore has brought back from one of the `saved` states.

        `whole` means that neither the backup nor the restore was limited to some tables.
        """


P = TypeVar("P", bound=Part)
T = TypeVar("T")


class State:
    """The parts of the model, by their class."""

    def __init__(self, parts: Iterable[Part] = ()) -> None:
        self.parts: dict[type[Part], Part] = {type(part): part for part in parts}

    def __getitem__(self, kind: type[P]) -> P:
        if kind not in self.parts:
            self.parts[kind] = kind()
        return cast(P, self.parts[kind])

    def frozen(self) -> "State":
        """A copy that later steps do not change."""
        return State(part.frozen() for part in self.parts.values())


@dataclass(frozen=True)
class Moment:
    """A version or a time that the operator has noted, with the whole state of the cluster at that moment."""

    argument: str
    window: Window
    state: State


class Day:
    """A cluster, the operator's terminal, and the model of both."""

    def __init__(self, shell: Shell, cluster: Cluster, *, long: bool) -> None:
        self.shell, self.cluster, self.long = shell, cluster, long
        # What the cluster stores. A new cluster starts without it.
        self.stored = State()
        # What the operator keeps outside of the cluster, such as backups and cursors.
        self.kept = State()
        self.moments: dict[str, Moment] = {}
        # Faults after which the model still matches the cluster.
        self.harmless: list[Fault] = []
        # Other servers, which end with the day.
        self.servers = ExitStack()
        self.step_began_ms = 0
        self._labels = itertools.count(1)

    def label(self) -> str:
        """A new name for a moment."""
        return f"t{next(self._labels)}"

    def moment(self, label: str) -> Moment:
        """The moment with this name."""
        if label not in self.moments:
            raise Skip
        return self.moments[label]

    def has_level_3(self) -> bool:
        """Whether new clusters of the binary have feature level 3."""
        return self.shell.supports("incr", "--max")

    def attempt(self, words: Iterable[str], reasons: Iterable[Reason]) -> Answer | None:
        """Runs a command, and judges its exit code. Returns nothing if it was rightly refused."""
        answer = self.shell.run(*words)
        return answer if judge(answer, list(reasons)) else None

    def confirm(
        self, words: Sequence[str], reasons: list[Reason], *, loses: object, may_lose: object = False
    ) -> Answer | None:
        """Like `attempt`, for a command that can have a loss. With one, it must refuse to run without `--yes`."""
        if not self.shell.supports("del", "--yes"):
            return self.attempt(words, reasons)
        unconfirmed = must(loses, "its loss is not confirmed", 2) + may(may_lose, "it may have a loss", 2)
        answer = self.attempt(words, reasons + unconfirmed)
        return answer if answer or not unconfirmed else self.attempt([*words, "--yes"], reasons)

    def demand(self, *words: str) -> Answer:
        """Runs a command that must succeed."""
        answer = self.shell.run(*words)
        judge(answer, [])
        return answer

    def eventually(self, condition: Callable[[], bool], kind: str) -> None:
        """Waits for background work, for as long as a command may take."""
        deadline = time.monotonic() + self.shell.seconds_max
        while not condition():
            if time.monotonic() > deadline:
                raise Fault(kind, f"waited for {self.shell.seconds_max} s")
            time.sleep(RETRY_PAUSE_SECONDS)

    def parts(self) -> list[Part]:
        """All parts of the model."""
        return [*self.stored.parts.values(), *self.kept.parts.values()]

    def check(self) -> None:
        """Compares everything that the cluster stores with the model."""
        for part in list(self.stored.parts.values()):
            with self.shell.quietly():
                part.check(self)


@dataclass(frozen=True)
class Step:
    """One action of the operator. Its fields are JSON values; shrinking tries the default of each field.

    A step must be able to run in every state, because shrinking removes the steps before it.
    """

    kinds: ClassVar[dict[str, type["Step"]]] = {}
    # How often the step is drawn, relative to the others.
    weight: ClassVar[float] = 1
    # How often it is drawn at the start of every day, so that the other steps have something to work on.
    opening: ClassVar[int] = 0
    # If true, the model still matches the cluster after a fault of this step.
    reads_only: ClassVar[bool] = False
    # If true, a refusal is the only right answer.
    always_refused: ClassVar[bool] = False

    def __init_subclass__(cls) -> None:
        Step.kinds[cls.__name__] = cls

    @classmethod
    def feature(cls) -> str:
        """The name of the file that defines the step."""
        return cls.__module__.rpartition(".")[2]

    @classmethod
    def draw(cls, day: Day, random: Random) -> "Step":
        """Chooses the arguments. Raises `Skip` if the state has nothing to work on."""
        raise NotImplementedError

    def run(self, day: Day) -> bool:
        """Runs the commands, judges them and updates the model. Returns false if the step was rightly refused."""
        raise NotImplementedError


def pick(random: Random, choices: Iterable[T]) -> T:
    """One of the choices. Raises `Skip` if there is none."""
    listed = list(choices)
    if not listed:
        raise Skip
    return random.choice(listed)


def option(name: str, value: object) -> list[str]:
    """The words of an option: none for a false value, only the name for `True`."""
    if not value:
        return []
    return [name] if value is True else [name, value if isinstance(value, str) else str(value)]
