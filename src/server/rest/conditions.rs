//! Versions as entity tags: the headers `ETag`, `If-Match` and `If-None-Match`.

use axum::http::{HeaderMap, HeaderName, HeaderValue, header};
use trivet_base::types::{Error, Reason, Result};
use trivet_wire::proto::v1::condition::Test;

use super::caller::single;

/// The entity tag of a version.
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
    let lines = headers.get_all(name);
    lines.iter().next()?;
    let mut tags = lines.iter().flat_map(|line| line.as_bytes().split(|&byte| byte == b',')).map(<[u8]>::trim_ascii);
    Some(tags.any(|tag| tag == b"*" || version_in(tag) == Some(version)))
}

/// The condition of a write. A condition that the node cannot test is refused, never ignored.
pub(super) fn of_write(headers: &HeaderMap) -> Result<Option<Test>> {
    if headers.contains_key(header::IF_UNMODIFIED_SINCE) {
        return Err(Error::invalid("rows have no date for If-Unmodified-Since: send If-Match with the ETag"));
    }
    match (single(headers, "if-match")?, single(headers, "if-none-match")?) {
        (None, None) => Ok(None),
        (Some(b"*"), None) => Ok(Some(Test::IfPresent(true))),
        (Some(tag), None) => version_in(tag).map(|version| Some(Test::IfVersion(version))).ok_or_else(|| {
            Error::invalid("If-Match of a write must be `*` or one ETag: send the version in double quotes")
        }),
        (None, Some(b"*")) => Ok(Some(Test::IfAbsent(true))),
        _ => Err(Error::invalid("a write takes either If-Match or `If-None-Match: *`: send only one of them")),
    }
}

/// The error for a condition that does not hold. `current` is the version of the row, if it exists.
pub(super) fn failed(current: Option<u64>) -> Error {
    let state = current.map_or("the row does not exist".to_owned(), |version| format!("the row has version {version}"));
    Error::new(Reason::PreconditionFailed, format!("the condition does not hold, because {state}: read it again"))
}
