//! The configuration of a node.
//!
//! [`Config`] contains every key, with its default if it was not set. It also defines the format of the configuration
//! file; an unknown key is an error. `layers.rs` merges file, environment and flags. `validation` checks the merged
//! values once, so an invalid value gives the same message wherever it was set.

mod checks;
mod load;
pub(super) mod memory;
mod validation;

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use trivet_base::catalog::NodeState;
use trivet_base::types::{Limits, NodeId};

pub use self::checks::SelfChecks;
use self::load::{Balance, Overload};
use self::validation::founder;
pub(super) use self::validation::is_unspecified;
use super::links::Links;
use super::tls::{Audit, Tls};
use crate::ops::logs;
use crate::rest::HttpData;

/// Ten minutes. A machine has usually restarted by then, and copying its data costs more than waiting.
const REPLACE_LOST_MS_DEFAULT: u64 = 600_000;

/// A node's configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The node's id, unique in the cluster. Required, at least 1.
    pub id: NodeId,
    /// The data directory. Required.
    pub data: PathBuf,
    /// The address to serve gRPC on, `host:port`.
    pub listen: String,
    /// The address at which clients and other nodes reach the gRPC port; if empty, the same as `listen`.
    pub advertise: String,
    /// The address to serve the console, metrics, health checks and data on, over HTTP, `host:port`.
    pub http: String,
    /// Further host names under which the console, the metrics and the data routes answer without TLS. IP addresses,
    /// `localhost`, and the hosts of `http` and `advertise` need no entry.
    pub http_hosts: Vec<String>,
    /// Whether the HTTP port serves data and administration, also to the console: `on`, `off`, or `auto` for only over
    /// TLS with enforced authentication, or if `http` is a loopback address and the request shows no sign of a proxy.
    pub http_data: HttpData,
    /// The tables and views whose rows shared caches, such as a CDN, may store and give to any caller. A name may end
    /// with `*`.
    pub http_public_tables: Vec<String>,
    /// IP addresses or networks, such as `10.0.0.0/24`, of proxies that name their callers in `X-Forwarded-For`. Rules,
    /// the limit of failed logins and the audit log then use that address.
    pub trusted_proxies: Vec<String>,
    /// The failure zone, such as a rack. Replicas of a shard are placed in different zones. May be empty.
    pub zone: String,
    /// The initial nodes of a new cluster, `id=host:port` each. A node that is already a member uses the addresses only
    /// to find the other nodes.
    pub found: Vec<String>,
    /// Nodes of the cluster to join, `host:port` each. A node that is already a member uses the addresses only to find
    /// the other nodes.
    pub join: Vec<String>,
    /// The state of a node that joins a cluster for the first time: `serving` or `spare`. Later starts ignore it.
    pub join_as: NodeState,
    /// The memory budget of the node, in MiB, from which all caches get their sizes. 0 means three quarters of the
    /// memory of the machine or cgroup.
    pub memory_mb: u64,
    /// Memory for blocks that were read from disk, in MiB. `trivet serve` defaults to a share of `memory_mb`.
    pub block_cache_mb: u64,
    /// Memory for recently read rows, in MiB; 0 for none. `trivet serve` defaults to a share of `memory_mb`.
    pub row_cache_mb: u64,
    /// Memory for writes that RocksDB has not flushed to a file yet, in MiB. When it is full, further writes wait.
    /// `trivet serve` defaults to a share of `memory_mb`, up to 128.
    pub write_buffer_mb: u64,
    /// Number of worker threads; 0 means one per core. If other processes keep the cores busy, fewer threads need
    /// less processor time for each call.
    pub worker_threads: u64,
    /// The node's log output.
    pub log: Log,
    /// The export of traces.
    pub trace: Trace,
    /// Intervals and time limits.
    pub timers: Timers,
    /// When shards are split and merged automatically.
    pub split: Split,
    /// When shards share the log of a carrier.
    pub carriers: Carriers,
    /// How fast replicas move.
    pub balance: Balance,
    /// When the node refuses calls.
    pub overload: Overload,
    /// Automatic verification of views.
    pub views: Views,
    /// The checks that the node runs in the background.
    pub checks: SelfChecks,
    /// Limits of requests.
    pub limits: Limits,
    /// TLS, which also turns on authentication.
    pub tls: Tls,
    /// The audit log.
    pub audit: Audit,
    /// The link runner of this node.
    pub links: Links,
}

