"""The groups of cluster/compare that run another program, and take its output as their result."""

import argparse
import itertools
import json
import os
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any

from .page import ROOT
from .stores import helpers
from .tables import markdown, progress

BENCHMARK = str(ROOT / "cluster" / "benchmark")
# The benchmark of each group. The groups scale and views measure something else than the benchmarks of these names.
SCRIPTS = {name: name for name in ("overload", "backups", "capacity", "checks", "cost", "hot", "links", "lookups",
                                   "pauses", "profile", "quota", "sources", "switch", "versus")}
SCRIPTS |= {"sizes": "scale", "view-lag": "views"}
GROUPS_WITH_OPTIONS = (*SCRIPTS, "mirror", "idle", "failover", "freeze", "job-stalls")
LABEL_WIDTH = 14  # in the output of measure-mirror


def group_options(text: str) -> tuple[str, list[str]]:
    """Parses the value of --with."""
    group, _, options = text.partition("=")
    if group not in GROUPS_WITH_OPTIONS:
        raise argparse.ArgumentTypeError(f"'{group}' has no options of its own; choose from {', '.join(GROUPS_WITH_OPTIONS)}")
    return group, shlex.split(options)


def options_of(group: str, wanted: argparse.Namespace) -> list[str]:
    return [word for name, words in wanted.group_options if name == group for word in words]


def output_of(command: Sequence[str], **variables: str) -> list[str]:
    """The lines that a program prints. They count as progress, and its failed calls count as those of the group."""
    with tempfile.NamedTemporaryFile("r", prefix="trivet-failures-") as failures:
        try:
            return read_lines(command, os.environ | variables | {helpers.FAILURES_VARIABLE: failures.name})
        finally:
            for line in failures:
                helpers.FAILURES.update(json.loads(line))


def read_lines(command: Sequence[str], environment: dict[str, str]) -> list[str]:
    lines = []
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=environment) as program:
        assert program.stdout
        try:
            for line in program.stdout:
                lines.append(line.rstrip())
                progress(lines[-1])
        finally:
            program.communicate()  # after a stop, the program needs time to remove its servers
    if program.returncode:
        sys.exit(f"{os.path.basename(command[0])} failed with {program.returncode}")
    return lines


def paragraphs_of(lines: Sequence[str]) -> Iterator[str]:
    """Keeps the tables of an output, and quotes its other lines."""
    for (is_text, is_table), part in itertools.groupby(lines, lambda line: (bool(line), line.startswith("|"))):
        if is_text:
            text = "\n".join(part)
            yield text if is_table else f"```text\n{text}\n```"


def script(group: str, wanted: argparse.Namespace, results: Any) -> None:
    """A group of `SCRIPTS`."""
    binaries = {"versus": [wanted.baseline, os.environ["TRIVET_BIN"]], "cost": [wanted.baseline]}.get(group, [])
    command = [BENCHMARK, SCRIPTS[group], *filter(None, binaries), *options_of(group, wanted)]
    results.publish(*paragraphs_of(output_of(command)))


def mirror(wanted: argparse.Namespace, results: Any) -> None:
    """The group mirror. The fault tests have the two regions."""
    program = os.environ.get("JEPSEN_BIN") or str(ROOT / "jepsen" / "run")
    # jepsen/clean must find the records of a killed harness, so they lie outside the directory of this run.
    lines = output_of([program, "measure-mirror", *options_of("mirror", wanted)], TRIVET_BINARY=os.environ["TRIVET_BIN"],
                      TMPDIR=os.path.dirname(tempfile.gettempdir()), PATH=f"{os.environ['PATH']}:/usr/sbin:/sbin")
    results.publish(markdown(("figure", "measured"), [(line[:LABEL_WIDTH].strip(), line[LABEL_WIDTH:]) for line in lines if line]))
