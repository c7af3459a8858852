//! Nodes that join, leave, lag, lose their data or get a new release.

pub mod arrivals;
pub mod lag;
pub mod levels;
pub mod members;
pub mod node_states;
pub mod recovery;
pub mod repairs;
