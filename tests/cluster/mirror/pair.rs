//! Two real clusters. Each has a runner with a connection to the other one.

use std::collections::BTreeMap;
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use trivet_base::types::ScanBounds;
use trivet_client::Client;

use crate::harness::{Cluster, Finished, HEALTHY_WITHIN, binary, eventually, finish, wait};
use crate::load::connect;

/// Lines of a runner's log that a failed test prints.
const LOG_LINES_SHOWN: usize = 40;

pub struct Pair {
    pub east: Region,
    pub west: Region,
}

impl Pair {
    /// Two clusters with this many nodes each, and their runners.
    pub async fn of(nodes: u64) -> Pair {
        Pair::on(Cluster::unstarted(nodes), Cluster::unstarted(nodes)).await
    }

    /// Like [`Pair::of`]. East has the hash table `t` with two shards, and west mirrors east.
    pub async fn mirrored(nodes: u64) -> Pair {
        let pair = Pair::of(nodes).await;
        pair.east.cluster.create_hash_table("t", 2).await;
        pair.mirror();
        pair
    }

    /// Starts the nodes that do not run, and the runners.
    pub async fn on(east: Cluster, west: Cluster) -> Pair {
        let mut pair = Pair::idle(east, west).await;
        tokio::join!(pair.east.start_runner(), pair.west.start_runner());
        pair
    }

    /// Like [`Pair::on`], without runners.
    pub async fn idle(east: Cluster, west: Cluster) -> Pair {
        let (east, west) = tokio::join!(Region::new("east", east), Region::new("west", west));
        east.write("connections.toml", &west.connection());
        west.write("connections.toml", &east.connection());
        Pair { east, west }
    }

    /// Makes west the mirror of east, and waits for its first cut.
    #[track_caller]
    pub fn mirror(&self) {
        self.west.run("mirror create east").ok();
        self.west.catch_up();
    }
}

/// One cluster of a pair, with its runner.
pub struct Region {
    /// The other cluster's connection to this one has the same name.
    pub name: &'static str,
    pub cluster: Cluster,
    pub client: Client,
    runner: Option<Child>,
}

impl Region {
    pub async fn new(name: &'static str, mut cluster: Cluster) -> Region {
        start_nodes(&mut cluster).await;
        let client = connect(&cluster).await;
        Region { name, cluster, client, runner: None }
    }

    /// A connection to this cluster, in TOML.
    pub fn connection(&self) -> String {
        let mut endpoints = self.cluster.endpoints();
        let first = endpoints.remove(0);
        format!("[{}]\nurl = 'trivet://{first}'\nendpoints = {endpoints:?}\ntls = false\n", self.name)
    }

    /// Replaces a file in the cluster's directory atomically, because the runner may be reading it.
    pub fn write(&self, name: &str, text: &str) {
        let path = self.cluster.root().join(name);
        let draft = path.with_extension("draft");
        std::fs::write(&draft, text).and_then(|()| std::fs::rename(draft, path)).expect("written");
    }

    /// Reads a file in the cluster's directory.
    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.cluster.root().join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    fn command(&self, line: &str) -> Command {
        let mut command = binary();
        command.args(line.split(' ')).current_dir(self.cluster.root());
        command.env("TRIVET_ENDPOINTS", self.cluster.endpoints().join(","));
        command
    }

    /// Runs a command in the cluster's directory. Spaces separate its arguments.
    pub fn run(&self, line: &str) -> Finished {
        let mut command = self.command(line);
        if !line.contains("--deadline") {
            command.args(["--deadline", "60s"]);
        }
        finish(&mut command)
    }

    /// Starts a command without waiting for it.
    pub fn spawn(&self, line: &str) -> Child {
        let mut command = self.command(line);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("trivet starts")
    }

    /// Runs a command that must end with this code and print these words.
    #[track_caller]
    pub fn fails(&self, line: &str, code: i32, words: &str) {
        let finished = self.run(line);
        assert!(finished.code == code && finished.said().contains(words), "{}: {line}: {finished:?}", self.name);
    }

    /// The output of `mirror status`, whatever its exit code.
    pub fn status(&self) -> Value {
        self.run("mirror status -o json").json_whatever()
    }

    /// Waits until the status meets a condition, and returns it.
    pub async fn shows(&self, what: &str, condition: impl Fn(&Value) -> bool) -> Value {
        eventually(what, || async {
            let found = self.run("mirror status -o json");
            serde_json::from_str(&found.out).ok().filter(&condition).ok_or(found)
        })
        .await
    }

    /// Waits until this mirror shows all that its primary has now.
    #[track_caller]
    pub fn catch_up(&self) {
        self.run("mirror wait --timeout 60s").ok();
    }

