//! Tries the definition of a view on the first rows of its sources, to warn its creator.
//!
//! Unlike `documents`, this needs no existing view, and it sees the rows of different shards together. A source that is
//! slow or unavailable only shortens the findings.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{Instant, timeout};
use trivet_base::types::{
    Class, Edition, Rank, Read, ReadLevel, Request, Response, Result, Row, ScanRequest, ViewDescriptor,
};
use trivet_node::Node;
use trivet_node::router::Context;
use trivet_node::views::{SourceCensus, on_view_thread};
use trivet_projection::{
    Definition, Kind, Projector, ReplacementSample, SampleLimits, SampleRead, Sampler, SharedTagSearch, Surveyor,
    ViewSample,
};
use trivet_wire::admin::ViewDocuments;

use crate::schema::documents::documents_for_clients;

/// Time limit for reading the rows of one check.
const SAMPLE_TIME: Duration = Duration::from_secs(1);
/// Number of rows of a source that are examined for a new view. Each page has as many.
const SAMPLE_ROWS: usize = 1_000;
/// The limits for a new view with joins, fetches or steps.
const NEW_VIEW_LIMITS: SampleLimits =
    SampleLimits { source_rows: SAMPLE_ROWS as u64, joined_rows: 20_000, bytes: 2 << 20 };
/// The limits for an existing one. A client may describe it often, and its counts do not come from the sample.
const EXISTING_VIEW_LIMITS: SampleLimits =
    SampleLimits { source_rows: 200, joined_rows: SAMPLE_ROWS as u64, ..NEW_VIEW_LIMITS };
/// Time limit for computing after the last read of a sample.
const COMPUTING_TIME: Duration = Duration::from_millis(500);
/// Keys that are read at once.
const BATCH_KEYS: usize = 128;

/// The findings about a new view, which may replace another.
pub async fn sample_new_view(
    node: &Node,
    definition: &Definition,
    edition: Edition,
    replaced: Option<&ViewDescriptor>,
) -> Result<ViewDocuments> {
    let (mut documents, hidden, lost) = futures::try_join!(
        survey(node, definition, edition),
        hidden_rows(node, definition, edition),
        lost_rows(node, definition, replaced)
    )?;
    documents.remarks.extend(hidden.into_iter().chain(lost));
    Ok(documents)
}

/// A small sample of an existing view, if its joins and fetches need one.
pub async fn sample_existing_view(node: &Node, definition: &Definition, edition: Edition) -> Option<ViewSample> {
    if !definition.has_joins() && !definition.has_fetches() {
        return None;
    }
    sample_view(node, definition.clone(), edition, EXISTING_VIEW_LIMITS).await.ok()
}

async fn sample_view(
    node: &Node,
    definition: Definition,
    edition: Edition,
    limits: SampleLimits,
) -> Result<ViewSample> {
    fill(node, on_view_thread(move || ViewSample::compile(&definition, edition, limits)).await?).await
}

async fn survey(node: &Node, definition: &Definition, edition: Edition) -> Result<ViewDocuments> {
    let own = definition.clone();
    if definition.has_joins() || definition.has_fetches() {
        let sample = sample_view(node, own.clone(), edition, NEW_VIEW_LIMITS).await?;
        let complete = sample.is_complete();
        let found = Vec::from_iter(sample.censuses().into_iter().map(|census| SourceCensus { census, complete }));
        return on_view_thread(move || Ok(documents_for_clients(&own, edition, &found, Some(&sample)))).await;
    }

    let surveyors = on_view_thread(move || {
        let projector = Projector::compile(&own, edition)?;
        let surveyor = |source| Surveyor::compile(&own, source, projector.clone(), edition);
        (0..own.sources.len()).map(surveyor).collect::<Result<Vec<_>>>()
    });
    let surveyors = surveyors.await?;

    let until = node.clock().now() + SAMPLE_TIME;
    let mut found = Vec::new();
    for (source, surveyor) in definition.sources.iter().zip(surveyors) {
        let visit = move |surveyor: &mut Surveyor, row: &Row| {
            if let Some(document) = row.value.as_deref() {
                surveyor.add(&row.key, document);
            }
            true
        };
        let (surveyor, complete) = visit_rows(node, &source.table, SAMPLE_ROWS, until, surveyor, visit).await?;
        found.push(SourceCensus { census: surveyor.census(), complete });
    }

    let own = definition.clone();
    on_view_thread(move || Ok(documents_for_clients(&own, edition, &found, None))).await
}

/// A warning for each source of which a merged view hides rows: of those with the same tag, it shows only one. A
/// [`ViewSample`] examines the sources with joins.
pub async fn hidden_rows(node: &Node, definition: &Definition, edition: Edition) -> Result<Vec<String>> {
    let mut warnings = Vec::new();
    if definition.kind != Kind::Merged {
        return Ok(warnings);
    }

    let own = definition.clone();
    let projector = on_view_thread(move || Projector::compile(&own, edition)).await?;

    for (number, source) in definition.sources.iter().enumerate().filter(|(_, source)| source.joins.is_empty()) {
        let projector = projector.clone();
        let visit = move |search: &mut SharedTagSearch, row: &Row| {
            let Some(document) = row.value.as_deref() else { return true };
            search.add(&row.key, &projector.contributions(number, &row.key, document).unwrap_or_default())
        };

        let table = &source.table;
        let until = node.clock().now() + SAMPLE_TIME / definition.sources.len() as u32;
        let (search, _) =
            visit_rows(node, table, SharedTagSearch::ROWS_MAX, until, SharedTagSearch::default(), visit).await?;
        warnings.extend(search.warning(table, definition));
    }
    Ok(warnings)
}

