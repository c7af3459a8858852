"""Runs the programs of another tree's manual with the libraries of this checkout, and finds those that fail.

The scripts that test the programs of this checkout's manual do the work.
"""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path

import differences
import pages
from sandbox import Unavailable

RUN_SECONDS_MAX = 1200
# The pages whose blocks are programs, each with the label of these blocks.
LANGUAGES = {"docs/build/python.md": "python", "docs/build/typescript.md": "ts", "docs/build/rust.md": "rust", "docs/start.md": "rust"}
LIBRARIES = {"python": "python", "ts": "typescript"}
# The programs that use only HTTP, each with the command that runs it.
HTTP_PROGRAMS = {"docs/go/cart.go": ["go", "run"], "docs/java/Cart.java": ["java"]}
# The test of these programs, which states their output.
HTTP_TEST = "tests/cluster/http/examples.rs"


def execute(command: list[str | Path], **variables: str) -> subprocess.CompletedProcess[str]:
    """Runs a command with further environment variables, and keeps its output."""
    return subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, timeout=RUN_SECONDS_MAX, check=False)


def only(text: str, blocks: list[pages.Block]) -> str:
    """The page with these blocks alone. Each stays on its lines, so that errors name the right ones."""
    kept = {number for block in blocks for number in range(block.line, block.line + len(block.lines) + 2)}
    return "".join(f"{line if number in kept else ''}\n" for number, line in enumerate(text.splitlines(), start=1))


@dataclass
class Programs:
    """The programs of a manual. `manual` is a temporary tree, which the runs may change."""

    root: Path
    manual: Path

    def failing(self, name: str, listed: Collection[str]) -> list[str]:
        """Returns the places of the programs on a page that fail, and prints the output of those that are not listed."""
        if name in HTTP_PROGRAMS:
            return [] if self._http_passes(name) else [f"{name}:1"]

        page = self.manual / name
        text = page.read_text("utf-8")
        blocks = {f"{name}:{block.line}": block for block in pages.blocks(text, []) if block.language == LANGUAGES[name]}
        if not blocks:
            raise Unavailable(f"{name} has no program: name the right page in tests/manual/programs.py")
        command = self._prepare(name)
        # The output of the latest failed run that ended with a block.
        outputs: dict[str, str] = {}

        def passes(places: list[str]) -> bool:
            page.write_text(only(text, [blocks[place] for place in places]), "utf-8")
            ran = execute(command, TRIVET_MANUAL=str(self.manual))
            if ran.returncode != 0:
                outputs[places[-1]] = ran.stdout + ran.stderr
            return ran.returncode == 0

        failing = differences.failing_blocks(list(blocks), listed, passes)
        page.write_text(text, "utf-8")
        for place in failing:
            if place not in listed:
                print(f"DIFFERS {place}\n{outputs[place]}", flush=True)
        return failing

    def _prepare(self, name: str) -> list[str | Path]:
        """Installs the library that a page needs, and returns the command that runs the page."""
        if LANGUAGES[name] == "rust":
            return [self.root / "tests/light/run", "tutorial" if name == "docs/start.md" else "guide"]

        library = LIBRARIES[LANGUAGES[name]]
        check, installed = self.root / "src/sdk" / library / "check", self.manual / "installed" / library
        installed.mkdir(parents=True)
        packaged = execute([check, "package", installed])
        if packaged.returncode != 0:
            raise Unavailable(f"cannot install the library in src/sdk/{library}\n{packaged.stdout}{packaged.stderr}")
        return [check, "examples", installed]

    def _http_passes(self, name: str) -> bool:
        """Whether a program prints what the test of its own release expects."""
        stated = re.search(r'^const OUTPUT: &str = (".*");$', (self.manual / HTTP_TEST).read_text("utf-8"), re.MULTILINE)
        if not stated:
            raise Unavailable(f"{HTTP_TEST} states no OUTPUT: adapt tests/manual/programs.py")

        command: list[str | Path] = [os.environ["TRIVET_BINARY"], "dev", "--", *HTTP_PROGRAMS[name], self.manual / name]
        ran = execute(command, GOCACHE=str(self.manual / "go-cache"))
        passed: bool = ran.returncode == 0 and ran.stdout == json.loads(stated[1])
        if not passed:
            print(f"DIFFERS {name}:1\n{ran.stdout}{ran.stderr}", flush=True)
        return passed


def missing_tool(name: str) -> str | None:
    """The compiler that a program for HTTP needs, if the machine lacks it."""
    tool = HTTP_PROGRAMS[name][0] if name in HTTP_PROGRAMS else None
    return tool if tool and not shutil.which(tool) else None
