//! Checks the values of a configuration, wherever they were set.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use trivet_base::catalog::NodeState;
use trivet_base::types::{NodeId, check_table_name, split_address, split_target};
use trivet_node::monitor::Collector;
use trivet_node::security::TrustedProxies;

use super::load::Overload;
use super::{Config, memory};
use crate::ops::logs;

/// An invalid value and the reason.
#[derive(Debug, PartialEq)]
pub(crate) struct InvalidValue {
    pub key: &'static str,
    pub message: String,
}

/// With less memory, RocksDB spends its time on evicting and flushing.
const BLOCK_CACHE_MB_MIN: u64 = 8;
const WRITE_BUFFER_MB_MIN: u64 = 4;
/// Upper bound of all memory sizes: one TiB. The intended machines have less, and sizes in bytes stay far from an
/// overflow.
pub(super) const MEMORY_MB_MAX: u64 = 1 << 20;
const WORKER_THREADS_MAX: u64 = 1_024;
const ZONE_BYTES_MAX: usize = 64;
/// For smaller shards, the cost of a shard exceeds the benefit of a split.
const SPLIT_MB_MIN: u64 = 1;
const SPLIT_REQUESTS_MIN: u64 = 10;
/// One minute. A failover must not wait longer.
const ELECTION_MIN_MS_MAX: u64 = 60_000;
/// With a shorter time, a merge would undo a split whose effect is not visible yet. The maximum is a month.
const MERGE_AFTER_MS_MIN: u64 = 1_000;
const MERGE_AFTER_MS_MAX: u64 = 31 * 24 * 3_600_000;
const MOVES_MAX: u64 = 256;
const SNAPSHOT_MB_PER_SECOND_MAX: u64 = 4_096;
/// The pipeline of one client can have this many calls in progress.
const CALLS_MIN: u64 = 1_024;
const SCRUB_PERCENT_MAX: u64 = 50;
/// A shorter pause would mean continuous verification.
const SCRUB_EVERY_MS_MIN: u64 = 1_000;
const SCRUB_EVERY_MS_MAX: u64 = 31 * 24 * 3_600_000;
/// With a shorter time, a node that only pauses would be treated as lost. The maximum is a month.
const REPLACE_LOST_MS_MIN: u64 = 5_000;
const REPLACE_LOST_MS_MAX: u64 = 31 * 24 * 3_600_000;
/// Ten minutes. A stop that takes longer is a hang.
const DRAIN_MS_MAX: u64 = 600_000;
/// Upper bounds of the configurable limits. They ensure that many keys fit into an index block, and that a batch fits
/// into a log entry and a gRPC message.
const KEY_BYTES_CEILING: usize = 64 << 10;
const BATCH_BYTES_CEILING: usize = 32 << 20;
const COUNT_CEILING: usize = 1 << 20;

impl Config {
    /// Returns all invalid values.
    pub(crate) fn problems(&self) -> Vec<InvalidValue> {
        let mut found = Vec::new();
        let mut problem = |key, message: String| found.push(InvalidValue { key, message });

        self.check_identity(&mut problem);
        for (key, why) in self.bootstrap_problems() {
            problem(key, why);
        }
        self.check_ranges(&mut problem);
        self.check_texts(&mut problem);
        found
    }

