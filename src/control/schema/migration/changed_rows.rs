//! Counts the visible rows in which a replacement differs from its former view.
//!
//! The comparison reads the stored rows of both views in windows of keys. It needs no definition, so it also works for
//! a retired view, whose reads the router refuses.
//!
//! Both views follow their sources meanwhile, so a row may differ only because one view is ahead. Such a window is read
//! again after both have caught up. A difference counts once neither row has changed between two readings.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::Attempts;
use trivet_base::types::{ChangedRows, Error, ReadLevel, Reason, Result, TableId, Timestamp, ViewDescriptor};
use trivet_node::Node;
use trivet_node::peers::ask::{HexBytes, Question};
use trivet_projection::hides;
use trivet_shard::PageRequest;

/// The size of a page.
const PAGE_ROWS: usize = 2_000;
const PAGE_BYTES: usize = 1 << 20;
/// Maximum number of further readings of a window with differences.
const READINGS_MAX: usize = 4;
/// How long a reading waits until a view has caught up with its sources.
const CATCH_UP_TIME: Duration = Duration::from_secs(3);
/// A view that has not caught up this often in a row is read as it is, because it may have stopped at a bad document.
const LAGS_MAX: u32 = 3;
/// Timeout of a request for a page, which includes the time to catch up.
const PAGE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a page is requested again, and the pause between the requests.
const RETRY_TIME: Duration = Duration::from_secs(30);
const RETRY_WAIT: Duration = Duration::from_millis(100);

/// An encoded key without the id of its table. All views are hash tables, so their positions have the same order.
type Position = Bytes;

/// What the comparison needs of a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
struct RowDigest {
    version: Timestamp,
    checksum: u32,
}

/// Asks a node for the next page of a view, from its replica of the shard that owns `from`.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct DigestsAsk {
    view: TableId,
    from: HexBytes,
    /// Wait until the replica has all earlier writes to the sources.
    catches_up: bool,
}

/// The response to [`DigestsAsk`].
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct DigestPage {
    rows: Vec<(HexBytes, RowDigest)>,
    /// The position of the next page; `None` at the end of the view.
    next: Option<HexBytes>,
    has_caught_up: bool,
}

impl Question for DigestsAsk {
    const KIND: &'static str = "view_digests";
    type Answer = DigestPage;
}

/// Answers a [`DigestsAsk`].
pub async fn digests_here(node: &Node, question: DigestsAsk) -> Result<DigestPage> {
    let deadline = node.clock().now() + PAGE_TIMEOUT;
    let directory = node.directory();
    let entry = directory.table(question.view).ok_or_else(|| dropped(question.view))?;
    let start = encoded(entry, &question.from.0);
    let descriptor = entry.shards.locate(&start);
    let shard = node.member().hosted(descriptor.id)?;

    let mut has_caught_up = false;
    if let Some(view) = entry.descriptor.view.as_ref().filter(|view| question.catches_up && view.is_maintained()) {
        // The replacement is complete and verified, although the catalog does not say so yet.
        let view = ViewDescriptor { ready: true, ..view.clone() };
        let until = node.clock().now() + CATCH_UP_TIME;
        let reached = node.freshness().reach_rows(entry, &view, &shard, None, ReadLevel::Linearizable, until);
        has_caught_up = Box::pin(reached).await.is_ok();
    }
    shard.catch_up(deadline, false).await?;

    let end = Bytes::copy_from_slice(&descriptor.end);
    let request = PageRequest {
        start,
        end: end.clone(),
        reverse: false,
        count_only: false,
        rows_max: PAGE_ROWS,
        bytes_max: PAGE_BYTES,
        level: ReadLevel::Any,
    };
    let page = shard.scan(descriptor.epoch, request, deadline).await?.body;

    let (prefix, _) = entry.layout.table_range();
    let position = |key: &Bytes| key.starts_with(&prefix).then(|| HexBytes(key.slice(prefix.len()..)));
    let mut rows = Vec::new();
    for (key, version) in page.rows {
        if !hides(&entry.layout.decode_shared(&key)?) {
            let checksum = crc32fast::hash(version.value.as_deref().unwrap_or_default());
            rows.extend(position(&key).map(|at| (at, RowDigest { version: version.timestamp, checksum })));
        }
    }
    Ok(DigestPage { rows, next: position(&page.next.unwrap_or(end)), has_caught_up })
}

fn encoded(view: &TableEntry, position: &[u8]) -> Bytes {
    [&view.layout.table_range().0[..], position].concat().into()
}

fn dropped(view: TableId) -> Error {
    Error::new(Reason::UnknownTable, format!("{view} was dropped while its rows were compared"))
}

/// The rows of a view from some position up to `end`. `None` is the end of the view.
#[derive(Default)]
struct Window {
    rows: BTreeMap<Position, RowDigest>,
    end: Option<Position>,
}

/// Reads one of the two views.
struct ViewReader<'a> {
    node: &'a Node,
    view: TableId,
    /// How often in a row the view has not caught up.
    lags: u32,
}

