//! A request to change an order, and its effect on the order. `transition` writes that effect.

use trivet_base::types::{Error, Result, Timestamp};

use super::amount::Amount;
use super::changes::Change;
use super::document::{self, Move, Order, Step};
use super::keys;
use super::own_fields::OwnFields;
use super::state::Status;
use super::steps::{self, Steps};

/// A request to move an order, refund a part of it or set own fields. All requested changes apply atomically.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Update {
    /// The order to change. It must not be archived.
    pub order_id: String,
    /// Identifies the request when it is repeated. It must be unique within the order.
    pub request_id: String,
    /// The person or program that makes the change.
    pub who: String,
    /// The reason, as free text.
    pub note: String,
    /// If given, the change is only made if the order has this version.
    pub if_version: Option<Timestamp>,
    /// The status or named step to move to.
    pub to: Option<String>,
    /// The part of the amount to refund.
    pub refund: Option<Amount>,
    /// The own fields to set. A null removes its field.
    pub fields: OwnFields,
}

impl Update {
    /// A request that changes nothing yet.
    pub fn new(order_id: &str, request_id: &str, who: &str) -> Update {
        Update {
            order_id: order_id.to_owned(),
            request_id: request_id.to_owned(),
            who: who.to_owned(),
            note: String::new(),
            if_version: None,
            to: None,
            refund: None,
            fields: OwnFields::default(),
        }
    }

    /// Moves the order to this status or named step.
    pub fn moving_to(self, place: &str) -> Update {
        Update { to: Some(place.to_owned()), ..self }
    }

    /// Adds a partial refund, which lowers [`Order::amount`]. The order must be paid.
    pub fn refunding(self, part: Amount) -> Update {
        Update { refund: Some(part), ..self }
    }

    /// Sets these own fields.
    pub fn setting(self, fields: OwnFields) -> Update {
        Update { fields, ..self }
    }

    pub(super) fn check(&self) -> Result<()> {
        document::check_request(&self.request_id, &self.who, &self.note)?;
        keys::check_order_id(&self.order_id)?;
        self.to.as_deref().map_or(Ok(()), steps::check_name)?;
        self.fields.check(0)?;

        if self.refund == Some(Amount::default()) {
            return Err(Error::invalid("the refund is 0: name an amount, or leave the refund out"));
        }
        if self.to.is_none() && self.refund.is_none() && self.fields.is_empty() {
            return Err(Error::invalid("the update changes nothing: give a status or step, a refund, or own fields"));
        }
        Ok(())
    }

    /// The new status, if the request changes nothing else. Only the trace records such a request.
    pub(super) fn plain_status(&self) -> Option<Status> {
        Status::named(self.to.as_deref()?).filter(|_| self.refund.is_none() && self.fields.is_empty())
    }

    /// Whether this is a repeat of the request that has made only this step.
    pub(super) fn made_step(&self, step: &Step) -> bool {
        self.plain_status().is_some_and(|to| self.as_move(to).made(step))
    }

    /// Whether this is a repeat of the request that has made this change.
    pub(super) fn made_change(&self, change: &Change) -> bool {
        (&self.who, &self.note, &self.to, self.refund) == (&change.who, &change.note, &change.to, change.refund)
            && self.fields.has_content(&change.fields)
    }

    fn as_move(&self, to: Status) -> Move {
        Move { to, who: self.who.clone(), note: self.note.clone(), request_id: self.request_id.clone() }
    }

    /// Returns the order after this request, or an error if the order does not allow it.
    pub(super) fn applied(&self, order: &Order, steps: &Steps, owner: Option<&str>, now_ms: u64) -> Result<Order> {
        let Some(to) = self.plain_status() else { return self.recorded(order, steps, owner, now_ms) };
        let at_ms = order.changes().last().map_or(now_ms, |last| now_ms.max(last.at_ms));
        self.moved(order, steps, to.as_str(), at_ms)
    }

    fn recorded(&self, order: &Order, steps: &Steps, owner: Option<&str>, now_ms: u64) -> Result<Order> {
        let at_ms = now_ms.max(order.changed_ms());
        let mut next = order.clone();
        if let Some(part) = self.refund {
            next.refund(part)?;
        }
        if let Some(to) = &self.to {
            next = self.moved(&next, steps, to, at_ms)?;
        }
        next.fields.merge(&self.fields)?;

        let Update { request_id, who, note, to, refund, fields, .. } = self.clone();
        let at_ms = at_ms.max(next.updated_ms);
        let request_owner = owner.map(str::to_owned);
        next.record(&Change { at_ms, who, note, request_id, to, refund, fields, request_owner })?;
        Ok(next)
    }

    fn moved(&self, order: &Order, steps: &Steps, to: &str, at_ms: u64) -> Result<Order> {
        let status = steps.check_move(order, to)?;
        let mut next =
            if status == order.status { order.clone() } else { order.moved(&self.as_move(status), at_ms)? };

        // Each refund begins without a step. After its rejection, the order has the step that it had before.
        next.set_step(Status::Refunding, None)?;
        if to != status.as_str() {
            next.set_step(status, Some(to))?;
        }
        Ok(next)
    }
}
