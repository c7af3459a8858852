//! Views: a view shows exactly what follows from its sources, and no answer is older than allowed.
//!
//! The sources are orders (`{TAG}NUMBER`) and notes on them (`{TAG}NUMBER/a`, `/b`). Each document has a unique serial
//! number, so a document in a view shows from which version of the source it was derived. From the writes, and from the
//! lists of versions at the end, the checker knows every version of every source row and its time ([`truth`]). It
//! derives the views with code of its own ([`derived`]), which shares nothing with Trivet's view maintenance.
//!
//! 1. If a view shows a document, the source had that document under that key, exactly as it was written, and the
//!    document belongs where it is shown. Lists are in order, and none shows an order twice.
//! 2. For each source row, an answer reflects at least the newest version acknowledged before a certain time. For a
//!    linearizable read this is the start of the read. If the answer states an age, or the read allows a maximum age,
//!    the time is earlier by that age. A read with a session's token reflects at least the session's own writes. An
//!    answer may lack a row only if one of the versions that it may reflect is a deletion or does not belong in the
//!    answer.
//! 3. Counts, sums and maximum amounts lie between the smallest and the largest value that the possible versions of the
//!    orders allow.
//! 4. Soon after the load has ended, the views equal their sources row by row, at every node.
//! 5. A comparison of a view with its sources never finds a difference. After the load it counts exactly the bad
//!    documents. A view that was ready is never built again.

mod derived;
#[cfg(test)]
mod tests;
mod truth;

use std::collections::BTreeMap;

use serde_json::Value;

use super::{Finding, Verdict};
use crate::history::{History, Operation};
use truth::{Least, Row, Truth};

/// Orders with this status are in no list and in no sum.
pub const CANCELLED: &str = "cancelled";
/// Longest time that views may take to catch up with their sources after the last write.
const QUIET_WITHIN_NS: u64 = 30_000_000_000;

/// Longest time for which a fault can cut off a node. For that long, a node may report an old state of a view.
const CUT_OFF_NS: u64 = 30_000_000_000;

/// Callback for each contradiction: what is wrong, the key, and the operations.
type Found<'f> = &'f mut dyn FnMut(String, &str, Vec<usize>);

/// A document of a source.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Document<'a> {
    serial: u64,
    whole: &'a Value,
}

impl<'a> Document<'a> {
    /// Parses a document; `None` if the value is not a document of this workload.
    fn of(value: &'a Value) -> Option<Document<'a>> {
        let serial = value.get("amount").or_else(|| value.get("text"))?.as_u64()?;
        Some(Document { serial, whole: value })
    }

    /// Whether the document is an order that belongs in the list of this user. An order without a user or a status is
    /// in no list.
    fn is_listed(&self, user: &str) -> bool {
        self.whole["user"] == user && self.whole["status"].as_str().is_some_and(|status| status != CANCELLED)
    }

    /// Whether this is a bad document: an order that the views select by its status, but that has no user.
    fn is_bad(&self) -> bool {
        self.whole["status"].as_str().is_some_and(|status| status != CANCELLED) && !self.whole["user"].is_string()
    }
}

/// Counts for the summary of the verdict.
#[derive(Default)]
struct Seen {
    rows: usize,
    own: usize,
    ages_us: Vec<u64>,
    copies: usize,
}

pub use derived::encoded;
pub use truth::keys;

/// Checks all operations.
pub fn check(history: &History) -> Verdict {
    let mut findings = Vec::new();
    let mut found = |what: String, key: &str, operations: Vec<usize>| {
        findings.push(Finding { what, key: key.to_owned(), operations });
    };
    let truth = Truth::of(history, &mut found);
    let mut seen = Seen::default();
    for (place, read) in history.operations.iter().enumerate().filter(|(_, operation)| operation.is_ok()) {
        if !matches!(read.f.as_str(), "list" | "sum" | "merged") {
            continue;
        }
        let mut judge = Judge { truth: &truth, read, place, seen: &mut seen };
        judge.age(&mut found);
        match read.f.as_str() {
            "list" => judge.list(&mut found),
            "sum" => judge.sum(&mut found),
            _ => judge.merged(&mut found),
        }
    }
    let versions = truth.rows.values().flat_map(|row| &row.versions);
    let bad = versions.filter(|made| made.document.is_some_and(|document| document.is_bad())).count();
    let finals = derived::check(history, &truth, &mut found);
    check_states(history, &mut found);
    if !findings.is_empty() {
        return Verdict::Invalid { findings };
    }
    let lacks = [
        (seen.own, "no session read a view with its token"),
        (seen.ages_us.len(), "no answer stated its age"),
        (seen.copies, "no follower answered"),
        (bad, "there was no bad document"),
        (finals, "no row was read after the load"),
    ];
    if let Some((_, why)) = lacks.iter().find(|(count, _)| *count == 0) {
        return Verdict::Unknown { why: (*why).to_owned() };
    }
    seen.ages_us.sort_unstable();
    let ages = &seen.ages_us;
    let (half, most) = (ages[ages.len() / 2] / 1_000, ages[ages.len() * 99 / 100] / 1_000);
    let summary = format!(
        "{} rows seen in views, {} reads with a session's token, {} ages (median {half} ms, p99 {most} ms), {} answers \
         from followers, {bad} bad documents, {finals} final rows equal to the sources",
        seen.rows,
        seen.own,
        ages.len(),
        seen.copies
    );
    Verdict::Valid { summary }
}

/// Checks one read of a view.
struct Judge<'j, 'a> {
    truth: &'j Truth<'a>,
    read: &'a Operation,
    place: usize,
    seen: &'j mut Seen,
}

impl<'a> Judge<'_, 'a> {
    fn end(&self) -> u64 {
        self.read.end.unwrap_or(u64::MAX)
    }

