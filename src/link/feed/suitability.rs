//! Checks the tables of the sources against the definition of a link.

use std::collections::BTreeSet;

use trivet_base::types::Template;

use super::servers::{PartSources, Schemas, obstacles};
use crate::context::Failure;
use crate::source::{Schema, Scope, Shape};

/// A warning or a refusal names at most this many tables.
const SHOWN_TABLES_MAX: usize = 3;
/// A warning names at most this many columns.
const SHOWN_COLUMNS_MAX: usize = 8;

/// Fails unless the link's key identifies the rows of a table.
pub fn check_key(scope: &Scope, table: usize, schema: &Schema) -> Result<(), Failure> {
    let name = &scope.tables[table];
    Shape::new(scope, table, schema.columns.clone())?;
    if schema.primary.is_empty() {
        return Err(Failure::stop(format!("{name} has no primary key: add one")));
    }

    let definition = scope.definition(table);
    let template = Template::parse(definition.to.key.as_deref().unwrap_or_default()).map_err(Failure::stop)?;
    if schema.primary.iter().all(|column| template.fields().any(|field| field == column)) {
        return Ok(());
    }
    let text = format!(
        "`to.key` must contain the primary key of {name}: give the link a key such as \"{{{}}}\"",
        schema.primary.join("}/{")
    );
    Err(Failure::stop(scope.context.link.about_part(definition, &text)))
}

/// Refuses the names of a new part that match nothing, because they are probably misspelled. A range such as `{01..12}`
/// may name tables that do not exist yet.
pub fn check_new(sources: &PartSources, schemas: &Schemas) -> Result<(), String> {
    let link = &sources.part().link;
    let about_part = |text: String| sources.servers.context().link.about_part(link, &text);
    let advice = "correct `from.tables`, which takes groups such as {0..63} but no wildcards, or grant the user the right to read";

    let absent = absent_names(sources, schemas);
    let has_range = link.from.tables.as_deref().is_some_and(|pattern| pattern.contains(".."));
    if let Some(name) = absent.first().filter(|_| !has_range || absent.len() == sources.names) {
        return Err(about_part(format!("no connection has the table {name}: {advice} it")));
    }

    check_columns(sources, schemas, sources.part().named_columns())
}

/// Refuses a name in `include` or `exclude` that has never matched a column, because it is probably misspelled.
pub fn check_columns(sources: &PartSources, schemas: &Schemas, names: BTreeSet<String>) -> Result<(), String> {
    let columns: BTreeSet<String> = all_columns(schemas).map(|column| column.to_lowercase()).collect();
    if columns.is_empty() {
        return Ok(());
    }

    let part = sources.part();
    let mut choice = part.choice.lock();
    let Some(name) = names.iter().find(|name| !columns.contains(*name) && !choice.has_matched(name)) else {
        choice.note_matches(names);
        return Ok(());
    };

    let field = if part.included.is_empty() { "to.exclude" } else { "include" };
    let text = format!("no table has the column '{name}': correct `{field}`");
    Err(sources.servers.context().link.about_part(&part.link, &text))
}

/// Refuses a new link with a table that it cannot copy, or with a server that has no table of any part.
pub fn check_servers<'a>(parts: impl Iterator<Item = (&'a PartSources, &'a Schemas)> + Clone) -> Result<(), Failure> {
    let causes: BTreeSet<&str> = parts.clone().flat_map(|(_, schemas)| obstacles(schemas)).map(|(_, it)| it).collect();
    if !causes.is_empty() {
        return Err(Failure::stop(Vec::from_iter(causes.into_iter().take(SHOWN_TABLES_MAX)).join("\n")));
    }

    let Some((first, _)) = parts.clone().next() else { return Ok(()) };
    for (server, scope) in first.servers.scopes.iter().enumerate() {
        let has_table = |(sources, schemas): (&PartSources, &Schemas)| {
            schemas[server * sources.names..][..sources.names].iter().any(Option::is_some)
        };
        if !parts.clone().any(has_table) {
            let text =
                "the server has none of the tables: correct their names, or grant the user the right to read them";
            return Err(Failure::stop(text.to_owned()).at(&scope.connection));
        }
    }
    Ok(())
}

/// Shows the tables of a part that do not exist, and the columns that it omits by itself.
pub fn warn(sources: &PartSources, schemas: &Schemas) {
    let part = sources.part();
    let mut warnings = Vec::new();

    let absent = absent_names(sources, schemas);
    if !absent.is_empty() {
        let shown = absent[..absent.len().min(SHOWN_TABLES_MAX)].join(", ");
        let more = if absent.len() > SHOWN_TABLES_MAX { format!(" ({} in all)", absent.len()) } else { String::new() };
        warnings.push(format!(
            "no connection has {shown}{more}, or the user may not read it: the link copies each table when it appears"
        ));
    }

    let exclusions = part.exclusions.lock().clone();
    for (column, entry) in exclusions.renamed() {
        warnings.push(format!(
            "the documents omit the column '{column}', because it may be the excluded column '{entry}' under a new name: \
             write the present names into `to.exclude`, and run `trivet link alter`"
        ));
    }

    let is_renamed = |name: &String| exclusions.renamed().any(|(column, _)| column.eq_ignore_ascii_case(name));
    let is_copied = |name: &String| schemas.iter().flatten().any(|schema| schema.layout.has(name));
    let is_unlisted =
        |name: &&String| !(part.lists(name) || part.link.excludes(name) || is_renamed(name) || is_copied(name));
    let unlisted: BTreeSet<&String> = all_columns(schemas).filter(is_unlisted).collect();
    if part.included.is_empty() && !unlisted.is_empty() {
        let shown = Vec::from_iter(unlisted.iter().take(SHOWN_COLUMNS_MAX).map(|name| format!("'{name}'"))).join(", ");
        let more =
            if unlisted.len() > SHOWN_COLUMNS_MAX { format!(" ({} in all)", unlisted.len()) } else { String::new() };
        warnings.push(format!(
            "the documents omit columns that are new or look like secrets: {shown}{more}. To copy one, list all wanted \
             columns in `tables.{}.include`, and run `trivet link alter`; otherwise add them to `to.exclude`",
            part.link.table()
        ));
    }

    let context = sources.servers.context();
    let about_part = |text: &String| context.link.about_part(&part.link, text);
    context.notes.set(&format!("table {}", part.link.table()), warnings.iter().map(about_part).collect());
}

/// The names that no server has.
fn absent_names(sources: &PartSources, schemas: &Schemas) -> Vec<String> {
    let names = &sources.servers.scopes[0].tables[sources.part().tables.clone()];
    let is_absent = |index: &usize| schemas[*index..].iter().step_by(names.len()).all(Option::is_none);
    (0..names.len()).filter(is_absent).map(|index| names[index].to_string()).collect()
}

fn all_columns(schemas: &Schemas) -> impl Iterator<Item = &String> {
    schemas.iter().flatten().flat_map(|schema| &schema.columns)
}
