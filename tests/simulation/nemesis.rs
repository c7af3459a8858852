//! Causes random faults, and repairs them.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::{Directory, NodeState, TableEntry};
use trivet_base::runtime::simulation::DiskPace;
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{NodeId, ShardId, Slot};
use trivet_node::Node;
use trivet_raft::GroupRole;
use trivet_wire::admin::{NewTable, SplitPoint};

use super::cluster::{Cluster, Member};
use super::entropy::Random;
use super::first_candidate;
use super::invariants::{self, Watch};
use super::network::{LinkOptions, links_between};
use super::plan::{Fault, Plan};
use super::run::{Report, replica_states};
use super::workload::TABLE;
use super::{cuts, links, money, names, shop, transactions, views, zones};

/// Interval between two checks of the invariants.
const LOOK_EVERY: Duration = Duration::from_millis(25);
/// How often a run repeats the requests that end its drains.
pub const DRAINS_ENDED_EVERY: Duration = Duration::from_secs(10);
/// Maximum shift of a wall clock, in hours.
const HOURS_MAX: u64 = 30;
const HOUR_MS: i64 = 3_600_000;

/// The main table is not split further at this number of shards, because a run has few keys.
const SHARDS_MAX: usize = 8;
/// The other tables are not split further at this number of shards.
const SHARDS_OF_OTHERS_MAX: usize = 4;
/// Maximum number of attempts to split a shard. Other faults make many first attempts fail.
const SPLIT_ATTEMPTS: usize = 3;
/// Pause between two attempts to split a shard.
const SPLIT_PAUSE: Duration = Duration::from_millis(300);

/// Interval at which the nemesis checks whether a node has applied a requested split or merge, to crash a node right
/// then.
const CHECK_INTERVAL: Duration = Duration::from_millis(1);
/// Number of checks, one every [`CHECK_INTERVAL`], after a split was requested.
const SPLIT_CHECKS: usize = 200;
/// Number of checks, one every [`CHECK_INTERVAL`], after a merge was requested. A merge only begins once both groups
/// have their members on the same nodes.
const MERGE_CHECKS: usize = 1_500;
/// Number of checks, one every [`CHECK_INTERVAL`], for the first candidate of a table that was requested.
const CANDIDATE_CHECKS: usize = 300;
/// Number of checks, one every [`CHECK_INTERVAL`], after attempts were made void. One must come before their commits.
const VOID_CHECKS: usize = 60;
/// Maximum time from the sealing of a replica until a crash, in milliseconds.
const SEALED_MS_MAX: u64 = 30;
/// Interval and number of the checks whether a shard joins or leaves a carrier. Together they cover one round of the
/// balancer.
const REGROUP_INTERVAL: Duration = Duration::from_millis(5);
const REGROUP_CHECKS: usize = 240;
/// Number of checks, one every [`CHECK_INTERVAL`], for a driver that is in the middle of a round.
const ROUND_CHECKS: usize = 300;

/// The repair of a fault.
enum Remedy {
    Boot(usize),
    Resume(usize),
    Heal(Vec<(u64, u64)>),
    Disk(usize),
    /// The members whose clocks are wrong, each with the clock error to restore.
    Clocks(Vec<(usize, i64)>),
    LinkOptions,
    Serve(u64),
}

/// Causes the faults of one run.
pub struct Nemesis {
    plan: Plan,
    random: Random,
    report: Report,
    pending: Vec<(Instant, Remedy)>,
    wiped: bool,
    is_healed: bool,
    /// The smallest and the largest error of a wall clock so far, in milliseconds, without the shifts of
    /// [`Fault::Hours`].
    pub skews_ms: (i64, i64),
}

impl Nemesis {
    /// The nemesis of a plan.
    pub fn new(plan: &Plan, random: Random, report: Report, cluster: &Cluster) -> Nemesis {
        let skews = || cluster.members.iter().map(|member| member.skew_ms);
        let skews_ms = (skews().min().unwrap_or(0), skews().max().unwrap_or(0));
        Nemesis { plan: plan.clone(), random, report, pending: Vec::new(), wiped: false, is_healed: false, skews_ms }
    }

