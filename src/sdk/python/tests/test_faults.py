"""Faults of the network, and the caches. The suite in tests/clients adds faults of nodes."""

import asyncio
import json
import os
import socket
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import TIMEOUT, eventually

import trivet


@pytest.fixture
def remote(connect, proxy, table):
    """The table behind the proxy, with a near cache, and connected."""
    handle = connect(proxy.endpoint, near_cache_bytes=1 << 20).table(table.name)
    handle.get("connect")
    return handle


def test_a_write_whose_answer_is_lost_takes_effect_once(remote, proxy, table):
    with ThreadPoolExecutor() as pool:
        proxy.mode = "mute"
        write = pool.submit(remote.increment, "n")
        eventually(lambda: table.get("n"))
        proxy.cut("pass")
        assert write.result() == 1 == table.get("n").json


def test_only_a_write_that_was_sent_is_undetermined(remote, proxy, connect, nowhere):
    with pytest.raises(trivet.Unavailable, match=nowhere):
        connect(nowhere, timeout=0.2).table("t").put("k", 1)
    proxy.mode = "mute"
    with pytest.raises(trivet.Undetermined):
        remote.within(0.3).put("k", 1)


def test_a_write_is_undetermined_if_its_client_closes(connect, proxy, table):
    client = connect(proxy.endpoint)
    client.table(table.name).get("connect")
    with ThreadPoolExecutor() as pool:
        proxy.mode = "mute"
        write = pool.submit(client.table(table.name).increment, "n")
        eventually(lambda: table.get("n"))
        client.close()
        assert isinstance(write.exception(), trivet.Undetermined)


def test_calls_avoid_a_frozen_node(connect, proxy, endpoint, nowhere, table):
    handle = connect([proxy.endpoint, nowhere, endpoint]).table(table.name)
    eventually(lambda: handle.get("through the proxy", max_age=5) or b"through the proxy" in proxy.requests)
    proxy.mode = "freeze"
    for _ in range(20):
        handle.get("during the freeze", max_age=5)
    assert proxy.requests.count(b"during the freeze") <= 1


def test_a_watch_continues_after_an_outage(remote, proxy, table):
    with remote.watch() as watch:
        proxy.cut("refuse")
        table.put("k", 1)
        assert watch.next(timeout=0) is None
        proxy.cut("pass")
        assert watch.next().json == 1


def test_the_near_cache_answers_while_its_copy_is_young(remote, proxy, table):
    table.put("hot key", 1)
    with ThreadPoolExecutor(8) as pool:
        assert {row.json for row in pool.map(lambda _: remote.get("hot key", max_age=600), range(32))} == {1}
    assert remote.get("missing key", max_age=600) is None is remote.get("missing key", max_age=600)
    assert proxy.requests.count(b"hot key") < 8 and proxy.requests.count(b"missing key") == 1
    table.put("hot key", 2)
    assert remote.get("hot key", max_age=600).json == 1 and remote.get("hot key").json == 2
    eventually(lambda: remote.get("hot key", max_age=0.05).json == 2)
    remote.put("hot key", 3)
    assert remote.get("hot key", max_age=600).json == 3


def test_the_near_cache_forgets_a_table_that_its_client_has_emptied(connect, table):
    db = connect(near_cache_bytes=1 << 20)
    cached = db.table(table.name).at(max_age=600)
    table.put("k", 1)
    assert cached.get("k").json == 1
    db.truncate_table(table.name)
    assert cached.get("k") is None
    db.drop_table(table.name)
    with pytest.raises(trivet.NotFound):
        cached.get("k")


def test_the_read_ladder(remote, proxy, table):
    table.put("k", "stored")
    ladder = remote.or_older(600).or_value("default")
    fresh = ladder.get("k", max_age=60)
    assert not fresh.degraded and ladder.get("absent") is None and len(ladder.scan().all()) == 1
    proxy.cut("refuse")
    ladder = ladder.within(0.2)
    older, default = ladder.get("k"), ladder.get("other")
    assert (older.text, older.degraded, older.version) == ("stored", True, fresh.version)
    assert (default.text, default.degraded, default.version) == ("default", True, 0)
    for call in (lambda: ladder.get("k", as_of=fresh.version), lambda: remote.within(0.1).get("k")):
        with pytest.raises(trivet.Unavailable):
            call()
    proxy.cut("pass")
    eventually(lambda: not ladder.get("k").degraded)


