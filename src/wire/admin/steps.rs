//! The messages of the service `trivet.v1.Apply`, and the canonical definitions of objects.
//!
//! The id and the definition of an object serve as its version. The version of its catalog row would not do: the cluster
//! rewrites rows by itself, and a plan could not predict the version that an earlier step leaves behind. Nodes and the
//! command line both build definitions with the functions here, in the field names of a file for `trivet apply`.

use bytes::Bytes;
use serde_json::{Map, Value, json};
use trivet_base::access::Grant;
use trivet_base::catalog::change::REPLICATION_DEFAULT;
use trivet_base::types::{Partitioning, Rule, show_duration_ms};

use super::table_requests::NewTable;
use crate::proto::v1::step::Request;
use crate::proto::v1::{ObjectKind, Step};
use crate::unary::AdminRequest;

impl ObjectKind {
    /// The word for this kind in messages to users.
    pub fn noun(self) -> &'static str {
        match self {
            ObjectKind::Unspecified => "object",
            ObjectKind::Setting => "setting",
            ObjectKind::Table => "table",
            ObjectKind::View => "view",
            ObjectKind::Role => "role",
            ObjectKind::Link => "link",
            ObjectKind::Rule => "rule",
        }
    }
}

impl Step {
    /// The gRPC method that takes the step's request, and the encoded request. `None` if the step has none.
    pub fn call(&self) -> Option<(&'static str, Bytes)> {
        Some(match self.request.as_ref()? {
            Request::CreateTable(request) => encoded(request),
            Request::AlterTable(request) => encoded(request),
            Request::DropTable(request) => encoded(request),
            Request::RenameTables(request) => encoded(request),
            Request::MarkSets(request) => encoded(request),
            Request::CreateView(request) => encoded(request),
            Request::ApplyRules(request) => encoded(request),
            Request::CreateLink(request) => encoded(request),
            Request::ChangeLink(request) => encoded(request),
            Request::ChangeAccess(request) => encoded(request),
            Request::ChangeSettings(request) => encoded(request),
        })
    }
}

fn encoded<R: AdminRequest>(request: &R) -> (&'static str, Bytes) {
    (R::PATH, request.encode_to_vec().into())
}

/// The canonical definition of a table, without the fields that only apply to its creation.
pub fn table_definition(table: &NewTable, ttl_ms: Option<u64>) -> Value {
    let (partitioning, delimiter) = match &table.partitioning {
        Partitioning::Hash => ("hash", None),
        Partitioning::Range { group_delimiter } => ("range", group_delimiter.as_ref()),
    };

    let fields = [
        ("partitioning", json!(partitioning)),
        ("group_delimiter", json!(delimiter)),
        ("replication", json!(table.replication.unwrap_or(REPLICATION_DEFAULT))),
        ("history", json!(show_duration_ms(table.history_ms))),
        ("ttl", json!(ttl_ms.map(show_duration_ms))),
        ("read_replicas", json!(Some(table.read_replicas).filter(|&readers| readers > 0))),
        ("read_replica_zone", json!(table.read_replica_zone.as_ref().filter(|_| table.read_replicas > 0))),
    ];
    fields.into_iter().filter(|(_, value)| !value.is_null()).collect()
}

/// The canonical definition of a view, from the JSON that the catalog stores.
pub fn view_definition(stored: &str, replication: u32, history_ms: u64) -> Value {
    let mut fields: Map<String, Value> = serde_json::from_str(stored).unwrap_or_default();
    fields.retain(|field, _| !matches!(field.as_str(), "name" | "shards" | "time_zones"));
    fields.insert("replication".into(), replication.into());
    fields.insert("history".into(), show_duration_ms(history_ms).into());
    fields.into()
}

/// The canonical definition of a role. Its grants are sorted, so their order in a file does not matter.
pub fn role_definition(grants: &[Grant]) -> Value {
    let mut sorted: Vec<&Grant> = grants.iter().collect();
    sorted.sort_by_key(|grant| (&grant.tables, &grant.prefix));
    let grants = sorted.into_iter().map(|Grant { tables, prefix, allow }| match prefix.as_str() {
        "" => json!({"tables": tables, "allow": allow}),
        _ => json!({"tables": tables, "prefix": prefix, "allow": allow}),
    });
    json!({"grants": grants.collect::<Value>()})
}

/// The canonical definition of a rule: the rule as it would be without plans and `auto_off`. [`Rule::replacing`] restores
/// their effects.
pub fn rule_definition(rule: &Rule) -> Value {
    let mut own =
        Rule { planned: None, tripped: None, overruled: false, afterwards: None, used_bytes: None, ..rule.clone() };
    own.on |= rule.tripped.is_some();

    if let Some(planned) = &rule.planned {
        own.on = planned.was_on;
        own.off_until_ms = planned.was_off_until_ms;
    }
    if let Some(plan) = &mut own.plan {
        own.on = false;
        own.until_ms = None;
        plan.since_ms = None;
    }
    json!(own)
}
