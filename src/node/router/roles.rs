//! Answers reads as the role of the cluster in a pair requires.
//!
//! | role | reads of mirrored tables |
//! |---|---|
//! | primary | as without a mirror |
//! | handing over | the newest rows, once the catalog has confirmed that the peer does not accept writes yet |
//! | mirror, promoting | at the cut (`at_cut`) |
//! | fenced | only `any` and `as_of`, without an age |
//!
//! The node that the client has contacted applies the role, and forwards its requests with [`Context::beyond_cut`].
//!
//! A catalog cache may be outdated, and a primary does not confirm it. But a cluster that stops being the primary
//! claims all its shards. So each read of a replica ends with a look at the claim. If the claim, the cache or another
//! node contradicts the role, the attempt fails with `CONFLICT`, and the contacted node begins again.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::TableEntry;
use trivet_base::runtime::{Instant, sleep, timeout_at};
use trivet_base::types::{
    Error, Header, MirrorRole, MirrorRow, ReadLevel, Reason, Request, Response, Result, TableId, is_mirrored,
};
use trivet_shard::Shard;

use super::entry_point::Router;
use super::routing::Context;

/// Pause before a read begins again. A change of the catalog normally reaches all nodes in this time.
const ROLE_WAIT: Duration = Duration::from_millis(10);
/// How long the refusal of a read waits for a confirmation of the role.
const REFUSAL_WAIT_MAX: Duration = Duration::from_millis(500);

impl Router {
    /// Whether [`Router::read_by_role`] must answer a request.
    pub(super) fn depends_on_role(&self, entry: &TableEntry, request: &Request, context: &Context) -> bool {
        !request.is_write()
            && !context.beyond_cut
            && self.member.directory().mirror().is_some()
            && is_mirrored(&entry.descriptor.name)
    }

    /// Answers any kind of read of a mirrored table or view.
    pub(super) async fn read_by_role(
        &self,
        entry: &Arc<TableEntry>,
        request: Request,
        context: Context,
    ) -> Result<Response> {
        loop {
            let directory = self.member.directory();
            let result = match directory.mirror() {
                Some(row) => self.read_in_role(row, entry, request.clone(), context).await,
                None => self.read_stored(entry, request.clone(), context).await,
            };

            let is_outdated = result.as_ref().is_err_and(|error| error.reason == Reason::Conflict);
            if !is_outdated || context.forwarded || self.member.clock().now() + 2 * ROLE_WAIT >= context.deadline {
                return result;
            }
            sleep(ROLE_WAIT).await;
        }
    }

    async fn read_in_role(
        &self,
        row: &MirrorRow,
        entry: &Arc<TableEntry>,
        request: Request,
        context: Context,
    ) -> Result<Response> {
        let beyond = Context { beyond_cut: true, ..context };
        let accepts_any_age = matches!(request.level(), Some(ReadLevel::Any | ReadLevel::AsOf(_)));

        match row.role {
            MirrorRole::Primary => {
                let response = self.read_stored(entry, request, context).await?;
                self.check_role(row).map(|()| response)
            }
            // The sender takes the cluster for a primary.
            _ if context.forwarded => Err(role_changes()),
            MirrorRole::Mirror | MirrorRole::Promoting => Box::pin(self.read_at_cut(row, entry, request, beyond)).await,
            MirrorRole::HandingOver | MirrorRole::Fenced if accepts_any_age => {
                let mut response = self.read_stored(entry, request, beyond).await?;
                for_each_header(&mut response, |header| (header.age, header.source_age) = (None, None));
                self.check_role(row).map(|()| response)
            }
            MirrorRole::HandingOver => {
                // Confirm after the read: if the role still holds then, the peer had accepted no write.
                let response = Box::pin(self.read_stored(entry, request, beyond)).await?;
                Box::pin(self.confirm_role(row, context.deadline)).await.map(|()| response)
            }
            MirrorRole::Fenced => {
                let until = context.deadline.min(self.member.clock().now() + REFUSAL_WAIT_MAX);
                // Without a confirmation, the role in the cache remains the best explanation.
                let _ = Box::pin(self.confirm_role(row, until)).await;
                self.check_role(row)?;
                let text = "this cluster is fenced, so its rows may be outdated: read from the primary, or with the \
                            level `any`; `trivet mirror status` shows the next step";
                Err(Error::new(Reason::SourceBehind, text))
            }
        }
    }

