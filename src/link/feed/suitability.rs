//! Checks the tables of the sources against the definition of a link.

use std::collections::BTreeSet;

use trivet_base::types::Template;

use super::servers::{PartSources, Schemas, obstacles};
use crate::context::Failure;
use crate::source::{Schema, Scope, Shape};

/// A warning or a refusal names at most this many tables.
const SHOWN_TABLES_MAX: usize = 3;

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

    match unknown_exclusions(sources, schemas).first() {
        Some(name) => Err(about_part(format!("no table has the column '{name}': correct `to.exclude`"))),
        None => Ok(()),
    }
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

/// Shows the names of a part that match nothing, and the columns that it excludes by itself.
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
    let is_renamed = |name: &str| exclusions.renamed().any(|(_, entry)| entry.eq_ignore_ascii_case(name));
    for name in unknown_exclusions(sources, schemas).into_iter().filter(|name| !is_renamed(name)) {
        warnings.push(format!("no table has the column '{name}', which `to.exclude` names: check its spelling"));
    }
    for name in unknown_columns(&part.included, schemas) {
        warnings.push(format!(
            "no table has the column '{name}', which `include` names: the link copies it when it appears"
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

fn unknown_exclusions<'a>(sources: &'a PartSources, schemas: &Schemas) -> Vec<&'a str> {
    unknown_columns(&sources.part().link.to.exclude, schemas)
}

fn unknown_columns<'a>(names: impl IntoIterator<Item = &'a String>, schemas: &Schemas) -> Vec<&'a str> {
    let columns = || schemas.iter().flatten().flat_map(|schema| &schema.columns);
    let is_unknown = |name: &&String| {
        columns().next().is_some() && !columns().any(|column| column.to_lowercase() == name.to_lowercase())
    };
    names.into_iter().filter(is_unknown).map(String::as_str).collect()
}
