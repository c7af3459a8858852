//! Sends the steps of a transaction to the leaders of their shards, and ends attempts.

use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use trivet_base::runtime::{Attempts, Instant, timeout_at};
use trivet_base::types::{Error, NodeId, Outcome, Reason, Result, ShardDescriptor, ShardId, Timestamp};
use trivet_shard::transactions::{Attempt, TransactionStep, decode_answer, encode_answer};
use trivet_shard::{Command, Shard};

use super::{Transactions, parts};

/// How long a node waits for a shard to commit one step of a transaction.
const STEP_TIMEOUT: Duration = Duration::from_millis(1_500);
/// How long a node tries to end an attempt, before it leaves that to the next round of a sweeper.
const ENDING_TIMEOUT: Duration = Duration::from_secs(3);
/// Pause before a step is sent again.
const RETRY_WAIT: Duration = Duration::from_millis(40);

impl Transactions {
    /// Answers the step that another node has sent for a shard.
    pub async fn answer(&self, shard: ShardId, step: Bytes) -> Bytes {
        let deadline = self.member.clock().now() + STEP_TIMEOUT;
        encode_answer(&async { self.commit_here(shard, Command::decode(step)?, deadline).await }.await)
    }

    async fn commit_here(&self, shard: ShardId, command: Command, deadline: Instant) -> Result<Outcome> {
        let shard = self.member.hosted(shard)?;
        // The other steps release what is held, so they must pass on a nearly full disk too.
        if matches!(command.step.as_deref(), Some(TransactionStep::Prepare { .. })) {
            self.fitness.refuse_batch(&shard, &command.write)?;
        }
        shard.transact(command, deadline).await
    }

    /// Commits a step in a shard. Goes on to another node only if the step has had no effect.
    pub(super) async fn send(&self, shard: &ShardDescriptor, command: Command, deadline: Instant) -> Result<Outcome> {
        let mut next = self.member.likely_leader(shard);
        let mut others = shard.replicas.iter().map(|replica| replica.node).filter(|&node| self.member.is_alive(node));
        let mut asked = Vec::new();
        let mut last = None;

        // The loop ends, because each node is asked at most once.
        while let Some(node) = next.take().or_else(|| others.next()) {
            if asked.contains(&node) {
                continue;
            }
            asked.push(node);

            match self.send_to(node, shard.id, &command, deadline).await {
                Err(error) if matches!(error.reason, Reason::NotLeader | Reason::ShardNotHere) => {
                    next = error.leader;
                    last = Some(error);
                }
                answer => return answer.inspect(|_| self.member.leader_hints.note(shard, node)),
            }
        }
        Err(last.unwrap_or_else(|| self.member.no_leader(shard)))
    }

    async fn send_to(&self, node: NodeId, shard: ShardId, command: &Command, deadline: Instant) -> Result<Outcome> {
        if node == self.member.id() {
            return self.commit_here(shard, command.clone(), deadline).await;
        }
        match timeout_at(deadline, self.member.peers().send_step(node, shard, command.encode())).await {
            Some(Ok(Ok(answer))) => decode_answer(answer),
            _ => Err(Error::new(Reason::ResultUndetermined, format!("{node} did not answer a step of a transaction"))),
        }
    }

    /// Repeats `round`, which gets its deadline, until it succeeds or [`ENDING_TIMEOUT`] has passed.
    async fn retry_ending<T, F: Future<Output = Result<T>>>(&self, round: impl Fn(Instant) -> F) -> Result<T> {
        let clock = self.member.clock();
        let attempts = Attempts::within(clock, ENDING_TIMEOUT, RETRY_WAIT);
        attempts.retry(|| round(clock.now() + STEP_TIMEOUT), |_: &Error| !self.member.life().is_stopped()).await
    }

    /// Ends the locks of an attempt on these keys, in whichever shards own them now. Without a version, it aborts.
    pub(super) async fn finish(&self, attempt: &Attempt, version: Option<Timestamp>, keys: &[Bytes]) -> Result<()> {
        self.retry_ending(|deadline| async move {
            let directory = self.member.directory();
            let needed = keys.iter().filter(|key| !directory.is_dropped(parts::table_of(key)));
            let finish = |(shard, keys): (std::sync::Arc<ShardDescriptor>, Vec<Bytes>)| async move {
                let step = TransactionStep::Finish { attempt: attempt.clone(), version, keys };
                self.send(&shard, Command::of_step(step), deadline).await.map(|_| ())
            };
            let shards = parts::by_shard(&directory, needed)?;
            join_all(shards.into_iter().map(finish)).await.into_iter().collect()
        })
        .await
    }

    /// Finishes an attempt that `coordinator` has committed, which may then forget it.
    pub(super) async fn deliver(
        &self,
        coordinator: &Shard,
        attempt: Attempt,
        at: Timestamp,
        keys: &[Bytes],
    ) -> Result<()> {
        self.finish(&attempt, Some(at), keys).await?;
        coordinator.note_delivered(attempt);
        Ok(())
    }

    /// Asks the coordinator how an attempt has ended, and ends its locks on these keys in the same way.
    pub(super) async fn resolve(&self, attempt: &Attempt, keys: &[Bytes]) -> Result<()> {
        let asked = self.retry_ending(|deadline| async move {
            let directory = self.member.directory();
            if directory.is_dropped(parts::table_of(&attempt.anchor)) {
                return Ok(self.find_commit(attempt).await);
            }

            let step = Command::of_step(TransactionStep::Resolve(attempt.clone()));
            let outcome = self.send(parts::locate(&directory, &attempt.anchor)?, step, deadline).await?;
            Ok(outcome.applied.then_some(outcome.timestamp))
        });

        self.finish(attempt, asked.await?, keys).await
    }
}
