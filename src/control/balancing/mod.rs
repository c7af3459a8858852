//! Measures the load, and carries out what `placement` decides: moves, splits, merges and changes of carriers.
//!
//! `balance` runs the rounds, with the load from `measurements`. Each round also plans `carriers` and `sizes`.
//! `families` finds the tables that are placed together, and `call_mix` measures their calls. `slices` splits and merges
//! them together, and `new_members` places a new table beside them.

pub mod balance;
pub mod call_mix;
pub mod carriers;
pub mod families;
pub mod hot_keys;
pub mod measurements;
pub mod new_members;
pub mod sizes;
pub mod slices;
