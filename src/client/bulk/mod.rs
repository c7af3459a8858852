//! The parts that backups, imports, exports, rollbacks, links and mirrors share to move many rows.
//!
//! - A [`PageReader`] reads one table from its start, whichever table takes its name meanwhile.
//! - A [`TableReader`] adds positions, so that a caller can begin at any key.
//! - A [`TableComparison`] finds the differences between two readers.
//! - A [`RowWriter`] writes rows with their expiry times, also if the local clock is wrong.
//!
//! Each caller decides how many requests are in flight, and how it saves its progress.
//!
//! Two groups of methods of [`Table`](crate::Table) also lie here: `rollback` returns many keys to an earlier moment,
//! and `feed` has the writes of a link's runner.

mod comparison;
pub(crate) mod feed;
mod reader;
pub(crate) mod rollback;
mod writer;

pub use comparison::{ComparedKeys, Mismatch, TableComparison};
pub use reader::{PageReader, TableReader, is_history_gone, is_table_replaced};
pub use writer::{EXPIRY_ERROR_MS_MAX, RowWriter};
