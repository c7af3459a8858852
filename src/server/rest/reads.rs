//! Reads one row or one page of rows.

use std::time::Duration;

use axum::Json;
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use serde::Serialize;
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Reason, Result};
use trivet_wire::proto::v1::{self, read_level::Level, scan_request};

use super::caching::CacheLifetime;
use super::caller::Caller;
use super::conditions;
use super::parameters::{Bounds, Parameters, show_cursor};
use super::refusal::Refusal;
use super::rows::JsonRow;

/// A read in progress.
pub(super) struct RowRead<'a> {
    caller: &'a Caller,
    table: String,
    level: v1::ReadLevel,
    started: Instant,
}

#[derive(Serialize)]
struct JsonPage<'a> {
    rows: Vec<JsonRow<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    cursor: Option<String>,
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    warnings: &'a [String],
    #[serde(skip_serializing_if = "<[String]>::is_empty")]
    provisional_warnings: &'a [String],
}

impl<'a> RowRead<'a> {
    pub(super) fn new(caller: &'a Caller, table: String, parameters: &Parameters) -> Result<RowRead<'a>> {
        let level = match (parameters.millis("max_age")?, parameters.number("at_least")?, parameters.number("as_of")?) {
            (None, None, None) => Level::Linearizable(true),
            (Some(ms), None, None) => Level::MaxAgeMs(ms),
            (None, Some(version), None) => Level::AtLeast(version),
            (None, None, Some(version)) => Level::AsOf(version),
            _ => return Err(Error::invalid("`max_age`, `at_least` and `as_of` exclude each other: send only one")),
        };

        let or_older_ms = parameters.millis("or_older")?.unwrap_or_default();
        let max_source_age_ms = parameters.millis("max_source_age")?;
        let level = v1::ReadLevel { level: Some(level), any_replica: false, or_older_ms, max_source_age_ms };
        Ok(RowRead { caller, table, level, started: caller.gateway.services.clock().now() })
    }

    /// Returns the raw value of a row.
    pub(super) async fn row(self, key: Bytes, headers: &HeaderMap) -> Result<Response, Refusal> {
        let has_tag = key.starts_with(b"{");
        let request = v1::GetRequest { table: self.table.clone(), key, level: Some(self.level), unless_version: None };
        let answer: v1::GetResponse = self.caller.unary("/trivet.v1.Kv/Get", &request).await?;
        let source = answer.header.unwrap_or_default();

        let Some(v1::Versioned { version, value, expires_ms }) = answer.found else {
            let mut text = format!("{} has no row with this key", self.table);
            if !has_tag && self.caller.gateway.services.is_view(&self.table) {
                text += "; the keys of a view begin with a tag in braces: read '{VALUE}', or use `/rows?tag=VALUE`";
            }
            let error = Error::new(Reason::UnknownDocument, text);
            return Ok(with_freshness_headers(
                Refusal::from(error).into_response(),
                &source,
                self.lifetime(&source, None),
            ));
        };
        if conditions::lists(headers, header::IF_MATCH, version) == Some(false) {
            return Err(conditions::failed(Some(version)).into());
        }

        let lifetime = self.lifetime(&source, expires_ms);
        // A 304 would make a cache renew its copy, which a degraded answer must not do.
        let may_confirm = !source.degraded && lifetime.is_none_or(CacheLifetime::may_confirm);
        let mut response = if may_confirm && conditions::lists(headers, header::IF_NONE_MATCH, version) == Some(true) {
            StatusCode::NOT_MODIFIED.into_response()
        } else {
            // As `application/octet-stream`, no browser runs a value as a page or as a script.
            value.into_response()
        };

        response.headers_mut().insert(header::ETAG, conditions::entity_tag(version));
        if let Some(expires_ms) = expires_ms {
            response.headers_mut().insert("trivet-expires-ms", expires_ms.into());
        }
        Ok(with_freshness_headers(response, &source, lifetime))
    }

    /// Returns one page of a scan.
    pub(super) async fn page(self, parameters: &Parameters) -> Result<Response, Refusal> {
        let request = v1::ScanRequest {
            table: self.table.clone(),
            bounds: parameters.bounds()?.map(|bounds| match bounds {
                Bounds::Tag(tag) => scan_request::Bounds::Tag(tag),
                Bounds::Prefix(prefix) => scan_request::Bounds::Prefix(prefix),
                Bounds::Range(range) => scan_request::Bounds::Range(range),
            }),
            reverse: parameters.flag("reverse")?,
            limit: parameters.number("limit")?.unwrap_or_default(),
            cursor: parameters.cursor()?,
            count_only: false,
            level: Some(self.level),
        };

        let filter = parameters.filter()?;
        let answer: v1::ScanResponse = if filter.is_empty() {
            self.caller.unary("/trivet.v1.Kv/ScanPage", &request).await?
        } else {
            let request = v1::FilteredScanRequest { scan: Some(request), filter };
            self.caller.unary("/trivet.v1.Kv/FilteredScan", &request).await?
        };

        let rows = answer.rows.iter().map(JsonRow::from).collect();
        let cursor = answer.cursor.as_deref().map(show_cursor);
        let (warnings, provisional_warnings) = (&answer.warnings, &answer.provisional_warnings);
        let response = Json(JsonPage { rows, cursor, warnings, provisional_warnings }).into_response();
        let source = answer.header.unwrap_or_default();
        let lifetime = self.lifetime(&source, answer.rows.iter().filter_map(|row| row.expires_ms).min());
        Ok(with_freshness_headers(response, &source, lifetime))
    }

    /// How long caches may keep the answer. `None` without `max_age` or a proven age, and for a degraded answer.
    fn lifetime(&self, source: &v1::Header, expires_ms: Option<u64>) -> Option<CacheLifetime> {
        let Some(Level::MaxAgeMs(max_age_ms)) = self.level.level else { return None };
        let proven = Duration::from_micros(source.age_us.filter(|_| !source.degraded)?);
        let gateway = &self.caller.gateway;
        let clock = self.caller.gateway.services.clock();

        // The proof holds for the moment at which the replica answered, which can be any moment of the call.
        let passed = clock.now().saturating_duration_since(self.started);
        let age = proven + passed;

        // A cached copy must neither outlive its row nor exceed the allowed source age.
        let mut expires_in = expires_ms.map(|at| Duration::from_millis(at.saturating_sub(clock.wall_ms())));
        if let Some(max_ms) = self.level.max_source_age_ms {
            let left =
                Duration::from_millis(max_ms).saturating_sub(Duration::from_micros(source.source_age_us?) + passed);
            expires_in = Some(expires_in.map_or(left, |expires_in| expires_in.min(left)));
        }
        Some(CacheLifetime::new(Duration::from_millis(max_age_ms), age, expires_in, gateway.is_public(&self.table)))
    }
}

/// Adds the headers that say how fresh a response is. Without a lifetime, the port marks it as `no-store`.
fn with_freshness_headers(mut response: Response, source: &v1::Header, lifetime: Option<CacheLifetime>) -> Response {
    let headers = response.headers_mut();
    headers.insert("trivet-as-of", source.as_of.into());
    if let Some(micros) = source.source_age_us {
        headers.insert("trivet-source-age-us", micros.into());
    }
    if source.degraded {
        headers.insert("trivet-degraded", HeaderValue::from_static("true"));
    }
    if let Some(lifetime) = lifetime {
        lifetime.write_to(headers);
    }
    response
}
