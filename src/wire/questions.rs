//! Converts requests between protobuf and their plain form, and checks received ones.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{
    Action, ChangeKind, ChangesRequest, Condition, Error, Limits, Operation, Read, ReadLevel, Request, RequestId,
    Result, ScanBounds, ScanRequest, Test, Timestamp, Token, Write,
};

use super::check::check;
use super::filter::encode_filtered;
use super::lookup::encode_lookup;
use super::proto::v1::{self, call, changes_request, compare_and_swap_request::Expected, read_level, scan_request};

/// A request message as received.
pub trait Question: Sized {
    /// Returns the table and the request, without checking the limits.
    fn convert(self) -> Result<(String, Request)>;

    /// How fresh the answer to a read must be, if the caller says so.
    fn freshness(&self) -> Option<v1::ReadLevel> {
        None
    }

    /// The age that the caller of a read accepts during an outage. `None` if it does not.
    fn older(&self) -> Option<Duration> {
        accepted_age(self.freshness())
    }

    /// Returns the table and the request. Refuses a message that is incomplete, contradicts itself or exceeds `limits`.
    /// If the request asks for too many rows per page, reduces the number to the limit.
    fn decode(self, limits: &Limits) -> Result<(String, Request)> {
        let (table, mut request) = self.convert()?;
        if table.is_empty() {
            return Err(Error::invalid("the table name is missing"));
        }
        check(&mut request, limits)?;
        Ok((table, request))
    }
}

impl Question for v1::GetRequest {
    fn convert(self) -> Result<(String, Request)> {
        Ok((self.table, Request::Read(read(vec![self.key], self.level)?)))
    }

    fn freshness(&self) -> Option<v1::ReadLevel> {
        self.level
    }
}

impl Question for v1::BatchGetRequest {
    fn convert(self) -> Result<(String, Request)> {
        Ok((self.table, Request::Read(read(self.keys, self.level)?)))
    }

    fn freshness(&self) -> Option<v1::ReadLevel> {
        self.level
    }
}

impl Question for v1::PutRequest {
    fn convert(self) -> Result<(String, Request)> {
        let action = Action::Put { value: self.value, ttl_ms: self.ttl_ms };
        Ok((self.table, single(self.request, self.key, action)))
    }
}

impl Question for v1::DeleteRequest {
    fn convert(self) -> Result<(String, Request)> {
        Ok((self.table, single(self.request, self.key, Action::Delete)))
    }
}

impl Question for v1::IncrementRequest {
    fn convert(self) -> Result<(String, Request)> {
        Ok((self.table, single(self.request, self.key, Action::Increment { delta: self.delta })))
    }
}

impl Question for v1::IncrementAtLeastRequest {
    fn convert(self) -> Result<(String, Request)> {
        let action = Action::Add { delta: self.delta, min: Some(self.min), max: None, ttl_ms: None };
        Ok((self.table, single(self.request, self.key, action)))
    }
}

impl Question for v1::RollbackRequest {
    fn convert(self) -> Result<(String, Request)> {
        Ok((self.table, single(self.request, self.key, Action::Rollback { to: Timestamp(self.to) })))
    }
}

impl Question for v1::CompareAndSwapRequest {
    fn convert(self) -> Result<(String, Request)> {
        let test = match self.expected {
            Some(Expected::Version(version)) => Test::Version(Timestamp(version)),
            Some(Expected::Value(value)) => Test::Value(value),
            Some(Expected::Absent(true)) => Test::Absent,
            Some(Expected::Absent(false)) => return Err(false_is_invalid("expected.absent")),
            None => return Err(Error::invalid("expected is missing: set a version, a value or absent")),
        };
        let action = match (self.new_value, self.ttl_ms) {
            (Some(value), ttl_ms) => Action::Put { value, ttl_ms },
            (None, None) => Action::Delete,
            (None, Some(_)) => return Err(Error::invalid("ttl_ms needs a new_value: without one the key is deleted")),
        };

        let write = Write {
            request: self.request.map(request_id),
            conditions: vec![Condition { key: self.key.clone(), test }],
            operations: vec![Operation { key: self.key, action }],
        };
        Ok((self.table, Request::Write(write)))
    }
}

