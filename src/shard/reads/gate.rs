//! The queue of reads that need a proof. One confirmation of leadership (ReadIndex) serves all reads that were queued
//! before it began.
//!
//! Every replica has a gate. The leader's gate confirms leadership with a quorum. The gate of any other replica
//! requests a confirmed index from the leader's gate. This request is one small frame on the connection between the two
//! nodes, and is flushed together with the requests of other shards. At the leader's gate, the request waits like any
//! reader. So a shard has at most one confirmation in flight at its leader, and one request from each other replica,
//! however many readers wait. Gates without readers send nothing.
//!
//! A follower stops waiting for its leader when it learns of another leader, or after a timeout. Its readers get
//! [`Reason::TooStale`] and send their reads to the leader.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use prost::Message;
use tokio::sync::{mpsc, oneshot};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Clock, timeout_at, yield_now};
use trivet_base::types::{Error, Reason};
use trivet_raft::{Group, Kind, Outgoing, ReadError, Transport};
use trivet_wire::proto::internal::{ConfirmQuestion, ConfirmedIndex};

use crate::changes::awaited::Awaited;
use crate::metrics;
use crate::reads::age::{AgeProof, AgeProofs};
use crate::shared::SharedState;

/// Maximum number of readers and replicas that wait for a confirmation, per shard. Further requests are refused as
/// overload.
pub const QUEUE_READS_MAX: usize = 16_384;
/// Timeout for each of two steps: the leader's response, and applying the confirmed index. A response normally takes
/// one or two round trips. A leader that takes longer than this timeout is about to be replaced.
const TIMEOUT: Duration = Duration::from_secs(1);
/// A replica that lags by more entries than this immediately refuses reads that need a proof. Applying this many
/// entries takes tens of milliseconds.
const ENTRIES_BEHIND_MAX: u64 = 4_096;
/// Retry delay for readers when no quorum responds.
const NO_QUORUM_RETRY: Duration = Duration::from_millis(100);
/// Smallest number of readers that the gate wakes together. Fewer responses would not pay for their system call.
const WAVE_READERS_MIN: usize = 16;
/// Maximum number of waves for one proof. Each delays the next confirmation by a turn of the scheduler.
const WAVES_MAX: usize = 4;

/// An entry in the gate's queue.
pub enum GateRequest {
    /// A reader of this replica. It gets the proof once this replica has applied the confirmed index.
    Reader {
        /// Receives the proof, or the reason why this replica has none.
        proven: oneshot::Sender<Result<AgeProof, Error>>,
        /// The number of reads for which the reader waits.
        reads: u32,
        /// Whether the reader waits until views have applied the changes that the proof covers ([`Awaited`]).
        awaited: bool,
    },
    /// Another replica of the group. It gets the confirmed index.
    Replica {
        /// Receives an encoded `ConfirmedIndex`, or the message of an error.
        answer: oneshot::Sender<Result<Bytes, String>>,
        /// Whether a reader at that replica waits until views have applied the changes.
        awaited: bool,
    },
    /// No reader waits: the proof is for later readers.
    Later,
}

impl GateRequest {
    /// Whether a reader waits until views have applied the changes.
    fn is_awaited(&self) -> bool {
        match self {
            GateRequest::Reader { awaited, .. } | GateRequest::Replica { awaited, .. } => *awaited,
            GateRequest::Later => false,
        }
    }

    /// The number of reads that the entry stands for.
    fn reads(&self) -> f64 {
        if let GateRequest::Reader { reads, .. } = self { (*reads).into() } else { 1.0 }
    }

    /// Whether the reader no longer waits.
    fn has_left(&self) -> bool {
        matches!(self, GateRequest::Reader { proven, .. } if proven.is_closed())
    }

    /// If the entry is the request of another replica, sends the index or the error to that replica and returns true.
    fn answer_replica(&mut self, index: &Result<u64, Error>) -> bool {
        if !matches!(self, GateRequest::Replica { .. }) {
            return false;
        }
        if let GateRequest::Replica { answer, .. } = std::mem::replace(self, GateRequest::Later) {
            let _ = answer.send(match index {
                Ok(index) => Ok(ConfirmedIndex { index: *index }.encode_to_vec().into()),
                Err(error) => Err(error.message.clone()),
            });
        }
        true
    }
}

