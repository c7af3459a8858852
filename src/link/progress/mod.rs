//! The progress of a running link: its position, its dead letters and its status.
//!
//! [`LinkProgress`] is a value without I/O. The `saver` stores it in the table of links, under a `claim` that fences
//! former runners. A link from a source keeps its real position in the shards of its table, and only reports here.

mod claim;
mod fed_tables;
mod saver;
mod table;

use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::{LinkCause, LinkRequests, LinkState, LinkStatus, OnBadRow, RetainedLog, Verification};

pub use self::claim::{Claim, OWNER, read, set, to_json};
pub use self::fed_tables::{FedTables, FeedReport, SavedTable};
pub use self::saver::Saver;
pub use self::table::{create_table, put_row};
use crate::letters::{DeadLetter, LETTERS_MAX, Letters};
use crate::position::{Phase, Position};
use crate::reader::RecordChunk;
use crate::record::Record;
use crate::sink::{Context, Failure, Refused};

/// What a link has done.
pub struct LinkProgress {
    /// The position after the last delivered chunk.
    pub position: Position,
    /// The rows that the link could not copy.
    pub letters: Letters,
    /// The requests of operators that are handled.
    pub handled: LinkRequests,
    /// The log that a source keeps for the link.
    pub retained: Option<RetainedLog>,
    /// Set if a source has discarded that log. A paused link reports it, because no other step would notice it.
    pub lost_log: Option<Failure>,
    /// The tables that the link feeds.
    pub fed: FedTables,
    requested: LinkRequests,
    verification: Option<Verification>,
    mismatches: u64,
    collisions: u64,
    /// Whether the other system has yet to accept the link, or its new definition.
    is_new: bool,
    paused: bool,
    /// Why the link has stopped.
    stopped: Option<Failure>,
    /// The lag at the time `lag_at`.
    lag: Duration,
    lag_at: Instant,
}

impl LinkProgress {
    /// Continues after this status, whose lag refers to the time `now`.
    pub fn new(status: LinkStatus, position: Position, letters: Letters, now: Instant) -> LinkProgress {
        let cause = status.cause().filter(|_| status.state == LinkState::Stopped);
        let LinkStatus { state, lag_ms, error, handled, retained, verification, mismatches, collisions, .. } = status;
        let paused = state == LinkState::Paused;
        let stopped = error.zip(cause).map(|(text, cause)| Failure::stop(text).because(cause));
        let is_new = position.records == 0;

        LinkProgress {
            position,
            letters,
            handled,
            retained,
            lost_log: None,
            fed: FedTables::default(),
            requested: handled,
            verification,
            mismatches,
            collisions,
            is_new,
            paused,
            stopped,
            lag: Duration::from_millis(lag_ms),
            lag_at: now,
        }
    }

    /// Applies the commands of operators, and returns whether the link is to run. Each new request ends a stop, except
    /// one for a verification.
    pub fn follow_requests(&mut self, paused: bool, requests: LinkRequests) -> bool {
        if requests != (LinkRequests { verifies: requests.verifies, ..self.handled }) {
            self.stopped = None;
        }
        // An alteration can request a sweep, but only an operator's sweep may remove the rows of other writers. A
        // link that has not begun sweeps anyway, so that request counts as served.
        if requests.alterations != self.handled.alterations && self.position.records == 0 {
            self.position.sweeps += requests.sweeps.saturating_sub(self.handled.sweeps);
        }
        // The sources have yet to accept the new definition, and `link alter` waits for that.
        self.is_new |= requests.alterations != self.handled.alterations && self.fed.has_begun();
        if requests.dismissals != self.handled.dismissals {
            self.letters.retain(|_| false);
        }

        // A retry or a verification counts as handled when it has ended.
        let LinkRequests { retries, verifies, .. } = if self.stopped.is_some() { requests } else { self.handled };
        self.handled = LinkRequests { retries, verifies, ..requests };
        self.requested = requests;
        self.paused = paused;
        !paused && self.stopped.is_none()
    }

    /// The number of requests for a retry, if one is not handled yet.
    pub fn needs_retry(&self) -> Option<u64> {
        Some(self.requested.retries).filter(|retries| *retries != self.handled.retries)
    }

    /// Whether an operator waits for a verification.
    pub fn needs_verification(&self) -> bool {
        self.requested.verifies != self.handled.verifies
    }

