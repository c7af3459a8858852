"""The merchant's side of orders: set-up, lists, counts, erasure, currencies, and steps with effects."""

import json
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from decimal import Decimal

import pytest
from conftest import TIMEOUT, eventually

import trivet
from trivet import CurrencyTotals, Item, StepRule

# More orders than one call of an erasure handles, and than one call of a count or an export does.
ORDERS_OF_A_REGULAR = 260
ORDERS_OF_A_SHOP = 16_500


@pytest.fixture(scope="module", autouse=True)
def shop(admin):
    admin.orders.set_up(checkout=True, keep=[], shards=1)


@pytest.fixture
def day(name):
    """The start of a day on which no other test places orders."""
    return datetime(2020, 1, 1, tzinfo=timezone.utc) + timedelta(days=int(name[1:]))


def ids(orders):
    return [order.id for order in orders]


def place(db, name, day, count):
    """Places an order each minute, for two users in turn."""
    return [
        db.orders.create(key=f"{name}-{n}", user=f"{name}-{n % 2}", amount=n, created=day + timedelta(minutes=n))
        for n in range(count)
    ]


def test_set_up_creates_only_what_is_missing(trivet_endpoints, connect):
    db = connect(trivet_endpoints)
    assert set(db.orders.set_up(dry_run=True).values()) == {"missing"}
    assert set(db.orders.set_up(shards=1).values()) == {"created"}

    assert "product_base" not in {table.name for table in db.tables()}

    states = db.orders.set_up(checkout=True, archived_stats=True, index=True, products=True, shards=2)
    created = {name for name, state in states.items() if state == "created"}
    assert created >= {"product_stock", "product_base", "products", "order_index_by_time"}
    assert (states["orders"], db.describe_table("product_stock").shards) == ("present", 2)

    order = db.orders.create(key="k", user="ana", amount=1)
    assert db.orders.page(status="awaiting_payment").orders == [order] and db.orders.count() == 1


def test_an_order_is_found_by_its_business_key(db, name):
    order = db.orders.create(key=name, user=name, amount=1)
    assert db.orders.get_by_key(name) == order
    assert db.orders.get_by_key(f"{name}-other") is None


@pytest.mark.parametrize("oldest_first", [False, True])
def test_pages_lead_in_both_directions(db, name, day, oldest_first):
    wanted = place(db, name, day, 5)[:: 1 if oldest_first else -1]
    selection = {"since": day, "until": day + timedelta(days=1), "oldest_first": oldest_first}

    first = db.orders.page(limit=2, **selection)
    second = db.orders.page(limit=2, token=first.next, **selection)
    last = db.orders.page(limit=2, token=second.next, **selection)
    assert [first.orders, second.orders, last.orders] == [wanted[:2], wanted[2:4], wanted[4:]]
    assert (first.previous, last.next) == (None, None)

    assert db.orders.page(limit=2, token=last.previous, **selection).orders == second.orders
    start = db.orders.page(limit=2, token=second.previous, **selection)
    assert (start.orders, start.previous) == (first.orders, None)
    with pytest.raises(trivet.Invalid, match="INVALID_CURSOR"):
        db.orders.page(status="paid", token=first.next, **selection)


def test_lists_counts_and_exports_select_the_same_orders(db, name, day, monkeypatch):
    for package in ("aio", "_sync"):
        monkeypatch.setattr(f"trivet.{package}._all_orders.PAGE_MAX", 2)
    placed = ids(place(db, name, day, 5))
    db.orders.set_steps({"packed": StepRule(status="paid", after=["paid"])})
    db.orders.transition(placed[1], "paid", who="bank")
    db.orders.update(placed[1], who="store", to="packed")
    db.orders.transition(placed[2], "cancelled", who="desk")

    whole_day = {"since": day, "until": day + timedelta(days=1)}
    for selection, numbers in [
        ({}, [4, 3, 2, 1, 0]),
        ({"status": "paid"}, [1]),
        ({"status": ["paid", "cancelled"]}, [2, 1]),
        ({"status": "refunded"}, []),
        ({"user": f"{name}-1"}, [3, 1]),
        ({"step": "packed"}, [1]),
        ({"filter": [("amount", ">", 2)]}, [4, 3]),
        ({"user": f"{name}-0", "filter": [("amount", "in", [1, 2, 4])]}, [4, 2]),
        ({"since": day + timedelta(minutes=1), "until": day + timedelta(minutes=3)}, [2, 1]),
    ]:
        selected, wanted = whole_day | selection, [placed[number] for number in numbers]
        assert ids(db.orders.all(**selected)) == wanted
        assert ids(db.orders.page(limit=2, **selected).orders) == wanted[:2]
        assert sorted(ids(db.orders.export(**selected))) == sorted(wanted)
        assert db.orders.count(**selected) == len(wanted)

    oldest = db.orders.all(oldest_first=True, limit=3, **whole_day).page()
    assert ids([*oldest.items, *db.orders.all(oldest_first=True, cursor=oldest.cursor, **whole_day)]) == placed


