//! Writes to the standard error without waiting for its reader.
//!
//! The reader of a log can stop: a log shipper, journald or a paused terminal. A direct write would then block its
//! thread, and soon every thread that logs. After [`start`], lines go into a bounded queue, and a thread of its own
//! writes them. Lines that do not fit are dropped and counted. Without `start`, [`write()`] writes directly.

use std::collections::VecDeque;
use std::io::{self, Write};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::{Condvar, Mutex};

/// Maximum size of the lines that wait for the reader.
const QUEUE_BYTES_MAX: usize = 1 << 20;
/// Longest wait of [`flush`].
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

static QUEUE: OnceLock<Option<Arc<LineQueue>>> = OnceLock::new();

/// Starts the queue of this process. Its thread calls `report_dropped` with the number of dropped lines, once the reader
/// has caught up. Only the first call has an effect. Call [`flush`] before the process ends.
pub fn start(report_dropped: fn(u64)) {
    QUEUE.get_or_init(|| LineQueue::start(io::stderr(), report_dropped));
}

/// Writes or queues one line, including its line feed. Returns false if the queue is full and the line is dropped.
pub fn write(line: &[u8]) -> bool {
    match QUEUE.get() {
        Some(Some(queue)) => queue.push(line),
        _ => {
            // There is no other place to report a failure.
            let _ = io::stderr().write_all(line);
            true
        }
    }
}

/// Waits until the queued lines are written, but at most for a second.
pub fn flush() {
    if let Some(Some(queue)) = QUEUE.get() {
        queue.flush(FLUSH_TIMEOUT);
    }
}

/// Writes a last message, and aborts the process even if the reader has stopped.
pub fn abort(message: &str) -> ! {
    write(format!("{message}\n").as_bytes());
    flush();
    std::process::abort()
}

#[derive(Default)]
struct LineQueue {
    state: Mutex<QueuedLines>,
    line_queued: Condvar,
    all_written: Condvar,
}

#[derive(Default)]
struct QueuedLines {
    lines: VecDeque<Vec<u8>>,
    /// The size of `lines` and of the line that is being written.
    bytes: usize,
    /// Lines dropped since the last report.
    dropped: u64,
}

impl LineQueue {
    /// `None` if the thread cannot start.
    fn start(output: impl Write + Send + 'static, report_dropped: impl Fn(u64) + Send + 'static) -> Option<Arc<Self>> {
        let queue = Arc::new(LineQueue::default());
        let drained = queue.clone();
        let thread = std::thread::Builder::new().name("error-log".to_owned());
        thread.spawn(move || drained.drain(output, report_dropped)).ok().map(|_| queue)
    }

    fn push(&self, line: &[u8]) -> bool {
        let mut state = self.state.lock();
        let fits = state.bytes + line.len() <= QUEUE_BYTES_MAX;
        if fits {
            state.bytes += line.len();
            state.lines.push_back(line.to_vec());
        } else {
            state.dropped += 1;
        }
        self.line_queued.notify_one();
        fits
    }

    /// Returns whether all lines were written within the timeout.
    fn flush(&self, timeout: Duration) -> bool {
        let mut state = self.state.lock();
        self.all_written.wait_while_for(&mut state, |state| state.bytes > 0, timeout);
        state.bytes == 0
    }

    /// Writes each line with one call, so that it does not mix with the lines of other processes on the same pipe.
    fn drain(&self, mut output: impl Write, report_dropped: impl Fn(u64)) {
        loop {
            let mut state = self.state.lock();
            self.line_queued.wait_while(&mut state, |state| state.lines.is_empty() && state.dropped == 0);

            // The report is a line too, so it waits until the queue has space.
            let has_space = state.bytes <= QUEUE_BYTES_MAX / 2;
            let dropped = if has_space { std::mem::take(&mut state.dropped) } else { 0 };
            let line = state.lines.pop_front().unwrap_or_default();
            drop(state);

            if dropped > 0 {
                report_dropped(dropped);
            }
            let _ = output.write_all(&line);

            let mut state = self.state.lock();
            state.bytes -= line.len();
            if state.bytes == 0 {
                self.all_written.notify_all();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::sync::mpsc;

    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(60);

    #[test]
    fn a_stopped_reader_blocks_no_writer_and_learns_how_many_lines_it_has_missed() {
        let (mut reader, writer) = io::pipe().expect("a pipe");
        let (report, reports) = mpsc::channel();
        let queue = LineQueue::start(writer, move |dropped| report.send(dropped).expect("received")).expect("a thread");

        let lines: Vec<String> = (0..4_000).map(|number| format!("{number:1023}\n")).collect();
        let kept: Vec<&str> = lines.iter().map(String::as_str).filter(|line| queue.push(line.as_bytes())).collect();
        assert!((QUEUE_BYTES_MAX / 1_024..lines.len()).contains(&kept.len()), "{} lines were kept", kept.len());
        assert!(!queue.flush(Duration::from_millis(10)), "the pipe is full");

        let mut read = vec![0; kept.len() * 1_024];
        reader.read_exact(&mut read).expect("the kept lines");
        assert!(read == kept.concat().as_bytes(), "the lines keep their order");
        assert!(queue.flush(TIMEOUT));
        assert_eq!(reports.try_iter().sum::<u64>(), (lines.len() - kept.len()) as u64);
    }
}
