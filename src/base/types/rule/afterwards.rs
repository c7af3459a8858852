//! The state to which a switch returns when its time is over.
//!
//! A rule that has ended counts as missing, and a missing switch is on. So a switch that is on for a time stores its next
//! state. Clients apply that by their own clocks, and the leader of the catalog writes it for those that do not.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use super::{Planned, Rule};

/// The state of a switch after [`Rule::until_ms`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Afterwards {
    /// Whether the switch may stay on. One that was turned off meanwhile stays off.
    pub on: bool,
    /// Its share of the users.
    pub share_per_mille: u16,
    /// The end of an earlier time for which it was turned off.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub off_until_ms: Option<u64>,
}

impl Rule {
    /// Whether only applications follow the rule.
    pub fn is_switch(&self) -> bool {
        !self.has_effect() && self.plan.is_none()
    }

    /// Whether this is a switch that is on until a time, and has no state for afterwards yet.
    pub fn lacks_afterwards(&self) -> bool {
        let is_wanted = self.planned.as_ref().map_or(Planned::from_own_state(self).was_on, |planned| planned.was_on);
        self.is_switch() && is_wanted && self.until_ms.is_some() && self.afterwards.is_none()
    }

    /// Lets a switch with an `until` end like one that is turned on for a time. `old` is the rule that it replaces.
    ///
    /// A stored switch that has ended stays as it is, because programs already treat it as missing.
    pub(super) fn complete_afterwards(&mut self, old: Option<&Rule>, now_ms: u64) {
        let has_ended_before = old.is_some_and(|old| old.until_ms == self.until_ms && old.has_ended(now_ms));
        if self.lacks_afterwards() && !has_ended_before {
            let missing = Rule { on: false, share_per_mille: self.share_per_mille, ..Rule::default() };
            let old = old.filter(|old| old.is_switch()).unwrap_or(&missing).at(now_ms);
            self.afterwards = Some(old.state_to_return_to(self.share_per_mille, now_ms));
        }
    }

    /// The state to return to, if the switch is now turned on for a time with this share. If that changes nothing, the
    /// operator can only mean that it turns off then.
    pub fn state_to_return_to(&self, share_per_mille: u16, now_ms: u64) -> Afterwards {
        let is_unchanged = self.is_on(now_ms) && share_per_mille == self.share_per_mille;
        let is_wanted = self.on || self.tripped.is_some();
        match &self.afterwards {
            Some(earlier) => Afterwards { on: earlier.on && is_wanted, ..earlier.clone() },
            None => Afterwards {
                on: is_wanted && !is_unchanged && self.until_ms.is_none(),
                share_per_mille: self.share_per_mille,
                off_until_ms: self.off_until_ms.filter(|until| *until > now_ms),
            },
        }
    }

    /// Whether the time of a plan or a switch is over, so that its row needs another state.
    pub fn is_due_to_return(&self, now_ms: u64) -> bool {
        (self.plan.is_some() || self.afterwards.is_some()) && self.until_ms.is_some_and(|until| until <= now_ms)
    }

    /// The rule at this wall time. A switch whose time is over has returned to its earlier state.
    pub fn at(&self, now_ms: u64) -> Cow<'_, Rule> {
        let Some(next) = self.afterwards.as_ref().filter(|_| self.is_due_to_return(now_ms)) else {
            return Cow::Borrowed(self);
        };

        let mut returned = Rule {
            on: self.on && next.on,
            share_per_mille: next.share_per_mille,
            off_until_ms: self.off_until_ms.max(next.off_until_ms),
            until_ms: None,
            afterwards: None,
            tripped: self.tripped.clone().filter(|_| next.on),
            overruled: false,
            ..self.clone()
        };
        if let Some(planned) = &mut returned.planned {
            planned.was_on &= next.on;
            planned.was_off_until_ms = planned.was_off_until_ms.max(next.off_until_ms);
        }
        Cow::Owned(returned)
    }
}
