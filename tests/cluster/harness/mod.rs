//! A test cluster of real processes, and the faults that tests cause in it.

mod node;
mod ports;
mod python;
mod requests;
mod shim;

use std::collections::BTreeMap;
use std::future::Future;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::transport::{Channel, Endpoint};
use trivet_client::{Client, Options};
use trivet_wire::proto::v1::cluster_client::ClusterClient;
use trivet_wire::proto::v1::kv_client::KvClient;
use trivet_wire::proto::v1::table_client::TableClient;
use trivet_wire::proto::v1::{
    ChecksumRequest, ChecksumResponse, CreateTableRequest, DescribeTableRequest, Partitioning, ShardInfo,
    StatusRequest, TransferLeaderRequest,
};

pub use node::{Entry, Node};
pub use ports::{free_port, free_ports};
pub use python::python_environment;
pub use requests::*;
pub use shim::Shim;

/// Time limit for a cluster to become healthy after any fault, on a slow and busy machine.
pub const HEALTHY_WITHIN: Duration = Duration::from_secs(60);
/// Deadline of a call that must succeed: the longest that a node grants. A test that expects a call to time out sets a
/// short deadline itself.
pub const DEADLINE: Duration = Duration::from_secs(60);
/// Time limit for one run of the command line.
const COMMAND_WITHIN: Duration = Duration::from_secs(300);
/// Maximum message size of the gRPC clients: enough for the largest response, a page of a scan.
const MESSAGE_BYTES_MAX: usize = 16 << 20;

/// How often a test repeats its fault: `short` times, multiplied by the environment variable `TRIVET_ROUNDS` if it is
/// set.
pub fn rounds(short: u32) -> u32 {
    let factor = std::env::var("TRIVET_ROUNDS").map_or(1, |text| text.parse().expect("TRIVET_ROUNDS is a number"));
    short * factor
}

/// The client's default options, but with the long [`DEADLINE`].
pub fn client_options() -> Options {
    Options { deadline: DEADLINE, admin_deadline: DEADLINE, ..Options::default() }
}

/// Output of a finished command.
#[derive(Debug)]
pub struct Finished {
    /// Exit code; -1 if a signal ended the process.
    pub code: i32,
    pub out: String,
    pub err: String,
}

impl Finished {
    /// Standard output of a command that must have succeeded.
    #[track_caller]
    pub fn ok(self) -> String {
        assert_eq!(self.code, 0, "out: {}\nerr: {}", self.out, self.err);
        self.out
    }

    /// Standard output, as JSON, of a command that must have succeeded.
    #[track_caller]
    pub fn json(self) -> serde_json::Value {
        let text = self.ok();
        serde_json::from_str(&text).unwrap_or_else(|error| panic!("{error} in: {text}"))
    }

    /// Standard output as JSON, whatever the exit code.
    pub fn json_whatever(self) -> serde_json::Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {}", self.said()))
    }

    /// Standard output and standard error together, for searches.
    pub fn said(&self) -> String {
        format!("{}{}", self.out, self.err)
    }
}

/// A cluster of processes with a directory of its own.
pub struct Cluster {
    root: Option<TempDir>,
    nodes: BTreeMap<u64, Node>,
}

impl Cluster {
    /// Bootstraps a cluster of `count` nodes and waits until it is healthy.
    pub async fn of(count: u64) -> Cluster {
        let mut cluster = Cluster::unstarted(count);
        for id in cluster.ids() {
            cluster.start(id);
        }
        cluster.healthy().await;
        cluster
    }

    /// Like [`Cluster::of`], with a hash table `t` of eight shards.
    pub async fn with_table(count: u64) -> Cluster {
        let cluster = Cluster::of(count).await;
        cluster.create_hash_table("t", 8).await;
        cluster
    }

    /// The size for a test that works with any: one node of cargo's unoptimised binary, or three of `TRIVET_BINARY`.
    pub fn affordable_size() -> u64 {
        if std::env::var_os("TRIVET_BINARY").is_some() { 3 } else { 1 }
    }

