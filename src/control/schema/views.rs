//! Creates, describes, pauses and compares views, and marks new views as ready.
//!
//! A view is a table that only view maintenance writes to, so it is created, placed, split, moved and dropped like any
//! table. In addition, its row in the catalog holds its definition. The workers that maintain the view read the
//! definition there; they run on the nodes that lead the shards of its sources (`views`).
//!
//! The leader of shard 0 waits until a new view has caught up with its sources, compares the view with them, and marks
//! it as ready. Until then, the view refuses reads with a freshness guarantee.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{join_all, try_join_all};
use trivet_base::catalog::TableEntry;
use trivet_base::catalog::change;
use trivet_base::keyspace::Watermark;
use trivet_base::runtime::{Instant, sleep, timeout, timeout_at};
use trivet_base::types::{
    Edition, Error, Level, NodeId, Reason, Result, ShardDescriptor, ShardId, TableId, Timestamp, ViewDescriptor,
};
use trivet_node::Node;
use trivet_node::views::{
    BadDocument, ChangeViewAsk, Difference, ShardChecks, VerifyAsk, ViewCheck, on_view_thread, verify_on,
};
use trivet_projection::{Definition, Projector};
use trivet_wire::admin::{
    BadDocumentDetails, NewTable, NewView, RowDifference, TableDetails, ViewDetails, ViewLag, ViewState,
    ViewVerification,
};
use trivet_wire::proto::v1::DescribeViewRequest;

use crate::catalog_writes::conditions::Conditions;
use crate::catalog_writes::revisions::{wait_for_newest, wait_for_revision};
use crate::catalog_writes::writer::CatalogWriter;
use crate::requests::{VERB_TIMEOUT, ask_leader, led_by, report_within};
use crate::schema::documents::documents_of;
use crate::schema::tables::{CreateAsk, create_asked, table_details, tables};
use crate::schema::view_samples::{hidden_rows, sample_existing_view, sample_new_view};

/// Time limit for examining documents when one view is described.
const DOCUMENTS_TIME: Duration = Duration::from_secs(1);
/// Time limit for examining documents when all views are listed.
const ALL_DOCUMENTS_TIME: Duration = Duration::from_millis(500);
/// Maximum number of leaders that compare a view at the same time while an operator waits.
const LEADERS_AT_ONCE: usize = 4;
/// Maximum number of comparisons after a repair: one for each step of the longest plan, and one that finds nothing.
const REPAIR_PASSES_MAX: usize = 12;
/// Maximum number of comparisons for one request while the view's shards are split, and the pause after each.
const SPLIT_PASSES_MAX: usize = 4;
const SPLIT_PAUSE: Duration = Duration::from_millis(500);

/// How a view is compared with its sources.
#[derive(Clone, Copy)]
struct VerifyOptions {
    /// Repair the rows that differ.
    repair: bool,
    /// Give way to client requests.
    gently: bool,
}

/// The options of comparisons that no operator has requested.
const BACKGROUND_REPAIR: VerifyOptions = VerifyOptions { repair: true, gently: true };

