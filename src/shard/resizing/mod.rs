//! Splits and merges shards, and finds the key at which a split halves their bytes or their load.
//!
//! `entries` proposes the log entries. `splitting` and `merging` apply them, and move no data. `middle` finds the split
//! key by bytes. `load` counts the requests, and keeps a `sample` of their keys.

mod entries;
pub mod load;
pub mod merging;
pub mod middle;
pub mod sample;
pub mod splitting;
