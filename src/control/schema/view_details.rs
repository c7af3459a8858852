//! Describes views for clients: their state, their lags, and the documents that they cannot use.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, try_join_all};
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::Watermark;
use trivet_base::runtime::timeout;
use trivet_base::types::{Error, Reason, Result, TableId, ViewDescriptor};
use trivet_node::Node;
use trivet_node::views::BadDocument;
use trivet_projection::Definition;
use trivet_wire::admin::{BadDocumentDetails, TableDetails, ViewDetails, ViewLag, ViewState};
use trivet_wire::proto::v1::DescribeViewRequest;

use crate::catalog_writes::revisions::wait_for_newest;
use crate::handle::Control;
use crate::requests::CHANGE_TIMEOUT;
use crate::schema::documents::documents_of;
use crate::schema::migration;
use crate::schema::tables::{table_details, tables};
use crate::schema::view_samples::{hidden_rows, sample_existing_view};

/// Time limit for examining documents when one view is described.
const DOCUMENTS_TIME: Duration = Duration::from_secs(1);
/// Time limit for examining documents when all views are listed.
const ALL_DOCUMENTS_TIME: Duration = Duration::from_millis(500);

impl Control {
    /// Describes a view: which of its sources it lags behind, and how many of their documents it uses or cannot use.
    pub fn describe_view<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<ViewDetails>> {
        Box::pin(describe_view(&self.node, name))
    }

    /// All views, without their lags.
    pub fn views(&self) -> BoxFuture<'_, Vec<ViewDetails>> {
        Box::pin(views(&self.node))
    }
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
    if view.edition.is_retired() {
        return Ok(details);
    }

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
    let is_examined = |entry: &&Arc<TableEntry>| entry.descriptor.view.is_some() && !entry.descriptor.is_retired();
    let views: Vec<_> = directory.tables().filter(is_examined).cloned().collect();
    let mut documents = documents_of(node, &views, ALL_DOCUMENTS_TIME, None).await;
    let details = |table: TableDetails| {
        let state = state_of(table.table.view.as_ref()?);
        let documents = documents.remove(&table.table.id);
        Some(ViewDetails { documents, ..view_details(node, table, state) })
    };
    tables(node, false).into_iter().filter_map(details).collect()
}

/// The watermarks of all shards of a view.
pub(super) async fn sections_of(node: &Node, entry: &TableEntry) -> Result<Vec<Watermark>> {
    let asked = entry.shards.iter().map(|shard| async move {
        let start = Bytes::copy_from_slice(&shard.start);
        let end = Bytes::copy_from_slice(&shard.end);
        let answer = node.views().shards.watermarks(entry, &start).await?;
        answer.sections(&start, &end)
    });
    Ok(try_join_all(asked).await?.into_iter().flatten().collect())
}

/// The view that has this name in the newest catalog.
pub(super) async fn view_named(node: &Node, name: &str) -> Result<(Arc<TableEntry>, ViewDescriptor)> {
    wait_for_newest(node).await?;
    let entry = node.router().table(name, node.clock().now() + CHANGE_TIMEOUT).await.map_err(|error| {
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
pub(super) fn bad_document_details(node: &Node, bad: BadDocument) -> Option<BadDocumentDetails> {
    let BadDocument { source, key, why } = bad;
    Some(BadDocumentDetails { table: name_of(node, source)?, key: key.into(), why })
}

/// Describes a view without its lags and documents, which need requests to its shards.
pub(super) fn view_details(node: &Node, table: TableDetails, state: ViewState) -> ViewDetails {
    let view = table.table.view.clone();
    let sources = view.iter().flat_map(|view| &view.sources).filter_map(|source| name_of(node, *source)).collect();
    let definition = view.map(|view| view.definition).unwrap_or_default();
    let rebuild = migration::findings::of_view(&node.directory(), &table.table);
    ViewDetails { table, definition, sources, state, lags: None, documents: None, rebuild }
}

/// The state that clients see. A pause hides the other states.
pub(super) fn state_of(view: &ViewDescriptor) -> ViewState {
    match view {
        ViewDescriptor { paused: true, .. } => ViewState::Paused,
        _ if view.edition.is_retired() => ViewState::Rebuilding,
        ViewDescriptor { ready: true, .. } => ViewState::Ready,
        ViewDescriptor { rebuilding: true, .. } => ViewState::Rebuilding,
        _ => ViewState::Building,
    }
}
