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
    /// Its edition.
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
        Some(ServingView { definition, edition: object.edition?.into() })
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
