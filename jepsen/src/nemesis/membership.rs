//! Changes of the members and their replicas: a replica moves, a node drains, or a node leaves for good and a new one
//! takes its place. No data may be lost, the cluster must keep working, and each change must be complete in bounded
//! time.
//!
//! The cluster has one node more than a shard has replicas, so that any node can be emptied. A node that has left may
//! not return with its data. So its data directory is wiped, and it joins as a new node with the same id.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures::future::BoxFuture;
use rand::RngExt;
use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use tokio::time::Instant;
use trivet_base::types::{NodeId, Reason, ShardId};
use trivet_wire::admin::Topology;

use super::{Misbehaved, Nemesis, Stage, Struck, some_shard, wipe};
use crate::cluster::HEALTHY_WITHIN;

/// A move or a drain must be complete within this time, whatever other faults there are.
const DONE_WITHIN: Duration = HEALTHY_WITHIN.saturating_mul(2);
/// A node that has left must exit within this time. It has to learn first that it was decommissioned.
const ENDS_WITHIN: Duration = HEALTHY_WITHIN;
/// Pause between two checks.
const LOOK: Duration = Duration::from_millis(200);

#[derive(Clone, Copy)]
enum Change {
    Move,
    Drain,
    Replace,
}

struct Membership(Change);

pub(super) fn all() -> Vec<Arc<dyn Nemesis>> {
    [Change::Move, Change::Drain, Change::Replace]
        .map(|change| Arc::new(Membership(change)) as Arc<dyn Nemesis>)
        .to_vec()
}

impl Nemesis for Membership {
    fn name(&self) -> &'static str {
        match self.0 {
            Change::Move => "membership-move",
            Change::Drain => "membership-drain",
            Change::Replace => "membership-replace",
        }
    }

    fn what(&self) -> &'static str {
        match self.0 {
            Change::Move => "a replica of a shard is moved to a node without one; the move must be complete soon",
            Change::Drain => "a node drains until it is empty or for a while, then serves again",
            Change::Replace => "a node drains, is decommissioned and exits, and a new one joins in its place",
        }
    }

    fn nodes_wanted(&self) -> u64 {
        4
    }

    fn pace(&self) -> Duration {
        // Emptying a node takes long: all its replicas move to other nodes, two shards at a time.
        Duration::from_secs(60)
    }

    fn excuses(&self) -> &'static [&'static str] {
        match self.0 {
            Change::Replace => &["this node was decommissioned"],
            Change::Move | Change::Drain => &[],
        }
    }

    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>> {
        Box::pin(async move {
            match self.0 {
                Change::Move => relocate(stage, random).await,
                Change::Drain => drain(stage, random).await,
                Change::Replace => replace(stage, random).await,
            }
        })
    }
}

/// A random move that is possible: a shard, a node that has a replica of it, and a node that has none.
pub(super) fn some_move(topology: &Topology, random: &mut SmallRng) -> Option<(ShardId, NodeId, NodeId)> {
    let shard = some_shard(topology, random)?;
    let has = |node: &NodeId| shard.replicas.iter().any(|replica| replica.node == *node);
    let serving = topology.nodes.iter().filter(|node| node.alive && node.standing == "serving");
    let free: Vec<NodeId> = serving.map(|node| node.id).filter(|node| !has(node)).collect();
    Some((shard.id, shard.replicas.choose(random)?.node, *free.choose(random)?))
}

/// Waits until a shard has its desired members.
pub(super) async fn settled(stage: &Stage, random: &mut SmallRng, shard: ShardId) -> Result<()> {
    let until = Instant::now() + DONE_WITHIN;
    loop {
        let asked = stage.ask(random, |node, until| async move { node.describe_shard(shard, until).await }).await;
        let said = match asked {
            Ok(details) if details.settled == Some(true) => return Ok(()),
            Ok(details) => format!("{details:?}"),
            // The adjacent shard on the left has absorbed this one in the meantime.
            Err(error) if error.reason == Reason::UnknownShard => return Ok(()),
            Err(error) => format!("{error:#}"),
        };
        if Instant::now() >= until {
            bail!(Misbehaved(format!("{shard} does not have its desired replicas after {DONE_WITHIN:?}: {said}")));
        }
        tokio::time::sleep(LOOK).await;
    }
}

async fn relocate(stage: &Stage, random: &mut SmallRng) -> Result<Struck> {
    let until = Instant::now() + DONE_WITHIN;
    let from_ns = stage.clock.now_ns();
    let mut last = anyhow::anyhow!("no shard has a replica that can move to another node");
    while Instant::now() < until {
        let topology = stage.ask(random, |node, until| async move { node.topology(until).await }).await;
        let chosen = topology.map(|topology| some_move(&topology, random));
        match chosen {
            Ok(Some((shard, from, to))) => {
                let moved = stage
                    .ask(random, |node, until| async move { node.move_shard(shard, from, to, false, until).await });
                match moved.await {
                    Ok(_) => {
                        settled(stage, random, shard).await?;
                        let (target, proof) =
                            (format!("{shard} of n{}", from.0), format!("the replica moved to n{}", to.0));
                        return Ok(Struck { target, from_ns, to_ns: stage.clock.now_ns(), proof });
                    }
                    // The replica may already be moving, or the node may be down. The next attempt picks a new move.
                    Err(error) => last = error.into(),
                }
            }
            Ok(None) => {}
            Err(error) => last = error.into(),
        }
        tokio::time::sleep(LOOK).await;
    }
    Err(last.context(Misbehaved(format!("no replica could be moved for {DONE_WITHIN:?}"))))
}

