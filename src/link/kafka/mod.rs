//! Links from and to Kafka. Only builds with the cargo feature `kafka` have this module.
//!
//! | file | job |
//! |---|---|
//! | `native` | the calls of librdkafka, the allow list of brokers, and all unsafe code |
//! | `topic` | opens clients, and requests the partitions and offsets of a topic |
//! | `message` | a record of a topic, and the headers that a link writes |
//! | `source` | a topic as the source of a link |
//! | `sample` | decodes a few records for `link check` |
//! | `progress` | turns records into events, and keeps what a cursor knows about a topic |
//! | `format` | turns the bytes of a record into a key and a document |
//! | `sink` | a topic as the target of a link |
//! | `stale` | finds the keys that a sweep has not sent |
//! | `unfenced` | watches the partitions to which only a frozen runner could add such keys |

mod format;
mod message;
mod native;
mod progress;
mod sample;
mod sink;
mod source;
mod stale;
#[cfg(test)]
mod tests;
mod topic;
mod unfenced;

pub use self::sink::{check, sink};
pub use self::source::source;
