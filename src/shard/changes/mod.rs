//! The changes of one shard, page by page, for consumers that follow it.
//!
//! Promise: a consumer requests page after page, each time with the position that the last page returned. It gets every
//! version of the range exactly once, and the versions of one key in the order in which they were written. A position
//! is a timestamp: the consumer has received everything up to it. Timestamps in a shard only grow, on all its replicas
//! and across splits and merges. A position never reaches the lock of a transaction that will write. So no new version
//! gets a timestamp at or before a position, and any replica can serve the next page.
//!
//! How a page is made:
//! - From the tail of recent changes (`tail`), if the tail reaches back to the position. Such a page is ordered by
//!   timestamp.
//! - Otherwise from a search of the stored versions (`storage::changes`), up to the newest version at the start of the
//!   search. One search may take several pages, each with changes in descending order of their keys. Meanwhile, the
//!   position also says how far the search has come. A search continues if its request is abandoned (`searches`).
//! - If nothing has changed, the request waits for a change. At its deadline it returns an empty page.
//! - A replica that lags behind the consumer's position returns no changes and the same position.
//!
//! No change is skipped silently. The request fails with `CURSOR_TRIMMED` if changes after the position may have been
//! trimmed, even if this happened while the page was read. The horizon (the limit up to which history is trimmed) may
//! be after the position: that does no harm if nothing was written between the position and the horizon. Only a
//! consumer that asks for [`ALL_STORED_VERSIONS`] goes without the trimmed ones.
//!
//! `page` has the request and its answer, and `replaced` adds the versions that recent changes have replaced.
//! `trimming` advances the horizon. Three files serve only views: `expired` turns expiries into changes, `awaited`
//! tells their workers that a reader waits, and `marks` stores how far they have come.
//!
//! Out of scope: which shards a range belongs to, and what happens to positions when shards are split or merged
//! (`node::router`).

pub mod awaited;
pub mod expired;
pub mod marks;
pub mod page;
pub mod replaced;
pub mod searches;
pub mod tail;
pub mod trimming;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use smallvec::SmallVec;
use trivet_base::keyspace::{prefix_end, version};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{Epoch, Error, Position, Reason, Result, Step, Timestamp};
use trivet_storage::changes::{self, ChangedVersion, Interval};
use trivet_storage::mvcc::Version;
use trivet_storage::{Family, Reader};

use crate::applying::scratch::is_settled;
use crate::changes::page::{ALL_STORED_VERSIONS, FollowRequest, ShardChanges};
use crate::changes::searches::{Search, SearchSubject};
use crate::changes::tail::AppliedChanges;
use crate::handle::{Served, Shard};
use crate::metrics;
use crate::reads::age::AgeProof;
use crate::state::State;

/// While consumers follow a shard, the replica renews its proof of age (`reads::age`) at this interval. So an empty
/// page proves to the consumer that nothing has changed.
const FOLLOWED_PROOF_INTERVAL: Duration = Duration::from_millis(500);

/// The result of [`Shard::read_tail`]: what is available without waiting.
enum TailLookup {
    /// A page, possibly empty, and whether more changes are available.
    Page { page: ShardChanges, more: bool },
    /// Search the stored versions for changes, starting with this step.
    Search(Step),
    /// This replica has not reached the consumer's position.
    Behind,
}

/// Whether changes remain after a page, and where.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RemainingChanges {
    /// No changes remain: the page contains everything that this replica had applied.
    None,
    /// More changes remain, and this replica has them.
    Here,
    /// More changes may remain, but this replica has not reached the position yet.
    Elsewhere,
}