    /// Lets this much time pass. Meanwhile it checks the invariants and makes the repairs that are due.
    pub async fn pass(&mut self, cluster: &mut Cluster, watch: &mut Watch, time: Duration) {
        let until = now() + time;
        while now() < until && self.report.goes_on() {
            sleep(LOOK_EVERY.min(until - now())).await;
            watch.look(cluster);
            if self.is_healed {
                self.correct_contested_clocks(cluster);
            }

            let due = now();
            while let Some(at) = self.pending.iter().position(|(when, _)| *when <= due) {
                let (_, remedy) = self.pending.remove(at);
                self.remedy(cluster, remedy);
            }
        }
    }

    /// Lets time pass until `work` is done. Returns `None` after a violation, or if `work` takes longer than `limit`.
    pub async fn pass_during<T>(
        &mut self,
        cluster: &mut Cluster,
        watch: &mut Watch,
        limit: Duration,
        work: impl Future<Output = T>,
    ) -> Option<T> {
        tokio::select! {
            done = work => Some(done),
            () = self.pass(cluster, watch, limit) => None,
        }
    }

    /// Causes faults for as long as the plan says.
    pub async fn storm(&mut self, cluster: &mut Cluster, watch: &mut Watch) {
        let until = now() + self.plan.storm;
        while now() < until && self.report.goes_on() {
            let pause = self.random.span(self.plan.between.0, self.plan.between.1);
            self.pass(cluster, watch, pause).await;
            let fault = *self.random.pick(&self.plan.faults);
            self.strike(cluster, watch, fault).await;
        }
    }

    /// Repairs all faults.
    pub fn heal(&mut self, cluster: &mut Cluster) {
        self.report.event(format_args!("all faults are repaired"));
        self.is_healed = true;
        for (_, remedy) in std::mem::take(&mut self.pending) {
            self.remedy(cluster, remedy);
        }
        cluster.network.heal_all();
        cluster.network.set_weather(LinkOptions { lost_per_mille: 0, reset_per_100k: 0, ..self.plan.weather });
        for at in 0..cluster.members.len() {
            cluster.resume(at);
            if !cluster.members[at].up {
                cluster.boot(at);
            }
            cluster.members[at].scope().set_pace(self.plan.pace);
        }
    }

    /// Nodes that start with different clocks write nothing until an operator corrects these clocks.
    fn correct_contested_clocks(&mut self, cluster: &mut Cluster) {
        let is_contested =
            |member: &Member| member.node().is_some_and(|node| node.clock().check_uncontested().is_err());
        if !cluster.members.iter().any(is_contested) {
            return;
        }

        self.skews_ms = (self.skews_ms.0.min(0), self.skews_ms.1.max(0));
        for at in 0..cluster.members.len() {
            if cluster.members[at].skew_ms != 0 {
                cluster.set_clock(at, 0);
            }
        }
    }

    fn remedy(&mut self, cluster: &mut Cluster, remedy: Remedy) {
        match remedy {
            Remedy::Boot(at) if !cluster.members[at].up => {
                // A node that starts while all wall clocks are hours off cannot learn the true time from the others, so
                // the clocks are repaired first.
                let all = |remedy: &Remedy| matches!(remedy, Remedy::Clocks(clocks) if clocks.len() > 1);
                if let Some(wrong) = self.pending.iter().position(|(_, remedy)| all(remedy)) {
                    let (_, clocks) = self.pending.remove(wrong);
                    self.remedy(cluster, clocks);
                }
                cluster.boot(at);
            }
            Remedy::Boot(_) => {}
            Remedy::Resume(at) => cluster.resume(at),
            Remedy::Heal(links) => links.into_iter().for_each(|(from, to)| cluster.network.heal(from, to)),
            Remedy::Disk(at) => cluster.members[at].scope().set_pace(self.plan.pace),
            Remedy::Clocks(clocks) => clocks.into_iter().for_each(|(at, skew_ms)| cluster.set_clock(at, skew_ms)),
            Remedy::Serve(id) => self.want(cluster, id, NodeState::Serving),
            Remedy::LinkOptions => cluster.network.set_weather(self.plan.weather),
        }
    }

