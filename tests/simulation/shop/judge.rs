//! Judges a journal by a naive model: the purchases in the order of their terms and versions, without those that follow
//! the cut of the next takeover.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::Timestamp;

use super::journal::{Audit, Journal, Moment, NameChange, PurchaseId, Region, Rows};
use super::{HEAD, SALES, STOCK};
use crate::names::{CARTS, FORMER_CARTS};
use crate::run::Report;

/// Judges a whole run, in which no clock was off by more than `skew_ms`.
pub fn judge(journal: &Journal, skew_ms: u64, report: &Report) -> Result<(), String> {
    let model = ShopModel::of(journal, skew_ms)?;
    model.check_takeovers(report)?;

    for &(moment, id) in model.order.iter().filter(|(_, id)| journal.purchases[*id].has_cart) {
        let before = Moment { version: moment.version.previous(), ..moment };
        model.check_head(before, journal.purchases[id].follows).map_err(|why| format!("for purchase {id}, {why}"))?;
    }

    for audit in &journal.audits {
        model
            .check_audit(audit)
            .map_err(|why| format!("in one of the {}, at {:?}, {why}", audit.kind, audit.moment))?;
        report.count(&format!("{} judged", audit.kind));
    }
    Ok(())
}

struct ShopModel<'a> {
    journal: &'a Journal,
    /// How far the time in a version may be from the true time.
    skew_ms: u64,
    /// The purchases that took effect, also the lost ones.
    order: BTreeSet<(Moment, PurchaseId)>,
}

