//! Hashes and checks passwords with argon2id, and limits guesses.
//!
//! A hash takes 19 MiB and tens of milliseconds. The node computes one at a time, so logins cannot take all its cores.

use std::net::IpAddr;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use argon2::Argon2;
use argon2::password_hash::phc::PasswordHash;
use argon2::password_hash::{PasswordHasher, PasswordVerifier};
use parking_lot::Mutex;
use quick_cache::unsync::Cache;
use tokio::sync::Semaphore;
use trivet_base::runtime::{Instant, secret_bytes, spawn_blocking};
use trivet_base::types::{Error, Reason, Result};

/// Allowed lengths of a password, in characters.
const LENGTHS: RangeInclusive<usize> = 8..=256;
/// Maximum number of hashes that wait.
const WAITING_MAX: usize = 32;
/// Maximum number of failed logins from one address within [`GUESS_PERIOD`]. Failures do not count against the user,
/// because a stranger could then lock the user out.
const GUESSES_MAX: u32 = 10;
const GUESS_PERIOD: Duration = Duration::from_secs(60);
/// Maximum number of addresses whose failures are remembered.
const ADDRESSES_MAX: usize = 4_096;

/// Hashes and checks passwords.
pub struct Passwords {
    waiting: Semaphore,
    hashing: Arc<tokio::sync::Mutex<()>>,
    /// The start of each address's period, and its failed or running logins since then.
    guesses: Mutex<Cache<IpAddr, (Instant, u32)>>,
}

impl Passwords {
    pub(super) fn new() -> Passwords {
        Passwords {
            waiting: Semaphore::new(WAITING_MAX),
            hashing: Arc::default(),
            guesses: Mutex::new(Cache::new(ADDRESSES_MAX)),
        }
    }

    /// Hashes a new password, if there is one.
    pub async fn hash(&self, password: Option<String>) -> Result<Option<String>> {
        let Some(password) = password else { return Ok(None) };
        if !LENGTHS.contains(&password.chars().count()) {
            return Err(Error::invalid(format!("a password has {} to {} characters", LENGTHS.start(), LENGTHS.end())));
        }
        self.in_turn(move || salted(&password)).await?.map(Some)
    }

    /// Compares a password with the stored hash, and returns that hash. An unknown user takes as long as a known one.
    ///
    /// Errors: `UNAUTHENTICATED`, `RATE_LIMITED`, `OVERLOADED`.
    pub async fn verify(&self, password: String, stored: Option<String>, from: IpAddr, now: Instant) -> Result<String> {
        self.count_guess(from, now)?;
        let compare = move || {
            let Some(hash) = stored.as_deref().and_then(|hash| PasswordHash::new(hash).ok()) else {
                std::hint::black_box(salted(&password).is_ok());
                return None;
            };
            stored.filter(|_| Argon2::default().verify_password(password.as_bytes(), &hash).is_ok())
        };
        let wrong = || Error::new(Reason::Unauthenticated, "the name or the password is wrong");
        let compared = self.in_turn(compare).await;
        if let Some(mut guesses) = self.guesses.lock().get_mut(&from).filter(|_| compared != Ok(None)) {
            guesses.1 = guesses.1.saturating_sub(1);
        }
        compared?.ok_or_else(wrong)
    }

    fn count_guess(&self, from: IpAddr, now: Instant) -> Result<()> {
        let mut guesses = self.guesses.lock();
        let (since, count) =
            guesses.get(&from).copied().filter(|(since, _)| now < *since + GUESS_PERIOD).unwrap_or((now, 0));
        if count >= GUESSES_MAX {
            let text = "too many logins from this address have failed or still run: try again in a minute";
            return Err(Error::new(Reason::RateLimited, text).with_retry_after(since + GUESS_PERIOD - now));
        }
        guesses.insert(from, (since, count + 1));
        Ok(())
    }

    async fn in_turn<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
        let busy = |_| Error::new(Reason::Overloaded, "too many logins wait on this node: try again in a moment");
        let _waiting = self.waiting.try_acquire().map_err(busy)?;
        // The thread holds the lock, because it continues when the caller gives up.
        let turn = self.hashing.clone().lock_owned().await;
        let hashed = spawn_blocking(move || {
            let _turn = turn;
            work()
        });
        hashed.await.map_err(|_| Error::internal("hashing a password was cancelled"))
    }
}

fn salted(password: &str) -> Result<String> {
    let hash: PasswordHash = Argon2::default()
        .hash_password_with_salt(password.as_bytes(), &secret_bytes::<16>())
        .map_err(|error| Error::internal(format!("the password cannot be hashed: {error}")))?;
    Ok(hash.to_string())
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[tokio::test]
    async fn failed_logins_block_only_their_address_and_only_for_a_period() {
        let (passwords, now) = (Passwords::new(), Clock::system().now());
        let stored = passwords.hash(Some("right horse".into())).await.expect("hashed");
        let login = async |password: &str, host: u8, at| {
            let verified = passwords.verify(password.into(), stored.clone(), [127, 0, 0, host].into(), at).await;
            verified.err().map(|error| error.reason)
        };
        for _ in 0..GUESSES_MAX {
            assert_eq!(login("right horse", 1, now).await, None);
            assert_eq!(login("wrong horse", 1, now).await, Some(Reason::Unauthenticated));
        }
        assert_eq!(login("right horse", 1, now).await, Some(Reason::RateLimited));
        assert_eq!(login("right horse", 2, now).await, None);
        assert_eq!(login("right horse", 1, now + GUESS_PERIOD).await, None);
    }
}
