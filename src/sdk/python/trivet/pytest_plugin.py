"""Fixtures for pytest, which finds them by itself. They start `$TRIVET_BINARY`, or else `trivet` from the path."""

import contextlib
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator

import pytest

import trivet

STOP_TIMEOUT = 30
# Prints the endpoint, and ends with its input. So the node also ends if the tests are killed.
_COMMAND = "import os, sys; print(os.environ['TRIVET_ENDPOINTS'], flush=True); sys.stdin.read()"


@contextlib.contextmanager
def dev_cluster() -> Iterator[str]:
    """Runs an empty cluster of one node during a `with` block, and gives its endpoint."""
    program = shutil.which(os.environ.get("TRIVET_BINARY") or "trivet")
    if program is None:
        raise FileNotFoundError("the program trivet is missing: add it to PATH, or set TRIVET_BINARY to its path")
    command = [program, "dev", "--", sys.executable, "-c", _COMMAND]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as node:
        try:
            endpoint = node.stdout.readline().strip() if node.stdout else ""
            if not endpoint:
                raise RuntimeError(f"`{program} dev` has ended with exit code {node.wait()}: see its standard error")
            yield endpoint
        finally:
            node.terminate()
            try:
                node.wait(STOP_TIMEOUT)
            except subprocess.TimeoutExpired:
                node.kill()


@pytest.fixture(scope="session")
def trivet_session_endpoints() -> Iterator[str]:
    """The endpoint of a cluster that all tests of the session share."""
    with dev_cluster() as endpoint:
        yield endpoint


@pytest.fixture
def trivet_endpoints(monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    """The endpoint of an empty cluster for this test. `connect()` without endpoints finds it."""
    with dev_cluster() as endpoint:
        monkeypatch.setenv("TRIVET_ENDPOINTS", endpoint)
        for name in ("TRIVET_CA", "TRIVET_CERT", "TRIVET_TOKEN"):
            monkeypatch.delenv(name, raising=False)
        yield endpoint


@pytest.fixture
def trivet_db(trivet_endpoints: str) -> Iterator[trivet.Client]:
    """A client of an empty cluster for this test."""
    with trivet.connect(trivet_endpoints) as db:
        yield db
