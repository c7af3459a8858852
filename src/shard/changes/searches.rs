//! Searches of the stored versions for changes, which outlive the requests that started them.
//!
//! A search can take longer than its consumer waits for a page. The consumer then repeats the request with the same
//! position. So each search runs as a task, and the shard remembers it. The repeated request finds the running search
//! or its result, and no work is lost or done twice.
//!
//! A result is a valid page for its position for as long as the history reaches back to that position. The caller
//! checks this.

use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use tokio_util::task::AbortOnDropHandle;
use trivet_base::runtime::{Instant, Pool, spawn};
use trivet_base::types::{Epoch, Error, Position, Result, Timestamp};
use trivet_storage::budget::{self, Budgeted, Evict};
use trivet_storage::changes::PageLimits;

use crate::changes::page::{FollowRequest, ShardChanges};

/// The threads of all searches of a node. A search keeps a core busy, so more threads would only slow down the calls.
static THREADS: Pool = Pool::new(2);
/// Maximum number of searches that one shard remembers. Each consumer that catches up needs one.
const SEARCHES_MAX: usize = 16;
/// A search is forgotten if no request has asked for it for this long.
const UNUSED_MAX: Duration = Duration::from_secs(30);

/// A running search, or its result. The search is cancelled when the last clone is dropped.
pub(crate) type Search = Shared<BoxFuture<'static, Result<ShardChanges>>>;

/// What a consumer follows: all of a request except for its position.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct SearchSubject {
    epoch: Epoch,
    range: (Bytes, Bytes),
    with_replaced: bool,
    limits: PageLimits,
    until: Option<Timestamp>,
}

impl SearchSubject {
    /// The subject of a request for changes.
    pub fn from_request(epoch: Epoch, request: &FollowRequest) -> SearchSubject {
        let FollowRequest { start, end, with_replaced, limits, until, position: _, with_progress: _ } = request.clone();
        SearchSubject { epoch, range: (start, end), with_replaced, limits, until }
    }
}

struct RememberedSearch {
    subject: SearchSubject,
    /// The position that the consumer sent, and the position from which the search continues. There are no changes
    /// between them, so the result is a page for both.
    positions: [Position; 2],
    search: Search,
    used: Instant,
    /// The memory of the page, once a request has received it.
    memory: usize,
}

/// Searches, the least recently used first.
struct SearchesByUse(Vec<RememberedSearch>);

impl Evict for SearchesByUse {
    fn memory(&self) -> usize {
        self.0.iter().map(|known| known.memory).sum()
    }

    /// Drops only pages that a request has received, so a slow search is never lost.
    fn evict_to(&mut self, bytes_max: usize) {
        while self.memory() > bytes_max
            && let Some(oldest) = self.0.iter().position(|known| known.memory > 0)
        {
            self.0.remove(oldest);
        }
    }
}

/// The searches of one shard.
pub(crate) struct Searches(Budgeted<SearchesByUse>);

impl Default for Searches {
    fn default() -> Searches {
        Searches(Budgeted::new(&budget::SEARCHES, SearchesByUse(Vec::new())))
    }
}

impl Searches {
    /// The search whose result is the page after `position`, if there is one and it has not failed.
    pub fn find(&self, subject: &SearchSubject, position: &Position, now: Instant) -> Option<Search> {
        let all = &mut self.0.lock().0;
        all.retain(|known| match known.search.peek() {
            None => true,
            // A consumer that sends the position at the end of a page has received this page.
            Some(Ok(page)) => known.subject != *subject || page.position != *position,
            Some(Err(_)) => false,
        });

        let at = all.iter().position(|known| known.subject == *subject && known.positions.contains(position))?;
        let found = RememberedSearch { used: now, ..all.remove(at) };
        let search = found.search.clone();
        all.push(found);
        Some(search)
    }

