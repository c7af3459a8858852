"""Rows, batches, transactions, lists and views."""

import dataclasses
import enum
import math
import pickle
import random
import uuid
from concurrent.futures import ThreadPoolExecutor
from copy import deepcopy
from datetime import datetime, timedelta, timezone
from decimal import Decimal

import pytest
from conftest import eventually

import trivet


def test_values_keep_their_form(table):
    assert table.get("k") is None
    for value, stored in [
        (b"\xff\x00", b"\xff\x00"),
        ("Müller", "Müller".encode()),
        ("", b""),
        (7, b"7"),
        (False, b"false"),
        ({"price": Decimal("12.50"), 1: [None, 1.5]}, b'{"price":12.50,"1":[null,1.5]}'),
        (b"x" * (1 << 20), b"x" * (1 << 20)),
    ]:
        version = table.put(b"\xfe", value)
        row = table.get(b"\xfe")
        assert (row.key, row.value, row.version, row.expires, row.degraded) == (b"\xfe", stored, version, None, False)
    table.put("k", {"items": 3})
    assert (table.get(b"k").json, table.get("k").text) == ({"items": 3}, '{"items":3}')


def test_a_failed_condition_raises_conflict_with_the_current_row(table):
    version = table.put("k", "a", if_absent=True)
    for condition in [{"if_absent": True}, {"if_version": version + 1}, {"if_version": 0}, {"if_value": ""}]:
        with pytest.raises(trivet.Conflict) as raised:
            table.put("k", "b", **condition)
        copy = pickle.loads(pickle.dumps(raised.value))
        assert (copy.current.value, copy.current.version, copy.condition) == (b"a", version, 0)
    with pytest.raises(trivet.Conflict):
        table.delete("k", if_value="b")
    table.delete("k", if_version=table.put("k", "b", if_value="a"))
    assert table.get("k") is None


def test_increments_stay_within_their_bounds(table):
    assert (table.increment("n"), table.increment("n", 4, at_most=5)) == (1, 5)
    with pytest.raises(trivet.OutOfBounds) as raised:
        table.increment("n", -6, at_least=0)
    assert raised.value.current.json == 5
    assert table.increment("n", -5, at_least=0) == 0
    assert table.increment("fresh", ttl=60) == 1 and table.get("fresh").expires
    table.put("text", "x")
    with pytest.raises(trivet.Invalid, match="NOT_AN_INTEGER"):
        table.increment("text")


def test_time_to_live(table):
    table.put("k", "v", ttl=timedelta(hours=1))
    assert 3000 < (table.get("k").expires - datetime.now(timezone.utc)).total_seconds() <= 3601
    assert table.expire("k", None) and table.get("k").expires is None
    assert table.expire("k", 0.001)
    eventually(lambda: table.get("k") is None)
    assert not table.expire("k", 1)


def test_patch(table):
    table.put("k", {"status": "new", "n": 1, "old": True})
    table.patch("k", set={"status": "paid"}, add={"n": Decimal("0.5")}, remove=["old"], where=[("n", "<", 2)])
    assert table.get("k").json == {"status": "paid", "n": 1.5}
    for where in [("status", "==", "new"), ("old", "exists", True)]:
        with pytest.raises(trivet.Conflict):
            table.patch("k", add={"n": 1}, where=[where])


def test_concurrent_updates_lose_nothing_and_keep_the_expiry(table):
    assert table.update("k", lambda cart: {"n": cart["n"] + 1}, default={"n": 0}, ttl=3600).json == {"n": 1}
    expires = table.get("k").expires
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda _: table.update("k", lambda cart: {"n": cart["n"] + 1}), range(12)))
    assert table.get("k").json == {"n": 13} and expires and table.get("k").expires == expires
    assert table.update("text", lambda old: f"{old}!").json == "None!" == table.get("text").json
    with pytest.raises(TypeError, match="returned None"):
        table.update("k", lambda cart: cart.update(n=0))


