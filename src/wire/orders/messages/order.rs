//! An order and its parts as messages.

use trivet_base::types::{Error, Result};

use crate::orders::checks::ITEMS_MAX;
use crate::orders::own_fields::CHANGES_FIELD;
use crate::orders::{Amount, Change, Item, Order, OwnFields, Refund, ReturnedItem, Status, Step, StepRule, Steps};
use crate::proto::orders::v1::{self, OrderStatus};

pub(super) fn own_fields(object: &str) -> Result<OwnFields> {
    if object.is_empty() { Ok(OwnFields::default()) } else { OwnFields::parse(object) }
}

pub(super) fn fields_text(fields: &OwnFields) -> String {
    if fields.is_empty() { String::new() } else { fields.to_string() }
}

pub(super) fn amount_text(amount: Option<Amount>) -> String {
    amount.map(|amount| amount.to_string()).unwrap_or_default()
}

pub(super) fn item(request: v1::Item) -> Result<Item> {
    let price = Some(request.price).filter(|price| !price.is_empty());
    let price = price.map(|price| Amount::parse(&price)).transpose()?;
    Ok(Item { product_id: request.product_id, quantity: request.quantity, price })
}

pub(super) fn status(field: &str, number: i32) -> Result<Status> {
    let known = OrderStatus::try_from(number).ok().and_then(|status| match status {
        OrderStatus::Unspecified => None,
        OrderStatus::AwaitingPayment => Some(Status::AwaitingPayment),
        OrderStatus::Paid => Some(Status::Paid),
        OrderStatus::Shipped => Some(Status::Shipped),
        OrderStatus::Completed => Some(Status::Completed),
        OrderStatus::Cancelled => Some(Status::Cancelled),
        OrderStatus::Refunding => Some(Status::Refunding),
        OrderStatus::Refunded => Some(Status::Refunded),
    });
    known.ok_or_else(|| {
        Error::invalid(format!(
            "`{field}` has the unknown status number {number}: use a value of OrderStatus other than 0"
        ))
    })
}

/// The number of a status in `OrderStatus`.
pub fn status_number(status: Status) -> i32 {
    let status = match status {
        Status::AwaitingPayment => OrderStatus::AwaitingPayment,
        Status::Paid => OrderStatus::Paid,
        Status::Shipped => OrderStatus::Shipped,
        Status::Completed => OrderStatus::Completed,
        Status::Cancelled => OrderStatus::Cancelled,
        Status::Refunding => OrderStatus::Refunding,
        Status::Refunded => OrderStatus::Refunded,
    };
    status.into()
}

impl From<Step> for v1::Step {
    fn from(step: Step) -> v1::Step {
        v1::Step {
            from: step.from.map_or(OrderStatus::Unspecified.into(), status_number),
            to: status_number(step.to),
            at_ms: step.at_ms,
            who: step.who,
            note: step.note,
            request_id: step.request_id,
        }
    }
}

impl From<Change> for v1::OrderChange {
    fn from(change: Change) -> v1::OrderChange {
        v1::OrderChange {
            at_ms: change.at_ms,
            who: change.who,
            note: change.note,
            request_id: change.request_id,
            to: change.to.unwrap_or_default(),
            refund: amount_text(change.refund),
            fields: fields_text(&change.fields),
            user_id: change.user_id.unwrap_or_default(),
            former_user_id: change.former_user_id.unwrap_or_default(),
            jobs: change.jobs,
            returns: change.returns.into_iter().map(Into::into).collect(),
            rejects_refund: change.rejects_refund,
            late_payment: amount_text(change.late_payment),
        }
    }
}

impl From<ReturnedItem> for v1::ReturnedItem {
    fn from(ReturnedItem { product_id, quantity }: ReturnedItem) -> v1::ReturnedItem {
        v1::ReturnedItem { product_id, quantity }
    }
}

impl From<v1::ReturnedItem> for ReturnedItem {
    fn from(v1::ReturnedItem { product_id, quantity }: v1::ReturnedItem) -> ReturnedItem {
        ReturnedItem { product_id, quantity }
    }
}

impl From<Refund> for v1::Refund {
    fn from(Refund { at_ms, who, note, request_id, amount, returns }: Refund) -> v1::Refund {
        let returns = returns.into_iter().map(Into::into).collect();
        v1::Refund { at_ms, who, note, request_id, amount: amount.to_string(), returns }
    }
}

impl From<Order> for v1::Order {
    fn from(mut order: Order) -> v1::Order {
        let credit = order.credit();
        let refunded = order.refunded();
        let step = order.step();
        let changes = order.changes();
        let revision = order.revision();
        let currency = order.currency();
        let erased = order.is_erased();
        let money = order.money();
        let refunds = order.refunds();
        let returned = order.returned();
        order.fields.remove(CHANGES_FIELD);

        let mut items = item_messages(order.items, &order.fields);
        items.iter_mut().zip(returned).for_each(|(item, pieces)| item.returned = pieces);
        v1::Order {
            order_id: order.order_id,
            business_key: order.business_key,
            user_id: order.user_id,
            status: status_number(order.status),
            amount: order.amount.to_string(),
            items,
            created_ms: order.created_ms,
            updated_ms: order.updated_ms,
            trace: order.trace.into_iter().map(Into::into).collect(),
            fields: fields_text(&order.fields),
            credit: amount_text(credit),
            refunded: amount_text(Some(refunded).filter(|sum| *sum != Amount::default())),
            step: step.unwrap_or_default(),
            changes: changes.into_iter().map(Into::into).collect(),
            revision,
            currency: currency.unwrap_or_default(),
            erased,
            ordered: money.ordered.to_string(),
            received: money.received.to_string(),
            total_refunded: money.total_refunded.to_string(),
            kept: money.kept.to_string(),
            refunds: refunds.into_iter().map(Into::into).collect(),
            changed_ms: order.fields.unstored.changed_ms,
        }
    }
}

