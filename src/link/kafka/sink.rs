//! A topic as the target of a link.
//!
//! A row becomes a record with the same key and value, and a deletion a tombstone. A call ends when Kafka has
//! acknowledged all its records. Consumers of a topic know no markers, so the end of a sweep becomes tombstones for the
//! keys that the table no longer has.
//!
//! Kafka refuses a whole batch because of one record. The sink then halves the refused rows until a single one remains.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::runtime::Instant;
use trivet_base::types::{Row, Timestamp};

use super::message::{Fetched, TopicWriter};
use super::native::{Client, ClientRole, Code, Edge, Right};
use super::stale::StaleKeySearch;
use super::topic::{Connected, Topic};
use super::unfenced::UnfencedPartitions;
use crate::connections::Kafka;
use crate::context::{Context, Failure};
use crate::position::Position;
use crate::record::Record;
use crate::sink::{Refused, Sent, Sink};

/// Maximum number of records in the queue of the producer.
const QUEUED_MAX: usize = 10_000;
/// Maximum memory for the keys of a search.
const SEARCH_BYTES_MAX: usize = 128 << 20;
/// The status shows an error after Kafka was silent for this long.
const SILENCE_SHOWN: Duration = Duration::from_secs(3);
/// The link restarts after Kafka was silent for this long.
const SILENCE_MAX: Duration = Duration::from_secs(40);
/// How often a busy link looks for added partitions.
const DESCRIBE_EVERY: Duration = Duration::from_secs(300);

/// Creates the sink of a link. Opens no file and no connection.
pub fn sink(kafka: &Kafka, context: Context) -> Result<Box<dyn Sink>, Failure> {
    Ok(Box::new(TopicSink { kafka: kafka.clone(), context, producer: None, unfenced: None }))
}

/// Checks that the topic exists, that its leaders answer, and that the user has the rights. Sends no record.
pub async fn check(kafka: &Kafka, context: Context) -> Result<(), Failure> {
    connect(kafka, &context, ClientRole::Producer).await.map(drop)
}

async fn connect(kafka: &Kafka, context: &Context, role: ClientRole) -> Result<Connected, Failure> {
    let rights = &[Right::RD_KAFKA_ACL_OPERATION_READ, Right::RD_KAFKA_ACL_OPERATION_WRITE];
    Topic::connect(kafka, context, role, rights).await
}

struct TopicSink {
    kafka: Kafka,
    context: Context,
    producer: Option<Producer>,
    unfenced: Option<UnfencedPartitions>,
}

/// The client that writes. The sink chooses the partition of each record itself, because a header names it.
struct Producer {
    topic: Topic,
    partitions: usize,
    described_at: Instant,
}

/// Rows with their indexes in the records of a call.
type Rows = Vec<(usize, Row)>;

impl TopicSink {
    fn writer(&self) -> TopicWriter {
        TopicWriter { token: self.context.token, link: self.context.id }
    }

    async fn open_producer(&mut self) -> Result<(), Failure> {
        let Connected { topic, ends, .. } = connect(&self.kafka, &self.context, ClientRole::Producer).await?;
        self.producer = Some(Producer { topic, partitions: ends.len(), described_at: self.context.clock.now() });
        Ok(())
    }

    async fn find_added_partitions(&mut self) -> Result<(), Failure> {
        let now = self.context.clock.now();
        let Some(producer) = self.producer.as_mut().filter(|it| now > it.described_at + DESCRIBE_EVERY) else {
            return Ok(());
        };
        producer.described_at = now;
        if producer.topic.describe(&[]).await?.partitions > producer.partitions {
            self.open_producer().await?;
        }
        Ok(())
    }

