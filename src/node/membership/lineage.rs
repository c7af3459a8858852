//! Makes the other nodes remember each start of a member, so that they can reject an old copy of its data directory.
//!
//! A node started from an old copy has forgotten votes and acknowledged entries, and nothing in the copy shows this. So
//! a member numbers its starts, stores each with a random number, and reports it to the other nodes before any of its
//! replicas takes part. Every other node durably stores the last start that was reported to it. It refuses a data
//! directory that does not contain this start, because such a directory was copied before the start.
//!
//! A member waits until enough nodes have agreed: half of the other nodes in its start options or, together with this
//! member, a majority of the nodes in its copy of the catalog. The member waits no longer than two seconds, because its
//! data must be readable even if the other nodes are down. In the background it keeps reporting the start to the
//! remaining nodes, which may still refuse it.
//!
//! Invariants
//! - A member stores a start before it reports it. After a crash in between, no other node needs to know the start.
//! - A peer stores a start before it agrees.
//! - A peer that belongs to no cluster yet stores no starts and refuses none, and a member does not wait for it.
//!   Otherwise the peer and the member could wait for each other forever, and their cluster would never be
//!   bootstrapped.
//!
//! Out of scope: an old copy, if no running node knows of a start after the copy was made. Nothing distinguishes such a
//! copy from the original.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use serde::Serialize;
use trivet_base::catalog::Directory;
use trivet_base::runtime::{Attempts, random_u64, sleep, spawn};
use trivet_base::types::{Error, Incarnation, NodeId, Reason, Result, Timestamp};
use trivet_storage::{Batch, Engine};

use super::catalog_cache;
use super::member::Member;
use super::neighbours::{Around, Who};
use super::{records, recovery};
use crate::peers::To;
use crate::peers::ask::{self, Question};

/// The name under which a member stores its own starts.
const OWN_STARTS_RECORD: &str = "starts";
/// Number of starts that a member stores. A peer that has missed more starts than this cannot detect an old copy, and
/// admits the member.
const KEPT_MAX: usize = 64;
/// Timeout of one request to one peer.
const PEER_TIMEOUT: Duration = Duration::from_secs(2);
/// Interval between requests while the node waits for admission.
const ROUND_WAIT: Duration = Duration::from_millis(100);
/// How long a node waits for the others to agree. Nodes that start at the same time find each other within this time.
const ENTER_TIMEOUT: Duration = Duration::from_secs(2);
/// Interval between reports to the nodes that could not be reached.
const REPORT_RETRY_WAIT: Duration = Duration::from_secs(1);

/// One start of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Start {
    /// The number of this start, counted from 1.
    number: u64,
    /// Random number that distinguishes two starts with the same number.
    word: u64,
}

/// Asks another node whether the sender's data directory is the newest one or an old copy.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct StartAsk {
    node: NodeId,
    incarnation: Incarnation,
    /// The node's latest starts, oldest first; the last one is the current start.
    starts: Vec<Start>,
}

impl Question for StartAsk {
    const KIND: &'static str = "start";
    type Answer = ();
}

impl StartAsk {
    /// The member that sends the question.
    pub fn node(&self) -> NodeId {
        self.node
    }
}

/// What a node stores about another member: its last reported start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
struct LastReportedStart {
    incarnation: Incarnation,
    start: Start,
}

fn store<T: Serialize>(engine: &dyn Engine, name: &str, value: &T) -> Result<()> {
    let mut batch = Batch::new();
    records::put(&mut batch, name, value);
    engine.write(batch)?;
    engine.sync()?;
    Ok(())
}

/// Records a new start of this data directory; returns the latest starts.
fn record_start(engine: &dyn Engine) -> Result<Vec<Start>> {
    let mut starts: Vec<Start> = records::load(engine, OWN_STARTS_RECORD)?.unwrap_or_default();
    let number = starts.last().map_or(1, |last| last.number + 1);
    starts.push(Start { number, word: random_u64() });
    if starts.len() > KEPT_MAX {
        starts.drain(..starts.len() - KEPT_MAX);
    }

    store(engine, OWN_STARTS_RECORD, &starts)?;
    Ok(starts)
}

