//! Describes, splits, merges and moves single shards.

pub mod shards;
pub mod splits;
pub mod merges;
pub mod moves;
pub mod guests;
pub mod copies;
