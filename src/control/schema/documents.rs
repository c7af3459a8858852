//! Counts the documents that a view uses, leaves out or cannot use, and converts the counts for clients: with the names
//! of tables instead of their ids, and with warnings.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::TableEntry;
use trivet_base::types::{Edition, TableId};
use trivet_node::Node;
use trivet_node::views::{SourceCensus, on_view_thread};
use trivet_projection::{Census, Definition, ViewSample};
use trivet_wire::admin::{BadDocumentGroup, LackingField, ViewDocuments};

/// Counts the documents in the sources of these views. Stops after about `time`, even if some documents are not
/// examined yet; the omissions cover these too. A single view may come with a `sample`.
pub async fn documents_of(
    node: &Node,
    views: &[Arc<TableEntry>],
    time: Duration,
    sample: Option<ViewSample>,
) -> HashMap<TableId, ViewDocuments> {
    let (found, omissions) =
        futures::join!(node.views().censuses.of_views(views, time), node.views().omissions.of_views(views, time));

    let views = views.to_vec();
    let reported = on_view_thread(move || {
        let of_view = |view: &Arc<TableEntry>| {
            let id = view.descriptor.id;
            let view = view.descriptor.view.as_ref()?;
            // This node may be unable to read a definition that a newer release wrote.
            let definition = Definition::parse_without_expressions(&view.definition).ok()?;
            let examined = documents_for_clients(&definition, view.edition, found.get(&id)?, sample.as_ref());
            Some((id, ViewDocuments { omissions: omissions.get(&id).copied(), ..examined }))
        };
        Ok(views.iter().filter_map(of_view).collect::<HashMap<_, _>>())
    });
    reported.await.unwrap_or_default()
}

/// Converts the document counts of a view for clients. This parses expressions.
pub fn documents_for_clients(
    definition: &Definition,
    edition: Edition,
    found: &[SourceCensus],
    sample: Option<&ViewSample>,
) -> ViewDocuments {
    let censuses: Vec<&Census> = found.iter().map(|source| &source.census).collect();
    let name = |source: usize| definition.sources.get(source).map(|source| source.table.clone()).unwrap_or_default();

    let mut reported = ViewDocuments { complete: true, ..ViewDocuments::default() };
    for (source, SourceCensus { census, complete }) in found.iter().enumerate() {
        reported.documents += census.documents;
        reported.belonging += census.belonging;
        reported.complete &= complete;
        reported.unfit.extend(census.unfit.iter().map(|(why, (documents, key))| BadDocumentGroup {
            table: name(source),
            why: why.clone(),
            documents: *documents,
            key: key.clone().into(),
        }));
        if definition.sources.get(source).is_some_and(|declared| census.is_all_filtered_by(declared)) {
            reported.left_out.push(name(source));
        }
    }
    reported.unfit.sort_by_key(|bad| std::cmp::Reverse(bad.documents));

    let lacking = match sample {
        Some(sample) => sample.lacking(&censuses),
        // A joined document also lacks the fields of a table in which it has no match.
        None if definition.has_joins() => Ok(Vec::new()),
        None => definition.lacking(&censuses),
    };
    let lacking = lacking.unwrap_or_default().into_iter();
    reported.lacking =
        lacking.map(|(source, field, nearest)| LackingField { table: name(source), field, nearest }).collect();

    reported.remarks = definition.remarks(&censuses, edition);
    reported.remarks.extend(sample.into_iter().flat_map(ViewSample::warnings));
    reported
}
