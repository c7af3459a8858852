//! The part of a shard in keeping the local views of its table fresh.
//!
//! A table can have an *owner*: a field such as `user_id`. The *home* of an owner is the shard with the slot of its tag.
//! A fresh read of the owner's rows in a *local view* asks only that shard. So the home must know of every other shard
//! with a write for this owner that the view may lack:
//!
//! 1. A shard refuses a write whose new or replaced value has its home elsewhere, unless it has a *permit* (`permits`).
//! 2. Its leader stores a *notice* in the home. Only then does it log the permit, and the write is repeated.
//! 3. Later, the home's leader revokes the permit, waits until the views have the writes, and removes the notice.
//!
//! Invariant: while a home lists a view as local, the view has applied every write to another shard for an owner of
//! this home, unless a notice names that owner and that shard.
//!
//! `state` has what the shard stores and how commands change it, and `codec` the formats.
//!
//! Out of scope: sending these commands (`node::owners`), and the reads (`node::router`).

mod codec;
mod permits;
pub mod refusals;
pub mod state;
#[cfg(test)]
mod tests;
