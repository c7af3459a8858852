//! Compares a view with its sources, and repairs the rows that differ. The leaders of the view's shards do the work.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, join_all, try_join_all};
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::sleep;
use trivet_base::types::{Error, NodeId, Reason, Result, ShardDescriptor, ShardId, TableId};
use trivet_node::Node;
use trivet_node::views::{Difference, ShardChecks, VerifyAsk, ViewCheck, verify_on};
use trivet_wire::admin::{RowDifference, ViewVerification};

use crate::catalog_writes::revisions::wait_for_newest;
use crate::handle::Control;
use crate::requests::{led_by, report_within};
use crate::schema::view_details::{bad_document_details, view_named};

/// Maximum number of leaders that compare a view at the same time while an operator waits.
const LEADERS_AT_ONCE: usize = 4;
/// Maximum number of comparisons after a repair: one for each step of the longest plan, and one that finds nothing.
const REPAIR_PASSES_MAX: usize = 12;
/// Maximum number of comparisons for one request while the view's shards are split, and the pause after each.
const SPLIT_PASSES_MAX: usize = 4;
const SPLIT_PAUSE: Duration = Duration::from_millis(500);

/// How a view is compared with its sources.
#[derive(Clone, Copy)]
pub(super) struct VerifyOptions {
    /// Repair the rows that differ.
    repair: bool,
    /// Give way to client requests.
    gently: bool,
}

/// The options of comparisons that no operator has requested.
pub(super) const BACKGROUND_REPAIR: VerifyOptions = VerifyOptions { repair: true, gently: true };

impl Control {
    /// Compares a view, or one shard of it, with its sources, and repairs the rows that differ if requested.
    ///
    /// Errors: `VIEW_BEHIND` while the view is being built, `UNKNOWN_SHARD`.
    pub fn verify_view<'a>(
        &'a self,
        name: &'a str,
        shard: Option<ShardId>,
        repair: bool,
    ) -> BoxFuture<'a, Result<ViewVerification>> {
        Box::pin(verify_view(&self.node, name, shard, repair))
    }
}

/// Compares a view, or one shard of it, with its sources, and repairs the rows that differ if requested.
pub async fn verify_view(node: &Node, name: &str, shard: Option<ShardId>, repair: bool) -> Result<ViewVerification> {
    let mut first_repair = None;
    for _ in 0..SPLIT_PASSES_MAX {
        let (entry, _) = view_named(node, name).await?;
        entry.descriptor.check_not_retired()?;
        let found = verify_known_shards(node, &entry, shard, repair).await?;
        if shard.is_some() || !may_have_new_shards(node, &entry).await? {
            return Ok(first_repair.unwrap_or(found));
        }

        first_repair = first_repair.or(Some(found).filter(|found| found.repaired > 0));
        sleep(SPLIT_PAUSE).await;
    }

    Err(Error::new(
        Reason::ViewBehind,
        format!("shards of {name} were split or merged during each comparison; try again"),
    ))
}

/// Whether a split may have moved rows to a shard that this entry lacks.
pub(super) async fn may_have_new_shards(node: &Node, known: &TableEntry) -> Result<bool> {
    wait_for_newest(node).await?;
    let directory = node.directory();
    Ok(directory.table(known.descriptor.id).is_some_and(|current| ranges_have_changed(known, current)))
}

/// Whether a shard has been split or merged between two entries, or is being split.
fn ranges_have_changed(known: &TableEntry, current: &TableEntry) -> bool {
    current.shards.iter().any(|shard| {
        let before = known.shards.locate(&shard.start);
        // After a split and a merge, only the epoch shows that the shard lacked rows for a while.
        shard.split.is_some() || before.id != shard.id || before.epoch != shard.epoch
    })
}

