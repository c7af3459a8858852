//! Executes administrative calls, and implements `trivet.v1.Table` and `trivet.v1.View`.
//!
//! Every call goes to `control`, which finds the node that can answer it.
//!
//! If a change is not confirmed in time, it may or may not have been made. Unlike data writes, these calls have no
//! request id. So the caller must check whether the change was made before it repeats the call.

use std::time::Duration;

use tonic::metadata::MetadataMap;
use tonic::{Request, Response, Status};
use trivet_base::catalog::change::LocalityChange;
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Error, LINKS_TABLE, Limits, Reason, Result, ShardId, Timestamp};
use trivet_client::queue::{LEASES_TABLE, table_of_queue};
use trivet_control::{Control, described_view, issued_at};
use trivet_projection::Definition;
use trivet_wire::REVISION_HEADER;
use trivet_wire::admin::{NewTable, NewView, TableDetails};
use trivet_wire::proto::v1::{self, table_server, view_server};
use trivet_wire::to_status;

use super::deadline::{self, Effect};
use super::edge::Edge;
use super::guard::visible::Visible;
use super::metrics::Method;
use super::parts::{SizeLimit, first_items};

/// Timeout of calls without a deadline. It is longer than for data calls, because creating a table takes until all its
/// shards have leaders.
const DEADLINE_DEFAULT: Duration = Duration::from_secs(30);
/// Default and maximum timeout for comparing a view with its sources, which reads whole tables.
const VERIFY_DEADLINE_MAX: Duration = Duration::from_secs(600);

/// Creates, changes, drops and describes tables.
pub struct Table {
    edge: Edge,
}

/// Creates, pauses, verifies and describes views.
pub struct View {
    edge: Edge,
}

impl Table {
    /// Creates the service. `edge` gives access to the node.
    pub fn new(edge: Edge) -> Table {
        Table { edge }
    }
}

impl View {
    /// Creates the service. `edge` gives access to the node.
    pub fn new(edge: Edge) -> View {
        View { edge }
    }
}

/// Message for a call that only reads and was not answered in time.
const UNANSWERED: &str = "the cluster did not respond in time: retry the call";
/// Message for a call that may have changed something.
const UNCONFIRMED: &str = "the change was not confirmed in time: check whether it was made before you repeat the call";

/// Advice for callers if a list is longer than they accept.
const LIST_IN_PARTS: &str =
    "set `partial`, and request the next part with the last id as `after` as long as the response has `more`";

/// The revision of the catalog at which the caller has issued a change, if it states one.
fn stated_revision(metadata: &MetadataMap) -> Result<Option<Timestamp>> {
    let Some(value) = metadata.get(REVISION_HEADER) else { return Ok(None) };
    match value.to_str().map(str::parse) {
        Ok(Ok(revision)) => Ok(Some(Timestamp(revision))),
        _ => Err(Error::invalid(format!("{REVISION_HEADER} is no number: send the `revision` of a topology"))),
    }
}

impl Edge {
    /// Executes one administrative call. Refuses it if too many calls are in progress, limits its time and counts it.
    pub(super) async fn administer<T, A>(
        &self,
        metadata: &MetadataMap,
        effect: Effect,
        work: impl AsyncFnOnce(&Control) -> Result<A>,
    ) -> Result<Response<T>, Status>
    where
        T: From<A>,
    {
        let requested = deadline::requested(metadata).unwrap_or(DEADLINE_DEFAULT);
        let revision = stated_revision(metadata).map_err(|error| to_status(&error))?;
        issued_at(revision, self.administer_for(deadline::granted(Some(requested)), effect, work)).await
    }

    /// Like [`Edge::administer`], but with this timeout instead of the one that the caller requested.
    async fn administer_for<T, A>(
        &self,
        timeout: Duration,
        effect: Effect,
        work: impl AsyncFnOnce(&Control) -> Result<A>,
    ) -> Result<Response<T>, Status>
    where
        T: From<A>,
    {
        let started = self.clock().now();
        let by = started + timeout;

        let result = async {
            let _slot = self.admit_administration()?;
            let Some((_, control)) = self.entry_point().node() else {
                return Err(Error::new(Reason::NotReady, "there is no node behind this port"));
            };
            let too_late = || Err(control.explain_timeout(effect.too_late(UNANSWERED, UNCONFIRMED)));
            timeout_at(by, work(control)).await.unwrap_or_else(too_late)
        }
        .await;

        self.answered(Method::Administration, started);
        result.map(|answer| Response::new(answer.into())).map_err(|error| {
            self.meters().failed(&error);
            to_status(&error)
        })
    }
}