def test_an_update_keeps_an_expiry_beyond_the_longest_ttl(table, cli):
    cli("put", table.name, "k", "1", "--ttl", "40000d")
    expires = table.get("k").expires
    updated = table.update("k", lambda number: number + 1)
    assert updated.json == 2 and updated.expires == table.get("k").expires
    assert updated.expires == expires


def test_numbers_keep_their_digits(table):
    long = "1234567890123.12345678901234567890"
    stored = '{"p":LONG,"list":[12.50,1E+400,1.0,9223372036854775807],"n":1}'.replace("LONG", long)
    table.put("k", stored)
    table.update("k", lambda old: {**deepcopy(old), "n": old["n"] + 1})
    row = table.get("k")
    assert row.text == stored.replace('"n":1', '"n":2')
    assert row.exact_json["p"] == Decimal(long) and str(row.exact_json["list"][0]) == "12.50"
    table.put("copy", [row.json["p"], row.json["list"][0]])
    assert table.get("copy").text == f"[{long},12.5]" and type(row.json["list"][0]) is float
    assert table.update("new", lambda old: [old, Decimal(str(old)) * 2], default=Decimal("0.10")).text == "[0.10,0.20]"


def test_none_is_no_version(table):
    with pytest.raises(TypeError, match="if_absent=True"):
        table.put("k", 1, if_version=None)
    assert table.get("k") is None


def test_an_update_that_always_conflicts_gives_up(table):
    with pytest.raises((trivet.Conflict, trivet.Unavailable, trivet.Undetermined)):
        table.within(0.3).update("k", lambda _: table.put("k", 1) and 2)
    assert table.get("k") is None or table.get("k").json == 1


def test_get_many_returns_answers_that_exceed_one_message(table):
    for key in "abcde":
        table.put(key, key * 1_000_000)
    rows = table.get_many([*"abcde", *map(str, range(300)), "a"])
    assert [row and row.value[:1] for row in rows] == [b"a", b"b", b"c", b"d", b"e", *[None] * 300, b"a"]
    assert table.get_many([]) == []


def test_history_levels_and_rollback(db, table):
    first = table.put("k", "a")
    snapshot = db.snapshot(table.name)
    table.delete("k")
    last = table.put("k", "b")
    assert [entry.text for entry in table.history("k")] == ["b", None, "a"]
    assert [entry.text for entry in table.history("k", before=last, limit=1)] == [None]
    assert table.get("k", as_of=first).text == table.at(as_of=snapshot).get("k").text == "a"
    assert table.at(as_of=first).at().get("k").text == table.get("k", at_least=last).text == "b"
    assert table.get("k", max_age=5).age <= 5 and table.get("k", max_age=math.inf).text == "b"
    assert table.rollback("k", first) > last and table.get("k").text == "a"


def test_a_table_without_a_link_has_no_source_age(table):
    bounded = table.max_source_age(60)
    bounded.put("k", "v")
    assert table.get("k").source_age is None and bounded.or_value("default").get("k").text == "default"
    for read in (lambda: bounded.or_older().get("k"), lambda: bounded.get_many(["k"]), lambda: bounded.scan().all()):
        with pytest.raises(trivet.Unavailable, match=r"is unknown.*copying$") as caught:
            read()
        assert caught.value.reason == "SOURCE_BEHIND"


def test_a_batch_is_atomic(table):
    with table.batch() as batch:
        batch.require("{1}:cart", absent=True)
        batch.put("{1}:cart", {"n": 1})
        batch.patch("{1}:cart", add={"n": 1})
        batch.expire("{1}:cart", 60)
        batch.delete("{1}:old")
    batch = table.batch()
    batch.increment("{1}:a", 2)
    batch.require("{1}:cart", present=True, where=[("n", "==", 2)])
    batch.increment("{1}:a", 3)
    assert batch.commit().sums == [2, 5]
    with pytest.raises(RuntimeError, match="has ended"):
        batch.delete("{1}:a")
    with pytest.raises(trivet.OutOfBounds) as raised, table.batch() as batch:
        batch.delete("{1}:cart")
        batch.increment("{1}:a", 1, at_most=5)
    with pytest.raises(KeyError), table.batch() as batch:
        batch.delete("{1}:cart")
        raise KeyError
    with pytest.raises(trivet.Invalid, match="CROSS_SHARD"), table.batch() as batch:
        batch.delete("{1}:cart")
        batch.delete("{2}:cart")
    assert raised.value.operation == 1 and table.get("{1}:cart").json == {"n": 2}
    assert table.batch().commit().sums == []


