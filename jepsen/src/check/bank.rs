//! Checks transfers between the accounts of a bank: the total is constant, no balance is negative, and no acknowledged
//! transfer is lost.
//!
//! A *scan* is any operation that shows the accounts ([`SCANS`]).
//!
//! - Every scan that shows accounts shows all of them, with the total that the bank was opened with. A scan may be
//!   empty if it has the level `any`, or if it reads as of a version before the opening.
//! - A `read` or a `snapshot` shows both accounts of every transfer that was acknowledged before it began, each at the
//!   version of the transfer or a later one.
//! - A scan as of a version shows every transfer up to that version and no later one, and equals all other scans as of
//!   that version.
//! - Every version of an account comes from a transfer that did not fail, and no transfer creates two.
//! - A `total`, the row of an aggregate, counts all accounts and has the same total. The row may be missing only in a
//!   read that need not be fresh, at a cut before all that have shown it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{Finding, Verdict};
use crate::history::{History, Kind, Operation};

/// The operations that show the accounts.
const SCANS: [&str; 6] = ["read", "snapshot", "any", "as-of", "followed", "restored"];

/// How a bank was opened.
struct Opened {
    accounts: usize,
    total: i64,
    /// When the opening was acknowledged.
    acknowledged: u64,
    version: Option<u64>,
}

/// Checks the operations `open` and `transfer`, and all scans.
pub fn check(history: &History) -> Verdict {
    let mut banks: BTreeMap<&str, Opened> = BTreeMap::new();
    for (_, operation) in history.oks("open") {
        let number = |field: &str| operation.input.get(field).and_then(Value::as_i64);
        let (Some(accounts), Some(total), Some(end)) = (number("accounts"), number("total"), operation.end) else {
            return Verdict::Unknown { why: "an `open` operation lacks its accounts, its total or its end".into() };
        };
        let accounts = usize::try_from(accounts).unwrap_or(0);
        let opened = Opened { accounts, total, acknowledged: end, version: operation.version() };
        banks.entry(&operation.key).or_insert(opened);
    }
    let mut findings = Vec::new();
    let mut checked = 0;
    for (place, operation) in history.operations.iter().enumerate() {
        if !SCANS.contains(&operation.f.as_str()) || !operation.is_ok() {
            continue;
        }
        let Some(bank) = banks.get(operation.key.as_str()) else { continue };
        checked += 1;
        if let Some(what) = wrong(operation, bank) {
            findings.push(Finding { what, key: operation.key.clone(), operations: vec![place] });
        }
    }
    for (bank, opened) in &banks {
        forgotten(history, bank, &mut findings);
        moments(history, bank, &mut findings);
        totals(history, bank, opened, &mut findings);
        unexplained(history, bank, opened, &mut findings);
    }
    if !findings.is_empty() {
        Verdict::Invalid { findings }
    } else if checked == 0 {
        Verdict::Unknown { why: "no bank was scanned".into() }
    } else {
        let reads = checked + history.oks("total").count();
        Verdict::Valid { summary: format!("{reads} reads of {} banks show the right total", banks.len()) }
    }
}

/// Returns what is wrong with a scan, if anything.
fn wrong(operation: &Operation, bank: &Opened) -> Option<String> {
    let Some(balances) = operation.output.as_object() else {
        return Some("a scan returned something other than accounts".into());
    };
    let may_be_empty = match operation.f.as_str() {
        "read" | "snapshot" => operation.start <= bank.acknowledged,
        "followed" | "restored" => false,
        "as-of" => match (operation.number("at"), bank.version) {
            (Some(at), Some(opened)) => at < opened,
            _ => true,
        },
        _ => true,
    };
    if balances.is_empty() && may_be_empty {
        return None;
    }
    if balances.len() != bank.accounts {
        return Some(format!("a scan shows {} accounts instead of {}", balances.len(), bank.accounts));
    }
    let amounts: Option<Vec<i64>> = balances.values().map(Value::as_i64).collect();
    let Some(amounts) = amounts else { return Some("a scan shows an account without an integer balance".into()) };
    if let Some(debt) = amounts.iter().find(|amount| **amount < 0) {
        return Some(format!("a scan shows an account with the negative balance {debt}"));
    }
    let total: i64 = amounts.iter().sum();
    (total != bank.total).then(|| format!("a scan shows a total of {total} instead of {}", bank.total))
}

