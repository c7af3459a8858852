//! Fences the shards of a table before it gives up its name: by a drop, a truncation, a rename or a replacement.
//!
//! `writer` takes these steps for every write of the catalog that takes a name away:
//!
//! 1. It probes the shards. If one has no majority, the change is refused before any request has paused.
//! 2. It announces the change in the catalog. Nodes that know this revision hold the table's requests back.
//! 3. Each shard raises its fence to that revision, which stops all other nodes. It then ends its transactions, and reports
//!    the request ids that it has seen, and a version that its time has passed.
//! 4. One write changes the name, ends the announcement, and stores these ids under the name. If the table gets the name
//!    of another one, that name's history begins at the oldest of these versions.
//!
//! After a failure or an election, the leader only ends the announcement (`duties`). Step 4 depends on the announcement's
//! version, so the two exclude each other.
//!
//! A read of a view asks the view's sources, not its own leader. So the first shard of a view's first source also gets the
//! fence. If that source has ever had an owner, all its shards do, because a local read asks only one. The source has no
//! announcement, and continues to serve.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use trivet_base::catalog::change::{Fenced, ReleasedName};
use trivet_base::catalog::{Directory, SeenRequests};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::{Error, Reason, Result, ShardDescriptor, ShardId, TableId, Timestamp};
use trivet_node::Node;
use trivet_node::membership::{FenceAsk, FenceStep, FencedRange};

/// Timeout of the probe, and of the fence. It allows for a request to a frozen leader, and for an election.
const SHARDS_TIMEOUT: Duration = Duration::from_secs(8);
/// Maximum number of requests in flight for one change.
const REQUESTS_MAX: usize = 256;
/// Pause before the shards that have failed are asked again, and between checks of a table that another change has
/// reserved.
const RETRY_WAIT: Duration = Duration::from_millis(20);

/// What a change does about shards that it cannot fence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unfenced {
    /// The change fails, and the table keeps its name.
    Refuse,
    /// The change takes effect, because an operator has accepted the loss.
    Accept,
}

/// The tables that changes on this node are fencing.
#[derive(Default)]
pub struct Fencing(Mutex<BTreeSet<TableId>>);

/// Keeps other changes on this node from fencing the reserved tables, until it is dropped.
pub struct Reservation<'a> {
    fencing: &'a Fencing,
    tables: BTreeSet<TableId>,
}

impl Fencing {
    /// Whether a change on this node still needs the announcement of a table.
    pub fn contains(&self, table: TableId) -> bool {
        self.0.lock().contains(&table)
    }

    /// Waits until no other change fences these tables. Two changes would overwrite each other's announcements.
    pub async fn reserve(&self, names: &[ReleasedName]) -> Result<Reservation<'_>> {
        let tables: BTreeSet<TableId> = names.iter().map(|released| released.table).collect();
        let reserved = timeout(SHARDS_TIMEOUT, async {
            while !self.try_insert(&tables) {
                sleep(RETRY_WAIT).await;
            }
        });

        // The other change may be an earlier attempt of the same request.
        let text = "another change of the table has not ended: check whether this one was made, and then try again";
        reserved.await.ok_or_else(|| Error::new(Reason::ResultUndetermined, text))?;
        Ok(Reservation { fencing: self, tables })
    }

    fn try_insert(&self, tables: &BTreeSet<TableId>) -> bool {
        let mut reserved = self.0.lock();
        let is_free = reserved.is_disjoint(tables);
        if is_free {
            reserved.extend(tables);
        }
        is_free
    }
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        self.fencing.0.lock().retain(|table| !self.tables.contains(table));
    }
}

/// Checks that all shards of these tables could be fenced now.
///
/// Errors: `NOT_ENOUGH_NODES`.
pub async fn probe(node: &Node, names: &[ReleasedName]) -> Result<()> {
    FenceProgress::new(node, names, None).complete().await
}

/// Fences all shards of the announced tables, and adds their reports to `fenced`.
///
/// Errors: `NOT_ENOUGH_NODES`.
pub async fn raise(node: &Node, fenced: &mut Fenced, unfenced: Unfenced) -> Result<()> {
    let mut progress = FenceProgress::new(node, &fenced.names, Some(fenced.fence));
    if let Err(error) = progress.complete().await {
        if unfenced == Unfenced::Refuse {
            return Err(error);
        }
        tracing::warn!(names = ?fenced.names, "dropping a table although some of its shards are not fenced");
    }

    // A shard that has not answered may have seen any request up to now.
    let unknown = SeenRequests::all_before(node.clock().wall_ms());
    for (shard, _) in progress.missing(&node.directory()) {
        progress.requests.entry(shard.table).or_default().merge(&unknown);
        progress.passed.insert(shard.table, Timestamp::ZERO);
    }
    fenced.requests = progress.requests;
    fenced.passed = progress.passed;
    Ok(())
}

