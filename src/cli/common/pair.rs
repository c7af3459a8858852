//! Finds out whether the cluster is a primary or a mirror, for the commands that work on both.

use std::time::Duration;

use trivet_base::types::{Level, MirrorRole, is_mirrored};
use trivet_client::Client;

use super::exit::Stop;
use super::time::AsOf;

/// How long a command waits for the role.
const ROLE_TIMEOUT: Duration = Duration::from_secs(5);

/// The role of the cluster, if it has one and reports it. The nodes enforce the role in any case.
pub async fn role(client: &Client) -> Option<MirrorRole> {
    if client.level() < Level::MIRROR {
        return None;
    }
    Some(client.admin().within(ROLE_TIMEOUT).mirror().await.ok()??.row.role)
}

/// Refuses to read a mirror's table at a time. Its versions tell when it has copied a row, not when that was written.
pub async fn check_as_of(client: &Client, table: &str, as_of: Option<AsOf>) -> Result<(), Stop> {
    let is_time = as_of.is_some_and(|as_of| as_of.is_time);
    if !is_time || client.level() < Level::MIRROR || !is_mirrored(table) {
        return Ok(());
    }

    let is_mirror = if let Ok(schema) = client.admin().within(ROLE_TIMEOUT).mirror_schema(None).await {
        schema.row.is_some_and(|row| row.role.reads_at_cut())
    } else {
        // Tables serve without the catalog. A mirror makes no cuts then, so its snapshots lie behind the present.
        let present = client.beyond_cut().snapshot(&[table]).await?;
        client.snapshot(&[table]).await? < present
    };
    if is_mirror {
        return Err(Stop::error(format!(
            "this cluster is a mirror, so its history does not show what {table} contained at a time: read the \
             primary, or use a version from `trivet snapshot` or `trivet history`"
        )));
    }
    Ok(())
}
