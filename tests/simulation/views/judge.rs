//! Checks the responses that clients got from views against the history of the orders and profiles.
//!
//! A view does not show its sources at a single moment, because it applies the changes of each shard separately. But it
//! shows one state of each source row. That must be the state at the oldest allowed moment, or a later one whose write
//! had begun when the response came.
//!
//! The request and the response determine the oldest allowed moment. The response must include everything that the
//! request's token covers. The request may also limit the age of the data, and the response may state an age. Then the
//! response must include everything that was acknowledged at least that long before the request. Otherwise it may show
//! any state that the source row ever had. Totals and pages must match one combination of such states.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use serde_json::Value;
use trivet_base::types::{ReadLevel, Timestamp};

use super::naive::{self, Order};
use super::{ClerkHistory, Fate, Seen, Versions, ViewRead, Writing};
use crate::run::Report;

/// Maximum number of possible totals. If there are more, the response is not checked, because a match would prove
/// little.
const TOTALS_MAX: usize = 20_000;

/// Checks everything that the clerks recorded in a run.
pub fn judge(book: &ClerkHistory, versions: &Versions, report: &Report) -> Result<(), String> {
    explained(book, versions)?;
    for looking in &book.looks {
        look(looking, book, versions, report).map_err(|why| format!("{why}: {looking:?}"))?;
    }
    Ok(())
}

/// The write that made a document.
fn maker<'a>(book: &'a ClerkHistory, document: &[u8]) -> Option<&'a Writing> {
    let document: Value = serde_json::from_slice(document).ok()?;
    // A counter is the number of its write.
    book.writes.get(usize::try_from(document.get("w").unwrap_or(&document).as_u64()?).ok()?)
}

/// Every version must be explained by a write, and every acknowledged write must be in the history.
fn explained(book: &ClerkHistory, versions: &Versions) -> Result<(), String> {
    for (key, versions) in versions {
        for (version, document) in versions {
            let Some(document) = document else { continue };
            let by = maker(book, document).filter(|by| by.key == *key && by.document.as_ref() == Some(document));
            match by.map(|by| &by.fate) {
                Some(Fate::Unknown) => {}
                Some(Fate::Acked(_, acked)) if acked == version => {}
                other => {
                    return Err(format!(
                        "version {version:?} of {key:?} is {document:?}, but its write has the outcome {other:?}"
                    ));
                }
            }
        }
    }
    for Writing { key, document, fate, .. } in &book.writes {
        let Fate::Acked(_, version) = fate else { continue };
        let state = versions.get(key).and_then(|versions| versions.range(..=version).next_back());
        if state.and_then(|(_, found)| found.as_ref()) != document.as_ref() {
            return Err(format!("{key:?} must be {document:?} at {version:?}, but the history has {state:?}"));
        }
    }
    Ok(())
}

/// The oldest version of each source row that a response may show.
fn least(looking: &ViewRead, book: &ClerkHistory) -> BTreeMap<Bytes, Timestamp> {
    let mut least = looking.least.clone();
    let micros = |age: std::time::Duration| u64::try_from(age.as_micros()).unwrap_or(u64::MAX);
    let allowed = match looking.level {
        ReadLevel::Linearizable => Some(0),
        ReadLevel::MaxAge(age) => Some(micros(age)),
        _ => None,
    };
    let Some(age) = allowed.into_iter().chain(looking.age).min() else { return least };
    let moment = looking.from.saturating_sub(age);
    for Writing { key, fate, .. } in &book.writes {
        if let Fate::Acked(at, version) = fate
            && *at < moment
        {
            let known = least.entry(key.clone()).or_default();
            *known = (*known).max(*version);
        }
    }
    least
}

/// The states of a source row that a response may show.
fn states<'a>(
    key: &Bytes,
    from: Timestamp,
    looking: &ViewRead,
    book: &ClerkHistory,
    versions: &'a Versions,
) -> Vec<Option<&'a Bytes>> {
    let versions = &versions[key];
    let before = versions.range(..=from).next_back().and_then(|(_, document)| document.as_ref());
    let began = |document: &&Option<Bytes>| match document {
        Some(document) => maker(book, document).is_none_or(|by| by.from < looking.at),
        None => true,
    };
    let later = versions.range(from.next()..).map(|(_, document)| document).filter(began);
    [before].into_iter().chain(later.map(Option::as_ref)).collect()
}