/// The gate of one replica.
pub struct Gate {
    /// Confirms the leadership, and tells how far this replica has applied the log.
    pub group: Group,
    /// Source of monotonic time.
    pub clock: Clock,
    /// Connection to the leader.
    pub transport: Arc<dyn Transport>,
    /// The replica's applied state.
    pub shared: Arc<SharedState>,
    /// Keeps the newest proof for later readers.
    pub proofs: Arc<AgeProofs>,
    /// Records that a reader waits for views.
    pub awaited: Arc<Awaited>,
}

impl Gate {
    /// Serves the queue until its last sender is dropped.
    pub async fn run(self, mut queue: mpsc::Receiver<GateRequest>) {
        let gate_reads = ::metrics::histogram!(metrics::GATE_READS);
        let proofs_asked = ::metrics::counter!(metrics::PROOFS_ASKED);

        let mut waiting = Vec::new();
        let mut readers = Vec::new();
        while queue.recv_many(&mut waiting, QUEUE_READS_MAX).await > 0 {
            let count = waiting.len();
            waiting.retain(|one| !one.has_left());
            if waiting.len() < count {
                ::metrics::counter!(metrics::ABANDONED, "where" => "read").increment((count - waiting.len()) as u64);
            }
            if waiting.is_empty() {
                continue;
            }
            gate_reads.record(waiting.iter().map(GateRequest::reads).sum::<f64>());

            // Take the time before the confirmation begins: the index covers all writes acknowledged until then.
            let requested_at = self.clock.now();
            self.proofs.begin(requested_at);
            let index = self.confirmed_index(&mut waiting, &proofs_asked).await;

            // Other replicas need only the index. This replica's readers also wait until it is applied here.
            for mut one in waiting.drain(..) {
                if !one.answer_replica(&index)
                    && let GateRequest::Reader { proven: reader, .. } = one
                {
                    readers.push(reader);
                }
            }

            let proof = match index {
                Ok(index) => self.await_applied(index).await.map(|()| {
                    let requested_at = if planted::is(Bug::AgeUnderReported) { self.clock.now() } else { requested_at };
                    AgeProof { requested_at, epoch: self.shared.state.load().epoch, index }
                }),
                Err(error) => Err(error),
            };
            if let Ok(proof) = &proof {
                self.proofs.note(*proof);
            }
            wake_in_waves(&mut readers, &proof).await;
        }
    }

    /// Obtains a confirmed index for the waiting requests: from a quorum if this replica leads, or else from the
    /// leader.
    async fn confirmed_index(
        &self,
        waiting: &mut Vec<GateRequest>,
        proofs_asked: &::metrics::Counter,
    ) -> Result<u64, Error> {
        let leads = self.group.watch().borrow().is_leader();
        let awaited = waiting.iter().any(GateRequest::is_awaited);
        if !leads {
            // During an election, each of two replicas may believe that the other one leads. Refuse requests of
            // other replicas at once, so that the two do not wait for each other.
            let refused = Err(Error::new(Reason::NotLeader, "this replica does not lead the shard"));
            waiting.retain_mut(|one| !one.answer_replica(&refused));
            return self.request_index(awaited, proofs_asked).await;
        }

        if awaited {
            self.awaited.note();
        }
        let index = if waiting.iter().any(|one| matches!(one, GateRequest::Replica { .. })) {
            self.group.read_index_for_followers().await
        } else {
            self.group.read_index().await
        };

        // The reader also waits for changes that were written during the confirmation, so record the time again.
        if awaited {
            self.awaited.note();
        }
        index.map_err(|error| refusal(&error))
    }

