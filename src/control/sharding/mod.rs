//! Describes, splits, merges and moves single shards.
//!
//! A guest leaves its carrier before any such change (`guests`). `copies` counts present and desired voters.

pub mod copies;
pub mod guests;
pub mod merges;
pub mod moves;
pub mod shards;
pub mod splits;
