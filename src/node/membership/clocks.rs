//! Compares this node's wall clock with those of the other members.
//!
//! Versions are stamped with the leader's wall time, and the time of a shard never goes back. After a single timestamp
//! that is hours ahead, the shard refuses requests, expires values and trims history hours too early. So a node stamps
//! versions with a time of its own, which does not follow a jump of the machine's clock at once
//! (`runtime::Timekeeper`). Every [`ASK_EVERY`] it requests the clocks of the other members, and [`ClockJudge`] decides
//! which time is right. A node whose machine clock differs from the majority's reports this and transfers its
//! leaderships (`replicas`). While it still leads, it stamps versions with the time of the majority.
//!
//! A node that has just started has no time to continue from. If its clock differs from those that answer and no
//! majority decides, as with two of three nodes, its time is contested. Its shards then log nothing (`Shard::enqueue`),
//! so no value expires, no history is trimmed and no shard's time advances.
//!
//! A member reports its wall clock, in milliseconds, in the response to an identity request. The clock is assumed to
//! have been read in the middle of the round trip, whose duration is limited by [`ASK_TIMEOUT`].
//!
//! Every member asks every other one. With TLS the connections stay open, because a handshake for each request would
//! take a whole core in a cluster of little more than a hundred nodes.
//!
//! Out of scope: correcting the machine's clock, which is up to the operator.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use futures::future::join_all;
use parking_lot::Mutex;
use tokio::sync::OnceCell;
use trivet_base::catalog::Directory;
use trivet_base::limits::{ClockJudge, Clocks, Judgement, NEW_TIME_AFTER, apart, clocks_agree};
use trivet_base::runtime::{Attempts, lead_of, sleep, timeout};
use trivet_base::types::{Error, NodeId, Reason, Result, TimeTrust, Timestamp};

use super::member::Member;
use super::{catalog_cache, metrics};
use crate::peers::To;
use crate::peers::ask::{self, IdentityAnswer, Introduction, Question};

/// Interval between comparisons of the clocks. The answers also show that idle nodes are alive, so together with
/// [`ASK_TIMEOUT`] it must be shorter than the three seconds for which a node counts as alive.
const ASK_EVERY: Duration = Duration::from_secs(2);
/// The interval while this node cannot rely on its time, and therefore refuses writes.
const ASK_UNTRUSTED_EVERY: Duration = Duration::from_millis(250);
/// Timeout of a request for a member's clocks. The largest error of a comparison is half of this time.
const ASK_TIMEOUT: Duration = Duration::from_millis(500);

/// Interval between comparisons in [`MemberClocks::settle`], which ends after [`SETTLE_MAX`] at the latest.
const SETTLE_EVERY: Duration = Duration::from_millis(100);
const SETTLE_MAX: Duration = Duration::from_secs(5);

/// The members' clocks, as measured by this node.
pub struct MemberClocks {
    member: Arc<Member>,
    judge: Mutex<ClockJudge>,
    last: ArcSwap<ClockComparison>,
    /// The other members in the stored catalog, with their addresses. The catalog cache is empty until the replicas run.
    stored_members: OnceCell<Vec<(NodeId, String)>>,
}

/// The result of one comparison of the clocks.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClockComparison {
    /// Milliseconds by which this machine's clock is ahead of the majority's; `None` without a majority.
    off_ms: Option<i64>,
    /// Milliseconds by which this machine's clock is ahead of the time that this node stamps versions with.
    set_ms: i64,
    /// Whether the machine clocks of a majority of the members differ from the time that this node stamps versions
    /// with.
    disputed: bool,
    /// Whether this node has no time to rely on, because the clocks that answer differ.
    contested: bool,
    /// The members whose clocks are wrong, each with the milliseconds by which its clock is ahead. The clocks are
    /// compared with the majority's time or, if there is no majority, with this machine's clock.
    others: BTreeMap<NodeId, i64>,
}

impl ClockComparison {
    fn from_judgement(
        machine: i64,
        others: &BTreeMap<NodeId, Clocks>,
        judgement: &Judgement,
        trust: TimeTrust,
    ) -> ClockComparison {
        let right = judgement.agreed.unwrap_or(machine);
        let wrong = others.iter().filter(|(_, clocks)| !clocks_agree(clocks.machine, right));
        ClockComparison {
            off_ms: judgement.agreed.map(|agreed| machine.saturating_sub(agreed)),
            set_ms: machine.saturating_sub(judgement.kept),
            disputed: judgement.disputed,
            contested: trust == TimeTrust::Contested,
            others: wrong.map(|(&node, clocks)| (node, clocks.machine.saturating_sub(right))).collect(),
        }
    }

    fn is_wrong(&self) -> bool {
        self.off_ms.is_some_and(|off| !clocks_agree(off, 0))
    }

