//! The checks that say whether a node works, and which calls it should receive.
//!
//! The checks hold weak references, so they do not keep the node alive.

use std::sync::{Arc, Weak};
use std::time::Duration;

use trivet_base::catalog::Directory;
use trivet_base::runtime::{sleep, spawn};
use trivet_base::types::{MirrorRole, ProblemCode, ShardId};
use trivet_control::{OwnLag, own_lag};
use trivet_node::Node;

use crate::ops::{Checks, Probes};
use crate::service::Health;

/// How often grpc.health.v1 is updated from the checks.
const PUBLISH_EVERY: Duration = Duration::from_millis(100);
/// A node that has lost a kind of readiness dismisses its clients at once, and then after this many further updates.
/// A load balancer sends them back until it has noticed the loss.
const DISMISS_EVERY: u32 = 50;
/// The node stops sending GOAWAY after this many updates, because a mirror or an evacuated node may stay unready.
const DISMISS_FOR: u32 = 600;
/// First and longest pause before a starting node compares its replicas with their leaders again.
const COMPARE_PAUSE_FIRST: Duration = Duration::from_millis(20);
const COMPARE_PAUSE_LONGEST: Duration = Duration::from_millis(500);
/// How long a starting node waits for a shard to elect a leader. A shard that has lost its quorum must not keep it unready.
const ELECTION_WAIT_MAX: Duration = Duration::from_secs(10);

/// The failure of the check `replicas` until the first comparison.
const NOT_COMPARED: &str = "this node has not compared its replicas with their leaders yet";

type CheckResult = Result<(), String>;
type NodeCheck = fn(&Node) -> CheckResult;

/// Whether the node should receive requests. Each list contains the checks of the one before it.
#[derive(Clone, Default)]
pub(super) struct Readiness {
    /// The checks for reads at the level `any`, which need no quorum, no free disk space and no correct clock.
    pub any: Checks,
    /// The checks of /readyz.
    pub all: Checks,
    /// The checks for writes, which a mirror refuses.
    pub writes: Checks,
    pub probes: Probes,
}

impl Readiness {
    /// Adds a check that every request needs.
    pub fn require(&self, name: &'static str, test: impl Fn() -> CheckResult + Clone + Send + Sync + 'static) {
        self.any.set(name, test.clone());
        self.require_beyond_any(name, test);
    }

    /// Adds a check that only reads at the level `any` can do without.
    fn require_beyond_any(&self, name: &'static str, test: impl Fn() -> CheckResult + Clone + Send + Sync + 'static) {
        self.all.set(name, test.clone());
        self.writes.set(name, test);
    }

    /// Makes the node unready for every request.
    pub fn fail(&self, name: &'static str, problem: &'static str) {
        self.require(name, move || Err(problem.to_owned()));
    }

    /// Keeps grpc.health.v1 equal to the checks, and dismisses the clients of a node that is no longer ready. Never
    /// returns.
    pub async fn publish(&self, health: Health, node: Weak<Node>) {
        let mut published = [false; 3];
        let mut losses = ReadinessLosses::default();
        loop {
            let now @ [any, all, writes] = [&self.any, &self.all, &self.writes].map(Checks::pass);
            let must_dismiss = losses.update(published, now);

            if now != published {
                health.set_serving(all).await;
                health.set_serving_any(any).await;
                health.set_serving_writes(writes).await;
                published = now;
            }
            if must_dismiss && may_others_be_ready(&node).await {
                health.dismiss_clients();
            }
            sleep(PUBLISH_EVERY).await;
        }
    }
}

/// False if no node can be ready. A load balancer would then refuse a dismissed client, which would lose the reads that
/// need no quorum.
async fn may_others_be_ready(node: &Weak<Node>) -> bool {
    let Some(node) = node.upgrade() else { return false };
    node.reach().check_catalog().is_ok() || !node.takeover().is_catalog_majority_stopped().await
}

/// For each kind of readiness that the node has lost and not regained, the number of updates since the loss.
#[derive(Default)]
struct ReadinessLosses([Option<u32>; 3]);

impl ReadinessLosses {
    /// Records one update. Returns whether the node dismisses its clients now.
    fn update(&mut self, before: [bool; 3], now: [bool; 3]) -> bool {
        for (kind, age) in self.0.iter_mut().enumerate() {
            *age = match (before[kind], now[kind]) {
                (_, true) => None,
                (true, false) => Some(0),
                (false, false) => age.map(|age| age + 1).filter(|&age| age <= DISMISS_FOR),
            };
        }
        self.0.iter().flatten().any(|age| age.is_multiple_of(DISMISS_EVERY))
    }
}

/// Defines the liveness and readiness checks of the node.
pub(super) fn check_node(live: &Checks, ready: &Readiness, node: &Arc<Node>) {
    let check = |test: NodeCheck| {
        let weak = Arc::downgrade(node);
        move || weak.upgrade().map_or_else(|| Err("the node has stopped".to_owned()), |node| test(&node))
    };

    // After a restart, the catalog cache lacks the replicas that the node has been given meanwhile.
    let needs_no_comparison: NodeCheck = if is_member(node).is_ok() { is_only_node } else { is_new_and_empty };

    live.set("node", check(has_not_failed));
    ready.require("member", check(is_member));
    ready.require("catalog", check(has_usable_catalog));
    ready.require_beyond_any("disk", check(|node| node.fitness().check_disk().map_err(|error| error.message)));
    ready.require_beyond_any("clock", check(|node| node.clocks().check().map_err(|error| error.message)));
    ready.require_beyond_any("leader", check(|node| node.reach().check_catalog().map_err(|error| error.message)));
    ready.require_beyond_any("shards", check(|node| node.reach().check_shards().map_err(|error| error.message)));
    ready.require_beyond_any("service", check(is_in_service));
    ready.require_beyond_any("replicas", check(needs_no_comparison));
    ready.all.set("role", check(is_not_fenced));
    ready.writes.set("role", check(accepts_writes));

    let ready = ready.clone();
    let node = node.clone();
    spawn(async move {
        node.member().life().run_until_stopping(await_replicas(&ready, &node, needs_no_comparison)).await;
    });
}

