//! Converts responses between their plain form and protobuf.

use std::time::Duration;

use trivet_base::types::{
    Answer, Change, ChangesPage, ClusterId, Epoch, Error, Header, NodeId, Observed, Outcome, Page, Response, Result,
    Role, Row, ShardId, Timestamp, Versioned,
};

use super::proto::v1;

/// The error for a response that is incomplete or does not match the request, because of a bug in the program that sent
/// it.
pub(super) fn bad_response(what: &str) -> Error {
    Error::internal(format!("unexpected response: {what}"))
}

/// Encodes the header, which says where a response came from.
pub fn encode_header(header: Header) -> v1::Header {
    let role = match header.role {
        Role::Leader => v1::Role::Leader,
        Role::Follower => v1::Role::Follower,
        Role::Learner => v1::Role::Learner,
    };

    v1::Header {
        cluster: header.cluster.0,
        node: header.node.0,
        shard: header.shard.0,
        epoch: header.epoch.0,
        role: role.into(),
        as_of: header.as_of.0,
        age_us: header.age.map(micros_at_least),
        degraded: header.degraded,
        source_age_us: header.source_age.map(micros_at_least),
    }
}

/// Converts an age to microseconds. Rounds up, so that no response is older than its stated age.
fn micros_at_least(age: Duration) -> u64 {
    u64::try_from(age.as_nanos().div_ceil(1_000)).unwrap_or(u64::MAX)
}

/// Decodes the header of a response, which must have one.
pub fn decode_header(header: Option<v1::Header>) -> Result<Header> {
    let header = header.ok_or_else(|| bad_response("it has no header"))?;
    let role = match header.role() {
        v1::Role::Leader => Role::Leader,
        v1::Role::Follower => Role::Follower,
        v1::Role::Learner => Role::Learner,
        v1::Role::Unspecified => return Err(bad_response("its header names no role")),
    };

    Ok(Header {
        cluster: ClusterId(header.cluster),
        node: NodeId(header.node),
        shard: ShardId(header.shard),
        epoch: Epoch(header.epoch),
        role,
        as_of: Timestamp(header.as_of),
        age: header.age_us.map(Duration::from_micros),
        degraded: header.degraded,
        source_age: header.source_age_us.map(Duration::from_micros),
    })
}

fn encode_versioned(versioned: Versioned) -> v1::Versioned {
    v1::Versioned { version: versioned.timestamp.0, value: versioned.value, expires_ms: versioned.expires_ms }
}

fn decode_versioned(versioned: v1::Versioned) -> Versioned {
    Versioned { timestamp: Timestamp(versioned.version), value: versioned.value, expires_ms: versioned.expires_ms }
}

fn encode_value(answer: Answer<Option<Versioned>>) -> v1::GetResponse {
    v1::GetResponse {
        header: Some(encode_header(answer.header)),
        found: answer.body.map(encode_versioned),
        unchanged: false,
    }
}

impl v1::GetResponse {
    /// Leaves the value out if it has the version that the caller knows.
    pub fn omit_known_value(&mut self, unless_version: Option<u64>) {
        if let Some(found) = self.found.as_mut().filter(|found| Some(found.version) == unless_version) {
            found.value.clear();
            self.unchanged = true;
        }
    }
}

fn decode_value(answer: v1::GetResponse) -> Result<Answer<Option<Versioned>>> {
    Ok(Answer { header: decode_header(answer.header)?, body: answer.found.map(decode_versioned) })
}

/// Fails if the response does not contain exactly one value.
impl TryFrom<Response> for v1::GetResponse {
    type Error = Error;

    fn try_from(response: Response) -> Result<v1::GetResponse> {
        match response {
            Response::Values(values) if values.len() == 1 => {
                values.into_iter().next().map(encode_value).ok_or_else(|| bad_response("no value"))
            }
            _ => Err(bad_response("not one value")),
        }
    }
}

impl TryFrom<Response> for v1::BatchGetResponse {
    type Error = Error;

    fn try_from(response: Response) -> Result<v1::BatchGetResponse> {
        match response {
            Response::Values(values) => {
                Ok(v1::BatchGetResponse { answers: values.into_iter().map(encode_value).collect() })
            }
            _ => Err(bad_response("not values")),
        }
    }
}

impl TryFrom<Response> for v1::WriteResponse {
    type Error = Error;

