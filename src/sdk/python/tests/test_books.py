"""What follows the payment of an order: refunds, returns, late money, the sync, and an erasure that keeps the books."""

import contextlib
from datetime import timedelta
from decimal import Decimal

import pytest
from conftest import eventually
from mock_node import MockNode

import trivet
from trivet import Item
from trivet._core import decode, inputs
from trivet._proto import orders as messages

# More than fits into the trailer of a unary call.
LONG_TEXT = "x" * 4_000


@pytest.fixture(scope="module", autouse=True)
def shop(admin):
    admin.orders.set_up(checkout=True, shards=1)


@pytest.fixture
def older():
    """A node of 0.6.0."""
    with contextlib.closing(MockNode()) as node:
        node.level = 5
        yield node


def money(order):
    return order.ordered, order.received, order.total_refunded, order.kept


def buy(db, name, **options):
    """Checks out the only two pieces of a product."""
    db.table("product_stock").put(name, 2)
    return db.orders.checkout(key=name, user=name, amount=24, items={name: 2}, **options)


def refusal(call, *arguments, **options):
    with pytest.raises(trivet.Conflict) as refused:
        call(*arguments, **options)
    return refused.value


def test_refunds_add_up_and_return_each_piece_once(db, name):
    order = buy(db, name, currency="EUR")
    assert (money(order), order.refunds, order.late_payment) == ((24, 0, 0, 0), [], None)
    db.orders.transition(order.id, "paid", who="bank")

    with pytest.raises(ValueError, match="request_id"):
        db.orders.update(order.id, who="desk", returns={name: 1})
    for _ in range(2):
        order = db.orders.update(order.id, who="desk", note="torn", refund="6.10", returns={name: 1}, request_id="r")
    (listed,) = db.orders.of_user(name)
    for each in (order, listed):
        assert money(each) == (24, 24, Decimal("6.10"), Decimal("17.90"))
        assert (each.items, each.fields) == ([Item(name, 2, returned=1)], {})
    (change,) = order.changes
    assert order.refunds == [trivet.Refund(change.at, "desk", "torn", "r", Decimal("6.10"), {name: 1})]
    assert (change.returns, listed.refunds, listed.changed) == ({name: 1}, [], None)
    assert db.table("product_stock").get(name).json == 1
    assert refusal(db.orders.update, order.id, who="desk", returns={name: 2}, request_id="more").order == order

    order = db.orders.update(order.id, who="desk", refund=order.kept, request_id="rest")
    assert (order.status, money(order), len(order.refunds)) == ("refunded", (24, 24, 24, 0), 2)
    db.orders.create(key=f"{name}-2", user=name, amount=5, currency="EUR")
    stats = db.orders.stats(name)
    for totals in (stats, stats.currencies["EUR"]):
        assert (totals.spent, totals.total_refunded, totals.ordered) == (5, 24, 29)


def test_only_a_rejection_ends_a_refund(db, name):
    order = buy(db, name)
    for status in ("paid", "refunding"):
        db.orders.transition(order.id, status, who="desk")
    assert refusal(db.orders.transition, order.id, "paid", who="bank").order.status == "refunding"

    order = db.orders.reject_refund(order.id, who="desk", fields={"why": "worn"}, jobs={name: "Sorry"})
    assert (order.status, order.fields, order.changes[-1].rejects_refund) == ("paid", {"why": "worn"}, True)
    assert db.queue(name).get(order.id).text == "Sorry"
    assert refusal(db.orders.reject_refund, order.id, who="desk").order == order


def test_a_late_payment_is_recorded_and_can_be_refunded(db, name):
    order = buy(db, name)
    db.orders.transition(order.id, "cancelled", who="desk")
    for event in ("first", "first", "second"):
        order = refusal(db.orders.transition, order.id, "paid", who="bank", request_id=event).order
        assert (order.status, money(order)) == ("cancelled", (24, 24, 0, 24))
    assert [change.late_payment for change in order.changes] == [24]
    for each in (order, *db.orders.of_user(name)):
        assert (str(each.late_payment), each.fields) == ("24.00", {})

    assert db.orders.update(order.id, who="bank", refund=order.kept, request_id="back").kept == 0


def test_a_payment_revives_an_order_that_has_timed_out(db, name):
    order = buy(db, name, pay_within=0.001)
    eventually(lambda: db.orders.get(order.id).status == "cancelled")
    assert db.orders.transition(order.id, "paid", who="bank").kept == 24
    assert db.table("product_stock").get(name).json == 0


@pytest.mark.parametrize("text", ["short", LONG_TEXT], ids=["small", "large"])
def test_a_conflict_has_the_order_and_is_final_after_a_lost_attempt(db, name, text, monkeypatch):
    order = db.orders.create(key=name, user=name, amount=1, fields={"text": text})
    paths = []

    def losing_the_first(call):
        def attempt(node, method, *arguments):
            if method.path.startswith("/trivet.orders."):
                paths.append(method.path.rpartition("/")[2])
                if len(paths) == 1:
                    raise trivet.Undetermined("the answer is lost")
            return call(node, method, *arguments)

        return attempt

    for node in (trivet.aio._node.Node, trivet._sync._node.Node):
        monkeypatch.setattr(node, "call", losing_the_first(node.call))
    conflict = refusal(db.orders.transition, order.id, "shipped", who="store")
    assert (conflict.order, conflict.order.changed) == (order, order.changed)

    needs_read = text == LONG_TEXT and isinstance(db, trivet.Client)
    assert paths == ["Transition", "Transition", *["GetOrder"] * needs_read]


