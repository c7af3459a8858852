//! Says how far the migration of each view has come, for `cluster status` and `view describe`. The functions read only
//! the catalog, so all nodes report the same.

use trivet_base::catalog::{Directory, change};
use trivet_base::text::count;
use trivet_base::types::{
    ChangedRows, Edition, Migration, MigrationObstacle, Problem, ProblemCode, TableDescriptor, check_table_name,
};
use trivet_wire::admin::ViewRebuild;

use super::target;
use crate::schema::default_cuts;

/// The state of a view's migration. `None` if the view has never needed a rebuild.
pub fn of_view(directory: &Directory, table: &TableDescriptor) -> Option<ViewRebuild> {
    let view = table.view.as_ref()?;
    let name = &table.name;
    let target = target(directory).unwrap_or(Edition::Previous);
    let is_current = view.edition >= target && !default_cuts::are_outdated(directory, view);
    if is_current || (view.replaces.is_some() && !view.edition.is_retired()) {
        let Some(Migration::Done(changed)) = &view.migration else { return None };
        return Some(ViewRebuild::done(describe(name, changed), changed.total()));
    }

    let state = match view.edition {
        edition if edition.is_retired() => "refuses reads",
        edition if edition < target => "gives the results of the previous release",
        _ if view.default_cuts => "is not local",
        _ => "can show a part of a transaction",
    };
    let state = format!("the view {name} {state} until it is rebuilt");
    Some(match (change::replacement_of(directory, table), obstacle(directory, table, target)) {
        (Some(next), _) => {
            ViewRebuild::pending(format!("{state}; `trivet view describe {}` shows the progress", next.name))
        }
        (None, Some(obstacle)) => ViewRebuild::stopped(format!("{state}, but {obstacle}")),
        (None, None) => ViewRebuild::pending(format!("{state}; it waits for its turn")),
    })
}

/// Why the cluster cannot rebuild a view by itself, with the correction.
pub(super) fn obstacle(directory: &Directory, table: &TableDescriptor, target: Edition) -> Option<String> {
    let view = table.view.as_ref()?;
    let name = &table.name;
    let place = if directory.passive_mirror().is_some() { " on the primary" } else { "" };

    if let Some(Migration::Stopped { edition, obstacle }) = &view.migration
        && *edition >= target
    {
        return Some(match obstacle {
            MigrationObstacle::Invalid(message) => format!(
                "its definition is no longer valid ({message}): correct it with `trivet view create FILE --replace`{place}"
            ),
            MigrationObstacle::LostRows(ChangedRows { before, after, .. }) => format!(
                "a rebuild leaves {after} of its {}: correct it with `trivet view create FILE --replace`, or accept the \
                 loss with `trivet view rebuild {name} --yes`{place}",
                count(*before, "row")
            ),
        });
    }

    // A replacement is built again under its own name.
    let next = change::name_of_next(name);
    match view.replaces {
        Some(_) => None,
        None if check_table_name(&next).is_err() => {
            Some(format!("the name {next} is too long: rename the view{place}"))
        }
        None if directory.name_is_taken(&next) => {
            Some(format!("the name {next} is taken: rename or drop that table{place}"))
        }
        None => None,
    }
}

fn describe(name: &str, changed: &ChangedRows) -> String {
    let ChangedRows { before, added, removed, altered, busy, .. } = *changed;
    let mut text = format!(
        "the rebuild of {name} after an upgrade changed {} of {before}: {added} added, {removed} removed, {altered} altered",
        count(changed.total(), "row")
    );
    if busy > 0 {
        text.push_str(&format!("; {busy} more changed too often to be compared"));
    }
    text
}

/// A problem for each view that refuses reads, or whose migration needs an operator.
pub fn problems(directory: &Directory) -> impl Iterator<Item = Problem> {
    directory.tables().filter_map(move |entry| {
        let table = &entry.descriptor;
        let finding = of_view(directory, table)?;
        // No program reads a replacement.
        let is_read = table.view.as_ref()?.replaces.is_none();
        match table.is_retired() && is_read {
            true => Some(Problem::new(ProblemCode::ViewUnavailable, finding.summary)),
            false => finding.is_stopped.then(|| Problem::new(ProblemCode::ViewOutdated, finding.summary)),
        }
    })
}

/// A note for each view that serves while it waits for its rebuild.
pub fn notes(directory: &Directory) -> impl Iterator<Item = String> {
    let serving = directory.tables().map(|entry| &entry.descriptor).filter(|table| !table.is_retired());
    let findings = serving.filter_map(move |table| of_view(directory, table));
    findings.filter(|finding| !finding.is_stopped && finding.changed_rows.is_none()).map(|finding| finding.summary)
}
