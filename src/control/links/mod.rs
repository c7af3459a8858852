//! Creates and changes links, and reads what their runners report.
//!
//! Nodes never call a runner. They write the desired state to the catalog, and runners write to the table
//! `trivet.links` (`table`): their connections (`offers`), and the status of each link (`reports`, `problems`). `duty`
//! releases the history and the rows that links no longer need, and lets tables answer after their `first_copies`.
//! `views` tells runners what the views use.
//!
//! Runners are ordinary clients, so that table may contain anything. It may also be unavailable, so no request for it
//! runs during a change of the catalog.

mod dry_run;
pub mod duty;
mod first_copies;
mod offers;
mod problems;
mod reports;
pub mod table;
mod views;

use futures::future::BoxFuture;
use trivet_base::catalog::change;
use trivet_base::runtime::random_u64;
use trivet_base::types::{ConnectionKind, Level, Link, LinkAction, LinkId, Result, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::Question;

use crate::catalog_writes::revisions::{wait_for_newest, wait_until_known};
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::printable::printable;
use crate::requests::ask_leader;
pub use offers::{check_mirror_runners, wait_for_cluster_connection};
pub use problems::problems;

/// A request between nodes to change a link.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LinkAsk {
    /// Create a link that a runner permits.
    Create { name: String, link: Box<Link>, kind: ConnectionKind },
    /// Create a paused link from a backup.
    Restore { name: String, link: Box<Link>, kind: Option<ConnectionKind> },
    /// Give a link a definition that a runner permits.
    Alter { name: String, link: Box<Link> },
    /// Record a request to forget the dead letters.
    Dismiss { name: String },
    /// Record an action for the link's runner, such as a pause or a sweep.
    Change { name: String, action: LinkAction },
}

impl Question for LinkAsk {
    const KIND: &'static str = "link";
    /// Whether the catalog has changed, and its revision.
    type Answer = (bool, Timestamp);
}

impl Control {
    /// Creates a link, and waits until the nodes that respond know it. Returns false if an equal link exists.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST`, also if no runner permits the link.
    pub fn create_link<'a>(&'a self, name: &'a str, link: Link) -> BoxFuture<'a, Result<bool>> {
        Box::pin(create_link(&self.node, name, link))
    }

    /// Creates a paused link from a backup. Returns false if an equal link exists. No runner has to permit it yet,
    /// because each runner checks its permission before it starts a link.
    pub fn restore_link<'a>(
        &'a self,
        name: &'a str,
        link: Link,
        kind: Option<ConnectionKind>,
    ) -> BoxFuture<'a, Result<bool>> {
        Box::pin(async move {
            wait_for_newest(&self.node).await?;
            self.node.directory().level().level.require(Level::RESTORED_LINKS, "restored links")?;
            request(&self.node, LinkAsk::Restore { name: name.to_owned(), link: Box::new(link), kind }).await
        })
    }

    /// Gives a link another definition, and waits until the nodes that respond know it. Returns false if nothing changes.
    pub fn alter_link<'a>(&'a self, name: &'a str, link: Link) -> BoxFuture<'a, Result<bool>> {
        Box::pin(alter_link(&self.node, name, link))
    }

    /// Requests that a link forgets its dead letters.
    pub fn dismiss_dead_letters<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<()>> {
        Box::pin(dismiss_dead_letters(&self.node, name))
    }

    /// Records an action for a link, and waits until the nodes that respond know it. The runner acts afterwards.
    ///
    /// Errors: `UNKNOWN_DOCUMENT`; `INVALID_REQUEST` for a sweep or retry of a paused link.
    pub fn change_link<'a>(&'a self, name: &'a str, action: LinkAction) -> BoxFuture<'a, Result<()>> {
        Box::pin(change_link(&self.node, name, action))
    }
}

/// Creates a link. Returns false if an equal link exists.
pub async fn create_link(node: &Node, name: &str, link: Link) -> Result<bool> {
    wait_for_newest(node).await?;
    let directory = node.directory();
    if crate::nodes::levels::once_known(&directory, change::check_link(&directory, name, &link))?.is_none() {
        wait_until_known(node, directory.revision()).await;
        return Ok(false);
    }

    let kind = offers::wait_for_permission(node, &link).await?;
    request(node, LinkAsk::Create { name: name.to_owned(), link: Box::new(link), kind }).await
}

/// Gives a link another definition. Returns false if that is its definition.
pub async fn alter_link(node: &Node, name: &str, link: Link) -> Result<bool> {
    wait_for_newest(node).await?;
    let directory = node.directory();
    if crate::nodes::levels::once_known(&directory, change::alter_link(&directory, name, &link))?.is_none() {
        wait_until_known(node, directory.revision()).await;
        return Ok(false);
    }

    offers::wait_for_permission(node, &link).await?;
    request(node, LinkAsk::Alter { name: name.to_owned(), link: Box::new(link) }).await
}

/// Records a request to forget the dead letters of a link.
pub async fn dismiss_dead_letters(node: &Node, name: &str) -> Result<()> {
    request(node, LinkAsk::Dismiss { name: printable(name) }).await.map(drop)
}

/// Records an action for a link.
pub async fn change_link(node: &Node, name: &str, action: LinkAction) -> Result<()> {
    // The error repeats an unknown name. Valid names are printable as they are.
    request(node, LinkAsk::Change { name: printable(name), action }).await.map(drop)
}

/// Has the leader of shard 0 make a change, and waits until the nodes that respond know it.
pub async fn request(node: &Node, question: LinkAsk) -> Result<bool> {
    let (changed, revision) = ask_leader(node, &question).await?;
    wait_until_known(node, revision).await;
    Ok(changed)
}

/// Writes the change, on the leader of shard 0.
pub async fn change_here(writer: &CatalogWriter, question: LinkAsk) -> Result<(bool, Timestamp)> {
    let now_ms = writer.node().clock().wall_ms();
    let written = writer.write_if_due(|directory| match &question {
        LinkAsk::Create { name, link, kind } => {
            change::create_link(directory, name, link, *kind, LinkId(random_u64()), now_ms)
        }
        LinkAsk::Restore { name, link, kind } => {
            change::restore_link(directory, name, link, *kind, LinkId(random_u64()), now_ms)
        }
        LinkAsk::Alter { name, link } => change::alter_link(directory, name, link),
        LinkAsk::Dismiss { name } => change::dismiss_dead_letters(directory, name),
        LinkAsk::Change { name, action } => change::change_link(directory, name, *action),
    });

    let changed = written.await?;
    if changed {
        tracing::info!(change = ?question, "changed a link");
    }
    Ok((changed, writer.revision()))
}