/// The number of replicas that a node should have, or that it has, whichever is larger. The replica of the catalog does
/// not count.
async fn load(stage: &Stage, random: &mut SmallRng, id: u64) -> Result<u64> {
    let balance = stage.ask(random, |node, until| async move { node.balance(until).await }).await?;
    let wanted = balance.nodes.iter().find(|share| share.node.0 == id).map_or(0, |share| share.replicas);
    let status = stage.ask(random, |node, until| async move { node.status(until).await }).await?;
    let held = status.nodes.iter().find(|node| node.id.0 == id).and_then(|node| node.replicas);
    Ok(wanted.max(held.map_or(0, |held| u64::from(held).saturating_sub(1))))
}

/// Sets the desired state of a node. Repeats the request at all nodes until one accepts it.
async fn want(stage: &Stage, random: &mut SmallRng, id: u64, state: &'static str) -> Result<()> {
    let until = Instant::now() + DONE_WITHIN;
    loop {
        let asked = |node: trivet_client::Connection, until| async move {
            node.set_node_state(NodeId(id), state, false, until).await
        };
        match stage.ask(random, asked).await {
            Ok(report) => {
                let said = report.nodes.iter().find(|share| share.node.0 == id).map(|share| share.standing.clone());
                ensure!(said.as_deref() == Some(state), "n{id} should be {state}, but is {said:?}");
                return Ok(());
            }
            Err(error) if Instant::now() >= until => {
                let error = anyhow::Error::from(error);
                return Err(error.context(Misbehaved(format!(
                    "for {DONE_WITHIN:?} no node accepted that n{id} should be {state}"
                ))));
            }
            Err(_) => tokio::time::sleep(LOOK).await,
        }
    }
}

/// Drains a random node that has replicas. Waits until the node is empty, or until `least` has passed and at least one
/// replica has left. Returns the node's id, how many replicas it had, and how many are left.
async fn begin(stage: &Stage, random: &mut SmallRng, least: Duration) -> Result<(u64, u64, u64)> {
    let found = Instant::now() + DONE_WITHIN;
    let (id, had) = loop {
        let id = stage.some_node(random).await;
        match load(stage, random, id).await {
            Ok(had) if had > 0 => break (id, had),
            said if Instant::now() >= found => {
                bail!(Misbehaved(format!("there is no node with replicas to drain: {said:?}")))
            }
            _ => tokio::time::sleep(LOOK).await,
        }
    };
    want(stage, random, id, "draining").await?;
    let (begun, mut left) = (Instant::now(), had);
    while left > 0 && (left >= had || begun.elapsed() < least) {
        if begun.elapsed() >= DONE_WITHIN {
            bail!(Misbehaved(format!("n{id} drains, but still has {left} of {had} replicas after {DONE_WITHIN:?}")));
        }
        tokio::time::sleep(LOOK).await;
        // The number may be wrong for a moment, because each request may go to a different node, which may have old
        // information.
        if let Ok(now) = load(stage, random, id).await {
            left = now;
        }
    }
    Ok((id, had, left))
}

async fn drain(stage: &Stage, random: &mut SmallRng) -> Result<Struck> {
    let from_ns = stage.clock.now_ns();
    // Half of the drains are aborted while replicas are moving.
    let least = if random.random_bool(0.5) { stage.some_time(0.5..10.0, random) } else { DONE_WITHIN };
    let (id, had, left) = begin(stage, random, least).await?;
    want(stage, random, id, "serving").await?;
    let proof = format!("{} of its {had} replicas moved away", had.saturating_sub(left));
    Ok(Struck { target: format!("n{id}"), from_ns, to_ns: stage.clock.now_ns(), proof })
}

async fn replace(stage: &Stage, random: &mut SmallRng) -> Result<Struck> {
    let from_ns = stage.clock.now_ns();
    let (id, had, _) = begin(stage, random, DONE_WITHIN).await?;
    // From here on the node's data is gone for good, so no other node may lose its data at the same time.
    let _alone = stage.lock_data_removal().await?;
    let mut nodes = stage.cluster.hold(&[id]).await;
    let node = nodes.first_mut().context("one node was requested")?;
    let until = Instant::now() + DONE_WITHIN;
    loop {
        let asked =
            |node: trivet_client::Connection, until| async move { node.decommission(NodeId(id), false, until).await };
        match stage.ask(random, asked).await {
            Ok(()) => break,
            Err(error) if Instant::now() >= until => {
                let error = anyhow::Error::from(error);
                return Err(error.context(Misbehaved(format!(
                    "n{id} is empty, but could not be decommissioned for {DONE_WITHIN:?}"
                ))));
            }
            Err(_) => tokio::time::sleep(LOOK).await,
        }
    }
    let Some(code) = node.ended(ENDS_WITHIN).await? else {
        bail!(Misbehaved(format!("n{id} was decommissioned, but still runs after {ENDS_WITHIN:?}")));
    };
    ensure!(code != 0, "n{id} was decommissioned, but exited with code 0, as if it could be started again");
    wipe::replace(stage, node).await?;
    let proof = format!("its {had} replicas moved away, it exited with code {code}, and a new node joined");
    Ok(Struck { target: format!("n{id}"), from_ns, to_ns: stage.clock.now_ns(), proof })
}
