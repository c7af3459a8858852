//! Compiles the definition of a view for an edition (version of the rules) that all nodes of this cluster support.

use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::types::{Edition, Error, Result, ViewDescriptor};
use trivet_projection::{Definition, Projector};

/// The edition that a view uses now: its own, or an older one if some node does not support the view's own.
pub fn edition_of(view: &ViewDescriptor, directory: &Directory) -> Edition {
    view.edition.min(directory.edition())
}

/// The definition of a view, the edition that the view uses now, and the projector compiled from both.
pub fn projector_of(entry: &TableEntry, directory: &Directory) -> Result<(Definition, Edition, Projector)> {
    let view = entry.descriptor.view.as_ref();
    let view = view.ok_or_else(|| Error::invalid(format!("{} is a table, not a view", entry.descriptor.name)))?;
    let definition = Definition::parse(&view.definition)?;
    let edition = edition_of(view, directory);
    let projector = Projector::new(&definition, edition)?;
    Ok((definition, edition, projector))
}
