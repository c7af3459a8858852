//! Recognises the *late* records of a partition: those that a replaced runner has written after its successor.
//!
//! A program that merges partitions into another topic mixes the writers too, but keeps the order of each key. Records of
//! 0.4.0 do not say whether they are such copies. So one of them is late only if a successor has written its key. If it is
//! applied although it is no copy, the successor will still send that key.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use trivet_base::types::LinkId;

use super::message::{Message, Origin, Writer};

/// Maximum number of remembered keys in all partitions. They take about 16 MiB.
const KEYS_MAX: usize = 500_000;

/// The place of a record among those of other writers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Order {
    /// It takes effect.
    InTime,
    /// It takes effect, and is the first one of this newest writer.
    First(Writer),
    /// It has no effect.
    Late,
    /// It is late or a copy.
    Unknown,
}

/// The writers of all partitions.
#[derive(Default)]
pub struct Writers {
    partitions: Vec<Partition>,
    /// For records without an origin: the greatest token, by the hash of partition, link and key.
    tokens: BTreeMap<u64, u64>,
}

struct Partition {
    newest: Writer,
    /// [`Writers::tokens`] has all keys of the writers after this one.
    forgotten: Writer,
    /// A link that is known to write to this partition itself.
    direct: Option<LinkId>,
}

impl Writers {
    /// Adds the next partition, with the newest writer that earlier starts have seen.
    pub fn add_partition(&mut self, newest: Writer) {
        self.partitions.push(Partition { newest, forgotten: newest, direct: None });
    }

    /// Notes the next record of its partition.
    pub fn note(&mut self, message: &Message<'_>) -> Order {
        let Some(writer) = message.direct_writer() else { return Order::InTime };
        let has_newer_record = message.origin == Origin::Unknown && self.note_key(message, writer) > writer.token;
        let partition = &mut self.partitions[message.partition];
        if message.origin == Origin::Here {
            partition.direct = Some(writer.link);
        }

        if writer > partition.newest {
            partition.newest = writer;
            Order::First(writer)
        } else if !partition.newest.replaces(writer) {
            Order::InTime
        } else if has_newer_record || partition.direct == Some(writer.link) {
            Order::Late
        } else if writer >= partition.forgotten {
            Order::InTime
        } else {
            Order::Unknown
        }
    }

    /// Returns the greatest known token of the record's key.
    fn note_key(&mut self, message: &Message<'_>, writer: Writer) -> u64 {
        if self.tokens.len() == KEYS_MAX {
            self.tokens.clear();
            self.partitions.iter_mut().for_each(|partition| partition.forgotten = partition.newest);
        }

        let mut hasher = DefaultHasher::new();
        (message.partition, writer.link.0, message.key).hash(&mut hasher);
        let token = self.tokens.entry(hasher.finish()).or_default();
        *token = writer.token.max(*token);
        *token
    }
}
