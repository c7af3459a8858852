//! What the runner needs from a source.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::BoxFuture;
use trivet_base::types::{RetainedLog, SourceTable};

use super::{Cursor, Span};
use crate::context::{Context, Failure};

/// A chunk of a table, or a list of events, takes no further row once it has this many rows.
pub const CHUNK_ROWS_MAX: usize = 4_000;
/// The same for the bytes of its keys and documents.
pub const CHUNK_BYTES_MAX: usize = 2 << 20;

/// The result of a call to a source. The runner adds the name of the connection to a failure.
pub type Call<'a, T> = BoxFuture<'a, Result<T, Failure>>;

/// The part of a link that one source serves.
#[derive(Clone)]
pub struct Scope {
    /// The link.
    pub context: Context,
    /// The name of the connection.
    pub connection: String,
    /// The tables of `from.tables`. Calls and events name them by their index. A server may have only some of them.
    pub tables: Arc<[SourceTable]>,
}

impl Scope {
    /// The scope of each connection of `from.connections`. The definition must be valid.
    pub(crate) fn all(context: &Context) -> Vec<Scope> {
        let tables: Arc<[_]> = context.link.source_tables().expect("the runner has checked the definition").into();
        let scope =
            |name: &String| Scope { context: context.clone(), connection: name.clone(), tables: tables.clone() };
        context.link.from.connections.iter().map(scope).collect()
    }

    /// The value of the field `_from` for the rows of a table, such as `db0/shop.orders_7`.
    pub fn origin(&self, table: usize) -> String {
        format!("{}/{}", self.connection, self.tables[table])
    }
}

/// One server or topic.
///
/// All calls reach the same server, and each has a timeout. The runner makes several calls at once. After a failure, or
/// after it has dropped a future, it drops the source and connects again.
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
    /// The schema of each table of the scope, or `None` if the server lacks it. Stops the link if a table cannot be
    /// linked. The runner calls this before the other methods, and then regularly.
    fn describe(&self) -> Call<'_, Vec<Option<Schema>>>;

    /// Waits until new reads see each transaction of which `applied` has a part. A commit reaches the log first.
    fn wait_until_visible<'a>(&'a self, applied: &'a Cursor) -> Call<'a, ()>;

    /// Reads rows in the order of the primary key, from the start or after [`Chunk::next`].
    fn read<'a>(&'a self, table: usize, after: Option<&'a str>) -> Call<'a, Chunk>;

    /// Reads the rows with these primary keys, in any order. A key has the JSON of each column of [`Schema::primary`].
    /// A key that does not fit the types of the columns matches no row.
    fn look_up<'a>(&'a self, table: usize, keys: &'a [Vec<String>]) -> Call<'a, Vec<SourceRow>>;
}

/// Reaches the sources of links. The simulation replaces the real systems.
pub trait Sources: Send + Sync {
    /// Connects to a source, and checks its settings.
    fn connect(&self, scope: Scope) -> Call<'_, Box<dyn Source>>;

    /// The log that the server keeps only for this link. The runner also asks while the link is paused or has stopped.
    fn retained(&self, _scope: Scope) -> Call<'_, Option<RetainedLog>> {
        Box::pin(async { Ok(None) })
    }

    /// Removes what a dropped link has left on the server.
    fn remove(&self, _scope: Scope) -> Call<'_, ()> {
        Box::pin(async { Ok(()) })
    }
}

/// What the runner knows about a table of a source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schema {
    /// The names of all columns, including the excluded ones.
    pub columns: Vec<String>,
    /// The names of the columns of the primary key, in its order.
    pub primary: Vec<String>,
    /// A text that changes whenever documents may have changed without events, such as the types of the columns.
    pub fingerprint: String,
}

/// Consecutive rows of a table.
#[derive(Debug, Default)]
pub struct Chunk {
    /// The rows.
    pub rows: Vec<SourceRow>,
    /// Where the next chunk begins, also for another runner. `None` at the end of the table.
    pub next: Option<String>,
}

/// One step of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The part of the log that has been read with this event. A shard whose cursor contains it has the event. So the
    /// end of the span must be the same whenever the event is read.
    pub span: Span,
    /// What has happened.
    pub kind: EventKind,
}

/// What an event does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// A row has changed. Only committed changes are events.
    Changed {
        /// The table. Zero for a topic.
        table: usize,
        /// The key before an update or a deletion.
        old: Option<SourceKey>,
        /// The row after an insertion or an update.
        new: Option<SourceRow>,
    },
    /// Rows of these tables may have changed without events, as by `TRUNCATE` or `ALTER TABLE`.
    Altered(Vec<usize>),
    /// Only the cursor advances, as at the end of a transaction.
    Passed,
}

/// The key of a row of a source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SourceKey {
    /// The key in Trivet's table.
    Valid(Bytes),
    /// The row has no valid key. The text names it in its dead letter.
    Missing(String),
}

/// A row of a source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceRow {
    /// Its key.
    pub key: SourceKey,
    /// Its document, or why it is a dead letter. The reason repeats no value.
    pub value: Result<Bytes, String>,
    /// The fields of the document that keep their stored values, because the log lacks them.
    pub kept: Vec<String>,
}

impl SourceKey {
    /// The key, if the row has one.
    pub fn valid(&self) -> Option<&Bytes> {
        if let SourceKey::Valid(key) = self { Some(key) } else { None }
    }

    /// The key, or the name of a row without one.
    pub fn as_bytes(&self) -> &[u8] {
        match self {
            SourceKey::Valid(key) => key,
            SourceKey::Missing(name) => name.as_bytes(),
        }
    }
}

impl SourceRow {
    /// The size of its key and its document.
    pub fn bytes(&self) -> usize {
        self.key.as_bytes().len() + self.value.as_ref().map_or_else(String::len, Bytes::len)
    }
}

impl Event {
    /// The size of its keys and its document.
    pub fn bytes(&self) -> usize {
        let EventKind::Changed { old, new, .. } = &self.kind else { return 0 };
        old.as_ref().map_or(0, |key| key.as_bytes().len()) + new.as_ref().map_or(0, SourceRow::bytes)
    }
}
