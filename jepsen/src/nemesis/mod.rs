//! The faults that the harness can cause, by name.
//!
//! A [`Nemesis`] makes one *strike* after the other. In each strike it makes a fault, proves that the fault took
//! effect, lets it last, ends it, and proves that it has ended. A strike without these proofs is an error and fails the
//! run, because a fault that did not happen tests nothing. A strike also checks that a node reacts to the fault as it
//! must: for example, that it exits after a failed sync, or refuses to start with a damaged log. Any other reaction is
//! an error too.
//!
//! Several nemeses strike independently. Locks on nodes (see [`crate::cluster`]) keep two of them from changing the
//! same process at the same time.

mod answers;
mod clock;
mod damage;
mod disk;
mod flood;
mod half;
mod kill;
mod membership;
mod one_way;
mod packets;
mod partition;
mod pause;
mod power;
mod rolling;
mod split;
mod storm;
mod wipe;

use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use futures::future::BoxFuture;
use rand::RngExt;
use rand::rngs::SmallRng;
use rand::seq::{IndexedRandom, SliceRandom};
use tokio::sync::MutexGuard;
use trivet_base::types::{Error, Kind, Reason, ShardId, TableId};
use trivet_client::Connection;
use trivet_wire::admin::{ShardDetails, TableDetails, Topology};

use crate::cluster::{Cluster, HEALTHY_WITHIN, Held, Needs, tail};
use crate::history::Stopwatch;

/// Nemeses keep the number of shards limited. Otherwise the few nodes would have more and more to do in a long run. The
/// limit is this many times the number of tables, but always within [`SHARDS_OF_ALL`]. At the limit, a shard is split
/// only after two others were merged.
const SHARDS_OF_A_TABLE: usize = 8;
const SHARDS_OF_ALL: std::ops::RangeInclusive<usize> = 40..=80;
/// Timeout of a request to one node.
const ASK_WITHIN: Duration = Duration::from_secs(5);

/// The cluster and tools available to a nemesis.
pub struct Stage {
    /// The cluster.
    pub cluster: Arc<Cluster>,
    /// The clock for all times in the run's histories.
    pub clock: Stopwatch,
    /// The longest time for which a fault may last.
    pub longest: Duration,
    /// Whether so many nemeses strike at once that there may be no time without a fault.
    pub crowded: bool,
}

/// A completed strike: the fault took effect and has ended.
#[derive(Clone, Debug)]
pub struct Struck {
    /// The nodes, links or shards that the fault affected.
    pub target: String,
    /// When the fault took effect.
    pub from_ns: u64,
    /// When the fault ended.
    pub to_ns: u64,
    /// The observation that proved the fault's effect.
    pub proof: String,
}

/// A node reacted wrongly to a fault. This is as bad as a wrong answer.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Misbehaved(pub String);

/// Other faults prevented a strike, which has left no fault behind. So the run continues, but it still needs enough
/// strikes of this nemesis.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Prevented(pub String);

/// One kind of fault.
pub trait Nemesis: Send + Sync {
    /// The nemesis's name.
    fn name(&self) -> &'static str;

    /// The fault that it causes, in a sentence.
    fn what(&self) -> &'static str;

    /// The facilities that the nemesis needs from the machine.
    fn wants(&self) -> Needs {
        Needs::default()
    }

    /// The smallest number of nodes with which the nemesis makes sense.
    fn nodes_min(&self) -> u64 {
        3
    }

    /// The number of nodes that the nemesis needs. The cluster gets at least this many, even if fewer are requested.
    fn nodes_wanted(&self) -> u64 {
        3
    }

    /// The longest average time between two strikes, unless many nemeses strike at once. If strikes are rarer, the run
    /// fails as vacuous (too weak a test).
    fn pace(&self) -> Duration {
        Duration::from_secs(15)
    }

    /// Texts by which an ERROR line in a node's log is recognised as a result of this fault.
    fn excuses(&self) -> &'static [&'static str] {
        &[]
    }

    /// Strikes once: makes the fault, proves it, lets it last, ends it, and proves that it has ended.
    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>>;
}

/// All nemeses.
pub fn all() -> Vec<Arc<dyn Nemesis>> {
    let mut all: Vec<Arc<dyn Nemesis>> = Vec::new();
    all.extend(kill::all());
    all.push(Arc::new(pause::Pause));
    all.extend(partition::all());
    all.push(Arc::new(one_way::OneWay));
    all.extend(packets::all());
    all.extend(clock::all());
    all.extend(power::all());
    all.extend(damage::all());
    all.extend(disk::all());
    all.push(Arc::new(wipe::Wipe));
    all.extend(answers::all());
    all.extend(rolling::all());
    all.extend(membership::all());
    all.push(Arc::new(split::Split));
    all.push(Arc::new(storm::Storm));
    all.push(Arc::new(flood::Flood));
    all.extend(half::all());
    all
}

