//! Checks that a view shows only whole orders.
//!
//! - Each order in an answer has exactly the lines and the receipt of one `place` that did not fail.
//! - An answer shows each order once.
//! - A read with `covers` shows every `place` up to that version that was acknowledged before the read began, or a
//!   later one of the same order.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{Finding, Verdict};
use crate::history::{History, Operation};

/// The transactions that may have taken effect, by their serial numbers.
type Placements<'a> = BTreeMap<Option<u64>, &'a Operation>;

/// Checks the operations `place` and `orders`. Their key is the user.
pub fn check(history: &History) -> Verdict {
    let possible = history.all("place").filter(|(_, placement)| placement.is_possible());
    let placements: Placements = possible.map(|(_, it)| (it.input["serial"].as_u64(), it)).collect();

    let mut findings = Vec::new();
    let mut orders = 0;
    for (index, read) in history.oks("orders") {
        match judge(read, &placements) {
            Ok(shown) => orders += shown,
            Err(what) => findings.push(Finding { what, key: read.key.clone(), operations: vec![index] }),
        }
    }

    if !findings.is_empty() {
        Verdict::Invalid { findings }
    } else if orders == 0 {
        Verdict::Unknown { why: "no read has shown an order".into() }
    } else {
        Verdict::Valid { summary: format!("{} reads show {orders} orders, all whole", history.oks("orders").count()) }
    }
}

/// Returns the number of orders in a correct answer.
fn judge(read: &Operation, placements: &Placements) -> Result<usize, String> {
    let mut versions = BTreeMap::new();
    for row in read.output.as_array().ok_or("a read returned something other than orders")? {
        let placement = placements.get(&row["serial"].as_u64()).filter(|placement| placement.key == read.key);
        let placement = placement.ok_or_else(|| format!("a read shows an order that its user never placed: {row}"))?;
        if *row != whole(&placement.input) {
            return Err(format!("a read shows a partial order: {row}"));
        }
        // A transaction without an answer may have any version.
        if versions.insert(row["id"].as_u64(), placement.version().unwrap_or(u64::MAX)).is_some() {
            return Err(format!("a read shows order {} twice", row["id"]));
        }
    }

    for placement in placements.values().filter(|placement| placement.is_ok() && placement.key == read.key) {
        let is_due = placement.end < Some(read.start) && placement.version() <= read.input["covers"].as_u64();
        if is_due && versions.get(&placement.input["id"].as_u64()).copied() < placement.version() {
            return Err(format!("a read lacks the acknowledged order {}", placement.input));
        }
    }
    Ok(versions.len())
}

/// The row of the view for an order with this head.
fn whole(head: &Value) -> Value {
    let line = |position| json!({"order": head["id"], "position": position, "serial": head["serial"]});
    let mut row = head.clone();
    row["lines"] = (0..head["count"].as_u64().unwrap_or(0)).map(line).collect();
    row["receipt"] = json!({"serial": head["serial"]});
    row
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Line, history, named};

    fn head(serial: u64) -> Value {
        json!({"id": 7, "serial": serial, "count": 2})
    }

    /// An order whose head, lines and receipt have these serial numbers.
    fn row(serial: u64, lines: &[u64], receipt: u64) -> Value {
        let lines = lines.iter().enumerate().map(|(at, serial)| json!({"order": 7, "position": at, "serial": serial}));
        json!({"id": 7, "serial": serial, "count": 2, "lines": lines.collect::<Value>(), "receipt": {"serial": receipt}})
    }

    fn verdict(covers: Option<u64>, rows: Vec<Value>) -> Verdict {
        check(&history(&[
            Line::new("place", "ana", head(1)).version(10).at(0, 10),
            Line::new("place", "ana", head(2)).version(20).at(11, 20),
            Line::new("place", "ana", head(3)).fail("KEY_LOCKED").at(21, 30),
            Line::new("place", "ana", head(4)).info("RESULT_UNDETERMINED").at(21, 30),
            Line::new("place", "ana", head(5)).version(30).at(31, 45),
            Line::new("orders", "ana", json!({"covers": covers})).ok(rows.into()).at(40, 50),
        ]))
    }

    #[test]
    fn whole_orders_pass_if_they_are_fresh_enough() {
        for (covers, serial) in [(None, 1), (Some(19), 1), (Some(u64::MAX), 2), (Some(u64::MAX), 4)] {
            let verdict = verdict(covers, vec![row(serial, &[serial, serial], serial)]);
            assert!(verdict.is_valid(), "{serial}: {verdict:?}");
        }
    }

    #[test]
    fn partial_stale_and_invented_orders_are_reported() {
        let bad = [
            ("a missing line", None, vec![row(2, &[2], 2)]),
            ("a line too many", None, vec![row(2, &[2, 2, 1], 2)]),
            ("an old line", None, vec![row(2, &[2, 1], 2)]),
            ("a newer receipt", None, vec![row(1, &[1, 1], 2)]),
            ("refused", None, vec![row(3, &[3, 3], 3)]),
            ("twice", None, vec![row(1, &[1, 1], 1), row(2, &[2, 2], 2)]),
            ("stale", Some(20), vec![row(1, &[1, 1], 1)]),
            ("missing", Some(10), vec![]),
        ];
        for (name, covers, rows) in bad {
            assert_eq!(named(verdict(covers, rows)), [[5]], "{name}");
        }
    }

    #[test]
    fn a_history_in_which_no_read_shows_an_order_proves_nothing() {
        assert!(matches!(verdict(None, vec![]), Verdict::Unknown { .. }));
    }
}