    fn later(&mut self, remedy: Remedy) {
        let lasting = self.random.span(self.plan.lasting.0, self.plan.lasting.1);
        self.pending.push((now() + lasting, remedy));
    }

    /// Chooses a running node, often one that leads a shard.
    fn target(&mut self, cluster: &Cluster) -> Option<usize> {
        let running: Vec<usize> = (0..cluster.members.len()).filter(|&at| cluster.members[at].up).collect();
        let leading =
            |node: &Node| node.replicas().all().iter().any(|shard| shard.id() != ShardId::SYSTEM && shard.is_leader());
        let leaders: Vec<usize> = running
            .iter()
            .copied()
            .filter(|&at| cluster.members[at].node().is_some_and(|node| leading(&node)))
            .collect();
        let from = if !leaders.is_empty() && self.random.per_mille(500) { leaders } else { running };
        (!from.is_empty()).then(|| *self.random.pick(&from))
    }

    async fn strike(&mut self, cluster: &mut Cluster, watch: &mut Watch, fault: Fault) {
        let Some(at) = self.target(cluster) else { return };
        self.strike_node(cluster, watch, fault, at).await;
    }

    async fn strike_node(&mut self, cluster: &mut Cluster, watch: &mut Watch, fault: Fault, at: usize) {
        let hosts: Vec<u64> =
            cluster.members.iter().map(|member| member.id).chain(101..=100 + self.plan.clients).collect();
        let id = cluster.members[at].id;
        match fault {
            Fault::Crash => {
                cluster.crash(at);
                self.later(Remedy::Boot(at));
            }
            Fault::CrashAll => {
                self.report.count("crashes of all nodes");
                for at in 0..cluster.members.len() {
                    if cluster.members[at].up {
                        cluster.crash(at);
                    }
                    self.later(Remedy::Boot(at));
                }
            }
            Fault::Wipe => self.wipe(cluster, at),
            Fault::WipeFirstCandidate => self.wipe_first_candidate(cluster, watch, at).await,
            Fault::TruncateBehindPartition => {
                let links = names::truncate_behind_partition(cluster, &self.report).await;
                self.later(Remedy::Heal(links));
            }
            Fault::Steer => zones::steer(cluster, at, &mut self.random, &self.report),
            Fault::LoseZone => self.lose_zone(cluster, watch, at).await,
            Fault::Driver => self.strike_driver(cluster, watch).await,
            Fault::Restart => {
                if !cluster.members[at].paused {
                    cluster.stop(at).await;
                    self.later(Remedy::Boot(at));
                }
            }
            Fault::Pause => {
                cluster.pause(at);
                self.later(Remedy::Resume(at));
            }
            Fault::Partition => {
                let alone = self.random.per_mille(600);
                let side: Vec<u64> = match alone {
                    true => vec![id],
                    false => hosts.iter().copied().filter(|_| self.random.per_mille(500)).collect(),
                };
                // In half of the partitions, the other side contains nodes and clients; otherwise it contains only
                // nodes.
                let everyone = self.random.per_mille(500);
                let hosts = hosts.iter().take(if everyone { hosts.len() } else { cluster.members.len() });
                let others: Vec<u64> = hosts.copied().filter(|host| !side.contains(host)).collect();
                let links = links_between(&side, &others);
                self.report.event(format_args!("a partition separates {side:?} and {others:?}"));
                self.report.count("partitions");
                links.iter().for_each(|&(from, to)| cluster.network.cut(from, to));
                self.later(Remedy::Heal(links));
            }
            Fault::OneWay => {
                let outwards = self.random.per_mille(500);
                let links = hosts
                    .iter()
                    .filter(|&&host| host != id)
                    .map(|&host| if outwards { (id, host) } else { (host, id) });
                let only_one = self.random.per_mille(400);
                let mut links: Vec<(u64, u64)> = links.collect();
                if only_one {
                    let only = *self.random.pick(&links);
                    links = vec![only];
                }
                self.report.event(format_args!("a one-way cut stops the links {links:?}"));
                self.report.count("one-way cuts");
                links.iter().for_each(|&(from, to)| cluster.network.cut(from, to));
                self.later(Remedy::Heal(links));
            }
            Fault::Reset => {
                let other = *self.random.pick(&hosts);
                self.report.event(format_args!("the connections between {id} and {other} break"));
                self.report.count("resets");
                cluster.network.reset(id, other);
            }
            Fault::SlowDisk => {
                let sync = self.random.span(Duration::from_millis(20), Duration::from_millis(700));
                self.report.event(format_args!("a sync on node {id} takes up to {sync:?}"));
                self.report.count("slow disks");
                cluster.members[at].scope().set_pace(DiskPace { write: sync / 8, sync, work: sync / 4 });
                self.later(Remedy::Disk(at));
            }
            Fault::Storm => {
                let slow = self.random.span(Duration::from_millis(20), Duration::from_millis(150));
                self.report.event(format_args!("messages take up to {slow:?}"));
                self.report.count("slow and lossy networks");
                cluster.network.set_weather(LinkOptions {
                    latency: (self.plan.weather.latency.0, slow),
                    lost_per_mille: self.random.below(200),
                    reset_per_100k: 500,
                    ..self.plan.weather
                });
                self.later(Remedy::LinkOptions);
            }
            Fault::Clock => {
                let jump = i64::try_from(self.random.within(1, 2 * self.plan.jump_ms)).expect("small");
                let skew_ms = jump - i64::try_from(self.plan.jump_ms).expect("small");
                if !self.clocks_are_hours_off() {
                    cluster.set_clock(at, skew_ms);
                    self.skews_ms = (self.skews_ms.0.min(skew_ms), self.skews_ms.1.max(skew_ms));
                }
            }
            Fault::Hours => self.hours(cluster, at),
            Fault::Transfer => self.transfer(cluster, at),
            Fault::Split => self.split(cluster, watch, at).await,
            Fault::Verdict => self.verdict(cluster, at),
            Fault::Merge => self.merge(cluster, watch, at).await,
            Fault::Regroup => self.regroup(cluster, watch, at).await,
            Fault::Void => {
                self.report.event(format_args!("node {id} makes its running attempts void"));
                self.report.count("coordinators that made running attempts void");
                transactions::faults::void_attempts(&cluster.members[at]);
                for _ in 0..VOID_CHECKS {
                    self.pass(cluster, watch, CHECK_INTERVAL).await;
                }
            }
            Fault::Hurry => self.skews_ms.1 = self.skews_ms.1.max(transactions::faults::hurry(cluster).unwrap_or(0)),
            Fault::Move => self.relocate(cluster, at),
            Fault::Drain => {
                self.report.count("drains");
                self.want(cluster, id, NodeState::Draining);
                self.later(Remedy::Serve(id));
            }
            Fault::Snapshot => {
                let Some(node) = cluster.members[at].node() else { return };
                self.report.event(format_args!("node {id} trims its logs"));
                cluster.members[at].scope().spawn(async move {
                    for shard in node.replicas().groups() {
                        shard.group().snapshot_and_purge().await;
                    }
                });
            }
        }
    }