    /// Notes the result of a verification. It began after the last request, because each request restarts the link.
    pub fn verified(&mut self, result: Verification) {
        self.handled.verifies = self.requested.verifies;
        self.verification = Some(Verification { request: self.requested.verifies, ..result });
    }

    /// Notes the position at which the target continues.
    pub fn resume(&mut self, position: Position) {
        self.position = position;
        self.is_new = false;
    }

    /// Stops the link until an operator makes a request beyond `requests`.
    pub fn stop(&mut self, failure: Failure, requests: LinkRequests) {
        self.stopped = Some(failure);
        self.handled = requests;
    }

    /// Notes that the target has a chunk, except for the refused rows. Fails if these rows stop the link.
    pub fn note(&mut self, chunk: RecordChunk, refused: Vec<Refused>, context: &Context) -> Result<(), Failure> {
        let has_bad_rows = refused.iter().any(|row| !row.is_retried);
        self.note_letters(&chunk.records, refused, context)?;

        assert!(chunk.after.records >= self.position.records, "the position of a link never goes back");
        self.position = chunk.after;
        if let Some(complete_at) = chunk.complete_at {
            self.lag = Duration::ZERO;
            self.lag_at = complete_at;
        }
        LinkProgress::enforce_on_bad_row(has_bad_rows, context)
    }

    /// Fails if there are bad rows, and the link is to stop at them.
    pub fn enforce_on_bad_row(has_bad_rows: bool, context: &Context) -> Result<(), Failure> {
        if has_bad_rows && context.link.on_bad_row == OnBadRow::Stop {
            return Err(LinkProgress::stop_at_letters(
                LinkCause::BadRow,
                "the receiver has refused a row",
                "retry",
                context,
            ));
        }
        Ok(())
    }

    /// Notes only the effect of records on the dead letters. Repeating that changes nothing.
    pub fn note_letters(
        &mut self,
        records: &[Record],
        refused: Vec<Refused>,
        context: &Context,
    ) -> Result<(), Failure> {
        LinkProgress::stop_unless_recorded(self.letters.note(records, refused), context)
    }

    /// Notes a row that a sweep could not remove from the target.
    pub fn add_letter(&mut self, letter: DeadLetter, context: &Context) -> Result<(), Failure> {
        LinkProgress::stop_unless_recorded(self.letters.add(letter), context)
    }

    fn stop_unless_recorded(is_recorded: bool, context: &Context) -> Result<(), Failure> {
        if is_recorded {
            return Ok(());
        }
        // The position stays before the refused rows. Only a sweep reaches their corrected versions.
        let why = format!("the link has {LETTERS_MAX} dead letters");
        Err(LinkProgress::stop_at_letters(LinkCause::TooManyBadRows, &why, "sweep", context))
    }

    fn stop_at_letters(cause: LinkCause, why: &str, command: &str, Context { name, .. }: &Context) -> Failure {
        let text = format!(
            "{why}: see `trivet link bad {name}`, correct the rows or the receiver, and run \
             `trivet link {command} {name}`"
        );
        Failure::stop(text).because(cause)
    }

    /// The status of the link now.
    pub fn status(&self, runner: &str, context: &Context) -> LinkStatus {
        let is_sweeping = self.position.phase != Phase::Changes || self.position.sweeps != self.handled.sweeps;
        let obstacle = || context.error.get().or_else(|| self.fed.obstacle().map(Failure::restart));
        let (state, failure) = match &self.stopped {
            _ if self.paused => (LinkState::Paused, self.lost_log.clone()),
            Some(failure) => (LinkState::Stopped, Some(failure.clone())),
            None if self.is_new => (LinkState::Starting, context.error.get()),
            None if is_sweeping => (LinkState::Sweeping, obstacle()),
            None => (LinkState::Following, obstacle()),
        };

        let lag = self.lag + context.clock.now().saturating_duration_since(self.lag_at);
        LinkStatus {
            state,
            runner: runner.to_owned(),
            lag_ms: u64::try_from(lag.as_millis()).unwrap_or(u64::MAX),
            rows: self.position.rows,
            bad_rows: self.letters.all().len() as u64,
            cause: failure.as_ref().map(|failure| failure.cause),
            error: failure.map(|failure| failure.text),
            handled: self.handled,
            keep_from: self.position.version,
            mismatches: self.mismatches,
            collisions: self.collisions,
            retained: self.retained,
            verification: self.verification.clone(),
            copies: self.fed.copies(),
            warnings: context.notes.all(),
        }
    }
}
