//! Migrates views to the edition of the cluster's feature level, so that they give the results of this release.
//!
//! The leader of shard 0 derives each step from the catalog, so the next leader continues after any crash:
//!
//! 1. A view whose rows cannot change only gets the new edition. Any other view gets an *automatic* replacement,
//!    `NAME.next`, which is built and verified like that of `view rebuild`. The former view serves meanwhile, unless its
//!    edition is retired.
//! 2. `changed_rows` compares the two views. The replacement takes over and stores the counts, unless it has lost the
//!    rows of the view.
//! 3. If it has, or if the definition does not compile, the view stores that obstacle. `findings` reports it.
//!
//! A view that must gain or lose its [default cuts](super::default_cuts) gets an automatic replacement too. Within one
//! edition, that has the same rows, so it takes over without a comparison.
//!
//! An operator's own replacement comes first. It takes the place of an automatic one, and is built again in the new
//! edition if its own is retired. A mirror migrates only its retired views; its runner replaces the others when the
//! primary has migrated them.

pub mod changed_rows;
pub mod findings;

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::{Directory, TableEntry, change};
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{
    ChangedRows, Edition, Error, Level, Migration, MigrationObstacle, Reason, Result, TableDescriptor, ViewDescriptor,
};
use trivet_node::Node;
use trivet_node::views::on_view_thread;
use trivet_projection::Definition;

use crate::catalog_writes::conditions::Conditions;
use crate::catalog_writes::writer::CatalogWriter;
use crate::schema::default_cuts;
use crate::schema::tables::{CreateAsk, create_here};
use crate::schema::view_samples::visit_rows;
use crate::schema::views::prepare;

/// Interval between checks of the catalog.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Pause after a failed step.
const FAILED_WAIT: Duration = Duration::from_secs(1);
/// Maximum number of automatic replacements that have begun within [`TURN_MS`]. Each reads all rows of its sources.
const AT_ONCE: usize = 4;
/// After this time, a replacement lets another one begin, because it may have stopped at a bad document or a link.
const TURN_MS: u64 = 5 * 60_000;
/// Maximum number of automatic replacements of any age.
const REPLACEMENTS_MAX: usize = 12;
/// Time limit for each read of the guard against lost rows.
const GUARD_TIME: Duration = Duration::from_secs(5);

/// Migrates views until the node begins to stop. The node has run since `started`.
pub async fn run(writer: Arc<CatalogWriter>, started: Instant) {
    let member = writer.node().member();
    let migrating = async {
        // Finding the due views parses their definitions, so it waits for a change of the catalog.
        let mut idle_revision = None;
        loop {
            sleep(POLL_INTERVAL).await;
            let directory = member.directory();
            if !member.leads_system() || idle_revision == Some(directory.revision()) {
                continue;
            }

            if target(&directory).is_none_or(|target| due(&directory, target).is_empty()) {
                idle_revision = Some(directory.revision());
            } else if !begin_due(&writer, started).await {
                sleep(FAILED_WAIT).await;
            }
        }
    };
    member.life().run_until_stopping(migrating).await;
}

/// The edition that the views of this cluster must have at least. `None` while the cluster is about to raise its level.
fn target(directory: &Directory) -> Option<Edition> {
    let level = directory.level().level;
    let edition = if directory.passive_mirror().is_some() { Edition::Previous } else { Edition::of_level(level) };
    (level >= Level::PREVIOUS).then_some(edition)
}

/// The views whose migration can begin, those that cannot serve first.
fn due(directory: &Directory, target: Edition) -> Vec<&Arc<TableEntry>> {
    let is_due = |table: &TableDescriptor, view: &ViewDescriptor| {
        // A view that this build can maintain is completed first, so that there are rows to compare.
        let is_outdated = view.edition.is_retired() || (view.edition < target && view.ready);
        (is_outdated || default_cuts::are_outdated(directory, view))
            && change::replacement_of(directory, table).is_none()
            && findings::obstacle(directory, table, target).is_none()
    };

    let mut due: Vec<_> = (directory.tables())
        .filter(|entry| entry.descriptor.view.as_ref().is_some_and(|view| is_due(&entry.descriptor, view)))
        .collect();
    due.sort_by_key(|entry| (!entry.descriptor.is_retired(), entry.descriptor.set.is_none()));
    due
}

