//! Metrics of the rules.

use ::metrics::{Counter, Unit, counter, describe_counter, describe_gauge, gauge};
use trivet_base::types::{Rule, RuleSet};

/// Calls that a rule concerned, by rule and result.
pub const HITS: &str = "trivet_rule_hits_total";
/// The quota of each rule that has one.
const QUOTA_BYTES: &str = "trivet_quota_bytes";
/// The bytes that each quota counts.
const QUOTA_USED_BYTES: &str = "trivet_quota_used_bytes";

/// Registers the metrics of this module with their descriptions.
pub fn describe() {
    describe_counter!(HITS, Unit::Count, "Calls that a rule concerned, by rule and result: admitted or refused.");
    describe_gauge!(QUOTA_BYTES, Unit::Bytes, "The quota of a rule; NaN once the rule is off or dropped");
    describe_gauge!(QUOTA_USED_BYTES, Unit::Bytes, "Bytes that the quota of a rule counts; NaN if not measured");
}

/// Sets the gauges of quotas. A series cannot be removed, so those of `former` quotas become NaN.
pub(super) fn show_quotas(former: &RuleSet, present: &RuleSet, now_ms: u64) {
    let rules = former.rules.iter().chain(&present.rules);
    for (name, _) in rules.filter(|(_, rule)| rule.quota_bytes.is_some()) {
        let rule = present.rules.get(name).filter(|rule| rule.is_on(now_ms));
        let shown = |field: fn(&Rule) -> Option<u64>| rule.and_then(field).map_or(f64::NAN, |bytes| bytes as f64);
        gauge!(QUOTA_BYTES, "rule" => name.clone()).set(shown(|rule| rule.quota_bytes));
        gauge!(QUOTA_USED_BYTES, "rule" => name.clone()).set(shown(|rule| rule.used_bytes));
    }
}

/// The counters for the calls of a rule that were admitted and refused.
pub(super) fn hits(rule: &str) -> [Counter; 2] {
    ["admitted", "refused"].map(|result| counter!(HITS, "rule" => rule.to_owned(), "result" => result))
}
