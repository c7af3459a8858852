//! What the runner needs from a source.

use std::ops::Range;

use bytes::Bytes;
use futures::future::BoxFuture;
use trivet_base::types::RetainedLog;

use super::{Cursor, DocumentLayout, Event, Scope, SourceRow};
use crate::context::Failure;

/// The result of a call to a source. The runner adds the name of the connection to a failure.
pub type Call<'a, T> = BoxFuture<'a, Result<T, Failure>>;

/// One server or topic.
///
/// All calls reach the same server, and each has a timeout. The runner makes several calls at once. After a failure, or
/// after it has dropped a future, it drops the source and connects again. The exception is a failure of one table.
pub trait Source: Send + Sync {
    /// Forgets all earlier progress, and returns the cursor at which the link begins. For a database, that is the end of
    /// its log. For a topic, it is the oldest record.
    fn begin(&self) -> Call<'_, Cursor>;

    /// Opens the log after `from`. Some shards already have `applied`, which includes `from`. The link must stop if the
    /// log after `from` is gone, or if the server lacks a part of `applied`. The runner calls this once.
    fn follow<'a>(&'a self, from: &'a Cursor, applied: &'a Cursor) -> Call<'a, Box<dyn Log>>;

    /// A cursor that includes all changes that any reader could see before this call. The events of the log will cover
    /// it without further writes. The runner calls this five times a second, and once for each chunk.
    fn end(&self) -> Call<'_, Cursor>;

    /// Tells the source that no runner needs this part of the log again.
    fn confirm(&self, _stored: &Cursor) {}

    /// For a topic: a stored document without its excluded fields. `None` if it has none.
    fn without_excluded(&self, _document: &[u8]) -> Option<Bytes> {
        None
    }

    /// The tables of a database. `None` for a topic.
    fn tables(&self) -> Option<&dyn Tables>;
}

/// The changes of a source, in the order of their commits.
pub trait Log: Send {
    /// Waits for the next events. It fails if the server is silent for long. The runner may make long pauses.
    fn next(&mut self) -> Call<'_, Vec<Event>>;
}

/// Reads the tables of a database. A row has the same bytes as in the log.
pub trait Tables: Send + Sync {
    /// The schema of each table of the scope, or `None` if the server lacks it. The runner calls this before the
    /// other methods, and then regularly, also while it reads no log. Its plans have each result before the next call.
    fn describe(&self) -> Call<'_, Vec<Option<Schema>>>;

    /// Waits until new reads of these tables see each transaction of which `applied` has a part. A commit reaches the log
    /// first.
    fn wait_until_visible<'a>(&'a self, tables: Range<usize>, applied: &'a Cursor) -> Call<'a, ()>;

    /// Reads rows in the order of the primary key, from the start or after [`Chunk::next`].
    fn read<'a>(&'a self, table: usize, after: Option<&'a str>) -> Call<'a, Chunk>;

    /// Reads the rows with these primary keys, in any order. A key has the JSON of each column of [`Schema::primary`].
    /// A key that does not fit the types of the columns matches no row.
    fn look_up<'a>(&'a self, table: usize, keys: &'a [Vec<String>]) -> Call<'a, Found>;

    /// Whether the log has an event for each change of a schema. Otherwise only [`Tables::describe`] shows it.
    fn logs_schema_changes(&self) -> bool {
        true
    }

    /// Whether rows of a table can change at any time without an event. Then only a comparison proves its source age.
    fn has_unlogged_changes(&self, _table: usize) -> bool {
        false
    }

    /// About how many rows a table has, from the statistics of the server. Zero if it has none.
    fn estimate_rows(&self, _table: usize) -> Call<'_, u64> {
        Box::pin(async { Ok(0) })
    }

    /// Whether a table without a schema certainly does not exist. False if the user may only lack the right to see it.
    fn is_gone(&self, _table: usize) -> Call<'_, bool> {
        Box::pin(async { Ok(false) })
    }
}

/// Reaches the sources of links. The simulation replaces the real systems.
pub trait Sources: Send + Sync {
    /// Connects to a source, and checks its settings.
    fn connect(&self, scope: Scope) -> Call<'_, Box<dyn Source>>;

    /// The log that the server keeps only for this link. The runner also asks while the link is paused or has stopped.
    /// Fails with a lost position if the server has discarded that log.
    fn retained(&self, _scope: Scope) -> Call<'_, Option<RetainedLog>> {
        Box::pin(async { Ok(None) })
    }

    /// Removes what a dropped link has left on the server.
    fn remove(&self, _scope: Scope) -> Call<'_, ()> {
        Box::pin(async { Ok(()) })
    }
}

/// What the runner knows about a table of a source.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Schema {
    /// The names of all columns, including the excluded ones. With `include`, the runner keeps only the copied ones.
    pub columns: Vec<String>,
    /// The names of the columns of the primary key, in its order.
    pub primary: Vec<String>,
    /// A text that changes whenever documents may have changed without events, such as the types of the columns.
    pub fingerprint: String,
    /// Earlier fingerprints from which the table has come without a need for a copy. After a start, the tables of one
    /// part and server must all have had the fingerprints at the same index, or their present ones if they have fewer.
    pub earlier: Vec<String>,
    /// Shows whether the documents are still valid after a change of the fingerprint.
    pub layout: DocumentLayout,
    /// Why the link cannot copy or follow the table now, with the next step. Its rows stay, and only its source age grows.
    pub obstacle: Option<String>,
}

/// Consecutive rows of a table.
#[derive(Debug, Default)]
pub struct Chunk {
    /// The rows, in the order of the primary key.
    pub rows: Vec<SourceRow>,
    /// Where the next chunk begins, also for another runner. `None` at the end of the table.
    pub next: Option<String>,
}

/// The result of a look-up.
#[derive(Debug, Default)]
pub struct Found {
    /// The rows that exist, in any order.
    pub rows: Vec<SourceRow>,
    /// The indexes of the keys that the source cannot look up. Their rows may exist.
    pub unknown: Vec<usize>,
}

impl From<Vec<SourceRow>> for Found {
    fn from(rows: Vec<SourceRow>) -> Found {
        Found { rows, unknown: Vec::new() }
    }
}