def test_archiving_changes_no_count_export_or_total(db, cli, name):
    order = db.orders.create(key=name, user=name, amount=1)
    for status in ("paid", "shipped", "completed"):
        db.orders.transition(order.id, status, who="desk")
    eventually(lambda: cli("order", "archive", "--older-than", "1ms") and db.orders.get_by_key(name).archived)

    archived = [db.orders.get(order.id)]
    for choice, wanted in [
        ({}, archived),
        ({"with_archived": True}, archived),
        ({"live_only": True}, []),
        ({"with_archived": False}, []),
    ]:
        assert db.orders.export(user=name, **choice).all() == wanted
        assert db.orders.count(user=name, **choice) == db.orders.stats(name, **choice).orders == len(wanted)

    assert db.orders.page(user=name).orders == db.orders.all(user=name).all() == []
    assert db.orders.page(user=name, with_archived=True).orders == archived
    assert db.orders.all(user=name, with_archived=True).all() == archived


def test_the_tables_of_orders_refuse_raw_writes(db, name):
    order = db.orders.create(key=name, user=name, amount=1)
    for table in ("orders", "order_keys", "orders_archive"):
        with pytest.raises(trivet.Invalid):
            db.table(table).put(order.id, "paid")
    assert db.orders.get(order.id) == order


def test_fields_that_a_reader_could_not_parse_are_refused(db, name):
    deep = {}
    for _ in range(65):
        deep = {"in": deep}
    for fields in (deep, {"n": Decimal("1e999999999")}):
        with pytest.raises(trivet.Invalid, match="INVALID_REQUEST"):
            db.orders.create(key=name, user=name, amount=1, fields=fields)
    with pytest.raises(ValueError, match="surrogate"):
        db.orders.create(key=name, user=name, amount=1, fields={"note": "\ud83d"})
    assert db.orders.get_by_key(name) is None


def test_an_erasure_removes_the_user_and_keeps_the_amounts(db, name):
    items = [Item("post", fields={"to": "Elm Street"}, no_stock=True)]
    order = db.orders.create(key=name, user=name, amount=3, currency="EUR", items=items, fields={"to": "Elm Street"})
    assert db.orders.erase(name, dry_run=True) == trivet.Erasure([order.id], 1, None)
    with pytest.raises(trivet.Conflict):
        db.orders.erase(name)
    assert db.orders.get(order.id) == order and not order.erased

    db.orders.transition(order.id, "cancelled", who="desk")
    erasure = db.orders.erase(name)
    erased = db.orders.get_by_key(name)
    assert erasure == trivet.Erasure([order.id], 0, erased.user) and name not in (erased.user, erased.key)
    assert (erased.erased, erased.amount, erased.currency) == (True, 3, "EUR")
    assert (erased.fields, erased.items) == ({}, [Item("post", no_stock=True)])
    assert db.orders.erase(name).order_ids == []


def test_a_long_erasure_continues_to_its_end(admin, name):
    def create(number):
        order = admin.orders.create(key=f"{name}-{number}", user=name, amount=1, fields={f"f{number % 2}": 1})
        return admin.orders.transition(order.id, "cancelled", who="desk").id

    with ThreadPoolExecutor(16) as pool:
        placed = sorted(pool.map(create, range(ORDERS_OF_A_REGULAR)))

    erasure = admin.orders.erase(name)
    assert (sorted(erasure.order_ids), erasure.removed_fields) == (placed, ["f0", "f1"])
    assert (admin.orders.count(user=name), admin.orders.count(user=erasure.new_user)) == (0, ORDERS_OF_A_REGULAR)


def test_a_long_count_and_a_long_export_continue_to_their_end(trivet_db, trivet_endpoints, cli, tmp_path):
    db = trivet_db.within(TIMEOUT)
    db.orders.set_up(shards=1)
    order = {"user_id": "ana", "status": "paid", "amount": 1, "items": [], "created_ms": 1_700_000_000_000}
    file = tmp_path / "orders.jsonl"
    file.write_text("".join(json.dumps({"order_id": f"n-{n}", **order}) + "\n" for n in range(ORDERS_OF_A_SHOP)))
    cli("order", "import", file, endpoint=trivet_endpoints)
    assert db.orders.count() == ORDERS_OF_A_SHOP

    pages = [len(page.items) for page in db.orders.export().pages()]
    assert len(pages) > 1 and sum(pages) == ORDERS_OF_A_SHOP


def test_a_listed_order_is_changed_by_its_revision(db, name):
    db.orders.create(key=name, user=name, amount=1)
    (listed,) = db.orders.of_user(name)
    with pytest.raises(trivet.Conflict, match="if_revision"):
        db.orders.transition(listed.id, "paid", who="bank", if_version=listed.version + 1)

    paid = db.orders.transition(listed.id, "paid", who="bank", if_revision=listed.revision)
    with pytest.raises(trivet.Conflict):
        db.orders.transition(listed.id, "shipped", who="desk", if_revision=listed.revision)
    with pytest.raises(trivet.Conflict):
        db.orders.update(listed.id, who="desk", fields={"n": 1}, if_revision=listed.revision)

    changed = db.orders.update(listed.id, who="desk", fields={"n": 1}, if_revision=paid.revision)
    assert listed.revision < paid.revision < changed.revision == db.orders.of_user(name).all()[0].revision


