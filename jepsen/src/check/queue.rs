//! Checks the history of a job queue that was emptied at the end.
//!
//! `put` answers whether it has created the job. `take` answers a list of `[key, token, attempt]`. The input of `ack` is
//! a token.

use std::collections::BTreeMap;

use super::{Finding, Verdict};
use crate::history::{History, Operation};

/// The operations that concern one job.
#[derive(Default)]
struct Life<'a> {
    puts: Vec<&'a Operation>,
    /// The token and the attempt of each delivery.
    deliveries: Vec<(u64, u64)>,
    acks: Vec<&'a Operation>,
    /// The places of all these operations in the history.
    places: Vec<usize>,
}

/// Checks the life of each job.
pub fn check(history: &History) -> Verdict {
    let mut lives = BTreeMap::<String, Life>::new();
    for (place, operation) in history.operations.iter().enumerate() {
        if operation.f != "take" {
            let life = lives.entry(operation.key.clone()).or_default();
            life.places.push(place);
            if operation.f == "put" { &mut life.puts } else { &mut life.acks }.push(operation);
        } else if operation.is_ok() {
            let Ok(jobs) = serde_json::from_value::<Vec<(String, u64, u64)>>(operation.output.clone()) else {
                return Verdict::Unknown { why: format!("a take has no list of jobs: {operation}") };
            };
            for (key, token, attempt) in jobs {
                let life = lives.entry(key).or_default();
                life.places.push(place);
                life.deliveries.push((token, attempt));
            }
        }
    }
    let repeated = lives.values().filter(|life| life.deliveries.len() > 1).count();
    let fenced = history.operations.iter().filter(|ack| ack.text("error") == Some("PRECONDITION_FAILED")).count();
    let summary = format!("{} jobs, {repeated} delivered again, {fenced} old tokens refused", lives.len());
    let findings: Vec<Finding> = lives
        .into_iter()
        .filter_map(|(key, mut life)| Some(Finding { what: life.fault()?.to_owned(), key, operations: life.places }))
        .collect();
    if findings.is_empty() { Verdict::Valid { summary } } else { Verdict::Invalid { findings } }
}

impl Life<'_> {
    fn fault(&mut self) -> Option<&'static str> {
        self.deliveries.sort_unstable();
        let newest = self.deliveries.last().map(|(token, _)| *token);
        let exists = newest.is_some() || self.puts.iter().any(|put| put.is_ok());
        if self.puts.iter().filter(|put| put.output == true).count() > 1 {
            Some("two puts have created the same job")
        } else if exists && !self.puts.iter().any(|put| put.is_possible() && put.output != false) {
            Some("the job exists, but no put has created it")
        } else if !self.deliveries.is_sorted_by(|one, next| one.0 < next.0 && one.1 < next.1) {
            Some("the tokens and the attempts of the deliveries do not grow together")
        } else if self.acks.iter().any(|ack| ack.is_ok() && ack.input.as_u64() != newest) {
            Some("the job was acknowledged with an old token, or delivered after its acknowledgement")
        } else if exists && !self.acks.iter().any(|ack| ack.is_possible() && ack.input.as_u64() == newest) {
            Some("the job is lost: it has left the queue without an acknowledgement")
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::check::testing::{Line, history};

    fn put(created: bool) -> Line {
        Line::new("put", "k", Value::Null).ok(json!(created))
    }

    fn take(token: u64, attempt: u64) -> Line {
        Line::new("take", "jobs", Value::Null).ok(json!([["k", token, attempt]]))
    }

    fn ack(token: u64) -> Line {
        Line::new("ack", "k", json!(token))
    }

    #[test]
    fn repeated_deliveries_and_unknown_outcomes_are_valid() {
        for good in [
            vec![put(true), put(false), take(5, 1), take(9, 3), ack(5).fail("PRECONDITION_FAILED"), ack(9)],
            vec![put(true).info("RESULT_UNDETERMINED")],
            vec![put(true).info("RESULT_UNDETERMINED"), put(false), take(5, 1), ack(5).info("RESULT_UNDETERMINED")],
        ] {
            assert!(check(&history(&good)).is_valid(), "{good:?}");
        }
    }

    #[test]
    fn lost_doubled_invented_and_unfenced_jobs_are_found() {
        for (bad, word) in [
            (vec![put(true)], "lost"),
            (vec![put(true), take(5, 1), ack(5).fail("NO_QUORUM")], "lost"),
            (vec![put(true), put(true), take(5, 1), ack(5)], "two puts"),
            (vec![put(true).fail("NO_QUORUM"), take(5, 1), ack(5)], "no put"),
            (vec![put(true), take(5, 1), take(6, 1), ack(6)], "grow together"),
            (vec![put(true), take(5, 1), take(9, 2), ack(5), ack(9)], "old token"),
        ] {
            let verdict = check(&history(&bad));
            assert!(
                matches!(&verdict, Verdict::Invalid { findings } if findings[0].what.contains(word)),
                "{verdict:?}"
            );
        }
    }
}
