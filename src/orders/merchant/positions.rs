//! Finds the first selected orders within a range of [positions](super::index): in the index, in the lists of a user, or by
//! a scan of the tables.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use serde::Deserialize;
use serde_json::value::RawValue;
use trivet_base::types::{Answer, Error, Header, ReadLevel, Reason, Result, Row, ScanBounds, ScanRequest, Versioned};
use trivet_wire::orders::Found;
use trivet_wire::orders::tables::{ARCHIVE_BY_USER, ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER};

use super::query::Query;
use crate::Shop;
use crate::archive::found_in;
use crate::merchant::{index, index_lists};
use crate::reads::older;
use crate::rows::{document, keys};

/// Maximum number of pages in one scan. A page examines at least a thousand rows of usual orders, or a whole shard.
const SCANNED_PAGES_MAX: usize = 256;
/// The number of rows that a scan of the table asks for at once.
const SCANNED_ROWS: usize = 1_000;
/// Maximum number of rows that a search reads of one list. It needs many only where many orders have the same time.
const LISTED_ROWS_MAX: usize = 1 << 17;
/// How long a read of the index may take. Then the call scans the tables, as it does while the index is being built.
pub const INDEX_TIMEOUT: Duration = Duration::from_secs(1);

/// The rows of a view that name orders, newest first.
pub struct OrderList {
    pub view: &'static str,
    pub bounds: ScanBounds,
}

/// What a page needs to find.
pub(crate) struct Search<'a> {
    pub(crate) query: &'a Query,
    pub(crate) range: Range<String>,
    /// Whether the search begins at the end of the range.
    pub(crate) descends: bool,
    /// The number of positions to find.
    pub(crate) limit: usize,
    pub(crate) level: ReadLevel,
}

/// The positions nearest to the start of a search.
#[derive(Default)]
pub struct Nearest {
    positions: BTreeSet<String>,
    /// The header of the oldest answer.
    pub header: Option<Header>,
    /// The last position up to which each unfinished list was read. The search knows nothing beyond the nearest of them.
    horizons: Vec<String>,
}

/// A row of a table or view. Only the named fields are decoded, so no other one can hide an order.
#[derive(Deserialize)]
struct PositionedRow {
    position: Option<Box<RawValue>>,
    order_id: Option<String>,
    created_ms: Option<u64>,
    order: Option<Box<RawValue>>,
}

/// The position of the order in a row.
pub fn position_in(table: &str, row: &Row) -> Result<String> {
    let decoded = |json: &[u8]| serde_json::from_slice::<PositionedRow>(json).ok();
    let position = decoded(row.value.as_deref().unwrap_or_default()).and_then(|row| {
        let row = if [ORDERS_ARCHIVE, ARCHIVE_BY_USER].contains(&table) {
            decoded(row.order?.get().as_bytes())?
        } else {
            row
        };
        match row.order_id {
            Some(order_id) => Some(index::position(row.created_ms?, &order_id)),
            None => serde_json::from_str(row.position?.get()).ok().filter(|it: &String| index::parts_of(it).is_some()),
        }
    });
    position.ok_or_else(|| document::no_order(table, &row.key))
}

/// The id of the order in a row.
pub fn order_id_in(table: &str, row: &Row) -> Result<String> {
    let position = position_in(table, row)?;
    Ok(index::parts_of(&position).map_or("", |(_, order_id)| order_id).to_owned())
}

impl Nearest {
    /// The positions, in the direction of the search.
    pub(crate) fn take_positions(&mut self, search: &Search<'_>) -> Vec<String> {
        let ascending = std::mem::take(&mut self.positions).into_iter();
        if search.descends { ascending.rev().collect() } else { ascending.collect() }
    }

    pub(crate) fn add(&mut self, position: String, search: &Search<'_>) {
        if search.range.contains(&position) {
            self.positions.insert(position);
        }
        if self.positions.len() > search.limit {
            let _farthest = if search.descends { self.positions.pop_first() } else { self.positions.pop_last() };
        }
    }

    pub(crate) fn add_header(&mut self, header: Header) {
        self.header = Some(match self.header.take() {
            Some(earlier) => older(earlier, header),
            None => header,
        });
    }

    pub(crate) fn merge(&mut self, other: Nearest, search: &Search<'_>) {
        other.positions.into_iter().for_each(|position| self.add(position, search));
        other.header.into_iter().for_each(|header| self.add_header(header));
        self.horizons.extend(other.horizons);
    }