    async fn send_rows(&self, rows: Rows) -> Result<Vec<Refused>, Failure> {
        let mut stack: Vec<Rows> = rows.chunks(QUEUED_MAX).rev().map(<[_]>::to_vec).collect();
        let mut refused = Vec::new();
        while let Some(mut part) = stack.pop() {
            let failed = self.deliver(part.clone()).await?;
            if part.len() <= 1 || failed.is_empty() {
                refused.extend(failed.into_iter().map(|(index, reason)| Refused::bad_row(index, reason.into())));
                continue;
            }

            // Kafka may have accepted a later version of a refused key, which must be its last record again.
            let mut keys = BTreeSet::new();
            part.retain(|(index, row)| {
                keys.extend(failed.get(index).map(|_| row.key.clone()));
                keys.contains(&row.key)
            });
            stack.extend([part.split_off(part.len() / 2), part]);
        }
        Ok(refused)
    }

    /// Sends rows once. Returns the indexes of the refused ones, with the reasons.
    async fn deliver(&self, rows: Rows) -> Result<BTreeMap<usize, &'static str>, Failure> {
        let producer = self.producer.as_ref().expect("the runner resumes before it sends");
        let topic = &producer.topic;
        let partitions = producer.partitions;
        let writer = self.writer();
        let mut pending = rows.len();

        let produce = move |client: &Client| {
            rows.iter().for_each(|(index, row)| client.produce(*index, row, writer, partitions));
            Ok(())
        };
        topic.run(produce).await?;

        let mut failed = BTreeMap::new();
        let mut answered_at = self.context.clock.now();
        while pending > 0 {
            let reports = topic.run(Client::reports).await?;
            self.watch(&mut answered_at, !reports.is_empty(), || topic.explain(Code::MessageTimedOut))?;
            pending -= reports.len();
            for (index, code) in reports.into_iter().filter(|(_, code)| *code != Code::NoError) {
                failed.insert(index, refusal(code).ok_or_else(|| Failure::restart(topic.explain(code)))?);
            }
        }
        Ok(failed)
    }

    /// Reports a silence of Kafka, and fails after a long one.
    fn watch(&self, answered_at: &mut Instant, has_answer: bool, why: impl Fn() -> String) -> Result<(), Failure> {
        let now = self.context.clock.now();
        if has_answer {
            *answered_at = now;
        } else if now > *answered_at + SILENCE_MAX {
            return Err(Failure::restart(why()));
        } else if now > *answered_at + SILENCE_SHOWN {
            self.context.error.set(why());
        }
        Ok(())
    }

    /// Repeats the search of the last sweep if a frozen runner may have added keys since.
    async fn delete_late_keys(&mut self) -> Result<(), Failure> {
        let (Some(unfenced), Some(producer)) = (&mut self.unfenced, &self.producer) else { return Ok(()) };
        let sweep = unfenced.sweep;
        if unfenced.have_grown(&producer.topic, self.context.clock.now()).await {
            self.delete_stale_keys(sweep).await?;
        }
        Ok(())
    }

    async fn delete_stale_keys(&mut self, sweep: Timestamp) -> Result<(), Failure> {
        let began = self.context.clock.now();
        let mut unfenced_ends = None;
        let mut search = StaleKeySearch::new(self.writer(), sweep, SEARCH_BYTES_MAX);
        while !search.is_done() {
            let ends;
            (search, ends) = self.read_topic(search).await?;
            let unfenced = ends.into_iter().enumerate().filter(|(partition, _)| !search.has_own_record(*partition));
            unfenced_ends.get_or_insert_with(|| unfenced.collect());

            for keys in search.end_pass().chunks(QUEUED_MAX) {
                let rows = keys.iter().cloned().map(|key| Row { key, timestamp: sweep, value: None, expires_ms: None });
                if let Some(refused) = self.send_rows(rows.enumerate().collect()).await?.pop() {
                    return Err(Failure::stop(format!("the sweep cannot delete a key, because {}", refused.reason)));
                }
            }
        }

        let now = self.context.clock.now();
        self.unfenced = unfenced_ends.and_then(|ends| UnfencedPartitions::found(sweep, ends, began, now));
        Ok(())
    }

    /// Makes one pass of a search. Also returns the ends of the partitions before it.
    async fn read_topic(&self, mut search: StaleKeySearch) -> Result<(StaleKeySearch, Vec<u64>), Failure> {
        let Connected { topic, ends, .. } = connect(&self.kafka, &self.context, ClientRole::Searcher).await?;
        let oldest = topic.offsets(ends.len(), Edge::Oldest).await?;

        let mut unread = BTreeMap::new();
        for (partition, (oldest, &end)) in oldest.into_iter().zip(&ends).enumerate() {
            if oldest < end {
                topic.run(move |client| client.start(partition, oldest)).await?;
                unread.insert(partition, end);
            }
        }

        let mut answered_at = self.context.clock.now();
        while !unread.is_empty() {
            let has_answer;
            let step = move |client: &Client| Ok((read(client, &mut search, &mut unread)?, search, unread));
            (has_answer, search, unread) = topic.run(step).await?;
            self.watch(&mut answered_at, has_answer, || topic.explain(Code::OperationTimedOut))?;
        }
        Ok((search, ends))
    }
}

