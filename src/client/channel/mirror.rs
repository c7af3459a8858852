//! The calls of the service `trivet.v1.Mirror`.

use trivet_base::runtime::Instant;
use trivet_base::types::{LinkId, MirrorChange, MirrorReport, MirrorRow, MirrorSchema, Result};
use trivet_wire::proto::v1::{self, mirror_client::MirrorClient};

use super::Connection;
use super::unary::{CallKind, plain, timed};

/// Maximum size of a schema, which contains the definitions of all views.
const SCHEMA_BYTES_MAX: usize = 64 << 20;

impl Connection {
    /// Returns the report on the pair.
    pub(crate) async fn mirror(
        &self,
        intended: Option<&MirrorChange>,
        deadline: Instant,
    ) -> Result<Option<MirrorReport>> {
        let (channel, timeout) = self.channel(deadline).await?;
        plain(
            MirrorClient::new(channel).get_mirror(timed(v1::GetMirrorRequest::new(intended), timeout)).await,
            CallKind::Read,
        )?
        .decoded()
    }

    /// Returns the mirror row and the mirrored tables.
    pub(crate) async fn mirror_schema(
        &self,
        known: Option<u64>,
        survey: bool,
        deadline: Instant,
    ) -> Result<MirrorSchema> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut client = MirrorClient::new(channel).max_decoding_message_size(SCHEMA_BYTES_MAX);
        plain(
            client.get_mirror_schema(timed(v1::GetMirrorSchemaRequest { known, survey }, timeout)).await,
            CallKind::Read,
        )?
        .decoded()
    }

    /// Changes the mirror row.
    pub(crate) async fn change_mirror(
        &self,
        seen: LinkId,
        change: &MirrorChange,
        deadline: Instant,
    ) -> Result<Option<MirrorRow>> {
        let (channel, timeout) = self.channel(deadline).await?;
        let request = timed(v1::ChangeMirrorRequest::new(seen, change), timeout);
        plain(MirrorClient::new(channel).change_mirror(request).await, CallKind::Write)?.decoded()
    }
}
