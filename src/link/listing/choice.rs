//! Chooses the tables of a link, and the columns of each.

use trivet_base::catalog::change::SYSTEM_TABLE;
use trivet_base::types::{SourceTable, check_table_name};

use super::selection::{Selection, TableSelection};
use super::{fetches, spelling};
use crate::source::secrets::{is_secret_column, is_secret_table};
use crate::source::{ALSO_FIELD, DescribedTable, FROM_FIELD, LISTED_TABLES_MAX, Listing};

/// The tables of a link, and what a user should know about the choice.
#[derive(Default)]
pub struct Choice<'a> {
    /// The linked tables, by name.
    pub entries: Vec<Entry<'a>>,
    /// For each table that the whole schema has and the link lacks, its name, and the cause with the next step.
    pub omitted: Vec<(&'a str, &'static str)>,
    /// What may not work as the user expects.
    pub warnings: Vec<String>,
}

/// A linked table. Each list of columns has the order of the table.
pub struct Entry<'a> {
    /// The table in the database.
    pub table: &'a DescribedTable,
    /// The columns that the link copies.
    pub included: Vec<&'a str>,
    /// The columns that it omits only because they look like secrets.
    pub secrets: Vec<&'a str>,
    /// The columns that it omits because it cannot copy them.
    pub unusable: Vec<&'a str>,
}

/// Chooses from a listing. Fails with all mistakes of the selection.
pub fn choose<'a>(schema: &str, listing: &'a Listing, selection: &Selection) -> Result<Choice<'a>, String> {
    let mut choice = Choice::default();
    let tables = if selection.tables.is_empty() {
        whole_schema(schema, listing, &mut choice)?
    } else {
        selected_tables(schema, listing, selection, &mut choice)?
    };

    let whole = TableSelection { is_whole: true, ..TableSelection::default() };
    for table in &tables {
        let wanted = selection.tables.get(table.name()).unwrap_or(&whole);
        choice.entries.push(entry(table, wanted, &tables));
    }
    Ok(choice)
}

fn whole_schema<'a>(
    schema: &str,
    listing: &'a Listing,
    choice: &mut Choice<'a>,
) -> Result<Vec<&'a DescribedTable>, String> {
    const HAS_SECRETS: &str = "it seems to hold secrets: name it in --tables or in a view if you need it";
    if listing.names.len() > LISTED_TABLES_MAX {
        return Err(format!(
            "the schema has more than {LISTED_TABLES_MAX} tables: choose some with --tables or a view, or write the \
             link yourself, and name similar tables with a group such as orders_{{0..63}}"
        ));
    }

    let mut tables: Vec<&DescribedTable> = listing.tables.iter().collect();
    tables.sort_by_key(|table| table.name());
    tables.retain(|table| {
        let cause = obstacle(schema, table).or(is_secret_table(table).then_some(HAS_SECRETS));
        choice.omitted.extend(cause.map(|cause| (table.name(), cause)));
        cause.is_none()
    });

    if tables.is_empty() {
        let causes: Vec<String> = choice.omitted.iter().map(|(name, cause)| refusal(name, cause)).collect();
        return Err(format!("no table of the schema can be linked:\n{}", causes.join("\n")));
    }
    Ok(tables)
}

