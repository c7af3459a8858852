//! Waits until a replica is as fresh as a read requires, and requests proofs of age from the gate.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, Wait, timeout_at, waiting};
use trivet_base::types::{Epoch, Error, ReadLevel, Reason, Result, Timestamp};

use crate::handle::{OVERLOADED_RETRY, Shard};
use crate::reads::age::AgeProof;
use crate::reads::gate::GateRequest;
use crate::state::State;

/// How long an `at_least` read waits for its version to be replicated before a proof is requested from the leader. A
/// follower that keeps up gets the version with the leader's next message.
const REPLICATION_WAIT: Duration = Duration::from_millis(5);
/// While a replica serves reads at level `any`, it renews its proof at this interval, so that its responses can say how
/// old they are.
const ANY_PROOF_INTERVAL: Duration = Duration::from_secs(1);

impl Shard {
    /// Waits until the replica can serve a read at this level. Returns the newest proof that the response can rely on.
    /// Call this before reading the state, so that the state is at least as new as the proof says.
    pub(super) async fn await_freshness(
        &self,
        level: ReadLevel,
        epoch: Epoch,
        deadline: Instant,
    ) -> Result<Option<AgeProof>> {
        if self.shared.state.load().sealed_for.is_some() || self.has_left() {
            return Err(self.wrong_epoch());
        }
        self.check_undamaged()?;

        let known = self.proof(epoch);
        let needs_proof = match level {
            ReadLevel::Any => {
                self.prove_again_after(ANY_PROOF_INTERVAL);
                false
            }
            ReadLevel::MaxAge(age) => {
                let now = self.clock.now();
                let old = known.is_none_or(|proof| now.saturating_duration_since(proof.requested_at) > age);
                if !old {
                    // Renew the proof after half of the allowed age, so that later readers need not wait.
                    self.prove_again_after(age / 2);
                }
                old
            }
            ReadLevel::AtLeast(token) => !Box::pin(self.await_version(token.timestamp, deadline)).await,
            ReadLevel::AsOf(at) if self.state().last_timestamp >= at => false,
            ReadLevel::AsOf(_) if !self.is_leader() => return Err(self.not_leader()),
            ReadLevel::AsOf(_) | ReadLevel::Linearizable => true,
        };
        if !needs_proof {
            return Ok(known);
        }

        let proof = self.prove(1, deadline, false).await?;
        // If the range has changed meanwhile, the proof is for the new range.
        if proof.epoch == epoch { Ok(Some(proof)) } else { Err(self.wrong_epoch()) }
    }

    /// The newest proof, if it holds for this epoch. Call this before reading the state.
    pub(crate) fn proof(&self, epoch: Epoch) -> Option<AgeProof> {
        match self.carrier() {
            None => self.line.proofs.known(epoch),
            Some(_) => self.as_guest(self.line.proofs.newest()?).filter(|proof| proof.epoch == epoch),
        }
    }

    /// Applies the carrier's proof of age to this guest. Returns `None` if the guest has left the carrier.
    fn as_guest(&self, proof: AgeProof) -> Option<AgeProof> {
        (!self.has_left()).then(|| AgeProof { epoch: self.shared.state.load().epoch, ..proof })
    }

    /// Whether everything up to this version is applied, or arrives within `REPLICATION_WAIT`.
    async fn await_version(&self, timestamp: Timestamp, deadline: Instant) -> bool {
        if self.state().last_timestamp >= timestamp {
            return true;
        }
        // A leader gets no versions from other replicas. If it has not applied this version, the version belongs to
        // another shard, or this leader is new and still applying its log. Waiting for a proof helps in both cases.
        if self.is_leader() {
            return false;
        }

        let mut applied = self.applied();
        let arrives = applied.wait_for(|&applied| applied >= timestamp);
        matches!(timeout_at(deadline.min(self.clock.now() + REPLICATION_WAIT), arrives).await, Some(Ok(_)))
    }

    /// Requests a proof for later readers, if the last one was requested at least `interval` ago. Does not wait for the
    /// proof.
    #[doc(hidden)]
    pub fn prove_again_after(&self, interval: Duration) {
        if self.line.proofs.request(self.clock.now(), interval) && self.line.gate.try_send(GateRequest::Later).is_err()
        {
            self.line.proofs.cancel_request();
        }
    }

    /// Confirms that this replica leads, and that its state holds every write acknowledged before the call.
    pub async fn confirm(&self, deadline: Instant) -> Result<()> {
        if !self.is_leader() {
            return Err(self.not_leader());
        }
        self.catch_up(deadline, false).await
    }

    /// Waits until the state of this replica, whatever its role, contains every write acknowledged before the call.
    ///
    /// If `awaited` is set, view maintenance is notified that a reader waits for views to apply these writes.
    ///
    /// Errors: `TOO_STALE`, naming the leader, if this replica cannot prove its freshness.
    pub async fn catch_up(&self, deadline: Instant, awaited: bool) -> Result<()> {
        self.prove(1, deadline, awaited).await.map(|_| ())
    }

    /// Whether this replica has proven that it contains every write acknowledged before a time.
    #[doc(hidden)]
    pub fn has_caught_up_since(&self, time: Instant) -> bool {
        self.proof(self.epoch()).is_some_and(|proof| proof.requested_at >= time)
    }

    /// Like [`Shard::catch_up`]. Returns the state at the call, if that already had a version of each of these writes.
    #[doc(hidden)]
    pub async fn confirm_state(&self, deadline: Instant, awaited: bool) -> Result<Option<Arc<State>>> {
        // Read the index first, so that the state includes it.
        let applied = self.line.group.applied();
        let state = self.state();

        let proof = self.prove(1, deadline, awaited).await?;
        let was_current = proof.index <= applied || planted::is(Bug::StateBeforeConfirmation);
        Ok(Some(state).filter(|state| was_current && state.epoch == proof.epoch && !state.pending.has_locks()))
    }

    /// Waits at the gate for a proof. Afterwards, the state of this replica, whatever its role, contains every write
    /// acknowledged before the call.
    pub(super) async fn prove(&self, reads: u32, deadline: Instant, awaited: bool) -> Result<AgeProof> {
        if planted::is(Bug::UnconfirmedRead) && self.is_leader() {
            return Ok(AgeProof { requested_at: self.clock.now(), epoch: self.state().epoch, index: 0 });
        }

        let (reader, proven) = oneshot::channel();
        self.line.gate.try_send(GateRequest::Reader { proven: reader, reads, awaited }).map_err(|_| {
            Error::new(Reason::Overloaded, "too many reads wait for this shard; slow down")
                .with_retry_after(OVERLOADED_RETRY)
        })?;

        match timeout_at(deadline, waiting(Wait::Quorum, proven)).await {
            Some(Ok(proof)) if self.carrier().is_some() => self.as_guest(proof?).ok_or_else(|| self.wrong_epoch()),
            Some(Ok(proof)) => proof,
            Some(Err(_)) => {
                Err(Error::new(Reason::NotReady, "the replica has stopped; send the request to another replica"))
            }
            None => Err(Error::new(
                Reason::DeadlineExceeded,
                "the leader of the shard could not be confirmed before the deadline; try again, or use a longer deadline",
            )),
        }
    }
}
