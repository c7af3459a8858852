//! The administrative operations on links.

use trivet_base::types::{Link, LinkAction, LinkReport, Result};

use super::admin::{Admin, QUESTION_MAX};

impl Admin {
    /// Returns the links of the tables that this client may see, by name, each with its newest status. A client that
    /// may read the table `trivet.links` gets all links.
    ///
    /// Errors: the reason why `trivet.links` is unavailable; `INVALID_REQUEST` from nodes of older releases.
    pub async fn links(&self) -> Result<Vec<LinkReport>> {
        self.ask(Some(QUESTION_MAX), |node, until| async move { node.list_links(until).await }).await
    }

    /// Creates a link. Returns false if an equal link exists, so the call can be repeated. Needs feature level 3, the
    /// right `cluster`, and `read` on the table.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST`, also if no runner permits the link, or if another definition has
    /// the name; `RESULT_UNDETERMINED` if the node failed during the call.
    pub async fn create_link(&self, name: &str, link: &Link) -> Result<bool> {
        self.ask(None, |node, until| async move { node.create_link(name, link, until).await }).await
    }

    /// Requests an action for a link. [`Admin::links`] shows when the runner has handled it. Needs the right `cluster`.
    ///
    /// Errors: `UNKNOWN_DOCUMENT` for an unknown link; `INVALID_REQUEST` for a sweep or retry of a paused link;
    /// `RESULT_UNDETERMINED` if the node failed during the call.
    pub async fn change_link(&self, name: &str, action: LinkAction) -> Result<()> {
        self.ask(None, |node, until| async move { node.change_link(name, action, until).await }).await
    }
}
