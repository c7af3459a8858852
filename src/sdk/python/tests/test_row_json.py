"""The two meanings of `json`, and the warning for a program that has chosen neither."""

import copy
import dataclasses
import json
import pickle
import random
import threading
import warnings

import pytest

import trivet
from trivet._core import row_json

STOCK = {"left": 5, "bins": [1]}
STORED = json.dumps(STOCK).encode()


@pytest.fixture(autouse=True)
def warned(monkeypatch):
    """Gives each test the state of a new process, and collects its warnings."""
    monkeypatch.delenv("TRIVET_ROW_JSON", raising=False)
    monkeypatch.setattr(row_json, "_warned", threading.Lock())
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("ignore")
        warnings.filterwarnings("always", "row.json")
        yield caught


def meaning_of(result):
    """The meaning that a result with the value `STOCK` shows after a change."""
    result.json["bins"].append(2)
    result.exact_json["bins"].append(2)
    assert result.json == result.exact_json
    return {(1,): "copy", (1, 2): "shared"}[tuple(result.json["bins"])]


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


@pytest.mark.parametrize(("option", "variable"), [("copy", "shared"), ("shared", "copy")])
def test_the_option_wins_in_every_result_and_its_copies(connect, name, nowhere, monkeypatch, warned, option, variable):
    monkeypatch.setenv("TRIVET_ROW_JSON", variable)
    db = connect(row_json=option, near_cache_bytes=1 << 20)
    offline = connect(nowhere, row_json=option, timeout=0.05).table(name).or_value(STOCK)
    results = [offline.get("k"), *offline.get_many(["k"])]
    for source in (results_of_tables, results_of_writes, results_of_caches, results_of_queues):
        results += source(db, name)

    for result in results:
        assert meaning_of(result) == option, result
        for other in (copy.copy(result), copy.deepcopy(result), pickle.loads(pickle.dumps(result))):
            assert (other, meaning_of(other)) == (result, option)
    assert not warned


@pytest.mark.parametrize("variable", ["copy", "shared", ""])
def test_the_variable_applies_to_clients_and_constructed_rows(connect, table, name, monkeypatch, warned, variable):
    monkeypatch.setenv("TRIVET_ROW_JSON", variable)
    table.put("k", STOCK)
    row = connect().table(name).get("k")
    for result in (row, dataclasses.replace(row), trivet.Row(b"k", STORED, 1), trivet.Loaded(STORED, "cache")):
        assert meaning_of(result) == (variable or "shared")
    assert [(each.category, each.filename) for each in warned] == ([] if variable else [(RuntimeWarning, __file__)])


def test_a_program_that_turns_warnings_into_errors_continues(caplog):
    warnings.simplefilter("error")
    assert meaning_of(trivet.Row(b"k", STORED, 1)) == "shared"
    assert caplog.text.count("row.json returns") == 1


def test_a_bad_choice_is_refused(nowhere, monkeypatch):
    for bad in ("Copy", "", True):
        with pytest.raises(ValueError, match=r'row_json is .*"shared".*"copy"'):
            trivet.connect(nowhere, row_json=bad)

    monkeypatch.setenv("TRIVET_ROW_JSON", "clone")
    for use in (lambda: trivet.connect(nowhere), lambda: trivet.Row(b"k", STORED, 1).json):
        with pytest.raises(ValueError, match="TRIVET_ROW_JSON is 'clone'"):
            use()
    trivet.connect(nowhere, row_json="copy").close()


@pytest.mark.parametrize("number", ["NaN", "-Infinity", "1e999", "-0.0", "12.50", "9" * 40, "0." + "3" * 40, "null"])
def test_unusual_numbers_are_no_change(warned, number):
    for value in (number, f'{{"a":0,"a":{number},"b":[{number}]}}'):
        row = trivet.Row(b"k", value.encode(), 1)
        first = (row.json, row.exact_json)
        assert row.json is first[0] and row.exact_json is first[1]
    assert not warned


def test_a_member_that_refuses_comparison_is_a_change(warned):
    class Vector:
        def __eq__(self, other):
            raise ValueError("ambiguous")

    row = trivet.Row(b"k", STORED, 1)
    row.json["left"] = Vector()
    assert isinstance(row.json["left"], Vector)
    assert len(warned) == 1


def test_the_library_causes_no_warning(db, table, name, warned):
    def sell(stock):
        stock["left"] -= 1
        return stock

    table.put("k", STOCK)
    table.put("k", sell(table.get("k").json))
    db.transact(lambda tx: [tx.put(name, "k", sell(tx.get(name, "k").json)) for _ in range(2)])
    assert table.update("k", sell).json["left"] == 1
    assert not warned


def test_a_large_document_is_compared_rarely_but_its_change_is_found(warned):
    comparisons = []

    class Zero:
        def __eq__(self, other):
            comparisons.append(other)
            return other == 0

    row = trivet.Row(b"k", json.dumps([0, "x" * 99 * row_json.BYTES_PER_REREAD]).encode(), 1)
    document = row.json
    document[0] = Zero()
    assert all(row.json is document for _ in range(1000))
    assert (len(comparisons), len(warned)) == (row_json.REREADS_COMPARED + 10, 0)

    document[0] = 1
    assert all(row.json is document for _ in range(100))
    assert len(warned) == 1


def edit(document, kind, number):
    if kind == 0:
        document["left"] = 5 + number
    elif kind == 1:
        document["bins"][1:] = [{}] * number
    elif number:
        document["note"] = None
    else:
        document.pop("note", None)


@pytest.mark.parametrize("meaning", ["copy", "shared", None])
def test_random_programs_agree_with_a_model(connect, table, name, monkeypatch, warned, meaning):
    table.put("k", STOCK)
    reader = connect(row_json=meaning).table(name)
    for seed in range(100):
        monkeypatch.setattr(row_json, "_warned", threading.Lock())
        warned.clear()
        draw = random.Random(seed)
        rows = [(row, json.loads(STORED)) for row in reader.get_many(["k", "k"])]
        held = []
        returned_a_change = False

        for _ in range(20):
            if held and draw.randrange(2):
                how = (draw.randrange(3), draw.randrange(2))
                for document in draw.choice(held):
                    edit(document, *how)
            else:
                row, shared = draw.choice(rows)
                model = json.loads(STORED) if meaning == "copy" else shared
                held.append((row.json, model))
                returned_a_change |= model != STOCK
            assert all(real == model for real, model in held), seed
            assert len(warned) == (meaning is None and returned_a_change), seed
