//! Changes of carriers, on the leader of shard 0. `placement::carriers` decides which shards share a log, and this
//! module writes its steps to the catalog. It also has a guest leave its carrier before the guest is changed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::join_all;
use trivet_base::catalog::{Directory, change};
use trivet_base::runtime::timeout_at;
use trivet_base::types::{
    Epoch, Error, Level, NodeId, Reason, ReplicaRole, Result, ShardDescriptor, ShardId, Timestamp, Write,
};
use trivet_node::NodeReport;
use trivet_node::peers::ask::Question;
use trivet_node::replicas::{ExchangeNews, StoredAsk, TransferAsk};

use super::balance::led_by;
use super::{Control, STEP_TIMEOUT, VERB_TIMEOUT};
use crate::placement::balance::{self, Inventory, NodeState, ShardEntry};
use crate::placement::carriers::{Carrier, Group, Members, Shard, Step};

/// How long an operator's request waits until its shards have left their carriers.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of times that one request has its shards leave. They may join again before they are changed.
const LEAVE_TRIES: usize = 3;

type Reports = BTreeMap<NodeId, NodeReport>;

/// A request between nodes to have a guest leave its carrier.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(super) struct LeaveAsk(pub ShardId);

impl Question for LeaveAsk {
    const KIND: &'static str = "leave";
    type Answer = Timestamp;
}

/// The carrier whose guest a shard is, or which it is joining.
pub(super) fn carrier_of(directory: &Directory, shard: ShardId) -> Option<ShardId> {
    let row = directory.shard(shard)?;
    row.carrier.or(row.merging_into.filter(|&into| directory.shard(into).is_some_and(|into| into.is_carrier())))
}

/// Whether a carrier without guests is still on a node that does not serve.
pub(super) fn any_is_abandoned(directory: &Directory) -> bool {
    let leaves = |node: NodeId| directory.node(node).is_some_and(|row| !row.standing.is_serving());
    let mut carriers = directory.carriers().filter(|carrier| carrier.replicas.iter().any(|one| leaves(one.node)));
    carriers.any(|carrier| directory.guests_of(carrier.id).next().is_none())
}

impl Control {
    /// Plans and begins the next changes of carriers. `planned` are the steps of the balancer. While balancing is
    /// paused, this only removes unused carriers. Returns true if the next check should come soon.
    pub(super) async fn mind_carriers(
        &self,
        directory: &Directory,
        picture: &Inventory,
        reports: &Reports,
        planned: &[balance::Step],
    ) -> bool {
        if directory.level().level < Level::CARRIERS {
            return false;
        }
        let (shards, carriers) = self.groups(directory, picture, reports, planned);
        let now = self.node.clock().now().saturating_duration_since(self.started);
        let mut plan = self.balancing.lock().carriers.plan(&shards, &carriers, &self.node.options().sizes, now);
        if directory.balancing_is_paused() {
            plan.steps.retain(|step| matches!(step, Step::Remove(_)));
        }
        join_all(plan.steps.iter().map(|step| async move {
            if let Err(error) = self.change_carrier(step, directory, reports).await {
                tracing::debug!(?step, %error, "a carrier cannot be changed now; the next round plans again");
            }
        }))
        .await;
        plan.waits || !plan.steps.is_empty()
    }

