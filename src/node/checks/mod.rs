//! Finds damaged data in the background, and has it replaced.
//!
//! - `compare`: the leader of a shard compares the checksums of its replicas, one piece at a time. `schedule` chooses
//!   the piece, `verdict` judges the checksums, and `answering` is the part of each replica.
//! - `files`: each node reads its whole store, so that the storage engine verifies the checksums of its blocks.
//! - `pace`: limits both to a share of one core.
//! - `repair`: a node with damage transfers the affected leaderships, and requests new replicas.
//!
//! Invariants: a replica counts as damaged only if it differs at two log positions from a majority of the voters, none
//! of which is known to be damaged. It is replaced only after the other voters have agreed on the whole shard.
//!
//! Out of scope: deciding whether a quorum survives a repair (`control`), and replacing a store (`server`).

mod answering;
mod compare;
mod files;
pub mod metrics;
mod pace;
mod repair;
mod schedule;
mod verdict;

use std::sync::{Arc, Once};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::runtime::{spawn, timeout};
use trivet_base::types::{Problem, ProblemCode, ShardId, in_words};

pub(crate) use self::answering::{AgreedAsk, DiffersAsk, PieceAsk};
use self::pace::CheckPace;
pub use self::repair::{NewReplicaAsk, NewStoreAsk};
use self::schedule::CheckSchedule;
use crate::membership::Member;
use crate::replicas::{Fitness, Handover};

/// Interval at which a task without work looks for some.
const IDLE_WAIT: Duration = Duration::from_secs(1);
/// Maximum number of shards that a problem names.
const NAMED_MAX: usize = 8;

/// How a node checks its data. The default turns the checks off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CheckOptions {
    /// The share of one core, in percent. With 0, the node checks and repairs nothing, and forgets known damage.
    pub percent: u32,
    /// Time before the first pass over a shard or the store, and between two passes.
    pub every: Duration,
}

/// The background checks of one node.
pub struct Checks {
    member: Arc<Member>,
    fitness: Arc<Fitness>,
    handover: Arc<Handover>,
    options: watch::Sender<CheckOptions>,
    started: Once,
    pace: Mutex<CheckPace>,
    schedule: Mutex<CheckSchedule>,
    /// Why the damage on this node cannot be repaired yet.
    obstacle: Mutex<Option<String>>,
}

impl Checks {
    /// Creates checks that are off.
    pub(crate) fn new(member: Arc<Member>, fitness: Arc<Fitness>, handover: Arc<Handover>) -> Arc<Checks> {
        Arc::new(Checks {
            member,
            fitness,
            handover,
            options: watch::Sender::default(),
            started: Once::new(),
            pace: Mutex::default(),
            schedule: Mutex::default(),
            obstacle: Mutex::default(),
        })
    }

    /// Sets the options, which take effect at once. The first call starts the background task.
    pub fn set_options(self: &Arc<Checks>, options: CheckOptions) {
        if let Err(error) = self.member.damage().set_checked(options.percent > 0) {
            tracing::error!(%error, "cannot remove the record of damaged replicas");
        }

        if options != self.options() {
            *self.pace.lock() = CheckPace::default();
            self.options.send_replace(options);
        }

        let checks = self.clone();
        self.started.call_once(|| {
            spawn(async move {
                let work = async {
                    tokio::join!(compare::run(&checks), files::run(&checks), repair::run(&checks));
                };
                checks.member.life().run_until_stopping(work).await;
            });
        });
    }

    fn options(&self) -> CheckOptions {
        *self.options.borrow()
    }

    /// Accounts for a piece whose reading took this long. Returns the pause before the next piece.
    fn charge(&self, reading: Duration) -> Duration {
        self.pace.lock().charge(reading, self.options().percent, self.member.clock().now())
    }

    /// Waits for this time, or until the options change.
    async fn pause(&self, time: Duration) {
        timeout(time, self.options.subscribe().changed()).await;
    }

    /// Sets why the damage on this node cannot be repaired yet. The problem `REPLICA_DAMAGED` shows it.
    pub fn set_obstacle(&self, obstacle: Option<String>) {
        *self.obstacle.lock() = obstacle;
    }

    /// The problems that the checks have found.
    pub(crate) fn problems(&self) -> Vec<Problem> {
        let member = &self.member;
        let name = |shards: Vec<ShardId>| {
            let mut names: Vec<_> = shards.iter().take(NAMED_MAX).map(|shard| format!("shard {}", shard.0)).collect();
            names.extend((shards.len() > NAMED_MAX).then(|| format!("{} more", shards.len() - NAMED_MAX)));
            (!names.is_empty()).then(|| in_words(&names))
        };

        let damaged = member.damage().of_store().map(|cause| format!("the store is damaged: {cause}")).or_else(|| {
            let shards = member.replicas().all().into_iter().filter(|shard| shard.is_damaged());
            let names = name(shards.map(|shard| shard.id()).collect())?;
            Some(format!("its rows of {names} differ from those of the majority"))
        });
        let damaged = damaged.map(|what| match &*self.obstacle.lock() {
            Some(obstacle) => format!("{what}; the repair waits: {obstacle}"),
            None => what,
        });

        let disputed = name(self.schedule.lock().disputed());
        let disputed = disputed.map(|names| format!("the replicas of {names} differ, and no majority agrees"));

        [(ProblemCode::ReplicaDamaged, damaged), (ProblemCode::ReplicasDiffer, disputed)]
            .into_iter()
            .filter_map(|(code, sentence)| Some(Problem::of_node(code, member.id(), &sentence?)))
            .collect()
    }
}
