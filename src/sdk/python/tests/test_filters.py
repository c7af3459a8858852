"""Filters, and views with joins, fetches and groups."""

import time
from collections.abc import Callable

import pytest

import trivet

MAX_AGE = 0.2


def test_filters_continue_after_empty_pages(db: trivet.Client, name: str) -> None:
    table = db.create_table(name, shards=1)
    # A page examines only a few of these rows.
    for number in range(7):
        table.put(f"{{a}}{number}", "x" * (1 << 20))
    for total in (50, 150, 250):
        table.put(f"{{a}}t{total:03}", {"total": total})
    large = [("total", ">", 100)]

    assert [len(page.items) for page in table.scan(filter=large).pages()] == [0, 2]
    first = table.scan(tag="a", filter=large, limit=1).page()
    rest = table.scan(tag="a", filter=large, cursor=first.cursor).all()
    assert [row.json["total"] for row in first.items + rest] == [150, 250]
    assert [row.json["total"] for row in table.scan(tag="a", filter=large, reverse=True)] == [250, 150]
    assert table.count(filter=[*large, ("total", "!=", 250)]) == 1
    with pytest.raises(trivet.Invalid):
        table.count(filter=[("total", "<", None)])


def test_a_joined_view_is_filtered_and_cached(
    connect: Callable[..., trivet.Client], name: str, caplog: pytest.LogCaptureFixture
) -> None:
    db = connect(near_cache_bytes=1 << 20)
    users, lines = (db.create_table(f"{name}_{part}", shards=1) for part in ("users", "lines"))
    orders = db.create_table(name, shards=1)
    users.put("1", {"name": "Ana"})
    lines.put("1", {"order": 8})
    for number in (7, 8):
        orders.put(str(number), {"id": number, "user": 1})

    source = {
        "table": name,
        "partition_by": "user",
        "join": {"lines": {"table": lines.name, "on": {"order": "id"}, "many": True}},
        "fetch": {"customer": {"table": users.name, "key": "{user}", "include": ["name"]}},
    }
    definition = {"name": f"{name}_view", "kind": "rekeyed", "shards": 1, "sources": [source]}
    db.create_view(definition)
    caplog.clear()
    view = db.create_view(definition, exist_ok=True)
    assert caplog.messages == []

    with pytest.raises(trivet.Invalid, match="look up 1 instead of 1.0"):
        view.count(1.0)
    [row] = view.lookup(1, filter=[("customer.name", "==", "Ana"), ("lines.0", "exists", True)]).all()
    assert row.json == {"id": 8, "user": 1, "lines": [{"order": 8}], "customer": {"name": "Ana"}}

    for customer in ("Bea", "Cem"):
        users.put("1", {"name": customer})
        # From now on, an answer without the write is too old.
        time.sleep(MAX_AGE)
        cached = view.get(row.key, max_age=MAX_AGE)
        assert cached and cached.json["customer"] == {"name": customer}


def test_groups_are_looked_up_without_a_partition(db: trivet.Client, table: trivet.Table, name: str) -> None:
    for number, day in enumerate([1, 2, 2, 3]):
        table.put(str(number), {"day": day})
    sources = [{"table": name, "partition_by": [], "group_by": ["day"]}]
    view = db.create_view(
        {"name": f"{name}_view", "kind": "aggregate", "shards": 1, "sources": sources, "aggregates": {"n": "count"}}
    )
    assert [row.json for row in view.lookup(where=[("day", ">", 1)])] == [{"day": 2, "n": 2}, {"day": 3, "n": 1}]


def test_filters_enter_lists_and_have_in(table: trivet.Table, caplog: pytest.LogCaptureFixture) -> None:
    for key, status, items in (("1", "paid", ["tea", "cup"]), ("2", "shipped", ["pot"]), ("3", "open", [])):
        table.put(key, {"status": status, "items": [{"id": item} for item in items]})

    assert table.count(filter=[("items.id", "==", "cup")]) == 1
    assert table.count(filter=[("status", "in", {"paid", "shipped"})]) == 2
    assert [row.key for row in table.scan(filter=[("items.id", "not in", ("tea", "pot"))])] == [b"3"]
    assert caplog.messages == []

    for operand in ("paid", 7):
        with pytest.raises(TypeError, match="must be a list"):
            table.count(filter=[("status", "in", operand)])
    with pytest.raises(trivet.Invalid, match="use 'in'"):
        table.count(filter=[("status", "==", ["paid"])])
    with pytest.raises(trivet.Invalid, match="at most 100 values"):
        table.count(filter=[("status", "in", range(101))])
    with pytest.raises(ValueError, match="unknown operator"):
        table.delete("1", where=[("status", "in", ["paid"])])


def test_an_impossible_question_is_refused_and_a_missing_field_is_logged_once(
    db: trivet.Client, name: str, caplog: pytest.LogCaptureFixture
) -> None:
    table = db.create_table(name, shards=3)
    for number in range(12):
        table.put(str(number), {"user": "ana", "at": number, **({"coupon": "x"} if number == 7 else {})})
    sources = [{"table": name, "partition_by": "user", "order_by": ["at"], "include": ["at"]}]
    view = db.create_view({"name": f"{name}_view", "kind": "rekeyed", "shards": 1, "sources": sources})

    def warning_of(found: object, expected: object) -> str:
        [record] = caplog.records
        assert (found, record.name, record.levelname) == (expected, "trivet", "WARNING")
        caplog.clear()
        return record.getMessage()

    caplog.clear()
    assert len(table.scan(filter=[("coupon", "==", "x")]).all()) == 1
    assert table.count(filter=[("coupon", "!=", "y")]) == 1
    assert caplog.messages == []
    assert "the field cupon" in warning_of(table.count(filter=[("cupon", "==", "y")]), 0)
    assert "the field cupon" in warning_of(len(table.scan(filter=[("cupon", "exists", False)], limit=2).all()), 2)

    with pytest.raises(trivet.Invalid, match="no field user, only at"):
        view.lookup("ana", filter=[("user", "==", "ana")]).all()
    with pytest.raises(trivet.Invalid, match="at holds numbers"):
        view.lookup("ana", where=[("at", ">", "2020-01-01")]).all()
    with pytest.raises(trivet.Invalid, match="at holds numbers"):
        table.count(filter=[("at", ">", "2020-01-01")])
    with pytest.raises(trivet.Invalid, match="only within a tag"):
        table.scan(reverse=True, limit=3).all()
