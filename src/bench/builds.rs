//! Warns if a node or this program is an unoptimised build, whose figures are misleading.
//!
//! A build counts as unoptimised if it has debug assertions, like cargo's default profile. Each node states that in its
//! answer to `Cluster.Topology`, which every client may call.

use std::pin::pin;
use std::time::Duration;

use futures::future::join_all;
use tonic::codegen::StdError;
use tonic::transport::Endpoint;
use trivet_base::runtime::timeout;
use trivet_wire::proto::v1::TopologyRequest;
use trivet_wire::proto::v1::cluster_client::ClusterClient;
use trivet_wire::{Channel, Credentials, RESPONSE_BYTES_MAX, UNOPTIMISED_HEADER};

use trivet_cli::common::exit::Ended;
use trivet_cli::common::global::Global;

/// A benchmark waits this long for the nodes to state their builds. Then it starts, so a silent node cannot delay it.
const START_DELAY_MAX: Duration = Duration::from_millis(500);

/// Warns if this program is unoptimised.
pub fn warn_about_this_program() {
    if cfg!(debug_assertions) {
        eprintln!(
            "warning: this `trivet bench` is an unoptimised build, so it may be the bottleneck. \
             Build it with `cargo build --release`"
        );
    }
}

/// Runs a benchmark, and warns about unoptimised nodes.
pub async fn with_node_check(global: &Global, benchmark: impl Future<Output = Ended>) -> Ended {
    let mut check = pin!(async {
        // The benchmark itself reports a cluster that it cannot reach.
        let nodes = unoptimised_nodes(global).await.unwrap_or_default();
        warn_about_nodes(&nodes);
        Ok(())
    });

    if timeout(START_DELAY_MAX, &mut check).await.is_some() {
        return benchmark.await;
    }
    let ((), exit) = futures::future::try_join(check, benchmark).await?;
    Ok(exit)
}

fn warn_about_nodes(ids: &[String]) {
    let subject = match ids {
        [] => return,
        [id] => format!("node {id} runs"),
        _ => format!("nodes {} run", ids.join(", ")),
    };
    eprintln!(
        "warning: {subject} an unoptimised build, which is several times slower. \
         Start the nodes with `cluster/up`, or build them with `cargo build --release`"
    );
}

/// Returns the ids of the unoptimised nodes among those that answer within `--deadline`.
async fn unoptimised_nodes(global: &Global) -> Ended<Vec<String>> {
    let credentials = global.identity.credentials()?;
    let topology = global.connect().await?.admin().topology().await?;

    let checks = topology.nodes.iter().filter(|node| node.alive).map(|node| async {
        let answer = timeout(global.deadline, is_unoptimised(&node.address, &credentials)).await;
        matches!(answer, Some(Ok(true))).then(|| node.id.0.to_string())
    });
    Ok(join_all(checks).await.into_iter().flatten().collect())
}

async fn is_unoptimised(address: &str, credentials: &Credentials) -> Result<bool, StdError> {
    let endpoint = Endpoint::from_shared(format!("http://{address}"))?;
    let channel = Channel::connect_as(credentials, address, &endpoint).await?;

    let mut cluster = ClusterClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX);
    let answer = cluster.topology(TopologyRequest {}).await?;
    Ok(answer.metadata().contains_key(UNOPTIMISED_HEADER))
}
