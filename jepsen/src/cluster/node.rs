//! One node: a process of the shipped binary, its addresses, its disk and its log.

use std::fs::{self, File, OpenOptions};
use std::io::Write;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use rustix::process::{Pid, Signal, kill_process};

use super::access::Certificate;
use super::record::Record;
use crate::disk::image::Image;
use crate::disk::shim::Shim;

/// The only `TRIVET_` variable that nodes inherit from the harness. It turns on a planted fault (a bug that the tests
/// must find), if the binary was built with the cargo feature `planted`.
const PLANTED: &str = "TRIVET_PLANTED";

/// How a node becomes a member of its cluster.
#[derive(Clone, Debug)]
pub enum Entry {
    /// The node bootstraps the cluster with these initial members: `1=host:port,2=host:port`.
    Founder(String),
    /// The node joins through these nodes: `host:port,host:port`.
    Join(String),
}

/// The properties of a node that never change.
pub struct NodeConfig {
    /// The node's id, counted from 1.
    pub id: u64,
    /// Path of the binary with which the node begins.
    pub binary: PathBuf,
    /// Path of the binary to which a rolling upgrade changes the node, and from which it changes it back.
    pub other: Option<PathBuf>,
    /// Address on which the node serves gRPC.
    pub listen: SocketAddr,
    /// Address at which other nodes and clients reach the node's gRPC port.
    pub advertise: SocketAddr,
    /// Address on which the node serves metrics and health.
    pub http: SocketAddr,
    /// The node's network namespace, if it has one of its own.
    pub space: Option<PathBuf>,
    /// The node's data directory.
    pub data: PathBuf,
    /// The file system that contains the data directory, if the node has its own.
    pub image: Option<Image>,
    /// The node's log file, which continues over restarts.
    pub log: PathBuf,
    /// The shim that is preloaded into the node, if any: the library and the control file.
    pub shim: Option<(PathBuf, Shim)>,
    /// The certificate, if the node uses TLS.
    pub certificate: Option<Certificate>,
    /// The connections file, if the node starts a link runner.
    pub connections: Option<PathBuf>,
    /// Whether the node keeps its default settings.
    pub default_settings: bool,
}

impl NodeConfig {
    /// The environment variables that preload this node's shim into a process, so that the process sees the node's wall
    /// clock.
    fn environment(&self) -> Vec<(&'static str, String)> {
        let Some((library, control)) = &self.shim else { return Vec::new() };
        vec![("JEPSEN_SHIM", control.path.display().to_string()), ("LD_PRELOAD", library.display().to_string())]
    }

    /// A command that sees the same wall clock as the node.
    pub fn with_its_clock(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command.envs(self.environment());
        command
    }

    /// Everything that the node has logged.
    pub fn logged(&self) -> String {
        fs::read(&self.log).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
    }

    /// Length of the node's log, in bytes.
    pub fn log_length(&self) -> u64 {
        fs::metadata(&self.log).map_or(0, |metadata| metadata.len())
    }

    /// The part of the node's log after the first `length` bytes.
    pub fn logged_since(&self, length: u64) -> String {
        let bytes = fs::read(&self.log).unwrap_or_default();
        let from = usize::try_from(length).unwrap_or(usize::MAX).min(bytes.len());
        String::from_utf8_lossy(&bytes[from..]).into_owned()
    }
}

/// Removes the node's data directory. If the directory is on a file system of its own, dropping the [`Image`] removes
/// that file system instead.
impl Drop for NodeConfig {
    fn drop(&mut self) {
        if self.image.is_none() {
            let _ = fs::remove_dir_all(&self.data);
        }
    }
}

/// The process of a node. A nemesis that has locked the node may kill or pause the process. Before it unlocks the node,
/// the process must run again.
pub struct Node {
    /// The settings that never change.
    pub fixed: Arc<NodeConfig>,
    /// How the node becomes a member if its data directory is empty.
    pub entry: Entry,
    record: Arc<Record>,
    /// Whether the node runs the other binary.
    changed: bool,
    process: Option<Child>,
    paused: bool,
}

