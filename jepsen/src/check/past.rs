//! Checks reads of old versions of single keys: all replicas give the same answers, until the versions are trimmed.
//!
//! All answers together show which versions each key has, and their values ([`Truth`]). These rules hold:
//!
//! 1. A version has one value.
//! 2. A read as of a version returns the newest version of the key at or before it. This includes versions that the
//!    checker knows only from later answers, because the content of a shard at a past version never changes.
//! 3. Two reads as of the same version return the same.
//! 4. No version is rejected as trimmed within the history window, unless clocks were wrong. A replica that lags may
//!    still answer after others have trimmed the version. By rules 2 and 3, its answer must still be the same.
//! 5. A list of versions is in descending order, and has every version that was known when the list was requested.
//! 6. A rollback creates a version with the value of its target.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::Value;

use super::{Finding, Verdict};
use crate::history::{History, Operation};

/// Tolerance, in nanoseconds, for a history window that looks shorter than configured, because the harness and the
/// nodes measure time by different clocks.
const TOLERANCE_NS: u64 = 1_000_000_000;

/// One version: its value, if known (null is a deletion), and the operation that showed it.
#[derive(Clone, Debug)]
struct Known {
    value: Option<Value>,
    place: usize,
    /// When an answer first showed the version.
    shown_at: u64,
    /// Whether the version certainly exists. Deleting an absent key creates no version.
    row: bool,
}

/// All versions of one key.
type Truth = BTreeMap<u64, Known>;

/// Checks the operations `put`, `delete`, `rollback`, `as-of` and `versions` of every key of a table with this history
/// window.
pub fn check(history: &History, window_ms: u64) -> Verdict {
    let mut keys: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (place, operation) in history.operations.iter().enumerate() {
        keys.entry(&operation.key).or_default().push(place);
    }
    let mut findings = Vec::new();
    let (mut versions, mut reads) = (0, 0);
    for (key, places) in &keys {
        let mut found = |what: String, operations: Vec<usize>| {
            findings.push(Finding { what, key: (*key).to_owned(), operations });
        };
        let truth = truth(history, places, &mut found);
        versions += truth.len();
        reads += as_of(history, places, &truth, &mut found);
        trimmed(history, places, window_ms, &mut found);
        lists(history, places, &truth, &mut found);
        rollbacks(history, places, &truth, &mut found);
    }
    if !findings.is_empty() {
        Verdict::Invalid { findings }
    } else if reads == 0 {
        Verdict::Unknown { why: "no client read the past".into() }
    } else {
        Verdict::Valid {
            summary: format!("{reads} reads of the past agree on {versions} versions of {} keys", keys.len()),
        }
    }
}

/// The rows of a list of versions: each version with its value.
fn rows(operation: &Operation) -> Vec<(u64, Value)> {
    let row = |row: &Value| Some((row.get(0)?.as_u64()?, row.get(1)?.clone()));
    operation.output.as_array().map(|rows| rows.iter().filter_map(row).collect()).unwrap_or_default()
}

fn truth(history: &History, places: &[usize], found: &mut impl FnMut(String, Vec<usize>)) -> Truth {
    let mut truth = Truth::new();
    let mut contradicted: HashSet<u64> = HashSet::new();
    let mut record = |version: u64, known: Known| {
        let Some(before) = truth.get_mut(&version) else {
            truth.insert(version, known);
            return;
        };
        match (&before.value, &known.value) {
            // Every later list shows the same contradiction again, so only the first one is reported.
            (Some(one), Some(other)) if one != other && contradicted.insert(version) => {
                found(format!("version {version} has two values: {one} and {other}"), vec![before.place, known.place]);
            }
            (None, Some(_)) => {
                let shown_at = before.shown_at.min(known.shown_at);
                *before = Known { shown_at, row: true, ..known };
            }
            _ => {
                before.shown_at = before.shown_at.min(known.shown_at);
                before.row |= known.row;
            }
        }
    };
    for &place in places {
        let operation = &history.operations[place];
        let (true, Some(shown_at)) = (operation.is_ok(), operation.end) else { continue };
        let known = |value: Option<Value>, row: bool| Known { value, place, shown_at, row };
        match (operation.f.as_str(), operation.version()) {
            ("put", Some(version)) => record(version, known(Some(operation.input.clone()), true)),
            ("delete", Some(version)) => record(version, known(Some(Value::Null), false)),
            ("rollback", Some(version)) => record(version, known(None, true)),
            ("as-of", Some(version)) => record(version, known(Some(operation.output.clone()), true)),
            ("versions", _) => {
                for (version, value) in rows(operation) {
                    record(version, known(Some(value), true));
                }
            }
            _ => {}
        }
    }
    truth
}