impl ShopModel<'_> {
    fn of(journal: &Journal, skew_ms: u64) -> Result<ShopModel<'_>, String> {
        let mut model = ShopModel { journal, skew_ms, order: BTreeSet::new() };
        for (id, purchase) in journal.purchases.iter().enumerate() {
            let Some(version) = purchase.version else { continue };
            if !purchase.may_have_taken_effect {
                return Err(format!("purchase {id} was refused, but took effect: {purchase:?}"));
            }
            let term = model.term_of(purchase.region, version).ok_or(format!("a mirror has accepted purchase {id}"))?;
            model.order.insert((Moment { term, version }, id));
        }
        Ok(model)
    }

    /// The last term that a region has led before this version.
    fn term_of(&self, region: Region, version: Timestamp) -> Option<u64> {
        let last = self.journal.takeovers.iter().rfind(|(_, it)| it.region == region && it.cut.local < version);
        last.map(|(&term, _)| term).or((region == 0).then_some(1))
    }

    fn is_lost(&self, moment: Moment) -> bool {
        self.journal.takeovers.get(&(moment.term + 1)).is_some_and(|next| moment.version > next.cut.source)
    }

    /// The purchases that the primary had at a moment.
    fn until(&self, end: Moment) -> impl DoubleEndedIterator<Item = (Moment, PurchaseId)> {
        self.order.iter().copied().filter(move |&(at, _)| at <= end && (at.term == end.term || !self.is_lost(at)))
    }

    /// A switch has no rejoin, so it may lose nothing. A write that its old primary accepts later counts as lost.
    fn check_takeovers(&self, report: &Report) -> Result<(), String> {
        for (&(term, _), cut) in &self.journal.cuts {
            if self.is_lost(Moment { term, version: cut.source }) {
                return Err(format!("the takeover after term {term} has gone back behind {cut:?}"));
            }
        }

        let mut lost: BTreeMap<u64, BTreeSet<PurchaseId>> = BTreeMap::new();
        for &(moment, id) in &self.order {
            if self.journal.fenced_ms.get(&moment.term).is_some_and(|&ms| ms < self.journal.purchases[id].sent_ms) {
                return Err(format!("a fenced cluster has accepted purchase {id}"));
            }
            if self.is_lost(moment) {
                lost.entry(moment.term).or_default().insert(id);
                report.count("lost purchases saved by a rejoin");
            } else {
                report.count("purchases kept");
            }
        }
        if lost != self.journal.saved {
            return Err(format!(
                "the terms have lost the purchases {lost:?}, but rejoins saved {:?}",
                self.journal.saved
            ));
        }
        Ok(())
    }

    fn check_audit(&self, &Audit { moment, complete_ms, ref tables, .. }: &Audit) -> Result<(), String> {
        for (_, id) in self.order.iter().filter(|(at, _)| at.term == moment.term && *at > moment) {
            if self.journal.purchases[*id].acknowledged_ms.is_some_and(|ms| ms < complete_ms) {
                return Err(format!("purchase {id} is missing, although it was acknowledged before {complete_ms}"));
            }
        }

        let ids: Vec<PurchaseId> = self.until(moment).map(|(_, id)| id).collect();
        let table = |name| tables.get(name).ok_or(format!("{name} is missing"));
        compare(SALES, table(SALES)?, &ids.iter().map(|id| (id.to_string(), 1)).collect())?;
        compare(STOCK, table(STOCK)?, &self.replay(&ids))?;

        let head = |name: &str| tables.get(name).and_then(|rows| rows.get(HEAD)).copied();
        self.check_head(moment, head(CARTS)).map_err(|why| format!("{why}; the tables are {:?}", tables.keys()))?;
        for (name, rows) in tables {
            match name.split_once('-').map_or(name.as_str(), |(stem, _)| stem) {
                CARTS | FORMER_CARTS | "carts.replaced" => compare(name, rows, &self.carts(head(name)))?,
                SALES | STOCK | "carts.restoring" => {}
                _ => return Err(format!("there is a table {name}, which no primary had")),
            }
        }
        Ok(())
    }

    /// The carts have their last purchase as the head, unless their name has changed hands since.
    fn check_head(&self, moment: Moment, head: Option<PurchaseId>) -> Result<(), String> {
        let last = self.until(moment).rfind(|&(_, id)| self.journal.purchases[id].has_cart);
        let last_ms = last.map_or(0, |(at, _)| at.version.millis());
        let last = last.map(|(_, id)| id);
        let moment_ms = moment.version.millis();

        let may_lie_between = |change: &NameChange| {
            change.began_ms <= moment_ms + self.skew_ms && change.ended_ms.is_none_or(|ms| last_ms <= ms + self.skew_ms)
        };
        let lies_between = |change: &NameChange| {
            let began = Timestamp::from_millis(change.began_ms - self.skew_ms);
            let has_ended = change.ended_ms.is_some_and(|ms| ms + self.skew_ms < moment_ms);
            has_ended && last_ms < began.millis() && self.term_of(change.region, began) == Some(moment.term)
        };

        let changes = &self.journal.name_changes;
        let is_unchanged = head == last && !changes.iter().any(lies_between);
        if is_unchanged
            || changes.iter().any(|change| !change.is_refused && change.head == head && may_lie_between(change))
        {
            return Ok(());
        }
        Err(format!("the carts have the head {head:?} at {moment_ms}, after {last:?} at {last_ms} and {changes:?}"))
    }

    /// The rows of a table of carts with this head.
    fn carts(&self, head: Option<PurchaseId>) -> Rows {
        let mut chain: Vec<_> = std::iter::successors(head, |&id| self.journal.purchases[id].follows).collect();
        chain.reverse();
        self.replay(&chain).into_iter().chain(head.map(|id| (HEAD.to_owned(), id))).collect()
    }

    /// The items after these purchases.
    fn replay(&self, ids: &[PurchaseId]) -> Rows {
        let mut rows = Rows::new();
        for &id in ids {
            let purchase = &self.journal.purchases[id];
            if purchase.deletes {
                rows.remove(&purchase.item);
            } else {
                rows.insert(purchase.item.clone(), id);
            }
        }
        rows
    }
}

fn compare(table: &str, found: &Rows, expected: &Rows) -> Result<(), String> {
    match found.keys().chain(expected.keys()).find(|&key| found.get(key) != expected.get(key)) {
        Some(key) => {
            Err(format!("the key {key} of {table} is {:?} instead of {:?}", found.get(key), expected.get(key)))
        }
        None => Ok(()),
    }
}
