//! Checks counters whose clients repeat requests on purpose: every request id counts once, and always gets the same
//! answer.
//!
//! 1. All answers to one request id are the same: version and sum.
//! 2. Sums grow with versions, and no two request ids have the same sum or version. If an addition was answered before
//!    the next one began, the earlier addition has the smaller version and sum.
//! 3. A read shows at least the additions that were acknowledged before it began. It shows at most those that began
//!    before the read ended and did not fail definitely. So a final read is at least the number of acknowledged
//!    additions, and exceeds it by at most the number of additions with an unknown outcome.
//! 4. A request id is rejected if it comes with another payload or has expired, and no other request is rejected for
//!    these reasons. Exception: a shard that has not applied any request yet may accept an expired id, because it has
//!    not discarded any outcome. The addition then counts like any other.

use std::collections::{BTreeMap, HashMap};

use serde_json::Value;

use super::{Finding, Verdict};
use crate::history::{History, Operation};

/// The answer to an addition: version and sum.
type Answer = (u64, i64);

/// Checks the operations `add`, `repeat`, `other-payload`, `expired` and `read`.
pub fn check(history: &History) -> Verdict {
    let mut findings = Vec::new();
    repeats(history, &mut findings);
    refusals(history, &mut findings);
    let mut keys: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (place, operation) in history.operations.iter().enumerate() {
        keys.entry(&operation.key).or_default().push(place);
    }
    let mut unread = Vec::new();
    for (key, places) in &keys {
        sums(history, key, places, &mut findings);
        bounds(history, key, places, &mut findings);
        if !places.iter().any(|&place| is_final(&history.operations[place])) {
            unread.push(*key);
        }
    }
    if !findings.is_empty() {
        return Verdict::Invalid { findings };
    }
    if !unread.is_empty() {
        return Verdict::Unknown { why: format!("these counters have no final read: {}", unread.join(", ")) };
    }
    let (added, repeated) = (history.oks("add").count(), history.oks("repeat").count());
    Verdict::Valid {
        summary: format!("{added} additions count once each; {repeated} later repeats got the first answer"),
    }
}

fn is_final(operation: &Operation) -> bool {
    operation.f == "read" && operation.is_ok() && operation.extra.contains_key("final")
}

/// All answers that the client received for the request id of an operation.
fn answers(operation: &Operation) -> Vec<Answer> {
    let pair = |pair: &Value| Some((pair.get(0)?.as_u64()?, pair.get(1)?.as_i64()?));
    let reported = operation.extra.get("answers").and_then(Value::as_array);
    reported.map(|reported| reported.iter().filter_map(pair).collect()).unwrap_or_default()
}

fn repeats(history: &History, findings: &mut Vec<Finding>) {
    let mut first: HashMap<&str, (Answer, usize)> = HashMap::new();
    for (place, operation) in history.operations.iter().enumerate() {
        let Some(id) = operation.text("id").filter(|_| matches!(operation.f.as_str(), "add" | "repeat")) else {
            continue;
        };
        for answer in answers(operation) {
            let &mut (expected, earlier) = first.entry(id).or_insert((answer, place));
            if expected != answer {
                let mut operations = vec![earlier, place];
                operations.dedup();
                findings.push(Finding {
                    what: format!(
                        "request {id} got two answers: {} at version {}, and {} at version {}",
                        expected.1, expected.0, answer.1, answer.0
                    ),
                    key: operation.key.clone(),
                    operations,
                });
            }
        }
    }
}

fn refusals(history: &History, findings: &mut Vec<Finding>) {
    let clocks = history.faults.iter().any(|fault| fault.touches_clocks());
    for (place, operation) in history.operations.iter().enumerate() {
        let accepted = operation.is_ok() && operation.text("refused").is_none();
        let errors = operation.extra.get("errors").and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default();
        let refused = |reason: &str| errors.iter().any(|error| error.as_str() == Some(reason));
        let what = match operation.f.as_str() {
            "add" | "repeat" if refused("REQUEST_MISMATCH") => {
                "a repeat with the same payload was rejected with REQUEST_MISMATCH"
            }
            "add" | "repeat" if refused("REQUEST_EXPIRED") && !clocks => {
                "a recent request id was rejected with REQUEST_EXPIRED"
            }
            "other-payload" if accepted => "a used request id was accepted with another payload",
            // Nodes with correct wall clocks must reject an expired id.
            "expired" if accepted && !clocks && is_late(history, operation) => {
                "a request with an expired id was accepted"
            }
            _ => continue,
        };
        findings.push(Finding { what: what.into(), key: operation.key.clone(), operations: vec![place] });
    }
}

