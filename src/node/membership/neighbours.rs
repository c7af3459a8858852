//! Finds the other members, even if their addresses have changed.
//!
//! The catalog lists the address of each node. A node whose address has changed updates its row, which needs a
//! majority. But if all nodes have new addresses, no majority can form, because the nodes look for each other at the
//! old addresses. So a member that knows no leader of the catalog sends an identity request to every address it knows:
//! those in its start options, with host names resolved to all their addresses, those in the catalog, and those that
//! other members report. Each request contains the sender's own address. So two nodes find each other if one of them
//! knows the other's current address.
//!
//! A wrong address does no harm: each response names the cluster and the node, and so does every later connection.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::runtime::sleep;
use trivet_base::types::{ClusterId, Error, NodeId, Reason, Result};
use trivet_wire::channel::resolve;

use super::member::Member;
use super::options::Bootstrap;
use super::reach::Reach;
use crate::peers::ask::IdentityAnswer;

/// Timeout of one identity request.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum number of addresses contacted in one search.
const ADDRESSES_MAX: usize = 256;
/// After this long without a leader of the catalog, a node searches for the other members. An election is shorter.
const LEADERLESS_MAX: Duration = Duration::from_secs(2);
/// Interval between checks whether the catalog has a leader.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The log names the missing nodes after this many failed searches in a row.
const SEARCHES_BEFORE_LOG: u32 = 3;

/// An address from the node's start options.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Given {
    /// `host:port`.
    pub address: String,
    /// The id of the node at this address, if the start options give it (`--found`).
    pub node: Option<NodeId>,
}

/// Which node responds at an address.
#[derive(Clone, Debug)]
pub enum Who {
    /// This node.
    Myself,
    /// Another member of this node's cluster, or of any cluster if this node belongs to none.
    Member(IdentityAnswer),
    /// A node that belongs to no cluster yet.
    Newcomer,
    /// A member of another cluster.
    Stranger(ClusterId),
    /// No node responds.
    Nobody,
}

/// The result of one search for the other members.
#[derive(Debug, Default)]
pub struct Around {
    /// The addresses from the node's start options, with host names resolved, and which node responds at each.
    pub given: Vec<(Given, Who)>,
    /// The members found, each with the address to use.
    pub members: BTreeMap<NodeId, String>,
}

impl Around {
    /// Fails if no member was found and most of the given addresses belong to another cluster. In that case the data
    /// directory is on the wrong machine, or the addresses are wrong. A single wrong address among correct ones does
    /// not matter.
    pub fn refuse_strangers(&self, cluster: ClusterId) -> Result<()> {
        let others = self.given.iter().filter(|(_, who)| !matches!(who, Who::Myself)).count();
        let strangers = self.given.iter().filter_map(|(given, who)| match who {
            Who::Stranger(theirs) => Some((&given.address, theirs)),
            _ => None,
        });
        if !self.members.is_empty() || 2 * strangers.clone().count() <= others {
            return Ok(());
        }

        let (address, theirs) = strangers.into_iter().next().expect("more than none");
        Err(Error::new(
            Reason::WrongCluster,
            format!(
                "the data directory belongs to cluster {cluster}, but the node at {address} belongs to cluster {theirs}: \
                 pass nodes of cluster {cluster} to --join, or use an empty directory to join cluster {theirs}"
            ),
        ))
    }
}

impl Member {
    /// The addresses of other nodes in the start options, without those of nodes that were given up in a recovery.
    pub fn given(&self) -> Vec<Given> {
        let given: Vec<Given> = match &self.options().bootstrap {
            Bootstrap::Found { peers } => (peers.iter().filter(|&(&peer, _)| peer != self.id()))
                .map(|(&peer, address)| Given { address: address.clone(), node: Some(peer) })
                .collect(),
            Bootstrap::Join { addresses } => {
                addresses.iter().map(|address| Given { address: address.clone(), node: None }).collect()
            }
        };

        let lost = |address: &String| {
            self.recovery().is_some_and(|recovery| recovery.lost.iter().any(|lost| lost.address == *address))
        };
        given.into_iter().filter(|given| given.address != self.options().address && !lost(&given.address)).collect()
    }

    /// Whether the start options contain addresses of other nodes.
    pub fn has_hints(&self) -> bool {
        !self.given().is_empty()
    }

