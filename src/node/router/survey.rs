//! Reports what a mirror must know about a shard besides its rows: its source age, and the request ids that it has
//! seen.

use trivet_base::runtime::Instant;
use trivet_base::types::{Epoch, Result, SeenRequests, ShardId};

use super::source_age::SourceAge;
use crate::membership::Member;
use crate::peers::ask::Question;

/// Asks the leader of a shard for its part of a survey.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct SurveyAsk {
    /// A shard that the receiver leads.
    pub shard: ShardId,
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
    /// Reports the epoch, the source age and the seen requests of a shard on this node.
    pub(crate) async fn survey(&self, question: SurveyAsk, deadline: Instant) -> Result<SurveyAnswer> {
        let shard = self.hosted(question.shard)?;
        let requests = shard.seen_requests(deadline).await?;
        let state = shard.state();

        let source_age_ms = match SourceAge::measure(self, question.shard, &state).await {
            SourceAge::Known(age) => u64::try_from(age.as_millis() + 1).ok(),
            SourceAge::Forgotten | SourceAge::Unmarked => None,
        };

        Ok(SurveyAnswer { epoch: shard.state().epoch, source_age_ms, requests })
    }
}
