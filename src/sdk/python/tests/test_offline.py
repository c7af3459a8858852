"""Checks of input, and the decisions that need no cluster."""

import json
import marshal
import math
import random
import re
from datetime import datetime
from pathlib import Path

import pytest
from grpc import StatusCode

import trivet
from trivet._core import decode, documents, failures, spellings
from trivet._core.near import ENTRY_BYTES, NearCache
from trivet._core.retry import RETRY_BURST, Attempts, Budget
from trivet._core.routing import ShardMap
from trivet._core.switches import Switches
from trivet._proto import kv, queue

BAD_CALLS = """
TypeError  db.table(1)
ValueError db.table("")
TypeError  table.get(42)
ValueError table.get("")
ValueError table.get("\\ud800")
ValueError table.get("k", max_age=math.nan)
ValueError table.get("k", max_age=1, as_of=1)
ValueError table.get("k", as_of=datetime(2026, 1, 1))
TypeError  table.get_many("keys")
TypeError  table.put("k", None)
ValueError table.put("k", bytes(65 << 20))
TypeError  table.put("k", {1, 2})
ValueError table.put("k", {"price": math.nan})
ValueError table.put("k", 1, ttl=0)
ValueError table.put("k", 1, ttl=-math.inf)
TypeError  table.put("k", 1, where=None)
TypeError  table.increment("k", if_version=None)
TypeError  table.get_unless("k", None)
ValueError table.history("k", cursor="abcd")
TypeError  db.transact(run=lambda tx: (yield))
TypeError  db.queue("q").work(handler=lambda job: (yield))
TypeError  db.queue("q").put_many([NewJob("a"), "b"])
ValueError db.queue("q").put_many([NewJob("a"), NewJob("a")])
ValueError db.queue("q").put_many([NewJob("a"), NewJob("b", bytes(1 << 20))])
TypeError  table.put("k", 1, ttl="1h")
TypeError  table.put("k", 1, if_version="1")
ValueError table.put("k", 1, if_version=1, if_absent=True)
TypeError  table.put("k", 1, if_value=None)
TypeError  table.put("k", 1, if_absent=None)
TypeError  table.delete("k", if_version=None)
TypeError  table.delete("k", if_value=None)
TypeError  table.patch("k", set={"n": 1}, if_version=None)
TypeError  table.batch().require("k", version=None, present=True)
TypeError  db.batch().require("t", "k", value=None, present=True)
TypeError  db.orders.transition("o", "paid", who="w", if_version=None)
TypeError  table.scan(tag=None)
TypeError  table.scan(prefix=None)
TypeError  table.count(tag=None)
TypeError  table.watch(prefix=None)
ValueError table.put("k", [{1: 1, "1": 2}])
TypeError  table.increment("k", 1.5)
TypeError  table.increment("k", True)
ValueError table.increment("k", 2**63)
ValueError table.increment("k", at_least=1, at_most=0)
ValueError table.patch("k")
TypeError  table.patch("k", add={"n": "1"})
TypeError  table.patch("k", remove="field")
TypeError  table.patch("k", set={"n": 1}, where=("n", "==", 1))
ValueError table.patch("k", set={"n": 1}, where=[("n", "=", 1)])
TypeError  table.update("k", {})
ValueError table.scan(tag="a", prefix="b")
ValueError table.scan(limit=-1)
ValueError table.scan(cursor="no cursor")
TypeError  table.scan(filter="total > 100")
ValueError table.lookup(filter=[("total", "~", 100)])
TypeError  table.lookup(None)
ValueError table.watch(cursor="")
ValueError table.watch(cursor="abcd", after=1)
ValueError table.watch(only="puts")
ValueError table.batch().require("k")
ValueError table.get_or_load("k", int, ttl=0)
ValueError table.get_or_load("k", int, ttl=1, spread=2)
ValueError table.within(0)
ValueError table.with_class("high")
TypeError  table.on_behalf_of(42)
ValueError table.traced("x")
TypeError  db.orders.create(key="k", user="u", amount=0.1)
ValueError db.orders.create(key="k", user="u", amount="1.005")
ValueError db.orders.create(key="k", user="u", amount="NaN")
ValueError db.orders.checkout(key="k", user="u", amount=1, items={"tea": 0})
ValueError db.orders.transition("o", "payed", who="w")
TypeError  db.orders.update("o", who="w", to="paid", if_revision=None)
ValueError db.orders.update("o", who="w", jobs={"mails/": ""})
ValueError db.orders.update("o", who="w", job_delays={"mails": 1})
ValueError db.orders.create(key="k", user="u", amount=1, currency="")
ValueError db.orders.set_up(shards=0)
TypeError  db.orders.page(user=None)
TypeError  db.orders.all(status=None)
TypeError  db.orders.count(step=None)
TypeError  db.orders.export(filter=("amount", ">", 1))
TypeError  db.orders.count(live_only="no")
ValueError db.orders.stats("u", live_only=True, with_archived=True)
ValueError db.orders.page(status="payed")
ValueError db.orders.page(limit=501)
ValueError db.orders.page(token="no token")
ValueError db.orders.at(as_of=1).count()
ValueError db.orders.max_source_age(1).export()
TypeError  db.orders.erase("u", dry_run=None)
ValueError table.count("ana", prefix="a")
ValueError db.queue("q").put("k", delay=-1)
ValueError db.queue("q").work(print, concurrency=0)
TypeError  db.queue("q").ack("key")
ValueError db.queue("q").put("k", priority=10)
ValueError db.queue("q").reschedule("k")
ValueError db.queue("q").counts(limit=0)
ValueError db.check("login", cost=0)
ValueError db.leases.acquire("l", ttl=0)
ValueError db.create_table("t", "tree")
"""