    /// Sends an identity request to every known address, and stores the addresses of the members of this node's
    /// cluster.
    pub async fn look_around(&self) -> Around {
        let resolved = join_all(self.given().into_iter().map(|given| async move {
            let addresses = resolve(&given.address).await.unwrap_or_else(|error| {
                tracing::debug!(address = given.address, %error, "cannot resolve the host name of a node yet");
                vec![given.address.clone()]
            });
            addresses.into_iter().map(|address| Given { address, ..given.clone() }).collect::<Vec<_>>()
        }));
        let given: Vec<Given> = resolved.await.into_iter().flatten().collect();

        let mut next: Vec<String> = given.iter().map(|given| given.address.clone()).collect();
        if self.identity().is_some() {
            next.extend(self.peers().addresses());
        }

        // Each answer may name further addresses, which the next round contacts.
        let mut found: BTreeMap<String, Who> = BTreeMap::new();
        while !next.is_empty() {
            let asked: BTreeSet<String> = next.drain(..).filter(|address| !found.contains_key(address)).collect();
            let asked: Vec<String> = asked.into_iter().take(ADDRESSES_MAX.saturating_sub(found.len())).collect();
            let answers = join_all(asked.iter().map(|address| self.peers().who_is_at(address, ANSWER_TIMEOUT))).await;
            for (address, answer) in asked.into_iter().zip(answers) {
                let who = self.classify(answer);
                if let (Who::Member(answer), Some(_)) = (&who, self.identity()) {
                    next.extend(
                        answer.others.iter().chain([&answer.address]).filter(|other| !other.is_empty()).cloned(),
                    );
                }
                found.insert(address, who);
            }
        }

        let members = self.choose_addresses(&found);
        let who = |given: Given| {
            let who = found.get(&given.address).cloned().unwrap_or(Who::Nobody);
            (given, who)
        };
        Around { given: given.into_iter().map(who).collect(), members }
    }

    fn classify(&self, answer: Result<IdentityAnswer>) -> Who {
        let mine = self.identity().map(|identity| identity.cluster);
        match answer {
            Err(error) => {
                tracing::debug!(%error, "no node responds at an address");
                Who::Nobody
            }
            Ok(IdentityAnswer { cluster: Some(theirs), .. }) if mine.is_some_and(|mine| mine != theirs) => {
                Who::Stranger(theirs)
            }
            Ok(answer) if answer.node == self.id() && answer.incarnation == self.incarnation() => Who::Myself,
            Ok(IdentityAnswer { cluster: None, .. }) => Who::Newcomer,
            Ok(answer) => Who::Member(answer),
        }
    }

    /// The address of each member. If a member responds at several addresses, the address that the member reports as
    /// its own is preferred, then the one that this node already knows.
    fn choose_addresses(&self, found: &BTreeMap<String, Who>) -> BTreeMap<NodeId, String> {
        let mut places: BTreeMap<NodeId, (bool, bool, &String)> = BTreeMap::new();
        for (address, who) in found {
            let Who::Member(answer) = who else { continue };
            let known = self.peers().address(answer.node).is_some_and(|known| known == *address);
            let place = (answer.address == *address, known, address);
            let best = places.entry(answer.node).or_insert(place);
            if (place.0, place.1) > (best.0, best.1) {
                *best = place;
            }
        }

        let places = places.into_iter().filter(|&(node, _)| node != self.id());
        let places: BTreeMap<NodeId, String> = places.map(|(node, (_, _, address))| (node, address.clone())).collect();

        if self.identity().is_some() {
            for (&node, address) in &places {
                if self.peers().address(node).is_some_and(|known| known != *address) {
                    tracing::info!(%node, address, "found a node at an address other than the one in the catalog");
                }
                self.peers().see(node, address);
            }
        }
        places
    }

    /// An error text that names the nodes of the catalog that a search did not find, and the next step; `None` if all
    /// were found.
    fn name_missing(&self, around: &Around) -> Option<String> {
        let directory = self.directory();
        let missing = directory.nodes().filter(|row| row.id != self.id() && !around.members.contains_key(&row.id));
        let (nodes, addresses): (Vec<String>, Vec<&str>) =
            missing.map(|row| (row.id.0.to_string(), row.address.as_str())).unzip();
        if nodes.is_empty() {
            return None;
        }

        let (node, does) = if nodes.len() == 1 { ("node", "does") } else { ("nodes", "do") };
        Some(format!(
            "{node} {} {does} not answer at {}: start the nodes that are down; if an address has changed, restart this node with \
             --join ADDRESS",
            nodes.join(", "),
            addresses.join(", ")
        ))
    }
}

/// Searches for the other members whenever this node has known no leader of the catalog for a while. Runs until the
/// node stops.
pub async fn run(member: Arc<Member>, reach: Arc<Reach>) {
    let looking = async {
        let mut searches = 0;
        let mut logged = None;
        loop {
            sleep(CHECK_INTERVAL).await;
            let Some(since) = reach.catalog_unled_since() else {
                searches = 0;
                logged = None;
                reach.set_missing(None);
                continue;
            };

            // An ordinary election needs no search.
            if member.clock().now().saturating_duration_since(since) < LEADERLESS_MAX {
                continue;
            }

            let missing = member.name_missing(&member.look_around().await);
            searches += 1;
            if searches >= SEARCHES_BEFORE_LOG && missing != logged {
                if let Some(missing) = &missing {
                    tracing::warn!("the catalog has no leader: {missing}");
                }
                logged.clone_from(&missing);
            }
            reach.set_missing(missing);
        }
    };
    member.life().run_until_stopping(looking).await;
}
