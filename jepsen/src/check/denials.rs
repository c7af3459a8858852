//! A command that reads an existing row prints it, or says that the cluster is unavailable.
//!
//! Every other exit code tells a program that a retry is useless, so it is as wrong as a wrong value.

use super::{Finding, Verdict};
use crate::history::{History, Kind, Operation};

/// The value of the row.
pub const VALUE: &str = "present";
/// The exit code of a command that may succeed later.
const EXIT_UNAVAILABLE: u64 = 4;
/// Maximum number of findings that are reported.
const FINDINGS_MAX: usize = 5;

/// Checks all commands.
pub fn check(history: &History) -> Verdict {
    let finding = |(place, operation): (usize, &Operation)| {
        Some(Finding { what: fault_of(operation)?, key: operation.key.clone(), operations: vec![place] })
    };
    let findings: Vec<Finding> = history.all("get").filter_map(finding).take(FINDINGS_MAX).collect();
    if !findings.is_empty() {
        return Verdict::Invalid { findings };
    }

    let answered = history.oks("get").count();
    let unavailable = history.all("get").count() - answered;
    Verdict::Valid { summary: format!("{answered} commands printed the row, and {unavailable} found no service") }
}

fn fault_of(operation: &Operation) -> Option<String> {
    match operation.outcome {
        Kind::Ok if operation.output != VALUE => Some(format!("the row has the value {}", operation.output)),
        Kind::Fail if operation.number("exit") != Some(EXIT_UNAVAILABLE) => {
            Some(format!("a row that exists was denied: {}", operation.text("error").unwrap_or_default()))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::check::testing::{Line, history, named};

    #[test]
    fn only_the_value_and_an_outage_pass() {
        let get = || Line::new("get", "n1", Value::Null);
        let right = [get().ok(VALUE.into()), get().fail("NOT_READY").extra("exit", 4)];
        assert!(check(&history(&right)).is_valid());

        let wrong = [get().fail("UNKNOWN_TABLE").extra("exit", 3), get().fail("a signal"), get().ok("".into())];
        assert_eq!(named(check(&history(&wrong))), [[0], [1], [2]]);
    }
}
