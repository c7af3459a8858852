//! Node states that operators request (serving, spare, draining), decommissioning, and the switch for automatic
//! balancing.

use trivet_base::catalog::{NodeState, change};
use trivet_base::runtime::timeout;
use trivet_base::types::{Error, NodeId, Reason, Result, Timestamp};
use trivet_node::peers::ask::Question;

use super::{Control, VERB_TIMEOUT};

/// A request between nodes to change a node's state.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(super) struct StandingAsk {
    node: NodeId,
    standing: NodeState,
}

impl Question for StandingAsk {
    const KIND: &'static str = "standing";
    type Answer = Timestamp;
}

/// A request between nodes to remove a node from the cluster.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(super) struct DecommissionAsk(NodeId);

impl Question for DecommissionAsk {
    const KIND: &'static str = "decommission";
    type Answer = Timestamp;
}

/// A request between nodes to pause or resume automatic balancing.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub(super) struct BalancingAsk(bool);

impl Question for BalancingAsk {
    const KIND: &'static str = "balancing";
    type Answer = Timestamp;
}

impl Control {
    /// Changes the desired state of a node. Returns when this node's catalog cache shows the new state, before any
    /// replica or leadership has moved because of it.
    ///
    /// Errors: `UNKNOWN_NODE`.
    pub async fn set_standing(&self, node: NodeId, standing: NodeState, dry_run: bool) -> Result<()> {
        if dry_run {
            return change::set_standing(&self.node.directory(), node, standing).map(|_| ());
        }
        let wish = StandingAsk { node, standing };
        let revision = self.node.member().ask_system_leader_for(&wish, VERB_TIMEOUT).await?;
        self.hear_of(revision).await
    }

    /// Writes the new state, on the leader of shard 0.
    pub(super) async fn set_standing_here(&self, wish: StandingAsk) -> Result<Timestamp> {
        let StandingAsk { node, standing } = wish;
        let set = self
            .change(|directory| Ok(change::set_standing(directory, node, standing)?.map(|write| ((), write))))
            .await?;
        if set.is_some() {
            tracing::info!(%node, standing = standing.as_str(), "changed the desired state of a node");
        }
        Ok(self.node.directory().revision())
    }

    /// Removes a node that holds nothing but its replica of the catalog. Its data directory can never join again.
    ///
    /// Errors: `UNKNOWN_NODE`; `INVALID_REQUEST` while replicas are still placed on the node, and for the last node;
    /// `CONFLICT` while the node is still deleting replicas that have moved.
    pub async fn decommission(&self, node: NodeId, dry_run: bool) -> Result<()> {
        if dry_run {
            return self.check_removal(node).await;
        }
        let revision = self.node.member().ask_system_leader_for(&DecommissionAsk(node), VERB_TIMEOUT).await?;
        self.hear_of(revision).await
    }

    /// Writes the removal, on the leader of shard 0.
    pub(super) async fn decommission_here(&self, DecommissionAsk(node): DecommissionAsk) -> Result<Timestamp> {
        self.check_removal(node).await?;
        let now_ms = self.node.clock().wall_ms();
        let gone = self
            .change(|directory| {
                let hears = |other| self.node.member().hears(other);
                Ok(change::remove_node(directory, node, now_ms, hears)?.map(|write| ((), write)))
            })
            .await?;
        if gone.is_some() {
            tracing::info!(%node, "a node was decommissioned");
        }
        Ok(self.node.directory().revision())
    }

    /// Checks that a node can be removed from the cluster.
    async fn check_removal(&self, node: NodeId) -> Result<()> {
        let hears = |other| self.node.member().hears(other);
        if change::remove_node(&self.node.directory(), node, 0, hears)?.is_some() && self.still_holds(node).await {
            return Err(Error::new(
                Reason::Conflict,
                format!("{node} is still deleting replicas that have moved to other nodes; try again in a moment"),
            ));
        }
        Ok(())
    }

    /// Whether a node responds and still stores replicas of shards other than shard 0.
    async fn still_holds(&self, node: NodeId) -> bool {
        let report = self.report_of(node).await;
        report
            .is_some_and(|report| report.shards.iter().any(|shard| shard.shard != trivet_base::types::ShardId::SYSTEM))
    }

    /// Pauses or resumes automatic balancing.
    pub async fn set_balancing(&self, paused: bool) -> Result<()> {
        let revision = self.node.member().ask_system_leader_for(&BalancingAsk(paused), VERB_TIMEOUT).await?;
        self.hear_of(revision).await
    }

    /// Writes whether balancing is paused, on the leader of shard 0.
    pub(super) async fn set_balancing_here(&self, BalancingAsk(paused): BalancingAsk) -> Result<Timestamp> {
        let set =
            self.change(|directory| Ok(change::set_balancing(directory, paused)?.map(|write| ((), write)))).await?;
        if set.is_some() {
            tracing::info!(paused, "automatic balancing was paused or resumed");
        }
        Ok(self.node.directory().revision())
    }

    /// Waits until this node's catalog cache contains every write acknowledged before the call. An older cache may
    /// still list a dropped table whose name another table has now.
    ///
    /// Errors: `NO_QUORUM` or `NOT_READY` if no node can report the newest revision; `TOO_STALE` if this node does not
    /// receive it in time.
    pub(super) async fn hear_newest(&self) -> Result<()> {
        let newest = self.node.member().newest_revision().await?;
        timeout(VERB_TIMEOUT, self.node.member().wait_for_revision(newest)).await.ok_or_else(|| {
            let text = "this node gets no updates of the catalog; send the request to another node";
            Error::new(Reason::TooStale, text)
        })
    }

    /// Waits until this node's catalog cache contains a change that has taken effect.
    pub(super) async fn hear_of(&self, revision: Timestamp) -> Result<()> {
        timeout(VERB_TIMEOUT, self.node.member().wait_for_revision(revision)).await.ok_or_else(|| {
            Error::new(
                Reason::ResultUndetermined,
                "the change was made, but this node's catalog cache does not show it yet",
            )
        })
    }
}
