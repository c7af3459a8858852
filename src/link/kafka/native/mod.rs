//! The calls of librdkafka. They block, so callers make them on the blocking pool. Dropping a client does not block.
//!
//! The clients of the crate `rdkafka` accept no resolver, which the allow list needs. They also hide the id of a topic
//! and the offset at the end of a partition, and assign partitions only with a consumer group. So this module uses the
//! crate's bindings of the C interface.

mod callbacks;
mod client;
mod failure;
mod metadata;
mod records;

pub use rdkafka::bindings::rd_kafka_AclOperation_t as Right;
pub use rdkafka::types::RDKafkaErrorCode as Code;

pub use self::client::{Client, ClientRole, address};
pub use self::metadata::{Edge, TopicDescription};

/// An object of librdkafka, and the function that destroys it. The pointer may be null.
struct Owned<T>(*mut T, unsafe extern "C" fn(*mut T));

impl<T> Drop for Owned<T> {
    fn drop(&mut self) {
        if !self.0.is_null() {
            // SAFETY: this value is the only owner of the object.
            unsafe { self.1(self.0) }
        }
    }
}

/// An array of librdkafka, or `None` for a null pointer.
///
/// # Safety
///
/// The array must have this length, and must outlive the result.
unsafe fn slice<'a, T>(start: *const T, length: usize) -> Option<&'a [T]> {
    // SAFETY: the caller guarantees it.
    (!start.is_null()).then(|| unsafe { std::slice::from_raw_parts(start, length) })
}
