//! The calls that concern many orders.

use bytes::Bytes;
use trivet_base::types::{Answer, Level, Reason, Result};
use trivet_wire::orders::*;
use trivet_wire::proto::orders::v1;

use super::Orders;

impl Orders {
    /// Returns a page of the selected orders. Without the [index](SetUp::index),
    /// each page of all orders scans the table.
    ///
    /// Errors: `INVALID_REQUEST`; `INVALID_CURSOR` if the token belongs to another request; `PRECONDITION_FAILED` if the
    /// shop has too many orders for a scan, or if a selected row is not a valid order.
    pub async fn page(&self, params: &PageParams) -> Result<Answer<OrderPage>> {
        self.check_selection(&params.selection).await?;
        self.ask(v1::ListOrdersRequest { level: self.level(params.level), ..params.into() }, None).await
    }

    /// Returns the number of selected orders. Without the [index](SetUp::index), it scans the table.
    pub async fn count(&self, selection: &Selection) -> Result<Answer<u64>> {
        self.check_selection(selection).await?;
        let mut request = v1::CountOrdersRequest { selection: Some(with_archive(selection)), page_token: Bytes::new() };
        loop {
            match self.ask(request.clone(), None).await? {
                Answer { body: Counted::Unfinished(token), .. } => request.page_token = token,
                Answer { header, body: Counted::Complete(count) } => return Ok(Answer { header, body: count }),
            }
        }
    }

    /// Returns a page of the selected orders, in no particular order. All pages show the moment of the first call, so the
    /// export must end while the tables keep the history of that moment. Pass each page's token to the next call.
    ///
    /// Errors: `INVALID_REQUEST`; `INVALID_CURSOR` if the token belongs to another request; `PRECONDITION_FAILED` if a
    /// selected row is not a valid order.
    pub async fn export(&self, selection: &Selection, page_token: Option<&Bytes>) -> Result<Answer<OrderPage>> {
        self.check_selection(selection).await?;
        let page_token = page_token.cloned().unwrap_or_default();
        self.ask(v1::ExportOrdersRequest { selection: Some(with_archive(selection)), page_token }, None).await
    }

    /// A node of the previous release would overlook these parts of a selection, and return more orders.
    async fn check_selection(&self, selection: &Selection) -> Result<()> {
        if selection.step.is_none() && selection.filter.is_empty() && selection.changed_since_ms.is_none() {
            return Ok(());
        }
        self.require(Level::ORDER_BOOKS, "selections by a step, a filter or the time of a change").await
    }

    /// Archives closed orders, up to the limits of one call. If the call fails, orders that it has already archived
    /// stay archived, and a repeat continues with the others.
    ///
    /// Errors: `INVALID_CURSOR` if the page token is invalid or belongs to a call with another `older_than` or
    /// `dry_run`; `PRECONDITION_FAILED` if a view of yours would lose an order.
    pub async fn archive(&self, params: &ArchiveParams) -> Result<Answer<Archived>> {
        self.ask(v1::ArchiveRequest::from(params), None).await
    }

    /// Removes the notes and own fields of a user's orders, except the [kept](SetUp::keep) ones. It replaces the user's id
    /// with a random one, and the business keys with digests. After an error, repeat the call: the remaining orders then get
    /// another random id.
    ///
    /// Errors: `PRECONDITION_FAILED` if an order is open, or if it has own fields and the shop has not said which stay.
    ///
    /// It needs the right `schema` on `orders`, and `read` and `write` on that table, `order_keys` and `orders_archive`.
    pub async fn erase(&self, params: &EraseParams) -> Result<Answer<Erased>> {
        // A node of the previous release would remove the kept fields.
        self.require(Level::ORDER_BOOKS, "erasures").await?;
        let mut params = params.clone();
        let mut all = Erased::default();
        loop {
            let Answer { header, body: part }: Answer<Erased> =
                self.ask(v1::EraseUserRequest::from(&params), None).await?;
            all.add(part);
            params.page_token.clone_from(&all.page_token);
            if params.page_token.is_none() {
                return Ok(Answer { header, body: all });
            }
        }
    }

    /// Repeats the cluster's erasures after its orders have gone back in time. Returns the number of orders that had their
    /// customers again.
    #[doc(hidden)]
    pub async fn erase_again(&self) -> Result<usize> {
        // A table `orders` of the user's own has no shop.
        let admin = self.client.admin();
        let lacks_keys = admin.table(tables::ORDER_KEYS).await.is_err_and(|error| error.reason == Reason::UnknownTable);
        if lacks_keys || self.client.level() < Level::ORDER_BOOKS {
            return Ok(0);
        }
        Ok(self.erase(&EraseParams::again()).await?.body.order_ids.len())
    }

    /// Imports orders from JSON documents, and reserves their business keys. Returns one result for each document.
    /// After an error, repeat the call.
    ///
    /// Errors: `INVALID_REQUEST` for more than 128 documents.
    pub async fn import(&self, documents: &[Bytes]) -> Result<Vec<Imported>> {
        Ok(self.import_and_compare(documents).await?.into_iter().map(|outcome| outcome.imported).collect())
    }

    /// Like [`Orders::import`], and also compares the orders that exist.
    #[doc(hidden)]
    pub async fn import_and_compare(&self, documents: &[Bytes]) -> Result<Vec<ImportOutcome>> {
        checks::check_document_count(documents.len())?;
        let mut outcomes = Vec::with_capacity(documents.len());
        let mut rest = documents;

        while !rest.is_empty() {
            let mut bytes = 0;
            let fitting = rest.iter().take_while(|document| {
                bytes += document.len();
                bytes <= IMPORT_BYTES_MAX
            });
            let (sent, later) = rest.split_at(fitting.count().max(1));

            let response = self.call(v1::ImportOrdersRequest { documents: sent.to_vec() }, None).await?;
            outcomes.extend(response.results.into_iter().map(ImportOutcome::from));
            rest = later;
        }
        Ok(outcomes)
    }

    /// Brings back orders that a promotion has lost.
    #[doc(hidden)]
    pub async fn replay(&self, request: v1::ReplayOrdersRequest) -> Result<v1::ReplayOrdersResponse> {
        self.call(request, None).await
    }
}

/// The documents of one request of an import have at most this many bytes, unless it has only one.
const IMPORT_BYTES_MAX: usize = 1 << 20;

/// Names the default of counts and exports, which nodes of the previous release lack.
fn with_archive(selection: &Selection) -> v1::OrderSelection {
    v1::OrderSelection { with_archived: selection.with_archived || !selection.live_only, ..selection.into() }
}
