//! Stops this node from leading while it is not fit to lead.
//!
//! If a leader is silent, the other nodes replace it. But a stalled disk or a wrong clock does not silence a node, so
//! the node itself has to act. It reports the fault (in its node report and in `/readyz`), transfers its leaderships to
//! other voters, and does not campaign early when another node's process ends.
//!
//! *A stalled disk* has stopped responding, but reports no error. All writes to the shards that the node leads wait for
//! it. The disk counts as stalled when a batch of the log writer has been in flight to it for [`STALLED_AFTER`]. From
//! then on the node also refuses writes where it is still the leader, and starts no elections. Both restrictions end as
//! soon as the disk responds, so the cluster recovers at once from a stall of all disks.
//!
//! A leadership can be transferred although the disk is stalled. The node writes nothing for the transfer, and the next
//! leader has already received the entries that it needs. The old leader accepts the new one only when the stalled disk
//! responds again, because it must store its vote first. Until then the old leader believes that it still leads. This
//! does no harm: the other voters follow the new leader, so the old one can neither confirm a read nor commit a write.
//!
//! A leadership is not transferred to another node with a stalled disk. The next leader must have acknowledged a
//! heartbeat recently, and a voter acknowledges a heartbeat only after it has stored the entries that it received
//! earlier.
//!
//! *A wrong clock* (`clocks`) is no reason to refuse writes, because the node stamps versions with the time of the
//! other members. The node also still campaigns after an election timeout, in case no other voter can lead.
//!
//! When a fault is over, the node waits for [`WELL_AFTER`] before it reports that it is well and campaigns early again.
//!
//! A node with *a slow disk* or *a broken link* (`vitals`) stays ready and accepts writes. It only *gives way*: it
//! transfers its leaderships to the nodes that have reported that they would keep them.
//!
//! Out of scope: disk errors, after which the log writer stops the node.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use trivet_base::runtime::{Instant, Task, sleep, spawn};
use trivet_base::types::{Error, NodeId, Reason, Result};
use trivet_shard::Shard;
use trivet_storage::LogWriter;

use super::disk_space::DiskSpace;
use super::handover::Handover;
use super::metrics;
use super::vitals::Diagnosis;
use crate::membership::{Member, MemberClocks};

/// Interval between checks of the log writer and the clock.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// A disk counts as stalled when a batch has been in flight to it for this long. A sync on a busy disk takes far less.
/// If a working disk counts as stalled by mistake, this costs an election, which delays writes by about the same time.
const STALLED_AFTER: Duration = Duration::from_secs(1);
/// A fault must be over for this long before the node reports that it is well and campaigns early again.
const WELL_AFTER: Duration = Duration::from_secs(5);

/// The state of one fault, updated by each check.
#[derive(Debug, Default)]
struct FaultState {
    /// Whether the fault is present, or was until recently.
    lately: bool,
    /// Since when the fault has been over.
    well_since: Option<Instant>,
}

impl FaultState {
    /// Records whether the fault is present at `now`. Returns whether it is present or was until recently.
    fn judge(&mut self, is_present: bool, now: Instant) -> bool {
        if is_present {
            self.lately = true;
            self.well_since = None;
        } else if self.lately {
            let well_since = *self.well_since.get_or_insert(now);
            self.lately = now.saturating_duration_since(well_since) < WELL_AFTER;
        }
        self.lately
    }
}

/// Whether the disk counts as stalled at `now`. `since`: when the batch that is in flight was sent to it.
fn is_stalled(since: Option<Instant>, now: Instant) -> bool {
    since.is_some_and(|since| now.saturating_duration_since(since) >= STALLED_AFTER)
}

/// Whether this node is fit to lead, according to the last checks.
pub struct Fitness {
    pub(super) member: Arc<Member>,
    clocks: Arc<MemberClocks>,
    pub(super) handover: Arc<Handover>,
    space: Arc<DiskSpace>,
    pub(super) writer: LogWriter,
    pub(super) diagnosis: ArcSwap<Diagnosis>,
    disk_stalled: AtomicBool,
    disk_stalled_lately: AtomicBool,
    clock_wrong_lately: AtomicBool,
}

impl Fitness {
    /// The node counts as fit until the first check.
    pub fn new(
        member: Arc<Member>,
        clocks: Arc<MemberClocks>,
        handover: Arc<Handover>,
        space: Arc<DiskSpace>,
        writer: LogWriter,
    ) -> Fitness {
        Fitness {
            member,
            clocks,
            handover,
            space,
            writer,
            diagnosis: ArcSwap::default(),
            disk_stalled: AtomicBool::new(false),
            disk_stalled_lately: AtomicBool::new(false),
            clock_wrong_lately: AtomicBool::new(false),
        }
    }

    /// The monitor of the free disk space.
    pub fn space(&self) -> &Arc<DiskSpace> {
        &self.space
    }

    /// Whether this node's disk is stalled.
    pub fn disk_is_stalled(&self) -> bool {
        self.disk_stalled.load(Ordering::Relaxed)
    }

