//! Automatic balancing on the leader of shard 0: it collects the reports of the nodes, lets `placement` plan what to
//! move next, and writes the planned steps to the catalog.
//!
//! None of its state is stored. So a new leader of shard 0 again waits the whole delay before it treats a silent node
//! as lost, and needs several rounds to measure the load of each shard.
//!
//! [`Bounds`] limits how much moves at once. While balancing is paused, the balancer moves nothing.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use trivet_base::catalog::{self, Directory, change};
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{
    NodeId, ReplicaDescriptor, ReplicaId, ReplicaRole, Result, ShardDescriptor, ShardId, TableId, TableState,
};
use trivet_node::peers::ask::Question;
use trivet_node::replicas::TransferAsk;
use trivet_node::{Node, NodeReport, ShardReport};
use trivet_wire::admin::{BalanceReport, NodeShare};

use crate::balancing::call_mix::CallMeter;
use crate::balancing::carriers::{BalancerActivity, any_is_abandoned, plan_carriers};
use crate::balancing::families;
use crate::balancing::measurements::Measurements;
use crate::balancing::sizes::{SizeHistory, plan_sizes};
use crate::balancing::slices::begin_cuts;
use crate::catalog_writes::writer::{CatalogWriter, STEP_TIMEOUT};
use crate::handle::Control;
use crate::nodes::node_states::put_spare_into_service;
use crate::placement::balance::{
    self, Bounds, Faults, Inventory, NodeEntry, Plan, ReplicaEntry, ShardEntry, Step, Why,
};
use crate::placement::carriers::Planner;
use crate::placement::disks::Disks;
use crate::placement::families::{Family, FamilyPlanner, Situation};
use crate::placement::homes::Arrangement;
use crate::requests::{led_by, report_of};
use crate::sharding::guests::{carrier_of, leave_carriers};
use crate::sharding::moves::check_move_target;
use crate::zones::outranked;

/// Interval between rounds while there is something to do.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Interval between rounds while there is nothing to do.
const IDLE_INTERVAL: Duration = Duration::from_secs(3);
/// How long the leader of shard 0 may take to report the balance.
const REPORT_TIMEOUT: Duration = Duration::from_secs(2);

/// Balances the cluster while this node leads shard 0, and reports the balance.
pub struct Balancer {
    writer: Arc<CatalogWriter>,
    started: Instant,
    state: Mutex<BalancerState>,
    /// Observations of the shards, from which automatic splits and merges are decided. To hold both locks, take that of
    /// `state` first.
    sizes: Mutex<SizeHistory>,
}

/// The balancer's measurements of nodes and shards between rounds.
#[derive(Default)]
struct BalancerState {
    /// The time since which each silent node has been silent.
    silent: HashMap<NodeId, Instant>,
    /// The load of shards and nodes.
    measured: Measurements,
    /// The kinds of calls that the tables get.
    calls: CallMeter,
    /// The homes of the families.
    families: FamilyPlanner,
}

/// A request for the balance of the cluster, sent to the leader of shard 0. If it names a node and a state, the
/// response describes the balance as it would be with the node in that state.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct BalanceAsk(Option<(NodeId, catalog::NodeState)>);

impl Question for BalanceAsk {
    const KIND: &'static str = "balance";
    type Answer = BalanceReport;
}

impl Control {
    /// Reports the balance of the cluster and the next steps, as the leader of shard 0 sees them. `what_if` asks for
    /// the plan that would follow if a node had another state.
    pub fn balance(&self, what_if: Option<(NodeId, catalog::NodeState)>) -> BoxFuture<'_, Result<BalanceReport>> {
        Box::pin(balance(&self.node, what_if))
    }
}

/// Reports the balance of the cluster and the next steps, as the leader of shard 0 sees them.
pub async fn balance(node: &Node, what_if: Option<(NodeId, catalog::NodeState)>) -> Result<BalanceReport> {
    node.member().ask_system_leader_for(&BalanceAsk(what_if), REPORT_TIMEOUT).await
}

