//! How old the state of a replica can be at most, proven without wall clocks.
//!
//! Promise: an [`AgeProof`] belongs to one replica. It says that the replica's state contains every write to its range
//! that was acknowledged before the time `requested_at`. Applied writes are never undone, so a proof stays valid: the
//! age of the state is at most the time since `requested_at`.
//!
//! How a replica gets a proof: it records its own monotonic time as `requested_at`, requests the current log index from
//! the leader (from itself, if it leads), and waits until it has applied that index. The leader responds only after a
//! quorum has confirmed its leadership. So every entry committed before `requested_at` is at or before the index,
//! whichever node was leader then. The age is measured with one clock of one node, so the clocks of different nodes
//! need not agree. Message delays only make the age larger than it really is.
//!
//! When the range of the shard changes:
//! - A replica that has not applied a split yet still owns the child's keys. Its proof is valid for these keys too,
//!   because the child has not acknowledged any write before `requested_at`. If it had, the split would have been
//!   committed before `requested_at`, and the replica would have applied the split before it got the proof.
//! - The child starts without a proof. Its group has its own log, in which an index of the parent's log means nothing.
//! - A merge adds keys whose writes were never in this log. So a proof names the epoch that the replica had when the
//!   proof was made, and holds for that epoch only. The first read after the merge or split requests a new proof.
//! - A proof of a carrier holds for all its guests. A shard that joins later was sealed, and brings all its writes. A
//!   guest that leaves ends before the replica gets its next proof.
//!
//! Out of scope: errors of the monotonic clock itself, such as a pause that a hypervisor hides from its guest.

use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;
use trivet_base::types::Epoch;

/// A proof of how old a replica's state can be at most.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AgeProof {
    /// The replica's own time when it requested the proof. Its state contains every write that was acknowledged before
    /// this time.
    pub requested_at: Instant,
    /// The replica's epoch when the proof was made. The proof holds only for the range that the shard has in this
    /// epoch.
    pub epoch: Epoch,
    /// The confirmed index of the log, which includes all these writes.
    pub index: u64,
}

/// The newest proof of one replica, and when the replica last requested a proof.
#[derive(Debug, Default)]
pub struct AgeProofs {
    state: Mutex<ProofState>,
}

#[derive(Debug, Default)]
struct ProofState {
    newest: Option<AgeProof>,
    /// When the last attempt to get a proof began, whether or not it succeeded.
    attempted: Option<Instant>,
    /// The number of attempts since the replica has started.
    attempts: u64,
    /// Whether a new proof for later readers was requested, but the attempt to get it has not begun yet.
    requested: bool,
}

impl AgeProofs {
    /// Records that an attempt to get a proof begins.
    pub fn begin(&self, now: Instant) {
        let mut known = self.state.lock();
        known.attempted = Some(now);
        known.attempts += 1;
        known.requested = false;
    }

    /// The number of attempts that have begun.
    pub fn attempts(&self) -> u64 {
        self.state.lock().attempts
    }

    /// Stores a proof if it is newer than the stored one. A proof for a later epoch always counts as newer.
    pub fn note(&self, proof: AgeProof) {
        let mut known = self.state.lock();
        let rank = |proof: &AgeProof| (proof.epoch, proof.requested_at);
        if known.newest.is_none_or(|newest| rank(&newest) < rank(&proof)) {
            known.newest = Some(proof);
        }
    }

    /// The newest proof, if it holds for this epoch. Call this before reading the state, so that the state is at least
    /// as new as the proof says.
    pub fn known(&self, epoch: Epoch) -> Option<AgeProof> {
        self.newest().filter(|proof| proof.epoch == epoch)
    }

    /// The newest proof, whatever its epoch.
    pub fn newest(&self) -> Option<AgeProof> {
        self.state.lock().newest
    }

    /// Whether the caller should request a new proof for later readers. Returns `true` only if the last attempt began
    /// at least `interval` ago, and only to the first caller.
    pub fn request(&self, now: Instant, interval: Duration) -> bool {
        let mut known = self.state.lock();
        let due = known.attempted.is_none_or(|attempted| now.saturating_duration_since(attempted) >= interval);
        let mine = due && !known.requested;
        known.requested |= mine;
        mine
    }

    /// Undoes [`AgeProofs::request`]. Call this if the request for the proof could not be queued.
    pub fn cancel_request(&self) {
        self.state.lock().requested = false;
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    fn proof(requested_at: Instant, epoch: u64) -> AgeProof {
        AgeProof { requested_at, epoch: Epoch(epoch), index: 0 }
    }

    #[test]
    fn the_newest_freshness_proof_is_valid_only_in_its_own_epoch() {
        let begun = Clock::system().now();
        let later = begun + Duration::from_millis(5);
        let proofs = AgeProofs::default();
        assert_eq!(proofs.known(Epoch(1)), None);
        proofs.note(proof(later, 1));
        proofs.note(proof(begun, 1));
        assert_eq!(proofs.known(Epoch(1)), Some(proof(later, 1)), "an older proof changes nothing");
        assert_eq!(proofs.known(Epoch(2)), None, "no proof for this range");
        proofs.note(proof(begun, 2));
        assert_eq!(proofs.known(Epoch(2)), Some(proof(begun, 2)));
        assert_eq!(proofs.known(Epoch(1)), None);
        proofs.note(proof(later, 1));
        assert_eq!(proofs.known(Epoch(2)), Some(proof(begun, 2)), "a proof for an old range changes nothing");
    }

    #[test]
    fn only_one_reader_requests_the_next_freshness_proof_and_only_when_it_is_due() {
        let begun = Clock::system().now();
        let interval = Duration::from_millis(100);
        let proofs = AgeProofs::default();
        assert!(proofs.request(begun, interval));
        assert!(!proofs.request(begun, interval), "a round is already requested");
        proofs.begin(begun);
        assert!(!proofs.request(begun + interval / 2, interval));
        assert!(proofs.request(begun + interval, interval), "also if the last round has failed");
        proofs.cancel_request();
        assert!(proofs.request(begun + interval, interval));
    }
}
