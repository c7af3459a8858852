//! A shop's named steps, such as `packed` within `paid`, and the transitions that it allows between them.
//!
//! The *place* of an order is its named step, or else its status. Each rule lists the places that its step can follow.
//! Rules add no status. They are a row of the shop, so they share its backups and its mirror.

use std::time::Duration;

use trivet_base::types::{Action, Answer, Error, ReadLevel, Reason, Result, Transaction, Versioned};
use trivet_wire::orders::checks::check_step_name;
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS};
use trivet_wire::orders::{Order, Status, StepRule, Steps};

use crate::changes::state;
use crate::rows::{document, keys};
use crate::upgrade::Format;
use crate::{Shop, setup_hint};

/// Maximum number of named steps and restricted statuses of a shop.
const STEPS_MAX: usize = 64;
/// How long a node remembers that the shop has no rules. So plain transitions need no further read.
const ABSENCE_KEPT: Duration = Duration::from_secs(1);
/// The statuses that a shop can restrict. A payment and a timeout happen whatever the rules say.
const RESTRICTABLE: [Status; 4] = [Status::Shipped, Status::Completed, Status::Refunding, Status::Refunded];

/// The rules without effects and without skipped statuses.
pub fn plain_part(steps: &Steps) -> Steps {
    let mut part = steps.clone();
    for (name, rule) in &mut part.0 {
        let skips = |place: &str| {
            let statuses = status_of(steps, place).zip(status_of(steps, name));
            statuses.is_some_and(|(from, to)| state::skips_a_status(from, to))
        };
        rule.after.retain(|place| !skips(place));
        rule.ends_timeout = false;
        rule.returns_stock = false;
    }

    // A rule that follows nothing is invalid, and so is a reference to a missing step.
    while let Some(name) = part.0.iter().find(|(_, rule)| rule.after.is_empty()).map(|(name, _)| name.clone()) {
        part.0.remove(&name);
        for rule in part.0.values_mut().filter(|_| Status::named(&name).is_none()) {
            rule.after.remove(&name);
        }
    }
    part
}

/// The status that a place lies within; `None` for an unknown name.
pub fn status_of(steps: &Steps, place: &str) -> Option<Status> {
    Status::named(place).or_else(|| steps.0.get(place)?.status)
}

fn places(steps: &Steps) -> impl Iterator<Item = &str> {
    let named = steps.iter().map(|(name, _)| name).filter(|name| Status::named(name).is_none());
    named.chain(Status::ALL.into_iter().map(|status| -> &str { status.as_str() }))
}

fn check(steps: &Steps) -> Result<()> {
    if steps.0.len() > STEPS_MAX {
        return Err(Error::invalid(format!("there are {} steps; at most {STEPS_MAX} are allowed", steps.0.len())));
    }
    for (name, rule) in steps.iter() {
        check_step_name(name)?;
        rule.after.iter().try_for_each(|place| check_step_name(place))?;
        check_rule(steps, name, rule).map_err(|why| Error::invalid(format!("{name} {why}")))?;
    }
    Ok(())
}

fn check_rule(steps: &Steps, name: &str, rule: &StepRule) -> Result<(), String> {
    let status = match (Status::named(name), rule.status) {
        (None, Some(status)) => status,
        (None, None) => return Err("has no `status`: name the status that the step lies within".into()),
        (Some(own), Some(other)) if own != other => return Err("is a status: give the step another name".into()),
        (Some(own), _) if RESTRICTABLE.contains(&own) => own,
        (Some(_), _) => return Err("cannot be restricted, because payments and timeouts must always work".into()),
    };
    if rule.after.is_empty() {
        return Err("follows nothing: list a step or status in `after`".into());
    }

    if rule.ends_timeout && status != Status::AwaitingPayment {
        return Err("has `ends_timeout`, but only unpaid orders have a timeout: remove it".into());
    }
    if rule.returns_stock && Status::named(name).is_some_and(|own| own != Status::Refunded) {
        return Err("cannot return the stock: of the statuses, only refunded can; use a named step".into());
    }
    if rule.returns_stock && status == Status::AwaitingPayment {
        return Err("cannot return the stock of an order that can still be paid: cancel the order instead".into());
    }

    for place in &rule.after {
        let Some(from) = status_of(steps, place) else {
            return Err(format!("follows {place}, which is neither a status nor a step with a status"));
        };
        if from == status && Status::named(name).is_none() {
            continue;
        }

        if !state::allowed(from, Some(status)).any(|next| next == status) && !state::skips_a_status(from, status) {
            return Err(format!("cannot follow {place}, because no order goes from {from} to {status}"));
        }
        // A cancellation needs further rights, which the node checks by the request alone.
        if status == Status::Cancelled {
            return Err(format!("cannot cancel an order: let it follow cancelled instead of {place}"));
        }
    }
    Ok(())
}

