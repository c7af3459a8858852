//! Sets of unique elements, read by scans.
//!
//! If the addition of an element was acknowledged, every scan that begins later shows the element. No scan shows an
//! element twice, an element whose addition failed definitely, or one whose addition began only after the end of the
//! scan. For a missing element the finding names the kind of loss: lost (an earlier scan showed it and no later one
//! does), stale (a later scan shows it again), or never seen at all.

use std::collections::{BTreeMap, HashMap, HashSet};

use serde_json::Value;

use super::{Finding, Verdict};
use crate::history::{History, Kind};

/// One scan: its index in the history, its start, its end, and the elements that it showed.
struct Scan {
    place: usize,
    start: u64,
    end: u64,
    elements: HashSet<i64>,
}

/// Checks the operations `add` (one element) and `read` (a list of all elements) of every set.
pub fn check(history: &History) -> Verdict {
    let mut findings = Vec::new();
    let mut adds: BTreeMap<&str, HashMap<i64, usize>> = BTreeMap::new();
    let mut scans: BTreeMap<&str, Vec<Scan>> = BTreeMap::new();
    for (place, operation) in history.operations.iter().enumerate() {
        match operation.f.as_str() {
            "add" => {
                let Some(element) = operation.input.as_i64() else {
                    return Verdict::Unknown { why: format!("operation {place} adds something other than an integer") };
                };
                adds.entry(&operation.key).or_default().insert(element, place);
            }
            "read" if operation.is_ok() => {
                let listed: Option<Vec<i64>> =
                    operation.output.as_array().map(|list| list.iter().filter_map(Value::as_i64).collect());
                let (Some(listed), Some(end)) = (listed, operation.end) else {
                    return Verdict::Unknown { why: format!("operation {place} returned something other than a list") };
                };
                let mut elements = HashSet::new();
                for element in listed {
                    if !elements.insert(element) {
                        findings.push(Finding {
                            what: format!("one scan shows element {element} twice"),
                            key: operation.key.clone(),
                            operations: vec![place],
                        });
                    }
                }
                let scan = Scan { place, start: operation.start, end, elements };
                scans.entry(&operation.key).or_default().push(scan);
            }
            _ => {}
        }
    }
    let mut unread = Vec::new();
    for (&key, adds) in &adds {
        match scans.get_mut(key) {
            None => unread.push(key),
            Some(scans) => {
                scans.sort_by_key(|scan| scan.start);
                losses(history, key, adds, scans, &mut findings);
            }
        }
    }
    for (&key, scans) in &scans {
        let none = HashMap::new();
        inventions(history, key, adds.get(key).unwrap_or(&none), scans, &mut findings);
    }
    if !findings.is_empty() {
        return Verdict::Invalid { findings };
    }
    if !unread.is_empty() {
        return Verdict::Unknown { why: format!("these sets were never scanned: {}", unread.join(", ")) };
    }
    let elements: usize = adds.values().map(HashMap::len).sum();
    let scans: usize = scans.values().map(Vec::len).sum();
    Verdict::Valid {
        summary: format!("{elements} elements, {scans} scans: no element is missing, invented or duplicated"),
    }
}

fn losses(history: &History, key: &str, adds: &HashMap<i64, usize>, scans: &[Scan], findings: &mut Vec<Finding>) {
    let mut adds: Vec<(i64, usize)> = adds.iter().map(|(&element, &place)| (element, place)).collect();
    adds.sort_unstable();
    for (element, place) in adds {
        let operation = &history.operations[place];
        let Some(acknowledged) = operation.end.filter(|_| operation.is_ok()) else { continue };
        let later = &scans[scans.partition_point(|scan| scan.start <= acknowledged)..];
        let Some(at) = later.iter().position(|scan| !scan.elements.contains(&element)) else { continue };
        let missing = &later[at];
        let seen_before = scans.iter().find(|scan| scan.start < missing.start && scan.elements.contains(&element));
        let seen_after = later[at..].iter().find(|scan| scan.elements.contains(&element));
        let mut operations = vec![place];
        let kind = match (seen_before, seen_after) {
            (_, Some(after)) => {
                operations.extend([missing.place, after.place]);
                "stale: a later scan shows it again"
            }
            (Some(before), None) => {
                operations.extend([before.place, missing.place]);
                "lost: an earlier scan showed it, and no later one does"
            }
            (None, None) => {
                operations.push(missing.place);
                "no scan shows it"
            }
        };
        let what = format!("element {element} was acknowledged, but a later scan does not show it ({kind})");
        findings.push(Finding { what, key: key.to_owned(), operations });
    }
}

