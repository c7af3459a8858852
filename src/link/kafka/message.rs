//! A record of a topic, and the headers that a link writes.

use std::ffi::CStr;

use trivet_base::types::{LinkId, Row, Timestamp};

const VERSION: &CStr = c"trivet-version";
const EXPIRES: &CStr = c"trivet-expires-ms";
const LINK: &CStr = c"trivet-link";
const TOKEN: &CStr = c"trivet-token";
const ORIGIN: &CStr = c"trivet-origin";

/// A record that a consumer has fetched.
#[derive(Clone, Copy, Default)]
pub struct TopicMessage<'a> {
    /// The number of the partition, from zero.
    pub partition: usize,
    /// The position of the record in its partition.
    pub offset: u64,
    /// The time of the producer or of the broker.
    pub time_ms: i64,
    /// `None` if the producer has set no key.
    pub key: Option<&'a [u8]>,
    /// Its value. A tombstone has none.
    pub value: Option<&'a [u8]>,
    /// The writer and the version of the row, if a link has written the record.
    pub stamp: Option<(TopicWriter, Timestamp)>,
    /// Where that link has written it.
    pub origin: Origin,
}

impl TopicMessage<'_> {
    /// The writer, unless a program has copied the record with its headers. A copy from another partition has no order
    /// with the other records of its link.
    pub fn direct_writer(&self) -> Option<TopicWriter> {
        self.stamp.filter(|_| self.origin != Origin::Elsewhere).map(|(writer, _)| writer)
    }
}

/// The topic and the partition to which a link has written a record.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Origin {
    /// The consumer has found the record in that topic and partition.
    Here,
    /// A program has copied the record from another topic or partition.
    Elsewhere,
    /// The record does not say. Runners of 0.4.0 write no such header.
    #[default]
    Unknown,
}

impl Origin {
    /// Reads the header of a record in this topic and partition.
    pub fn from_headers<'a>(header: impl Fn(&CStr) -> Option<&'a [u8]>, topic: &CStr, partition: usize) -> Origin {
        let Some(origin) = header(ORIGIN) else { return Origin::Unknown };
        let number = origin.strip_prefix(topic.to_bytes()).and_then(|rest| rest.strip_prefix(b"/"));
        let number = number.and_then(|digits| str::from_utf8(digits).ok()?.parse::<usize>().ok());
        if number == Some(partition) { Origin::Here } else { Origin::Elsewhere }
    }
}

/// What a consumer receives.
#[derive(Clone, Copy)]
pub enum Fetched<'a> {
    /// A committed record.
    Record(TopicMessage<'a>),
    /// This partition has no further record before this offset. Transaction markers and compaction leave such gaps.
    End(usize, u64),
    /// This partition lacks the offset of the consumer.
    Lost(usize),
}

/// One start of a link that writes to a topic. Tokens are versions, so a later start is greater, even of another link.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct TopicWriter {
    /// The fencing token of the start. It comes first, so it decides the order.
    pub token: u64,
    /// The link that has started.
    pub link: LinkId,
}

impl TopicWriter {
    /// Whether this writer is a successor of another one. A successor sends all records whose delivery was not saved
    /// before its start. So a reader can ignore the former writer after the successor's first record in a partition.
    pub fn replaces(self, other: TopicWriter) -> bool {
        self.link == other.link && self.token > other.token
    }

    /// The headers of the record of a row in this topic and partition.
    pub fn headers(self, row: &Row, topic: &CStr, partition: i32) -> impl Iterator<Item = (&'static CStr, String)> {
        let always = [
            (VERSION, row.timestamp.to_string()),
            (LINK, self.link.to_string()),
            (TOKEN, self.token.to_string()),
            (ORIGIN, format!("{}/{partition}", topic.to_string_lossy())),
        ];
        always.into_iter().chain(row.expires_ms.map(|ms| (EXPIRES, ms.to_string())))
    }
}

/// Reads the writer and the version from the headers of a record.
pub fn stamp<'a>(header: impl Fn(&CStr) -> Option<&'a [u8]>) -> Option<(TopicWriter, Timestamp)> {
    let number = |name, radix| u64::from_str_radix(str::from_utf8(header(name)?).ok()?, radix).ok();
    Some((TopicWriter { token: number(TOKEN, 10)?, link: LinkId(number(LINK, 16)?) }, Timestamp(number(VERSION, 10)?)))
}