/// Warnings about the rows of the `replaced` view that the new definition loses.
async fn lost_rows(node: &Node, definition: &Definition, replaced: Option<&ViewDescriptor>) -> Result<Vec<String>> {
    let Some(replaced) = replaced.filter(|view| !view.edition.is_retired()).cloned() else { return Ok(Vec::new()) };
    let old = Definition::parse_without_expressions(&replaced.definition)?;
    let new = definition.clone();
    let level = node.directory().level().level;
    let sample = on_view_thread(move || ReplacementSample::new(&old, replaced.edition, &new, level, NEW_VIEW_LIMITS));

    let sample = fill(node, sample.await?).await?;
    let risks = on_view_thread(move || Ok(sample.risks())).await?;
    Ok([risks.losses, risks.warnings].concat())
}

/// Performs the reads of a sample. Those after the time limit get no rows.
async fn fill<S: Sampler + Send + 'static>(node: &Node, mut sample: S) -> Result<S> {
    let until = node.clock().now() + SAMPLE_TIME;
    while let Some(SampleRead { table, keys }) = sample.next_read() {
        let (mut filled, is_complete) = match keys {
            None => visit_rows(node, &table, usize::MAX, until, sample, S::add_row).await?,
            Some(keys) => read_keys(node, &table, &keys, until, sample).await?,
        };

        let clock = node.clock().clone();
        let is_late = move || clock.now() >= until + COMPUTING_TIME;
        sample = on_view_thread(move || filled.end_read(is_complete, &is_late).map(|()| filled)).await?;
    }
    Ok(sample)
}

/// Gives a sample the rows with these keys. Also returns whether it has taken all of them.
async fn read_keys<S: Sampler + Send + 'static>(
    node: &Node,
    table: &str,
    mut keys: &[Bytes],
    until: Instant,
    mut sample: S,
) -> Result<(S, bool)> {
    let mut continues = true;
    while continues && !keys.is_empty() && node.clock().now() < until {
        let batch = keys[..keys.len().min(BATCH_KEYS)].to_vec();
        let read = Request::Read(Read { keys: batch, level: ReadLevel::Linearizable, any_replica: false });
        let Some(Response::Values(values)) = execute(node, table, read, until).await else { break };

        // A response may cover only the first keys.
        let Some((answered, left)) = keys.split_at_checked(values.len()).filter(|_| !values.is_empty()) else { break };
        keys = left;
        (sample, continues) =
            visit_page(node, SampleRead::found_rows(answered, values), until, sample, S::add_row).await?;
    }
    Ok((sample, continues && keys.is_empty()))
}

async fn execute(node: &Node, table: &str, request: Request, until: Instant) -> Option<Response> {
    let response = Box::pin(node.router().execute(table, request, Context::new(until, Rank::new(Class::Normal, 0))));
    timeout(SAMPLE_TIME, response).await?.ok()
}

/// Calls `visit` for these rows on a thread for views. Returns the state, and whether it takes further rows.
async fn visit_page<S: Send + 'static>(
    node: &Node,
    rows: Vec<Row>,
    until: Instant,
    mut state: S,
    visit: impl Fn(&mut S, &Row) -> bool + Send + 'static,
) -> Result<(S, bool)> {
    let clock = node.clock().clone();
    let visited = on_view_thread(move || {
        let continues = rows.iter().all(|row| visit(&mut state, row) && clock.now() < until);
        Ok((state, continues))
    });
    visited.await
}

/// Calls `visit` for the first rows of a table until it returns false, on the threads for views. Returns the state, and
/// whether it has seen all rows.
pub(super) async fn visit_rows<S, F>(
    node: &Node,
    table: &str,
    mut rows_left: usize,
    until: Instant,
    mut state: S,
    visit: F,
) -> Result<(S, bool)>
where
    S: Send + 'static,
    F: Fn(&mut S, &Row) -> bool + Clone + Send + 'static,
{
    let mut cursor = None;
    while rows_left > 0 && node.clock().now() < until {
        // A sample needs fresh pages, but no snapshot, which would write to the log of each shard.
        let level = ReadLevel::MaxAge(Duration::ZERO);
        let rows_max = rows_left.min(SAMPLE_ROWS);
        let scan = Request::Scan(ScanRequest { cursor, rows_max, level, ..Default::default() });
        let Some(Response::Page(page)) = execute(node, table, scan, until).await else { break };
        let rows = page.body.rows;
        rows_left = rows_left.saturating_sub(rows.len());
        cursor = page.body.cursor;

        let continues;
        (state, continues) = visit_page(node, rows, until, state, visit.clone()).await?;
        if !continues || cursor.is_none() {
            return Ok((state, continues));
        }
    }
    Ok((state, false))
}