/// Converts `limit` to the maximum number of rows in one page. Only in the streaming method `Scan`, `limit` counts the
/// rows of all pages. So `Scan` reads it from the message before the conversion.
impl Question for v1::ScanRequest {
    fn convert(self) -> Result<(String, Request)> {
        let scan = ScanRequest {
            bounds: match self.bounds {
                None => ScanBounds::All,
                Some(scan_request::Bounds::Tag(tag)) => ScanBounds::Tag(tag),
                Some(scan_request::Bounds::Prefix(prefix)) => ScanBounds::Prefix(prefix),
                Some(scan_request::Bounds::Range(range)) => ScanBounds::Range(range.from, range.to),
                Some(scan_request::Bounds::Stored(true)) => ScanBounds::Stored,
                Some(scan_request::Bounds::Stored(false)) => return Err(false_is_invalid("stored")),
            },
            reverse: self.reverse,
            rows_max: rows(self.limit),
            cursor: Some(self.cursor).filter(|cursor| !cursor.is_empty()),
            count_only: self.count_only,
            level: read_level(self.level)?,
            any_replica: self.level.is_some_and(|level| level.any_replica),
        };
        Ok((self.table, Request::Scan(scan)))
    }

    fn freshness(&self) -> Option<v1::ReadLevel> {
        self.level
    }
}

impl Question for v1::ChangesRequest {
    fn convert(self) -> Result<(String, Request)> {
        let only = match self.only() {
            v1::ChangeKind::Unspecified => None,
            v1::ChangeKind::Put => Some(ChangeKind::Put),
            v1::ChangeKind::Delete => Some(ChangeKind::Delete),
        };

        let changes = ChangesRequest {
            bounds: match self.bounds {
                None => ScanBounds::All,
                Some(changes_request::Bounds::Tag(tag)) => ScanBounds::Tag(tag),
                Some(changes_request::Bounds::Prefix(prefix)) => ScanBounds::Prefix(prefix),
                Some(changes_request::Bounds::Range(range)) => ScanBounds::Range(range.from, range.to),
            },
            cursor: Some(self.cursor).filter(|cursor| !cursor.is_empty()),
            after: self.after.map(Timestamp),
            with_previous: self.with_previous,
            only,
            changes_max: rows(self.limit),
            wait: Duration::from_millis(self.wait_ms.into()),
            until: self.until.map(Timestamp),
        };
        Ok((self.table, Request::Changes(changes)))
    }
}

impl Question for v1::HistoryRequest {
    fn convert(self) -> Result<(String, Request)> {
        let before = self.before.map(Timestamp);
        Ok((self.table, Request::History { key: self.key, before, rows_max: rows(self.limit) }))
    }
}

fn rows(limit: u64) -> usize {
    usize::try_from(limit).unwrap_or(usize::MAX)
}

fn single(request: Option<v1::RequestId>, key: Bytes, action: Action) -> Request {
    let operations = vec![Operation { key, action }];
    Request::Write(Write { request: request.map(request_id), conditions: Vec::new(), operations })
}

pub(super) fn false_is_invalid(field: &str) -> Error {
    Error::invalid(format!("{field} is false, which has no meaning: set it to true or leave it out"))
}

pub(super) fn request_id(id: v1::RequestId) -> RequestId {
    RequestId { client: id.client, sequence: id.sequence, issued_ms: id.issued_ms }
}

pub(super) fn accepted_age(level: Option<v1::ReadLevel>) -> Option<Duration> {
    match level?.or_older_ms {
        0 => None,
        u64::MAX => Some(Duration::MAX),
        millis => Some(Duration::from_millis(millis)),
    }
}

/// Decodes the greatest source age that a read allows.
pub fn max_source_age(level: Option<v1::ReadLevel>) -> Option<Duration> {
    level?.max_source_age_ms.map(Duration::from_millis)
}

fn read(keys: Vec<Bytes>, level: Option<v1::ReadLevel>) -> Result<Read> {
    let any_replica = level.is_some_and(|level| level.any_replica);
    Ok(Read { keys, level: read_level(level)?, any_replica })
}