fn inventions(history: &History, key: &str, adds: &HashMap<i64, usize>, scans: &[Scan], findings: &mut Vec<Finding>) {
    let mut reported = HashSet::new();
    for scan in scans {
        for &element in &scan.elements {
            let (what, operations) = match adds.get(&element) {
                None => ("is in a scan, but no client added it", vec![scan.place]),
                Some(&place) => {
                    let operation = &history.operations[place];
                    match operation.outcome {
                        Kind::Fail => {
                            ("is in a scan, although its addition failed definitely", vec![place, scan.place])
                        }
                        _ if scan.end < operation.start => {
                            ("is in a scan that ended before its addition began", vec![scan.place, place])
                        }
                        _ => continue,
                    }
                }
            };
            if reported.insert(element) {
                findings.push(Finding { what: format!("element {element} {what}"), key: key.to_owned(), operations });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Line, history, named};
    use serde_json::json;

    fn add(element: i64) -> Line {
        Line::new("add", "s", json!(element))
    }

    fn read(elements: &[i64]) -> Line {
        Line::new("read", "s", Value::Null).ok(json!(elements))
    }

    #[test]
    fn the_checker_accepts_correct_histories() {
        let lines = [
            add(1).at(0, 10),
            add(2).info("timeout").at(0, 10),
            add(3).fail("NO_QUORUM").at(0, 10),
            read(&[1]).at(20, 30),
            read(&[2, 1]).at(40, 50),
            add(4).at(55, 70),
            read(&[1, 2]).at(60, 65),
            read(&[1, 2, 4]).at(80, 90),
        ];
        let verdict = check(&history(&lines));
        assert!(verdict.is_valid(), "{verdict:?}");
    }

    #[test]
    fn the_checker_reports_each_violation_with_the_operations_that_prove_it() {
        let bad: Vec<(&str, Vec<Line>, Vec<usize>)> = vec![
            ("never seen", vec![add(1).at(0, 10), read(&[]).at(20, 30)], vec![0, 1]),
            ("lost", vec![add(1).at(0, 10), read(&[1]).at(20, 30), read(&[]).at(40, 50)], vec![0, 1, 2]),
            ("stale", vec![add(1).at(0, 10), read(&[]).at(20, 30), read(&[1]).at(40, 50)], vec![0, 1, 2]),
            ("invented", vec![add(1).at(0, 10), read(&[1, 7]).at(20, 30)], vec![1]),
            (
                "shown after its addition failed",
                vec![add(1).fail("NO_QUORUM").at(0, 10), read(&[1]).at(20, 30)],
                vec![0, 1],
            ),
            (
                "shown before its addition",
                vec![read(&[1]).at(0, 10), add(1).at(20, 30), read(&[1]).at(40, 50)],
                vec![0, 1],
            ),
            ("twice", vec![add(1).at(0, 10), read(&[1, 1]).at(20, 30)], vec![1]),
        ];
        for (name, lines, operations) in bad {
            assert_eq!(named(check(&history(&lines))), [operations], "{name}");
        }
    }

    #[test]
    fn a_set_history_without_scans_gets_the_verdict_unknown() {
        assert!(matches!(check(&history(&[add(1).at(0, 10)])), Verdict::Unknown { .. }));
    }
}
