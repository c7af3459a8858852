//! Describes tables, views, roles, links, rules and settings in one form, for `trivet apply`. The functions are pure.

use serde_json::{Value, json};
use trivet_base::catalog::change::name_of_next;
use trivet_base::catalog::{Directory, RowKey, TableEntry};
use trivet_base::types::{TableDescriptor, TableId};
use trivet_wire::admin::{NewTable, role_definition, rule_definition, table_definition, view_definition};
use trivet_wire::proto::v1::{CatalogObject, ObjectKind};

/// All objects, by kind and name.
pub fn all(directory: &Directory) -> Vec<CatalogObject> {
    let tables = directory.tables().map(|entry| &entry.descriptor).filter(|table| table.id != TableId::SYSTEM);
    let kind_of = |table: &TableDescriptor| if table.view.is_some() { ObjectKind::View } else { ObjectKind::Table };
    let mut names: Vec<(ObjectKind, &str)> = tables.map(|table| (kind_of(table), &*table.name)).collect();
    names.extend(directory.settings().map(|(key, _)| (ObjectKind::Setting, key)));
    names.extend(directory.policy().roles.keys().map(|name| (ObjectKind::Role, name.as_str())));
    names.extend(directory.links().map(|(name, _)| (ObjectKind::Link, name)));
    names.extend(directory.rules().map(|(name, _)| (ObjectKind::Rule, name)));

    names.sort_unstable();
    names.into_iter().filter_map(|(kind, name)| find(directory, kind, name)).collect()
}

/// One object, if it exists.
pub fn find(directory: &Directory, kind: ObjectKind, name: &str) -> Option<CatalogObject> {
    let mut object = CatalogObject { kind: kind.into(), name: name.to_owned(), ..CatalogObject::default() };
    let definition = match kind {
        ObjectKind::Unspecified => return None,
        ObjectKind::Setting => json!({"value": directory.setting(name)?}),
        ObjectKind::Role => role_definition(&directory.policy().roles.get(name)?.grants),
        ObjectKind::Rule => rule_definition(directory.rules().find(|(known, _)| *known == name)?.1),
        ObjectKind::Link => {
            let row = directory.link(name)?;
            object.id = row.id.0;
            let mut definition = json!(row.link);
            // A new link would lose the pause, so a pause must defeat a step that was planned without it.
            if row.paused {
                definition["paused"] = true.into();
            }
            definition
        }
        ObjectKind::Table | ObjectKind::View => {
            let mut entry = directory.table_by_name(name)?;
            let is_replacement = replaced_by(entry).is_some_and(|former| directory.table(former).is_some());
            if is_replacement || entry.descriptor.view.is_some() != (kind == ObjectKind::View) {
                return None;
            }
            object.edition = entry.descriptor.view.as_ref().map(|view| view.edition.into());

            // While a view is being replaced, describe its replacement under the view's name. An automatic one
            // is state that the cluster changes by itself.
            let next = directory.table_by_name(&name_of_next(name)).filter(|next| !next.descriptor.is_automatic());
            if let Some(next) = next.filter(|next| replaced_by(next) == Some(entry.descriptor.id)) {
                object.replaced = definition_of(&entry.descriptor).to_string();
                object.replaced_paused = entry.descriptor.view.as_ref().is_some_and(|view| view.paused);
                entry = next;
            }

            object.id = entry.descriptor.id.0.into();
            object.shards = entry.shards.len() as u32;
            object.paused = entry.descriptor.view.as_ref().is_some_and(|view| view.paused);
            definition_of(&entry.descriptor)
        }
    };

    Some(CatalogObject { definition: definition.to_string(), ..object })
}

/// The rows of the catalog from which [`find`] takes the id and the definition of an object.
pub fn rows(directory: &Directory, kind: ObjectKind, name: &str) -> Vec<RowKey> {
    let of_table = |name: String| {
        let row = directory.table_by_name(&name).map(|entry| RowKey::Table(entry.descriptor.id));
        row.into_iter().chain([RowKey::TableName(name)])
    };
    match kind {
        ObjectKind::Unspecified => Vec::new(),
        ObjectKind::Setting => vec![RowKey::Setting(name.to_owned())],
        ObjectKind::Role => vec![RowKey::Access(format!("role/{name}"))],
        ObjectKind::Rule => vec![RowKey::Rule(name.to_owned())],
        ObjectKind::Link => vec![RowKey::Link(name.to_owned())],
        ObjectKind::Table => of_table(name.to_owned()).collect(),
        ObjectKind::View => of_table(name.to_owned()).chain(of_table(name_of_next(name))).collect(),
    }
}

fn replaced_by(entry: &TableEntry) -> Option<TableId> {
    entry.descriptor.view.as_ref()?.replaces
}

fn definition_of(table: &TableDescriptor) -> Value {
    if let Some(view) = &table.view {
        return view_definition(&view.definition, table.desired_voters(), table.history_ms);
    }

    let settings = NewTable {
        partitioning: table.partitioning.clone(),
        replication: Some(table.desired_voters()),
        read_replicas: table.read_replicas,
        read_replica_zone: table.read_replica_zone.clone(),
        history_ms: table.history_ms,
        ..NewTable::hash(&table.name, 0)
    };
    table_definition(&settings, table.default_ttl_ms)
}
