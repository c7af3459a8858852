//! Reads the changes of a table between two versions.
//!
//! One request covers all shards: the contacted node asks their leaders and combines the answers. So a distant caller
//! needs one round trip for each page, however many shards the table has.

use std::time::Duration;

use trivet_base::keyspace::{ChangesCursor, Layout};
use trivet_base::types::{Change, ChangesRequest, Error, Reason, Request, Response, Result, Timestamp};

use crate::Table;
use crate::routing::map::Anchor;

/// How long a page waits for slow shards: half of the timeout of an attempt.
const WAIT: Duration = Duration::from_millis(500);

/// The changes of a table between two versions. Created by [`Table::changes_between`].
pub struct ChangesBetween {
    table: Table,
    request: ChangesRequest,
    is_complete: bool,
}

impl Table {
    /// Reads all changes with a version after `after`, up to and including `until`.
    pub fn changes_between(&self, after: Timestamp, until: Timestamp) -> ChangesBetween {
        let request =
            ChangesRequest { after: Some(after), until: Some(until), wait: WAIT, ..ChangesRequest::default() };
        ChangesBetween { table: self.clone(), request, is_complete: after >= until }
    }
}

impl ChangesBetween {
    /// Reads only the table with this layout: a page fails with `INVALID_CURSOR` if another table has taken the name.
    /// Call this before the first page.
    pub fn of(mut self, layout: &Layout) -> Result<ChangesBetween> {
        let ChangesRequest { bounds, after, cursor, .. } = &mut self.request;
        *cursor = Some(ChangesCursor::begin(layout, bounds, after.take())?.encode(layout, bounds));
        Ok(self)
    }

    /// Returns the next changes, or `None` once all were returned. The versions of a key come in order. After an error,
    /// call this again to continue.
    ///
    /// Errors: `CURSOR_TRIMMED`; `DEADLINE_EXCEEDED` if no shard makes progress within the timeout of the handle.
    pub async fn next_page(&mut self) -> Result<Option<Vec<Change>>> {
        let table = &self.table;
        let clock = &self.table.core.clock;
        let mut progressed = clock.now();

        while !self.is_complete {
            let request = Request::Changes(self.request.clone());
            let Response::Changes(page) = table.execute(&request, Anchor::Changes(&self.request)).await? else {
                return Err(Error::internal("unexpected response: it contains no page of changes"));
            };
            let page = page.body;
            self.is_complete = page.complete_until() >= self.request.until;

            // An empty page is progress too, if its cursor has moved.
            if self.request.cursor.as_ref() != Some(&page.cursor) {
                progressed = clock.now();
            } else if clock.now() >= progressed + table.timeout {
                let text = format!("a shard of {} returns no further changes: see `trivet cluster status`", table.name);
                return Err(Error::new(Reason::DeadlineExceeded, text));
            }
            self.request.cursor = Some(page.cursor);
            self.request.after = None;

            if !page.changes.is_empty() {
                return Ok(Some(page.changes));
            }
        }
        Ok(None)
    }
}
