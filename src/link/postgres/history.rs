//! Checks at each start that the server has the log that the link has applied.
//!
//! Timelines reveal promotions. A server that starts from a snapshot of its disk keeps its timeline, and writes other
//! transactions at the same positions. Its slot goes back too, but it also does after a harmless crash. So the cursor has
//! a *witness*: the position and the time of the last received commit. A start reads the log between the slot and the
//! cursor again, and expects that commit to be the last one there.

use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::Attempts;

use super::errors::{Error, UNDEFINED, gap};
use super::pgoutput::PgoutputMessage;
use super::receiver::LogReceiver;
use super::shared::{SourceState, inserted_end};
use super::slot;
use super::timelines::last_point;
use crate::context::Failure;
use crate::source::{COMMIT_STREAM, Cursor, Point, Span};

/// How long the link waits for a server that has all applied transactions, and the pause between two checks.
const FAILOVER_MAX: Duration = Duration::from_secs(300);
const FAILOVER_PAUSE: Duration = Duration::from_secs(1);

/// The result of a check after which the link can continue.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum HistoryVerdict {
    /// The server has the applied log.
    Same,
    /// It may have other changes at those positions, so all tables need a copy.
    Doubtful,
}

/// The last received commit, or the position up to which a copy has replaced the log.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Witness {
    position: u64,
    /// Zero for a copy.
    time: u64,
}

impl Witness {
    /// The witness for a received commit. Its time is never zero, because zero stands for a copy.
    pub fn commit(position: u64, time: u64) -> Witness {
        Witness { position, time: time.max(1) }
    }

    /// The end of a part of the log that the link has not read.
    pub fn copy(position: u64) -> Witness {
        Witness { position, time: 0 }
    }

    /// Its form in a cursor.
    pub fn span(self) -> Span {
        Span::until(&COMMIT_STREAM.into(), Point(self.position, self.time))
    }

    /// Runners of release 0.4.0 store none.
    fn from_cursor(cursor: &Cursor) -> Option<Witness> {
        cursor.end(COMMIT_STREAM).map(|Point(position, time)| Witness { position, time })
    }

    fn is_commit(self) -> bool {
        self.time > 0
    }

    /// The first position that it does not cover.
    fn end(self) -> u64 {
        self.position.saturating_add(self.is_commit().into())
    }
}

/// Fails if the server lacks applied transactions.
pub async fn check(shared: &Arc<SourceState>, applied: &Cursor) -> Result<HistoryVerdict, Failure> {
    let witness = Witness::from_cursor(applied);
    let server_end = inserted_end(&mut *shared.control.lock().await).await?;
    if !shared.timelines.includes(applied, server_end) || witness.is_some_and(|it| it.end() > server_end) {
        if shared.timelines.shares_system(applied) {
            wait_for_other_primary(shared).await?;
        }
        return Err(lost(shared));
    }

    let Some(witness) = witness else { return Ok(HistoryVerdict::Same) };
    let until = last_point(applied).0.max(witness.end());
    let confirmed = slot::confirmed(&mut *shared.control.lock().await, &shared.scope).await?;
    // The start of the log reports a slot that is missing or ahead.
    let Some(confirmed) = confirmed.filter(|confirmed| *confirmed < until) else { return Ok(HistoryVerdict::Same) };
    let expected = Some(witness).filter(|witness| confirmed < witness.end());
    if expected.is_some_and(|witness| !witness.is_commit()) {
        return Ok(HistoryVerdict::Doubtful);
    }

    // The server sends only its durable log.
    shared.end().await?;
    let receiver = LogReceiver::start(shared, shared.open(true).await?, confirmed).await?;
    match read_again(shared, receiver, witness, until).await {
        Ok(read) if expected.is_some() && !read.has_witness => Err(lost(shared)),
        Ok(read) if read.last == expected => Ok(HistoryVerdict::Same),
        Ok(_) => Ok(HistoryVerdict::Doubtful),
        // The publication was missing in that part of the log.
        Err(error) if error.is(UNDEFINED) => Ok(HistoryVerdict::Doubtful),
        Err(error) => Err(error.into()),
    }
}

/// The commits in a part of the log.
#[derive(Default)]
struct Commits {
    has_witness: bool,
    last: Option<Witness>,
}

/// Reads the commits before the position `until`.
async fn read_again(
    shared: &SourceState,
    mut receiver: LogReceiver,
    witness: Witness,
    until: u64,
) -> Result<Commits, Error> {
    let mut commits = Commits::default();
    loop {
        for data in receiver.reads.recv().await.ok_or_else(Error::closed)?? {
            let reached = match PgoutputMessage::parse(&data, &shared.charset)? {
                PgoutputMessage::Begin { commit, time, .. } if commit < until => {
                    let found = Witness::commit(commit, time);
                    commits.has_witness |= found == witness;
                    commits.last = Some(found);
                    found.end()
                }
                // Keepalives count as progress, because the log may have no commit at or after `until`.
                PgoutputMessage::Begin { commit: position, .. }
                | PgoutputMessage::Commit(position)
                | PgoutputMessage::Keepalive(position) => position,
                _ => continue,
            };
            if reached >= until {
                return Ok(commits);
            }
        }
    }
}

/// A primary never gets the transactions that it lacks. But during a failover, its address may soon lead to a better
/// server. This then fails, so the link starts again.
async fn wait_for_other_primary(shared: &SourceState) -> Result<(), Error> {
    let context = &shared.scope.context;
    let minutes = FAILOVER_MAX.as_secs() / 60;
    let text = format!("the link waits up to {minutes} minutes for another primary; {}", lost(shared).text);
    context.error.note(Failure::restart(text).at(&shared.scope.connection));

    let mut attempts = Attempts::within(&context.clock, FAILOVER_MAX, FAILOVER_PAUSE);
    while attempts.wait_for_next().await {
        shared.open(false).await?.close().await;
    }
    Ok(())
}

fn lost(shared: &SourceState) -> Failure {
    let cause = "the server lacks transactions that the link has applied, because it is another server, or was restored \
                 or promoted";
    gap(&shared.scope.context, cause)
}
