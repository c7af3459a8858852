//! The nodes of a simulated cluster. Each is a real Trivet node that runs in a [`Scope`], the simulation of its
//! process. The node's storage engine outlives the scope, as a disk outlives a process.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Clock, sleep, timeout};
use trivet_base::types::{Limits, NodeId, ShardId};
use trivet_control::Control;
use trivet_control::placement::sizing::Sizes;
use trivet_node::membership::Bootstrap;
use trivet_node::views::ScrubOptions;
use trivet_node::{Node, NodeOptions};
use trivet_server::service::{EntryPoint, services};
use trivet_storage::{LogWriter, Memory};

use super::entropy::Random;
use super::invariants;
use super::network::{Host, Network};
use super::plan::{Loss, Plan};
use super::run::Report;

/// How long a node must be silent before its replicas are rebuilt elsewhere: longer than any single fault of a run.
const REPLACE_LOST_AFTER: Duration = Duration::from_secs(20);
/// An orderly stop that takes longer fails the run. A node may wait 10 s for lagging replicas, and 5 s for other nodes to
/// take its leaderships.
const STOP_TIMEOUT: Duration = Duration::from_secs(18);

/// One node of the cluster.
pub struct Member {
    /// Id of the node.
    pub id: Host,
    /// Address at which other nodes and clients reach the node.
    pub address: String,
    /// Zone of the node; empty if the run has no zones.
    pub zone: &'static str,
    /// Number of starts so far.
    pub starts: u64,
    /// Whether the node's process runs.
    pub up: bool,
    /// Whether the node's process is paused.
    pub paused: bool,
    /// Error of the node's wall clock, in milliseconds.
    pub skew_ms: i64,
    scope: Scope,
    engine: Arc<Memory>,
    inside: Arc<Mutex<Option<Inside>>>,
}

/// The components that run in a node's process.
struct Inside {
    node: Arc<Node>,
    control: Arc<Control>,
    writer: LogWriter,
}

impl Member {
    /// The running Trivet node, once it has started.
    pub fn node(&self) -> Option<Arc<Node>> {
        self.inside.lock().as_ref().filter(|_| self.up).map(|inside| inside.node.clone())
    }

    /// The node's control module, once it has started.
    pub fn control(&self) -> Option<Arc<Control>> {
        self.inside.lock().as_ref().filter(|_| self.up).map(|inside| inside.control.clone())
    }

    /// Highest written index of a shard's log, without entries that a queued truncation will remove.
    pub fn written(&self, shard: ShardId) -> u64 {
        self.inside.lock().as_ref().map_or(0, |inside| inside.writer.written(shard).index())
    }

    /// The node's storage engine.
    pub fn engine(&self) -> &Arc<Memory> {
        &self.engine
    }

    /// The scope in which the node's tasks run.
    pub fn scope(&self) -> Scope {
        self.scope
    }
}

/// A node that has started, and has not crashed or stopped since.
#[derive(Clone)]
pub struct RunningNode {
    pub scope: Scope,
    pub node: Arc<Node>,
    pub engine: Arc<Memory>,
}

/// The running nodes, for tasks that work while the nemesis has the cluster.
pub type RunningNodes = Arc<Mutex<BTreeMap<Host, RunningNode>>>;

/// All nodes and their network.
pub struct Cluster {
    /// The nodes, in the order of their ids.
    pub members: Vec<Member>,
    /// The network that connects them.
    pub network: Network,
    /// The nodes that run.
    pub running: RunningNodes,
    plan: Plan,
    report: Report,
    random: Random,
}

fn address_of(id: Host) -> String {
    format!("node{id}:1")
}

impl Cluster {
    /// Starts all nodes with empty storage.
    pub fn start(plan: &Plan, network: Network, report: Report, mut random: Random) -> Cluster {
        let members = (plan.first_node..plan.first_node + plan.nodes).enumerate().map(|(at, id)| {
            let range = 2 * plan.skew_ms + 1;
            let skew_ms =
                i64::try_from(random.below(range)).expect("small") - i64::try_from(plan.skew_ms).expect("small");
            Member {
                id,
                address: address_of(id),
                zone: plan.zones.get(at).copied().unwrap_or_default(),
                starts: 0,
                up: false,
                paused: false,
                skew_ms,
                scope: Scope::current(),
                engine: Memory::new().expect("a temporary directory can be created"),
                inside: Arc::default(),
            }
        });
        let members = members.collect();
        let mut cluster = Cluster { members, network, running: Arc::default(), plan: plan.clone(), report, random };
        (0..cluster.members.len()).for_each(|at| cluster.boot(at));
        cluster
    }

    /// Addresses of all nodes.
    pub fn addresses(&self) -> Vec<String> {
        self.members.iter().map(|member| member.address.clone()).collect()
    }