    /// Whether no unread row can be among the nearest.
    fn is_complete(&self, search: &Search<'_>) -> bool {
        let is_full = self.positions.len() == search.limit;
        let farthest = if search.descends { self.positions.first() } else { self.positions.last() };
        let is_known =
            |horizon: &String| if search.descends { farthest >= Some(horizon) } else { farthest <= Some(horizon) };
        self.horizons.iter().all(|horizon| is_full && is_known(horizon))
    }

    /// The query, without the times that can no longer be among the nearest.
    fn narrowed(&self, search: &Search<'_>) -> Query {
        let time_of = |position: &String| index::parts_of(position).map(|(ms, _)| ms);
        let is_full = self.positions.len() == search.limit;
        let low = self.positions.first().filter(|_| is_full && search.descends).unwrap_or(&search.range.start);
        let high = self.positions.last().filter(|_| is_full && !search.descends).unwrap_or(&search.range.end);

        let mut query = search.query.clone();
        query.since_ms = time_of(low);
        query.until_ms = time_of(high).map(|ms| ms + 1);
        query
    }
}

/// Whether a scan of the tables can still succeed after this error of a view.
pub fn leaves_the_scan(error: &Error) -> bool {
    matches!(error.reason, Reason::UnknownTable | Reason::ViewBehind | Reason::DeadlineExceeded)
}

impl Shop {
    /// Runs a search in the cheapest way that the cluster offers.
    pub(crate) async fn nearest(&self, search: &Search<'_>) -> Result<Nearest> {
        let view_error = match self.nearest_in_views(search).await {
            Ok(Some(nearest)) => return Ok(nearest),
            Ok(None) => None,
            Err(error) if leaves_the_scan(&error) => Some(error),
            Err(error) => return Err(error),
        };

        let mut nearest = Nearest::default();
        for table in search.query.tables() {
            if !self.scan_nearest(table, search, &mut nearest).await? {
                let text = "the shop has too many orders for a list without an index: run `trivet order setup --index`, and \
                            wait until `trivet view list` shows its views as ready";
                return Err(view_error.unwrap_or_else(|| Error::new(Reason::PreconditionFailed, text)));
            }
        }
        Ok(nearest)
    }

    /// The lists of a query within a range, and the handle that reads them. `None` if the shop lacks their views.
    ///
    /// The lists of one group must be read in turn, so that an order cannot move into a list that was read already.
    pub(crate) fn lists(&self, query: &Query, range: &Range<String>) -> Result<Option<(Shop, Vec<Vec<OrderList>>)>> {
        let tables = self.tables();
        let Some(user_id) = &query.user_id else {
            let impatient = self.with_client(self.client.within(INDEX_TIMEOUT));
            return Ok(index_lists::lists(&tables, query, range).map(|lists| (impatient, lists)));
        };

        tables.check_view(ORDERS_BY_USER)?;
        let has_views = !query.with_archived || tables.serves(ARCHIVE_BY_USER);
        Ok(has_views.then(|| (self.clone(), vec![query.lists_of(user_id)])))
    }

    /// Like [`Shop::nearest`], but `None` instead of a scan.
    pub(crate) async fn nearest_in_views(&self, search: &Search<'_>) -> Result<Option<Nearest>> {
        if let Some(since_ms) = search.query.changed_since_ms {
            return Box::pin(self.nearest_changed(search, since_ms)).await;
        }

        // At a snapshot, a view lacks what it had not applied by then.
        let lists = self.lists(&Nearest::default().narrowed(search), &search.range)?;
        let Some((reader, groups)) = lists.filter(|_| !matches!(search.level, ReadLevel::AsOf(_))) else {
            return Ok(None);
        };

        // The orders spread evenly over the groups, so twice the share of each nearly always suffices.
        let mut rows = (search.limit + 1).min(2 * search.limit / groups.len() + 4);
        while rows <= LISTED_ROWS_MAX {
            let mut reads = Vec::new();
            for lists in &groups {
                reads.push(reader.read_lists(lists, rows, search));
            }

            let mut nearest = Nearest::default();
            try_join_all(reads).await?.into_iter().for_each(|found| nearest.merge(found, search));
            if nearest.is_complete(search) {
                return Ok(Some(nearest));
            }
            rows *= 4;
        }
        Err(Error::new(
            Reason::PreconditionFailed,
            "the page would have to examine too many orders: select a shorter time",
        ))
    }

