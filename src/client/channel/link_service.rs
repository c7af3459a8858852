//! The calls of the service `trivet.v1.Link`.

use trivet_base::runtime::Instant;
use trivet_base::types::{LinkReport, Result};
use trivet_wire::proto::v1::{self, link_client::LinkClient};

use super::Connection;
use super::unary::{CallKind, plain, timed};

impl Connection {
    /// Returns the links that the caller may see.
    pub(crate) async fn list_links(&self, deadline: Instant) -> Result<Vec<LinkReport>> {
        let (channel, timeout) = self.channel(deadline).await?;
        let reply = LinkClient::new(channel).list_links(timed(v1::ListLinksRequest {}, timeout)).await;
        plain(reply, CallKind::Read)?.links.into_iter().map(LinkReport::try_from).collect()
    }

    /// Creates or alters a link. Returns false if an equal link exists.
    pub(crate) async fn define_link(&self, request: v1::CreateLinkRequest, deadline: Instant) -> Result<bool> {
        let (channel, timeout) = self.channel(deadline).await?;
        Ok(plain(LinkClient::new(channel).create_link(timed(request, timeout)).await, CallKind::Write)?.created)
    }

    /// Requests an action for a link.
    pub(crate) async fn change_link(&self, name: &str, action: v1::LinkAction, deadline: Instant) -> Result<()> {
        let (channel, timeout) = self.channel(deadline).await?;
        let request = v1::ChangeLinkRequest { name: name.to_owned(), action: action.into() };
        plain(LinkClient::new(channel).change_link(timed(request, timeout)).await, CallKind::Write).map(drop)
    }
}
