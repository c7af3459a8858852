"""Fixtures for pytest, which finds them by itself. They start `$TRIVET_BINARY`, or else `trivet` from the path."""

import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from subprocess import PIPE

import pytest

import trivet
from trivet._lazy_orders import set_up_on_demand

# Prints the endpoint, and ends with its input. So the node also ends if the tests are killed.
_COMMAND = "import os, sys; print(os.environ['TRIVET_ENDPOINTS'], flush=True); sys.stdin.read()"


@contextlib.contextmanager
def dev_cluster() -> Iterator[str]:
    """Runs an empty cluster of one node during a `with` block, and gives its endpoint."""
    program = shutil.which(os.environ.get("TRIVET_BINARY") or "trivet")
    if program is None:
        raise FileNotFoundError("the program trivet is missing: add it to PATH, or set TRIVET_BINARY to its path")
    command = [program, "dev", "--", sys.executable, "-c", _COMMAND]
    with (
        tempfile.TemporaryDirectory(prefix="trivet-") as data,
        subprocess.Popen(command, env={**os.environ, "TMPDIR": data}, stdin=PIPE, stdout=PIPE, text=True) as node,
    ):
        try:
            endpoint = node.stdout.readline().strip() if node.stdout else ""
            if not endpoint:
                raise RuntimeError(f"`{program} dev` has ended with exit code {node.wait()}: see its standard error")
            yield endpoint
        finally:
            # An orderly stop would wait for seconds if the tests have left a client open.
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
    """A client of an empty cluster for this test. It sets up orders and checkouts when it first needs them."""
    with trivet.connect(trivet_endpoints) as db:
        set_up_on_demand(db)
        yield db