    /// Reads the first rows of each list.
    async fn read_lists(&self, lists: &[OrderList], rows: usize, search: &Search<'_>) -> Result<Nearest> {
        let mut nearest = Nearest::default();
        for OrderList { view, bounds } in lists {
            let mut request = ScanRequest {
                bounds: bounds.clone(),
                reverse: !search.descends,
                level: search.level,
                ..Default::default()
            };
            let mut last = None;
            request.rows_max = rows;

            while request.rows_max > 0 {
                let Answer { header, body: page } = Box::pin(self.table(view).scan_page(request.clone())).await?;
                nearest.add_header(header);
                for row in &page.rows {
                    nearest.add(last.insert(position_in(view, row)?).clone(), search);
                }

                request.rows_max =
                    if page.cursor.is_some() { request.rows_max.saturating_sub(page.rows.len()) } else { 0 };
                request.cursor = page.cursor;
            }

            let is_by_time = [ORDERS_BY_USER, ARCHIVE_BY_USER].contains(view);
            let unfinished = last.filter(|_| request.cursor.is_some());
            nearest
                .horizons
                .extend(unfinished.map(|last| if is_by_time { before_its_time(&last, search) } else { last }));
        }
        Ok(nearest)
    }

    /// Scans a whole table, with a filter that narrows from page to page. Returns false if the table is too large.
    async fn scan_nearest(&self, table: &'static str, search: &Search<'_>, nearest: &mut Nearest) -> Result<bool> {
        let mut cursor = None;
        for _ in 0..SCANNED_PAGES_MAX {
            let bounds = nearest.narrowed(search).in_table(table);
            let request =
                ScanRequest { bounds, rows_max: SCANNED_ROWS, cursor, level: search.level, ..Default::default() };
            let Answer { header, body: page } = Box::pin(self.table(table).scan_page(request)).await?;
            nearest.add_header(header);
            for row in page.rows.iter().filter(|row| search.query.admits_time(row.timestamp.millis())) {
                nearest.add(position_in(table, row)?, search);
            }

            cursor = page.cursor;
            if cursor.is_none() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Reads the orders at these positions, each with its document. An order that the query's tables lack is `None`.
    pub(crate) async fn orders_at(
        &self,
        positions: &[String],
        query: &Query,
        level: ReadLevel,
    ) -> Result<Vec<Answer<Option<(Found, Bytes)>>>> {
        let ids = positions.iter().map(|position| index::parts_of(position).map_or("", |(_, order_id)| order_id));
        let keys: Vec<Bytes> = ids.map(keys::order).collect();
        let decoded = |table, key: &Bytes, row: Versioned| {
            let (found, json) =
                found_in(table, &row.value, row.timestamp).map_err(|_| document::no_order(table, key))?;
            Ok::<_, Error>((found, row.value.slice_ref(json)))
        };

        let mut answers = Vec::with_capacity(keys.len());
        for (key, Answer { header, body }) in
            keys.iter().zip(Box::pin(self.table(ORDERS).at(level).batch_get(&keys)).await?)
        {
            answers.push(Answer { header, body: body.map(|row| decoded(ORDERS, key, row)).transpose()? });
        }

        // A lagging replica of the archive could lack an order that has just left `orders`.
        let missing: Vec<usize> =
            (0..keys.len()).filter(|&place| query.with_archived && answers[place].body.is_none()).collect();
        let missing_keys: Vec<Bytes> = missing.iter().map(|&place| keys[place].clone()).collect();
        let level = if let ReadLevel::AsOf(_) = level { level } else { ReadLevel::Linearizable };
        for (place, copy) in
            missing.into_iter().zip(Box::pin(self.table(ORDERS_ARCHIVE).at(level).batch_get(&missing_keys)).await?)
        {
            answers[place].body = copy.body.map(|row| decoded(ORDERS_ARCHIVE, &keys[place], row)).transpose()?;
        }
        Ok(answers)
    }
}

/// The last position before all orders with the time of this one, in the direction of a search. The list of a user does not
/// sort these orders by their ids.
fn before_its_time(position: &str, search: &Search<'_>) -> String {
    let time_ms = index::parts_of(position).map_or(0, |(ms, _)| ms);
    index::position(time_ms + u64::from(search.descends), "")
}
