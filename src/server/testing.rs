//! A cluster of one node, for the tests of programs that use Trivet.
//!
//! The node runs in the process of the test, on free ports, with its data in a temporary directory. It is the same node
//! that `trivet serve` runs. For programs in other languages, `trivet dev -- COMMAND` starts such a cluster around a
//! command.
//!
//! ```no_run
//! # mod trivet { pub use {trivet_server::testing, trivet_wire as wire}; }
//! # async fn example() -> Result<(), Box<dyn std::error::Error>> {
//! use trivet::testing::Cluster;
//! use trivet::wire::admin::NewTable;
//!
//! let cluster = Cluster::start().await?;
//! let client = cluster.client().await?;
//! client.admin().create_table(NewTable::hash("orders", 1)).await?;
//! client.table("orders").put("o-1", "paid").await?;
//! cluster.stop().await;
//! # Ok(())
//! # }
//! ```

use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use tempfile::TempDir;
use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::{self, Limits, NodeId, Reason};
use trivet_client::{Client, Options};

use crate::{Config, Error, Listeners, Running, start_on};

/// How long the node may take until it is ready.
const READY_MAX: Duration = Duration::from_secs(60);
/// How often the readiness is checked.
const READY_INTERVAL: Duration = Duration::from_millis(5);

/// A cluster of one node in this process.
///
/// Call [`Cluster::stop`] at the end of a test. Without it, the node runs until the Tokio runtime ends.
pub struct Cluster {
    running: Running,
    /// Removed when the cluster is dropped.
    temporary: Option<TempDir>,
}

impl Cluster {
    /// Starts the node with an empty temporary directory, and waits until it is ready.
    pub async fn start() -> Result<Cluster, Error> {
        Cluster::start_with_limits(Limits::default()).await
    }

    /// Like [`Cluster::start`], with other limits on requests.
    pub async fn start_with_limits(limits: Limits) -> Result<Cluster, Error> {
        let temporary = TempDir::with_prefix("trivet-")
            .map_err(|source| Error::System { what: "a temporary directory cannot be created".into(), source })?;
        let running = start_in(temporary.path().to_owned(), limits).await?;
        Ok(Cluster { running, temporary: Some(temporary) })
    }

    /// Like [`Cluster::start`], with the data in a directory that is kept. If the directory already holds data of such a
    /// cluster, the node continues with them.
    pub async fn start_with_data(directory: &Path) -> Result<Cluster, Error> {
        Ok(Cluster { running: start_in(directory.to_owned(), Limits::default()).await?, temporary: None })
    }

    /// The address of the node, for [`Client::connect`] and for the environment variable `TRIVET_ENDPOINTS`.
    pub fn endpoint(&self) -> String {
        self.running.grpc_addr().to_string()
    }

    /// The address of the node's HTTP port, which serves metrics and health.
    pub fn http_address(&self) -> String {
        self.running.http_addr().to_string()
    }

    /// Connects a client to the cluster.
    pub async fn client(&self) -> types::Result<Client> {
        Client::connect(&[self.endpoint()], Options::default()).await
    }

    /// Stops the node, and removes its temporary directory.
    pub async fn stop(self) {
        self.running.stop().await;
        drop(self.temporary);
    }
}

async fn start_in(data: PathBuf, limits: Limits) -> Result<Running, Error> {
    let free_port = || "127.0.0.1:0".to_owned();
    let id = NodeId(1);
    let mut config = Config {
        id,
        data,
        listen: free_port(),
        advertise: free_port(),
        http: free_port(),
        limits,
        ..Config::default()
    };
    config.log.level = crate::ops::logs::first_level().unwrap_or(config.log.level);

    // The list of initial nodes needs the port that the system chooses, so the ports are bound first.
    let listeners = Listeners::bind(&config).await?;
    let address = listeners
        .grpc_addr()
        .map_err(|source| Error::System { what: "the gRPC port has no address".into(), source })?;
    config.found = vec![format!("{}={address}", id.0)];
    let running = start_on(config, listeners).await?;
    running.node().tuning().is_for_development.store(true, Ordering::Relaxed);

    let mut attempts = Attempts::within(&Clock::system(), READY_MAX, READY_INTERVAL);
    while !running.ready().pass() {
        let fatal = running.node().fatal().borrow().clone();
        if fatal.is_some() || !attempts.wait_for_next().await {
            running.stop().await;
            let late = || types::Error::new(Reason::NotReady, "the node did not become ready in time: see its log");
            return Err(Error::Node(fatal.unwrap_or_else(late)));
        }
    }
    Ok(running)
}

#[cfg(test)]
mod tests {
    use trivet_wire::admin::NewTable;

    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn a_test_cluster_serves_clients_and_keeps_its_data_only_if_asked() {
        let kept = TempDir::new().expect("a directory");
        let cluster = Cluster::start_with_data(kept.path()).await.expect("it starts");
        let client = cluster.client().await.expect("connected");
        client.admin().create_table(NewTable::hash("t", 1)).await.expect("created");
        client.table("t").within(READY_MAX).put("k", "v").await.expect("written");
        drop(client);
        cluster.stop().await;

        // The node has other ports now.
        let cluster = Cluster::start_with_data(kept.path()).await.expect("it starts again");
        let client = cluster.client().await.expect("connected");
        assert_eq!(client.table("t").within(READY_MAX).get("k").await.expect("read").body.expect("a value").value, "v");
        drop(client);
        cluster.stop().await;

        let cluster = Cluster::start().await.expect("it starts");
        let directory = cluster.temporary.as_ref().expect("a temporary directory").path().to_owned();
        assert!(cluster.client().await.expect("connected").admin().tables().await.expect("listed").is_empty());
        cluster.stop().await;
        assert!(!directory.exists());
    }
}
