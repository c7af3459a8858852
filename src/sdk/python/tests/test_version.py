"""The library states its version, and reports the refusal of a node at once."""

import importlib.metadata
import re
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
import pytest
from conftest import TIMEOUT

import trivet

REFUSAL = "this client is too old: upgrade its library"


class RefusingNode(grpc.GenericRpcHandler):
    """Refuses each call and stream before it reads a message."""

    def __init__(self):
        self.versions = []
        """The method and the stated version of each call."""
        self.server = grpc.server(ThreadPoolExecutor(4), [self])
        self.endpoint = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def service(self, details):
        stated = dict(details.invocation_metadata).get("trivet-version")
        self.versions.append((details.method.rsplit("/", 1)[1], stated))
        return grpc.stream_stream_rpc_method_handler(self._refuse)

    def _refuse(self, _requests, context):
        context.set_trailing_metadata([("trivet-reason", "INVALID_REQUEST")])
        context.abort(grpc.StatusCode.INVALID_ARGUMENT, REFUSAL)


@pytest.fixture
def refusing():
    node = RefusingNode()
    yield node
    node.server.stop(0).wait()


def test_the_library_has_the_version_of_the_workspace():
    manifest = (Path(__file__).parents[4] / "Cargo.toml").read_text()
    (version,) = re.findall(r'^version = "(.*)"', manifest, re.MULTILINE)
    assert trivet.__version__ == importlib.metadata.version("trivet") == version


@pytest.mark.parametrize("has_dead_node", [False, True])
def test_each_call_states_the_version_and_reports_its_refusal_at_once(connect, refusing, nowhere, has_dead_node):
    db = connect([nowhere, refusing.endpoint] if has_dead_node else refusing.endpoint)
    table, begun = db.table("t"), time.monotonic()
    for call in [
        lambda: table.get("k"),
        lambda: table.or_older().or_value(0).get("k"),
        lambda: table.put("k", 1),
        lambda: table.get_or_load("k", lambda: 1, ttl=60),
        lambda: table.watch().next(),
        lambda: db.orders.create(key="k", user="ana", amount=1),
        lambda: db.queue("q").work(print),
        lambda: db.is_on("sale"),
    ]:
        with pytest.raises(trivet.Invalid) as raised:
            call()
        assert (raised.value.reason, raised.value.message) == ("INVALID_REQUEST", REFUSAL)

    assert time.monotonic() - begun < TIMEOUT / 2
    assert {version for _, version in refusing.versions} == {trivet.__version__}
    methods = {method for method, _ in refusing.versions}
    assert {"Topology", "CreateOrder", "Receive"} <= methods and {"Get", "Pipeline"} & methods
