//! The runner: offers its connections to the cluster, and has a `worker` for each link that they permit.
//!
//! A worker that holds the lease of its link claims the saved progress. It then runs the `pump` of a sink, or feeds a
//! table. The lease only avoids double work: all parts stay correct if two runners believe that they have a link.
//!
//! With connections to other clusters (`peers`), the runner also serves the mirror (`pair`).

mod pair;
mod peers;
mod pump;
mod retention;
mod retries;
mod stalls;
mod successors;
#[cfg(test)]
mod tests;
mod verifier;
mod warnings;
mod worker;

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::path::PathBuf;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use trivet_base::runtime::{Clock, Task, sleep, spawn, spawn_blocking, timeout};
use trivet_base::types::{Error, LINKS_TABLE, LinkId, LinkReport, Reason, Result};
use trivet_client::Client;

use self::pair::PairWorker;
use self::successors::{offer_key, successors};
use self::warnings::Warnings;
use self::worker::{DesiredState, Worker};
use crate::connections::Connections;
use crate::context::{Context, LastError, Notes};
use crate::mirror::Peers;
use crate::progress::{put_row, to_json};
use crate::source::Sources;
use crate::systems::Systems;

/// How often the runner reads the list of links and its connections file, and how long it waits for the list.
const POLL_EVERY: Duration = Duration::from_millis(500);
const POLL_MAX: Duration = Duration::from_secs(5);
/// How often the runner renews its offer, and how long an offer lasts.
const OFFER_EVERY: Duration = Duration::from_secs(2);
const OFFER_LASTS: Duration = Duration::from_secs(10);
/// How long an ending runner waits until its workers have saved their positions and released their leases.
const END_MAX: Duration = Duration::from_secs(3);

/// Runs the links of a cluster.
pub struct Runner {
    /// The client. It needs the rights for the linked tables and for the table of links.
    pub client: Client,
    /// The name of the runner in the status of its links.
    pub name: String,
    /// The connections file. The runner follows its changes.
    pub file: PathBuf,
    /// The source of all times and deadlines, which the simulation replaces.
    pub clock: Clock,
}

/// Sources that replace those of the connections.
type SourcesOverride = Option<Arc<dyn Sources>>;
/// A worker has one definition, so the key includes the number of alterations.
type Workers = BTreeMap<(LinkId, u64), WorkerHandle>;
/// Dropping the sender ends the worker's task.
type WorkerHandle = (watch::Sender<DesiredState>, Task<()>);

impl Runner {
    /// Runs until `end` completes. `connections` is the present content of the file.
    ///
    /// Errors: `UNAUTHENTICATED` and `WRONG_CLUSTER`, which only a new client can correct.
    pub async fn run(&self, connections: Connections, end: impl Future) -> Result<()> {
        self.serve(connections, None, end).await
    }

    /// Like [`Runner::run`], with other sources behind the connections. It does not read the file.
    pub async fn run_with(&self, connections: Connections, sources: Arc<dyn Sources>, end: impl Future) -> Result<()> {
        self.serve(connections, Some(sources), end).await
    }

    async fn serve(&self, connections: Connections, sources: SourcesOverride, end: impl Future) -> Result<()> {
        let connections = watch::Sender::new(connections);
        let mut workers = Workers::new();
        let peers = watch::Sender::new(Peers::new());
        let pair = PairWorker {
            client: self.client.clone(),
            runner: self.name.clone(),
            clock: self.clock.clone(),
            peers: peers.subscribe(),
        };
        let pair = spawn(pair.run());

        let result = tokio::select! {
            never = peers::keep_probing(connections.subscribe(), &peers, &self.clock) => match never {},
            never = self.keep_reading(&connections), if sources.is_none() => match never {},
            never = self.keep_offering(connections.subscribe(), peers.subscribe()) => match never {},
            error = self.keep_working(connections.subscribe(), &sources, &mut workers) => Err(error),
            _ = end => Ok(()),
        };

        // Dropping their senders tells the workers to end.
        drop(peers);
        let tasks: Vec<Task<()>> = workers.into_values().map(|(_, task)| task).chain([pair]).collect();
        let table = self.client.table(LINKS_TABLE);
        // If this fails, the offer and the leases expire.
        timeout(END_MAX, futures::future::join(futures::future::join_all(tasks), table.delete(self.key()))).await;
        result
    }

