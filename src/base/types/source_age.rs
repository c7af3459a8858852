//! The bound that a reader sets on the source age.
//!
//! The bound is checked on the finished answer, by the client or by the node that the caller has contacted. So no cache,
//! fallback or forwarding node can lose it.

use std::time::Duration;

use super::{Error, Header, Reason, Response, Result};

impl Header {
    /// Accounts for another part of the same answer. The greater source age counts, and an unknown one is the greatest.
    pub fn include_source_age(&mut self, other: Option<Duration>) {
        self.source_age = self.source_age.zip(other).map(|(own, other)| own.max(other));
    }

    /// Whether the source age is known and at most `max`, or there is no bound.
    pub fn is_within_source_age(&self, max: Option<Duration>) -> bool {
        max.is_none_or(|max| self.source_age.is_some_and(|age| age <= max))
    }
}

impl Response {
    /// Returns this response to a read of `table`, if each of its parts is within the bound.
    ///
    /// Errors: `SOURCE_BEHIND`.
    #[inline]
    pub fn within_source_age(self, table: &str, max: Option<Duration>) -> Result<Response> {
        let Some(max) = max else { return Ok(self) };
        match &self {
            Response::Values(values) => values.iter().try_for_each(|value| check(&value.header, table, max))?,
            Response::Page(page) => check(&page.header, table, max)?,
            _ => {}
        }
        Ok(self)
    }
}

fn check(header: &Header, table: &str, max: Duration) -> Result<()> {
    let text = match header.source_age {
        Some(age) if age <= max => return Ok(()),
        Some(age) => format!(
            "{table} may be {} ms behind its source, and the read allows {} ms: see `trivet link list` or \
             `trivet mirror status`",
            age.as_nanos().div_ceil(1_000_000),
            max.as_millis()
        ),
        None => format!(
            "the source age of {table} is unknown: `trivet link list` shows whether a link feeds it and has finished \
             copying"
        ),
    };
    Err(Error::new(Reason::SourceBehind, text))
}
