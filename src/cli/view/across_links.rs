//! Warns of a view with cuts whose tables come through different links. Each link takes its own cuts.

use std::collections::BTreeMap;

use serde_json::{Map, Value};
use trivet_base::types::Link;
use trivet_client::Client;
use trivet_projection::Definition;
use trivet_wire::proto::v1::{CatalogObject, ObjectKind};

/// The warning about a view, if it needs one with these links.
pub fn warning(view: &Definition, links: &BTreeMap<String, Link>) -> Option<String> {
    let tables = view.source_tables();
    let mut feeding = Vec::new();
    for (name, link) in links.iter().filter(|(_, link)| link.is_source()) {
        let fed: Vec<&str> = link.table_names().filter(|table| tables.contains(table)).collect();
        if !fed.is_empty() {
            feeding.push(format!("{name} feeds {}", fed.join(", ")));
        }
    }

    (view.whole_transactions != Some(false) && feeding.len() > 1).then(|| {
        format!(
            "the view {} can show a transaction in parts, because its tables come through different links ({}): give \
             one link all tables that a transaction changes together",
            view.name,
            feeding.join("; ")
        )
    })
}

/// The warning about a definition with the cluster's links. `None` also if the caller cannot read them.
pub async fn find(client: &Client, definition: &str) -> Option<String> {
    let view = Definition::parse_without_expressions(definition).ok()?;
    if view.whole_transactions == Some(false) || view.source_tables().len() < 2 {
        return None;
    }

    let objects = client.admin().objects().await.ok()?.objects;
    warning(&view, &objects.into_iter().filter_map(link_of).collect())
}

fn link_of(object: CatalogObject) -> Option<(String, Link)> {
    if object.kind() != ObjectKind::Link {
        return None;
    }

    let mut fields: Map<String, Value> = serde_json::from_str(&object.definition).ok()?;
    fields.remove("paused");
    Some((object.name, serde_json::from_value(fields.into()).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_view_with_cuts_over_two_source_links_gets_the_warning() {
        let source = |table: &str| format!("[[sources]]\ntable = '{table}'\npartition_by = 'user'\n");
        let view = |rest: &str| Definition::parse(&format!("name = 'v'\nkind = 'rekeyed'\n{}{rest}", source("a")));
        let joined = view("join.b = { table = 'b', on = { id = 'id' } }").unwrap();
        let mut uncut = joined.clone();
        uncut.whole_transactions = Some(false);

        let entry = |table: &str| format!("tables.{table} = {{ from = 's.{table}', key = '{{id}}' }}\n");
        let link = |name: &str, entries: &str| format!("[{name}]\nfrom.connections = ['db']\n{entries}");
        let links = |text: String| toml::from_str::<BTreeMap<String, Link>>(&text).unwrap();
        let apart = links(link("one", &entry("a")) + &link("two", &entry("b")));
        let sink = "[out]\nfrom.table = 'a'\nto.connection = 'web'";
        let together = links(link("one", &(entry("a") + &entry("b"))) + &link("two", &entry("c")) + sink);

        assert!(warning(&joined, &apart).unwrap().contains("(one feeds a; two feeds b)"));
        assert_eq!(warning(&joined, &together), None);
        assert_eq!(warning(&uncut, &apart), None);
    }
}
