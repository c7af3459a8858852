//! The plan of a run: everything that the seed decides before the run begins. It is printed when a run fails.

use std::time::Duration;

use trivet_base::runtime::simulation::DiskPace;
use trivet_raft::{LogBounds, Timers};

use super::cuts::CutPlan;
use super::entropy::Random;
use super::flood::FloodPlan;
use super::links::LinkPlan;
use super::names::NameCalls;
use super::network::{Host, LinkOptions};
use super::owners::OwnerPlan;
use super::rules::RulePlan;
use super::shop::ShopPlan;
use super::transactions::TransactionPlan;
use super::views::ViewPlan;

/// A fault, or a change of the cluster, that the nemesis causes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// A node's process ends. Some or all of its unsynced writes may be lost.
    Crash,
    /// All nodes crash at once.
    CrashAll,
    /// A node's process pauses for a while.
    Pause,
    /// A node is cut off from all others, or the nodes are divided into two sides.
    Partition,
    /// Links of a node carry nothing in one direction.
    OneWay,
    /// Connections between two hosts break.
    Reset,
    /// The disk of a node is slow.
    SlowDisk,
    /// All links are slow and lose packets.
    Storm,
    /// A node's wall clock jumps.
    Clock,
    /// The wall clock of one node, or those of all, are wrong by hours for a while.
    Hours,
    /// A node transfers the leadership of its shards.
    Transfer,
    /// A node trims its logs.
    Snapshot,
    /// A node loses its disk.
    Wipe,
    /// A node is stopped in an orderly way and started again.
    Restart,
    /// A shard is split.
    Split,
    /// Two shards are merged.
    Merge,
    /// A replica of a shard moves to another node.
    Move,
    /// A node drains for a while.
    Drain,
    /// A node wrongly believes that another one is gone.
    Verdict,
    /// A guest leaves its carrier, or a node crashes while shards join or leave one.
    Regroup,
    /// A table is created, and the first candidate of its shard loses its disk after the other replicas have voted.
    WipeFirstCandidate,
    /// The running attempts of the transactions that a node coordinates become void.
    Void,
    /// A node stamps versions some seconds ahead of the others.
    Hurry,
    /// A minority of the nodes, with the leader of a table, is cut off right after a commit. The others empty the table.
    TruncateBehindPartition,
    /// A zone or a node is evacuated or serves again, or the preferred zone changes.
    Steer,
    /// Once the cluster is healthy, all nodes of a zone fail. The others must serve.
    LoseZone,
    /// The driver of a view crashes, pauses, is cut off or gives up its leaderships in the middle of a round.
    Driver,
}

/// The unsynced batches that a crash loses.
#[derive(Clone, Copy, Debug)]
pub enum Loss {
    /// None, all, or those from a random one on.
    Random,
    /// All of them.
    All,
    /// Only the newest.
    LastBatch,
}

/// The faults of all runs. Runs with carriers also have [`Fault::Regroup`], and runs with transactions
/// [`Fault::Void`]. Only scenarios have the others.
pub const FAULTS: [Fault; 19] = [
    Fault::Crash,
    Fault::CrashAll,
    Fault::Pause,
    Fault::Partition,
    Fault::OneWay,
    Fault::Reset,
    Fault::SlowDisk,
    Fault::Storm,
    Fault::Clock,
    Fault::Hours,
    Fault::Transfer,
    Fault::Snapshot,
    Fault::Wipe,
    Fault::Restart,
    Fault::Split,
    Fault::Merge,
    Fault::Move,
    Fault::Drain,
    Fault::Verdict,
];

/// The parameters of one run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Number of nodes.
    pub nodes: u64,
    /// Id of the first node. The clusters of a run share one network, so their ids differ.
    pub first_node: Host,
    /// The zone of each node; empty if the run has no zones.
    pub zones: Vec<&'static str>,
    /// Number of clients.
    pub clients: u64,
    /// Number of shards of the main table.
    pub shards: u32,
    /// Number of learners of each shard of the main table, in addition to the three voters.
    pub read_replicas: u32,
    /// Number of tags, each with several keys.
    pub tags: u64,
    /// Raft's timers.
    pub timers: Timers,
    /// How much log each replica keeps.
    pub log: LogBounds,
    /// Latencies of the disks without faults.
    pub pace: DiskPace,
    /// The unsynced batches that a crash loses.
    pub loss: Loss,
    /// Properties of the links without faults.
    pub weather: LinkOptions,
    /// How many in a thousand polls of tasks are postponed.
    pub put_off_per_mille: u64,
    /// Maximum error of a wall clock at the beginning, in milliseconds.
    pub skew_ms: u64,
    /// Maximum error of a wall clock after a jump, in milliseconds.
    pub jump_ms: u64,
    /// How long the nemesis causes faults.
    pub storm: Duration,
    /// Minimum and maximum pause between two faults.
    pub between: (Duration, Duration),
    /// Minimum and maximum duration of a fault.
    pub lasting: (Duration, Duration),
    /// The kinds of faults in this run.
    pub faults: Vec<Fault>,
    /// Maximum pause between two calls of one client.
    pub think: Duration,
    /// The plan for views; `None` if the run has none.
    pub views: Option<ViewPlan>,
    /// The plan for a flood of calls; `None` if the run has none.
    pub flood: Option<FloodPlan>,
    /// The plan for rules; `None` if the run has none.
    pub rules: Option<RulePlan>,
    /// Whether the clients keep recent answers in a near cache.
    pub near: bool,
    /// Whether a crowd reads a hot key, and the leaders check their read indexes.
    pub crowd: bool,
    /// Whether clients use a job queue.
    pub queue: bool,
    /// Whether clients send most writes to one node, with deadlines that end during an election.
    pub hasty: bool,
    /// How long a shard waits before it joins a carrier; `None` if the run has no carriers.
    pub gather_after: Option<Duration>,
    /// The plan for transactions; `None` if the run has none.
    pub transactions: Option<TransactionPlan>,
    /// The plan for a link; `None` if the run has none.
    pub link: Option<LinkPlan>,
    /// The calls beside changes of names; `None` if no name changes hands.
    pub names: Option<NameCalls>,
    /// Whether clients move money and read its totals.
    pub money: bool,
    /// The plan for a shop, which replaces all other workloads; `None` if the run has none.
    pub shop: Option<ShopPlan>,
    /// The plan for views with cuts, which replaces all other workloads; `None` if the run has none.
    pub cuts: Option<CutPlan>,
    /// The plan for a table with an owner, which replaces all other workloads; `None` if the run has none.
    pub owners: Option<OwnerPlan>,
}

