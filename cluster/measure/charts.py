"""Draws line charts as SVG."""

import html
import math
from collections.abc import Iterator, Sequence
from typing import TypedDict

COLOURS = ("#c2410c", "#5b82ad", "#555")
COLUMNS = 2
WIDTH, HEIGHT = 440, 250  # of a panel
LEFT, RIGHT, TOP, BOTTOM = 62, 416, 56, 206  # of its plot
STEPS_MAX = 6
DOTS_MAX = 12  # a line with more points has no dots
LETTER_WIDTH = 7


class Panel(TypedDict):
    """Lines with a common pair of axes. Each line has a value for each of `xs`."""

    title: str
    x_label: str
    xs: Sequence[float]
    lines: dict[str, Sequence[float]]
    is_logarithmic: bool


def panels(x_label: str, xs: Sequence[float], by_title: dict[str, dict[str, Sequence[float]]],
           is_logarithmic: bool = False) -> list[Panel]:
    return [Panel(title=title, x_label=x_label, xs=xs, lines=lines, is_logarithmic=is_logarithmic)
            for title, lines in by_title.items()]


def ticks(highest: float) -> list[float]:
    """Round numbers from zero to about `highest`. An excess of a hundredth gets no step of its own."""
    reach = 0.99 * highest or 1
    power = 10.0 ** math.floor(math.log10(reach / STEPS_MAX))
    step = next(power * factor for factor in (1, 2, 5, 10) if power * factor * STEPS_MAX >= reach)
    return [step * at for at in range(math.ceil(reach / step) + 1)]


def label(x: float, y: float, text: str, anchor: str = "start") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}">{html.escape(text)}</text>'


def draw_panel(panel: Panel) -> Iterator[str]:
    x_ticks = panel["xs"] if panel["is_logarithmic"] else ticks(max(panel["xs"]))
    y_ticks = ticks(max(max(values) for values in panel["lines"].values()))

    def x_of(value: float) -> float:
        first, own, last = (math.log(x) if panel["is_logarithmic"] else x for x in (x_ticks[0], value, x_ticks[-1]))
        return LEFT + (RIGHT - LEFT) * (own - first) / (last - first or 1)

    def y_of(value: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * value / y_ticks[-1]

    yield f'<g font-weight="bold">{label(LEFT, 22, panel["title"])}</g>'
    for tick in y_ticks:
        yield f'<path d="M{LEFT} {y_of(tick):.0f}H{RIGHT}" stroke="#ddd"/>'
        yield label(LEFT - 8, y_of(tick) + 4, f"{tick:,.9g}", "end")
    yield from (label(x_of(tick), BOTTOM + 18, f"{tick:,.9g}", "middle") for tick in x_ticks)
    yield label((LEFT + RIGHT) / 2, BOTTOM + 36, panel["x_label"], "middle")

    legend = LEFT
    for at, (name, values) in enumerate(panel["lines"].items()):
        points = [(round(x_of(x), 1), round(y_of(y), 1)) for x, y in zip(panel["xs"], values, strict=True)]
        path = " ".join(f"{x},{y}" for x, y in points)
        yield f'<polyline points="{path}" fill="none" stroke="{COLOURS[at]}" stroke-width="2" stroke-linejoin="round"/>'
        if len(points) <= DOTS_MAX:
            yield from (f'<circle cx="{x}" cy="{y}" r="3" fill="{COLOURS[at]}"/>' for x, y in points)
        if name:
            yield f'<path d="M{legend} 38h16" stroke="{COLOURS[at]}" stroke-width="3"/>{label(legend + 21, 42, name)}'
            legend += 40 + LETTER_WIDTH * len(name)


def draw(chart: Sequence[Panel]) -> str:
    width = WIDTH * min(COLUMNS, len(chart))
    height = HEIGHT * math.ceil(len(chart) / COLUMNS)
    size = f'width="{width}" height="{height}" viewBox="0 0 {width} {height}"'
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="sans-serif" font-size="13" fill="#222">',
             '<rect width="100%" height="100%" fill="#fff"/>']
    for at, panel in enumerate(chart):
        row, column = divmod(at, COLUMNS)
        parts += [f'<g transform="translate({WIDTH * column} {HEIGHT * row})">', *draw_panel(panel), "</g>"]
    return "\n".join([*parts, "</svg>\n"])
