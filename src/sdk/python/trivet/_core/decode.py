"""Converts messages to the results that users see. Values of enums that a later release adds become `unknown`."""

import json
from collections.abc import Sequence
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from functools import lru_cache
from typing import Any, get_args

from trivet import results
from trivet._core import documents, order_money
from trivet._proto import admin, kv, orders, queue
from trivet.results import Row

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
# The end of the year 9999, which is the end of `datetime`.
_MILLIS_MAX = 253_402_300_799_999
_MILLISECOND = timedelta(milliseconds=1)
ORDER_STATUSES: tuple[str, ...] = get_args(results.OrderStatus)
# Nodes repeat these properties of an order among its own fields.
_SERVICE_FIELDS = (
    "trivet_credit",
    "trivet_refunded",
    "trivet_steps",
    "trivet_currency",
    "trivet_stock",
    "trivet_erased",
    "trivet_returned",
)
_SERVICE_FIELDS_OF_ITEMS = ("trivet_no_stock",)
# Number of parsed amounts that are remembered. Most amounts of an order are equal or 0.
_AMOUNTS_MAX = 256
_decimal = lru_cache(_AMOUNTS_MAX)(Decimal)
_JOB_STATES = ("waiting", "leased", "dead", "done", "cancelled")
_VIEW_STATES = ("building", "ready", "rebuilding", "paused")


def moment(millis: int) -> datetime:
    """The time of these milliseconds since 1970."""
    return _EPOCH + _MILLISECOND * min(millis, _MILLIS_MAX)


def expiry(message: kv.Versioned | kv.Row | kv.Change) -> datetime | None:
    """When a value expires."""
    return moment(message.expires_ms) if message.expires_ms else None


def age_of(header: kv.Header) -> float | None:
    """The proven age of an answer."""
    return header.age_us / 1e6 if header.HasField("age_us") else None


def source_age_of(header: kv.Header) -> float | None:
    """The proven source age of an answer."""
    return header.source_age_us / 1e6 if header.HasField("source_age_us") else None


def row(
    key: bytes,
    found: kv.Versioned | kv.Row,
    age: float | None = None,
    degraded: bool = False,
    source_age: float | None = None,
) -> Row:
    """A row."""
    return Row(key, found.value, found.version, expiry(found), age, degraded, source_age)


def found_row(key: bytes, answer: kv.GetResponse) -> Row | None:
    """The row in the answer to a read."""
    if not answer.HasField("found"):
        return None
    header = answer.header
    return row(key, answer.found, age_of(header), header.degraded, source_age_of(header))


def view_row(found: kv.ViewRow, header: kv.Header) -> results.ViewRow:
    """A row of a lookup."""
    return results.ViewRow(
        found.key,
        found.value,
        found.version,
        age=age_of(header),
        degraded=header.degraded,
        source_age=source_age_of(header),
        order_by=documents.parse(found.order_by or b"{}"),
        source=found.source,
        source_key=found.source_key,
        element=found.element if found.HasField("element") else None,
    )


def version(found: kv.Row) -> results.Version:
    """An entry of a history."""
    return results.Version(found.key, found.value if found.HasField("value") else None, found.version, expiry(found))


def change(found: kv.Change, cursor: str) -> results.Change:
    """A change."""
    value = found.value if found.HasField("value") else None
    previous = row(found.key, found.previous) if found.HasField("previous") else None
    return results.Change(found.key, value, found.version, expiry(found), previous, cursor)


def table(info: admin.TableInfo) -> results.TableInfo:
    """The settings of a table."""
    return results.TableInfo(
        name=info.name,
        id=info.id,
        partitioning="hash" if info.partitioning == admin.HASH else "range",
        shards=len(info.shards),
        replication=info.replication,
        history=info.history_ms / 1000,
        default_ttl=info.default_ttl_ms / 1000 or None,
        is_view=info.view,
        group_delimiter=info.group_delimiter or None,
        read_replicas=info.read_replicas,
        owner=info.owner or None,
        family=tuple(info.family),
    )


