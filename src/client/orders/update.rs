//! A request to change an order, and its effect on the order. `transition` writes that effect.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{Error, Reason, Result, Timestamp};

use super::amount::Amount;
use super::changes::Change;
use super::checkout::CHECKOUT_JOBS_MAX;
use super::document::{self, Move, Order, Step};
use super::keys::{self, ID_BYTES_MAX, NAME_BYTES_MAX};
use super::own_fields::{CURRENCY_FIELD, OwnFields};
use super::read::Found;
use super::schema::TIMEOUTS;
use super::state::Status;
use super::steps::{self, Steps};
use super::transition::TransitionParams;
use crate::queue::NewJob;

/// A request to move an order, refund a part of it, set own fields, change its user or put jobs. All requested changes apply atomically.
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
    /// If given, the change is only made if the order has this [revision](Order::revision).
    pub if_revision: Option<u32>,
    /// The user to move the order to.
    pub user_id: Option<String>,
    /// The jobs to put, at most [`CHECKOUT_JOBS_MAX`].
    pub jobs: Vec<UpdateJob>,
}

/// A job that an update puts. If its queue still knows its key, the update fails with `PRECONDITION_FAILED`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UpdateJob {
    /// The name of the queue. A missing queue is created.
    pub queue: String,
    /// Tells apart the jobs of one order in one queue. The job's key is `ORDER_ID/NAME`, or without a name the order id.
    pub name: Option<String>,
    /// The bytes that the worker of the job receives.
    pub body: Bytes,
    /// The job is due after this time.
    pub delay: Duration,
}

impl UpdateJob {
    /// A job that is due at once, and whose key is the order id.
    pub fn new(queue: &str, body: impl Into<Bytes>) -> UpdateJob {
        UpdateJob { queue: queue.to_owned(), name: None, body: body.into(), delay: Duration::ZERO }
    }

    /// Gives the job the key `ORDER_ID/NAME`.
    pub fn named(self, name: &str) -> UpdateJob {
        UpdateJob { name: Some(name.to_owned()), ..self }
    }

    /// Makes the job due after this time.
    pub fn after(self, delay: Duration) -> UpdateJob {
        UpdateJob { delay, ..self }
    }

    /// The job as [`Change::jobs`] records it.
    pub(super) fn label(&self) -> String {
        joined(&self.queue, self.name.as_deref())
    }

    /// The queue and the key of the job that an order has recorded with this label.
    pub(super) fn locate<'a>(label: &'a str, order_id: &str) -> (&'a str, String) {
        let (queue, name) = label.split_once('/').map_or((label, None), |(queue, name)| (queue, Some(name)));
        (queue, joined(order_id, name))
    }

    pub(super) fn for_order(&self, order_id: &str) -> NewJob {
        NewJob::new(joined(order_id, self.name.as_deref()), self.body.clone()).after(self.delay)
    }
}

fn joined(first: &str, name: Option<&str>) -> String {
    name.map_or_else(|| first.to_owned(), |name| format!("{first}/{name}"))
}

impl From<&TransitionParams> for Update {
    fn from(params: &TransitionParams) -> Update {
        let Move { to, who, note, request_id } = &params.step;
        let update = Update::new(&params.order_id, request_id, who).moving_to(to.as_str());
        Update { note: note.clone(), if_version: params.if_version, ..update }
    }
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
            if_revision: None,
            user_id: None,
            jobs: Vec::new(),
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

    /// Moves the order to this user, such as the account that a guest has opened.
    pub fn for_user(self, user_id: &str) -> Update {
        Update { user_id: Some(user_id.to_owned()), ..self }
    }

    /// Also puts this job.
    pub fn putting(mut self, job: UpdateJob) -> Update {
        self.jobs.push(job);
        self
    }

    /// Makes the change only if the order has this [revision](Order::revision).
    pub fn if_revision(self, revision: u32) -> Update {
        Update { if_revision: Some(revision), ..self }
    }

