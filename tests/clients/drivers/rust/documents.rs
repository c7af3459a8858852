//! The requests that read and change JSON objects. The client passes bytes, so the driver parses them.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use trivet_base::types::Result;
use trivet_client::{Client, Table};

use crate::fields::{bytes, duration, text};

pub async fn update(table: &Table, request: &Value) -> Result<Value> {
    let key = bytes(&request["key"]);
    let change =
        |old: Option<Bytes>| Ok(changed(&old.unwrap_or_else(|| request["default"].to_string().into()), request));
    match duration(&request["ttl_ms"]) {
        None => table.update(key.clone(), change).await?,
        ttl => table.update_ttl(key.clone(), ttl, change).await?,
    };
    Ok(json!({ "expires": table.get(key).await?.body.map(|row| row.expires_ms.is_some()) }))
}

pub async fn edit(client: &Client, request: &Value) -> Result<Value> {
    let table = text(&request["table"]);
    let edited = client.transact(|tx| async move {
        let row = tx.get(table, bytes(&request["key"])).await?.expect("a row");
        tx.put(table, bytes(&request["key"]), changed(&row.value, request));
        Ok(Value::Null)
    });
    Ok(edited.await?.value)
}

pub async fn exact(table: &Table, request: &Value) -> Result<Value> {
    let row = table.get(bytes(&request["key"])).await?.body.expect("a row");
    Ok(parse(&row.value)[text(&request["field"])].get().into())
}

fn parse(document: &[u8]) -> BTreeMap<String, Box<RawValue>> {
    serde_json::from_slice(document).expect("a JSON object")
}

/// The document with the fields in `set` of the request.
fn changed(document: &[u8], request: &Value) -> Bytes {
    let mut fields = parse(document);
    for (name, value) in request["set"].as_object().expect("fields to set") {
        fields.insert(name.clone(), to_raw_value(value).expect("JSON"));
    }
    serde_json::to_vec(&fields).expect("JSON").into()
}
