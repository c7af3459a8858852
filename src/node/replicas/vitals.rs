//! Compares this node's disk and links with those of the other nodes, to find the `ailments` that it cannot see alone.
//!
//! A node whose syncs are long, or that misses another node, sends its [`Vitals`] to all others once a second. Each
//! answers with its own. A healthy cluster sends none. From these messages, the other nodes also learn that the sender
//! gives way, so neither the balancer nor a stopping node hands it a leadership. `fitness` makes the transfers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{NodeId, Problem, ProblemCode};

use super::ailments::{Ailment, BROKEN_LINK_AFTER, SLOW_DISK_AFTER, SLOW_SYNC, is_much_slower};
use super::fitness::Fitness;
use super::metrics;
use crate::membership::Member;
use crate::peers::ask::Question;

/// Interval between checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Timeout of one exchange with another node.
const EXCHANGE_TIMEOUT: Duration = Duration::from_millis(500);
/// How long the vitals of another node stay valid. One lost message does no harm.
const VALID_FOR: Duration = Duration::from_secs(4);

/// The state of a node's disk and links. The answer is the state of the receiver.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct Vitals {
    node: NodeId,
    /// The usual duration of a sync; `None` if the node has hardly written lately.
    sync_time: Option<Duration>,
    /// The members that do not answer the node, and those that have lost their majority, which no transfer can help.
    unreached: BTreeSet<NodeId>,
    /// Whether the node has loaded its catalog. Before that, it misses no member.
    knows_members: bool,
    gives_way: bool,
    accepts_leaderships: bool,
}

impl Question for Vitals {
    const KIND: &'static str = "vitals";
    type Answer = Vitals;
}

/// The last vitals of each other node, with their time of arrival.
#[derive(Debug, Default)]
pub(super) struct PeerVitals(Mutex<BTreeMap<NodeId, (Vitals, Instant)>>);

impl PeerVitals {
    fn note(&self, vitals: Vitals, now: Instant) {
        let mut all = self.0.lock();
        all.retain(|_, (_, at)| now < *at + VALID_FOR);
        all.insert(vitals.node, (vitals, now));
    }

    /// Whether a node has valid vitals that pass the test.
    fn show(&self, node: NodeId, now: Instant, test: impl Fn(&Vitals) -> bool) -> bool {
        self.0.lock().get(&node).is_some_and(|(vitals, at)| now < *at + VALID_FOR && test(vitals))
    }

    /// Whether a node has reported that it gives way.
    pub fn gives_way(&self, node: NodeId, now: Instant) -> bool {
        self.show(node, now, |vitals| vitals.gives_way)
    }

    /// Whether a node has reported that it would keep a leadership.
    pub fn accepts_leaderships(&self, node: NodeId, now: Instant) -> bool {
        self.show(node, now, |vitals| vitals.accepts_leaderships && !vitals.gives_way)
    }
}

/// The result of the last check.
#[derive(Debug, Default)]
pub(super) struct Diagnosis {
    pub has_slow_disk: bool,
    pub has_broken_link: bool,
    /// The nodes that this one does not reach, each with a node that does.
    broken_links: Vec<(NodeId, NodeId)>,
}

impl Diagnosis {
    /// Whether the node leaves the leaderships to others.
    pub fn gives_way(&self) -> bool {
        self.has_slow_disk || self.has_broken_link
    }
}

impl Fitness {
    /// Answers the vitals of another node with those of this one.
    pub(crate) fn exchange_vitals(&self, other: Vitals) -> Vitals {
        self.handover.vitals.note(other, self.member.clock().now());
        self.vitals()
    }

    /// Whether this or another node leaves the leaderships to others, because of a slow disk or a broken link.
    #[doc(hidden)]
    pub fn gives_way(&self, node: NodeId) -> bool {
        if node == self.member.id() {
            return self.diagnosis.load().gives_way();
        }
        self.handover.vitals.gives_way(node, self.member.clock().now())
    }

    /// Whether this node's disk is much slower than those of the others, or was until recently.
    pub(crate) fn disk_is_slow(&self) -> bool {
        self.diagnosis.load().has_slow_disk
    }

    /// The problems for which this node gives way.
    pub(crate) fn ailments(&self) -> Vec<Problem> {
        let own = self.member.id();
        let diagnosis = self.diagnosis.load();
        let broken_link = |&(other, witness): &(NodeId, NodeId)| {
            let [low, high] = [own.min(other).0, own.max(other).0];
            let sentence = format!("node {} cannot reach node {}, although node {} can", own.0, other.0, witness.0);
            let remedy = format!("Repair the network between the nodes {low} and {high}. Other nodes lead meanwhile.");
            Problem { remedy, ..Problem::new(ProblemCode::NodeDown, sentence).on(other) }
        };

        let mut problems: Vec<Problem> = diagnosis.broken_links.iter().map(broken_link).collect();
        if diagnosis.has_slow_disk {
            let sentence = "the disk has been much slower than those of the other nodes, so they lead its shards";
            problems.push(Problem::of_node(ProblemCode::DiskSlow, own, sentence));
        }
        problems
    }