fn as_of(history: &History, places: &[usize], truth: &Truth, found: &mut impl FnMut(String, Vec<usize>)) -> usize {
    let mut first_reads: HashMap<u64, usize> = HashMap::new();
    let mut reads = 0;
    for &place in places {
        let operation = &history.operations[place];
        let (true, Some(at)) = (operation.f == "as-of" && operation.is_ok(), operation.number("at")) else { continue };
        reads += 1;
        let first = *first_reads.entry(at).or_insert(place);
        let earlier = &history.operations[first];
        if (&earlier.output, earlier.version()) != (&operation.output, operation.version()) {
            found(
                format!(
                    "two reads as of {at} returned different values: {} and later {}",
                    earlier.output, operation.output
                ),
                vec![first, place],
            );
            continue;
        }
        let newest = truth.range(..=at).next_back();
        match (operation.version(), newest) {
            (Some(version), _) if version > at => {
                found(format!("a read as of {at} returned the later version {version}"), vec![place]);
            }
            (Some(version), Some((newest, known))) if version < *newest => found(
                format!("a read as of {at} returned version {version}, but version {newest} lies between"),
                vec![known.place, place],
            ),
            (None, Some((newest, known))) if known.value.as_ref().is_some_and(|value| !value.is_null()) => found(
                format!("a read as of {at} returned no value, but version {newest} has one"),
                vec![known.place, place],
            ),
            _ => {}
        }
    }
    reads
}

fn trimmed(history: &History, places: &[usize], window_ms: u64, found: &mut impl FnMut(String, Vec<usize>)) {
    let window = window_ms.saturating_mul(1_000_000);
    let clocks_wrong_from =
        history.faults.iter().filter(|fault| fault.touches_clocks()).map(|fault| fault.from_ns).min();
    let mut writes: HashMap<u64, usize> = HashMap::new();
    // For each read that was rejected as trimmed: the time of the rejection, the version that it requested, and its
    // index in the history.
    let mut refused: Vec<(u64, u64, usize)> = Vec::new();
    for &place in places {
        let operation = &history.operations[place];
        match (operation.f.as_str(), operation.end) {
            ("put" | "delete" | "rollback", Some(_)) if operation.is_ok() => {
                writes.extend(operation.version().map(|version| (version, place)));
            }
            ("as-of", Some(end)) if operation.text("error") == Some("HISTORY_TRIMMED") => {
                refused.extend(operation.number("at").map(|at| (end, at, place)));
            }
            _ => {}
        }
    }
    for &(end, at, place) in &refused {
        let clocks_right = clocks_wrong_from.is_none_or(|wrong| end < wrong);
        if let Some(&made) = writes.get(&at)
            && clocks_right
            && end.saturating_add(TOLERANCE_NS) < history.operations[made].start.saturating_add(window)
        {
            found(
                format!("version {at} was rejected as trimmed within the history window of {window_ms} ms"),
                vec![made, place],
            );
        }
    }
}

fn lists(history: &History, places: &[usize], truth: &Truth, found: &mut impl FnMut(String, Vec<usize>)) {
    for &place in places {
        let operation = &history.operations[place];
        if operation.f != "versions" || !operation.is_ok() {
            continue;
        }
        let rows = rows(operation);
        if let Some(pair) = rows.windows(2).find(|pair| pair[0].0 <= pair[1].0) {
            found(
                format!(
                    "a list has version {} before version {}, so it is not in descending order",
                    pair[0].0, pair[1].0
                ),
                vec![place],
            );
            continue;
        }
        // A list may end at the horizon, so older versions may be missing.
        let Some(&(last, _)) = rows.last() else { continue };
        for (version, known) in truth.range(last..) {
            let listed = rows.binary_search_by(|(row, _)| version.cmp(row)).is_ok();
            if known.row && known.shown_at < operation.start && !listed {
                found(format!("a later list of versions lacks version {version}"), vec![known.place, place]);
            }
        }
    }
}