    /// The oldest version of a row that the answer may reflect.
    fn least(&self, row: &Row<'_>) -> Least {
        let read = self.read;
        let age = |field: &str, unit: u64| read.number(field).map(|age| age.saturating_mul(unit));
        let level = read.text("level").unwrap_or_default();
        let fresh = (level == "linearizable").then_some(0);
        let own = (level == "at_least").then(|| row.own_before(read.number("session").unwrap_or(u64::MAX), read.start));
        [age("age_us", 1_000), age("max_age_ms", 1_000_000), fresh]
            .into_iter()
            .flatten()
            .map(|age| row.before(read.start.saturating_sub(age)))
            .chain(own)
            .max_by_key(|least| least.version)
            .unwrap_or_default()
    }

    /// Checks that the stated age exceeds the allowed one by no more than the duration of the read.
    fn age(&mut self, found: Found<'_>) {
        let read = self.read;
        let age = read.number("age_us");
        self.seen.ages_us.extend(age);
        self.seen.copies += usize::from(read.text("role").is_some());
        self.seen.own += usize::from(read.text("level") == Some("at_least"));
        let Some(allowed) = read.number("max_age_ms").map(|allowed| allowed.saturating_mul(1_000)) else { return };
        let took = self.end().saturating_sub(read.start).div_ceil(1_000);
        match age {
            Some(age) if age <= allowed.saturating_add(took) => {}
            Some(age) => {
                found(
                    format!("a read states an age of {age} us, but only {allowed} us were allowed"),
                    &read.key,
                    vec![self.place],
                );
            }
            None => found("a read with a maximum age got an answer without an age".into(), &read.key, vec![self.place]),
        }
    }

    /// Checks a document that the answer shows. Returns the key of its source row and its serial number, if the source
    /// had the document.
    fn shown(&mut self, document: &Value, found: Found<'_>) -> Option<(&'a str, u64)> {
        self.seen.rows += 1;
        let parsed = Document::of(document);
        let wanted = parsed.and_then(|parsed| Some((parsed.serial, self.truth.wanted.get(&parsed.serial)?)));
        let Some((serial, &(key, writer))) = wanted else {
            found(format!("a view shows {document}, but no client wrote it"), &self.read.key, vec![self.place]);
            return None;
        };
        let row = self.truth.rows.get(key);
        let Some(made) = row.and_then(|row| row.with_serial(serial)) else {
            found(format!("a view shows {document}, which is no version of {key}"), key, vec![writer, self.place]);
            return None;
        };
        if made.document.is_none_or(|made| made.whole != document) {
            found(
                format!("a view shows {document}, which differs from the written document"),
                key,
                vec![writer, self.place],
            );
        }
        if made.start > self.end() {
            found(format!("a view shows {document} before its write began"), key, vec![writer, self.place]);
        }
        let least = row.map(|row| self.least(row)).unwrap_or_default();
        if made.version < least.version {
            let what =
                format!("a view shows version {}, but version {} had been acknowledged", made.version, least.version);
            found(what, key, least.place.into_iter().chain([self.place]).collect());
        }
        Some((key, serial))
    }

