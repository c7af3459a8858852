//! Released HTTP routes, their parameters and the fields of their bodies are still in the OpenAPI description.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::harness::{Cluster, http};
use crate::record::still_offered;

#[tokio::test(flavor = "multi_thread")]
async fn http_routes_of_earlier_releases_still_exist() {
    let cluster = Cluster::of(1).await;
    let (status, body) = http(cluster.node(1).http, "/openapi.json").await;
    assert_eq!(status, 200, "{body}");
    let description: Value = serde_json::from_str(&body).expect("JSON");

    let mut offered = BTreeSet::new();
    for (path, methods) in members(&description["paths"]) {
        for (method, operation) in members(methods) {
            let route = format!("{} {path}", method.to_uppercase());
            // Generated clients name their functions after this id.
            offered.insert(format!("{route} is {}", text(&operation["operationId"])));
            for parameter in operation["parameters"].as_array().into_iter().flatten() {
                offered.insert(format!("{route} {} {}", text(&parameter["in"]), text(&parameter["name"])));
            }
        }
    }

    // `messages.txt` has the fields of the protobuf messages, whose names contain their package.
    for (name, schema) in members(&description["components"]["schemas"]).filter(|(name, _)| !name.contains('.')) {
        offered.extend(members(&schema["properties"]).map(|(field, _)| format!("body {name}.{field}")));
    }
    still_offered("routes.txt", &offered);
}

fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().expect("an object").iter()
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}
