//! Goes through the selected orders as they were at one moment, for an export or a count.
//!
//! It reads the tables at one snapshot, so each order appears once even if it changes or is archived meanwhile. For a span of
//! time, the index names the orders: none is ever deleted, and none changes its time. Otherwise it scans the tables.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::document::Evidence;
use trivet_base::types::{Answer, ReadLevel, Result, Row, ScanRequest, Timestamp};
use trivet_wire::orders::tables::{ORDERS, ORDERS_ARCHIVE};
use trivet_wire::orders::{Found, OrderPage, ScanParams};

use super::positions::{Search, leaves_the_scan};
use super::query::{Query, fixed_params};
use super::scans::{ScanProgress, TableScan};
use crate::archive::found_in;
use crate::merchant::{index, index_lists};
use crate::reads::LISTED_BYTES_MAX;
use crate::rows::document;
use crate::upgrade::Format;
use crate::{Shop, setup_hint};

/// The number of rows that a scan asks for at once.
const PAGE_ROWS: usize = 1_000;
/// The number of orders that are found in the index at once, and the maximum number of such searches in one call.
const FOUND_AT_ONCE: usize = 256;
const SEARCHES_MAX: usize = 64;
/// The number of changed orders that are found at once.
const CHANGED_AT_ONCE: usize = 2_048;

/// What a count or an export remembers between calls.
#[derive(Default, Serialize, Deserialize)]
pub struct Tally {
    /// The version at which it reads the tables; `None` if a count reads views.
    pub snapshot: Option<u64>,
    pub count: u64,
    /// The position from which the index names the further orders; `None` if it scans the tables.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
}

/// One call that reads at a snapshot.
pub struct Reading<'a> {
    query: &'a Query,
    fixed_params: String,
    pub progress: ScanProgress<Tally>,
    /// The orders of an export. `None` in a count.
    exported: Option<Vec<Found>>,
    bytes: usize,
    evidence: Evidence,
}

impl<'a> Reading<'a> {
    pub fn counting(query: &'a Query, fixed_params: String, progress: ScanProgress<Tally>) -> Reading<'a> {
        Reading { query, fixed_params, progress, exported: None, bytes: 0, evidence: Evidence::default() }
    }

    fn level(&self) -> ReadLevel {
        ReadLevel::AsOf(Timestamp(self.progress.state.snapshot.unwrap_or_default()))
    }

    fn add(&mut self, found: Found, json: &[u8]) -> Result<()> {
        if self.query.admits(&found.order, json, &mut self.evidence)? {
            self.progress.state.count += 1;
            if let Some(exported) = &mut self.exported {
                self.bytes += json.len();
                exported.push(self.query.answered(found));
            }
        }
        Ok(())
    }
}

impl Shop {
    /// Returns a page of the selected orders, in no particular order. All pages show the moment of the first call.
    ///
    /// Errors: `INVALID_REQUEST`; `INVALID_CURSOR` if the token belongs to another request; `PRECONDITION_FAILED` if a
    /// selected row is not a valid order.
    pub async fn export(&self, params: &ScanParams) -> Result<Answer<OrderPage>> {
        let query = &self.query(&params.selection, true).await?;
        let fixed_params = fixed_params("export", &params.selection);
        let progress = match &params.page_token {
            Some(token) => ScanProgress::decode(&fixed_params, token)?,
            None => self.begin_at_snapshot(query).await?,
        };

        let mut reading = Reading { exported: Some(Vec::new()), ..Reading::counting(query, fixed_params, progress) };
        let Answer { header, body: page_token } = self.read_on(&mut reading).await?;
        let mut page = OrderPage::default();
        page.orders = reading.exported.unwrap_or_default();
        page.page_token = page_token;
        Ok(Answer { header, body: page })
    }

    pub(crate) async fn begin_at_snapshot(&self, query: &Query) -> Result<ScanProgress<Tally>> {
        let snapshot = Box::pin(self.client.snapshot(query.tables())).await.map_err(setup_hint)?;

        // An order can leave the list of its user.
        let range = index_lists::range_of(query);
        let is_span = query.since_ms.is_some() && query.user_id.is_none();
        let has_index = match query.changed_since_ms {
            Some(_) => {
                let level = ReadLevel::AsOf(snapshot);
                let search = Search { query, range: range.clone(), descends: false, limit: 1, level };
                match self.nearest_in_views(&search).await {
                    Err(error) if leaves_the_scan(&error) => false,
                    found => found?.is_some(),
                }
            }
            None => is_span && index_lists::lists(&self.tables(), &query.in_any_state(), &range).is_some(),
        };
        Ok(ScanProgress::new(Tally { snapshot: Some(snapshot.0), count: 0, from: has_index.then_some(range.start) }))
    }