/// Decodes the read level. The default is linearizable.
pub fn read_level(level: Option<v1::ReadLevel>) -> Result<ReadLevel> {
    // A level from a later protocol version is decoded as `None`. Then use the strongest level, which is correct for
    // every caller.
    let Some(level) = level.and_then(|level| level.level) else { return Ok(ReadLevel::Linearizable) };
    match level {
        read_level::Level::Linearizable(true) => Ok(ReadLevel::Linearizable),
        read_level::Level::Linearizable(false) => Err(false_is_invalid("level.linearizable")),
        read_level::Level::AtLeast(version) => Ok(ReadLevel::AtLeast(Token { timestamp: Timestamp(version) })),
        read_level::Level::MaxAgeMs(millis) => Ok(ReadLevel::MaxAge(Duration::from_millis(millis))),
        read_level::Level::Any(true) => Ok(ReadLevel::Any),
        read_level::Level::Any(false) => Err(false_is_invalid("level.any")),
        read_level::Level::AsOf(version) => Ok(ReadLevel::AsOf(Timestamp(version))),
    }
}

#[doc(hidden)]
pub fn encode_level(level: ReadLevel, any_replica: bool) -> Option<v1::ReadLevel> {
    let level = match level {
        // The default level is omitted to keep the message short.
        ReadLevel::Linearizable if !any_replica => return None,
        ReadLevel::Linearizable => None,
        ReadLevel::AtLeast(token) => Some(read_level::Level::AtLeast(token.timestamp.0)),
        ReadLevel::MaxAge(age) => Some(read_level::Level::MaxAgeMs(u64::try_from(age.as_millis()).unwrap_or(u64::MAX))),
        ReadLevel::Any => Some(read_level::Level::Any(true)),
        ReadLevel::AsOf(timestamp) => Some(read_level::Level::AsOf(timestamp.0)),
    };
    Some(v1::ReadLevel { level, any_replica, ..v1::ReadLevel::default() })
}

pub(super) fn encode_scan(table: &str, scan: &ScanRequest) -> call::Call {
    let bounds = match &scan.bounds {
        ScanBounds::Lookup(lookup) => return call::Call::Lookup(encode_lookup(table, lookup, scan)),
        ScanBounds::Filtered(_) => return encode_filtered(table, scan),
        ScanBounds::Stored => Some(scan_request::Bounds::Stored(true)),
        ScanBounds::All => None,
        ScanBounds::Tag(tag) => Some(scan_request::Bounds::Tag(tag.clone())),
        ScanBounds::Prefix(prefix) => Some(scan_request::Bounds::Prefix(prefix.clone())),
        ScanBounds::Range(from, to) => {
            Some(scan_request::Bounds::Range(v1::ScanRange { from: from.clone(), to: to.clone() }))
        }
    };

    call::Call::ScanPage(v1::ScanRequest {
        table: table.to_owned(),
        bounds,
        reverse: scan.reverse,
        limit: scan.rows_max as u64,
        cursor: scan.cursor.clone().unwrap_or_default(),
        count_only: scan.count_only,
        level: encode_level(scan.level, scan.any_replica),
    })
}

