//! Checks change streams. A follower is a client that reads the changes of a table. It receives every version of each
//! key once and in order, or an error that its position is older than the history window.
//!
//! The checker collects the versions of every key from all answers ([`truth`]): the acknowledged writes, the lists of
//! versions that the workload reads at the end, and the pages of changes that followers received. A follower starts
//! when it receives its first page. If its cursor is rejected as too old (`CURSOR_TRIMMED`), it starts again. These
//! rules hold for all versions that are written after a start ([`position`]):
//!
//! 1. The follower receives each key's versions in ascending order, and none is skipped. A version is skipped if the
//!    follower did not receive it, but received a later version of the same key, or a page whose age is so small that
//!    it must cover the version.
//! 2. A version has the value that was written, and a written value has one version. A rejected write has no version.
//!    If an answer showed a version, every later list of versions contains it, unless the list ends at a newer version.
//! 3. Each change names the version that it replaced. This is the last version of the key that the follower received.
//! 4. If a follower has received everything older than the history window, its cursor is never rejected as too old,
//!    unless clocks were wrong.
//! 5. Some followers keep a model (a copy of the table, made from the changes) and commit it together with the cursor.
//!    In the end the model equals the table, even if the follower was killed.
//!
//! The first page fixes the follower's position in every shard. If a page is lost before the follower has committed it,
//! the follower receives its changes again.
//!
//! The first letter of a follower's name or of a key identifies the table.

mod position;
mod truth;

use std::collections::BTreeMap;

use serde_json::Value;

use self::position::Positions;
use self::truth::Truth;
use super::{Finding, Verdict};
use crate::history::{History, Operation};

/// Tolerance, in nanoseconds, for a history window that looks shorter than configured, because the harness and the
/// nodes measure time by different clocks.
const TOLERANCE_NS: u64 = 1_000_000_000;
/// Maximum number of contradictions reported for one follower, because later ones mostly follow from the first.
const EACH_MAX: usize = 10;

/// The history window of each table in milliseconds. The key of the map is the first letter of the table's keys.
pub type Windows = BTreeMap<char, u64>;

/// Callback for each contradiction: what is wrong, the key, and the operations.
type Found<'a> = &'a mut dyn FnMut(String, &str, Vec<usize>);

/// A key, a version and its value.
type Row<'a> = (&'a str, u64, &'a Value);

/// Checks `put`, `delete`, `batch`, `versions`, the pages (`begin`, `resume`, `page`), `scan` and `model`.
pub fn check(history: &History, windows: &Windows) -> Verdict {
    let mut findings = Vec::new();
    let truth = Truth::of(history, &mut |what, key: &str, operations| {
        findings.push(Finding { what, key: key.to_owned(), operations });
    });
    let mut followers: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (place, operation) in history.operations.iter().enumerate() {
        if is_page(operation) || matches!(operation.f.as_str(), "scan" | "model") {
            followers.entry(&operation.key).or_default().push(place);
        }
    }
    let end = history.oks("versions").filter_map(|(_, list)| list.end).max();
    let (mut sent, mut resumed, mut trimmed, mut ages, mut doubts) = (0, 0, 0, Vec::new(), Vec::new());
    for (name, places) in &followers {
        let mut left = EACH_MAX;
        let mut found = |what: String, key: &str, operations: Vec<usize>| {
            if left > 0 {
                left -= 1;
                findings.push(Finding { what: format!("{name}: {what}"), key: key.to_owned(), operations });
            }
        };
        let mut proven = None;
        for beginning in beginnings(history, places) {
            proven = follow(history, &truth, beginning, &mut found);
            model(history, &truth, beginning, &mut found);
            too_late(history, windows, beginning, &mut found);
        }
        if end > proven {
            doubts.push(format!("{name} received no page that covers the last changes"));
        }
        for operation in places.iter().map(|&place| &history.operations[place]) {
            trimmed += usize::from(operation.text("error") == Some("CURSOR_TRIMMED"));
            if is_page(operation) && operation.is_ok() {
                sent += rows(operation).count();
                resumed += usize::from(operation.f == "resume");
                ages.extend(operation.number("age_us"));
            }
        }
    }
    if !findings.is_empty() {
        return Verdict::Invalid { findings };
    }
    if sent == 0 || ages.is_empty() {
        doubts.push("no follower received a change, or no page stated its age".into());
    }
    if !doubts.is_empty() {
        return Verdict::Unknown { why: doubts.join("; ") };
    }
    ages.sort_unstable();
    let (half, most) = (ages[ages.len() / 2] / 1_000, ages[ages.len() * 99 / 100] / 1_000);
    let (versions, count) = (truth.count(), followers.len());
    let summary = format!(
        "{sent} changes of {versions} versions sent to {count} followers; {resumed} resumed, {trimmed} came too late; \
         {} pages with a known age (median {half} ms, p99 {most} ms)",
        ages.len()
    );
    Verdict::Valid { summary }
}

fn is_page(operation: &Operation) -> bool {
    matches!(operation.f.as_str(), "begin" | "resume" | "page")
}

/// The rows of a page, a scan or a model.
fn rows(operation: &Operation) -> impl Iterator<Item = Row<'_>> {
    let rows = operation.output.as_array().map(Vec::as_slice).unwrap_or_default();
    rows.iter().filter_map(|row| Some((row.get(0)?.as_str()?, row.get(1)?.as_u64()?, row.get(2)?)))
}

