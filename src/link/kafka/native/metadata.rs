//! Requests the description and the offsets of a topic.

use std::ffi::{CStr, c_int};
use std::ptr::null_mut;

use rdkafka::bindings::*;

use super::callbacks::code_at;
use super::{Client, Code, Owned, Right, slice};

/// How long a request may take.
const REQUEST_MS_MAX: c_int = 10_000;
/// How often a waiting request looks for failed connections.
const POLL_EVERY_MS: c_int = 50;

/// What Kafka says about a topic.
#[derive(Clone, Debug, Default)]
pub struct TopicDescription {
    /// The id, which changes if the topic is created again. Zero before Kafka 2.8.
    pub id: u128,
    /// The number of partitions.
    pub partitions: usize,
}

/// One end of a partition, with its number in Kafka's protocol.
#[derive(Clone, Copy)]
pub enum Edge {
    /// The offset of the oldest record.
    Oldest = -2,
    /// The offset after the last record that the client can read.
    End = -1,
}

impl Client {
    /// Describes the topic. Fails if the user lacks one of these rights, or if an unlisted broker has a replica.
    pub fn describe(&self, rights: &[Right]) -> Result<TopicDescription, Code> {
        let answer = self.request_description(!rights.is_empty())?;
        // SAFETY: all pointers belong to the answer, which lives until the end of the function.
        unsafe {
            succeeded(rd_kafka_event_error(answer.0).into())?;
            let result = rd_kafka_event_DescribeTopics_result(answer.0);
            let topic = *list(rd_kafka_DescribeTopics_result_topics, result).first().ok_or(Code::BadMessage)?;
            succeeded(rd_kafka_error_code(rd_kafka_TopicDescription_error(topic)).into())?;

            let mut count = 0;
            let granted =
                slice(rd_kafka_TopicDescription_authorized_operations(topic, &mut count).cast::<u32>(), count);
            // A user who gets an answer has the right to describe. So an empty list means that the broker reports none.
            let granted = granted.unwrap_or_default();
            if !granted.is_empty() && rights.iter().any(|right| !granted.contains(&(*right as u32))) {
                return Err(Code::TopicAuthorizationFailed);
            }

            let partitions = list(rd_kafka_TopicDescription_partitions, topic);
            for &broker in partitions.iter().flat_map(|it| list(rd_kafka_TopicPartitionInfo_replicas, *it)) {
                // A broker that is down has no address.
                let host = rd_kafka_Node_host(broker);
                let port = rd_kafka_Node_port(broker);
                if !host.is_null() && !self.handles().shared.permits(CStr::from_ptr(host), port) {
                    return Err(Code::AllBrokersDown);
                }
            }

            let id = rd_kafka_TopicDescription_topic_id(topic);
            let halves = [rd_kafka_Uuid_most_significant_bits(id), rd_kafka_Uuid_least_significant_bits(id)];
            let [high, low] = halves.map(|half| u128::from(half.cast_unsigned()));
            Ok(TopicDescription { id: (high << 64) | low, partitions: partitions.len() })
        }
    }

    fn request_description(&self, with_rights: bool) -> Result<Owned<rd_kafka_event_t>, Code> {
        let handles = self.handles();
        let operation = rd_kafka_admin_op_t::RD_KAFKA_ADMIN_OP_DESCRIBETOPICS;
        self.serve(0)?;
        let client = handles.client.0;
        let outages = handles.shared.notes.lock().outages;

        // SAFETY: the request copies its arguments, and keeps its own reference to the queue.
        unsafe {
            let queue = Owned(rd_kafka_queue_new(client), rd_kafka_queue_destroy);
            let names = rd_kafka_TopicCollection_of_topic_names(&mut handles.name.as_ptr(), 1);
            let names = Owned(names, rd_kafka_TopicCollection_destroy);
            let options = Owned(rd_kafka_AdminOptions_new(client, operation), rd_kafka_AdminOptions_destroy);
            rd_kafka_AdminOptions_set_request_timeout(options.0, REQUEST_MS_MAX, null_mut(), 0);
            rd_kafka_AdminOptions_set_include_authorized_operations(options.0, with_rights.into());
            rd_kafka_DescribeTopics(client, names.0, options.0, queue.0);

            for _ in 0..REQUEST_MS_MAX / POLL_EVERY_MS {
                let answer = Owned(rd_kafka_queue_poll(queue.0, POLL_EVERY_MS), rd_kafka_event_destroy);
                self.serve(0)?;
                if !answer.0.is_null() {
                    return Ok(answer);
                }
                if handles.shared.notes.lock().outages > outages {
                    return Err(Code::AllBrokersDown);
                }
            }
        }
        Err(Code::OperationTimedOut)
    }

    /// One end of each partition. Sends one request to each leader.
    pub fn offsets(&self, partitions: usize, edge: Edge) -> Result<Vec<u64>, Code> {
        let handles = self.handles();
        let count = i32::try_from(partitions).map_err(|_| Code::BadMessage)?;
        // SAFETY: the list has room for all entries, so their addresses stay valid.
        unsafe {
            let list = Owned(rd_kafka_topic_partition_list_new(count), rd_kafka_topic_partition_list_destroy);
            let add = |partition| rd_kafka_topic_partition_list_add(list.0, handles.name.as_ptr(), partition);
            let entries: Vec<_> = (0..count).map(add).collect();
            entries.iter().for_each(|&entry| (*entry).offset = edge as i64);

            let code = rd_kafka_offsets_for_times(handles.client.0, list.0, REQUEST_MS_MAX);
            self.serve(0).and(succeeded(code.into()))?;
            let offset = |entry: *mut rd_kafka_topic_partition_t| {
                succeeded(code_at(&raw const (*entry).err))?;
                u64::try_from((*entry).offset).map_err(|_| Code::LeaderNotAvailable)
            };
            entries.into_iter().map(offset).collect()
        }
    }
}

fn succeeded(code: Code) -> Result<(), Code> {
    if code == Code::NoError { Ok(()) } else { Err(code) }
}

/// Calls a function that returns an array and its length.
///
/// # Safety
///
/// The owner must outlive the result.
unsafe fn list<'a, O, T>(get: unsafe extern "C" fn(*const O, *mut usize) -> *mut T, owner: *const O) -> &'a [T] {
    let mut count = 0;
    // SAFETY: the caller guarantees it.
    unsafe { slice(get(owner, &mut count).cast_const(), count).unwrap_or_default() }
}
