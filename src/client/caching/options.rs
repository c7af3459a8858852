//! How long cached values live.

use std::time::Duration;

use trivet_base::runtime::random_u64;
use trivet_base::types::{Error, Result};

const ABSENT_TTL_DEFAULT_MAX: Duration = Duration::from_secs(30);
const LOAD_TIMEOUT_DEFAULT: Duration = Duration::from_secs(10);
const SPREAD_DEFAULT: f64 = 0.1;
/// Longest duration in the options. With it, no sum of times overflows.
const DURATION_MAX: Duration = Duration::from_secs(100 * 365 * 86_400);

/// Options of [`Table::get_or_load`](crate::Table::get_or_load).
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Caching {
    /// How long a loaded value is fresh, at most. At least one millisecond.
    pub ttl: Duration,
    /// How long the cache remembers that the loader has found nothing. Zero: not at all. The default is `ttl`, but at
    /// most 30 seconds.
    pub absent_ttl: Duration,
    /// How long after its expiry a value is still returned if the loader fails. The default is `ttl`.
    pub stale_if_error: Duration,
    /// A loader that takes longer has failed. Other clients wait this long for it. The default is ten seconds.
    pub load_timeout: Duration,
    /// Each value expires early by a random part of its time to live, up to this share, from 0 to 1. So values that
    /// were loaded together do not expire together. The default is 0.1.
    pub spread: f64,
}

impl Caching {
    /// The default options for this time to live.
    pub fn new(ttl: Duration) -> Caching {
        Caching {
            ttl,
            absent_ttl: ttl.min(ABSENT_TTL_DEFAULT_MAX),
            stale_if_error: ttl,
            load_timeout: LOAD_TIMEOUT_DEFAULT,
            spread: SPREAD_DEFAULT,
        }
    }

    pub(super) fn check(&self) -> Result<()> {
        if self.ttl.min(self.load_timeout) < Duration::from_millis(1) {
            return Err(Error::invalid("ttl and load_timeout must be at least one millisecond"));
        }
        if [self.ttl, self.absent_ttl, self.stale_if_error, self.load_timeout].iter().any(|time| *time > DURATION_MAX) {
            return Err(Error::invalid("the durations of a cache must be at most 100 years"));
        }
        if !(0.0..=1.0).contains(&self.spread) {
            return Err(Error::invalid(format!("spread is {}, but must be from 0 to 1", self.spread)));
        }
        Ok(())
    }

    /// Draws the number of milliseconds for which a result of the loader is fresh.
    pub(super) fn draw_lifetime_ms(&self, is_absent: bool) -> u64 {
        let ttl = if is_absent { self.absent_ttl } else { self.ttl };
        let random = f64::from(random_u64() as u32) / (f64::from(u32::MAX) + 1.0);
        (ttl.as_millis() as f64 * (1.0 - self.spread * random)).ceil() as u64
    }
}
