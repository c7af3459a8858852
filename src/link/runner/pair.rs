//! The task that serves the cluster's part in a pair: it waits for the lease, and does the work of each role.
//!
//! One lease covers all roles, so a switch does not wait for it. A runner without a connection to another cluster makes
//! no call here.

use std::time::Duration;

use tokio::sync::watch;
use trivet_base::runtime::{Clock, sleep, timeout};
use trivet_base::types::{Class, LINKS_TABLE, MirrorRow, Result, RunnerOffer};
use trivet_client::Client;
use trivet_client::queue::Acquired;

use super::successors::{others, successors};
use super::warnings::Warnings;
use super::worker::LEASE;
use crate::mirror::{ClusterSchema, MirrorDuty, Peers, connection_for};

const LEASE_NAME: &str = "lease.mirror";
/// How often the task reads the cluster's role.
const POLL_EVERY: Duration = Duration::from_millis(500);

/// Does the work of the mirror's runner while it holds the lease.
pub struct PairWorker {
    /// The client of the runner.
    pub client: Client,
    /// The name of the runner.
    pub runner: String,
    /// Paces the rounds, and measures the lag.
    pub clock: Clock,
    /// The other clusters. The worker ends when the sender is dropped.
    pub peers: watch::Receiver<Peers>,
}

impl PairWorker {
    /// Serves the pair whenever no other runner does.
    pub async fn run(self) {
        let mut peers = self.peers.clone();
        let mut schema = ClusterSchema::default();
        let mut warnings = Warnings::default();
        while peers.has_changed().is_ok() {
            let error = self.run_if_free(&mut schema).await.err();
            warnings.note(error.map(|error| format!("the runner cannot serve the mirror: {}", error.message)));
            timeout(POLL_EVERY, peers.changed()).await;
        }
    }

    async fn run_if_free(&self, schema: &mut ClusterSchema) -> Result<()> {
        let leases = self.client.class(Class::Critical).leases_in(LINKS_TABLE);
        if self.row_to_serve(schema).await?.is_none() || leases.get(LEASE_NAME).await?.is_some() {
            return Ok(());
        }
        match leases.acquire(LEASE_NAME, &self.runner, LEASE, Duration::ZERO).await? {
            Acquired::Granted(lease) => leases.hold(&lease, LEASE, Box::pin(self.lead(schema, lease.token))).await?,
            Acquired::Busy(_) => Ok(()),
        }
    }

    async fn lead(&self, schema: &mut ClusterSchema, lease: u64) -> Result<()> {
        let PairWorker { client, runner, clock, peers } = self;
        while let Some(row) = self.row_to_serve(schema).await? {
            tracing::info!(role = row.role.as_str(), term = row.term, "this runner serves the mirror");
            let duty = MirrorDuty { local: client, runner, clock, peers, lease };
            tokio::select! {
                ended = duty.run(&row) => ended?,
                () = self.until_changed(schema, &row) => {}
            }
        }
        Ok(())
    }

    /// Waits until the role has ended, or until this runner should no longer serve it.
    async fn until_changed(&self, schema: &mut ClusterSchema, row: &MirrorRow) {
        loop {
            sleep(POLL_EVERY).await;
            if let Ok(now) = self.row_to_serve(schema).await
                && now.is_none_or(|now| (now.link, now.term) != (row.link, row.term))
            {
                return;
            }
        }
    }

    /// The mirror row, if this runner has a connection for it. A runner that is evacuated or cannot reach the peer
    /// leaves the work to one that can.
    async fn row_to_serve(&self, schema: &mut ClusterSchema) -> Result<Option<MirrorRow>> {
        if self.peers.has_changed().is_err() || self.peers.borrow().is_empty() {
            return Ok(None);
        }

        schema.refresh(&self.client).await?;
        let Some(row) = schema.row.clone() else { return Ok(None) };
        let Some((_, peer)) = connection_for(&self.peers.borrow(), &row) else { return Ok(None) };

        let better = match peer.offer().reaches(row.peer) {
            true => successors(&self.client, &self.runner).await?,
            false => others(&self.client, std::slice::from_ref(&self.runner)).await?,
        };
        let reaches = |offer: &RunnerOffer| offer.clusters.values().any(|peer| peer.reaches(row.peer));
        Ok((!better.iter().any(reaches)).then_some(row))
    }
}