/// Whether an addition to the counter was acknowledged before this operation began. Only then can the counter's shard
/// know that the operation's request id has expired.
fn is_late(history: &History, late: &Operation) -> bool {
    let before = |operation: &Operation| operation.end.is_some_and(|end| end < late.start);
    history.oks("add").any(|(_, operation)| operation.key == late.key && before(operation))
}

fn sums(history: &History, key: &str, places: &[usize], findings: &mut Vec<Finding>) {
    let mut added: Vec<(Answer, usize)> = Vec::new();
    for &place in places {
        let operation = &history.operations[place];
        if operation.f == "add"
            && let Some(answer) = answers(operation).first()
        {
            added.push((*answer, place));
        }
    }
    added.sort();
    for pair in added.windows(2) {
        let [((version, sum), one), ((later, next), other)] = pair else { continue };
        if version == later || sum >= next {
            findings.push(Finding {
                what: format!(
                    "version {version} has sum {sum}, version {later} has sum {next}: an addition was lost or doubled"
                ),
                key: key.to_owned(),
                operations: vec![*one, *other],
            });
        }
    }
    // Compares the versions with real time. `largest` holds, for each place in `by_end`, the largest version answered
    // up to that place.
    let mut by_end: Vec<(u64, u64, usize)> = added
        .iter()
        .filter_map(|((version, _), place)| history.operations[*place].settled().map(|end| (end, *version, *place)))
        .collect();
    by_end.sort_unstable();
    let mut largest: Vec<(u64, usize)> = Vec::with_capacity(by_end.len());
    for &(_, version, place) in &by_end {
        let best = largest.last().copied().filter(|(best, _)| *best > version);
        largest.push(best.unwrap_or((version, place)));
    }
    for ((version, _), place) in &added {
        let start = history.operations[*place].start;
        let count = by_end.partition_point(|(end, _, _)| *end < start);
        if let Some(&(earlier, before)) = count.checked_sub(1).map(|last| &largest[last])
            && earlier > *version
        {
            findings.push(Finding {
                what: format!("version {version} was created after an answer with version {earlier} had arrived"),
                key: key.to_owned(),
                operations: vec![before, *place],
            });
        }
    }
}

