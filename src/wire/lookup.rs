//! Converts lookups and their pages between protobuf and their plain form.
//!
//! In plain form, a lookup is a scan with other bounds. It has a message of its own.

use std::sync::Arc;
use trivet_base::types::{
    Answer, Error, Lookup, Page, Request, Response, Result, Row, ScanBounds, ScanRequest, Timestamp, ViewKey,
};

use super::answers::{bad_response, decode_header, encode_header};
use super::proto::v1;
use super::questions::{Question, encode_level, read_level};
use super::writes::{encode_field_test, field_test};

/// Maximum number of partition values and conditions of a lookup, together. No view can use as many.
const PARTS_MAX: usize = 32;
/// Maximum number of bytes of the values and field names of a lookup. No key of a view can hold as many.
const BYTES_MAX: usize = 64 << 10;

/// Refuses a lookup that is too large for any view.
pub(super) fn check_lookup(lookup: &Lookup) -> Result<()> {
    if lookup.partition.len() + lookup.conditions.len() > PARTS_MAX || lookup.bytes() > BYTES_MAX {
        let text = format!("a lookup has at most {PARTS_MAX} values and conditions, with {BYTES_MAX} bytes together");
        return Err(Error::invalid(text));
    }
    Ok(())
}

impl Question for v1::LookupRequest {
    fn convert(self) -> Result<(String, Request)> {
        let conditions = self.conditions.into_iter().map(field_test).collect::<Result<_>>()?;
        let scan = ScanRequest {
            bounds: ScanBounds::Lookup(Arc::new(Lookup { partition: self.partition, conditions })),
            reverse: self.reverse,
            rows_max: usize::try_from(self.limit).unwrap_or(usize::MAX),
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

pub(super) fn encode_lookup(table: &str, lookup: &Lookup, scan: &ScanRequest) -> v1::LookupRequest {
    v1::LookupRequest {
        table: table.to_owned(),
        partition: lookup.partition.clone(),
        conditions: lookup.conditions.iter().map(encode_field_test).collect(),
        reverse: scan.reverse,
        limit: scan.rows_max as u64,
        cursor: scan.cursor.clone().unwrap_or_default(),
        count_only: scan.count_only,
        level: encode_level(scan.level, scan.any_replica),
    }
}

impl TryFrom<Response> for v1::LookupResponse {
    type Error = Error;

    fn try_from(response: Response) -> Result<v1::LookupResponse> {
        let Response::Page(Answer { header, body }) = response else { return Err(bad_response("not a page")) };
        let Page { rows, count, cursor, view_keys: Some(keys), warnings, provisional_warnings } = body else {
            return Err(bad_response("not a page of a lookup"));
        };

        let rows = rows.into_iter().zip(keys).map(|(row, key)| v1::ViewRow {
            order_by: key.order_by,
            source: key.source,
            source_key: key.source_key,
            element: key.element,
            value: row.value.unwrap_or_default(),
            version: row.timestamp.0,
            key: row.key,
        });
        let header = Some(encode_header(header));
        Ok(v1::LookupResponse { header, rows: rows.collect(), count, cursor, warnings, provisional_warnings })
    }
}

impl TryFrom<v1::LookupResponse> for Response {
    type Error = Error;

    fn try_from(answer: v1::LookupResponse) -> Result<Response> {
        let v1::LookupResponse { header, rows, count, cursor, warnings, provisional_warnings } = answer;
        let rows = rows.into_iter().map(|row| {
            let v1::ViewRow { order_by, source, source_key, element, value, version, key } = row;
            let row = Row { key, timestamp: Timestamp(version), value: Some(value), expires_ms: None };
            (row, ViewKey { order_by, source, source_key, element })
        });
        let (rows, keys) = rows.unzip();
        let body = Page { rows, count, cursor, view_keys: Some(keys), warnings, provisional_warnings };
        Ok(Response::Page(Answer { header: decode_header(header)?, body }))
    }
}