    /// Checks a source row that the answer does not show: at least one possible state of the row must not belong in the
    /// answer.
    fn hidden(&self, key: &str, row: &Row<'_>, is_shown: impl Fn(&Document<'_>) -> bool, found: Found<'_>) {
        let least = self.least(row);
        if row.possible(least, self.end()).all(|state| state.is_some_and(&is_shown)) {
            let what = format!("a view does not show a row that belongs there since version {}", least.version);
            found(what, key, least.place.into_iter().chain([self.place]).collect());
        }
    }

    fn list(&mut self, found: Found<'_>) {
        let user = self.read.key.as_str();
        let rows = derived::rows_of(&self.read.output);
        let mut shown = BTreeMap::new();
        for (row_key, document) in &rows {
            let Some((key, serial)) = self.shown(document, found) else { continue };
            let parsed = Document { serial, whole: document };
            if !parsed.is_listed(user) {
                found(
                    format!("the list of {user} shows {document}, which does not belong there"),
                    key,
                    vec![self.place],
                );
            }
            if !derived::is_key_of(row_key, user, key) {
                found(format!("the view has the key {row_key} for the source row {key}"), key, vec![self.place]);
            }
            if shown.insert(key, serial).is_some() {
                found("one list shows an order twice".into(), key, vec![self.place]);
            }
        }
        if !rows.is_sorted_by_key(|(_, document)| derived::order(document)) {
            found("a list is not in order".into(), user, vec![self.place]);
        }
        for (key, row) in self.truth.rows.iter().filter(|(key, _)| !is_note(key) && !shown.contains_key(*key)) {
            self.hidden(key, row, |document| document.is_listed(user), found);
        }
    }

    fn merged(&mut self, found: Found<'_>) {
        let order = self.read.key.as_str();
        let notes = [format!("{order}/a"), format!("{order}/b")];
        let document = &self.read.output;
        let rows = &self.truth.rows;
        match document.get("order") {
            Some(part) => {
                if self.shown(part, found).is_some_and(|(key, _)| key != order) {
                    found(format!("the row of order {order} shows another order: {part}"), order, vec![self.place]);
                }
            }
            None => {
                if let Some(row) = rows.get(order) {
                    self.hidden(order, row, |_| true, found);
                }
            }
        }
        // If an order has two notes, the view shows the one with the smaller key.
        let (mut shown, mut hidden) = (None, &notes[..]);
        if let Some(part) = document.get("note") {
            let Some((key, _)) = self.shown(part, found) else { return };
            shown = Some(key);
            match notes.iter().position(|note| note == key) {
                Some(at) => hidden = &notes[..at],
                None => found(
                    format!("the row of order {order} shows a note on another order: {part}"),
                    key,
                    vec![self.place],
                ),
            }
        }
        for note in hidden.iter().filter(|note| shown != Some(note.as_str())) {
            if let Some(row) = rows.get(note.as_str()) {
                self.hidden(note, row, |_| true, found);
            }
        }
    }

    fn sum(&mut self, found: Found<'_>) {
        let user = self.read.key.as_str();
        let reported = |field: &str| self.read.output.get(field).and_then(Value::as_u64).unwrap_or(0);
        let (mut counts, mut sums, mut newest) = ((0, 0), (0, 0), (0, 0));
        for (_, row) in self.truth.rows.iter().filter(|(key, _)| !is_note(key)) {
            let (mut least, mut most) = (u64::MAX, 0);
            for state in row.possible(self.least(row), self.end()) {
                let amount = state.filter(|document| document.is_listed(user)).map_or(0, |document| document.serial);
                (least, most) = (least.min(amount), most.max(amount));
            }
            // Every amount is greater than 0, so 0 means that the order does not count.
            counts = (counts.0 + u64::from(least > 0), counts.1 + u64::from(most > 0));
            sums = (sums.0 + least, sums.1 + most);
            newest = (newest.0.max(least), newest.1.max(most));
        }
        self.seen.rows += 1;
        for (what, (least, most)) in [("orders", counts), ("amount", sums), ("newest", newest)] {
            let reported = reported(what);
            if reported < least || reported > most {
                let text = format!(
                    "the view of sums shows `{what}` as {reported}, but the sources allow only {least} to {most}"
                );
                found(text, user, vec![self.place]);
            }
        }
    }
}

fn is_note(key: &str) -> bool {
    key.contains('/')
}

/// Checks that comparisons of views with their sources find no difference, that a view which was ready stays ready, and
/// that views catch up soon after the load.
fn check_states(history: &History, found: Found<'_>) {
    for (place, verified) in history.oks("verify") {
        let differing: u64 =
            ["missing", "invented", "other"].iter().filter_map(|what| verified.output.get(what)?.as_u64()).sum();
        if differing > 0 {
            found(
                format!("a comparison of a view with its sources found differences: {}", verified.output),
                &verified.key,
                vec![place],
            );
        }
    }
    let mut ready: BTreeMap<&str, (u64, usize)> = BTreeMap::new();
    let mut described: Vec<(usize, &Operation)> = history.oks("describe").collect();
    described.sort_by_key(|(_, described)| described.start);
    for (place, described) in described {
        let state = described.output.get("state").and_then(Value::as_str).unwrap_or_default();
        match state {
            "READY" => {
                let first = ready.entry(&described.key).or_insert((u64::MAX, place));
                if let Some(end) = described.end.filter(|end| *end < first.0) {
                    *first = (end, place);
                }
            }
            "PAUSED" => {}
            // A node that was cut off may report an old state.
            "BUILDING"
                if ready.get(described.key.as_str()).is_none_or(|(end, _)| described.start <= *end + CUT_OFF_NS) => {}
            // A view may be rebuilt only if the history of its sources was trimmed. This never happens here, because a
            // run is shorter than their history window.
            _ => {
                let before = ready.get(described.key.as_str()).map(|(_, place)| *place);
                let operations = before.into_iter().chain([place]).collect();
                found(
                    format!(
                        "a view has the state {state}, which is possible only if the history of its sources was trimmed"
                    ),
                    &described.key,
                    operations,
                );
            }
        }
    }
    for (place, quiet) in history.oks("settle") {
        let took = quiet.end.unwrap_or(u64::MAX).saturating_sub(quiet.start);
        if took > QUIET_WITHIN_NS {
            let what = format!("a view took {:.1} s to catch up after the load", took as f64 / 1e9);
            found(what, &quiet.key, vec![place]);
        }
    }
}
