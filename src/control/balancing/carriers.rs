//! Changes of carriers, on the leader of shard 0. `placement::carriers` decides which shards share a log, and this
//! module writes its steps to the catalog.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use trivet_base::catalog::{Directory, change};
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{Epoch, NodeId, ReplicaRole, Result, ShardDescriptor, ShardId, Timestamp};
use trivet_node::replicas::{ExchangeEvent, StoredAsk, TransferAsk};
use trivet_node::{Node, NodeReport};

use crate::catalog_writes::writer::{CatalogWriter, STEP_TIMEOUT};
use crate::placement::balance::{self, Inventory, NodeState};
use crate::placement::carriers::{Carrier, Group, Members, Planner, Shard, Step, folded};
use crate::requests::led_by;
use crate::sharding::guests::leave_carriers;

type Reports = BTreeMap<NodeId, NodeReport>;

/// Whether a carrier without guests is still on a node that does not serve.
pub fn any_is_abandoned(directory: &Directory) -> bool {
    let leaves = |node: NodeId| directory.node(node).is_some_and(|row| !row.standing.is_serving());
    let mut carriers = directory.carriers().filter(|carrier| carrier.replicas.iter().any(|one| leaves(one.node)));
    carriers.any(|carrier| directory.guests_of(carrier.id).next().is_none())
}

/// What the balancer is doing with shards.
#[derive(Clone, Copy)]
pub struct BalancerActivity<'a> {
    /// The steps of this round.
    pub steps: &'a [balance::Step],
    /// The parts of busy shards that are being spread over the nodes. They count as hot.
    pub spreading: &'a BTreeSet<ShardId>,
}

/// Plans and begins the next changes of carriers. While balancing is paused, this only removes unused carriers. Returns
/// true if the next check should come soon.
pub async fn plan_carriers(
    writer: &CatalogWriter,
    planner: &mut Planner,
    started: Instant,
    directory: &Directory,
    inventory: &Inventory,
    reports: &Reports,
    planned: BalancerActivity<'_>,
) -> bool {
    let node = writer.node();
    let (shards, carriers) = groups(node, directory, inventory, reports, planned);
    let now = node.clock().now().saturating_duration_since(started);
    let mut plan = planner.plan(&shards, &carriers, &node.tuning().sizes.get(), now);
    if directory.balancing_is_paused() {
        plan.steps.retain(|step| matches!(step, Step::Remove(_)));
    }

    join_all(plan.steps.iter().map(|step| async move {
        if let Err(error) = change_carrier(writer, step, directory, reports).await {
            tracing::debug!(?step, %error, "a carrier cannot be changed now; the next round plans again");
        }
    }))
    .await;
    plan.waits || !plan.steps.is_empty()
}

/// The shards and carriers as the planner needs them.
fn groups(
    node: &Node,
    directory: &Directory,
    inventory: &Inventory,
    reports: &Reports,
    planned: BalancerActivity<'_>,
) -> (Vec<Shard>, Vec<Carrier>) {
    let sizes = node.tuning().sizes.get();
    let folded = folded(inventory);
    let work = balance::work(&folded);
    let loads: BTreeMap<ShardId, u64> = folded.shards.iter().map(|entry| (entry.shard, entry.load)).collect();

    // A join needs a write on every member. With a full or stalled disk, it would pause the shards and then fail.
    let serves = |node: NodeId| {
        let is_serving = inventory.nodes.iter().any(|one| one.node == node && one.standing == NodeState::Serving);
        is_serving && reports.get(&node).is_some_and(|report| report.disk.is_none())
    };

    let group = |row: &ShardDescriptor| {
        let led = led_by(row.id, reports);
        let keeps_up = led.is_some_and(|(_, report)| report.is_settled(row) && report.needing_snapshots.is_empty());
        let is_left_alone = planned.steps.iter().all(|step| step.shard() != row.id);
        let mut members: Members = row.replicas.iter().map(|one| (one.node, one.role == ReplicaRole::Voter)).collect();
        members.sort_unstable();

        let is_hot = match sizes.split_for_work {
            true => planned.spreading.contains(&row.id) || work.get(&row.id).is_some_and(|work| work.is_too_much),
            false => loads.get(&row.id).is_some_and(|&load| load > sizes.split_load),
        };
        let is_steady = keeps_up && is_left_alone && members.iter().all(|&(node, _)| serves(node));
        Group { id: row.id, members, leader: led.map(|(leader, _)| leader), is_steady, is_hot }
    };

    let shards = inventory.shards.iter().filter_map(|entry| {
        let row = directory.shard(entry.shard)?;
        let carrier = row.carrier;
        let epoch = row.epoch;
        let has_left = row.generation > 0;
        Some(Shard { group: group(row), carrier, epoch, has_left, bytes: entry.bytes, load: entry.load })
    });

    let carriers = directory.carriers().map(|row| {
        let mut lagging = led_by(row.id, reports).into_iter().flat_map(|(_, report)| &report.needing_snapshots);
        let needs_snapshot = lagging.any(|node| reports.contains_key(node));
        Carrier { group: group(row), is_changing: row.exchange.is_some(), needs_snapshot }
    });
    (shards.collect(), carriers.collect())
}

