//! Collects the source ages and request ids of all mirrored tables from the leaders of their shards.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::{StreamExt, stream};
use trivet_base::runtime::sleep;
use trivet_base::types::{Error, Reason, Result, ShardSurvey};
use trivet_node::Node;
use trivet_node::router::SurveyAsk;

use crate::handle::Control;

/// Maximum number of requests in flight.
const REQUESTS_MAX: usize = 64;
/// How often the shards are asked while they split, merge or elect leaders, and the pause after each attempt.
const ATTEMPTS_MAX: usize = 20;
const RETRY_WAIT: Duration = Duration::from_millis(50);

impl Control {
    /// The source ages and request ids of the mirrored tables that this node knows.
    pub fn mirror_survey(&self) -> BoxFuture<'_, Result<ShardSurvey>> {
        Box::pin(survey(&self.node))
    }
}

/// Surveys the shards. The result is empty outside a pair.
///
/// Errors: `NO_QUORUM`.
pub async fn survey(node: &Node) -> Result<ShardSurvey> {
    let mut survey = ShardSurvey::default();
    if node.directory().mirror().is_none() {
        return Ok(survey);
    }

    // An answer counts only for the epoch that the catalog shows, because a split or merge changes the shard's range.
    let mut answered = BTreeSet::new();
    for _ in 0..ATTEMPTS_MAX {
        let directory = node.directory();
        let mut asks = Vec::new();
        for entry in directory.mirrored_tables().filter(|entry| entry.descriptor.view.is_none()) {
            for shard in entry.shards.iter().filter(|shard| !answered.contains(&(shard.id, shard.epoch))) {
                let question = SurveyAsk { shard: shard.id };
                asks.push(async move { (shard, node.member().ask_shard_leader(shard, &question).await) });
            }
        }

        let mut missing = asks.len();
        let mut answers = stream::iter(asks).buffer_unordered(REQUESTS_MAX);
        while let Some((shard, answer)) = answers.next().await {
            let Some(answer) = answer.ok().filter(|answer| answer.epoch == shard.epoch) else { continue };
            survey.requests.merge(&answer.requests);
            if directory.feeding_link(shard.table).is_some() {
                let oldest = survey.source_ages_ms.entry(shard.table).or_insert(Some(0));
                *oldest = oldest.zip(answer.source_age_ms).map(|(one, other)| one.max(other));
            }
            answered.insert((shard.id, shard.epoch));
            missing -= 1;
        }

        if missing == 0 {
            return Ok(survey);
        }
        sleep(RETRY_WAIT).await;
    }

    Err(Error::new(Reason::NoQuorum, "a shard of the primary does not answer: see `trivet cluster status` there"))
}
