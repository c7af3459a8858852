//! Starts, finds, copies, checks and recovers the replicas of a node.
//!
//! - `record` stores which replicas exist, and `owners` finds the owner of a stored range.
//! - `start` creates the handle of a replica, and `registry` finds a handle by its shard.
//! - `snapshot` copies a shard for a replica that lags too far behind.
//! - `checksum` sums the content at one log position, and `checking` offers that to the node.
//! - `survivor` continues a group that has lost its quorum.

pub mod checking;
pub mod checksum;
pub mod owners;
pub mod record;
pub mod registry;
pub mod snapshot;
pub mod start;
pub mod survivor;
