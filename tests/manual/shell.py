"""Runs the commands of one page in one bash, so that variables and background jobs persist."""

import os
import select
import shlex
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

COMMAND_SECONDS_MAX = 180
INTERRUPT_AFTER_SECONDS_MAX = 30
POLL_SECONDS = 0.05


@dataclass
class Result:
    """The exit code of a command, and its standard output and error together. No code: the command did not end."""

    exit_code: int | None
    output: str


class Shell:
    """A bash that reads commands from a pipe, and answers with numbers."""

    def __init__(self, directory: Path, scratch: Path, environment: dict[str, str]) -> None:
        self.scratch = scratch
        self.bash = subprocess.Popen(
            ["bash", "--norc", "--noprofile"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            cwd=directory,
            env=environment,
            bufsize=0,
            start_new_session=True,
        )

    def run(self, text: str) -> Result:
        """Runs a command to its end. If it does not end, the shell is killed and cannot be used again."""
        line, output = self.prepare(text)
        return Result(self.ask(f"{line}; echo $?"), read(output))

    def run_until(self, text: str, is_complete: Callable[[str], bool]) -> Result:
        """Runs a command until its output is complete, then interrupts it as Ctrl-C does."""
        line, output = self.prepare(text)
        # Job control gives the command a process group of its own.
        group = self.ask(f"set -m; {line} & set +m; echo $!")
        if group is None:
            return Result(None, read(output))
        deadline = time.monotonic() + INTERRUPT_AFTER_SECONDS_MAX
        while not is_complete(read(output)) and time.monotonic() < deadline:
            if self.ask(f"kill -0 {group}; echo $?") != 0:
                break
            time.sleep(POLL_SECONDS)
        shown = read(output)
        code = self.ask(f"kill -INT -- -{group}; wait {group}; echo $?")
        return Result(0 if code == 128 + signal.SIGINT else code, shown)

    def close(self) -> None:
        """Ends the shell. Its background jobs continue."""
        self.bash.communicate()

    def prepare(self, text: str) -> tuple[str, Path]:
        """Returns a line that runs the command, and the file that gets its output."""
        # Each command has a new file, because a background job keeps writing to its own.
        descriptor, name = tempfile.mkstemp(dir=self.scratch)
        os.close(descriptor)
        return f"eval {shlex.quote(text)} </dev/null >>{shlex.quote(name)} 2>&1", Path(name)

    def ask(self, line: str) -> int | None:
        """Sends a line that prints one number, and returns the number."""
        assert self.bash.stdin and self.bash.stdout
        self.bash.stdin.write(f"{line}\n".encode())
        if not select.select([self.bash.stdout], [], [], COMMAND_SECONDS_MAX)[0]:
            os.killpg(self.bash.pid, signal.SIGKILL)
            return None
        answer = self.bash.stdout.readline()
        return int(answer) if answer else None


def read(output: Path) -> str:
    """The output so far."""
    return output.read_text("utf-8", errors="replace")
