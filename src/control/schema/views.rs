//! Creates and pauses views, and marks new views as ready.
//!
//! A view is a table that only view maintenance writes to, so it is created, placed, split, moved and dropped like any
//! table. In addition, its row in the catalog holds its definition. The workers that maintain the view read the
//! definition there; they run on the nodes that lead the shards of its sources (`node::views`).
//!
//! The leader of shard 0 waits until a new view has caught up with its sources, compares the view with them, and marks
//! it as ready. Until then, the view refuses reads with a freshness guarantee.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::catalog::{TableEntry, change};
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{Edition, Error, Reason, Result, TableId, Timestamp, ViewDescriptor};
use trivet_node::Node;
use trivet_node::views::{ChangeViewAsk, ViewCheck, on_view_thread};
use trivet_projection::{Definition, Projector};
use trivet_wire::admin::{NewTable, NewView, ViewDetails, ViewState};

use crate::catalog_writes::conditions::Conditions;
use crate::catalog_writes::revisions::wait_for_revision;
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::ask_leader;
use crate::schema::migration::{self, keeps_its_rows};
use crate::schema::tables::{CreateAsk, request_creation, table_details};
use crate::schema::view_details::{sections_of, state_of, view_details, view_named};
use crate::schema::view_samples::sample_new_view;
use crate::schema::view_verification::{BACKGROUND_REPAIR, may_have_new_shards, verify_shards};

impl Control {
    /// Creates a view. Returns when its shards have leaders; view maintenance then fills it from its sources. With
    /// `replace`, the new view is built as `NAME.next` and takes the place of the view called `NAME` when it is ready.
    ///
    /// Errors: `INVALID_REQUEST` for an invalid definition, `TABLE_EXISTS`, `UNKNOWN_TABLE` for a missing source or if
    /// there is no view to replace, `REFUSED_BY_RULE` if a full quota would count the view.
    pub fn create_view(&self, request: NewView) -> BoxFuture<'_, Result<ViewDetails>> {
        Box::pin(create_view(&self.node, request, None, None))
    }

    /// Like [`Control::create_view`], with findings about a sample of the sources. They are left out if they would take
    /// most of the call's `timeout`, because a late answer makes the creation undetermined.
    pub fn create_sampled_view(&self, request: NewView, timeout: Duration) -> BoxFuture<'_, Result<ViewDetails>> {
        let sample_deadline = self.node.clock().now() + timeout * 3 / 4;
        Box::pin(create_view(&self.node, request, None, Some(sample_deadline)))
    }

    /// Like [`Control::create_view`], for the copy of a view that has this edition on the primary.
    pub fn copy_view(&self, request: NewView, edition: Edition) -> BoxFuture<'_, Result<ViewDetails>> {
        Box::pin(create_view(&self.node, request, Some(edition), None))
    }

    /// Pauses or resumes the maintenance of a view.
    pub fn pause_view<'a>(&'a self, name: &'a str, paused: bool) -> BoxFuture<'a, Result<ViewDetails>> {
        Box::pin(pause_view(&self.node, name, paused))
    }
}

/// Creates a view. A mirrored view gets the `original` edition if the cluster can compute that. The answer
/// has findings about the sources if they are ready at `sample_deadline`.
pub async fn create_view(
    node: &Node,
    request: NewView,
    original: Option<Edition>,
    sample_deadline: Option<Instant>,
) -> Result<ViewDetails> {
    let definition = Definition::parse_without_expressions(&request.definition)?;
    let directory = node.directory();

    let view = directory.table_by_name(&definition.name).and_then(|entry| entry.descriptor.view.as_ref());
    let is_known = request.replace && view.is_some_and(|view| view.definition == definition.to_json());
    let follows_primary = directory.mirror().is_some_and(|row| !row.is_primary());
    let adds_view = !is_known && (request.replace || directory.table_by_name(&definition.name).is_none());
    if adds_view && !follows_primary {
        // View maintenance ignores quotas, so a new view could grow the tables of a full one without bound.
        node.rules().known().quota_refusal(&definition.name, node.clock().wall_ms()).map_or(Ok(()), Err)?;
    }

    let level = directory.level().level;
    let edition = original.map_or(Edition::of_level(level), |original| original.for_copy(level));
    let definition = on_view_thread(move || prepare(definition, edition)).await?;
    let name = definition.name.clone();

    // The primary has given its view the new edition without a rebuild, and so can the mirror.
    let follows_edition = original.is_some() && request.replace && !request.dry_run;
    if follows_edition && view.is_some_and(|view| view.edition < edition && keeps_its_rows(view, &definition)) {
        return change_view(node, ChangeViewAsk { edition: Some(edition), ..ChangeViewAsk::of(&name) }).await;
    }

    let table = NewTable {
        replication: request.replication,
        dry_run: request.dry_run,
        ..NewTable::hash(definition.name.clone(), definition.shards)
    };
    let sources = definition.source_tables().into_iter().map(str::to_owned).collect();
    let question =
        CreateAsk::from_request(table).deriving(definition.to_json(), sources, request.history_ms, request.replace);
    let table = request_creation(node, question.in_edition(edition)).await.map_err(|error| {
        let is_view = node.directory().table_by_name(&name).is_some_and(|entry| entry.descriptor.view.is_some());
        if error.reason != Reason::TableExists || request.replace || !is_view {
            return error;
        }
        Error::new(Reason::TableExists, format!("the view {name} exists; `trivet view create --replace` changes it"))
    })?;

    let mut details = view_details(node, table, ViewState::Building);
    // The answer to a step of a plan has no place for findings.
    if let Some(deadline) = sample_deadline.filter(|_| Conditions::current().is_none()) {
        let sample = timeout_at(deadline, sample_new_view(node, &definition, edition, view));
        details.documents = sample.await.and_then(Result::ok);
    }
    Ok(details)
}

