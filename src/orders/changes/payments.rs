//! Payments that arrive after the cancellation of their order.
//!
//! An order that has timed out comes back, with its stock and its debit. Any other one stays cancelled, and records the
//! money so that the shop can refund it. That call fails, because programs ship after a success.

use trivet_base::types::{Error, Result};
use trivet_wire::orders::own_fields::LATE_PAYMENT_FIELD;
use trivet_wire::orders::{Amount, Order, Status, Steps, Update};

use super::update::{self, ChangeContext, refusal};
use crate::changes::steps;
use crate::timeouts;

/// Whether a request reports a payment for a cancelled order.
pub fn is_late(request: &Update, order: &Order, steps: &Steps) -> bool {
    let Some(to) = request.to.as_deref().filter(|_| order.status == Status::Cancelled) else { return false };
    let is_unpaid = |place: &String| steps::status_of(steps, place) == Some(Status::AwaitingPayment);
    let follows_unpaid = steps.0.get(to).is_none_or(|rule| rule.after.iter().any(is_unpaid));
    steps::status_of(steps, to) == Some(Status::Paid) && follows_unpaid && !request.rejects_refund
}

/// Whether a request records a late payment of an archived order, or refunds one by amount. So its status stays closed.
pub fn concerns_archived(request: &Update, order: &Order) -> bool {
    let is_payment = request.to.as_deref() == Some(Status::Paid.as_str()) && !request.rejects_refund;
    let moves = request.to.is_some() || request.rejects_refund || request.user_id.is_some();
    let is_refund = request.refund.is_some() && !moves && order.late_payment().is_some();
    order.status == Status::Cancelled && (is_payment || is_refund)
}

/// Whether only its timeout has cancelled an order. An erased one has lost its address.
pub fn can_revive(order: &Order) -> bool {
    let has_timed_out = order.trace.last().is_some_and(|step| step.who == timeouts::WHO);
    has_timed_out && !order.is_erased() && order.late_payment().is_none()
}

/// The cancelled order with a late payment. The cancellation has returned the `debit`, so only the rest has arrived.
pub fn recorded(request: &Update, order: &Order, debit: Amount, context: &ChangeContext<'_>) -> Result<Order> {
    let amount = order.amount.saturating_sub(debit);
    if order.late_payment().is_some() || amount == Amount::default() {
        return Err(conflict(order));
    }

    let mut change = update::change_of(request, order, context);
    change.late_payment = Some(amount);
    let mut next = order.clone();
    next.fields.set(LATE_PAYMENT_FIELD, &amount)?;
    update::record(&mut next, &change).map(|()| next)
}

/// The error of a payment that has not revived its order.
pub fn conflict(order: &Order) -> Error {
    let kept = order.money().kept;
    refusal(match order.late_payment() {
        Some(late) if kept != Amount::default() => {
            format!("the order was cancelled before its payment of {late} arrived: do not ship it, and refund {kept}")
        }
        Some(late) => format!("the order was cancelled before its payment of {late} arrived, which is refunded"),
        None => "the order is cancelled, and has no money to refund: do not ship it".to_owned(),
    })
}
