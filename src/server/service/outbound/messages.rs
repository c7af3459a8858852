//! Encodes the messages of a stream.
//!
//! tonic keeps the buffer of a stream's largest message until the stream ends. A thousand idle streams that have each
//! sent one page would hold a gigabyte, which no budget counts. Here, a large frame takes its buffer along.

use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::Body;
use bytes::{BufMut, Bytes, BytesMut};
use futures::stream::{self, BoxStream, Stream, StreamExt};
use http_body::Frame;
use http_body_util::StreamBody;
use parking_lot::Mutex;
use prost::Message;
use tonic::codegen::http;
use tonic::{Response, Status};

use crate::service::inbound::PREFIX_BYTES;

/// Small frames share allocations of this size.
const BUFFER_BYTES: usize = 8 << 10;
/// Messages that are ready join one frame until it has this size. A stream keeps no buffer of such a frame.
const FRAME_BYTES: usize = 32 << 10;

/// Carries the body of a response past tonic, as an extension.
#[derive(Clone)]
pub(super) struct EncodedBody(Arc<Mutex<Body>>);

impl EncodedBody {
    /// Takes the body out of a response of [`streamed`].
    pub(super) fn take(extensions: &mut http::Extensions) -> Option<Body> {
        extensions.remove::<EncodedBody>().map(|encoded| std::mem::take(&mut *encoded.0.lock()))
    }
}

/// The response of a method whose stream can have large messages. Its service must be `counted`.
pub fn streamed<T: Message + 'static>(
    messages: impl Stream<Item = Result<T, Status>> + Send + 'static,
) -> Response<BoxStream<'static, Result<T, Status>>> {
    let mut encoder = MessageEncoder { messages: Some(messages.boxed()), buffer: BytesMut::new(), end: None };
    let frames = stream::poll_fn(move |context| encoder.poll_frame(context)).map(Ok::<_, Status>);

    let mut response = Response::new(stream::empty().boxed());
    response.extensions_mut().insert(EncodedBody(Arc::new(Mutex::new(Body::new(StreamBody::new(frames))))));
    response
}

/// The frame that ends a call with this status.
pub(super) fn trailers(status: Status) -> Frame<Bytes> {
    let (mut head, ()) = status.into_http::<()>().into_parts();
    head.headers.remove(http::header::CONTENT_TYPE);
    Frame::trailers(head.headers)
}

struct MessageEncoder<T> {
    /// `None` after the last message.
    messages: Option<BoxStream<'static, Result<T, Status>>>,
    buffer: BytesMut,
    /// How the messages have ended, until the trailers are sent.
    end: Option<Status>,
}

impl<T: Message> MessageEncoder<T> {
    fn poll_frame(&mut self, context: &mut Context<'_>) -> Poll<Option<Frame<Bytes>>> {
        while self.buffer.len() < FRAME_BYTES
            && let Some(messages) = &mut self.messages
            && let Poll::Ready(next) = messages.poll_next_unpin(context)
        {
            match next {
                Some(Ok(message)) => self.encode(&message),
                Some(Err(status)) => self.finish(status),
                None => self.finish(Status::ok("")),
            }
        }

        match self.buffer.len() {
            0 if self.messages.is_some() => Poll::Pending,
            0 => Poll::Ready(self.end.take().map(trailers)),
            1..FRAME_BYTES => Poll::Ready(Some(Frame::data(self.buffer.split().freeze()))),
            _ => Poll::Ready(Some(Frame::data(std::mem::take(&mut self.buffer).freeze()))),
        }
    }

    fn encode(&mut self, message: &T) {
        let length = message.encoded_len();
        if !self.buffer.try_reclaim(PREFIX_BYTES + length) {
            self.buffer.reserve(BUFFER_BYTES.max(PREFIX_BYTES + length));
        }

        self.buffer.put_u8(0);
        self.buffer.put_u32(u32::try_from(length).expect("the limits keep a message far below 4 GiB"));
        message.encode_raw(&mut self.buffer);
    }

    fn finish(&mut self, status: Status) {
        self.messages = None;
        self.end = Some(status);
    }
}