/// Whether another automatic replacement may begin.
fn has_free_turn(directory: &Directory, now_ms: u64) -> bool {
    let automatic = || directory.tables().map(|entry| &entry.descriptor).filter(|table| table.is_automatic());
    let is_recent = |table: &&TableDescriptor| now_ms < directory.created(table.id).millis() + TURN_MS;
    automatic().filter(is_recent).count() < AT_ONCE && automatic().count() < REPLACEMENTS_MAX
}

/// Begins the migrations that are due and have a turn. Returns whether none of them has failed.
async fn begin_due(writer: &CatalogWriter, started: Instant) -> bool {
    let node = writer.node();
    let directory = node.directory();
    let Some(edition) = target(&directory) else { return true };

    let mut has_succeeded = true;
    for entry in due(&directory, edition) {
        if !has_free_turn(&node.directory(), node.clock().wall_ms()) {
            break;
        }
        if let Err(error) = in_any_role(&directory, begin(writer, started, entry, edition)).await {
            tracing::warn!(view = entry.descriptor.name, %error, "the rebuild of a view could not begin; retrying");
            has_succeeded = false;
        }
    }
    has_succeeded
}

/// Lets `work` change the views of a mirror too.
async fn in_any_role<T>(directory: &Directory, work: impl Future<Output = Result<T>>) -> Result<T> {
    let link = directory.passive_mirror().map(|row| row.link);
    Conditions::of(&[])?.for_mirror(link).guard(Box::pin(work)).await
}

async fn begin(writer: &CatalogWriter, started: Instant, entry: &TableEntry, edition: Edition) -> Result<()> {
    let table = &entry.descriptor;
    let Some(view) = &table.view else { return Ok(()) };

    // The views of a mirror can be newer than its own target.
    let edition = edition.max(view.edition);

    let stored = view.definition.clone();
    let compiled = on_view_thread(move || prepare(Definition::parse_without_expressions(&stored)?, edition));
    let definition = match compiled.await {
        Err(Error { reason: Reason::InvalidRequest, message, .. }) => {
            return stop(writer, table, edition, MigrationObstacle::Invalid(message)).await;
        }
        compiled => compiled?,
    };

    let keeps_its_cuts = view.default_cuts == default_cuts::desired(&writer.node().directory(), view, edition);
    if keeps_its_cuts && keeps_its_rows(view, &definition) {
        if writer.write_if_due(|directory| change::end_migration(directory, table, |it| it.edition = edition)).await? {
            tracing::info!(view = table.name, "a view needs no rebuild, because none of its rows can change");
        }
        return Ok(());
    }

    let request = CreateAsk::migrating(entry, definition.to_json(), edition);
    match create_here(writer, started, request.clone()).await {
        // The view gets its read replicas when their nodes are back.
        Err(error) if error.reason == Reason::NotEnoughNodes && table.read_replicas > 0 => {
            create_here(writer, started, request.without_read_replicas()).await?
        }
        created => created?,
    };
    tracing::info!(
        view = table.name,
        "rebuilding a view, because the feature level, its set or the owner of its table has changed"
    );
    Ok(())
}

/// Whether a view has the same stored rows with this definition in the newest edition.
pub(super) fn keeps_its_rows(view: &ViewDescriptor, definition: &Definition) -> bool {
    !view.edition.is_retired()
        && Definition::parse_without_expressions(&view.definition).is_ok_and(|stored| stored == *definition)
        && !definition.changes_with_sql_results()
}

