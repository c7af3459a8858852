//! Reads views from either kind of file, and writes them as sections of a file for `trivet apply`.

use std::path::Path;

use trivet_base::catalog::change::REPLICATION_DEFAULT;
use trivet_base::runtime::Clock;
use trivet_projection::Definition;
use trivet_wire::admin::HISTORY_MS_DEFAULT;

use super::FILE_BYTES_MAX;
use super::exact::{ExactJson, toml_key};
use super::file::{ApplyFile, DeclaredView};
use crate::common::exit::{Ended, Stop};
use crate::common::files;
use crate::common::time::show_duration_ms;

/// Reads the definition of one view, or the views in a file for `trivet apply`. There is at least one.
pub fn read_views(path: &Path) -> Ended<Vec<DeclaredView>> {
    parse_views(&files::read_text(path, FILE_BYTES_MAX)?).map_err(|why| Stop::error(why).about(path.display()))
}

fn parse_views(text: &str) -> Result<Vec<DeclaredView>, String> {
    let sections = text.parse::<toml::Table>().unwrap_or_default();
    if !["views", "tables", "links"].iter().any(|section| sections.contains_key(*section)) {
        let definition = Definition::parse(text).map_err(|error| error.message)?;
        return Ok(vec![DeclaredView { definition, replication: REPLICATION_DEFAULT, history_ms: HISTORY_MS_DEFAULT }]);
    }

    let views = ApplyFile::parse(text, Clock::system().wall_ms())?.views;
    if views.is_empty() {
        return Err("the file has no view: name the definition of one, or choose tables with --tables".to_owned());
    }
    Ok(views.into_values().collect())
}

/// The section of a view, after an empty line.
pub fn view_section(DeclaredView { definition, replication, history_ms }: &DeclaredView) -> String {
    let heading = format!("views.{}", toml_key(&definition.name));
    let mut text = format!("\n[{heading}]\n");
    if *replication != REPLICATION_DEFAULT {
        text += &format!("replication = {replication}\n");
    }
    if *history_ms != HISTORY_MS_DEFAULT {
        text += &format!("history = \"{}\"\n", show_duration_ms(*history_ms));
    }

    let fields = ExactJson::parse(definition.to_json().as_bytes()).expect("a definition is a JSON object");
    let mut sources_text = String::new();
    for (name, value) in fields.fields() {
        match (name.as_str(), value) {
            ("name", _) => {}
            ("sources", ExactJson::List(sources)) => {
                sources_text.extend(sources.iter().map(|it| format!("\n[[{heading}.sources]]\n{}", source_lines(it))));
            }
            _ => text += &line(&toml_key(name), value),
        }
    }
    text + &sources_text
}

/// The fields of a source. Each join, fetch and computed field has a line of its own.
fn source_lines(source: &ExactJson) -> String {
    let mut text = String::new();
    for (name, value) in source.fields() {
        match value.fields() {
            [] => text += &line(name, value),
            entries => {
                text.extend(entries.iter().map(|(key, entry)| line(&format!("{name}.{}", toml_key(key)), entry)))
            }
        }
    }
    text
}

/// TOML has no null, so such a field gets no line.
fn line(key: &str, value: &ExactJson) -> String {
    match value {
        ExactJson::Plain(serde_json::Value::Null) => String::new(),
        _ => format!("{key} = {}\n", value.to_toml()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const JOINED: &str = r#"
        name = "my.orders"
        kind = "rekeyed"
        [[sources]]
        table = "orders"
        where = "doc.status != \"cart\""
        partition_by = "user_id"
        order_by = ["-id"]
        fetch.user = { table = "users", key = "{user_id}", include = ["name"] }
        fetch.address = { table = "addresses", key = "{address_id}", include = ["town"] }
        [sources.join.lines]
        table = "lines"
        on = { shop = "shop", order_id = "id" }
        many = true
        fetch.product = { table = "products", key = "{product_id}", include = ["title"] }
    "#;
    const TOTALS: &str = r#"{"name": "totals", "kind": "aggregate", "shards": 2,
        "aggregates": {"spent": "sum(total)", "orders": "count"},
        "sources": [{"table": "orders", "partition_by": "user_id"}]}"#;

    #[test]
    fn a_printed_view_is_read_back_with_its_definition_and_settings() {
        for text in [JOINED, TOTALS] {
            let view = DeclaredView { replication: 5, history_ms: 90_000, ..parse_views(text).unwrap().remove(0) };
            let section = view_section(&view);
            let read = parse_views(&section).unwrap().remove(0);
            assert_eq!(read.definition.to_json(), view.definition.to_json(), "{section}");
            assert_eq!((read.replication, read.history_ms), (5, 90_000));
        }
    }

    #[test]
    fn a_file_without_a_view_is_refused() {
        assert!(parse_views("[tables.orders]").is_err_and(|why| why.contains("has no view")));
        assert!(parse_views("").is_err_and(|why| why.contains("cannot be read")));
    }
}