    async fn strike_driver(&mut self, cluster: &mut Cluster, watch: &mut Watch) {
        for _ in 0..ROUND_CHECKS {
            self.pass(cluster, watch, CHECK_INTERVAL).await;
            let drives =
                |member: &Member| !member.paused && member.node().is_some_and(|node| cuts::stores::drives_round(&node));
            // Not only at the beginning of a round.
            if let Some(at) = cluster.members.iter().position(drives).filter(|_| self.random.per_mille(100)) {
                let fault = *self.random.pick(&[Fault::Crash, Fault::Pause, Fault::Partition, Fault::Transfer]);
                self.report.count("drivers struck during a round");
                return Box::pin(self.strike_node(cluster, watch, fault, at)).await;
            }
        }
    }

    /// At most one disk is lost per run. If a shard lost the disks of a majority, acknowledged data would be lost.
    fn wipe(&mut self, cluster: &mut Cluster, at: usize) {
        if !self.wiped {
            self.wiped = true;
            cluster.crash(at);
            cluster.wipe(at);
            self.later(Remedy::Boot(at));
        }
    }

    /// Asks a node to create a table, and wipes the first candidate of its shard once the other replicas have voted.
    async fn wipe_first_candidate(&mut self, cluster: &mut Cluster, watch: &mut Watch, at: usize) {
        let Some(control) = cluster.members[at].control().filter(|_| !self.wiped) else { return };
        let table = NewTable::hash(format!("new{}", self.report.micros()), 1);
        cluster.members[at].scope().spawn(async move {
            let _ = control.create_table(table).await;
        });
        for _ in 0..CANDIDATE_CHECKS {
            self.pass(cluster, watch, CHECK_INTERVAL).await;
            if let Some(candidate) = first_candidate::find(cluster) {
                self.report.count("first candidates wiped");
                return self.wipe(cluster, candidate);
            }
        }
    }