/// Automatic verification of views: the node compares them with their sources in the background.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Views {
    /// The share of one thread's time that verification may use, in percent; 0 turns it off.
    pub scrub_percent: u64,
    /// Time from the end of a verification to the start of the next one, in milliseconds.
    pub scrub_every_ms: u64,
}

impl Default for Views {
    fn default() -> Views {
        Views { scrub_percent: 5, scrub_every_ms: 600_000 }
    }
}

/// When shards are split and merged automatically. The configuration of the node that leads shard 0 applies to the
/// whole cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Split {
    /// Split a shard that is larger than this, in MiB.
    pub mb: u64,
    /// Split a shard that serves more requests per second than this for some time, if a split helps.
    pub requests_per_second: u64,
    /// Time, in milliseconds, after which two adjacent small shards are merged. Both together must stay below a quarter
    /// of the limits for splitting during this time. Only shards that were split automatically are merged.
    pub merge_after_ms: u64,
}

impl Default for Split {
    fn default() -> Split {
        Split { mb: 256, requests_per_second: 40_000, merge_after_ms: 3_600_000 }
    }
}

/// When shards share the log of a carrier. The configuration of the node that leads shard 0 applies to the whole
/// cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Carriers {
    /// Time, in milliseconds, for which a shard must not have changed before it joins a carrier. With 0, every shard
    /// has a Raft group of its own, and the guests of existing carriers leave.
    pub gather_after_ms: u64,
}

impl Default for Carriers {
    fn default() -> Carriers {
        Carriers { gather_after_ms: 2_000 }
    }
}

/// The node's log output.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Log {
    /// `error`, `warn`, `info`, or directives such as `info,trivet::raft=warn`.
    pub level: String,
    /// The format of a log line.
    pub format: logs::Format,
    /// A call that takes this many milliseconds enters the slow log; 0 turns the slow log off.
    pub slow_ms: u64,
}

/// The export of traces.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Trace {
    /// `host:port` of an OpenTelemetry collector (OTLP over gRPC); if empty, the node exports nothing.
    pub endpoint: String,
    /// One in this many calls without a trace context begins a trace; 0 means none.
    pub sample_one_in: u64,
}

impl Default for Trace {
    fn default() -> Trace {
        Trace { endpoint: String::new(), sample_one_in: 10_000 }
    }
}

/// Intervals and time limits, all in milliseconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Timers {
    /// How often a leader sends heartbeats to its followers.
    pub heartbeat_ms: u64,
    /// Shortest time that a follower without a leader waits before it campaigns; the actual time is random. Must be at
    /// least one and a half heartbeat intervals.
    pub election_min_ms: u64,
    /// Longest time that a follower without a leader waits before it campaigns. A follower also waits this long for a
    /// silent leader before it considers the leader lost.
    pub election_max_ms: u64,
    /// How long a stopping node keeps serving after `/readyz` fails, so that load balancers notice it. The node waits
    /// only if two checks of its readiness have passed within the last 70 seconds.
    pub stop_delay_ms: u64,
    /// How long calls in flight may take to finish when the node is stopping.
    pub drain_ms: u64,
    /// How long a node may be unreachable before its replicas are rebuilt on other nodes.
    pub replace_lost_ms: u64,
}

