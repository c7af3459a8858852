//! What a refund does with an order: with its money, its items and its status.

use std::collections::BTreeMap;

use trivet_base::types::Result;
use trivet_wire::orders::own_fields::{REFUNDED_FIELD, RETURNED_FIELD};
use trivet_wire::orders::{Amount, Order, ReturnedItem, Status, Steps};

use super::update::refusal;
use crate::changes::{state, steps};

/// Moves a part of the amount to the sum of the refunds.
pub fn refund_part(order: &mut Order, part: Amount) -> Result<()> {
    check_refundable(order)?;
    let money = order.money();
    if part > money.kept {
        let (refunded, left) = (money.total_refunded, money.kept);
        return Err(refusal(format!("cannot refund {part}: {refunded} are refunded, and only {left} are left")));
    }

    let refunded: Amount = order.service_field(REFUNDED_FIELD)?;
    order.amount = order.amount.saturating_sub(part);
    order.fields.set(REFUNDED_FIELD, &refunded.saturating_add(part))
}

/// Records that pieces have left the order. Its items stay as they were ordered.
pub fn take_back(order: &mut Order, items: &[ReturnedItem]) -> Result<()> {
    check_refundable(order)?;
    let mut returned: BTreeMap<String, u64> = order.service_field(RETURNED_FIELD)?;

    for ReturnedItem { product_id, quantity, .. } in items {
        let lines = order.items.iter().filter(|item| item.product_id == *product_id);
        let ordered: u64 = lines.map(|item| u64::from(item.quantity)).sum();
        if ordered == 0 {
            return Err(refusal(format!("cannot return {product_id}: the order has no such item")));
        }

        let before = returned.entry(product_id.clone()).or_default();
        let left = ordered.saturating_sub(*before);
        if u64::from(*quantity) > left {
            let text =
                format!("cannot return {quantity} of {product_id}: {before} are returned, and only {left} are left");
            return Err(refusal(text));
        }
        *before += u64::from(*quantity);
    }
    order.fields.set(RETURNED_FIELD, &returned)
}

fn check_refundable(order: &Order) -> Result<()> {
    if order.credit().is_some() {
        return Err(refusal("the order is a credit note, so it has nothing to refund".to_owned()));
    }
    if matches!(order.status, Status::AwaitingPayment | Status::Cancelled) && order.late_payment().is_none() {
        return Err(refusal(format!("the order is {}, so it has no payment to refund", order.status)));
    }
    Ok(())
}

/// Whether a refund has left no money, so that the order becomes `refunded`. It waits if the shop demands a step before.
pub fn closes(order: &Order, steps: &Steps) -> bool {
    let is_admitted = steps.0.get(Status::Refunded.as_str()).is_none_or(|rule| {
        rule.after.contains(Status::Refunding.as_str()) || rule.after.contains(&steps::place_of(steps, order))
    });
    order.money().kept == Amount::default() && is_admitted
}

/// Refuses a refund by amount whose update also moves the order in a way that contradicts the amount.
pub fn check_move_beside(refunded: &Order, place: &str, status: Status) -> Result<()> {
    let kept = refunded.money().kept;
    if place == Status::Refunding.as_str() {
        let text = "a refund by amount is final, so no rejection could undo it: move the order to refunding without the \
                    amount, and name that when you pay it back";
        return Err(refusal(text.to_owned()));
    }
    if status == Status::Refunded && kept != Amount::default() {
        let text =
            format!("refunded would pay back the remaining {kept} too: leave the status out, or reject the rest");
        return Err(refusal(text));
    }
    Ok(())
}

/// Refuses to ship or to complete an order whose money or pieces have all gone back. Postage alone is no parcel.
pub fn check_shippable(order: &Order, to: Status) -> Result<()> {
    let is_refunded = order.amount == Amount::default() && order.refunded() != Amount::default();
    let mut is_returned = order.fields.get(RETURNED_FIELD).is_some();
    if is_returned {
        let has_goods = (0..order.items.len()).any(|index| order.fields.has_stock(index));
        let counts = |index: usize| order.fields.has_stock(index) || !has_goods || to != Status::Shipped;
        let mut lines = order.items.iter().zip(order.returned()).enumerate().filter(|(index, _)| counts(*index));
        is_returned = lines.all(|(_, (item, returned))| item.quantity == returned);
    }

    let what = match (is_refunded, is_returned) {
        (true, _) => "its whole amount is refunded",
        (_, true) => "all its goods are returned",
        _ => return Ok(()),
    };
    Err(refusal(format!("the order cannot ship, because {what}: move it to refunding, and then to refunded")))
}

/// The status that an order gets when its refund is rejected. `named` is the place that the request has, if any.
pub fn status_after_rejection(order: &Order, named: Option<&str>) -> Result<Status> {
    if order.status != Status::Refunding {
        return Err(refusal(format!("the order is {}, so it has no refund to reject", order.status)));
    }

    let is_way_back = |status: &Status| {
        *status != Status::Refunded && state::allowed(Status::Refunding, None).any(|next| next == *status)
    };
    match (order.refund_origin(), named) {
        (Some(origin), None) => Ok(origin),
        (Some(origin), Some(named)) if named == origin.as_str() => Ok(origin),
        (Some(origin), Some(named)) => {
            Err(refusal(format!("the refund was requested in {origin}, so its rejection cannot lead to {named}")))
        }
        (None, named) => named.and_then(Status::named).filter(is_way_back).ok_or_else(|| {
            refusal("the order was imported without its former status: name paid, shipped or completed too".to_owned())
        }),
    }
}
