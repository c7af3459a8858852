//! Archives closed orders. One transaction moves each order, so a snapshot or a view with cuts has it exactly once.
//!
//! ```text
//! 1  orders_archive  ORDER ID              written if absent, or if the copy there has an older version
//! 2  orders          ORDER ID              deleted if it still has the version that was copied
//!    orders          {ORDER ID}/archived   the fence
//! ```
//!
//! - *A live order takes precedence over its copy*: readers look in `orders` first, and ignore the copy. Stored data can
//!   have both, for example after a restore of `orders` alone.
//! - *A copy records the version of the order.* A run never replaces a copy by an older version, and it deletes an
//!   order only after copying the current version. So even if runs overlap, the archive keeps the content that the
//!   order had when it was deleted.
//! - *The fence* is a row that stops a delayed submission (see `create`) from creating the order again. It expires
//!   after an hour. By then, shards have long stopped accepting such an old request.
//!
//! Closed orders are found by a scan of the whole table. A call examines a limited number of rows and returns a token
//! for the next call. Left out: an index of closed orders, because every transition would have to write a second row.

use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, StreamExt, TryStreamExt};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use trivet_base::keyspace::CursorCut;
use trivet_base::types::{
    Action, Answer, Condition, Error, Operation, Outcome, Reason, Result, Row, ScanRequest, Test, Timestamp,
    Transaction, Write,
};

use super::document::{self, Order};
use super::schema::{ORDERS, ORDERS_ARCHIVE};
use super::{Orders, keys, page_token, setup_hint};

/// Default for the number of orders archived in one call.
pub const ARCHIVE_LIMIT_DEFAULT: u32 = 500;
/// Maximum number of orders archived in one call.
pub const ARCHIVE_LIMIT_MAX: u32 = 1_000;
/// A call stops after examining about this many rows, which takes a few seconds at most.
const EXAMINED_MAX: u64 = 20_000;
/// Maximum number of rows in a page of the scan.
const PAGE_ROWS_MAX: usize = 256;
/// Number of orders archived concurrently. This is faster than one by one, because shards replicate concurrent writes
/// together.
const MOVES_AT_ONCE: usize = 8;
/// Maximum number of attempts to write a copy while other runs keep changing it.
const COPIES_MAX: usize = 4;
/// Index of the condition on the copy, in the transaction that moves an order.
const COPY_CONDITION: u32 = 0;
/// How long a fence lasts. Delayed requests are accepted for up to 15 minutes, and clocks may differ by some minutes.
const FENCE_TTL: Duration = Duration::from_secs(3_600);

/// A request to archive orders.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ArchiveParams {
    /// Archive closed orders that have not changed for this long.
    pub older_than: Duration,
    /// Return the orders that would be archived, and change nothing.
    pub dry_run: bool,
    /// Maximum number of orders to archive; 0 means [`ARCHIVE_LIMIT_DEFAULT`].
    pub limit: u32,
    /// The token that the last call returned; `None` for the first call.
    pub page_token: Option<Bytes>,
}

/// The result of one call.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Archived {
    /// Number of order rows examined.
    pub examined: u64,
    /// The orders that were archived, or that would be with `dry_run`.
    pub order_ids: Vec<String>,
    /// Number of archived orders that another run had already copied.
    pub resumed: u32,
    /// Orders skipped because they changed during the call.
    pub changed: u32,
    /// Rows skipped because they are not valid order documents, or because another archived order has their id.
    pub unreadable: u32,
    /// The token for the next call; `None` when all orders have been examined.
    pub page_token: Option<Bytes>,
}

/// A row of the archive: the document of the order, byte for byte, and the version that the order had.
#[derive(Serialize, Deserialize)]
struct ArchivedCopy {
    order: Box<RawValue>,
    /// Stored as text, because not every JSON parser keeps such large numbers exact.
    version: String,
    archived_ms: u64,
}

/// What a call has done with one order.
enum ArchiveOutcome {
    Young,
    Unreadable,
    Changed,
    Moved { order_id: String, resumed: bool },
}

