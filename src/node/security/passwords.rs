//! Hashes and checks passwords with argon2id, and limits guesses.
//!
//! A hash takes 19 MiB and tens of milliseconds. The node computes one at a time, so logins cannot take all its cores.

use std::hash::{BuildHasher, RandomState};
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
/// Maximum number of failed logins of one user from one address within [`GUESS_PERIOD`]. Failures from other addresses
/// do not count, because a stranger could then lock the user out.
const GUESSES_MAX: usize = 10;
/// Maximum number of failed logins of all users from one address. Many users may share the address of a proxy.
const ADDRESS_GUESSES_MAX: usize = 50;
const GUESS_PERIOD: Duration = Duration::from_secs(60);
/// Maximum number of addresses whose failures are remembered.
const ADDRESSES_MAX: usize = 4_096;

/// Hashes and checks passwords.
pub struct Passwords {
    waiting: Semaphore,
    hashing: Arc<tokio::sync::Mutex<()>>,
    /// The start of each address's period, and the hashed user name of each failed or running login since then.
    guesses: Mutex<Cache<IpAddr, (Instant, Vec<u64>)>>,
    /// Hashes the names, which may be long, or a password in the wrong field.
    names: RandomState,
}

impl Passwords {
    pub(super) fn new() -> Passwords {
        Passwords {
            waiting: Semaphore::new(WAITING_MAX),
            hashing: Arc::default(),
            guesses: Mutex::new(Cache::new(ADDRESSES_MAX)),
            names: RandomState::new(),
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
    pub async fn verify(
        &self,
        user: &str,
        password: String,
        stored: Option<String>,
        from: IpAddr,
        now: Instant,
    ) -> Result<String> {
        // The login counts as failed while it runs, so that concurrent guesses cannot exceed the limit.
        let user = self.names.hash_one(user);
        self.count_guess(user, from, now)?;

        let compare = move || {
            let Some(hash) = stored.as_deref().and_then(|hash| PasswordHash::new(hash).ok()) else {
                std::hint::black_box(salted(&password).is_ok());
                return None;
            };
            stored.filter(|_| Argon2::default().verify_password(password.as_bytes(), &hash).is_ok())
        };
        let wrong = || Error::new(Reason::Unauthenticated, "the name or the password is wrong");
        let compared = self.in_turn(compare).await;

        // Only a wrong password stays counted.
        if let Some(mut guesses) = self.guesses.lock().get_mut(&from).filter(|_| compared != Ok(None))
            && let Some(at) = guesses.1.iter().position(|known| *known == user)
        {
            guesses.1.swap_remove(at);
        }
        compared?.ok_or_else(wrong)
    }

    fn count_guess(&self, user: u64, from: IpAddr, now: Instant) -> Result<()> {
        let mut guesses = self.guesses.lock();
        let (since, mut users) =
            guesses.get(&from).cloned().filter(|(since, _)| now < *since + GUESS_PERIOD).unwrap_or((now, Vec::new()));
        if users.len() >= ADDRESS_GUESSES_MAX || users.iter().filter(|known| **known == user).count() >= GUESSES_MAX {
            let text = "too many logins from this address have failed or still run: try again in a minute";
            return Err(Error::new(Reason::RateLimited, text).with_retry_after(since + GUESS_PERIOD - now));
        }

        users.push(user);
        guesses.insert(from, (since, users));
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

    #[test]
    fn one_user_does_not_block_the_others_at_the_same_address_but_many_do() {
        let passwords = Passwords::new();
        let now = Clock::system().now();
        let allowed =
            |user| (0..20).filter(|_| passwords.count_guess(user, [127, 0, 0, 1].into(), now).is_ok()).count();
        assert_eq!([1, 2, 3, 4, 5, 6].map(allowed), [10, 10, 10, 10, 10, 0]);
    }

    #[tokio::test]
    async fn failed_logins_block_only_their_address_and_only_for_a_period() {
        let passwords = Passwords::new();
        let now = Clock::system().now();
        let stored = passwords.hash(Some("right horse".into())).await.expect("hashed");
        let login = async |password: &str, host: u8, at| {
            let verified = passwords.verify("ana", password.into(), stored.clone(), [127, 0, 0, host].into(), at).await;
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
