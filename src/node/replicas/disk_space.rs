//! Monitors the free disk space of this node. When little is left, the node stops leading. When even less is left, it
//! also stops accepting data.
//!
//! If the disk were full, the node would have to stop, because it must not acknowledge what it cannot write. So the
//! node checks the free space every [`CHECK_INTERVAL`] and reacts earlier, at two thresholds.
//! - *Little* space (less than the engine's reserve): the node transfers its leaderships to nodes with enough space,
//!   and refuses writes with `DISK_FULL` where it still leads. Deletions pass, because they free space later.
//! - *None* (less than half the reserve): the node also refuses log entries and snapshots, if the other voters have a
//!   majority without it. Its replicas lag and catch up later; heartbeats, votes and reads continue. Without such a
//!   majority, the node would have to store deletions too, so its leaders refuse them.
//!
//! The catalog still accepts writes in both cases, so that the operator can drop tables to free disk space. The node
//! returns to normal automatically when there is enough space again.
//!
//! A node with little space reports this every [`REPORT_EVERY`] to the nodes with which it shares groups, and learns
//! from their responses which of them have enough. So leaderships are not transferred from one full node to the next.
//! And a leader with enough space refuses writes that no majority could store, instead of letting them time out.
//!
//! Out of scope: freeing disk space, which is up to the operator. `sweeper` and `reclaim` only remove deleted data.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering};
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use trivet_base::limits::{FreeSpace, Reserve};
use trivet_base::runtime::{Instant, sleep, spawn_blocking};
use trivet_base::types::{Action, Error, NodeId, Reason, Result, ShardId, Write};
use trivet_shard::Shard;
use trivet_storage::RESERVE_BYTES;

use super::fitness::Fitness;
use super::handover::Handover;
use super::metrics;
use crate::membership::{Member, MemberClocks};
use crate::peers::ask::Question;

/// Interval between checks of the disk. It is this short because a fast disk can write a few hundred MiB in this time,
/// about as much as the whole reserve.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// Interval between reports to the other nodes while there is little space.
const REPORT_EVERY: Duration = Duration::from_secs(1);
/// Timeout of one such report.
const REPORT_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a report from another node stays valid. This is longer than several report intervals, so that a lost report
/// does no harm.
const REPORT_VALID_FOR: Duration = Duration::from_secs(4);
/// The retry delay sent to clients whose writes are refused. A leadership transfer takes less time.
const REFUSED_RETRY: Duration = Duration::from_millis(100);
/// The words by which a node reports a full disk. Nodes of 0.6.0 send no other sign of it, so they must not change.
const NEARLY_FULL: &str = "the disk is nearly full";

/// Whether the problem that a node reports for its disk is a lack of free space.
pub(crate) fn is_about_free_space(problem: &str) -> bool {
    problem.contains(NEARLY_FULL)
}

/// Reports to another node whether the sender has enough free disk space. The response says the same about the
/// receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct FreeSpaceAsk {
    /// The node that reports.
    pub node: NodeId,
    /// Whether this node has enough free disk space.
    pub enough: bool,
    /// Whether the node has at least half of its reserve left.
    pub stores_deletions: bool,
}

impl Question for FreeSpaceAsk {
    const KIND: &'static str = "room";
    type Answer = bool;
}

/// The free disk space of this node, and what other nodes have reported about theirs.
pub struct DiskSpace {
    member: Arc<Member>,
    clocks: Arc<MemberClocks>,
    handover: Arc<Handover>,
    reserve: Reserve,
    reserve_bytes: u64,
    own_level: AtomicU8,
    free: AtomicU64,
    /// The last report of each node. While this node leads no shard, only these reports show which nodes are alive.
    others: Mutex<HashMap<NodeId, FreeSpaceReport>>,
    /// Whether another node has reported little space, so that a write need not take the lock.
    any_other_lacks: AtomicBool,
}

/// A report of another node about its free disk space.
struct FreeSpaceReport {
    enough: bool,
    /// When the node last reported that it can store deletions, unless it has revoked that.
    stores_deletions_at: Option<Instant>,
    at: Instant,
}

impl FreeSpaceReport {
    fn is_valid(&self, now: Instant) -> bool {
        now.saturating_duration_since(self.at) < REPORT_VALID_FOR
    }
}

impl DiskSpace {
    /// The disk counts as having enough space until the first check.
    pub fn new(member: Arc<Member>, clocks: Arc<MemberClocks>, handover: Arc<Handover>) -> DiskSpace {
        let reserve_bytes = member.engine().reserve_bytes().unwrap_or(RESERVE_BYTES);
        DiskSpace {
            member,
            clocks,
            handover,
            reserve: Reserve::new(reserve_bytes),
            reserve_bytes,
            own_level: AtomicU8::new(FreeSpace::Enough as u8),
            free: AtomicU64::new(u64::MAX),
            others: Mutex::default(),
            any_other_lacks: AtomicBool::new(false),
        }
    }

    /// The free disk space of this node, as a level.
    pub fn level(&self) -> FreeSpace {
        FreeSpace::from_number(self.own_level.load(Ordering::Relaxed))
    }