/// Keeps a node that has just started unready until its voters have caught up, because an orchestrator then stops the
/// next node. Later lag leaves it ready: an overloaded cluster must not lose its nodes one by one.
async fn await_replicas(ready: &Readiness, node: &Node, needs_no_comparison: NodeCheck) {
    // The status reports the wait too, so the node is ready when `cluster status --wait` returns.
    let mut changes = node.member().directory_changes();
    if changes.wait_for(|_| is_listed(node).is_ok()).await.is_ok() && needs_no_comparison(node).is_err() {
        let sentence = "it has started, and its replicas are not known to have caught up";
        node.notices().set(ProblemCode::ReplicaLags, Some(sentence.to_owned()));
    }

    let mut pause = COMPARE_PAUSE_FIRST;
    let mut undecided_since = None;
    loop {
        match own_lag(node).await {
            Ok(OwnLag::CaughtUp) => break,
            Ok(OwnLag::Undecided) => {
                let now = node.clock().now();
                if now >= *undecided_since.get_or_insert(now) + ELECTION_WAIT_MAX {
                    tracing::warn!("a shard still has no leader; the node no longer waits to compare its replica");
                    break;
                }
                pause = COMPARE_PAUSE_LONGEST.min(pause * 2);
            }
            Ok(OwnLag::Behind(problem)) => {
                undecided_since = None;
                ready.require_beyond_any("replicas", move || Err(problem.sentence.clone()));
                pause = COMPARE_PAUSE_LONGEST.min(pause * 2);
            }
            Err(error) => tracing::debug!(%error, "the replicas cannot be compared with their leaders yet"),
        }
        sleep(pause).await;
    }

    ready.require_beyond_any("replicas", || Ok(()));
    node.notices().set(ProblemCode::ReplicaLags, None);
}

fn is_only_node(node: &Node) -> CheckResult {
    let directory = node.directory();
    if is_replaying(node, &directory) || directory.nodes().count() > 1 { Err(NOT_COMPARED.into()) } else { Ok(()) }
}

fn is_new_and_empty(node: &Node) -> CheckResult {
    let directory = node.directory();
    let mut replicated = directory.groups().filter(|group| group.id != ShardId::SYSTEM && group.replicas.len() > 1);
    if is_replaying(node, &directory) || replicated.any(|group| group.replica_on(node.id()).is_some()) {
        return Err(NOT_COMPARED.into());
    }
    Ok(())
}

/// A node that has lost its disk replays the catalog, which can list its former incarnation before any other node or table.
fn is_replaying(node: &Node, directory: &Directory) -> bool {
    directory.node(node.id()).is_some_and(|row| row.incarnation != node.member().incarnation())
}

fn has_not_failed(node: &Node) -> CheckResult {
    let fatal = node.fatal().borrow().clone();
    fatal.map_or(Ok(()), |error| Err(error.to_string()))
}

fn is_member(node: &Node) -> CheckResult {
    node.member().identity().map(|_| ()).ok_or_else(|| "not a member of a cluster yet".into())
}

fn is_listed(node: &Node) -> CheckResult {
    node.directory().node(node.id()).map(|_| ()).ok_or_else(|| "the catalog does not list this node yet".into())
}

fn has_usable_catalog(node: &Node) -> CheckResult {
    is_listed(node)?;
    node.member().check_migrated().map_err(|error| error.message)
}

fn is_in_service(node: &Node) -> CheckResult {
    node.directory().why_out_of_service(node.id(), node.clock().wall_ms()).map_or(Ok(()), Err)
}

fn is_not_fenced(node: &Node) -> CheckResult {
    if node.directory().mirror().is_some_and(|row| row.role == MirrorRole::Fenced) {
        return Err("this cluster is fenced, and refuses clients; see `trivet mirror status`".into());
    }
    Ok(())
}

fn accepts_writes(node: &Node) -> CheckResult {
    match node.directory().passive_mirror() {
        Some(row) => Err(format!("this cluster is {}, and refuses writes", row.role.in_words())),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_recent_loss_of_readiness_dismisses_clients() {
        let mut losses = ReadinessLosses::default();
        let mut dismissals = |before, now| {
            let first = losses.update(before, now);
            u32::from(first) + (0..2 * DISMISS_FOR).map(|_| u32::from(losses.update(now, now))).sum::<u32>()
        };
        let [starting, ready, mirror] = [[false; 3], [true; 3], [true, true, false]];

        assert_eq!(dismissals(starting, starting), 0);
        assert_eq!(dismissals(starting, ready), 0);
        assert_eq!(dismissals(ready, mirror), 1 + DISMISS_FOR / DISMISS_EVERY);

        assert!(losses.update(mirror, starting));
        assert!(!losses.update(starting, mirror));
        assert!((0..DISMISS_FOR).all(|_| !losses.update(mirror, mirror)), "the node has recovered");
    }
}