def test_bad_arguments_fail_before_a_connection_is_made(connect, proxy):
    db = connect(proxy.endpoint, timeout=0.1)
    names = {"db": db, "table": db.table("t"), "math": math, "NewJob": trivet.NewJob, "datetime": datetime}
    for line in BAD_CALLS.strip().splitlines():
        kind, call = line.split(maxsplit=1)
        with pytest.raises(eval(kind)):
            print(call, eval(call, names))
    assert proxy.requests == b""
    db.close()
    with pytest.raises(RuntimeError, match="closed"):
        db.table("t").get("k")


def test_bad_options_fail_at_once(monkeypatch):
    monkeypatch.delenv("TRIVET_ENDPOINTS", raising=False)
    for endpoints in (None, "", [], "localhost", "localhost:0", "localhost:70000", "http://localhost:1", "::1:1"):
        with pytest.raises(ValueError, match="endpoint|ENDPOINTS"):
            trivet.connect(endpoints)
    for options in ({"token": "secret"}, {"ca": __file__}, {"timeout": math.nan}, {"near_cache_bytes": -1}):
        with pytest.raises(ValueError) as raised:
            trivet.connect("[::1]:1, localhost:1", **options)
        assert "secret" not in str(raised.value)
    with pytest.raises(ValueError, match="server_name needs TLS"):
        trivet.connect("localhost:1", server_name="db.example")


def test_the_synchronous_client_refuses_coroutines(admin):
    async def run(tx):
        tx.put("t", "k", 1)

    with pytest.raises(TypeError, match="trivet.aio"):
        admin.transact(run)


def test_a_synchronous_worker_with_a_coroutine_spares_the_jobs(admin, name):
    async def handle(job):
        pass

    jobs = admin.queue(name)
    jobs.put("k")
    with pytest.raises(TypeError, match="trivet.aio"):
        jobs.work(handle, until_empty=True)
    assert jobs.get("k").attempts == 0
    with pytest.raises(TypeError, match="trivet.aio"):
        jobs.work(lambda job: handle(job), until_empty=True)
    assert jobs.get("k").attempts == 1


def test_each_reason_has_its_documented_kind():
    page = (Path(__file__).parents[4] / "docs/reference/errors.md").read_text()
    rows = re.findall(r"^\| `([A-Z_]+)` \| ([a-z ]+) \|", page, re.MULTILINE)
    assert len(rows) > 40 and [(reason, failures.error_of(reason, "").kind) for reason, _ in rows] == rows


def test_statuses_with_details_and_unknown_values_are_understood():
    def field(number, content):
        return bytes([number << 3 | 2, len(content)]) + content

    def status(reason, detail):
        trailers = [("trivet-reason", reason), ("grpc-status-details-bin", field(3, detail))]
        return failures.of_status(StatusCode.RESOURCE_EXHAUSTED, "", trailers)

    two_seconds = field(1, b"type.googleapis.com/google.rpc.RetryInfo") + field(2, field(1, b"\x08\x02"))
    new = status("FROM_THE_FUTURE", two_seconds)
    assert (new.reason, new.kind, new.retry_after) == ("FROM_THE_FUTURE", "back off", 2)
    assert decode.job(queue.Job(state=99)).state == "unknown"
    seeded = random.Random(1)
    for _ in range(500):
        assert status("OVERLOADED", seeded.randbytes(seeded.randrange(8))).retry_after is None


def test_a_write_that_may_have_taken_effect_never_ends_with_a_definite_error():
    seeded, undetermined = random.Random(1), "RESULT_UNDETERMINED"
    reasons = [
        undetermined,
        "NOT_READY",
        "NO_QUORUM",
        "OVERLOADED",
        "UNKNOWN_TABLE",
        "REQUEST_EXPIRED",
        "NOT_AN_INTEGER",
    ]
    for _ in range(2_000):
        effect, now, sent = seeded.choice(["none", "repeatable", "once"]), 0.0, []
        attempts = Attempts(effect, 3, now, 1.0)
        with pytest.raises(trivet.Error) as raised:
            while True:
                sent.append(seeded.choice(reasons))
                now += attempts.judge(failures.error_of(sent[-1], ""), now) + 0.1
                assert now < 1.0 and not (effect == "once" and undetermined in sent)
        is_open = effect != "none" and undetermined in sent and sent[-1] != "NOT_AN_INTEGER"
        assert isinstance(raised.value, trivet.Undetermined) == is_open, (effect, sent)