/// Returns the nemesis with this name. If there is none, returns the family with this name, which picks a member for
/// each strike: `kill` picks one of `kill-one`, `kill-all` and so on. Nemeses that are not `possible` on this machine
/// or cluster are left out. If none remains, the error gives the reason.
pub fn named(name: &str, possible: impl Fn(&dyn Nemesis) -> Result<(), String>) -> Result<Arc<dyn Nemesis>, String> {
    let everything = all();
    let family = |nemesis: &Arc<dyn Nemesis>| nemesis.name().split_once('-').is_some_and(|(family, _)| family == name);
    let mut members: Vec<_> = everything.iter().filter(|nemesis| nemesis.name() == name).cloned().collect();
    let exact = !members.is_empty();
    if !exact {
        members = everything.iter().filter(|nemesis| family(nemesis)).cloned().collect();
    }
    if members.is_empty() {
        return Err(format!("there is no nemesis `{name}`; --list shows all"));
    }
    let mut reason = String::new();
    members.retain(|nemesis| possible(nemesis.as_ref()).map_err(|why| reason = why).is_ok());
    match (members.len(), exact) {
        (0, _) => Err(format!("{name}: {reason}")),
        (1, _) => Ok(members.remove(0)),
        _ => Ok(Arc::new(Any { name: name.to_owned().leak(), members })),
    }
}

/// A family of nemeses. It picks one of them for each strike.
struct Any {
    name: &'static str,
    members: Vec<Arc<dyn Nemesis>>,
}

impl Nemesis for Any {
    fn name(&self) -> &'static str {
        self.name
    }

    fn what(&self) -> &'static str {
        "one of several faults, picked for each strike"
    }

    fn wants(&self) -> Needs {
        self.members.iter().fold(Needs::default(), |wants, member| wants.and(member.wants()))
    }

    fn nodes_wanted(&self) -> u64 {
        self.members.iter().map(|member| member.nodes_wanted()).max().unwrap_or_default()
    }

    fn pace(&self) -> Duration {
        self.members.iter().map(|member| member.pace()).max().unwrap_or_default()
    }

    fn excuses(&self) -> &'static [&'static str] {
        let all: Vec<&str> = self.members.iter().flat_map(|member| member.excuses().iter().copied()).collect();
        // Leaking is harmless, because this is called only once or twice in a run.
        all.leak()
    }

    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>> {
        Box::pin(async move {
            let member = self.members.choose(random).expect("it has members");
            let mut struck = member.strike(stage, random).await?;
            struck.target =
                format!("{} {}", member.name().trim_start_matches(self.name).trim_matches('-'), struck.target);
            Ok(struck)
        })
    }
}

impl Stage {
    /// A random time in this range of seconds, but at most the longest allowed one. Its logarithm is evenly
    /// distributed, so there are as many short times as long ones.
    fn some_time(&self, seconds: Range<f64>, random: &mut SmallRng) -> Duration {
        let most = seconds.end.min(self.longest.as_secs_f64()).max(seconds.start * 1.01);
        let drawn = random.random_range(seconds.start.ln()..most.ln());
        Duration::from_secs_f64(drawn.exp())
    }

    /// A random node; in half of the cases the one that leads the most shards.
    async fn some_node(&self, random: &mut SmallRng) -> u64 {
        let ids = self.cluster.ids();
        let any = *ids.choose(random).expect("a cluster has nodes");
        if random.random_bool(0.5) { self.cluster.leader().await.unwrap_or(any) } else { any }
    }

    /// Sends a request to one node after the other, in random order, until one accepts it. Otherwise returns the last
    /// error.
    async fn ask<T, F, Fut>(&self, random: &mut SmallRng, question: F) -> Result<T, Error>
    where
        F: Fn(Connection, tokio::time::Instant) -> Fut,
        Fut: Future<Output = Result<T, Error>>,
    {
        let mut connections = self.cluster.connections().to_vec();
        connections.shuffle(random);
        let mut last = Error::new(Reason::NotReady, "the cluster has no nodes");
        for connection in connections {
            match question(connection, tokio::time::Instant::now() + ASK_WITHIN).await {
                Ok(answer) => return Ok(answer),
                // Every other node would refuse the request too.
                Err(error) if error.kind() == Kind::Invalid => return Err(error),
                Err(error) => last = error,
            }
        }
        Err(last)
    }