    /// Checks the keys that say which node this is and where it runs.
    fn check_identity(&self, problem: &mut impl FnMut(&'static str, String)) {
        if self.id.0 == 0 {
            problem("id", "is required: the id of this node, at least 1 and unique in the cluster".into());
        }
        if self.data.as_os_str().is_empty() {
            problem("data", "is required: the directory for the data of this node".into());
        }

        for (key, value) in [("listen", &self.listen), ("advertise", &self.advertise), ("http", &self.http)] {
            match split_address(value) {
                // An empty `advertise` was replaced by `listen`. Report an invalid `listen` only once.
                Err(_) if key == "advertise" && self.advertise == self.listen => {}
                Err(why) => problem(key, why),
                Ok((host, _)) if key == "advertise" && is_unspecified(host) => {
                    problem(
                        key,
                        format!(
                            "others cannot connect to `{host}`: set an address of this machine (default: `listen`)"
                        ),
                    );
                }
                Ok(_) => {}
            }
        }

        if self.zone.len() > ZONE_BYTES_MAX || self.zone.chars().any(char::is_control) {
            problem("zone", format!("must be at most {ZONE_BYTES_MAX} bytes of printable text"));
        }
        match self.join_as {
            NodeState::Draining => problem("join_as", "must be serving or spare".into()),
            NodeState::Spare if !self.found.is_empty() => {
                problem("join_as", "an initial member cannot be a spare: start the node with --join".into());
            }
            NodeState::Serving | NodeState::Spare => {}
        }
    }

    /// Checks that each number lies within its bounds.
    fn check_ranges(&self, problem: &mut impl FnMut(&'static str, String)) {
        let timers = &self.timers;
        // A follower campaigns after a silence of at least `election_max` plus `election_min`. With these bounds, that
        // is more than three heartbeat intervals. So two lost heartbeats and a late third one start no election.
        let election_min_ms = timers.heartbeat_ms.saturating_mul(3).div_ceil(2)..=ELECTION_MIN_MS_MAX;
        if !election_min_ms.contains(&timers.election_min_ms) {
            let is = timers.election_min_ms;
            let low = election_min_ms.start();
            let high = election_min_ms.end();
            let why = format!("is {is}, must be from {low} (one and a half times timers.heartbeat_ms) to {high}");
            problem("timers.election_min_ms", why);
        }

        let mut within = |key, value: u64, low: u64, high: u64| {
            if value < low || value > high {
                problem(key, format!("is {value}, must be from {low} to {high}"));
            }
        };
        if self.memory_mb != 0 {
            within("memory_mb", self.memory_mb, memory::BUDGET_MB_MIN, MEMORY_MB_MAX);
        }
        within("block_cache_mb", self.block_cache_mb, BLOCK_CACHE_MB_MIN, MEMORY_MB_MAX);
        within("row_cache_mb", self.row_cache_mb, 0, MEMORY_MB_MAX);
        within("write_buffer_mb", self.write_buffer_mb, WRITE_BUFFER_MB_MIN, MEMORY_MB_MAX);
        within("worker_threads", self.worker_threads, 0, WORKER_THREADS_MAX);
        within("timers.heartbeat_ms", timers.heartbeat_ms, 10, 10_000);
        within("timers.election_max_ms", timers.election_max_ms, timers.election_min_ms.saturating_add(50), 120_000);
        within("timers.stop_delay_ms", timers.stop_delay_ms, 0, DRAIN_MS_MAX);
        within("timers.drain_ms", timers.drain_ms, 0, DRAIN_MS_MAX);
        within("timers.replace_lost_ms", timers.replace_lost_ms, REPLACE_LOST_MS_MIN, REPLACE_LOST_MS_MAX);

        within("split.mb", self.split.mb, SPLIT_MB_MIN, MEMORY_MB_MAX);
        within("split.merge_after_ms", self.split.merge_after_ms, MERGE_AFTER_MS_MIN, MERGE_AFTER_MS_MAX);
        within("carriers.gather_after_ms", self.carriers.gather_after_ms, 0, MERGE_AFTER_MS_MAX);
        within("balance.moves_max", self.balance.moves_max, 1, MOVES_MAX);
        within("balance.snapshot_mb_per_second", self.balance.snapshot_mb_per_second, 1, SNAPSHOT_MB_PER_SECOND_MAX);
        within("overload.calls_max", self.overload.calls_max, CALLS_MIN, Overload::default().calls_max);
        within("views.scrub_percent", self.views.scrub_percent, 0, SCRUB_PERCENT_MAX);
        within("views.scrub_every_ms", self.views.scrub_every_ms, SCRUB_EVERY_MS_MIN, SCRUB_EVERY_MS_MAX);
        within("checks.replicas_percent", self.checks.replicas_percent, 0, SCRUB_PERCENT_MAX);
        within("checks.replicas_every_ms", self.checks.replicas_every_ms, SCRUB_EVERY_MS_MIN, SCRUB_EVERY_MS_MAX);
        within("checks.canary_every_ms", self.checks.canary_every_ms, 0, SCRUB_EVERY_MS_MAX);
        within("split.requests_per_second", self.split.requests_per_second, SPLIT_REQUESTS_MIN, u64::MAX);

        let limits = &self.limits;
        let mut size = |key, value: usize, low: usize, high: usize| within(key, value as u64, low as u64, high as u64);
        size("limits.key_bytes_max", limits.key_bytes_max, 16, KEY_BYTES_CEILING);
        size("limits.value_bytes_max", limits.value_bytes_max, 1, limits.batch_bytes_max);
        size("limits.batch_operations_max", limits.batch_operations_max, 1, COUNT_CEILING);
        size("limits.batch_bytes_max", limits.batch_bytes_max, limits.key_bytes_max, BATCH_BYTES_CEILING);
        size("limits.page_rows_max", limits.page_rows_max, 1, COUNT_CEILING);
        size("limits.page_bytes_max", limits.page_bytes_max, 1_024, BATCH_BYTES_CEILING);
        size("limits.batch_get_keys_max", limits.batch_get_keys_max, 1, COUNT_CEILING);
    }

    /// Checks the values that have a syntax of their own, and the paths that need TLS.
    fn check_texts(&self, problem: &mut impl FnMut(&'static str, String)) {
        if let Err(why) = Collector::parse(&self.trace.endpoint) {
            problem("trace.endpoint", why);
        }
        if let Err(why) = TrustedProxies::parse(&self.trusted_proxies) {
            problem("trusted_proxies", why);
        }
        for pattern in &self.http_public_tables {
            if pattern != "*" && check_table_name(pattern.strip_suffix('*').unwrap_or(pattern)).is_err() {
                problem(
                    "http_public_tables",
                    format!("`{pattern}` is neither a table's name nor its beginning and `*`"),
                );
            }
        }

        if self.tls.dir.as_os_str().is_empty() && !self.tls.console_dir.as_os_str().is_empty() {
            problem("tls.console_dir", "has no effect without TLS: set tls.dir too".into());
        }
        if let Err(why) = self.links.check_token(!self.tls.dir.as_os_str().is_empty()) {
            problem("links.token_file", why.into());
        }
        if let Err(why) = logs::check(&self.log.level) {
            problem("log.level", why);
        }
    }

    fn bootstrap_problems(&self) -> Vec<(&'static str, String)> {
        let mut found = Vec::new();
        if !self.found.is_empty() && !self.join.is_empty() {
            found.push((
                "join",
                "`found` and `join` exclude each other: a node either creates a cluster or joins one".into(),
            ));
        }
        for entry in &self.join {
            if let Err(why) = peer_address(entry) {
                found.push(("join", why));
            }
        }

        let mut ids = BTreeMap::new();
        let mut addresses = BTreeSet::new();
        for entry in &self.found {
            match founder(entry) {
                Err(why) => found.push(("found", why)),
                Ok((id, address)) => {
                    if !addresses.insert(address.clone()) {
                        found.push(("found", format!("two nodes have the address {address}")));
                    }
                    if ids.insert(id, address).is_some() {
                        found.push(("found", format!("node {} is listed twice", id.0)));
                    }
                }
            }
        }
        // Require only a new node to be in the list. A node that has stored data uses the list just to find the other
        // nodes.
        let is_new = !self.data.join(trivet_storage::STORE).exists();
        if !self.found.is_empty() && self.id.0 != 0 && is_new {
            match ids.get(&self.id) {
                None => found.push(("found", format!("must include this node as `{}={}`", self.id.0, self.advertise))),
                Some(address) if *address != self.advertise => {
                    let why = format!(
                        "says that node {} is at {address}, but this node advertises {}",
                        self.id.0, self.advertise
                    );
                    found.push(("found", why));
                }
                Some(_) => {}
            }
        }
        found
    }
}

/// Whether a host means "every address of this machine". Other machines cannot connect to such an address.
pub(crate) fn is_unspecified(host: &str) -> bool {
    host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified())
}

/// Checks an address to connect to: it must have a port and a host that others can reach.
fn peer_address(text: &str) -> Result<(), String> {
    let (host, _) = split_target(text)?;
    if is_unspecified(host) {
        Err(format!("`{text}` is not the address of one machine: set one that other nodes can reach"))
    } else {
        Ok(())
    }
}

/// Parses `id=host:port`.
pub(super) fn founder(entry: &str) -> Result<(NodeId, String), String> {
    let wrong = || format!("`{entry}` is not of the form id=host:port");
    let (id, address) = entry.split_once('=').ok_or_else(wrong)?;
    let id = id.trim().parse::<u64>().map_err(|_| wrong())?;
    if id == 0 {
        return Err(format!("`{entry}` has the node id 0: ids start at 1"));
    }

    let address = address.trim();
    peer_address(address)?;
    Ok((NodeId(id), address.to_owned()))
}