    /// The shards and carriers as the planner needs them.
    fn groups(
        &self,
        directory: &Directory,
        picture: &Inventory,
        reports: &Reports,
        planned: &[balance::Step],
    ) -> (Vec<Shard>, Vec<Carrier>) {
        let sizes = self.node.options().sizes;
        let folded = folded(picture);
        let work = balance::work(&folded);
        let loads: BTreeMap<ShardId, u64> = folded.shards.iter().map(|entry| (entry.shard, entry.load)).collect();
        // A join needs a write on every member. With a full or stalled disk, it would pause the shards and then fail.
        let serves = |node: NodeId| {
            let is_serving = picture.nodes.iter().any(|one| one.node == node && one.standing == NodeState::Serving);
            is_serving && reports.get(&node).is_some_and(|report| report.disk.is_none())
        };
        let group = |row: &ShardDescriptor| {
            let led = led_by(row.id, reports);
            let keeps_up = led.is_some_and(|(_, report)| report.is_settled(row) && report.needing_snapshots.is_empty());
            let is_left_alone = planned.iter().all(|step| step.shard() != row.id);
            let mut members: Members =
                row.replicas.iter().map(|one| (one.node, one.role == ReplicaRole::Voter)).collect();
            members.sort_unstable();
            let is_hot = match sizes.split_for_work {
                true => work.get(&row.id).is_some_and(|work| work.is_too_much),
                false => loads.get(&row.id).is_some_and(|&load| load > sizes.split_load),
            };
            let is_steady = keeps_up && is_left_alone && members.iter().all(|&(node, _)| serves(node));
            Group { id: row.id, members, leader: led.map(|(leader, _)| leader), is_steady, is_hot }
        };
        let shards = picture.shards.iter().filter_map(|entry| {
            let row = directory.shard(entry.shard)?;
            let (carrier, epoch, has_left) = (row.carrier, row.epoch, row.generation > 0);
            Some(Shard { group: group(row), carrier, epoch, has_left, bytes: entry.bytes, load: entry.load })
        });
        let carriers = directory.carriers().map(|row| {
            let mut lagging = led_by(row.id, reports).into_iter().flat_map(|(_, report)| &report.needing_snapshots);
            let needs_snapshot = lagging.any(|node| reports.contains_key(node));
            Carrier { group: group(row), is_changing: row.exchange.is_some(), needs_snapshot }
        });
        (shards.collect(), carriers.collect())
    }

    async fn change_carrier(&self, step: &Step, directory: &Directory, reports: &Reports) -> Result<()> {
        match *step {
            Step::Create(like, leader) => {
                let created =
                    self.change(|directory| change::create_carrier(directory, like, leader).map(Some)).await?;
                tracing::info!(carrier = ?created, %leader, "created a carrier");
                Ok(())
            }
            Step::Join(carrier, ref shards) => self.join_carrier(carrier, shards).await,
            Step::Leave(ref shards) => self.leave_carriers(shards, STEP_TIMEOUT).await,
            Step::Transfer(shard, to) => {
                let Some((leader, _)) = led_by(shard, reports) else { return Ok(()) };
                self.node.member().peers().ask(leader, &TransferAsk { shard, to }).await
            }
            Step::Remove(carrier) => self.remove_carrier(carrier, directory, reports).await,
        }
    }

    /// Writes a change of the catalog that may have nothing to do. Returns whether it wrote something.
    async fn write_if_due(&self, build: impl Fn(&Directory) -> Result<Option<Write>>) -> Result<bool> {
        Ok(self.change(|directory| Ok(build(directory)?.map(|write| ((), write)))).await?.is_some())
    }

    /// Has shards join a carrier, a few at a time, for as long as one step may take. It does not wait for the last of
    /// them, because the balancer's next round would wait too.
    async fn join_carrier(&self, carrier: ShardId, shards: &[ShardId]) -> Result<()> {
        let deadline = self.node.clock().now() + STEP_TIMEOUT;
        let mut changes = self.node.member().directory_changes();
        for shards in shards.chunks(change::JOINING_MAX) {
            let is_free = |_: &Timestamp| self.node.directory().shard(carrier).is_none_or(|row| row.exchange.is_none());
            if timeout_at(deadline, changes.wait_for(is_free)).await.is_none() || self.node.clock().now() >= deadline {
                break;
            }
            let begin = |directory: &Directory| match directory.balancing_is_paused() {
                true => Ok(None),
                false => change::begin_joining(directory, carrier, shards),
            };
            self.write_if_due(begin).await?;
        }
        Ok(())
    }

    /// Has those of these shards that are guests leave their carriers, and waits until the catalog shows that.
    ///
    /// Errors: `NO_QUORUM` if that takes longer than `patience`.
    pub(super) async fn leave_carriers(&self, shards: &[ShardId], patience: Duration) -> Result<()> {
        let deadline = self.node.clock().now() + patience;
        let mut changes = self.node.member().directory_changes();
        loop {
            changes.borrow_and_update();
            let directory = self.node.directory();
            let serving = shards.iter().filter(|&&shard| directory.serving(shard).is_some());
            let carriers: BTreeSet<ShardId> = serving.filter_map(|&shard| carrier_of(&directory, shard)).collect();
            let Some(&first) = carriers.first() else { return Ok(()) };
            for carrier in carriers {
                match self.write_if_due(|directory| change::begin_leaving(directory, carrier, shards)).await {
                    // Another change of this carrier has to end first.
                    Err(error) if error.reason == Reason::Conflict => {}
                    begun => drop(begun?),
                }
            }
            if self.node.clock().now() >= deadline || timeout_at(deadline, changes.changed()).await.is_none() {
                let why = format!("a shard has not left its carrier {first} yet: check that the carrier has a leader");
                return Err(Error::new(Reason::NoQuorum, why));
            }
        }
    }