    pub(super) fn check(&self) -> Result<()> {
        document::check_request(&self.request_id, &self.who, &self.note)?;
        keys::check_order_id(&self.order_id)?;
        self.to.as_deref().map_or(Ok(()), steps::check_name)?;
        self.user_id.iter().try_for_each(|user_id| keys::check_text("the user id", user_id, ID_BYTES_MAX))?;
        self.check_jobs()?;

        if self.fields.get(CURRENCY_FIELD).is_some() {
            return Err(Error::invalid("the currency of an order cannot change: leave it out"));
        }
        self.fields.check(0)?;

        if self.refund == Some(Amount::default()) {
            return Err(Error::invalid("the refund is 0: name an amount, or leave the refund out"));
        }
        if self.to.is_none() && self.only_moves() {
            let text = "the update changes nothing: give a status or step, a refund, own fields, a user or a job";
            return Err(Error::invalid(text));
        }
        Ok(())
    }

    fn check_jobs(&self) -> Result<()> {
        for name in self.jobs.iter().filter_map(|job| job.name.as_deref()) {
            keys::check_text("the name of a job", name, NAME_BYTES_MAX)?;
        }

        let labels: BTreeSet<String> = self.jobs.iter().map(UpdateJob::label).collect();
        let wrong = if self.jobs.len() > CHECKOUT_JOBS_MAX {
            format!("the update has {} jobs; at most {CHECKOUT_JOBS_MAX} are allowed", self.jobs.len())
        } else if labels.len() < self.jobs.len() {
            "two jobs have the same queue and the same key: give them different names".to_owned()
        } else if self.jobs.iter().any(|job| job.queue == TIMEOUTS) {
            format!("the queue {TIMEOUTS} is reserved for timeouts: use another queue")
        } else {
            return Ok(());
        };
        Err(Error::invalid(wrong))
    }

    /// Refuses the request if the order is not in the state that the caller has read.
    pub(super) fn check_conditions(&self, Found { order, version, .. }: &Found) -> Result<()> {
        let difference = if self.if_version.is_some_and(|wanted| wanted != *version) {
            format!("`if_version` does not match: the order has version {version}")
        } else if self.if_revision.is_some_and(|wanted| wanted != order.revision()) {
            format!("`if_revision` does not match: the order has revision {}", order.revision())
        } else {
            return Ok(());
        };
        let text = format!("{difference} and is {}; read it, then decide again", order.status);
        Err(Error::new(Reason::PreconditionFailed, text))
    }

    fn only_moves(&self) -> bool {
        self.refund.is_none() && self.fields.is_empty() && self.user_id.is_none() && self.jobs.is_empty()
    }

    /// The new status, if the request changes nothing else. Only the trace records such a request.
    pub(super) fn plain_status(&self) -> Option<Status> {
        Status::named(self.to.as_deref()?).filter(|_| self.only_moves())
    }

    /// Whether this is a repeat of the request that has made only this step.
    pub(super) fn made_step(&self, step: &Step) -> bool {
        self.plain_status().is_some_and(|to| self.as_move(to).made(step))
    }

    /// Whether this is a repeat of the request that has made this change.
    pub(super) fn made_change(&self, change: &Change) -> bool {
        (&self.who, &self.note, &self.to, self.refund) == (&change.who, &change.note, &change.to, change.refund)
            && self.fields.has_content(&change.fields)
            && self.user_id == change.user_id
            && self.jobs.iter().map(UpdateJob::label).eq(change.jobs.iter().cloned())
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

        let Update { request_id, who, note, to, refund, fields, user_id, .. } = self.clone();
        let former_user_id = user_id.clone().map(|user_id| std::mem::replace(&mut next.user_id, user_id));
        let jobs = self.jobs.iter().map(UpdateJob::label).collect();
        let at_ms = at_ms.max(next.updated_ms);
        let request_owner = owner.map(str::to_owned);
        next.record(&Change {
            at_ms,
            who,
            note,
            request_id,
            to,
            refund,
            fields,
            user_id,
            former_user_id,
            jobs,
            request_owner,
        })?;
        Ok(next)
    }

    fn moved(&self, order: &Order, steps: &Steps, to: &str, at_ms: u64) -> Result<Order> {
        let status = steps.check_move(order, to)?;
        let mut next =
            if status == order.status { order.clone() } else { order.stepped(&self.as_move(status), at_ms)? };

        // Each refund begins without a step. After its rejection, the order has the step that it had before.
        next.set_step(Status::Refunding, None)?;
        if to != status.as_str() {
            next.set_step(status, Some(to))?;
        }

        next.settle_stock(steps.0.get(to))?;
        Ok(next)
    }
}
