//! `trivet.v1.Settings`: lists and changes the settings of the cluster. `guard` has checked the caller.

use tonic::{Request, Response, Status};
use trivet_control::Control;
use trivet_wire::proto::v1::{self, settings_server};

use super::deadline::Effect;
use super::edge::Edge;

type Answered<A> = Result<Response<A>, Status>;

/// Passes the calls to `control`. Each node follows the stored settings by itself.
pub struct Settings(pub Edge);

#[tonic::async_trait]
impl settings_server::Settings for Settings {
    async fn list_settings(&self, request: Request<v1::ListSettingsRequest>) -> Answered<v1::ListSettingsResponse> {
        let stored_only = request.get_ref().stored_only;
        let list = async |control: &Control| {
            if stored_only { control.stored_settings().await } else { control.settings().await }
        };
        self.0.administer(request.metadata(), Effect::None, list).await
    }

    async fn change_settings(
        &self,
        request: Request<v1::ChangeSettingsRequest>,
    ) -> Answered<v1::ChangeSettingsResponse> {
        let (metadata, _, request) = request.into_parts();
        let effect = if request.dry_run { Effect::None } else { Effect::Change };
        let change = async |control: &Control| control.change_settings(request.try_into()?).await;
        self.0.administer(&metadata, effect, change).await
    }
}
