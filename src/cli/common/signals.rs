//! Receives the signals that would otherwise end this process.

use std::task::Poll;

use rustix::process::Signal;
use tokio::signal::unix::{self, SignalKind};

use super::exit::Ended;

/// Receives signals, which then no longer end this process.
pub struct Signals(Vec<(Signal, unix::Signal)>);

impl Signals {
    /// The signals besides Ctrl-C and SIGTERM that terminals and operators send to a program.
    pub const OTHERS: [Signal; 4] = [Signal::HUP, Signal::QUIT, Signal::USR1, Signal::USR2];

    /// Begins to receive Ctrl-C and SIGTERM.
    pub fn catch() -> Ended<Signals> {
        Signals::catch_also(&[])
    }

    /// Begins to receive Ctrl-C, SIGTERM and these signals. Those of them that this process ignores, as under `nohup`,
    /// stay ignored, also for its children.
    pub fn catch_also(others: &[Signal]) -> Ended<Signals> {
        let ignored = ignored().unwrap_or_default();
        let others = others.iter().copied().filter(|signal| ignored & (1 << (signal.as_raw() - 1)) == 0);

        let mut streams = Vec::new();
        for signal in [Signal::INT, Signal::TERM].into_iter().chain(others) {
            streams.push((signal, unix::signal(SignalKind::from_raw(signal.as_raw()))?));
        }
        Ok(Signals(streams))
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) -> Signal {
        std::future::poll_fn(|context| {
            let mut streams = self.0.iter_mut();
            let received = streams.find_map(|(signal, stream)| stream.poll_recv(context).is_ready().then_some(*signal));
            received.map_or(Poll::Pending, Poll::Ready)
        })
        .await
    }
}

/// Whether a signal asks a program to end.
pub fn is_request_to_end(signal: Signal) -> bool {
    [Signal::INT, Signal::TERM, Signal::HUP, Signal::QUIT].contains(&signal)
}

/// The signals that this process ignores. The lowest bit is signal 1.
fn ignored() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    u64::from_str_radix(status.lines().find_map(|line| line.strip_prefix("SigIgn:"))?.trim(), 16).ok()
}
