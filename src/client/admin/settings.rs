//! The administrative operations on the settings of the cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use trivet_base::types::Result;
use trivet_wire::admin::{SettingsChange, SettingsOutcome, SettingsReport};
use trivet_wire::proto::v1::{ChangeSettingsRequest, ListSettingsRequest};

use crate::admin::Admin;
use crate::channel::unary::CallKind;

/// How long a report waits for one node, which waits for the catalog and then for the other nodes.
const REPORT_MAX: Duration = Duration::from_secs(4);

impl Admin {
    /// Returns all settings that can change without a restart, with the values that each node uses. Needs the right
    /// `monitor`, but no quorum.
    pub async fn settings(&self) -> Result<SettingsReport> {
        self.send(ListSettingsRequest { stored_only: false }, CallKind::Read, Some(REPORT_MAX)).await
    }

    /// Returns the values that the cluster stores, by key, with every change that was acknowledged before the call.
    pub async fn stored_settings(&self) -> Result<BTreeMap<String, String>> {
        let report = self.read(ListSettingsRequest { stored_only: true }).await?;
        Ok(report.settings.into_iter().filter_map(|setting| Some((setting.key, setting.value?))).collect())
    }

    /// Sets and resets settings, all together or not at all. Returns when the nodes that respond use them. Needs the
    /// right `cluster`.
    ///
    /// Errors: `INVALID_REQUEST` with the key and the reason; `RESULT_UNDETERMINED` if the node failed during the call,
    /// which can then be repeated.
    pub async fn change_settings(&self, change: &SettingsChange) -> Result<SettingsOutcome> {
        let request = ChangeSettingsRequest::from(change.clone());
        if change.dry_run { self.read(request).await } else { self.write(request).await }
    }
}
