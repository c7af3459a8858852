//! Checks a new link against a copy of the catalog that has the earlier changes of a plan.
//!
//! So `trivet apply` drops a link only if the cluster accepts its replacement.

use futures::future::BoxFuture;
use trivet_base::catalog::{Directory, change};
use trivet_base::types::{Action, Error, Link, LinkAction, LinkId, Result, Timestamp, Write};
use trivet_node::Node;
use trivet_wire::proto::v1::{CreateLinkRequest, EarlierChanges, EarlierLink};

use super::offers;
use crate::catalog_writes::revisions::wait_for_newest;
use crate::handle::Control;

/// Maximum number of earlier drops, and of earlier creations.
const EARLIER_MAX: usize = 64;

impl Control {
    /// Fails as [`Control::alter_link`] would after the earlier changes. Changes nothing.
    pub fn check_link_alteration<'a>(
        &'a self,
        name: &'a str,
        link: Link,
        earlier: EarlierChanges,
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(check(&self.node, name, link, true, earlier))
    }

    /// Fails as [`Control::create_link`] would after the earlier changes. Changes nothing.
    pub fn check_link<'a>(&'a self, name: &'a str, link: Link, earlier: EarlierChanges) -> BoxFuture<'a, Result<()>> {
        Box::pin(check(&self.node, name, link, false, earlier))
    }
}

/// Fails as the creation or alteration of the link would after the earlier changes.
pub async fn check(node: &Node, name: &str, link: Link, alter: bool, earlier: EarlierChanges) -> Result<()> {
    if earlier.dropped.len().max(earlier.created.len()) > EARLIER_MAX {
        return Err(Error::invalid(format!("a dry run assumes at most {EARLIER_MAX} links: name fewer")));
    }

    wait_for_newest(node).await?;
    let kind = offers::wait_for_permission(node, &link).await?;

    // The plan has yet to create or alter the link's table, so the present catalog could wrongly refuse the link.
    if earlier.prepares_table {
        return Ok(());
    }

    // The kind matters only between links with the same connection.
    let define = |directory: &Directory, name: &str, link: &Link, alter: bool| match alter {
        true => change::alter_link(directory, name, link),
        false => change::create_link(directory, name, link, kind, LinkId(directory.revision().0), 0),
    };

    let mut directory = Directory::clone(&node.directory());
    for name in &earlier.dropped {
        directory = after(&directory, change::change_link(&directory, name, LinkAction::Drop))?;
    }
    for EarlierLink { name, definition } in earlier.created {
        let request = CreateLinkRequest { name, definition, ..Default::default() };
        let exists = directory.link(&request.name).is_some();
        directory = after(&directory, define(&directory, &request.name, &request.link()?, exists))?;
    }

    define(&directory, name, &link, alter).map(drop)
}

/// The catalog after a change. A refused change has no effect.
fn after(directory: &Directory, change: Result<Option<Write>>) -> Result<Directory> {
    let version = Timestamp(directory.revision().0 + 1);
    let operations = change.ok().flatten().unwrap_or_default().operations;
    directory.apply(operations.into_iter().map(|operation| match operation.action {
        Action::Put { value, .. } => (operation.key, version, Some(value)),
        _ => (operation.key, version, None),
    }))
}
