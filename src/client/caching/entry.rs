//! The stored form of a cached key: the line `trivet-cache/1 KIND FRESH_UNTIL LOADING_UNTIL`, then the value.

use bytes::Bytes;
use trivet_base::types::{Error, Result, Test, Timestamp, Versioned};

use super::outcome::{Loaded, Source};

const MARK: &str = "trivet-cache/1";
const DIGITS_MAX: usize = 19;

/// What the cache knows about a key. Times are milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct CacheEntry {
    pub(super) content: CachedContent,
    pub(super) fresh_until_ms: u64,
    /// The end of a loader's claim; 0 without a claim.
    pub(super) loading_until_ms: u64,
}

/// The last result of a loader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum CachedContent {
    /// No load has ended yet.
    #[default]
    Empty,
    Absent,
    Value(Bytes),
}

/// The state of a key in the table. A missing key has no version and an empty entry.
pub(super) struct StoredEntry {
    pub(super) version: Option<Timestamp>,
    pub(super) entry: CacheEntry,
}

impl StoredEntry {
    pub(super) fn decode(row: Option<Versioned>) -> Result<StoredEntry> {
        let Some(row) = row else { return Ok(StoredEntry { version: None, entry: CacheEntry::default() }) };
        let entry = CacheEntry::decode(&row.value).ok_or_else(|| {
            Error::invalid("the key's value was not written by get_or_load: use a table of its own, or delete the key")
        })?;
        Ok(StoredEntry { version: Some(row.timestamp), entry })
    }

    /// The test that passes while the key has this state.
    pub(super) fn unchanged(&self) -> Test {
        self.version.map_or(Test::Absent, Test::Version)
    }
}

impl CacheEntry {
    pub(super) fn encode(&self) -> Bytes {
        let (kind, value): (&str, &[u8]) = match &self.content {
            CachedContent::Empty => ("empty", b""),
            CachedContent::Absent => ("absent", b""),
            CachedContent::Value(value) => ("value", value),
        };
        let line = format!("{MARK} {kind} {} {}\n", self.fresh_until_ms, self.loading_until_ms);
        [line.as_bytes(), value].concat().into()
    }

    pub(super) fn decode(bytes: &Bytes) -> Option<CacheEntry> {
        let end = bytes.iter().position(|&byte| byte == b'\n')?;
        let words: Vec<&str> = str::from_utf8(&bytes[..end]).ok()?.splitn(5, ' ').collect();
        let [MARK, kind, fresh_until, loading_until] = words[..] else { return None };

        let value = bytes.slice(end + 1..);
        let content = match kind {
            "value" => CachedContent::Value(value),
            "absent" if value.is_empty() => CachedContent::Absent,
            "empty" if value.is_empty() => CachedContent::Empty,
            _ => return None,
        };
        Some(CacheEntry { content, fresh_until_ms: number(fresh_until)?, loading_until_ms: number(loading_until)? })
    }

    /// The content, if it is fresh.
    pub(super) fn hit(&self, now_ms: u64) -> Option<Loaded> {
        self.loaded(Source::Cache).filter(|_| now_ms < self.fresh_until_ms)
    }

    /// The content of any age, unless it is empty.
    pub(super) fn loaded(&self, source: Source) -> Option<Loaded> {
        match &self.content {
            CachedContent::Empty => None,
            CachedContent::Absent => Some(Loaded { value: None, source }),
            CachedContent::Value(value) => Some(Loaded { value: Some(value.clone()), source }),
        }
    }
}

fn number(word: &str) -> Option<u64> {
    let is_plain = word.len() <= DIGITS_MAX && word.bytes().all(|byte| byte.is_ascii_digit());
    word.parse().ok().filter(|_| is_plain)
}
