//! Versions as entity tags: the headers `ETag`, `If-Match` and `If-None-Match`.

use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use trivet_base::types::{Error, Reason, Result};
use trivet_wire::proto::v1::condition::Test;

use super::caller::single;

/// Maximum number of entity tags in the condition of a write.
const TAGS_MAX: usize = 64;

/// A strong entity tag: the version in double quotes.
pub(super) fn entity_tag(version: u64) -> HeaderValue {
    HeaderValue::try_from(format!("\"{version}\"")).expect("digits and quotes are valid in a header")
}

/// The version in an entity tag. A proxy that compresses a response makes its tag weak, so `W/` is ignored.
fn version_in(tag: &[u8]) -> Option<u64> {
    let quoted = tag.strip_prefix(b"W/").unwrap_or(tag);
    std::str::from_utf8(quoted.strip_prefix(b"\"")?.strip_suffix(b"\"")?).ok()?.parse().ok()
}

/// Whether a header of a read lists this version of a row. `None` if the request lacks the header.
pub(super) fn lists(headers: &HeaderMap, name: HeaderName, version: u64) -> Option<bool> {
    let is_present = headers.contains_key(&name);
    is_present.then(|| tags(headers, name).any(|tag| tag == b"*" || version_in(tag) == Some(version)))
}

/// The entity tags in all lines of a header.
fn tags(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &[u8]> {
    let lines = headers.get_all(name).into_iter();
    lines.flat_map(|line| line.as_bytes().split(|&byte| byte == b',')).map(<[u8]>::trim_ascii)
}

/// The tests of a write, of which one must hold; none without a condition. A condition that the node cannot test is
/// refused, never ignored.
pub(super) fn tests_of_write(headers: &HeaderMap) -> Result<Vec<Test>> {
    // RFC 9110 has If-Match take the place of the date.
    let has_if_match = headers.contains_key(header::IF_MATCH);
    if headers.contains_key(header::IF_UNMODIFIED_SINCE) && !has_if_match {
        return Err(Error::invalid("rows have no date for If-Unmodified-Since: send If-Match with the ETag"));
    }

    match (has_if_match, single(headers, "if-none-match")?) {
        (false, None) => Ok(Vec::new()),
        (true, None) if tags(headers, header::IF_MATCH).eq([b"*"]) => Ok(vec![Test::IfPresent(true)]),
        (true, None) => {
            let tests =
                tags(headers, header::IF_MATCH).take(TAGS_MAX + 1).map(|tag| version_in(tag).map(Test::IfVersion));
            tests.collect::<Option<Vec<_>>>().filter(|tests| tests.len() <= TAGS_MAX).ok_or_else(|| {
                Error::invalid(format!(
                    "If-Match must be `*` or up to {TAGS_MAX} ETags: send each version in double quotes"
                ))
            })
        }
        (false, Some(b"*")) => Ok(vec![Test::IfAbsent(true)]),
        _ => Err(Error::invalid("a write takes either If-Match or `If-None-Match: *`: send only one of them")),
    }
}

/// Tests the condition of a read whose response has no entity tag. Only `If-Match` can fail, as in RFC 9110.
pub(super) fn require_none(headers: &HeaderMap) -> Result<()> {
    if tags(headers, header::IF_MATCH).all(|tag| tag == b"*") {
        return Ok(());
    }
    Err(Error::new(Reason::PreconditionFailed, "only a single row has an ETag: leave If-Match out"))
}

/// The error for a condition that does not hold. `current` is the version of the row, if it exists.
pub(super) fn failed(current: Option<u64>) -> Error {
    let state = current.map_or("the row does not exist".to_owned(), |version| format!("the row has version {version}"));
    Error::new(Reason::PreconditionFailed, format!("the condition does not hold, because {state}: read it again"))
}
