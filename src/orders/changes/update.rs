//! The effect of a request on an order. `transition` writes that effect.

use serde_json::value::RawValue;
use trivet_base::types::{Error, Reason, Result};
use trivet_client::queue::NewJob;
use trivet_wire::orders::own_fields::CHANGES_FIELD;
use trivet_wire::orders::tables::ORDERS;
use trivet_wire::orders::{Change, Found, Move, Order, Status, Step, Steps, Update, UpdateJob};

use crate::changes::stock::StockState;
use crate::changes::{payments, refunds, steps, stock};
use crate::rows::document;

/// Maximum number of refund requests for one order. It limits the length of the trace but never blocks an order: a
/// refund in progress can always be granted or rejected, and after a rejection the order can still move forward.
pub const REFUNDS_MAX: usize = 16;
/// Maximum number of bytes of the recorded changes of one order. A change without note and fields has about 100.
pub const CHANGES_BYTES_MAX: usize = 256 << 10;

/// What a change depends on, besides its request and its order.
pub(crate) struct ChangeContext<'a> {
    pub steps: &'a Steps,
    /// The caller that the request id belongs to, if any.
    pub owner: Option<&'a str>,
    pub now_ms: u64,
}

/// Refuses the request if the order is not in the state that the caller has read.
pub(crate) fn check_conditions(request: &Update, Found { order, version, .. }: &Found) -> Result<()> {
    let difference = if request.if_version.is_some_and(|wanted| wanted != *version) {
        format!("`if_version` does not match: the order has version {version}")
    } else if request.if_revision.is_some_and(|wanted| wanted != order.revision()) {
        format!("`if_revision` does not match: the order has revision {}", order.revision())
    } else {
        return Ok(());
    };
    let text = format!("{difference} and is {}; read it, then decide again", order.status);
    Err(Error::new(Reason::PreconditionFailed, text))
}

/// The new status, if the request changes nothing else. Only the trace records such a request.
pub(crate) fn plain_status(request: &Update) -> Option<Status> {
    Status::named(request.to.as_deref()?).filter(|_| request.only_moves())
}

/// Whether this is a repeat of the request that has made only this step.
pub(crate) fn made_step(request: &Update, step: &Step) -> bool {
    plain_status(request).is_some_and(|to| (step.to, &step.who, &step.note) == (to, &request.who, &request.note))
}

/// Whether this is a repeat of the request that has made this change.
pub(crate) fn made_change(request: &Update, change: &Change) -> bool {
    (&request.who, &request.note, &request.to, request.refund) == (&change.who, &change.note, &change.to, change.refund)
        && request.fields.has_content(&change.fields)
        && request.user_id == change.user_id
        && (&request.returns, request.rejects_refund) == (&change.returns, change.rejects_refund)
        && request.jobs.iter().map(UpdateJob::label).eq(change.jobs.iter().cloned())
}

/// Whether this can be a repeat of a request of an erased order, which has lost its notes, fields and user ids.
pub(crate) fn made_before_erasure(request: &Update, change: Option<&Change>, step: Option<&Step>) -> bool {
    match change {
        Some(change) => (&request.to, request.refund, &request.returns) == (&change.to, change.refund, &change.returns),
        None => step.is_some_and(|step| plain_status(request) == Some(step.to)),
    }
}

fn as_move(request: &Update, to: Status) -> Move {
    Move { to, who: request.who.clone(), note: request.note.clone(), request_id: request.request_id.clone() }
}

/// Returns the order after this request, or an error if the order does not allow it.
pub(crate) fn applied(request: &Update, order: &Order, context: &ChangeContext<'_>) -> Result<Order> {
    let steps = context.steps;
    if let Some(to) = plain_status(request) {
        let at_ms = order.changes().last().map_or(context.now_ms, |last| context.now_ms.max(last.at_ms));
        return entered(request, order, steps, to.as_str(), status_after(request, order, steps)?, at_ms);
    }

    let mut change = change_of(request, order, context);
    let mut next = order.clone();
    if let Some(part) = request.refund {
        refunds::refund_part(&mut next, part)?;
    }
    if !request.returns.is_empty() {
        refunds::take_back(&mut next, &request.returns)?;
    }

    if request.to.is_some() || request.rejects_refund {
        let status = status_after(request, &next, steps)?;
        if let Some((place, _)) = request.to.as_deref().zip(request.refund) {
            refunds::check_move_beside(&next, place, status)?;
        }
        next = entered(request, &next, steps, request.to.as_deref().unwrap_or(status.as_str()), status, change.at_ms)?;
    } else if request.refund.is_some() && refunds::closes(&next, steps) {
        next = entered(request, &next, steps, Status::Refunded.as_str(), Status::Refunded, change.at_ms)?;
    }
    next.fields.merge(&request.fields)?;

    change.at_ms = change.at_ms.max(next.updated_ms);
    change.to.clone_from(&request.to);
    change.refund = request.refund;
    change.returns.clone_from(&request.returns);
    change.rejects_refund = request.rejects_refund;
    change.fields.clone_from(&request.fields);
    change.jobs = request.jobs.iter().map(UpdateJob::label).collect();
    change.user_id.clone_from(&request.user_id);
    change.former_user_id = request.user_id.clone().map(|user_id| std::mem::replace(&mut next.user_id, user_id));
    record(&mut next, &change)?;
    Ok(next)
}

