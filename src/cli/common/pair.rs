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

/// Refuses a time at which the cluster was a mirror. Its versions tell when it copied a row, not when that was written.
pub async fn check_as_of(client: &Client, table: &str, as_of: Option<AsOf>) -> Result<(), Stop> {
    let Some(time) = as_of.filter(|as_of| as_of.is_time) else { return Ok(()) };
    if client.level() < Level::MIRROR || !is_mirrored(table) {
        return Ok(());
    }

    let role = match client.admin().within(ROLE_TIMEOUT).mirror_schema(None).await {
        Ok(schema) if schema.row.as_ref().is_some_and(|row| row.role.reads_at_cut()) => "is a mirror",
        Ok(schema) if time.version < schema.history_from => "was a mirror",
        Err(_) if has_stopped_at_cut(client, table).await == Ok(true) => "is a mirror",
        _ => return Ok(()),
    };
    Err(Stop::error(format!(
        "this cluster {role}, so its history does not show what {table} contained at that time: read the primary of \
         that time, or use a version from `trivet snapshot` or `trivet history`"
    )))
}

/// Tables serve without the catalog. A mirror makes no cuts then, so its snapshots lie behind the present.
async fn has_stopped_at_cut(client: &Client, table: &str) -> trivet_base::types::Result<bool> {
    let present = client.beyond_cut().snapshot(&[table]).await?;
    Ok(client.snapshot(&[table]).await? < present)
}
