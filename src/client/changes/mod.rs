//! Follows the changes of a table page by page.
//!
//! The pages report every version exactly once, and the versions of a key in order. A program can store the cursor of a
//! page together with its own results, and later resume from that cursor in any process. It then misses no change and
//! gets none twice, even if nodes fail or shards are split in between. `following` implements this. `between` reads the
//! changes between two versions, and then ends.
//!
//! A consumer without a start position begins with the changes made from now on. It requests its position as soon as it
//! is created, and later writes of the same client wait until the position is known ([`StartingConsumers`]). So the consumer
//! sees all these writes, even if its first page is read much later.

pub mod between;
pub mod following;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, FutureExt};
use futures::{Stream, TryStreamExt, stream};
use parking_lot::Mutex;
use tokio::sync::Notify;
use trivet_base::keyspace::Layout;
use trivet_base::runtime;
use trivet_base::types::{
    Answer, Change, ChangeKind, ChangesPage, ChangesRequest, Error, Reason, Request, Response, Result, ScanBounds,
    Timestamp,
};

use crate::Table;
use crate::changes::following::{Ask, Following};
use crate::routing::map::Anchor;

/// Default interval after which a page is returned even without changes.
const EVERY: Duration = Duration::from_secs(1);
/// Longest time that a write waits until the new consumers of its table know their positions. It is limited so that an
/// unreachable shard does not block writes to other shards.
const BEGIN_MAX: Duration = Duration::from_secs(1);

/// Options for following the changes of a table. Created by [`Table::changes`].
#[derive(Clone)]
pub struct Changes {
    table: Table,
    request: ChangesRequest,
}

/// A consumer of the changes of a table.
pub struct Followed {
    following: Following<TableRequests>,
}

struct TableRequests {
    table: Table,
}

/// The consumers of one client that do not know their start position yet.
#[derive(Default)]
pub(super) struct StartingConsumers {
    /// Number of these consumers. While it is 0, writes need not lock `tables`.
    open: AtomicUsize,
    /// The table of each consumer.
    tables: Mutex<Vec<Arc<str>>>,
    ended: Notify,
}

/// The registration of one consumer in [`StartingConsumers`]. It is dropped when the consumer's position is known.
struct StartingConsumer {
    all: Arc<StartingConsumers>,
    table: Arc<str>,
}

impl StartingConsumers {
    fn begin(self: &Arc<Self>, table: &Arc<str>) -> StartingConsumer {
        self.tables.lock().push(table.clone());
        self.open.fetch_add(1, Ordering::SeqCst);
        StartingConsumer { all: self.clone(), table: table.clone() }
    }

    fn are_open(&self, table: &str) -> bool {
        self.open.load(Ordering::SeqCst) > 0 && self.tables.lock().iter().any(|open| **open == *table)
    }

    /// Waits until all new consumers of this table know their positions, but at most [`BEGIN_MAX`].
    pub(super) async fn settled(&self, table: &str) {
        if !self.are_open(table) {
            return;
        }

        let settled = async {
            loop {
                let mut ended = std::pin::pin!(self.ended.notified());
                // Register before checking the tables, so that no notification is missed.
                ended.as_mut().enable();
                if !self.are_open(table) {
                    return;
                }
                ended.await;
            }
        };
        // After this time the write proceeds anyway.
        let _ = runtime::timeout(BEGIN_MAX, settled).await;
    }
}

impl Drop for StartingConsumer {
    fn drop(&mut self) {
        let mut tables = self.all.tables.lock();
        if let Some(at) = tables.iter().position(|table| *table == self.table) {
            tables.swap_remove(at);
        }
        drop(tables);
        self.all.open.fetch_sub(1, Ordering::SeqCst);
        self.all.ended.notify_waiters();
    }
}

impl Changes {
    pub(super) fn new(table: Table, bounds: ScanBounds) -> Changes {
        Changes { table, request: ChangesRequest { bounds, wait: EVERY, ..ChangesRequest::default() } }
    }

    /// Resumes after the page that contained this cursor.
    pub fn resume(mut self, cursor: Bytes) -> Changes {
        self.request.cursor = Some(cursor);
        self.request.after = None;
        self
    }

    /// Starts after this version or timestamp instead of now. If the start is older than the history window, the first
    /// page fails with `CURSOR_TRIMMED`.
    pub fn after(mut self, version: Timestamp) -> Changes {
        self.request.cursor = None;
        self.request.after = Some(version);
        self
    }

