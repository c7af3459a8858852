//! Checks each answer of a mirror or a primary.
//!
//! - It shows no write that was refused, or that no client had sent.
//! - Its balances have the total zero, and are those of exactly the transfers whose elements it shows.
//! - At a cut, the mirror equals the primary. It has the primary's writes up to the cut's version, and no later one.
//! - It has all that an earlier answer of its region had. Only a rejoin removes rows.
//! - It has every write that was acknowledged at least its lag before it began. Without a lag, it has all of them.

use std::collections::BTreeMap;

use super::facts::{Facts, Observation, Transfer, Write, end};
use crate::check::Finding;

/// A lag is the difference of two times in whole milliseconds, so it may be this much too small.
const ROUNDING_NS: u64 = 2_000_000;

/// For each region and element: the end and the index of the first answer that shows the element.
type FirstSeen<'a> = BTreeMap<(&'a str, u64), (u64, usize)>;

pub(super) fn check(facts: &Facts<'_>) -> Vec<Finding> {
    let mut first_seen = FirstSeen::new();
    for seen in facts.observations.iter().filter(|seen| seen.source.is_none()) {
        let this = (end(seen.operation), seen.place);
        for &element in &seen.contents.elements {
            let first = first_seen.entry((&seen.operation.key, element)).or_insert(this);
            *first = this.min(*first);
        }
    }
    let mut findings = Vec::new();
    for seen in &facts.observations {
        findings.extend(invented(facts, seen).or_else(|| torn(facts, seen)));
        findings.extend(match seen.operation.f.as_str() {
            "cut" => wrong_cut(facts, seen),
            "read" => went_back(facts, seen, &first_seen).or_else(|| too_old(facts, seen)),
            _ => went_back(facts, seen, &first_seen),
        });
    }
    findings
}

fn invented(facts: &Facts<'_>, seen: &Observation<'_>) -> Option<Finding> {
    let is_cause = |write: &Write<'_>| write.operation.is_possible() && write.operation.start <= end(seen.operation);
    let element = seen.contents.elements.iter().find(|element| !facts.writes.get(element).is_some_and(is_cause))?;
    let places: Vec<usize> = facts.writes.get(element).iter().map(|write| write.place).chain([seen.place]).collect();
    Some(facts.finding(format!("an answer shows element {element}, whose write was refused or not yet sent"), &places))
}

fn torn(facts: &Facts<'_>, seen: &Observation<'_>) -> Option<Finding> {
    let balances = seen.contents.balances.as_ref()?;
    let mut expected = BTreeMap::new();
    let transfers = seen.contents.elements.iter().filter_map(|element| facts.writes.get(element)?.change.transfer);
    for Transfer { from, to, amount } in transfers {
        *expected.entry(from).or_default() -= amount;
        *expected.entry(to).or_default() += amount;
    }
    let what = match balances.values().sum::<i64>() {
        0 if *balances == expected => return None,
        0 => format!("an answer shows the balances {balances:?}, but its transfers lead to {expected:?}"),
        total => format!("an answer shows a total of {total} instead of 0"),
    };
    Some(facts.finding(what, &[seen.place]))
}

fn wrong_cut(facts: &Facts<'_>, cut: &Observation<'_>) -> Option<Finding> {
    let at = cut.operation.version().unwrap_or_default();
    if cut.source.as_ref() != Some(&cut.contents) {
        return Some(facts.finding(format!("the mirror differs from the primary at the cut {at}"), &[cut.place]));
    }
    facts.writes.iter().filter(|(_, write)| write.operation.key != cut.operation.key).find_map(|(element, write)| {
        let (version, is_shown) = (write.operation.version()?, cut.contents.elements.contains(element));
        (is_shown != (version <= at)).then(|| {
            let verb = if is_shown { "has" } else { "lacks" };
            facts.finding(format!("the cut {at} {verb} the write with version {version}"), &[write.place, cut.place])
        })
    })
}

fn went_back(facts: &Facts<'_>, seen: &Observation<'_>, first_seen: &FirstSeen<'_>) -> Option<Finding> {
    let region = seen.operation.key.as_str();
    let mut known = first_seen.range((region, seen.scope.start)..(region, seen.scope.end));
    let ((_, element), (_, earlier)) = known.find(|&(&(_, element), &(shown_ns, _))| {
        shown_ns < seen.operation.start
            && !seen.contents.elements.contains(&element)
            && !(facts.is_saved(element) && facts.may_follow_rejoin(seen.operation))
    })?;
    let what = format!("a read went back: it lacks element {element}, which its region had shown");
    Some(facts.finding(what, &[*earlier, seen.place]))
}

fn too_old(facts: &Facts<'_>, seen: &Observation<'_>) -> Option<Finding> {
    let (read, lag_ns) = (seen.operation, seen.operation.number("lag_ns"));
    let complete_until = read.start.saturating_sub(lag_ns.map_or(0, |lag_ns| lag_ns.saturating_add(ROUNDING_NS)));
    // From a promotion until the fence there are two primaries, and neither has the other's new writes.
    let is_excused = |write: &Write<'_>| match write.term {
        _ if write.operation.key == read.key => write.is_lost && facts.may_follow_rejoin(read),
        _ if lag_ns.is_some() => false,
        _ if write.is_lost => facts.terms.iter().any(|term| term.promoted_at().is_some() && term.covers(read)),
        Some(term) => facts.terms[term].promoted_at().is_some() && facts.terms[term - 1].covers(read),
        None => false,
    };
    let missing = facts.missing(seen);
    let write = missing.iter().find(|write| end(write.operation) < complete_until && !is_excused(write))?;
    let stated = lag_ns.map_or("no lag".to_owned(), |lag_ns| format!("a lag of {} ms", lag_ns / 1_000_000));
    let age_ms = (read.start - end(write.operation)) / 1_000_000;
    let what = format!("a read states {stated}, but lacks a write that was acknowledged {age_ms} ms before it");
    Some(facts.finding(what, &[write.place, seen.place]))
}
