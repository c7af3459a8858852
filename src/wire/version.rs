//! The version that clients, runners and nodes state in their calls.

use tonic::codegen::http::{HeaderMap, HeaderValue};
use trivet_base::types::{Error, Release, Result};

/// The metadata with the sender's version of Trivet, such as `0.7.0`.
pub const VERSION_HEADER: &str = "trivet-version";

/// Adds the version of this build.
pub fn state(headers: &mut HeaderMap) {
    headers.insert(VERSION_HEADER, HeaderValue::from_static(Release::VERSION));
}

/// The release of the sender of these headers.
pub fn stated(headers: &HeaderMap) -> Result<Release> {
    let Some(version) = headers.get(VERSION_HEADER) else { return Ok(Release::UNSTATED) };
    version.to_str().ok().and_then(Release::of_version).ok_or_else(|| {
        Error::invalid(format!(
            "the metadata {VERSION_HEADER} is not a version: send one such as {}, or leave it out",
            Release::VERSION
        ))
    })
}
