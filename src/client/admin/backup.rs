//! The administrative operations that backups and restores need.

use trivet_base::access::Policy;
use trivet_base::types::{ConnectionKind, Level, Limits, Link, Result};
use trivet_wire::admin::{AccessEntry, Renaming};
use trivet_wire::proto::v1;

use crate::admin::Admin;

impl Admin {
    /// Returns the limits on writes that one of the nodes checks. The limits on reads have their default values.
    pub async fn limits(&self) -> Result<Limits> {
        self.read(v1::LimitsRequest {}).await.map(Into::into)
    }

    /// Renames tables and views, all together or not at all. One may get the name that another gives up.
    ///
    /// Errors: `UNKNOWN_TABLE` if a table no longer has its name; `TABLE_EXISTS`; `TABLE_IN_USE` for a view that is
    /// being replaced, or a table that links need; `INVALID_REQUEST`, also for too many tables; `RESULT_UNDETERMINED`
    /// if the node failed during the call.
    pub async fn rename_tables(&self, tables: &[Renaming]) -> Result<()> {
        let request = &v1::RenameTablesRequest { tables: tables.iter().cloned().map(Into::into).collect() };
        self.ask(None, |node, until| async move { node.send_change_of_name(request.clone(), until).await }).await?;
        Ok(())
    }

    /// Returns roles, users and the tokens of programs, with the hashes of their secrets. Needs the right `users`, or
    /// the role `backup`.
    pub async fn export_access(&self) -> Result<Policy> {
        self.send_repeatable(v1::ExportAccessRequest {}).await?.try_into()
    }

    /// Creates a link that is paused from the start. Needs the rights of [`Admin::create_link`], but no runner.
    #[doc(hidden)]
    pub async fn restore_link(&self, name: &str, link: &Link, kind: Option<ConnectionKind>) -> Result<()> {
        // A node that does not know the field would start the link.
        let level = self.core.topologies.current().as_ref().map(|map| map.level).unwrap_or_default();
        level.require(Level::RESTORED_LINKS, "restored links")?;
        self.write(v1::CreateLinkRequest::restoring(name, link, kind)).await.map(drop)
    }

    /// Creates a user or token from [`Admin::export_access`]. Needs the right `users`.
    ///
    /// Errors: `KEY_TAKEN` if another user or token has the name; `UNKNOWN_DOCUMENT` for an unknown role;
    /// `INVALID_REQUEST`.
    pub async fn import_access(&self, entry: AccessEntry) -> Result<()> {
        self.write(v1::ImportAccessRequest { entry: Some(entry) }).await.map(drop)
    }
}
