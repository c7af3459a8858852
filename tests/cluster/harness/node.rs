//! One node of a test cluster: its process, ports and directory.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, WaitId, WaitIdOptions, kill_process, waitid};

use super::{HEALTHY_WITHIN, free_port};

/// How a node becomes a member of its cluster.
#[derive(Clone, Debug)]
pub enum Entry {
    /// Bootstraps the cluster with these initial members: `1=host:port,2=host:port`.
    Founder(String),
    /// Joins through these members: `host:port,host:port`.
    Join(String),
}

/// A node of a test cluster. Dropping it kills its process.
pub struct Node {
    pub id: u64,
    /// Loopback address on which the node listens.
    pub host: String,
    pub grpc: u16,
    pub http: u16,
    pub directory: PathBuf,
    pub entry: Entry,
    /// Binary that the node runs.
    pub program: PathBuf,
    /// Additional environment variables.
    pub environment: Vec<(&'static str, PathBuf)>,
    /// Settings, each passed with `--set`.
    pub settings: Vec<String>,
    /// Hard limit of the files that the process may open. `None` keeps that of the tests.
    pub open_files_max: Option<u32>,
    process: Option<Child>,
}

impl Node {
    pub fn new(id: u64, directory: PathBuf) -> Node {
        let entry = Entry::Join(String::new());
        Node {
            id,
            host: "127.0.0.1".to_owned(),
            grpc: free_port(),
            http: free_port(),
            directory,
            entry,
            program: super::binary_path(),
            environment: Vec::new(),
            settings: Vec::new(),
            open_files_max: None,
            process: None,
        }
    }

    pub fn address(&self) -> String {
        format!("{}:{}", self.host, self.grpc)
    }

    /// Slows heartbeats and elections down, so that unoptimised nodes on a busy machine keep their leaders.
    pub fn relax_timers(&mut self) {
        let timers = ["timers.heartbeat_ms=1000", "timers.election_min_ms=1500", "timers.election_max_ms=2500"];
        self.settings.extend(timers.map(String::from));
    }

    /// Assigns new ports, which the node uses from its next start on.
    pub fn take_new_ports(&mut self) {
        (self.grpc, self.http) = (free_port(), free_port());
    }

    /// Command that runs this node.
    pub fn command(&self) -> Command {
        let mut command = match self.open_files_max {
            None => super::run(&self.program),
            Some(limit) => {
                let mut command = super::run(Path::new("prlimit"));
                command.arg(format!("--nofile={limit}")).arg(&self.program);
                command
            }
        };
        // As in cluster/up. jepsen tests the default on such machines.
        if std::thread::available_parallelism().is_ok_and(|cores| cores.get() <= 2) {
            command.env("TRIVET_WORKER_THREADS", "1");
        }

        command.envs(self.environment.iter().map(|(name, value)| (name, value)));
        command.args(["serve", "--id", &self.id.to_string(), "--data"]).arg(&self.directory);
        command.args(["--listen", &self.address(), "--http", &format!("{}:{}", self.host, self.http)]);
        match &self.entry {
            Entry::Founder(peers) => command.args(["--found", peers]),
            // The node is a member already and finds the others through the catalog.
            Entry::Join(addresses) if addresses.is_empty() => &mut command,
            Entry::Join(addresses) => command.args(["--join", addresses]),
        };
        for setting in &self.settings {
            command.args(["--set", setting]);
        }
        command
    }

    fn log_path(&self) -> PathBuf {
        self.directory.with_extension("log")
    }

    pub fn start(&mut self) {
        assert!(!self.is_running(), "node {} runs already", self.id);
        let log = std::fs::OpenOptions::new().create(true).append(true).open(self.log_path()).expect("a log file");
        let errors = log.try_clone().expect("a second handle of the log");
        let child = self.command().stdin(Stdio::null()).stdout(log).stderr(errors).spawn().expect("trivet starts");
        self.process = Some(child);
    }

    /// Runs the node in the foreground until it exits by itself, for starts that it must refuse.
    pub fn start_refused(&self) -> super::Finished {
        super::finish(&mut self.command())
    }

    pub fn is_running(&self) -> bool {
        // Checks without reaping the child, so that `ended` can still get the exit code.
        let look = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        self.pid().is_some_and(|pid| waitid(WaitId::Pid(pid), look).is_ok_and(|ended| ended.is_none()))
    }

    /// The most resident memory that the process has had so far.
    pub fn peak_bytes(&self) -> u64 {
        let process = self.process.as_ref().expect("the node was started");
        let status = std::fs::read_to_string(format!("/proc/{}/status", process.id())).expect("a status");
        let kibibytes = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.strip_suffix("kB"));
        kibibytes.expect("a peak").trim().parse::<u64>().expect("a number") << 10
    }

    fn pid(&self) -> Option<Pid> {
        self.process.as_ref().map(Pid::from_child)
    }

    fn signal(&self, signal: Signal) {
        let pid = self.pid().expect("the node was started");
        kill_process(pid, signal).expect("the process takes the signal");
    }

    /// Sends SIGTERM without waiting for the process to end.
    pub fn terminate(&self) {
        self.signal(Signal::TERM);
    }

    pub fn pause(&self) {
        self.signal(Signal::STOP);
    }

    pub fn resume(&self) {
        self.signal(Signal::CONT);
    }

    pub fn kill(&mut self) {
        if let Some(mut child) = self.process.take() {
            let _ = child.kill();
            let _ = child.wait();
        }
    }

    /// Sends SIGTERM and waits for the process to end. Returns the exit code, or -1 if a signal ended it.
    pub fn stop(&mut self) -> i32 {
        self.signal(Signal::TERM);
        self.ended(HEALTHY_WITHIN).expect("a node ends after SIGTERM")
    }

    /// Exit code of a process that ends by itself within this time, -1 if a signal ended it. `None` if it still runs.
    pub fn ended(&mut self, within: Duration) -> Option<i32> {
        let deadline = Instant::now() + within;
        let child = self.process.as_mut()?;
        loop {
            if let Some(status) = child.try_wait().expect("the process can be waited for") {
                self.process = None;
                return Some(status.code().unwrap_or(-1));
            }
            if Instant::now() > deadline {
                return None;
            }
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Last lines of the node's log.
    pub fn log_tail(&self, lines: usize) -> String {
        let text = std::fs::read(self.log_path())
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
            .unwrap_or_default();
        let all: Vec<&str> = text.lines().collect();
        all[all.len().saturating_sub(lines)..].join("\n")
    }

    pub fn state(&self) -> &'static str {
        if self.is_running() { "running" } else { "not running" }
    }

    /// Database files with this extension, sorted by name. For WAL and SST files that is the order of creation.
    pub fn files(&self, extension: &str) -> Vec<PathBuf> {
        let mut found = Vec::new();
        collect(&self.directory, extension, &mut found);
        found.sort();
        found
    }
}

fn collect(directory: &Path, extension: &str, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            collect(&path, extension, found);
        } else if path.extension().is_some_and(|e| e == extension) {
            found.push(path);
        }
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.kill();
    }
}
