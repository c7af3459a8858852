//! The definition and the edition by which a view serves, from the list of the cluster's objects.

use serde::Deserialize;
use serde_json::Value;
use trivet_base::types::{Edition, Result};
use trivet_client::Client;
use trivet_projection::Definition;
use trivet_wire::proto::v1::{CatalogObject, ObjectKind};

/// A view as its readers get it, also while a replacement is being built.
pub struct ServingView {
    /// Its definition, with an arbitrary number of shards.
    pub definition: Definition,
    /// The newest possible edition, if the node does not report one.
    pub edition: Edition,
}

impl ServingView {
    /// All views that the caller sees.
    pub async fn list(client: &Client) -> Result<Vec<ServingView>> {
        Ok(client.admin().objects().await?.objects.iter().filter_map(ServingView::from_object).collect())
    }

    /// `None` if the object is no view, or if this build cannot read its definition.
    pub fn from_object(object: &CatalogObject) -> Option<ServingView> {
        if object.kind() != ObjectKind::View {
            return None;
        }

        let stored = if object.replaced.is_empty() { &object.definition } else { &object.replaced };
        let definition = read_definition(&serde_json::from_str(stored).ok()?, &object.name, 1)?;
        Some(ServingView { definition, edition: object.edition.map_or(Edition::Fourth, Edition::from) })
    }
}

/// Reads the canonical definition of a view, which lacks its name and its number of shards.
pub fn read_definition(canonical: &Value, name: &str, shards: u32) -> Option<Definition> {
    let mut fields = canonical.as_object()?.clone();
    fields.retain(|field, _| field != "replication" && field != "history");
    fields.insert("name".into(), name.into());
    fields.insert("shards".into(), shards.into());
    Definition::deserialize(Value::from(fields)).ok()
}

/// One warning for each view that would miss the new rows of a table that gets a time to live.
pub fn ttl_warnings(table: &str, views: impl IntoIterator<Item = ServingView>) -> Vec<String> {
    let mut warnings = Vec::new();
    for ServingView { definition, edition } in views {
        if !edition.has_expiring_rows() && definition.source_tables().contains(&table) {
            let name = &definition.name;
            warnings.push(format!(
                "the view {name} follows the rules of an older release, which leave out rows with a time to live, so \
                 it misses new rows of {table}: run `trivet view rebuild {name}` at feature level 3 or later"
            ));
        }
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_to_live_warns_only_of_views_of_older_editions_that_serve_from_the_table() {
        let derived =
            |table: &str| format!(r#"{{"kind":"rekeyed","sources":[{{"table":"{table}","partition_by":"a"}}]}}"#);
        let view = |edition: Edition| CatalogObject {
            kind: ObjectKind::View.into(),
            name: "v".into(),
            definition: derived("next"),
            replaced: derived("t"),
            edition: Some(edition.into()),
            ..CatalogObject::default()
        };

        assert_eq!(ttl_warnings("t", ServingView::from_object(&view(Edition::Second))).len(), 1);
        assert!(ttl_warnings("t", ServingView::from_object(&view(Edition::Fourth))).is_empty());
        assert!(ttl_warnings("next", ServingView::from_object(&view(Edition::Second))).is_empty());
    }
}