    /// Does the share of one call, and returns the token for the next.
    pub(crate) async fn read_on(&self, reading: &mut Reading<'_>) -> Result<Answer<Option<Bytes>>> {
        match reading.progress.state.from.clone() {
            Some(from) => self.read_by_index(reading, from).await,
            None => self.read_by_scans(reading).await,
        }
    }

    async fn read_by_index(&self, reading: &mut Reading<'_>, from: String) -> Result<Answer<Option<Bytes>>> {
        let any_state = &reading.query.in_any_state();
        let range = from..index_lists::range_of(any_state).end;
        // Each search by the time of a change reads all such rows of the index.
        let limit = if any_state.changed_since_ms.is_some() { CHANGED_AT_ONCE } else { FOUND_AT_ONCE };
        let mut search = Search { query: any_state, range, descends: false, limit, level: ReadLevel::Linearizable };

        for _ in 0..SEARCHES_MAX {
            let mut nearest = self.nearest(&search).await?;
            let positions = nearest.take_positions(&search);
            nearest.header.into_iter().for_each(|header| reading.progress.note(header));

            for some in positions.chunks(FOUND_AT_ONCE) {
                let answers = self.orders_at(some, reading.query, reading.level()).await?;
                for (position, Answer { header, body }) in some.iter().zip(answers) {
                    reading.progress.note(header);
                    body.map_or(Ok(()), |(found, json)| reading.add(found, &json))?;

                    search.range.start = index::successor(position);
                    reading.progress.state.from = Some(search.range.start.clone());
                    if reading.bytes >= LISTED_BYTES_MAX {
                        return reading.progress.pause(&reading.fixed_params);
                    }
                }
            }

            if positions.len() < search.limit {
                reading.query.check_types(&reading.evidence)?;
                return reading.progress.finish(&reading.fixed_params, &[]);
            }
        }
        reading.progress.pause(&reading.fixed_params)
    }

    async fn read_by_scans(&self, reading: &mut Reading<'_>) -> Result<Answer<Option<Bytes>>> {
        // Before an upgrade, an order can be live and archived at once. Only its document shows the step of a refund.
        let has_copies = reading.query.with_archived && self.format().await? != Format::Current;
        let only_counts =
            |table| reading.exported.is_none() && !reading.query.needs_documents() && (table == ORDERS || !has_copies);
        let scan = |&table: &&'static str| {
            let bounds = reading.query.in_table(table);
            let count_only = only_counts(table);
            TableScan {
                table,
                request: ScanRequest {
                    bounds,
                    count_only,
                    level: reading.level(),
                    rows_max: PAGE_ROWS,
                    ..Default::default()
                },
            }
        };
        let scans: Vec<TableScan> = reading.query.tables().iter().map(scan).collect();

        while reading.bytes < LISTED_BYTES_MAX
            && let Some((table, page)) = reading.progress.next_page(self, &scans).await?
        {
            if scans.iter().any(|scan| scan.table == table && scan.request.count_only) {
                reading.progress.state.count += page.count;
                continue;
            }

            let is_copy = table == ORDERS_ARCHIVE && has_copies;
            let mut rows = page.rows;
            rows.retain(|row| reading.query.admits_time(row.timestamp.millis()));
            for row in if is_copy { self.without_live(rows, reading.level()).await? } else { rows } {
                let read = found_in(table, row.value.as_deref().unwrap_or_default(), row.timestamp);
                let (found, json) = read.map_err(|_| document::no_order(table, &row.key))?;
                reading.add(found, json)?;
            }
        }
        reading.progress.finish(&reading.fixed_params, &scans)
    }

    /// The rows of the archive whose orders are not live.
    async fn without_live(&self, rows: Vec<Row>, level: ReadLevel) -> Result<Vec<Row>> {
        let keys: Vec<Bytes> = rows.iter().map(|row| row.key.clone()).collect();
        let live = Box::pin(self.table(ORDERS).at(level).batch_get(&keys)).await?;
        Ok(rows.into_iter().zip(live).filter(|(_, live)| live.body.is_none()).map(|(row, _)| row).collect())
    }
}
