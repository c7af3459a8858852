//! Moves the writes from one cluster of a pair to the other.
//!
//! A [`switch`] needs both clusters and loses nothing. [`promote()`] needs only the mirror, and loses the writes after
//! its cut. [`fence()`] stops the old primary, and [`rejoin()`] saves its lost writes and makes it the mirror.
//!
//! The mirror rows hold all progress. So a process may end after any step, and another one continues from the rows.
//! Each change of a row, each claim and each change of a table names the link id of one role. A process that was frozen
//! therefore changes nothing once that role has ended. Within a role, all processes work towards the same state.

mod fence;
mod file;
mod file_reader;
mod handover;
mod losses;
mod promote;
mod rejoin;
mod request;
mod rollback;
mod standby;
mod steps;
mod timeouts;

pub use fence::fence;
pub use file::Saved;
pub use file_reader::read_losses;
pub(super) use handover::{Rounds, advance_switch};
pub use promote::{Promoted, promote};
pub use rejoin::{Rejoined, rejoin};
pub use request::{Switched, cancel_switch, check_switch, switch};
pub use rollback::Undone;
pub(super) use standby::attend;
