//! The administrative operations on links.

use trivet_base::types::{Link, LinkAction, LinkReport, Result};
use trivet_wire::proto::v1::{self, CreateLinkRequest};

use crate::admin::{Admin, QUESTION_MAX};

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
        self.ask(None, |node, until| async move { node.define_link(CreateLinkRequest::of(name, link), until).await })
            .await
    }

    /// Gives a link another definition, with which it continues at its position. Returns false if that is its definition.
    /// Needs feature level 4, and the rights of [`Admin::create_link`].
    ///
    /// Errors: `UNKNOWN_DOCUMENT` for an unknown link; those of [`Admin::create_link`], also for a field that cannot change.
    pub async fn alter_link(&self, name: &str, link: &Link) -> Result<bool> {
        let request = &CreateLinkRequest::altering(name, link);
        self.ask(None, |node, until| async move { node.define_link(request.clone(), until).await }).await
    }

    /// Requests that a link forgets its dead letters. Needs feature level 4, and the right `cluster`.
    ///
    /// Errors: as for [`Admin::change_link`].
    pub async fn dismiss_dead_letters(&self, name: &str) -> Result<()> {
        self.ask(None, |node, until| async move { node.change_link(name, v1::LinkAction::Dismiss, until).await }).await
    }

    /// Requests an action for a link. [`Admin::links`] shows when the runner has handled it. Needs the right `cluster`.
    ///
    /// Errors: `UNKNOWN_DOCUMENT` for an unknown link; `INVALID_REQUEST` for a sweep or retry of a paused link;
    /// `RESULT_UNDETERMINED` if the node failed during the call.
    pub async fn change_link(&self, name: &str, action: LinkAction) -> Result<()> {
        self.ask(None, |node, until| async move { node.change_link(name, action.into(), until).await }).await
    }
}
