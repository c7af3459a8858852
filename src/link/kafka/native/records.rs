//! Fetches and produces records.

use std::ffi::{CStr, c_int, c_void};
use std::ptr::{null, null_mut, without_provenance};

use rdkafka::bindings::rd_kafka_vtype_t::*;
use rdkafka::bindings::*;
use trivet_base::types::Row;

use super::callbacks::code_at;
use super::{Client, Code, Owned, slice};
use crate::kafka::message::{Fetched, Origin, TopicMessage, TopicWriter, stamp};
use crate::source::CHUNK_ROWS_MAX;

/// How long a call waits for its first record or report. A dropped link keeps its client for this long.
const WAIT_MS_MAX: c_int = 100;

impl Client {
    /// Starts to fetch a partition at an offset.
    pub fn start(&self, partition: usize, offset: u64) -> Result<(), Code> {
        let (Ok(partition), Ok(offset)) = (partition.try_into(), offset.try_into()) else {
            return Err(Code::InvalidArgument);
        };
        let handles = self.handles();
        // SAFETY: the objects are valid, and stop the partition before their destruction.
        if unsafe { rd_kafka_consume_start_queue(handles.topic.0, partition, offset, handles.queue.0) } != 0 {
            return Err(Code::InvalidArgument);
        }
        handles.started.lock().push(partition);
        Ok(())
    }

    /// Passes the records that have arrived to `take`, until it returns false or has got [`CHUNK_ROWS_MAX`].
    pub fn fetch(&self, take: &mut dyn FnMut(Fetched<'_>) -> bool) -> Result<(), Code> {
        self.serve(0)?;
        for taken in 0..CHUNK_ROWS_MAX {
            let wait_ms = if taken == 0 { WAIT_MS_MAX } else { 0 };
            // SAFETY: the queue is valid.
            let message = unsafe { rd_kafka_consume_queue(self.handles().queue.0, wait_ms) };
            if message.is_null() || !take(read(&Owned(message, rd_kafka_message_destroy), &self.handles().name)?) {
                break;
            }
        }
        Ok(())
    }

    /// Queues the record of a row, in a topic with this many partitions. Exactly one report with this number follows.
    pub fn produce(&self, number: usize, row: &Row, writer: TopicWriter, partitions: usize) {
        let handles = self.handles();
        let partitions = i32::try_from(partitions).unwrap_or(i32::MAX).max(1);
        let (value, length) = row.value.as_ref().map_or((null(), 0), |value| (value.as_ptr(), value.len()));

        // SAFETY: each tag precedes arguments of its types. librdkafka copies all bytes, and owns the headers of a
        // queued record.
        unsafe {
            let key = row.key.as_ptr().cast();
            let none = null_mut();
            let partition =
                rd_kafka_msg_partitioner_murmur2(handles.topic.0, key, row.key.len(), partitions, none, none);

            let headers = Owned(rd_kafka_headers_new(5), rd_kafka_headers_destroy);
            for (name, text) in writer.headers(row, &handles.name, partition) {
                rd_kafka_header_add(headers.0, name.as_ptr(), -1, text.as_ptr().cast(), text.len().cast_signed());
            }

            #[rustfmt::skip]
            let code = rd_kafka_producev(
                handles.client.0,
                RD_KAFKA_VTYPE_RKT, handles.topic.0,
                RD_KAFKA_VTYPE_PARTITION, partition,
                RD_KAFKA_VTYPE_MSGFLAGS, RD_KAFKA_MSG_F_COPY,
                RD_KAFKA_VTYPE_KEY, row.key.as_ptr(), row.key.len(),
                RD_KAFKA_VTYPE_VALUE, value, length,
                RD_KAFKA_VTYPE_HEADERS, headers.0,
                RD_KAFKA_VTYPE_OPAQUE, without_provenance::<c_void>(number),
                RD_KAFKA_VTYPE_END,
            );
            match code.into() {
                Code::NoError => std::mem::forget(headers),
                code => handles.shared.notes.lock().reports.push((number, code)),
            }
        }
    }

    /// The numbers and the results of the records whose delivery has ended since the last call.
    pub fn reports(&self) -> Result<Vec<(usize, Code)>, Code> {
        self.serve(WAIT_MS_MAX)?;
        let mut notes = self.handles().shared.notes.lock();
        if notes.reports.iter().any(|(_, code)| *code == Code::NoError) {
            // An old outage must not explain a later delay.
            notes.cause = None;
        }
        Ok(std::mem::take(&mut notes.reports))
    }
}

fn read<'a>(message: &'a Owned<rd_kafka_message_t>, topic: &CStr) -> Result<Fetched<'a>, Code> {
    let message = message.0;
    // SAFETY: the message is not null, and owns its key, its value and its headers.
    unsafe {
        let place = (usize::try_from((*message).partition), u64::try_from((*message).offset));
        let (partition, offset) = match (code_at(&raw const (*message).err), place) {
            (Code::NoError, (Ok(partition), Ok(offset))) => (partition, offset),
            (Code::NoError, _) => return Err(Code::BadMessage),
            (Code::PartitionEOF, (Ok(partition), Ok(offset))) => return Ok(Fetched::End(partition, offset)),
            (Code::AutoOffsetReset, (Ok(partition), _)) => return Ok(Fetched::Lost(partition)),
            (code, _) => return Err(code),
        };

        let mut headers = null_mut();
        rd_kafka_message_headers(message, &mut headers);
        let header = |name: &CStr| {
            let mut value = null();
            let mut length = 0;
            rd_kafka_header_get_last(headers, name.as_ptr(), &mut value, &mut length);
            slice(value.cast::<u8>(), length)
        };

        Ok(Fetched::Record(TopicMessage {
            partition,
            offset,
            time_ms: rd_kafka_message_timestamp(message, null_mut()),
            key: slice((*message).key.cast_const().cast(), (*message).key_len),
            value: slice((*message).payload.cast_const().cast(), (*message).len),
            stamp: if headers.is_null() { None } else { stamp(header) },
            origin: if headers.is_null() { Origin::Unknown } else { Origin::from_headers(header, topic, partition) },
        }))
    }
}
