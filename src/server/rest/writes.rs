//! Sets, deletes and increments one row.

use axum::Json;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use serde::{Deserialize, Deserializer, de};
use serde_json::{Value, json};
use trivet_base::types::{Error, Reason, Result};
use trivet_wire::proto::v1::{self, condition::Test, operation::Action};

use super::body::without_bom;
use super::caller::Caller;
use super::conditions::{self, entity_tag};
use super::refusal::Refusal;

/// A write of one row, before its operation is known.
pub(super) struct RowWrite<'a> {
    caller: &'a Caller,
    table: String,
    key: Bytes,
    /// The write needs one of these tests to hold. Empty for an unconditional write.
    tests: Vec<Test>,
}

/// The body of an increment.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Increment {
    by: Integer,
    at_least: Option<Integer>,
    at_most: Option<Integer>,
}

/// A number of an increment. Sums are returned as strings, so a caller may send its numbers in that form too.
struct Integer(i64);

impl<'de> Deserialize<'de> for Integer {
    fn deserialize<D: Deserializer<'de>>(reader: D) -> Result<Integer, D::Error> {
        let value = Value::deserialize(reader)?;
        let number = value.as_i64().or_else(|| value.as_str()?.parse().ok());
        number.map(Integer).ok_or_else(|| de::Error::custom(format_args!("{value} is no integer of 64 bits")))
    }
}

impl<'a> RowWrite<'a> {
    pub(super) fn new(caller: &'a Caller, table: String, key: Bytes, headers: &HeaderMap) -> Result<RowWrite<'a>> {
        Ok(RowWrite { caller, table, key, tests: conditions::tests_of_write(headers)? })
    }

    pub(super) async fn put(self, value: Bytes, ttl_ms: Option<u64>) -> Result<Response, Refusal> {
        let outcome = self.send(Action::Put(v1::Put { value, ttl_ms })).await?;
        Ok(respond(&outcome, StatusCode::NO_CONTENT))
    }

    pub(super) async fn delete(self) -> Result<Response, Refusal> {
        Ok(respond(&self.send(Action::Delete(true)).await?, StatusCode::NO_CONTENT))
    }

    pub(super) async fn increment(self, json: &[u8], ttl_ms: Option<u64>) -> Result<Response, Refusal> {
        let json = without_bom(json).trim_ascii_start();
        // serde would also read a struct from an array.
        let parsed = if json.starts_with(b"{") {
            serde_json::from_slice(json)
        } else {
            Err(de::Error::custom("it is no object"))
        };
        let Increment { by: Integer(by), at_least, at_most } = parsed.map_err(|error| {
            Error::invalid(format!(r#"the body is no increment such as {{"by": -1, "at_least": 0}}: {error}"#))
        })?;

        let action = match (at_least.map(|min| min.0), at_most.map(|max| max.0), ttl_ms) {
            (None, None, None) => Action::Increment(by),
            (min, max, ttl_ms) => Action::Add(v1::Add { delta: by, min, max, ttl_ms }),
        };

        let outcome = self.send(action).await?;
        let sum = outcome.integers.first().and_then(|integer| integer.value).unwrap_or_default();
        Ok(respond(&outcome, Json(json!({ "value": sum.to_string(), "version": outcome.version.to_string() }))))
    }

    /// Sends the write with its first test. If the row has the version of another test, sends it again with that one. Shards
    /// store the outcomes, so a repeat with an idempotency key makes the same attempts.
    async fn send(self, action: Action) -> Result<v1::WriteResponse> {
        let RowWrite { caller, table, key, mut tests } = self;
        if tests.len() <= 1 {
            return RowWrite::attempt(caller, table, key, tests.pop(), action).await;
        }

        let mut outcome =
            RowWrite::attempt(caller, table.clone(), key.clone(), tests.first().cloned(), action.clone()).await?;
        for attempt in 1..tests.len() {
            let unmet = outcome.observed.as_ref().filter(|observed| observed.operation.is_none());
            let current = unmet.and_then(|observed| observed.current.as_ref()).map(|row| Test::IfVersion(row.version));
            let Some(test) = current.filter(|test| tests.contains(test)) else { break };
            outcome =
                RowWrite::attempt(&caller.for_attempt(attempt), table.clone(), key.clone(), Some(test), action.clone())
                    .await?;
        }
        Ok(outcome)
    }

    /// Sends the write to the simplest method that can express it, so that metrics and the audit log name that method.
    async fn attempt(
        caller: &Caller,
        table: String,
        key: Bytes,
        test: Option<Test>,
        action: Action,
    ) -> Result<v1::WriteResponse> {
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
