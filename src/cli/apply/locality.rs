//! Plans the steps for the families and owners of tables.
//!
//! Neither is part of a table's canonical definition: they are steps of their own. These
//! steps follow those of the views, because a view confirms the path of an owner.

use serde_json::{Value, json};
use trivet_base::catalog::change::{FAMILY_TABLES_MAX, LocalityChange};
use trivet_base::types::DeclaredLocalities;
use trivet_client::Admin;
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{AlterTableRequest, ObjectKind};

use super::file::{ApplyFile, Name};
use super::plan::ApplyPlan;
use crate::common::exit::Ended;

/// Changes the families and owners that the file names.
pub async fn localities(plan: &mut ApplyPlan<'_>, admin: &Admin) -> Ended<()> {
    let mut declared = Vec::from_iter(plan.file.tables.iter().map(|(place, table)| (place, &table.locality)));
    declared.retain(|(_, change)| **change != LocalityChange::default());
    if declared.is_empty() {
        return Ok(());
    }

    let mut present = admin.declared_localities().await?;
    for (place, change) in declared {
        if let Some(beside) = &change.beside {
            family(plan, place, beside, &mut present)?;
        }
        if let Some(path) = &change.owner {
            owner(plan, place, path, &present)?;
        }
    }
    Ok(())
}

fn owner(plan: &mut ApplyPlan<'_>, place: &Name, path: &str, present: &DeclaredLocalities) -> Ended<()> {
    let name = place.get_ref();
    let old = present.get(name).and_then(|it| it.owner.as_deref()).unwrap_or_default();
    if old == path {
        return Ok(());
    }

    hash_table(plan, place, name)?;
    let request = AlterTableRequest { name: name.clone(), owner: Some(path.to_owned()), ..Default::default() };
    let step = plan.add(vec![plan.keep(ObjectKind::Table, name)], Request::AlterTable(request));
    step.shown = Some([old, path].map(|value| field("owner", value)));
    if !old.is_empty() {
        step.causes(format!("the views by {old} become global"));
    }
    Ok(())
}

fn family(plan: &mut ApplyPlan<'_>, place: &Name, beside: &str, present: &mut DeclaredLocalities) -> Ended<()> {
    let name = place.get_ref();
    if beside == name || declared_beside(plan.file, beside) == Some("") {
        plan.refuse(
            place,
            format!("{name} cannot be beside itself, or beside a table with beside = \"\": name another"),
        );
        return Ok(());
    }

    let anchor = anchor_of(plan.file, beside);
    let members = present.get(name).map(|it| it.family.clone()).unwrap_or_default();
    let old = members.iter().find(|member| *member != name).map_or("", String::as_str);
    if anchor == old || anchor == name || members.contains(anchor) {
        return Ok(());
    }

    let mut expected = vec![plan.keep(ObjectKind::Table, name)];
    let size = move_table(present, name, anchor);
    if !anchor.is_empty() {
        expected.push(plan.need_table(place, anchor));
        let tables = hash_table(plan, place, name)?.zip(hash_table(plan, place, anchor)?);
        if tables.is_some_and(|(own, other)| ["replication", "read_replicas"].iter().any(|it| own[it] != other[it])) {
            plan.refuse(
                place,
                format!("{name} and {anchor} need the same `replication` and `read_replicas`: change one"),
            );
        } else if size > FAMILY_TABLES_MAX {
            plan.refuse(place, format!("a family has at most {FAMILY_TABLES_MAX} tables: remove a `beside`"));
        }
    }

    let has_rows_to_move = !anchor.is_empty() && !plan.creates_table(name);
    let request = AlterTableRequest { name: name.clone(), beside: Some(anchor.to_owned()), ..Default::default() };
    let step = plan.add(expected, Request::AlterTable(request));
    step.shown = Some([old, anchor].map(|value| field("beside", value)));
    if has_rows_to_move {
        step.causes("splits and moves shards until the tables lie together");
    }
    Ok(())
}

fn declared_beside<'a>(file: &'a ApplyFile, table: &str) -> Option<&'a str> {
    file.tables.get(table)?.locality.beside.as_deref()
}

/// The table at the end of a chain of `beside`, or the first name of its cycle. All tables of the chain join this one,
/// which itself never moves. So the order of the steps does not matter.
fn anchor_of<'a>(file: &'a ApplyFile, mut table: &'a str) -> &'a str {
    let mut chain = Vec::new();
    while let Some(next) = declared_beside(file, table) {
        if let Some(start) = chain.iter().position(|seen| *seen == table) {
            return chain[start..].iter().copied().fold(table, Ord::min);
        }
        chain.push(table);
        table = next;
    }
    table
}

/// Records that a table leaves its family, and joins that of `anchor` unless that is empty. Returns its new size.
fn move_table(present: &mut DeclaredLocalities, table: &str, anchor: &str) -> usize {
    for locality in present.values_mut() {
        locality.family.remove(table);
    }

    let mut members = present.get(anchor).map(|it| it.family.clone()).unwrap_or_default();
    members.extend([table, anchor].into_iter().filter(|name| !name.is_empty()).map(str::to_owned));
    for member in &members {
        present.entry(member.clone()).or_default().family.clone_from(&members);
    }
    members.len()
}

/// The definition of a table after the steps so far. Notes an obstacle if it is a range table.
fn hash_table(plan: &mut ApplyPlan<'_>, place: &Name, table: &str) -> Ended<Option<Value>> {
    let definition = plan.read::<Value>(ObjectKind::Table, table)?;
    if definition.as_ref().is_some_and(|it| it["partitioning"] != "hash") {
        plan.refuse(
            place,
            format!("{table} is a range table, which has neither a family nor an owner: use a hash table"),
        );
    }
    Ok(definition)
}

/// An object with one field, or without any for an empty value.
fn field(name: &str, value: &str) -> Value {
    if value.is_empty() { json!({}) } else { json!({ name: value }) }
}
