//! `trivet.v1.Link`: creates, changes and lists links. `guard` has checked the caller.

use tonic::{Request, Response, Status};
use trivet_base::types::{Error, LINKS_TABLE};
use trivet_control::Control;
use trivet_wire::proto::v1::{self, link_server};

use super::deadline::Effect;
use super::edge::Edge;
use super::guard::visible::Visible;

type Answered<A> = Result<Response<A>, Status>;

/// Changes the links in the catalog. The runners copy their rows.
pub struct Links(pub Edge);

#[tonic::async_trait]
impl link_server::Link for Links {
    async fn list_links(&self, request: Request<v1::ListLinksRequest>) -> Answered<v1::ListLinksResponse> {
        let visible = Visible::to(request.extensions());
        let list = async |control: &Control| {
            let links = control.newest_links().await?.into_iter().filter_map(|report| visible.link(report));
            Ok(v1::ListLinksResponse { links: links.map(Into::into).collect() })
        };
        self.0.administer(request.metadata(), Effect::None, list).await
    }

    async fn list_linked_views(
        &self,
        request: Request<v1::ListLinkedViewsRequest>,
    ) -> Answered<v1::ListLinkedViewsResponse> {
        let visible = Visible::to(request.extensions());
        let (metadata, _, request) = request.into_parts();
        let list = async |control: &Control| {
            if !visible.rows(LINKS_TABLE) {
                return Ok(v1::ListLinkedViewsResponse::default());
            }

            let mut response = control.linked_views(&request).await?;
            for view in response.views.iter_mut().filter(|view| !visible.table(&view.name)) {
                view.name.clear();
            }
            Ok(response)
        };
        self.0.administer(&metadata, Effect::None, list).await
    }

    async fn create_link(&self, request: Request<v1::CreateLinkRequest>) -> Answered<v1::CreateLinkResponse> {
        let (metadata, _, request) = request.into_parts();
        let create = async |control: &Control| {
            let name = &request.name;
            let link = request.link()?;
            let created = match (request.dry_run.clone(), request.alter, request.restored) {
                (Some(earlier), true, None) => control.check_link_alteration(name, link, earlier).await.map(|()| false),
                (Some(earlier), false, None) => control.check_link(name, link, earlier).await.map(|()| false),
                (None, true, None) => control.alter_link(name, link).await,
                (None, false, None) => control.create_link(name, link).await,
                (None, false, Some(restored)) => {
                    control.restore_link(name, link, restored.kind().try_into().ok()).await
                }
                (.., Some(_)) => Err(Error::invalid("`restored` excludes `dry_run` and `alter`: set only one")),
            };
            Ok(v1::CreateLinkResponse { created: created? })
        };
        self.0.administer(&metadata, Effect::Change, create).await
    }

    async fn change_link(&self, request: Request<v1::ChangeLinkRequest>) -> Answered<v1::ChangeLinkResponse> {
        let (metadata, _, request) = request.into_parts();
        let change = async |control: &Control| {
            match request.action() {
                v1::LinkAction::Dismiss => control.dismiss_dead_letters(&request.name).await?,
                action => control.change_link(&request.name, action.try_into()?).await?,
            }
            Ok(v1::ChangeLinkResponse {})
        };
        self.0.administer(&metadata, Effect::Change, change).await
    }
}
