"""A shop. `python3 shop.py PORT` serves its pages, `mails` sends its receipts, and `ship` ships its orders."""

import contextlib
import json
import re
import sys
from collections.abc import Callable
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import trivet

db = trivet.connect(near_cache_bytes=16 << 20)
catalog, stock, carts = db.table("catalog"), db.table("product_stock"), db.table("shop_carts")
Answer = tuple[int, object]


def product_page(product: str) -> Answer:
    """Shows a product. In an outage, it shows the last known state."""
    row = catalog.or_older().get(product, max_age=5)
    if row is None:
        return 404, {"error": "no such product"}
    left = stock.or_older().or_value(0).get(product, max_age=1)
    return 200, {**row.json, "in_stock": left.json if left else 0}


def add_to_cart(user: str, product: str, quantity: str) -> Answer:
    """Sets the quantity of a product. The cart keeps the price that the user has seen, for a day."""
    row = catalog.get(product, max_age=5)
    if row is None:
        return 404, {"error": "no such product"}
    line = {"quantity": int(quantity), "price": row.json["price"]}
    cart = carts.update(user, lambda lines: {**lines, product: line}, default={}, ttl=86_400)
    return 200, {"version": str(cart.version), "lines": cart.json}


def checkout(user: str, version: str) -> Answer:
    """Orders the cart as it was at this version. A repeat returns the same order."""
    cart = carts.get(user, as_of=int(version))
    if cart is None:
        return 404, {"error": "no such cart"}
    lines = cart.json.items()
    try:
        order = db.with_class("critical").on_behalf_of(user).orders.checkout(
            key=f"{user}-{cart.version}",
            user=user,
            items=[trivet.Item(product, line["quantity"], line["price"]) for product, line in lines],
            amount=sum(line["quantity"] * Decimal(line["price"]) for _, line in lines),
            jobs={"shop_mails": {"to": user}},
        )
    except trivet.OutOfStock as short:
        return 409, {"error": f"only {short.available} of {short.product} left"}
    with contextlib.suppress(trivet.Conflict):  # The user has changed the cart since, or this is a repeat.
        carts.delete(user, if_version=cart.version)
    return 200, {"order": order.id, "amount": str(order.amount)}


def my_orders(user: str) -> Answer:
    """Lists the newest orders, including one that was placed a moment ago."""
    orders = db.orders.of_user(user, limit=20)
    return 200, [{"order": order.id, "amount": str(order.amount), "status": order.status} for order in orders]


def on_payment(order_id: str, event: str) -> Answer:
    """Handles an event of the payment service, which can come late, twice and out of order."""
    try:
        order = db.orders.transition(order_id, "paid", who="payments", request_id=event)
    except trivet.Conflict as conflict:
        if conflict.order is None or conflict.order.received == 0:
            raise  # No order has this money, so the service must send the event again.
        order = conflict.order
    if order.status == "cancelled" and order.kept > 0:
        print(f"pay back {order.kept}, with the idempotency key {order.id}", flush=True)
        order = db.orders.update(order.id, who="payments", refund=order.kept, request_id="late-payment")
    return 200, {"status": order.status, "kept": str(order.kept)}


def ship() -> None:
    """Ships the paid orders, without the pieces that refunds have taken off."""
    for order in db.orders.all(status="paid", oldest_first=True):
        with contextlib.suppress(trivet.Conflict):  # The order has changed since, or has nothing left to ship.
            db.orders.transition(order.id, "shipped", who="store", if_revision=order.revision)
            print(f"to {order.user}:", {item.product: item.quantity - item.returned for item in order.items})


def send_receipt(job: trivet.Job) -> None:
    """Prints a mail. If this raises an exception, the queue delivers the job again later."""
    print(f"to {job.json['to']}: thank you for order {job.key}", flush=True)


ROUTES: dict[str, Callable[..., Answer]] = {
    r"GET /products/(\w+)": product_page,
    r"PUT /users/(\w+)/cart/(\w+)/([1-9]\d?)": add_to_cart,
    r"POST /users/(\w+)/checkout/(\d{1,18})": checkout,
    r"GET /users/(\w+)/orders": my_orders,
    r"POST /payments/([\w-]+)/([\w-]+)": on_payment,
}
NO_PAGE: Answer = 404, {"error": "no such page"}


class Pages(BaseHTTPRequestHandler):
    """Stands in for your web framework. A real shop takes the user from a login, and verifies payment events."""

    def answer(self) -> None:
        """Calls the function of a route, and sends its answer as JSON."""
        status, body = NO_PAGE
        for route, page in ROUTES.items():
            if match := re.fullmatch(route, f"{self.command} {self.path}"):
                try:
                    status, body = page(*match.groups())
                except trivet.Invalid as error:
                    status, body = 400, {"error": str(error)}
                except trivet.Error as error:  # Each route is safe to repeat.
                    status, body = 503, {"error": str(error)}
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(body).encode() + b"\n")

    do_GET = do_PUT = do_POST = answer


if __name__ == "__main__":
    if sys.argv[1] == "mails":
        db.queue("shop_mails").work(send_receipt)
    elif sys.argv[1] == "ship":
        ship()
    else:
        ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Pages).serve_forever()
