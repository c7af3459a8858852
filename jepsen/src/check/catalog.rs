//! Checks the creation and dropping of tables: once its creation is acknowledged, a table is complete, and a dropped
//! table is gone.
//!
//! For each table name, one client (the keeper) creates a table, drops it, and creates the next one with the same name.
//! A table exists from the acknowledgement of its `create` until the start of the next `drop`. If the outcome of a
//! `create` or a `drop` is unknown, the checker assumes nothing about this name from the start of the operation on, and
//! the keeper does not use the name again.
//!
//! 1. While a table exists, every node knows it and returns its whole definition. A node may reject a request for the
//!    table for another reason, but must not say that there is no such table.
//! 2. No write is acknowledged if it begins after an acknowledged drop and ends before the next table with the same
//!    name is created.
//! 3. No scan shows a row that was written to an earlier table with the same name.
//! 4. A scan shows every row of the table that was acknowledged before the scan began.
//! 5. A table cannot be dropped while a view is derived from it.

use std::collections::{BTreeMap, HashMap};

use serde_json::Value;

use super::{Finding, Verdict};
use crate::history::{History, Kind, Operation};

/// One of the successive tables (or views) with the same name.
#[derive(Debug)]
struct Life {
    /// Index of the `create` operation.
    create: usize,
    /// When the creation began (`begun`), and when it was acknowledged (`there`).
    begun: u64,
    there: Option<u64>,
    /// `going`: when the first attempt to drop the table began. `gone`: when the table was certainly dropped, and the
    /// operation that showed this.
    going: u64,
    gone: Option<(u64, usize)>,
    /// Whether the outcomes of the creation and of all attempts to drop the table are known.
    certain: bool,
}

/// Checks all operations.
pub fn check(history: &History) -> Verdict {
    let mut findings = Vec::new();
    let mut found = |what: String, key: &str, operations: Vec<usize>| {
        findings.push(Finding { what, key: key.to_owned(), operations });
    };
    let lives = lives(history, "create", &["drop", "in-use"]);
    let views = self::lives(history, "create-view", &["drop-view"]);
    let writes: HashMap<u64, usize> =
        history.all("put").filter_map(|(place, put)| Some((put.input.as_u64()?, place))).collect();
    let (mut seen, mut refused) = (0, 0);
    for (place, operation) in history.operations.iter().enumerate() {
        let (start, Some(end)) = (operation.start, operation.end) else { continue };
        let lives = lives.get(operation.key.as_str()).or_else(|| views.get(operation.key.as_str()));
        let Some(lives) = lives.map(Vec::as_slice) else { continue };
        let within = lives.iter().find(|life| life.there.is_some_and(|there| there < start) && end < life.going);
        match operation.f.as_str() {
            "define" | "define-view" | "look" | "put" | "scan" => {
                if let Some(life) = within
                    && operation.text("error") == Some("UNKNOWN_TABLE")
                {
                    found(
                        "a node rejected a request with UNKNOWN_TABLE, although the table exists".into(),
                        &operation.key,
                        vec![life.create, place],
                    );
                }
            }
            "in-use" if operation.is_ok() => {
                refused += 1;
                if operation.output != "refused" {
                    found(
                        "a table was dropped, although a view is derived from it".into(),
                        &operation.key,
                        vec![place],
                    );
                }
            }
            _ => {}
        }
        if !operation.is_ok() {
            continue;
        }
        match operation.f.as_str() {
            "define" => {
                if let Some(life) = within {
                    let wanted = &history.operations[life.create].input;
                    let differs = |field: &&str| operation.output.get(*field) != wanted.get(*field);
                    // The number of shards is not compared, because a split may have changed it.
                    let wrong = ["history_ms", "partitioning"].iter().find(|field| differs(field));
                    let whole = operation.output["whole"] == true;
                    if wrong.is_some() || !whole {
                        let what =
                            format!("a node describes a table as {}, but it was created as {wanted}", operation.output);
                        found(what, &operation.key, vec![life.create, place]);
                    }
                }
            }
            "put" => {
                if let Some((gone, next)) = gap(lives, start)
                    && end < next
                {
                    found(
                        "a write was acknowledged, although the table had been dropped".into(),
                        &operation.key,
                        vec![gone, place],
                    );
                }
            }
            "scan" => {
                seen += 1;
                scanned(history, &writes, lives, place, &mut found);
            }
            _ => {}
        }
    }
    if !findings.is_empty() {
        return Verdict::Invalid { findings };
    }
    // The history proves something only if some name was certainly used for two tables, one after the other.
    let there: Vec<usize> =
        lives.values().map(|lives| lives.iter().filter(|life| life.there.is_some()).count()).collect();
    let (names, known, again) =
        (lives.len(), there.iter().sum::<usize>(), there.iter().filter(|&&known| known > 1).count());
    if again == 0 || seen == 0 {
        let why =
            format!("not enough happened: {known} tables under {names} names, {again} names used again, {seen} scans");
        return Verdict::Unknown { why };
    }
    let summary =
        format!("{known} tables under {names} names, {seen} scans, {refused} rejected drops of a table with a view");
    Verdict::Valid { summary }
}

