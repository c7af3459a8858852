//! Sends the responses to many unary calls in one system call.
//!
//! One log entry or one confirmation of leadership completes many calls at once, and each call has a task of its own.
//! Without this module, each response costs two system calls:
//! - tokio runs the task that was woken last before all others. So the connection's task writes each response before
//!   the next call's task has run.
//! - The HTTP/2 library writes at once after a body of 256 bytes or more, and writes the trailers separately.
//!
//! [`Coalescing`] lets the other ready tasks run once before it writes a response. It sets no timer, so a lone call
//! does not wait. It does not delay the messages of open streams, such as pipelined calls and Raft's messages.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Position of the type in an HTTP/2 frame.
const TYPE_AT: usize = 3;
/// The type of the frame that begins a response.
const HEADERS: u8 = 1;
/// A write of this size does not wait for more responses. The HTTP/2 library's buffer has 16 KiB.
const ENOUGH_BYTES: usize = 8 << 10;

/// Wraps the stream to an HTTP/2 client.
#[derive(Debug)]
pub struct Coalescing<S> {
    stream: S,
    /// Whether the next write has already let other tasks run.
    has_yielded: bool,
    has_written: bool,
}

impl<S> Coalescing<S> {
    /// Wraps a new stream, before its first write.
    pub fn new(stream: S) -> Coalescing<S> {
        Coalescing { stream, has_yielded: false, has_written: false }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Coalescing<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Coalescing<S> {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[IoSlice::new(bytes)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        // A second slice is a large body, to which the library adds nothing. The rest of a partial write may look like
        // a HEADERS frame. The connection then yields once without need, which does no harm.
        let may_grow = matches!(slices, [bytes] if bytes.len() < ENOUGH_BYTES && bytes.get(TYPE_AT) == Some(&HEADERS));
        if may_grow && !self.has_yielded {
            self.has_yielded = true;
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }

        let written = ready!(Pin::new(&mut self.stream).poll_write_vectored(cx, slices));
        self.has_yielded = false;
        self.has_written = true;
        Poll::Ready(written)
    }

    /// The HTTP/2 library asks when the connection begins, and then before each write. After a first answer of false,
    /// it copies bodies of up to 1 KiB into its buffer. After later answers of true, it writes a larger body together
    /// with its frame's header.
    fn is_write_vectored(&self) -> bool {
        self.has_written && self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use bytes::Bytes;
    use futures::future::join_all;
    use tokio::io::DuplexStream;
    use tokio::sync::Barrier;
    use tonic::codegen::http;
    use trivet_base::runtime::spawn;

    use super::*;

    /// Counts the writes that would be system calls.
    struct Counting(DuplexStream, Arc<AtomicUsize>);

    impl AsyncRead for Counting {
        fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
            Pin::new(&mut self.0).poll_read(cx, buffer)
        }
    }

    impl AsyncWrite for Counting {
        fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
            self.poll_write_vectored(cx, &[IoSlice::new(bytes)])
        }

        fn poll_write_vectored(
            mut self: Pin<&mut Self>,
            cx: &mut Context<'_>,
            slices: &[IoSlice<'_>],
        ) -> Poll<io::Result<usize>> {
            let written = ready!(Pin::new(&mut self.0).poll_write_vectored(cx, slices));
            self.1.fetch_add(1, Ordering::Relaxed);
            Poll::Ready(written)
        }

        fn is_write_vectored(&self) -> bool {
            true
        }

        fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            Pin::new(&mut self.0).poll_flush(cx)
        }

        fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
            Pin::new(&mut self.0).poll_shutdown(cx)
        }
    }

    /// Answers `calls` calls at the same moment, each from a task of its own and with a body of `bytes` bytes. Returns
    /// the number of writes after that moment.
    async fn writes_for<S>(wrap: fn(Counting) -> S, calls: usize, bytes: usize) -> usize
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let (near, far) = tokio::io::duplex(1 << 20);
        let writes = Arc::new(AtomicUsize::new(0));
        let all_arrived = Arc::new(Barrier::new(calls));
        let stream = wrap(Counting(far, writes.clone()));
        let counted = writes.clone();
        spawn(async move {
            let mut connection = h2::server::handshake(stream).await.unwrap();
            while let Some(Ok((_, mut respond))) = connection.accept().await {
                let all_arrived = all_arrived.clone();
                let counted = counted.clone();
                spawn(async move {
                    if all_arrived.wait().await.is_leader() {
                        counted.store(0, Ordering::Relaxed);
                    }
                    let mut body = respond.send_response(http::Response::new(()), false).unwrap();
                    body.send_data(Bytes::from(vec![7; bytes]), false).unwrap();
                    body.send_trailers(http::HeaderMap::new()).unwrap();
                });
            }
        });
        let (mut client, connection) = h2::client::handshake(near).await.unwrap();
        spawn(connection);
        let request = || http::Request::post("http://node/call").body(()).unwrap();
        let responses: Vec<_> = (0..calls).map(|_| client.send_request(request(), true).unwrap().0).collect();
        for response in join_all(responses).await {
            let mut body = response.unwrap().into_body();
            let mut received = Vec::new();
            while let Some(part) = body.data().await {
                received.extend(part.unwrap());
            }
            assert_eq!(received, vec![7; bytes]);
            assert!(body.trailers().await.unwrap().is_some());
        }
        writes.load(Ordering::Relaxed)
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn responses_that_are_ready_together_share_a_write() {
        let plain = writes_for(|plain| plain, 24, 300).await;
        let coalesced = writes_for(Coalescing::new, 24, 300).await;
        assert!(plain >= 24 && coalesced <= 3, "{plain} writes without coalescing, {coalesced} with it");
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn a_large_body_shares_a_write_with_the_header_of_its_frame() {
        assert_eq!(writes_for(Coalescing::new, 1, 8_000).await, 2, "only the trailers need a second write");
    }
}