    /// Answers a [`LeaveAsk`]. Returns a revision of the catalog in which the shard has a group of its own.
    pub(super) async fn leave_here(&self, LeaveAsk(shard): LeaveAsk) -> Result<Timestamp> {
        self.leave_carriers(&[shard], LEAVE_TIMEOUT).await?;
        Ok(self.node.directory().revision())
    }

    /// Has a guest leave its carrier, on any node. Returns when this node's catalog cache shows that.
    pub(super) async fn leave(&self, shard: ShardId) -> Result<()> {
        let revision = self.node.member().ask_system_leader_for(&LeaveAsk(shard), VERB_TIMEOUT).await?;
        self.hear_of(revision).await
    }

    /// Runs a change that guests cannot make. If it is refused because of their carriers, the shards leave them, and
    /// the change runs again.
    pub(super) async fn apart<T, F>(&self, shards: &[ShardId], attempt: impl Fn() -> F) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        for _ in 0..LEAVE_TRIES {
            match attempt().await {
                Err(error) if self.is_due_to_carrier(shards, &error) => {
                    self.leave_carriers(shards, LEAVE_TIMEOUT).await?
                }
                done => return done,
            }
        }
        attempt().await
    }

    /// Whether a change of these shards was refused only because one of them has to leave its carrier first.
    pub(super) fn is_due_to_carrier(&self, shards: &[ShardId], error: &Error) -> bool {
        let directory = self.node.directory();
        error.reason == Reason::Conflict && shards.iter().any(|&shard| carrier_of(&directory, shard).is_some())
    }

    /// Records in the catalog that the guests of a carrier have changed, or that the change was aborted.
    pub(super) async fn note_exchange(&self, ExchangeNews { carrier, epoch, done }: ExchangeNews) -> Result<()> {
        if self.write_if_due(|directory| change::finish_exchange(directory, carrier, epoch, done)).await? {
            let guests = self.node.directory().guests_of(carrier).count();
            tracing::info!(%carrier, done, guests, "a change of guests has ended");
        }
        Ok(())
    }

    /// Removes a carrier without guests. Until a majority of its voters has durably applied the departures of the former
    /// guests, only the carrier's log protects their data.
    async fn remove_carrier(&self, carrier: ShardId, directory: &Directory, reports: &Reports) -> Result<()> {
        let Some(row) = directory.shard(carrier) else { return Ok(()) };
        let is_gone = directory.recovery().is_some_and(|recovery| recovery.gone.contains(&carrier));
        if row.epoch > Epoch(1) && !is_gone {
            let Some((_, led)) = led_by(carrier, reports).filter(|(_, led)| led.epoch == row.epoch && !led.joint)
            else {
                return Ok(());
            };
            let voters =
                row.replicas.iter().filter(|one| led.voters.contains(&one.id) && reports.contains_key(&one.node));
            let asked = voters.map(|one| async move {
                let question = StoredAsk { carrier, replica: one.id, index: led.last_log };
                self.node.member().peers().ask(one.node, &question).await.is_ok()
            });
            if 2 * join_all(asked).await.into_iter().filter(|&stored| stored).count() <= led.voters.len() {
                return Ok(());
            }
        }
        if self.write_if_due(|directory| change::remove_carrier(directory, carrier, row.epoch)).await? {
            tracing::info!(%carrier, "removed a carrier without guests");
        }
        Ok(())
    }
}

/// Returns the inventory with one entry for each log. A carrier replaces its guests, and gets the sum of their loads.
fn folded(picture: &Inventory) -> Inventory {
    let mut logs: BTreeMap<ShardId, ShardEntry> = BTreeMap::new();
    for entry in &picture.shards {
        let shard = entry.carrier.unwrap_or(entry.shard);
        let log = logs.entry(shard).or_insert_with(|| ShardEntry { shard, load: 0, ..entry.clone() });
        log.load = log.load.saturating_add(entry.load);
    }
    Inventory { nodes: picture.nodes.clone(), shards: logs.into_values().collect() }
}
