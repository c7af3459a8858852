//! Keeps a client for each connection to another cluster, and knows which cluster answers there.
//!
//! A client is bound to one cluster and one token. So the runner connects again after each failed probe, and after each
//! change of the settings or secrets.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::future::pending;
use std::time::Duration;

use futures::future::join_all;
use tokio::sync::watch;
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{Error, Result};
use trivet_client::Client;

use crate::connections::{Cluster, Connections, Secrets};
use crate::mirror::{PeerConnection, Peers};

/// How often the runner probes a connection, and how long it waits for the answer.
const PROBE_EVERY: Duration = Duration::from_secs(1);
const PROBE_MAX: Duration = Duration::from_secs(3);

/// Probes all connections to clusters. Notifies the receivers of `peers` when an offer changes.
pub async fn keep_probing(
    mut connections: watch::Receiver<Connections>,
    peers: &watch::Sender<Peers>,
    clock: &Clock,
) -> Infallible {
    let mut former = BTreeMap::new();
    loop {
        let clusters = connections.borrow_and_update().clusters().clone();
        peers.send_if_modified(|peers| {
            peers.retain(|name, _| former.get(name) == clusters.get(name));
            former != clusters
        });

        let probes: Vec<_> = clusters.iter().map(|(name, cluster)| keep_one(name, cluster, peers, clock)).collect();
        tokio::select! {
            _ = join_all(probes), if !clusters.is_empty() => {}
            changed = connections.changed() => if changed.is_err() { pending().await },
        }
        former = clusters;
    }
}

async fn keep_one(name: &str, cluster: &Cluster, peers: &watch::Sender<Peers>, clock: &Clock) -> Infallible {
    let mut known = None;
    loop {
        let error = probe(cluster, &mut known, clock).await.err();
        let peer = PeerConnection { client: known.as_ref().map(|(client, _)| client.clone()), error };
        peers.send_if_modified(|peers| {
            let offer = peer.offer();
            peers.insert(name.to_owned(), peer).is_none_or(|former| former.offer() != offer)
        });
        sleep(PROBE_EVERY).await;
    }
}

async fn probe(cluster: &Cluster, known: &mut Option<(Client, Secrets)>, clock: &Clock) -> Result<()> {
    let secrets = cluster.files.load().await.map_err(Error::invalid)?;
    if let Some((client, used)) = known
        && *used == secrets
        && client.admin().within(PROBE_MAX).limits().await.is_ok()
    {
        return Ok(());
    }
    *known = Some((cluster.connect(clock).await?, secrets));
    Ok(())
}
