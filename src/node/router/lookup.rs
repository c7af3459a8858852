//! Serves one page of a lookup: translates its values into a range of keys, scans this range, and decodes the keys.
//!
//! Only the node that the client has contacted translates. It forwards an ordinary scan, with the same filter.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::RwLock;
use trivet_base::catalog::TableEntry;
use trivet_base::types::{Answer, Edition, Error, Page, Result, ScanBounds, ScanRequest, TableId};
use trivet_projection::{Definition, KeyFormat};

use super::entry_point::Router;
use super::routing::Context;

/// The key formats of the views that have been read, each with the definition and the edition that it was taken from.
#[derive(Default)]
pub(super) struct KeyFormats(RwLock<HashMap<TableId, KnownFormat>>);

type KnownFormat = (String, Edition, Arc<KeyFormat>);

impl Router {
    /// Reads the next page of a scan, whose bounds may be a lookup.
    pub(super) async fn page(
        &self,
        entry: &Arc<TableEntry>,
        mut scan: ScanRequest,
        context: Context,
    ) -> Result<Answer<Page>> {
        let mut format = None;
        if let ScanBounds::Lookup(lookup) = scan.bounds.unfiltered() {
            let (start, end) = format.insert(self.key_format(entry)?).range(&entry.descriptor.name, lookup)?;
            scan.bounds = ScanBounds::Range(Some(start), Some(end)).filter(scan.bounds.tests().to_vec());
        }

        let mut page = self.scan(entry, scan, context).await?;
        if let Some(format) = format {
            page.body.view_keys = Some(format.decode(page.body.rows.iter().map(|row| &row.key))?);
        }
        Ok(page)
    }

    fn key_format(&self, entry: &TableEntry) -> Result<Arc<KeyFormat>> {
        let id = entry.descriptor.id;
        let name = &entry.descriptor.name;
        let Some(view) = &entry.descriptor.view else {
            return Err(Error::invalid(format!("{name} is a table, not a view: scan it, or create a view of it")));
        };

        let directory = self.member.directory();
        let edition = view.edition.min(directory.edition());
        if let Some((definition, known, format)) = self.key_formats.0.read().get(&id)
            && *definition == view.definition
            && *known == edition
        {
            return Ok(format.clone());
        }

        let format =
            Arc::new(KeyFormat::of(&Definition::parse_without_expressions(&view.definition)?).in_edition(edition));
        let mut formats = self.key_formats.0.write();
        formats.retain(|id, _| directory.table(*id).is_some());
        formats.insert(id, (view.definition.clone(), edition, format.clone()));
        Ok(format)
    }
}
