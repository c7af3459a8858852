"""Writes the results of groups between their markers in docs/reference/performance.md."""

import dataclasses
import json
import os
import pathlib
import platform
import re
import shlex
import subprocess
import sys
import textwrap
from collections.abc import Iterable, Sequence

from . import charts
from .tables import markdown, progress

ROOT = pathlib.Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/reference/performance.md"
BEGIN, END = "<!-- group: {} -->", "<!-- end of group -->"
GOALS_HEAD = ("goal", "measured", "wanted", "met")
LINE_WIDTH = 120
# cluster/chart draws the first table of these groups, which must begin with this column.
PICTURED = {"job": "load", "failover": "fault", "freeze": "fault"}


@dataclasses.dataclass
class Section:
    """All that the page shows of one group. `--json` keeps it, so that `--from` needs no new measurement."""

    group: str
    command: str
    versions: Sequence[str]
    machine: str
    paragraphs: Sequence[str]
    chart: Sequence[charts.Panel] = ()
    goals: Sequence[Sequence[str]] = ()
    problem: str | None = None  # the reason why the group has ended early

    @property
    def chart_file(self) -> str:
        return f"performance-{self.group}.svg"

    def text(self) -> str:
        source = f"`{self.command}`\n({', '.join(self.versions)}; {self.machine}):"
        titles = "; ".join(panel["title"] for panel in self.chart)
        picture = [f"![{titles}]({self.chart_file})"] if self.chart else []
        warning = [f"This run is incomplete: {self.problem}."] if self.problem else []
        return "\n\n".join([source, *picture, *map(wrapped, [*self.paragraphs, *warning])])


def wrapped(paragraph: str) -> str:
    if paragraph.startswith(("|", "```")):
        return paragraph
    return textwrap.fill(paragraph, LINE_WIDTH, break_long_words=False, break_on_hyphens=False)


def machine() -> str:
    model = re.search(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    processor = re.sub(r"\((R|TM)\)| Processor| CPU", "", model[1]) if model else platform.machine()
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    return f"{len(os.sched_getaffinity(0))} cores of {processor}, {memory:.0f} GiB"


def command_of(groups: Sequence[str], arguments: Sequence[str]) -> str:
    """The command that repeats these groups of a run. It names no file of this machine."""
    kept = ["cluster/compare", "--only", ",".join(groups)]
    words = iter(arguments)
    for word in words:
        option, has_value, value = word.partition("=")
        # The parser also accepts the beginning of an option.
        if "--write".startswith(option):
            continue
        if "--all".startswith(option):
            kept.append(option)
            continue

        value = value if has_value else next(words)
        is_foreign = "--with".startswith(option) and value.partition("=")[0] not in groups
        if not (is_foreign or "--only".startswith(option) or "--json".startswith(option)):
            kept += [option, "BINARY" if "--baseline".startswith(option) else value]
    return shlex.join(kept)


def shown_groups() -> list[str]:
    return re.findall(BEGIN.format(r"(\S+)"), PAGE.read_text("utf-8"))


def pictured_rows(group: str, text: str) -> list[list[str]]:
    """The cells that cluster/chart draws of a group's text; empty if their table is missing."""
    table = next((part for part in text.split("\n\n") if part.startswith(f"| {PICTURED[group]} |")), "")
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in table.splitlines()[2:]]


def place_of(group: str, text: str) -> slice | None:
    """The part of the page between the markers of a group."""
    begin = BEGIN.format(group)
    if begin not in text:
        return None

    start = text.index(begin) + len(begin)
    end = text.find("<!--", start)
    if end < 0 or not text.startswith(END, end):
        sys.exit(f"the page lacks {END} after {begin}: add it")
    return slice(start, end)


def write(section: Section, page: pathlib.Path = PAGE) -> None:
    text = page.read_text("utf-8")
    place = place_of(section.group, text)
    if not place:
        progress(f"{page.name} does not show this group; to change that, add {BEGIN.format(section.group)} and {END}")
        return
    if section.group in PICTURED and not pictured_rows(section.group, section.text()):
        progress(f"{page.name} keeps its figures of {section.group}, because this run lacks the table of the picture")
        return

    page.write_text(f"{text[:place.start]}\n{section.text()}\n\n{text[place.stop:]}", "utf-8")
    if section.chart:
        page.with_name(section.chart_file).write_text(charts.draw(section.chart), "utf-8")
    if page == PAGE:
        page.with_suffix(".svg").write_bytes(subprocess.check_output([ROOT / "cluster/chart"]))
    progress(f"wrote {section.group} to {page.name}")


def saved_sections(lines: Iterable[str]) -> list[Section]:
    """The latest section of each group in a file of `--json`. An incomplete one never replaces a complete one."""
    sections = []
    for at, line in enumerate(lines, 1):
        try:
            if fields := json.loads(line).get("section"):
                sections.append(Section(**fields))
        except (ValueError, AttributeError, TypeError, KeyError):
            progress(f"line {at} is skipped, because it is no result of cluster/compare --json")

    sections.sort(key=lambda section: not section.problem)
    return list({section.group: section for section in sections}.values())


def replay(lines: Iterable[str], groups: set[str] | None, should_write: bool) -> None:
    """Prints saved sections, followed by all their goals."""
    sections = [section for section in saved_sections(lines) if not groups or section.group in groups]
    if not sections:
        sys.exit("the file has no results of these groups: measure them with cluster/compare --json FILE")

    for section in sections:
        print(f"{section.text()}\n")
        if should_write:
            write(section)
    print(markdown(GOALS_HEAD, [goal for section in sections for goal in section.goals]))