    /// An error text that says what is wrong with the clocks, and the next step; `None` if nothing is wrong.
    fn problem(&self) -> Option<String> {
        let agrees = clocks_agree(self.set_ms, 0);
        match self.off_ms {
            Some(off) if !clocks_agree(off, 0) => Some(format!(
                "the clock is {} the clocks of the other members: this node transfers its leaderships; correct the clock \
                 and keep it synchronized",
                apart(off)
            )),
            Some(_) if self.disputed => Some(format!(
                "the clocks of most members are {} the time of this cluster: new writes are stamped with the new time within {} s; if it \
                 is wrong, set the clocks back before then",
                apart(self.set_ms),
                NEW_TIME_AFTER.as_secs()
            )),
            None if !self.others.is_empty() => {
                let (node, off) = self.others.first_key_value()?;
                let effect = if self.contested { ", so this node writes nothing" } else { "" };
                Some(format!(
                    "the clock of node {} is {} the clock of this node, and no majority of members says which is right{effect}; \
                     correct the wrong one and keep both synchronized",
                    node.0,
                    apart(*off)
                ))
            }
            None if self.contested => Some(
                "the clocks of the members differed, and no majority has said which is right, so this node writes nothing; \
                 correct the wrong clock and start the other nodes"
                    .to_owned(),
            ),
            None if !agrees => Some(format!(
                "the clock was set and is {} the time of this cluster, and too few members respond to say which is right: new \
                 versions keep the time of this cluster; check the clock",
                apart(self.set_ms)
            )),
            _ => None,
        }
    }
}

impl MemberClocks {
    /// Creates a `MemberClocks` that has not compared any clocks yet.
    pub fn new(member: Arc<Member>) -> MemberClocks {
        MemberClocks { member, judge: Mutex::default(), last: ArcSwap::default(), stored_members: OnceCell::new() }
    }

    /// Whether this machine's clock differs from the majority's.
    pub fn is_wrong(&self) -> bool {
        self.last.load().is_wrong()
    }

    /// Whether the clock of another member differs from the majority's.
    pub fn is_wrong_on(&self, node: NodeId) -> bool {
        let last = self.last.load();
        last.off_ms.is_some() && last.others.contains_key(&node)
    }

    /// Fails if this machine's clock differs from the majority's, or is contested. The error says by how much, and what to do.
    pub fn check(&self) -> Result<()> {
        let last = self.last.load();
        match last.problem().filter(|_| last.is_wrong() || last.contested) {
            Some(problem) => Err(Error::new(Reason::NotReady, problem)),
            None => Ok(()),
        }
    }

    /// An error text that says what is wrong with the clocks, and the next step; `None` if nothing is wrong.
    pub fn problem(&self) -> Option<String> {
        self.last.load().problem()
    }

    /// Milliseconds by which this machine's clock is ahead of the majority's; `None` without a majority.
    pub fn off_ms(&self) -> Option<i64> {
        self.last.load().off_ms
    }

    /// Waits until a majority of the members has confirmed the time that this node stamps versions with. The wait is
    /// limited, because members may be down, and unsynchronized clocks may all differ. Call it before the first replica
    /// of this node runs.
    pub async fn settle(&self) {
        let mut attempts = Attempts::within(self.member.clock(), SETTLE_MAX, SETTLE_EVERY);
        loop {
            self.compare().await;
            if self.member.clock().keeper().is_none() || self.confirmed_wall_ms().is_some() {
                return;
            }
            if !attempts.wait_for_next().await {
                return tracing::warn!(
                    "no majority of the members agrees on the time: this node writes only if most nodes that answer agree with its clock; start the other nodes and synchronize their clocks"
                );
            }
        }
    }

    /// Requests the clocks of the other members, and adjusts the time that this node stamps versions with.
    async fn compare(&self) {
        let Some(keeper) = self.member.clock().keeper() else { return };
        let addresses = self.addresses_of_others().await;
        let asked = addresses.iter().map(|(address, &node)| self.clocks_at(address, node));
        let answers: BTreeMap<NodeId, Clocks> = join_all(asked).await.into_iter().flatten().collect();

        let others: Vec<Clocks> = answers.values().copied().collect();
        let machine = lead_of(self.member.clock().machine_ms());
        let before = keeper.lead();
        let (judgement, trust) = {
            // The lock keeps two comparisons from mixing their results.
            let mut judge = self.judge.lock();
            let judgement = judge.judge((machine, before), &others, addresses.len() + 1, self.member.clock().now());
            keeper.set_lead(judgement.kept);
            keeper.set_disputed(judgement.disputed);
            keeper.set_trust(judge.trust());
            (judgement, judge.trust())
        };
        if !clocks_agree(before, judgement.kept) {
            let moved = apart(judgement.kept.saturating_sub(before));
            tracing::warn!(
                "this node has adjusted the time that it stamps writes with to that of its cluster: the new time is {moved} the previous one"
            );
        }

        let now = ClockComparison::from_judgement(machine, &answers, &judgement, trust);
        if let Some(off_ms) = now.off_ms {
            ::metrics::gauge!(metrics::CLOCK_OFFSET).set(off_ms as f64 / 1e3);
        }

        // The log gets a line only when a problem begins or ends.
        let problem = now.problem();
        let before = self.last.swap(Arc::new(now)).problem();
        match (before, problem) {
            (None, Some(problem)) => tracing::warn!("{problem}"),
            (Some(_), None) => tracing::info!("the clock agrees with those of the other members again"),
            _ => {}
        }
    }

