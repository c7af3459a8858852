//! Quotas: limits on the bytes that the rows of some tables, or their histories, take together.
//!
//! A quota of history is stored as a quota with the verb `history`.

use std::time::Duration;

use super::{Growth, Matches, Rule, RuleSet, Verb};
use crate::types::{Error, Problem, ProblemCode, Reason, Request};

/// The units of sizes, from the largest binary one on.
const BINARY_UNITS: [(&str, u64); 4] = [("TiB", 1 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)];
const DECIMAL_UNITS: [(&str, u64); 5] =
    [("TB", 1_000_000_000_000), ("GB", 1_000_000_000), ("MB", 1_000_000), ("kB", 1_000), ("B", 1)];
/// The catalog stores a new size when it differs by this part of the quota. Each change reaches all clients.
const STEPS_PER_QUOTA: u64 = 50;
/// The cluster warns when less than one part in this many of a quota is left.
const WARNING_PART: u64 = 5;
/// The cluster compares the use with the quota at this interval, so no earlier retry can succeed.
const RETRY_AFTER: Duration = Duration::from_secs(1);

impl RuleSet {
    /// The error with which a full quota refuses new data in a table at this wall time. The table need not exist.
    #[doc(hidden)]
    pub fn quota_refusal(&self, table: &str, now_ms: u64) -> Option<Error> {
        let mut quotas = self.rules.iter().filter(|(_, rule)| rule.counts_bytes_of(table) && rule.is_on(now_ms));
        quotas.find_map(|(name, rule)| rule.refusal_of_growth(name))
    }
}

impl Rule {
    /// Whether the rule has a quota that counts a table. No quota counts the cluster's own tables.
    pub fn counts_bytes_of(&self, table: &str) -> bool {
        let is_excepted = !self.except.table.is_empty() && self.except.covers_table(table);
        let is_own = table == "system" || table.starts_with("trivet.");
        self.quota_bytes.is_some() && self.matches.covers_table(table) && !is_excepted && !is_own
    }

    /// Whether the rule has a quota that counts old versions instead of current rows.
    pub fn limits_history(&self) -> bool {
        self.quota_bytes.is_some() && self.matches.verb == [Verb::History]
    }

    /// Whether the tables exceeded the quota when they were last measured.
    pub fn exceeds_quota(&self) -> bool {
        self.quota_bytes.is_some() && self.used_bytes > self.quota_bytes
    }

    /// The rule with a new size of its tables, if that is worth a write. A size without some shards can only grow.
    pub fn with_used_bytes(&self, bytes: u64, has_all_shards: bool) -> Option<Rule> {
        let measured = Rule { used_bytes: Some(bytes), ..self.clone() };
        let step = self.quota_bytes? / STEPS_PER_QUOTA;

        let is_proven = has_all_shards || bytes > self.used_bytes.unwrap_or(0);
        let has_moved = self.used_bytes.is_none_or(|used| used.abs_diff(bytes) > step);
        (is_proven && (has_moved || measured.exceeds_quota() != self.exceeds_quota())).then_some(measured)
    }

    /// The quota and its use, such as `1.5 GiB of 10 GiB`.
    pub fn quota_in_words(&self) -> Option<String> {
        let quota = show_size(self.quota_bytes?);
        Some(self.used_bytes.map(|used| format!("{} of {quota}", show_size(used))).unwrap_or(quota))
    }

    /// The refusal of a request to `table` that may add new data to the tables of an exceeded quota.
    pub fn quota_refusal(&self, name: &str, table: &str, request: &Request) -> Option<Error> {
        self.over_quota(name).filter(|_| self.growth_by(table, request, false) == Growth::NewData)
    }

    /// The error for anything that would grow the tables, if the quota is exceeded and not only observed.
    #[doc(hidden)]
    pub fn refusal_of_growth(&self, name: &str) -> Option<Error> {
        self.over_quota(name).filter(|_| !self.observe)
    }

    fn over_quota(&self, name: &str) -> Option<Error> {
        let text = self.use_and_next_step(name).filter(|_| self.exceeds_quota())?;
        Some(Error::new(Reason::RefusedByRule, text).with_retry_after(RETRY_AFTER))
    }

    /// The problem of a quota that refuses writes, or soon will.
    #[doc(hidden)]
    pub fn quota_problem(&self, name: &str) -> Option<Problem> {
        let quota = self.quota_bytes.filter(|_| !self.observe)?;
        if self.used_bytes? <= quota - quota / WARNING_PART {
            return None;
        }

        let code = if self.exceeds_quota() { ProblemCode::QuotaFull } else { ProblemCode::QuotaFills };
        Some(Problem::new(code, self.use_and_next_step(name)?))
    }

    fn use_and_next_step(&self, name: &str) -> Option<String> {
        let used = self.quota_in_words()?;
        Some(if self.limits_history() {
            format!(
                "the tables of the rule '{name}' keep old versions of {used}: shorten their history with `trivet table \
                 alter --history`, or raise its `history_quota`"
            )
        } else {
            format!("the tables of the rule '{name}' store {used}: delete rows, or raise its `quota`")
        })
    }