    /// Like [`Cluster::of`], with [`Node::relax_timers`]. For tests of the first tier that need several nodes.
    pub async fn relaxed(count: u64) -> Cluster {
        let mut cluster = Cluster::of_nodes(count, Node::relax_timers);
        cluster.ids().into_iter().for_each(|id| cluster.start(id));
        cluster.healthy().await;
        cluster
    }

    /// Like [`Cluster::relaxed`], with a hash table `t` of only two shards, because even an idle shard keeps unoptimised
    /// nodes busy.
    pub async fn relaxed_with_table(count: u64) -> Cluster {
        let cluster = Cluster::relaxed(count).await;
        cluster.create_hash_table("t", 2).await;
        cluster
    }

    /// Initial members of a cluster, not started yet.
    pub fn unstarted(count: u64) -> Cluster {
        Cluster::of_nodes(count, |_| {})
    }

    /// Like [`Cluster::unstarted`]; `set` changes each node before the others get its address.
    pub fn of_nodes(count: u64, set: impl Fn(&mut Node)) -> Cluster {
        let root = TempDir::with_prefix("trivet-").expect("a temporary directory");
        let mut nodes: BTreeMap<u64, Node> =
            (1..=count).map(|id| (id, Node::new(id, root.path().join(format!("node{id}"))))).collect();
        nodes.values_mut().for_each(set);
        let peers = nodes.values().map(|node| format!("{}={}", node.id, node.address())).collect::<Vec<_>>().join(",");
        let mut cluster = Cluster { root: Some(root), nodes };
        for node in cluster.nodes.values_mut() {
            node.entry = Entry::Founder(peers.clone());
        }
        cluster
    }

    /// Directory that holds all files of this cluster.
    pub fn root(&self) -> &Path {
        self.root.as_ref().expect("kept until dropped").path()
    }

    pub fn ids(&self) -> Vec<u64> {
        self.nodes.keys().copied().collect()
    }

    pub fn node(&self, id: u64) -> &Node {
        &self.nodes[&id]
    }

    pub fn node_mut(&mut self, id: u64) -> &mut Node {
        self.nodes.get_mut(&id).expect("a node of this cluster")
    }

    /// Adds a node that will join the cluster. It is not started yet.
    pub fn newcomer(&mut self, id: u64) -> &mut Node {
        let mut node = Node::new(id, self.root().join(format!("node{id}")));
        node.entry = Entry::Join(self.addresses());
        self.nodes.entry(id).or_insert(node)
    }

    fn addresses(&self) -> String {
        self.nodes.values().map(Node::address).collect::<Vec<_>>().join(",")
    }

    /// Addresses for clients to connect to.
    pub fn endpoints(&self) -> Vec<String> {
        self.nodes.values().map(Node::address).collect()
    }

    pub fn start(&mut self, id: u64) {
        self.node_mut(id).start();
    }

    /// Kills the node (SIGKILL).
    pub fn kill(&mut self, id: u64) {
        self.node_mut(id).kill();
    }

    /// Kills the node (SIGKILL) and restarts it at once.
    pub fn crash(&mut self, id: u64) {
        self.kill(id);
        self.start(id);
    }

    /// Stops the node (SIGTERM) and returns its exit code.
    pub fn stop(&mut self, id: u64) -> i32 {
        self.node_mut(id).stop()
    }

    /// Pauses the process (SIGSTOP). Its connections stay open.
    pub fn pause(&self, id: u64) {
        self.node(id).pause();
    }

    /// Continues a paused process (SIGCONT).
    pub fn resume(&self, id: u64) {
        self.node(id).resume();
    }

    /// Kills the node and removes all its data. Its next start joins the cluster again, as if the disk had been
    /// replaced.
    pub fn wipe(&mut self, id: u64) {
        let others: Vec<String> = self.nodes.values().filter(|node| node.id != id).map(Node::address).collect();
        let node = self.node_mut(id);
        node.kill();
        std::fs::remove_dir_all(&node.directory).expect("the data directory can be removed");
        node.entry = Entry::Join(others.join(","));
    }

