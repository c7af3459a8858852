//! The part of a transaction that shards play. The node drives it (`node::transactions`).
//!
//! A transaction is a batch over keys of several shards. If they are all guests of one carrier, it is one command in
//! the carrier's log (`joint`). Otherwise it has two phases (`phases`), and each try is an *attempt*:
//!
//! 1. *Prepare*, in every shard but the coordinator, which owns the first key. The shard evaluates its part, stores the
//!    results in locks (`pending`) and votes with the timestamp of these locks.
//! 2. *Decide*, in the coordinator. It evaluates its own part, and chooses the version: not before any vote. It stores
//!    its versions, the outcome of the request and a commit record in one batch. This entry is the commit.
//! 3. *Finish*, in the other shards. Their locks become versions. Then the coordinator may *forget* its record.
//!
//! A shard that holds a lock for long asks the coordinator to *resolve* the attempt. Without a commit record, the
//! coordinator makes the attempt void. Transactions that want the same key wait first on the node of their coordinator
//! (`admission`), and then at the leader of the key (`turns`).
//!
//! Invariants
//! - No attempt is both committed and void: both are decided in the coordinator's log, and the first wins.
//! - Nothing changes a locked key, and the shard's timestamps pass the version when the lock ends. So the order of
//!   versions is a serial order.
//! - A finished version may lie below the shard's last timestamp, but never at or below its *resolved* timestamp
//!   ([`State::resolved`](crate::State::resolved)). Followers of changes and the horizon stop there, and readers wait
//!   for the locks on their keys (`waiting`).
//! - A shard without locks does no work for transactions.

mod admission;
mod codec;
mod coordinating;
mod joint;
mod key_queues;
#[cfg(test)]
mod model;
mod pending;
mod phases;
mod steps;
mod turns;
mod waiting;

pub use admission::{KeyAdmission, KeyClaim};
pub use codec::{decode_answer, encode_answer};
pub use coordinating::Coordinating;
pub(crate) use coordinating::Coordination;
pub(crate) use joint::{Joints, Neighbours};
pub use pending::{Decision, Effect, Lock, Pending};
pub use steps::{
    Attempt, Ballot, CLOCKS_APART_MS, Decide, Decided, Places, TransactionStep, Vote, check_clocks, first_failure,
};
pub(crate) use turns::Turns;
pub use turns::{Turn, seniority};
pub(crate) use waiting::{CoveredProofs, KeySpan};
