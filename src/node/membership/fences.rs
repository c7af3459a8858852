//! Fences a shard that this node leads, on request of the leader of shard 0.

use std::time::Duration;

use trivet_base::catalog::SeenRequests;
use trivet_base::runtime::Instant;
use trivet_base::types::{Result, ShardId, Timestamp};

use super::member::Member;
use crate::peers::ask::Question;

/// How long one request waits for transactions. The sender still waits then, so it learns the cause.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(1);

/// Asks the leader of a shard for one step of a fence.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct FenceAsk {
    /// A shard that the receiver leads.
    pub shard: ShardId,
    /// What its leader does.
    pub step: FenceStep,
}

/// What the leader of a shard does for a fence.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FenceStep {
    /// It only confirms that a majority follows it.
    Probe,
    /// It raises the fence.
    Raise(Timestamp),
    /// It advances the shard's time, raises the fence, waits for the shard's transactions, and reports its requests.
    Settle(Timestamp),
}

/// The response to [`FenceAsk`].
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct FencedRange {
    /// First encoded key for which the step is done.
    pub start: Vec<u8>,
    /// First encoded key after these.
    pub end: Vec<u8>,
    /// The request ids of the range. Empty unless the step was [`FenceStep::Settle`].
    pub requests: SeenRequests,
    /// A version that the range's time has passed, so none of its later responses names an earlier one. Zero unless the
    /// step was [`FenceStep::Settle`].
    #[serde(default)]
    pub passed: Timestamp,
}

impl Question for FenceAsk {
    const KIND: &'static str = "fence";
    type Answer = FencedRange;
}

impl Member {
    /// Answers a [`FenceAsk`].
    pub(crate) async fn fence(&self, question: FenceAsk, deadline: Instant) -> Result<FencedRange> {
        let shard = self.hosted(question.shard)?;
        let state = shard.state();

        let mut requests = SeenRequests::default();
        let mut passed = Timestamp::ZERO;
        match question.step {
            FenceStep::Probe => shard.confirm(deadline).await?,
            FenceStep::Raise(fence) => shard.raise_fence(state.epoch, fence, deadline).await?,
            FenceStep::Settle(fence) => {
                // The responses of a view with cuts name its last cut, which may be older than the fence.
                if self.directory().descriptor(state.table).is_some_and(|table| !table.has_cuts()) {
                    // Either time may be ahead. The fence comes second, because it detects a split in between.
                    passed = fence.min(self.clock().stamp());
                    shard.pass(passed, deadline).await?;
                }
                shard.raise_fence(state.epoch, fence, deadline).await?;
                requests = shard.settle_behind_fence(state.epoch, self.clock().now() + SETTLE_TIMEOUT).await?;
            }
        }
        Ok(FencedRange { start: state.start.to_vec(), end: state.end.to_vec(), requests, passed })
    }
}