fn selected_tables<'a>(
    schema: &str,
    listing: &'a Listing,
    selection: &Selection,
    choice: &mut Choice<'a>,
) -> Result<Vec<&'a DescribedTable>, String> {
    if selection.tables.len() > LISTED_TABLES_MAX {
        return Err(format!("a connection allows at most {LISTED_TABLES_MAX} tables: choose fewer"));
    }

    let mut tables = Vec::new();
    let mut mistakes = Vec::new();
    for (name, wanted) in &selection.tables {
        let Some(table) = listing.tables.iter().find(|table| table.name() == name) else {
            let advice = spelling::advice(name, &listing.names);
            mistakes.push(format!("the user sees no table {name:?} in the schema {schema:?}: {advice}"));
            continue;
        };

        mistakes.extend(obstacle(schema, table).map(|cause| refusal(name, cause)));
        mistakes.extend(wanted.columns.iter().filter_map(|column| column_mistake(table, column)));
        choice.warnings.extend(wanted.fetch_keys.iter().filter_map(|key| fetches::warning(table, key)));
        if is_secret_table(table) {
            let key = table.key();
            choice.warnings.push(format!(
                "the table {name:?} seems to hold secrets, and its readers see the key {key:?} of each row: check its \
                 entry in the file"
            ));
        }
        tables.push(table);
    }
    if mistakes.is_empty() { Ok(tables) } else { Err(mistakes.join("\n")) }
}

fn refusal(table: &str, cause: &str) -> String {
    format!("the table {table:?} cannot be linked, because {cause}")
}

/// Why the file cannot have a table, and the next step.
fn obstacle(schema: &str, table: &DescribedTable) -> Option<&'static str> {
    let name = table.name();
    let primary = &table.listed.primary;
    if table.refusal.is_some() {
        table.refusal
    } else if primary.is_empty() {
        Some("it has no primary key: add one")
    } else if SourceTable::parse(&format!("{schema}.{name}")).is_err() {
        Some("its name or its schema has a dot, a brace or a control character: rename that")
    } else if !primary.iter().all(|column| fits_template(column)) {
        Some("a key cannot name a column of its primary key: rename that column")
    } else if check_table_name(name).is_err() || name == SYSTEM_TABLE {
        Some("no table of Trivet can have its name: add it under another name")
    } else {
        None
    }
}

/// Whether a key can name this column.
pub fn fits_template(column: &str) -> bool {
    !column.contains(['{', '}']) && !is_reserved(column)
}

/// Whether the link itself adds a field with this name to the documents.
fn is_reserved(column: &str) -> bool {
    column == FROM_FIELD || column == ALSO_FIELD
}

/// Why the documents of a table cannot have a field that a view names.
fn column_mistake(table: &DescribedTable, column: &String) -> Option<String> {
    let name = table.name();
    if table.unlogged.contains(column) {
        return Some(format!(
            "the log lacks the generated column {column:?} of the table {name:?}: compute it in the view's `fields`"
        ));
    }

    let exists = table.columns.contains(column) || is_reserved(column);
    (!exists)
        .then(|| format!("the table {name:?} has no column {column:?}: {}", spelling::advice(column, &table.columns)))
}

fn entry<'a>(table: &'a DescribedTable, wanted: &TableSelection, linked: &[&DescribedTable]) -> Entry<'a> {
    let of_cascades = cascade_columns(table, linked);
    let is_required = |column: &String| {
        table.listed.primary.contains(column)
            || wanted.columns.contains(column)
            || of_cascades.contains(&&column.to_lowercase())
    };

    let mut entry = Entry { table, included: Vec::new(), secrets: Vec::new(), unusable: Vec::new() };
    for column in table.columns.iter().filter(|column| wanted.is_whole || is_required(column)) {
        if is_reserved(column) || table.unlogged.contains(column) {
            entry.unusable.push(column);
        } else if !is_required(column) && is_secret_column(table.name(), column) {
            entry.secrets.push(column);
        } else {
            entry.included.push(column);
        }
    }
    entry
}

/// The columns by which the runner finds the rows that a cascade has changed, in lower case.
fn cascade_columns<'a>(table: &'a DescribedTable, linked: &[&'a DescribedTable]) -> Vec<&'a String> {
    let name = table.name().to_lowercase();
    let to_table = linked.iter().flat_map(|child| &child.cascades).filter(|key| key.parent.as_ref() == Some(&name));
    let referring = table.cascades.iter().flat_map(|key| &key.columns);
    referring.chain(to_table.flat_map(|key| &key.referenced)).collect()
}
