//! Condenses the catalog into a text that changes when documents may have changed without events.
//!
//! Indexes, constraints, defaults, rights and the replica identity are not part of it. A statement that changes values
//! rewrites the table, so the file of each partition is a part. The decoder notices the changes of names and columns
//! that are undone between two descriptions.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};

use super::catalog::{LinkedTable, PostgresColumn};
use super::types::Types;
use super::values::Kind;
use crate::source::{DocumentLayout, FieldForm, Schema};

/// The bytes of a hash that a fingerprint keeps.
const FINGERPRINT_BYTES: usize = 12;
/// A table may get this many partitions between two descriptions without a copy.
const NEW_PARTITIONS_MAX: usize = 64;

/// The description of a table for the runner.
pub fn schema(linked: &LinkedTable, types: &Types) -> Schema {
    let table = &linked.table;
    let mut facts = vec![table.version.clone()];
    facts.extend(table.entries.iter().map(|entry| entry.version.clone()));
    for PostgresColumn { name, number, type_oid, .. } in linked.used_columns() {
        let format = types.format(*type_oid);
        let kind = kind_text(&types.kind(*type_oid));
        facts.push(format!("{name} {number} {format} {kind} {}", types.definition(*type_oid)));
    }
    let mut hash = Sha256::new_with_prefix(facts.join("\0"));

    // The log has all rows of the newest partitions, so the table also continues its states without them.
    let new_parts = table.parts.iter().rev().take_while(|part| part.began_empty).take(NEW_PARTITIONS_MAX).count();
    let mut earlier = Vec::new();
    for (index, part) in table.parts.iter().enumerate() {
        if index + new_parts >= table.parts.len() {
            earlier.push(finish(hash.clone()));
        }
        hash.update(format!("\0{}", part.version));
    }
    earlier.push(released_fingerprint(linked, types));
    earlier.reverse();

    Schema {
        obstacle: None,
        columns: table.columns.iter().map(|column| column.name.clone()).collect(),
        primary: table.primary.clone(),
        fingerprint: finish(hash),
        earlier,
        layout: layout(linked, types),
    }
}

/// A rewrite keeps the values of the columns that no statement has changed. `TRUNCATE` gives a table a new file too, but
/// the log shows it, except that of a partition. A table that its publication does not name can also have been unlogged.
fn layout(linked: &LinkedTable, types: &Types) -> DocumentLayout {
    let table = &linked.table;
    let files = Vec::from_iter(table.parts.iter().map(|part| part.version.as_str())).join(" ");
    let logs_all_changes = table.kind == 'r' && table.entries.iter().any(|entry| entry.is_listed);

    let mut identity = vec![table.version.as_str()];
    identity.extend(table.entries.iter().map(|entry| entry.version.as_str()));
    identity.extend(table.primary.iter().map(String::as_str));
    identity.extend((!logs_all_changes).then_some(files.as_str()));

    let field = |PostgresColumn { name, number, type_oid, released_version, .. }: &PostgresColumn| {
        let kind = kind_text(&types.kind(*type_oid));
        let form = format!("{number} {} {kind} {}", types.format(*type_oid), types.growing_definition(*type_oid));
        FieldForm { name: name.clone(), form, version: released_version.clone() }
    };
    DocumentLayout { identity: identity.join("\0"), storage: files, fields: linked.used_columns().map(field).collect() }
}

/// The fingerprint that a runner of release 0.4.0 has stored if the table has not changed since.
fn released_fingerprint(linked: &LinkedTable, types: &Types) -> String {
    let table = &linked.table;
    let mut facts = vec![table.released_version.clone()];
    facts.extend(table.parts.iter().map(|part| part.released_version.clone()));
    facts.extend(table.entries.iter().map(|entry| entry.released_version.clone()));
    for PostgresColumn { name, type_oid, released_version, .. } in linked.used_columns() {
        let kind = kind_text(&types.kind(*type_oid));
        facts.push(format!("{name} {released_version} Some({kind}) {}", types.labels(*type_oid)));
    }
    finish(Sha256::new_with_prefix(facts.join("\0")))
}

/// The text of a kind in a fingerprint. Another text would make every link copy its tables again.
fn kind_text(kind: &Kind) -> String {
    match kind {
        Kind::Bool => "Bool".to_owned(),
        Kind::Number => "Number".to_owned(),
        Kind::Money(decimals) => format!("Money({decimals})"),
        Kind::Text => "Text".to_owned(),
        Kind::Bytes => "Bytes".to_owned(),
        Kind::Json => "Json".to_owned(),
        Kind::Timestamp => "Timestamp".to_owned(),
        Kind::Array(element) => format!("Array({})", kind_text(element)),
    }
}

fn finish(hash: Sha256) -> String {
    STANDARD.encode(&hash.finalize()[..FINGERPRINT_BYTES])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_have_the_texts_that_the_releases_hashed() {
        let prices = Kind::Array(Box::new(Kind::Money(2)));
        let kinds = [Kind::Bool, Kind::Number, Kind::Text, Kind::Bytes, Kind::Json, Kind::Timestamp, prices];
        let texts = kinds.each_ref().map(kind_text);
        assert_eq!(texts, ["Bool", "Number", "Text", "Bytes", "Json", "Timestamp", "Array(Money(2))"]);
    }
}
