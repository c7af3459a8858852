//! A storm: many changes of shards in a short time, which overlap at random.
//!
//! Each [`Step`] is requested from a random node, several per second, without waiting for the previous one to complete.
//! This produces most combinations that can go wrong, for example a move of a shard that is being split, or a transfer
//! of the leadership to a replica that is being moved away. A refused step tests nothing and is not counted. A storm in
//! which every step was refused is an error. The storm ends when every shard that it moved has its desired replicas.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::future::BoxFuture;
use rand::RngExt;
use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use tokio::time::Instant;
use trivet_base::types::{Error, ShardId};
use trivet_wire::admin::SplitPoint;

use super::{Misbehaved, Nemesis, Stage, Struck, is_at_shard_limit, membership, some_adjacent_shards, some_shard};
use crate::cluster::HEALTHY_WITHIN;

/// Pause between two steps, in seconds.
const BETWEEN: std::ops::Range<f64> = 0.05..0.35;
/// At least one step must be accepted within this time, whatever other faults there are.
const TAKEN_WITHIN: Duration = HEALTHY_WITHIN;

/// The steps of a storm. Every operation that changes shards should be one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    Split,
    Merge,
    Move,
    Transfer,
}

/// The steps to pick from. A step that is listed more often is picked more often.
const STEPS: [Step; 7] =
    [Step::Split, Step::Merge, Step::Move, Step::Move, Step::Transfer, Step::Transfer, Step::Transfer];

impl Step {
    /// The name of this kind of step in the proof.
    fn done(self) -> &'static str {
        match self {
            Step::Split => "splits",
            Step::Merge => "requested merges",
            Step::Move => "moves",
            Step::Transfer => "leader transfers",
        }
    }
}

pub(super) struct Storm;

impl Nemesis for Storm {
    fn name(&self) -> &'static str {
        "storm"
    }

    fn what(&self) -> &'static str {
        "shards are split, merged and moved, and leaders are transferred, at random and several times per second"
    }

    fn nodes_wanted(&self) -> u64 {
        // With three nodes, each has a replica of every shard, so no replica could move.
        4
    }

    fn pace(&self) -> Duration {
        Duration::from_secs(30)
    }

    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>> {
        Box::pin(async move {
            let from_ns = stage.clock.now_ns();
            let (begun, lasts) = (Instant::now(), stage.some_time(2.0..15.0, random));
            let mut taken: BTreeMap<Step, usize> = BTreeMap::new();
            let mut moved = BTreeSet::new();
            let mut last = None;
            while begun.elapsed() < lasts || taken.is_empty() {
                if begun.elapsed() >= lasts.max(TAKEN_WITHIN) {
                    bail!(Misbehaved(format!("no node accepted a change of shards for {TAKEN_WITHIN:?}: {last:?}")));
                }
                let step = *STEPS.choose(random).context("there are steps")?;
                match make(step, stage, random).await {
                    Ok(Some(shard)) => {
                        *taken.entry(step).or_default() += 1;
                        if step == Step::Move {
                            moved.insert(shard);
                        }
                    }
                    // No shard is suitable for this step at the moment.
                    Ok(None) => {}
                    Err(error) => last = Some(error),
                }
                tokio::time::sleep(Duration::from_secs_f64(random.random_range(BETWEEN))).await;
            }
            let to_ns = stage.clock.now_ns();
            for shard in moved {
                membership::settled(stage, random, shard).await?;
            }
            let words: Vec<String> = taken.iter().map(|(step, count)| format!("{count} {}", step.done())).collect();
            Ok(Struck { target: "shards".to_owned(), from_ns, to_ns, proof: words.join(", ") })
        })
    }
}

/// Requests one step for a random shard. Returns the shard, or `None` if no shard is suitable. A refusal is an error.
async fn make(step: Step, stage: &Stage, random: &mut SmallRng) -> Result<Option<ShardId>, Error> {
    let topology = stage.ask(random, |node, until| async move { node.topology(until).await }).await?;
    let Some(shard) = some_shard(&topology, random) else { return Ok(None) };
    let id = shard.id;
    match step {
        Step::Split if is_at_shard_limit(&topology) => Ok(None),
        Step::Split => {
            let asked = |node: trivet_client::Connection, until| async move {
                node.split_shard(id, SplitPoint::Middle, false, until).await
            };
            stage.ask(random, asked).await.map(|report| Some(report.left.id))
        }
        Step::Merge => {
            let Some((left, right)) = some_adjacent_shards(&topology, random) else { return Ok(None) };
            let asked = |node: trivet_client::Connection, until| async move {
                node.merge_shards(left, right, false, until).await
            };
            stage.ask(random, asked).await.map(|_| Some(left))
        }
        Step::Move => {
            let Some((shard, from, to)) = membership::some_move(&topology, random) else { return Ok(None) };
            let asked = |node: trivet_client::Connection, until| async move {
                node.move_shard(shard, from, to, false, until).await
            };
            stage.ask(random, asked).await.map(|_| Some(shard))
        }
        Step::Transfer => {
            let voters = shard.replicas.iter().filter(|replica| replica.voter && shard.leader != Some(replica.node));
            let voters: Vec<_> = voters.map(|replica| replica.node).collect();
            let Some(&to) = voters.choose(random) else { return Ok(None) };
            let asked =
                |node: trivet_client::Connection, until| async move { node.transfer_leader(id, to, until).await };
            stage.ask(random, asked).await.map(|()| Some(id))
        }
    }
}
