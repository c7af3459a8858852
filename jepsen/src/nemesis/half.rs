//! Half failures: a node or a link works badly, but nothing is plainly down.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures::future::BoxFuture;
use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use tokio::time::{Instant, sleep};
use trivet_base::types::NodeId;
use trivet_client::Connection;

use super::{ASK_WITHIN, Misbehaved, Nemesis, Prevented, Stage, Struck, names, some_shard, up};
use crate::cluster::Needs;
use crate::net::between;

/// Each sync of the slow disk takes this much longer. That is well below a stall.
const SYNC_DELAY_MS: u32 = 400;
/// The slow node must have given way within this time: twice the promise, for a machine that runs all nodes.
const HANDOVER_WITHIN: Duration = Duration::from_secs(20);
/// How long the harness tries to make a node write to its blocked log.
const LOG_LINE_WITHIN: Duration = Duration::from_secs(10);
/// Interval between checks whether a fault has affected the node.
const LOOK_EVERY: Duration = Duration::from_millis(500);

#[derive(Clone, Copy)]
enum HalfFailure {
    Disk,
    Log,
    Link,
    Restart,
}

const FAILURES: [HalfFailure; 4] = [HalfFailure::Restart, HalfFailure::Log, HalfFailure::Disk, HalfFailure::Link];

/// Causes all half failures in turn, so that even a short run has each of them.
#[derive(Default)]
struct InTurn(AtomicUsize);

pub(super) fn all() -> Vec<Arc<dyn Nemesis>> {
    let single = FAILURES.map(|failure| Arc::new(failure) as Arc<dyn Nemesis>);
    single.into_iter().chain([Arc::new(InTurn::default()) as Arc<dyn Nemesis>]).collect()
}

/// The node that leads the most shards.
async fn main_leader(stage: &Stage) -> Result<u64> {
    stage.cluster.leader().await.ok_or_else(|| Prevented("no node knows a leader".to_owned()).into())
}

async fn slow_the_leaders_disk(stage: &Stage) -> Result<Struck> {
    let id = main_leader(stage).await?;
    let _held = stage.cluster.hold(&[id]).await;
    let (_, shim) = stage.cluster.fixed(id).shim.as_ref().context("the node has no shim")?;

    let delayed_before = shim.done()?.syncs_delayed;
    shim.delay_syncs(SYNC_DELAY_MS)?;
    let from_ns = stage.clock.now_ns();

    let deadline = Instant::now() + HANDOVER_WITHIN;
    let mut has_given_way = false;
    while !has_given_way && Instant::now() < deadline {
        sleep(LOOK_EVERY).await;
        let is_affected = shim.done()?.syncs_delayed > delayed_before;
        has_given_way = is_affected && stage.cluster.leader().await.is_some_and(|leader| leader != id);
    }

    shim.end_disk_faults()?;
    let delayed = shim.done()?.syncs_delayed - delayed_before;
    ensure!(delayed > 0, "n{id} made no sync during the fault");
    if !has_given_way {
        bail!(Misbehaved(format!("n{id} still leads the most shards after {HANDOVER_WITHIN:?} with a slow disk")));
    }

    let proof = format!("{delayed} syncs took {SYNC_DELAY_MS} ms longer, until the node had given way");
    Ok(Struck { target: format!("disk of n{id}"), from_ns, to_ns: stage.clock.now_ns(), proof })
}

async fn block_a_log(stage: &Stage, random: &mut SmallRng) -> Result<Struck> {
    let id = stage.some_node(random).await;
    let _held = stage.cluster.hold(&[id]).await;
    let (_, shim) = stage.cluster.fixed(id).shim.as_ref().context("the node has no shim")?;

    shim.block_log(true)?;
    let from_ns = stage.clock.now_ns();
    let deadline = Instant::now() + LOG_LINE_WITHIN;
    while !shim.log_has_blocked()? && Instant::now() < deadline {
        give_a_leadership(stage, id, random).await;
        sleep(LOOK_EVERY).await;
    }

    let has_blocked = shim.log_has_blocked()?;
    sleep(stage.some_time(2.0..20.0, random)).await;
    let answers = stage.cluster.is_ready(id).await;
    shim.block_log(false)?;

    if !has_blocked {
        bail!(Prevented(format!("n{id} logged nothing within {LOG_LINE_WITHIN:?}")));
    }
    if !answers {
        bail!(Misbehaved(format!("n{id} is not ready while its log is blocked")));
    }
    let proof = "a write to the log waited, and the node stayed ready".to_owned();
    Ok(Struck { target: format!("log of n{id}"), from_ns, to_ns: stage.clock.now_ns(), proof })
}

