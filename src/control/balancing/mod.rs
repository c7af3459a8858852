//! Measures the load, and carries out what `placement` decides: moves, splits, merges and changes of carriers.

pub mod balance;
pub mod carriers;
pub mod hot_keys;
pub mod measurements;
pub mod order_tables;
pub mod sizes;
pub mod table_groups;