def test_a_batch_of_the_client_spans_tables_and_queues(db, table, name):
    other = db.create_table(f"{name}_other", "range")
    with db.batch() as batch:
        batch.require(name, "a", absent=True)
        batch.put(name, "a", {"n": 1})
        batch.patch(name, "a", set={"n": 2})
        batch.increment(other.name, "b", 3)
        batch.expire(other.name, "b", 60)
        batch.put_job(name, "job", "body")
    with pytest.raises(trivet.AlreadyExists), db.batch() as batch:
        batch.delete(name, "a")
        batch.put_job(name, "job")
    assert (table.get("a").json, other.get("b").json, db.queue(name).get("job").text) == ({"n": 2}, 3, "body")


def test_concurrent_transactions_keep_a_sum(db, table, name):
    for account in "abc":
        table.put(account, 100)

    def transfer(seed):
        giver, taker = random.Random(seed).sample("abc", 2)

        def run(tx):
            balances = {account: tx.get(name, account).json for account in "abc"}
            assert sum(balances.values()) == 300, "the caller never sees this error"
            tx.put(name, giver, balances[giver] - seed)
            tx.put(name, taker, balances[taker] + seed)
            return seed

        return db.transact(run)

    with ThreadPoolExecutor(3) as pool:
        assert list(pool.map(transfer, range(12))) == list(range(12))
    assert sum(row.json for row in table.scan()) == 300


def test_a_transaction_reads_its_writes_and_hides_inconsistent_runs(db, table, name):
    runs = []

    def run(tx):
        first = tx.get(name, "a")
        if not runs:
            table.put("a", 1)
            table.put("b", 1)
        runs.append(tx)
        if (first is None) != (tx.get(name, "b") is None):
            raise AssertionError("a and b are written together")
        tx.increment(name, "a", 2)
        tx.expire(name, "a", 60)
        tx.delete(name, "b")
        return tx.get(name, "a").json, tx.get(name, "b")

    assert db.transact(run) == (3, None) and len(runs) == 2
    with pytest.raises(RuntimeError, match="has ended"):
        runs[-1].put(name, "a", 0)
    with pytest.raises(ZeroDivisionError):
        db.transact(lambda tx: (tx.put(name, "a", 0), 1 / 0))
    with pytest.raises(trivet.Conflict) as raised:
        db.transact(lambda tx: (tx.get(name, "b"), tx.require(name, "a", absent=True), tx.put(name, "a", 0)))
    assert raised.value.condition == 0 and table.get("a").json == 3


def test_scans_follow_a_model_across_shards(db, name):
    table = db.create_table(name, "range", split_points=["b", "c"])
    keys = [f"{letter}{number}" for letter in "acd" for number in range(4)]
    with db.batch() as batch:
        for key in keys:
            batch.put(name, key, key)
    seeded = random.Random(1)
    for _ in range(10):
        start, end = sorted(seeded.sample(keys, 2))
        reverse, limit = seeded.random() < 0.5, seeded.randint(1, 5)
        wanted = sorted((key for key in keys if start <= key < end), reverse=reverse)
        found, cursor = [], None
        while cursor or not found:
            page = table.scan(start=start, end=end, reverse=reverse, limit=limit, cursor=cursor).page()
            assert len(page.items) == min(limit, len(wanted) - len(found))
            found, cursor = found + [row.text for row in page.items], page.cursor
        assert found == wanted and table.count(start=start, end=end) == len(wanted)
    assert [row.text for row in table.scan(prefix="c")] == keys[4:8]
    assert sum(len(page.items) for page in table.scan().pages()) == table.count() == 12
    assert table.scan(limit=0).all() == []


