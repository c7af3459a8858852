"""Formats figures and Markdown tables."""

import statistics
import sys
from collections.abc import Sequence


def progress(text: str) -> None:
    print(text, file=sys.stderr)


def number(value: float | None) -> str:
    """About three significant digits, or a dash for a figure that is not available."""
    if value is None:
        return "–"
    return f"{value:,.{sum(abs(value) < limit for limit in (1, 10, 100)) if value else 0}f}"


def spread(values: Sequence[float]) -> str:
    """The median, followed by the range."""
    middle = number(statistics.median(values))
    return f"{middle} ({number(min(values))}–{number(max(values))})" if len(values) > 1 else middle


def print_row(cells: Sequence[str]) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def print_head(cells: Sequence[str]) -> None:
    print_row(cells)
    print(f"{'|---' * len(cells)}|", flush=True)
