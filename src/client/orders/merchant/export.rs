//! Counts and exports the selected orders.
//!
//! Both scan the tables at one snapshot, so each order counts once even if it changes or is archived meanwhile. A count
//! reads a view instead if one list there has exactly the selected orders.

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::types::{Answer, ReadLevel, Result, Row, ScanBounds, ScanRequest, Timestamp};

use super::index;
use super::paging::OrderPage;
use super::scans::{ScanProgress, TableScan};
use super::selection::Selection;
use crate::orders::read::LISTED_BYTES_MAX;
use crate::orders::schema::{ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER};
use crate::orders::{Found, Orders, archive, document, setup_hint};

/// The number of rows that a scan asks for at once.
const PAGE_ROWS: usize = 1_000;

/// A request for the next part of a count or an export.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ScanParams {
    /// The orders to count or export.
    pub selection: Selection,
    /// The token of the call before; `None` for the first call.
    pub page_token: Option<Bytes>,
}

/// The result of one call of a count.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Counted {
    /// The number of all selected orders.
    Complete(u64),
    /// The token for the next call.
    Unfinished(Bytes),
}

/// What a count or an export remembers between calls.
#[derive(Serialize, Deserialize)]
struct Tally {
    /// The version at which it scans the tables; `None` if it reads a view.
    snapshot: Option<u64>,
    count: u64,
}

impl Tally {
    fn level(&self) -> ReadLevel {
        self.snapshot.map_or(ReadLevel::Linearizable, |version| ReadLevel::AsOf(Timestamp(version)))
    }

    fn scans(&self, selection: &Selection, counts: bool) -> Vec<TableScan> {
        let scan = |table, bounds: ScanBounds| {
            // The keys of archived orders are needed to tell whether they are live too.
            let count_only = counts && table != ORDERS_ARCHIVE;
            let level = self.level();
            TableScan {
                table,
                request: ScanRequest { bounds, count_only, level, rows_max: PAGE_ROWS, ..Default::default() },
            }
        };

        match (self.snapshot, &selection.user_id) {
            (Some(_), _) => {
                let archived = selection.with_archived.then(|| scan(ORDERS_ARCHIVE, selection.in_table("order.")));
                [scan(ORDERS, selection.in_table(""))].into_iter().chain(archived).collect()
            }
            (None, Some(user_id)) => vec![scan(ORDERS_BY_USER, selection.in_list_of(user_id))],
            (None, None) => {
                let lookups = index::lookups(selection, &index::range_of(selection)).into_iter().flatten();
                lookups.map(|bounds| scan(index::view_for(selection), bounds)).collect()
            }
        }
    }
}

impl Orders {
    /// Returns the number of selected orders. Without the [index](crate::orders::schema::SetUp::index), it scans the table.
    pub async fn count(&self, selection: &Selection) -> Result<Answer<u64>> {
        let mut params = ScanParams { selection: selection.clone(), page_token: None };
        loop {
            let Answer { header, body } = self.count_part(&params).await?;
            match body {
                Counted::Complete(count) => return Ok(Answer { header, body: count }),
                Counted::Unfinished(token) => params.page_token = Some(token),
            }
        }
    }

    /// Does a limited part of [`Orders::count`].
    #[doc(hidden)]
    pub async fn count_part(&self, params: &ScanParams) -> Result<Answer<Counted>> {
        let selection = &params.selection;
        selection.check()?;

        if let Some(token) = &params.page_token {
            return self.count_on(selection, ScanProgress::decode(&selection.fixed_params("count"), token)?).await;
        }

        // In the lists of two statuses, an order that moves from one to the other could count twice.
        let has_one_list = selection.has_all_statuses() || selection.selected_statuses().len() == 1;
        let view_reader = match selection.user_id {
            Some(_) => Some(self.clone()),
            None => self.index_for(selection).await.filter(|_| has_one_list),
        };
        if let Some(reader) = view_reader.filter(|_| !selection.with_archived) {
            match reader.count_on(selection, ScanProgress::new(Tally { snapshot: None, count: 0 })).await {
                Err(error) if index::leaves_the_scan(&error) => {}
                counted => return counted,
            }
        }
        self.count_on(selection, self.begin_at_snapshot(selection).await?).await
    }

    async fn count_on(&self, selection: &Selection, mut progress: ScanProgress<Tally>) -> Result<Answer<Counted>> {
        let scans = progress.state.scans(selection, true);
        while let Some((table, page)) = progress.next_page(self, &scans).await? {
            progress.state.count += match table {
                ORDERS_ARCHIVE => self.without_live(page.rows, progress.state.level()).await?.len() as u64,
                _ => page.count,
            };
        }

        let Answer { header, body: token } = progress.finish(&selection.fixed_params("count"), &scans)?;
        Ok(Answer { header, body: token.map_or(Counted::Complete(progress.state.count), Counted::Unfinished) })
    }

    /// Returns a page of the selected orders, in no particular order. All pages show the moment of the first call, so the
    /// export must end while the tables keep the history of that moment. Pass each page's token to the next call.
    ///
    /// Errors: `INVALID_REQUEST`; `INVALID_CURSOR` if the token belongs to another request; `PRECONDITION_FAILED` if a
    /// selected row is not a valid order.
    pub async fn export(&self, selection: &Selection, page_token: Option<&Bytes>) -> Result<Answer<OrderPage>> {
        selection.check()?;

        let fixed_params = selection.fixed_params("export");
        let mut progress = match page_token {
            Some(token) => ScanProgress::decode(&fixed_params, token)?,
            None => self.begin_at_snapshot(selection).await?,
        };

        let scans = progress.state.scans(selection, false);
        let mut exported = OrderPage::default();
        let mut bytes = 0;
        while bytes < LISTED_BYTES_MAX
            && let Some((table, page)) = progress.next_page(self, &scans).await?
        {
            let archived = table == ORDERS_ARCHIVE;
            let rows = if archived { self.without_live(page.rows, progress.state.level()).await? } else { page.rows };
            for row in rows {
                let value = row.value.unwrap_or_default();
                bytes += value.len();

                let read = match archived {
                    true => archive::read(&value),
                    false => document::decode(ORDERS, &value).map(|order| (order, row.timestamp)),
                };
                let (order, version) = read.map_err(|_| document::no_order(table, &row.key))?;
                exported.orders.push(Found { order, version, archived });
            }
        }

        let Answer { header, body: page_token } = progress.finish(&fixed_params, &scans)?;
        Ok(Answer { header, body: OrderPage { page_token, ..exported } })
    }

    async fn begin_at_snapshot(&self, selection: &Selection) -> Result<ScanProgress<Tally>> {
        let tables: &[&str] = if selection.with_archived { &[ORDERS, ORDERS_ARCHIVE] } else { &[ORDERS] };
        let snapshot = Box::pin(self.client.snapshot(tables)).await.map_err(setup_hint)?;
        Ok(ScanProgress::new(Tally { snapshot: Some(snapshot.0), count: 0 }))
    }

    /// The rows of the archive whose orders are not live. An interrupted run of a released client leaves both.
    async fn without_live(&self, rows: Vec<Row>, level: ReadLevel) -> Result<Vec<Row>> {
        let keys: Vec<Bytes> = rows.iter().map(|row| row.key.clone()).collect();
        let live = Box::pin(self.table(ORDERS).at(level).batch_get(&keys)).await?;
        Ok(rows.into_iter().zip(live).filter(|(_, live)| live.body.is_none()).map(|(row, _)| row).collect())
    }
}