def test_a_cursor_leads_back_to_the_page_before(db, name):
    table = db.create_table(name, "range", split_points=["3"])
    for number in range(6):
        table.put(str(number), {"user": "ana", "at": number})
    source = {"table": name, "partition_by": "user", "order_by": ["at"]}
    view = db.create_view({"name": f"{name}_view", "kind": "rekeyed", "shards": 1, "sources": [source]})

    for rows in (table.scan, lambda **options: view.lookup("ana", **options)):
        start_of_third = rows(limit=4).page().cursor
        second = rows(limit=2, reverse=True, cursor=start_of_third).page()
        first = rows(limit=2, reverse=True, cursor=second.cursor).page()
        assert [row.json["at"] for row in second.items + first.items] == [3, 2, 1, 0]
        assert [row.json["at"] for row in rows(cursor=second.cursor)] == [2, 3, 4, 5]


def test_views_are_read_by_value(db, table, name):
    for number in range(4):
        table.put(f"s{number}", {"user": "a b", "at": number})
    source = {"table": name, "partition_by": "user", "order_by": ["-at"]}
    definition = {"name": f"{name}_view", "kind": "rekeyed", "shards": 1, "sources": [source]}
    view = db.create_view(definition)
    rows = view.lookup("a b", where=[("at", ">=", 1)], limit=2).all()
    assert [(row.source_key, row.order_by, row.json["at"]) for row in rows] == [
        (b"s3", {"at": 3}, 3),
        (b"s2", {"at": 2}, 2),
    ]
    assert len(view.scan(tag="a b").all()) == 4 and view.lookup(42).all() == []
    assert (view.count("a b"), view.count(42), view.count("a b", where=[("at", ">=", 1), ("at", "<", 3)])) == (4, 0, 2)
    assert view.count("a b", where=[("at", ">=", 1)], filter=[("at", "!=", 2)]) == 2
    with pytest.raises(trivet.AlreadyExists):
        db.create_view(definition)
    toml = f'name = "{view.name}"\nkind = "rekeyed"\nshards = 1\n[[sources]]\ntable = "{name}"\npartition_by = "at"'
    with pytest.raises(trivet.AlreadyExists):
        db.create_view(toml, exist_ok=True)
    assert len(db.create_view(toml, replace=True).lookup(3).all()) == 1
    info = db.describe_view(view.name)
    assert (info.state, info.sources, info.definition["kind"]) == ("ready", [name], "rekeyed")


def test_tables_are_created_described_and_dropped(db, name):
    db.create_table(name, shards=2, history=120, default_ttl=60)
    info = db.describe_table(name)
    assert (info.partitioning, info.shards, info.history, info.default_ttl, info.is_view) == ("hash", 2, 120, 60, False)
    assert info in db.tables() and db.create_table(name, default_ttl=60, exist_ok=True).name == name
    with pytest.raises(trivet.AlreadyExists):
        db.create_table(name)
    assert db.alter_table(name, history=240, default_ttl=0) == dataclasses.replace(info, history=240, default_ttl=None)
    db.table(name).put("k", 1)
    db.truncate_table(name)
    assert db.table(name).count() == 0
    db.drop_table(name)
    db.drop_table(name, missing_ok=True)
    with pytest.raises(trivet.NotFound, match="UNKNOWN_TABLE"):
        db.table(name).get("k")


def test_a_value_beyond_the_limit_fails_alone(table):
    with pytest.raises(trivet.Invalid, match="VALUE_TOO_LARGE"):
        table.put("k", bytes(2 << 20))
    assert table.get("k") is None


