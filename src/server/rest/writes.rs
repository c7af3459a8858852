//! Sets, deletes and increments one row.

use axum::Json;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use trivet_base::types::{Error, Reason, Result};
use trivet_wire::proto::v1::{self, condition::Test, operation::Action};

use super::body::without_bom;
use super::caller::Caller;
use super::conditions::{self, entity_tag};
use super::refusal::Refusal;

/// A write of one row, before its operation is known.
pub(super) struct Write<'a> {
    caller: &'a Caller,
    table: String,
    key: Bytes,
    test: Option<Test>,
}

/// The body of an increment.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Increment {
    by: i64,
    at_least: Option<i64>,
    at_most: Option<i64>,
}

impl<'a> Write<'a> {
    pub(super) fn new(caller: &'a Caller, table: String, key: Bytes, headers: &HeaderMap) -> Result<Write<'a>> {
        Ok(Write { caller, table, key, test: conditions::of_write(headers)? })
    }

    pub(super) async fn put(self, value: Bytes, ttl_ms: Option<u64>) -> Result<Response, Refusal> {
        let outcome = self.send(Action::Put(v1::Put { value, ttl_ms })).await?;
        Ok(respond(&outcome, StatusCode::NO_CONTENT))
    }

    pub(super) async fn delete(self) -> Result<Response, Refusal> {
        Ok(respond(&self.send(Action::Delete(true)).await?, StatusCode::NO_CONTENT))
    }

    pub(super) async fn increment(self, json: &[u8], ttl_ms: Option<u64>) -> Result<Response, Refusal> {
        // Through a map, because serde would also read a struct from an array.
        let parsed = serde_json::from_slice::<Map<String, Value>>(without_bom(json)).map(|mut fields| {
            // Sums are returned as strings, so a caller may send its numbers in that form too.
            for field in fields.values_mut() {
                if let Some(number) = field.as_str().and_then(|text| text.parse::<i64>().ok()) {
                    *field = number.into();
                }
            }
            Value::Object(fields)
        });
        let Increment { by, at_least, at_most } = parsed.and_then(serde_json::from_value).map_err(|error| {
            Error::invalid(format!(r#"the body is no increment such as {{"by": -1, "at_least": 0}}: {error}"#))
        })?;
        let action = match (at_least, at_most, ttl_ms) {
            // This form needs no feature level.
            (None, None, None) => Action::Increment(by),
            (min, max, ttl_ms) => Action::Add(v1::Add { delta: by, min, max, ttl_ms }),
        };
        let outcome = self.send(action).await?;
        let sum = outcome.integers.first().and_then(|integer| integer.value).unwrap_or_default();
        Ok(respond(&outcome, Json(json!({ "value": sum.to_string(), "version": outcome.version.to_string() }))))
    }

    /// Sends the write to the simplest method that can express it, so that metrics and the audit log name that method.
    async fn send(self, action: Action) -> Result<v1::WriteResponse> {
        let Write { caller, table, key, test } = self;
        match (test, action) {
            (None, Action::Put(v1::Put { value, ttl_ms })) => {
                caller.unary("/trivet.v1.Kv/Put", &v1::PutRequest { table, key, value, ttl_ms, request: None }).await
            }
            (None, Action::Delete(_)) => {
                caller.unary("/trivet.v1.Kv/Delete", &v1::DeleteRequest { table, key, request: None }).await
            }
            (None, Action::Increment(delta)) => {
                caller
                    .unary("/trivet.v1.Kv/Increment", &v1::IncrementRequest { table, key, delta, request: None })
                    .await
            }
            (test, action) => {
                let conditions = Vec::from_iter(test.map(|test| v1::Condition { key: key.clone(), test: Some(test) }));
                let operations = vec![v1::Operation { key, action: Some(action) }];
                let request = v1::WriteRequest { table, request: None, conditions, operations };
                caller.unary("/trivet.v1.Kv/Batch", &request).await
            }
        }
    }
}

/// The response to an outcome: `applied`, 412 for a condition, or 409 for a bound. `ETag` is the version of the row.
fn respond(outcome: &v1::WriteResponse, applied: impl IntoResponse) -> Response {
    if outcome.applied {
        return ([(header::ETAG, entity_tag(outcome.version))], applied).into_response();
    }
    let observed = outcome.observed.as_ref();
    let current = observed.and_then(|observed| observed.current.as_ref()).map(|current| current.version);
    let refusal = if observed.is_some_and(|observed| observed.operation.is_some()) {
        let text = "the sum would lie outside `at_least` or `at_most`, so the row has not changed";
        Refusal::with_status(StatusCode::CONFLICT, Error::new(Reason::PreconditionFailed, text))
    } else {
        conditions::failed(current).into()
    };
    (current.map(|version| [(header::ETAG, entity_tag(version))]), refusal).into_response()
}