impl Shard {
    /// Returns the changes after a position. If there are none until the deadline, the page is empty, and its position
    /// is the newest timestamp that this replica has applied. If the replica has a proof of age, the response says how
    /// old the applied state can be.
    ///
    /// Errors: `WRONG_EPOCH`, `CURSOR_TRIMMED`, `SHARD_NOT_HERE`.
    pub async fn changes(
        &self,
        epoch: Epoch,
        mut request: FollowRequest,
        deadline: Instant,
    ) -> Result<Served<ShardChanges>> {
        if request.position == Position::after(ALL_STORED_VERSIONS) && self.state().last_timestamp == Timestamp::ZERO {
            // A shard without versions has not reached that position, and could prove no age there.
            request.position = Position::BEGINNING;
        }

        let mut applied = self.applied();
        let began = request.position.clone();
        let subject = SearchSubject::from_request(epoch, &request);
        self.prove_again_after(FOLLOWED_PROOF_INTERVAL);

        loop {
            applied.borrow_and_update();
            // Take the proof before reading the state, so that the state is at least as new as the proof says.
            let proof = self.proof(epoch).and_then(|proof| self.covered_by(proof, &request));
            let (page, rest) = match self.read_tail(epoch, &request)? {
                TailLookup::Page { page, more } if request.with_replaced => {
                    let last_position = page.position.clone();
                    let horizon = self.state().trimmable().expired_at();
                    let page = self.shared.replaced.add_to(page, &request, &self.engine, horizon).await?;
                    let rest = if more || page.position != last_position {
                        RemainingChanges::Here
                    } else {
                        RemainingChanges::None
                    };
                    (page, rest)
                }
                TailLookup::Page { page, more: true } => (page, RemainingChanges::Here),
                TailLookup::Page { page, more: false } => (page, RemainingChanges::None),
                TailLookup::Search(step) => {
                    let known = self.searches.find(&subject, &request.position, self.clock.now());
                    let search = known.map_or_else(|| self.search(step, &subject, &began, &request), Ok)?;
                    // A request with progress to report does not wait beyond its deadline.
                    let found =
                        if request.position == began { Some(search.await) } else { timeout_at(deadline, search).await };
                    self.searches.count_pages();
                    let so_far = || ShardChanges { changes: Vec::new(), position: request.position.clone() };
                    (found.transpose()?.unwrap_or_else(so_far), RemainingChanges::Here)
                }
                TailLookup::Behind => (
                    ShardChanges { changes: Vec::new(), position: request.position.clone() },
                    RemainingChanges::Elsewhere,
                ),
            };

            // Check again after reading, because versions may have been trimmed while the page was read.
            self.check_continuable(epoch, &request)?;
            request.position = page.position.clone();

            let has_update = !page.changes.is_empty()
                || (request.with_progress && rest != RemainingChanges::Here && request.position != began);
            if has_update || self.clock.now() >= deadline {
                let as_of = self.state().last_timestamp;
                // The proof covers everything applied, so return it only with a page after which no changes remain.
                let proof = proof
                    .filter(|(_, at)| rest == RemainingChanges::None && page.position.after >= *at)
                    .map(|(proof, _)| proof);
                return Ok(self.served(page, as_of, proof, epoch));
            }

            if rest != RemainingChanges::Here {
                // After a timeout, the next iteration returns the empty page. An error means that the replica is
                // stopping, which the next iteration detects.
                let _ = timeout_at(deadline, applied.changed()).await;
            }
        }
    }

    /// Keeps the recent changes after this version in memory, for a consumer that may not ask for a long time.
    pub fn hold_recent_changes(&self, after: Timestamp) {
        let mut tail = self.shared.tail.lock();
        tail.hold(after, self.state().last_timestamp, self.clock.now());
    }

    /// Keeps the recent changes in memory as if a consumer had asked for those after this version.
    pub fn note_consumer(&self, after: Timestamp) {
        let mut tail = self.shared.tail.lock();
        tail.note_consumer(after, self.state().last_timestamp, self.clock.now());
    }

    /// The proof of age that a page may state, and the position that the page must reach to state it. While keys of the
    /// range are locked, the result is older than the given proof.
    fn covered_by(&self, proof: AgeProof, request: &FollowRequest) -> Option<(AgeProof, Timestamp)> {
        let state = self.state();
        if resolved(&state, request) == state.last_timestamp {
            return Some((proof, Timestamp::ZERO));
        }
        self.covered.advance(proof, &state)
    }

    /// Whether this replica can prove that its state is at most `age` old. Also requests a new proof if the last one is
    /// due for renewal.
    pub fn keeps_up(&self, age: Duration) -> bool {
        self.prove_again_after(FOLLOWED_PROOF_INTERVAL);
        let proof = self.proof(self.state().epoch);
        proof.is_some_and(|proof| self.clock.now().saturating_duration_since(proof.requested_at) <= age)
    }

    /// Rejects a request whose position can no longer be continued, or whose range the shard does not own.
    fn check_continuable(&self, epoch: Epoch, request: &FollowRequest) -> Result<()> {
        if self.has_ended() {
            return Err(self.ended());
        }
        self.check_undamaged()?;
        let state = self.state();
        if state.epoch != epoch || !state.owns_all(&request.start, &request.end) {
            return Err(self.wrong_epoch());
        }

        let gone = state.trimmed.within(&request.start, &request.end);
        let needed_after = match &request.position {
            Position { after: ALL_STORED_VERSIONS, step } => step.as_ref().map_or(gone, |step| step.upto),
            Position { after, .. } => *after,
        };
        if needed_after < gone && !planted::is(Bug::SilentTrim) {
            let why = format!(
                "some changes after {needed_after} have been trimmed: history reaches back to {gone}; read the whole range again, \
                 and follow its changes from then on"
            );
            return Err(Error::new(Reason::CursorTrimmed, why));
        }
        Ok(())
    }

