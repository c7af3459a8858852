"""Converts messages to the results that users see. Values of enums that a later release adds become `unknown`."""

import json
import time
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from typing import get_args

from trivet import results
from trivet._core import documents
from trivet._proto import admin, kv, orders, queue
from trivet.results import Row

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
# The end of the year 9999, which is the end of `datetime`.
_MILLIS_MAX = 253_402_300_799_999
ORDER_STATUSES: tuple[str, ...] = get_args(results.OrderStatus)
_JOB_STATES = ("waiting", "leased", "dead", "done", "cancelled")
_VIEW_STATES = ("building", "ready", "rebuilding", "paused")


def now_ms() -> int:
    """The wall time in milliseconds since 1970."""
    return time.time_ns() // 1_000_000


def moment(millis: int) -> datetime:
    """The time of these milliseconds since 1970."""
    return _EPOCH + timedelta(milliseconds=min(millis, _MILLIS_MAX))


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
    )


def view(info: admin.ViewInfo) -> results.ViewInfo:
    """The state of a view."""
    state = _name(_VIEW_STATES, info.state)
    return results.ViewInfo(info.table.name, state, json.loads(info.definition), list(info.sources))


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


def order(found: orders.Order, version: int, duplicate: bool = False, archived: bool = False) -> results.Order:
    """An order."""
    return results.Order(
        id=found.order_id,
        key=found.business_key,
        user=found.user_id,
        status=_name(ORDER_STATUSES, found.status),
        amount=Decimal(found.amount),
        items=[results.Item(i.product_id, i.quantity, Decimal(i.price) if i.price else None) for i in found.items],
        fields=documents.parse(found.fields or "{}"),
        created=moment(found.created_ms),
        updated=moment(found.updated_ms),
        trace=[_step(step) for step in found.trace],
        version=version,
        duplicate=duplicate,
        archived=archived,
    )


def _step(step: orders.Step) -> results.Step:
    before = getattr(step, "from")
    previous = _name(ORDER_STATUSES, before) if before else None
    return results.Step(previous, _name(ORDER_STATUSES, step.to), moment(step.at_ms), step.who, step.note)


def _name(names: tuple[str, ...], number: int) -> str:
    return names[number - 1] if 1 <= number <= len(names) else "unknown"