/// Shows new records to a search, and removes the partitions that reach their ends. Returns whether any arrived.
fn read(client: &Client, search: &mut StaleKeySearch, unread: &mut BTreeMap<usize, u64>) -> Result<bool, Code> {
    let mut outcome = Ok(false);
    client.fetch(&mut |fetched| {
        let (partition, next) = match fetched {
            Fetched::Record(message) => {
                search.note(&message);
                (message.partition, message.offset + 1)
            }
            Fetched::End(partition, offset) => (partition, offset),
            Fetched::Lost(_) => {
                outcome = Err(Code::OffsetOutOfRange);
                return false;
            }
        };

        if unread.get(&partition).is_some_and(|end| *end <= next) {
            unread.remove(&partition);
        }
        outcome = Ok(true);
        true
    })?;
    outcome
}

/// The reason of a dead letter, if a record of the batch has caused the error.
fn refusal(code: Code) -> Option<&'static str> {
    match code {
        Code::MessageSizeTooLarge | Code::MessageBatchTooLarge => {
            Some("the record is too large for the topic: raise its `max.message.bytes`")
        }
        Code::InvalidRecord | Code::InvalidDifferentRecord => {
            Some("the topic refuses the record as invalid: see the logs of the brokers")
        }
        _ => None,
    }
}

impl Sink for TopicSink {
    fn resume(&mut self, saved: Position) -> BoxFuture<'_, Result<Position, Failure>> {
        Box::pin(async move {
            self.open_producer().await?;
            let now = self.context.clock.now();
            self.unfenced = saved.unfenced_sweep.map(|sweep| UnfencedPartitions::resumed(sweep, now));
            Ok(saved)
        })
    }

    fn unfenced_sweep(&self) -> Option<Timestamp> {
        self.unfenced.as_ref().map(|unfenced| unfenced.sweep)
    }

    fn send<'a>(&'a mut self, records: &'a [Record], _: &'a Position) -> BoxFuture<'a, Result<Sent, Failure>> {
        Box::pin(async move {
            self.delete_late_keys().await?;

            let mut rows = Vec::new();
            for (index, record) in records.iter().enumerate() {
                match record {
                    Record::Row(row) => rows.push((index, row.clone())),
                    Record::SweepBegin(_) => {}
                    Record::SweepEnd(version) => self.delete_stale_keys(*version).await?,
                }
            }

            if !rows.is_empty() {
                self.find_added_partitions().await?;
            } else if let Some(producer) = &self.producer {
                // The errors of an idle producer would accumulate in its queue.
                producer.topic.run(|client| client.serve(0)).await?;
            }
            self.send_rows(rows).await.map(Sent::Delivered)
        })
    }
}