    async fn keep_reading(&self, connections: &watch::Sender<Connections>) -> Infallible {
        let mut warnings = Warnings::default();
        loop {
            sleep(POLL_EVERY).await;
            let file = self.file.clone();
            let Ok(read) = spawn_blocking(move || Connections::read(&file)).await else { continue };
            let error = read.map(|read| update(connections, read)).err();
            warnings.note(error.map(|error| format!("the runner keeps its connections: {}", error.message)));
        }
    }

    async fn keep_offering(
        &self,
        mut connections: watch::Receiver<Connections>,
        mut peers: watch::Receiver<Peers>,
    ) -> Infallible {
        let mut warnings = Warnings::default();
        loop {
            let mut offer = connections.borrow_and_update().offer();
            offer.clusters.extend(peers.borrow_and_update().iter().map(|(name, peer)| (name.clone(), peer.offer())));
            let error = put_row(&self.client, self.key().into(), to_json(&offer), Some(OFFER_LASTS)).await.err();

            let pause = if error.is_some() { POLL_EVERY } else { OFFER_EVERY };
            // Another runner is creating the table.
            let error = error.filter(|error| error.reason != Reason::TableExists);
            warnings.note(error.map(|error| format!("the runner cannot offer its connections: {}", error.message)));
            timeout(pause, futures::future::select(pin!(connections.changed()), pin!(peers.changed()))).await;
        }
    }

    fn key(&self) -> String {
        offer_key(&self.name)
    }

    async fn keep_working(
        &self,
        connections: watch::Receiver<Connections>,
        sources: &SourcesOverride,
        workers: &mut Workers,
    ) -> Error {
        let mut links = Vec::new();
        let mut offers = Vec::new();
        let mut warnings = Warnings::default();
        loop {
            match self.client.admin().within(POLL_MAX).links().await {
                Ok(listed) => {
                    links = listed;
                    warnings.note(None);
                }
                Err(error) if matches!(error.reason, Reason::Unauthenticated | Reason::WrongCluster) => return error,
                Err(error) => warnings.note(Some(format!("the runner cannot list links: {}", error.message))),
            }

            // The runner of an evacuated node leaves each link to a successor that can run it.
            offers = successors(&self.client, &self.name).await.unwrap_or(offers);
            links.retain(|link: &LinkReport| offers.iter().all(|offer| offer.permits(&link.row.link).is_err()));
            self.reconcile(&links, &connections.borrow(), sources, workers);
            sleep(POLL_EVERY).await;
        }
    }

    /// Starts a worker for each new link, and sends each worker its desired state. All other workers end, because their
    /// senders are dropped.
    fn reconcile(
        &self,
        links: &[LinkReport],
        connections: &Connections,
        sources: &SourcesOverride,
        workers: &mut Workers,
    ) {
        let mut former = std::mem::take(workers);
        for report @ LinkReport { name, row, .. } in links {
            let Ok(systems) = Systems::for_link(connections, name, &row.link) else { continue };
            let desired = DesiredState { paused: row.paused, requests: row.requests, systems };
            let key = (row.id, row.requests.alterations);

            let (sender, task) = former.remove(&key).unwrap_or_else(|| self.start_worker(report, &desired, sources));
            update(&sender, desired);
            workers.insert(key, (sender, task));
        }
    }

    fn start_worker(&self, report: &LinkReport, desired: &DesiredState, sources: &SourcesOverride) -> WorkerHandle {
        let context = Context {
            name: report.name.clone(),
            id: report.row.id,
            link: report.row.link.clone(),
            token: 0,
            clock: self.clock.clone(),
            error: LastError::default(),
            notes: Notes::default(),
        };

        let (sender, desired) = watch::channel(desired.clone());
        let worker = Worker {
            client: self.client.clone(),
            runner: self.name.clone(),
            context,
            desired,
            sources: sources.clone(),
        };
        (sender, spawn(worker.run()))
    }
}

/// Sends a value if it differs from the last one.
fn update<T: PartialEq>(sender: &watch::Sender<T>, value: T) {
    sender.send_if_modified(|known| std::mem::replace(known, value) != *known);
}