def test_a_change_of_json_is_stored_and_reaches_no_other_row(connect, table, name):
    def pay(tx):
        wallet = tx.get(name, "k")
        wallet.json["balance"] -= 30
        wallet.json["fees"].reverse()
        assert tx.get(name, "k").json["balance"] == 100
        tx.put(name, "k", wallet.json)

    db = connect(near_cache_bytes=1 << 20)
    table.put("k", '{"balance":100,"limit":19.90,"fees":[1.50,1.5,0.00001,{"a":2.00}]}')
    db.transact(pay)
    assert table.get("k").text == '{"balance":70,"limit":19.90,"fees":[{"a":2.00},0.00001,1.5,1.50]}'

    cached = db.table(name).at(max_age=600)
    for row in [cached.get("k"), cached.get("k"), *cached.get_many(["k", "k"]), *table.history("k", limit=1)]:
        assert row.json.pop("balance") == row.exact_json.pop("balance") == 70
        assert "balance" not in {**row.json, **row.exact_json} and pickle.loads(pickle.dumps(row)) == row


class Model:
    """Dumps its fields as a model of Pydantic 2 does. Each field is given in both modes."""

    def __init__(self, **fields):
        self.fields = fields

    def model_dump(self, *, mode="python", by_alias=False):
        assert by_alias
        return {name: as_json if mode == "json" else native for name, (native, as_json) in self.fields.items()}


class Secret:
    def get_secret_value(self):
        return "key"


def test_a_pydantic_model_is_stored_with_numbers_for_its_decimals(table):
    at = datetime(2026, 1, 2, tzinfo=timezone.utc)
    model = Model(
        prices=({1: [Decimal("1.50")]}, {"1": ["1.50"]}), at=(at, "2026-01-02T00:00:00Z"), tags=({"a"}, ["a"])
    )
    table.put("k", [model])
    assert table.get("k").text == '[{"prices":{"1":[1.50]},"at":"2026-01-02T00:00:00+00:00","tags":["a"]}]'

    table.put("k", Model(serialized=(Decimal(1), "$1"), sizes=({Decimal("0.5")}, ["0.5"])))
    assert table.get("k").text == '{"serialized":"$1","sizes":[0.5]}'

    with pytest.raises(TypeError, match="asterisks"):
        table.put("k", Model(password=(Secret(), "**********")))
    with pytest.raises(ValueError):
        table.put("k", Model(weight=(math.nan, None)))


def test_values_may_be_dataclasses_dates_and_uuids(table):
    line = dataclasses.make_dataclass("Line", ["id", "at", "price", "size", "by_day"])
    at, size = datetime(2024, 3, 1, 7, tzinfo=timezone.utc), enum.Enum("Size", {"SMALL": "s"}).SMALL
    table.put("k", line(uuid.UUID(int=1), at, Decimal("19.90"), size, {at.date(): at.time()}))
    assert table.update("k", lambda old: {**old, "price": old["price"] + Decimal("0.2")}, exact=True).text == (
        '{"id":"00000000-0000-0000-0000-000000000001","at":"2024-03-01T07:00:00+00:00","price":20.10,"size":"s",'
        '"by_day":{"2024-03-01":"07:00:00"}}'
    )


def test_a_table_gets_and_loses_a_family_and_an_owner(db, name):
    other = db.create_table(f"{name}-other").name
    db.create_table(name, beside=other, owner="user")
    info = db.describe_table(name)
    assert (info.owner, info.family) == ("user", (name, other))
    info = db.alter_table(name, beside="", owner="")
    assert (info.owner, info.family) == (None, ())


def test_a_row_can_escape_the_default_ttl(db, name):
    table = db.create_table(name, default_ttl=600)
    assert table.update("k", lambda _: 1).expires == table.get("k").expires is not None
    assert table.update("k", lambda _: 2, ttl=math.inf).expires is table.get("k").expires is None
    with pytest.raises(trivet.OutOfBounds) as raised, db.batch() as batch:
        batch.put(name, "other", 1, ttl=math.inf)
        batch.increment(name, "k", at_most=0)
    assert raised.value.operation == 1
    assert db.alter_table(name, default_ttl=0.0001).default_ttl == 0.001