/// The limits of one plan.
fn bounds(node: &Node) -> Bounds {
    let default = Bounds::default();
    Bounds { moves_max: node.tuning().moves_max.get().unwrap_or(default.moves_max), ..default }
}

impl Balancer {
    /// A balancer without measurements, for a node that has run since `started`.
    pub fn new(writer: Arc<CatalogWriter>, started: Instant) -> Balancer {
        Balancer { writer, started, state: Mutex::default(), sizes: Mutex::default() }
    }

    /// Balances the cluster until the node begins to stop.
    pub async fn run(self: Arc<Self>) {
        let mut planner = Planner::default();
        // A stopping node does not wait for the round to end. Changes that have begun continue without this node.
        let rounds = async {
            loop {
                self.round_and_pause(&mut planner).await;
            }
        };
        self.writer.node().member().life().run_until_stopping(rounds).await;
    }

    /// Does one round if this node leads shard 0, then waits.
    async fn round_and_pause(&self, planner: &mut Planner) {
        let mut wait = POLL_INTERVAL;
        if self.writer.node().member().leads_system() {
            match self.run_round(planner).await {
                Ok(true) => wait = IDLE_INTERVAL,
                Ok(false) => {}
                Err(error) => tracing::debug!(%error, "the cluster could not be balanced yet"),
            }
        } else {
            // The next leadership of shard 0 must not begin with outdated measurements.
            let mut state = self.state.lock();
            let mut sizes = self.sizes.lock();
            *state = BalancerState::default();
            *sizes = SizeHistory::default();
            *planner = Planner::default();
        }

        sleep(wait).await;
    }

    /// Plans and begins the next steps. Returns true if nothing is left to do.
    async fn run_round(&self, planner: &mut Planner) -> Result<bool> {
        let writer = &*self.writer;
        let node = self.writer.node();
        let directory = node.directory();
        if directory.cluster().is_none() {
            return Ok(true);
        }

        let (inventory, lost, reports) = self.inventory(&directory, None).await;
        let faults = faults(node, &reports, &inventory);
        planner.avoid_leaders(faults.not_leading.clone());

        families::exchange_partners(node, &directory, reports.keys().copied()).await;
        self.state.lock().calls.observe(&directory, &reports);
        let (arrangement, next) = self.arrange(&directory, &inventory, &faults);
        let families_rest = arrangement.is_complete() && !next.is_deciding();
        self.keep_homes(&directory, next);
        planner.arrange(arrangement.clone());
        self.sizes.lock().arrange(arrangement.clone());

        let plan = balance::plan_around(&faults, &arrangement, &inventory, &bounds(node));
        let spreading = self.sizes.lock().spreading();
        if directory.balancing_is_paused() {
            let planned = BalancerActivity { steps: &[], spreading: &spreading };
            return Ok(!plan_carriers(writer, planner, self.started, &directory, &inventory, &reports, planned).await);
        }

        if let Some(successor) = successor(node.id(), &directory, &reports, &faults) {
            match writer.hand_over(successor).await {
                Ok(()) => return Ok(false),
                Err(error) => tracing::debug!(%error, "this node drains, but has to lead the catalog for now"),
            }
        }

        let assign_votes =
            |directory: &Directory| change::assign_votes(directory, &lost, |id| reports.contains_key(&id));
        if assign_votes(&directory)?.is_some() && writer.write_if_due(assign_votes).await? {
            tracing::info!("changing the voters of the catalog");
        }

        // The transfer of a guest's leadership moves that of its carrier. For any other step, the guest has to leave.
        let changed = plan.steps.iter().filter(|step| !matches!(step, Step::Transfer { .. })).map(Step::shard);
        if let Err(error) = leave_carriers(writer, &changed.collect::<Vec<_>>(), STEP_TIMEOUT).await {
            tracing::debug!(%error, "guests cannot leave their carriers now; the next round plans again");
        }
        join_all(plan.steps.iter().map(|step| begin_balance_step(writer, step, &inventory))).await;
        begin_cuts(writer, &arrangement.cuts).await;

        let planned = BalancerActivity { steps: &plan.steps, spreading: &spreading };
        let gathers = plan_carriers(writer, planner, self.started, &directory, &inventory, &reports, planned).await;
        let has_hot_shards = plan_sizes(writer, &self.sizes, &directory, &inventory).await?;
        Ok(plan.settled && !has_hot_shards && !gathers && families_rest)
    }

