//! Collects the warnings that the client logs.

use std::io;

use parking_lot::Mutex;

static WARNINGS: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Receives each event of the log in one write.
struct Collector;

impl io::Write for Collector {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        WARNINGS.lock().push(String::from_utf8_lossy(event).into_owned());
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub fn collect() {
    tracing_subscriber::fmt().with_max_level(tracing::Level::WARN).with_ansi(false).with_writer(|| Collector).init();
}

/// The warnings since the last call.
pub fn take() -> Vec<String> {
    std::mem::take(&mut WARNINGS.lock())
}