async fn verify_known_shards(
    node: &Node,
    entry: &TableEntry,
    shard: Option<ShardId>,
    repair: bool,
) -> Result<ViewVerification> {
    let name = &entry.descriptor.name;
    let shards: Vec<_> = entry.shards.iter().filter(|known| shard.is_none_or(|shard| known.id == shard)).collect();
    if shards.is_empty() {
        let text = format!("{name} has no such shard; `trivet view describe {name}` shows them");
        return Err(Error::new(Reason::UnknownShard, text));
    }

    let options = VerifyOptions { repair, gently: false };
    let checks = verify_shards(node, entry.descriptor.id, &shards, options).await?;
    if checks.all.repaired > 0 && entry.descriptor.has_cuts() {
        repair_later_steps(node, entry, options).await?;
    }

    let shards = checks.shards.into_iter().map(|(shard, check)| (shard, verification(node, check))).collect();
    Ok(ViewVerification { shards, ..verification(node, checks.all) })
}

/// Repairs a view with cuts until it agrees with its tables. A repaired step can leave wrong rows in later ones, which
/// subtract a damaged value that they never added.
async fn repair_later_steps(node: &Node, entry: &TableEntry, options: VerifyOptions) -> Result<()> {
    let name = &entry.descriptor.name;
    if entry.descriptor.view.as_ref().is_some_and(|view| view.paused) {
        let text = format!("{name} is paused, so readers do not see the repairs: resume it, and repeat the command");
        return Err(Error::new(Reason::ViewBehind, text));
    }

    let shards: Vec<_> = entry.shards.iter().collect();
    for _ in 0..REPAIR_PASSES_MAX {
        if verify_shards(node, entry.descriptor.id, &shards, options).await?.all.differing() == 0 {
            return Ok(());
        }
    }

    Err(Error::new(
        Reason::ViewBehind,
        format!("rows of {name} keep changing while they are repaired: run `trivet view rebuild {name}`"),
    ))
}

/// The result of a comparison as clients get it.
fn verification(node: &Node, all: ViewCheck) -> ViewVerification {
    let samples = all.samples.into_iter().map(|(key, difference)| {
        let difference = match difference {
            Difference::Missing => RowDifference::Missing,
            Difference::Invented => RowDifference::Invented,
            Difference::Other => RowDifference::Other,
        };
        (Bytes::from(key), difference)
    });

    let details = |document| bad_document_details(node, document);
    ViewVerification {
        unfit: all.unfit,
        unfit_samples: all.unfit_samples.into_iter().filter_map(details).collect(),
        partial_samples: all.partial_samples.into_iter().filter_map(details).collect(),
        rows: all.rows,
        missing: all.missing,
        invented: all.invented,
        other: all.other,
        repaired: all.repaired,
        samples: samples.collect(),
        shards: Vec::new(),
    }
}

/// Asks the leaders of these shards to compare them with the sources. Each leader gets one request for all its
/// shards, so it reads the sources only once.
pub(super) async fn verify_shards(
    node: &Node,
    view: TableId,
    shards: &[&Arc<ShardDescriptor>],
    options: VerifyOptions,
) -> Result<ShardChecks> {
    let by_leader = Vec::from_iter(by_leader(node, shards).await);
    let mut all = ShardChecks::default();
    for leaders in by_leader.chunks(if options.gently { 1 } else { LEADERS_AT_ONCE }) {
        let asked = leaders.iter().map(|(leader, shards)| verify_led(node, view, *leader, shards, options));
        try_join_all(asked).await?.into_iter().for_each(|checks| all.add(checks));
    }
    Ok(all)
}

/// Groups shards by their leaders. The reports of other nodes name the leaders that no local replica knows.
async fn by_leader(
    node: &Node,
    shards: &[&Arc<ShardDescriptor>],
) -> BTreeMap<Option<NodeId>, Vec<Arc<ShardDescriptor>>> {
    let known = |shard: &ShardDescriptor| Some(node.member().current_replica(shard)?.leader()?.1);
    let mut hosts = BTreeSet::new();
    for shard in shards {
        if shards.len() > 1 && known(shard).is_none() {
            hosts.extend(shard.voter_nodes());
        }
    }
    let reports = join_all(hosts.into_iter().map(|id| report_within(node, id))).await;
    let reports = reports.into_iter().flatten().map(|report| (report.node, report)).collect();

    let mut by_leader: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for &shard in shards {
        let leader = known(shard).or_else(|| Some(led_by(shard.id, &reports)?.0));
        by_leader.entry(leader).or_default().push(shard.clone());
    }
    by_leader
}

