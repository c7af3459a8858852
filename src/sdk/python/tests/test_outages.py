"""Fallbacks during an outage, and caches that cannot store their values."""

import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import TIMEOUT, eventually

import trivet


def at_once(call):
    """The result of a call whose timeout is so long that it must not wait for the cluster."""
    pool = ThreadPoolExecutor()
    try:
        return pool.submit(call).result(TIMEOUT / 2)
    finally:
        pool.shutdown(wait=False)


@pytest.fixture
def rule(cli, name, tmp_path):
    """Applies a rule to the table of the test."""

    def apply(effect, lists=""):
        path = tmp_path / "rules.toml"
        path.write_text(f'{name} = {{ match = {{ table = "{name}_*"{lists} }}, {effect} }}')
        cli("rule", "apply", str(path))

    return apply


def is_refused(table):
    try:
        table.put("small", 1)
    except trivet.Denied:
        return True
    return False


def test_only_the_first_fallback_waits_when_no_node_answers(connect, proxy, table):
    db = connect(proxy.endpoint, near_cache_bytes=1 << 20, timeout=4 * TIMEOUT)
    remote = db.table(table.name)
    table.put("k", "stored")
    remote.get("k", max_age=600)
    proxy.cut("refuse")
    assert remote.within(0.5).or_older().get("k").degraded

    assert at_once(lambda: remote.or_older().get("k")).text == "stored"
    assert at_once(lambda: remote.or_older().get_many(["k"]))[0].degraded
    assert at_once(lambda: db.table("other").or_value("default").get("k")).text == "default"
    assert at_once(lambda: db.table("cache").get_or_load("k", lambda: 1, ttl=60)).source == "loader"
    with pytest.raises(trivet.Unavailable, match="no node is reachable"):
        remote.within(0.2).get("k")

    # No caller makes an attempt, so a probe must find the node.
    proxy.requests.clear()
    proxy.cut("pass")
    eventually(lambda: table.name.encode() in proxy.requests)
    eventually(lambda: not remote.or_older().get("k").degraded)


@pytest.mark.parametrize("reason", ["NO_QUORUM", "SHARD_NOT_HERE"])
def test_no_caller_probes_a_shard_without_a_quorum(connect, unready, reason):
    unready.reason = reason
    remote = connect(unready.endpoint, timeout=4 * TIMEOUT).table("t").or_value("default")
    remote.get("connect", max_age=float("inf"))
    assert remote.within(0.5).get("first").degraded
    eventually(lambda: at_once(lambda: remote.get("later")).degraded and "later" in unready.calls)


def test_a_late_older_answer_starts_a_probe(connect, unready):
    remote = connect(unready.endpoint, timeout=4 * TIMEOUT).table("t")
    remote.get("connect", max_age=float("inf"))
    assert remote.or_older().get("k").degraded
    eventually(lambda: unready.calls.count("k") > 1)


def test_a_miss_does_not_wait_for_a_claim_in_an_outage(connect, proxy, table):
    cache = connect(proxy.endpoint, near_cache_bytes=1 << 20, timeout=4 * TIMEOUT).table(table.name).at(max_age=600)
    assert cache.get("k") is None
    proxy.cut("refuse")
    assert cache.within(0.5).get_or_load("k", lambda: 1, ttl=60).json == 1
    assert at_once(lambda: cache.get_or_load("k", lambda: 2, ttl=60)).json == 2


def test_probes_end_with_their_client(nowhere):
    before = set(threading.enumerate())
    with trivet.connect(nowhere, timeout=0.2) as db:
        assert db.table("t").or_value(0).get("k").degraded
        assert set(threading.enumerate()) - before
    eventually(lambda: not set(threading.enumerate()) - before)


@pytest.mark.parametrize(
    "program",
    [
        "print(trivet.connect(sys.argv[1], timeout=0.2).table('t').or_value(0).get('k').degraded)",
        (
            "async def main():\n"
            "    async with trivet.aio.connect(sys.argv[1], timeout=0.2) as db:\n"
            "        await db.table('t').or_value(0).get('k')\n"
            "    await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()}, return_exceptions=True)\n"
            "    print(True)\n"
            "asyncio.run(main())"
        ),
    ],
    ids=["sync", "asyncio"],
)
def test_probes_let_the_program_end(nowhere, program):
    command = [sys.executable, "-c", f"import asyncio, sys, trivet\n{program}", nowhere]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=True)
    assert (ended.stdout, ended.stderr) == ("True\n", "")


def test_a_miss_above_a_quota_returns_the_loaded_value(db, name, rule, caplog):
    cache = db.create_table(f"{name}_cache")
    cache.put("large", bytes(20_000))

    def exceed_the_quota():
        rule('quota = "10KiB"')
        eventually(lambda: is_refused(cache))
        return 1

    # The quota refuses the first value after its claim, and then the claim itself.
    assert cache.get_or_load("k", exceed_the_quota, ttl=60, load_timeout=2 * TIMEOUT).json == 1
    assert cache.get("k") is None
    assert cache.get_or_load("k", lambda: 2, ttl=60) == trivet.Loaded(b"2", "loader")
    assert caplog.text.count("over the quota") == 1


def test_a_miss_fails_if_another_rule_refuses_it(db, name, rule):
    cache = db.create_table(f"{name}_cache")
    rule("refuse = true", ', verb = "write"')
    eventually(lambda: is_refused(cache))
    with pytest.raises(trivet.Denied):
        cache.get_or_load("k", lambda: 1, ttl=60)


def test_a_miss_on_a_full_disk_returns_the_loaded_value(connect, unready, monkeypatch):
    unready.reason = "DISK_FULL"
    monkeypatch.setattr(unready, "_get", lambda _: trivet._proto.kv.GetResponse(header=trivet._proto.kv.Header()))
    cache = connect(unready.endpoint, timeout=0.5).table("t")
    eventually(lambda: cache.get_or_load("k", lambda: 1, ttl=60).json == 1 and "Batch" in unready.calls)