/// The record of a request, as yet without its effects.
pub(crate) fn change_of(request: &Update, order: &Order, context: &ChangeContext<'_>) -> Change {
    let mut change = Change::default();
    change.at_ms = context.now_ms.max(order.last_record_ms());
    change.who.clone_from(&request.who);
    change.note.clone_from(&request.note);
    change.request_id.clone_from(&request.request_id);
    change.request_owner = context.owner.map(str::to_owned);
    change
}

/// Checks that an order can move as a request says, and returns its next status.
fn status_after(request: &Update, order: &Order, steps: &Steps) -> Result<Status> {
    if request.rejects_refund {
        return refunds::status_after_rejection(order, request.to.as_deref());
    }
    if payments::is_late(request, order, steps) && payments::can_revive(order) {
        return Ok(Status::Paid);
    }

    let status = steps::check_move(steps, order, request.to.as_deref().expect("the request names a place"))?;
    if order.status == Status::Paid && matches!(status, Status::Shipped | Status::Completed) {
        refunds::check_shippable(order, status)?;
    }
    Ok(status)
}

/// The order at a place that lies within `status`.
fn entered(request: &Update, order: &Order, steps: &Steps, place: &str, status: Status, at_ms: u64) -> Result<Order> {
    let mut next =
        if status == order.status { order.clone() } else { stepped(order, as_move(request, status), at_ms)? };

    // Each refund begins without a step. After its rejection, the order has the step that it had before.
    next.set_step(Status::Refunding, None)?;
    if place != status.as_str() {
        next.set_step(status, Some(place))?;
    }

    // The warehouse will ship this order, so it needs its pieces again, unless its former step has returned them.
    let is_back_in_warehouse = (order.status, status) == (Status::Refunding, Status::Paid)
        && !steps.0.get(&steps::place_of(steps, &next)).is_some_and(|rule| rule.returns_stock);
    if is_back_in_warehouse && stock::state_of(order) == Some(StockState::Returned) {
        stock::set_state(&mut next, None)?;
    }
    stock::settle(&mut next, steps.0.get(place))?;
    Ok(next)
}

/// The order after one more step, which the rules of the shop have allowed.
fn stepped(order: &Order, request: Move, now_ms: u64) -> Result<Order> {
    let refunds = order.trace.iter().filter(|step| step.to == Status::Refunding).count();
    if request.to == Status::Refunding && refunds >= REFUNDS_MAX {
        let text = format!("{REFUNDS_MAX} refunds of this order were requested and rejected: no more are allowed");
        return Err(Error::new(Reason::PreconditionFailed, text));
    }

    // Clocks of different nodes differ, but times in the trace must not decrease.
    let at_ms = order.trace.last().map_or(now_ms, |last| now_ms.max(last.at_ms));
    let mut next = order.clone();
    next.trace.push(Step {
        from: Some(order.status),
        to: request.to,
        at_ms,
        who: request.who,
        note: request.note,
        request_id: request.request_id,
    });
    next.status = request.to;
    next.updated_ms = at_ms;
    Ok(next)
}

/// Adds a change to the list. The others stay as they are written.
pub(crate) fn record(order: &mut Order, change: &Change) -> Result<()> {
    let encoded = document::encode(change)?;
    if order.fields.get(CHANGES_FIELD).map_or(0, str::len) + encoded.len() >= CHANGES_BYTES_MAX {
        return Err(refusal(format!(
            "an order records at most {CHANGES_BYTES_MAX} bytes of changes: keep data that changes often in a \
                 table of your own"
        )));
    }

    let mut changes: Vec<Box<RawValue>> = order.service_field(CHANGES_FIELD)?;
    changes.push(document::decode(ORDERS, &encoded)?);
    order.fields.set(CHANGES_FIELD, &changes)
}

/// The queue and the key of the job that an order has recorded with this label.
pub fn locate_job<'a>(label: &'a str, order_id: &str) -> (&'a str, String) {
    let (queue, name) = label.split_once('/').map_or((label, None), |(queue, name)| (queue, Some(name)));
    (queue, job_key(order_id, name))
}

pub fn new_job(job: &UpdateJob, order_id: &str) -> NewJob {
    NewJob::new(job_key(order_id, job.name.as_deref()), job.body.clone()).after(job.delay)
}

fn job_key(order_id: &str, name: Option<&str>) -> String {
    name.map_or_else(|| order_id.to_owned(), |name| format!("{order_id}/{name}"))
}

pub(crate) fn refusal(text: String) -> Error {
    Error::new(Reason::PreconditionFailed, text)
}
