//! Creates the table of links with its first row.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{LINKS_TABLE, Reason, Result};
use trivet_client::Client;
use trivet_wire::admin::NewTable;

/// The history window of the table of links, in milliseconds. Nothing reads the old versions.
const HISTORY_MS: u64 = 60_000;

/// Writes a row of the table of links, without a claim.
///
/// Errors: `TABLE_EXISTS` if another runner is creating the table.
pub async fn put_row(client: &Client, key: Bytes, value: Bytes, ttl: Option<Duration>) -> Result<()> {
    let table = client.table(LINKS_TABLE);
    let put = || async {
        match ttl {
            Some(ttl) => table.put_ttl(key.clone(), value.clone(), ttl).await.map(drop),
            None => table.put(key.clone(), value.clone()).await.map(drop),
        }
    };

    match put().await {
        Err(error) if error.reason == Reason::UnknownTable => {}
        result => return result,
    }
    create_table(client).await?;
    put().await
}

/// Creates the table of links.
pub async fn create_table(client: &Client) -> Result<()> {
    client.admin().create_table(NewTable { history_ms: HISTORY_MS, ..NewTable::hash(LINKS_TABLE, 1) }).await.map(drop)
}