/// Creates a view. A mirrored or restored view gets its `original` edition, whose rules may be less strict. The
/// answer has findings about the sources if they are ready at `sample_deadline`.
pub async fn create_view(
    node: &Node,
    request: NewView,
    original: Option<Edition>,
    sample_deadline: Option<Instant>,
) -> Result<ViewDetails> {
    let definition = Definition::parse_without_expressions(&request.definition)?;
    let directory = node.directory();
    crate::nodes::levels::once_known(&directory, definition.check_level(directory.level().level))?;
    if original.is_some() {
        directory.level().level.require(Level::MIRROR_PROMISES, "the editions of mirrored or restored views")?;
    }

    let view = directory.table_by_name(&definition.name).and_then(|entry| entry.descriptor.view.as_ref());
    // An existing view can be rebuilt even if not all nodes know the functions that it calls.
    let is_known = request.replace && view.is_some_and(|view| view.definition == definition.to_json());
    let edition = original.unwrap_or_else(|| directory.edition());
    let level = directory.level().level;
    let checked = on_view_thread(move || {
        if original.is_none() && !is_known {
            definition.check_functions(edition)?;
        }
        // From this edition on, a restore needs no further right.
        if original.is_none_or(|original| original >= Edition::Fourth) {
            definition.check_literals(edition)?;
        }

        let definition = definition.with_time_zones(edition)?;
        definition.check_level(level)?;
        Projector::compile(&definition, edition).map(|_| definition)
    });
    let definition = crate::nodes::levels::once_known(&directory, checked.await)?;

    let name = definition.name.clone();
    let table = NewTable {
        replication: request.replication,
        dry_run: request.dry_run,
        ..NewTable::hash(definition.name.clone(), definition.shards)
    };
    let sources = definition.source_tables().into_iter().map(str::to_owned).collect();
    let question = CreateAsk::of(table).deriving(definition.to_json(), sources, request.history_ms, request.replace);
    let table = create_asked(node, question.in_edition(original)).await.map_err(|error| {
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

/// The name of the view that a request describes, and the definition to compare it with.
pub fn described_view(request: &DescribeViewRequest) -> Result<(String, Option<Definition>)> {
    if request.compare_with.is_empty() {
        return Ok((request.name.clone(), None));
    }

    let given = Definition::parse_without_expressions(&request.compare_with)?;
    let name = if request.name.is_empty() { &given.name } else { &request.name };
    Ok((name.clone(), Some(given)))
}

/// Describes a view: which of its sources it lags behind, and how many of their documents it uses or cannot use.
pub async fn describe_view(node: &Node, name: &str) -> Result<ViewDetails> {
    let (entry, view) = view_named(node, name).await?;
    let mut details = view_details(node, table_details(node, &entry), state_of(&view));

    let sections = sections_of(node, &entry).await?;
    let mut lags = Vec::new();
    for lag in node.freshness().view_is_behind(&entry, &sections).await? {
        let Some(table) = name_of(node, lag.table) else { continue };
        let stops = node.views().stops.of_source(&entry, lag.table).await?;
        let stopped_at = stops.into_iter().filter_map(|bad| bad_document_details(node, bad)).collect();
        lags.push(ViewLag { table, building: lag.building, stopped_at });
    }
    details.lags = Some(lags);

    // This node may be unable to read a definition that a newer release wrote.
    let Ok(definition) = Definition::parse_without_expressions(&view.definition) else { return Ok(details) };
    let (sample, activity) = futures::join!(
        sample_existing_view(node, &definition, view.edition),
        timeout(DOCUMENTS_TIME, node.views().rounds.activity(&entry))
    );
    details.documents = documents_of(node, &[entry], DOCUMENTS_TIME, sample).await.into_values().next();

    if let Some(documents) = &mut details.documents {
        documents.remarks.extend(hidden_rows(node, &definition, view.edition).await?);
        documents.remarks.extend(activity.flatten());
    }
    Ok(details)
}

/// All views, without their lags.
pub async fn views(node: &Node) -> Vec<ViewDetails> {
    let directory = node.directory();
    let views: Vec<_> = directory.tables().filter(|entry| entry.descriptor.view.is_some()).cloned().collect();
    let mut documents = documents_of(node, &views, ALL_DOCUMENTS_TIME, None).await;
    let details = |table: TableDetails| {
        let state = state_of(table.table.view.as_ref()?);
        let documents = documents.remove(&table.table.id);
        Some(ViewDetails { documents, ..view_details(node, table, state) })
    };
    tables(node, false).into_iter().filter_map(details).collect()
}

/// Pauses or resumes the maintenance of a view.
pub async fn pause_view(node: &Node, name: &str, paused: bool) -> Result<ViewDetails> {
    view_named(node, name).await?;
    let question = ChangeViewAsk { paused: Some(paused), ..ChangeViewAsk::of(name) };
    let revision = ask_leader(node, &question).await?;
    wait_for_revision(node, revision).await?;
    let (entry, view) = view_named(node, name).await?;
    Ok(view_details(node, table_details(node, &entry), state_of(&view)))
}

/// Changes the row of a view, on the leader of shard 0.
pub async fn change_view_here(writer: &CatalogWriter, request: ChangeViewAsk) -> Result<Timestamp> {
    let apply = |view: &mut ViewDescriptor| {
        view.paused = request.paused.unwrap_or(view.paused);
        view.ready = request.ready.unwrap_or(view.ready);
        view.rebuilding = request.rebuilding.unwrap_or(view.rebuilding);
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

/// Compares a view, or one shard of it, with its sources, and repairs the rows that differ if requested.
pub async fn verify_view(node: &Node, name: &str, shard: Option<ShardId>, repair: bool) -> Result<ViewVerification> {
    let mut first_repair = None;
    for _ in 0..SPLIT_PASSES_MAX {
        let (entry, _) = view_named(node, name).await?;
        let found = verify_known_shards(node, &entry, shard, repair).await?;
        if shard.is_some() || !may_have_new_shards(node, &entry).await? {
            return Ok(first_repair.unwrap_or(found));
        }

        first_repair = first_repair.or(Some(found).filter(|found| found.repaired > 0));
        sleep(SPLIT_PAUSE).await;
    }

    Err(Error::new(
        Reason::ViewBehind,
        format!("shards of {name} were split or merged during each comparison; try again"),
    ))
}

/// Whether a split may have moved rows to a shard that this entry lacks.
async fn may_have_new_shards(node: &Node, known: &TableEntry) -> Result<bool> {
    wait_for_newest(node).await?;
    let directory = node.directory();
    Ok(directory.table(known.descriptor.id).is_some_and(|current| ranges_have_changed(known, current)))
}

/// Whether a shard has been split or merged between two entries, or is being split.
fn ranges_have_changed(known: &TableEntry, current: &TableEntry) -> bool {
    current.shards.iter().any(|shard| {
        let before = known.shards.locate(&shard.start);
        // After a split and a merge, only the epoch shows that the shard lacked rows for a while.
        shard.split.is_some() || before.id != shard.id || before.epoch != shard.epoch
    })
}

async fn verify_known_shards(
    node: &Node,
    entry: &TableEntry,
    shard: Option<ShardId>,
    repair: bool,
) -> Result<ViewVerification> {
    let name = &entry.descriptor.name;
    let shards: Vec<_> = entry.shards.iter().filter(|known| shard.is_none_or(|shard| known.id == shard)).collect();
    if shards.is_empty() {
        let text = format!("{name} has no such shard; `trivet view describe {name}` shows them");
        return Err(Error::new(Reason::UnknownShard, text));
    }

    let options = VerifyOptions { repair, gently: false };
    let checks = verify_shards(node, entry.descriptor.id, &shards, options).await?;
    if checks.all.repaired > 0 && entry.descriptor.has_cuts() {
        repair_later_steps(node, entry, options).await?;
    }

    let shards = checks.shards.into_iter().map(|(shard, check)| (shard, verification(node, check))).collect();
    Ok(ViewVerification { shards, ..verification(node, checks.all) })
}

/// Repairs a view with cuts until it agrees with its tables. A repaired step can leave wrong rows in later ones, which
/// subtract a damaged value that they never added.
async fn repair_later_steps(node: &Node, entry: &TableEntry, options: VerifyOptions) -> Result<()> {
    let name = &entry.descriptor.name;
    if entry.descriptor.view.as_ref().is_some_and(|view| view.paused) {
        let text = format!("{name} is paused, so readers do not see the repairs: resume it, and repeat the command");
        return Err(Error::new(Reason::ViewBehind, text));
    }

    let shards: Vec<_> = entry.shards.iter().collect();
    for _ in 0..REPAIR_PASSES_MAX {
        if verify_shards(node, entry.descriptor.id, &shards, options).await?.all.differing() == 0 {
            return Ok(());
        }
    }

    Err(Error::new(
        Reason::ViewBehind,
        format!("rows of {name} keep changing while they are repaired: run `trivet view rebuild {name}`"),
    ))
}

/// The result of a comparison as clients get it.
fn verification(node: &Node, all: ViewCheck) -> ViewVerification {
    let samples = all.samples.into_iter().map(|(key, difference)| {
        let difference = match difference {
            Difference::Missing => RowDifference::Missing,
            Difference::Invented => RowDifference::Invented,
            Difference::Other => RowDifference::Other,
        };
        (Bytes::from(key), difference)
    });

    let bad_samples = all.unfit_samples.into_iter().filter_map(|bad| bad_document_details(node, bad));
    ViewVerification {
        unfit: all.unfit,
        unfit_samples: bad_samples.collect(),
        rows: all.rows,
        missing: all.missing,
        invented: all.invented,
        other: all.other,
        repaired: all.repaired,
        samples: samples.collect(),
        shards: Vec::new(),
    }
}

/// Asks the leaders of these shards to compare them with the sources. Each leader gets one request for all its
/// shards, so it reads the sources only once.
async fn verify_shards(
    node: &Node,
    view: TableId,
    shards: &[&Arc<ShardDescriptor>],
    options: VerifyOptions,
) -> Result<ShardChecks> {
    let by_leader = Vec::from_iter(by_leader(node, shards).await);
    let mut all = ShardChecks::default();
    for leaders in by_leader.chunks(if options.gently { 1 } else { LEADERS_AT_ONCE }) {
        let asked = leaders.iter().map(|(leader, shards)| verify_led(node, view, *leader, shards, options));
        try_join_all(asked).await?.into_iter().for_each(|checks| all.add(checks));
    }
    Ok(all)
}

/// Groups shards by their leaders. The reports of other nodes name the leaders that no local replica knows.
async fn by_leader(
    node: &Node,
    shards: &[&Arc<ShardDescriptor>],
) -> BTreeMap<Option<NodeId>, Vec<Arc<ShardDescriptor>>> {
    let known = |shard: &ShardDescriptor| Some(node.member().current_replica(shard)?.leader()?.1);
    let mut hosts = BTreeSet::new();
    for shard in shards {
        if shards.len() > 1 && known(shard).is_none() {
            hosts.extend(shard.voter_nodes());
        }
    }
    let reports = join_all(hosts.into_iter().map(|id| report_within(node, id))).await;
    let reports = reports.into_iter().flatten().map(|report| (report.node, report)).collect();

    let mut by_leader: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for &shard in shards {
        let leader = known(shard).or_else(|| Some(led_by(shard.id, &reports)?.0));
        by_leader.entry(leader).or_default().push(shard.clone());
    }
    by_leader
}

/// Compares shards that probably have the same leader.
async fn verify_led(
    node: &Node,
    view: TableId,
    leader: Option<NodeId>,
    shards: &[Arc<ShardDescriptor>],
    options: VerifyOptions,
) -> Result<ShardChecks> {
    if let Some(leader) = leader.filter(|_| shards.len() > 1) {
        let ids = shards.iter().map(|shard| shard.id).collect();
        let question = VerifyAsk { view, shards: ids, repair: options.repair, gently: options.gently };
        match verify_on(node.member(), leader, &question).await {
            // The leaders of some shards have changed. The calls below search for the new ones.
            Err(error) if is_elsewhere(&error) => {}
            compared => return compared,
        }
    }

    let mut all = ShardChecks::default();
    for shard in shards {
        all.add(verify_shard(node, view, shard, options).await?);
    }
    Ok(all)
}

/// Asks the leader of one shard to compare it with the sources.
async fn verify_shard(
    node: &Node,
    view: TableId,
    shard: &ShardDescriptor,
    options: VerifyOptions,
) -> Result<ShardChecks> {
    let question = VerifyAsk { view, shards: vec![shard.id], repair: options.repair, gently: options.gently };
    let mut left: Vec<NodeId> = shard.replicas.iter().map(|replica| replica.node).collect();
    let known = node.member().current_replica(shard).and_then(|replica| replica.leader());
    let mut next = known.map(|(_, node)| node).or_else(|| left.pop());
    let mut last = node.member().no_leader(shard);

    while let Some(id) = next {
        left.retain(|&other| other != id);
        match verify_on(node.member(), id, &question).await {
            Ok(check) => return Ok(check),
            Err(error) if is_elsewhere(&error) => {
                next = error.leader.filter(|leader| left.contains(leader)).or_else(|| left.pop());
                last = error;
            }
            Err(error) => return Err(error),
        }
    }
    Err(last)
}

/// Views that are being built or rebuilt.
pub fn unready_views(node: &Node) -> Vec<TableId> {
    let directory = node.directory();
    let unready =
        |entry: &&Arc<TableEntry>| entry.descriptor.view.as_ref().is_some_and(|view| !view.ready && !view.paused);
    directory.tables().filter(unready).map(|entry| entry.descriptor.id).collect()
}

/// Marks a view that is being built or rebuilt as ready, if it has caught up with its sources and its rows agree
/// with them. The comparison gives way to client requests, so it may take long on a busy cluster.
pub async fn look_after_view(writer: &CatalogWriter, id: TableId) -> Result<()> {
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

    let ready = writer.change(|directory| change::mark_ready(directory, &entry.descriptor)).await?;
    if let Some(name) = ready {
        tracing::info!(view = name, table = %id, "a view is ready");
    }
    Ok(())
}

/// Compares a view with its sources and repairs the rows that differ. The comparison gives way to client requests.
pub async fn repair_view(node: &Node, id: TableId) -> Result<()> {
    let directory = node.directory();
    let Some(entry) = directory.table(id) else { return Ok(()) };
    let shards: Vec<_> = entry.shards.iter().collect();
    let check = verify_shards(node, id, &shards, BACKGROUND_REPAIR).await?.all;

    if check.repaired < check.differing() {
        let text = format!("rows of {} changed while they were being repaired", entry.descriptor.name);
        return Err(Error::new(Reason::ViewBehind, text));
    }
    Ok(())
}

/// Whether some range of a view still has to catch up with its sources for the first time.
async fn is_being_filled(node: &Node, entry: &TableEntry) -> Result<bool> {
    let sections = sections_of(node, entry).await?;
    Ok(node.freshness().view_is_behind(entry, &sections).await?.iter().any(|lag| lag.building))
}

/// The watermarks of all shards of a view.
async fn sections_of(node: &Node, entry: &TableEntry) -> Result<Vec<Watermark>> {
    let asked = entry.shards.iter().map(|shard| async move {
        let start = Bytes::copy_from_slice(&shard.start);
        let end = Bytes::copy_from_slice(&shard.end);
        let answer = node.views().shards.watermarks(entry, &start).await?;
        answer.sections(&start, &end)
    });
    Ok(try_join_all(asked).await?.into_iter().flatten().collect())
}

async fn view_named(node: &Node, name: &str) -> Result<(Arc<TableEntry>, ViewDescriptor)> {
    wait_for_newest(node).await?;
    let entry = node.router().table(name, node.clock().now() + VERB_TIMEOUT).await.map_err(|error| {
        let text = format!("there is no view '{name}'; `trivet view list` shows them");
        if error.reason == Reason::UnknownTable { Error::new(Reason::UnknownTable, text) } else { error }
    })?;
    let view = entry.descriptor.view.clone();
    let view = view.ok_or_else(|| Error::invalid(format!("{name} is a table, not a view")))?;
    Ok((entry, view))
}

fn name_of(node: &Node, table: TableId) -> Option<String> {
    Some(node.directory().descriptor(table)?.name.clone())
}

/// Describes a bad document with the name of its source; `None` if the source was dropped meanwhile.
fn bad_document_details(node: &Node, bad: BadDocument) -> Option<BadDocumentDetails> {
    let BadDocument { source, key, why } = bad;
    Some(BadDocumentDetails { table: name_of(node, source)?, key: key.into(), why })
}

fn view_details(node: &Node, table: TableDetails, state: ViewState) -> ViewDetails {
    let view = table.table.view.clone();
    let sources = view.iter().flat_map(|view| &view.sources).filter_map(|source| name_of(node, *source)).collect();
    let definition = view.map(|view| view.definition).unwrap_or_default();
    ViewDetails { table, definition, sources, state, lags: None, documents: None }
}

/// Whether another node may be able to handle the request.
fn is_elsewhere(error: &Error) -> bool {
    matches!(error.reason, Reason::NotLeader | Reason::ShardNotHere | Reason::NotReady)
}

fn state_of(view: &ViewDescriptor) -> ViewState {
    match view {
        ViewDescriptor { paused: true, .. } => ViewState::Paused,
        ViewDescriptor { ready: true, .. } => ViewState::Ready,
        ViewDescriptor { rebuilding: true, .. } => ViewState::Rebuilding,
        _ => ViewState::Building,
    }
}
