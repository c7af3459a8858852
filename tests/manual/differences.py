"""Reads the expected differences from the previous manual, and compares them with those that a run has found."""

import re
from collections.abc import Callable, Collection
from pathlib import Path

LIST = Path(__file__).resolve().with_name("differences.txt")
HEADING = "### "
PLACE = re.compile(r"(\S+:\d+)(?: .*)?")


class BadList(Exception):
    """The list is malformed, or names a break that the changelog lacks."""


def breaks(changelog: str) -> list[str]:
    """The headings of the breaks of the newest version."""
    newest = "".join(re.split(r"^## ", changelog, flags=re.MULTILINE)[1:2])
    return [line.removeprefix(HEADING) for line in newest.splitlines() if line.startswith(HEADING)]


def parse(text: str, changelog: str) -> dict[str, str]:
    """Returns the heading of the changelog for each listed place."""
    listed: dict[str, str] = {}
    heading = None
    for number, line in enumerate(text.splitlines(), start=1):
        if line.startswith(HEADING):
            heading = line.removeprefix(HEADING)
            if heading not in breaks(changelog):
                raise BadList(f"{LIST.name}:{number}: the newest version in CHANGELOG.md lacks this heading: add the break there")
        elif line and not line.startswith("#"):
            place = PLACE.fullmatch(line)
            if not place or heading is None or place[1] in listed:
                raise BadList(f"{LIST.name}:{number}: write each PAGE:LINE once, below the heading of its break")
            listed[place[1]] = heading
    return listed


def read(root: Path) -> dict[str, str]:
    """Parses the list of this checkout."""
    return parse(LIST.read_text("utf-8"), (root / "CHANGELOG.md").read_text("utf-8"))


def page_of(place: str) -> str:
    """The page of PAGE:LINE."""
    return place.rpartition(":")[0]


def problems(listed: Collection[str], found: dict[str, str]) -> list[str]:
    """Compares the listed places with the found ones, each of which has a note. New ones are printed as lines of the list."""
    reports = []
    if new := [f"\n{place}  {note}" for place, note in found.items() if place not in listed]:
        reports.append(f"These examples differ. Correct the build, or list each in {LIST.name} below its break:{''.join(new)}")
    if absent := [f"\n{place}" for place in listed if place not in found]:
        reports.append(f"These differences do not occur. Remove them from {LIST.name}:{''.join(absent)}")
    return reports


def failing_blocks(blocks: list[str], listed: Collection[str], passes: Callable[[list[str]], bool]) -> list[str]:
    """Finds the blocks that fail, on a page whose blocks run as one program. `passes` runs some of them, in their order.

    A failing block ends the program. So it is left out afterwards, and cannot hide a later one.
    """
    failing = []
    kept = [block for block in blocks if block not in listed]
    while kept and not passes(kept):
        # Bisection finds the shortest beginning that fails.
        good, bad = 0, len(kept)
        while bad - good > 1:
            middle = (good + bad) // 2
            good, bad = (middle, bad) if passes(kept[:middle]) else (good, middle)
        failing.append(kept.pop(good))

    for index, block in enumerate(blocks):
        if block in listed and not passes([*(earlier for earlier in blocks[:index] if earlier in kept), block]):
            failing.append(block)
    return sorted(failing, key=blocks.index)