async fn stop(
    writer: &CatalogWriter,
    table: &TableDescriptor,
    edition: Edition,
    obstacle: MigrationObstacle,
) -> Result<()> {
    let stopped = Migration::Stopped { edition, obstacle };
    let mark = |view: &mut ViewDescriptor| view.migration = Some(stopped.clone());
    let is_stopped = writer.write_if_due(|directory| change::end_migration(directory, table, mark)).await?;

    let directory = writer.node().directory();
    let finding = directory.descriptor(table.id).and_then(|table| findings::of_view(&directory, table));
    if let Some(finding) = finding.filter(|_| is_stopped) {
        tracing::warn!(view = table.name, "{}", finding.summary);
    }
    Ok(())
}

/// The view that `next` replaces, if that has an older edition or the replacement is automatic.
pub(super) fn outdated_former<'a>(directory: &'a Directory, next: &TableDescriptor) -> Option<&'a Arc<TableEntry>> {
    let view = next.view.as_ref()?;
    let former = directory.table(view.replaces?)?;
    (former.descriptor.view.as_ref()?.edition < view.edition || view.is_automatic()).then_some(former)
}

/// Counts the rows that a verified replacement changes, and lets it take the place of its [`outdated_former`].
pub(super) async fn finish(writer: &CatalogWriter, former: &Arc<TableEntry>, next: &Arc<TableEntry>) -> Result<()> {
    let node = writer.node();
    let Some(view) = &next.descriptor.view else { return Ok(()) };
    if former.descriptor.view.as_ref().is_some_and(|former| former.edition == view.edition) {
        return writer.change(|directory| change::finish_migration(directory, &next.descriptor, None)).await.map(drop);
    }
    let changed = changed_rows::count(node, former.descriptor.id, next.descriptor.id).await?;

    // An operator's replacement has passed the guard of the command line.
    if view.is_automatic() && loses_rows(node, former, next, changed).await? {
        let stopped = stop(writer, &former.descriptor, view.edition, MigrationObstacle::LostRows(changed));
        return in_any_role(&node.directory(), stopped).await;
    }

    if let Some(name) =
        writer.change(|directory| change::finish_migration(directory, &next.descriptor, Some(changed))).await?
    {
        let ChangedRows { before, after, added, removed, altered, busy } = changed;
        let changed = changed.total();
        tracing::info!(view = name, changed, before, after, added, removed, altered, busy, "a view was rebuilt");
    }
    Ok(())
}

/// Whether a replacement has lost all rows, or over half of them to bad documents. Unlike the guard of `view rebuild`,
/// this one needs no evaluator for the former view.
async fn loses_rows(
    node: &Node,
    former: &Arc<TableEntry>,
    next: &Arc<TableEntry>,
    ChangedRows { before, after, .. }: ChangedRows,
) -> Result<bool> {
    if 2 * after >= before {
        return Ok(false);
    }
    if after == 0 {
        // A retired or paused view keeps the rows of documents that have expired or were deleted.
        return has_documents(node, next).await;
    }

    let omissions = node.views().omissions.of_views(&[former.clone(), next.clone()], GUARD_TIME).await;
    let bad = |view: &TableEntry| omissions.get(&view.descriptor.id).map(|omitted| omitted.documents);
    let turned_bad = bad(next).ok_or_else(|| unchecked(next))?.saturating_sub(bad(former).unwrap_or(0));
    Ok(2 * turned_bad > before)
}

/// Whether any table of a view has a row.
async fn has_documents(node: &Node, view: &TableEntry) -> Result<bool> {
    let directory = node.directory();
    let sources = view.descriptor.view.iter().flat_map(|view| &view.sources);
    for source in sources.filter_map(|source| directory.descriptor(*source)) {
        let note = |has_row: &mut bool, _: &_| {
            *has_row = true;
            false
        };
        match visit_rows(node, &source.name, 1, node.clock().now() + GUARD_TIME, false, note).await? {
            (true, _) => return Ok(true),
            (false, true) => {}
            (false, false) => return Err(unchecked(view)),
        }
    }
    Ok(false)
}

fn unchecked(view: &TableEntry) -> Error {
    let text = format!("a shard has not answered, so {} will be checked for lost rows again", view.descriptor.name);
    Error::new(Reason::ViewBehind, text)
}
