//! Writes a file for `trivet apply` that links all tables of a schema, with the keys that the database has.

use trivet_base::catalog::change::SYSTEM_TABLE;
use trivet_base::types::{Error, Result, SourceTable, check_table_name};

use crate::connections::{ConnectionTarget, Connections};
use crate::context::Failure;
use crate::source::{ALSO_FIELD, FROM_FIELD, LISTED_TABLES_MAX, ListedTable};
use crate::{mysql, postgres};

/// The most entries of `tables` in one link.
const LINK_TABLES_MAX: usize = 64;
/// The length of a link's name without its number, in bytes.
const LINK_NAME_BYTES_MAX: usize = 60;

/// The tables of a schema.
#[derive(Default)]
struct Listing {
    tables: Vec<ListedTable>,
    refusals: postgres::Refusals,
    has_publications: bool,
}

impl From<Vec<ListedTable>> for Listing {
    fn from(tables: Vec<ListedTable>) -> Listing {
        Listing { tables, ..Listing::default() }
    }
}

/// Reads the tables of a schema, and returns the file. It changes nothing in the database.
///
/// Errors: `INVALID_REQUEST`, with what to correct.
pub async fn define_schema(connections: &Connections, connection: &str, schema: &str) -> Result<String> {
    let listed = match connections.target(connection)? {
        Some(ConnectionTarget::Mysql(database)) => mysql::list_tables(database, schema).await.map(Listing::from),
        Some(ConnectionTarget::Postgres(database)) => postgres::list_tables(database, schema)
            .await
            .map(|(tables, refusals)| Listing { tables, refusals, has_publications: true }),
        _ => Err(Failure::stop("it has no schemas: name a connection to MySQL, MariaDB or PostgreSQL".into())),
    };
    let file = listed.and_then(|listing| write_file(connection, schema, listing).map_err(Failure::stop));
    file.map_err(|failure| Error::invalid(failure.at(connection).text))
}

fn write_file(connection: &str, schema: &str, listing: Listing) -> Result<String, String> {
    let Listing { mut tables, refusals, has_publications } = listing;
    if tables.len() > LISTED_TABLES_MAX {
        return Err(format!(
            "the schema has more than {LISTED_TABLES_MAX} tables: write the links yourself, and name similar tables \
             with a group such as orders_{{0..63}}"
        ));
    }
    tables.sort_by(|one, other| one.name.cmp(&other.name));

    let mut linked = Vec::new();
    let mut omitted = Vec::new();
    for table in &tables {
        match refusals.get(&table.name).copied().or_else(|| obstacle(schema, table)) {
            Some(why) => omitted.push(format!("# The table {:?} is not linked, because {why}.", table.name)),
            None => linked.push(table),
        }
    }
    if linked.is_empty() {
        return Err(format!("no table of the schema can be linked:\n{}", omitted.join("\n")));
    }

    let names: Vec<String> = linked.iter().map(|table| toml_text(&table.name)).collect();
    let mut lines = vec![
        format!("# The section [{}] of the connections file needs these tables:", toml_key(connection)),
        format!("# tables = [{}]", names.join(", ")),
        "# Then test this file with `trivet link check`, and run `trivet apply` on it.".to_owned(),
        String::new(),
    ];
    if !omitted.is_empty() {
        lines.extend(omitted);
        lines.push(String::new());
    }
    lines.extend(linked.iter().map(|table| format!("[tables.{}]", toml_key(&table.name))));

    for (index, part) in linked.chunks(LINK_TABLES_MAX).enumerate() {
        let name = link_name(connection, schema, index);
        // With one publication, `link check` would create it twice, and each link would receive all changes.
        let publication =
            if has_publications && index > 0 { format!(", publication = {}", toml_text(&name)) } else { String::new() };

        lines.push(format!("\n[links.{name}]"));
        lines.push(format!("from = {{ connections = [{}]{publication} }}", toml_text(connection)));
        lines.extend(part.iter().map(|table| {
            let from = toml_text(&format!("{schema}.{}", table.name));
            format!("tables.{} = {{ from = {from}, key = {} }}", toml_key(&table.name), toml_text(&key_template(table)))
        }));
    }
    Ok(lines.join("\n") + "\n")
}