    /// The free bytes at the last check, and those that the node keeps in reserve.
    pub(crate) fn free_and_reserve(&self) -> (u64, u64) {
        (self.free.load(Ordering::Relaxed), self.reserve_bytes)
    }

    fn note(&self, node: NodeId, enough: bool, now: Instant) {
        let mut others = self.others.lock();
        let stores_deletions_at = others.get(&node).and_then(|report| report.stores_deletions_at);
        others.insert(node, FreeSpaceReport { enough, stores_deletions_at, at: now });
        self.any_other_lacks.store(others.values().any(|report| !report.enough), Ordering::Relaxed);
    }

    /// Whether another node has recently reported little free disk space.
    fn lacks(&self, node: NodeId, now: Instant) -> bool {
        if !self.any_other_lacks.load(Ordering::Relaxed) {
            return false;
        }

        let mut others = self.others.lock();
        others.retain(|_, report| report.is_valid(now));
        self.any_other_lacks.store(others.values().any(|report| !report.enough), Ordering::Relaxed);
        others.get(&node).is_some_and(|report| !report.enough)
    }

    /// Whether another node has recently reported its free disk space.
    fn has_reported(&self, node: NodeId, now: Instant) -> bool {
        self.others.lock().get(&node).is_some_and(|report| report.is_valid(now))
    }

    /// Whether this node and all these nodes have enough free disk space, as far as this node knows.
    pub fn is_enough_on(&self, mut nodes: impl Iterator<Item = NodeId>) -> bool {
        let now = self.member.clock().now();
        self.level() == FreeSpace::Enough && nodes.all(|node| !self.lacks(node, now))
    }

    /// Whether another node can take leaderships from this one: it has not reported little disk space, and its clock is
    /// not known to be wrong.
    pub fn can_lead(&self, other: NodeId) -> bool {
        !self.lacks(other, self.member.clock().now()) && !self.clocks.is_wrong_on(other)
    }

    /// Whether there is enough free disk space. The error says how much is left, and what to do.
    pub fn check(&self) -> Result<()> {
        if self.level() == FreeSpace::Enough {
            return Ok(());
        }
        let free = self.free.load(Ordering::Relaxed) >> 20;
        let needed = self.reserve.recovered_at() >> 20;
        Err(Error::new(
            Reason::DiskFull,
            format!("{NEARLY_FULL}: {free} MiB are free, {needed} MiB are needed; free some disk space"),
        ))
    }

    /// Refuses a write to a shard led here if this node's disk is nearly full, or if no majority of voters has enough
    /// disk space.
    pub fn refuse_write(&self, shard: &Shard) -> Result<()> {
        let refused = |error: Error| {
            ::metrics::counter!(metrics::WRITES_REFUSED_FULL).increment(1);
            Err(error.with_retry_after(REFUSED_RETRY))
        };
        if let Err(error) = self.check() {
            return refused(error);
        }

        if !self.any_other_lacks.load(Ordering::Relaxed) {
            return Ok(());
        }
        let (with_space, voters) = self.voters_with_space(shard);
        if with_space * 2 > voters {
            return Ok(());
        }

        refused(Error::new(
            Reason::DiskFull,
            format!(
                "only {with_space} of the {voters} nodes with a voter of {} run and have enough free disk space: free \
                 some disk space on the others",
                self.member.name_shard(shard.id())
            ),
        ))
    }

    /// Whether a shard led here lacks the disk space for writes, while all its voters can still store deletions.
    fn has_space_only_for_deletions(&self, shard: &Shard) -> bool {
        let is_short = match self.level() {
            FreeSpace::None => return false,
            FreeSpace::Little => true,
            FreeSpace::Enough => self.any_other_lacks.load(Ordering::Relaxed),
        };

        let now = self.member.clock().now();
        let stores_deletions = |node: NodeId| {
            let reported_at = || self.others.lock().get(&node).and_then(|report| report.stores_deletions_at);
            !self.lacks(node, now)
                || reported_at().is_some_and(|at| now.saturating_duration_since(at) < REPORT_VALID_FOR)
        };
        is_short && shard.group().status().voters.into_values().all(stores_deletions)
    }

    /// Whether this node refuses entries and snapshots of a shard. It does so if its disk is full and the other voters
    /// have a majority without it. Otherwise it must accept entries: a new leader, for example, answers no reads until
    /// its first entry is committed. Such entries are few, because the leader then refuses all client writes
    /// (`refuse_write`).
    pub fn takes_no_more_of(&self, shard: ShardId) -> bool {
        if shard == ShardId::SYSTEM || self.level() != FreeSpace::None {
            return false;
        }
        let Some(hosted) = self.member.replicas().get(shard) else { return false };
        let (with_space, voters) = self.voters_with_space(&hosted);
        with_space * 2 > voters
    }

