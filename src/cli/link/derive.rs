//! `trivet link check --schema`, which derives a file for `trivet apply` from views or from a list of tables.

use std::path::{Path, PathBuf};

use serde_json::json;
use trivet_base::types::{Edition, Result};
use trivet_link::{Connections, Selection};
use trivet_projection::{Definition, Fetch, Join};

use crate::apply::{DeclaredView, read_views, view_section};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;

/// Prints the tables, the link and the views. Without views and tables, the link has the whole schema.
pub async fn print_file(
    place: &str,
    view_files: &[PathBuf],
    tables: &[String],
    connections: &Path,
    global: &Global,
) -> Ended {
    let parts = place.split_once('/').filter(|(_, schema)| !schema.is_empty());
    let (connection, schema) =
        parts.ok_or_else(|| Stop::usage("write --schema as CONNECTION/SCHEMA, such as db0/shop or pg/public"))?;

    let mut selection = Selection::default();
    tables.iter().for_each(|table| selection.add_table(table));

    let mut views: Vec<DeclaredView> = Vec::new();
    for path in view_files {
        for view in read_views(path)? {
            let refused = |why: String| Stop::error(why).about(path.display());
            check_name(&view.definition, &views).map_err(refused)?;
            select(&view.definition, &mut selection).map_err(|error| refused(error.message))?;
            views.push(view);
        }
    }

    let derived = trivet_link::derive_file(&Connections::read(connections)?, connection, schema, &selection).await;
    let derived = derived.map_err(|error| Stop::error(error.message))?;
    derived.warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));

    let mut file = derived.text;
    file.extend(views.iter().map(view_section));
    if global.json() {
        say!("{}", json!({"file": file, "warnings": derived.warnings}));
    } else {
        say_text!("{file}");
    }
    Ok(Exit::Ok)
}

/// Refuses a second view with one name, because a file cannot have both.
fn check_name(view: &Definition, earlier: &[DeclaredView]) -> Result<(), String> {
    if earlier.iter().any(|other| other.definition.name == view.name) {
        return Err(format!("the view {} occurs twice: rename or remove one", view.name));
    }
    Ok(())
}

/// Adds what a view reads.
fn select(view: &Definition, selection: &mut Selection) -> Result<()> {
    for fields in view.table_fields(Edition::Current)? {
        if fields.is_whole {
            selection.add_table(&fields.table);
        }
        selection.add_columns(&fields.table, fields.named);
    }

    view.sources.iter().for_each(|source| select_fetches(&source.joins, &source.fetches, selection));
    Ok(())
}

fn select_fetches(joins: &[(String, Join)], fetches: &[(String, Fetch)], selection: &mut Selection) {
    for (_, join) in joins {
        select_fetches(&join.joins, &join.fetches, selection);
    }
    for (_, fetch) in fetches {
        selection.add_fetch(&fetch.table, &fetch.key);
        select_fetches(&[], &fetch.fetches, selection);
    }
}