def test_get_or_load_loads_once_for_all_clients(table, connect):
    loads, handles = [], [table, connect().table(table.name)] * 3
    with ThreadPoolExecutor(6) as pool:
        results = list(pool.map(lambda of: of.get_or_load("k", lambda: loads.append(1) or {"n": 1}, ttl=600), handles))
    assert len(loads) == 1 and [loaded.json for loaded in results] == [{"n": 1}] * 6
    assert [table.get_or_load("absent", lambda: None, ttl=60).source for _ in range(2)] == ["loader", "cache"]
    assert [table.get_or_load("x", lambda: None, ttl=60, absent_ttl=0).source for _ in range(2)] == ["loader"] * 2
    table.put("plain", 1)
    with pytest.raises(trivet.Invalid, match="not written by get_or_load"):
        table.get_or_load("plain", lambda: 1, ttl=60)


def test_get_or_load_survives_failures_and_respects_invalidation(table, connect, nowhere):
    options = {"ttl": 0.001, "stale_if_error": 600}
    table.get_or_load("k", lambda: "old", **options)
    eventually(lambda: table.get_or_load("k", lambda: 1 / 0, **options) == trivet.Loaded(b"old", "stale"))
    assert table.get_or_load("k", lambda: table.delete("k") and "outdated", ttl=600).text == "outdated"
    with pytest.raises(ZeroDivisionError):
        table.get_or_load("k", lambda: 1 / 0, **options)
    assert table.get("k") is None
    assert connect(nowhere, timeout=0.1).table("t").get_or_load("k", lambda: 1, ttl=1).source == "loader"


def test_a_load_outlives_its_cancelled_first_caller(endpoint, admin, name):
    admin.create_table(name)

    async def main():
        async with trivet.aio.connect(endpoint, timeout=TIMEOUT) as db:
            table, begun, go_on = db.table(name), asyncio.Event(), asyncio.Event()

            async def load():
                begun.set()
                await go_on.wait()
                return "first"

            first = asyncio.create_task(table.get_or_load("k", load, ttl=600))
            await begun.wait()
            second = asyncio.create_task(table.get_or_load("k", lambda: "second", ttl=600))
            first.cancel()
            go_on.set()
            assert (await second).text == "first"
            with pytest.raises(asyncio.TimeoutError):
                await table.get_or_load("slow", asyncio.Event().wait, ttl=600, load_timeout=0.05)

    asyncio.run(main())


def test_an_interrupted_loader_releases_its_claim(admin, name):
    table = admin.create_table(name)

    def interrupted():
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        table.get_or_load("k", interrupted, ttl=600)
    assert table.get("k") is None and table.get_or_load("k", threading.get_ident, ttl=600).json == threading.get_ident()


def test_more_tasks_than_the_window_all_get_their_own_answers(endpoint, admin, name):
    admin.create_table(name)

    async def main():
        async with trivet.aio.connect(endpoint, timeout=TIMEOUT) as db:
            tasks = [asyncio.create_task(db.table(name).increment(str(n), n)) for n in range(1_500)]
            await asyncio.sleep(0)
            for task in tasks[::2]:
                task.cancel()
            assert await asyncio.gather(*tasks[1::2]) == list(range(1, 1_500, 2))

    asyncio.run(main())


def test_the_http_port_as_endpoint_names_the_grpc_port(connect, cli, endpoint):
    wrong = connect(json.loads(cli("cluster", "status", "-o", "json"))["nodes"][0]["http_address"])
    with pytest.raises(trivet.Invalid, match=f"HTTP port .* gRPC port, {endpoint}"):
        wrong.table("t").get("k")