    pub(super) fn check_quota(&self) -> Result<(), String> {
        if self.quota_bytes.is_none() {
            return Ok(());
        }
        if self.matches.table.is_empty() {
            return Err("a quota needs tables: write for example match = { table = \"staging_*\" }".to_owned());
        }

        let tables_of = |lists: &Matches| Matches { table: lists.table.clone(), ..Matches::default() };
        let verb = Vec::from_iter(self.limits_history().then_some(Verb::History));
        let has_other_lists =
            self.matches != Matches { verb, ..tables_of(&self.matches) } || self.except != tables_of(&self.except);
        let has_other_effect = Rule { quota_bytes: None, ..self.clone() }.has_effect();
        if has_other_effect || has_other_lists {
            return Err("a quota concerns only tables: move other effects and lists into another rule".to_owned());
        }
        if self.share_per_mille != super::all_users() {
            return Err("a quota holds for all users: remove the share".to_owned());
        }
        Ok(())
    }
}

/// Reads a size such as `10GiB` or `1.5 GB`.
pub(super) fn parse_size(text: &str) -> Result<u64, String> {
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let unit = BINARY_UNITS.iter().chain(&DECIMAL_UNITS).find(|(name, _)| name.eq_ignore_ascii_case(unit));
    let bytes = number.trim().parse::<f64>().ok().zip(unit).map(|(number, (_, bytes))| number * *bytes as f64);

    let valid = bytes.filter(|bytes| (1.0..i64::MAX as f64).contains(bytes));
    valid.map(|bytes| bytes.round() as u64).ok_or_else(|| format!("'{text}' is no size above 0: write 500MiB or 10GB"))
}

fn show_size(bytes: u64) -> String {
    let (name, unit) = BINARY_UNITS.into_iter().find(|(_, unit)| bytes >= *unit).unwrap_or(("B", 1));
    format!("{} {name}", (bytes as f64 / unit as f64 * 100.0).round() / 100.0)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn written(fields: serde_json::Value) -> crate::types::Result<Rule> {
        Rule::from_written("q", fields, false, &|_| Ok(0))
    }

    #[test]
    fn a_quota_needs_tables_and_a_size_with_a_unit() {
        for (size, bytes) in [("10GiB", Some(10 << 30)), ("1.5 kB", Some(1_500)), ("10", None), ("-1MB", None)] {
            let rule = written(json!({"match": {"table": "a*"}, "quota": size}));
            assert_eq!(rule.ok().and_then(|rule| rule.quota_bytes), bytes, "{size}");
        }
        for wrong in [
            json!({"quota": "1MB"}),
            json!({"quota": "1MB", "match": {"table": "a", "user": "u"}}),
            json!({"quota": "1MB", "match": {"table": "a"}, "limit": "5/s"}),
            json!({"quota": "1MB", "match": {"table": "a"}, "share": "5%"}),
            json!({"quota": "1MB", "match": {"table": "a", "verb": "write"}}),
            json!({"quota": "1MB", "history_quota": "1MB", "match": {"table": "a"}}),
            json!({"history_quota": "1MB", "match": {"table": "a", "verb": "write"}}),
            json!({"history_quota": "1MB"}),
        ] {
            assert!(written(wrong.clone()).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_quota_of_history_survives_its_stored_form() {
        let rule = written(json!({"match": {"table": "a*"}, "history_quota": "1kB"})).unwrap();
        assert!(rule.limits_history() && rule.quota_bytes == Some(1_000));
        assert_eq!(Rule::from_written("q", json!(rule), true, &|_| Ok(0)), Ok(rule));
    }

    #[test]
    fn a_quota_warns_above_four_fifths_unless_it_only_measures() {
        let rule = |used| Rule { quota_bytes: Some(1_000), used_bytes: Some(used), ..Rule::default() };
        let code = |rule: Rule| rule.quota_problem("q").and_then(|problem| ProblemCode::named(&problem.code));
        let fills = Some(ProblemCode::QuotaFills);
        assert_eq!([800, 801, 1_000, 1_001].map(rule).map(code), [None, fills, fills, Some(ProblemCode::QuotaFull)]);
        assert_eq!(code(Rule { observe: true, ..rule(2_000) }), None);
    }

    #[test]
    fn a_quota_counts_neither_exceptions_nor_the_tables_of_the_cluster() {
        let rule = written(json!({"match": {"table": "*"}, "except": {"table": "b*"}, "quota": "1kB"})).unwrap();
        let counted = ["a", "b1", "system", "trivet.links"].map(|table| rule.counts_bytes_of(table));
        assert_eq!(counted, [true, false, false, false]);
    }

    #[test]
    fn a_size_is_stored_if_it_crosses_the_quota_or_moves_far_and_never_shrinks_for_a_missing_shard() {
        let rule = |used| Rule { quota_bytes: Some(1_000), used_bytes: Some(used), ..Rule::default() };
        for (before, now, has_all_shards, is_stored) in [
            (500, 510, true, false),
            (500, 600, true, true),
            (1_000, 1_001, false, true),
            (1_001, 1_000, true, true),
            (1_001, 0, false, false),
        ] {
            assert_eq!(rule(before).with_used_bytes(now, has_all_shards), is_stored.then(|| rule(now)));
        }
    }
}
