//! Ends the attempts that their drivers have left behind, and reports those that cannot end.
//!
//! The leader of a shard resolves the locks, and delivers the commit records, that it has seen for a while.
//!
//! A dropped table can no longer answer for its attempts. Its shards have delivered their commit records behind their
//! fence. After a drop without a fence, each replica delivers them itself, and is removed only afterwards. So a
//! remaining lock is released if no node that responds has a commit record for it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, FutureExt, join_all};
use futures::stream::{FuturesUnordered, StreamExt};
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{Result, ShardId, Timestamp};
use trivet_shard::transactions::{Attempt, TransactionStep};
use trivet_shard::{Command, Shard};

use super::{Transactions, metrics, parts};
use crate::peers::ask::{ASK_TIMEOUT, Question};

/// Interval between two rounds.
const SWEEP_EVERY: Duration = Duration::from_millis(250);
/// How long an attempt is left to its driver.
const LEFT_AFTER: Duration = Duration::from_millis(500);
/// A transaction that holds its locks for this long is reported.
const STUCK_AFTER: Duration = Duration::from_secs(5);
/// How long a lock waits for a silent node that may have a commit record of a dropped table.
const COMMIT_RECORD_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of attempts that the sweeper works on at a time.
const CHORES_MAX: usize = 1_024;

/// Asks a node for the version of an attempt, if one of its replicas still has the commit record.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct CommitRecordAsk {
    anchor: Vec<u8>,
    nonce: u64,
}

impl Question for CommitRecordAsk {
    const KIND: &'static str = "commit_record";
    type Answer = Option<Timestamp>;
}

/// An attempt in a shard, by its nonce. Without a nonce: the shard's delivered commit records.
type ChoreSubject = (ShardId, Option<u64>);
/// Work on one subject, which it returns.
type Chore<'a> = BoxFuture<'a, ChoreSubject>;

/// What the sweeper remembers between its rounds.
#[derive(Default)]
struct Sweeper<'a> {
    /// When it first saw each attempt that has not ended.
    first_seen: BTreeMap<ChoreSubject, Instant>,
    busy: BTreeSet<ChoreSubject>,
    chores: FuturesUnordered<Chore<'a>>,
}

impl<'a> Sweeper<'a> {
    fn start(&mut self, subject: ChoreSubject, work: impl Future<Output = Result<()>> + Send + 'a) {
        if self.busy.len() < CHORES_MAX && self.busy.insert(subject) {
            // After a failure, the next round starts the work again.
            self.chores.push(work.map(move |_| subject).boxed());
        }
    }
}

impl Transactions {
    /// Ends abandoned attempts in regular rounds. Never returns.
    pub async fn sweep(&self) {
        let mut sweeper = Sweeper::default();
        loop {
            let mut pause = std::pin::pin!(sleep(SWEEP_EVERY));
            loop {
                tokio::select! {
                    biased;
                    () = &mut pause => break,
                    Some(done) = sweeper.chores.next() => drop(sweeper.busy.remove(&done)),
                }
            }
            self.round(&mut sweeper);
        }
    }

    fn round<'a>(&'a self, sweeper: &mut Sweeper<'a>) {
        let now = self.member.clock().now();
        let before = std::mem::take(&mut sweeper.first_seen);
        let mut stuck = None;
        let age = |sweeper: &mut Sweeper<'_>, subject: ChoreSubject| {
            let since = *sweeper.first_seen.entry(subject).or_insert(before.get(&subject).copied().unwrap_or(now));
            now.saturating_duration_since(since)
        };

        for shard in self.member.replicas().of_tables() {
            let state = shard.state();
            if state.pending.is_empty() {
                continue;
            }

            let leads = shard.is_leader();
            let is_dropped = self.member.directory().is_dropped(state.table);

            let mut locks: BTreeMap<&Attempt, Vec<Bytes>> = BTreeMap::new();
            for (key, lock) in state.pending.locks().filter(|_| !is_dropped) {
                locks.entry(&lock.attempt).or_default().push(key.clone());
            }
            for (attempt, keys) in locks {
                let subject = (shard.id(), Some(attempt.nonce));
                let attempt = attempt.clone();
                let held = age(sweeper, subject);
                if leads && held >= STUCK_AFTER && stuck.as_ref().is_none_or(|(longest, _)| held > *longest) {
                    stuck = Some((held, self.describe(&shard, &attempt, held)));
                }
                if leads && held >= LEFT_AFTER {
                    let count = |(): &()| ::metrics::counter!(metrics::RESOLVED).increment(1);
                    sweeper.start(subject, async move { self.resolve(&attempt, &keys).await.inspect(count) });
                }
            }

            let delivered = shard.delivered();
            for decision in state.pending.decisions().filter(|decision| !delivered.contains(&decision.attempt)) {
                let subject = (shard.id(), Some(decision.attempt.nonce));

                // A dropped table may have no leader any more, so each of its replicas delivers at once.
                let is_due = (age(sweeper, subject) >= LEFT_AFTER && leads) || is_dropped;
                if is_due && !shard.coordinates(&decision.attempt) {
                    let shard = shard.clone();
                    let left = decision.clone();
                    sweeper.start(subject, async move {
                        self.deliver(&shard, left.attempt, left.version, &left.locked).await
                    });
                }
            }

            if leads && !delivered.is_empty() {
                let forget = Command::of_step(TransactionStep::Forget(delivered.into_iter().collect()));
                let shard = shard.clone();
                sweeper.start((shard.id(), None), async move {
                    shard.transact(forget, now + ASK_TIMEOUT).await.map(|_| ())
                });
            }
        }

        *self.stuck.lock() = stuck.map(|(_, sentence)| sentence);
    }

    /// Says which shard a lock waits for.
    fn describe(&self, shard: &Arc<Shard>, attempt: &Attempt, held: Duration) -> String {
        let directory = self.member.directory();
        let name = |table| directory.descriptor(table).map_or("a dropped table", |row| row.name.as_str());
        let cause = match parts::locate(&directory, &attempt.anchor) {
            Ok(coordinator) => format!("shard {} of {}, which must answer", coordinator.id.0, name(coordinator.table)),
            Err(_) => "the commit record of a dropped table".to_owned(),
        };

        format!(
            "transaction {:016x} has locked keys of {} for {} s; it waits for {cause}",
            attempt.nonce,
            name(shard.state().table),
            held.as_secs()
        )
    }

    /// The version of an attempt of a dropped table, if a node that responds has its commit record.
    pub(super) async fn find_commit(&self, attempt: &Attempt) -> Option<Timestamp> {
        let nodes: Vec<_> = self.member.directory().nodes().map(|row| row.id).collect();
        let question = CommitRecordAsk { anchor: attempt.anchor.to_vec(), nonce: attempt.nonce };
        let asked = nodes.into_iter().map(|node| self.member.peers().ask_for(node, &question, COMMIT_RECORD_TIMEOUT));
        join_all(asked).await.into_iter().find_map(|answer| answer.ok()?)
    }

    /// Answers a [`CommitRecordAsk`].
    pub(crate) fn commit_record(&self, question: CommitRecordAsk) -> Option<Timestamp> {
        let attempt = Attempt { anchor: question.anchor.into(), nonce: question.nonce, ..Attempt::default() };
        let replicas = self.member.replicas().of_tables();
        replicas.iter().find_map(|shard| Some(shard.state().pending.decision(&attempt)?.version))
    }
}
