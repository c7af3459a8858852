//! The calls of the service `trivet.v1.Settings`.

use trivet_base::runtime::Instant;
use trivet_base::types::Result;
use trivet_wire::admin::{SettingsChange, SettingsOutcome, SettingsReport};
use trivet_wire::proto::v1::{self, settings_client::SettingsClient};

use super::Connection;
use super::unary::{CallKind, plain, timed};

impl Connection {
    /// Returns the settings of the cluster.
    pub(crate) async fn list_settings(&self, request: v1::ListSettingsRequest, by: Instant) -> Result<SettingsReport> {
        let (channel, timeout) = self.channel(by).await?;
        plain(SettingsClient::new(channel).list_settings(timed(request, timeout)).await, CallKind::Read)
    }

    /// Sets and resets settings.
    pub(crate) async fn change_settings(&self, change: &SettingsChange, by: Instant) -> Result<SettingsOutcome> {
        let (channel, timeout) = self.channel(by).await?;
        let kind = if change.dry_run { CallKind::Read } else { CallKind::Write };
        let request = v1::ChangeSettingsRequest::from(change.clone());
        plain(SettingsClient::new(channel).change_settings(timed(request, timeout)).await, kind)
    }
}
