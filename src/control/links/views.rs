//! Tells a runner which views read its tables, and which fields they use. It may lack the right to see those views.

use futures::future::BoxFuture;
use trivet_base::catalog::Directory;
use trivet_base::runtime::spawn_blocking;
use trivet_base::types::{Error, LinkRow, Reason, Result, ViewDescriptor};
use trivet_projection::Definition;
use trivet_wire::proto::v1;

use crate::handle::Control;

/// A view that reads tables of a link.
struct ReadingView {
    name: String,
    descriptor: ViewDescriptor,
    /// The present name of each of the view's tables. `None` for a table that the link does not feed.
    tables: Vec<Option<String>>,
}

impl Control {
    /// The views in this node's catalog cache that read the tables of a link.
    ///
    /// Errors: `UNKNOWN_DOCUMENT` if the cache lacks the link.
    pub fn linked_views<'a>(
        &'a self,
        request: &'a v1::ListLinkedViewsRequest,
    ) -> BoxFuture<'a, Result<v1::ListLinkedViewsResponse>> {
        Box::pin(async {
            let directory = self.node.directory();
            let unknown = || Error::new(Reason::UnknownDocument, "there is no link with this name");
            let views = reading_views(&directory, directory.link(&request.link).ok_or_else(unknown)?);

            let checksum = checksum_of(&views);
            if request.known_checksum == Some(checksum) {
                return Ok(v1::ListLinkedViewsResponse { checksum, views: Vec::new() });
            }

            // Compiling the expressions of a definition can take long.
            let views = spawn_blocking(move || views.into_iter().map(ReadingView::describe).collect()).await;
            let views = views.map_err(|_| Error::new(Reason::NotReady, "the node is stopping; ask another node"))?;
            Ok(v1::ListLinkedViewsResponse { checksum, views })
        })
    }
}

fn reading_views(directory: &Directory, link: &LinkRow) -> Vec<ReadingView> {
    let mut views = Vec::new();
    for entry in directory.tables() {
        let Some(view) = &entry.descriptor.view else { continue };
        let linked = view.sources.iter().map(|id| directory.table(*id).filter(|it| link.uses(&it.descriptor)));
        let tables: Vec<Option<String>> = linked.map(|source| Some(source?.descriptor.name.clone())).collect();

        if tables.iter().any(Option::is_some) {
            views.push(ReadingView { name: entry.descriptor.name.clone(), descriptor: view.clone(), tables });
        }
    }
    views
}

fn checksum_of(views: &[ReadingView]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    for view in views {
        for text in [&view.name, &view.descriptor.definition].into_iter().chain(view.tables.iter().flatten()) {
            hasher.update(text.as_bytes());
            hasher.update(b"\0");
        }
    }
    hasher.finalize()
}

impl ReadingView {
    fn describe(self) -> v1::LinkedView {
        let definition = Definition::parse(&self.descriptor.definition);
        let fields = definition.and_then(|it| it.table_fields(self.descriptor.edition)).unwrap_or_default();

        let mut tables = Vec::new();
        for (place, table) in self.tables.into_iter().enumerate() {
            let fields = fields.get(place).map(|used| used.named.iter().cloned().collect()).unwrap_or_default();
            tables.extend(table.map(|table| v1::ViewedTable { table, fields }));
        }
        v1::LinkedView { name: self.name, has_cuts: self.descriptor.has_cuts(), tables }
    }
}