fn rollbacks(history: &History, places: &[usize], truth: &Truth, found: &mut impl FnMut(String, Vec<usize>)) {
    let value =
        |version: u64| truth.get(&version).and_then(|known| known.value.as_ref().map(|value| (value, known.place)));
    for &place in places {
        let operation = &history.operations[place];
        let (true, Some(to), Some(made)) =
            (operation.f == "rollback" && operation.is_ok(), operation.input.as_u64(), operation.version())
        else {
            continue;
        };
        let (Some((target, target_place)), Some((result, shown))) = (value(to), value(made)) else { continue };
        if target != result {
            found(
                format!("the rollback to version {to} with value {target} created version {made} with value {result}"),
                vec![target_place, place, shown],
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Line, history, named};
    use serde_json::json;

    const WINDOW_MS: u64 = 8_000;

    fn put(value: i64, version: u64) -> Line {
        Line::new("put", "h", json!(value)).ok(json!(value)).version(version)
    }

    fn delete(version: u64) -> Line {
        Line::new("delete", "h", Value::Null).ok(Value::Null).version(version)
    }

    fn rollback(to: u64, version: u64) -> Line {
        Line::new("rollback", "h", json!(to)).ok(json!(to)).version(version)
    }

    fn as_of(at: u64, value: Value, version: u64) -> Line {
        let line = Line::new("as-of", "h", Value::Null).ok(value).extra("at", at);
        if version > 0 { line.version(version) } else { line }
    }

    fn gone(at: u64) -> Line {
        Line::new("as-of", "h", Value::Null).fail("HISTORY_TRIMMED").extra("at", at)
    }

    fn list(rows: Value) -> Line {
        Line::new("versions", "h", Value::Null).ok(rows)
    }

    #[test]
    fn the_checker_accepts_correct_histories() {
        let second = 1_000_000_000;
        let lines = [
            put(1, 10).at(0, 10),
            put(2, 20).at(20, 30),
            delete(30).at(40, 50),
            rollback(10, 40).at(60, 70),
            as_of(10, json!(1), 10).at(80, 90),
            as_of(19, json!(1), 10).at(80, 90),
            as_of(20, json!(2), 20).at(80, 90),
            as_of(35, Value::Null, 0).at(80, 90),
            as_of(9, Value::Null, 0).at(80, 90),
            list(json!([[40, 1], [30, null], [20, 2]])).at(100, 110),
            Line::new("put", "h", json!(3)).info("timeout").at(120, 130),
            list(json!([[50, 3], [40, 1]])).at(140, 150),
            gone(20).at(20 * second, 21 * second),
            as_of(20, json!(2), 20).at(21 * second, 22 * second),
            as_of(40, json!(1), 40).at(22 * second, 23 * second),
        ];
        let verdict = check(&history(&lines), WINDOW_MS);
        assert!(verdict.is_valid(), "{verdict:?}");
    }

    #[test]
    fn the_checker_reports_each_violation_with_the_operations_that_prove_it() {
        let one = || put(1, 10).at(0, 10);
        let two = || put(2, 20).at(20, 30);
        let second = 1_000_000_000;
        let bad: Vec<(&str, Vec<Line>, Vec<usize>)> = vec![
            ("an older state", vec![one(), two(), as_of(20, json!(1), 10).at(40, 50)], vec![1, 2]),
            ("a later state", vec![one(), two(), as_of(15, json!(2), 20).at(40, 50)], vec![2]),
            ("no value", vec![one(), as_of(10, Value::Null, 0).at(40, 50)], vec![0, 1]),
            (
                "another answer later",
                vec![one(), as_of(5, Value::Null, 0).at(20, 30), as_of(5, json!(7), 4).at(40, 50)],
                vec![1, 2],
            ),
            ("changed afterwards", vec![as_of(15, json!(1), 10).at(0, 10), put(2, 12).at(20, 30)], vec![1, 0]),
            ("two values", vec![one(), as_of(10, json!(3), 10).at(20, 30)], vec![0, 1]),
            (
                "another answer after it was trimmed",
                vec![
                    one(),
                    two(),
                    gone(20).at(20 * second, 20 * second + 1),
                    as_of(20, json!(1), 10).at(21 * second, 22 * second),
                ],
                vec![1, 3],
            ),
            (
                "trimmed too early",
                vec![one(), gone(10).at(second, second + 1), as_of(11, json!(1), 10).at(0, 10)],
                vec![0, 1],
            ),
            ("a version is missing", vec![one(), two(), list(json!([[30, 9], [10, 1]])).at(40, 50)], vec![1, 2]),
            ("out of order", vec![one(), two(), list(json!([[10, 1], [20, 2]])).at(40, 50)], vec![2]),
            (
                "a rollback to something else",
                vec![one(), two(), rollback(10, 30).at(40, 50), list(json!([[30, 2], [20, 2]])).at(60, 70)],
                vec![0, 2, 3],
            ),
            (
                "a rollback that the list lacks",
                vec![one(), two(), rollback(10, 30).at(40, 50), list(json!([[20, 2]])).at(60, 70)],
                vec![2, 3],
            ),
        ];
        for (name, lines, operations) in bad {
            let named = named(check(&history(&lines), WINDOW_MS));
            assert!(named.contains(&operations), "{name}: {named:?}");
        }
    }

    #[test]
    fn a_history_without_reads_of_the_past_gets_the_verdict_unknown() {
        assert!(matches!(check(&history(&[put(1, 10).at(0, 10)]), WINDOW_MS), Verdict::Unknown { .. }));
    }
}