    /// The wall time that this node stamps versions with, if a majority has confirmed it.
    pub fn confirmed_wall_ms(&self) -> Option<u64> {
        self.judge.lock().is_confirmed().then(|| self.member.clock().wall_ms())
    }

    /// Whether a majority has confirmed this node's time. If none has yet, compares the clocks once more.
    pub async fn confirm(&self) -> bool {
        if self.confirmed_wall_ms().is_none() {
            self.compare().await;
        }
        self.member.clock().keeper().is_none() || self.confirmed_wall_ms().is_some()
    }

    /// The addresses of the other members, each with the node that the catalog expects there. Until the catalog cache
    /// lists this node, they come from the start options or the stored catalog, whichever names more. Otherwise a node
    /// that has founded its cluster alone would confirm its own clock.
    async fn addresses_of_others(&self) -> BTreeMap<String, Option<NodeId>> {
        let address_of = |node, listed: &String| self.member.peers().address(node).unwrap_or_else(|| listed.clone());
        let directory = self.member.directory();
        if directory.node(self.member.id()).is_some() {
            let others = directory.nodes().filter(|row| row.id != self.member.id());
            return others.map(|row| (address_of(row.id, &row.address), Some(row.id))).collect();
        }

        let stored = self.stored_members.get_or_init(|| self.read_stored_members()).await;
        let given = self.member.given();
        if stored.len() > given.len() {
            return stored.iter().map(|(node, listed)| (address_of(*node, listed), None)).collect();
        }
        given.into_iter().map(|given| (given.address, None)).collect()
    }

    /// The other members in the stored catalog, without those that a recovery has given up.
    async fn read_stored_members(&self) -> Vec<(NodeId, String)> {
        let catalog = catalog_cache::read(&self.member, Timestamp::MAX).await.unwrap_or_else(|_| Directory::empty());
        let is_lost = |address: &String| {
            self.member.recovery().is_some_and(|recovery| recovery.lost.iter().any(|lost| lost.address == *address))
        };
        let others = catalog.nodes().filter(|row| row.id != self.member.id() && !is_lost(&row.address));
        others.map(|row| (row.id, row.address.clone())).collect()
    }

    /// Requests the clocks of the member at an address, for at most [`ASK_TIMEOUT`].
    async fn clocks_at(&self, address: &str, expected: Option<NodeId>) -> Option<(NodeId, Clocks)> {
        let deadline = self.member.clock().now() + ASK_TIMEOUT;
        // A connection stays open only with TLS, and only for requests that name their node.
        if let Some(node) = expected.filter(|_| self.member.options().credentials.is_node())
            && let Some(answer) = self.request(address, To::Node(node), ASK_TIMEOUT).await
        {
            return Some(answer);
        }

        // The open connection may have broken, or another member may have this address now.
        let left = deadline.saturating_duration_since(self.member.clock().now());
        if left.is_zero() { None } else { self.request(address, To::Member, left).await }
    }

    /// Sends one request for a member's clocks.
    async fn request(&self, address: &str, to: To, within: Duration) -> Option<(NodeId, Clocks)> {
        let asked = self.member.clock().now();
        let body = self.member.peers().ask_at(address, to, Introduction::KIND, Bytes::new(), within).await.ok()?;

        // The other node is assumed to have read its clock in the middle of the round trip.
        let passed = self.member.clock().now().saturating_duration_since(asked) / 2;
        let passed_ms = i64::try_from(passed.as_millis()).unwrap_or(i64::MAX);
        let lead = |wall_ms: u64| lead_of(wall_ms).saturating_add(passed_ms);

        let answer: IdentityAnswer = ask::decode(&body).ok()?;
        if answer.cluster.is_some() {
            self.member.peers().note_answer(answer.node);
        }
        let machine = answer.machine_ms.map(lead)?;
        (answer.node != self.member.id()).then_some((answer.node, Clocks { machine, kept: answer.wall_ms.map(lead) }))
    }
}

/// Compares the clocks until the node stops.
pub async fn run(clocks: Arc<MemberClocks>) {
    let mut catalog = clocks.member.directory_changes();
    let watch = async {
        // Wait for the catalog cache first: a node that was started without a list of other nodes gets their addresses
        // from it.
        let _ = timeout(ASK_EVERY, catalog.changed()).await;
        loop {
            clocks.compare().await;
            let is_trusted = clocks.member.clock().trust() == TimeTrust::Trusted;
            sleep(if is_trusted { ASK_EVERY } else { ASK_UNTRUSTED_EVERY }).await;
        }
    };
    clocks.member.life().run_until_stopping(watch).await;
}
