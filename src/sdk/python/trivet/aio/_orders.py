"""The orders service. Each call prefers the node that leads its rows, and any other node can serve it too."""

import uuid
from collections.abc import Iterable, Mapping
from datetime import datetime
from decimal import Decimal
from functools import partial

from trivet._core import decode, documents, inputs, methods, slots
from trivet._core.inputs import OMITTED, Money, Omitted, Seconds
from trivet._core.routing import Place
from trivet._proto import orders
from trivet.aio._core import LOG, Core
from trivet.aio._pages import Pages
from trivet.aio._reading import Reader
from trivet.errors import Conflict, LowBalance, NotFound, OutOfStock
from trivet.results import Item, Order, OrderStatus, Product, StepRule, UserStats

PAGE_MAX = 500

Items = Mapping[str, int] | Iterable[Item]


class Orders(Reader):
    """Orders, in the tables that `trivet order setup` creates. An amount is a `Decimal`, a text or an integer."""

    def key_for(self, user: str, key: str) -> str:
        """Derives a business key that is stored beside the user's orders, so that one Raft group creates the order.

        The same arguments always give the same key, and different ones never do. The result is another business key
        than `key`: use it only for carts that were never submitted under `key`.
        """
        return slots.business_key(inputs.text("the user", user), inputs.text("the business key", key))

    async def create(
        self,
        *,
        key: str,
        user: str,
        amount: Money,
        items: Items = (),
        fields: Mapping[str, object] | None = None,
        created: datetime | None = None,
        request_id: str | None = None,
    ) -> Order:
        """Submits an order, once for each business key. A second submission returns that order with `duplicate`.

        `items` is a list of `Item`, or maps products to quantities. Raises `AlreadyExists` if the key belongs to an
        order with other content. `request_id` identifies the request across processes.
        """
        request = _submission(key, user, amount, items, fields, created, request_id)
        return await self._submit(request)

    async def create_credit_note(
        self,
        *,
        key: str,
        user: str,
        amount: Money,
        items: Items = (),
        fields: Mapping[str, object] | None = None,
        created: datetime | None = None,
        request_id: str | None = None,
    ) -> Order:
        """Like `create`, but the shop owes the amount to the user. The order has it as its `credit`."""
        request = _submission(key, user, amount, items, fields, created, request_id)
        request.credit, request.amount = request.amount, ""
        return await self._submit(request)

    async def checkout(
        self,
        *,
        key: str,
        user: str,
        amount: Money,
        items: Items,
        fields: Mapping[str, object] | None = None,
        debit: Money | None = None,
        pay_within: Seconds | None = None,
        jobs: Mapping[str, object] | None = None,
        job_delays: Mapping[str, Seconds] | None = None,
        created: datetime | None = None,
        request_id: str | None = None,
    ) -> Order:
        """Takes the stock, debits the user's balance, creates the order and puts its jobs, together or not at all.

        `jobs` maps queues to bodies, and `job_delays` maps some of these queues to delays. The key of each job is the
        order's id. Raises `OutOfStock` or `LowBalance`.
        """
        bodies, delays = dict(jobs or {}), dict(job_delays or {})
        if not delays.keys() <= bodies.keys():
            raise ValueError("job_delays names a queue that is not in jobs")
        request = orders.CheckoutRequest(
            order=_submission(key, user, amount, items, fields, created, request_id),
            debit="" if debit is None else inputs.money("debit", debit),
            pay_within_ms=None if pay_within is None else inputs.millis("pay_within", pay_within, 0.001),
        )
        for name, body in bodies.items():
            delay = inputs.millis("the delay of a job", delays.get(name, 0))
            request.jobs.add(queue=inputs.text("the name of a queue", name), body=inputs.value(body), delay_ms=delay)
        core = self._cores.current()
        # The stock of the first product coordinates the transaction, unless the node knows a better seller.
        first = min((item.product_id.encode() for item in request.order.items), default=None)
        try:
            answer = await core.call(methods.CHECKOUT, request, self._origin, core.map.locate("product_stock", first))
        finally:
            core.forget([("product_stock", item.product_id.encode()) for item in request.order.items])
            core.forget([("user_balances", user.encode())])
        if answer.HasField("order"):
            return _placed(request.order, answer)
        if answer.HasField("shortage"):
            short = answer.shortage
            error = OutOfStock(f"{short.product_id} is short: {short.wanted} wanted, {short.available} in stock")
            error.product, error.wanted, error.available = short.product_id, short.wanted, short.available
            raise error
        if answer.HasField("low_balance"):
            low = LowBalance(f"the balance of user {user} is less than {request.debit}")
            low.balance = answer.low_balance
            raise low
        raise Conflict("the checkout was refused, and nothing has changed")

    async def transition(
        self,
        order_id: str,
        to: OrderStatus,
        *,
        who: str,
        note: str = "",
        if_version: int | Omitted = OMITTED,
        request_id: str | None = None,
    ) -> Order:
        """Changes the status of an order. Raises `Conflict` if its status or version does not allow the step.

        A repeat with the same `request_id`, such as the id of a payment, has no second effect. For a named step, use
        `update`.
        """
        request = orders.TransitionRequest(
            order_id=inputs.text("the id of the order", order_id),
            to=_status(to),
            who=inputs.text("who", who),
            note=inputs.text("note", note, empty=True),
            if_version=None if if_version is OMITTED else inputs.integer("if_version", if_version),
            request_id=_request_id(request_id),
        )
        core = self._cores.current()
        answer = await core.call(methods.TRANSITION, request, self._origin, _place_of_order(core, order_id))
        return decode.order(answer.order, answer.version, repeated=answer.repeated)

    async def update(
        self,
        order_id: str,
        *,
        who: str,
        to: str | None = None,
        refund: Money | None = None,
        fields: Mapping[str, object] | None = None,
        note: str = "",
        if_version: int | Omitted = OMITTED,
        request_id: str | None = None,
    ) -> Order:
        """Moves an order to a status or named step, refunds a part of it, and sets own fields, together or not at all.

        A field with the value `None` is removed. A refund needs a `request_id`, and is made once for each. Raises
        `Conflict` if the order does not allow the step or the refund.
        """
        if refund is not None and request_id is None:
            raise ValueError("a refund needs a request_id, such as the number of the return, so that a repeat is safe")

        request = orders.UpdateOrderRequest(
            order_id=inputs.text("the id of the order", order_id),
            who=inputs.text("who", who),
            to=None if to is None else inputs.text("to", to),
            refund=None if refund is None else inputs.money("refund", refund),
            fields=_fields(fields),
            note=inputs.text("note", note, empty=True),
            if_version=None if if_version is OMITTED else inputs.integer("if_version", if_version),
            request_id=_request_id(request_id),
        )
        core = self._cores.current()
        answer = await core.call(methods.UPDATE_ORDER, request, self._origin, _place_of_order(core, order_id))
        return decode.order(answer.order, answer.version, archived=answer.archived, repeated=answer.repeated)

    async def steps(self) -> dict[str, StepRule]:
        """Returns the shop's named steps and restricted statuses, by name."""
        answer = await self._cores.current().call(methods.GET_STEPS, orders.GetStepsRequest(), self._origin)
        return {rule.name: decode.step_rule(rule) for rule in answer.steps}

    async def set_steps(self, steps: Mapping[str, StepRule]) -> None:
        """Replaces the shop's named steps, such as `{"packed": StepRule(status="paid", after=["paid"])}`."""
        if not isinstance(steps, Mapping):
            raise inputs.wrong_type("steps", "a dict", steps)

        request = orders.SetStepsRequest()
        for name, rule in steps.items():
            if not isinstance(rule, StepRule):
                raise inputs.wrong_type("a step", "a trivet.StepRule", rule)
            request.steps.add(
                name=inputs.text("the name of a step", name),
                status=None if rule.status is None else _status(rule.status),
                after=[inputs.text("a name in after", place) for place in inputs.many("after", rule.after)],
            )
        await self._cores.current().call(methods.SET_STEPS, request, self._origin)

    async def get(self, order_id: str) -> Order | None:
        """Reads an order with its trace, also from the archive. `None` if there is none."""
        build = partial(orders.GetOrderRequest, order_id=inputs.text("the id of the order", order_id))
        core = self._cores.current()
        place = _place_of_order(core, order_id)
        try:
            answer = await self._read(core, methods.GET_ORDER, build, self._level, place)
        except NotFound as error:
            if error.reason != "UNKNOWN_DOCUMENT":
                raise
            return None
        return decode.order(answer.order, answer.version, archived=answer.archived)

    def of_user(
        self,
        user: str,
        *,
        statuses: Iterable[OrderStatus] = (),
        since: datetime | None = None,
        until: datetime | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pages[Order]:
        """Lists the orders of a user, newest first and without traces."""
        request = partial(
            orders.ListUserOrdersRequest,
            user_id=inputs.text("the user", user),
            statuses=[_status(status) for status in inputs.many("statuses", statuses)],
            since_ms=None if since is None else inputs.moment("since", since),
            until_ms=None if until is None else inputs.moment("until", until),
        )

        async def fetch(cursor: bytes, limit: int) -> tuple[list[Order], bytes | None]:
            build = partial(request, page_token=cursor, page_size=min(limit, PAGE_MAX))
            core = self._cores.current()
            place = core.map.locate_partition("orders_by_user", user)
            page = await self._read(core, methods.LIST_ORDERS, build, self._level, place)
            return [decode.order(listed.order, listed.version) for listed in page.orders], page.page_token or None

        return Pages(fetch, limit, cursor)

    async def stats(self, user: str, *, with_archived: bool = False) -> UserStats:
        """Returns the number and the total amount of a user's orders."""
        build = partial(orders.UserStatsRequest, user_id=inputs.text("the user", user), with_archived=with_archived)
        core = self._cores.current()
        place = core.map.locate_partition("orders_by_user" if with_archived else "user_stats", user)
        answer = await self._read(core, methods.USER_STATS, build, self._level, place)
        first = decode.moment(answer.first_ms) if answer.HasField("first_ms") else None
        last = decode.moment(answer.last_ms) if answer.HasField("last_ms") else None
        credited, net = decode.amount(answer.credited), decode.amount(answer.net)
        return UserStats(answer.orders, Decimal(answer.spent or 0), first, last, credited, net)

    async def product(self, product_id: str) -> Product | None:
        """Reads a product from the view `products`. `None` if there is none."""
        build = partial(orders.GetProductRequest, product_id=inputs.text("the id of the product", product_id))
        core = self._cores.current()
        place = core.map.locate_partition("products", product_id)
        try:
            answer = await self._read(core, methods.GET_PRODUCT, build, self._level, place)
        except NotFound as error:
            if error.reason != "UNKNOWN_DOCUMENT":
                raise
            return None
        base, spec, price = (documents.parse(part or "null") for part in (answer.base, answer.spec, answer.price))
        return Product(answer.product_id, base, spec, price, answer.version)

    async def _submit(self, request: orders.CreateOrderRequest) -> Order:
        core = self._cores.current()
        place = core.map.locate_partition("orders", request.user_id)
        return _placed(request, await core.call(methods.CREATE_ORDER, request, self._origin, place))


def _place_of_order(core: Core, order_id: str) -> Place:
    return core.map.locate("orders", order_id.encode())


def _status(name: str) -> str:
    if name not in decode.ORDER_STATUSES:
        raise ValueError(f"unknown status {name!r}: use one of {', '.join(decode.ORDER_STATUSES)}")
    return f"ORDER_STATUS_{name.upper()}"


def _request_id(given: str | None) -> str:
    return uuid.uuid4().hex if given is None else inputs.text("request_id", given)


def _fields(fields: Mapping[str, object] | None) -> str:
    if fields is not None and not isinstance(fields, Mapping):
        raise inputs.wrong_type("fields", "a dict", fields)
    return documents.to_json(fields) if fields else ""


def _placed(request: orders.CreateOrderRequest, answer: orders.CreateOrderResponse | orders.CheckoutResponse) -> Order:
    order = decode.order(answer.order, answer.version, answer.duplicate, answer.archived)
    if any(item.fields for item in request.items) and not any(item.fields for item in order.items):
        LOG.warning("order %s lacks the fields of its items: they need nodes of 0.5 or later", order.id)
    return order


def _submission(
    key: str,
    user: str,
    amount: Money,
    items: Items,
    fields: Mapping[str, object] | None,
    created: datetime | None,
    request_id: str | None,
) -> orders.CreateOrderRequest:
    key = inputs.text("the business key", key)
    request = orders.CreateOrderRequest(
        request_id=slots.new_request_id(key) if request_id is None else inputs.text("request_id", request_id),
        business_key=key,
        user_id=inputs.text("the user", user),
        amount=inputs.money("amount", amount),
        fields=_fields(fields),
        created_ms=None if created is None else inputs.moment("created", created),
    )
    listed = [Item(*pair) for pair in items.items()] if isinstance(items, Mapping) else inputs.many("items", items)
    for item in listed:
        if not isinstance(item, Item):
            raise inputs.wrong_type("an item", "a trivet.Item", item)
        request.items.add(
            product_id=inputs.text("the product", item.product),
            quantity=inputs.integer("the quantity", item.quantity, 1, inputs.UINT32_MAX),
            price="" if item.price is None else inputs.money("the price", item.price),
            fields=_fields(item.fields),
        )
    return request
