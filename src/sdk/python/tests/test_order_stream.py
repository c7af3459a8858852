"""Calls of orders on the pipelined stream, and the feature level that they need."""

import contextlib

import pytest
from conftest import TIMEOUT, eventually
from mock_node import MockNode

import trivet
from trivet._core.options import CLASSES, RANKS_PER_CLASS
from trivet._io.aio.pipeline import MESSAGE_BYTES
from trivet._io.channel import Channel
from trivet._proto import kv, orders

CHANGES = ["CreateOrder", "Checkout", "Transition", "UpdateOrder"]
READS = ["GetOrder", "ListUserOrders", "UserStats"]
TRACEPARENT = "00-5d1c7e20a9b34f6880c2e4f7a1b3d596-7c3e91a04b6d28f5-01"


@pytest.fixture
def node():
    with contextlib.closing(MockNode()) as node:
        found = orders.GetOrderResponse(header=kv.Header(as_of=7), order=orders.Order(order_id="o", amount="1.00"))
        node.responses = dict.fromkeys([*CHANGES, "GetOrder"], found.SerializeToString())
        node.responses |= {"ListUserOrders": b"", "UserStats": b""}
        node.level = 6
        yield node


@pytest.fixture
def aio(loop):
    """Connects with the client that has a stream."""
    with contextlib.ExitStack() as clients:

        def connect(endpoint):
            db = loop.wrap(trivet.aio.connect(endpoint, timeout=TIMEOUT))
            clients.callback(db.close)
            return db

        yield connect


def make_each_call(shop, name):
    order = shop.create(key=name, user=name, amount=1)
    shop.checkout(key=f"{name}-2", user=name, amount=1, items={name: 1})
    shop.transition(order.id, "paid", who="till")
    shop.update(order.id, who="till", to="shipped")
    return shop.get(order.id), shop.of_user(name).all(), shop.stats(name)


def class_of(call):
    return CLASSES[(call.rank - 1) // RANKS_PER_CLASS]


def test_a_node_serves_orders_without_a_unary_call(aio, admin, endpoint, name, monkeypatch):
    admin.orders.set_up(checkout=True, shards=1)
    admin.table("product_stock").increment(name, 1)
    paths, unary = [], Channel.unary

    def record(channel, method, *arguments, **options):
        paths.append(method.path)
        return unary(channel, method, *arguments, **options)

    monkeypatch.setattr(Channel, "unary", record)
    shop = aio(endpoint).orders
    order, listed, stats = make_each_call(shop, name)
    assert (order.status, len(listed), stats.orders, shop.get("o-none")) == ("shipped", 2, 2, None)
    with pytest.raises(trivet.OutOfStock):
        shop.checkout(key=f"{name}-3", user=name, amount=1, items={name: 1})
    with pytest.raises(trivet.AlreadyExists):
        shop.create(key=name, user=name, amount=2)
    assert paths and not [path for path in paths if path.startswith("/trivet.orders.")]


def test_a_call_on_the_stream_has_the_fields_of_its_caller(aio, node):
    db = aio(node.endpoint)
    make_each_call(db.orders, "ana")
    assert [call.service.method for call in node.service_calls] == [
        f"/trivet.orders.v1.Orders/{method}" for method in CHANGES + READS
    ]
    assert list(map(class_of, node.service_calls)) == ["critical"] * len(CHANGES) + ["normal"] * len(READS)

    db.with_class("bulk").on_behalf_of("Müller").traced(TRACEPARENT).orders.create(key="k", user="ben", amount=1)
    call = node.service_calls[-1]
    assert (class_of(call), call.user, call.traceparent, call.seen) == ("bulk", "Müller", TRACEPARENT, 7)
    assert call.deadline_ms > 0 and orders.CreateOrderRequest.FromString(call.service.request).user_id == "ben"


def test_a_retry_on_the_stream_repeats_the_request(aio, node):
    node.responses["CreateOrder"] = b"\xff"
    with pytest.raises(trivet.Undetermined):
        aio(node.endpoint).within(2).orders.create(key="k", user="ana", amount=1)
    assert len(node.service_calls) > 1 and len({call.service.request for call in node.service_calls}) == 1


def test_a_large_order_is_a_unary_call(aio, node):
    aio(node.endpoint).orders.create(key="k", user="ana", amount=1, fields={"text": "x" * MESSAGE_BYTES})
    assert "CreateOrder" in node.calls and not node.service_calls


def test_calls_are_unary_until_the_level_is_raised(aio, node, monkeypatch):
    monkeypatch.setattr("trivet.aio._node.LEVEL_EVERY", 0.01)
    node.level = 5
    shop = aio(node.endpoint).orders
    make_each_call(shop, "ana")
    assert set(node.calls) >= {*CHANGES, *READS} and not node.service_calls

    node.level = 6
    eventually(lambda: shop.get("o") and node.service_calls)


def test_a_step_or_a_filter_is_refused_while_a_node_could_ignore_it(connect, node):
    node.level, node.responses["CountOrders"] = 5, orders.CountOrdersResponse(count=3).SerializeToString()
    shop = connect(node.endpoint).orders
    for read in (shop.count, shop.page, lambda **selection: shop.export(**selection).all()):
        for selection in ({"step": "packed"}, {"filter": [("amount", ">", 1)]}):
            with pytest.raises(trivet.Invalid, match="trivet cluster upgrade"):
                read(**selection)
    assert shop.count() == 3

    node.level = 6
    assert shop.count(step="packed") == 3


def test_a_new_stream_does_not_inherit_the_level(aio, node, proxy):
    with contextlib.closing(MockNode()) as older:
        older.level, older.responses, proxy.target = 5, node.responses, node.endpoint
        shop = aio(proxy.endpoint).orders
        assert shop.get("o") and node.service_calls

        proxy.target = older.endpoint
        proxy.cut("pass")
        assert shop.get("o") and "GetOrder" in older.calls