    /// Starts the process of a node that is down.
    pub fn boot(&mut self, at: usize) {
        let peers: BTreeMap<NodeId, String> =
            self.members.iter().map(|it| (NodeId(it.id), it.address.clone())).collect();
        let member = &mut self.members[at];
        assert!(!member.up, "the node runs already");
        let scope = Scope::start();
        scope.set_skew_ms(member.skew_ms);
        scope.set_pace(self.plan.pace);
        self.network.place(scope, member.id);
        let options = NodeOptions {
            id: NodeId(member.id),
            address: member.address.clone(),
            http_address: String::new(),
            zone: member.zone.to_owned(),
            bootstrap: Bootstrap::Found { peers },
            timers: self.plan.timers,
            log: self.plan.log,
            limits: Limits::default(),
            replace_lost_after: REPLACE_LOST_AFTER,
            sizes: Sizes { gather_after: self.plan.gather_after, ..Sizes::default() },
            scrub: ScrubOptions { percent: 0, ..ScrubOptions::default() },
            security: None,
            processors: None,
            version: "simulated".to_owned(),
            clock: Clock::system(),
        };
        (member.scope, member.up, member.paused, member.inside) = (scope, true, false, Arc::default());
        member.starts += 1;
        let (engine, slot, network) = (member.engine.clone(), member.inside.clone(), self.network.clone());
        let (id, address, report) = (member.id, member.address.clone(), self.report.clone());
        let running = self.running.clone();
        report.event(format_args!("node {id} starts, with a clock error of {} ms", member.skew_ms));
        scope.spawn(async move {
            // Create the clock inside the scope, because each scope has its own wall clock.
            let clock = Clock::steady();
            let options = NodeOptions { clock: clock.clone(), ..options };
            let writer = LogWriter::start(engine.clone()).expect("a task can be started");
            let node = match Node::start(options, engine.clone(), writer.clone()).await {
                Ok(node) => node,
                Err(error) => return report.violation(format!("node {id} cannot start: {error}")),
            };
            let control = Control::start(node.clone());
            let routes = services(EntryPoint::Node(node.clone(), control.clone()), Limits::default(), clock);
            network.serve(&address, id, scope, routes);
            let mut fatal = node.fatal();
            running.lock().insert(id, RunningNode { scope, node: node.clone(), engine });
            *slot.lock() = Some(Inside { node, control, writer });
            let failed = fatal.wait_for(Option::is_some).await.map(|error| error.clone());
            if let Ok(Some(error)) = failed {
                report.violation(format!("node {id} has failed: {error}"));
            }
        });
    }

    /// Ends a process as kill -9 or a power cut does.
    pub fn crash(&mut self, at: usize) {
        let member = &mut self.members[at];
        assert!(member.up, "the node is down already");
        let unsynced = member.engine.unsynced() as u64;
        let spared = match self.plan.loss {
            Loss::All => 0,
            Loss::LastBatch => unsynced.saturating_sub(1),
            Loss::Random => match self.random.below(3) {
                0 => 0,
                1 => unsynced,
                _ => self.random.within(0, unsynced),
            },
        };
        let silently = self.random.per_mille(400);
        self.report.event(format_args!("node {} crashes, {spared} of {unsynced} unsynced batches survive", member.id));
        self.report.count("crashes");
        if spared < unsynced {
            self.report.count("crashes that lost unsynced writes");
        }
        let whole = invariants::every_key_is_owned(&member.engine);
        let survivor = member.engine.survivor(usize::try_from(spared).expect("small")).expect("a temporary directory");
        member.scope.end();
        member.engine = survivor;
        (member.up, member.paused) = (false, false);
        *member.inside.lock() = None;
        self.running.lock().remove(&member.id);
        self.network.dies(member.id, &member.address, silently);
        if whole == Ok(true) && invariants::every_key_is_owned(&member.engine) != Ok(true) {
            self.report.violation(format!("after a crash, no replica on node {} owns some of the keys", member.id));
        }
        if let Err(violation) = invariants::log_holds_state(&member.engine) {
            self.report.violation(format!("node {} after a crash: {violation}", member.id));
        }
    }

    /// Replaces a node's disk with an empty one. Its process must have ended.
    pub fn wipe(&mut self, at: usize) {
        let member = &mut self.members[at];
        assert!(!member.up, "a node must be down before its disk is wiped");
        self.report.event(format_args!("node {} loses its disk", member.id));
        self.report.count("wipes");
        member.engine = Memory::new().expect("a temporary directory can be created");
    }

    /// Stops a process in an orderly way.
    pub async fn stop(&mut self, at: usize) {
        let member = &mut self.members[at];
        let Some(node) = member.node() else { return };
        self.report.event(format_args!("node {} is stopped in an orderly way", member.id));
        let stopping = member.scope.spawn(async move {
            node.handover().hand_over().await;
            node.stop().await;
        });
        let ended = timeout(STOP_TIMEOUT, stopping).await;
        if ended.is_none() {
            self.report.violation(format!("node {} does not stop in time", member.id));
        }
        // Gives the log writer time to finish its queue.
        sleep(4 * (self.plan.pace.write + self.plan.pace.sync) + Duration::from_millis(1)).await;
        member.scope.end();
        let unsynced = member.engine.unsynced();
        member.engine = member.engine.survivor(unsynced).expect("a temporary directory can be created");
        member.up = false;
        *member.inside.lock() = None;
        self.running.lock().remove(&member.id);
        self.network.dies(member.id, &member.address, false);
        self.report.count("orderly restarts");
    }

    /// Pauses a node's process.
    pub fn pause(&mut self, at: usize) {
        let member = &mut self.members[at];
        self.report.event(format_args!("node {} is paused", member.id));
        self.report.count("pauses");
        member.scope.pause();
        member.paused = true;
    }

    /// Resumes a paused process.
    pub fn resume(&mut self, at: usize) {
        let member = &mut self.members[at];
        if member.paused {
            self.report.event(format_args!("node {} is resumed", member.id));
            member.scope.resume();
            member.paused = false;
        }
    }

    /// Sets the error of a node's wall clock.
    pub fn set_clock(&mut self, at: usize, skew_ms: i64) {
        let member = &mut self.members[at];
        self.report.event(format_args!(
            "the clock error of node {} changes from {} ms to {skew_ms} ms",
            member.id, member.skew_ms
        ));
        self.report.count("clock jumps");
        member.skew_ms = skew_ms;
        member.scope.set_skew_ms(skew_ms);
    }
}
