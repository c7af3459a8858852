//! Calls and transactions while a name changes hands.
//!
//! | operation | meaning |
//! |---|---|
//! | `describe` | returns the first shard of the table that has the name; the shards of later tables have greater ids |
//! | `txn`, `repeat` | adds 1 to its key, also in a table that keeps its name |
//! | `final` | returns the rows of that table |
//!
//! An answer of the changing table names its `shard`.

use std::collections::BTreeMap;

use super::{Finding, Verdict};
use crate::history::{History, Operation};

/// Checks that no later call has reached a former table, and that each transaction counts once.
pub fn check(history: &History) -> Verdict {
    let mut findings = answers_of_former_tables(history);
    findings.extend(history.oks("final").flat_map(|(place, last)| wrong_counts(history, place, last)));
    if !findings.is_empty() {
        return Verdict::Invalid { findings };
    }
    if history.oks("final").next().is_none() {
        return Verdict::Unknown { why: "the history has no final read".into() };
    }

    let refused = history.all("repeat").filter(|(_, repeat)| repeat.text("error") == Some("REQUEST_EXPIRED")).count();
    let changes = history.oks("change").count();
    let transactions = history.oks("txn").count();
    Verdict::Valid {
        summary: format!("{changes} changes of a name, {transactions} transactions, {refused} repeats refused"),
    }
}

fn answers_of_former_tables(history: &History) -> Vec<Finding> {
    let descriptions: Vec<_> = history.oks("describe").collect();
    let finding = |(place, call): (usize, &Operation)| {
        let shard = call.number("shard")?;
        let mut earlier =
            descriptions.iter().filter(|(_, described)| described.end.is_some_and(|end| end < call.start));
        let (proof, _) = earlier.find(|(_, described)| described.output.as_u64() > Some(shard))?;
        let what = "a former table of the name has answered a later call".into();
        Some(Finding { what, key: call.key.clone(), operations: vec![*proof, place] })
    };
    history.operations.iter().enumerate().filter_map(finding).collect()
}

fn wrong_counts(history: &History, last_place: usize, last: &Operation) -> Vec<Finding> {
    let mut attempts: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (place, attempt) in history.all("txn").chain(history.all("repeat")) {
        attempts.entry(&attempt.key).or_default().push(place);
    }

    let finding = |(key, mut places): (&str, Vec<usize>)| {
        let any = |test: fn(&Operation) -> bool| places.iter().any(|&place| test(&history.operations[place]));
        let what = match last.output[key].as_str() {
            None if any(Operation::is_ok) => "an acknowledged transaction is lost",
            Some("1") if !any(Operation::is_possible) => "a refused transaction has taken effect",
            None | Some("1") => return None,
            Some(_) => "a transaction has taken effect more than once",
        };
        places.push(last_place);
        Some(Finding { what: what.into(), key: key.into(), operations: places })
    };
    attempts.into_iter().filter_map(finding).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::check::testing::{Line, history, named};

    #[test]
    fn only_a_call_that_began_earlier_may_reach_the_former_table() {
        let read = |shard: u64, start| Line::new("read", "t", Value::Null).extra("shard", shard).at(start, 50);
        let described = Line::new("describe", "t", json!(7)).at(10, 20);
        assert_eq!(named(check(&history(&[described, read(3, 15), read(7, 30), read(3, 30)]))), [[0, 3]]);
    }

    #[test]
    fn the_checker_reports_lost_doubled_and_refused_transactions() {
        let sent = |key| Line::new("txn", key, Value::Null);
        let judge = |counts| {
            let last = Line::new("final", "t", counts);
            check(&history(&[sent("a"), sent("b").info("RESULT_UNDETERMINED"), sent("c").fail("NO_QUORUM"), last]))
        };
        assert!(judge(json!({"a": "1"})).is_valid());
        assert!(judge(json!({"a": "1", "b": "1"})).is_valid());
        assert_eq!(named(judge(json!({"b": "2", "c": "1"}))), [[0, 3], [1, 3], [2, 3]]);
    }
}