impl Node {
    /// A node that is not running yet.
    pub fn new(fixed: Arc<NodeConfig>, entry: Entry, record: Arc<Record>) -> Node {
        Node { fixed, entry, record, changed: false, process: None, paused: false }
    }

    /// Changes to the other binary, or back. This takes effect at the next start.
    pub fn change_binary(&mut self) {
        self.changed = !self.changed;
    }

    /// Path of the binary for the next start.
    pub fn binary(&self) -> &Path {
        self.fixed.other.as_ref().filter(|_| self.changed).unwrap_or(&self.fixed.binary)
    }

    fn command(&self) -> Command {
        let fixed = &self.fixed;
        let mut command = match &fixed.space {
            Some(space) => {
                let mut command = Command::new("nsenter");
                command.arg(format!("--net={}", space.display())).arg("env");
                command.args(fixed.environment().iter().map(|(name, value)| format!("{name}={value}")));
                command.arg(self.binary());
                command
            }
            None => {
                let mut command = Command::new(self.binary());
                command.envs(fixed.environment());
                command
            }
        };
        let own = |name: &str| name.starts_with("TRIVET_") && name != PLANTED;
        for (name, _) in std::env::vars().filter(|(name, _)| own(name)) {
            command.env_remove(name);
        }
        command.args(["serve", "--id", &fixed.id.to_string(), "--data"]).arg(&fixed.data);
        command.args(["--listen", &fixed.listen.to_string(), "--advertise", &fixed.advertise.to_string()]);
        command.args(["--http", &fixed.http.to_string()]);
        if !fixed.default_settings {
            // The smallest allowed sizes, so that flushes and compactions happen even in a run of one minute.
            command.args(["--block-cache-mb", "8", "--write-buffer-mb", "4"]);
            // Compare views with their sources every two seconds. A node logs a difference as an ERROR, which fails
            // the run, because no fault excuses that line.
            command.args(["--set", "views.scrub_every_ms=2000"]);
        }
        if !fixed.default_settings {
            // Shards join their carriers again between two faults.
            command.args(["--set", "carriers.gather_after_ms=100"]);
        }
        if let Some(connections) = &fixed.connections {
            command.env("TRIVET_LINKS_CONNECTIONS", connections);
        }
        if let Some(certificate) = &fixed.certificate {
            command.env("TRIVET_TLS_DIR", &certificate.directory);
        } else {
            command.arg("--insecure");
        }
        match &self.entry {
            Entry::Founder(peers) => command.args(["--found", peers]),
            Entry::Join(addresses) => command.args(["--join", addresses]),
        };
        command
    }

    /// Starts the process.
    pub fn start(&mut self) -> Result<()> {
        ensure!(self.process.is_none(), "node {} is already running", self.fixed.id);
        let mut log = OpenOptions::new().create(true).append(true).open(&self.fixed.log)?;
        writeln!(log, "---- started by the harness ----")?;
        let (out, errors): (File, File) = (log.try_clone()?, log);
        let child = self
            .command()
            .stdin(Stdio::null())
            .stdout(out)
            .stderr(errors)
            .spawn()
            .with_context(|| format!("cannot start {}", self.binary().display()))?;
        self.record.pid(child.id())?;
        self.process = Some(child);
        self.paused = false;
        Ok(())
    }

    /// The pid of the node's process, from the start until the harness has killed it or noticed its exit.
    pub fn pid(&self) -> Option<u32> {
        self.process.as_ref().map(Child::id)
    }