fn bounds(history: &History, key: &str, places: &[usize], findings: &mut Vec<Finding>) {
    let clocks = history.faults.iter().any(|fault| fault.touches_clocks());
    let mut acknowledged: Vec<u64> = Vec::new();
    let mut possible: Vec<u64> = Vec::new();
    for &place in places {
        let operation = &history.operations[place];
        let counts = match operation.f.as_str() {
            "add" => true,
            // With wrong clocks, a shard may accept an expired id.
            "expired" => operation.text("refused").is_none() && (clocks || !is_late(history, operation)),
            _ => false,
        };
        if counts && operation.is_possible() {
            possible.push(operation.start);
            acknowledged.extend(operation.end.filter(|_| operation.f == "add" && operation.is_ok()));
        }
    }
    acknowledged.sort_unstable();
    possible.sort_unstable();
    for &place in places {
        let operation = &history.operations[place];
        let (true, Some(end)) = (operation.f == "read" && operation.is_ok(), operation.end) else { continue };
        let least = acknowledged.partition_point(|&acked| acked < operation.start) as i64;
        let most = possible.partition_point(|&begun| begun < end) as i64;
        let value = operation.output.as_i64().unwrap_or(0);
        if value < least || value > most {
            findings.push(Finding {
                what: format!(
                    "a read returned {value}, but {least} additions had been acknowledged and {most} were possible"
                ),
                key: key.to_owned(),
                operations: vec![place],
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Line, history, named};
    use serde_json::json;

    fn add(id: &str, answers: Value) -> Line {
        Line::new("add", "c", json!(1)).extra("id", id).extra("answers", answers)
    }

    fn repeat(id: &str, answers: Value) -> Line {
        Line::new("repeat", "c", json!(1)).extra("id", id).extra("answers", answers)
    }

    fn read(value: i64) -> Line {
        Line::new("read", "c", Value::Null).ok(json!(value))
    }

    fn last(value: i64) -> Line {
        read(value).extra("final", true).at(900, 910)
    }

    #[test]
    fn the_checker_accepts_correct_histories() {
        let lines = [
            add("a", json!([[10, 1], [10, 1]])).at(0, 10),
            add("b", json!([])).info("timeout").at(5, 20),
            add("c", json!([])).fail("NO_QUORUM").at(5, 20),
            add("d", json!([[30, 3]])).at(21, 30),
            repeat("a", json!([[10, 1]])).at(40, 50),
            Line::new("other-payload", "c", json!(2)).extra("refused", "REQUEST_MISMATCH").at(51, 60),
            Line::new("expired", "c", json!(1)).extra("refused", "REQUEST_EXPIRED").at(61, 70),
            read(3).at(71, 80),
            last(3),
        ];
        let verdict = check(&history(&lines));
        assert!(verdict.is_valid(), "{verdict:?}");
    }

    #[test]
    fn the_checker_reports_each_violation_with_the_operations_that_prove_it() {
        let one = || add("a", json!([[10, 1]])).at(0, 10);
        let bad: Vec<(&str, Vec<Line>, Vec<usize>)> = vec![
            ("two answers at once", vec![add("a", json!([[10, 1], [11, 2]])).at(0, 10), last(1)], vec![0]),
            ("another answer later", vec![one(), repeat("a", json!([[20, 2]])).at(20, 30), last(1)], vec![0, 1]),
            ("one sum twice", vec![one(), add("b", json!([[20, 1]])).at(5, 30), last(2)], vec![0, 1]),
            (
                "out of order",
                vec![add("a", json!([[20, 2]])).at(0, 10), add("b", json!([[10, 1]])).at(20, 30), last(2)],
                vec![0, 1],
            ),
            ("lost", vec![one(), last(0)], vec![1]),
            ("doubled", vec![one(), last(2)], vec![1]),
            (
                "a failed one took effect",
                vec![one(), add("b", json!([])).fail("NO_QUORUM").at(20, 30), last(2)],
                vec![2],
            ),
            ("stale", vec![one(), read(0).at(20, 30), last(1)], vec![1]),
            (
                "accepted with another payload",
                vec![one(), Line::new("other-payload", "c", json!(2)).ok(json!(3)).at(20, 30), last(1)],
                vec![1],
            ),
            (
                "a repeat rejected as another request",
                vec![one(), repeat("a", json!([])).extra("errors", json!(["REQUEST_MISMATCH"])).at(20, 30), last(1)],
                vec![1],
            ),
            (
                "accepted after it expired",
                vec![one(), Line::new("expired", "c", json!(1)).ok(json!(2)).at(20, 30), last(1)],
                vec![1],
            ),
        ];
        for (name, lines, operations) in bad {
            assert!(named(check(&history(&lines))).contains(&operations), "{name}");
        }
    }

    #[test]
    fn the_checker_lets_a_shard_without_earlier_requests_accept_an_expired_request_id() {
        let old = Line::new("expired", "c", json!(1)).ok(json!(1)).at(0, 10);
        let verdict = check(&history(&[old, add("a", json!([[20, 2]])).at(20, 30), last(2)]));
        assert!(verdict.is_valid(), "{verdict:?}");
    }

    #[test]
    fn a_counter_history_without_a_final_read_gets_the_verdict_unknown() {
        let verdict = check(&history(&[add("a", json!([[10, 1]])).at(0, 10)]));
        assert!(matches!(verdict, Verdict::Unknown { .. }));
    }
}