def test_a_switch_returns_to_its_earlier_state_without_the_cluster():
    def states(**rule):
        switches, rules = Switches(), kv.RuleSet()
        rules.rules.add(name="new-cart", definition=json.dumps({"until_ms": 10, **rule}))
        switches.learn(rules)
        return [switches.state("new-cart", "user-1", now_ms) for now_ms in (9, 10, 20)]

    assert states() == [True, None, None]
    assert states(afterwards={"on": False}) == [True, False, False]
    assert states(afterwards={"on": True, "share_per_mille": 100}) == [True, False, False]
    assert states(afterwards={"on": True, "off_until_ms": 20}) == [True, False, True]


def test_plain_numbers_keep_their_digits_in_bounded_memory():
    stored = '{"a":12.50,"b":[12.5,0.00000000]}'
    plain, exact = documents.parse(stored), documents.parse_decimals(stored.encode())
    for _ in range(10 * spellings.SWEEP_AFTER):
        assert documents.to_json(documents.parse("[1.10]")) == "[1.10]"
    assert documents.to_json({**plain}) == documents.to_json(exact) == stored
    assert marshal.loads(marshal.dumps(plain)) == plain and len(spellings.KNOWN) < 2 * spellings.SWEEP_AFTER


def test_the_budget_allows_a_retry_for_ten_calls():
    budget = Budget(0, now=0)
    assert sum(budget.spend(0) for _ in range(1_000)) == RETRY_BURST
    for _ in range(105):
        budget.earn()
    assert sum(budget.spend(0) for _ in range(1_000)) == 10


def test_the_source_age_of_a_copy_grows_until_a_fresher_answer_replaces_it():
    def store(now, **header):
        near.store(key, kv.GetResponse(header=kv.Header(**header), found=kv.Versioned(version=1)), now, now)

    near, key = NearCache(1 << 20), ("t", b"k")
    store(9, age_us=0)
    assert near.find(key, 60, 9) and not near.find(key, 60, 9, 60)
    store(10, age_us=0, source_age_us=1_000_000)
    assert near.find(key, 60, 12, 3).aged(12).source_age == 3 and not near.find(key, 60, 12.1, 3)
    store(13, age_us=3_100_000, source_age_us=1_000_000)
    assert near.find(key, 60, 13, 3).aged(13).source_age == 1


def test_the_near_cache_is_bounded_and_never_goes_back():
    def answer(version, **found):
        return kv.GetResponse(header=kv.Header(age_us=1_000_000), found=kv.Versioned(version=version, **found))

    near, key = NearCache(3 * (ENTRY_BYTES + 1)), ("t", b"k")
    near.store(key, answer(2), asked=10, now=10)
    near.store(key, answer(1), asked=9, now=11)
    assert near.find(key, 3, now=12).aged(12) == trivet.Row(b"k", b"", 2, age=3) and not near.find(key, 3, now=12.1)
    assert [near.claim_renewal(near.find(key, 3, now), 3, now) for now in (10, 12, 12)] == [False, True, False]
    near.forget(key, 12.0, being_read=False)
    near.store(key, answer(2), asked=11, now=20)
    near.store(("t", b"e"), answer(3, expires_ms=1), asked=20, now=20.0)
    assert not near.find(key, 99, 20) and not near.find(("t", b"e"), 99, 20)
    for letter in b"abcd":
        near.store(("t", bytes([letter])), answer(1), asked=20, now=20)
    assert [bool(near.find(("t", bytes([letter])), 99, 20)) for letter in b"abcd"] == [False, True, True, True]


@pytest.mark.parametrize("layout", [{"shards": 3}, {"partitioning": "range", "split_points": ["a\0", "{"]}])
def test_the_shard_map_agrees_with_the_cluster(admin, name, layout):
    from trivet._core import methods
    from trivet._proto import admin as messages

    admin.create_table(name, **layout)
    core, shards, seeded = admin._cores.current(), ShardMap(), random.Random(1)
    shards.learn(core.call(methods.TOPOLOGY, messages.TopologyRequest(), admin._origin))
    for _ in range(100):
        key = bytes(seeded.choices(b"\0ab{}", k=seeded.randint(1, 5)))
        header = core.call(methods.GET, kv.GetRequest(table=name, key=key), admin._origin).header
        assert shards.locate(name, key) == header.shard, key
