//! The administrative operations on the settings of the cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use trivet_base::types::Result;
use trivet_wire::admin::{SettingsChange, SettingsOutcome, SettingsReport};
use trivet_wire::proto::v1::ListSettingsRequest;

use crate::admin::{Admin, QUESTION_MAX};

/// How long a report waits for one node, which waits for the catalog and then for the other nodes.
const REPORT_MAX: Duration = Duration::from_secs(4);

impl Admin {
    /// Returns all settings that can change without a restart, with the values that each node uses. Needs the right
    /// `monitor`, but no quorum.
    pub async fn settings(&self) -> Result<SettingsReport> {
        let request = ListSettingsRequest { stored_only: false };
        self.ask(Some(REPORT_MAX), |node, until| async move { node.list_settings(request, until).await }).await
    }

    /// Returns the values that the cluster stores, by key, with every change that was acknowledged before the call.
    pub async fn stored_settings(&self) -> Result<BTreeMap<String, String>> {
        let request = ListSettingsRequest { stored_only: true };
        let asked = self.ask(Some(QUESTION_MAX), |node, until| async move { node.list_settings(request, until).await });
        Ok(asked.await?.settings.into_iter().filter_map(|setting| Some((setting.key, setting.value?))).collect())
    }

    /// Sets and resets settings, all together or not at all. Returns when the nodes that respond use them. Needs feature
    /// level 3 and the right `cluster`.
    ///
    /// Errors: `INVALID_REQUEST` with the key and the reason; `RESULT_UNDETERMINED` if the node failed during the call,
    /// which can then be repeated.
    pub async fn change_settings(&self, change: &SettingsChange) -> Result<SettingsOutcome> {
        let attempt_max = change.dry_run.then_some(QUESTION_MAX);
        self.ask(attempt_max, |node, until| async move { node.change_settings(change, until).await }).await
    }
}
