//! Keeps all pages of a scan at one cut of its view or mirror. Pages of different cuts could show a part of a
//! transaction. They would also skip or repeat a ranked group, whose key moves with its totals.
//!
//! The level of the read chooses the cut of the first page, and the cursor carries it. Later pages state no age.

use std::sync::Arc;

use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::CursorCut;
use trivet_base::types::{Error, ReadLevel, Reason, Request, Response, Result};

use super::entry_point::Router;
use super::routing::Context;
use super::snapshots::{source_age_since, source_complete_ms};
use super::view_cuts::outlived_history;

impl Router {
    /// Whether a scan comes from a client, and reads a view with cuts or a table of a mirror.
    pub(super) fn scans_at_cuts(&self, entry: &TableEntry, request: &Request, context: &Context) -> bool {
        let is_copy = || {
            entry.descriptor.view.is_none()
                && self.depends_on_role(entry, request, context)
                && self.member.directory().passive_mirror().is_some()
                && !matches!(request.level(), Some(ReadLevel::AsOf(_)))
        };
        !context.forwarded && (entry.descriptor.has_cuts() || is_copy())
    }

    /// Answers a request for a page that [`Router::scans_at_cuts`] accepts.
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
            Reason::HistoryTrimmed if !names_version && view.descriptor.has_cuts() => {
                Error::new(Reason::ViewBehind, outlived_history(view))
            }
            _ => error,
        })?;
        let Response::Page(page) = &mut response else { return Ok(response) };

        if let Some(cut) = carried {
            page.header.source_age = source_age_since(cut, clock.wall_ms());
        }

        let cut = carried.unwrap_or(CursorCut {
            version: page.header.as_of,
            source_complete_ms: source_complete_ms(began_ms, page.header.source_age),
            began_ms: None,
        });
        if let Some(cursor) = &mut page.body.cursor {
            *cursor = cut.add_to(cursor);
            self.keep_history(view, cut.version);
        }
        Ok(response)
    }
}
