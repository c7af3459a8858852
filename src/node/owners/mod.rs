//! Keeps the views of a table with an owner local. `shard::owners` explains homes, permits and notices.
//!
//! The catalog only names the owner. The leader of each shard does the rest, so a shard that is down holds up only the
//! notices that name it.
//!
//! - `leaders` runs two tasks for each such shard that this node leads.
//! - `notifier` is the task of a source: it stores notices in the homes, and logs their permits.
//! - `keeper` is the task of a home: it follows the owner in the catalog, makes views local and removes notices.
//!   `settling` finds out how far it may go.
//! - `questions` are the requests between the leaders, and `status` compares their answers with the catalog.
//!
//! Out of scope: the reads of local views (`router`), and their rows (`views`).

mod keeper;
mod leaders;
pub mod metrics;
mod notifier;
mod questions;
mod settling;
mod status;

pub(crate) use leaders::run;
pub(crate) use questions::{NoticeAsk, OwnershipAsk, RevokeAsk};
pub use status::{OwnerStatus, status};

pub use crate::router::owner_path_of;
