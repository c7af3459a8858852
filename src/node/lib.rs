//! The node. Puts its parts together, and answers the requests of other nodes.
//!
//! - `node`: starts and stops the parts; `options`: the configuration; `tuning`: options that change while it runs.
//! - `formation`: how a node with an empty directory becomes a member: it bootstraps a cluster or joins one.
//! - `peer_service`: receives the frames, snapshots and requests of other nodes; `answers`: answers their requests.
//! - `upgrade`: whether this build may open the store of an earlier release.
//! - `report`: what the node reports about itself.
//!
//! Guarantee: the node applies the desired state in the catalog, and resumes after a crash at any point. A request sent
//! to any node reaches a replica that can answer it.
//!
//! Out of scope: changing the desired state (`control`).

pub mod canaries;
pub mod checks;
pub mod membership;
pub mod monitor;
pub mod owners;
pub mod peers;
pub mod replicas;
pub mod router;
pub mod rules;
pub mod security;
pub mod transactions;
pub mod views;

mod answers;
mod formation;
#[allow(clippy::module_inception, reason = "the file that defines the node")]
mod node;
mod options;
mod peer_service;
mod report;
mod sizes;
#[doc(hidden)]
pub mod testing;
mod tuning;
mod upgrade;

pub use answers::{ChecksumAnswer, ChecksumAsk, KeysAsk, MiddleAsk, NoteChecksumAsk};
pub use node::Node;
pub use options::{NodeOptions, Processors};
pub use peer_service::PeerService;
pub use report::{NodeReport, ProcessorReport, ProcessorTime, ReportAsk, ShardReport, SpaceReport};
pub use sizes::{Sizes, Work};
pub use tuning::{Configuration, SettingValues, Tuning};
pub use upgrade::check_upgrade;