pub(super) fn item_messages(items: Vec<Item>, fields: &OwnFields) -> Vec<v1::Item> {
    let message = |(index, item): (usize, Item)| v1::Item {
        product_id: item.product_id,
        quantity: item.quantity,
        price: amount_text(item.price),
        fields: fields_text(fields.of_item(index)),
        no_stock: !fields.has_stock(index),
        returned: 0,
    };
    items.into_iter().enumerate().map(message).collect()
}

/// The own fields of an order, with those of its items.
pub(super) fn all_own_fields(object: &str, items: &[v1::Item]) -> Result<OwnFields> {
    let mut fields = own_fields(object)?;
    for (index, item) in items.iter().enumerate().take(ITEMS_MAX) {
        let about_item = |error: Error| Error::invalid(format!("item {}: {}", index + 1, error.message));
        fields = fields.with_item(index, own_fields(&item.fields).map_err(about_item)?);
        if item.no_stock {
            fields = fields.without_stock(index);
        }
    }
    Ok(fields)
}

/// `None` for an empty text.
pub(super) fn given(text: String) -> Option<String> {
    Some(text).filter(|text| !text.is_empty())
}

impl TryFrom<v1::Step> for Step {
    type Error = Error;

    fn try_from(step: v1::Step) -> Result<Step> {
        Ok(Step {
            from: (step.from != 0).then(|| status("from", step.from)).transpose()?,
            to: status("to", step.to)?,
            at_ms: step.at_ms,
            who: step.who,
            note: step.note,
            request_id: step.request_id,
        })
    }
}

impl TryFrom<v1::OrderChange> for Change {
    type Error = Error;

    fn try_from(change: v1::OrderChange) -> Result<Change> {
        Ok(Change {
            at_ms: change.at_ms,
            who: change.who,
            note: change.note,
            request_id: change.request_id,
            to: given(change.to),
            refund: given(change.refund).as_deref().map(Amount::parse).transpose()?,
            fields: own_fields(&change.fields)?,
            user_id: given(change.user_id),
            former_user_id: given(change.former_user_id),
            jobs: change.jobs,
            returns: change.returns.into_iter().map(Into::into).collect(),
            rejects_refund: change.rejects_refund,
            late_payment: given(change.late_payment).as_deref().map(Amount::parse).transpose()?,
            request_owner: None,
        })
    }
}

impl TryFrom<v1::Order> for Order {
    type Error = Error;

    /// All else follows from the fields and the changes.
    fn try_from(message: v1::Order) -> Result<Order> {
        let mut fields = all_own_fields(&message.fields, &message.items)?;
        let changes: Vec<Change> = message.changes.into_iter().map(Change::try_from).collect::<Result<_>>()?;
        if !changes.is_empty() {
            fields.set(CHANGES_FIELD, &changes)?;
        }

        let mut order = Order {
            order_id: message.order_id,
            business_key: message.business_key,
            user_id: message.user_id,
            status: status("status", message.status)?,
            amount: Amount::parse(&message.amount)?,
            items: message.items.into_iter().map(item).collect::<Result<_>>()?,
            created_ms: message.created_ms,
            updated_ms: message.updated_ms,
            trace: message.trace.into_iter().map(Step::try_from).collect::<Result<_>>()?,
            fields,
        };
        order.fields.unstored.omitted_records = message.revision.saturating_sub(order.revision()) as usize;
        order.fields.unstored.is_listed =
            message.refunds.is_empty() && order.trace.is_empty() && message.changed_ms == 0;
        order.fields.unstored.changed_ms = message.changed_ms;
        Ok(order)
    }
}

impl From<Steps> for Vec<v1::StepRule> {
    fn from(steps: Steps) -> Vec<v1::StepRule> {
        let message = |(name, rule): (String, StepRule)| v1::StepRule {
            name,
            status: rule.status.map_or(OrderStatus::Unspecified.into(), status_number),
            after: rule.after.into_iter().collect(),
            ends_timeout: rule.ends_timeout,
            returns_stock: rule.returns_stock,
        };
        steps.0.into_iter().map(message).collect()
    }
}

impl TryFrom<Vec<v1::StepRule>> for Steps {
    type Error = Error;

    fn try_from(rules: Vec<v1::StepRule>) -> Result<Steps> {
        let mut steps = Steps::default();
        for step in rules {
            let status = (step.status != 0).then(|| status("status", step.status)).transpose()?;
            let after = step.after.into_iter().collect();
            let rule = StepRule { status, after, ends_timeout: step.ends_timeout, returns_stock: step.returns_stock };
            if steps.0.insert(step.name, rule).is_some() {
                return Err(Error::invalid("two steps have the same name: list each step once"));
            }
        }
        Ok(steps)
    }
}
