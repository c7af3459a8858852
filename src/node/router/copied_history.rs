//! Refuses the moments at which the cluster was a mirror, and has no state of its primary ([`CopiedPeriod`]).
//!
//! Every cut passes. A rollback also accepts a version of the key itself. A read accepts any version, because followers of
//! changes read at theirs, and refuses only a time: the last version of a millisecond.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::types::{
    Action, CopiedPeriod, Error, Level, MirrorCut, MirrorRow, Operation, ReadLevel, Reason, Request, Result, Timestamp,
    is_mirrored,
};

use super::entry_point::Router;
use super::routing::Context;

/// A moment that a rollback names.
struct NamedMoment<'a> {
    table: &'a str,
    key: &'a Bytes,
    at: Timestamp,
}

impl Router {
    /// Checks the time of a read against the periods that have ended.
    ///
    /// Errors: `HISTORY_TRIMMED`.
    pub(super) fn check_time_of_read(&self, entry: &TableEntry, request: &Request, context: Context) -> Result<()> {
        let Some(ReadLevel::AsOf(at)) = request.level() else { return Ok(()) };
        if context.beyond_cut || !self.is_time_of_mirrored_rows(entry, at) {
            return Ok(());
        }

        match self.member.directory().takeovers().lacking_state_at(at) {
            Some(period) => Err(was_mirror(period, &entry.descriptor.name, at)),
            None => Ok(()),
        }
    }

    /// Checks the time of a read on a mirror whose newest cut is `cut`.
    ///
    /// Errors: `HISTORY_TRIMMED`.
    pub(super) fn check_time_on_mirror(
        &self,
        entry: &TableEntry,
        row: &MirrorRow,
        cut: &MirrorCut,
        at: Timestamp,
    ) -> Result<()> {
        // The cuts of a runner of version 0.4.0 look like times.
        let is_time = self.is_time_of_mirrored_rows(entry, at) && MirrorCut::is_marked(cut.local);
        if !is_time || !CopiedPeriod::of_mirror(row, cut).lacks_state_at(at) {
            return Ok(());
        }

        let text = format!(
            "this cluster is a mirror, so its history does not show what {} contained at that time: read the primary, \
             or use a version from `trivet snapshot` or `trivet history`",
            entry.descriptor.name
        );
        Err(Error::new(Reason::HistoryTrimmed, text))
    }

    /// Below the feature level, a program may still read at a cut that version 0.4.0 has made. A view lags in every
    /// cluster, so a time means the same for it on a mirror.
    fn is_time_of_mirrored_rows(&self, entry: &TableEntry, at: Timestamp) -> bool {
        at == at.end_of_millisecond()
            && entry.descriptor.view.is_none()
            && is_mirrored(&entry.descriptor.name)
            && self.member.directory().level().level >= Level::MIRROR_PROMISES
    }

    /// Checks the rollbacks of a client's request. `None` if it needs no check, which costs no allocation.
    ///
    /// Errors: `HISTORY_TRIMMED`.
    pub(super) fn check_rollbacks<'a>(
        &'a self,
        entry: &'a TableEntry,
        request: &'a Request,
        context: Context,
    ) -> Option<impl Future<Output = Result<()>> + use<'a>> {
        let moments = named_moments(&entry.descriptor.name, request);
        (!moments.is_empty() && !context.beyond_cut).then(|| Box::pin(self.require_exact(moments, context)))
    }

    async fn require_exact(&self, moments: Vec<NamedMoment<'_>>, context: Context) -> Result<()> {
        let context = Context { beyond_cut: true, ..Context::new(context.deadline, context.rank) };
        for moment in moments {
            let Some(period) = self.member.directory().takeovers().lacking_state_at(moment.at) else { continue };
            let entry = self.table(moment.table, context.deadline).await?;
            let is_mirrored = self.member.directory().has_mirrored_rows(entry.descriptor.id);
            if is_mirrored && !self.is_version_of_key(&entry, &moment, context).await? {
                return Err(was_mirror(period, moment.table, moment.at));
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

fn was_mirror(period: CopiedPeriod, table: &str, at: Timestamp) -> Error {
    let text = format!(
        "this cluster was a mirror until version {}, so its history does not show what {table} contained at {at}: \
         choose that version, a later one or a snapshot, read the primary of that time, or restore a backup",
        period.until
    );
    Error::new(Reason::HistoryTrimmed, text)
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
