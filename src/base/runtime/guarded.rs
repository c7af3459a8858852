//! A stream with a guard. The guard is dropped with the stream, and can close the stream from outside.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::OwnedSemaphorePermit;

/// Something that a stream holds while it is open, such as a connection permit. It is dropped with the stream.
pub trait Guard: Unpin {
    /// Checks whether the stream may be read further. Called before each read. An error closes the stream. If the
    /// result can change while a read waits for data, the implementation must wake `context` when the result changes.
    fn may_read(&self, _context: &mut Context<'_>) -> io::Result<()> {
        Ok(())
    }
}

/// A permit of a semaphore that bounds the number of open streams.
impl Guard for OwnedSemaphorePermit {}

/// A stream with its guard.
#[derive(Debug)]
pub struct Guarded<S, G> {
    stream: S,
    guard: G,
}

impl<S, G> Guarded<S, G> {
    /// Combines a stream with its guard.
    pub fn new(stream: S, guard: G) -> Guarded<S, G> {
        Guarded { stream, guard }
    }

    /// The guard, which lives as long as the stream.
    pub fn guard(&self) -> &G {
        &self.guard
    }

    /// The stream without its guard.
    pub fn stream(&self) -> &S {
        &self.stream
    }
}

impl<S: AsyncRead + Unpin, G: Guard> AsyncRead for Guarded<S, G> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.guard.may_read(cx)?;
        Pin::new(&mut self.stream).poll_read(cx, buffer)
    }
}

impl<S: AsyncWrite + Unpin, G: Unpin> AsyncWrite for Guarded<S, G> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