impl Default for Config {
    fn default() -> Config {
        Config {
            id: NodeId(0),
            data: PathBuf::new(),
            listen: "127.0.0.1:7401".into(),
            advertise: String::new(),
            http: "127.0.0.1:7501".into(),
            http_hosts: Vec::new(),
            http_data: HttpData::Auto,
            http_public_tables: Vec::new(),
            trusted_proxies: Vec::new(),
            zone: String::new(),
            found: Vec::new(),
            join: Vec::new(),
            join_as: NodeState::Serving,
            memory_mb: 0,
            block_cache_mb: 64,
            row_cache_mb: 64,
            write_buffer_mb: 128,
            worker_threads: 0,
            log: Log::default(),
            trace: Trace::default(),
            timers: Timers::default(),
            split: Split::default(),
            carriers: Carriers::default(),
            balance: Balance::default(),
            overload: Overload::default(),
            views: Views::default(),
            checks: SelfChecks::default(),
            limits: Limits::default(),
            tls: Tls::default(),
            audit: Audit::default(),
            links: Links::default(),
        }
    }
}

impl Default for Log {
    fn default() -> Log {
        Log { level: "info".into(), format: logs::Format::Text, slow_ms: 300 }
    }
}

impl Default for Timers {
    fn default() -> Timers {
        Timers {
            heartbeat_ms: 400,
            election_min_ms: 600,
            election_max_ms: 1_000,
            stop_delay_ms: 5_000,
            drain_ms: 10_000,
            replace_lost_ms: REPLACE_LOST_MS_DEFAULT,
        }
    }
}

impl Config {
    /// The initial nodes of a new cluster. Their entries have been checked already.
    pub fn founders(&self) -> BTreeMap<NodeId, String> {
        self.found.iter().filter_map(|entry| founder(entry).ok()).collect()
    }

    /// Returns the number of worker threads for a machine with this many cores.
    pub fn workers(&self, cores: usize) -> usize {
        match self.worker_threads {
            0 => cores.max(1),
            // The value is at most WORKER_THREADS_MAX, so it fits into a `usize`.
            n => n as usize,
        }
    }

