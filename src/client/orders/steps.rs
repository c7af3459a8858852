//! A shop's named steps, such as `packed` within `paid`, and the transitions that it allows between them.
//!
//! The *place* of an order is its named step, or else its status. Each rule lists the places that its step can follow.
//! Rules add no status.
//!
//! The rules are a row of the table `orders`. So they share its rights, its backups and its mirror. Version 0.6.0 splits
//! them: the first row has only their plain part, and a second row has the whole. That row counts only while the first
//! one matches it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_base::types::{Action, Answer, Error, Operation, ReadLevel, Reason, Result, Versioned, Write};

use super::document::{self, Order};
use super::schema::ORDERS;
use super::state::{self, Status};
use super::{Orders, keys, setup_hint};

/// Maximum number of named steps and restricted statuses of a shop.
pub const STEPS_MAX: usize = 64;
/// Maximum length of the name of a step.
const STEP_NAME_BYTES_MAX: usize = 64;
/// How long a handle remembers that the shop has no rules. So plain transitions need no further read.
const ABSENCE_KEPT: Duration = Duration::from_secs(1);
/// The statuses that a shop can restrict. A payment and a timeout happen whatever the rules say.
const RESTRICTABLE: [Status; 4] = [Status::Shipped, Status::Completed, Status::Refunding, Status::Refunded];

/// The rules of a shop, by the name of a step or of a restricted status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Steps(pub(super) BTreeMap<String, StepRule>);

/// Where a step lies, and how an order gets there.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct StepRule {
    /// The status that the step lies within; `None` in the rule of a status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<Status>,
    /// The steps and statuses that it can follow. A status stands for its orders without a named step. An earlier status
    /// lets orders skip those in between.
    pub after: BTreeSet<String>,
    /// For a step within `awaiting_payment`: the order no longer expires, and keeps its stock until it is cancelled.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_timeout: bool,
    /// The order returns the pieces that its checkout has taken, unless it has done so.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub returns_stock: bool,
}

impl Steps {
    /// Adds a named step within a status, which can follow these steps and statuses.
    pub fn with_step(self, name: &str, status: Status, after: &[&str]) -> Steps {
        self.with_rule(name, Some(status), after)
    }

    /// Lets a status follow only these steps and statuses.
    pub fn with_restriction(self, status: Status, after: &[&str]) -> Steps {
        self.with_rule(status.as_str(), None, after)
    }

    /// Sets [`StepRule::ends_timeout`] in a rule that was added before.
    ///
    /// # Panics
    ///
    /// If there is no rule with this name.
    pub fn ending_timeout_at(mut self, name: &str) -> Steps {
        self.0.get_mut(name).expect("the rule is added before its effect").ends_timeout = true;
        self
    }

    /// Sets [`StepRule::returns_stock`] in a rule that was added before.
    ///
    /// # Panics
    ///
    /// If there is no rule with this name.
    pub fn returning_stock_at(mut self, name: &str) -> Steps {
        self.0.get_mut(name).expect("the rule is added before its effect").returns_stock = true;
        self
    }

