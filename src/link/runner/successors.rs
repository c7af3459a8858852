//! Lets the runner of an evacuated node leave its links to other runners.
//!
//! A runner belongs to node N if its name is `node-N`. It gives up a link only while a runner in service offers the
//! link's connections. If that runner dies, its offer expires, and the evacuated runner takes the link again.

use trivet_base::types::{LINKS_TABLE, NodeId, RUNNERS_TAG, Result, RunnerOffer, ScanBounds};
use trivet_client::Client;

/// Maximum number of offers that a runner reads.
const OFFERS_MAX: u64 = 1_000;

/// The key under which a runner offers its connections. All offers share a tag, so one scan finds them.
pub fn offer_key(runner: &str) -> String {
    format!("{{{RUNNERS_TAG}}}/{runner}")
}

/// The offers of the runners that should work in place of this one. Empty unless its node is evacuated.
pub async fn successors(client: &Client, runner: &str) -> Result<Vec<RunnerOffer>> {
    let runner_of = |node: NodeId| format!("node-{}", node.0);
    let evacuated: Vec<String> = client.evacuated_nodes().into_iter().map(runner_of).collect();
    if !evacuated.iter().any(|name| name == runner) {
        return Ok(Vec::new());
    }
    others(client, &evacuated).await
}

/// The offers of all runners except these.
pub async fn others(client: &Client, runners: &[String]) -> Result<Vec<RunnerOffer>> {
    let scan = client.table(LINKS_TABLE).scan(ScanBounds::Tag(RUNNERS_TAG.into()));
    let rows = scan.limit(OFFERS_MAX).collect().await?;
    let others = rows.into_iter().filter(|row| runners.iter().all(|name| row.key != offer_key(name)));
    Ok(others.filter_map(|row| serde_json::from_slice(&row.value?).ok()).collect())
}