/// The successive tables with each name, in order. The operation `create` creates a table, and the operations `ends`
/// can drop it.
fn lives<'a>(history: &'a History, create: &str, ends: &[&str]) -> BTreeMap<&'a str, Vec<Life>> {
    let mut all: BTreeMap<&str, Vec<Life>> = BTreeMap::new();
    for (place, operation) in history.operations.iter().enumerate() {
        let lives = all.entry(&operation.key);
        if operation.f == create {
            lives.or_default().push(Life {
                create: place,
                begun: operation.start,
                there: operation.end.filter(|_| operation.is_ok()),
                going: u64::MAX,
                gone: None,
                certain: operation.is_ok(),
            });
        } else if let (true, Some(life)) = (ends.contains(&operation.f.as_str()), lives.or_default().last_mut()) {
            // If the drop was rejected, the table stays.
            if operation.output != "refused" {
                life.going = life.going.min(operation.start);
            }
            if let (true, true, Some(end)) = (operation.f != "in-use", operation.is_ok(), operation.end) {
                life.gone = Some((end, place));
            }
            life.certain &= operation.is_ok();
        }
    }
    all.retain(|_, lives| !lives.is_empty());
    all
}

/// If it is certain that no table had this name at the time `moment`, returns the operation that showed that the
/// previous table was dropped, and the time at which the creation of the next one began.
fn gap(lives: &[Life], moment: u64) -> Option<(usize, u64)> {
    let at = lives.iter().rposition(|life| life.certain && life.gone.is_some_and(|(end, _)| end < moment))?;
    let next = lives.get(at + 1).map_or(u64::MAX, |life| life.begun);
    (moment < next).then_some((lives[at].gone?.1, next))
}

