//! Starts, finds, copies, checks and recovers the replicas of a node.

pub mod record;
pub mod registry;
pub mod owners;
pub mod start;
pub mod snapshot;
pub mod survivor;
pub mod checksum;
pub mod checking;