/// Checks a definition, and returns the form in which the catalog stores it. This parses expressions.
pub(super) fn prepare(definition: Definition, edition: Edition) -> Result<Definition> {
    definition.check_expressions(edition)?;
    let definition = definition.for_edition(edition)?;
    Projector::compile(&definition, edition).map(|_| definition)
}

/// Pauses or resumes the maintenance of a view.
pub async fn pause_view(node: &Node, name: &str, paused: bool) -> Result<ViewDetails> {
    view_named(node, name).await?;
    change_view(node, ChangeViewAsk { paused: Some(paused), ..ChangeViewAsk::of(name) }).await
}

async fn change_view(node: &Node, question: ChangeViewAsk) -> Result<ViewDetails> {
    let revision = ask_leader(node, &question).await?;
    wait_for_revision(node, revision).await?;
    let (entry, view) = view_named(node, &question.name).await?;
    Ok(view_details(node, table_details(node, &entry), state_of(&view)))
}

/// Changes the row of a view, on the leader of shard 0.
pub async fn change_view_here(writer: &CatalogWriter, request: ChangeViewAsk) -> Result<Timestamp> {
    let apply = |view: &mut ViewDescriptor| {
        view.paused = request.paused.unwrap_or(view.paused);
        view.ready = request.ready.unwrap_or(view.ready);
        view.rebuilding = request.rebuilding.unwrap_or(view.rebuilding);
        view.edition = request.edition.unwrap_or(view.edition);
    };

    let changed = writer
        .change(|directory| {
            let (table, write) = change::change_view(directory, &request.name, apply)?;
            Ok(write.map(|write| (table, write)))
        })
        .await?;

    if let Some(table) = changed {
        tracing::info!(view = table.name, ready = ?request.ready, paused = ?request.paused, "a view was changed");
    }
    Ok(writer.revision())
}

/// Views that are being built or rebuilt.
pub fn unready_views(node: &Node) -> Vec<TableId> {
    let directory = node.directory();
    let unready = |entry: &&Arc<TableEntry>| {
        entry.descriptor.view.as_ref().is_some_and(|view| !view.ready && view.is_maintained())
    };
    directory.tables().filter(unready).map(|entry| entry.descriptor.id).collect()
}

/// Marks a view that is being built or rebuilt as ready, if it has caught up with its sources and its rows agree
/// with them. The comparison gives way to client requests, so it may take long on a busy cluster.
pub async fn mark_ready_if_verified(writer: &CatalogWriter, id: TableId) -> Result<()> {
    let node = writer.node();
    let directory = node.directory();
    let Some(entry) = directory.table(id) else { return Ok(()) };
    let name = &entry.descriptor.name;
    if is_being_filled(node, entry).await? {
        return Ok(());
    }

    let shards: Vec<_> = entry.shards.iter().collect();
    let check = verify_shards(node, id, &shards, BACKGROUND_REPAIR).await?.all;
    if check.differing() > 0 {
        let ViewCheck { missing, invented, other, .. } = check;
        tracing::error!(
            view = name,
            missing,
            invented,
            other,
            "rows of a new view differed from its sources and were repaired; the view will be compared again"
        );
        return Err(Error::new(
            Reason::ViewBehind,
            format!("{name} differed from its sources; its rows were repaired, and it will be compared again"),
        ));
    }

    // The comparison takes time, and a range may have been reset and be rebuilding again by now.
    if is_being_filled(node, entry).await? {
        return Ok(());
    }

    // A view that has served before may have wrong rows, so no shard may escape the comparison. For a new view, which
    // splits as it grows, the regular comparisons suffice.
    let has_served = entry.descriptor.view.as_ref().is_some_and(|view| view.rebuilding);
    if has_served && may_have_new_shards(node, entry).await? {
        return Ok(());
    }

    if let Some(former) = migration::outdated_former(&directory, &entry.descriptor) {
        return migration::finish(writer, former, entry).await;
    }

    let ready = writer.change(|directory| change::mark_ready(directory, &entry.descriptor)).await?;
    if let Some(name) = ready {
        tracing::info!(view = name, table = %id, "a view is ready");
    }
    Ok(())
}

/// Whether some range of a view still has to catch up with its sources for the first time.
async fn is_being_filled(node: &Node, entry: &TableEntry) -> Result<bool> {
    let sections = sections_of(node, entry).await?;
    Ok(node.freshness().view_is_behind(entry, &sections).await?.iter().any(|lag| lag.building))
}