/// Returns the requested default time to live, unless the table holds a queue, the leases or the state of links. Their
/// rows depend on each other, so none may expire by itself.
fn default_ttl(table: &str, ttl_ms: Option<u64>) -> Result<Option<u64>> {
    let must_last = [LEASES_TABLE, LINKS_TABLE].contains(&table) || table.starts_with(&table_of_queue(""));
    if must_last && ttl_ms.is_some_and(|ttl_ms| ttl_ms > 0) {
        let text = format!("{table} holds jobs or leases, which a default time to live would damage: leave it out");
        return Err(Error::invalid(text));
    }
    Ok(ttl_ms)
}

/// Describes a table with its owner, and with the members of its family that the caller may see. The catalog does not
/// show the result of a dry run, so that has neither.
fn table_info(control: &Control, details: TableDetails, visible: &Visible, dry_run: bool) -> v1::TableInfo {
    if dry_run {
        return details.into();
    }
    let locality = control.declared_locality(details.table.id, |name| visible.table(name));
    v1::TableInfo { owner: locality.owner, family: locality.family.into_iter().collect(), ..details.into() }
}

#[tonic::async_trait]
impl table_server::Table for Table {
    async fn create(&self, request: Request<v1::CreateTableRequest>) -> Result<Response<v1::TableInfo>, Status> {
        let (metadata, extensions, message) = request.into_parts();
        let visible = Visible::to(&extensions);
        let edge = &self.edge;
        edge.administer(&metadata, Effect::Change, async |control| {
            message.read_replica_zone.as_deref().map_or(Ok(()), Limits::check_zone)?;
            let ttl_ms = default_ttl(&message.name, message.default_ttl_ms)?;
            let locality =
                LocalityChange { beside: message.beside.clone(), owner: message.owner.clone(), is_copy: false };

            let dry_run = message.dry_run;
            let set = message.set.clone().map(Into::into);
            let table = NewTable::decode(message, edge.limits())?;
            let details = control.create_table_with_locality(table, ttl_ms, locality, set).await?;
            Ok(table_info(control, details, &visible, dry_run))
        })
        .await
    }

    async fn drop(&self, request: Request<v1::DropTableRequest>) -> Result<Response<v1::DropTableResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                let id = control.drop_requested(message).await?;
                Ok(v1::DropTableResponse { id: id.0 })
            })
            .await
    }

    async fn alter(&self, request: Request<v1::AlterTableRequest>) -> Result<Response<v1::TableInfo>, Status> {
        let (metadata, extensions, message) = request.into_parts();
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                message.read_replica_zone.as_deref().map_or(Ok(()), Limits::check_zone)?;
                let ttl_ms = default_ttl(message.new_name.as_ref().unwrap_or(&message.name), message.default_ttl_ms)?;
                let locality = LocalityChange {
                    beside: message.beside.clone(),
                    owner: message.owner.clone(),
                    is_copy: message.copies_locality,
                };
                // The check reveals which fields the documents have.
                if visible.rows(&message.name) {
                    control.check_owner_occurs(&message.name, &locality).await?;
                }

                let dry_run = message.dry_run;
                let details = control.alter_table_with_locality(message.into(), ttl_ms, locality).await?;
                Ok(table_info(control, details, &visible, dry_run))
            })
            .await
    }

    async fn truncate(&self, request: Request<v1::TruncateTableRequest>) -> Result<Response<v1::TableInfo>, Status> {
        let (metadata, extensions, message) = request.into_parts();
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                let details = control.truncate_table(&message.name, message.dry_run).await?;
                Ok(table_info(control, details, &visible, message.dry_run))
            })
            .await
    }

    async fn mark(&self, request: Request<v1::MarkSetsRequest>) -> Result<Response<v1::MarkSetsResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        let marks = message.marks.into_iter().map(|mark| (mark.name, mark.set.map(Into::into))).collect();
        let mark = async |control: &Control| control.mark_sets(marks).await.map(|()| v1::MarkSetsResponse {});
        self.edge.administer(&metadata, Effect::Change, mark).await
    }

    async fn describe(&self, request: Request<v1::DescribeTableRequest>) -> Result<Response<v1::TableInfo>, Status> {
        let (metadata, extensions, question) = request.into_parts();
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::None, async |control| {
                Ok(table_info(control, control.describe_table(&question.name).await?, &visible, false))
            })
            .await
    }

    async fn describe_locality(
        &self,
        request: Request<v1::DescribeLocalityRequest>,
    ) -> Result<Response<v1::Locality>, Status> {
        let (metadata, extensions, question) = request.into_parts();
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::None, async |control| {
                Ok(visible.locality(control.describe_locality(&question.name).await?))
            })
            .await
    }

    async fn list(&self, request: Request<v1::ListTablesRequest>) -> Result<Response<v1::ListTablesResponse>, Status> {
        let (metadata, extensions, message) = request.into_parts();
        let size_limit = SizeLimit::for_call(&extensions, message.partial, self.edge.limits());
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::None, async |control| {
                control.prepare_list().await?;
                let tables = visible.tables(control.tables(false));
                let tables = tables.into_iter().filter(|table| table.table.id.0 > message.after);
                let tables = tables.map(|table| table_info(control, table, &visible, false));
                let (tables, more) = first_items(tables.collect(), size_limit, LIST_IN_PARTS)?;
                Ok(v1::ListTablesResponse { tables, more })
            })
            .await
    }
}

