//! Marks tables and views as members of sets.

use futures::future::BoxFuture;
use trivet_base::catalog::change;
use trivet_base::types::{Level, Result, SetMember, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;

use crate::catalog_writes::revisions::{wait_for_newest, wait_until_known};
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::ask_leader;

/// A request between nodes to change the marks of several tables at once.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct MarkAsk(Vec<(String, Option<SetMember>)>);

impl Question for MarkAsk {
    const KIND: &'static str = "mark_sets";
    type Answer = Timestamp;
}

impl Control {
    /// Gives tables and views these marks in one write; `None` removes a mark. A protected table loses its default time
    /// to live. Returns when the nodes that respond know the change.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST`, also below feature level 6; `READ_ONLY_TABLE` on a mirror, or if a
    /// table would lose its protection.
    pub fn mark_sets(&self, marks: Vec<(String, Option<SetMember>)>) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            require_sets(&self.node).await?;
            let revision = ask_leader(&self.node, &MarkAsk(marks)).await?;
            wait_until_known(&self.node, revision).await;
            Ok(())
        })
    }
}

/// Refuses a mark before it goes to the leader of shard 0, whose build may ignore it below the level.
pub async fn require_sets(node: &Node) -> Result<()> {
    if node.directory().level().level < Level::TABLE_SETS {
        wait_for_newest(node).await?;
    }
    node.directory().level().level.require(Level::TABLE_SETS, "sets of tables")
}

/// Changes the marks on the leader of shard 0.
pub async fn mark_here(writer: &CatalogWriter, MarkAsk(marks): MarkAsk) -> Result<Timestamp> {
    if writer.write_if_due(|directory| change::mark_sets(directory, &marks)).await? {
        tracing::info!(?marks, "marked the members of sets");
    }
    Ok(writer.revision())
}