    /// Makes this mirror the primary. Repeats the command, because a slow machine can make it refuse or give up.
    pub async fn switch(&self) {
        eventually("the switch succeeds", || async {
            let finished = self.run("mirror switch");
            if finished.code == 0 || self.status()["role"] == "primary" {
                return Ok(());
            }
            println!("  {}", finished.said());
            Err(finished)
        })
        .await;
    }

    /// The keys and values of a table, as an ordinary scan returns them.
    pub async fn rows(&self, table: &str) -> BTreeMap<String, String> {
        let rows = self.client.table(table).scan(ScanBounds::All).collect().await;
        let rows = rows.unwrap_or_else(|error| panic!("{table} in {}: {error}", self.name));
        rows.into_iter().map(|row| (text(&row.key), text(&row.value.unwrap_or_default()))).collect()
    }

    /// Starts the runner, and waits until the cluster lists its connections.
    pub async fn start_runner(&mut self) {
        assert!(self.runner.is_none(), "the runner of {} runs already", self.name);
        let (links, key) = (self.client.table("trivet.links"), format!("{{runners}}/{}", self.name));
        // The offer of a killed runner stays for a while.
        let former = links.get(key.clone()).await.ok().and_then(|answer| answer.body);
        let log = std::fs::File::options().create(true).append(true).open(self.cluster.root().join("runner.log"));
        let log = log.expect("a log file");
        let mut command = self.command(&format!("link run --connections connections.toml --name {}", self.name));
        command.arg("--until-stdin-closes").stdin(Stdio::piped());
        let child = command.stdout(log.try_clone().expect("a second handle")).stderr(log).spawn();
        self.runner = Some(child.expect("trivet starts"));
        eventually("the runner offers its connections", || async {
            let offer = links.get(key.clone()).await.map_err(Some)?.body;
            offer.filter(|offer| Some(offer) != former.as_ref()).ok_or(None::<trivet_base::types::Error>)
        })
        .await;
    }

    pub fn signal_runner(&self, signal: Signal) {
        if let Some(runner) = &self.runner {
            kill_process(Pid::from_child(runner), signal).expect("the runner takes the signal");
        }
    }

    /// Ends the runner with SIGTERM.
    pub fn stop_runner(&mut self) {
        self.end_runner(Signal::TERM, 0);
    }

    /// Ends the runner with SIGKILL.
    pub fn kill_runner(&mut self) {
        self.end_runner(Signal::KILL, -1);
    }

    fn end_runner(&mut self, signal: Signal, code: i32) {
        self.signal_runner(signal);
        let Some(mut runner) = self.runner.take() else { return };
        // Waiting would close the input, which also ends a runner.
        let _input = runner.stdin.take();
        assert_eq!(wait(runner, HEALTHY_WITHIN).code, code, "the exit code of the runner of {}", self.name);
    }

    /// The log of the runner, over all its starts.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.cluster.root().join("runner.log")).unwrap_or_default()
    }

    /// Kills the runner and all nodes.
    pub fn kill(&mut self) {
        self.kill_runner();
        for id in self.cluster.ids() {
            self.cluster.kill(id);
        }
    }

    /// Kills a cluster of three nodes. Continues with the data of node 1 alone, and without a runner.
    pub fn recover(&mut self) {
        self.kill();
        self.write("survivor.json", &self.run("debug recover collect --data node1").ok());
        self.run("debug recover plan survivor.json --lost 2,3 --save plan.json").ok();
        self.run("debug recover apply plan.json --data node1 --yes-i-accept-that-data-may-be-lost").ok();
        self.cluster.start(1);
    }

    /// Starts the nodes and the runner, as far as they do not run.
    pub async fn start(&mut self) {
        start_nodes(&mut self.cluster).await;
        if self.runner.is_none() {
            self.start_runner().await;
        }
    }

    /// Pauses the runner and all nodes (SIGSTOP). Their connections stay open.
    pub fn freeze(&self) {
        self.signal_runner(Signal::STOP);
        self.cluster.ids().into_iter().for_each(|id| self.cluster.pause(id));
    }

    /// Continues the nodes and the runner (SIGCONT).
    pub fn thaw(&self) {
        self.cluster.ids().into_iter().for_each(|id| self.cluster.resume(id));
        self.signal_runner(Signal::CONT);
    }
}

impl Drop for Region {
    fn drop(&mut self) {
        if let Some(runner) = &mut self.runner {
            let _ = runner.kill();
            let _ = runner.wait();
        }
        let log = self.log();
        if std::thread::panicking() {
            let lines: Vec<&str> = log.lines().collect();
            let end = lines[lines.len().saturating_sub(LOG_LINES_SHOWN)..].join("\n");
            eprintln!("the runner of {}, the end of its log:\n{end}", self.name);
        } else {
            assert!(!log.contains("panicked"), "{log}");
        }
    }
}

async fn start_nodes(cluster: &mut Cluster) {
    for id in cluster.ids() {
        if !cluster.node(id).is_running() {
            cluster.start(id);
        }
    }
    cluster.healthy().await;
}

pub fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