    /// Plans the homes of the families. Also returns the planner after this observation, which only a round may keep.
    fn arrange(&self, directory: &Directory, inventory: &Inventory, faults: &Faults) -> (Arrangement, FamilyPlanner) {
        let node = self.writer.node();
        let state = self.state.lock();
        let family = |tables: BTreeSet<TableId>| {
            let slots = families::hashed_shards(directory, &tables).into_iter().map(|(shard, slots)| (shard.id, slots));
            Family { slots: slots.collect(), mix: state.calls.mix(directory, &tables), tables }
        };
        let families: Vec<Family> = families::placed_together(node, directory).into_iter().map(family).collect();

        let sizes = &node.tuning().sizes.get();
        let hot_keys = &self.sizes.lock().with_hot_keys();
        let now = node.clock().now().saturating_duration_since(self.started);
        let mut planner = state.families.clone();
        (planner.plan(&families, &Situation { inventory, faults, sizes, hot_keys, now }), planner)
    }

    /// Keeps the planner of families for the next round, and logs its decisions.
    fn keep_homes(&self, directory: &Directory, next: FamilyPlanner) {
        let mut state = self.state.lock();
        if directory.balancing_is_paused() {
            // An operator may move shards during a pause, so the homes are found again afterwards.
            state.families = FamilyPlanner::default();
            return;
        }

        for tables in families::placed_together(self.writer.node(), directory) {
            if let Some(&table) = tables.first()
                && let Some((before, homes)) = state.families.width_of(table).zip(next.width_of(table))
                && before != homes
            {
                let calls = state.calls.mix(directory, &tables);
                tracing::info!(%table, before, homes, ?calls, "changing the number of a family's homes");
            }
        }
        state.families = next;
    }

    /// Computes the report for [`balance()`], on the leader of shard 0.
    pub async fn balance_here(&self, BalanceAsk(what_if): BalanceAsk) -> Result<BalanceReport> {
        let node = self.writer.node();
        let directory = node.directory();
        if let Some((id, state)) = what_if {
            change::set_node_state(&directory, id, state)?;
        }

        let (inventory, _, reports) = self.inventory(&directory, what_if).await;
        families::exchange_partners(node, &directory, reports.keys().copied()).await;
        let faults = faults(node, &reports, &inventory);
        let (arrangement, _) = self.arrange(&directory, &inventory, &faults);
        let plan = balance::plan_around(&faults, &arrangement, &inventory, &bounds(node));

        let now = node.clock().now();
        let delay = node.tuning().replace_lost_after.get();
        let observed = self.state.lock();
        let sizes = self.sizes.lock();
        let silent = |node: NodeId| observed.silent.get(&node).map(|&since| now.saturating_duration_since(since));
        let nodes = shares(&directory, &inventory, &plan).map(|share| NodeShare {
            silent: silent(share.node),
            replaced_in: silent(share.node).map(|silent| delay.saturating_sub(silent)),
            ..share
        });

        let gathering = arrangement.is_undecided.then(|| "bring the tables of a family together".to_owned());
        let cuts = arrangement.cuts.iter().map(|(shard, slot)| {
            format!("split shard {} at slot {}: the slices of its family part there", shard.0, slot.0)
        });
        Ok(BalanceReport {
            paused: directory.balancing_is_paused(),
            // A draining node is empty only when the carriers that its shards have left are gone too.
            settled: plan.settled && arrangement.is_complete() && !any_is_abandoned(&directory),
            moving: inventory.shards.iter().filter(|shard| shard.is_busy()).map(|shard| shard.shard).collect(),
            steps: plan
                .steps
                .iter()
                .map(|step| describe_balance_step(step, &directory, &arrangement, &faults.disks))
                .chain(cuts)
                .chain(gathering)
                .collect(),
            nodes: nodes.collect(),
            stuck: plan.stuck.into_iter().chain(sizes.notes().cloned()).collect(),
        })
    }

