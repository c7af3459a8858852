//! Writes the chosen tables as a file for `trivet apply`.
//!
//! A name from the database appears in a comment only in quotes and with escapes, so it cannot end that comment.

use super::choice::{Choice, Entry, choose, fits_template};
use super::selection::Selection;
use crate::source::{DescribedTable, Listing};

/// The most entries of `tables` in one link.
pub const LINK_TABLES_MAX: usize = 256;
/// Up to about this many rows, the runner finds the children of a deleted parent by an index in its memory.
pub const INDEXED_ROWS_MAX: u64 = 2_000_000;
/// The length of a link's name without its number, in bytes.
const LINK_NAME_BYTES_MAX: usize = 60;

/// A file for `trivet apply` with tables and their link.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DerivedFile {
    /// The file, in TOML.
    pub text: String,
    /// What a user should know before applying it, each with its next step.
    pub warnings: Vec<String>,
}

/// Where the tables are.
pub struct Place<'a> {
    /// The name of the connection.
    pub connection: &'a str,
    /// The name of the schema.
    pub schema: &'a str,
    /// The tables that the connections file allows for this connection.
    pub allowed_tables: &'a [String],
}

/// Writes the file for the selected tables.
pub fn write(place: &Place<'_>, listing: &Listing, selection: &Selection) -> Result<DerivedFile, String> {
    let Choice { entries, omitted, mut warnings } = choose(place.schema, listing, selection)?;
    if entries.len() > LINK_TABLES_MAX {
        warnings.push(format!(
            "a link has at most {LINK_TABLES_MAX} tables, so the file divides these {} among several links. A view \
             across two links can show a transaction in parts, and a new table can move others to the next link: \
             choose fewer tables, with --tables or a view",
            entries.len()
        ));
    }

    let names: Vec<&str> = entries.iter().map(|entry| entry.table.name()).collect();
    let mut lines = vec![
        format!("# The section [{}] of the connections file needs these tables:", toml_key(place.connection)),
        format!("# tables = {}", toml_list(&names)),
        "# Then test this file with `trivet link check`, and run `trivet apply --wait` on it.".to_owned(),
        String::new(),
    ];

    let omission = |(name, cause): &(&str, &str)| format!("# The table {name:?} is not linked, because {cause}.");
    lines.extend(omitted.iter().map(omission));
    lines.extend(warnings.iter().map(|warning| format!("# Warning: {warning}.")));
    if !omitted.is_empty() || !warnings.is_empty() {
        lines.push(String::new());
    }

    lines.extend(names.iter().map(|name| format!("[tables.{}]", toml_key(name))));
    for (index, part) in entries.chunks(LINK_TABLES_MAX).enumerate() {
        lines.push(link_heading(place, index, listing.has_publications));
        lines.extend(part.iter().flat_map(|entry| entry_lines(place.schema, entry)));
    }

    warnings.extend(permission_warning(place, &names));
    Ok(DerivedFile { text: lines.join("\n") + "\n", warnings })
}

/// The warning for a connection that does not allow all these tables yet.
fn permission_warning(place: &Place<'_>, names: &[&str]) -> Option<String> {
    let is_missing = |name: &&str| !place.allowed_tables.iter().any(|allowed| allowed == name);
    let missing: Vec<&str> = names.iter().copied().filter(is_missing).collect();
    (!missing.is_empty()).then(|| {
        let section = toml_key(place.connection);
        let list = toml_list(&missing);
        format!("the runner needs further tables in the section [{section}] of the connections file: tables = {list}")
    })
}

fn link_heading(place: &Place<'_>, index: usize, has_publications: bool) -> String {
    let name = link_name(place, index);
    // With one publication, each link would receive all changes.
    let has_own_publication = has_publications && index > 0;
    let publication = if has_own_publication { format!(", publication = {}", toml_text(&name)) } else { String::new() };
    format!("\n[links.{name}]\nfrom = {{ connections = [{}]{publication} }}", toml_text(place.connection))
}

/// The entry of a table, after the comments about it.
fn entry_lines(schema: &str, Entry { table, included, secrets, unusable }: &Entry<'_>) -> Vec<String> {
    let name = table.name();
    let mut lines = Vec::new();
    if !secrets.is_empty() {
        lines.push(format!("# {name} omits {secrets:?}, which may be secrets. Add those that you need to `include`."));
    }
    if !unusable.is_empty() {
        lines.push(format!("# {name} omits {unusable:?}: the log lacks such a column, or links reserve its name."));
    }
    if let Some(key) = key_by_parent(table).filter(|_| table.rows_estimate > INDEXED_ROWS_MAX) {
        lines.push(format!(
            "# {name} has about {} rows, and a foreign key deletes them with their parent. The key {key:?} makes \
             that cheap, but its first column must never be NULL, and a fetch needs it too.",
            table.rows_estimate
        ));
    }

    let from = toml_text(&format!("{schema}.{name}"));
    let key = toml_text(&table.key());
    let include = toml_list(included);
    lines.push(format!("tables.{} = {{ from = {from}, key = {key}, include = {include} }}", toml_key(name)));
    lines
}

/// The key with the column of a parent as its tag, so that one prefix finds all children of that parent.
fn key_by_parent(table: &DescribedTable) -> Option<String> {
    let parent = table.listed.parent_column.as_ref().filter(|column| fits_template(column))?;
    let others = table.listed.primary.iter().filter(|column| *column != parent);
    let tag = format!("{{{{{{{parent}}}}}}}");
    Some(others.fold(tag, |key, column| format!("{key}/{{{column}}}")))
}

/// The name of a link, such as `db0-shop`. Further links get a number.
fn link_name(Place { connection, schema, .. }: &Place<'_>, index: usize) -> String {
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

fn toml_list(texts: &[&str]) -> String {
    let items: Vec<String> = texts.iter().map(|text| toml_text(text)).collect();
    format!("[{}]", items.join(", "))
}
