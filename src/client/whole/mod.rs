//! Follows several tables, and returns each transaction whole.
//!
//! All changes of a transaction have one version. The follower returns the changes of a version once every table is
//! complete up to it (`merge`). A shard without writes does not advance by itself, so the follower takes a snapshot of
//! the tables whenever changes wait: after it, no shard can write at an earlier version.

mod merge;

use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, Either, select};
use futures::stream::{self, BoxStream, SelectAll};
use futures::{FutureExt, StreamExt};
use trivet_base::runtime::{self, Instant};
use trivet_base::types::{Answer, Change, ChangesPage, Error, Result, ScanBounds, Timestamp};

use self::merge::Merger;
use crate::Client;
use crate::changes::following::is_final;

/// Maximum number of bytes of changes that wait for other shards.
const WAITING_BYTES_MAX: usize = 64 << 20;
/// How often a shard without changes reports its position, and the shortest time between two snapshots.
const REPORT_EVERY: Duration = Duration::from_millis(100);
/// Time between two snapshots while no change waits. They keep the position inside the history of the tables.
const IDLE_SNAPSHOT_EVERY: Duration = Duration::from_secs(10);
/// A page is returned at least this often, even without changes.
const PAGE_EVERY: Duration = Duration::from_secs(1);

/// All changes of one version: whole transactions, batches and single writes. Several of them can share a version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeGroup {
    /// The version that all changes of the group have.
    pub version: Timestamp,
    /// The changes, each with the name of its table, sorted by table and key.
    pub changes: Vec<(Arc<str>, Change)>,
}

/// A page of [`FollowedTransactions`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct TransactionsPage {
    /// The groups, in the order of their versions. Empty if none became complete for a second.
    pub groups: Vec<ChangeGroup>,
    /// This page and those before it contain every change up to this version. A follower that starts after it misses
    /// and repeats nothing.
    pub complete_until: Timestamp,
}

/// A follower of whole transactions. Created by [`Client::follow_transactions`].
pub struct FollowedTransactions {
    client: Client,
    with_previous: bool,
    merger: Merger,
    /// The pages of each table, with its index. Empty while the tables are not followed.
    pages: SelectAll<BoxStream<'static, (usize, Result<Answer<ChangesPage>>)>>,
    /// The snapshot that is being taken.
    advancing: Option<BoxFuture<'static, Result<Timestamp>>>,
    /// The newest snapshot.
    advanced: Timestamp,
    /// When the last attempt to take a snapshot ended.
    advanced_at: Instant,
}

impl Client {
    /// Follows the changes of several tables, grouped by version and in the order of versions. Starts `after` a version,
    /// or now. If a shard of any of the tables is unavailable, all changes wait for it.
    ///
    /// Errors: those of [`Client::snapshot`]; `INVALID_REQUEST` without a table.
    pub async fn follow_transactions(&self, tables: &[&str], after: Option<Timestamp>) -> Result<FollowedTransactions> {
        if tables.is_empty() {
            return Err(Error::invalid("name at least one table to follow"));
        }

        let now = self.snapshot(tables).await?;
        let mut tables: Vec<Arc<str>> = tables.iter().map(|&table| Arc::from(table)).collect();
        tables.sort_unstable();
        tables.dedup();
        Ok(FollowedTransactions {
            client: self.clone(),
            with_previous: false,
            merger: Merger::new(tables, after.unwrap_or(now), WAITING_BYTES_MAX),
            pages: SelectAll::new(),
            advancing: None,
            advanced: now,
            advanced_at: self.clock().now(),
        })
    }
}

impl FollowedTransactions {
    /// Reports with each change the version that it replaced. Call this before the first page.
    pub fn with_previous(self) -> FollowedTransactions {
        FollowedTransactions { with_previous: true, ..self }
    }

    /// All changes up to this version were returned.
    pub fn position(&self) -> Timestamp {
        self.merger.position
    }

    /// Returns the next page as soon as a group is complete, or an empty one after a second. Temporary failures are
    /// retried. Neither an error nor dropping the future loses a change.
    ///
    /// Errors: those of [`Followed::next_page`](crate::Followed::next_page).
    pub async fn next_page(&mut self) -> Result<TransactionsPage> {
        let until = self.client.clock().now() + PAGE_EVERY;
        let mut groups = Vec::new();
        while groups.is_empty()
            && self.client.clock().now() < until
            && let Some(received) = runtime::timeout_at(until, self.receive()).await
        {
            received?;
            let restarts;
            (groups, restarts) = self.merger.take();
            if restarts {
                self.pages.clear();
            }
        }
        Ok(TransactionsPage { groups, complete_until: self.position() })
    }

    /// Waits for a page of any table, or for the end of a snapshot.
    async fn receive(&mut self) -> Result<()> {
        if self.pages.is_empty() {
            self.follow();
        }
        self.advance();

        let event = match &mut self.advancing {
            None => Either::Right(self.pages.next().await),
            Some(advancing) => match select(advancing, self.pages.next()).await {
                Either::Left((snapshot, _)) => Either::Left(snapshot),
                Either::Right((page, _)) => Either::Right(page),
            },
        };

        match event {
            Either::Left(snapshot) => {
                self.advancing = None;
                self.advanced_at = self.client.clock().now();
                match snapshot {
                    Ok(version) => self.advanced = version,
                    Err(error) if is_final(&error) => return Err(error),
                    Err(error) => tracing::debug!(%error, "could not advance the followed tables"),
                }
            }
            Either::Right(page) => {
                let (table, page) = page.expect("the pages of a table never end");
                let page = page?.body;
                let complete_until = page.complete_until();
                self.merger.add(table, page.changes, complete_until);
            }
        }
        Ok(())
    }

    /// Follows all tables from the position.
    fn follow(&mut self) {
        for (index, table) in self.merger.tables().iter().enumerate() {
            let changes = self.client.table(table.clone()).changes(ScanBounds::All);
            let changes = if self.with_previous { changes.with_previous() } else { changes };
            // After version 0, a node would leave out trimmed versions, and so parts of transactions.
            let after = self.merger.position.max(Timestamp::ZERO.next());
            let followed = changes.after(after).every(REPORT_EVERY).follow();
            let pages = stream::unfold(followed, move |mut followed| async move {
                let page = followed.next_page().await;
                Some(((index, page), followed))
            });
            self.pages.push(pages.boxed());
        }
    }

    /// Starts a snapshot if one is due.
    fn advance(&mut self) {
        let changes_wait = self.merger.newest().is_some_and(|newest| newest > self.advanced);
        let every = if changes_wait { REPORT_EVERY } else { IDLE_SNAPSHOT_EVERY };
        if self.advancing.is_none() && self.client.clock().now() >= self.advanced_at + every {
            let client = self.client.clone();
            let tables = self.merger.tables().to_vec();
            let snapshot = async move {
                let names: Vec<&str> = tables.iter().map(Arc::as_ref).collect();
                client.snapshot(&names).await
            };
            self.advancing = Some(snapshot.boxed());
        }
    }
}
