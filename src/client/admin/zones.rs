//! The administrative operations on zones.

use trivet_base::types::{Result, ZoneChange, ZoneReport};
use trivet_wire::proto::v1;

use crate::admin::Admin;

impl Admin {
    /// Returns the nodes with their zones and leaderships, the evacuations and the preferred zone. Needs no quorum.
    pub async fn zones(&self) -> Result<ZoneReport> {
        self.read(v1::ListZonesRequest {}).await?.try_into()
    }

    /// Begins or ends an evacuation, or sets the preferred zone. The leaderships move afterwards, as [`Admin::zones`]
    /// shows. Needs the right `cluster`. The call can be repeated.
    ///
    /// Errors: `UNKNOWN_NODE`; `INVALID_REQUEST` for an unknown zone, or if a shard would have no live voter in
    /// service; `RESULT_UNDETERMINED` if the node failed during the call.
    pub async fn change_zones(&self, change: &ZoneChange, dry_run: bool) -> Result<ZoneReport> {
        let request = v1::ChangeZonesRequest { dry_run, ..change.clone().into() };
        let report = if dry_run { self.send_repeatable(request).await } else { self.write(request).await };
        report?.try_into()
    }
}