impl Plan {
    /// Draws the plan of a seed. Views, floods, rules, the features of clients and transactions have their own random
    /// numbers, so they do not change the rest of the plan.
    pub fn draw(random: &mut Random, streams: [Random; 5]) -> Plan {
        let [mut of_views, mut of_floods, mut of_rules, mut of_clients, mut of_transactions] = streams;
        let ms = Duration::from_millis;
        let heartbeat = *random.pick(&[50, 100, 200]);
        let timers = Timers {
            heartbeat: ms(heartbeat),
            election_min: ms(3 * heartbeat + random.within(0, 50)),
            election_max: ms(5 * heartbeat + random.within(60, 200)),
        };
        let bytes_max = *random.pick(&[2 << 10, 8 << 10, 64 << 10]);
        let keep_bytes = *random.pick(&[0, 512, 4 << 10]);
        let sync = *random.pick(&[0, 1, 5, 20]);
        let latency = *random.pick(&[1, 5, 15]);
        let mut faults: Vec<Fault> = FAULTS.into_iter().filter(|_| random.per_mille(500)).collect();
        if faults.is_empty() {
            faults.push(Fault::Crash);
        }
        // While one clock is hours off, the others must agree. Otherwise the nodes cannot tell which clock is wrong.
        let jump_ms = if faults.contains(&Fault::Hours) { 2_000 } else { 240_000 };
        let nodes = match random.below(10) {
            0 | 1 => 5,
            2 | 3 => 4,
            _ => 3,
        };
        let mut plan = Plan {
            nodes,
            first_node: 1,
            zones: Vec::new(),
            read_replicas: u32::from(nodes > 4),
            clients: random.within(3, 6),
            shards: u32::try_from(random.within(1, 2)).expect("small"),
            tags: random.within(2, 4),
            timers,
            log: LogBounds { bytes_max, keep_bytes, held_bytes_max: bytes_max / 4, held_keep_bytes: keep_bytes / 4 },
            pace: DiskPace { write: ms(sync / 4), sync: ms(sync), work: ms(random.below(3)) },
            loss: Loss::Random,
            weather: LinkOptions {
                latency: (Duration::from_micros(200), ms(latency)),
                lost_per_mille: random.below(3),
                reset_per_100k: *random.pick(&[0, 20, 200]),
                noticed: (ms(200), ms(random.within(500, 4_000))),
            },
            put_off_per_mille: *random.pick(&[0, 5, 50]),
            skew_ms: *random.pick(&[0, 100, 2_000]),
            jump_ms,
            storm: ms(random.within(5_000, 14_000)),
            between: (ms(100), ms(random.within(300, 2_500))),
            lasting: (ms(50), ms(random.within(400, 4_000))),
            faults,
            think: ms(*random.pick(&[20, 60, 150])),
            views: ViewPlan::draw(&mut of_views),
            flood: FloodPlan::draw(&mut of_floods),
            rules: RulePlan::draw(&mut of_rules),
            near: of_clients.per_mille(300),
            crowd: of_clients.per_mille(80),
            queue: of_clients.per_mille(100),
            hasty: of_clients.per_mille(100),
            gather_after: of_clients.per_mille(500).then(|| ms(*of_clients.pick(&[1, 20, 200]))),
            transactions: TransactionPlan::draw(&mut of_transactions),
            link: None,
            names: None,
            money: false,
            shop: None,
            cuts: None,
            owners: None,
        };
        if let Some(transactions) = &plan.transactions {
            plan.faults.push(Fault::Void);
            if !transactions.far_jumps {
                plan.jump_ms = 2_000;
            }
        }
        if plan.gather_after.is_some() {
            // A carrier needs two shards on the same nodes.
            plan.shards += if nodes > 3 { 3 } else { 1 };
            plan.faults.extend([Fault::Regroup, Fault::Regroup, Fault::Regroup, Fault::Split]);
        }
        plan
    }
}