/// Finds reads of the aggregate that do not show the true total.
fn totals(history: &History, bank: &str, opened: &Opened, findings: &mut Vec<Finding>) {
    let reads = || history.oks("total").filter(|(_, read)| read.key == bank);
    let cuts_with_row = reads().filter(|(_, read)| !read.output.is_null()).filter_map(|(_, read)| read.number("as_of"));
    let first_cut = cuts_with_row.min().unwrap_or(u64::MAX);

    for (place, read) in reads() {
        let row = &read.output;
        let is_right = if row.is_null() {
            read.input["fresh"] == false && read.number("as_of") < Some(first_cut)
        } else {
            row["accounts"] == opened.accounts && row["total"] == opened.total && row["least"].is_u64()
        };
        if !is_right {
            let what = format!("the aggregate shows {row}, but {} accounts have {}", opened.accounts, opened.total);
            findings.push(Finding { what, key: bank.to_owned(), operations: vec![place] });
        }
    }
}

/// The answered scans of a bank, each with its index.
fn scans<'a>(history: &'a History, bank: &'a str) -> impl Iterator<Item = (usize, &'a Operation)> {
    let operations = history.operations.iter().enumerate();
    operations.filter(move |(_, scan)| scan.is_ok() && scan.key == bank && SCANS.contains(&scan.f.as_str()))
}

/// The version of each account in a scan.
fn versions(scan: &Operation) -> impl Iterator<Item = (&str, u64)> {
    let versions = scan.extra.get("versions").and_then(Value::as_object).into_iter().flatten();
    versions.filter_map(|(account, version)| Some((account.as_str(), version.as_u64()?)))
}

/// The accounts of a transfer.
fn sides(transfer: &Operation) -> impl Iterator<Item = String> {
    ["from", "to"].into_iter().filter_map(|side| Some(format!("a{}", transfer.input.get(side)?.as_u64()?)))
}

/// For each account, the versions of its acknowledged transfers, each with the index of the transfer.
fn acknowledged_versions(history: &History, bank: &str) -> BTreeMap<String, BTreeMap<u64, usize>> {
    let mut accounts: BTreeMap<String, BTreeMap<u64, usize>> = BTreeMap::new();
    for (place, transfer) in history.oks("transfer").filter(|(_, transfer)| transfer.key == bank) {
        for account in sides(transfer) {
            accounts.entry(account).or_default().extend(transfer.version().map(|version| (version, place)));
        }
    }
    accounts
}

/// Finds scans as of a version that do not show the state at that version.
fn moments(history: &History, bank: &str, findings: &mut Vec<Finding>) {
    let accounts = acknowledged_versions(history, bank);
    let mut found = |what: String, operations| findings.push(Finding { what, key: bank.to_owned(), operations });
    let mut first_scans: BTreeMap<u64, usize> = BTreeMap::new();
    for (place, scan) in scans(history, bank) {
        let Some(at) = scan.number("at") else { continue };
        let first = *first_scans.entry(at).or_insert(place);
        if history.operations[first].output != scan.output {
            found(format!("two scans as of version {at} show different balances"), vec![first, place]);
        }
        for (account, shown) in versions(scan) {
            let what = || format!("a scan as of version {at} shows account {account} at version {shown}");
            match accounts.get(account).and_then(|versions| versions.range(..=at).next_back()) {
                _ if shown > at => found(what(), vec![place]),
                Some((&newest, &transfer)) if shown < newest => {
                    found(format!("{}, but a transfer wrote version {newest}", what()), vec![transfer, place]);
                }
                _ => {}
            }
        }
    }
}

/// Finds accounts with more versions than transfers: a transfer took effect twice, or although it had failed.
fn unexplained(history: &History, bank: &str, opened: &Opened, findings: &mut Vec<Finding>) {
    let accounts = acknowledged_versions(history, bank);
    let unknown =
        history.all("transfer").filter(|(_, transfer)| transfer.key == bank && transfer.outcome == Kind::Info);
    let unknown: Vec<String> = unknown.flat_map(|(_, transfer)| sides(transfer)).collect();
    // For each account, the versions that no answer has named, and the first scan that shows each.
    let mut others: BTreeMap<&str, (BTreeSet<u64>, Vec<usize>)> = BTreeMap::new();
    for (place, scan) in scans(history, bank) {
        for (account, shown) in versions(scan).filter(|&(_, shown)| opened.version != Some(shown)) {
            if !accounts.get(account).is_some_and(|versions| versions.contains_key(&shown)) {
                let (versions, places) = others.entry(account).or_default();
                places.extend(versions.insert(shown).then_some(place));
            }
        }
    }
    for (account, (versions, operations)) in others {
        let possible = unknown.iter().filter(|side| *side == account).count() + usize::from(opened.version.is_none());
        if versions.len() > possible {
            let what = format!(
                "account {account} has {} versions that no answer has named, but {possible} writes of unknown outcome",
                versions.len()
            );
            findings.push(Finding { what, key: bank.to_owned(), operations });
        }
    }
}