    /// The number of voters of a shard that are alive and have enough disk space, as far as this node knows, and the
    /// number of all voters.
    fn voters_with_space(&self, shard: &Shard) -> (usize, usize) {
        let now = self.member.clock().now();
        let voters = shard.group().status().voters;
        let has_space = |node: NodeId| {
            if node == self.member.id() {
                self.level() == FreeSpace::Enough
            } else {
                (self.member.is_alive(node) || self.has_reported(node, now)) && !self.lacks(node, now)
            }
        };
        (voters.values().filter(|&&node| has_space(node)).count(), voters.len())
    }

    /// Answers a [`FreeSpaceAsk`]: records the report of another node, and returns whether this node has enough free
    /// disk space.
    pub fn answer(&self, report: FreeSpaceAsk) -> bool {
        self.note(report.node, report.enough, self.member.clock().now());
        if let Some(noted) = self.others.lock().get_mut(&report.node) {
            noted.stores_deletions_at = report.stores_deletions.then_some(noted.at);
        }
        self.level() == FreeSpace::Enough
    }
}

impl Fitness {
    /// Like [`Fitness::refuse_write`], for a batch or a part of a transaction. If it only deletes, it may use half of the
    /// reserve of disk space.
    pub(crate) fn refuse_batch(&self, shard: &Shard, write: &Write) -> Result<()> {
        let only_deletes = write.operations.iter().all(|operation| operation.action == Action::Delete);
        if only_deletes { self.refuse_deletion(shard) } else { self.refuse_write(shard) }
    }

    /// Like [`Fitness::refuse_write`], for view maintenance. A view that is ready must follow the deletions in its
    /// sources, or its fresh reads would fail.
    pub(crate) fn refuse_view_update(&self, shard: &Shard) -> Result<()> {
        let space = self.space();
        let is_ready = || {
            let directory = space.member.directory();
            let view = directory.descriptor(shard.state().table).and_then(|table| table.view.as_ref());
            view.is_some_and(|view| view.ready && !view.rebuilding)
        };
        if space.has_space_only_for_deletions(shard) && is_ready() { Ok(()) } else { self.refuse_write(shard) }
    }

    /// Like [`Fitness::refuse_write`], for a write that only deletes.
    pub(crate) fn refuse_deletion(&self, shard: &Shard) -> Result<()> {
        if self.space().has_space_only_for_deletions(shard) { Ok(()) } else { self.refuse_write(shard) }
    }
}

/// Monitors the free disk space until the node stops.
pub async fn run(space: Arc<DiskSpace>) {
    let watch = async {
        let mut last_report = None;
        loop {
            check_free_space(&space, &mut last_report).await;
            sleep(CHECK_INTERVAL).await;
        }
    };
    space.member.life().run_until_stopping(watch).await;
}

async fn check_free_space(space: &DiskSpace, last_report: &mut Option<Instant>) {
    let engine = space.member.engine().clone();
    // Run on a thread that may block, because this calls the file system.
    let Ok(Ok(free)) = spawn_blocking(move || engine.free_bytes()).await else { return };

    let before = space.level();
    let free_space = space.reserve.judge(before, free);
    space.free.store(free, Ordering::Relaxed);
    space.own_level.store(free_space as u8, Ordering::Relaxed);
    ::metrics::gauge!(metrics::DISK_ROOM).set(f64::from(free_space as u8));

    if free_space != before {
        let free_mib = free >> 20;
        match free_space {
            FreeSpace::Enough => tracing::info!(free_mib, "the disk has enough free space again"),
            FreeSpace::Little => {
                tracing::warn!(
                    free_mib,
                    "the disk is nearly full: this node leads no more writes; free some disk space"
                )
            }
            FreeSpace::None => {
                tracing::error!(
                    free_mib,
                    "the disk is full: this node accepts no more log entries; free some disk space"
                )
            }
        }
    }

    let now = space.member.clock().now();
    if free_space == FreeSpace::Enough {
        if last_report.take().is_some() {
            send_reports(space, free_space).await;
        }
        return;
    }

    if free_space != before || last_report.is_none_or(|last| now.saturating_duration_since(last) >= REPORT_EVERY) {
        *last_report = Some(now);
        send_reports(space, free_space).await;
    }
    space.handover.pass_on(|_, to| space.can_lead(to)).await;
}

/// Reports to the nodes that share groups with this one, and records their responses.
async fn send_reports(space: &DiskSpace, free_space: FreeSpace) {
    let voters =
        space.member.replicas().groups().into_iter().flat_map(|shard| shard.group().status().voters.into_values());
    let others: BTreeSet<NodeId> = voters.filter(|&other| other != space.member.id()).collect();
    let enough = free_space == FreeSpace::Enough;
    let question = FreeSpaceAsk { node: space.member.id(), enough, stores_deletions: free_space != FreeSpace::None };

    let peers = space.member.peers();
    let sent = others.iter().map(|&other| peers.ask_for(other, &question, REPORT_TIMEOUT));
    let now = space.member.clock().now();
    for (&other, answer) in others.iter().zip(join_all(sent).await) {
        // Record nothing for a node that does not respond: `voters_with_space` does not count dead nodes anyway.
        if let Ok(enough) = answer {
            space.note(other, enough, now);
        }
    }
}