#[tonic::async_trait]
impl view_server::View for View {
    async fn create(&self, request: Request<v1::CreateViewRequest>) -> Result<Response<v1::ViewInfo>, Status> {
        let (metadata, _, message) = request.into_parts();
        let timeout =
            deadline::requested(&metadata).map_or(DEADLINE_DEFAULT, |requested| requested.min(DEADLINE_DEFAULT));
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                control.create_sampled_view(NewView::decode(message)?, timeout).await
            })
            .await
    }

    async fn describe(&self, request: Request<v1::DescribeViewRequest>) -> Result<Response<v1::ViewInfo>, Status> {
        let (metadata, extensions, question) = request.into_parts();
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::None, async |control| {
                let (name, given) = described_view(&question)?;
                let view = control.describe_view(&name).await?;

                let mut difference = None;
                if let Some(mut given) = given {
                    let existing = Definition::parse_without_expressions(&view.definition)?;
                    given.on_bad_document = given.on_bad_document.beside(existing.on_bad_document);
                    difference = Some(existing.difference(&given).unwrap_or_default());
                }
                Ok(v1::ViewInfo { difference, ..visible.view(view) })
            })
            .await
    }

    async fn list(&self, request: Request<v1::ListViewsRequest>) -> Result<Response<v1::ListViewsResponse>, Status> {
        let (metadata, extensions, message) = request.into_parts();
        let size_limit = SizeLimit::for_call(&extensions, message.partial, self.edge.limits());
        let visible = Visible::to(&extensions);
        self.edge
            .administer(&metadata, Effect::None, async |control| {
                control.prepare_list().await?;
                let views = control.views().await.into_iter().filter(|view| view.table.table.id.0 > message.after);
                let views = views.filter(|view| visible.table(&view.table.table.name)).map(|view| visible.view(view));
                let (views, more) = first_items(views.collect(), size_limit, LIST_IN_PARTS)?;
                Ok(v1::ListViewsResponse { views, more })
            })
            .await
    }

    async fn pause(&self, request: Request<v1::PauseViewRequest>) -> Result<Response<v1::ViewInfo>, Status> {
        let (metadata, _, message) = request.into_parts();
        self.edge
            .administer(&metadata, Effect::Change, async |control| {
                control.pause_view(&message.name, message.paused).await
            })
            .await
    }

    async fn verify(
        &self,
        request: Request<v1::VerifyViewRequest>,
    ) -> Result<Response<v1::VerifyViewResponse>, Status> {
        let (metadata, _, message) = request.into_parts();
        let requested = deadline::requested(&metadata).unwrap_or(VERIFY_DEADLINE_MAX);
        let timeout = deadline::granted_within(requested, VERIFY_DEADLINE_MAX);
        let effect = if message.repair { Effect::Change } else { Effect::None };
        self.edge
            .administer_for(timeout, effect, async |control| {
                control.verify_view(&message.name, message.shard.map(ShardId), message.repair).await
            })
            .await
    }
}
