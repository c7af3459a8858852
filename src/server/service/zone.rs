//! `trivet.v1.Zone`: evacuations and the preferred zone. `guard` has checked the caller.

use tonic::{Request, Response, Status};
use trivet_control::Control;
use trivet_wire::proto::v1::{self, zone_server};

use super::deadline::Effect;
use super::edge::Edge;

/// Passes the calls about zones to `control`.
pub struct Zones(pub Edge);

#[tonic::async_trait]
impl zone_server::Zone for Zones {
    async fn list_zones(&self, request: Request<v1::ListZonesRequest>) -> Result<Response<v1::ZoneReport>, Status> {
        let list = async |control: &Control| control.zones().await.map(v1::ZoneReport::from);
        self.0.administer(request.metadata(), Effect::None, list).await
    }

    async fn change_zones(&self, request: Request<v1::ChangeZonesRequest>) -> Result<Response<v1::ZoneReport>, Status> {
        let (metadata, _, request) = request.into_parts();
        let dry_run = request.dry_run;
        let change = async |control: &Control| {
            control.change_zones(request.try_into()?, dry_run).await.map(v1::ZoneReport::from)
        };
        self.0.administer(&metadata, if dry_run { Effect::None } else { Effect::Change }, change).await
    }
}
