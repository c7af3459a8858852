"""Each use of `json` returns the same document."""

import copy
import json
import pickle

import pytest

import trivet

STOCK = {"left": 5, "bins": [1]}


def check_keeps_changes(result):
    """Changes the documents of a result with the value `STOCK`, which no other result may share."""
    result.json["bins"].append(2)
    result.exact_json["bins"].append(3)
    assert (result.json["bins"], result.exact_json["bins"]) == ([1, 2], [1, 3]), result


def results_of_tables(db, name):
    table = db.create_table(name)
    first = table.put("k", STOCK)
    yield table.update("k", lambda old: old)
    yield table.get("k")
    yield table.get_unless("k", first)
    yield from table.get_many(["k", "k"])
    yield from table.scan()
    yield from table.history("k")

    change = table.watch(after=first, previous=True).next()
    yield from (change, change.previous)

    source = {"table": name, "partition_by": "left"}
    yield db.create_view({"name": f"{name}_view", "kind": "rekeyed", "sources": [source]}).lookup(5).all()[0]
    yield table.update("new", lambda old: old, default=STOCK)


def results_of_writes(db, name):
    with pytest.raises(trivet.Conflict) as raised:
        db.table(name).put("k", 1, if_absent=True)
    yield raised.value.current
    with pytest.raises(trivet.Conflict) as raised, db.batch() as batch:
        batch.require(name, "k", absent=True)
    yield raised.value.current

    def read(tx):
        tx.put(name, "own", STOCK)
        return [tx.get(name, key) for key in ("k", "k", "own")]

    yield from db.transact(read)


def results_of_caches(db, name):
    cached = db.table(name).at(max_age=600)
    for _ in range(2):
        yield cached.get("k")
        yield from cached.get_many(["k"])
        yield cached.get_or_load("loaded", lambda: STOCK, ttl=600)


def results_of_queues(db, name):
    queue = db.queue(f"{name}_jobs")
    yield queue.replace("j", STOCK, attempts=1)
    yield queue.get("j")
    (job,) = queue.take(wait=30)
    yield from (job, queue.renew(job), queue.fail(job), queue.dead().all()[0], queue.revive("j"))

    handled = []
    queue.work(handled.append, until_empty=True)
    yield handled[0]


@pytest.mark.filterwarnings("error::RuntimeWarning")
def test_each_result_has_one_document_of_its_own(connect, name, nowhere):
    db = connect(near_cache_bytes=1 << 20)
    offline = connect(nowhere, timeout=0.05).table(name).or_value(STOCK)
    results = [trivet.Row(b"k", json.dumps(STOCK).encode(), 1), offline.get("k"), *offline.get_many(["k"])]
    for source in (results_of_tables, results_of_writes, results_of_caches, results_of_queues):
        results += source(db, name)

    for result in results:
        check_keeps_changes(result)
        for other in (copy.copy(result), copy.deepcopy(result), pickle.loads(pickle.dumps(result))):
            assert other == result
            check_keeps_changes(other)


def test_a_deep_copy_of_a_document_keeps_its_digits(table):
    table.put("k", '{"net":12.50,"rate":0.12345678901234567890,"n":1}')
    row = table.get("k")
    changed = copy.deepcopy(row.json)
    changed["n"] += 1

    table.put("k", changed, if_value=row.json)
    assert table.get("k").text == row.text.replace('"n":1', '"n":2')


@pytest.mark.parametrize("given", ["copy", "Shared"])
def test_a_program_that_asks_for_copies_cannot_connect(connect, monkeypatch, given):
    with pytest.raises(ValueError, match=rf"^row_json is '{given}'.*copy\.deepcopy\(row\.json\).*remove row_json$"):
        connect(row_json=given)

    monkeypatch.setenv("TRIVET_ROW_JSON", given)
    with pytest.raises(ValueError, match=r"copy\.deepcopy\(row\.json\).*remove TRIVET_ROW_JSON$"):
        connect()


@pytest.mark.parametrize(("option", "variable"), [("shared", "copy"), (None, "shared"), (None, "")])
def test_a_program_may_ask_for_a_shared_document(connect, table, monkeypatch, option, variable):
    monkeypatch.setenv("TRIVET_ROW_JSON", variable)
    table.put("k", STOCK)
    check_keeps_changes(connect(row_json=option).table(table.name).get("k"))
