//! Measures the load, and carries out what `placement` decides: moves, splits, merges and changes of carriers.

pub mod balance;
pub mod sizes;
pub mod carriers;
pub mod measurements;
pub mod table_groups;
pub mod order_tables;
pub mod hot_keys;
