//! Reads the body of a gRPC request. It copies bytes only if they span several frames.

use bytes::{Buf, Bytes};
use http_body_util::BodyExt;
use tonic::body::Body;
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{Error, Reason, Result};

use super::budget::Reservation;
use super::shape::{MessageShape, unreadable};
use crate::service::deadline;
use crate::service::edge::Edge;

/// A gRPC message follows a byte that says whether it is compressed, and four bytes with its length.
pub const PREFIX_BYTES: usize = 5;

/// The body of a request.
pub struct BodyReader {
    pub(super) edge: Edge,
    body: Body,
    /// The bytes that have arrived, and were not read yet.
    chunk: Bytes,
    /// When the message must be complete. The first wait for its bytes sets this, so a stalled sender returns its memory.
    deadline: Option<Instant>,
}

impl BodyReader {
    /// Wraps a body that is still unread.
    pub fn new(edge: Edge, body: Body) -> BodyReader {
        BodyReader { edge, body, chunk: Bytes::new(), deadline: None }
    }

    /// Reads the message of a unary call, with its prefix. The reservation also covers the decoded lists.
    ///
    /// Errors: `BATCH_TOO_LARGE`, `INVALID_REQUEST`, `OVERLOADED`, `DEADLINE_EXCEEDED`.
    pub async fn only_message(mut self, shape: &MessageShape, bytes_max: usize) -> Result<(Bytes, Reservation)> {
        let not_one = || Error::invalid("the call must have exactly one message");
        let length = self.peek_length(bytes_max).await?.ok_or_else(not_one)?;

        let mut memory = self.edge.budget().reservation();
        memory.grow(length)?;
        let framed = self.take(PREFIX_BYTES + length).await?;
        if !self.chunk.is_empty() || self.next_chunk_in_time().await?.is_some() {
            return Err(not_one());
        }

        // tonic refuses a compressed message, and tells the client which encodings it knows.
        if framed[0] == 0 {
            memory.grow(shape.weigh(&framed[PREFIX_BYTES..], self.edge.limits())?)?;
        }
        Ok((framed, memory))
    }

    /// Waits for the next message and returns its length. The prefix stays unread. `None` at the end of the body.
    pub(super) async fn peek_length(&mut self, bytes_max: usize) -> Result<Option<usize>> {
        self.restart_timeout();
        while self.chunk.len() < PREFIX_BYTES {
            self.chunk = match (self.next_chunk().await?, self.chunk.is_empty()) {
                (Some(next), true) => next,
                (Some(next), false) => [&self.chunk[..], &next[..]].concat().into(),
                (None, true) => return Ok(None),
                (None, false) => return Err(incomplete()),
            };
        }

        let length = (&self.chunk[1..]).get_u32() as usize;
        if length > bytes_max {
            let text = format!("the message is too long: it has {length} bytes, and at most {bytes_max} are allowed");
            return Err(Error::new(Reason::BatchTooLarge, text));
        }
        Ok(Some(length))
    }

    /// Starts the time limit for a message again, at the next wait for its bytes.
    pub(super) fn restart_timeout(&mut self) {
        self.deadline = None;
    }

    /// Reads bytes of a message. The caller has reserved their memory.
    pub(super) async fn take(&mut self, length: usize) -> Result<Bytes> {
        if length <= self.chunk.len() {
            return Ok(self.chunk.split_to(length));
        }
        let mut whole = Vec::with_capacity(length);
        self.consume(length, |part| whole.extend_from_slice(part)).await?;
        Ok(whole.into())
    }

    /// Passes the next bytes of a message to `visit`, as they arrive.
    pub(super) async fn consume(&mut self, mut length: usize, mut visit: impl FnMut(&[u8])) -> Result<()> {
        while length > 0 {
            if self.chunk.is_empty() {
                self.chunk = self.next_chunk_in_time().await?.ok_or_else(incomplete)?;
            }
            let part = length.min(self.chunk.len());
            visit(&self.chunk[..part]);
            self.chunk.advance(part);
            length -= part;
        }
        Ok(())
    }

    async fn next_chunk_in_time(&mut self) -> Result<Option<Bytes>> {
        let until = *self.deadline.get_or_insert_with(|| self.edge.clock().now() + deadline::MAX);
        timeout_at(until, self.next_chunk()).await.unwrap_or_else(|| {
            let text = format!("the message did not arrive within {} s: send it again", deadline::MAX.as_secs());
            Err(Error::new(Reason::DeadlineExceeded, text))
        })
    }

    /// The next frame that has bytes.
    async fn next_chunk(&mut self) -> Result<Option<Bytes>> {
        while let Some(frame) = self.body.frame().await {
            if let Ok(data) = frame.map_err(|status| unreadable(status.message()))?.into_data()
                && !data.is_empty()
            {
                return Ok(Some(data));
            }
        }
        Ok(None)
    }
}

/// The error for a message or field that has fewer bytes than it announces.
pub(super) fn incomplete() -> Error {
    unreadable("it ends too early")
}
