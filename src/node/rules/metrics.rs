//! Metrics of the rules.

use ::metrics::{Counter, Unit, counter, describe_counter};

/// Calls that a rule concerned, by rule and result.
pub const HITS: &str = "trivet_rule_hits_total";

/// Registers the metrics of this module with their descriptions.
pub fn describe() {
    describe_counter!(HITS, Unit::Count, "Calls that a rule concerned, by rule and result: admitted or refused.");
}

/// The counters for the calls of a rule that were admitted and refused.
pub(super) fn hits(rule: &str) -> [Counter; 2] {
    ["admitted", "refused"].map(|result| counter!(HITS, "rule" => rule.to_owned(), "result" => result))
}