    /// Reports with each change the version that it replaced.
    pub fn with_previous(mut self) -> Changes {
        self.request.with_previous = true;
        self
    }

    /// Reports only changes of this kind.
    pub fn only(mut self, kind: ChangeKind) -> Changes {
        self.request.only = Some(kind);
        self
    }

    /// Limits a page to this many changes per shard.
    pub fn page(mut self, changes: usize) -> Changes {
        self.request.changes_max = changes;
        self
    }

    /// Returns a page at least this often, even without changes. Such a page still reports its age.
    pub fn every(mut self, interval: Duration) -> Changes {
        self.request.wait = interval;
        self
    }

    /// Starts to follow the changes. Errors are reported when the first page is read.
    ///
    /// Without a cursor or a start version, the consumer gets all writes that this client makes after this call. From
    /// other clients, it gets the writes made after its start position was fixed. Within a Tokio runtime, the position
    /// is fixed soon after this call, and at the latest when the first page is returned. Otherwise it is fixed only
    /// when the first page is read.
    pub fn follow(self) -> Followed {
        let core = self.table.core.clone();
        let table = self.table.name.clone();
        let begins_now = self.request.cursor.is_none() && self.request.after.is_none();
        let mut following = Following::new(TableRequests { table: self.table }, core.clock.clone(), self.request);

        if begins_now && tokio::runtime::Handle::try_current().is_ok() {
            following.begin_ahead(core.starting_consumers.begin(&table));
        }
        Followed { following }
    }
}

impl Followed {
    /// Returns the next page as soon as there are changes, or an empty one after the interval. Temporary failures, such
    /// as a missing leader, are retried, and the age of the pages grows in the meantime. After an error, call this
    /// again to request the same page.
    ///
    /// Errors: `CURSOR_TRIMMED`, `INVALID_CURSOR`, and `UNKNOWN_TABLE` if the table does not exist or is dropped.
    pub async fn next_page(&mut self) -> Result<Answer<ChangesPage>> {
        self.following.next().await
    }

    /// Streams the changes one by one, without cursors. The stream ends after the first error.
    pub fn each(self) -> impl Stream<Item = Result<Change>> + Send {
        let pages = stream::try_unfold(self, |mut followed| async move {
            let page = followed.next_page().await?;
            Ok::<_, Error>(Some((page.body.changes, followed)))
        });
        pages.map_ok(|changes| stream::iter(changes.into_iter().map(Ok))).try_flatten()
    }
}

impl Ask for TableRequests {
    fn ask(&self, request: ChangesRequest) -> BoxFuture<'static, Result<Answer<ChangesPage>>> {
        let table = self.table.clone();
        async move {
            let request = Request::Changes(request);
            let Request::Changes(asked) = &request else {
                return Err(Error::internal("a request for changes has the wrong type"));
            };
            match table.execute(&request, Anchor::Changes(asked)).await? {
                Response::Changes(answer) => Ok(answer),
                _ => Err(Error::internal("unexpected response: it contains no page of changes")),
            }
        }
        .boxed()
    }

    fn is_view(&self) -> bool {
        self.table.core.is_view(&self.table.name)
    }

    fn layout(&self) -> Result<Layout> {
        let gone = || {
            Error::new(
                Reason::UnknownTable,
                format!("there is no table '{}': create it first, or check the name", self.table.name),
            )
        };
        self.table.core.layout(&self.table.name).ok_or_else(gone)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_write_waits_briefly_until_new_change_consumers_know_their_start_positions() {
        let starting_consumers = Arc::new(StartingConsumers::default());
        let table = Arc::from("t");
        assert!(starting_consumers.settled("t").now_or_never().is_some(), "nothing to wait for");
        let one = starting_consumers.begin(&table);
        let other = starting_consumers.begin(&table);
        assert!(starting_consumers.settled("other").now_or_never().is_some(), "another table");
        let mut write = Box::pin(starting_consumers.settled("t"));
        assert!(futures::poll!(&mut write).is_pending());
        drop(one);
        assert!(futures::poll!(&mut write).is_pending());
        drop(other);
        assert!(futures::poll!(&mut write).is_ready());
        let _hangs = starting_consumers.begin(&table);
        // This wait ends after [`BEGIN_MAX`]. The paused clock of the test advances when all tasks wait.
        starting_consumers.settled("t").await;
    }
}