/// Checks that a scan shows the rows of the current table, and none of an earlier table with the same name.
fn scanned(
    history: &History,
    writes: &HashMap<u64, usize>,
    lives: &[Life],
    place: usize,
    found: &mut impl FnMut(String, &str, Vec<usize>),
) {
    let scan = &history.operations[place];
    let rows: Vec<u64> = scan.output.as_array().into_iter().flatten().filter_map(Value::as_u64).collect();
    let latest = lives.iter().rfind(|life| life.there.is_some_and(|there| there < scan.start));
    for serial in &rows {
        let Some(&writer) = writes.get(serial) else {
            found(format!("a scan shows row {serial}, but no client put it"), &scan.key, vec![place]);
            continue;
        };
        let put = &history.operations[writer];
        let is_other = put.key != scan.key || put.outcome == Kind::Fail;
        if is_other || scan.end.is_some_and(|end| end < put.start) {
            found(
                format!("a scan shows row {serial}, which had not been put into this table"),
                &scan.key,
                vec![writer, place],
            );
        } else if latest.is_some_and(|life| put.settled().is_some_and(|end| end < life.begun)) {
            found(
                format!("a scan shows row {serial} of an earlier table with this name"),
                &scan.key,
                vec![writer, place],
            );
        }
    }
    let Some((at, life)) = lives.iter().enumerate().find(|(_, life)| {
        life.there.is_some_and(|there| there < scan.start) && scan.end.is_some_and(|end| end < life.going)
    }) else {
        return;
    };
    // An acknowledged write that began after the time `since` went to this table, not to an earlier one.
    let since = match at.checked_sub(1).map(|before| &lives[before]) {
        None => 0,
        Some(before) => before.gone.map_or(life.begun, |(end, _)| end),
    };
    let is_of_it = |put: &Operation| put.is_ok() && put.key == scan.key && put.start > since;
    let rows: std::collections::HashSet<u64> = rows.into_iter().collect();
    for (writer, put) in history.all("put") {
        let before = put.end.is_some_and(|end| end < scan.start);
        if is_of_it(put) && before && put.input.as_u64().is_some_and(|serial| !rows.contains(&serial)) {
            found(
                format!("row {} was acknowledged, but a later scan does not show it", put.input),
                &scan.key,
                vec![writer, place],
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::check::testing::{Line, history, named};

    fn act(f: &'static str, start: u64) -> Line {
        let definition = json!({"history_ms": start, "partitioning": "hash", "shards": 2, "whole": true});
        let line = Line::new(f, "t", definition);
        let line = if f == "drop" { line.ok(json!("dropped")) } else { line };
        line.at(start, start + 5)
    }

    fn put(serial: u64, start: u64) -> Line {
        Line::new("put", "t", json!(serial)).at(start, start + 5)
    }

    fn scan(rows: &[u64], start: u64) -> Line {
        Line::new("scan", "t", Value::Null).ok(json!(rows)).at(start, start + 5)
    }

    fn define(history_ms: u64, start: u64) -> Line {
        let definition = json!({"history_ms": history_ms, "partitioning": "hash", "shards": 3, "whole": true});
        Line::new("define", "t", Value::Null).ok(definition).at(start, start + 5)
    }

    /// Two successive tables with the same name: one from 10 to 55, and one from 100 on.
    fn lived(lines: Vec<Line>) -> History {
        let rest =
            vec![act("create", 10), put(1, 20), act("drop", 50), act("create", 100), put(2, 110), scan(&[2], 120)];
        history(&[rest, lines].concat())
    }

    #[test]
    fn the_checker_accepts_correct_histories() {
        let verdict = check(&lived(vec![
            define(10, 20),
            define(100, 130),
            define(10, 60),
            scan(&[1], 30),
            scan(&[], 22),
            put(3, 60).fail("UNKNOWN_TABLE"),
            put(4, 52),
            put(5, 97).info("DEADLINE_EXCEEDED"),
            scan(&[2, 5], 130),
            define(10, 101).fail("UNKNOWN_TABLE"),
            // A table with another name. The outcome of its first drop is unknown, so the checker assumes nothing about
            // it afterwards.
            Line::new("create", "s", json!({"history_ms": 1, "partitioning": "hash"})).at(10, 15),
            Line::new("drop", "s", Value::Null).info("DEADLINE_EXCEEDED").at(30, 40),
            Line::new("drop", "s", Value::Null).ok(json!("gone")).at(50, 55),
            Line::new("put", "s", json!(7)).at(60, 65),
            Line::new("put", "s", json!(8)).at(35, 36).fail("UNKNOWN_TABLE"),
            put(6, 120).fail("NO_QUORUM"),
            Line::new("in-use", "t", Value::Null).ok(json!("refused")).at(40, 42),
        ]));
        assert!(verdict.is_valid(), "{verdict:?}");
    }

    #[test]
    fn the_checker_reports_each_violation_with_the_operations_that_prove_it() {
        let broken = define(100, 130).ok(json!({"history_ms": 100, "partitioning": "hash", "whole": false}));
        let bad: Vec<(&str, Line, Vec<usize>)> = vec![
            ("an existing table is unknown", define(10, 20).fail("UNKNOWN_TABLE"), vec![0, 6]),
            ("an existing table is unknown to a write", put(3, 130).fail("UNKNOWN_TABLE"), vec![3, 6]),
            ("the definition of an earlier life", define(10, 130), vec![3, 6]),
            ("an incomplete definition", broken, vec![3, 6]),
            ("a write to a dropped table", put(3, 60), vec![2, 6]),
            ("a reused name is not empty", scan(&[1, 2], 130), vec![1, 6]),
            ("a lost row", scan(&[], 130), vec![4, 6]),
            ("a row that no client put", scan(&[2, 9], 130), vec![6]),
            (
                "a dropped table with a view",
                Line::new("in-use", "t", Value::Null).ok(json!("dropped")).at(40, 42),
                vec![6],
            ),
        ];
        for (name, line, operations) in bad {
            let found = named(check(&lived(vec![line])));
            assert!(found.contains(&operations), "{name}: {found:?}");
        }
    }

    #[test]
    fn a_history_without_a_reused_table_name_gets_the_verdict_unknown() {
        assert!(matches!(check(&history(&[act("create", 1), scan(&[], 10)])), Verdict::Unknown { .. }));
    }
}
