//! Carriers: shards that own no keys, and whose logs serve other shards, their *guests*.
//!
//! Promise: a guest behaves like a shard with a group of its own. It keeps its id, range, timestamps, history and
//! outcomes. But one entry of the carrier's log contains the commands of many guests, and one confirmation of the
//! carrier's leadership serves the reads of all guests. No data is copied when a shard joins or leaves.
//!
//! A shard *joins* like the right shard of a merge: its own log seals it, and then an entry of the carrier's log takes
//! its state and ends its group. A guest *leaves* like the child of a split: an entry of the carrier's log gives it a
//! new group. A guest leaves before it is split, merged or moved, so these changes know nothing about carriers.
//!
//! Invariants
//! - One log at a time changes a shard. A carrier refuses the pieces of a guest that has left, and the readers of such
//!   a guest fail before the carrier publishes its next position
//!   ([`SharedState::end`](crate::shared::SharedState::end)).
//! - The states of the guests and the log position of the carrier are in one batch.
//! - A shard joins only if it is durably sealed on the node of every member of the carrier, as in `resizing::merging`.
//!   A member that is added later begins with a snapshot.
//! - Each group of a shard has a generation of its own and new replica ids. A node creates the replica of a new group
//!   only after the replica of the former group has stopped (`departure`).
//! - An entry ends the guests of a dropped table, because a transaction over several guests must find the same guests
//!   on every replica. A node removes them without an entry only if no such transaction can lie ahead in the log. The
//!   replicas of a carrier may then differ in these guests, which no client can read.

mod departure;
mod guests;
#[cfg(test)]
pub(crate) mod tests;

pub use departure::Departure;
pub use guests::Guests;
pub(super) use guests::advance;