    /// Looks for changes in the tail, the recent changes in memory. If the tail does not reach back to the position,
    /// the result says how to search the stored versions.
    fn read_tail(&self, epoch: Epoch, request: &FollowRequest) -> Result<TailLookup> {
        self.check_continuable(epoch, request)?;
        let Position { after, step } = &request.position;
        if let Some(step) = step {
            let reached = resolved(&self.state(), request) >= step.upto || planted::is(Bug::ChangesOfALaggard);
            return Ok(if reached { TailLookup::Search(step.clone()) } else { TailLookup::Behind });
        }

        let mut tail = self.shared.tail.lock();
        // Under this lock, the applied state and the tail belong to the same log position.
        let state = self.state();
        let newest = resolved(&state, request);
        if newest < *after {
            return Ok(TailLookup::Behind);
        }

        let now = self.clock.now();
        let known = tail.after(*after, state.last_timestamp, now, request.limits.bytes_max);
        let newest = request.until.map_or(newest, |until| until.clamp(*after, newest));
        Ok(match known {
            Some((mut commands, more)) => {
                let visible = commands.partition_point(|command| command.timestamp <= newest);
                let more = more && visible == commands.len();
                commands.truncate(visible);
                page_of(&commands, more, newest, request)
            }
            // Snapshots advance the newest timestamp of a quiet shard, which must not cost a search.
            None if !state.written.any_between(*after, newest) => {
                let page = ShardChanges { changes: Vec::new(), position: Position::after(newest) };
                TailLookup::Page { page, more: false }
            }
            None => TailLookup::Search(Step { upto: newest, before: request.end.clone(), whole: false }),
        })
    }

    /// Starts to read the next page of a search for changes in the stored versions. `began` is the position that the
    /// consumer sent.
    fn search(&self, step: Step, subject: &SearchSubject, began: &Position, request: &FollowRequest) -> Result<Search> {
        let engine = self.engine.clone();
        let shared = self.shared.clone();
        let start = request.start.clone();
        let after = request.position.after;
        let limits = request.limits;
        let with_replaced = request.with_replaced;
        let Step { upto, before, whole: false } = step else {
            return Err(Error::internal(
                "the position belongs to a read of the whole state, not to a search for changes; this is a fault in Trivet: report it",
            ));
        };

        ::metrics::counter!(metrics::CHANGE_SEARCHES).increment(1);
        let may_lose_deletion = after == ALL_STORED_VERSIONS && before != request.end;
        let positions = [began.clone(), request.position.clone()];
        Ok(self.searches.start(subject, positions, self.clock.now(), move || {
            let horizon = shared.state.load().trimmable().expired_at();
            let mut found =
                changes::page(&*engine, (&start, &before), Interval { after, upto }, with_replaced, limits)?;
            if may_lose_deletion {
                check_still_stored(&*engine, &before)?;
            }

            for change in &mut found.changes {
                change.replaced.take_if(|replaced| is_settled(replaced, horizon));
            }
            let position = match found.next {
                Some(before) => Position { after, step: Some(Step { upto, before, whole: false }) },
                None => Position::after(upto),
            };
            Ok(ShardChanges { changes: found.changes, position })
        }))
    }
}

/// Checks that the key in whose versions the previous page has ended still has a version. Otherwise the consumer may
/// have received a value whose deletion compaction has dropped since.
fn check_still_stored(reader: &dyn Reader, before: &[u8]) -> Result<()> {
    let Some((key, _)) = version::split(before) else { return Ok(()) };
    let Some(end) = prefix_end(key) else { return Ok(()) };

    let mut cursor = reader.cursor(Family::Data, key, &end);
    cursor.seek_first();
    cursor.status()?;
    if cursor.entry().is_some() {
        return Ok(());
    }

    let text = "a deleted row was trimmed between two pages: discard the rows so far, and follow after version 0 again";
    Err(Error::new(Reason::CursorTrimmed, text))
}

/// The timestamp up to which the changes of the requested range are complete.
fn resolved(state: &State, request: &FollowRequest) -> Timestamp {
    if planted::is(Bug::ChangesPassLock) {
        state.last_timestamp
    } else {
        state.resolved_within(&request.start, &request.end)
    }
}

/// Makes a page from those changes of `commands` that are in the requested range. `more` says whether the tail has
/// further commands after these, up to the timestamp `newest`. The changes of one command are in descending order of
/// their keys, as in a search. So if the page ends within a command, a search can continue there.
fn page_of(commands: &[Arc<AppliedChanges>], more: bool, newest: Timestamp, request: &FollowRequest) -> TailLookup {
    let mut page = ShardChanges { changes: Vec::new(), position: Position::after(newest) };
    let limits = request.limits;
    let mut bytes = 0;
    for command in commands {
        let in_range = |(key, _): &&(Bytes, Version)| *key >= request.start && *key < request.end;
        let mut versions: SmallVec<_, 4> = command.versions.iter().filter(in_range).collect();
        versions.sort_by(|(one, _), (other, _)| other.cmp(one));

        for (key, version) in versions {
            page.changes.push(ChangedVersion { key: key.clone(), version: version.clone(), replaced: None });
            if page.changes.len() > limits.changes_max || bytes >= limits.bytes_max {
                // The last change does not fit into the page, so remove it.
                page.truncate(page.changes.len() - 1);
                return TailLookup::Page { page, more: true };
            }
            bytes += page.changes.last().map_or(0, ChangedVersion::bytes);
        }
    }

    if more && let Some(last) = commands.last() {
        page.position = Position::after(last.timestamp);
    }
    TailLookup::Page { page, more }
}
