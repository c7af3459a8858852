//! Finds the columns that a new definition of a link no longer keeps out of Trivet.

use trivet_base::types::Link;

/// Describes each such column. Adding a name to `include` uncovers nothing, because it asks for that column.
pub fn uncovered_columns(old: &Link, new: &Link) -> Vec<String> {
    let include = |link: &Link, table: &str| link.tables.get(table).map(|it| it.include.clone()).unwrap_or_default();
    let new_parts = new.parts();

    let mut uncovered = Vec::new();
    for before in old.parts().into_iter().filter(|_| old.is_source()) {
        let table = before.table();
        let Some(after) = new_parts.iter().find(|part| part.table() == table) else { continue };
        let listed = include(new, table);
        if listed.is_empty() && !include(old, table).is_empty() {
            uncovered.push(format!("{table} gets the columns that `include` has kept out"));
        }

        let is_listed =
            |name: &String| listed.is_empty() || listed.iter().any(|it| it.to_lowercase() == name.to_lowercase());
        let released = before.to.exclude.iter().filter(|name| !after.excludes(name) && is_listed(name));
        uncovered.extend(released.map(|name| format!("{table} no longer excludes the column '{name}'")));
    }
    uncovered
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_change_that_lets_a_hidden_column_in_uncovers_one() {
        let link = |columns: &str| {
            toml::from_str(&format!("from.connections = ['db']\n[tables.t]\nfrom = 's.t'\nkey = '{{id}}'\n{columns}"))
                .unwrap()
        };
        for (old, new, count) in [
            ("exclude = ['card']", "exclude = ['crad']", 1),
            ("exclude = ['card', 'pin']", "", 2),
            ("exclude = ['card']", "include = ['Card']", 1),
            ("include = ['name']", "exclude = ['card']", 1),
            ("exclude = ['card']", "exclude = ['CARD', 'pin']", 0),
            ("exclude = ['card']", "include = ['name']", 0),
            ("include = ['name']", "include = ['name', 'note']", 0),
        ] {
            assert_eq!(uncovered_columns(&link(old), &link(new)).len(), count, "{old} -> {new}");
        }
    }
}