def test_an_update_keeps_a_row_without_expiry(db, name):
    table = db.create_table(name, default_ttl=600)
    table.put("k", 1)
    table.expire("k", None)
    assert table.update("k", lambda _: 2).expires is table.get("k").expires is None


def test_each_write_takes_each_condition(table):
    version = table.put("k", 1)
    calls = [
        lambda key, **tests: table.put(key, 2, **tests),
        lambda key, **tests: table.increment(key, at_least=0, **tests),
        lambda key, **tests: table.patch(key, set={"n": 1}, **tests),
        lambda key, **tests: table.expire(key, 60, **tests),
        lambda key, **tests: table.rollback(key, version, **tests),
        table.delete,
    ]
    failing = [{"if_version": 1}, {"if_value": 3}, {"if_present": True}, {"where": [("n", "==", 1)]}]
    for call in calls:
        for key, tests in [("k", {"if_absent": True}), *(("absent", tests) for tests in failing)]:
            with pytest.raises(trivet.Conflict):
                call(key, **tests)
    assert table.get_unless("k", version) == "unchanged"
    assert table.get_unless("absent", version) is None
    assert table.get_unless("k", 0).json == 1


def test_zero_and_empty_bounds_select_nothing(db, name):
    table = db.create_table(name, "range")
    first = table.put("k", 1)
    table.put("k", 2)
    assert table.scan(end="").all() == table.history("k", before=0).all() == db.queues(limit=0).all() == []
    assert table.get_many(["k"], as_of=first)[0].json == 1
    assert [old.json for old in table.history("k", cursor=table.history("k", limit=1).page().cursor)] == [1]


def test_exist_ok_raises_for_other_settings(db, name):
    for _ in range(2):
        db.create_table(name, default_ttl=60, history=120, exist_ok=True)
    db.create_table(name, default_ttl=60, exist_ok=True)
    with pytest.raises(trivet.AlreadyExists, match="partitioning is 'hash', not 'range'; default_ttl is 60.0, not None"):
        db.create_table(name, "range", exist_ok=True)


def test_a_view_refuses_another_definition_and_warns_of_bad_documents(db, table, name, caplog):
    table.put("sale", {"user": "ana"})
    source = {"table": name, "partition_by": "user"}
    definition = {"name": f"{name}_view", "kind": "rekeyed", "shards": 1, "sources": [source]}
    for _ in range(2):
        view = db.create_view(definition, exist_ok=True, history=120)
    assert view.name not in caplog.text and db.describe_table(view.name).history == 120
    assert view.get("ana") is view.get("ben") is None and caplog.text.count("tag in braces") == 1

    with pytest.raises(trivet.AlreadyExists, match="history"):
        db.create_view(definition, exist_ok=True, history=180)
    source["partition_by"] = "buyer"
    with pytest.raises(trivet.AlreadyExists, match="buyer"):
        db.create_view(definition, exist_ok=True)
    db.create_view(definition, replace=True)
    assert "buyer" in caplog.text
    info = db.describe_view(view.name)
    assert info.warnings and [bad.key for bad in info.documents.unfit] == [b"sale"]
    assert view.name in [listed.name for listed in db.views()]


def test_a_forgotten_batch_warns(admin, caplog):
    admin.batch().put("t", "k", 1)
    assert "never committed" in caplog.text


def test_a_changed_json_as_its_own_condition_means_the_value_that_was_read(db, name):
    table = db.create_table(name)
    table.put("k", {"n": 1})
    row = table.get("k")
    changed = row.json
    changed["n"] += 1

    table.put("k", changed, if_value=row.json)
    with pytest.raises(trivet.Conflict):
        table.put("k", changed, if_value=row.json)
    table.put("k", {"n": 3}, if_value=changed)
