"""The product that the references describe: its binary and its source tree."""

import subprocess
from collections.abc import Mapping, Sequence, Sized
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Only a hang takes this long, even on a busy machine.
TIMEOUT_SECONDS = 60


class Incomplete(Exception):
    """The product does not give what a reference needs."""


def require_found(what: str, found: Sized) -> None:
    """Refuses an empty result, which means that a parser no longer understands its input."""
    if len(found) == 0:
        raise Incomplete(f"found no {what}")


def require_described(advice: str, undescribed: Sequence[str]) -> None:
    """Refuses things without a description, and names all of them."""
    if undescribed:
        raise Incomplete("\n  ".join([f"{advice}:", *undescribed]))


@dataclass(frozen=True)
class Product:
    """Runs the binary without the caller's environment, whose variables would change its defaults and its cluster."""

    binary: Path
    root: Path

    def attempt(self, *arguments: str, variables: Mapping[str, str] | None = None, given: str = "") -> tuple[int, str]:
        """Returns the exit code and all output. `given` is the standard input."""
        ended = subprocess.run(
            # The help names the program as it was called.
            ["trivet", *arguments],
            executable=self.binary,
            env=variables or {},
            input=given,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            timeout=TIMEOUT_SECONDS,
            check=False,
        )
        return ended.returncode, ended.stdout

    def run(self, *arguments: str, variables: Mapping[str, str] | None = None, given: str = "") -> str:
        """Returns the output of a command that must succeed."""
        code, output = self.attempt(*arguments, variables=variables, given=given)
        if code != 0:
            raise Incomplete(f"`trivet {' '.join(arguments)}` exited with {code}: {output}")
        return output