def test_a_conflict_of_an_older_node_gets_its_order_from_a_read(connect, older):
    older.reason, shop = "PRECONDITION_FAILED", connect(older.endpoint).orders
    assert refusal(shop.transition, "o", "paid", who="bank").order is None

    older.responses["GetOrder"] = messages.GetOrderResponse(order={"status": 5, "amount": "1.00"}).SerializeToString()
    order = refusal(shop.transition, "o", "paid", who="bank").order
    assert (order.status, order.kept) == ("cancelled", 0)


def test_a_sync_finds_each_change_to_the_millisecond(db, name):
    first, _ = (db.orders.create(key=f"{name}-{n}", user=name, amount=1) for n in range(2))
    seen = max(order.changed for order in db.orders.export(user=name))

    def change():
        order = db.orders.update(first.id, who="desk", fields={"street": "Elm 1"})
        return order if order.changed > seen else None

    order = eventually(change)
    assert order.updated == first.updated
    for since, wanted in ((order.changed, [order]), (order.changed + timedelta(milliseconds=1), [])):
        selection = {"user": name, "changed_since": since}
        assert db.orders.export(**selection).all() == db.orders.all(**selection).all() == wanted
        assert (db.orders.page(**selection).orders, db.orders.count(**selection)) == (wanted, len(wanted))


@pytest.mark.parametrize("start", [0, 1_799_166_000_000, 253_402_300_000_000])
def test_a_time_keeps_its_millisecond(start):
    times = range(start, start + 1_000)
    assert [inputs.moment("time", decode.moment(millis)) for millis in times] == list(times)


def test_an_erasure_keeps_the_fields_that_the_shop_has_named(trivet_endpoints, connect):
    shop = connect(trivet_endpoints).orders
    shop.set_up(shards=1)
    content = {"amount": 1, "fields": {"vat": 19, "street": "Elm 1"}, "items": [Item("cup", fields={"text": "Ana"})]}
    ana, ben = (shop.create(key=user, user=user, **content).id for user in ("ana", "ben"))
    for order_id in (ana, ben):
        shop.transition(order_id, "cancelled", who="desk")
    assert shop.erase("ana", dry_run=True).removed_fields == ["items.text", "street", "vat"]
    refusal(shop.erase, "ana")

    with pytest.raises(TypeError, match="keep"):
        shop.set_up(keep="vat")
    shop.set_up(keep=["vat"])
    shop.set_up()
    assert (shop.erase("ana").removed_fields, shop.get(ana).fields) == (["items.text", "street"], {"vat": 19})

    shop.set_up(keep=[])
    assert (shop.erase("ben").removed_fields, shop.get(ben).fields) == (["items.text", "street", "vat"], {})


def test_the_list_of_a_user_selects_by_status_as_a_page_does(db, name):
    paid = db.orders.transition(buy(db, name).id, "paid", who="bank")
    db.orders.create(key=f"{name}-2", user=name, amount=1)
    for selection in ({"status": "paid"}, {"status": ["paid", "shipped"]}, {"statuses": ["paid"]}):
        assert [order.id for order in db.orders.of_user(name, **selection)] == [paid.id]
    with pytest.raises(ValueError, match="only one"):
        db.orders.of_user(name, status="paid", statuses=["shipped"])


def test_a_checkout_refreshes_the_cached_balance_of_its_currency(connect, name):
    db, key = connect(near_cache_bytes=1 << 20), f"{{{name}}}/EUR"
    balances = db.table("user_balances")
    balances.put(key, 1_000)
    assert balances.get(key, max_age=600).json == 1_000
    buy(db, name, currency="EUR", debit=4)
    assert balances.get(key, max_age=600).json == 600


def test_an_older_node_gets_no_request_that_it_would_misread(connect, older):
    shop = connect(older.endpoint).orders
    for call in (
        lambda: shop.update("o", who="desk", refund=1, returns={"tea": 1}, request_id="r"),
        lambda: shop.reject_refund("o", who="desk", to="shipped"),
        lambda: shop.count(changed_since=decode.moment(0)),
        lambda: shop.set_up(keep=[]),
        lambda: shop.erase("ana"),
    ):
        with pytest.raises(trivet.Invalid, match="trivet cluster upgrade"):
            call()
    assert not {"UpdateOrder", "CountOrders", "SetUp", "EraseUser"} & set(older.calls)


def test_the_money_of_an_older_node_is_derived(connect, older):
    order = messages.Order(status="ORDER_STATUS_REFUNDED", amount="15.00", refunded="9.00", updated_ms=30)
    listed = messages.ListUserOrdersResponse(orders=[{"order": order}])
    order.changes.add(at_ms=20, who="desk", refund="6.50")
    order.trace.add(at_ms=30, who="bank", to="ORDER_STATUS_REFUNDED")
    older.responses["GetOrder"] = messages.GetOrderResponse(order=order).SerializeToString()
    older.responses |= {"ListUserOrders": listed.SerializeToString(), "UserStats": b""}

    shop = connect(older.endpoint).orders
    found, (entry,) = shop.get("o"), shop.of_user("ana")
    assert money(found) == money(entry) == (24, 24, 24, 0)
    assert [f"{made.who}:{made.amount}" for made in found.refunds] == [":2.50", "desk:6.50", "bank:15.00"]
    assert (found.changed, entry.refunds, shop.stats("ana").total_refunded) == (None, [], None)