/// Checks that an order can go to the place `to`, and returns the status of that place.
pub(crate) fn check_move(steps: &Steps, order: &Order, to: &str) -> Result<Status> {
    let Some(status) = status_of(steps, to) else {
        let known = Vec::from_iter(places(steps)).join(", ");
        let text = format!("{to} is no status or step: use one of {known}, or define it with `trivet order steps`");
        return Err(Error::invalid(text));
    };
    if status == Status::Refunding && order.status == Status::Cancelled && !order.is_closed() {
        return Ok(status);
    }
    if !steps.0.contains_key(to) {
        return state::check(order.status, status).map(|()| status);
    }

    let from = &place_of(steps, order);
    if allows(steps, order, from, to) {
        return Ok(status);
    }

    let next: Vec<&str> = places(steps).filter(|place| allows(steps, order, from, place)).collect();
    let advice = match next.is_empty() {
        true => format!("{from} is final"),
        false => format!("from {from} it can go to {}", next.join(", ")),
    };
    Err(Error::new(Reason::PreconditionFailed, format!("the order is {from} and cannot become {to}: {advice}")))
}

/// The place of an order. One whose step the shop has removed continues from its status.
pub(crate) fn place_of(steps: &Steps, order: &Order) -> String {
    let step = order.step().filter(|step| status_of(steps, step) == Some(order.status));
    step.unwrap_or_else(|| order.status.to_string())
}

fn allows(steps: &Steps, order: &Order, from: &str, to: &str) -> bool {
    let Some(status) = status_of(steps, to) else { return false };
    let may_skip = steps.0.contains_key(to) && state::skips_a_status(order.status, status);
    let is_edge = match Status::named(to) {
        Some(_) => state::onward(order.status).any(|next| next == status),
        // A step that follows `refunding` by name is the shop's own way to reject a refund.
        None => {
            status == order.status || state::allowed(order.status, order.refund_origin()).any(|next| next == status)
        }
    };
    (may_skip || is_edge) && steps.0.get(to).is_none_or(|rule| rule.after.contains(from))
}

/// The rules in a row, or none.
pub fn decoded(row: Option<&Versioned>) -> Result<Steps> {
    let Some(row) = row else { return Ok(Steps::default()) };
    let checked = document::decode::<Steps>(ORDERS, &row.value).and_then(|steps| check(&steps).map(|()| steps));
    checked.map_err(|_| {
        Error::new(Reason::PreconditionFailed, "the stored steps are invalid: run `trivet order steps --set`")
    })
}

impl Shop {
    /// Returns the shop's named steps.
    pub async fn steps(&self) -> Result<Answer<Steps>> {
        // An upgrade moves the steps, so their former place comes first.
        let former = match self.format().await.map_err(setup_hint)? {
            Format::Current => Steps::default(),
            Format::Upgrading => self.previous_steps().await?.body,
            Format::Previous => return self.previous_steps().await.map_err(setup_hint),
        };

        let Answer { header, body: row } =
            self.table(ORDER_KEYS).get_with(keys::STEPS, ReadLevel::Linearizable).await?;
        Ok(Answer { header, body: if row.is_some() { decoded(row.as_ref())? } else { former } })
    }

    /// Replaces the shop's named steps, and returns them.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub async fn set_steps(&self, steps: Steps) -> Result<Answer<Steps>> {
        check(&steps)?;
        let (table, key) =
            if self.mark_if_possible().await? { (ORDER_KEYS, keys::STEPS) } else { (ORDERS, keys::PREVIOUS_STEPS) };
        let transaction = Transaction::default().then(table, key, document::put(document::encode(&steps)?));
        let transaction = transaction.then(ORDERS, keys::PREVIOUS_WHOLE_STEPS, Action::Delete);

        let written = self.commit(transaction, &[]).await.map_err(setup_hint)?;
        *self.shared.without_steps_until.lock() = None;
        Ok(Answer { header: written.header, body: steps })
    }

    /// The rules that can matter for a move to the place `to`.
    pub(crate) async fn steps_for(&self, to: &str) -> Result<Steps> {
        let now = self.shared.clock.now();
        let has_none = self.shared.without_steps_until.lock().is_some_and(|until| now < until);
        if Status::named(to).is_some_and(|status| has_none || !RESTRICTABLE.contains(&status)) {
            return Ok(Steps::default());
        }

        let steps = Box::pin(self.steps()).await?.body;
        *self.shared.without_steps_until.lock() = steps.0.is_empty().then(|| now + ABSENCE_KEPT);
        Ok(steps)
    }
}
