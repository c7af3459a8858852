//! The operations of a pair of clusters as typed values.
//!
//! | operation | input | answer |
//! |---|---|---|
//! | `pair` | | the measured round trip; its region is the first primary |
//! | `write` | a [`Change`] | its `version` |
//! | `read` | a range of elements | [`Contents`] without balances; on a mirror also `lag_ns` |
//! | `snapshot`, `final` | | [`Contents`] |
//! | `cut` | | the [`Contents`] of the mirror at a cut, and of the primary at that cut's `version` |
//! | `switch`, `promote` | | the old primary's `version` at which this region took over |
//! | `fence` | | ends when the new primary reports that this region is fenced |
//! | `rejoin` | | [`Saved`] |

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use anyhow::{Context, Result};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::check::Finding;
use crate::history::{History, Operation};

/// The effect of one write.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Change {
    /// The element that the write adds to the set.
    pub element: u64,
    /// The money that it moves in the same transaction.
    pub transfer: Option<Transfer>,
}

/// A transfer between two accounts. Accounts start at zero, and may be in debt.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Transfer {
    /// The account that pays.
    pub from: u64,
    /// The account that receives.
    pub to: u64,
    /// The amount.
    pub amount: i64,
}

/// The rows that a reader has seen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contents {
    /// The balance of each account that has a row, if the accounts were read.
    pub balances: Option<BTreeMap<u64, i64>>,
    /// The elements of the set.
    pub elements: BTreeSet<u64>,
}

/// The rows in the file of a rejoin.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Saved {
    /// The elements of the set.
    pub elements: BTreeSet<u64>,
    /// Each change of an account: the account and the version.
    pub accounts: BTreeSet<(u64, u64)>,
}

/// A write, with any outcome.
pub(super) struct Write<'a> {
    pub place: usize,
    pub operation: &'a Operation,
    pub change: Change,
    /// The index of the term that has acknowledged the write, if only one can have.
    pub term: Option<usize>,
    /// Whether the old primary has acknowledged the write with a version after the cut of the promotion.
    pub is_lost: bool,
}

/// An answer that shows rows.
pub(super) struct Observation<'a> {
    pub place: usize,
    pub operation: &'a Operation,
    /// The elements that the reader has asked for.
    pub scope: Range<u64>,
    pub contents: Contents,
    /// For a cut: the rows of the primary.
    pub source: Option<Contents>,
}

/// The time during which one region may accept writes.
pub(super) struct Term<'a> {
    /// The switch or promotion that begins the term, with its index. The first term has none.
    pub takeover: Option<(usize, &'a Operation)>,
    region: &'a str,
    time: Range<u64>,
}

impl Term<'_> {
    /// Whether the operation ran in the region of the term, and at least partly during it.
    pub fn covers(&self, operation: &Operation) -> bool {
        operation.key == self.region && operation.start <= self.time.end && end(operation) >= self.time.start
    }

    /// The old primary's version at the cut, if a promotion began the term.
    pub fn promoted_at(&self) -> Option<u64> {
        self.takeover.filter(|(_, takeover)| takeover.f == "promote")?.1.version()
    }
}

/// All that a history says about a pair. It has at most one promotion.
pub(super) struct Facts<'a> {
    history: &'a History,
    /// The writes by their elements.
    pub writes: BTreeMap<u64, Write<'a>>,
    pub observations: Vec<Observation<'a>>,
    pub terms: Vec<Term<'a>>,
    /// The rejoin, with any outcome.
    pub rejoin: Option<&'a Operation>,
    /// The index of a completed rejoin, and the rows that it has saved.
    pub saved: Option<(usize, Saved)>,
}