    /// All rules, sorted by name.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &StepRule)> {
        self.0.iter().map(|(name, rule)| (name.as_str(), rule))
    }

    fn with_rule(mut self, name: &str, status: Option<Status>, after: &[&str]) -> Steps {
        let after = after.iter().map(|&place| place.to_owned()).collect();
        self.0.insert(name.to_owned(), StepRule { status, after, ends_timeout: false, returns_stock: false });
        self
    }

    /// The rules without effects and without skipped statuses.
    fn plain_part(&self) -> Steps {
        let mut part = self.clone();
        for (name, rule) in &mut part.0 {
            let skips = |place: &str| {
                let statuses = self.status_of(place).zip(self.status_of(name));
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
    fn status_of(&self, place: &str) -> Option<Status> {
        Status::named(place).or_else(|| self.0.get(place)?.status)
    }

    fn places(&self) -> impl Iterator<Item = &str> {
        let named = self.iter().map(|(name, _)| name).filter(|name| Status::named(name).is_none());
        named.chain(Status::ALL.into_iter().map(|status| -> &str { status.as_str() }))
    }

    fn check(&self) -> Result<()> {
        if self.0.len() > STEPS_MAX {
            return Err(Error::invalid(format!("there are {} steps; at most {STEPS_MAX} are allowed", self.0.len())));
        }
        for (name, rule) in self.iter() {
            check_name(name)?;
            rule.after.iter().try_for_each(|place| check_name(place))?;
            self.check_rule(name, rule).map_err(|why| Error::invalid(format!("{name} {why}")))?;
        }
        Ok(())
    }

    fn check_rule(&self, name: &str, rule: &StepRule) -> Result<(), String> {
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
            let Some(from) = self.status_of(place) else {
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
    pub(super) fn check_move(&self, order: &Order, to: &str) -> Result<Status> {
        let Some(status) = self.status_of(to) else {
            let known = Vec::from_iter(self.places()).join(", ");
            let text = format!("{to} is no status or step: use one of {known}, or define it with `trivet order steps`");
            return Err(Error::invalid(text));
        };
        if !self.0.contains_key(to) {
            return state::check(order.status, order.refund_origin(), status).map(|()| status);
        }

        // An order whose step the shop has removed continues from its status.
        let step = order.step().filter(|step| self.status_of(step) == Some(order.status));
        let from = step.as_deref().unwrap_or(order.status.as_str());
        if self.allows(order, from, to) {
            return Ok(status);
        }

        let next: Vec<&str> = self.places().filter(|place| self.allows(order, from, place)).collect();
        let advice = match next.is_empty() {
            true => format!("{from} is final"),
            false => format!("from {from} it can go to {}", next.join(", ")),
        };
        Err(Error::new(Reason::PreconditionFailed, format!("the order is {from} and cannot become {to}: {advice}")))
    }

    fn allows(&self, order: &Order, from: &str, to: &str) -> bool {
        let Some(status) = self.status_of(to) else { return false };
        let may_skip = self.0.contains_key(to) && state::skips_a_status(order.status, status);
        let is_edge = may_skip || state::allowed(order.status, order.refund_origin()).any(|next| next == status);
        let is_listed = self.0.get(to).is_none_or(|rule| rule.after.contains(from));
        let is_rejection = order.status == Status::Refunding && status != Status::Refunded;
        match Status::named(to) {
            // A refund can always be rejected.
            Some(_) => is_edge && (is_listed || is_rejection),
            None => is_listed && (is_edge || status == order.status),
        }
    }
}

/// Rejects a text that cannot name a step or a status.
pub(super) fn check_name(name: &str) -> Result<()> {
    keys::check_text("the name of a step", name, STEP_NAME_BYTES_MAX)?;
    if !name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-')) {
        return Err(Error::invalid(format!("{name:?} cannot name a step: use only a to z, digits, `_` and `-`")));
    }
    Ok(())
}

fn decoded(key: &str, row: Option<Versioned>) -> Result<Steps> {
    let Some(row) = row else { return Ok(Steps::default()) };
    let checked = document::decode::<Steps>(ORDERS, &row.value).and_then(|steps| steps.check().map(|()| steps));
    checked.map_err(|_| {
        let text = format!("the row {key} of table {ORDERS} is invalid: run `trivet order steps --set`");
        Error::new(Reason::PreconditionFailed, text)
    })
}

impl Orders {
    /// Returns the shop's named steps.
    pub async fn steps(&self) -> Result<Answer<Steps>> {
        let keys = [keys::STEPS.into(), keys::WHOLE_STEPS.into()];
        let rows = self.table(ORDERS).at(ReadLevel::Linearizable).batch_get(&keys).await.map_err(setup_hint)?;
        let Ok([Answer { header, body: part }, whole]) = <[_; 2]>::try_from(rows) else {
            return Err(Error::internal("a read of two rows has another number of answers"));
        };

        let part = decoded(keys::STEPS, part)?;
        let whole = decoded(keys::WHOLE_STEPS, whole.body)?;
        Ok(Answer { header, body: if whole.plain_part() == part { whole } else { part } })
    }

    /// Replaces the shop's named steps, and returns them. They hold for all later calls. Only if the shop had none, other
    /// handles can take a second to notice a restricted status.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub async fn set_steps(&self, steps: &Steps) -> Result<Answer<Steps>> {
        steps.check()?;
        let operations = vec![
            Operation {
                key: keys::STEPS.into(),
                action: Action::Put { value: document::encode(steps)?, ttl_ms: None },
            },
            Operation { key: keys::WHOLE_STEPS.into(), action: Action::Delete },
        ];
        let written = self.table(ORDERS).batch(Write { operations, ..Write::default() }).await.map_err(setup_hint)?;
        *self.without_steps_until.lock() = None;
        Ok(Answer { header: written.header, body: steps.clone() })
    }

    /// The rules that can matter for a move to the place `to`.
    pub(super) async fn steps_for(&self, to: &str) -> Result<Steps> {
        let now = self.clock.now();
        let has_none = self.without_steps_until.lock().is_some_and(|until| now < until);
        if Status::named(to).is_some_and(|status| has_none || !RESTRICTABLE.contains(&status)) {
            return Ok(Steps::default());
        }

        let steps = Box::pin(self.steps()).await?.body;
        *self.without_steps_until.lock() = steps.0.is_empty().then(|| now + ABSENCE_KEPT);
        Ok(steps)
    }
}
