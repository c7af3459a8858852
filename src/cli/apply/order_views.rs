//! Leaves the views of the order service to that service.
//!
//! A release can change these views, while users keep the files that earlier releases have exported. Such a file must
//! not undo the change. A file may still add to a view, for example an aggregate, and may set its copies and history.

use serde_json::Value;
use trivet_base::types::Edition;
use trivet_orders::{is_view_of_orders, upgraded_view};
use trivet_projection::Definition;
use trivet_wire::proto::v1::ObjectKind;

use super::file::{DeclaredView, Name};
use super::plan::ApplyPlan;
use crate::view::serving::read_definition;

/// The view that the plan must reach for this declaration. Notes an obstacle, and returns `None`, if orders could no
/// longer read the view.
pub fn view_to_reach(plan: &mut ApplyPlan<'_>, place: &Name, declared: &DeclaredView) -> Option<DeclaredView> {
    let name = place.get_ref();
    let existing = existing_definition(plan, name);

    // Without the setting, a view skips bad documents if the feature level has no other default, or if orders say so.
    let mut declared = declared.clone();
    let policy = &mut declared.definition.on_bad_document;
    *policy = policy.in_edition(Edition::of_level(plan.options.level));
    if let Some(existing) = existing.as_ref().filter(|_| belongs_to_orders(plan, name)) {
        *policy = policy.beside(existing.on_bad_document);
    }

    if existing.as_ref().is_some_and(|existing| existing.difference(&declared.definition).is_none()) {
        return Some(declared);
    }

    let written = declared.definition.to_json();
    if belongs_to_orders(plan, name) && !is_view_of_orders(&written) {
        let advice = "give your view another name, or write this one as `trivet apply --export` does";
        plan.refuse(place, format!("orders read the view {name}, and cannot work with this definition: {advice}"));
        return None;
    }

    // The limits on a definition may leave no space for the additions.
    let upgraded = upgraded_view(&written).filter(|_| plan.options.level >= trivet_base::types::Level::TABLE_SETS);
    let completed = upgraded.and_then(|text| Definition::parse_without_expressions(&text).ok());
    Some(DeclaredView { definition: completed.unwrap_or_else(|| declared.definition.clone()), ..declared })
}

/// Whether the cluster has a view of this name that orders read.
pub fn belongs_to_orders(plan: &ApplyPlan<'_>, name: &str) -> bool {
    existing_definition(plan, name).is_some_and(|definition| is_view_of_orders(&definition.to_json()))
}

fn existing_definition(plan: &ApplyPlan<'_>, name: &str) -> Option<Definition> {
    let canonical: Value = serde_json::from_str(&plan.object(ObjectKind::View, name)?.definition).ok()?;
    read_definition(&canonical, name, 1)
}