    /// Returns `count` random nodes, in random order.
    fn some_nodes(&self, count: usize, random: &mut SmallRng) -> Vec<u64> {
        let mut ids = self.cluster.ids();
        ids.shuffle(random);
        ids.truncate(count);
        ids
    }

    /// The size of the smallest majority.
    fn majority(&self) -> usize {
        self.cluster.ids().len() / 2 + 1
    }

    /// The largest number of nodes whose loss leaves a majority.
    fn minority(&self) -> usize {
        self.cluster.ids().len() - self.majority()
    }

    /// Waits until all nodes have all their data, and prevents other nemeses from removing any while the guard is held.
    /// A nemesis calls this before it removes a node's data for good. If two nodes lost their data at once, a majority
    /// would be lost.
    async fn lock_data_removal(&self) -> Result<MutexGuard<'_, ()>> {
        let alone = self.cluster.replacing.lock().await;
        self.healthy_again().await?;
        Ok(alone)
    }

    /// Waits until the cluster is healthy. If that takes too long, returns the error [`Misbehaved`].
    async fn healthy_again(&self) -> Result<()> {
        let healthy = self.cluster.healthy(2 * HEALTHY_WITHIN).await;
        healthy.map(|_| ()).map_err(|error| Misbehaved(format!("{error:#}")).into())
    }
}

/// Waits until a restarted node is ready. Returns an error if it exits instead, or is not ready in time.
async fn up(stage: &Stage, node: &mut Held) -> Result<()> {
    let id = node.fixed.id;
    let deadline = Instant::now() + 2 * HEALTHY_WITHIN;
    loop {
        if let Some(code) = node.look()? {
            let said = tail(&node.fixed.logged(), 1);
            bail!(Misbehaved(format!(
                "node {id} exited with code {code} instead of becoming ready; its last log line: {said}"
            )));
        }
        if stage.cluster.is_ready(id).await {
            return Ok(());
        }
        if Instant::now() >= deadline {
            let (deadline, said) = (2 * HEALTHY_WITHIN, tail(&node.fixed.logged(), 1));
            bail!(Misbehaved(format!("node {id} runs but is not ready after {deadline:?}; its last log line: {said}")));
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// A random shard of the users' tables. The table is picked first, so that views and small tables are struck as often
/// as tables with many shards.
fn some_shard<'t>(topology: &'t Topology, random: &mut SmallRng) -> Option<&'t ShardDetails> {
    let tables: Vec<_> = users_tables(topology).filter(|table| !table.shards.is_empty()).collect();
    tables.choose(random)?.shards.choose(random)
}

/// Two random adjacent shards, the left one first. The table is picked first, as in [`some_shard`].
fn some_adjacent_shards(topology: &Topology, random: &mut SmallRng) -> Option<(ShardId, ShardId)> {
    let pairs_of = |table: &TableDetails| -> Vec<(ShardId, ShardId)> {
        let pairs = table.shards.iter().flat_map(|left| table.shards.iter().map(move |right| (left, right)));
        pairs.filter(|(left, right)| left.end == right.start).map(|(left, right)| (left.id, right.id)).collect()
    };
    let tables: Vec<_> = users_tables(topology).map(pairs_of).filter(|pairs| !pairs.is_empty()).collect();
    tables.choose(random)?.choose(random).copied()
}

/// Whether the users' tables have so many shards that no more may be added.
fn is_at_shard_limit(topology: &Topology) -> bool {
    let tables = users_tables(topology).count();
    let most = (tables * SHARDS_OF_A_TABLE).clamp(*SHARDS_OF_ALL.start(), *SHARDS_OF_ALL.end());
    users_tables(topology).map(|table| table.shards.len()).sum::<usize>() >= most
}

/// All tables except the system table.
fn users_tables(topology: &Topology) -> impl Iterator<Item = &TableDetails> {
    topology.tables.iter().filter(|table| table.table.id != TableId::SYSTEM)
}

/// The names of nodes, separated by commas.
fn names(ids: impl IntoIterator<Item = u64>) -> String {
    ids.into_iter().map(|id| format!("n{id}")).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_nemesis_has_a_unique_name_and_can_be_chosen_by_its_family_name() {
        let mut names: Vec<_> = all().iter().map(|nemesis| nemesis.name()).collect();
        let count = names.len();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), count);
        let anything = |_: &dyn Nemesis| Ok(());
        assert_eq!(named("kill-all", anything).expect("exact").name(), "kill-all");
        assert_eq!(named("disk", anything).expect("a family").name(), "disk");
        assert!(named("dis", anything).is_err(), "no abbreviations");
        let none = named("disk", |_: &dyn Nemesis| Err("no root".to_owned()));
        assert_eq!(none.err().as_deref(), Some("disk: no root"));
    }
}
