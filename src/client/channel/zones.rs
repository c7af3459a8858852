//! The calls of the service `trivet.v1.Zone`.

use trivet_base::runtime::Instant;
use trivet_base::types::{Result, ZoneChange, ZoneReport};
use trivet_wire::proto::v1::{self, zone_client::ZoneClient};

use super::Connection;
use super::unary::{CallKind, plain, timed};

impl Connection {
    /// Returns the state of all zones.
    pub(crate) async fn zones(&self, deadline: Instant) -> Result<ZoneReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let reply = ZoneClient::new(channel).list_zones(timed(v1::ListZonesRequest {}, timeout)).await;
        plain(reply, CallKind::Read)?.try_into()
    }

    /// Changes an evacuation or the preferred zone.
    pub(crate) async fn change_zones(
        &self,
        change: &ZoneChange,
        dry_run: bool,
        deadline: Instant,
    ) -> Result<ZoneReport> {
        let (channel, timeout) = self.channel(deadline).await?;
        let request = v1::ChangeZonesRequest { dry_run, ..change.clone().into() };
        let kind = if dry_run { CallKind::Read } else { CallKind::Write };
        plain(ZoneClient::new(channel).change_zones(timed(request, timeout)).await, kind)?.try_into()
    }
}
