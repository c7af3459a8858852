"""Parses the command lines of the measuring scripts."""

import argparse
import math
import os
import shutil
from collections.abc import Callable, Sequence


def whole(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"'{text}' is not a whole number of at least 1")
    return int(text)


def decimal(text: str) -> float:
    if not 0.1 <= float(text) < math.inf:
        raise argparse.ArgumentTypeError(f"'{text}' is not a number of at least 0.1")
    return float(text)


def program(text: str) -> str:
    if not shutil.which(path := os.path.abspath(text)):
        raise argparse.ArgumentTypeError(f"'{text}' is not an executable file")
    return path


def some_of(known: Sequence[str]) -> Callable[[str], list[str]]:
    """Parses names with commas between them, and returns them in the order of `known`."""
    def chosen(names: str) -> list[str]:
        if unknown := sorted(set(names.split(",")) - set(known)):
            raise argparse.ArgumentTypeError(f"'{unknown[0]}' is unknown; choose from {', '.join(known)}")
        return [name for name in known if name in names.split(",")]

    return chosen


def parser(text: str | None, known: Sequence[str], default: Sequence[str], seconds: float) -> argparse.ArgumentParser:
    """A parser with the options that choose the workloads and the rounds."""
    made = argparse.ArgumentParser(description=text, formatter_class=argparse.RawDescriptionHelpFormatter)
    made.add_argument("--only", type=some_of(known), default=",".join(default), help="workloads (default: %(default)s)")
    made.add_argument("--rounds", type=whole, default=3, help="measurements of each figure")
    made.add_argument("--seconds", type=decimal, default=seconds, help="length of a round")
    made.add_argument("--json", help="keep every round in this file, one a line")
    return made
