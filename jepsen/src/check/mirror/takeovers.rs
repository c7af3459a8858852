//! Checks switches, the promotion and the rejoin.
//!
//! - Only a primary acknowledges writes. During a switch, the old primary stops before the new one begins.
//! - The versions of a new primary are later than the cut at which it took over.
//! - The final reads show every acknowledged write, except those of the old primary after the cut of the promotion.
//! - The file of the rejoin has all rows of these lost writes, and of no write that was refused or has survived.
//! - Only the old primary shows a lost write, and only until it has rejoined.

use super::facts::{Facts, Observation, Saved, Write, end};
use crate::check::Finding;

pub(super) fn check(facts: &Facts<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    findings.extend(facts.writes.values().filter_map(|write| wrongly_accepted(facts, write)));
    findings.extend((1..facts.terms.len()).filter_map(|term| two_writers(facts, term)));
    for seen in &facts.observations {
        findings.extend(not_rolled_back(facts, seen));
        if seen.operation.f == "final" {
            findings.extend(lost(facts, seen));
        }
    }
    if let Some((place, saved)) = &facts.saved {
        for write in facts.writes.values() {
            findings.extend(wrongly_saved(write, saved).map(|what| facts.finding(what.into(), &[write.place, *place])));
        }
    }
    findings
}

fn wrongly_accepted(facts: &Facts<'_>, write: &Write<'_>) -> Option<Finding> {
    let version = write.operation.version()?;
    if !facts.terms.iter().any(|term| term.covers(write.operation)) {
        return Some(facts.finding("a cluster acknowledged a write while it was no primary".into(), &[write.place]));
    }
    let (place, takeover) = facts.terms[write.term?].takeover?;
    let cut = takeover.version().filter(|&cut| version <= cut)?;
    let what = format!("a new primary wrote version {version}, which is not later than its cut {cut}");
    Some(facts.finding(what, &[place, write.place]))
}

fn two_writers(facts: &Facts<'_>, term: usize) -> Option<Finding> {
    let (switch, _) = facts.terms[term].takeover.filter(|(_, takeover)| takeover.f == "switch")?;
    let writes_of = |term: usize| facts.writes.values().filter(move |write| write.term == Some(term));
    let last_old = writes_of(term - 1).max_by_key(|write| write.operation.start)?;
    let first_new = writes_of(term).min_by_key(|write| end(write.operation))?;
    (end(first_new.operation) < last_old.operation.start).then(|| {
        let what = "a switch had two writers: the old primary accepted a write after the new one";
        facts.finding(what.into(), &[switch, first_new.place, last_old.place])
    })
}

fn lost(facts: &Facts<'_>, last: &Observation<'_>) -> Option<Finding> {
    let mut missing = facts.missing(last);
    missing.retain(|write| !write.is_lost);
    let what = format!("{} acknowledged writes are lost, and no promotion explains that", missing.len());
    Some(facts.finding(what, &[missing.first()?.place, last.place]))
}

fn not_rolled_back(facts: &Facts<'_>, seen: &Observation<'_>) -> Option<Finding> {
    let shown = seen.contents.elements.iter().filter_map(|element| facts.writes.get(element));
    let write = shown.filter(|write| write.is_lost || facts.is_saved(write.change.element)).find(|write| {
        write.operation.key != seen.operation.key
            || facts.rejoin.is_some_and(|rejoin| end(rejoin) < seen.operation.start)
    })?;
    let what = "an answer shows a write that the promotion has given up";
    Some(facts.finding(what.into(), &[write.place, seen.place]))
}

fn wrongly_saved(write: &Write<'_>, saved: &Saved) -> Option<&'static str> {
    let has_element = saved.elements.contains(&write.change.element);
    if !write.is_lost {
        let is_wrong = has_element && write.operation.settled().is_some();
        return is_wrong.then_some("the file of the rejoin has a write that was refused, or that lies before the cut");
    }
    let version = write.operation.version()?;
    let mut accounts = write.change.transfer.iter().flat_map(|transfer| [transfer.from, transfer.to]);
    let is_whole = has_element && accounts.all(|account| saved.accounts.contains(&(account, version)));
    (!is_whole).then_some("the file of the rejoin lacks a row of a write that the promotion has lost")
}