def test_the_http_port_of_a_secured_node_names_the_grpc_port(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as two:
        grpc, http = (f"127.0.0.1:{free.getsockname()[1]}" for free in (one, two))
    program = os.environ["TRIVET_BINARY"]

    def run(words):
        return subprocess.check_output([program, *words.split()], cwd=tmp_path, text=True)

    run("cert ca --out ca")
    run("cert node --ca ca --host 127.0.0.1 --out tls")
    serve = f"serve --id 1 --data data --listen {grpc} --http {http} --found 1={grpc} --tls tls"
    with subprocess.Popen([program, *serve.split()], cwd=tmp_path) as node:
        try:
            admin = f"--endpoints {grpc} --ca tls/ca.crt --cert tls --deadline {TIMEOUT}s"
            run(f"{admin} cluster status --wait {TIMEOUT}s")
            for token, named in ((run(f"{admin} token create app --role viewer"), grpc), (None, "7401 by default")):
                with (
                    trivet.connect(http, ca=tmp_path / "tls", token=token, timeout=TIMEOUT) as db,
                    pytest.raises(trivet.Invalid, match=f"gRPC port, {named}"),
                ):
                    db.table("t").get("k")
        finally:
            node.kill()


def test_the_fixture_gives_an_empty_cluster(trivet_db):
    trivet_db.create_table("only").put("k", 1)
    with trivet.connect() as db:
        assert {table.name for table in db.tables()} - {"system"} == {"only"}


def test_a_write_that_finds_no_connection_had_no_effect(remote, proxy):
    proxy.cut("refuse")
    # The client still trusts the node, and the read lets gRPC notice the end of the connection.
    cores = remote._cores
    (core,) = [core for _, core in getattr(cores, "_inner", cores)._cores.values()]
    core.nodes.suspect = lambda node: None
    with pytest.raises(trivet.Unavailable):
        remote.within(0.5).get("k")
    with pytest.raises(trivet.Unavailable):
        remote.within(0.5).put("k", 1)


def test_get_many_has_the_fallbacks_of_get(remote, proxy, table):
    table.put("k", "stored")
    remote.get_many(["k", "absent"], max_age=600)
    proxy.cut("refuse")
    quick = remote.within(0.2)
    assert [row and row.degraded for row in quick.get_many(["k", "absent"], max_age=600)] == [False, None]
    rows = quick.or_older(600).or_value("default").get_many(["k", "absent", "other"])
    assert [row and (row.text, row.degraded) for row in rows] == [("stored", True), None, ("default", True)]
    with pytest.raises(trivet.Unavailable):
        quick.or_older(600).get_many(["k", "other"])


def test_get_many_degrades_only_the_keys_of_a_failed_shard(admin, endpoint, name):
    admin.create_table(name, "range", split_points=["m"]).put("a", "stored")
    with trivet.connect(endpoint, timeout=TIMEOUT) as db:
        db.table(name).get("a")
        core = db._cores.current()

        def call(method, request, *rest, healthy=core.call, **options):
            if b"z" in request.keys:
                raise trivet.Unavailable("the shard is down", "NO_QUORUM")
            return healthy(method, request, *rest, **options)

        core.call = call
        assert [row.text for row in db.table(name).or_value("default").get_many(["z", "a"])] == ["default", "stored"]


def test_only_get_or_load_keeps_expiring_rows_in_the_near_cache(remote, proxy, table):
    table.get_or_load("loaded key", lambda: 1, ttl=600)
    cached = remote.at(max_age=600)
    assert cached.get_or_load("loaded key", lambda: 2, ttl=600).json == 1
    table.delete("loaded key")
    assert cached.get_or_load("loaded key", lambda: 2, ttl=600).json == 1 and cached.get("loaded key") is None


@pytest.mark.parametrize("size", [1_100_000, 20 << 20, 65 << 20])
def test_get_or_load_returns_a_value_that_is_too_large(table, caplog, size):
    assert len(table.get_or_load("k", lambda: bytes(size), ttl=60).value) == size
    assert "too large" in caplog.text and table.get("k") is None


def test_a_creation_with_exist_ok_survives_a_lost_answer(connect, proxy, admin, name):
    db = connect(proxy.endpoint)
    db.tables()
    with ThreadPoolExecutor() as pool:
        proxy.mode = "mute"
        created = pool.submit(db.create_table, name, exist_ok=True)
        eventually(lambda: name in [table.name for table in admin.tables()])
        proxy.cut("pass")
        assert created.result().name == name


def test_only_a_task_that_a_loader_has_started_may_wait_for_it(endpoint, name):
    async def main():
        async with trivet.aio.connect(endpoint, timeout=TIMEOUT) as db:
            table, started = await db.create_table(name), []

            def load(key, other):
                return table.get_or_load(key, lambda: load(other, key), ttl=60)

            async def prefetch():
                started.append(asyncio.create_task(load("k", "k")))
                with pytest.raises(RuntimeError, match="its own key"):
                    await load("other", "k")
                return "loaded"

            assert (await table.get_or_load("k", prefetch, ttl=60)).text == (await started[0]).text == "loaded"

    asyncio.run(main())


def test_a_loader_fails_if_it_needs_itself_or_is_cancelled(admin, name):
    table = admin.create_table(name)

    def load(key, other):
        return table.get_or_load(key, lambda: load(other, key), ttl=60)

    def cancelled():
        raise asyncio.CancelledError

    with pytest.raises(RuntimeError, match="its own key"):
        load("a", "b")
    with pytest.raises(RuntimeError, match="was cancelled"):
        table.get_or_load("a", loader=cancelled, ttl=60)
    assert table.count() == 0