    /// Requests a confirmed index from the leader.
    async fn request_index(&self, awaited: bool, proofs_asked: &::metrics::Counter) -> Result<u64, Error> {
        let mut status = self.group.watch();
        let leader = status.borrow_and_update().leader;
        let Some((replica, node)) = leader.filter(|(replica, _)| *replica != self.group.replica()) else {
            return Err(Error::new(Reason::NotLeader, "this replica knows no leader, so it cannot prove its age"));
        };

        proofs_asked.increment(1);
        let question = Outgoing {
            group: self.group.shard(),
            from: self.group.replica(),
            to: replica,
            kind: Kind::ReadIndex,
            payload: ConfirmQuestion { awaited }.encode_to_vec().into(),
        };
        let answered = self.transport.send(node, question);

        let deadline = self.clock.now() + TIMEOUT;
        let answer = timeout_at(deadline, async {
            tokio::select! {
                answer = answered => Some(answer),
                // An error means that the replica is stopping.
                _ = status.wait_for(|status| status.leader != leader) => None,
            }
        });

        let stale = |why: &dyn std::fmt::Display| unproven(why).with_leader(Some(node));
        match answer.await {
            Some(Some(Ok(Ok(payload)))) => {
                ConfirmedIndex::decode(payload).map(|confirmed| confirmed.index).map_err(|_| {
                    stale(&"the leader's response cannot be decoded; check that all nodes run compatible versions")
                })
            }
            Some(Some(Ok(Err(error)))) => Err(stale(&error)),
            Some(Some(Err(_))) => Err(stale(&"the connection to the leader broke")),
            Some(None) => Err(unproven(&"the leader has changed")),
            None => Err(stale(&"the leader did not answer in time")),
        }
    }

    /// Waits until this replica has applied the index.
    async fn await_applied(&self, index: u64) -> Result<(), Error> {
        let leader = self.group.watch().borrow().leader.map(|(_, node)| node);
        if index > self.group.applied().saturating_add(ENTRIES_BEHIND_MAX) {
            return Err(unproven(&"it lags far behind the leader").with_leader(leader));
        }

        match timeout_at(self.clock.now() + TIMEOUT, self.group.wait_applied(index)).await {
            Some(Ok(())) => Ok(()),
            Some(Err(_)) => Err(Error::new(Reason::NotReady, "the replica has stopped")),
            None => Err(unproven(&"it did not catch up in time").with_leader(leader)),
        }
    }
}

/// The error if this replica cannot prove the freshness that a reader needs. It refers the reader to the leader.
fn unproven(why: &dyn std::fmt::Display) -> Error {
    let text = format!("this replica cannot prove that it is fresh enough ({why}); read from the shard's leader");
    Error::new(Reason::TooStale, text)
}

/// Converts a failed confirmation into the reader's error.
fn refusal(error: &ReadError) -> Error {
    match error {
        ReadError::NotLeader { leader } => Error::new(Reason::NotLeader, "this replica does not lead the shard")
            .with_leader(leader.map(|(_, node)| node)),
        ReadError::NoQuorum => Error::new(Reason::NoQuorum, "a quorum of the shard's replicas does not respond")
            .with_retry_after(NO_QUORUM_RETRY),
        ReadError::Stopped => Error::new(Reason::NotReady, "the replica has stopped"),
    }
}

/// Sends the result to the readers in waves, and yields between them. A client can then process the responses of one
/// wave while the node prepares the next.
async fn wake_in_waves<T: Clone>(readers: &mut Vec<oneshot::Sender<T>>, result: &T) {
    let wave = readers.len().div_ceil(WAVES_MAX).max(WAVE_READERS_MIN);
    for (woken, reader) in readers.drain(..).enumerate() {
        if woken > 0 && woken % wave == 0 {
            yield_now().await;
        }
        let _ = reader.send(result.clone());
    }
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn many_readers_wake_in_a_few_waves_and_few_readers_at_once() {
        for (count, expected) in [(1, vec![1]), (16, vec![16]), (40, vec![16, 16, 8]), (1_000, vec![250; 4])] {
            let (mut readers, mut proofs): (Vec<_>, Vec<_>) = (0..count).map(|_| oneshot::channel()).unzip();
            let mut waking = pin!(wake_in_waves(&mut readers, &()));
            let mut waves = Vec::new();
            let mut is_done = false;
            while !is_done {
                is_done = waking.as_mut().now_or_never().is_some();
                waves.push(proofs.iter_mut().filter_map(|proof| proof.try_recv().ok()).count());
            }
            assert_eq!(waves, expected);
        }
    }
}