    /// Repairs all faults. As soon as the cluster calls itself healthy, the zone of a node fails.
    async fn lose_zone(&mut self, cluster: &mut Cluster, watch: &mut Watch, at: usize) {
        self.heal(cluster);
        let zone = cluster.members[at].zone;
        let mut probe = zones::ZoneProbe::outside(cluster, zone);
        if self.pass_during(cluster, watch, zones::HEALTHY_WITHIN, probe.until_healthy()).await.is_none() {
            return self.report.violation(format!("a repaired cluster does not become healthy: {}", probe.obstacle));
        }

        zones::fail(cluster, zone, &mut self.random, &self.report);
        if self.pass_during(cluster, watch, zones::SERVED_WITHIN, probe.until_served()).await.is_none() {
            let (obstacle, replicas) = (probe.obstacle, replica_states(cluster, |_| true));
            return self
                .report
                .violation(format!("a healthy cluster fails with its zone {zone}: {obstacle}{replicas}"));
        }
        self.report.count("losses of zones survived");

        self.heal(cluster);
        cluster.network.set_weather(self.plan.weather);
    }

    fn clocks_are_hours_off(&self) -> bool {
        self.pending.iter().any(|(_, remedy)| matches!(remedy, Remedy::Clocks(_)))
    }

    /// Shifts the wall clock of one node, or of all, by hours ahead or back. The shift must not affect the results that
    /// clients get.
    fn hours(&mut self, cluster: &mut Cluster, at: usize) {
        if self.clocks_are_hours_off() {
            return;
        }
        let hours = i64::try_from(self.random.within(1, HOURS_MAX)).expect("small");
        let off_ms = if self.random.per_mille(600) { hours * HOUR_MS } else { -hours * HOUR_MS };
        // A node that has just started and has not compared its clock yet could not notice that all clocks are wrong.
        let has_compared =
            |member: &Member| member.node().is_some_and(|node| node.clocks().confirmed_wall_ms().is_some());
        let all = self.random.per_mille(300) && cluster.members.iter().all(has_compared);
        self.report.count(if all { "all clocks hours off" } else { "single clocks hours off" });
        let struck = if all { 0..cluster.members.len() } else { at..at + 1 };
        let before = struck.map(|at| (at, cluster.members[at].skew_ms)).collect::<Vec<_>>();
        before.iter().for_each(|&(at, skew_ms)| cluster.set_clock(at, skew_ms + off_ms));
        self.later(Remedy::Clocks(before));
    }

