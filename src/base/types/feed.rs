//! Feeds: the writes of a link into its table.
//!
//! A shard stores a token and a position for each range of its keys. It applies the rows of a feed together with the new
//! position, or not at all. So each change of a source takes effect once, however often runners repeat it.

use bytes::Bytes;

use super::{LinkId, Timestamp};

/// Maximum size of a position.
pub const FEED_POSITION_BYTES_MAX: usize = 16 << 10;
/// Maximum number of rows of a feed.
pub const FEED_ROWS_MAX: usize = 8_192;
/// Maximum number of bytes of the keys and values of a feed.
pub const FEED_BYTES_MAX: usize = 4 << 20;

/// Rows for one range of a table, and the position to which they lead.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Feed {
    /// The link that has claimed the range.
    pub link: LinkId,
    /// The token of its claim.
    pub token: u64,
    /// The first encoded key of the range, which lies within one shard.
    pub start: Bytes,
    /// The encoded key after the range.
    pub end: Bytes,
    /// The position that the whole range must have. The shard does not interpret it.
    pub from: Bytes,
    /// The position after the feed.
    pub to: Bytes,
    /// The version of an earlier feed of this range. After this feed, the range has all changes that the sources had
    /// committed when that feed was acknowledged. `None` keeps the last mark, and zero removes it.
    pub mark: Option<Timestamp>,
    /// For repairs: the shard skips each row whose key has a later version than this one.
    pub seen: Option<Timestamp>,
    /// Distinct keys of the user with their values. Each gets a version, even the deletion of an absent key.
    pub rows: Vec<(Bytes, Option<Bytes>)>,
    /// When the values of the first rows expire, in milliseconds since 1970. The other values never expire. A value
    /// that has already expired deletes its key.
    pub expires_ms: Vec<Option<u64>>,
    /// A snapshot of the link's tables that has only whole transactions, and all changes that the mark promises. Views
    /// with cuts read the table at this version. Zero keeps the last cut, and `None` removes it.
    pub cut: Option<Timestamp>,
}

impl Feed {
    /// Adds a row, and keeps `expires_ms` aligned with `rows`. A value of `None` deletes the key.
    pub fn push(&mut self, key: Bytes, value: Option<Bytes>, expires_ms: Option<u64>) {
        if expires_ms.is_some() {
            self.expires_ms.resize(self.rows.len(), None);
            self.expires_ms.push(expires_ms);
        }
        self.rows.push((key, value));
    }

    /// The key, the value and the expiry time of each row.
    pub fn rows_with_expiry(&self) -> impl Iterator<Item = (&Bytes, &Option<Bytes>, Option<u64>)> {
        let expiries = self.expires_ms.iter().copied().chain(std::iter::repeat(None));
        self.rows.iter().zip(expiries).map(|((key, value), expires_ms)| (key, value, expires_ms))
    }

    /// The number of bytes of the keys and values.
    pub fn row_bytes(&self) -> usize {
        self.rows.iter().map(|(key, value)| key.len() + value.as_ref().map_or(0, Bytes::len)).sum()
    }

    /// The number of bytes of the rows, the range and the positions.
    pub fn bytes(&self) -> usize {
        self.row_bytes() + self.start.len() + self.end.len() + self.from.len() + self.to.len()
    }

    /// Whether a second delivery writes no row again.
    pub fn is_repeatable(&self) -> bool {
        self.from != self.to || self.seen.is_some() || self.rows.is_empty()
    }
}

/// The outcome of a feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Fed {
    /// False if the range has another token or position, or no longer has the history since [`Feed::seen`].
    pub applied: bool,
    /// The version of the rows.
    pub version: Timestamp,
    /// The number of rows that the shard has skipped because of [`Feed::seen`].
    pub skipped: u32,
    /// For a feed without rows: whether a view with cuts reads the table, so that feeds should have a [`Feed::cut`].
    pub needs_cuts: bool,
}

/// A range of encoded keys that lies within one shard and has one position.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FedRange {
    /// The first encoded key.
    pub start: Bytes,
    /// The encoded key after the range.
    pub end: Bytes,
    /// The position. Empty before the link's first feed.
    pub position: Bytes,
}

/// A runner's request to become the only writer of one shard.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Claim {
    /// The link that feeds the table.
    pub link: LinkId,
    /// The token of the runner. A later runner of the link has a greater one.
    pub token: u64,
    /// An encoded key of the shard. Empty for the first key of the table.
    pub start: Bytes,
}

/// The outcome of a claim.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClaimedShard {
    /// The ranges from [`Claim::start`] to the end of the shard, in order.
    pub ranges: Vec<FedRange>,
    /// The longest key that the node accepts, in bytes.
    pub key_bytes_max: usize,
    /// The longest value that the node accepts, in bytes.
    pub value_bytes_max: usize,
}
