//! Completes the selection of a backup, so that it has each set whole or not at all.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::TableDescriptor;
use trivet_client::leftovers::is_staging;
use trivet_wire::admin::TableDetails;

/// The members that `names` lacks of the sets whose tables it has, by set. `all` has the cluster's tables and views.
pub fn other_members(names: &[String], all: &[TableDetails]) -> BTreeMap<String, Vec<String>> {
    let members = || all.iter().map(|details| &details.table).filter(|table| !is_staging(&table.name));
    let set_of = |table: &TableDescriptor| Some(table.set.as_ref()?.set.clone());
    let named = members().filter(|table| table.view.is_none() && names.contains(&table.name));
    let sets: BTreeSet<String> = named.filter_map(set_of).collect();

    let mut others: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for table in members().filter(|table| !names.contains(&table.name)) {
        if let Some(set) = set_of(table).filter(|set| sets.contains(set)) {
            others.entry(set).or_default().push(table.name.clone());
        }
    }
    others
}

/// The protected tables that belong with these tables and are not among them, each with its set.
pub fn missing_tables(tables: &[TableDetails]) -> BTreeSet<(&String, &String)> {
    let members = tables.iter().filter_map(|details| details.table.protection());
    let listed = members.flat_map(|member| member.protected_tables.iter().map(|name| (name, &member.set)));
    listed.filter(|(name, _)| tables.iter().all(|details| details.table.name != **name)).collect()
}
