"""The orders service. Each call prefers the node that leads its rows, and any other node can serve it too."""

from collections.abc import Callable, Iterable, Mapping
from datetime import datetime
from functools import partial

from google.protobuf.message import DecodeError

from trivet._core import decode, documents, failures, inputs, methods, order_inputs, slots
from trivet._core.inputs import OMITTED, Money, Omitted, Seconds
from trivet._core.methods import Method, R
from trivet._core.order_inputs import Items, Statuses
from trivet._core.routing import Place
from trivet._proto import orders
from trivet.aio._all_orders import PAGE_MAX, AllOrders
from trivet.aio._core import Core
from trivet.aio._pages import Pages
from trivet.errors import Conflict, Error, NotFound
from trivet.results import Order, OrderStatus, Product, StepRule, UserStats


class Orders(AllOrders):
    """Orders, in the tables that `set_up` creates. An amount is a `Decimal`, a text or an integer."""

    async def set_up(
        self,
        *,
        checkout: bool = False,
        archived_stats: bool = False,
        index: bool = False,
        products: bool = False,
        keep: Iterable[str] | None = None,
        shards: int | None = None,
        dry_run: bool = False,
    ) -> dict[str, str]:
        """Creates the missing tables and views of orders, as `trivet order setup` does. It may take 30 seconds.

        `checkout` adds the tables of checkouts, and `products` the tables and the view for `product`. `index` adds
        views, with which lists and counts of all orders need no scan. `archived_stats` adds the views of the archive,
        as an upgraded cluster does in any case. Each table starts with `shards` shards.

        `keep` replaces the list of the own fields that `erase` keeps, such as `["vat", "items.vat_rate"]`. With an
        empty list, it keeps none. Until the list was set once, an erasure that would remove a field fails.

        Returns the state of each table and view by name: `created`, `present`, or with `dry_run` `missing`.
        """
        request = orders.SetUpRequest(
            checkout=inputs.flag("checkout", checkout),
            archived_stats=inputs.flag("archived_stats", archived_stats),
            index=inputs.flag("index", index),
            products=inputs.flag("products", products),
            keep=order_inputs.kept_fields(keep),
            shards=0 if shards is None else inputs.integer("shards", shards, 1, inputs.UINT32_MAX),
            dry_run=inputs.flag("dry_run", dry_run),
        )
        method = methods.SET_UP_ORDERS
        if keep is not None:
            method = method.needing(methods.BOOKS_LEVEL, "kept fields")

        origin = self.within(max(self._origin.timeout, methods.DEFINE_TIMEOUT))._origin
        answer = await self._cores.current().call(method, request, origin)
        return {made.name: made.state for made in answer.objects}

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
        currency: str | None = None,
        items: Items = (),
        fields: Mapping[str, object] | None = None,
        created: datetime | None = None,
        request_id: str | None = None,
    ) -> Order:
        """Submits an order, once for each business key. A second submission returns that order with `duplicate`.

        `items` is a list of `Item`, or maps products to quantities. Raises `AlreadyExists` if the key belongs to an
        order with other content. `request_id` identifies the request across processes. `currency` has three capital
        letters, such as `EUR`, and never changes.
        """
        request = order_inputs.submission(key, user, amount, currency, items, fields, created, request_id)
        return await self._submit(request)

    async def create_credit_note(
        self,
        *,
        key: str,
        user: str,
        amount: Money,
        currency: str | None = None,
        items: Items = (),
        fields: Mapping[str, object] | None = None,
        created: datetime | None = None,
        request_id: str | None = None,
    ) -> Order:
        """Like `create`, but the shop owes the amount to the user. The order has it as its `credit`."""
        request = order_inputs.submission(key, user, amount, currency, items, fields, created, request_id)
        request.credit, request.amount = request.amount, ""
        return await self._submit(request)

    async def checkout(
        self,
        *,
        key: str,
        user: str,
        amount: Money,
        currency: str | None = None,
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
        request = orders.CheckoutRequest(
            order=order_inputs.submission(key, user, amount, currency, items, fields, created, request_id),
            debit="" if debit is None else inputs.money("debit", debit),
            pay_within_ms=None if pay_within is None else inputs.millis("pay_within", pay_within, 0.001),
        )
        for job in order_inputs.jobs(jobs, job_delays):
            request.jobs.add(queue=job.queue, body=job.body, delay_ms=job.delay_ms)

        core = self._cores.current()
        # The stock of the first product coordinates the transaction, unless the node knows a better seller.
        first = min((item.product_id.encode() for item in request.order.items if not item.no_stock), default=None)
        try:
            answer = await core.call(methods.CHECKOUT, request, self._origin, core.map.locate("product_stock", first))
        finally:
            core.forget([("product_stock", item.product_id.encode()) for item in request.order.items])
            balances = [user] if currency is None else [user, f"{{{user}}}/{currency}"]
            core.forget([("user_balances", balance.encode()) for balance in balances])
        if answer.HasField("order"):
            return _placed(answer)

        # On the pipelined stream and below feature level 6, a refusal is a response.
        if answer.HasField("shortage"):
            raise failures.out_of_stock(answer.shortage.product_id, answer.shortage.wanted, answer.shortage.available)
        if answer.HasField("low_balance"):
            raise failures.low_balance(answer.low_balance)
        raise Conflict("the checkout was refused, and nothing has changed")

    async def transition(
        self,
        order_id: str,
        to: OrderStatus,
        *,
        who: str,
        note: str = "",
        if_version: int | Omitted = OMITTED,
        if_revision: int | Omitted = OMITTED,
        request_id: str | None = None,
    ) -> Order:
        """Changes the status of an order. Raises `Conflict` if its status, version or revision does not allow it.

        That error has the current order in `order`. A repeat with the same `request_id`, such as the id of a payment,
        has no second effect. For a named step, use `update`.

        A payment revives an order that has timed out, if its stock and its debit are still there. Any other cancelled
        order records the payment and raises `Conflict`: refund its `kept`.
        """
        request = orders.TransitionRequest(
            order_id=inputs.text("the id of the order", order_id),
            to=order_inputs.status(to),
            who=inputs.text("who", who),
            note=inputs.text("note", note, empty=True),
            if_version=None if if_version is OMITTED else inputs.integer("if_version", if_version),
            if_revision=order_inputs.revision(if_revision),
            request_id=order_inputs.request_id(request_id),
        )

        answer = await self._change(methods.TRANSITION, request)
        return decode.order(answer.order, answer.version, repeated=answer.repeated)

    async def update(
        self,
        order_id: str,
        *,
        who: str,
        to: str | None = None,
        refund: Money | None = None,
        returns: Mapping[str, int] | None = None,
        fields: Mapping[str, object] | None = None,
        user: str | None = None,
        jobs: Mapping[str, object] | None = None,
        job_delays: Mapping[str, Seconds] | None = None,
        note: str = "",
        if_version: int | Omitted = OMITTED,
        if_revision: int | Omitted = OMITTED,
        request_id: str | None = None,
    ) -> Order:
        """Moves an order to a status, named step or other user, makes a refund, sets own fields, and puts jobs.

        All of these take effect together or not at all. A field with the value `None` is removed. Raises `Conflict`,
        with the current order in `order`, if the order does not allow the step or the refund.

        `refund` is an amount. If it leaves nothing, the order becomes `refunded`. `returns` maps products to the pieces
        that leave the order; those that its checkout has taken return to the stock. Both need a `request_id`, and take
        effect once for each.

        `jobs` and `job_delays` are as in `checkout`. `"QUEUE/NAME"` in place of a queue gives the job the key
        `ORDER_ID/NAME`. Raises `Conflict` if a queue still knows the key of its job.
        """
        if (refund is not None or returns) and request_id is None:
            raise ValueError("a refund needs a request_id, such as the number of the return, so that a repeat is safe")

        request = orders.UpdateOrderRequest(
            order_id=inputs.text("the id of the order", order_id),
            who=inputs.text("who", who),
            to=None if to is None else inputs.text("to", to),
            refund=None if refund is None else inputs.money("refund", refund),
            returns=order_inputs.returns(returns),
            fields=order_inputs.fields(fields),
            user_id=None if user is None else inputs.text("the user", user),
            jobs=[order_inputs.update_job(job) for job in order_inputs.jobs(jobs, job_delays)],
            note=inputs.text("note", note, empty=True),
            if_version=None if if_version is OMITTED else inputs.integer("if_version", if_version),
            if_revision=order_inputs.revision(if_revision),
            request_id=order_inputs.request_id(request_id),
        )

        # An older node would refund the money, and overlook the pieces.
        return await self._update(request, "returned items" if request.returns else None)

    async def reject_refund(
        self,
        order_id: str,
        *,
        who: str,
        to: OrderStatus | None = None,
        fields: Mapping[str, object] | None = None,
        jobs: Mapping[str, object] | None = None,
        job_delays: Mapping[str, Seconds] | None = None,
        note: str = "",
        if_version: int | Omitted = OMITTED,
        if_revision: int | Omitted = OMITTED,
        request_id: str | None = None,
    ) -> Order:
        """Rejects the refund of an order that is `refunding`, so that it gets its former status again.

        Only an order that was imported without a trace needs that status in `to`. The other arguments are as in
        `update`. Raises `Conflict`, with the current order in `order`, if no refund is in progress.
        """
        request = orders.UpdateOrderRequest(
            order_id=inputs.text("the id of the order", order_id),
            reject_refund=True,
            who=inputs.text("who", who),
            to=None if to is None else inputs.text("to", to),
            fields=order_inputs.fields(fields),
            jobs=[order_inputs.update_job(job) for job in order_inputs.jobs(jobs, job_delays)],
            note=inputs.text("note", note, empty=True),
            if_version=None if if_version is OMITTED else inputs.integer("if_version", if_version),
            if_revision=order_inputs.revision(if_revision),
            request_id=order_inputs.request_id(request_id),
        )

        # An older node refuses a bare rejection as an empty update. Of any other, it would apply only the rest.
        is_bare = not (request.to or request.fields or request.jobs)
        return await self._update(request, None if is_bare else "rejections with to, fields or jobs")

    async def steps(self) -> dict[str, StepRule]:
        """Returns the shop's named steps and restricted statuses, by name."""
        answer = await self._cores.current().call(methods.GET_STEPS, orders.GetStepsRequest(), self._origin)
        return {rule.name: decode.step_rule(rule) for rule in answer.steps}

    async def set_steps(self, steps: Mapping[str, StepRule]) -> None:
        """Replaces the shop's named steps, such as `{"packed": StepRule(status="paid", after=["paid"])}`."""
        if not isinstance(steps, Mapping):
            raise inputs.wrong_type("steps", "a dict", steps)

        request = orders.SetStepsRequest(steps=[order_inputs.step_rule(name, rule) for name, rule in steps.items()])
        await self._cores.current().call(methods.SET_STEPS, request, self._origin)

    async def get(self, order_id: str) -> Order | None:
        """Reads an order with its trace, also from the archive. `None` if there is none."""
        build = partial(orders.GetOrderRequest, order_id=inputs.text("the id of the order", order_id))
        return await self._find(build, _place_of_order(self._cores.current(), order_id))

    async def get_by_key(self, key: str) -> Order | None:
        """Like `get`, for the order with this business key."""
        build = partial(orders.GetOrderRequest, business_key=inputs.text("the business key", key))
        return await self._find(build, self._cores.current().map.locate("order_keys", None))

    def of_user(
        self,
        user: str,
        *,
        status: Statuses = (),
        since: datetime | None = None,
        until: datetime | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        statuses: Statuses | Omitted = OMITTED,
    ) -> Pages[Order]:
        """Lists the orders of a user, newest first and without traces. To change one, use `if_revision`.

        `status`, `since` and `until` select as in `page`. `statuses` is another name for `status`.
        """
        if statuses is not OMITTED and status != ():
            raise ValueError("give only one of status and statuses")

        request = partial(
            orders.ListUserOrdersRequest,
            user_id=inputs.text("the user", user),
            statuses=order_inputs.status_list(status if statuses is OMITTED else statuses),
            since_ms=None if since is None else inputs.moment("since", since),
            until_ms=None if until is None else inputs.moment("until", until),
        )

        async def fetch(cursor: bytes, limit: int) -> tuple[list[Order], bytes | None]:
            build = partial(request, page_token=cursor, page_size=min(limit, PAGE_MAX))
            core = self._cores.current()
            place = core.map.locate_partition("orders_by_user", user)
            page = await self._read(core, methods.LIST_USER_ORDERS, build, self._level, place)
            found = [decode.order(entry.order, entry.version, listed=True) for entry in page.orders]
            return found, page.page_token or None

        return Pages(fetch, limit, cursor)

    async def stats(self, user: str, *, live_only: bool = False, with_archived: bool | Omitted = OMITTED) -> UserStats:
        """Returns the number and the total amount of a user's orders, including the archived ones.

        `live_only` leaves them out, and so does `with_archived=False`.
        """
        build = partial(
            orders.UserStatsRequest,
            user_id=inputs.text("the user", user),
            live_only=order_inputs.is_live_only(with_archived, live_only),
            with_archived=with_archived is True,
        )
        core = self._cores.current()
        place = core.map.locate_partition("user_stats", user)
        return decode.user_stats(await self._read(core, methods.USER_STATS, build, self._level, place))

    async def product(self, product_id: str) -> Product | None:
        """Reads a product from the view that `set_up(products=True)` creates. `None` if there is none."""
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

    async def _find(self, build: Callable[..., orders.GetOrderRequest], place: Place) -> Order | None:
        try:
            answer = await self._read(self._cores.current(), methods.GET_ORDER, build, self._level, place)
        except NotFound as error:
            if error.reason != "UNKNOWN_DOCUMENT":
                raise
            return None
        return decode.order(answer.order, answer.version, archived=answer.archived)

    async def _update(self, request: orders.UpdateOrderRequest, new_feature: str | None) -> Order:
        method = methods.UPDATE_ORDER.needing(methods.BOOKS_LEVEL, new_feature) if new_feature else methods.UPDATE_ORDER
        answer = await self._change(method, request)
        return decode.order(answer.order, answer.version, archived=answer.archived, repeated=answer.repeated)

    async def _change(self, method: Method[R], request: orders.TransitionRequest | orders.UpdateOrderRequest) -> R:
        core = self._cores.current()
        try:
            return await core.call(method, request, self._origin, _place_of_order(core, request.order_id))
        except Conflict as conflict:
            # After mere contention, the order has not judged the change.
            if conflict.reason == "PRECONDITION_FAILED":
                _add_version_hint(conflict)
                conflict.order = await self._refusing_order(core, request.order_id, conflict._subject)
            raise

    async def _refusing_order(self, core: Core, order_id: str, subject: bytes | None) -> Order | None:
        """Reads the newest state if the refusal lacks the order. A failure of that read must not hide the refusal."""
        found: orders.StoredOrder | orders.GetOrderResponse
        try:
            if subject:
                found = orders.StoredOrder.FromString(subject)
            else:
                request = orders.GetOrderRequest(order_id=order_id)
                found = await core.call(methods.GET_ORDER, request, self._origin, _place_of_order(core, order_id))
        except (DecodeError, Error):
            return None
        return decode.order(found.order, found.version, archived=found.archived)

    async def _submit(self, request: orders.CreateOrderRequest) -> Order:
        core = self._cores.current()
        place = core.map.locate_partition("orders", request.user_id)
        return _placed(await core.call(methods.CREATE_ORDER, request, self._origin, place))


def _place_of_order(core: Core, order_id: str) -> Place:
    return core.map.locate("orders", order_id.encode())


def _add_version_hint(conflict: Conflict) -> None:
    """Names the remedy for a version from `of_user`, which the node cannot tell from an outdated one."""
    if "if_version" in conflict.message and "if_revision" not in conflict.message:
        conflict.message += "; for an order from of_user(), pass if_revision=order.revision instead"
        conflict.args = (conflict.message,)


def _placed(answer: orders.CreateOrderResponse | orders.CheckoutResponse) -> Order:
    return decode.order(answer.order, answer.version, answer.duplicate, answer.archived)