pub(super) fn encode_changes(table: &str, changes: &ChangesRequest) -> v1::ChangesRequest {
    let bounds = match &changes.bounds {
        ScanBounds::All | ScanBounds::Stored => None,
        // Changes cannot be selected by value. The node refuses an empty tag.
        ScanBounds::Lookup(_) | ScanBounds::Filtered(_) => Some(changes_request::Bounds::Tag(Bytes::new())),
        ScanBounds::Tag(tag) => Some(changes_request::Bounds::Tag(tag.clone())),
        ScanBounds::Prefix(prefix) => Some(changes_request::Bounds::Prefix(prefix.clone())),
        ScanBounds::Range(from, to) => {
            Some(changes_request::Bounds::Range(v1::ScanRange { from: from.clone(), to: to.clone() }))
        }
    };
    let only = match changes.only {
        None => v1::ChangeKind::Unspecified,
        Some(ChangeKind::Put) => v1::ChangeKind::Put,
        Some(ChangeKind::Delete) => v1::ChangeKind::Delete,
    };

    v1::ChangesRequest {
        table: table.to_owned(),
        bounds,
        cursor: changes.cursor.clone().unwrap_or_default(),
        after: changes.after.map(|version| version.0),
        with_previous: changes.with_previous,
        only: only.into(),
        limit: changes.changes_max as u64,
        wait_ms: u32::try_from(changes.wait.as_millis()).unwrap_or(u32::MAX),
        until: changes.until.map(|version| version.0),
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Reason;

    use super::*;
    use crate::proto::v1::operation;

    fn refusal(question: impl Question) -> Error {
        question.decode(&Limits::default()).expect_err("refused")
    }

    fn table() -> String {
        "orders".to_owned()
    }

    #[test]
    fn missing_fields_are_named_in_errors() {
        let no_table = v1::GetRequest { key: "k".into(), ..Default::default() };
        assert!(refusal(no_table).message.contains("table"));
        let swap = v1::CompareAndSwapRequest { table: table(), key: "k".into(), ..Default::default() };
        assert!(refusal(swap).message.contains("expected"));
        let batch = |condition, operation| v1::WriteRequest {
            table: table(),
            request: None,
            conditions: Vec::from_iter(condition),
            operations: vec![operation],
        };
        let put = v1::Operation {
            key: "k".into(),
            action: Some(operation::Action::Put(v1::Put { value: "v".into(), ttl_ms: None })),
        };
        let bare = v1::Operation { key: "k".into(), action: None };
        assert!(refusal(batch(None, bare)).message.contains("action"));
        let untested = v1::Condition { key: "k".into(), test: None };
        assert!(refusal(batch(Some(untested), put.clone())).message.contains("test"));
        assert!(batch(None, put).decode(&Limits::default()).is_ok());
        let undated = v1::DeleteRequest { table: table(), key: "k".into(), request: Some(v1::RequestId::default()) };
        assert!(refusal(undated).message.contains("issued_ms"));
    }

    #[test]
    fn a_read_level_or_deletion_that_is_explicitly_false_is_refused() {
        let level = |level| v1::GetRequest {
            table: table(),
            key: "k".into(),
            level: Some(v1::ReadLevel { level: Some(level), ..Default::default() }),
            unless_version: None,
        };
        assert_eq!(refusal(level(read_level::Level::Any(false))).reason, Reason::InvalidRequest);
        assert_eq!(refusal(level(read_level::Level::Linearizable(false))).reason, Reason::InvalidRequest);
        let operation = v1::Operation { key: "k".into(), action: Some(operation::Action::Delete(false)) };
        let batch = v1::WriteRequest { table: table(), operations: vec![operation], ..Default::default() };
        assert_eq!(refusal(batch).reason, Reason::InvalidRequest);
    }

    #[test]
    fn single_key_writes_are_converted_to_batches_with_one_operation() {
        let put = v1::PutRequest { table: table(), key: "k".into(), value: "v".into(), ttl_ms: Some(5), request: None };
        let (name, request) = put.decode(&Limits::default()).expect("decodes");
        assert_eq!(name, "orders");
        let action = Action::Put { value: "v".into(), ttl_ms: Some(5) };
        let operations = vec![Operation { key: "k".into(), action }];
        assert_eq!(request, Request::Write(Write { request: None, conditions: vec![], operations }));

        let swap = v1::CompareAndSwapRequest {
            table: table(),
            key: "k".into(),
            expected: Some(Expected::Version(9)),
            ..Default::default()
        };
        let decoded = |swap: &v1::CompareAndSwapRequest| match swap.clone().decode(&Limits::default()) {
            Ok((_, Request::Write(write))) => write,
            other => panic!("no write: {other:?}"),
        };
        let write = decoded(&swap);
        assert_eq!(write.conditions, vec![Condition { key: "k".into(), test: Test::Version(Timestamp(9)) }]);
        assert_eq!(write.operations, vec![Operation { key: "k".into(), action: Action::Delete }]);
        let swap = v1::CompareAndSwapRequest { ttl_ms: Some(5), ..swap };
        assert!(refusal(swap.clone()).message.contains("new_value"));
        let action = Action::Put { value: "v".into(), ttl_ms: Some(5) };
        let write = decoded(&v1::CompareAndSwapRequest { new_value: Some("v".into()), ..swap });
        assert_eq!(write.operations, vec![Operation { key: "k".into(), action }]);
    }
}
