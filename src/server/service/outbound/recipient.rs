//! The large frames that wait for one connection, and whether the connection sends them.
//!
//! The HTTP libraries take a frame whole and do not report its progress. But they write it without a copy. So a write makes
//! progress if its bytes lie in a waiting frame, and pings and small answers do not hide a stalled one.

use std::io::{self, IoSlice};
use std::ops::Range;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::task::{Context, Poll, ready};

use futures::task::AtomicWaker;
use parking_lot::Mutex;
use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

/// The kernel accepts no further bytes of a connection while this many are unsent.
const UNSENT_BYTES_MAX: u32 = 256 << 10;

/// Makes writes follow the reader closely. A send buffer of several MiB would hide a slow reader's progress for minutes.
pub fn show_progress(stream: &TcpStream) {
    // A failure does little harm: a node that is short of memory may then take a slow reader for a stalled one.
    let _ = SockRef::from(stream).set_tcp_notsent_lowat(UNSENT_BYTES_MAX);
}

/// A connection, as the budget of answers sees it.
#[derive(Debug, Default)]
pub struct Recipient {
    /// The addresses of the waiting frames, oldest first.
    frames: Mutex<Vec<Range<usize>>>,
    /// Number of checks that have found waiting frames since the last progress.
    idle_checks: AtomicU32,
    is_registered: AtomicBool,
    is_closed: AtomicBool,
    task: AtomicWaker,
}

impl Recipient {
    /// The size of the waiting frames.
    pub(super) fn bytes(&self) -> usize {
        self.frames.lock().iter().map(Range::len).sum()
    }

    /// Returns true only the first time.
    pub(super) fn register(&self) -> bool {
        !self.is_registered.swap(true, Relaxed)
    }

    /// Notes a frame that begins to wait.
    pub(super) fn add(&self, frame: &[u8]) {
        self.frames.lock().push(addresses(frame));
    }

    /// Notes a frame that was sent or cancelled.
    pub(super) fn remove(&self, frame: &[u8]) {
        let mut frames = self.frames.lock();
        let Some(at) = frames.iter().position(|waiting| *waiting == addresses(frame)) else { return };
        frames.remove(at);

        // A buffer may have copied a small frame, so that no write has shown its progress.
        if at == 0 {
            self.idle_checks.store(0, Relaxed);
        }
    }

    /// Counts a check. Returns how many have found waiting frames since the last progress.
    pub(super) fn note_check(&self) -> u32 {
        let frames = self.frames.lock();
        if frames.is_empty() { 0 } else { self.idle_checks.fetch_add(1, Relaxed).saturating_add(1) }
    }

    /// Makes all further reads and writes of the connection fail.
    pub(super) fn close(&self) {
        self.is_closed.store(true, Release);
        self.task.wake();
    }

    fn require_open(&self, context: &Context<'_>) -> io::Result<()> {
        // Register first, so that a close in between is not missed.
        self.task.register(context.waker());
        if self.is_closed.load(Acquire) { Err(io::ErrorKind::ConnectionAborted.into()) } else { Ok(()) }
    }

    fn note_write(&self, slices: &[IoSlice<'_>]) {
        if self.idle_checks.load(Relaxed) == 0 {
            return;
        }

        let frames = self.frames.lock();
        if slices.iter().any(|slice| frames.iter().any(|frame| frame.contains(&slice.as_ptr().addr()))) {
            self.idle_checks.store(0, Relaxed);
        }
    }
}

fn addresses(frame: &[u8]) -> Range<usize> {
    let start = frame.as_ptr().addr();
    start..start + frame.len()
}

/// The stream of a connection. It reports its progress to a [`Recipient`], and fails once that is closed.
pub struct Watched<S> {
    stream: S,
    recipient: Arc<Recipient>,
}

impl<S> Watched<S> {
    /// Wraps a stream. One task must do all its reads and writes.
    pub fn new(stream: S, recipient: Arc<Recipient>) -> Watched<S> {
        Watched { stream, recipient }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Watched<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.recipient.require_open(cx)?;
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Watched<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.recipient.require_open(cx)?;
        let written = ready!(Pin::new(&mut self.stream).poll_write(cx, bytes));
        self.recipient.note_write(&[IoSlice::new(bytes)]);
        Poll::Ready(written)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.recipient.require_open(cx)?;
        let written = ready!(Pin::new(&mut self.stream).poll_write_vectored(cx, slices));
        self.recipient.note_write(slices);
        Poll::Ready(written)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.recipient.require_open(cx)?;
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.recipient.require_open(cx)?;
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn the_kernel_accepts_little_more_than_a_reader_has_taken() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let reader = TcpStream::connect(listener.local_addr().expect("bound")).await.expect("connected");
        let (stream, _) = listener.accept().await.expect("accepted");
        show_progress(&stream);

        let mut stream = stream.into_std().expect("a socket");
        let accepted: usize = std::iter::from_fn(|| stream.write(&[0; 16 << 10]).ok()).sum();
        let received_max = SockRef::from(&reader).recv_buffer_size().expect("a size");
        assert!(accepted <= received_max + 2 * UNSENT_BYTES_MAX as usize, "{accepted} bytes");
    }
}