    /// The process of the node's link runner, which is its only child.
    pub fn runner(&self) -> Result<Pid> {
        let threads = fs::read_dir(format!("/proc/{}/task", self.pid().context("the node was not started")?))?;
        let mut lists = threads.flatten().filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok());
        let child = lists.find_map(|list| Pid::from_raw(list.split(' ').next()?.parse().ok()?));
        child.with_context(|| format!("node {} has no link runner", self.fixed.id))
    }

    fn signal(&self, signal: Signal) -> Result<()> {
        let child = self.process.as_ref().with_context(|| format!("node {} was not started", self.fixed.id))?;
        kill_process(Pid::from_child(child), signal).with_context(|| format!("node {}", self.fixed.id))
    }

    /// Sends SIGKILL and proves that the process is gone. Does nothing if there is no process.
    pub fn kill(&mut self) -> Result<()> {
        if let Some(mut child) = self.process.take() {
            child.kill()?;
            child.wait()?;
            ensure!(
                !Path::new(&format!("/proc/{}", child.id())).exists(),
                "process {} still exists after SIGKILL",
                child.id()
            );
        }
        Ok(())
    }

    /// Sends SIGSTOP and proves that the kernel has stopped the process.
    pub fn pause(&mut self) -> Result<()> {
        self.signal(Signal::STOP)?;
        self.paused = true;
        let deadline = Instant::now() + Duration::from_secs(2);
        while self.state()? != 'T' {
            ensure!(Instant::now() < deadline, "node {} was not stopped within 2 s after SIGSTOP", self.fixed.id);
            std::thread::sleep(Duration::from_millis(2));
        }
        Ok(())
    }

    /// Sends SIGCONT and proves that the process is no longer stopped.
    pub fn resume(&mut self) -> Result<()> {
        self.signal(Signal::CONT)?;
        self.paused = false;
        let deadline = Instant::now() + Duration::from_secs(2);
        while self.state()? == 'T' {
            ensure!(Instant::now() < deadline, "node {} is still stopped 2 s after SIGCONT", self.fixed.id);
            std::thread::sleep(Duration::from_millis(2));
        }
        Ok(())
    }

    /// The state of the node's process in /proc, as one letter: `T` means stopped.
    fn state(&self) -> Result<char> {
        let pid = self.pid().context("the node was not started")?;
        let stat = fs::read_to_string(format!("/proc/{pid}/stat"))?;
        stat.rsplit_once(") ")
            .and_then(|(_, rest)| rest.chars().next())
            .context("cannot parse the process state in /proc")
    }

    /// Sends SIGTERM. [`Node::ended`] then returns the exit code.
    pub fn terminate(&self) -> Result<()> {
        self.signal(Signal::TERM)
    }

    /// Waits, at most `within`, until the process exits. Returns its exit code (-1 if a signal ended it), or `None` if
    /// it still runs.
    pub async fn ended(&mut self, within: Duration) -> Result<Option<i32>> {
        let deadline = Instant::now() + within;
        loop {
            if let Some(code) = self.look()? {
                return Ok(Some(code));
            }
            if Instant::now() >= deadline {
                return Ok(None);
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Checks whether the process has exited by itself, and returns its exit code. The node can then be started again.
    pub fn look(&mut self) -> Result<Option<i32>> {
        let Some(child) = &mut self.process else { return Ok(None) };
        let Some(status) = child.try_wait()? else { return Ok(None) };
        self.process = None;
        Ok(Some(status.code().unwrap_or(-1)))
    }

    /// Whether the process runs and is not paused.
    pub fn is_running(&mut self) -> bool {
        !self.paused && self.process.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(None)))
    }

    /// Removes all data of the node. The node must not run.
    pub fn wipe(&self) -> Result<()> {
        ensure!(self.process.is_none(), "node {} still runs", self.fixed.id);
        match &self.fixed.image {
            Some(image) => image.reformat()?,
            None => fs::remove_dir_all(&self.fixed.data)?,
        }
        fs::create_dir_all(&self.fixed.data)?;
        ensure!(
            fs::read_dir(&self.fixed.data)?.next().is_none(),
            "the data directory of node {} is not empty after it was wiped",
            self.fixed.id
        );
        Ok(())
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // At the end of the harness, [`Record`] kills all nodes that still run, but does not reap them. Without this
        // kill, a node would remain as a zombie until then.
        let _ = self.kill();
    }
}