/// For each change of a page: the version and the value that it replaced, or null.
fn previous(operation: &Operation) -> impl Iterator<Item = &Value> {
    let rows = operation.output.as_array().map(Vec::as_slice).unwrap_or_default();
    rows.iter().map(|row| row.get(3).unwrap_or(&Value::Null))
}

/// If the page states its age: the time before which the page covers all changes.
fn proven(page: &Operation) -> Option<u64> {
    // The stated age is rounded down to microseconds, so the page may be one microsecond older.
    page.start.checked_sub(page.number("age_us")?.saturating_add(1).saturating_mul(1_000))
}

/// Whether the follower committed the page.
fn is_committed(page: &Operation) -> bool {
    page.extra.get("committed").and_then(Value::as_bool).unwrap_or(true)
}

/// Divides the operations of a follower into sections. Each section starts with a successful `begin`.
fn beginnings<'a>(history: &'a History, places: &'a [usize]) -> impl Iterator<Item = &'a [usize]> {
    let begins = |place: &usize| {
        let operation = &history.operations[*place];
        operation.f == "begin" && operation.is_ok()
    };
    let first = places.iter().position(begins).unwrap_or(places.len());
    let mut left = &places[first..];
    std::iter::from_fn(move || {
        let next = left.iter().skip(1).position(begins).map_or(left.len(), |next| next + 1);
        let (one, others) = left.split_at(next);
        left = others;
        (!one.is_empty()).then_some(one)
    })
}

/// Checks all pages from one start of a follower to its next start. Returns the time before which the last committed
/// page covers all changes.
fn follow(history: &History, truth: &Truth<'_>, places: &[usize], found: Found<'_>) -> Option<u64> {
    let pages = places.iter().map(|&place| (place, &history.operations[place]));
    let pages = || pages.clone().filter(|(_, operation)| is_page(operation) && operation.is_ok());
    let (_, first) = pages().next()?;
    let mut positions = Positions::begin(truth, letter(first), first.end);
    let mut end = None;
    for (place, page) in pages() {
        let mut next = positions.clone();
        for (row, previous) in rows(page).zip(previous(page)) {
            next.take(row, previous, place, found);
        }
        if let Some(moment) = proven(page) {
            next.late(moment, place, found);
        }
        if is_committed(page) {
            (positions, end) = (next, proven(page));
        }
    }
    end
}

/// Checks a follower's model against the pages that the follower received, and against the table.
fn model(history: &History, truth: &Truth<'_>, places: &[usize], found: Found<'_>) {
    let mut made: BTreeMap<&str, (u64, &Value, usize)> = BTreeMap::new();
    for &place in places {
        let operation = &history.operations[place];
        let counts = operation.is_ok() && is_committed(operation);
        if counts && (is_page(operation) || operation.f == "scan") {
            for (key, version, value) in rows(operation) {
                let newest = made.entry(key).or_insert((version, value, place));
                if version > newest.0 {
                    *newest = (version, value, place);
                }
            }
        }
        if !counts || operation.f != "model" {
            continue;
        }
        let shown: BTreeMap<&str, (u64, &Value)> =
            rows(operation).map(|(key, version, value)| (key, (version, value))).collect();
        for (key, (version, value, by)) in &made {
            let should = (!value.is_null()).then_some((*version, *value));
            if shown.get(key).copied() != should {
                let what = format!("its model has {:?}, but its pages have {should:?}", shown.get(key));
                found(what, key, vec![*by, place]);
            }
        }
        for (key, shown) in shown.iter().filter(|(key, _)| !made.contains_key(*key)) {
            found(format!("its model has {shown:?}, but none of its pages has the key"), key, vec![place]);
        }
        for (key, list, newest, value) in truth.newest(letter(operation)) {
            // The model may be newer than the lists of versions, because a write of unknown outcome may have taken
            // effect after the lists were read.
            let is_behind = match shown.get(key) {
                Some((version, shown)) => *version < newest || *version == newest && *shown != value,
                None => !value.is_null() && made.get(key).is_none_or(|(version, ..)| *version <= newest),
            };
            if is_behind {
                let what = format!("its model has {:?}, but the table has version {newest}: {value}", shown.get(key));
                found(what, key, vec![list, place]);
            }
        }
    }
}

/// Reports rejections with `CURSOR_TRIMMED` that were wrong, because the follower had received everything older than
/// the history window.
fn too_late(history: &History, windows: &Windows, places: &[usize], found: Found<'_>) {
    let clocks_wrong_from =
        history.faults.iter().filter(|fault| fault.touches_clocks()).map(|fault| fault.from_ns).min();
    let mut last = None;
    for &place in places {
        let operation = &history.operations[place];
        if is_page(operation) && operation.is_ok() && is_committed(operation) {
            last = proven(operation).map(|moment| (moment, place));
        }
        let is_trimmed = operation.text("error") == Some("CURSOR_TRIMMED");
        let (true, Some((moment, page)), Some(end)) = (is_trimmed, last, operation.end) else { continue };
        let Some(window_ms) = windows.get(&letter(operation)) else { continue };
        let window = window_ms.saturating_mul(1_000_000);
        let clocks_right = clocks_wrong_from.is_none_or(|wrong| end < wrong);
        if clocks_right && end.saturating_add(TOLERANCE_NS) < moment.saturating_add(window) {
            let what = format!(
                "its cursor was rejected as too old, but it had received all changes older than {window_ms} ms"
            );
            found(what, &operation.key, vec![page, place]);
        }
    }
}

/// The letter of the operation's table.
fn letter(operation: &Operation) -> char {
    operation.key.chars().next().unwrap_or_default()
}

#[cfg(test)]
mod tests;