/// The result of copying one version of an order into the archive.
enum CopyOutcome {
    /// The copy is written, and the same transaction has removed the order.
    Moved,
    /// Another run has copied this version.
    Present,
    /// The archive or the order has a later version.
    Outdated,
    /// The archive has another order under this id.
    IdTaken,
}

/// Decodes a row of the archive into the order and the version that it had when it was archived.
pub(super) fn read(value: &[u8]) -> Result<(Order, Timestamp)> {
    let copy: ArchivedCopy = document::decode(ORDERS_ARCHIVE, value)?;
    Ok((document::decode(ORDERS_ARCHIVE, copy.order.get().as_bytes())?, version_of(&copy)?))
}

/// A row of the archive with another document of its order.
pub(super) fn with_document(value: &[u8], order: &[u8]) -> Result<Bytes> {
    let copy: ArchivedCopy = document::decode(ORDERS_ARCHIVE, value)?;
    document::encode(&ArchivedCopy { order: document::decode(ORDERS_ARCHIVE, order)?, ..copy })
}

fn version_of(copy: &ArchivedCopy) -> Result<Timestamp> {
    copy.version.parse().map(Timestamp).map_err(|_| {
        let text = format!("a row of table {ORDERS_ARCHIVE} has no valid version: repair or remove the row");
        Error::new(Reason::PreconditionFailed, text)
    })
}

/// The write that replaces this version of an order by its fence.
fn removal(key: &Bytes, order: &Order, version: Timestamp) -> Write {
    let fence = Action::Put { value: Bytes::from_static(b"{}"), ttl_ms: Some(FENCE_TTL.as_millis() as u64) };
    Write {
        request: None,
        conditions: vec![Condition { key: key.clone(), test: Test::Version(version) }],
        operations: vec![
            Operation { key: key.clone(), action: Action::Delete },
            Operation { key: keys::fence(&order.order_id), action: fence },
        ],
    }
}

/// The transaction that writes a copy, if the archive has the `expected` row, and removes the order.
fn moving(key: &Bytes, expected: Test, copy: Bytes, removal: Write) -> Transaction {
    let put = Action::Put { value: copy, ttl_ms: None };
    let mut transaction =
        Transaction::default().when(ORDERS_ARCHIVE, key.clone(), expected).then(ORDERS_ARCHIVE, key.clone(), put);
    transaction.conditions.extend(removal.conditions.into_iter().map(|condition| (ORDERS.to_owned(), condition)));
    transaction.operations.extend(removal.operations.into_iter().map(|operation| (ORDERS.to_owned(), operation)));
    transaction
}

impl Orders {
    /// Archives closed orders, up to the limits of one call. If the call fails, orders that it has already archived
    /// stay archived, and a repeat continues with the others.
    ///
    /// Errors: `INVALID_CURSOR` if the page token is invalid or belongs to a call with another `older_than` or
    /// `dry_run`.
    pub async fn archive(&self, params: &ArchiveParams) -> Result<Answer<Archived>> {
        let fixed_params = format!("archive {} {}", params.older_than.as_millis(), params.dry_run);
        let mut cursor =
            params.page_token.as_ref().map(|token| page_token::decode(&fixed_params, token)).transpose()?;
        let limit = match params.limit {
            0 => ARCHIVE_LIMIT_DEFAULT,
            limit => limit.min(ARCHIVE_LIMIT_MAX),
        } as usize;

        let mut done = Archived::default();
        loop {
            let request = ScanRequest {
                // Read no more rows than the limit still allows to archive. So this call handles every row that it
                // reads, and the next call can continue at the cursor of this scan.
                rows_max: (limit - done.order_ids.len()).min(PAGE_ROWS_MAX),
                cursor: cursor.take(),
                ..ScanRequest::default()
            };
            let Answer { header, body: page } = self.table(ORDERS).scan_page(request).await.map_err(setup_hint)?;
            let orders = page.rows.into_iter().filter(|row| !keys::is_fence(&row.key));
            let outcomes: Vec<ArchiveOutcome> = stream::iter(orders.map(|row| self.archive_one(row, params)))
                .buffered(MOVES_AT_ONCE)
                .try_collect()
                .await
                .map_err(setup_hint)?;

            for outcome in outcomes {
                done.examined += 1;
                match outcome {
                    ArchiveOutcome::Young => {}
                    ArchiveOutcome::Unreadable => done.unreadable += 1,
                    ArchiveOutcome::Changed => done.changed += 1,
                    ArchiveOutcome::Moved { order_id, resumed } => {
                        done.order_ids.push(order_id);
                        done.resumed += u32::from(resumed);
                    }
                }
            }

            // A move needs the newest version of its order.
            cursor = page.cursor.map(CursorCut::remove_from);
            if cursor.is_none() || done.order_ids.len() >= limit || done.examined >= EXAMINED_MAX {
                done.page_token = cursor.map(|cursor| page_token::encode(&fixed_params, &cursor));
                return Ok(Answer { header, body: done });
            }
        }
    }

