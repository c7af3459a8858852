//! Archives closed orders. One transaction moves each order, so a snapshot or a view with cuts has it exactly once.
//!
//! A view of `orders` alone would lose the order, so archiving is refused then (`readers`).
//!
//! Closed orders are found by a scan of the whole table. A call examines a limited number of rows and returns a token
//! for the next call. Left out: an index of closed orders, because every transition would have to write a second row.

mod readers;

use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, StreamExt, TryStreamExt};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use trivet_base::keyspace::CursorCut;
use trivet_base::types::{Action, Answer, Result, Row, ScanRequest, Test, Timestamp, Transaction};
use trivet_wire::orders::tables::{ORDERS, ORDERS_ARCHIVE};
use trivet_wire::orders::{ARCHIVE_LIMIT_DEFAULT, ARCHIVE_LIMIT_MAX, ArchiveParams, Archived, Found, Order};

use self::readers::OrderReader;
use crate::reads::page_token;
use crate::rows::document;
use crate::upgrade::previous;
use crate::{Shop, setup_hint};

/// A call stops after examining about this many rows, which takes a few seconds at most.
const EXAMINED_MAX: u64 = 20_000;
/// Maximum number of rows in a page of the scan.
const PAGE_ROWS_MAX: usize = 256;
/// Number of orders archived concurrently. This is faster than one by one, because shards replicate concurrent writes
/// together.
const MOVES_AT_ONCE: usize = 8;
/// Maximum number of transactions for one order, while other writes keep changing its row in the archive.
const ATTEMPTS_MAX: usize = 4;
/// Index of the condition on the copy, in the transaction that moves an order.
const COPY_CONDITION: u32 = 1;

/// A row of the archive: the document of the order, byte for byte, and the version that the order had.
#[derive(Serialize, Deserialize)]
struct ArchivedCopy<'a> {
    #[serde(borrow)]
    order: &'a RawValue,
    /// Stored as text, because not every JSON parser keeps such large numbers exact.
    version: String,
    archived_ms: u64,
}

/// What a call has done with one order.
enum ArchiveOutcome {
    /// The archive has another order under this id.
    IdTaken,
    Changed,
    Moved {
        order_id: String,
        resumed: bool,
    },
}

/// Decodes a row of the archive.
pub fn read(value: &[u8]) -> Result<Found> {
    read_with_document(value).map(|(found, _)| found)
}

/// Like [`read`], and also returns the document of the order.
fn read_with_document(value: &[u8]) -> Result<(Found, &[u8])> {
    let copy: ArchivedCopy = document::decode(ORDERS_ARCHIVE, value)?;
    let json = copy.order.get().as_bytes();
    let version = Timestamp(document::decode(ORDERS_ARCHIVE, copy.version.as_bytes())?);
    Ok((Found { order: document::decode(ORDERS_ARCHIVE, json)?, version, archived: true }, json))
}

/// The order in a row of `orders` or of the archive, with its document.
pub fn found_in<'a>(table: &str, value: &'a [u8], version: Timestamp) -> Result<(Found, &'a [u8])> {
    match table {
        ORDERS_ARCHIVE => {
            let (found, json) = read_with_document(value)?;
            Ok((Found { order: found.order.written_at(version), ..found }, json))
        }
        _ => Ok((Found::live(document::decode(ORDERS, value)?, version), value)),
    }
}

/// A row of the archive with another document of its order.
pub(crate) fn with_document(value: &[u8], order: &[u8]) -> Result<Bytes> {
    let copy: ArchivedCopy = document::decode(ORDERS_ARCHIVE, value)?;
    document::encode(&ArchivedCopy { order: document::decode(ORDERS_ARCHIVE, order)?, ..copy })
}

impl Shop {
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