/// Finds acknowledged transfers that a later `read` or `snapshot` does not show.
fn forgotten(history: &History, bank: &str, findings: &mut Vec<Finding>) {
    // The acknowledged transfers of each account, sorted by end time. There is one entry for each transfer: its end
    // time, the newest version that was acknowledged by then, and the transfer that wrote this version.
    let mut accounts: BTreeMap<String, Vec<(u64, u64, usize)>> = BTreeMap::new();
    for (place, operation) in history.oks("transfer").filter(|(_, operation)| operation.key == bank) {
        let (Some(end), Some(version)) = (operation.end, operation.version()) else { continue };
        for account in sides(operation) {
            accounts.entry(account).or_default().push((end, version, place));
        }
    }
    for acknowledged in accounts.values_mut() {
        acknowledged.sort_unstable();
        let mut best = (0, 0);
        for entry in acknowledged {
            if entry.1 >= best.0 {
                best = (entry.1, entry.2);
            }
            (entry.1, entry.2) = best;
        }
    }
    for (place, operation) in scans(history, bank).filter(|(_, scan)| scan.f == "read" || scan.f == "snapshot") {
        for (account, shown) in versions(operation) {
            let Some(acknowledged) = accounts.get(account) else { continue };
            let count = acknowledged.partition_point(|(end, ..)| *end < operation.start);
            let Some(&(_, newest, transfer)) = count.checked_sub(1).map(|last| &acknowledged[last]) else { continue };
            if shown < newest {
                findings.push(Finding {
                    what: format!(
                        "a scan shows account {account} at version {shown}, but version {newest} had been acknowledged"
                    ),
                    key: bank.to_owned(),
                    operations: vec![transfer, place],
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::testing::{Line, history, named};
    use serde_json::json;

    fn open() -> Line {
        let with = json!({"accounts": 2, "total": 40});
        Line::new("open", "b", with.clone()).ok(with).version(10).at(0, 10)
    }

    fn transfer(version: u64) -> Line {
        let asked = json!({"from": 0, "to": 1, "amount": 5});
        Line::new("transfer", "b", asked.clone()).ok(asked).version(version)
    }

    fn scan(f: &'static str, balances: Value) -> Line {
        Line::new(f, "b", Value::Null).ok(balances)
    }

    #[test]
    fn the_checker_accepts_correct_histories() {
        let lines = [
            open(),
            scan("any", json!({})).at(11, 20),
            transfer(20).at(21, 30),
            scan("read", json!({"a0": 15, "a1": 25})).extra("versions", json!({"a0": 20, "a1": 20})).at(31, 40),
            scan("as-of", json!({"a0": 20, "a1": 20})).extra("at", 19).at(41, 50),
            scan("as-of", json!({})).extra("at", 9).at(41, 50),
            scan("any", json!({"a0": 20, "a1": 20})).at(51, 60),
        ];
        let verdict = check(&history(&lines));
        assert!(verdict.is_valid(), "{verdict:?}");
    }

    #[test]
    fn the_checker_reports_each_violation_with_the_operations_that_prove_it() {
        let old = json!({"a0": 10, "a1": 20});
        let bad: Vec<(&str, Line, Vec<usize>)> = vec![
            ("torn", scan("read", json!({"a0": 15, "a1": 20})), vec![2]),
            ("torn at a follower", scan("any", json!({"a0": 20, "a1": 25})), vec![2]),
            ("torn in the past", scan("as-of", json!({"a0": 15, "a1": 20})).extra("at", 15), vec![2]),
            ("debt", scan("read", json!({"a0": -5, "a1": 45})), vec![2]),
            ("an account is gone", scan("any", json!({"a0": 40})), vec![2]),
            ("all are gone", scan("read", json!({})), vec![2]),
            ("gone in the past", scan("as-of", json!({})).extra("at", 12), vec![2]),
            ("stale", scan("read", json!({"a0": 20, "a1": 20})).extra("versions", old), vec![1, 2]),
        ];
        for (name, scan, operations) in bad {
            let lines = [open(), transfer(20).at(11, 20), scan.at(30, 40)];
            assert!(named(check(&history(&lines))).contains(&operations), "{name}");
        }
    }

    /// A scan as of a version, with the balance and the version of each account.
    fn scan_at(f: &'static str, at: u64, (a0, a1): ((i64, u64), (i64, u64))) -> Line {
        let line = scan(f, json!({"a0": a0.0, "a1": a1.0})).extra("at", at).at(30, 40);
        line.extra("versions", json!({"a0": a0.1, "a1": a1.1}))
    }

    #[test]
    fn the_checker_reports_torn_and_missing_transfers_in_snapshots_followers_and_backups() {
        let (before, after, torn) = (((20, 10), (20, 10)), ((15, 20), (25, 20)), ((15, 20), (20, 10)));
        let restored = |a0: i64, a1: i64| scan("restored", json!({"a0": a0, "a1": a1})).extra("at", 25).at(50, 60);
        let verdict = |scans: &[Line]| check(&history(&[&[open(), transfer(20).at(11, 20)][..], scans].concat()));
        let good = [scan_at("snapshot", 25, after), scan_at("followed", 20, after), restored(15, 25)];
        assert!(verdict(&good).is_valid(), "{:?}", verdict(&good));
        let bad: Vec<(&str, Vec<Line>, Vec<usize>)> = vec![
            ("torn snapshot", vec![scan_at("snapshot", 25, torn)], vec![2]),
            ("torn at a follower", vec![scan_at("followed", 20, torn)], vec![2]),
            ("torn backup", vec![restored(15, 20)], vec![2]),
            ("empty backup", vec![scan("restored", json!({})).at(30, 40)], vec![2]),
            ("old snapshot", vec![scan_at("snapshot", 15, before)], vec![1, 2]),
            ("skipped by a follower", vec![scan_at("followed", 25, before)], vec![1, 2]),
            ("from the future", vec![scan_at("as-of", 15, after)], vec![2]),
            ("missing in a backup", vec![scan_at("as-of", 25, after), restored(20, 20)], vec![2, 3]),
            ("applied twice", vec![scan_at("followed", 21, ((10, 21), (30, 21)))], vec![2]),
        ];
        for (name, scans, operations) in bad {
            assert!(named(verdict(&scans)).contains(&operations), "{name}");
        }
    }

    #[test]
    fn a_transfer_may_take_effect_if_its_outcome_is_unknown_but_not_if_it_was_refused() {
        let verdict = |ended: Line| check(&history(&[open(), ended, scan_at("followed", 20, ((15, 20), (25, 20)))]));
        assert!(verdict(transfer(20).info("RESULT_UNDETERMINED").at(11, 20)).is_valid());
        assert_eq!(named(verdict(transfer(20).fail("CLOCKS_APART").at(11, 20))), [[2], [2]]);
    }

    #[test]
    fn the_aggregate_must_show_the_true_total() {
        let row = |accounts: u64, total: i64, least: i64| json!({"accounts": accounts, "total": total, "least": least});
        let total =
            |fresh: bool, cut: u64, row| Line::new("total", "b", json!({"fresh": fresh})).ok(row).extra("as_of", cut);
        let verdict = |last| check(&history(&[open(), scan("any", json!({})), total(true, 20, row(2, 40, 15)), last]));
        assert!(verdict(total(false, 5, Value::Null)).is_valid());

        let bad = [
            ("torn", total(false, 30, row(2, 35, 15))),
            ("an account is gone", total(false, 30, row(1, 40, 40))),
            ("debt", total(false, 30, row(2, 40, -5))),
            ("stale", total(true, 5, Value::Null)),
            ("vanished", total(false, 30, Value::Null)),
        ];
        for (name, read) in bad {
            assert_eq!(named(verdict(read)), [[3]], "{name}");
        }
    }

    #[test]
    fn a_bank_history_without_scans_gets_the_verdict_unknown() {
        assert!(matches!(check(&history(&[open()])), Verdict::Unknown { .. }));
    }
}
