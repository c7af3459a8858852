//! One flight: claims a key, runs the loader, and stores its result.

use std::panic::AssertUnwindSafe;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use trivet_base::runtime;
use trivet_base::types::{Error, Outcome, Reason, Result, Test, Timestamp};

use super::entry::{CacheEntry, CachedContent, StoredEntry};
use super::flights::{Flight, FlightResult};
use super::options::Caching;
use super::outcome::{LoadError, Loaded, Source};
use crate::table::Table;
use crate::table::edits::millis;

/// First and longest pause between the reads of a key that another client loads.
const PAUSE_FIRST: Duration = Duration::from_millis(10);
const PAUSE_LONGEST: Duration = Duration::from_millis(200);
/// Number of refused claims after which a flight loads without one, and stores nothing.
const CLAIMS_MAX: usize = 8;

type LoaderFailure = Box<dyn std::error::Error + Send + Sync>;
pub(super) type Loader = BoxFuture<'static, Result<Option<Bytes>, LoaderFailure>>;

/// The state of a flight's task. It owns its data, because the task outlives cancelled callers.
pub(super) struct KeyLoad {
    /// A handle with linearizable reads.
    pub(super) table: Table,
    pub(super) key: Bytes,
    pub(super) caching: Caching,
}

/// The result of the attempt to claim a key.
enum ClaimOutcome {
    /// This client holds the claim, and wrote it at this version.
    Version(Timestamp),
    /// Another client has stored a fresh value.
    Hit(Loaded),
    No,
}

/// Whether the cluster could not serve a call, so that the loader must answer alone.
pub(super) fn is_outage(error: &Error) -> bool {
    error.is_outage() || error.reason == Reason::ResultUndetermined
}

impl KeyLoad {
    /// `stored` is what the first caller has read; `None` if the cluster did not answer.
    pub(super) async fn run(self, mut flight: Flight, stored: Option<StoredEntry>, loader: Loader) {
        let (claimed, old) = match stored {
            Some(mut stored) => (self.claim(&mut stored).await, stored.entry),
            None => (Ok(ClaimOutcome::No), CacheEntry::default()),
        };
        let claim = match claimed {
            Ok(ClaimOutcome::Version(version)) => Some(version),
            Ok(ClaimOutcome::Hit(hit)) => return flight.end(FlightResult { result: Ok(hit), is_shareable: false }),
            Ok(ClaimOutcome::No) => None,
            Err(error) if is_outage(&error) || error.is_over_quota() => None,
            Err(error) => return flight.end(FlightResult { result: Err(error.into()), is_shareable: false }),
        };

        let loaded = match runtime::timeout(self.caching.load_timeout, AssertUnwindSafe(loader).catch_unwind()).await {
            Some(Ok(loaded)) => loaded,
            Some(Err(_)) => Err("it has panicked".into()),
            None => Err(format!("it took over {:?}: raise load_timeout", self.caching.load_timeout).into()),
        };

        // The next write proves that no delete precedes it. So it only speaks for callers that have joined by now.
        flight.close();
        let ended = match loaded {
            Ok(value) => self.store(claim, &old, value).await,
            Err(failure) => {
                let result = self.release(claim, &old).await.ok_or_else(|| LoadError::Loader(failure.into()));
                FlightResult { result, is_shareable: true }
            }
        };
        flight.end(ended);
    }

    /// Waits while another client loads the key, then claims it. Keeps `stored` at the newest state that it has seen.
    async fn claim(&self, stored: &mut StoredEntry) -> Result<ClaimOutcome> {
        let clock = &self.table.core.clock;
        let timeout_ms = millis(self.caching.load_timeout);
        // The other client's clock may be ahead, so the wait also has a limit by this client's clock.
        let wait_until = clock.now() + self.caching.load_timeout;
        let mut pause = PAUSE_FIRST;
        let mut refused = 0;

        loop {
            let now_ms = clock.wall_ms();
            if let Some(hit) = stored.entry.hit(now_ms) {
                return Ok(ClaimOutcome::Hit(hit));
            }
            if refused == CLAIMS_MAX {
                return Ok(ClaimOutcome::No);
            }

            if stored.entry.loading_until_ms > now_ms && clock.now() < wait_until {
                runtime::sleep(pause).await;
                pause = (2 * pause).min(PAUSE_LONGEST);
                *stored = StoredEntry::decode(self.table.get(self.key.clone()).await?.body)?;
                continue;
            }

            let claim = CacheEntry { loading_until_ms: now_ms + timeout_ms, ..stored.entry.clone() };
            let ttl_ms = self.usable_ms(&stored.entry, now_ms) + 2 * timeout_ms;
            let outcome = self.write(stored.unchanged(), Some((&claim, ttl_ms))).await?;
            if outcome.applied {
                return Ok(ClaimOutcome::Version(outcome.timestamp));
            }

            // The failed condition returns the current row, which saves a read.
            *stored = StoredEntry::decode(outcome.observed.and_then(|observed| observed.current))?;
            refused += 1;
        }
    }

