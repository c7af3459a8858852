//! A shop's named steps, such as `packed` within `paid`.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::status::Status;

/// The rules of a shop, by the name of a step or of a restricted status.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Steps(#[doc(hidden)] pub BTreeMap<String, StepRule>);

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
}