    /// Sets the keys whose defaults depend on other keys.
    pub(super) fn complete(&mut self) {
        if self.advertise.is_empty() {
            self.advertise.clone_from(&self.listen);
        }
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::split_address;

    use super::*;

    fn good() -> Config {
        let mut config = Config { id: NodeId(1), data: "/somewhere".into(), ..Config::default() };
        config.complete();
        config
    }

    fn why_not(change: impl FnOnce(&mut Config)) -> Vec<String> {
        let mut config = good();
        change(&mut config);
        config.problems().into_iter().map(|problem| format!("{}: {}", problem.key, problem.message)).collect()
    }

    #[test]
    fn a_node_configuration_requires_only_id_and_data_directory() {
        assert_eq!(good().problems(), []);
        assert_eq!(good().advertise, good().listen);
        let keys: Vec<_> = Config::default().problems().into_iter().map(|problem| problem.key).collect();
        assert_eq!(keys, ["id", "data", "advertise"], "advertise is empty until the config is completed");
    }

    #[test]
    fn configured_addresses_must_have_host_and_port() {
        assert_eq!(split_address("127.0.0.1:7401"), Ok(("127.0.0.1", 7401)));
        assert_eq!(split_address("[::1]:7401"), Ok(("::1", 7401)));
        assert_eq!(split_address("node-1.example:0"), Ok(("node-1.example", 0)));
        for wrong in
            ["", "7401", ":7401", "localhost", "localhost:", "localhost:99999", "::1:7401", "http://x:1", "a b:1"]
        {
            assert!(split_address(wrong).is_err(), "{wrong}");
        }
        assert_eq!(why_not(|c| c.listen = "x".into()), ["listen: `x` is not an address of the form host:port"]);
        assert!(
            why_not(|c| c.advertise = "0.0.0.0:7401".into())[0]
                .starts_with("advertise: others cannot connect to `0.0.0.0`")
        );
        assert!(
            why_not(|c| c.advertise = "[::]:7401".into())[0].starts_with("advertise: others cannot connect to `::`")
        );
    }

    #[test]
    fn the_list_of_initial_nodes_must_contain_this_node_with_its_own_address() {
        let list = |entries: &[&str]| entries.iter().map(|e| e.to_string()).collect::<Vec<_>>();
        assert_eq!(why_not(|c| c.found = list(&["1=127.0.0.1:7401", "2=127.0.0.1:7402"])), [] as [String; 0]);
        let mut config = good();
        config.found = list(&["1=127.0.0.1:7401", " 2 = b:7402"]);
        assert_eq!(
            config.founders(),
            BTreeMap::from([(NodeId(1), "127.0.0.1:7401".into()), (NodeId(2), "b:7402".into())])
        );

        assert_eq!(why_not(|c| c.found = list(&["2=b:1"])), ["found: must include this node as `1=127.0.0.1:7401`"]);
        assert_eq!(
            why_not(|c| c.found = list(&["1=b:1"])),
            ["found: says that node 1 is at b:1, but this node advertises 127.0.0.1:7401"]
        );
        assert_eq!(
            why_not(|c| c.found = list(&["1=127.0.0.1:7401", "2=127.0.0.1:7401", "2=c:1", "x=d:1", "0=e:1", "3=f:0"])),
            [
                "found: two nodes have the address 127.0.0.1:7401",
                "found: node 2 is listed twice",
                "found: `x=d:1` is not of the form id=host:port",
                "found: `0=e:1` has the node id 0: ids start at 1",
                "found: `f:0` has port 0: give the port that the node listens on",
            ]
        );
        let both = why_not(|c| (c.found, c.join) = (list(&["1=127.0.0.1:7401"]), list(&["b:1"])));
        assert_eq!(both, ["join: `found` and `join` exclude each other: a node either creates a cluster or joins one"]);
    }

    #[test]
    fn configuration_values_out_of_range_are_rejected() {
        assert_eq!(why_not(|c| c.block_cache_mb = 1), ["block_cache_mb: is 1, must be from 8 to 1048576"]);
        assert_eq!(
            why_not(|c| c.timers.heartbeat_ms = 401),
            ["timers.election_min_ms: is 600, must be from 602 (one and a half times timers.heartbeat_ms) to 60000"]
        );
        assert_eq!(why_not(|c| (c.timers.heartbeat_ms, c.timers.election_min_ms) = (401, 602)), [] as [String; 0]);
        assert_eq!(
            why_not(|c| (c.timers.election_min_ms, c.timers.election_max_ms) = (60_001, 70_000)),
            ["timers.election_min_ms: is 60001, must be from 600 (one and a half times timers.heartbeat_ms) to 60000"]
        );
        assert_eq!(
            why_not(|c| c.limits.value_bytes_max = 5 << 20),
            ["limits.value_bytes_max: is 5242880, must be from 1 to 4194304"]
        );
        assert!(why_not(|c| c.log.level = "trivet=loud".into())[0].starts_with("log.level: "));
        for wrong in ["localhost", "https://localhost:4317", "localhost:0", "localhost:4318/v1/traces"] {
            assert!(why_not(|c| c.trace.endpoint = wrong.into())[0].starts_with("trace.endpoint: "), "{wrong}");
        }
        assert!(why_not(|c| c.zone = "z".repeat(65))[0].starts_with("zone: "));
    }

    #[test]
    fn only_a_node_that_joins_can_begin_as_a_spare() {
        assert_eq!(why_not(|c| c.join_as = NodeState::Spare), [""; 0]);
        assert_eq!(why_not(|c| c.join_as = NodeState::Draining), ["join_as: must be serving or spare"]);
        let founder = why_not(|c| (c.join_as, c.found) = (NodeState::Spare, vec![format!("1={}", c.advertise)]));
        assert_eq!(founder, ["join_as: an initial member cannot be a spare: start the node with --join"]);
    }

    #[test]
    fn worker_threads_default_to_one_per_core() {
        let mut config = good();
        assert_eq!([1, 2, 4, 32].map(|cores| config.workers(cores)), [1, 2, 4, 32]);
        config.worker_threads = 3;
        assert_eq!(config.workers(2), 3);
    }
}