    /// Chooses the table whose shards are split, merged or moved. In a run with transactions, this is mostly one of
    /// their tables. In a run with views, it is a view or a source in half of the other cases. In a run with a
    /// link, it is the link's table or its view.
    fn table(&mut self, directory: &Directory) -> Option<Arc<TableEntry>> {
        if let Some(plan) = &self.plan.cuts {
            return directory.table_by_name(plan.draw_table(&mut self.random)).cloned();
        }
        if let Some(plan) = &self.plan.owners {
            return directory.table_by_name(plan.draw_table(&mut self.random)).cloned();
        }
        let name = match (&self.plan.transactions, &self.plan.views) {
            _ if self.plan.link.is_some() => *self.random.pick(&links::TABLES),
            _ if self.plan.shop.is_some() => *self.random.pick(&shop::TABLES),
            _ if self.plan.names.is_some() => names::CARTS,
            _ if self.plan.money => *self.random.pick(&money::TABLES),
            (Some(plan), _) if self.random.per_mille(plan.share_per_mille) => *self.random.pick(&transactions::TABLES),
            (_, Some(plan)) if self.random.per_mille(500) => *self.random.pick(&plan.tables()),
            _ => TABLE,
        };
        directory.table_by_name(name).cloned()
    }

    /// Asks a node to split a random shard at a random slot. Other faults may delay the split or make it fail.
    /// Sometimes a node crashes right after it has applied the split.
    async fn split(&mut self, cluster: &mut Cluster, watch: &mut Watch, at: usize) {
        let (Some(node), Some(control)) = (cluster.members[at].node(), cluster.members[at].control()) else { return };
        let Some(table) = self.table(&node.directory()) else { return };
        let shards: Vec<ShardId> = table.shards.iter().map(|shard| shard.id).collect();
        let shards_max = if table.descriptor.name == TABLE { SHARDS_MAX } else { SHARDS_OF_OTHERS_MAX };
        if shards.len() >= shards_max {
            return;
        }
        let slot = Slot(u16::try_from(self.random.below(1 << 16)).expect("a slot"));
        let place = table.layout.cut_before_slot(slot).expect("a hash table");
        let shard = table.shards.locate(&place).id;
        let of_views = views::TABLES.contains(&table.descriptor.name.as_str());
        let (id, report) = (cluster.members[at].id, self.report.clone());
        report.event(format_args!("node {id} is asked to split {shard} at slot {}", slot.0));
        cluster.members[at].scope().spawn(async move {
            for _ in 0..SPLIT_ATTEMPTS {
                if let Ok(made) = control.split_shard(shard, SplitPoint::Slot(slot), false).await {
                    report.event(format_args!("{shard} was split, {} is new", made.right.id));
                    report.count("splits");
                    if of_views {
                        report.count("splits of views and their sources");
                    }
                    return;
                }
                sleep(SPLIT_PAUSE).await;
            }
        });
        if !self.random.per_mille(400) {
            return;
        }
        let hosted = |cluster: &Cluster, at: usize| invariants::replicas_stored(cluster.members[at].engine());
        let before: Vec<usize> = (0..cluster.members.len()).map(|at| hosted(cluster, at)).collect();
        for _ in 0..SPLIT_CHECKS {
            self.pass(cluster, watch, CHECK_INTERVAL).await;
            let created = |at: &usize| cluster.members[*at].up && hosted(cluster, *at) > before[*at];
            if let Some(at) = (0..cluster.members.len()).find(created) {
                self.report.count("crashes right after a split");
                cluster.crash(at);
                return self.later(Remedy::Boot(at));
            }
        }
    }

