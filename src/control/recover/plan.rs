//! Makes a recovery plan: decides what happens to each shard, based on the data of all surviving nodes.

use std::collections::BTreeSet;

use trivet_base::catalog::RecoveryRow;
use trivet_base::types::{ClusterId, Incarnation, NodeId, ReplicaId, Result, ShardId, Timestamp};
use trivet_raft::Position;

use super::collect::{Collected, refused};
use super::survey::SurvivorSurvey;

/// Name and version of the file format. Other versions are refused.
const FORMAT: &str = "trivet recovery plan 1";

/// A recovery plan for all nodes.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Plan {
    format: String,
    /// The cluster of all surviving nodes. A store of another cluster refuses the plan.
    pub cluster: ClusterId,
    /// The surviving nodes. The plan can be applied only to their stores.
    pub nodes: Vec<PlannedNode>,
    /// The record of the recovery. Every node stores it, and after the start it is written to the catalog.
    pub recovery: RecoveryRow,
    /// Every shard, for the report.
    pub shards: Vec<PlannedShard>,
    /// Shards on surviving nodes that the surviving catalog does not contain. They are removed.
    pub unknown: Vec<ShardId>,
    /// Merges that are aborted because one of the two shards has lost its quorum: the left and the right shard of each.
    pub merges: Vec<(ShardId, ShardId)>,
    /// Checksum of the plan with this field set to 0. It detects edited plans.
    sum: u32,
}

/// A surviving node, with what identifies its store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct PlannedNode {
    /// The node's id in the catalog.
    pub node: NodeId,
    /// Identifies the node's data directory.
    pub incarnation: Incarnation,
    /// Checksum of the node's store when the plan was made.
    pub digest: u32,
}

/// A shard and its outcome.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct PlannedShard {
    /// The shard, or a carrier that stands for all its guests.
    pub shard: ShardId,
    /// The name of the shard's table.
    pub table: String,
    /// Whether the shard stays unchanged, is recovered, or is gone.
    pub fate: Fate,
    /// The nodes of the lost members of the shard's group.
    pub lost: Vec<NodeId>,
    /// The shard's surviving replicas, the most advanced first.
    pub rests: Vec<Rest>,
}

/// Fates of shards in a recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fate {
    /// A majority survives, so the shard is not changed.
    Healthy,
    /// The shard continues from the first of its surviving replicas.
    Recovered,
    /// No replica survives.
    Gone,
}

/// A surviving replica, with how far its log has advanced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Rest {
    /// The surviving node that holds the replica.
    pub node: NodeId,
    /// The replica's id before the recovery.
    pub replica: ReplicaId,
    /// The end of the replica's log.
    pub last: Option<Position>,
    /// Number of entries at the end of the replica's log that are not known to be committed. They take effect if the
    /// shard continues from this replica.
    pub unapplied: u64,
    /// The newest version that the replica has applied.
    pub newest: Timestamp,
}

impl Plan {
    /// Makes a plan from the surviving nodes and the ids of the nodes that are lost for good. `made_ms` is the current
    /// time in milliseconds since 1970, and `id` a random number.
    ///
    /// Errors: the nodes belong to different clusters; a node in the catalog is neither among the survivors nor
    /// declared lost, or is both; every shard has its quorum; or the surviving catalog and a surviving replica disagree
    /// on the shard's range.
    pub fn make(survivors: &[Collected], lost: &BTreeSet<NodeId>, made_ms: u64, id: u64) -> Result<Plan> {
        let cluster = one_cluster(survivors)?;
        let survey = SurvivorSurvey::from_survivors(survivors)?;
        let lost = survey.lost_nodes(lost)?;

        let shards = survey.decide_all();
        let unknown = survey.unknown_shards()?;
        survey.check_ranges(&shards)?;
        let merges = survey.merges_given_up(&shards);

        let has_recovered_shard = shards.iter().any(|shard| shard.fate == Fate::Recovered);
        if !has_recovered_shard {
            let gone = shards.iter().filter(|shard| shard.fate == Fate::Gone).count();
            return Err(refused(if gone == 0 {
                "every shard has a majority of its replicas on these nodes: start them, there is nothing to recover"
                    .to_owned()
            } else {
                format!(
                    "no shard can be recovered: {gone} lost all replicas, and every other has a majority of its \
                     replicas on these nodes"
                )
            }));
        }

        let recovery = survey.recovery(&shards, lost, made_ms, id);
        let nodes = survivors.iter().map(|survivor| PlannedNode {
            node: survivor.node,
            incarnation: survivor.incarnation,
            digest: survivor.digest(),
        });
        let nodes = nodes.collect();
        let mut plan = Plan { format: FORMAT.to_owned(), cluster, nodes, recovery, shards, unknown, merges, sum: 0 };
        plan.sum = plan.checksum();
        Ok(plan)
    }

    fn checksum(&self) -> u32 {
        let unsummed = Plan { sum: 0, ..self.clone() };
        crc32fast::hash(&serde_json::to_vec(&unsummed).expect("plain data"))
    }

    /// Parses the content of a plan file. An edited file is refused.
    pub fn from_json(text: &str) -> Result<Plan> {
        let plan: Plan = serde_json::from_str(text)
            .map_err(|error| refused(format!("this file was not written by `trivet debug recover plan`: {error}")))?;

        if plan.format != FORMAT {
            return Err(refused(format!(
                "the plan has the format {:?}, but this build reads {FORMAT:?}: plan and apply with the same version",
                plan.format
            )));
        }
        if plan.sum != plan.checksum() {
            return Err(refused("the plan was changed or damaged after it was made: make it again"));
        }
        Ok(plan)
    }

    /// Returns the file's content.
    pub fn to_json(&self) -> String {
        serde_json::to_string_pretty(self).expect("plain data")
    }

    /// The part of the plan for the node that a store belongs to.
    pub(super) fn part_of(&self, collected: &Collected) -> Result<&PlannedNode> {
        if collected.cluster != self.cluster {
            return Err(refused(format!(
                "the plan is for cluster {}, but this data directory belongs to cluster {}",
                self.cluster, collected.cluster
            )));
        }

        let mine = |node: &&PlannedNode| node.node == collected.node && node.incarnation == collected.incarnation;
        self.nodes.iter().find(mine).ok_or_else(|| {
            refused(format!(
                "the plan was made without this data directory of {}: collect it, and plan again with all surviving \
                 nodes",
                collected.node
            ))
        })
    }
}

/// The cluster that all surviving nodes belong to.
fn one_cluster(survivors: &[Collected]) -> Result<ClusterId> {
    let Some(first) = survivors.first() else {
        return Err(refused("give the `collect` files or, with --data, the data directories of all surviving nodes"));
    };

    for (at, survivor) in survivors.iter().enumerate() {
        if survivor.cluster != first.cluster {
            return Err(refused(format!(
                "{} belongs to cluster {} and {} to cluster {}: plan for one cluster at a time",
                first.node, first.cluster, survivor.node, survivor.cluster
            )));
        }
        if survivors[..at].iter().any(|other| other.node == survivor.node) {
            return Err(refused(format!("{} is given twice: give the data of each node once", survivor.node)));
        }
    }
    Ok(first.cluster)
}
