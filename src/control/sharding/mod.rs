//! Describes, splits, merges and moves single shards.

pub mod copies;
pub mod guests;
pub mod merges;
pub mod moves;
pub mod shards;
pub mod splits;
