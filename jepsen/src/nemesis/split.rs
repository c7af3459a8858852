//! Splits shards while everything else continues.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::future::BoxFuture;
use rand::rngs::SmallRng;
use rand::seq::{IndexedRandom, SliceRandom};
use tokio::time::Instant;
use trivet_base::types::{Kind, ShardId};
use trivet_wire::admin::{SplitPoint, SplitReport, TableDetails, Topology};

use super::{ASK_WITHIN, Nemesis, Prevented, Stage, Struck, is_at_shard_limit, some_adjacent_shards, users_tables};
use crate::cluster::HEALTHY_WITHIN;

/// Number of shards to try before another node is asked for the list of shards.
const TRIES: usize = 16;
/// A shard must be split within this time, whatever other faults there are. If many nemeses strike at once, a longer
/// wait is no error, because there may be no opportunity for a split.
const SPLIT_WITHIN: Duration = HEALTHY_WITHIN.saturating_mul(2);
/// Pause between two rounds over the nodes.
const PAUSE: Duration = Duration::from_millis(200);

pub(super) struct Split;

impl Nemesis for Split {
    fn name(&self) -> &'static str {
        "split"
    }

    fn what(&self) -> &'static str {
        "a shard is split in the middle of its data, after two were merged if there are many; this must happen soon"
    }

    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>> {
        Box::pin(async move {
            let from_ns = stage.clock.now_ns();
            let until = Instant::now() + SPLIT_WITHIN;
            let mut last = None;
            while Instant::now() < until {
                match split_some(stage, random).await {
                    Ok(SplitReport { left, right }) => {
                        let proof = format!("the new shard {} has {}", right.id.0, right.epoch);
                        let target = format!("shard {}", left.id.0);
                        return Ok(Struck { target, from_ns, to_ns: stage.clock.now_ns(), proof });
                    }
                    Err(error) => last = Some(error),
                }
                tokio::time::sleep(PAUSE).await;
            }
            let why = last.context("there was no time to split a shard")?;
            Err(match stage.crowded {
                true => why.context(Prevented(format!("no shard could be split for {SPLIT_WITHIN:?}"))),
                false => why,
            })
        })
    }
}

/// Splits one of the shards that were split the least. Sends the request to one node after the other until one accepts
/// it. At the shard limit, first requests a merge.
async fn split_some(stage: &Stage, random: &mut SmallRng) -> Result<SplitReport> {
    let mut connections: Vec<_> = stage.cluster.connections().iter().collect();
    let first = connections.choose(random).copied().context("the cluster has no nodes")?;
    connections.sort_by_key(|connection| !std::ptr::eq(*connection, first));
    let mut last = None;
    for connection in connections {
        let topology = match connection.topology(Instant::now() + ASK_WITHIN).await {
            Ok(topology) => topology,
            Err(error) => {
                last = Some(error);
                continue;
            }
        };
        if is_at_shard_limit(&topology)
            && let Some((left, right)) = some_adjacent_shards(&topology, random)
            && let Err(error) = connection.merge_shards(left, right, false, Instant::now() + ASK_WITHIN).await
        {
            last = Some(error);
            continue;
        }
        let shards = least_split(&topology, random);
        let mut refused = None;
        for shard in shards {
            match connection.split_shard(shard, SplitPoint::Middle, false, Instant::now() + ASK_WITHIN).await {
                Ok(report) => return Ok(report),
                // The shard has only one slot, or no data. Try the next one.
                Err(error) if error.kind() == Kind::Invalid => refused = Some((shard, error)),
                Err(error) => {
                    last = Some(error);
                    break;
                }
            }
        }
        if let Some((shard, error)) = refused.filter(|_| last.is_none()) {
            bail!("{shard}: {error}");
        }
    }
    Err(last.context("no node was asked")?.into())
}

/// The shards to try: first the least split shard of each table, then the second least split one of each table, and so
/// on. So views and their sources are split as often as tables with many shards. The list has several shards of a
/// table, because some cannot be split.
fn least_split(topology: &Topology, random: &mut SmallRng) -> Vec<ShardId> {
    let mut tables: Vec<&TableDetails> = users_tables(topology).collect();
    tables.shuffle(random);
    let mut ranked = Vec::new();
    for (turn, table) in tables.into_iter().enumerate() {
        let mut shards: Vec<_> = table.shards.iter().map(|shard| (shard.epoch, shard.id)).collect();
        shards.sort_unstable();
        ranked.extend(shards.into_iter().enumerate().map(|(rank, (_, id))| (rank, turn, id)));
    }
    ranked.sort_unstable();
    ranked.into_iter().take(TRIES).map(|(_, _, id)| id).collect()
}
