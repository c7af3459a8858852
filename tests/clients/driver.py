"""Builds and starts the driver of each library, and exchanges JSON lines with it."""

import asyncio
import json
import os
import subprocess
from collections.abc import Awaitable, Iterable
from pathlib import Path
from typing import Any, TypeVar

from expectation import Mismatch, matches

HERE = Path(__file__).resolve().parent
NAMES = ("rust", "python", "asyncio", "gevent", "typescript")
# Longer than the deadline of any call, so that only a hung library reaches it.
ANSWER_SECONDS = 90
EXIT_SECONDS = 10
LINE_BYTES_MAX = 16 << 20
SHOWN_CHARACTERS_MAX = 1_500

T = TypeVar("T")


def command_of(name: str, binary: Path, directory: Path) -> list[str]:
    """The command of a driver. Builds its package and installs it under `directory`, unless a variable names it."""
    if name == "rust":
        return [os.environ.get("TRIVET_RUST_DRIVER") or str(binary.with_name("client-driver"))]
    if name == "typescript":
        return ["node", os.environ.get("TRIVET_TYPESCRIPT_DRIVER") or str(_package(name, directory) / "driver.mjs")]
    script = HERE / "drivers" / ("python_sync.py" if name == "python" else f"python_{name}.py")
    return [os.environ.get("TRIVET_PYTHON") or str(_package("python", directory) / "bin/python"), "-B", str(script)]


def _package(language: str, directory: Path) -> Path:
    installed = directory / language
    if not installed.exists():
        installed.mkdir()
        subprocess.run([HERE.parents[1] / "src/sdk" / language / "check", "package", installed], check=True)
    return installed


async def together(calls: Iterable[Awaitable[T]]) -> list[T]:
    """Awaits all calls to their end, so that no driver is left with an unread answer. Then raises all mismatches."""
    outcomes = await asyncio.gather(*calls, return_exceptions=True)
    results: list[T] = []
    for outcome in outcomes:
        if not isinstance(outcome, BaseException):
            results.append(outcome)
        elif not isinstance(outcome, Mismatch):
            raise outcome
    if len(results) < len(outcomes):
        raise Mismatch("\n".join(str(outcome) for outcome in outcomes if isinstance(outcome, Mismatch)))
    return results


class Driver:
    """The process of one driver."""

    def __init__(self, name: str, command: list[str], log: Path) -> None:
        self.name, self._command, self._log = name, command, log
        self._process: asyncio.subprocess.Process | None = None

    async def call(self, request: dict[str, Any]) -> Any:
        """Sends a request, and returns the answer. Starts the process if it does not run."""
        if not self._process:
            pipe = asyncio.subprocess.PIPE
            with self._log.open("wb") as log:
                self._process = await asyncio.create_subprocess_exec(
                    *self._command, stdin=pipe, stdout=pipe, stderr=log, limit=LINE_BYTES_MAX
                )
        assert self._process.stdin and self._process.stdout
        self._process.stdin.write(json.dumps(request).encode() + b"\n")
        try:
            return json.loads(await asyncio.wait_for(self._process.stdout.readline(), ANSWER_SECONDS))
        except (TimeoutError, ValueError) as error:
            await self.kill()
            raise Mismatch(f"{self.name}: no answer to {_shown(request)}: {error!r}\n{self._errors()}") from None

    async def expect(self, request: dict[str, Any], pattern: Any) -> Any:
        """Sends a request, and returns its result. Fails unless that fits the pattern."""
        answer = await self.call(request)
        if not matches({"ok": pattern}, answer, {}):
            raise self.mismatch(request, {"ok": pattern}, answer)
        return answer["ok"]

    def mismatch(self, request: Any, pattern: Any, answer: Any) -> Mismatch:
        """The error for a wrong answer."""
        return Mismatch(f"{self.name}: {_shown(request)}\n  expected {_shown(pattern)}\n  received {_shown(answer)}")

    async def finish(self) -> None:
        """Closes the input. Fails unless the driver ends, which a library's threads or timers must not prevent."""
        if not self._process or not self._process.stdin:
            return
        self._process.stdin.close()
        try:
            exit_code = await asyncio.wait_for(self._process.wait(), EXIT_SECONDS)
        except TimeoutError:
            raise Mismatch(f"{self.name}: the driver does not end after its input") from None
        if exit_code != 0:
            raise Mismatch(f"{self.name}: the driver ends with exit code {exit_code}\n{self._errors()}")

    async def kill(self) -> None:
        """Ends the process at once."""
        process, self._process = self._process, None
        if process and process.returncode is None:
            process.kill()
            await process.wait()

    def _errors(self) -> str:
        return self._log.read_text("utf-8", "replace")[-SHOWN_CHARACTERS_MAX:]


def _shown(document: Any) -> str:
    return json.dumps(document, ensure_ascii=False)[:SHOWN_CHARACTERS_MAX]
