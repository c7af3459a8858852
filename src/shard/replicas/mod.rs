//! Starts, finds, copies, checks and recovers the replicas of a node.

pub mod checking;
pub mod checksum;
pub mod owners;
pub mod record;
pub mod registry;
pub mod snapshot;
pub mod start;
pub mod survivor;
