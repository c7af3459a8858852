//! The administrative operations on zones.

use trivet_base::types::{Result, ZoneChange, ZoneReport};

use crate::admin::{Admin, QUESTION_MAX};

impl Admin {
    /// Returns the nodes with their zones and leaderships, the evacuations and the preferred zone. Needs no quorum.
    pub async fn zones(&self) -> Result<ZoneReport> {
        self.ask(Some(QUESTION_MAX), |node, until| async move { node.zones(until).await }).await
    }

    /// Begins or ends an evacuation, or sets the preferred zone. The leaderships move afterwards, as [`Admin::zones`]
    /// shows. Needs feature level 3 and the right `cluster`. The call can be repeated.
    ///
    /// Errors: `UNKNOWN_NODE`; `INVALID_REQUEST` for an unknown zone, or if a shard would have no live voter in
    /// service; `RESULT_UNDETERMINED` if the node failed during the call.
    pub async fn change_zones(&self, change: &ZoneChange, dry_run: bool) -> Result<ZoneReport> {
        self.ask(None, |node, until| async move { node.change_zones(change, dry_run, until).await }).await
    }
}
