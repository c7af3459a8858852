//! Confirms that the catalog cache is current. Concurrent calls share one request to the catalog's leader.
//!
//! During a switch, the primary confirms its role before it refuses a write. A separate request for each write would
//! overload the nodes and delay the switch.

use std::time::Duration;

use futures::FutureExt;
use tokio::sync::{Mutex, watch};
use trivet_base::runtime::{Clock, Instant, timeout_at};
use trivet_base::types::{Error, Reason, Result};

use crate::membership::Member;

/// When this node last confirmed its catalog cache.
#[derive(Default)]
pub(super) struct Confirmations {
    /// The catalog cache contains all changes that were acknowledged before this time.
    newest: watch::Sender<Option<Instant>>,
    /// Locked during a request.
    asking: Mutex<()>,
}

impl Confirmations {
    /// Waits until the catalog cache contains every change that was acknowledged at least `age` ago.
    pub async fn confirm(&self, member: &Member, age: Duration, deadline: Instant) -> Result<()> {
        let shared = self.share(member.clock(), age, member.catch_up_with_catalog(deadline));
        let late = || Err(Error::new(Reason::DeadlineExceeded, "the catalog could not be read in time"));

        // The original error may name the catalog's leader, which the caller would mistake for its own shard's leader.
        timeout_at(deadline, shared).await.unwrap_or_else(late).map_err(|error| {
            let text = format!("a link or mirror needs the catalog, which is unavailable: {}", error.message);
            Error::new(Reason::NoQuorum, text)
        })
    }

    /// Makes the request, unless the request of another caller is recent enough.
    async fn share(&self, clock: &Clock, age: Duration, request: impl Future<Output = Result<()>>) -> Result<()> {
        let began = clock.now();
        let mut newest = self.newest.subscribe();
        let is_recent =
            |requested_at: &Option<Instant>| requested_at.is_some_and(|requested_at| began < requested_at + age);
        let _asking = tokio::select! {
            biased;
            () = newest.wait_for(is_recent).map(drop) => return Ok(()),
            asking = self.asking.lock() => asking,
        };

        // The answer covers only the changes that were acknowledged before the request began.
        let requested_at = clock.now();
        request.await?;
        self.newest.send_replace(Some(requested_at));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use futures::future::{join, join_all};
    use trivet_base::runtime::sleep;

    use super::*;

    const STEP: Duration = Duration::from_millis(2);

    #[tokio::test(start_paused = true)]
    async fn calls_share_the_next_request_but_not_one_that_has_begun_before_them() {
        let confirmations = Confirmations::default();
        let clock = Clock::system();
        let requests = Cell::new(0);
        let call = |age| {
            confirmations.share(&clock, age, async {
                requests.set(requests.get() + 1);
                sleep(STEP).await;
                Ok(())
            })
        };
        let (first, others) = join(call(Duration::ZERO), join_all((0..20).map(|_| call(Duration::ZERO)))).await;
        assert!(first.is_ok() && others.iter().all(Result::is_ok));
        assert_eq!(requests.get(), 2);
        call(Duration::from_secs(3_600)).await.expect("confirmed");
        assert_eq!(requests.get(), 2);
        call(Duration::ZERO).await.expect("confirmed");
        assert_eq!(requests.get(), 3);
    }

    #[tokio::test(start_paused = true)]
    async fn a_failed_request_confirms_nothing_for_the_calls_that_wait() {
        let confirmations = Confirmations::default();
        let clock = Clock::system();
        let call = || {
            confirmations.share(&clock, Duration::from_secs(3_600), async {
                sleep(STEP).await;
                Err(Error::new(Reason::NoQuorum, "no quorum"))
            })
        };
        assert!(join_all([call(), call()]).await.iter().all(Result::is_err));
    }
}
