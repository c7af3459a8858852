//! Tells an approver which values a step replaces, and which data is then lost.
//!
//! A request has only the new values. The old ones come from the catalog, so they are right only for the next unused
//! step on an object. For a later step, each value that can delete data gets its warning.

use trivet_base::access::PlanStep;
use trivet_base::catalog::Directory;
use trivet_base::types::{MirrorChange, Result, TableDescriptor, show_duration_ms};
use trivet_wire::proto::v1;

use super::fields::escaped;
use super::mirror::CHANGE_MIRROR;
use super::steps::decode;

/// The lines that follow the fields of an unused step. `is_next`: no earlier unused step changes its objects.
pub fn effects_of(step: &PlanStep, directory: &Directory, is_next: bool) -> Result<Vec<String>> {
    let lines = match step.method.as_str() {
        "/trivet.v1.Table/Alter" => {
            let request: v1::AlterTableRequest = decode(&step.request)?;
            let old = directory.table_by_name(&request.name).filter(|_| is_next);
            let old = old.and_then(|table| directory.descriptor(table.descriptor.id));
            old.into_iter().flat_map(|old| old_values(&request, old)).chain(losses(&request, old)).collect()
        }
        "/trivet.v1.Rule/Apply" => {
            let is_changed = |name: &str| step.objects.iter().any(|object| object.strip_prefix("rule/") == Some(name));
            let old = directory.rules().filter(|(name, _)| is_changed(name));
            old.map(|(name, rule)| format!("current rule {name}: {}", serde_json::json!(rule))).collect()
        }
        CHANGE_MIRROR => match decode::<v1::ChangeMirrorRequest>(&step.request)?.decoded()? {
            MirrorChange::Resume { drops, .. } => {
                let tables = drops.into_iter().filter_map(|table| directory.descriptor(table));
                tables.map(|table| format!("loses data: the copy of {} is deleted", table.name)).collect()
            }
            _ => Vec::new(),
        },
        _ => Vec::new(),
    };
    Ok(lines.into_iter().map(|line: String| escaped(&line)).collect())
}

fn old_values(request: &v1::AlterTableRequest, old: &TableDescriptor) -> Vec<String> {
    let voters = old.desired_replication.unwrap_or(old.replication);
    let ttl = old.default_ttl_ms.map_or_else(|| "none".to_owned(), show_duration_ms);
    let zone = old.read_replica_zone.as_deref().unwrap_or("any");
    let lines = [
        (request.replication > 0).then(|| format!("current replication: {voters}")),
        request.history_ms.map(|_| format!("current history: {}", show_duration_ms(old.history_ms))),
        request.read_replicas.map(|_| format!("current read replicas: {}", old.read_replicas)),
        request.read_replica_zone.as_ref().map(|_| format!("current zone of read replicas: {zone}")),
        request.default_ttl_ms.map(|_| format!("current default ttl: {ttl}")),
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
