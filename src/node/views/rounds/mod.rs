//! Maintains the views with cuts. Each *round* leads such a view from one snapshot of its tables to the next.
//!
//! - `drivers` runs a `driver` for each view whose anchor this node leads. It decides when a round begins, and `idle`
//!   lets it wait for a write.
//! - `round` leads all inputs to the goal, and stores the cut. The leader of each input's shard computes one `page` at
//!   a time, and keeps nothing between two pages.
//! - `commands` reaches the shards of the view, which store all progress (`shard::views`).
//! - `documents` reads an input at a cut, for comparisons.

mod commands;
mod documents;
mod driver;
mod drivers;
mod idle;
mod page;
mod round;

pub(crate) use commands::{ROUND_COMMAND, RoundStatusAsk};
pub(crate) use documents::DocumentsAsk;
pub(super) use documents::{documents_at_cut, table_of};
pub use drivers::Rounds;
pub(crate) use idle::AwaitWriteAsk;
pub(crate) use page::RoundPageAsk;
