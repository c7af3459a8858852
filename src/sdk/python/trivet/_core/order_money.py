"""Derives the money of an order from a node of 0.6.0, which sends none. It follows the rules of newer nodes."""

from decimal import Decimal

from trivet._proto import orders

_UNPAID = (orders.ORDER_STATUS_AWAITING_PAYMENT, orders.ORDER_STATUS_CANCELLED)


def complete(order: orders.Order, listed: bool) -> None:
    """Fills in the sums, and also the refunds unless the order is from the list of a user."""
    by_amount = _hundredths(order.refunded)
    ordered = _hundredths(order.amount) + by_amount
    received = by_amount if order.status in _UNPAID else ordered
    refunded = received if order.status == orders.ORDER_STATUS_REFUNDED else by_amount

    order.ordered, order.received = _text(ordered), _text(received)
    order.total_refunded, order.kept = _text(refunded), _text(received - refunded)
    if refunded and not listed:
        order.refunds.extend(_refunds(order, by_amount, refunded - by_amount))


def _refunds(order: orders.Order, by_amount: int, by_status: int) -> list[orders.Refund]:
    refunds = [_refund(change, change.refund) for change in order.changes if change.refund]

    if imported := by_amount - sum(_hundredths(refund.amount) for refund in refunds):
        at_ms = min([order.updated_ms, *(refund.at_ms for refund in refunds)])
        refunds.insert(0, orders.Refund(at_ms=at_ms, amount=_text(imported)))
    if by_status:
        last = order.trace[-1] if order.trace else orders.Step(at_ms=order.updated_ms)
        refunds.append(_refund(last, _text(by_status)))
    return refunds


def _refund(made: orders.Step | orders.OrderChange, amount: str) -> orders.Refund:
    return orders.Refund(at_ms=made.at_ms, who=made.who, note=made.note, request_id=made.request_id, amount=amount)


def _hundredths(amount: str) -> int:
    """Integers do not depend on the precision of the caller's decimal context."""
    numerator, denominator = Decimal(amount or 0).as_integer_ratio()
    return numerator * 100 // denominator


def _text(hundredths: int) -> str:
    return f"{hundredths // 100}.{hundredths % 100:02}"
