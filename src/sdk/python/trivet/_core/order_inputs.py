"""Checks the arguments of the orders service, and converts them to their form on the wire."""

import uuid
from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import NamedTuple

from trivet._core import decode, documents, inputs, slots
from trivet._core.inputs import OMITTED, Money, Omitted, Seconds, Where
from trivet._proto import orders
from trivet.results import Item, OrderStatus, StepRule

Items = Mapping[str, int] | Iterable[Item]
Statuses = OrderStatus | Iterable[OrderStatus]


class OrderJob(NamedTuple):
    """A job of a checkout or an update."""

    queue: str
    body: bytes
    delay_ms: int


def status(name: str) -> str:
    """The name of a status in the enum."""
    if name not in decode.ORDER_STATUSES:
        raise ValueError(f"unknown status {name!r}: use one of {', '.join(decode.ORDER_STATUSES)}")
    return f"ORDER_STATUS_{name.upper()}"


def status_list(given: Statuses) -> list[str]:
    """The argument `status`, which is one status or several."""
    if given is None:
        raise TypeError("status is None: omit the argument to select the orders of every status")
    return [status(name) for name in ([given] if isinstance(given, str) else inputs.many("status", given))]


def request_id(given: str | None) -> str:
    """The caller's id of a request, or else a random one."""
    return uuid.uuid4().hex if given is None else inputs.text("request_id", given)


def revision(given: int | Omitted) -> int | None:
    """The condition `if_revision`."""
    return None if given is OMITTED else inputs.integer("if_revision", given, 0, inputs.UINT32_MAX)


def fields(given: Mapping[str, object] | None) -> str:
    """Own fields, as JSON."""
    if given is not None and not isinstance(given, Mapping):
        raise inputs.wrong_type("fields", "a dict", given)
    return documents.to_json(given) if given else ""


def returns(given: Mapping[str, int] | None) -> list[orders.ReturnedItem]:
    """The pieces that leave an order."""
    if given is not None and not isinstance(given, Mapping):
        raise inputs.wrong_type("returns", "a dict of products and quantities", given)

    return [
        orders.ReturnedItem(
            product_id=inputs.text("the product", product),
            quantity=inputs.integer("the quantity", quantity, 1, inputs.UINT32_MAX),
        )
        for product, quantity in (given or {}).items()
    ]


def kept_fields(paths: Iterable[str] | None) -> orders.KeptFields | None:
    """The argument `keep`. An empty list keeps no field, and `None` leaves the setting as it is."""
    if paths is None:
        return None
    return orders.KeptFields(paths=[inputs.text("a path in keep", path) for path in inputs.many("keep", paths)])


def jobs(bodies: Mapping[str, object] | None, delays: Mapping[str, Seconds] | None) -> list[OrderJob]:
    """The arguments `jobs` and `job_delays`."""
    bodies, delays = dict(bodies or {}), dict(delays or {})
    if not delays.keys() <= bodies.keys():
        raise ValueError("job_delays names a queue that is not in jobs")

    return [
        OrderJob(
            inputs.text("the name of a queue", queue),
            inputs.value(body),
            inputs.millis("the delay of a job", delays.get(queue, 0)),
        )
        for queue, body in bodies.items()
    ]


def update_job(job: OrderJob) -> orders.UpdateJob:
    """A job of an update, whose queue can have the form `QUEUE/NAME`."""
    queue, slash, name = job.queue.partition("/")
    if slash and not (queue and name):
        raise ValueError(f"the job {job.queue!r} lacks its queue or its name: use QUEUE or QUEUE/NAME")
    return orders.UpdateJob(queue=queue, name=name, body=job.body, delay_ms=job.delay_ms)


def step_rule(name: str, rule: StepRule) -> orders.StepRule:
    """The rule of a named step."""
    if not isinstance(rule, StepRule):
        raise inputs.wrong_type("a step", "a trivet.StepRule", rule)

    return orders.StepRule(
        name=inputs.text("the name of a step", name),
        status=None if rule.status is None else status(rule.status),
        after=[inputs.text("a name in after", place) for place in inputs.many("after", rule.after)],
        ends_timeout=inputs.flag("ends_timeout", rule.ends_timeout),
        returns_stock=inputs.flag("returns_stock", rule.returns_stock),
    )


def is_live_only(with_archived: bool | Omitted, live_only: bool) -> bool:
    """Whether a count, an export or a user's totals leave the archived orders out."""
    inputs.flag("live_only", live_only)
    if with_archived is OMITTED:
        return live_only
    if inputs.flag("with_archived", with_archived) and live_only:
        raise ValueError("give only one of with_archived and live_only")
    return not with_archived


def selection(
    statuses: Statuses,
    since: datetime | None,
    until: datetime | None,
    changed_since: datetime | None,
    user: str | Omitted,
    step: str | Omitted,
    tests: Where,
    with_archived: bool,
) -> orders.OrderSelection:
    """The orders of a list, count or export. It always says whether it includes the archive."""
    for name, given in (("user", user), ("step", step)):
        if given is None:
            raise TypeError(f"{name} is None: omit the argument to select the orders of every {name}")

    return orders.OrderSelection(
        statuses=status_list(statuses),
        since_ms=None if since is None else inputs.moment("since", since),
        until_ms=None if until is None else inputs.moment("until", until),
        changed_since_ms=None if changed_since is None else inputs.moment("changed_since", changed_since),
        user_id=None if user is OMITTED else inputs.text("the user", user),
        step=None if step is OMITTED else inputs.text("step", step),
        filter=inputs.field_tests(tests, "filter"),
        with_archived=inputs.flag("with_archived", with_archived),
        live_only=not with_archived,
    )


def submission(
    key: str,
    user: str,
    amount: Money,
    currency: str | None,
    items: Items,
    own_fields: Mapping[str, object] | None,
    created: datetime | None,
    given_id: str | None,
) -> orders.CreateOrderRequest:
    """A new order."""
    key = inputs.text("the business key", key)
    request = orders.CreateOrderRequest(
        request_id=slots.new_request_id(key) if given_id is None else inputs.text("request_id", given_id),
        business_key=key,
        user_id=inputs.text("the user", user),
        amount=inputs.money("amount", amount),
        currency="" if currency is None else inputs.text("currency", currency),
        fields=fields(own_fields),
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
            fields=fields(item.fields),
            no_stock=inputs.flag("no_stock", item.no_stock),
        )
    return request
