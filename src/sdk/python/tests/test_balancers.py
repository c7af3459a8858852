"""One address is enough: clients behind a load balancer or a forwarded port."""

import os
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest
from conftest import TIMEOUT, eventually
from proxy import Proxy

import trivet


@pytest.fixture
def balanced(connect, proxy, unready):
    """A client whose balancer sends connections to the cut-off node."""
    proxy.target = unready.endpoint
    return connect(proxy.endpoint)


@pytest.mark.parametrize("reason", ["NO_QUORUM", "NOT_READY", None])
def test_calls_leave_an_unready_node(balanced, proxy, unready, endpoint, table, reason):
    remote, unready.reason = balanced.table(table.name), reason
    assert remote.get("k", max_age=float("inf")).text == "old"
    proxy.target = endpoint
    remote.put("k", "new")
    assert table.get("k").text == "new"


def test_calls_leave_a_starting_node(balanced, proxy, unready, endpoint, table):
    unready.reason, unready.is_starting = "NOT_READY", True
    with ThreadPoolExecutor() as pool:
        read = pool.submit(balanced.table(table.name).get, "k")
        eventually(lambda: "Topology" in unready.calls)
        proxy.target = endpoint
        assert read.result() is None


def test_calls_go_to_another_node_after_goaway(balanced, proxy, unready, endpoint, table):
    remote = balanced.table(table.name)
    remote.get("k", max_age=float("inf"))
    proxy.target = endpoint
    unready.server.stop(TIMEOUT)
    remote.put("k", "new")
    assert table.name in [listed.name for listed in balanced.tables()]


def test_a_call_in_progress_ends_on_the_old_connection(connect, proxy, unready, endpoint, table, monkeypatch):
    # The attempt must not time out while the node holds it.
    monkeypatch.setitem(vars(trivet._core.methods.GET), "attempt", TIMEOUT)
    proxy.target = unready.endpoint
    client = connect(proxy.endpoint)
    with ThreadPoolExecutor() as pool:
        held = pool.submit(client.table(table.name).get, "held")
        eventually(lambda: "held" in unready.calls)
        proxy.target = endpoint
        try:
            client.create_table(f"{table.name}_other")
        finally:
            unready.release.set()
        assert held.result().text == "old"


def test_a_client_keeps_its_connection_while_no_node_is_ready(balanced, proxy, unready):
    remote = balanced.table("t")
    remote.get("k", max_age=float("inf"))
    proxy.refuses_new = True
    with pytest.raises(trivet.Unavailable):
        remote.within(1.5).get("k")
    eventually(lambda: proxy.connections > 1)
    assert remote.get("k", max_age=float("inf")).text == "old"


def test_many_refusals_open_few_connections(balanced, proxy, unready):
    with ThreadPoolExecutor(8) as pool:
        reads = [pool.submit(balanced.table("t").within(2).get, "k") for _ in range(8)]
        assert all(isinstance(read.exception(), trivet.Unavailable) for read in reads)
    assert 1 < proxy.connections <= 5 < unready.calls.count("k")


def test_a_watch_leaves_an_unready_node(balanced, proxy, unready, endpoint, table):
    with table.watch() as start:
        cursor = start.cursor
    with balanced.table(table.name).watch(cursor=cursor) as watch:
        assert watch.next(timeout=0) is None
        proxy.target = endpoint
        table.put("k", 1)
        assert watch.next(timeout=TIMEOUT).json == 1


def test_a_worker_leaves_an_unready_node(balanced, proxy, unready, endpoint, admin, name):
    stop, handled = threading.Event(), []
    admin.queue(name).put("job")
    with ThreadPoolExecutor() as pool:
        pool.submit(balanced.queue(name).work, handled.append, stop=stop)
        try:
            eventually(lambda: "Receive" in unready.calls)
            proxy.target = endpoint
            eventually(lambda: handled)
        finally:
            stop.set()


def test_switches_leave_an_unready_node(balanced, proxy, unready, endpoint, cli, name, tmp_path):
    (tmp_path / "rules.toml").write_text(f"{name} = {{ on = false }}")
    cli("rule", "apply", str(tmp_path / "rules.toml"))
    assert balanced.is_on(name)
    eventually(lambda: "Pipeline" in unready.calls)
    proxy.target = endpoint
    eventually(lambda: not balanced.is_on(name))


def test_a_name_is_resolved_again_after_a_failure(connect, proxy, endpoint, table, monkeypatch):
    # Like a channel that keeps its first address for long.
    addresses, open_channel = [proxy.endpoint], grpc.insecure_channel
    monkeypatch.setattr(grpc, "insecure_channel", lambda _, options: open_channel(addresses[-1], options))
    remote = connect("localhost:1").table(table.name)
    remote.put("k", 1)
    addresses.append(endpoint)
    proxy.cut("refuse")
    assert remote.get("k").json == 1


@pytest.mark.parametrize("is_starting", [False, True])
def test_the_final_error_names_the_answer_of_an_unready_node(balanced, proxy, unready, is_starting):
    unready.reason, unready.is_starting = "NOT_READY", is_starting
    with ThreadPoolExecutor() as pool:
        read = pool.submit(balanced.table("t").within(3).get, "k")
        eventually(lambda: unready.calls.count("Topology" if is_starting else "k") > 1)
        proxy.cut("refuse")
        error = read.exception()
    assert isinstance(error, trivet.Unavailable)
    assert "no node is reachable" in error.message and "NOT_READY: the mock is cut off" in error.message


@pytest.mark.parametrize("advertised", ["a name without an address", "another cluster"])
def test_a_forwarded_port_is_enough(connect, endpoint, admin, name, tmp_path, advertised):
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as two:
        own, http = (f"127.0.0.1:{free.getsockname()[1]}" for free in (one, two))
    address = endpoint if advertised == "another cluster" else "node.invalid:7401"
    serve = f"serve --id 1 --data data --listen {own} --http {http} --advertise {address} --found 1={address}"
    port = Proxy(own)
    with subprocess.Popen([os.environ["TRIVET_BINARY"], *serve.split()], cwd=tmp_path) as node:
        try:
            connect(own).tables()
            db = connect(port.endpoint)
            table = db.create_table(name)
            with table.watch() as watch:
                table.put("k", 1)
                assert watch.next().json == table.get("k").json == len(table.scan().all()) == 1
            db.queue(name).put("job")
            assert len(db.queue(name).take()) == 1
            assert name not in [listed.name for listed in admin.tables()]
        finally:
            port.close()
            node.kill()
