//! Turns the records of a topic into events, without I/O. All that a later runner must know is in the cursor:
//!
//! | stream | ends at |
//! |---|---|
//! | `7` | the next offset of partition 7, and a checksum of the record before it, or zero after a gap |
//! | `w7` | the token and the link of the newest writer of partition 7 |
//! | `id` | the two halves of the topic's id |
//! | `keys` | any point, once the key of a record has differed from that of its row |
//! | `null`, `unnamed`, `late` | any point, once a record has caused that [`LastingWarning`] warning |
//!
//! The event of a further stream precedes that of its record. So a cursor that has a record also has its effects.

use std::sync::Arc;

use trivet_base::types::LinkId;

use super::format::{LastingWarning, RecordDecoder};
use super::message::{Fetched, Origin, TopicMessage, TopicWriter};
use crate::context::Failure;
use crate::source::{Cursor, Event, EventKind, Point, Span};

const ID: &str = "id";
const KEYS: &str = "keys";
/// Checksums are short, because the size of a position is limited.
const CHECKSUM_MAX: u32 = 99_999;

/// The cursor before these offsets of the partitions.
pub fn cursor(offsets: &[u64]) -> Cursor {
    let span = |(partition, offset): (usize, &u64)| Span::until(&partition.to_string().into(), Point(*offset, 0));
    offsets.iter().enumerate().map(span).collect()
}

/// The span that names a topic. It is empty if the broker knows no ids.
pub fn identity(id: u128) -> Span {
    Span::until(&ID.into(), Point((id >> 64) as u64, id as u64))
}

/// Stops a link whose topic has another id than the one in this cursor.
pub fn check_identity(link: &str, known: &Cursor, id: u128) -> Result<(), Failure> {
    let is_same = id == 0 || known.end(ID).is_none_or(|known| known == identity(id).end);
    if is_same { Ok(()) } else { Err(gap(link, "the topic was deleted and created again")) }
}

fn gap(link: &str, cause: &str) -> Failure {
    Failure::position_lost(format!("{cause}: run `trivet link sweep {link}` to read the topic from its oldest record"))
}

fn truncated(link: &str, partition: usize) -> Failure {
    gap(link, &format!("partition {partition} was truncated, and lacks records that the link has applied"))
}

/// How far a link has read its topic.
pub struct TopicProgress {
    link: String,
    decoder: RecordDecoder,
    from: Cursor,
    applied: Cursor,
    partitions: Vec<Partition>,
}

struct Partition {
    stream: Arc<str>,
    next: u64,
    /// Where the slowest and the fastest shard were at the start.
    known: [Point; 2],
    newest: TopicWriter,
}

impl TopicProgress {
    /// Continues after `from`. Some shards already have `applied`.
    pub fn new(link: &str, mut decoder: RecordDecoder, from: Cursor, applied: Cursor) -> TopicProgress {
        decoder.keys_differ = from.end(KEYS).is_some();
        decoder.warnings.restore(|warning| from.end(warning.name()).is_some());
        TopicProgress { link: link.to_owned(), decoder, from, applied, partitions: Vec::new() }
    }

    /// Stops the link if its partitions, which have these ends, lack a record that it has applied.
    pub fn check_ends(&self, ends: &[u64]) -> Result<(), Failure> {
        let mut applied = self.applied.intervals().filter_map(|(name, _, end)| Some((name.parse().ok()?, end.0)));
        let short = applied.find(|(partition, offset): &(usize, u64)| ends.get(*partition) < Some(offset));
        short.map_or(Ok(()), |(partition, _)| Err(truncated(&self.link, partition)))
    }

    /// Adds the next partition, which has this oldest offset. Returns the offset at which the consumer starts.
    pub fn add_partition(&mut self, oldest: u64) -> Result<u64, Failure> {
        let stream: Arc<str> = self.partitions.len().to_string().into();
        let known = [&self.from, &self.applied].map(|cursor| cursor.end(&stream).unwrap_or_default());
        let Point(next, checksum) = known[0];
        if next < oldest {
            return Err(gap(&self.link, &format!("records of partition {stream} expired before the link read them")));
        }

        let Point(token, link) = self.from.end(&format!("w{stream}")).unwrap_or_default();
        self.partitions.push(Partition { stream, next, known, newest: TopicWriter { token, link: LinkId(link) } });
        self.decoder.partitions = self.partitions.len();

        // A truncated log can grow beyond the position again. Then it has another record before the position.
        Ok(if checksum != 0 && next > oldest { next - 1 } else { next })
    }

    /// Appends the events of what a consumer has received.
    pub fn read(&mut self, fetched: Fetched<'_>, events: &mut Vec<Event>) -> Result<(), Failure> {
        match fetched {
            Fetched::Record(message) => self.read_record(&message, events),
            Fetched::End(partition, offset) => {
                let partition = &mut self.partitions[partition];
                if offset > partition.next {
                    partition.next = offset;
                    events.push(passed(&partition.stream, Point(offset, 0)));
                }
                Ok(())
            }
            Fetched::Lost(partition) => Err(gap(
                &self.link,
                &format!("partition {partition} lacks the link's offset, because records expired or were truncated"),
            )),
        }
    }

    fn read_record(&mut self, message: &TopicMessage<'_>, events: &mut Vec<Event>) -> Result<(), Failure> {
        // A consumer receives only the partitions that it has started.
        let partition = &mut self.partitions[message.partition];
        let end = Point(message.offset + 1, checksum(message));
        if partition.known.iter().any(|known| known.0 == end.0 && known.1 != 0 && known.1 != end.1) {
            return Err(truncated(&self.link, message.partition));
        }

        if message.offset < partition.next {
            self.decoder.recall(message);
            return Ok(());
        }
        partition.next = end.0;

        let writer = message.direct_writer();
        if let Some(writer) = writer.filter(|writer| *writer > partition.newest) {
            partition.newest = writer;
            events.push(passed(&format!("w{}", partition.stream), Point(writer.token, writer.link.0)));
        }

        // Without an origin, a late record and a copy from another partition can have the same bytes.
        let is_late = writer.is_some_and(|writer| partition.newest.replaces(writer));
        if is_late && message.origin == Origin::Unknown {
            self.decoder.warnings.keep(LastingWarning::LateOrCopied);
        }

        let keys_differed = self.decoder.keys_differ;
        let kind = if is_late { EventKind::Passed } else { self.decoder.decode(message)? };
        if self.decoder.keys_differ != keys_differed {
            events.push(passed(KEYS, Point(1, 0)));
        }
        events.extend(self.decoder.warnings.take_unsaved().map(|warning| passed(warning.name(), Point(1, 0))));
        events.push(Event { span: Span::until(&partition.stream, end), kind });
        Ok(())
    }
}

fn passed(stream: &str, end: Point) -> Event {
    Event { span: Span::until(&stream.into(), end), kind: EventKind::Passed }
}

fn checksum(message: &TopicMessage<'_>) -> u64 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&message.time_ms.to_le_bytes());
    message.key.into_iter().chain(message.value).for_each(|bytes| hasher.update(bytes));
    u64::from(1 + hasher.finalize() % CHECKSUM_MAX)
}
