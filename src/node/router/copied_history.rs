//! Refuses rollbacks to a moment before the cluster took over from its primary.
//!
//! A mirror's versions tell when it copied a row, not when a client wrote it. So the state at such a moment can lack
//! earlier writes, and contain parts of transactions. Two kinds of moments are exact, and pass: the last cut, and the
//! version of the key itself, as its history shows it.
//!
//! Reads pass as they do on a mirror, because its earlier cuts are snapshots, which stay readable.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::types::{Action, Error, Operation, Reason, Request, Result, Timestamp, WriteFloor};

use super::entry_point::Router;
use super::routing::Context;

/// A moment that a rollback names.
struct NamedMoment<'a> {
    table: &'a str,
    key: &'a Bytes,
    at: Timestamp,
}

impl Router {
    /// Checks a client's request. `None` if it needs no check, which costs no allocation.
    ///
    /// Errors: `HISTORY_TRIMMED`.
    pub(super) fn check_copied_history<'a>(
        &'a self,
        entry: &'a TableEntry,
        request: &'a Request,
        context: Context,
    ) -> Option<impl Future<Output = Result<()>> + use<'a>> {
        let mut moments = named_moments(&entry.descriptor.name, request);
        if moments.is_empty() || context.beyond_cut {
            return None;
        }

        let floor = self.member.directory().write_floor();
        moments.retain(|moment| is_copied(floor, moment.at));
        (!moments.is_empty()).then(|| Box::pin(self.require_exact(moments, floor, context)))
    }

    async fn require_exact(&self, moments: Vec<NamedMoment<'_>>, floor: WriteFloor, context: Context) -> Result<()> {
        let context = Context { beyond_cut: true, ..Context::new(context.deadline, context.rank) };
        for moment in moments {
            let entry = self.table(moment.table, context.deadline).await?;
            let is_mirrored = self.member.directory().has_mirrored_rows(entry.descriptor.id);
            if is_mirrored && !self.is_version_of_key(&entry, &moment, context).await? {
                let text = format!(
                    "this cluster was a mirror until version {}, so its history does not show what {} contained at {}: \
                     choose that version or a later one, read the former primary, or restore a backup",
                    floor.own_history_from(),
                    moment.table,
                    moment.at
                );
                return Err(Error::new(Reason::HistoryTrimmed, text));
            }
        }
        Ok(())
    }

    async fn is_version_of_key(
        &self,
        entry: &Arc<TableEntry>,
        moment: &NamedMoment<'_>,
        context: Context,
    ) -> Result<bool> {
        let history = self.history(entry, moment.key.clone(), Some(moment.at.next()), 1, context).await?;
        Ok(history.body.rows.first().is_some_and(|row| row.timestamp == moment.at))
    }
}

/// As in `beginning`, a moment in the first millisecond of 1970 means the empty table.
fn is_copied(floor: WriteFloor, at: Timestamp) -> bool {
    at.millis() > 0 && at < floor.own_history_from() && at != floor.last_cut
}

fn named_moments<'a>(table: &'a str, request: &'a Request) -> Vec<NamedMoment<'a>> {
    let of_rollback = |table: &'a str, operation: &'a Operation| match operation.action {
        Action::Rollback { to } => Some(NamedMoment { table, key: &operation.key, at: to }),
        _ => None,
    };
    match request {
        Request::Write(write) => write.operations.iter().filter_map(|it| of_rollback(table, it)).collect(),
        Request::Transact(transaction) => {
            transaction.operations.iter().filter_map(|(table, it)| of_rollback(table, it)).collect()
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_takeover_that_has_recorded_only_its_time_ends_the_copied_history_too() {
        let released = WriteFloor { requests_from_ms: 5_000, ..WriteFloor::default() };
        assert!(is_copied(released, Timestamp::from_millis(4_999)));
        assert!(!is_copied(released, Timestamp::from_millis(5_000)));
        assert!(!is_copied(WriteFloor::default(), Timestamp::from_millis(4_999)));
    }
}