    /// Makes a node believe that the node `gone` has been lost, although it still runs.
    fn verdict(&mut self, cluster: &Cluster, gone: usize) {
        let judges = (0..cluster.members.len()).filter(|&at| at != gone && cluster.members[at].up);
        let judges: Vec<usize> = judges.collect();
        if judges.is_empty() {
            return;
        }
        let judge = *self.random.pick(&judges);
        let Some(node) = cluster.members[judge].node() else { return };
        let gone = NodeId(cluster.members[gone].id);
        self.report.event(format_args!("node {} believes that {gone} is gone", cluster.members[judge].id));
        self.report.count("nodes wrongly believed gone");
        cluster.members[judge].scope().spawn(async move { node.takeover().take_over(gone).await });
    }

    /// Asks a node to merge a random shard with the adjacent one to its right. Other faults may delay the merge or make
    /// it fail. Sometimes a random node crashes shortly after the right shard was sealed.
    async fn merge(&mut self, cluster: &mut Cluster, watch: &mut Watch, at: usize) {
        let (Some(node), Some(control)) = (cluster.members[at].node(), cluster.members[at].control()) else { return };
        let Some(table) = self.table(&node.directory()) else { return };
        let shards: Vec<ShardId> = table.shards.iter().map(|shard| shard.id).collect();
        let pairs: Vec<(ShardId, ShardId)> = shards.iter().copied().zip(shards.iter().copied().skip(1)).collect();
        if pairs.is_empty() {
            return;
        }
        let (left, right) = *self.random.pick(&pairs);
        let report = self.report.clone();
        report.event(format_args!("node {} is asked to merge {left} with {right}", cluster.members[at].id));
        cluster.members[at].scope().spawn(async move {
            if control.merge_shards(left, right, false).await.is_ok() {
                report.event(format_args!("{left} will absorb {right}"));
            }
        });
        let sealed = |cluster: &Cluster, at: usize| invariants::is_sealed(cluster.members[at].engine(), right);
        for _ in 0..MERGE_CHECKS {
            self.pass(cluster, watch, CHECK_INTERVAL).await;
            if !(0..cluster.members.len()).any(|at| sealed(cluster, at)) {
                continue;
            }
            self.report.count("merges");
            if views::TABLES.contains(&table.descriptor.name.as_str()) {
                self.report.count("merges of views and their sources");
            }
            if !self.random.per_mille(400) {
                return;
            }
            // By the time of the crash, the next entry of the merge may be durable on some nodes and not on others.
            let more = Duration::from_millis(self.random.below(SEALED_MS_MAX));
            self.pass(cluster, watch, more).await;
            let up = (0..cluster.members.len()).filter(|&at| cluster.members[at].up);
            let up: Vec<usize> = up.collect();
            if up.is_empty() {
                return;
            }
            self.report.count("crashes during a merge");
            let at = *self.random.pick(&up);
            cluster.crash(at);
            return self.later(Remedy::Boot(at));
        }
    }

    /// Usually asks a node to transfer the leadership of a random guest, which makes the guest leave its carrier. Then
    /// waits until a shard joins or leaves on some node, and often crashes or cuts off a node at that moment.
    async fn regroup(&mut self, cluster: &mut Cluster, watch: &mut Watch, at: usize) {
        let (Some(node), Some(control)) = (cluster.members[at].node(), cluster.members[at].control()) else { return };
        let guests: Vec<_> = node.directory().shards().filter(|shard| shard.carrier.is_some()).cloned().collect();
        if !guests.is_empty() && self.random.per_mille(700) {
            let guest = self.random.pick(&guests).clone();
            let to = self.random.pick(&guest.replicas).node;
            self.report.event(format_args!("node {} is asked to let {to} lead {}", cluster.members[at].id, guest.id));
            cluster.members[at].scope().spawn(async move {
                let _ = control.transfer_leader(guest.id, to).await;
            });
        }
        let stages = |cluster: &Cluster| -> Vec<_> {
            cluster.members.iter().map(|member| invariants::guests_and_sealed(member.engine())).collect()
        };
        let before = stages(cluster);
        for _ in 0..REGROUP_CHECKS {
            self.pass(cluster, watch, REGROUP_INTERVAL).await;
            if stages(cluster) == before {
                continue;
            }
            let more = Duration::from_millis(self.random.below(SEALED_MS_MAX));
            self.pass(cluster, watch, more).await;
            let fault = *self.random.pick(&[Fault::Crash, Fault::Crash, Fault::Partition, Fault::Pause]);
            if self.random.per_mille(600) {
                self.report.count("faults during a change of guests");
                Box::pin(self.strike(cluster, watch, fault)).await;
            }
            return;
        }
    }