    /// Starts a search, and remembers it for requests with either of these positions.
    pub fn start(
        &self,
        subject: &SearchSubject,
        positions: [Position; 2],
        now: Instant,
        work: impl FnOnce() -> Result<ShardChanges> + Send + 'static,
    ) -> Search {
        let task = AbortOnDropHandle::new(spawn(THREADS.run(work)));
        let failed =
            || Error::internal("a search for changes did not finish: the node is stopping or has failed; see its log");
        let search = async move { task.await.ok().flatten().ok_or_else(failed)? }.boxed().shared();

        let all = &mut self.0.lock().0;
        if all.len() >= SEARCHES_MAX {
            all.remove(0);
        }
        all.push(RememberedSearch {
            subject: subject.clone(),
            positions,
            search: search.clone(),
            used: now,
            memory: 0,
        });
        search
    }

    /// Counts the pages that requests have received against the memory budget.
    pub fn count_pages(&self) {
        for known in self.0.lock().0.iter_mut().filter(|known| known.memory == 0) {
            if let Some(Ok(page)) = known.search.peek() {
                known.memory = page.changes.iter().map(|change| size_of_val(change) + change.bytes()).sum();
            }
        }
    }

    /// Forgets the searches of consumers that have left.
    pub fn forget_unused(&self, now: Instant) {
        self.0.lock().0.retain(|known| now.saturating_duration_since(known.used) < UNUSED_MAX);
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;
    use trivet_storage::changes::ChangedVersion;
    use trivet_storage::mvcc::Version;

    use super::*;

    fn at(after: u64) -> Position {
        Position::after(Timestamp(after))
    }

    fn subject(epoch: u64) -> SearchSubject {
        let limits = PageLimits { changes_max: 1, bytes_max: 1 };
        SearchSubject { epoch: Epoch(epoch), range: Default::default(), with_replaced: false, limits, until: None }
    }

    fn page(after: u64) -> Result<ShardChanges> {
        Ok(ShardChanges { changes: Vec::new(), position: at(after) })
    }

    #[tokio::test]
    async fn a_repeated_request_gets_the_result_of_the_search_that_it_abandoned() {
        let searches = Searches::default();
        let now = Clock::system().now();
        drop(searches.start(&subject(1), [at(1), at(2)], now, || page(3)));
        assert!(searches.find(&subject(2), &at(1), now).is_none());
        for position in [at(1), at(2), at(1)] {
            assert_eq!(searches.find(&subject(1), &position, now).expect("remembered").await, page(3));
        }
        assert!(searches.find(&subject(1), &at(3), now).is_none());
        assert!(searches.0.lock().0.is_empty(), "the page has arrived");
    }

    #[tokio::test]
    async fn a_shard_forgets_failed_unused_and_surplus_searches() {
        let searches = Searches::default();
        let now = Clock::system().now();
        let failed = searches.start(&subject(1), [at(1), at(1)], now, || Err(Error::internal("the disk failed")));
        assert!(failed.await.is_err() && searches.find(&subject(1), &at(1), now).is_none());
        for after in 0..=SEARCHES_MAX as u64 {
            drop(searches.start(&subject(1), [at(after), at(after)], now, || page(99)));
        }
        assert!(searches.find(&subject(1), &at(0), now).is_none());
        assert!(searches.find(&subject(1), &at(1), now + UNUSED_MAX / 2).is_some());
        searches.forget_unused(now + UNUSED_MAX);
        assert_eq!(searches.0.lock().0.len(), 1);
    }

    #[tokio::test]
    async fn the_memory_budget_evicts_received_pages_and_no_abandoned_search() {
        static SMALL: budget::Share = budget::Share::new("test", 100);
        let searches = Searches(Budgeted::new(&SMALL, SearchesByUse(Vec::new())));
        let now = Clock::system().now();
        let large = || {
            let version = Version { timestamp: Timestamp(9), value: Some(vec![0; 1_000].into()), expires_ms: None };
            let change = ChangedVersion { key: "k".into(), version, replaced: None };
            Ok(ShardChanges { changes: vec![change], position: at(9) })
        };
        drop(searches.start(&subject(1), [at(1), at(1)], now, large));
        searches.start(&subject(1), [at(2), at(2)], now, large).await.expect("found");

        searches.count_pages();
        assert_eq!([1, 2].map(|after| searches.find(&subject(1), &at(after), now).is_some()), [true, false]);
    }
}
