//! The administrative operations on links.

use trivet_base::types::{Link, LinkAction, LinkReport, Result};
use trivet_wire::proto::v1::{self, CreateLinkRequest};

use crate::admin::Admin;

impl Admin {
    /// Returns the links of the tables that this client may see, by name, each with its newest status. A client that
    /// may read the table `trivet.links` gets all links.
    ///
    /// Errors: the reason why `trivet.links` is unavailable.
    pub async fn links(&self) -> Result<Vec<LinkReport>> {
        self.read(v1::ListLinksRequest {}).await?.links.into_iter().map(LinkReport::try_from).collect()
    }

    /// Lists the views that read the tables of a link, unless their checksum is the known one. Runners need that.
    #[doc(hidden)]
    pub async fn linked_views(&self, link: &str, known_checksum: Option<u32>) -> Result<v1::ListLinkedViewsResponse> {
        self.read(v1::ListLinkedViewsRequest { link: link.to_owned(), known_checksum }).await
    }

    /// Creates a link. Returns false if an equal link exists, so the call can be repeated. Needs the
    /// right `cluster`, and `read` on the table.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST`, also if no runner permits the link, or if another definition has
    /// the name; `RESULT_UNDETERMINED` if the node failed during the call.
    pub async fn create_link(&self, name: &str, link: &Link) -> Result<bool> {
        Ok(self.write(CreateLinkRequest::of(name, link)).await?.created)
    }

    /// Gives a link another definition, with which it continues at its position. Returns false if that is its definition.
    /// Needs the rights of [`Admin::create_link`].
    ///
    /// Errors: `UNKNOWN_DOCUMENT` for an unknown link; those of [`Admin::create_link`], also for a field that cannot change.
    pub async fn alter_link(&self, name: &str, link: &Link) -> Result<bool> {
        Ok(self.write(CreateLinkRequest::altering(name, link)).await?.created)
    }

    /// Requests that a link forgets its dead letters. Needs the right `cluster`.
    ///
    /// Errors: as for [`Admin::change_link`].
    pub async fn dismiss_dead_letters(&self, name: &str) -> Result<()> {
        self.request_link_action(name, v1::LinkAction::Dismiss).await
    }

    /// Requests an action for a link. [`Admin::links`] shows when the runner has handled it. Needs the right `cluster`.
    ///
    /// Errors: `UNKNOWN_DOCUMENT` for an unknown link; `INVALID_REQUEST` for a sweep or retry of a paused link;
    /// `RESULT_UNDETERMINED` if the node failed during the call.
    pub async fn change_link(&self, name: &str, action: LinkAction) -> Result<()> {
        self.request_link_action(name, action.into()).await
    }

    async fn request_link_action(&self, name: &str, action: v1::LinkAction) -> Result<()> {
        self.write(v1::ChangeLinkRequest { name: name.to_owned(), action: action.into() }).await.map(drop)
    }
}