    /// Asks a node to move a replica of a random shard to another node. Other faults may delay the move or make it
    /// fail.
    fn relocate(&mut self, cluster: &Cluster, at: usize) {
        let (Some(node), Some(control)) = (cluster.members[at].node(), cluster.members[at].control()) else { return };
        let directory = node.directory();
        let Some(table) = self.table(&directory) else { return };
        let shards: Vec<_> = table.shards.iter().cloned().collect();
        let shard = self.random.pick(&shards).clone();
        let free = directory.nodes().map(|row| row.id).filter(|&node| shard.replica_on(node).is_none());
        let free: Vec<_> = free.collect();
        if free.is_empty() {
            return;
        }
        let (from, to) = (self.random.pick(&shard.replicas).node, *self.random.pick(&free));
        let report = self.report.clone();
        report.event(format_args!("a move of {} from {from} to {to} is requested", shard.id));
        cluster.members[at].scope().spawn(async move {
            if control.move_shard(shard.id, from, to, false).await.is_ok() {
                report.event(format_args!("{} moves from {from} to {to}", shard.id));
                report.count("moves");
            }
        });
    }

    /// Lets this much time pass after the faults. It also ends the drains whose requests arrive only now.
    pub async fn pass_without_drains(&mut self, cluster: &mut Cluster, watch: &mut Watch, time: Duration) {
        let until = now() + time;
        while now() < until && self.report.goes_on() {
            self.end_drains(cluster);
            self.pass(cluster, watch, DRAINS_ENDED_EVERY.min(until - now())).await;
        }
    }

    /// Asks again for the end of each drain. The node that got the first request may have crashed with it.
    pub fn end_drains(&mut self, cluster: &Cluster) {
        let Some(node) = cluster.members.iter().find_map(|member| member.node()) else { return };
        let directory = node.directory();
        for row in directory.nodes().filter(|row| row.standing == NodeState::Draining) {
            self.want(cluster, row.id.0, NodeState::Serving);
        }
    }

    /// Asks any running node to change the state of the node `id` to serving or draining. Does not wait for the result,
    /// so the change may happen late.
    fn want(&mut self, cluster: &Cluster, id: u64, state: NodeState) {
        let running = cluster.members.iter().filter_map(|member| Some((member.control()?, member.scope())));
        let Some((control, scope)) = running.into_iter().next() else { return };
        self.report.event(format_args!("node {id} is asked to be {}", state.as_str()));
        scope.spawn(async move {
            let _ = control.set_node_state(NodeId(id), state, false).await;
        });
    }

    fn transfer(&mut self, cluster: &Cluster, at: usize) {
        let Some(node) = cluster.members[at].node() else { return };
        for shard in node.replicas().groups() {
            let status = shard.group().status();
            let others: Vec<_> = status.voters.keys().copied().filter(|&voter| voter != status.replica).collect();
            if status.part != GroupRole::Leader || others.is_empty() {
                continue;
            }
            let to = *self.random.pick(&others);
            self.report.event(format_args!(
                "node {} transfers the leadership of {} to {to}",
                cluster.members[at].id,
                shard.id()
            ));
            self.report.count("leadership transfers");
            cluster.members[at].scope().spawn(async move {
                let _ = shard.group().transfer_leader(to).await;
            });
        }
    }
}

#[allow(clippy::disallowed_methods, reason = "inside the simulation this is simulated time")]
fn now() -> Instant {
    Instant::now()
}
