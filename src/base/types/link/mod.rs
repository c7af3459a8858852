//! Links as plain values.
//!
//! A link copies rows between a table and another system, and then follows their changes. The catalog stores what
//! the operator wants ([`LinkRow`]). A *runner*, a process outside the nodes, does the work and writes what it has
//! done ([`LinkStatus`]) to the table [`LINKS_TABLE`]. Neither contains an address or a secret.

mod alteration;
mod cause;
mod check;
mod definition;
mod keys;
mod offer;
mod row;
mod status;
mod tables;
#[cfg(test)]
mod tests;
mod verification;

pub use cause::LinkCause;
pub use definition::{Cascades, Link, LinkSource, LinkTarget, LinkedTable, OnBadRow, TopicFormat};
pub use keys::{LINKS_TABLE, RUNNERS_TAG};
pub use offer::{ConnectionKind, ConnectionOffer, PeerOffer, RunnerOffer};
pub use row::{FirstCopy, LinkAction, LinkId, LinkRequests, LinkRow};
pub use status::{LinkCopy, LinkReport, LinkState, LinkStatus, RetainedLog};
pub use tables::SourceTable;
pub use verification::{Difference, Verification};