    /// The inventory for the planner, the nodes that count as lost, and the reports of the nodes that respond.
    async fn inventory(
        &self,
        directory: &Directory,
        what_if: Option<(NodeId, catalog::NodeState)>,
    ) -> (Inventory, BTreeSet<NodeId>, BTreeMap<NodeId, NodeReport>) {
        let node = self.writer.node();
        let alive: Vec<NodeId> = directory.nodes().map(|row| row.id).filter(|&id| node.member().is_alive(id)).collect();
        let reports: BTreeMap<NodeId, NodeReport> = join_all(alive.iter().map(|&id| report_of(node, id)))
            .await
            .into_iter()
            .flatten()
            .map(|report| (report.node, report))
            .collect();

        // A node is lost once it has been silent for the whole delay, or at once if a recovery has given it up.
        let now = node.clock().now();
        let mut observed = self.state.lock();
        observed.silent.retain(|node, _| directory.node(*node).is_some() && !reports.contains_key(node));
        for row in directory.nodes().filter(|row| !reports.contains_key(&row.id)) {
            observed.silent.entry(row.id).or_insert(now);
        }

        let delay = node.tuning().replace_lost_after.get();
        let is_lost = |row: &&catalog::NodeRow| {
            let silent = observed.silent.get(&row.id).map(|&since| now.saturating_duration_since(since));
            let given_up = directory.recovery().is_some_and(|recovery| recovery.has_lost(row.id, row.incarnation));
            silent.is_some_and(|silent| silent >= delay || given_up)
        };
        let lost: BTreeSet<NodeId> = directory.nodes().filter(is_lost).map(|row| row.id).collect();

        let nodes = directory.nodes().map(|row| {
            let state = what_if.filter(|&(node, _)| node == row.id).map_or(row.standing, |(_, state)| state);
            NodeEntry {
                node: row.id,
                zone: row.zone.clone(),
                capacity: 1,
                standing: match state {
                    _ if lost.contains(&row.id) => balance::NodeState::Lost,
                    catalog::NodeState::Draining => balance::NodeState::Draining,
                    catalog::NodeState::Serving | catalog::NodeState::Spare => balance::NodeState::Serving,
                },
                reachable: reports.contains_key(&row.id),
                leaves: state == catalog::NodeState::Draining,
                spare: state == catalog::NodeState::Spare,
                processors: reports.get(&row.id).and_then(|report| observed.measured.processors(report)),
            }
        });
        let nodes = nodes.collect();

        let serves = |shard: &&Arc<ShardDescriptor>| {
            let table = directory.descriptor(shard.table);
            // A shard that is being merged is left out, because its replicas already move to the nodes of its left
            // neighbour.
            let left = shard.merging_into.and_then(|left| directory.shard(left));
            let free = shard.id != ShardId::SYSTEM && left.is_none_or(|left| left.is_carrier());
            free && table.is_some_and(|table| table.state == TableState::Ready)
        };

        let shards: Vec<ShardEntry> = directory
            .shards()
            .filter(serves)
            .map(|shard| {
                let led = led_by(shard.id, &reports);
                let load = led.map_or(0.0, |(leader, report)| observed.measured.rate(shard, leader, report, now));
                shard_entry(directory, shard, led, load as u64, &lost)
            })
            .collect();

        observed.measured.forget_others(directory, &reports);
        (Inventory { nodes, shards }, lost, reports)
    }
}

