//! Reports what a mirror must know about a shard besides its rows: its source age, and the request ids that it has seen.

use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, Result, SeenRequests, ShardId, Timestamp};
use trivet_shard::REQUEST_RETENTION_MS;

use super::source_age::SourceAge;
use crate::membership::{FenceAsk, FenceStep, Member};
use crate::peers::ask::Question;

/// A fence that every revision of the catalog passes. It only makes the shard list its requests.
const OPEN_FENCE: Timestamp = Timestamp(1);

/// Asks the leader of a shard for its part of a survey.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct SurveyAsk {
    /// The shard.
    pub shard: ShardId,
    /// Whether to list the requests that are dated in the future. That would delay the writes of clients.
    pub lists_requests: bool,
}

/// The response to [`SurveyAsk`].
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct SurveyAnswer {
    /// The epoch of the shard after the survey.
    pub epoch: Epoch,
    /// Its source age in milliseconds, rounded up, if that is known.
    pub source_age_ms: Option<u64>,
    /// The requests that it may have applied.
    pub requests: SeenRequests,
}

impl Question for SurveyAsk {
    const KIND: &'static str = "survey";
    type Answer = SurveyAnswer;
}

impl Member {
    /// Answers a [`SurveyAsk`].
    pub(crate) async fn survey(&self, question: SurveyAsk, deadline: Instant) -> Result<SurveyAnswer> {
        let shard = self.hosted(question.shard)?;
        shard.confirm(deadline).await?;
        let state = shard.state();

        let source_age_ms = match SourceAge::of(self, question.shard, &state).await {
            SourceAge::Known(age) => u64::try_from(age.as_millis() + 1).ok(),
            SourceAge::Forgotten | SourceAge::Unmarked => None,
        };

        // No client has given a date that is further ahead: the shard's own time is wrong.
        let now_ms = self.clock().wall_ms();
        let newest_ms = Some(state.issued_max_ms).filter(|&ms| ms <= now_ms + REQUEST_RETENTION_MS).unwrap_or(now_ms);
        let mut requests = SeenRequests::all_before(newest_ms + 1);
        if question.lists_requests && newest_ms > now_ms {
            let listing = FenceAsk { shard: question.shard, step: FenceStep::Settle(OPEN_FENCE) };
            requests = self.fence(listing, deadline).await?.requests;
        }
        Ok(SurveyAnswer { epoch: shard.state().epoch, source_age_ms, requests })
    }
}
