//! What the actors of a shop have done and seen. All times are true wall times, in milliseconds since 1970.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{MirrorCut, MirrorRow, RequestId, Timestamp};

/// The index of a cluster. Region 0 is the first primary.
pub type Region = usize;
/// The index of a purchase in the journal.
pub type PurchaseId = usize;
/// The rows of a table. All values are numbers.
pub type Rows = BTreeMap<String, usize>;
/// Tables by their names.
pub type Tables = BTreeMap<String, Rows>;

/// The record of one run.
#[derive(Default)]
pub struct Journal {
    pub purchases: Vec<Purchase>,
    pub name_changes: Vec<NameChange>,
    /// The takeovers, by the terms that they have begun.
    pub takeovers: BTreeMap<u64, Takeover>,
    /// The cuts that were seen, by their terms and local versions.
    pub cuts: BTreeMap<(u64, Timestamp), MirrorCut>,
    /// The purchases of each term that a rejoin has saved to its file.
    pub saved: BTreeMap<u64, BTreeSet<PurchaseId>>,
    /// When `mirror fence` had stopped the primary of a term.
    pub fenced_ms: BTreeMap<u64, u64>,
    pub audits: Vec<Audit>,
    /// Whether a promotion has begun whose old primary has not rejoined yet.
    pub may_have_two_primaries: bool,
}

impl Journal {
    /// Records the takeover that the mirror row of a region shows.
    pub fn note_role(&mut self, region: Region, row: &MirrorRow) {
        if let Some(cut) = row.cut.clone().filter(|_| row.is_primary()) {
            self.takeovers.entry(row.term).or_insert(Takeover { region, cut });
        }
    }

    /// Records the start of a change after which the carts have this head. Returns its index.
    pub fn begin_name_change(&mut self, region: Region, head: Option<PurchaseId>, began_ms: u64) -> usize {
        self.name_changes.push(NameChange { region, began_ms, ended_ms: None, is_refused: false, head });
        self.name_changes.len() - 1
    }

    /// Whether the other cluster must refuse a repeat. It may apply one that is dated ahead if a promotion has lost it.
    pub fn must_refuse_elsewhere(&self, purchase: &Purchase) -> bool {
        let takeover = self.takeovers.values().next_back().filter(|it| it.region != purchase.region);
        let is_copied = takeover.is_some_and(|it| purchase.version <= Some(it.cut.source));
        purchase.is_exclusive && (purchase.request.issued_ms <= purchase.sent_ms || is_copied)
    }

    /// The newest known term, and its primary.
    pub fn primary(&self) -> (u64, Region) {
        self.takeovers.last_key_value().map_or((1, 0), |(&term, takeover)| (term, takeover.region))
    }
}

/// One transaction.
#[derive(Clone, Debug)]
pub struct Purchase {
    pub request: RequestId,
    /// The only cluster in which it may take effect.
    pub region: Region,
    /// The key that it sets to its id, or deletes.
    pub item: String,
    pub deletes: bool,
    /// Whether it also changes its item in the carts.
    pub has_cart: bool,
    /// The head that the carts must have then.
    pub follows: Option<PurchaseId>,
    pub sent_ms: u64,
    pub acknowledged_ms: Option<u64>,
    /// Whether it was acknowledged while the pair had one primary.
    pub is_exclusive: bool,
    pub may_have_taken_effect: bool,
    /// Its version, from its answer, or else from the history of its sale at the end of the run.
    pub version: Option<Timestamp>,
}

/// An attempt to take the name away from the table of carts.
#[derive(Clone, Copy, Debug)]
pub struct NameChange {
    pub region: Region,
    pub began_ms: u64,
    /// `None` unless it has succeeded. Without an answer, it may take effect at any later time.
    pub ended_ms: Option<u64>,
    /// Whether the cluster has refused it, so that it must have no effect.
    pub is_refused: bool,
    /// The head of the next table of that name. Only a restored table has one.
    pub head: Option<PurchaseId>,
}

/// A switch or a promotion.
#[derive(Debug)]
pub struct Takeover {
    /// The new primary.
    pub region: Region,
    /// The cut from which it has continued.
    pub cut: MirrorCut,
}

/// A version of the primary of a term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    pub term: u64,
    pub version: Timestamp,
}

/// All tables, as a snapshot, a cut or a restored backup has them.
pub struct Audit {
    /// The kind of the source, in the plural.
    pub kind: &'static str,
    pub moment: Moment,
    /// The moment must include the purchases of its term that were acknowledged before this time.
    pub complete_ms: u64,
    pub tables: Tables,
}