    /// Whether this node is unfit to lead, or was until recently. In both cases it should lead only the shards that no
    /// other node can lead.
    pub fn was_unfit_lately(&self) -> bool {
        let has_failed =
            self.disk_stalled_lately.load(Ordering::Relaxed) || self.clock_wrong_lately.load(Ordering::Relaxed);
        has_failed || self.diagnosis.load().gives_way()
    }

    /// Records whether this node has a replica that is known to be damaged.
    pub fn set_damaged(&self, damaged: bool) {
        self.handover.damaged.store(damaged, Ordering::Relaxed);
    }

    /// Whether this node takes leaderships because of an evacuation or the preferred zone.
    pub fn accepts_leaderships(&self) -> bool {
        let declines = self.was_unfit_lately() || self.handover.damaged.load(Ordering::Relaxed);
        !declines && self.space.check().is_ok() && !self.member.life().is_stopping()
    }

    /// Whether another node has free disk space and a correct clock, as far as this node knows.
    pub(crate) fn can_lead(&self, other: NodeId) -> bool {
        self.space.can_lead(other)
    }

    /// Whether the disk responds and has free space; the error says what is wrong.
    pub fn check_disk(&self) -> Result<()> {
        if self.disk_stalled_lately.load(Ordering::Relaxed) {
            let seconds = STALLED_AFTER.as_secs();
            return Err(Error::new(
                Reason::NotReady,
                format!(
                    "the disk is stalled: a write took longer than {seconds} s; other nodes lead until it responds"
                ),
            ));
        }
        self.space.check()
    }

    /// Refuses a write to a shard led here while the disk is stalled or full. The write has no effect, and another node
    /// will lead soon.
    pub fn refuse_write(&self, shard: &Shard) -> Result<()> {
        if !shard.is_leader() {
            return Ok(());
        }
        if self.disk_is_stalled() {
            let text = format!(
                "the disk of node {} is stalled; another node will lead soon: try again in a moment",
                self.member.id().0
            );
            return Err(Error::new(Reason::NotLeader, text));
        }
        self.space.refuse_write(shard)
    }
}

/// Checks disk and clock until the node stops.
pub async fn run(fitness: Arc<Fitness>) {
    let member = &fitness.member;
    let watch = async {
        let mut disk = FaultState::default();
        let mut clock = FaultState::default();
        let mut handing_over: Option<Task<()>> = None;
        loop {
            sleep(CHECK_INTERVAL).await;

            let now = member.clock().now();
            let stalled = is_stalled(fitness.writer.outstanding_since(), now);
            let clock_wrong_lately = clock.judge(fitness.clocks.is_wrong(), now);
            fitness.disk_stalled_lately.store(disk.judge(stalled, now), Ordering::Relaxed);
            fitness.clock_wrong_lately.store(clock_wrong_lately, Ordering::Relaxed);
            if fitness.disk_stalled.swap(stalled, Ordering::Relaxed) != stalled {
                on_stall_change(member, stalled);
            }

            // Transfer the leaderships in a task of its own, because a transfer may have to wait for the stalled disk.
            let must_leave = stalled || clock_wrong_lately;
            if (must_leave || fitness.gives_way(member.id())) && handing_over.as_ref().is_none_or(Task::is_finished) {
                let handover = fitness.handover.clone();
                let space = fitness.space.clone();
                handing_over = Some(spawn(async move {
                    let is_better = |to| must_leave || handover.vitals.accepts_leaderships(to, now);
                    handover.pass_on(|_, to| space.can_lead(to) && is_better(to)).await;
                }));
            }
        }
    };
    member.life().run_until_stopping(watch).await;
}

fn on_stall_change(member: &Member, stalled: bool) {
    if stalled {
        tracing::warn!("the disk is stalled: transferring leaderships");
    } else {
        tracing::info!("the disk responds again: this node can lead again");
    }
    ::metrics::gauge!(metrics::DISK_STALLED).set(f64::from(u8::from(stalled)));

    for shard in member.replicas().groups() {
        shard.group().set_automatic_campaigns(!stalled);
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn a_disk_counts_as_stalled_after_1_s_and_as_recovered_after_5_s() {
        let began = Clock::system().now();
        let at = |ms: u64| began + Duration::from_millis(ms);
        let mut verdict = FaultState::default();
        let mut judge = |since: Option<u64>, now: u64| {
            let stalled = is_stalled(since.map(at), at(now));
            (stalled, verdict.judge(stalled, at(now)))
        };
        let well = (false, false);
        let recovering = (false, true);
        let still = (true, true);
        assert_eq!(judge(None, 0), well);
        assert_eq!(judge(Some(10), 1_009), well);
        assert_eq!(judge(Some(10), 1_010), still);
        assert_eq!(judge(Some(10), 9_000), still);
        assert_eq!(judge(None, 9_100), recovering, "it answered a moment ago");
        assert_eq!(judge(Some(13_000), 13_900), recovering);
        assert_eq!(judge(Some(13_000), 14_000), still, "again");
        assert_eq!(judge(None, 14_100), recovering);
        assert_eq!(
            judge(Some(19_000), 19_099),
            recovering,
            "this sync is short, but the stall ended less than 5 s ago"
        );
        assert_eq!(judge(None, 19_100), well);
        assert_eq!(judge(Some(19_500), 20_000), well);
    }
}
