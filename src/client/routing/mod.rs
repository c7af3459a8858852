//! Selects the node for each attempt of a call, and retries the call until its deadline.
//!
//! `core` runs the loop of attempts, with these parts:
//!
//! - `map` knows the nodes, tables and shards, and `topologies` keeps it current. `pool` has the connections.
//! - `replicas` selects the node for an attempt, and `retry` decides what follows a failed one.
//! - `endpoints` carries the calls of a client that cannot reach the nodes at their own addresses.
//! - `known_rules` holds the rules of operators, which can change the class of a call.
//! - `window` limits the unary calls in progress.
//! - `own_node` is the client inside a node, which leaves all of this to its node.
//! - `service_calls` lets such a client send a whole call of a service to the leader of a key.

pub mod core;
pub mod endpoints;
pub mod known_rules;
pub mod map;
pub mod own_node;
pub mod pool;
pub mod replicas;
pub mod retry;
pub(crate) mod service_calls;
pub mod topologies;
pub mod window;