/// The answers of the shards to one step. They count by range, because shards may split and merge meanwhile.
struct FenceProgress<'a> {
    node: &'a Node,
    names: &'a [ReleasedName],
    /// `None` for the probe.
    fence: Option<Timestamp>,
    /// The end of each range that has answered, by its start.
    ranges: BTreeMap<Vec<u8>, Vec<u8>>,
    requests: BTreeMap<TableId, SeenRequests>,
    /// The oldest [`FencedRange::passed`] of each table.
    passed: BTreeMap<TableId, Timestamp>,
    /// The last error of each shard.
    errors: BTreeMap<ShardId, Error>,
}

impl<'a> FenceProgress<'a> {
    fn new(node: &'a Node, names: &'a [ReleasedName], fence: Option<Timestamp>) -> FenceProgress<'a> {
        FenceProgress {
            node,
            names,
            fence,
            ranges: BTreeMap::new(),
            requests: BTreeMap::new(),
            passed: BTreeMap::new(),
            errors: BTreeMap::new(),
        }
    }

    /// Asks the shards until all have answered, or until the timeout.
    async fn complete(&mut self) -> Result<()> {
        let completed = timeout(SHARDS_TIMEOUT, async {
            self.ask_awaited().await;
            while !self.awaited().is_empty() {
                sleep(RETRY_WAIT).await;
                self.ask_awaited().await;
            }
        });
        if completed.await.is_some() {
            return Ok(());
        }

        let Some((shard, _)) = self.awaited().into_iter().next() else { return Ok(()) };
        let cause = self.errors.get(&shard.id).map_or("it does not answer", |error| &error.message);
        let text = format!(
            "nothing was changed, because {} cannot confirm the change ({cause}). Start the nodes that are down. If they are \
             gone for good, `trivet table drop --accept-loss` drops their tables, but other tables may lose the last \
             transactions with these",
            self.node.member().name_shard(shard.id)
        );
        Err(Error::new(Reason::NotEnoughNodes, text))
    }

    async fn ask_awaited(&mut self) {
        let member = self.node.member();
        let mut waiting = self.awaited().into_iter();
        let mut asking = FuturesUnordered::new();

        loop {
            for (shard, step) in waiting.by_ref().take(REQUESTS_MAX - asking.len()) {
                let question = FenceAsk { shard: shard.id, step };
                asking.push(async move { (member.ask_shard_leader(&shard, &question).await, shard) });
            }

            match asking.next().await {
                Some((Ok(FencedRange { start, end, requests, passed, .. }), shard)) => {
                    self.ranges.insert(start, end);
                    self.requests.entry(shard.table).or_default().merge(&requests);
                    let oldest = self.passed.entry(shard.table).or_insert(passed);
                    *oldest = passed.min(*oldest);
                }
                Some((Err(error), shard)) => drop(self.errors.insert(shard.id, error)),
                None => return,
            }
        }
    }

    /// The missing shards, except those that are gone.
    fn awaited(&self) -> Vec<(Arc<ShardDescriptor>, FenceStep)> {
        if planted::is(Bug::UnfencedName) {
            return Vec::new();
        }

        let directory = self.node.directory();
        let mut missing = self.missing(&directory);
        missing.retain(|(shard, _)| !is_gone(&directory, shard));
        missing
    }

    /// The shards whose ranges have not answered, each with its step.
    fn missing(&self, directory: &Directory) -> Vec<(Arc<ShardDescriptor>, FenceStep)> {
        let step = |of_fence: fn(Timestamp) -> FenceStep| self.fence.map_or(FenceStep::Probe, of_fence);
        let mut needed = BTreeMap::new();
        for entry in self.names.iter().filter_map(|released| directory.table(released.table)) {
            // A transaction that waits for a shard that is gone ends only with the drop.
            let is_whole = !entry.shards.iter().any(|shard| is_gone(directory, shard));
            let own_step = step(if is_whole { FenceStep::Settle } else { FenceStep::Raise });
            needed.extend(entry.shards.iter().map(|shard| (shard.id, (shard.clone(), own_step))));

            // A source that gives up its own name keeps the greater step.
            let source = entry.descriptor.view.as_ref().and_then(|view| directory.table(*view.sources.first()?));
            let Some(source) = source else { continue };
            let fenced = if directory.locality(source.descriptor.id).is_some() { usize::MAX } else { 1 };
            for shard in source.shards.iter().take(fenced) {
                needed.entry(shard.id).or_insert_with(|| (shard.clone(), step(FenceStep::Raise)));
            }
        }

        needed.into_values().filter(|(shard, _)| !self.covers(shard)).collect()
    }

    fn covers(&self, shard: &ShardDescriptor) -> bool {
        let nearest = self.ranges.range(..=shard.start.clone()).next_back();
        nearest.is_some_and(|(_, end)| *end >= shard.end)
    }
}

/// Whether a recovery from a lost quorum has given the shard up.
fn is_gone(directory: &Directory, shard: &ShardDescriptor) -> bool {
    let mut gone = directory.recovery().into_iter().flat_map(|recovery| &recovery.gone);
    gone.any(|&id| id == shard.id || Some(id) == shard.carrier)
}
