//! Decides whether a view has cuts, if its definition does not say.
//!
//! Cuts make a view show whole transactions, so they are the default. But they need all shards of its tables. So local
//! views and the views of a set have workers instead, which keep serving the other owners while a shard is down.
//!
//! A view keeps the choice of its creation. When an owner or a mark changes it, `migration` rebuilds the view.

use trivet_base::catalog::Directory;
use trivet_base::types::{Edition, ViewDescriptor};
use trivet_client::leftovers::name_in_use;
use trivet_projection::{BadDocuments, Definition, OwnerPath};

/// The [`ViewDescriptor::default_cuts`] that a view should have in this edition.
pub(super) fn desired(directory: &Directory, view: &ViewDescriptor, edition: Edition) -> bool {
    if edition < Edition::Current {
        return false;
    }
    let Ok(definition) = Definition::parse_without_expressions(&view.definition) else { return view.default_cuts };

    definition.whole_transactions.is_none()
        && definition.on_bad_document != BadDocuments::Stop
        && !belongs_to_set(directory, &definition)
        && !can_be_local(directory, view, &definition)
}

/// Whether a view must be rebuilt to gain or lose its cuts.
pub(super) fn are_outdated(directory: &Directory, view: &ViewDescriptor) -> bool {
    view.ready && view.default_cuts != desired(directory, view, view.edition)
}

/// Whether the view belongs to a set. So does its replacement, and a view that a restore builds or has put aside.
fn belongs_to_set(directory: &Directory, definition: &Definition) -> bool {
    let in_use = directory.table_by_name(name_in_use(&definition.name)).map(|entry| &entry.descriptor);
    in_use.is_some_and(|table| table.view.is_some() && table.set.is_some())
}

/// Whether the view is partitioned by the owner of its source. A link suspends the owner. So does a mirror, but its views
/// should be local right after a takeover.
fn can_be_local(directory: &Directory, view: &ViewDescriptor, definition: &Definition) -> bool {
    let [source] = view.sources[..] else { return false };
    let owner = directory.locality(source).and_then(|row| row.owner.as_deref());
    let is_linked = directory.fed_by(source).is_some() && directory.feeding_mirror(source).is_none();

    !is_linked && OwnerPath::of_view(definition).is_some_and(|path| Some(path.as_str()) == owner)
}
