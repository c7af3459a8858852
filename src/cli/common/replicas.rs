//! Decides whether the description of a table mentions missing replicas.

use trivet_base::types::{ProblemCode, TableDescriptor};
use trivet_client::Client;

/// Prepares a table for a description in text: the table lacks no replicas if the cluster expects no further nodes.
///
/// The tables of `trivet dev` desire three replicas like any others, so that a restore of their backup gets three.
pub async fn hide_expected_shortage(client: &Client, table: &mut TableDescriptor) {
    if table.replication > 1 || table.desired_voters() == 1 {
        return;
    }

    // A caller without the right to read the status keeps the note.
    let Ok(status) = client.admin().status().await else { return };
    let is_reported = status.findings.iter().any(|problem| problem.code == ProblemCode::ReplicasMissing.as_str());
    if !is_reported {
        table.desired_replication = Some(table.replication);
    }
}