    fn try_from(response: Response) -> Result<v1::WriteResponse> {
        let Response::Written(Answer { header, body }) = response else {
            return Err(bad_response("not a write response"));
        };
        Ok(v1::WriteResponse {
            header: Some(encode_header(header)),
            applied: body.applied,
            version: body.timestamp.0,
            integers: body.integers.into_iter().map(|value| v1::Integer { value }).collect(),
            observed: body.observed.map(|observed| v1::Observed {
                condition: observed.condition,
                current: observed.current.map(encode_versioned),
                // Only the request says how many conditions it has: see `name_failed_operation`.
                operation: None,
            }),
        })
    }
}

impl TryFrom<Response> for v1::ScanResponse {
    type Error = Error;

    fn try_from(response: Response) -> Result<v1::ScanResponse> {
        let Response::Page(Answer { header, body }) = response else { return Err(bad_response("not a page")) };
        let rows = body.rows.into_iter().map(|row| v1::Row {
            key: row.key,
            version: row.timestamp.0,
            value: row.value,
            expires_ms: row.expires_ms,
        });

        Ok(v1::ScanResponse {
            header: Some(encode_header(header)),
            rows: rows.collect(),
            count: body.count,
            cursor: body.cursor,
            warnings: body.warnings,
            provisional_warnings: body.provisional_warnings,
        })
    }
}

impl TryFrom<Response> for v1::ChangesResponse {
    type Error = Error;

    fn try_from(response: Response) -> Result<v1::ChangesResponse> {
        let Response::Changes(Answer { header, body }) = response else { return Err(bad_response("not changes")) };
        let complete_until = body.complete_until().unwrap_or_default().0;
        let changes = body.changes.into_iter().map(|change| v1::Change {
            key: change.key,
            version: change.timestamp.0,
            value: change.value,
            expires_ms: change.expires_ms,
            previous: change.previous.map(encode_versioned),
        });

        Ok(v1::ChangesResponse {
            header: Some(encode_header(header)),
            changes: changes.collect(),
            cursor: body.cursor,
            complete_until,
        })
    }
}

impl TryFrom<v1::ChangesResponse> for Response {
    type Error = Error;

    fn try_from(answer: v1::ChangesResponse) -> Result<Response> {
        let changes = answer.changes.into_iter().map(|change| Change {
            key: change.key,
            timestamp: Timestamp(change.version),
            value: change.value,
            expires_ms: change.expires_ms,
            previous: change.previous.map(decode_versioned),
        });
        let body = ChangesPage { changes: changes.collect(), cursor: answer.cursor };
        Ok(Response::Changes(Answer { header: decode_header(answer.header)?, body }))
    }
}

impl TryFrom<v1::GetResponse> for Response {
    type Error = Error;

    fn try_from(answer: v1::GetResponse) -> Result<Response> {
        Ok(Response::Values(vec![decode_value(answer)?]))
    }
}

impl TryFrom<v1::BatchGetResponse> for Response {
    type Error = Error;

    fn try_from(answer: v1::BatchGetResponse) -> Result<Response> {
        answer.answers.into_iter().map(decode_value).collect::<Result<_>>().map(Response::Values)
    }
}

impl TryFrom<v1::WriteResponse> for Response {
    type Error = Error;

    fn try_from(answer: v1::WriteResponse) -> Result<Response> {
        let body = Outcome {
            applied: answer.applied,
            timestamp: Timestamp(answer.version),
            integers: answer.integers.into_iter().map(|integer| integer.value).collect(),
            observed: answer.observed.map(|observed| Observed {
                condition: observed.condition,
                current: observed.current.map(decode_versioned),
            }),
        };
        Ok(Response::Written(Answer { header: decode_header(answer.header)?, body }))
    }
}

impl TryFrom<v1::ScanResponse> for Response {
    type Error = Error;

    fn try_from(answer: v1::ScanResponse) -> Result<Response> {
        let v1::ScanResponse { header, rows, count, cursor, warnings, provisional_warnings } = answer;
        let rows = rows.into_iter().map(|row| Row {
            key: row.key,
            timestamp: Timestamp(row.version),
            value: row.value,
            expires_ms: row.expires_ms,
        });
        let body = Page { rows: rows.collect(), count, cursor, view_keys: None, warnings, provisional_warnings };
        Ok(Response::Page(Answer { header: decode_header(header)?, body }))
    }
}
