//! Selects the node for each attempt of a call, and retries the call until its deadline.

pub mod core;
pub mod map;
pub mod topologies;
pub mod replicas;
pub mod retry;
pub mod window;
pub mod own_node;
pub mod known_rules;
