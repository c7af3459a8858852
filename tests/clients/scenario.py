"""Executes a scenario file. All drivers execute each line at the same time. README.md describes the format."""

import asyncio
import json
import re
import shlex
import time
from pathlib import Path
from string import Template
from typing import Any

from driver import Driver, together
from expectation import Mismatch, matches
from secured_cluster import NODES, WAIT_SECONDS, Cluster

CALL = re.compile(r"(?:(eventually|each|start|repeat \d+) )?(\w+) (\{.*\}) -> (?:error ([A-Z_|]+)|(.*))")
POLL_SECONDS = 0.05
DEADLINE_MS = 30_000


def lines_of(text: str) -> list[tuple[int, str]]:
    """The steps of a file, with the numbers of their first lines. An indented line continues the one before."""
    steps: list[tuple[int, str]] = []
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith(" "):
            steps[-1] = (steps[-1][0], f"{steps[-1][1]} {line.strip()}")
        elif line and not line.startswith("#"):
            steps.append((number, line))
    return steps


def connection(cluster: Cluster, token: str) -> dict[str, Any]:
    """The request that connects the client `main`."""
    fields = {"endpoints": cluster.endpoints, "ca": str(cluster.ca), "token": token, "timeout_ms": DEADLINE_MS}
    return {"op": "connect", "client": "main", **fields}


class Scenario:
    """One run of a file."""

    def __init__(self, cluster: Cluster, drivers: list[Driver], token: str) -> None:
        self.cluster, self.drivers, self.token = cluster, drivers, token
        common = {"first": drivers[0].name, "drivers": str(len(drivers))}
        self.variables = {driver.name: {"me": driver.name, **common} for driver in drivers}
        self.started: asyncio.Task[list[None]] | None = None

    async def run(self, path: Path) -> None:
        """Executes all steps, up to the first that fails."""
        try:
            for number, line in lines_of(path.read_text("utf-8")):
                try:
                    await self._step(line)
                except Mismatch as mismatch:
                    raise Mismatch(f"{path.name}:{number}\n{mismatch}") from None
        finally:
            if self.started:
                self.cluster.cut()
                await asyncio.gather(self.started, return_exceptions=True)

    async def _step(self, line: str) -> None:
        if line.startswith("! "):
            # Drivers with equal variables share one execution.
            actions = {Template(line[2:]).substitute(variables): None for variables in self.variables.values()}
            await together(self._act(shlex.split(action)) for action in actions)
            return
        parsed = CALL.fullmatch(line)
        if not parsed:
            raise Mismatch("this line is neither a call nor an action")
        calls = together(self._calls(driver, parsed) for driver in self.drivers)
        if parsed[1] == "start":
            self.started = asyncio.create_task(calls)
        else:
            await calls

    async def _calls(self, driver: Driver, parsed: re.Match[str]) -> None:
        manner, op, fields, reasons, result = parsed.groups("")
        expected = json.dumps({"error": {"one_of": reasons.split("|")}}) if reasons else f'{{"ok": {result}}}'
        rounds: list[dict[str, str]] = [{}]
        if manner == "each":
            rounds = [{"other": other.name} for other in self.drivers]
        elif manner.startswith("repeat"):
            rounds = [{"i": str(number)} for number in range(1, int(manner.split()[1]) + 1)]
        variables = self.variables[driver.name]
        give_up = time.monotonic() + (WAIT_SECONDS if manner == "eventually" else 0)
        for more in rounds:
            request, pattern = (json.loads(Template(text).substitute(variables | more)) for text in (fields, expected))
            request = (connection(self.cluster, self.token) if op == "connect" else {"op": op}) | request
            while not matches(pattern, answer := await driver.call(request), variables):
                if time.monotonic() >= give_up:
                    raise driver.mismatch(request, pattern, answer)
                await asyncio.sleep(POLL_SECONDS)

    async def _act(self, words: list[str]) -> None:
        cluster = self.cluster
        match words:
            case ["trivet", *arguments]:
                await cluster.command(*arguments)
            case [name, "=", "trivet", *arguments]:
                output = (await cluster.command(*arguments)).strip()
                for variables in self.variables.values():
                    variables[name] = output
            case ["write", name, *lines]:
                (cluster.directory / name).write_text("\n".join(lines), "utf-8")
            case ["committed", table, key, value]:
                await self._wait_for_value(table, key, value)
            case ["split", table, key]:
                await cluster.split(table, key)
            case ["kill", "all"]:
                cluster.kill_all()
            case ["kill", "leader", table]:
                cluster.kill(await cluster.leader(table))
            case ["freeze", "leader", table]:
                cluster.freeze(await cluster.leader(table))
            case ["freeze", "all"]:
                for node in NODES:
                    cluster.freeze(node)
            case ["heal"]:
                await cluster.heal()
            case ["mute"]:
                cluster.mute()
            case ["cut"]:
                cluster.cut()
            case ["finish"] if self.started:
                started, self.started = self.started, None
                await started
            case _:
                raise Mismatch(f"there is no action `{shlex.join(words)}`")

    async def _wait_for_value(self, table: str, key: str, value: str) -> None:
        give_up = time.monotonic() + WAIT_SECONDS
        while (found := (await self.cluster.command("get", table, key)).strip()) != value:
            if time.monotonic() >= give_up:
                raise Mismatch(f"the key {key} has the value {found}, not {value}")
            await asyncio.sleep(POLL_SECONDS)
