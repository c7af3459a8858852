"""Shared by the scripts that run links: runners, waiting, and reads with their source age."""

import dataclasses
import http.client
import json
import pathlib
import resource
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any, TypeVar

T = TypeVar("T")

WAIT_SECONDS_MAX = 60


def wait_until(goal: str, attempt: Callable[[], T | None]) -> T:
    """Returns the first result that is true."""
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not (result := attempt()):
        if time.monotonic() > deadline:
            sys.exit(f"waited {WAIT_SECONDS_MAX} s for {goal}")
        time.sleep(0.05)
    return result


def start_runner(cluster: Any, directory: pathlib.Path, name: str) -> Any:
    """Starts a runner with DIRECTORY/connections.toml, and returns its process once it can take links."""
    runner = cluster.begin("link", "run", "--connections", f"{directory}/connections.toml", "--name", name)
    resource.prlimit(runner.pid, resource.RLIMIT_CORE, (0, 0))
    offer = [cluster.binary, "get", "trivet.links", f"{{runners}}/{name}"]
    wait_until("the offer of the runner",
               lambda: subprocess.run(offer, env=cluster.environment, capture_output=True, check=False).returncode == 0)
    return runner


@dataclasses.dataclass(frozen=True)
class Reply:
    status: int
    body: Any
    source_age_ms: float | None


def read(port: int, table: str, query: str) -> Reply:
    """Reads a document or a page from the HTTP port of a local node."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=WAIT_SECONDS_MAX)
    try:
        connection.request("GET", f"/v1/tables/{table}/rows?{query}")
        response = connection.getresponse()
        micros = response.getheader("trivet-source-age-us")
        return Reply(response.status, json.load(response), None if micros is None else int(micros) / 1e3)
    finally:
        connection.close()
