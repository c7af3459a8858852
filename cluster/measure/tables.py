"""Formats figures and Markdown tables."""

import statistics
import sys
from collections.abc import Iterable, Sequence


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


def figure(values: Sequence[float], digits: int = 0, unit: str = "") -> str:
    """Like `spread`, with a fixed number of digits after the point."""
    low, middle, high = (f"{value:,.{digits}f}" for value in (min(values), statistics.median(values), max(values)))
    return f"{middle}{unit}" + (f" ({low}–{high})" if low != high else "")


def count(amount: int, noun: str) -> str:
    return f"{amount:,} {noun}{'s' * (amount != 1)}"


def markdown(head: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    first, *others = (f"| {' | '.join(map(str, cells))} |" for cells in (head, *rows))
    return "\n".join([first, f"{'|---' * len(head)}|", *others])


def print_row(cells: Sequence[str]) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def print_head(cells: Sequence[str]) -> None:
    print_row(cells)
    print(f"{'|---' * len(cells)}|", flush=True)
