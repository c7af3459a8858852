//! Converts and checks the claims and feeds of links, and their responses.
//!
//! The router checks the ranges, because it knows the table's layout.

use std::collections::HashSet;

use bytes::Bytes;
use trivet_base::types::{
    Answer, Claim, ClaimedShard, Error, FEED_BYTES_MAX, FEED_POSITION_BYTES_MAX, FEED_ROWS_MAX, Fed, FedRange, Feed,
    Limits, LinkId, Reason, Request, Response, Result, Timestamp,
};

use super::answers::{bad_response, decode_header, encode_header};
use super::check::{check_key, check_value};
use super::proto::v1;
use super::questions::Question;

/// A shard stores the bounds of a feed. They are encoded keys: at most this many bytes per byte of a key, plus a prefix.
const BOUND_BYTES_PER_KEY_BYTE: usize = 4;
const BOUND_BYTES_FIXED: usize = 256;

pub(super) fn check_feed(feed: &Feed, limits: &Limits) -> Result<()> {
    // An operator may have lowered the limit after a shard was split at a long key.
    let key_bytes_max = limits.key_bytes_max.max(Limits::default().key_bytes_max);
    let bound_bytes_max = key_bytes_max * BOUND_BYTES_PER_KEY_BYTE + BOUND_BYTES_FIXED;
    for (found, most, what) in [
        (feed.rows.len(), FEED_ROWS_MAX, "rows"),
        (feed.row_bytes(), FEED_BYTES_MAX, "bytes of keys and values"),
        (feed.from.len().max(feed.to.len()), FEED_POSITION_BYTES_MAX, "bytes in a position"),
        (feed.start.len().max(feed.end.len()), bound_bytes_max, "bytes in a bound of its range"),
    ] {
        if found > most {
            let text = format!("the feed has {found} {what}; at most {most} are allowed");
            return Err(Error::new(Reason::BatchTooLarge, text));
        }
    }

    let mut keys = HashSet::with_capacity(feed.rows.len());
    for (key, value) in &feed.rows {
        check_key(key, limits)?;
        check_value(value.as_ref().map_or(0, Bytes::len), limits)?;
        if !keys.insert(&key[..]) {
            return Err(Error::invalid("the feed has a key twice: send only its last change"));
        }
    }
    Ok(())
}

impl Question for v1::ClaimRequest {
    fn convert(self) -> Result<(String, Request)> {
        Ok((self.table, Request::Claim(Claim { link: LinkId(self.link), token: self.token, start: self.start })))
    }
}

pub(super) fn encode_claim(table: &str, claim: &Claim) -> v1::ClaimRequest {
    v1::ClaimRequest { table: table.to_owned(), link: claim.link.0, token: claim.token, start: claim.start.clone() }
}

impl Question for v1::FeedRequest {
    fn convert(self) -> Result<(String, Request)> {
        let mut feed = Feed {
            link: LinkId(self.link),
            token: self.token,
            start: self.start,
            end: self.end,
            from: self.from_position,
            to: self.to_position,
            mark: self.mark.map(Timestamp),
            seen: self.seen.map(Timestamp),
            cut: self.cut.map(Timestamp),
            rows: Vec::with_capacity(self.rows.len()),
            expires_ms: Vec::new(),
        };
        for row in self.rows {
            feed.push(row.key, row.value, row.expires_ms);
        }
        Ok((self.table, Request::Feed(Box::new(feed))))
    }
}

pub(super) fn encode_feed(table: &str, feed: &Feed) -> v1::FeedRequest {
    v1::FeedRequest {
        table: table.to_owned(),
        link: feed.link.0,
        token: feed.token,
        start: feed.start.clone(),
        end: feed.end.clone(),
        from_position: feed.from.clone(),
        to_position: feed.to.clone(),
        mark: feed.mark.map(|mark| mark.0),
        seen: feed.seen.map(|seen| seen.0),
        cut: feed.cut.map(|cut| cut.0),
        rows: feed
            .rows_with_expiry()
            .map(|(key, value, expires_ms)| v1::FedRow { key: key.clone(), value: value.clone(), expires_ms })
            .collect(),
    }
}

impl TryFrom<Response> for v1::ClaimResponse {
    type Error = Error;

    fn try_from(response: Response) -> Result<v1::ClaimResponse> {
        let Response::Claimed(Answer { header, body }) = response else { return Err(bad_response("not a claim")) };
        let range = |FedRange { start, end, position }| v1::FedRange { start, end, position };
        Ok(v1::ClaimResponse {
            header: Some(encode_header(header)),
            ranges: body.ranges.into_iter().map(range).collect(),
            key_bytes_max: body.key_bytes_max as u64,
            value_bytes_max: body.value_bytes_max as u64,
        })
    }
}

impl TryFrom<v1::ClaimResponse> for Response {
    type Error = Error;

    fn try_from(answer: v1::ClaimResponse) -> Result<Response> {
        let range = |v1::FedRange { start, end, position }| FedRange { start, end, position };
        let body = ClaimedShard {
            ranges: answer.ranges.into_iter().map(range).collect(),
            key_bytes_max: usize::try_from(answer.key_bytes_max).unwrap_or(usize::MAX),
            value_bytes_max: usize::try_from(answer.value_bytes_max).unwrap_or(usize::MAX),
        };
        Ok(Response::Claimed(Answer { header: decode_header(answer.header)?, body }))
    }
}

impl TryFrom<Response> for v1::FeedResponse {
    type Error = Error;

    fn try_from(response: Response) -> Result<v1::FeedResponse> {
        let Response::Fed(Answer { header, body }) = response else { return Err(bad_response("not a feed")) };
        let Fed { applied, version, skipped, needs_cuts } = body;
        Ok(v1::FeedResponse { header: Some(encode_header(header)), applied, version: version.0, skipped, needs_cuts })
    }
}

impl TryFrom<v1::FeedResponse> for Response {
    type Error = Error;

    fn try_from(answer: v1::FeedResponse) -> Result<Response> {
        let body = Fed {
            applied: answer.applied,
            version: Timestamp(answer.version),
            skipped: answer.skipped,
            needs_cuts: answer.needs_cuts,
        };
        Ok(Response::Fed(Answer { header: decode_header(answer.header)?, body }))
    }
}