fn look(looking: &ViewRead, book: &ClerkHistory, versions: &Versions, report: &Report) -> Result<(), String> {
    let least = least(looking, book);
    let possible = |key: &Bytes| {
        let from = least.get(key).copied().unwrap_or_default();
        states(key, from, looking, book, versions).into_iter()
    };
    let of_user = |state: Option<Order>| state.filter(|order| order.user == looking.user);
    let order = |document: Option<&Bytes>| of_user(document.and_then(|document| naive::order(document)));
    let open: BTreeMap<&Bytes, Vec<Option<Order>>> =
        versions.keys().map(|key| (key, possible(key).map(order).collect())).collect();
    match &looking.seen {
        Seen::Page(found) => {
            report.count("user pages judged");
            let part = |key: &Bytes, document: Option<&Bytes>| {
                let (user, place, kept) = naive::part(key, document?)?;
                (user == looking.user).then_some((place, kept))
            };
            let parts = |key| possible(key).map(|document| part(key, document)).collect();
            page(found.as_ref(), &versions.keys().map(|key| (key, parts(key))).collect())?;
        }
        Seen::Rows(rows) => {
            let mut left: BTreeMap<&Bytes, &Bytes> = rows.iter().map(|(key, value)| (key, value)).collect();
            if left.len() != rows.len() || !rows.is_sorted_by(|one, next| one.0 < next.0) {
                return Err("the rows of a view are out of order or repeated".to_owned());
            }
            for (key, states) in &open {
                let shown = |state: &Option<Order>| state.as_ref().map(|order| naive::row(key, order));
                let mine = |row: &&Bytes| row.ends_with(format!("/{}", String::from_utf8_lossy(key)).as_bytes());
                let seen: Vec<Bytes> = left.keys().copied().filter(mine).cloned().collect();
                let seen: Vec<(Bytes, Bytes)> =
                    seen.into_iter().filter_map(|row| left.remove(&row).map(|value| (row, value.clone()))).collect();
                if !states.iter().any(|state| shown(state).as_slice() == seen) {
                    return Err(format!("a view shows {seen:?} for {key:?}, whose possible states are {states:?}"));
                }
            }
            if let Some(stranger) = left.keys().next() {
                return Err(format!("a view shows {stranger:?}, which belongs to no order"));
            }
        }
        Seen::Totals(found) => {
            // All possible totals: number of orders, their sum in hundredths, and the time of the last one.
            let mut all = BTreeSet::from([(0, 0, 0)]);
            for states in open.values() {
                let add = |&(orders, cents, last): &(u64, u64, u64), state: &Option<Order>| match state {
                    Some(order) => (orders + 1, cents + order.cents, order.placed.max(last)),
                    None => (orders, cents, last),
                };
                all = all.iter().flat_map(|total| states.iter().map(move |state| add(total, state))).collect();
                if all.len() > TOTALS_MAX {
                    return Ok(());
                }
            }
            report.count("user totals judged");
            let fits = |&(orders, cents, last): &(u64, u64, u64)| {
                naive::totals(&looking.user, orders, cents, last).as_ref() == found.as_ref()
            };
            if !all.iter().any(fits) {
                return Err(format!("a view shows totals that were never true: {found:?}; possible states: {open:?}"));
            }
        }
    }
    Ok(())
}

/// What a document contributes to its user's page: the part (0 for the profile, 1 for the order) and the fields kept.
/// `None` if it contributes nothing.
type Kept = Option<(usize, Bytes)>;

/// Checks a user's page. Each of its two parts shows the row with the smallest key. So a part may show any possible
/// state of any row up to the first one that certainly existed. A part may be missing only if none of its rows
/// certainly existed.
fn page(found: Option<&Bytes>, open: &BTreeMap<&Bytes, Vec<Kept>>) -> Result<(), String> {
    let mut shown: [Vec<Option<&Bytes>>; 2] = [vec![], vec![]];
    for (place, shown) in shown.iter_mut().enumerate() {
        let mut may_be_none = true;
        for states in open.values() {
            let here = |state: &Kept| state.as_ref().is_some_and(|(of, _)| *of == place);
            shown.extend(states.iter().filter(|state| here(state)).map(|state| state.as_ref().map(|(_, kept)| kept)));
            if states.iter().all(here) {
                may_be_none = false;
                break;
            }
        }
        if may_be_none {
            shown.push(None);
        }
    }
    let fits = |who: &Option<&Bytes>| shown[1].iter().any(|first| naive::page(*who, *first).as_ref() == found);
    match shown[0].iter().any(fits) {
        true => Ok(()),
        false => Err(format!("a view shows a page that was never true: {found:?}; possible states: {open:?}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checker_rejects_view_rows_that_never_matched_the_sources() {
        let key = |key: &'static str| Bytes::from(key);
        let (keys, none) = (["o1", "p1", "p2", "p3"].map(key), None);
        let who = |kept: &'static str| Some((0, key(kept)));
        let states = [vec![none.clone()], vec![none.clone(), who("1")], vec![who("2"), who("22")], vec![who("3")]];
        let open: BTreeMap<&Bytes, Vec<Kept>> = keys.iter().zip(states).collect();
        let judged = |found: Option<&'static str>| page(found.map(key).as_ref(), &open).is_ok();
        assert!(judged(Some(r#"{"who":1}"#)) && judged(Some(r#"{"who":2}"#)) && judged(Some(r#"{"who":22}"#)));
        // Three pages are refused. The first shows a row although a row with a smaller key certainly existed. The
        // second has a part that never had a row. The third is missing although rows existed.
        assert!(!judged(Some(r#"{"who":3}"#)) && !judged(Some(r#"{"who":1,"first":1}"#)) && !judged(None));
    }
}