        let shop = self.continuing();
        let readers = OrderReader::all(&*self.newest_tables().await?)?;
        let mut done = Archived::default();
        loop {
            let request = ScanRequest {
                // Read no more rows than the limit still allows to archive. So this call handles every row that it
                // reads, and the next call can continue at the cursor of this scan.
                rows_max: (limit - done.order_ids.len()).min(PAGE_ROWS_MAX),
                cursor: cursor.clone(),
                ..ScanRequest::default()
            };
            let Answer { header, body: page } = self.table(ORDERS).scan_page(request).await.map_err(setup_hint)?;
            let before_page = done.clone();
            let mut due = Vec::new();
            for row in page.rows.into_iter().filter(|row| !previous::is_bookkeeping(&row.key)) {
                done.examined += 1;
                match document::decode::<Order>(ORDERS, row.value.as_deref().unwrap_or_default()) {
                    Ok(order) if self.is_due(&order, params.older_than) => due.push((row, order)),
                    Ok(_) => {}
                    Err(_) => done.unreadable += 1,
                }
            }

            // A refused call changes nothing. So one that has moved orders ends here, and leaves the refusal to the next.
            if let Err(refusal) = readers.iter().try_for_each(|reader| reader.check(due.iter().map(|(row, _)| row))) {
                let Some(cursor) = cursor.filter(|_| !done.order_ids.is_empty()) else { return Err(refusal) };
                done = before_page;
                done.page_token = Some(page_token::encode(&fixed_params, &cursor));
                return Ok(Answer { header, body: done });
            }

            let moves = due.into_iter().map(|(row, order)| shop.archive_one(row, order, params.dry_run));
            let outcomes: Vec<ArchiveOutcome> =
                stream::iter(moves).buffered(MOVES_AT_ONCE).try_collect().await.map_err(setup_hint)?;

            for outcome in outcomes {
                match outcome {
                    ArchiveOutcome::IdTaken => done.unreadable += 1,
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

    fn is_due(&self, order: &Order, older_than: Duration) -> bool {
        order.is_closed() && Duration::from_millis(self.now_ms().saturating_sub(order.last_record_ms())) >= older_than
    }

    async fn archive_one(&self, row: Row, order: Order, dry_run: bool) -> Result<ArchiveOutcome> {
        if dry_run {
            return Ok(ArchiveOutcome::Moved { order_id: order.order_id, resumed: false });
        }

        let json = document::decode(ORDERS, row.value.as_deref().unwrap_or_default())?;
        let copy = ArchivedCopy { order: json, version: row.timestamp.to_string(), archived_ms: self.now_ms() };
        let value = document::encode(&copy)?;

        // A further attempt replaces a copy that an earlier release or a restore has left beside the live order.
        let mut expected = Test::Absent;
        let mut resumed = false;
        for _ in 0..ATTEMPTS_MAX {
            let transaction = Transaction::default()
                .when(ORDERS, row.key.clone(), Test::Version(row.timestamp))
                .when(ORDERS_ARCHIVE, row.key.clone(), expected)
                .then(ORDERS_ARCHIVE, row.key.clone(), document::put(value.clone()))
                .then(ORDERS, row.key.clone(), Action::Delete);
            let outcome = self.commit(self.with_fence(transaction, &order.order_id), &[]).await?.body;
            if outcome.applied {
                return Ok(ArchiveOutcome::Moved { order_id: order.order_id, resumed });
            }

            let Some(of_copy) = outcome.observed.filter(|observed| observed.condition == COPY_CONDITION) else { break };
            let copied = of_copy.current.as_ref().and_then(|stored| read(&stored.value).ok());
            // Another order has drawn the same id, and this row is all that is left of it.
            if copied.as_ref().is_some_and(|found| found.order.business_key != order.business_key) {
                return Ok(ArchiveOutcome::IdTaken);
            }
            resumed = copied.is_some_and(|found| found.version == row.timestamp);
            expected = of_copy.current.map_or(Test::Absent, |stored| Test::Version(stored.timestamp));
        }
        Ok(ArchiveOutcome::Changed)
    }
}
