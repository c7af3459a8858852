//! Links as plain values.
//!
//! A link copies the rows of a table to another system, and then follows their changes. The catalog stores what the
//! operator wants ([`LinkRow`]). A *runner*, a process outside the nodes, does the work and writes what it has done
//! ([`LinkStatus`]) to the table [`LINKS_TABLE`]. Neither contains an address or a secret.

mod definition;
mod keys;
mod offer;
mod status;
#[cfg(test)]
mod tests;

pub use definition::{Link, LinkAction, LinkId, LinkRequests, LinkRow, LinkSource, LinkTarget, OnBadRow};
pub use keys::{LINKS_TABLE, RUNNERS_TAG};
pub use offer::{ConnectionKind, ConnectionOffer, RunnerOffer};
pub use status::{LinkReport, LinkState, LinkStatus};
