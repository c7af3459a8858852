//! Nodes that join, leave, lag, lose their data or get a new release.

pub mod members;
pub mod node_states;
pub mod arrivals;
pub mod levels;
pub mod recovery;
pub mod repairs;
pub mod lag;
