//! Finds out whether the cluster is a primary or a mirror, for the commands that work on both.

use std::time::Duration;

use trivet_base::types::MirrorRole;
use trivet_client::Client;

/// How long a command waits for the role.
const ROLE_TIMEOUT: Duration = Duration::from_secs(5);

/// The role of the cluster, if it has one and reports it. The nodes enforce the role in any case.
pub async fn role(client: &Client) -> Option<MirrorRole> {
    Some(client.admin().within(ROLE_TIMEOUT).mirror().await.ok()??.row.role)
}
