//! Caches what lookups and filters need of a view's definition.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::RwLock;
use trivet_base::catalog::TableEntry;
use trivet_base::types::{Edition, Error, Result, TableId};
use trivet_projection::{Definition, KeyFormat, RowShape};

use super::entry_point::Router;

/// The formats of the views that have been read.
#[derive(Default)]
pub(super) struct ViewFormats(RwLock<HashMap<TableId, Arc<ViewFormat>>>);

/// The keys and the rows of a view, with the definition and the edition that they were taken from.
pub(super) struct ViewFormat {
    pub keys: KeyFormat,
    pub rows: RowShape,
    definition: String,
    edition: Edition,
}

impl Router {
    /// The format of a view, from the cache if possible. `INVALID_REQUEST` for a table.
    pub(super) fn view_format(&self, entry: &TableEntry) -> Result<Arc<ViewFormat>> {
        let id = entry.descriptor.id;
        let name = &entry.descriptor.name;
        let Some(view) = &entry.descriptor.view else {
            return Err(Error::invalid(format!("{name} is a table, not a view: scan it, or create a view of it")));
        };

        entry.descriptor.check_not_retired()?;

        let directory = self.member.directory();
        let edition = view.edition;
        if let Some(known) = self.view_formats.0.read().get(&id)
            && known.definition == view.definition
            && known.edition == edition
        {
            return Ok(known.clone());
        }

        let definition = Definition::parse_without_expressions(&view.definition)?;
        let format = Arc::new(ViewFormat {
            keys: KeyFormat::of(&definition).in_edition(edition),
            rows: RowShape::of(&definition),
            definition: view.definition.clone(),
            edition,
        });
        let mut formats = self.view_formats.0.write();
        formats.retain(|id, _| directory.table(*id).is_some());
        formats.insert(id, format.clone());
        Ok(format)
    }
}
