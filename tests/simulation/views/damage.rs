//! Damages a row of a settled view, and checks that a comparison repairs it.

use trivet_base::runtime::simulation::Scope;
use trivet_base::types::{Result, Timestamp};
use trivet_client::Client;
use trivet_shard::{Repair, ViewCommand};

use super::{STATS, naive};
use crate::cluster::Cluster;
use crate::run::Report;

/// Overwrites the first visible row of the aggregate view, whose correct rows are `rows`.
pub async fn is_repaired(
    cluster: &Cluster,
    scope: &Scope,
    client: &Client,
    rows: &naive::Rows,
    report: &Report,
) -> std::result::Result<(), String> {
    let Some((key, right)) = rows.iter().find(|(key, _)| !naive::hidden(key)) else { return Ok(()) };
    let (member, node) = cluster.members.iter().find_map(|member| Some((member, member.node()?))).expect("a node runs");
    let entry = node.directory().table_by_name(STATS).cloned().expect("the view has settled");

    let encoded = entry.layout.encode(key);
    let damage = Repair { seen: Timestamp::MAX, rows: vec![(encoded.clone(), Some("{}".into()))] };
    let sent = member
        .scope()
        .spawn(async move { node.views().shards.send(&entry, &encoded, &ViewCommand::Repair(damage)).await });
    if matches!(sent.await, Ok(Ok(true))) {
        report.count("rows of views damaged");
    }

    let (client, key) = (client.clone(), key.clone());
    let repaired = scope.spawn(async move {
        client.admin().verify_view(STATS, None, true).await?;
        Result::Ok(client.table(STATS).get(key).await?.body.map(|row| row.value))
    });
    let found: Result<_> = repaired.await.map_err(|error| error.to_string())?;
    match found {
        Ok(Some(value)) if value == *right => Ok(()),
        other => Err(format!("after a comparison with repair, a damaged row of {STATS} is {other:?}, not {right:?}")),
    }
}
