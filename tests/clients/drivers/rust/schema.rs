//! The requests that create tables and views.

use std::time::Duration;

use serde_json::{Value, json};
use trivet_base::types::Result;
use trivet_client::Admin;
use trivet_wire::admin::{NewTable, NewView};

use crate::fields::{duration, text};

const VIEW_WAIT: Duration = Duration::from_secs(60);

pub async fn create_table(admin: &Admin, request: &Value) -> Result<Value> {
    let name = text(&request["name"]);
    let table =
        if request["partitioning"] == "range" { NewTable::range(name, Vec::new()) } else { NewTable::hash(name, 0) };
    let ttl = duration(&request["default_ttl_ms"]);
    if request["exist_ok"] == true {
        admin.ensure_table(table, ttl).await?;
    } else {
        admin.create_table_with_ttl(table, ttl).await?;
    }
    Ok(json!({ "warnings": [] }))
}

pub async fn create_view(admin: &Admin, request: &Value) -> Result<Value> {
    let view = NewView::of(&request["definition"].to_string());
    let warnings = if request["exist_ok"] == true {
        admin.ensure_view(view).await?
    } else {
        admin.create_view(view).await?.warnings()
    };
    admin.wait_for_view(text(&request["definition"]["name"]), VIEW_WAIT).await?;
    Ok(json!({ "warnings": warnings }))
}
