//! Tells an approver which values a step replaces, and which data is then lost.
//!
//! A request has only the new values. The old ones come from the catalog, so they are right only for the next unused
//! step on an object. For a later step, each value that can delete data gets its warning.

use trivet_base::access::PlanStep;
use trivet_base::catalog::Directory;
use trivet_base::types::{MirrorChange, Result, TableDescriptor, show_duration_ms};
use trivet_wire::proto::v1;

use super::fields::escaped;
use super::methods;
use super::record::decode;

/// The lines that follow the fields of an unused step. `is_next`: no earlier unused step changes its objects.
pub fn effects_of(step: &PlanStep, directory: &Directory, is_next: bool) -> Result<Vec<String>> {
    let Some(describe) = methods::find(&step.method).and_then(|record| record.step_effects) else {
        return Ok(Vec::new());
    };
    Ok(describe(step, directory, is_next)?.iter().map(|line| escaped(line)).collect())
}

pub(super) fn alter_table(step: &PlanStep, directory: &Directory, is_next: bool) -> Result<Vec<String>> {
    let request: v1::AlterTableRequest = decode(&step.request)?;
    let old = directory.table_by_name(&request.name).filter(|_| is_next);
    let old = old.and_then(|table| directory.descriptor(table.descriptor.id));
    Ok(old.into_iter().flat_map(|old| old_values(&request, old, directory)).chain(losses(&request, old)).collect())
}

pub(super) fn apply_rules(step: &PlanStep, directory: &Directory, _is_next: bool) -> Result<Vec<String>> {
    let is_changed = |name: &str| step.objects.iter().any(|object| object.strip_prefix("rule/") == Some(name));
    let old = directory.rules().filter(|(name, _)| is_changed(name));
    Ok(old.map(|(name, rule)| format!("current rule {name}: {}", serde_json::json!(rule))).collect())
}

pub(super) fn change_mirror(step: &PlanStep, directory: &Directory, _is_next: bool) -> Result<Vec<String>> {
    let change = decode::<v1::ChangeMirrorRequest>(&step.request)?.decoded()?;
    let MirrorChange::Resume { drops, .. } = change else { return Ok(Vec::new()) };

    let tables = drops.into_iter().filter_map(|table| directory.descriptor(table));
    Ok(tables.map(|table| format!("loses data: the copy of {} is deleted", table.name)).collect())
}

fn old_values(request: &v1::AlterTableRequest, old: &TableDescriptor, directory: &Directory) -> Vec<String> {
    let locality = directory.declared_locality(old.id, |_| true);
    let voters = old.desired_replication.unwrap_or(old.replication);
    let ttl = old.default_ttl_ms.map_or_else(|| "none".to_owned(), show_duration_ms);
    let zone = old.read_replica_zone.as_deref().unwrap_or("any");
    let lines = [
        (request.replication > 0).then(|| format!("current replication: {voters}")),
        request.history_ms.map(|_| format!("current history: {}", show_duration_ms(old.history_ms))),
        request.read_replicas.map(|_| format!("current read replicas: {}", old.read_replicas)),
        request.read_replica_zone.as_ref().map(|_| format!("current zone of read replicas: {zone}")),
        request.default_ttl_ms.map(|_| format!("current default ttl: {ttl}")),
        request.owner.as_ref().map(|_| format!("current owner: {}", locality.owner.as_deref().unwrap_or("none"))),
        // The approver may lack the right to see the names of the members.
        request.beside.as_ref().map(|_| format!("tables in the current family: {}", locality.family.len())),
    ];
    lines.into_iter().flatten().collect()
}

fn losses(request: &v1::AlterTableRequest, old: Option<&TableDescriptor>) -> Vec<String> {
    let shorter = |new: Option<u64>, old: Option<u64>| new.filter(|&new| old.is_none_or(|old| new < old));
    let history = shorter(request.history_ms, old.map(|old| old.history_ms)).map(show_duration_ms);
    let ttl = shorter(request.default_ttl_ms.filter(|&ms| ms > 0), old.and_then(|old| old.default_ttl_ms));
    let lines = [
        history.map(|time| format!("loses data: history older than {time} is deleted")),
        ttl.map(show_duration_ms).map(|time| format!("loses data: later writes without a ttl expire after {time}")),
    ];
    lines.into_iter().flatten().collect()
}