    async fn archive_one(&self, row: Row, params: &ArchiveParams) -> Result<ArchiveOutcome> {
        let Some(value) = row.value else { return Ok(ArchiveOutcome::Unreadable) };
        let (Ok(order), Ok(document)) = (document::decode::<Order>(ORDERS, &value), serde_json::from_slice(&value))
        else {
            return Ok(ArchiveOutcome::Unreadable);
        };

        let now_ms = self.clock.wall_ms();
        let age = Duration::from_millis(now_ms.saturating_sub(order.changed_ms()));
        if !order.status.is_closed() || age < params.older_than {
            return Ok(ArchiveOutcome::Young);
        }
        if params.dry_run {
            return Ok(ArchiveOutcome::Moved { order_id: order.order_id, resumed: false });
        }

        let copy = ArchivedCopy { order: document, version: row.timestamp.to_string(), archived_ms: now_ms };
        match self.copy(&row.key, &order, &copy, row.timestamp).await? {
            CopyOutcome::Moved => return Ok(ArchiveOutcome::Moved { order_id: order.order_id, resumed: false }),
            CopyOutcome::Present => {}
            CopyOutcome::Outdated => return Ok(ArchiveOutcome::Changed),
            CopyOutcome::IdTaken => return Ok(ArchiveOutcome::Unreadable),
        }

        // The archive has this version already, so only the removal is missing.
        match self.table(ORDERS).batch(removal(&row.key, &order, row.timestamp)).await?.body.applied {
            true => Ok(ArchiveOutcome::Moved { order_id: order.order_id, resumed: true }),
            false => Ok(ArchiveOutcome::Changed),
        }
    }

    /// Copies this version of an order and removes the order, unless the archive has that copy already.
    async fn copy(&self, key: &Bytes, order: &Order, copy: &ArchivedCopy, version: Timestamp) -> Result<CopyOutcome> {
        let value = document::encode(copy)?;
        let mut expected = Test::Absent;
        for _ in 0..COPIES_MAX {
            let written = self.commit(moving(key, expected, value.clone(), removal(key, order, version)), &[]).await?;
            let Outcome { applied, observed, .. } = written.body;
            if applied {
                return Ok(CopyOutcome::Moved);
            }
            if observed.as_ref().is_some_and(|observed| observed.condition != COPY_CONDITION) {
                return Ok(CopyOutcome::Outdated);
            }

            let Some(current) = observed.and_then(|observed| observed.current) else {
                // Another client has deleted the copy since the last attempt.
                expected = Test::Absent;
                continue;
            };
            // Another order has drawn the same id (see `create`), and this row is all that is left of it.
            if read(&current.value).is_ok_and(|(stored, _)| stored.business_key != order.business_key) {
                return Ok(CopyOutcome::IdTaken);
            }

            let stored_version =
                document::decode::<ArchivedCopy>(ORDERS_ARCHIVE, &current.value).and_then(|copy| version_of(&copy));
            match stored_version {
                Ok(stored_version) if stored_version == version => return Ok(CopyOutcome::Present),
                Ok(stored_version) if stored_version > version => return Ok(CopyOutcome::Outdated),
                // The copy has an older version or is not readable. It can be replaced, because the order itself still
                // exists.
                Ok(_) | Err(_) => expected = Test::Version(current.timestamp),
            }
        }

        Err(Error::new(
            Reason::Conflict,
            "another run keeps archiving the same order: try again when that run has ended",
        ))
    }
}
