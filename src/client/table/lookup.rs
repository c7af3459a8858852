//! Lookups: scans of a view that select rows by the values of their fields.

use trivet_base::types::{Error, Lookup, Result, ViewRow};

use crate::{Scan, Table};

impl Table {
    /// Reads the rows of a view that have given values, in the order of the view. Get them with
    /// [`Scan::collect_view_rows`], or page by page with [`Page::into_view_rows`](trivet_base::types::Page). To choose
    /// the page size or to continue at a cursor, pass `lookup.into()` as the bounds to [`Table::scan_with`].
    ///
    /// The first page fails with `INVALID_REQUEST` if the fields do not order the view.
    pub fn lookup(&self, lookup: Lookup) -> Scan {
        self.scan(lookup.into())
    }
}

impl Scan {
    /// Collects all remaining rows of a [lookup](Table::lookup) in memory, with their decoded keys. Use
    /// [`Scan::limit`] to bound their number.
    pub async fn collect_view_rows(mut self) -> Result<Vec<ViewRow>> {
        let mut rows = Vec::new();
        while let Some(page) = self.next_page().await? {
            if page.body.view_keys.is_none() {
                return Err(Error::invalid("this scan is no lookup, so its keys are not decoded: use `collect`"));
            }
            rows.extend(page.body.into_view_rows());
        }
        Ok(rows)
    }
}
