//! A cluster of real processes of the shipped binary, on which nemeses inject faults.
//!
//! Each node has a lock. A nemesis that changes a process or its disk holds the node's lock until the fault has ended.
//! So two nemeses never change the same node at the same time, while faults of different nodes, of the network and of
//! clocks can overlap. A watcher manages the nodes that no nemesis has locked. If such a node exits by itself, the
//! watcher records the exit ([`Exit`]) and restarts the node, as a service manager would.
//!
//! With root, every node has its own network namespace and, if a fault needs it, its own file system ([`crate::net`],
//! [`crate::disk`]). Without root, nodes are processes on loopback ports, with plain directories.

mod access;
mod ground;
pub mod node;
pub mod record;
mod scraper;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::time::Instant;
use trivet_base::runtime::Clock;
use trivet_client::Connection;

pub use access::Access;
pub use ground::{Machine, Needs, Site};
use node::{Entry, Node, NodeConfig};
pub use scraper::Scraper;

use crate::history::Stopwatch;
use crate::net::Net;
use crate::net::proxy::Proxy;

/// A cluster must be healthy within this time after any fault, even on a slow and busy machine.
pub const HEALTHY_WITHIN: Duration = Duration::from_secs(60);
/// Longest wait for a node's response to a request for its state.
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// Interval at which the watcher checks the nodes.
const WATCH: Duration = Duration::from_millis(200);
/// Pause between noticing the exit of a node and restarting the node.
const RESTART_AFTER: Duration = Duration::from_secs(1);
/// Maximum number of restarts by the watcher in a run.
const RESTARTS_MAX: usize = 5;

/// The exit of a node while no nemesis had locked it.
#[derive(Clone, Debug)]
pub struct Exit {
    /// Id of the node.
    pub node: u64,
    /// When the watcher noticed the exit, on the clock that also times the operations in the histories.
    pub at_ns: u64,
    /// The exit code; -1 if a signal ended the process.
    pub code: i32,
    /// The last line that the node logged.
    pub said: String,
}

/// A cluster.
pub struct Cluster {
    /// The machine that provides the facilities of the nodes.
    pub ground: Arc<Machine>,
    nodes: Vec<Arc<Mutex<Node>>>,
    /// The properties of each node that never change.
    pub fixed: Vec<Arc<NodeConfig>>,
    /// The proxies between the clients and the nodes: one for each node, or none.
    pub proxies: Vec<Proxy>,
    /// How clients reach the cluster.
    pub access: Access,
    connections: Vec<Connection>,
    /// Ensures that only one node at a time lacks data. A nemesis holds this lock from before it removes a node's data
    /// until the node has all of its data again. Rolling restarts hold it too.
    pub replacing: Mutex<()>,
    exits: std::sync::Mutex<Vec<Exit>>,
    closed: AtomicBool,
    clock: Stopwatch,
}

/// A node that a nemesis has locked.
pub type Held = OwnedMutexGuard<Node>;

impl Cluster {
    /// Bootstraps a cluster and waits until it is healthy.
    pub async fn found(
        ground: Arc<Machine>,
        site: &Site,
        wants: Needs,
        logs: &std::path::Path,
        clock: Stopwatch,
    ) -> Result<Arc<Cluster>> {
        let (fixed, proxies) = ground.nodes(site, wants, logs).await?;
        let peers: Vec<String> = fixed.iter().map(|node| format!("{}={}", node.id, node.advertise)).collect();
        let entry = Entry::Founder(peers.join(","));
        let made = |fixed: &Arc<NodeConfig>| {
            Arc::new(Mutex::new(Node::new(fixed.clone(), entry.clone(), ground.record.clone())))
        };
        let nodes: Vec<_> = fixed.iter().map(made).collect();
        let endpoints = fixed.iter().map(|node| node.advertise.to_string()).collect();
        let access = Access { endpoints, certificate: fixed[0].certificate.clone() };
        let connections = access.connections(&Clock::system());
        for node in &nodes {
            node.lock().await.start()?;
        }
        let cluster = Arc::new(Cluster {
            ground,
            nodes,
            fixed,
            proxies,
            access,
            connections,
            replacing: Mutex::new(()),
            exits: std::sync::Mutex::default(),
            closed: AtomicBool::new(false),
            clock,
        });
        if let Err(error) = cluster.healthy(HEALTHY_WITHIN).await {
            let logs: Vec<String> = cluster.fixed.iter().map(|node| tail(&node.logged(), 3)).collect();
            bail!("the new cluster did not start: {error}; the last log lines of each node:\n{}", logs.join("\n"));
        }
        tokio::spawn(watch(cluster.clone()));
        Ok(cluster)
    }

    /// The ids of the nodes.
    pub fn ids(&self) -> Vec<u64> {
        self.fixed.iter().map(|node| node.id).collect()
    }

    /// The properties of a node that never change.
    pub fn fixed(&self, id: u64) -> &Arc<NodeConfig> {
        &self.fixed[self.place(id)]
    }

    fn place(&self, id: u64) -> usize {
        usize::try_from(id - self.fixed[0].id).expect("a small number")
    }

    /// The network between the nodes. Returns an error if the nodes have no network namespaces.
    pub fn net(&self) -> Result<&Net> {
        self.ground.net.as_ref().context("the nodes have no network namespaces, which need root")
    }

    /// Waits until no other nemesis has locked these nodes, and locks them. It always locks in ascending order of ids,
    /// so that two nemeses that need the same nodes cannot deadlock.
    pub async fn hold(&self, ids: &[u64]) -> Vec<Held> {
        let mut ids = ids.to_vec();
        ids.sort_unstable();
        let mut held = Vec::new();
        for id in ids {
            held.push(self.nodes[self.place(id)].clone().lock_owned().await);
        }
        held
    }

