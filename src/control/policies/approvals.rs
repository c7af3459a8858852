//! Has the leader of shard 0 change the stored plans. It alone decides whether a step may run.

use futures::future::BoxFuture;
use trivet_base::catalog::change::{self, PlanChange, PlanOutcome};
use trivet_base::types::{Result, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;

use crate::catalog_writes::revisions::wait_for_revision;
use crate::catalog_writes::writer::CatalogWriter;
use crate::requests::ask_leader;

/// A request between nodes to change the plans.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct PlansAsk(PlanChange);

impl Question for PlansAsk {
    const KIND: &'static str = "plans";
    type Answer = (PlanOutcome, Timestamp);
}

/// Changes the plans, and waits until this node's catalog cache shows the result. The caller has checked the rights.
pub fn change_plans(node: &Node, change: PlanChange) -> BoxFuture<'_, Result<PlanOutcome>> {
    Box::pin(async move {
        let (outcome, revision) = ask_leader(node, &PlansAsk(change)).await?;
        wait_for_revision(node, revision).await.map(|()| outcome)
    })
}

/// Writes the change, on the leader of shard 0.
pub async fn change_plans_here(writer: &CatalogWriter, PlansAsk(change): PlansAsk) -> Result<(PlanOutcome, Timestamp)> {
    let mut outcome = PlanOutcome::Done;
    let written = writer.write_if_due(|directory| {
        let write;
        (outcome, write) = change::change_plans(directory, &change, writer.node().clock().wall_ms())?;
        Ok(write)
    });
    written.await?;
    Ok((outcome, writer.revision()))
}