/// Admits a member after a start and stores the start, or refuses the member. Returns whether the start is new to this
/// node.
pub fn admit(engine: &dyn Engine, question: &StartAsk) -> Result<bool> {
    recovery::refuse_lost(engine, question.node, question.incarnation)?;
    let name = format!("start-of/{:020}", question.node.0);
    let Some(&present) = question.starts.last() else {
        return Err(Error::invalid(
            "the start request lacks the current start; check that all nodes run compatible versions",
        ));
    };

    let known: Option<LastReportedStart> = records::load(engine, &name)?;
    if let Some(known) = known.filter(|known| known.incarnation == question.incarnation) {
        let forgotten = question.starts.first().is_some_and(|oldest| known.start.number < oldest.number);
        if !forgotten && !question.starts.contains(&known.start) {
            return Err(Error::new(
                Reason::NodeIdTaken,
                format!(
                    "the data directory of {} is an old copy: the node was started again after the copy was made \
                     (start {} is known here), so the copy lacks what the node has acknowledged since. Restore the \
                     newest directory, or start the node with an empty one: it rejoins and receives all data",
                    question.node, known.start.number
                ),
            ));
        }
        if known.start == present {
            return Ok(false);
        }
    }

    store(engine, &name, &LastReportedStart { incarnation: question.incarnation, start: present })?;
    Ok(true)
}

/// Reports a new start, and waits until enough other nodes agree that this data directory is the newest. An error means
/// that the node must not start with this data directory.
pub async fn enter(member: &Arc<Member>) -> Result<()> {
    let identity = *member.identity().expect("only a member asks for admission");
    let starts = record_start(&**member.engine())?;
    let question = ask::encode(&StartAsk { node: member.id(), incarnation: member.incarnation(), starts });

    // The catalog as this node last stored it. Unlike the node's options, it includes nodes that have joined later and
    // new addresses.
    let catalog = catalog_cache::read(member, Timestamp::MAX).await.unwrap_or_else(|_| Directory::empty());
    for row in catalog.nodes() {
        member.peers().set_address(row.id, &row.address);
    }

    let mut agreed = BTreeSet::new();
    let mut attempts = Attempts::within(member.clock(), ENTER_TIMEOUT, ROUND_WAIT);
    while member.has_hints() {
        let around = member.look_around().await;
        around.refuse_strangers(identity.cluster)?;
        report_start(member, &question, &around.members, &mut agreed).await?;
        if are_enough(member.id(), &catalog, &around, &agreed) || !attempts.wait_for_next().await {
            break;
        }
    }

    spawn(report_to_the_rest(member.clone(), question, agreed));
    Ok(())
}

/// Whether enough nodes have agreed: at least half of the other nodes in the start options or, together with this node,
/// a majority of the nodes in the catalog.
fn are_enough(me: NodeId, catalog: &Directory, around: &Around, agreed: &BTreeSet<NodeId>) -> bool {
    let members = catalog.nodes().filter(|row| row.id == me || agreed.contains(&row.id)).count();
    if members > 1 && 2 * members > catalog.nodes().count() {
        return true;
    }

    let agrees = |who: &Who| match who {
        Who::Member(answer) => agreed.contains(&answer.node),
        // A node without a cluster stores no starts, and it may be waiting for this node to bootstrap their cluster.
        Who::Newcomer => true,
        Who::Myself | Who::Stranger(_) | Who::Nobody => false,
    };
    let others = around.given.iter().filter(|(_, who)| !matches!(who, Who::Myself));
    2 * others.clone().filter(|(_, who)| agrees(who)).count() >= others.count()
}

/// Records the first start of a node that has just become a member. The node need not wait until others agree, because
/// no other node can know of a later start.
pub fn first(member: &Arc<Member>) -> Result<()> {
    let starts = record_start(&**member.engine())?;
    let question = ask::encode(&StartAsk { node: member.id(), incarnation: member.incarnation(), starts });
    spawn(report_to_the_rest(member.clone(), question, BTreeSet::new()));
    Ok(())
}

