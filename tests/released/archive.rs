//! Packs the nodes of a cluster into the record of a release, and unpacks them again.

use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use tokio::net::TcpSocket;

use crate::dialogue::ask;
use crate::harness::{Cluster, binary_path, finish};
use crate::record::records;

/// The stored nodes know each other by these ports of 127.44.7.1 to 127.44.7.3.
const GRPC: u16 = 7611;
const HTTP: u16 = 7711;
/// A test listens here while it uses the addresses of the stored nodes. So tests take turns, also between processes
/// and users.
const TURN: (&str, u16) = ("127.44.7.1", 7610);
/// Time limit for the tests whose turn comes first.
const TURN_WITHIN: Duration = Duration::from_secs(10 * 60);

/// With the default timers, unoptimised nodes on a busy machine cannot keep the leaders of dozens of Raft groups.
const SLOW_TIMERS: [&str; 3] =
    ["timers.heartbeat_ms=1000", "timers.election_min_ms=2000", "timers.election_max_ms=4000"];

/// Nodes with the addresses of the stored ones.
pub struct Stored {
    pub cluster: Cluster,
    /// Dropped after the nodes have ended.
    _turn: TcpListener,
}

impl Stored {
    /// Nodes without data, not started yet.
    pub async fn empty(count: u64) -> Stored {
        let turn = turn().await;
        let cluster = Cluster::of_nodes(count, |node| {
            (node.host, node.grpc, node.http) = (format!("127.44.7.{}", node.id), GRPC, HTTP);
            // No load balancer has to notice a stop.
            node.settings.push("timers.stop_delay_ms=0".to_owned());
            for port in [GRPC, HTTP] {
                assert_free(&format!("{}:{port}", node.host));
            }
        });
        Stored { cluster, _turn: turn }
    }

    /// Nodes with the files of an archive, not started yet.
    pub async fn unpack(count: u64, archive: &Path) -> Stored {
        let stored = Stored::empty(count).await;
        let mut tar = Command::new("tar");
        finish(tar.arg("-C").arg(stored.cluster.root()).arg("--no-same-owner").arg("-xzf").arg(archive)).ok();
        stored
    }

    /// Writes these directories of the stopped cluster to an archive.
    pub fn pack(&self, directories: &[&str], archive: &Path) {
        let mut tar = Command::new("tar");
        tar.arg("-C").arg(self.cluster.root()).args(["--exclude=LOG*", "--owner=0", "--group=0", "--numeric-owner"]);
        finish(tar.arg("-czf").arg(archive).args(directories)).ok();
    }

    /// Runs a script of this directory like a command of a dialogue. It must succeed.
    pub fn run_script(&self, script: &str, argument: &str) {
        let said = ask(&self.cluster, &format!("'{}' {argument} 2>&1", records().join(script).display()));
        assert!(!said.lines().last().is_some_and(|line| line.starts_with("exit ")), "{said}");
    }

    /// Gives the nodes [`SLOW_TIMERS`] if they are cargo's unoptimised binary.
    pub fn slow_down_timers(&mut self) {
        if binary_path() == Path::new(env!("CARGO_BIN_EXE_trivet")) {
            for id in self.cluster.ids() {
                self.cluster.node_mut(id).settings.extend(SLOW_TIMERS.map(String::from));
            }
        }
    }

    /// Starts all nodes, without waiting for them.
    pub fn start(&mut self) {
        for id in self.cluster.ids() {
            self.cluster.start(id);
        }
    }

    /// Stops all nodes, which must end cleanly.
    pub fn stop(&mut self) {
        for id in self.cluster.ids() {
            assert_eq!(self.cluster.stop(id), 0, "node {id} must stop cleanly");
        }
    }
}

/// The probe does not listen: a child that another thread is starting holds a copy of it for a moment, and a listening
/// copy would block the port.
fn assert_free(address: &str) {
    let probe = TcpSocket::new_v4().expect("a socket");
    probe.set_reuseaddr(true).expect("a socket takes this option");
    if let Err(error) = probe.bind(address.parse().expect("an address")) {
        panic!("{address} is in use ({error}): stop what listens there");
    }
}

async fn turn() -> TcpListener {
    let deadline = Instant::now() + TURN_WITHIN;
    loop {
        match TcpListener::bind(TURN) {
            Ok(listener) => return listener,
            Err(error) if Instant::now() > deadline => {
                panic!("{TURN:?} stays in use ({error}): stop what listens there")
            }
            Err(_) => tokio::time::sleep(Duration::from_millis(100)).await,
        }
    }
}
