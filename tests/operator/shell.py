"""Runs commands within a time limit, and records them as a person would type them."""

import contextlib
import functools
import json
import os
import re
import shlex
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import IO, Any, Self

import clock
from clock import Window

POLL_SECONDS = 0.002
ERROR_CHARACTERS_MAX = 300

# When set, every day ends at its next command and stops its nodes.
stopping = threading.Event()


class Fault(Exception):
    """A wrong answer. `kind` has no names or values, so that equal faults of different seeds have the same kind."""

    def __init__(self, kind: str, detail: str = "") -> None:
        super().__init__(kind, detail)
        self.kind, self.detail = kind, detail


class Variable(str):
    """An argument that differs between runs, such as a version. The transcript shows `shown` in its place."""

    shown: str

    def __new__(cls, value: str, shown: str = "") -> Self:
        variable = super().__new__(cls, value)
        variable.shown = shown
        return variable


@dataclass(frozen=True)
class Interruption:
    """Sends a signal to a command, `delay_ms` after `trigger` has become true."""

    signal_name: str
    delay_ms: int
    trigger: Callable[[], bool]


@dataclass(frozen=True)
class Answer:
    """The result of a command."""

    command: str
    exit_code: int
    output: str
    errors: str
    window: Window
    interrupted: bool = False

    def lines(self) -> list[Any]:
        """The JSON documents of the output."""
        try:
            return [json.loads(line) for line in self.output.splitlines()]
        except ValueError:
            raise Fault(f"`{self.command}` prints invalid JSON", self.output[:ERROR_CHARACTERS_MAX]) from None

    def json(self) -> Any:
        """The only JSON document of the output."""
        documents = self.lines()
        if len(documents) != 1:
            raise Fault(f"`{self.command}` does not print one JSON document", self.output[:ERROR_CHARACTERS_MAX])
        return documents[0]

    def reason(self) -> str:
        """The error reason, such as UNKNOWN_TABLE, or the exit code if the message has none."""
        found = re.search(r"\b([A-Z][A-Z_]{5,}):", self.errors)
        return found.group(1) if found else f"exit code {self.exit_code}"

    def message(self) -> str:
        """The exit code and the end of the standard error."""
        return f"exit code {self.exit_code}: {self.errors.strip()[-ERROR_CHARACTERS_MAX:]}"


def command_of(words: Sequence[str]) -> str:
    """The name of a command without its arguments, such as `table drop`."""
    has_verb = words[0] in ("table", "view", "rule", "queue", "link", "cluster") or words[1:2] in (["list"], ["verify"])
    return " ".join(words[: 2 if has_verb else 1])


@functools.cache
def help_of(binary: Path, command: str) -> str:
    """The help text of a command."""
    return subprocess.run([binary, *command.split(), "--help"], capture_output=True, text=True, check=False).stdout