    /// The nodes that have exited by themselves so far.
    pub fn exits(&self) -> Vec<Exit> {
        self.exits.lock().expect("no holder panics").clone()
    }

    /// Records that a node has exited by itself.
    fn note_exit(&self, node: &NodeConfig, code: i32) {
        let exit = Exit { node: node.id, at_ns: self.clock.now_ns(), code, said: tail(&node.logged(), 1) };
        self.exits.lock().expect("no holder panics").push(exit);
    }

    /// Waits until every node reports that the cluster is healthy and all nodes are alive. Returns how long that took.
    pub async fn healthy(&self, within: Duration) -> Result<Duration> {
        let begun = Instant::now();
        loop {
            let problem = self.unhealthy().await;
            match problem {
                None => return Ok(begun.elapsed()),
                Some(problem) if begun.elapsed() > within => {
                    bail!("the cluster is not healthy after {within:?}: {problem}")
                }
                Some(_) => tokio::time::sleep(Duration::from_millis(100)).await,
            }
        }
    }

    /// The first problem that a node reports; `None` if the cluster is healthy.
    async fn unhealthy(&self) -> Option<String> {
        for (node, connection) in self.fixed.iter().zip(&self.connections) {
            let until = Instant::now() + ANSWER_WITHIN;
            match connection.status(until).await {
                Err(error) => return Some(format!("node {}: {error}", node.id)),
                Ok(status) => {
                    let alive = status.nodes.iter().filter(|node| node.alive).count();
                    if !status.is_complete() || alive < self.fixed.len() {
                        let problems = status.problems.join("; ");
                        return Some(format!("node {} sees {alive} live nodes and reports: {problems}", node.id));
                    }
                }
            }
        }
        None
    }

    /// Whether a node's `/readyz` reports now that it is ready, or that only a drain or a fence prevents that.
    pub async fn is_ready(&self, id: u64) -> bool {
        let asked = tokio::time::timeout(ANSWER_WITHIN, get(self.fixed(id).http, "/readyz"));
        let Ok(Ok(answer)) = asked.await else { return false };
        let body = answer.split_once("\r\n\r\n").map_or("", |(_, body)| body);
        let is_intended = |check: &str| check.starts_with("service: ") || check.starts_with("role: ");
        answer.starts_with("HTTP/1.1 200") || (!body.is_empty() && body.lines().all(is_intended))
    }

    /// One connection to each node.
    pub fn connections(&self) -> &[Connection] {
        &self.connections
    }

    /// The node that leads the most shards, according to the first node that responds. Nemeses call this to inject
    /// faults into leaders.
    pub async fn leader(&self) -> Option<u64> {
        for connection in &self.connections {
            let until = Instant::now() + ANSWER_WITHIN / 4;
            if let Ok(topology) = connection.topology(until).await {
                let mut led = std::collections::BTreeMap::<u64, usize>::new();
                let shards = topology.tables.iter().flat_map(|table| &table.shards);
                for leader in shards.filter_map(|shard| shard.leader) {
                    *led.entry(leader.0).or_default() += 1;
                }
                if let Some((&node, _)) = led.iter().max_by_key(|(_, count)| **count) {
                    return Some(node).filter(|node| self.ids().contains(node));
                }
            }
        }
        None
    }

    /// Ends all faults of processes, disks, shims, proxies and the network that are still active. Afterwards all nodes
    /// run, their clocks are right, and they reach each other and the clients.
    pub async fn heal(&self) -> Result<()> {
        if let Some(net) = &self.ground.net {
            net.heal_all()?;
        }
        for proxy in &self.proxies {
            proxy.set(crate::net::proxy::Mode::Pass);
        }
        for node in &self.nodes {
            let mut node = node.lock().await;
            if let Some(image) = &node.fixed.image {
                image.end_faults();
            }
            if let Some((_, shim)) = &node.fixed.shim {
                shim.end_disk_faults()?;
                shim.shift_clock(0)?;
            }
            if node.pid().is_none() {
                node.start()?;
            } else if !node.is_running() {
                // The node is paused or has just exited. `resume` continues a paused node, and the watcher restarts one
                // that has exited.
                let _ = node.resume();
            }
        }
        Ok(())
    }

    /// Kills all nodes.
    pub async fn close(&self) {
        self.closed.store(true, Ordering::Relaxed);
        for node in &self.nodes {
            let _ = node.lock().await.kill();
        }
    }
}

/// Records nodes that exit by themselves, and restarts them.
async fn watch(cluster: Arc<Cluster>) {
    let mut restarts = 0;
    while !cluster.closed.load(Ordering::Relaxed) {
        tokio::time::sleep(WATCH).await;
        for node in &cluster.nodes {
            // Skip a node that a nemesis has locked, because the nemesis manages it.
            let Ok(mut held) = node.clone().try_lock_owned() else { continue };
            let Ok(Some(code)) = held.look() else { continue };
            cluster.note_exit(&held.fixed, code);
            restarts += 1;
            if restarts <= RESTARTS_MAX {
                tokio::time::sleep(RESTART_AFTER).await;
                let _ = held.start();
            }
        }
    }
}

/// Sends a GET request and returns the whole response, with its head.
async fn get(address: std::net::SocketAddr, path: &str) -> std::io::Result<String> {
    let mut stream = TcpStream::connect(address).await?;
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await?;
    Ok(answer)
}

/// The last lines of a text.
pub fn tail(text: &str, lines: usize) -> String {
    let all: Vec<&str> = text.lines().collect();
    all[all.len().saturating_sub(lines)..].join("\n")
}
