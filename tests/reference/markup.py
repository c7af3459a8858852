"""Builds Markdown from plain text."""

import re
import textwrap
from collections.abc import Iterable, Sequence

COLUMNS = 150


def escape(text: str) -> str:
    """Keeps Markdown from reading plain text as markup. Text in backticks is code already."""
    parts = re.split(r"(`[^`]*`)", text)
    return "".join(part if part.startswith("`") else re.sub(r"([<*\\])", r"\\\1", part) for part in parts)


def paragraph(text: str) -> str:
    """Wraps Markdown at spaces."""
    return textwrap.fill(text, COLUMNS, break_long_words=False, break_on_hyphens=False)


def link(text: str, heading: str) -> str:
    """Links to a heading of the same page."""
    anchor = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
    return f"[{text}](#{anchor})"


def code(text: str, language: str = "text") -> str:
    """Returns a fenced block."""
    return f"```{language}\n{text}\n```"


def table(header: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Returns a table of Markdown cells, or nothing if there are no rows."""

    def line(cells: Sequence[str]) -> str:
        return "| " + " | ".join(cell.replace("|", "\\|") for cell in cells) + " |"

    lines = [line(row) for row in rows]
    return "\n".join([line(header), "|" + "---|" * len(header), *lines]) if lines else ""


def document(title: str, source: str, blocks: Iterable[str]) -> str:
    """Joins the blocks that are not empty to a page, which says where to change it."""
    notice = f"<!-- tests/reference/generate writes this page from {source}. Make changes there. -->"
    return "\n\n".join(block for block in [f"# {title}", notice, *blocks] if block) + "\n"