class Shell:
    """The operator's terminal: a working directory with the binary on the PATH."""

    def __init__(self, binary: Path, directory: Path, seconds_max: int) -> None:
        self.binary, self.directory, self.seconds_max = binary, directory, seconds_max
        self.transcript: list[str] = []
        (directory / "bin").mkdir()
        (directory / "bin" / "trivet").symlink_to(binary)
        self.environment = {
            "PATH": f"{directory / 'bin'}:{os.environ['PATH']}",
            "HOME": str(directory),
            "TMPDIR": str(directory),
        }

    def supports(self, command: str, option: str) -> bool:
        """Whether the binary has this option."""
        return re.search(rf"^ +{option}\b", help_of(self.binary, command), re.MULTILINE) is not None

    def start(self, words: Sequence[str], output: IO[bytes], errors: IO[bytes]) -> subprocess.Popen[bytes]:
        """Starts the binary in a process group of its own."""
        if stopping.is_set():
            raise KeyboardInterrupt
        return subprocess.Popen(
            [str(self.binary), *words],
            cwd=self.directory,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=errors,
            start_new_session=True,
        )

    def run(self, *words: str, interruption: Interruption | None = None) -> Answer:
        """Runs `trivet WORDS` with JSON output and a deadline that a busy machine meets."""
        line = " ".join(word.shown if isinstance(word, Variable) else shlex.quote(word) for word in ("trivet", *words))
        if self.transcript[-1:] != [line]:
            self.transcript.append(line)
        common = ["-o", "json"] + ([] if "--deadline" in words else ["--deadline", f"{self.seconds_max // 2}s"])
        command, started = command_of(list(words)), clock.now()
        output, errors = self.directory / "stdout", self.directory / "stderr"
        with output.open("wb") as output_file, errors.open("wb") as errors_file:
            process = self.start([*common, *words], output_file, errors_file)
        try:
            interrupted = self._wait(process, command, interruption)
        finally:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
        window = Window(started, clock.now())
        # Two commands never share a millisecond, so a time lies clearly before or after each write.
        time.sleep(POLL_SECONDS)
        texts = [path.read_text("utf-8", "replace") for path in (output, errors)]
        answer = Answer(
            command, process.returncode, texts[0], texts[1], window, interrupted and process.returncode != 0
        )
        if answer.interrupted and interruption:
            self.transcript[-1] += f"   # send SIG{interruption.signal_name} while it runs"
        elif answer.exit_code != 0:
            self.transcript[-1] += f"   # exit code {answer.exit_code}"
        return answer

    def _wait(self, process: subprocess.Popen[bytes], command: str, interruption: Interruption | None) -> bool:
        """Waits for the end of a command. Returns whether it was sent the signal."""
        started, signal_at, sent = time.monotonic(), None, False
        while process.poll() is None:
            if stopping.is_set():
                raise KeyboardInterrupt
            if time.monotonic() > started + self.seconds_max:
                raise Fault(f"`{command}` does not end", f"stopped after {self.seconds_max} s")
            if interruption and signal_at is None and interruption.trigger():
                signal_at = time.monotonic() + interruption.delay_ms / 1_000
            if interruption and signal_at is not None and not sent and time.monotonic() >= signal_at:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.Signals[f"SIG{interruption.signal_name}"])
                sent = True
            # Long commands are polled less often, which leaves the processor to them.
            time.sleep(POLL_SECONDS if interruption else min(POLL_SECONDS + (time.monotonic() - started) / 20, 0.1))
        return sent

    @contextlib.contextmanager
    def quietly(self) -> Iterator[None]:
        """Leaves the commands of a check out of the transcript, unless the check fails."""
        start = len(self.transcript)
        yield
        self.transcript[start:] = [line for line in self.transcript[start:] if not line.startswith("trivet ")]

    def remember(self, name: str, value: str, query: str) -> Variable:
        """Shows the last command as the assignment of a variable. `query` tells jq where the value is."""
        line = self.transcript[-1].replace("trivet ", "trivet -o json ", 1)
        self.transcript[-1] = f"{name}=$({line} | jq -rs {shlex.quote(query)})"
        return Variable(value, f"${name}")

    def write(self, name: str, text: str, shown: str | None = None) -> str:
        """Writes a file, and returns its name. `shown` is a shorter command that prints the text."""
        (self.directory / name).write_text(text, "utf-8")
        self.transcript.append(f"{shown or 'echo ' + shlex.quote(text)} >{name}")
        return name

    def sleep(self, milliseconds: int) -> None:
        """Waits, unless the time is not positive."""
        if milliseconds > 0:
            self.transcript.append(f"sleep {milliseconds / 1_000:g}")
            if stopping.wait(milliseconds / 1_000):
                raise KeyboardInterrupt

    def wait_for(self, timers: Sequence[Window | None]) -> None:
        """Waits until those timers have certainly ended that end soon."""
        left = [timer.end + 1 - clock.now() for timer in timers if timer]
        self.sleep(max((milliseconds for milliseconds in left if milliseconds < clock.SOON_MS), default=0))