    /// Waits until every running node reports a healthy cluster and sees all running nodes as alive.
    pub async fn healthy(&self) {
        let deadline = Instant::now() + HEALTHY_WITHIN;
        let mut problem = String::new();
        while Instant::now() < deadline {
            match self.unhealthy().await {
                None => return,
                Some(found) => problem = found,
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        panic!("not healthy within {HEALTHY_WITHIN:?}: {problem}");
    }

    /// First problem that a running node reports; `None` if the cluster is healthy.
    pub async fn unhealthy(&self) -> Option<String> {
        let running: Vec<u64> = self.nodes.values().filter(|node| node.is_running()).map(|node| node.id).collect();
        if running.is_empty() {
            return Some("no node runs".to_owned());
        }
        for &id in &running {
            match self.cluster(id).status(StatusRequest {}).await {
                Err(status) => return Some(format!("node {id}: {status}")),
                Ok(answer) => {
                    let answer = answer.into_inner();
                    let alive = answer.nodes.iter().filter(|node| node.alive).count();
                    let joining = answer.findings.iter().find(|problem| problem.code == "REPLICA_JOINING");
                    if !answer.healthy || joining.is_some() || alive < running.len() {
                        return Some(format!("node {id} sees {alive} nodes alive: {:?} {joining:?}", answer.problems));
                    }
                }
            }
        }
        None
    }

    /// A client with the default deadline of 5 s. It judges real time, so it is for tests of the slice `timing`.
    pub async fn default_client(&self) -> Client {
        Client::connect(&self.endpoints(), Options::default()).await.expect("the client finds the cluster")
    }

    fn channel(&self, id: u64) -> Channel {
        Endpoint::from_shared(format!("http://{}", self.node(id).address()))
            .expect("an address")
            .connect_timeout(DEADLINE)
            .timeout(DEADLINE)
            .connect_lazy()
    }

    /// Bare gRPC client of one node, for keys and values.
    pub fn kv(&self, id: u64) -> KvClient<Channel> {
        KvClient::new(self.channel(id))
            .max_decoding_message_size(MESSAGE_BYTES_MAX)
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Bare gRPC client of one node, for calls about the cluster.
    pub fn cluster(&self, id: u64) -> ClusterClient<Channel> {
        ClusterClient::new(self.channel(id))
    }

    /// Bare gRPC client of one node, for tables.
    pub fn tables(&self, id: u64) -> TableClient<Channel> {
        TableClient::new(self.channel(id))
    }

    /// Channel to one node, for calls that no generated client makes.
    pub fn bare(&self, id: u64) -> Channel {
        self.channel(id)
    }

    /// Text of `/metrics` of one node.
    pub async fn metrics(&self, id: u64) -> String {
        let node = self.node(id);
        http_of(&node.host, node.http, "/metrics").await.1
    }

    /// Sum of a metric of one node over all labels; 0 if the node does not show it.
    pub async fn metric(&self, id: u64, name: &str) -> f64 {
        metric_in(&self.metrics(id).await, name)
    }

    /// Id of any running node.
    pub fn some_node(&self) -> u64 {
        self.nodes.values().find(|node| node.is_running()).expect("some node runs").id
    }

    pub async fn create_hash_table(&self, name: &str, shards: u32) {
        let request = CreateTableRequest {
            name: name.to_owned(),
            partitioning: Partitioning::Hash as i32,
            shards,
            ..CreateTableRequest::default()
        };

        // A bare call is not repeated during an election, and a failed one may have created the table.
        let mut attempts = 0;
        eventually("the table is created", || {
            attempts += 1;
            let is_repeat = attempts > 1;
            let request = request.clone();
            async move {
                match self.tables(self.some_node()).create(request).await {
                    Err(status) if status.code() == tonic::Code::AlreadyExists => {
                        assert!(is_repeat, "{status:?}");
                        Ok(())
                    }
                    created => created.map(drop),
                }
            }
        })
        .await;
    }

    pub async fn shards(&self, table: &str) -> Vec<ShardInfo> {
        let request = DescribeTableRequest { name: table.to_owned() };
        // The catalog's leader resolves the name, and for a short time there may be no leader.
        let describe = || async { self.tables(self.some_node()).describe(request.clone()).await };
        eventually("the table is there", describe).await.into_inner().shards
    }

    /// Waits until all shards of a table are guests of one carrier, and returns its id.
    pub async fn gathered(&self, table: &str) -> u64 {
        eventually("the shards share a carrier", || async {
            let carriers: Vec<Option<u64>> = self.shards(table).await.iter().map(|shard| shard.carrier).collect();
            carriers[0].filter(|_| carriers.iter().all(|carrier| *carrier == carriers[0])).ok_or(carriers)
        })
        .await
    }

    /// Node that leads the shard of a key, and the id of that shard. Retries until a leader responds.
    pub async fn leader(&self, table: &str, key: &str) -> (u64, u64) {
        let header = eventually("a leader answers", || async {
            let answer = self.kv(self.some_node()).get(get(table, key)).await?.into_inner();
            Ok::<_, tonic::Status>(answer.header.expect("every answer has a header"))
        })
        .await;
        (header.node, header.shard)
    }

    /// Transfers the leadership of a key's shard to another node and waits until that node leads it.
    pub async fn transfer(&self, table: &str, key: &str, to_node: u64) {
        let (_, shard) = self.leader(table, key).await;
        eventually("the leadership is transferred", || async {
            self.cluster(self.some_node()).transfer_leader(TransferLeaderRequest { shard, to_node }).await?;
            match self.leader(table, key).await.0 {
                node if node == to_node => Ok(()),
                node => Err(tonic::Status::unavailable(format!("node {node} still leads"))),
            }
        })
        .await;
    }

    /// Waits until the replicas of each shard have equal content at one applied position, and returns the checksums.
    pub async fn checksums_equal(&self, table: &str) -> Vec<ChecksumResponse> {
        let mut answers = Vec::new();
        for shard in self.shards(table).await {
            let answer = eventually("all replicas give equal checksums", || async {
                let request = ChecksumRequest { shard: shard.id };
                let answer = self.cluster(self.some_node()).checksum(request).await?.into_inner();
                let whole = answer.replicas.iter().all(|replica| replica.failure.is_none());
                if answer.equal && whole && answer.replicas.len() >= shard.replicas.len() {
                    Ok(answer)
                } else {
                    Err(tonic::Status::unavailable(format!("{answer:?}")))
                }
            })
            .await;
            answers.push(answer);
        }
        answers
    }

    /// Runs the command line against this cluster.
    pub fn trivet(&self, arguments: &[&str]) -> Finished {
        let mut command = command_line(arguments);
        command.env("TRIVET_ENDPOINTS", self.addresses());
        finish(&mut command)
    }

    /// Starts the command line against this cluster without waiting for it.
    pub fn spawn(&self, arguments: &[&str]) -> std::process::Child {
        let mut command = command_line(arguments);
        command.env("TRIVET_ENDPOINTS", self.addresses());
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("trivet starts")
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            for node in self.nodes.values() {
                eprintln!("node {} ({}), the end of its log:\n{}", node.id, node.state(), node.log_tail(25));
            }
        }
        self.nodes.clear();
        if std::thread::panicking()
            && let Some(root) = self.root.take()
        {
            eprintln!("kept: {}", root.keep().display());
        }
    }
}

/// The root of the repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Path of the binary under test: `TRIVET_BINARY` if set, else the one that cargo has built with this test.
pub fn binary_path() -> PathBuf {
    let built = || PathBuf::from(env!("CARGO_BIN_EXE_trivet"));
    let path = std::env::var_os("TRIVET_BINARY").map_or_else(built, PathBuf::from);
    assert!(path.is_file(), "{} is missing: correct or unset TRIVET_BINARY", path.display());
    path
}

/// Command that runs the binary under test, without the caller's `TRIVET_` variables.
pub fn binary() -> Command {
    run(&binary_path())
}

/// Like [`binary`], with these arguments, and with the long [`DEADLINE`] unless they set one.
pub fn command_line(arguments: &[&str]) -> Command {
    let mut command = binary();
    if !arguments.iter().any(|argument| argument.starts_with("--deadline")) {
        command.arg(format!("--deadline={}s", DEADLINE.as_secs()));
    }
    command.args(arguments);
    command
}

/// Command that runs a program without the caller's `TRIVET_` variables.
pub fn run(program: &Path) -> Command {
    let mut command = Command::new(program);
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("TRIVET_")) {
        command.env_remove(name);
    }
    command
}

/// Runs a command to its end; panics if it exceeds `COMMAND_WITHIN`.
pub fn finish(command: &mut Command) -> Finished {
    let child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap_or_else(|error| panic!("{command:?}: {error}"));
    wait(child, COMMAND_WITHIN)
}

/// Waits for a process to end. If it takes longer than `within`, kills it and panics.
pub fn wait(child: std::process::Child, within: Duration) -> Finished {
    let pid = rustix::process::Pid::from_child(&child);
    tokio::task::block_in_place(|| {
        let (send, receive) = std::sync::mpsc::channel();
        std::thread::spawn(move || send.send(child.wait_with_output()));
        match receive.recv_timeout(within) {
            Ok(output) => {
                let output = output.expect("the process can be waited for");
                Finished {
                    code: output.status.code().unwrap_or(-1),
                    out: String::from_utf8_lossy(&output.stdout).into_owned(),
                    err: String::from_utf8_lossy(&output.stderr).into_owned(),
                }
            }
            Err(_) => {
                // The child is not reaped yet, so no other process can have its pid.
                let _ = rustix::process::kill_process(pid, rustix::process::Signal::KILL);
                panic!("still running after {within:?}");
            }
        }
    })
}

/// Sum of a metric over all labels, in the text of [`Cluster::metrics`].
pub fn metric_in(text: &str, name: &str) -> f64 {
    let of_name = |line: &&str| line.strip_prefix(name).is_some_and(|rest| rest.starts_with([' ', '{']));
    text.lines().filter(of_name).filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum()
}

/// Retries until an attempt succeeds. Panics with the last error after [`HEALTHY_WITHIN`].
pub async fn eventually<T, E, F>(what: &str, mut attempt: impl FnMut() -> F) -> T
where
    E: std::fmt::Debug,
    F: Future<Output = Result<T, E>>,
{
    let deadline = Instant::now() + HEALTHY_WITHIN;
    loop {
        match attempt().await {
            Ok(value) => return value,
            Err(error) if Instant::now() > deadline => panic!("not within {HEALTHY_WITHIN:?}: {what}: {error:?}"),
            Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
        }
    }
}

/// Waits until a counter has reached `least`. Panics only if the counter stands still for [`HEALTHY_WITHIN`].
pub async fn count_reaches(counter: &AtomicU64, least: u64) {
    let mut seen = counter.load(Ordering::Relaxed);
    while seen < least {
        seen = eventually("the count grows", || async move {
            let now = counter.load(Ordering::Relaxed);
            if now > seen { Ok(now) } else { Err(now) }
        })
        .await;
    }
}

/// Sends a GET and returns status and body. Waits until the port is open, because a node may still be starting.
pub async fn http(port: u16, path: &str) -> (u16, String) {
    http_of("127.0.0.1", port, path).await
}

async fn http_of(host: &str, port: u16, path: &str) -> (u16, String) {
    let mut stream = eventually("the HTTP port is open", || TcpStream::connect((host, port))).await;
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.expect("written");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.expect("an answer");
    let (head, body) = answer.split_once("\r\n\r\n").unwrap_or_else(|| panic!("no head in {answer}"));
    let status =
        head.split(' ').nth(1).and_then(|code| code.parse().ok()).unwrap_or_else(|| panic!("no status in {head}"));
    (status, body.to_owned())
}
