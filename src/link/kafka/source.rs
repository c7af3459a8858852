//! A topic as the source of a link.
//!
//! The link reads all partitions itself. It joins no consumer group and commits no offsets, because the shards store
//! its position. A broker answers the requests of a connection in order, so requests for offsets have their own client.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::Instant;

use super::format::{RecordDecoder, document_without_excluded};
use super::native::{Client, ClientRole, Code, Edge, Right};
use super::progress::{TopicProgress, check_identity, cursor, identity};
use super::sample;
use super::topic::{Connected, Topic};
use crate::connections::Kafka;
use crate::context::{Context, Failure};
use crate::source::{CHUNK_BYTES_MAX, Call, Cursor, Event, Log, Scope, Source, Tables};

/// librdkafka retries a fetch without end. So a log that is silent for this long checks that all leaders answer.
const SILENCE_MAX: Duration = Duration::from_secs(2);

/// Connects to the topic of a link, and checks that the link can read it.
pub async fn source(kafka: &Kafka, scope: Scope) -> Result<Box<dyn Source>, Failure> {
    let context = scope.context;
    let decoder = RecordDecoder::new(&context)?;
    let Connected { topic, id, ends } =
        Topic::connect(kafka, &context, ClientRole::Consumer, &[Right::RD_KAFKA_ACL_OPERATION_READ]).await?;
    if context.is_check() {
        sample::show(&topic, &ends, decoder.clone(), &context).await?;
    }

    let inspector = Arc::new(Inspector { topic, context, id, partitions: AtomicUsize::new(ends.len()) });
    Ok(Box::new(TopicSource { kafka: kafka.clone(), decoder, inspector }))
}

struct TopicSource {
    kafka: Kafka,
    decoder: RecordDecoder,
    inspector: Arc<Inspector>,
}

/// Requests offsets for the source and for its log.
struct Inspector {
    topic: Topic,
    context: Context,
    id: u128,
    /// The greatest number of partitions that a broker has reported.
    partitions: AtomicUsize,
}

impl Inspector {
    async fn offsets(&self, edge: Edge) -> Result<Vec<u64>, Failure> {
        let found = self.topic.describe(&[]).await?;
        check_identity(&self.context.name, &Cursor::from_iter([identity(self.id)]), found.id)?;
        let partitions = self.partitions.fetch_max(found.partitions, Relaxed).max(found.partitions);
        self.topic.offsets(partitions, edge).await
    }
}

impl Source for TopicSource {
    fn begin(&self) -> Call<'_, Cursor> {
        Box::pin(async {
            self.decoder.warnings.forget_earlier();
            let mut oldest = cursor(&self.inspector.offsets(Edge::Oldest).await?);
            oldest.add(&identity(self.inspector.id));
            Ok(oldest)
        })
    }

    fn follow<'a>(&'a self, from: &'a Cursor, applied: &'a Cursor) -> Call<'a, Box<dyn Log>> {
        Box::pin(async move {
            let inspector = self.inspector.clone();
            let link = &self.inspector.context.name;
            check_identity(link, applied, inspector.id)?;

            let progress = TopicProgress::new(link, self.decoder.clone(), from.clone(), applied.clone());
            progress.check_ends(&inspector.offsets(Edge::End).await?)?;

            let topic = Topic::open(&self.kafka, &inspector.context, ClientRole::Consumer).await?;
            let progress = Arc::new(Mutex::new(progress));
            let mut log = TopicLog { topic, inspector, progress, partitions: 0, failure: None };
            log.add_partitions().await?;
            Ok(Box::new(log) as Box<dyn Log>)
        })
    }

    fn end(&self) -> Call<'_, Cursor> {
        Box::pin(async { Ok(cursor(&self.inspector.offsets(Edge::End).await?)) })
    }

    fn without_excluded(&self, document: &[u8]) -> Option<Bytes> {
        document_without_excluded(str::from_utf8(document).ok()?, &self.inspector.context.link).map(Bytes::from)
    }

    fn tables(&self) -> Option<&dyn Tables> {
        None
    }
}

struct TopicLog {
    topic: Topic,
    inspector: Arc<Inspector>,
    progress: Arc<Mutex<TopicProgress>>,
    /// The number of started partitions.
    partitions: usize,
    /// The failure that follows the last events.
    failure: Option<Failure>,
}

impl TopicLog {
    async fn add_partitions(&mut self) -> Result<(), Failure> {
        let oldest = self.inspector.offsets(Edge::Oldest).await?;
        if oldest.len() > self.partitions {
            // This request makes the consumer learn the leaders of the new partitions.
            self.topic.offsets(oldest.len(), Edge::Oldest).await?;
        }

        for (partition, oldest) in oldest.into_iter().enumerate().skip(self.partitions) {
            let offset = self.progress.lock().add_partition(oldest)?;
            self.topic.run(move |client| client.start(partition, offset)).await?;
            self.partitions += 1;
        }
        Ok(())
    }

    fn now(&self) -> Instant {
        self.inspector.context.clock.now()
    }
}

impl Log for TopicLog {
    fn next(&mut self) -> Call<'_, Vec<Event>> {
        Box::pin(async move {
            let mut events = Vec::new();
            let mut check_at = self.now() + SILENCE_MAX;
            while events.is_empty() {
                if let Some(failure) = &self.failure {
                    return Err(failure.clone());
                }
                if self.partitions < self.inspector.partitions.load(Relaxed) || check_at <= self.now() {
                    self.add_partitions().await?;
                    check_at = self.now() + SILENCE_MAX;
                }

                let progress = self.progress.clone();
                (events, self.failure) = self.topic.run(move |client| read(client, &mut progress.lock())).await?;
            }
            Ok(events)
        })
    }
}

/// The events that have arrived, and the failure after them.
fn read(client: &Client, progress: &mut TopicProgress) -> Result<(Vec<Event>, Option<Failure>), Code> {
    let mut events = Vec::new();
    let mut bytes = 0;
    let mut failure = None;
    client.fetch(&mut |fetched| {
        let first = events.len();
        failure = progress.read(fetched, &mut events).err();
        bytes += events[first..].iter().map(Event::bytes).sum::<usize>();
        failure.is_none() && bytes < CHUNK_BYTES_MAX
    })?;
    Ok((events, failure))
}