/// Makes a node log that its leaderships have changed. A failure only delays that.
async fn give_a_leadership(stage: &Stage, id: u64, random: &mut SmallRng) {
    let topology = stage.ask(random, |node: Connection, until| async move { node.topology(until).await }).await;
    let Some(shard) = topology.ok().and_then(|topology| Some(some_shard(&topology, random)?.id)) else { return };

    // The node with the blocked log might not answer.
    let mut nodes = stage.cluster.fixed.iter().zip(stage.cluster.connections());
    if let Some((_, connection)) = nodes.find(|(node, _)| node.id != id) {
        let _ = connection.transfer_leader(shard, NodeId(id), Instant::now() + ASK_WITHIN).await;
    }
}

async fn break_a_link(stage: &Stage, random: &mut SmallRng) -> Result<Struck> {
    let net = stage.cluster.net()?;
    let leader = main_leader(stage).await?;
    let others: Vec<u64> = stage.cluster.ids().into_iter().filter(|&id| id != leader).collect();
    let other = *others.choose(random).expect("a cluster has several nodes");

    let cut = between(&[leader], &[other]);
    let fault = net.inject(cut.clone())?;
    let from_ns = stage.clock.now_ns();
    let proof = net.prove_cut(&cut).await?;
    sleep(stage.some_time(3.0..30.0, random)).await;

    net.heal(fault)?;
    let to_ns = stage.clock.now_ns();
    net.prove_open(&cut).await?;
    Ok(Struck { target: format!("link n{leader} | n{other}"), from_ns, to_ns, proof })
}

async fn restart_a_minority(stage: &Stage, random: &mut SmallRng) -> Result<Struck> {
    let first = stage.some_nodes(stage.minority(), random);
    let mut nodes = stage.cluster.hold(&stage.cluster.ids()).await;
    for node in &mut nodes {
        node.kill()?;
    }
    let from_ns = stage.clock.now_ns();

    for node in nodes.iter_mut().filter(|node| first.contains(&node.fixed.id)) {
        node.start()?;
    }
    sleep(stage.some_time(3.0..15.0, random)).await;
    for node in nodes.iter_mut().filter(|node| !first.contains(&node.fixed.id)) {
        node.start()?;
    }

    let to_ns = stage.clock.now_ns();
    for node in &mut nodes {
        up(stage, node).await?;
    }
    let proof = "the processes are gone from /proc".to_owned();
    Ok(Struck { target: format!("restart of {} alone", names(first)), from_ns, to_ns, proof })
}

impl Nemesis for HalfFailure {
    fn name(&self) -> &'static str {
        match self {
            HalfFailure::Disk => "half-disk",
            HalfFailure::Log => "half-log",
            HalfFailure::Link => "half-link",
            HalfFailure::Restart => "half-restart",
        }
    }

    fn what(&self) -> &'static str {
        match self {
            HalfFailure::Disk => {
                "every sync of the main leader takes 400 ms longer; it must give way, so use no other fault"
            }
            HalfFailure::Log => "no program reads the log of a node; it must stay ready, so use no other fault",
            HalfFailure::Link => "the main leader and one other node do not reach each other",
            HalfFailure::Restart => "kill -9 of all nodes; a minority returns first, and runs alone for a while",
        }
    }

    fn wants(&self) -> Needs {
        match self {
            HalfFailure::Disk | HalfFailure::Log => Needs { shim: true, ..Needs::default() },
            HalfFailure::Link => Needs { network: true, ..Needs::default() },
            HalfFailure::Restart => Needs::default(),
        }
    }

    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>> {
        Box::pin(async move {
            // These faults expect a reaction that only a healthy cluster can show.
            if matches!(self, HalfFailure::Disk | HalfFailure::Log) {
                stage.healthy_again().await?;
            }

            match self {
                HalfFailure::Disk => slow_the_leaders_disk(stage).await,
                HalfFailure::Log => block_a_log(stage, random).await,
                HalfFailure::Link => break_a_link(stage, random).await,
                HalfFailure::Restart => restart_a_minority(stage, random).await,
            }
        })
    }
}

impl Nemesis for InTurn {
    fn name(&self) -> &'static str {
        "half"
    }

    fn what(&self) -> &'static str {
        "half-restart, half-log, half-disk and half-link in turn"
    }

    fn wants(&self) -> Needs {
        FAILURES.iter().fold(Needs::default(), |wants, failure| wants.and(failure.wants()))
    }

    /// A short run needs four strikes.
    fn pace(&self) -> Duration {
        Duration::from_secs(12)
    }

    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>> {
        let failures: &'static [HalfFailure] = &FAILURES;
        failures[self.0.fetch_add(1, Ordering::Relaxed) % failures.len()].strike(stage, random)
    }
}
