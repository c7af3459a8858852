//! Writes and reads a topic as another application would.

use std::time::Duration;

use futures::executor::block_on;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::error::KafkaError;
use rdkafka::message::{Headers, OwnedHeaders, OwnedMessage};
use rdkafka::producer::{FutureProducer, FutureRecord, Producer};
use rdkafka::{ClientConfig, Message, Offset, TopicPartitionList};

pub const WITHIN: Duration = Duration::from_secs(60);

/// A partition, a key and a value.
pub type Entry<'a> = (i32, &'a str, Option<&'a str>);

pub struct Topic {
    pub settings: ClientConfig,
    pub name: String,
}

impl Topic {
    pub fn producer(&self, more: &[(&str, &str)]) -> FutureProducer {
        let mut settings = self.settings.clone();
        settings.extend(more.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())));
        settings.create().expect("a producer")
    }

    pub fn send(&self, entries: &[Entry<'_>]) {
        self.send_by(&self.producer(&[]), entries, None);
    }

    pub fn send_by(&self, producer: &FutureProducer, entries: &[Entry<'_>], headers: Option<&OwnedHeaders>) {
        for &(partition, key, payload) in entries {
            let record = FutureRecord { payload, headers: headers.cloned(), ..FutureRecord::to(&self.name) };
            let delivery = producer.send_result(record.key(key).partition(partition)).expect("queued");
            block_on(delivery).expect("a report").expect("delivered");
        }
    }

    /// Sends records in a transaction, and leaves it open.
    pub fn begin(&self, entries: &[Entry<'_>]) -> FutureProducer {
        let producer = self.producer(&[("transactional.id", &self.name)]);
        producer.init_transactions(WITHIN).and_then(|()| producer.begin_transaction()).expect("a transaction");
        self.send_by(&producer, entries, None);
        producer
    }

    /// All records of a topic with this many partitions.
    pub fn read(&self, partitions: i32) -> Vec<OwnedMessage> {
        let mut settings = self.settings.clone();
        settings.set("group.id", "test").set("enable.auto.commit", "false").set("enable.partition.eof", "true");
        let consumer: BaseConsumer = settings.set("fetch.wait.max.ms", "10").create().expect("a consumer");
        let mut all = TopicPartitionList::new();
        all.add_partition_range(&self.name, 0, partitions - 1);
        all.set_all_offsets(Offset::Beginning).and_then(|()| consumer.assign(&all)).expect("assigned");
        let (mut records, mut ended) = (Vec::new(), 0);
        while ended < partitions {
            match consumer.poll(WITHIN).expect("an answer") {
                Err(KafkaError::PartitionEOF(_)) => ended += 1,
                other => records.push(other.expect("a record").detach()),
            }
        }
        records
    }
}

pub fn header(record: &OwnedMessage, name: &str) -> Option<String> {
    Some(record.headers()?.iter().find(|header| header.key == name)?.value?.escape_ascii().to_string())
}

/// `KEY=VALUE`, or `-KEY` for a tombstone.
pub fn shown(record: &OwnedMessage) -> String {
    let key = record.key().expect("a key").escape_ascii();
    record.payload().map_or(format!("-{key}"), |value| format!("{key}={}", value.escape_ascii()))
}