async fn change_carrier(writer: &CatalogWriter, step: &Step, directory: &Directory, reports: &Reports) -> Result<()> {
    match *step {
        Step::Create(like, leader) => {
            let created = writer.change(|directory| change::create_carrier(directory, like, leader).map(Some)).await?;
            tracing::info!(carrier = ?created, %leader, "created a carrier");
            Ok(())
        }
        Step::Join(carrier, ref shards) => join_carrier(writer, carrier, shards).await,
        Step::Leave(ref shards) => leave_carriers(writer, shards, STEP_TIMEOUT).await,
        Step::Transfer(shard, to) => {
            let Some((leader, _)) = led_by(shard, reports) else { return Ok(()) };
            writer.node().member().peers().ask(leader, &TransferAsk { shard, to }).await
        }
        Step::Remove(carrier) => remove_carrier(writer, carrier, directory, reports).await,
    }
}

/// Lets shards join a carrier in chunks, for at most [`STEP_TIMEOUT`]. Does not wait until the last chunk has joined,
/// because that would delay the balancer's next round.
async fn join_carrier(writer: &CatalogWriter, carrier: ShardId, shards: &[ShardId]) -> Result<()> {
    let node = writer.node();
    let deadline = node.clock().now() + STEP_TIMEOUT;
    let mut changes = node.member().directory_changes();

    for shards in shards.chunks(change::JOINING_MAX) {
        let is_free = |_: &Timestamp| node.directory().shard(carrier).is_none_or(|row| row.exchange.is_none());
        if timeout_at(deadline, changes.wait_for(is_free)).await.is_none() || node.clock().now() >= deadline {
            break;
        }

        let begin = |directory: &Directory| match directory.balancing_is_paused() {
            true => Ok(None),
            false => change::begin_joining(directory, carrier, shards),
        };
        writer.write_if_due(begin).await?;
    }
    Ok(())
}

/// Records in the catalog that the guests of a carrier have changed, or that the change was aborted.
pub async fn note_exchange(
    writer: &CatalogWriter,
    ExchangeEvent { carrier, epoch, done }: ExchangeEvent,
) -> Result<()> {
    if writer.write_if_due(|directory| change::finish_exchange(directory, carrier, epoch, done)).await? {
        let guests = writer.node().directory().guests_of(carrier).count();
        tracing::info!(%carrier, done, guests, "a change of guests has ended");
    }
    Ok(())
}

/// Removes a carrier without guests. Until a majority of its voters has durably applied the departures of the former
/// guests, only the carrier's log protects their data.
async fn remove_carrier(
    writer: &CatalogWriter,
    carrier: ShardId,
    directory: &Directory,
    reports: &Reports,
) -> Result<()> {
    let Some(row) = directory.shard(carrier) else { return Ok(()) };
    let is_gone = directory.recovery().is_some_and(|recovery| recovery.gone.contains(&carrier));
    if row.epoch > Epoch(1) && !is_gone {
        let Some((_, led)) = led_by(carrier, reports).filter(|(_, led)| led.epoch == row.epoch && !led.joint) else {
            return Ok(());
        };

        let voters = row.replicas.iter().filter(|one| led.voters.contains(&one.id) && reports.contains_key(&one.node));
        let asked = voters.map(|one| async move {
            let question = StoredAsk { carrier, replica: one.id, index: led.last_log };
            writer.node().member().peers().ask(one.node, &question).await.is_ok()
        });
        if 2 * join_all(asked).await.into_iter().filter(|&stored| stored).count() <= led.voters.len() {
            return Ok(());
        }
    }

    if writer.write_if_due(|directory| change::remove_carrier(directory, carrier, row.epoch)).await? {
        tracing::info!(%carrier, "removed a carrier without guests");
    }
    Ok(())
}