/// Describes a shard for the planner. `led` is the node of its leader with the leader's report.
fn shard_entry(
    directory: &Directory,
    shard: &ShardDescriptor,
    led: Option<(NodeId, &ShardReport)>,
    load: u64,
    lost: &BTreeSet<NodeId>,
) -> ShardEntry {
    let table = directory.descriptor(shard.table);
    let waits_for_lost = shard.replicas.iter().any(|replica| lost.contains(&replica.node));
    // The catalog may list a voter that the group has not accepted yet. If the voter's node is lost, the
    // voter does not count towards the quorum.
    let counts = |replica: &ReplicaDescriptor| {
        let votes = led.is_none_or(|(_, report)| report.voters.contains(&replica.id));
        replica.role == ReplicaRole::Voter && (votes || !lost.contains(&replica.node))
    };

    ShardEntry {
        shard: shard.id,
        table: shard.table,
        replicas: (shard.replicas.iter())
            .map(|replica| ReplicaEntry {
                replica: replica.id,
                node: replica.node,
                voter: counts(replica),
                reader: replica.role == ReplicaRole::Learner,
            })
            .collect(),
        desired: table.map_or(0, |table| table.desired_voters() as usize),
        desired_readers: table.map_or(0, |table| table.read_replicas as usize),
        reader_zone: table.and_then(|table| table.read_replica_zone.clone()),
        least: table.map_or(0, |table| table.replication as usize),
        leader: led.map(|(leader, _)| leader),
        carrier: carrier_of(directory, shard.id),
        bytes: led.map_or(0, |(_, report)| report.bytes),
        load,
        // The catalog lists the desired replicas, so a shard is busy until its group has exactly these. But
        // a shard with a replica on a lost node must not count as busy, or that replica would never be
        // replaced.
        busy: led.is_some_and(|(_, report)| !report.is_settled(shard)) && !waits_for_lost,
        moving: None,
    }
}

/// The nodes that must get no replicas or no leaderships: they would refuse them, or pass them on again.
fn faults(node: &Node, reports: &BTreeMap<NodeId, NodeReport>, inventory: &Inventory) -> Faults {
    let must_not_lead = |report: &&NodeReport| {
        report.disk.is_some() || node.clocks().is_wrong_on(report.node) || node.fitness().gives_way(report.node)
    };
    let fit = reports.values().filter(|report| !must_not_lead(report)).map(|report| report.node);
    let outranked = outranked(&node.directory(), node.clock().wall_ms(), fit);
    Faults {
        full: reports.values().filter(|report| report.disk_is_full()).map(|report| report.node).collect(),
        not_leading: reports.values().filter(must_not_lead).map(|report| report.node).chain(outranked).collect(),
        disks: Disks::new(reports.values().filter_map(|report| Some((report.node, report.space?))), inventory),
    }
}

/// The node that should lead the catalog instead of this one, if this one drains.
fn successor(
    own: NodeId,
    directory: &Directory,
    reports: &BTreeMap<NodeId, NodeReport>,
    faults: &Faults,
) -> Option<NodeId> {
    let stays = |node: NodeId| directory.node(node).is_some_and(|row| row.standing != catalog::NodeState::Draining);
    if stays(own) {
        return None;
    }

    let voters = directory.shard(ShardId::SYSTEM)?.replicas.iter().filter(|one| one.role == ReplicaRole::Voter);
    let mut nodes = voters.map(|voter| voter.node);
    nodes.find(|node| stays(*node) && reports.contains_key(node) && !faults.not_leading.contains(node))
}

/// A step in the operator's terms.
fn describe_balance_step(step: &Step, directory: &Directory, arrangement: &Arrangement, disks: &Disks) -> String {
    let row = directory.shard(step.shard());
    let table = row.and_then(|row| directory.descriptor(row.table));
    let node_of = |replica: ReplicaId| Some(row?.replicas.iter().find(|one| one.id == replica)?.node.0);

    let described = table.and_then(|table| {
        let shard = format!("shard {} of {}", step.shard().0, table.name);
        Some(match *step {
            Step::Move { replica, to, why, .. } => {
                let from = node_of(replica)?;
                let why = match why {
                    Why::ReplicasUneven if disks.is_short(NodeId(from)) => "its node is short of disk space".to_owned(),
                    Why::ReplicasUneven if arrangement.bound.contains(&step.shard()) => {
                        "its slice belongs there".to_owned()
                    }
                    why => why.to_string(),
                };
                format!("move {shard} from node {from} to node {}: {why}", to.0)
            }
            Step::Add { to, voter: true, why, .. } => format!("copy {shard} to node {}: {why}", to.0),
            Step::Add { to, why, .. } => format!("add a read replica of {shard} on node {}: {why}", to.0),
            Step::Remove { replica, why, .. } => format!("remove {shard} from node {}: {why}", node_of(replica)?),
            Step::Transfer { to, why, .. } => format!("let node {} lead {shard}: {why}", to.0),
        })
    });
    described.unwrap_or_else(|| step.to_string())
}

