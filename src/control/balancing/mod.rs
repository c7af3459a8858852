//! Measures the load, and carries out what `placement` decides: moves, splits, merges and changes of carriers.
//!
//! `balance` runs the rounds, with the load from `measurements`. Each round also plans `carriers` and `sizes`.
//! `table_groups` and `order_tables` find the tables that belong on the same nodes.

pub mod balance;
pub mod carriers;
pub mod hot_keys;
pub mod measurements;
pub mod order_tables;
pub mod sizes;
pub mod table_groups;
