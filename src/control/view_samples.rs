//! Tries the definition of a view on the first rows of its sources, to warn its creator.
//!
//! Unlike `documents`, this needs no existing view, and it sees the rows of different shards together. A source that is
//! slow or unavailable only shortens the findings.

use std::collections::HashMap;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{Instant, timeout};
use trivet_base::text::show;
use trivet_base::types::{Class, Edition, Rank, Request, Response, Result, Row, ScanRequest, ViewDescriptor};
use trivet_node::Node;
use trivet_node::router::Context;
use trivet_node::views::{SourceCensus, on_view_thread};
use trivet_projection::{Definition, Kind, Projector, ReplacementSample, Surveyor};
use trivet_wire::admin::ViewDocuments;

use crate::documents::documents_for_clients;

/// Time limit for reading the rows of one check.
const SAMPLE_TIME: Duration = Duration::from_secs(1);
/// Number of rows of a source that are examined for a new view. Each page has as many.
const SAMPLE_ROWS: usize = 1_000;
/// Maximum number of rows of a source in the search for hidden rows. It also bounds the remembered tags.
const MERGED_ROWS_MAX: usize = 20_000;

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

async fn survey(node: &Node, definition: &Definition, edition: Edition) -> Result<ViewDocuments> {
    let own = definition.clone();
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
            if let Some(document) = document_of(row, edition) {
                surveyor.add(&row.key, document);
            }
            true
        };
        let (surveyor, complete) = visit_rows(node, &source.table, SAMPLE_ROWS, until, surveyor, visit).await?;
        found.push(SourceCensus { census: surveyor.census(), complete });
    }

    let own = definition.clone();
    on_view_thread(move || Ok(documents_for_clients(&own, edition, &found))).await
}

/// The search for two rows of one source that belong to the same merged document.
#[derive(Default)]
struct SharedTagSearch {
    key_of_tag: HashMap<Bytes, Bytes>,
    /// Names the two rows and their tag.
    example: Option<String>,
}

/// A warning for each source of which a merged view hides rows: of those with the same tag, it shows only one.
pub async fn hidden_rows(node: &Node, definition: &Definition, edition: Edition) -> Result<Vec<String>> {
    let mut warnings = Vec::new();
    if definition.kind != Kind::Merged {
        return Ok(warnings);
    }
    let own = definition.clone();
    let projector = on_view_thread(move || Projector::compile(&own, edition)).await?;

    for (number, source) in definition.sources.iter().enumerate() {
        let projector = projector.clone();
        let visit = move |search: &mut SharedTagSearch, row: &Row| {
            let Some(document) = document_of(row, edition) else { return true };
            // A copy, because the row's own key would keep its whole page in memory.
            let key = Bytes::copy_from_slice(&row.key);
            for part in projector.contributions(number, &key, document).unwrap_or_default() {
                if let Some(other) = search.key_of_tag.insert(part.tag.clone(), key.clone()) {
                    search.example = Some(format!("{} and {} to {{{}}}", show(&other), show(&key), show(&part.tag)));
                    return false;
                }
            }
            search.key_of_tag.len() < MERGED_ROWS_MAX
        };

        let table = &source.table;
        let until = node.clock().now() + SAMPLE_TIME / definition.sources.len() as u32;
        let (search, _) = visit_rows(node, table, MERGED_ROWS_MAX, until, SharedTagSearch::default(), visit).await?;
        if let Some(example) = search.example {
            warnings.push(format!(
                "several rows of {table} belong to one document of {}, such as {example}; a merged view shows only the \
                 row with the smallest key, and hides the others. To get all of them, create a view with kind = \
                 \"rekeyed\" and the same tables and partition_by, and read it with a lookup",
                definition.name
            ));
        }
    }
    Ok(warnings)
}

/// Warnings about the rows of the `replaced` view that the new definition loses.
async fn lost_rows(node: &Node, definition: &Definition, replaced: Option<&ViewDescriptor>) -> Result<Vec<String>> {
    let Some(replaced) = replaced.cloned() else { return Ok(Vec::new()) };
    let old = Definition::parse_without_expressions(&replaced.definition)?;
    let new = definition.clone();
    let level = node.directory().level().level;
    let mut sample = on_view_thread(move || ReplacementSample::new(&old, replaced.edition, &new, level)).await?;

    let until = node.clock().now() + SAMPLE_TIME;
    for table in sample.tables() {
        let name = table.clone();
        let visit = move |sample: &mut ReplacementSample, row: &Row| sample.add(&name, row);
        (sample, _) = visit_rows(node, &table, ReplacementSample::ROWS_MAX as usize, until, sample, visit).await?;
    }

    let risks = sample.risks();
    Ok([risks.losses, risks.warnings].concat())
}

fn document_of(row: &Row, edition: Edition) -> Option<&[u8]> {
    row.value.as_deref().filter(|_| edition.has_expiring_rows() || row.expires_ms.is_none())
}

/// Calls `visit` for the first rows of a table until it returns false, on the threads for views. Returns the state, and
/// whether it has seen all rows.
async fn visit_rows<S, F>(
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
        let scan = Request::Scan(ScanRequest { cursor, rows_max: rows_left.min(SAMPLE_ROWS), ..Default::default() });
        let response = Box::pin(node.router().execute(table, scan, Context::new(until, Rank::new(Class::Normal, 0))));
        let Some(Ok(Response::Page(page))) = timeout(SAMPLE_TIME, response).await else { break };
        let rows = page.body.rows;
        rows_left = rows_left.saturating_sub(rows.len());
        cursor = page.body.cursor;

        let clock = node.clock().clone();
        let visit = visit.clone();
        let visited = on_view_thread(move || {
            let continues = rows.iter().all(|row| visit(&mut state, row) && clock.now() < until);
            Ok((state, continues))
        });
        let continues;
        (state, continues) = visited.await?;
        if !continues || cursor.is_none() {
            return Ok((state, continues));
        }
    }
    Ok((state, false))
}