/// Begins one step of a plan. If it cannot be done now, the next round plans again.
async fn begin_balance_step(writer: &CatalogWriter, step: &Step, inventory: &Inventory) {
    let node = writer.node();
    tracing::info!(%step, "beginning a balancing step");

    if let Step::Move { shard, to, .. } | Step::Add { shard, to, .. } = *step
        && let Err(error) = check_move_target(node, shard, to).await
    {
        tracing::debug!(%step, %error, "the target node cannot take the replica now; the next round plans again");
        return;
    }

    // The state changes first, so that a spare never holds a replica without serving, even after a crash.
    if let Step::Move { to, .. } = *step
        && let Err(error) = put_spare_into_service(writer, to).await
    {
        tracing::debug!(%step, %error, "a spare cannot be put into service now; the next round plans again");
        return;
    }

    // A shard that has just left its carrier has new replicas on the same nodes.
    let present = |directory: &Directory, shard: ShardId, planned: ReplicaId| {
        let known = inventory.shards.iter().find(|known| known.shard == shard && known.carrier.is_some());
        let former = known.and_then(|known| known.replicas.iter().find(|known| known.replica == planned));
        let own = former.and_then(|known| directory.shard(shard)?.replica_on(known.node));
        own.map_or(planned, |own| own.id)
    };

    let done = match *step {
        Step::Move { shard, replica, to, .. } => {
            let moved = writer.write_if_due(|directory| {
                let replica = present(directory, shard, replica);
                // Another change may have moved the replica in the meantime.
                let there = directory.shard(shard).is_some_and(|known| {
                    known.replicas.iter().any(|known| known.id == replica) && known.replica_on(to).is_none()
                });
                Ok(if there { Some(change::move_replica(directory, shard, replica, to)?.1) } else { None })
            });
            moved.await.map(|_| ())
        }
        Step::Add { shard, to, voter, .. } => {
            let role = if voter { ReplicaRole::Voter } else { ReplicaRole::Learner };
            writer.write_if_due(|directory| change::add_replica(directory, shard, to, role)).await.map(|_| ())
        }
        Step::Remove { shard, replica, .. } => {
            let removed = writer.write_if_due(|directory| {
                let replica = present(directory, shard, replica);
                change::remove_replica(directory, shard, replica)
            });
            removed.await.map(|_| ())
        }
        Step::Transfer { shard, to, .. } => {
            let leader = inventory.shards.iter().find(|known| known.shard == shard).and_then(|known| known.leader);
            let Some(leader) = leader else { return };
            node.member().peers().ask(leader, &TransferAsk { shard, to }).await
        }
    };

    if let Err(error) = done {
        tracing::debug!(%step, %error, "a balancing step could not begin; the next round plans again");
    }
}

/// Compares each node's replicas and load with its fair share.
fn shares<'a>(
    directory: &'a Directory,
    inventory: &'a Inventory,
    plan: &'a Plan,
) -> impl Iterator<Item = NodeShare> + use<'a> {
    inventory.nodes.iter().zip(&plan.nodes).filter_map(|(node, parts)| {
        let row = directory.node(node.node)?;
        assert_eq!(node.node, parts.node, "both lists are in the order of the ids");
        Some(NodeShare {
            node: node.node,
            standing: row.standing.as_str().to_owned(),
            lost: node.standing == balance::NodeState::Lost,
            replicas: parts.replicas.count,
            replicas_fair: parts.replicas.fair,
            leaders: parts.leaders.count,
            leaders_fair: parts.leaders.fair,
            load: parts.load.count,
            load_fair: parts.load.fair,
            silent: None,
            replaced_in: None,
        })
    })
}