impl<'a> Facts<'a> {
    /// Reads a history. Fails if an operation is malformed, or if the primary is unknown at some time.
    pub fn of(history: &'a History) -> Result<Facts<'a>> {
        let terms = terms(history)?;
        let (mut writes, mut observations, mut saved) = (BTreeMap::new(), Vec::new(), None);
        for (place, operation) in history.operations.iter().enumerate() {
            let mut observe =
                |scope, contents, source| observations.push(Observation { place, operation, scope, contents, source });
            match operation.f.as_str() {
                "write" => {
                    let change: Change = parse(&operation.input)?;
                    let mut possible = (0..terms.len()).filter(|&term| terms[term].covers(operation));
                    let term = possible.next().filter(|_| operation.is_ok() && possible.next().is_none());
                    let is_lost = terms.windows(2).any(|pair| {
                        let versions = operation.version().zip(pair[1].promoted_at());
                        pair[0].covers(operation) && versions.is_some_and(|(version, cut)| version > cut)
                    });
                    writes.insert(change.element, Write { place, operation, change, term, is_lost });
                }
                _ if !operation.is_ok() => {}
                "read" => observe(parse(&operation.input)?, parse(&operation.output)?, None),
                "snapshot" | "final" => observe(0..u64::MAX, parse(&operation.output)?, None),
                "cut" => {
                    let (contents, source) = parse(&operation.output)?;
                    observe(0..u64::MAX, contents, Some(source));
                }
                "rejoin" => saved = Some((place, parse(&operation.output)?)),
                _ => {}
            }
        }
        let rejoin = history.all("rejoin").next().map(|(_, rejoin)| rejoin);
        Ok(Facts { history, writes, observations, terms, rejoin, saved })
    }

    /// The acknowledged writes whose elements an answer could show, but lacks.
    pub fn missing(&self, seen: &Observation<'_>) -> Vec<&Write<'a>> {
        let writes = self.writes.range(seen.scope.clone()).map(|(_, write)| write);
        let is_shown = |write: &Write<'_>| seen.contents.elements.contains(&write.change.element);
        writes.filter(|write| write.operation.is_ok() && !is_shown(write)).collect()
    }

    /// Whether the file of the rejoin has this element.
    pub fn is_saved(&self, element: u64) -> bool {
        self.saved.as_ref().is_some_and(|(_, saved)| saved.elements.contains(&element))
    }

    /// Whether the rejoin may have rolled back the region of this operation before the operation ended.
    pub fn may_follow_rejoin(&self, operation: &Operation) -> bool {
        self.rejoin.is_some_and(|rejoin| rejoin.key == operation.key && rejoin.start <= end(operation))
    }

    /// A finding about the region of the last of these operations.
    pub fn finding(&self, what: String, operations: &[usize]) -> Finding {
        let key = operations.last().map(|&place| self.history.operations[place].key.clone());
        Finding { what, key: key.unwrap_or_default(), operations: operations.to_vec() }
    }
}

/// The time after which an operation has no more effect.
pub(super) fn end(operation: &Operation) -> u64 {
    operation.settled().unwrap_or(u64::MAX)
}

fn parse<T: DeserializeOwned>(value: &Value) -> Result<T> {
    T::deserialize(value).with_context(|| format!("an operation has the malformed value {value}"))
}

/// The terms in their order. The operation `pair` names the first primary.
fn terms(history: &History) -> Result<Vec<Term<'_>>> {
    let (_, pair) = history.oks("pair").next().context("no operation `pair` names the first primary")?;
    let mut terms = Vec::new();
    let mut current = Term { takeover: None, region: &pair.key, time: 0..u64::MAX };
    for (place, takeover) in history.operations.iter().enumerate() {
        current.time.end = match takeover.f.as_str() {
            "switch" => end(takeover),
            "promote" => history.oks("fence").next().map_or(u64::MAX, |(_, fence)| end(fence)),
            _ => continue,
        };
        takeover.version().with_context(|| format!("`mirror {}` has not completed", takeover.f))?;
        terms.push(current);
        current = Term { takeover: Some((place, takeover)), region: &takeover.key, time: takeover.start..u64::MAX };
    }
    terms.push(current);
    Ok(terms)
}