impl ViewReader<'_> {
    /// Reads one page from any replica.
    async fn page(&mut self, from: &Position, catches_up: bool) -> Result<Window> {
        let catches_up = catches_up && self.lags < LAGS_MAX;
        let question = DigestsAsk { view: self.view, from: HexBytes(from.clone()), catches_up };
        let member = self.node.member();

        let mut attempts = Attempts::within(self.node.clock(), RETRY_TIME, RETRY_WAIT);
        let page = 'found: loop {
            let directory = self.node.directory();
            let entry = directory.table(self.view).ok_or_else(|| dropped(self.view))?;
            let shard = entry.shards.locate(&encoded(entry, from));
            let mut hosts = Vec::from_iter(shard.voter_nodes());
            hosts.sort_by_key(|&host| (host != self.node.id(), !member.is_alive(host)));

            let mut failure = member.no_leader(shard);
            for host in hosts {
                match member.peers().ask_for(host, &question, PAGE_TIMEOUT).await {
                    Ok(page) => break 'found page,
                    Err(error) => failure = error,
                }
            }
            if !attempts.wait_for_next().await {
                return Err(failure);
            }
        };

        if catches_up {
            self.lags = if page.has_caught_up { 0 } else { self.lags + 1 };
        }
        let rows = page.rows.into_iter().map(|(position, digest)| (position.0, digest)).collect();
        Ok(Window { rows, end: page.next.map(|next| next.0) })
    }

    /// Reads these positions again, after the view has caught up.
    async fn read_again(&mut self, positions: &[Position]) -> Result<Vec<Option<RowDigest>>> {
        let mut found = Vec::with_capacity(positions.len());
        while let Some(from) = positions.get(found.len()) {
            let window = self.page(from, true).await?;
            assert!(window.covers(from), "a page ends after its start");
            let covered = positions[found.len()..].iter().take_while(|position| window.covers(position));
            found.extend(covered.map(|position| window.rows.get(position).copied()));
        }
        Ok(found)
    }
}

impl Window {
    fn covers(&self, position: &Position) -> bool {
        self.end.as_ref().is_none_or(|end| position < end)
    }
}

/// The rows of the former view and of the replacement at one position.
type RowPair = (Option<RowDigest>, Option<RowDigest>);

fn differ((old, new): RowPair) -> bool {
    old.map(|row| row.checksum) != new.map(|row| row.checksum)
}

/// Compares all visible rows of the `former` view with those of the `next` one.
pub(super) async fn count(node: &Node, former: TableId, next: TableId) -> Result<ChangedRows> {
    let [mut former, mut next] = [former, next].map(|view| ViewReader { node, view, lags: 0 });
    let mut changed = ChangedRows::default();

    let mut position = Some(Position::new());
    while let Some(from) = position {
        let (mut old, mut new) = futures::try_join!(former.page(&from, false), next.page(&from, false))?;
        position = [old.end.take(), new.end.take()].into_iter().flatten().min();
        if let Some(end) = &position {
            old.rows.retain(|at, _| at < end);
            new.rows.retain(|at, _| at < end);
        }
        changed.before += old.rows.len() as u64;
        changed.after += new.rows.len() as u64;

        let positions = BTreeSet::from_iter(old.rows.keys().chain(new.rows.keys()));
        let pairs =
            positions.into_iter().map(|at| (at.clone(), (old.rows.get(at).copied(), new.rows.get(at).copied())));
        let mut suspects: Vec<(Position, RowPair)> = pairs.filter(|(_, pair)| differ(*pair)).collect();

        for _ in 0..READINGS_MAX {
            let positions = Vec::from_iter(suspects.iter().map(|(at, _)| at.clone()));
            let (old, new) = futures::try_join!(former.read_again(&positions), next.read_again(&positions))?;
            suspects = settle(suspects, old.into_iter().zip(new), &mut changed);
        }
        changed.busy += suspects.len() as u64;
    }
    Ok(changed)
}

/// Counts the suspects that a further reading has found unchanged. Returns those that have changed and still differ.
fn settle(
    suspects: Vec<(Position, RowPair)>,
    reading: impl Iterator<Item = RowPair>,
    changed: &mut ChangedRows,
) -> Vec<(Position, RowPair)> {
    let mut left = Vec::new();
    for ((position, seen), now) in suspects.into_iter().zip(reading).filter(|(_, now)| differ(*now)) {
        match now {
            _ if now != seen => left.push((position, now)),
            (None, _) => changed.added += 1,
            (_, None) => changed.removed += 1,
            _ => changed.altered += 1,
        }
    }
    left
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_counts_only_if_both_rows_have_stayed_as_they_were() {
        let row = |version, checksum| Some(RowDigest { version: Timestamp(version), checksum });
        let (seen, now): (Vec<RowPair>, Vec<RowPair>) = [
            ((None, row(1, 1)), (None, row(1, 1))),
            ((row(1, 1), None), (row(1, 1), None)),
            ((row(1, 1), row(2, 2)), (row(1, 1), row(2, 2))),
            // The former view was behind.
            ((row(1, 1), row(2, 2)), (row(3, 2), row(2, 2))),
            // The row was written twice, and has its value again.
            ((row(1, 1), row(2, 2)), (row(5, 1), row(2, 2))),
        ]
        .into_iter()
        .unzip();

        let suspects = (0..).zip(seen).map(|(at, pair): (u8, _)| (Position::from(vec![at]), pair)).collect();
        let mut changed = ChangedRows::default();
        let left = settle(suspects, now.into_iter(), &mut changed);
        assert_eq!(changed, ChangedRows { added: 1, removed: 1, altered: 1, ..ChangedRows::default() });
        assert_eq!(left, [(Position::from(vec![4]), (row(5, 1), row(2, 2)))]);
    }
}
