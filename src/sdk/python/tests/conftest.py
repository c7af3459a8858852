"""All tests share one node. Those that use `connect` or `db` run with both clients."""

import itertools
import os
import socket
import subprocess
import time

import pytest
from blocking import Loop
from mock_node import MockNode
from proxy import Proxy

import trivet

NUMBERS = itertools.count()
TIMEOUT = 30


def eventually(condition):
    """Waits until a function returns something true, and returns that."""
    until = time.monotonic() + TIMEOUT
    while not (result := condition()):
        assert time.monotonic() < until, "the condition never held"
        time.sleep(0.01)
    return result


@pytest.fixture(scope="session")
def endpoint(trivet_session_endpoints):
    return trivet_session_endpoints


@pytest.fixture(scope="session")
def admin(endpoint):
    with trivet.connect(endpoint, timeout=TIMEOUT) as db:
        yield db


@pytest.fixture(scope="session")
def cli(endpoint):
    def run(*arguments, endpoint=endpoint):
        command = [os.environ["TRIVET_BINARY"], "--endpoints", endpoint, "--deadline", f"{TIMEOUT}s", *arguments]
        return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout

    return run


@pytest.fixture(scope="session")
def loop():
    return Loop()


@pytest.fixture(params=["sync", "asyncio"])
def connect(request, endpoint, loop):
    clients = []

    def connect(endpoints=endpoint, **options):
        options.setdefault("timeout", TIMEOUT)
        if request.param == "sync":
            clients.append(trivet.connect(endpoints, **options))
        else:
            clients.append(loop.wrap(trivet.aio.connect(endpoints, **options)))
        return clients[-1]

    yield connect
    for client in clients:
        client.close()


@pytest.fixture
def db(connect):
    return connect()


@pytest.fixture
def name():
    """A name that no other test uses."""
    return f"t{next(NUMBERS)}"


@pytest.fixture
def table(db, name):
    return db.create_table(name)


@pytest.fixture
def proxy(endpoint):
    proxy = Proxy(endpoint)
    yield proxy
    proxy.close()


@pytest.fixture
def unready():
    """A node that is cut off from its cluster."""
    node = MockNode()
    yield node
    node.close()


@pytest.fixture
def nowhere():
    """An endpoint that refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"