/// Reports the start to those `members` that have not agreed yet, and adds the ones that agree now to `agreed`.
async fn report_start(
    me: &Member,
    question: &bytes::Bytes,
    members: &BTreeMap<NodeId, String>,
    agreed: &mut BTreeSet<NodeId>,
) -> Result<()> {
    let left: Vec<(&NodeId, &String)> = members.iter().filter(|(member, _)| !agreed.contains(*member)).collect();
    let requests = left.iter().map(|&(&member, address)| {
        me.peers().ask_at(address, To::Node(member), StartAsk::KIND, question.clone(), PEER_TIMEOUT)
    });
    let answers = join_all(requests).await;

    for ((&member, address), answer) in left.into_iter().zip(answers) {
        match answer {
            Ok(_) => {
                agreed.insert(member);
            }
            Err(error) if error.reason == Reason::NodeIdTaken => return Err(error),
            Err(error) => tracing::debug!(address, %error, "cannot report the start to a node yet"),
        }
    }
    Ok(())
}

/// Reports the start to the members that have not agreed yet, until all have.
async fn report_to_the_rest(me: Arc<Member>, question: bytes::Bytes, mut agreed: BTreeSet<NodeId>) {
    let reporting = async {
        loop {
            let catalog = me.directory();
            let member = |id: &NodeId| catalog.nodes().next().is_none() || catalog.node(*id).is_some();
            let others = me.peers().known().into_iter().filter(|id| *id != me.id() && member(id));
            let others: BTreeMap<NodeId, String> =
                others.filter_map(|id| Some((id, me.peers().address(id)?))).collect();

            if let Err(error) = report_start(&me, &question, &others, &mut agreed).await {
                return me.life().fail(error);
            }
            if others.keys().all(|id| agreed.contains(id)) {
                return;
            }
            sleep(REPORT_RETRY_WAIT).await;
        }
    };
    me.life().run_until_stopping(reporting).await;
}

#[cfg(test)]
mod tests {
    use trivet_storage::Memory;

    use super::*;

    fn question(incarnation: u64, starts: &[Start]) -> StartAsk {
        StartAsk { node: NodeId(3), incarnation: Incarnation(incarnation), starts: starts.to_vec() }
    }

    #[test]
    fn members_refuse_an_old_copy_of_a_data_directory_but_admit_the_original() {
        let peer = Memory::new().expect("a temporary directory");
        let mine = Memory::new().expect("a temporary directory");
        record_start(&*mine).unwrap();
        let copied: Vec<Start> = records::load(&*mine, OWN_STARTS_RECORD).unwrap().expect("just stored");
        admit(&*peer, &question(1, &copied)).unwrap();
        let now = record_start(&*mine).unwrap();
        assert!(admit(&*peer, &question(1, &now)).unwrap(), "a start that was not known");
        assert!(!admit(&*peer, &question(1, &now)).unwrap(), "the same again");

        // Start the restored copy. Its second start differs from the second start that the peer knows.
        let copy = Memory::new().expect("a temporary directory");
        store(&*copy, OWN_STARTS_RECORD, &copied).unwrap();
        let refused = admit(&*peer, &question(1, &record_start(&*copy).unwrap())).unwrap_err();
        assert_eq!(refused.reason, Reason::NodeIdTaken);
        assert!(refused.message.contains("old copy"), "{refused}");
        // The original is still admitted. An empty data directory is admitted too, as a new incarnation.
        admit(&*peer, &question(1, &record_start(&*mine).unwrap())).unwrap();
        let fresh = Memory::new().expect("a temporary directory");
        admit(&*peer, &question(2, &record_start(&*fresh).unwrap())).unwrap();
    }

    #[test]
    fn a_peer_that_missed_too_many_restarts_of_a_member_still_accepts_it() {
        let peer = Memory::new().expect("a temporary directory");
        let mine = Memory::new().expect("a temporary directory");
        admit(&*peer, &question(1, &record_start(&*mine).unwrap())).unwrap();
        let mut starts = Vec::new();
        for _ in 0..2 * KEPT_MAX {
            starts = record_start(&*mine).unwrap();
        }
        assert_eq!(starts.len(), KEPT_MAX);
        admit(&*peer, &question(1, &starts)).unwrap();
        assert!(admit(&*peer, &question(1, &[])).is_err());
    }
}
