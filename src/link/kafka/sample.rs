//! Decodes the newest records of a topic for `link check`, and shows what the link would store.

use std::collections::BTreeMap;
use std::time::Duration;

use super::format::RecordDecoder;
use super::message::{Fetched, TopicMessage};
use super::native::{Client, Edge};
use super::topic::Topic;
use crate::context::{Context, Failure};
use crate::source::{EventKind, SourceRow};

/// The sample has up to this many records from each of up to this many partitions.
const RECORDS_MAX: u64 = 20;
const PARTITIONS_MAX: usize = 5;
/// The check uses the records that arrive within this time.
const WAIT_MAX: Duration = Duration::from_secs(10);
/// A note shows at most this many characters of a key or a document.
const SHOWN_CHARS_MAX: usize = 1_000;

/// Notes one document, and the first bad record. Fails if a record would stop the link.
pub async fn show(topic: &Topic, ends: &[u64], mut decoder: RecordDecoder, context: &Context) -> Result<(), Failure> {
    let oldest = topic.offsets(ends.len(), Edge::Oldest).await?;
    let mut unread = BTreeMap::new();
    for (partition, (oldest, end)) in oldest.into_iter().zip(ends.iter().copied()).enumerate() {
        if oldest < end && unread.len() < PARTITIONS_MAX {
            topic.run(move |client| client.start(partition, oldest.max(end.saturating_sub(RECORDS_MAX)))).await?;
            unread.insert(partition, end);
        }
    }

    decoder.partitions = ends.len();
    let mut sample =
        TopicSample { decoder, unread, records: 0, bad_records: 0, document: None, reason: None, failure: None };
    let deadline = context.clock.now() + WAIT_MAX;
    while !sample.unread.is_empty() && context.clock.now() < deadline {
        let read = move |client: &Client| {
            client.fetch(&mut |fetched| sample.note(fetched))?;
            Ok(sample)
        };
        sample = topic.run(read).await?;
        if let Some(failure) = sample.failure.take() {
            return Err(failure);
        }
    }

    context.notes.set("sample", sample.into_notes());
    Ok(())
}

/// The records so far.
struct TopicSample {
    decoder: RecordDecoder,
    /// The partitions with further records, and their ends.
    unread: BTreeMap<usize, u64>,
    records: usize,
    bad_records: usize,
    /// The note about the first document.
    document: Option<String>,
    /// What is wrong with the first bad record.
    reason: Option<String>,
    failure: Option<Failure>,
}

impl TopicSample {
    /// Returns whether the sample needs more records.
    fn note(&mut self, fetched: Fetched<'_>) -> bool {
        match fetched {
            Fetched::Record(message)
                if self.unread.get(&message.partition).is_some_and(|end| message.offset < *end) =>
            {
                self.decode(&message);
            }
            Fetched::Record(TopicMessage { partition, .. }) | Fetched::End(partition, _) | Fetched::Lost(partition) => {
                self.unread.remove(&partition);
            }
        }
        self.failure.is_none() && !self.unread.is_empty()
    }

    fn decode(&mut self, message: &TopicMessage<'_>) {
        // The effect of a tombstone can depend on a record before the sample.
        if message.value.is_none() {
            return;
        }
        self.records += 1;
        match self.decoder.decode(message) {
            Ok(EventKind::Changed { new: Some(SourceRow { key, value: Ok(document), .. }), .. }) => {
                let note = || format!("the key {} would have the document {}", shown(key.as_bytes()), shown(&document));
                self.document.get_or_insert_with(note);
            }
            Ok(EventKind::Changed { new: Some(SourceRow { value: Err(why), .. }), .. }) => {
                self.bad_records += 1;
                self.reason.get_or_insert(why);
            }
            Ok(_) => {}
            Err(failure) => self.failure = Some(failure),
        }
    }

    fn into_notes(self) -> Vec<String> {
        let TopicSample { records, bad_records, document, reason, .. } = self;
        let bad = reason.map(|why| format!("{bad_records} of {records} sampled records would be dead letters: {why}"));
        let empty = (records == 0).then(|| "the check has found no record to decode".to_owned());
        document.into_iter().chain(bad).chain(empty).collect()
    }
}

/// Bytes as one line that is safe for a terminal.
fn shown(bytes: &[u8]) -> String {
    let text = String::from_utf8_lossy(bytes);
    let mut chars = text.chars().map(|c| if c.is_control() { ' ' } else { c });
    let mut line: String = chars.by_ref().take(SHOWN_CHARS_MAX).collect();
    line.extend(chars.next().map(|_| '…'));
    line
}
