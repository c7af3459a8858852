//! Seeded requests from the schemas of `/openapi.json`, with values at the edges of their types, never give 500.

use serde_json::{Map, Value, json};

use super::client::{JSON, ask, encoded};
use crate::harness::{Cluster, rounds};

/// Number of requests to each operation, for each seed.
const REQUESTS: usize = 16;
/// This many requests must succeed. On a slow machine some time out, so further seeds run.
const SERVED_MIN: usize = 101;
const EXTRA_SEEDS_MAX: u32 = 10;
const TEXTS: [&str; 10] = ["t", "t", "t", "", "a.b", "{", "system", "-1.5e400", "\u{0}é\n", "[x]\nrefuse = 1"];
const NUMBERS: [&str; 8] = ["0", "1", "2", "-1", "4294967295", "9223372036854775807", "-9223372036854775808", U64_MAX];
const U64_MAX: &str = "18446744073709551615";

/// A seeded source of choices (SplitMix64).
pub struct Dice(pub u64);

impl Dice {
    pub fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        choices[((mixed ^ (mixed >> 31)) % choices.len() as u64) as usize].clone()
    }

    fn one_in(&mut self, count: u32) -> bool {
        self.pick(&Vec::from_iter(0..count)) == 0
    }

    /// A value of this schema, or rarely one of another type.
    fn value(&mut self, document: &Value, schema: &Value) -> Value {
        if let Some(reference) = schema["$ref"].as_str().or(schema["allOf"][0]["$ref"].as_str()) {
            return self.value(document, document.pointer(&reference[1..]).expect("every reference has a schema"));
        }
        if self.one_in(40) {
            return self.pick(&[json!(null), json!([[]]), json!({ "x": 1 }), json!(1e300), json!("NaN")]);
        }
        if let Some(names) = schema["enum"].as_array() {
            return self.pick(names);
        }
        match schema["type"].as_str().expect("a type") {
            "object" => {
                let mut object = Map::new();
                // Of many fields, most exclude each other.
                let fields = schema["properties"].as_object().cloned().unwrap_or_default();
                for (at, (name, field)) in fields.iter().enumerate() {
                    if self.one_in(if at < 2 { 1 } else { 3 }) && !self.one_in(10) {
                        object.insert(name.clone(), self.value(document, field));
                    }
                }
                Value::Object(object)
            }
            "array" => (0..self.pick(&[0, 1, 1, 3])).map(|_| self.value(document, &schema["items"])).collect(),
            "boolean" => self.pick(&[true, false]).into(),
            "integer" | "number" => self.pick(&[0, 1, 2, -1, i64::from(u32::MAX)]).into(),
            _ if schema["format"] == "byte" => self.pick(&["aw==", "aw==", "", "MQ==", "e30=", "/////w=="]).into(),
            _ if schema["example"] == "5s" => self.pick(&["0s", "1ms", "5s", "18446744073709551615ms", "5"]).into(),
            _ if schema["pattern"] == "^[0-9]+$" => self.pick(&["0", "1", "2", NUMBERS[5], U64_MAX]).into(),
            _ if schema["pattern"].is_string() => self.pick(&NUMBERS).into(),
            _ => self.pick(&TEXTS).into(),
        }
    }

    /// A request for an operation: its first line and its body.
    fn request(&mut self, document: &Value, verb: &str, path: &str) -> (String, String) {
        let operation = &document["paths"][path][verb];
        let (mut path, mut query) = (path.to_owned(), String::new());
        for parameter in operation["parameters"].as_array().expect("parameters") {
            let (name, value) =
                (parameter["name"].as_str().expect("a name"), self.value(document, &parameter["schema"]));
            let text = encoded(value.as_str().map_or(value.to_string(), str::to_owned).as_bytes());
            if parameter["in"] == "path" {
                path = path.replace(&format!("{{{name}}}"), &text);
            } else if parameter["in"] == "query" && (parameter["required"] == true || self.one_in(4)) {
                query += &format!("{name}={text}&");
            }
        }
        let schema = &operation["requestBody"]["content"]["application/json"]["schema"];
        let body = if schema.is_null() { String::new() } else { self.value(document, schema).to_string() };
        (format!("{} {path}?{query}", verb.to_uppercase()), body)
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn requests_from_the_openapi_schemas_never_give_an_internal_error() {
    let cluster = Cluster::of(1).await;
    let port = cluster.node(1).http;
    let document = ask(port, "GET /openapi.json", &[], b"").await.json();
    assert_eq!(document["paths"]["/trivet.v1.Kv/Get"]["post"]["description"], "Reads one key.");
    let (mut wrong, mut served) = (Vec::new(), 0);
    for seed in 0..rounds(1) + EXTRA_SEEDS_MAX {
        if seed >= rounds(1) && served >= SERVED_MIN {
            break;
        }
        let mut dice = Dice(seed.into());
        for (verb, path) in trivet_server::rest::routes() {
            // An earlier request may have dropped or renamed the table.
            let table = br#"{"name": "t", "partitioning": "HASH", "shards": 1}"#;
            ask(port, "POST /trivet.v1.Table/Create", &[JSON], table).await;
            let count = if path == "/openapi.json" { 0 } else { REQUESTS };
            let requests: Vec<_> = (0..count).map(|_| dice.request(&document, &verb.to_lowercase(), path)).collect();
            let headers = [JSON, "trivet-timeout: 300ms"];
            let replies = requests.iter().map(|(request, body)| ask(port, request, &headers, body.as_bytes()));
            for (reply, request) in futures::future::join_all(replies).await.into_iter().zip(&requests) {
                served += usize::from(reply.status < 300);
                // The document lists the statuses whose body can be the response of the method.
                let listed = &document["paths"][path][verb.to_lowercase()]["responses"][reply.status.to_string()];
                let is_error = reply.status >= 400 && listed.is_null();
                if reply.status == 500 || (is_error && !reply.json()["reason"].is_string()) {
                    wrong.push(format!("seed {seed}: {request:?}: {}", reply.text()));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    assert!(served >= SERVED_MIN, "only {served} requests were valid");
    assert_eq!(ask(port, "GET /livez", &[], b"").await.status, 200);
}