    /// Answers any kind of read from the rows that the shards have.
    pub(super) async fn read_stored(
        &self,
        entry: &Arc<TableEntry>,
        request: Request,
        context: Context,
    ) -> Result<Response> {
        entry.descriptor.check_not_retired()?;
        match request {
            Request::Read(read) => self.read(entry, &read, context).await.map(Response::Values),
            Request::Scan(scan) => Box::pin(self.page(entry, scan, context)).await.map(Response::Page),
            Request::History { key, before, rows_max } => {
                Box::pin(self.history(entry, key, before, rows_max, context)).await.map(Response::Page)
            }
            Request::Changes(changes) => Box::pin(self.changes(entry, changes, context)).await.map(Response::Changes),
            Request::Write(_) | Request::Transact(_) | Request::Claim(_) | Request::Feed(_) => {
                Err(Error::internal("a write was routed as a read; this is a fault in Trivet: report it"))
            }
        }
    }

    /// Checks that the catalog cache still has the role of this row.
    pub(super) fn check_role(&self, row: &MirrorRow) -> Result<()> {
        let is_same = self.member.directory().mirror().is_some_and(|now| now.link == row.link);
        if is_same { Ok(()) } else { Err(role_changes()) }
    }

    /// Checks that the cluster had the role of this row at a moment during the call.
    pub(super) async fn confirm_role(&self, row: &MirrorRow, deadline: Instant) -> Result<()> {
        // The local replica proves its age more cheaply than a request to the catalog's leader.
        let system = self.member.system_shard()?;
        let is_current = system.catch_up(deadline, false).await.is_ok()
            && timeout_at(deadline, self.member.wait_for_revision(system.state().last_timestamp)).await.is_some();
        if !is_current {
            self.catalog.confirm(&self.member, Duration::ZERO, deadline).await?;
        }
        self.check_role(row)
    }

    /// Checks that the claim of a replica agrees with the role under which it has just been read.
    pub(super) fn check_claim(&self, table: TableId, shard: &Shard, beyond_cut: bool) -> Result<()> {
        if shard.claimant().is_none() {
            return Ok(());
        }

        let directory = self.member.directory();
        let needs_role = !beyond_cut && directory.feeding_mirror(table).is_some();
        if needs_role || crate::replicas::has_unknown_claim(&directory, table, shard) {
            Err(role_changes())
        } else {
            Ok(())
        }
    }
}

pub(super) fn for_each_header(response: &mut Response, change: impl Fn(&mut Header)) {
    match response {
        Response::Values(values) => values.iter_mut().for_each(|value| change(&mut value.header)),
        Response::Page(page) => change(&mut page.header),
        Response::Changes(page) => change(&mut page.header),
        Response::Written(_) | Response::Claimed(_) | Response::Fed(_) => {}
    }
}

pub(super) fn role_changes() -> Error {
    let text = "the role of the cluster has changed, and not all nodes know that yet: try again";
    Error::new(Reason::Conflict, text).with_retry_after(ROLE_WAIT)
}

/// The refusal of a client's write by a cluster that is no primary.
pub(super) fn not_primary(row: &MirrorRow, table: &str) -> Error {
    let next = match row.role {
        MirrorRole::Mirror => "write to the primary, or run `trivet mirror switch` first",
        MirrorRole::Promoting => "try again when `trivet mirror promote` has finished",
        MirrorRole::HandingOver => "write to the new primary; `trivet mirror status` shows the switch",
        MirrorRole::Fenced | MirrorRole::Primary => "write to the primary; `trivet mirror status` shows the next step",
    };
    Error::new(
        Reason::ReadOnlyTable,
        format!("this cluster is {}, so {table} accepts no writes: {next}", row.role.in_words()),
    )
}