def view(info: admin.ViewInfo) -> results.ViewInfo:
    """The state of a view."""
    return results.ViewInfo(
        name=info.table.name,
        state=_name(_VIEW_STATES, info.state),
        definition=json.loads(info.definition),
        sources=list(info.sources),
        warnings=list(info.warnings),
        lags=list(map(_lag, info.lags)) if info.lags_known else None,
        documents=_view_documents(info.documents) if info.HasField("documents") else None,
    )


def _lag(lag: admin.ViewLag) -> results.ViewLag:
    stopped_at = [results.UnfitDocument(bad.table, bad.key, bad.why) for bad in lag.stopped_at]
    return results.ViewLag(lag.table, lag.building, stopped_at)


def _view_documents(found: admin.ViewDocuments) -> results.ViewDocuments:
    omissions = results.ViewOmissions(found.omissions.documents, found.omissions.values)
    return results.ViewDocuments(
        documents=found.documents,
        complete=found.complete,
        belonging=found.belonging,
        unfit=[results.UnfitDocuments(bad.table, bad.why, bad.documents, bad.key) for bad in found.unfit],
        unfit_until_rebuilt=found.unfit_until_rebuilt,
        lacking=[results.LackingField(lack.table, lack.field, lack.nearest) for lack in found.lacking],
        left_out=list(found.left_out),
        changed_by_rebuild=found.changed_by_rebuild,
        omissions=omissions if found.HasField("omissions") else None,
    )


def job(found: queue.Job) -> results.Job:
    """A job."""
    return results.Job(
        key=found.key,
        body=found.body,
        state=_name(_JOB_STATES, found.state),
        due=moment(found.due_ms),
        attempts=found.attempts,
        attempts_max=found.attempts_max,
        error=found.error,
        token=found.token,
        priority=found.priority,
    )


def counts(found: queue.CountResponse) -> results.QueueCounts:
    """The counts of a queue."""
    oldest = found.oldest_ms / 1000
    return results.QueueCounts(found.ready, found.leased, found.delayed, found.dead, oldest, found.partial)


def queue_info(found: queue.QueueInfo) -> results.QueueInfo:
    """An entry of the list of queues."""
    return results.QueueInfo(found.name, counts(found.counts) if found.HasField("counts") else None, found.error)


def decision(answer: admin.CheckResponse) -> results.Decision:
    """The answer to a check."""
    return results.Decision(
        allowed=answer.allowed,
        remaining=answer.remaining if answer.HasField("remaining") else None,
        retry_after=answer.retry_after_ms / 1000 if answer.HasField("retry_after_ms") else None,
        rule=answer.rule or None,
        limit=answer.limit or None,
        known=answer.known,
    )


def lease(found: queue.Lease) -> results.Lease:
    """A lease."""
    return results.Lease(found.name, found.holder, found.token, moment(found.expires_ms))


def order(
    found: orders.Order,
    version: int,
    duplicate: bool = False,
    archived: bool = False,
    repeated: bool = False,
    listed: bool = False,
) -> results.Order:
    """An order. `listed`: it is from the list of a user."""
    if not found.ordered:
        order_money.complete(found, listed)
    fields = _fields(found.fields, _SERVICE_FIELDS)
    late_payment = _late_payment(found.fields) if fields.pop("trivet_late_payment", None) is not None else None

    # Lists decode many orders. So many keywords would be slow, and so would iterating over a field without a slice.
    return results.Order(
        found.order_id,
        found.business_key,
        found.user_id,
        _name(ORDER_STATUSES, found.status),
        _decimal(found.amount),
        [_item(item) for item in found.items[:]],
        fields,
        moment(found.created_ms),
        moment(found.updated_ms),
        [_step(step) for step in found.trace[:]],
        version,
        duplicate,
        archived,
        amount(found.credit),
        _decimal(found.refunded or "0.00"),
        found.step or None,
        [_order_change(change) for change in found.changes[:]],
        repeated,
        found.revision,
        found.currency or None,
        found.erased,
        _decimal(found.ordered),
        _decimal(found.received),
        _decimal(found.total_refunded),
        _decimal(found.kept),
        [_refund(refund) for refund in found.refunds[:]],
        moment(found.changed_ms) if found.changed_ms else None,
        late_payment,
    )


