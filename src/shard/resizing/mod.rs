//! Splits and merges shards, and finds the key at which a split halves their bytes or their load.

pub mod load;
pub mod merging;
pub mod middle;
pub mod sample;
pub mod splitting;
