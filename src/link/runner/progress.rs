//! The state of a running link, as a value without I/O.

use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::{LinkRequests, LinkState, LinkStatus, OnBadRow};

use crate::letters::{LETTERS_MAX, Letters};
use crate::position::{Phase, Position};
use crate::reader::Chunk;
use crate::sink::{Context, Failure, Refused};

/// What a link has done.
pub struct Progress {
    /// The position after the last delivered chunk.
    pub position: Position,
    /// The dead letters.
    pub letters: Letters,
    /// The requests of operators that are handled.
    pub handled: LinkRequests,
    /// Whether the target has yet to accept the link.
    is_new: bool,
    paused: bool,
    /// Why the link has stopped.
    stopped: Option<String>,
    /// The lag at the time `lag_at`.
    lag: Duration,
    lag_at: Instant,
}

impl Progress {
    /// Continues after this status, whose lag refers to the time `now`.
    pub fn new(status: LinkStatus, position: Position, letters: Letters, now: Instant) -> Progress {
        let LinkStatus { state, lag_ms, error, handled, .. } = status;
        let (paused, stopped) = (state == LinkState::Paused, error.filter(|_| state == LinkState::Stopped));
        let is_new = position.records == 0;
        Progress {
            position,
            letters,
            handled,
            is_new,
            paused,
            stopped,
            lag: Duration::from_millis(lag_ms),
            lag_at: now,
        }
    }

    /// Applies the commands of operators, and returns whether the link is to send. Each new request ends a stop.
    pub fn obey(&mut self, paused: bool, requests: LinkRequests) -> bool {
        if requests != self.handled {
            self.stopped = None;
        }
        // A retry counts as handled when it has ended.
        self.handled = LinkRequests { retries: self.handled.retries, ..requests };
        self.paused = paused;
        !paused && self.stopped.is_none()
    }

    /// Notes the position at which the target continues.
    pub fn resume(&mut self, position: Position) {
        (self.position, self.is_new) = (position, false);
    }

    /// Stops the link until a request follows these.
    pub fn stop(&mut self, why: String, requests: LinkRequests) {
        (self.stopped, self.handled) = (Some(why), requests);
    }

    /// Notes that the target has a chunk, except for the refused rows. Fails if these rows stop the link.
    pub fn note(&mut self, chunk: Chunk, refused: Vec<Refused>, context: &Context) -> Result<(), Failure> {
        let (name, has_bad_rows) = (&context.name, !refused.is_empty());
        let stop = |cause: &str, command: &str| {
            Err(Failure::Stop(format!(
                "{cause}: see `trivet link bad {name}`, correct the rows or the receiver, and run \
                 `trivet link {command} {name}`"
            )))
        };
        if !self.letters.note(&chunk.records, refused) {
            // The position stays before the refused rows. Only a sweep reaches their corrected versions.
            return stop(&format!("the link has {LETTERS_MAX} dead letters"), "sweep");
        }
        assert!(chunk.after.records >= self.position.records, "the position of a link never goes back");
        self.position = chunk.after;
        if let Some(complete_at) = chunk.complete_at {
            (self.lag, self.lag_at) = (Duration::ZERO, complete_at);
        }
        if has_bad_rows && context.link.on_bad_row == OnBadRow::Stop {
            return stop("the receiver has refused a row", "retry");
        }
        Ok(())
    }

    /// The status of the link now.
    pub fn status(&self, runner: &str, context: &Context) -> LinkStatus {
        let is_sweeping = self.position.phase != Phase::Changes || self.position.sweeps != self.handled.sweeps;
        let (state, error) = match &self.stopped {
            _ if self.paused => (LinkState::Paused, None),
            Some(why) => (LinkState::Stopped, Some(why.clone())),
            None if self.is_new => (LinkState::Starting, context.error.get()),
            None if is_sweeping => (LinkState::Sweeping, context.error.get()),
            None => (LinkState::Following, context.error.get()),
        };
        let lag = self.lag + context.clock.now().saturating_duration_since(self.lag_at);
        LinkStatus {
            state,
            runner: runner.to_owned(),
            lag_ms: u64::try_from(lag.as_millis()).unwrap_or(u64::MAX),
            rows: self.position.rows,
            bad_rows: self.letters.all().len() as u64,
            error,
            handled: self.handled,
            keep_from: self.position.version,
        }
    }
}