def test_an_update_moves_an_order_to_a_user_and_puts_jobs(db, name):
    order = db.orders.create(key=name, user=f"guest-{name}", amount=1)
    jobs = {name: "pack", f"{name}/mail": {"to": "ana"}}
    order = db.orders.update(order.id, who="shop", to="paid", user=name, jobs=jobs, job_delays={f"{name}/mail": 600})

    (change,) = order.changes
    assert (change.user, change.former_user, change.jobs) == (name, f"guest-{name}", list(jobs))
    assert ids(db.orders.of_user(name)) == [order.id]
    queue = db.queue(name)
    assert (queue.get(order.id).text, queue.get(f"{order.id}/mail").json) == ("pack", {"to": "ana"})
    assert (queue.counts().ready, queue.counts().delayed) == (1, 1)

    with pytest.raises(trivet.Conflict):
        db.orders.update(order.id, who="shop", to="shipped", jobs={name: "again"})
    assert db.orders.get(order.id).status == "paid"


def test_totals_keep_currencies_apart(db, name, day):
    db.orders.create(key=f"{name}-1", user=name, amount=2, created=day)
    assert (db.orders.stats(name).currency, db.orders.stats(name).currencies) == (None, {})

    yen = db.orders.create(key=f"{name}-2", user=name, amount=1500, currency="JPY", created=day)
    db.orders.create_credit_note(key=f"{name}-3", user=name, amount="2.50", currency="EUR")
    db.orders.create(key=f"{name}-4", user=name, amount=10, currency="EUR")
    assert (yen.currency, yen.fields) == ("JPY", {})

    stats = db.orders.stats(name)
    assert (stats.orders, stats.currency, stats.spent) == (4, "EUR", 10)
    assert stats.currencies == {
        None: CurrencyTotals(1, 2, 0, 2),
        "EUR": CurrencyTotals(2, 10, Decimal("2.50"), Decimal("7.50")),
        "JPY": CurrencyTotals(1, 1500, 0, 1500),
    }


def test_steps_keep_their_effects_and_return_the_stock(db, name):
    steps = {
        "on_delivery": StepRule(status="awaiting_payment", after=["awaiting_payment"], ends_timeout=True),
        "restocked": StepRule(status="paid", after=["paid"], returns_stock=True),
    }
    db.orders.set_steps(steps)
    db.orders.set_steps(db.orders.steps())
    assert db.orders.steps() == steps

    stock, items = db.table("product_stock"), [Item(name, 2), Item("post", fields={"by": "air"}, no_stock=True)]
    stock.put(name, 2)
    order = db.orders.checkout(key=name, user=name, amount=9, currency="EUR", items=items)
    assert (order.items, stock.get(name).json) == (items, 0)

    for step in ("on_delivery", "paid", "restocked"):
        order = db.orders.update(order.id, who="desk", to=step)
        assert order.fields == {}
    assert stock.get(name).json == 2


def test_each_read_of_orders_obeys_the_bound_on_the_source_age(trivet_db):
    db = trivet_db.within(TIMEOUT)
    order = db.orders.create(key="k", user="ana", amount=1)
    db.table("product_base").put("tea", {"title": "Tea"})
    bounded = db.orders.max_source_age(60)
    for read in [
        lambda: bounded.get(order.id),
        lambda: bounded.get_by_key("k"),
        lambda: bounded.of_user("ana").all(),
        lambda: bounded.stats("ana"),
        lambda: bounded.stats("ana", live_only=True),
        lambda: bounded.product("tea"),
        lambda: bounded.page(),
        lambda: bounded.page(user="ana"),
    ]:
        with pytest.raises(trivet.Unavailable, match="SOURCE_BEHIND"):
            read()


def test_the_fixture_takes_orders_of_several_threads_at_once(trivet_db):
    orders = trivet_db.within(TIMEOUT).orders
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda key: orders.create(key=key, user="ana", amount=1), "abcd"))
    assert orders.stats("ana").orders == 4


def test_the_fixture_takes_stock_and_a_checkout_at_once(trivet_db):
    db = trivet_db.within(TIMEOUT)
    db.table("product_stock").increment("tea", 3)
    db.orders.checkout(key="k", user="ana", amount=1, items={"tea": 2})
    assert db.table("product_stock").get("tea").json == 1


def test_the_fixture_sets_products_up_only_for_a_test_that_uses_them(trivet_db):
    db = trivet_db.within(TIMEOUT)
    db.orders.create(key="k", user="ana", amount=1)
    assert "product_base" not in {table.name for table in db.tables()}
    assert db.orders.product("tea") is None


def test_the_fixture_sets_nothing_up_for_a_test_with_its_own_tables(trivet_db):
    for miss in (lambda: trivet_db.table("orders").get("k"), lambda: trivet_db.describe_table("product_stock")):
        with pytest.raises(trivet.NotFound):
            miss()

    for table in ("orders", "product_stock"):
        trivet_db.create_table(table, "range").put("k", 1)
    assert {table.name for table in trivet_db.tables()} - {"system"} == {"orders", "product_stock"}
