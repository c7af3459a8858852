//! `trivet.v1.Link`: creates, changes and lists links. `guard` has checked the caller.

use tonic::{Request, Response, Status};
use trivet_control::Control;
use trivet_wire::proto::v1::{self, link_server};

use super::deadline::Effect;
use super::edge::Edge;
use super::guard::visible::Visible;

type Answered<A> = Result<Response<A>, Status>;

/// The implementation behind `LinkServer`.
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

    async fn create_link(&self, request: Request<v1::CreateLinkRequest>) -> Answered<v1::CreateLinkResponse> {
        let (metadata, _, request) = request.into_parts();
        let create = async |control: &Control| {
            if let Some(earlier) = request.dry_run.clone() {
                control.check_link(&request.name, request.link()?, earlier).await?;
                return Ok(v1::CreateLinkResponse { created: false });
            }
            Ok(v1::CreateLinkResponse { created: control.create_link(&request.name, request.link()?).await? })
        };
        self.0.administer(&metadata, Effect::Change, create).await
    }

    async fn change_link(&self, request: Request<v1::ChangeLinkRequest>) -> Answered<v1::ChangeLinkResponse> {
        let (metadata, _, request) = request.into_parts();
        let change = async |control: &Control| {
            control.change_link(&request.name, request.action().try_into()?).await.map(|()| v1::ChangeLinkResponse {})
        };
        self.0.administer(&metadata, Effect::Change, change).await
    }
}
