//! Lets a requested comparison take as long as it needs. Its caller waits while it makes progress, and the shards keep
//! the history that it reads.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{sleep, timeout};
use trivet_base::types::{Error, NodeId, Reason, Result, TableId};

use super::readings::SourceReading;
use super::verify::{Comparison, ShardChecks, ShardMoment, VERIFY_TIMEOUT, VerifyAsk};
use crate::membership::Member;
use crate::peers::ask::{Question, encode};
use crate::router::{PIN_INTERVAL, PinAsk};

/// Interval at which a caller asks for the progress.
const INTERVAL: Duration = Duration::from_secs(10);
/// A shorter comparison pins no history. It is cheap to repeat.
const PIN_AFTER: Duration = Duration::from_secs(1);
/// Timeout of the request itself. It is far longer than shards keep pinned history.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(30 * 24 * 3_600);

/// Asks a node about its comparison of a view.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct ProgressAsk(TableId);

impl Question for ProgressAsk {
    const KIND: &'static str = "verify_progress";
    /// The number of pages that all comparisons on the node have read, because this one may be waiting for the others.
    /// `None` if the view has no comparison.
    type Answer = Option<u64>;
}

/// The progress of the comparisons on this node.
#[derive(Default)]
pub(super) struct ComparisonProgress {
    pages: AtomicU64,
    /// The view of each open request.
    requested: Mutex<Vec<Weak<TableId>>>,
}

impl ComparisonProgress {
    /// Notes a request until the result is dropped.
    pub fn register(&self, view: TableId) -> Arc<TableId> {
        let request = Arc::new(view);
        let mut requested = self.requested.lock();
        requested.retain(|known| known.strong_count() > 0);
        requested.push(Arc::downgrade(&request));
        request
    }

    /// Notes that a comparison has read a page.
    pub fn count_page(&self) {
        self.pages.fetch_add(1, Ordering::Relaxed);
    }

    fn pages_for(&self, view: TableId) -> Option<u64> {
        let is_requested = self.requested.lock().iter().filter_map(Weak::upgrade).any(|known| *known == view);
        is_requested.then(|| self.pages.load(Ordering::Relaxed))
    }
}

/// Asks a node for a comparison, and waits while the node reports progress.
pub async fn verify_on(member: &Member, node: NodeId, question: &VerifyAsk) -> Result<ShardChecks> {
    let view = question.view;
    let pages = || async move { member.peers().ask(node, &ProgressAsk(view)).await.ok().flatten() };
    tokio::select! {
        biased;
        answer = member.peers().ask_encoded(node, VerifyAsk::KIND, encode(question), REQUEST_TIMEOUT) => answer,
        () = stalled(pages) => {
            let text = format!("the comparison on {node} makes no progress; check `trivet cluster status`");
            Err(Error::new(Reason::DeadlineExceeded, text))
        }
    }
}

/// Returns when `pages` has given no new number for [`VERIFY_TIMEOUT`].
async fn stalled<F: Future<Output = Option<u64>>>(pages: impl Fn() -> F) {
    let mut known = None;
    loop {
        let changed = async {
            loop {
                sleep(INTERVAL).await;
                if let Some(seen) = pages().await.filter(|&seen| Some(seen) != known) {
                    return seen;
                }
            }
        };
        let Some(seen) = timeout(VERIFY_TIMEOUT, changed).await else { return };
        known = Some(seen);
    }
}

impl Comparison {
    /// Answers a [`ProgressAsk`].
    pub(crate) fn pages(&self, ProgressAsk(view): ProgressAsk) -> Option<u64> {
        self.progress.pages_for(view)
    }

    /// Keeps the history of a view's shards and of its sources. Returns only if the view is dropped.
    pub(super) async fn keep_history(
        &self,
        view: TableId,
        moments: &[ShardMoment],
        readings: &[SourceReading],
    ) -> Error {
        sleep(PIN_AFTER).await;
        loop {
            let directory = self.member.directory();
            if directory.table(view).is_none() {
                return Error::new(Reason::UnknownTable, "the view was dropped");
            }

            let mut pins = PinAsk(moments.iter().map(|moment| (moment.shard.id(), moment.at)).collect());
            for reading in readings {
                let Some(source) = directory.table(reading.table) else { continue };
                let shards = source.shards.overlapping(&reading.start, &reading.end);
                pins.0.extend(shards.map(|shard| (shard.id, reading.oldest())));
            }

            pins.send_to_all(&self.member).await;
            sleep(PIN_INTERVAL).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_caller_waits_only_while_its_comparison_makes_progress() {
        let progress = ComparisonProgress::default();
        let view = TableId(7);
        let idle = || ready(progress.pages_for(view));
        let working = || {
            progress.count_page();
            idle()
        };

        let request = progress.register(view);
        assert!(timeout(20 * VERIFY_TIMEOUT, stalled(working)).await.is_none());
        assert!(timeout(2 * VERIFY_TIMEOUT, stalled(idle)).await.is_some());

        drop(request);
        assert!(timeout(2 * VERIFY_TIMEOUT, stalled(working)).await.is_some(), "the request was lost");
    }
}