    fn vitals(&self) -> Vitals {
        let now = self.member.clock().now();
        let directory = self.member.directory();
        let members = directory.nodes().count();
        let lacks_majority = |vitals: &Vitals| 2 * vitals.unreached.len() > members;
        let is_unreached =
            |&node: &NodeId| !self.member.is_alive(node) || self.handover.vitals.show(node, now, lacks_majority);

        Vitals {
            node: self.member.id(),
            sync_time: self.writer.sync_time(now),
            unreached: directory.nodes().map(|row| row.id).filter(is_unreached).collect(),
            knows_members: self.member.has_loaded_catalog(),
            gives_way: self.diagnosis.load().gives_way(),
            accepts_leaderships: self.accepts_leaderships(),
        }
    }

    /// Sends vitals to the other nodes that are alive, and returns theirs.
    async fn send_vitals(&self, own: &Vitals) -> Vec<Vitals> {
        let member = &self.member;
        let members: Vec<NodeId> = member.directory().nodes().map(|row| row.id).collect();
        let others = members.into_iter().filter(|&node| node != own.node && member.is_alive(node));
        let exchanges: Vec<_> = others.map(|node| member.peers().ask_often(node, own, EXCHANGE_TIMEOUT)).collect();

        let answers: Vec<Vitals> = join_all(exchanges).await.into_iter().flatten().collect();
        for answer in &answers {
            self.handover.vitals.note(answer.clone(), member.clock().now());
        }
        answers
    }
}

/// Checks this node's disk and links until it stops.
pub async fn run(fitness: Arc<Fitness>) {
    let member = &fitness.member;
    let watch = async {
        let mut disk = Ailment::new(SLOW_DISK_AFTER);
        let mut link = Ailment::new(BROKEN_LINK_AFTER);
        loop {
            sleep(CHECK_INTERVAL).await;
            let own = fitness.vitals();
            let is_suspect = own.sync_time >= Some(SLOW_SYNC) || !own.unreached.is_empty() || own.gives_way;
            let others = if is_suspect { fitness.send_vitals(&own).await } else { Vec::new() };

            let now = member.clock().now();
            let broken_links = broken_links(member, &own, &others);
            let diagnosis = Diagnosis {
                has_slow_disk: disk.judge(is_disk_slow(member, &own, &others), now),
                has_broken_link: link.judge(!broken_links.is_empty(), now),
                broken_links: if link.is_acute(now) { broken_links } else { Vec::new() },
            };

            // The other nodes learn of the change before the first transfer, so that none of them undoes it.
            if diagnosis.gives_way() != own.gives_way {
                fitness.send_vitals(&Vitals { gives_way: diagnosis.gives_way(), ..own }).await;
                report_change(&diagnosis);
            }
            fitness.diagnosis.store(Arc::new(diagnosis));
        }
    };
    member.life().run_until_stopping(watch).await;
}

/// Compares the disk with those of the nodes that share groups with this one, because they write the same entries.
fn is_disk_slow(member: &Member, own: &Vitals, others: &[Vitals]) -> bool {
    let Some(sync_time) = own.sync_time.filter(|&time| time >= SLOW_SYNC) else { return false };
    let groups = member.replicas().groups();
    let voters: BTreeSet<NodeId> =
        groups.iter().flat_map(|shard| shard.group().status().voters.into_values()).collect();

    let comparable = others.iter().filter(|other| voters.contains(&other.node));
    is_much_slower(sync_time, comparable.filter_map(|other| other.sync_time))
}

/// The nodes that do not answer this one, each with a node that they do answer.
fn broken_links(member: &Member, own: &Vitals, others: &[Vitals]) -> Vec<(NodeId, NodeId)> {
    let witness = |node: NodeId| others.iter().find(|other| other.knows_members && !other.unreached.contains(&node));
    let silent = own.unreached.iter().filter(|&&node| !member.is_alive(node));
    silent.filter_map(|&node| Some((node, witness(node)?.node))).collect()
}

fn report_change(diagnosis: &Diagnosis) {
    ::metrics::gauge!(metrics::GIVES_WAY).set(f64::from(u8::from(diagnosis.gives_way())));
    if diagnosis.has_slow_disk {
        tracing::warn!("the disk is much slower than those of the other nodes: transferring leaderships");
    } else if diagnosis.has_broken_link {
        tracing::warn!("this node cannot reach a node that others reach: transferring leaderships; check the network");
    } else {
        tracing::info!("the disk and the links of this node work as well as the others: it can lead again");
    }
}
