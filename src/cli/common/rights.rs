//! Checks the rights for the later steps of a command, so that a refusal comes before its first change.

use trivet_base::access::{Keys, Need, Right};
use trivet_base::types::{Link, Result};
use trivet_client::{CallerRights, Client};

/// Requires the right to watch the progress of a change, which `--wait` needs.
pub async fn require_monitor(client: &Client) -> Result<()> {
    client.admin().rights().await?.require(Need::Cluster(Right::Monitor))
}

/// Requires the rights for conditional writes to each of these tables.
pub async fn require_writes(client: &Client, tables: &[&str]) -> Result<()> {
    let rights = client.admin().rights().await?;
    for table in tables {
        rights.require_for_some_keys(Right::Write, table)?;
        rights.require_for_some_keys(Right::Read, table)?;
    }
    Ok(())
}

/// Requires the rights to create a link.
pub fn require_for_link(rights: &CallerRights, link: &Link) -> Result<()> {
    let on_table = if link.is_source() { Right::Write } else { Right::Read };
    rights.require(Need::Cluster(Right::Cluster))?;
    link.table_names().try_for_each(|table| rights.require(Need::Table(on_table, table, Keys::ALL)))
}