def user_stats(answer: orders.UserStatsResponse) -> results.UserStats:
    """The totals of a user."""
    return results.UserStats(
        orders=answer.orders,
        spent=Decimal(answer.spent or 0),
        first=moment(answer.first_ms) if answer.HasField("first_ms") else None,
        last=moment(answer.last_ms) if answer.HasField("last_ms") else None,
        credited=amount(answer.credited),
        net=amount(answer.net),
        currency=answer.currency or None,
        currencies={totals.currency or None: _currency_totals(totals) for totals in answer.currencies},
        total_refunded=amount(answer.total_refunded),
        ordered=amount(answer.ordered),
    )


def amount(digits: str) -> Decimal | None:
    """An amount that a message may lack."""
    return _decimal(digits) if digits else None


def step_rule(rule: orders.StepRule) -> results.StepRule:
    """The rule of a named step."""
    status = _name(ORDER_STATUSES, rule.status) if rule.status else None
    return results.StepRule(list(rule.after), status, rule.ends_timeout, rule.returns_stock)


def _fields(document: str, reserved: tuple[str, ...] = ()) -> dict[str, Any]:
    fields: dict[str, Any] = documents.parse(document) if document else {}
    if "trivet_" in document:
        for name in reserved:
            fields.pop(name, None)
    return fields


def _late_payment(document: str) -> Decimal:
    """The list of a user has this amount only among the fields, where a `float` would round it."""
    return Decimal(documents.parse_decimals(document.encode())["trivet_late_payment"])


def _item(item: orders.Item) -> results.Item:
    fields = _fields(item.fields, _SERVICE_FIELDS_OF_ITEMS)
    return results.Item(item.product_id, item.quantity, amount(item.price), fields, item.no_stock, item.returned)


def _refund(refund: orders.Refund) -> results.Refund:
    at, returns = moment(refund.at_ms), _returns(refund.returns)
    return results.Refund(at, refund.who, refund.note, refund.request_id, _decimal(refund.amount), returns)


def _returns(items: Sequence[orders.ReturnedItem]) -> dict[str, int]:
    return {item.product_id: item.quantity for item in items[:]}


def _currency_totals(totals: orders.CurrencyTotals) -> results.CurrencyTotals:
    return results.CurrencyTotals(
        orders=totals.orders,
        spent=Decimal(totals.spent),
        credited=Decimal(totals.credited),
        net=Decimal(totals.net),
        total_refunded=amount(totals.total_refunded),
        ordered=amount(totals.ordered),
    )


def _order_change(change: orders.OrderChange) -> results.OrderChange:
    return results.OrderChange(
        at=moment(change.at_ms),
        who=change.who,
        note=change.note,
        to=change.to or None,
        refund=amount(change.refund),
        fields=_fields(change.fields),
        user=change.user_id or None,
        former_user=change.former_user_id or None,
        jobs=list(change.jobs),
        returns=_returns(change.returns),
        rejects_refund=change.rejects_refund,
        late_payment=amount(change.late_payment),
    )


def _step(step: orders.Step) -> results.Step:
    before = getattr(step, "from")
    previous = _name(ORDER_STATUSES, before) if before else None
    return results.Step(previous, _name(ORDER_STATUSES, step.to), moment(step.at_ms), step.who, step.note)


def _name(names: tuple[str, ...], number: int) -> str:
    return names[number - 1] if 1 <= number <= len(names) else "unknown"
