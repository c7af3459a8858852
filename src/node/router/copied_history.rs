//! Refuses reads and rollbacks of a moment between two cuts of a mirror ([`CopiedPeriod`]). At such a moment, the rows
//! matched no state of the primary.
//!
//! Two kinds of moments are exact, and pass: every cut, and a version of the key itself, as its history shows it. A
//! view lags in every cluster, so its moments mean the same on a mirror.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::{BoxFuture, FutureExt};
use trivet_base::catalog::TableEntry;
use trivet_base::types::{
    Action, CopiedPeriod, Error, MirrorCut, MirrorRow, Operation, ReadLevel, Reason, Request, Result, Timestamp,
    is_mirrored,
};

use super::entry_point::Router;
use super::routing::Context;

/// A moment that a rollback names.
pub(super) struct NamedMoment<'a> {
    pub table: &'a str,
    key: &'a Bytes,
    pub at: Timestamp,
}

impl Router {
    /// Checks a client's request against the periods that have ended. `None` if it needs no check, which costs no
    /// allocation.
    ///
    /// Errors: `HISTORY_TRIMMED`.
    pub(super) fn check_copied_history<'a>(
        &'a self,
        entry: &'a Arc<TableEntry>,
        request: &'a Request,
        context: Context,
    ) -> Option<BoxFuture<'a, Result<()>>> {
        if context.beyond_cut {
            return None;
        }

        if let Some(ReadLevel::AsOf(at)) = request.level() {
            let period = self.member.directory().takeovers().lacking_state_at(at)?;
            return Some(Box::pin(async move {
                let is_allowed = self.may_read_between_cuts(entry, request, at, context).await?;
                if is_allowed { Ok(()) } else { Err(was_mirror(period, &entry.descriptor.name, at)) }
            }));
        }

        let moments = named_moments(&entry.descriptor.name, request);
        (!moments.is_empty()).then(|| self.require_exact(moments, context).boxed())
    }

    /// Checks a read on a mirror whose newest cut is `cut`.
    ///
    /// Errors: `HISTORY_TRIMMED`.
    pub(super) async fn check_read_of_mirror(
        &self,
        (row, cut): (&MirrorRow, &MirrorCut),
        entry: &Arc<TableEntry>,
        request: &Request,
        context: Context,
    ) -> Result<()> {
        let Some(ReadLevel::AsOf(at)) = request.level() else { return Ok(()) };
        if !CopiedPeriod::of_mirror(row, cut).lacks_state_at(at) {
            return Ok(());
        }

        if self.may_read_between_cuts(entry, request, at, context).await? {
            return Ok(());
        }

        let text = format!(
            "this cluster is a mirror, so its history does not show what {} contained at that moment: read the \
             primary, or use a version from `trivet snapshot`, or one from the key's own `trivet history`",
            entry.descriptor.name
        );
        Err(Error::new(Reason::HistoryTrimmed, text))
    }

    async fn may_read_between_cuts(
        &self,
        entry: &Arc<TableEntry>,
        request: &Request,
        at: Timestamp,
        context: Context,
    ) -> Result<bool> {
        if entry.descriptor.view.is_some() || !is_mirrored(&entry.descriptor.name) {
            return Ok(true);
        }

        let Request::Read(read) = request else { return Ok(false) };
        for key in &read.keys {
            if !self.is_version_of_key(entry, key, at, context).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn require_exact(&self, moments: Vec<NamedMoment<'_>>, context: Context) -> Result<()> {
        for moment in moments {
            let Some(period) = self.member.directory().takeovers().lacking_state_at(moment.at) else { continue };
            let entry = self.table(moment.table, context.deadline).await?;
            let is_mirrored = self.member.directory().has_mirrored_rows(entry.descriptor.id);
            if is_mirrored && !self.is_version_of_key(&entry, moment.key, moment.at, context).await? {
                return Err(was_mirror(period, moment.table, moment.at));
            }
        }
        Ok(())
    }

    async fn is_version_of_key(
        &self,
        entry: &Arc<TableEntry>,
        key: &Bytes,
        at: Timestamp,
        context: Context,
    ) -> Result<bool> {
        let context = Context { beyond_cut: true, ..Context::new(context.deadline, context.rank) };
        let history = self.history(entry, key.clone(), Some(at.next()), 1, context).await?;
        Ok(history.body.rows.first().is_some_and(|row| row.timestamp == at))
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

/// The moments of the rollbacks in a request about `table`.
pub(super) fn named_moments<'a>(table: &'a str, request: &'a Request) -> Vec<NamedMoment<'a>> {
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
