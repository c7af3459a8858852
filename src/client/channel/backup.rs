//! The calls of the service `trivet.v1.Backup`.

use trivet_base::access::Policy;
use trivet_base::runtime::Instant;
use trivet_base::types::{Limits, Result};
use trivet_wire::RESPONSE_BYTES_MAX;
use trivet_wire::admin::{AccessEntry, Renaming};
use trivet_wire::proto::v1::{self, backup_client::BackupClient};

use super::Connection;
use super::unary::{CallKind, plain, timed};

impl Connection {
    /// Returns the limits on writes that this node checks. `None` if its release does not report them.
    pub(crate) async fn limits(&self, deadline: Instant) -> Result<Option<Limits>> {
        let (channel, timeout) = self.channel(deadline).await?;
        match BackupClient::new(channel).limits(timed(v1::LimitsRequest {}, timeout)).await {
            Err(status) if status.code() == tonic::Code::Unimplemented => Ok(None),
            reply => plain(reply, CallKind::Read).map(|limits| Some(limits.into())),
        }
    }

    /// Renames tables and views.
    pub(crate) async fn rename_tables(&self, tables: &[Renaming], deadline: Instant) -> Result<()> {
        let request = v1::RenameTablesRequest { tables: tables.iter().cloned().map(Into::into).collect() };
        let (channel, message) = self.change_of_name(request, deadline).await?;
        plain(BackupClient::new(channel).rename(message).await, CallKind::Write).map(drop)
    }

    /// Returns roles, users and tokens with their hashes.
    pub(crate) async fn export_access(&self, deadline: Instant) -> Result<Policy> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut backup = BackupClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX);
        plain(backup.export_access(timed(v1::ExportAccessRequest {}, timeout)).await, CallKind::Read)?.try_into()
    }

    /// Creates a user or token from an export.
    pub(crate) async fn import_access(&self, entry: AccessEntry, deadline: Instant) -> Result<()> {
        let (channel, timeout) = self.channel(deadline).await?;
        let request = v1::ImportAccessRequest { entry: Some(entry) };
        plain(BackupClient::new(channel).import_access(timed(request, timeout)).await, CallKind::Write).map(drop)
    }
}
