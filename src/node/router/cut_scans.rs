//! Keeps all pages of a scan at one cut of its view. The key of a ranked group moves with its totals, so pages of
//! different cuts would skip or repeat it.
//!
//! The level of the read chooses the cut of the first page, and the cursor carries it. Later pages state no age.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::CursorCut;
use trivet_base::types::{Error, ReadLevel, Reason, Request, Response, Result};

use super::entry_point::Router;
use super::routing::Context;
use super::view_cuts::outlived_history;

impl Router {
    /// Answers a client's request for a page of a view with cuts.
    pub(super) async fn scan_one_cut(
        &self,
        view: &Arc<TableEntry>,
        mut request: Request,
        context: Context,
    ) -> Result<Response> {
        let mut carried = None;
        if let Request::Scan(scan) = &mut request
            && !matches!(scan.level, ReadLevel::AsOf(_))
        {
            carried = scan.cursor.as_deref().and_then(CursorCut::in_cursor);
            scan.level = carried.map_or(scan.level, |cut| ReadLevel::AsOf(cut.version));
        }

        let names_version = matches!(&request, Request::Scan(scan) if matches!(scan.level, ReadLevel::AsOf(_)));

        let clock = self.member.clock();
        let began_ms = clock.wall_ms();
        let read = if self.depends_on_role(view, &request, &context) {
            Box::pin(self.read_by_role(view, request, context)).await
        } else {
            self.read_stored(view, request, context).await
        };
        // After skipped rows, even a first page reads as of its cut. Its reader can only wait for a newer one.
        let mut response = read.map_err(|error| match error.reason {
            Reason::HistoryTrimmed if !names_version => Error::new(Reason::ViewBehind, outlived_history(view)),
            _ => error,
        })?;
        let Response::Page(page) = &mut response else { return Ok(response) };

        if let Some(cut) = carried {
            let since = |complete_ms| Duration::from_millis(clock.wall_ms().saturating_sub(complete_ms) + 1);
            page.header.source_age = cut.source_complete_ms.map(since);
        }

        let cut = carried.unwrap_or(CursorCut {
            version: page.header.as_of,
            source_complete_ms: page.header.source_age.map(|age| began_ms.saturating_sub(age.as_millis() as u64 + 1)),
        });
        page.body.cursor = page.body.cursor.take().map(|cursor| cut.add_to(&cursor));
        Ok(response)
    }
}
