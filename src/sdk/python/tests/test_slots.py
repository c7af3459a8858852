"""Ids beside a tag, and the node that each order call goes to."""

import zlib
from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest
from conftest import eventually

import trivet
from trivet._core import slots
from trivet._proto import admin, orders

TABLES = ["orders", "orders_by_user", "user_stats", "product_stock"]


def slot(text):
    return zlib.crc32(text.encode()) >> 16


def test_every_slot_has_the_same_ending_as_in_rust():
    endings = [slots.ending_in_slot("id-", wanted) for wanted in range(65_536)]
    assert [slot("id-" + ending) for ending in endings] == list(range(65_536))
    assert zlib.crc32("".join(endings).encode()) == 672_596_535


def test_tags_are_encoded_as_in_views():
    for tag, ending in [("ana", "0etg"), ("Müller", "0tff"), ("a}b", "1rvc"), (42, "2ng1"), ("42", "2ng1")]:
        assert trivet.beside("invoice-7-", tag) == "invoice-7-" + ending
    assert trivet.beside("größe{", "50%") == "größe{0jcm"

    for text, tag, error in [("{a}", "a", ValueError), ("x", "", ValueError), ("x", 1.0, TypeError), (1, 1, TypeError)]:
        with pytest.raises(error):
            trivet.beside(text, tag)


def test_the_rows_of_an_order_with_a_derived_key_share_a_slot(db, cli, name):
    assert db.orders.key_for("ana", "cart-23") == "ana/cart-23~383c"
    assert db.orders.key_for("Müller", "{a} b") == "M%C3%BCller/{a} b~3g4r"

    cli("order", "setup")
    order = db.orders.create(key=db.orders.key_for("Müller", name), user="Müller", amount=1)
    request_id = db.table("orders").get(order.id).json["trace"][0]["request_id"]
    rows = [f"key/{slots.percent_encoded(order.key)}", f"request/{request_id}"]
    assert all(db.table("order_keys").get(row) is not None for row in rows)
    assert {slot(row) for row in [order.id, *rows]} == {slot("M%C3%BCller")}


class MockNode(grpc.GenericRpcHandler):
    """Answers each order call with an order, and adds its own id to `served`."""

    def __init__(self, number, topology, served):
        self.number, self.topology, self.served = number, topology, served
        self.server = grpc.server(ThreadPoolExecutor(2), [self])
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        topology.nodes.add(id=number, address=self.address)
        self.server.start()

    def service(self, details):
        answer = orders.GetOrderResponse()
        if details.method.endswith("/Topology"):
            answer = self.topology
        elif details.method.startswith("/trivet.orders"):
            self.served.append(self.number)
            if "User" not in details.method:
                answer = orders.GetOrderResponse(order=orders.Order(status="ORDER_STATUS_PAID", amount="1.00"))
        return grpc.unary_unary_rpc_method_handler(lambda *_: answer.SerializeToString())


def test_order_calls_go_to_the_leader_of_their_slot_or_else_to_any_node(connect, request):
    # Node 1 leads the lower half of the slots, and node 2 the upper half.
    topology, served = admin.TopologyResponse(), []
    for number, table in enumerate(TABLES, 1):
        shards = topology.tables.add(name=table, partitioning=admin.HASH, view="user" in table).shards
        shards.add(id=2 * number, start=bytes(4), leader=1)
        shards.add(id=2 * number + 1, start=bytes(4) + b"\x80\0", leader=2)
    nodes = [MockNode(number, topology, served) for number in (1, 2)]
    request.addfinalizer(lambda: [node.server.stop(0).wait() for node in nodes])
    shop = connect([node.address for node in nodes]).orders
    eventually(lambda: shop.at(max_age=1).get("o") and set(served) == {1, 2})

    def nodes_of_job(user):
        served.clear()
        key = trivet.beside("k", user)
        shop.create(key="cart", user=user, amount=1)
        shop.checkout(key="cart", user="other", amount=1, items={"z": 1, key: 1})
        shop.transition(key, "paid", who="till")
        shop.update(key, who="till", to="shipped")
        shop.get(key)
        shop.of_user(user).all()
        shop.stats(user)
        return set(served)

    tags = {"ana": "ana", "42": "42", "Müller": "M%C3%BCller", "a}b": "a%7Db", "123456789": "123456789"}
    for user, tag in tags.items():
        assert nodes_of_job(user) == {1 + slot(tag) // 0x8000}, user

    nodes[1].server.stop(0).wait()
    assert nodes_of_job("123456789") == {1}
