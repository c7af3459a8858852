//! Learns how large a request to a webhook may be.
//!
//! A failure halves the size. After some accepted requests, a single one tries twice the size. Each failed trial doubles
//! the wait for the next, so a receiver with a fixed limit gets few requests that exceed it.
//!
//! A rate limit or one broken server behind a load balancer fails requests of any size, and smaller ones only make that
//! worse. So a failure that does not name the size counts only after all requests have failed for a while.

use std::time::Duration;

use trivet_base::runtime::Instant;

/// Maximum size of a request, unless it has only one record.
pub const BYTES_MAX: usize = 1 << 20;
/// The first and the greatest number of accepted requests before a trial.
const TRIAL_AFTER_FIRST: u32 = 8;
const TRIAL_AFTER_MAX: u32 = 1_024;
/// How long all requests must fail before their size is the suspect.
const FAILING_MIN: Duration = Duration::from_secs(2);

/// The size of the requests of one link.
pub struct BatchSize {
    bytes: usize,
    /// The requests that the size has limited and the receiver has accepted, since the last trial or failure.
    accepted: u32,
    trial_after: u32,
    /// The first failure since the last accepted request.
    failing_since: Option<Instant>,
}

/// The size that one request may have.
#[derive(Clone, Copy)]
pub struct Allowance {
    /// The size of its body.
    pub bytes: usize,
    is_trial: bool,
}

impl Default for BatchSize {
    fn default() -> BatchSize {
        BatchSize { bytes: BYTES_MAX, accepted: 0, trial_after: TRIAL_AFTER_FIRST, failing_since: None }
    }
}

impl BatchSize {
    /// The size of the next request.
    pub fn allow(&mut self) -> Allowance {
        if self.accepted < self.trial_after {
            return Allowance { bytes: self.bytes, is_trial: false };
        }
        self.accepted = 0;
        Allowance { bytes: BYTES_MAX.min(2 * self.bytes), is_trial: true }
    }

    /// Notes that the receiver has accepted a body of this size. `is_full` says that further records did not fit.
    pub fn note_accepted(&mut self, allowance: Allowance, bytes: usize, is_full: bool) {
        self.failing_since = None;

        // A single record may exceed its allowance.
        let proven = bytes.min(allowance.bytes);
        if proven > self.bytes {
            *self = BatchSize { bytes: proven, ..BatchSize::default() };
        } else if allowance.is_trial {
            // The request had too few records for a trial, so the next one takes its place.
            self.accepted = self.trial_after;
        } else if is_full {
            self.accepted += 1;
        }
    }

    /// Notes that a body of this size, with several records, may have overloaded the receiver.
    pub fn note_failed(&mut self, allowance: Allowance, bytes: usize, now: Instant) {
        let since = *self.failing_since.get_or_insert(now);
        if bytes > self.bytes || now >= since + FAILING_MIN {
            self.note_too_large(allowance, bytes);
        }
    }

    /// Notes that such a body was too large. The next allowance is smaller.
    pub fn note_too_large(&mut self, allowance: Allowance, bytes: usize) {
        self.accepted = 0;
        if bytes <= self.bytes {
            self.bytes = bytes / 2;
        } else if allowance.is_trial {
            self.trial_after = TRIAL_AFTER_MAX.min(2 * self.trial_after);
        }
    }
}
