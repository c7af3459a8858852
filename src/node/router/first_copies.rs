//! Refuses to read a table while its link copies it for the first time, because a missing row would seem not to exist.
//!
//! The catalog names these tables (`LinkRow::first_copies`), so splits, merges and restarts change nothing, and the views
//! of a table need no state of their own. The node that the client has contacted checks. Runners and the workers of
//! views read with [`Context::beyond_cut`]. A follower of changes is served, because it gets the other rows later.

use std::time::Duration;

use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::types::{Error, ReadLevel, Reason, Request, Result, TableId, Timestamp};

use super::entry_point::Router;
use super::routing::Context;

/// How long a refusal waits for a confirmation of the catalog cache.
const REFUSAL_WAIT_MAX: Duration = Duration::from_millis(500);

impl Router {
    /// Whether the first copy of this table, or of a source of this view, has not ended.
    pub fn awaits_first_copy(&self, name: &str) -> bool {
        let directory = self.member.directory();
        directory.table_by_name(name).is_some_and(|entry| refusal(&directory, entry, Timestamp::MAX).is_some())
    }

    /// Checks that a request reads no table within its first copy. `None` if that is certain.
    ///
    /// Errors: `SOURCE_BEHIND`.
    pub(super) fn check_first_copies<'a>(
        &'a self,
        entry: &'a TableEntry,
        request: &Request,
        context: Context,
    ) -> Option<impl Future<Output = Result<()>> + use<'a>> {
        if request.is_write() || context.forwarded || context.beyond_cut {
            return None;
        }

        let version = match (request, request.level()) {
            (Request::Changes(changes), _) => changes.until?,
            // The versions of a view are not those of its sources.
            (_, Some(ReadLevel::AsOf(version))) if entry.descriptor.view.is_none() => version,
            _ => Timestamp::MAX,
        };
        refusal(&self.member.directory(), entry, version)?;

        Some(Box::pin(async move {
            // After `link wait`, every node must answer. Without a confirmation, the cache decides.
            let until = context.deadline.min(self.member.clock().now() + REFUSAL_WAIT_MAX);
            let _ = self.catalog.confirm(&self.member, Duration::ZERO, until).await;
            refusal(&self.member.directory(), entry, version).map_or(Ok(()), Err)
        }))
    }
}

/// The error for a read of a table or a view at this version, if a first copy covers it.
pub(super) fn refusal(directory: &Directory, entry: &TableEntry, version: Timestamp) -> Option<Error> {
    let read = &entry.descriptor;
    let tables = read.view.as_ref().map_or(std::slice::from_ref(&read.id), |view| &view.sources);
    let copy_of = |table: &TableId| {
        let (link, row) = directory.feeding_link(*table).filter(|_| directory.passive_mirror().is_none())?;
        let table = &directory.table(*table)?.descriptor.name;
        let copy = row.first_copies.get(table).filter(|copy| copy.covers(version))?;
        Some((link, row, table, copy))
    };
    let (link, row, table, copy) = tables.iter().find_map(copy_of)?;

    let name = &read.name;
    let text = match copy.ended {
        Some(ended) => format!(
            "the link {link} had not finished its first copy of {table} at version {version}: read at version {ended} \
             or later"
        ),
        None if row.paused => format!(
            "the link {link} was paused during its first copy of {table}, so {name} may lack rows: run `trivet link \
             resume {link}`"
        ),
        None => format!(
            "the link {link} has not finished its first copy of {table}, so {name} may lack rows: `trivet link wait \
             {link}` waits for that"
        ),
    };
    Some(Error::new(Reason::SourceBehind, text))
}
