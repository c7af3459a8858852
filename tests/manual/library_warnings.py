"""Finds the warning that the libraries give to a program whose result depends on the meaning of `row.json`.

The comparison of outputs would miss it in `sh` blocks, behind `…`, in a repeated command, and in background jobs.
"""

from collections.abc import Iterable
from pathlib import Path

ROW_JSON = "row.json returns a document that this program has changed"


def find(files: Iterable[Path]) -> set[tuple[Path, str]]:
    """The lines that have the warning, each with its file."""
    return {(file, line) for file in files for line in file.read_text("utf-8", errors="replace").splitlines() if ROW_JSON in line}