/// Compares shards that probably have the same leader.
async fn verify_led(
    node: &Node,
    view: TableId,
    leader: Option<NodeId>,
    shards: &[Arc<ShardDescriptor>],
    options: VerifyOptions,
) -> Result<ShardChecks> {
    if let Some(leader) = leader.filter(|_| shards.len() > 1) {
        let ids = shards.iter().map(|shard| shard.id).collect();
        let question = VerifyAsk { view, shards: ids, repair: options.repair, gently: options.gently };
        match verify_on(node.member(), leader, &question).await {
            // The leaders of some shards have changed. The calls below search for the new ones.
            Err(error) if is_elsewhere(&error) => {}
            compared => return compared,
        }
    }

    let mut all = ShardChecks::default();
    for shard in shards {
        all.add(verify_shard(node, view, shard, options).await?);
    }
    Ok(all)
}

/// Asks the leader of one shard to compare it with the sources.
async fn verify_shard(
    node: &Node,
    view: TableId,
    shard: &ShardDescriptor,
    options: VerifyOptions,
) -> Result<ShardChecks> {
    let question = VerifyAsk { view, shards: vec![shard.id], repair: options.repair, gently: options.gently };
    let mut left: Vec<NodeId> = shard.replicas.iter().map(|replica| replica.node).collect();
    let known = node.member().current_replica(shard).and_then(|replica| replica.leader());
    let mut next = known.map(|(_, node)| node).or_else(|| left.pop());
    let mut last = node.member().no_leader(shard);

    while let Some(id) = next {
        left.retain(|&other| other != id);
        match verify_on(node.member(), id, &question).await {
            Ok(check) => return Ok(check),
            Err(error) if is_elsewhere(&error) => {
                next = error.leader.filter(|leader| left.contains(leader)).or_else(|| left.pop());
                last = error;
            }
            Err(error) => return Err(error),
        }
    }
    Err(last)
}

/// Whether another node may be able to handle the request.
fn is_elsewhere(error: &Error) -> bool {
    matches!(error.reason, Reason::NotLeader | Reason::ShardNotHere | Reason::NotReady)
}

#[cfg(test)]
mod tests {
    use trivet_base::keyspace::{Layout, ShardMap};
    use trivet_base::types::{Epoch, Partitioning, TableDescriptor, TableState};

    use super::*;

    /// A table whose only shard has this epoch.
    fn table_at(epoch: Epoch) -> TableEntry {
        let descriptor = TableDescriptor {
            id: TableId(1),
            name: "totals".to_owned(),
            partitioning: Partitioning::Hash,
            replication: 1,
            desired_replication: None,
            read_replicas: 0,
            read_replica_zone: None,
            history_ms: 0,
            default_ttl_ms: None,
            state: TableState::Ready,
            view: None,
            set: None,
        };
        let layout = Layout { table: descriptor.id, partitioning: Partitioning::Hash };

        let (start, end) = layout.table_range();
        let shard = ShardDescriptor::new(ShardId(7), descriptor.id, (start.to_vec(), end.to_vec()), Vec::new());
        let shards = ShardMap::new([ShardDescriptor { epoch, ..shard }], &layout).expect("the shard covers the table");
        TableEntry { descriptor, layout, shards }
    }

    #[test]
    fn a_split_followed_by_a_merge_counts_as_a_change_of_ranges() {
        let known = table_at(Epoch(1));
        assert!(!ranges_have_changed(&known, &table_at(Epoch(1))));

        // The merge has restored the shard's range under the same id, so only the epoch differs.
        assert!(ranges_have_changed(&known, &table_at(Epoch(4))));
    }
}
