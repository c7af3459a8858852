//! `trivet.v1.Mirror`: reads and changes the mirror row. `guard` has checked the caller.

use tonic::{Request, Response, Status};
use trivet_base::types::LinkId;
use trivet_control::Control;
use trivet_wire::proto::v1::{self, mirror_server};

use super::deadline::Effect;
use super::edge::Edge;
use super::guard::visible::Visible;

type Answered<A> = Result<Response<A>, Status>;

/// Shows each caller only the parts of the pair that it may see.
pub struct Mirror(pub Edge);

#[tonic::async_trait]
impl mirror_server::Mirror for Mirror {
    async fn get_mirror(&self, request: Request<v1::GetMirrorRequest>) -> Answered<v1::GetMirrorResponse> {
        let visible = Visible::to(request.extensions());
        let get = async |control: &Control| {
            Ok(v1::GetMirrorResponse::new(control.newest_mirror().await?.map(|report| visible.mirror(report))))
        };
        self.0.administer(request.metadata(), Effect::None, get).await
    }

    async fn get_mirror_schema(
        &self,
        request: Request<v1::GetMirrorSchemaRequest>,
    ) -> Answered<v1::GetMirrorSchemaResponse> {
        let v1::GetMirrorSchemaRequest { known, survey } = *request.get_ref();
        let visible = Visible::to(request.extensions());

        let get = async |control: &Control| {
            let mut schema = visible.mirror_schema(control.mirror_schema(known).await?);
            if survey && visible.rows("*") {
                schema.survey = control.mirror_survey().await?;
            }
            Ok(v1::GetMirrorSchemaResponse::new(&schema))
        };
        self.0.administer(request.metadata(), Effect::None, get).await
    }

    async fn change_mirror(&self, request: Request<v1::ChangeMirrorRequest>) -> Answered<v1::ChangeMirrorResponse> {
        let (metadata, _, request) = request.into_parts();
        let change = async |control: &Control| {
            control.change_mirror(LinkId(request.link), request.decoded()?).await.map(v1::ChangeMirrorResponse::new)
        };
        self.0.administer(&metadata, Effect::Change, change).await
    }
}