/// Why the file cannot have a table, and the next step.
fn obstacle(schema: &str, table: &ListedTable) -> Option<&'static str> {
    if table.primary.is_empty() {
        Some("it has no primary key: add one")
    } else if SourceTable::parse(&format!("{schema}.{}", table.name)).is_err() {
        Some("its name or its schema has a dot, a brace or a control character: rename that")
    } else if !table.primary.iter().all(|column| fits_template(column)) {
        Some("a key cannot name a column of its primary key: rename that column")
    } else if check_table_name(&table.name).is_err() || table.name == SYSTEM_TABLE {
        Some("no table of Trivet can have its name: add it under another name")
    } else {
        None
    }
}

fn fits_template(column: &str) -> bool {
    !column.contains(['{', '}']) && column != FROM_FIELD && column != ALSO_FIELD
}

/// The primary key. A column that refers to a parent comes first and is the tag, so one prefix finds all its children.
fn key_template(table: &ListedTable) -> String {
    let parent = table.parent_column.as_ref().filter(|column| fits_template(column));
    let tag = parent.map(|column| format!("{{{{{{{column}}}}}}}"));
    let others = table.primary.iter().filter(|column| Some(*column) != parent).map(|column| format!("{{{column}}}"));
    tag.into_iter().chain(others).collect::<Vec<_>>().join("/")
}

/// The name of a link, such as `db0-shop`. Further links get a number.
fn link_name(connection: &str, schema: &str, index: usize) -> String {
    let both = format!("{connection}-{schema}").replace(|character| !is_bare(character), "_");
    let name = format!("{:.LINK_NAME_BYTES_MAX$}", both.trim_start_matches('-'));
    if index == 0 { name } else { format!("{name}-{}", index + 1) }
}

/// Whether a key of TOML can have this character without quotes.
fn is_bare(character: char) -> bool {
    character.is_ascii_alphanumeric() || matches!(character, '_' | '-')
}

fn toml_key(name: &str) -> String {
    if name.chars().all(is_bare) { name.to_owned() } else { toml_text(name) }
}

fn toml_text(text: &str) -> String {
    toml::Value::from(text).to_string()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use trivet_base::types::Link;

    use super::*;

    fn table(name: &str, primary: &[&str]) -> ListedTable {
        ListedTable { name: name.into(), primary: primary.iter().map(|it| (*it).into()).collect(), parent_column: None }
    }

    fn valid_links(file: &str) -> BTreeMap<String, Link> {
        let links: BTreeMap<String, Link> = file.parse::<toml::Table>().unwrap()["links"].clone().try_into().unwrap();
        links.iter().for_each(|(name, link)| link.check(name).unwrap());
        links
    }

    #[test]
    fn a_large_schema_gets_several_valid_links() {
        let tables = |count: usize| Listing {
            tables: (0..count).map(|number| table(&format!("t{number}"), &["id"])).collect(),
            has_publications: true,
            ..Listing::default()
        };
        let links = valid_links(&write_file("db", "my shop", tables(LINK_TABLES_MAX + 1)).unwrap());
        let sizes: Vec<_> = links.iter().map(|(name, link)| (name.as_str(), link.tables.len())).collect();
        assert_eq!(sizes, [("db-my_shop", LINK_TABLES_MAX), ("db-my_shop-2", 1)]);

        let longest = write_file(&format!("-.{}", "c".repeat(62)), &"é".repeat(64), tables(LISTED_TABLES_MAX));
        assert_eq!(valid_links(&longest.unwrap()).len(), LISTED_TABLES_MAX.div_ceil(LINK_TABLES_MAX));
        assert!(write_file("db", "shop", tables(LISTED_TABLES_MAX + 1)).unwrap_err().contains("more than 1000"));
    }

    #[test]
    fn unusable_names_become_comments_and_cannot_end_them() {
        let unusable = ["a\n[links.other]", "a.b", "größe", "_migrations", SYSTEM_TABLE];
        let mut tables: Vec<_> = unusable.iter().map(|name| table(name, &["id"])).collect();
        tables.extend([table("braces", &["a{b"]), table("reserved", &["_from"]), table("fine", &["a \"b\"", "c\\"])]);

        let file = write_file("db", "shop", tables.into()).unwrap();
        assert_eq!(file.matches("is not linked").count(), 7, "{file}");
        let links = valid_links(&file);
        assert_eq!(Vec::from_iter(links.values().flat_map(Link::table_names)), ["fine"]);
        assert_eq!(links["db-shop"].tables["fine"].key, "{a \"b\"}/{c\\}");

        assert!(write_file("db", "shop", vec![table("log", &[])].into()).unwrap_err().contains("no primary key"));
    }
}