    /// Replaces the claim by the loader's result.
    async fn store(&self, claim: Option<Timestamp>, old: &CacheEntry, value: Option<Bytes>) -> FlightResult {
        let result = Ok(Loaded { value: value.clone(), source: Source::Loader });
        let Some(version) = claim else { return FlightResult { result, is_shareable: true } };

        let lifetime_ms = self.caching.draw_lifetime_ms(value.is_none());
        let entry = CacheEntry {
            content: value.map_or(CachedContent::Absent, CachedContent::Value),
            fresh_until_ms: self.table.core.clock.wall_ms() + lifetime_ms,
            loading_until_ms: 0,
        };
        let new = (lifetime_ms > 0).then_some((&entry, lifetime_ms + millis(self.caching.stale_if_error)));

        match self.write(Test::Version(version), new).await {
            Ok(outcome) => FlightResult { result, is_shareable: outcome.applied },
            Err(error) if is_outage(&error) => FlightResult { result, is_shareable: true },
            Err(error) if matches!(error.reason, Reason::ValueTooLarge | Reason::BatchTooLarge) => {
                let table = self.table.name();
                tracing::warn!(table, %error, "a loaded value is too large to be cached: split or compress it");
                FlightResult { result, is_shareable: self.discard(version).await }
            }
            Err(error) if error.is_over_quota() => FlightResult { result, is_shareable: self.discard(version).await },
            Err(error) => {
                self.release(claim, old).await;
                FlightResult { result: Err(error.into()), is_shareable: true }
            }
        }
    }

    /// Deletes a claim with its old value, which is outdated now. Returns false if the key was invalidated meanwhile.
    async fn discard(&self, claim: Timestamp) -> bool {
        // After an error, the claim ends by its time.
        !self.write(Test::Version(claim), None).await.is_ok_and(|outcome| !outcome.applied)
    }

    /// Ends a claim without a new value. Returns the old value, unless it is too old or was invalidated.
    async fn release(&self, claim: Option<Timestamp>, old: &CacheEntry) -> Option<Loaded> {
        let usable_ms = self.usable_ms(old, self.table.core.clock.wall_ms());
        let stale = old.loaded(Source::Stale).filter(|_| usable_ms > 0);
        let Some(version) = claim else { return stale };

        let entry = CacheEntry { loading_until_ms: 0, ..old.clone() };
        // After an error, the claim ends by its time.
        let released = self.write(Test::Version(version), stale.is_some().then_some((&entry, usable_ms))).await;
        stale.filter(|_| !released.is_ok_and(|outcome| !outcome.applied))
    }

    /// For how much longer an entry may replace the result of a failed loader.
    fn usable_ms(&self, entry: &CacheEntry, now_ms: u64) -> u64 {
        (entry.fresh_until_ms + millis(self.caching.stale_if_error)).saturating_sub(now_ms)
    }

    /// If the key passes the test, stores an entry with a time to live in milliseconds, or deletes the key.
    async fn write(&self, test: Test, new: Option<(&CacheEntry, u64)>) -> Result<Outcome> {
        let key = self.key.clone();
        let answer = match new {
            Some((entry, ttl_ms)) => {
                self.table.compare_and_swap_ttl(key, test, entry.encode(), Duration::from_millis(ttl_ms)).await
            }
            None => self.table.compare_and_swap(key, test, None).await,
        };
        Ok(answer?.body)
    }
}
