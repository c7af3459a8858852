//! The flags of `trivet serve`.
//!
//! Every configuration key can be set by a flag, by an environment variable or in the configuration file. A flag
//! overrides the environment, which overrides the file, which overrides the default. Common keys have a flag of their
//! own; `--set` sets the others.

use std::path::PathBuf;

use toml::Value;

/// Runs a node.
///
/// A node with an empty data directory needs `--found` or `--join`. To create a cluster, start its first nodes with the
/// same `--found` list. To add a node to a running cluster, start it with `--join` and the addresses of some of the
/// cluster's nodes. A node that is already a member needs neither; it uses the addresses only to find the other nodes.
///
/// Every key of the configuration file can also be set by an environment variable: TRIVET_ and the key in capitals,
/// such as TRIVET_ID or TRIVET_LOG_LEVEL.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct Flags {
    /// Configuration file (TOML) [env: TRIVET_CONFIG]
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Id of this node: a number that is unique in the cluster and never changes
    // The maximum is the largest integer that a TOML file can contain.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..=i64::MAX as u64))]
    pub id: Option<u64>,
    /// Data directory of this node; no other node may use it
    #[arg(long, value_name = "DIRECTORY")]
    pub data: Option<PathBuf>,
    /// Address to serve gRPC on
    #[arg(long, value_name = "HOST:PORT")]
    pub listen: Option<String>,
    /// Address at which other nodes and clients reach the gRPC port [default: the address of --listen]
    #[arg(long, value_name = "HOST:PORT")]
    pub advertise: Option<String>,
    /// Address to serve the console, metrics, health checks and data on, over HTTP
    #[arg(long, value_name = "HOST:PORT")]
    pub http: Option<String>,
    /// Failure zone of this node, such as a rack; the replicas of a shard are placed in different zones
    #[arg(long, value_name = "NAME")]
    pub zone: Option<String>,
    /// Create a cluster with these nodes, including this one; use the same list on each of them
    #[arg(long, value_name = "ID=HOST:PORT", value_delimiter = ',', conflicts_with = "join")]
    pub found: Option<Vec<String>>,
    /// Join the cluster of these nodes; a member uses them to find the others if addresses have changed
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',')]
    pub join: Option<Vec<String>>,
    /// Join as a hot spare, which gets no replicas until it has to replace those of a lost or draining node
    #[arg(long, conflicts_with = "found")]
    pub spare: bool,
    /// Directory with ca.crt, tls.crt and tls.key from `trivet cert node`; turns on TLS and authentication
    #[arg(long, value_name = "DIRECTORY", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub tls: Option<String>,
    /// Serve every caller without TLS, although other machines can reach this node
    #[arg(long, env = "TRIVET_INSECURE", value_parser = clap::builder::BoolishValueParser::new())]
    pub insecure: bool,
    /// Memory for blocks that were read from disk, in MiB
    #[arg(long, value_name = "MIB")]
    pub block_cache_mb: Option<u64>,
    /// Memory for rows that were read lately, in MiB; 0 turns this cache off
    #[arg(long, value_name = "MIB")]
    pub row_cache_mb: Option<u64>,
    /// Memory for writes that are not in a sorted file yet, in MiB; further writes wait when it is full
    #[arg(long, value_name = "MIB")]
    pub write_buffer_mb: Option<u64>,
    /// Number of worker threads; 0 means one per core
    #[arg(long, value_name = "N")]
    pub worker_threads: Option<u64>,
    /// Log level: error, warn, info, or a filter such as `info,trivet::raft=warn`
    #[arg(long, value_name = "LEVEL")]
    pub log_level: Option<String>,
    /// Log format: text or json
    #[arg(long, value_name = "FORMAT")]
    pub log_format: Option<String>,
    /// Set any other key, for example `--set timers.heartbeat_ms=100`
    #[arg(long, value_name = "KEY=VALUE")]
    pub set: Vec<String>,
    /// Print the effective configuration and exit; exits with 2 and names the key if a value is invalid
    #[arg(long)]
    pub check_config: bool,
}

impl Flags {
    /// Returns the flags that were given, as (key, flag, value).
    pub(super) fn given(&self) -> Vec<(&'static str, &'static str, Value)> {
        let text = |value: &Option<String>| value.clone().map(Value::String);
        let count = |value: Option<u64>| value.map(|n| Value::Integer(i64::try_from(n).unwrap_or(i64::MAX)));
        let list = |value: &Option<Vec<String>>| {
            value.as_ref().map(|items| Value::Array(items.iter().cloned().map(Value::String).collect()))
        };
        let data = self.data.as_ref().map(|path| Value::String(path.to_string_lossy().into_owned()));

        [
            ("id", "--id", count(self.id)),
            ("data", "--data", data),
            ("listen", "--listen", text(&self.listen)),
            ("advertise", "--advertise", text(&self.advertise)),
            ("http", "--http", text(&self.http)),
            ("zone", "--zone", text(&self.zone)),
            ("found", "--found", list(&self.found)),
            ("join", "--join", list(&self.join)),
            ("join_as", "--spare", self.spare.then(|| "spare".into())),
            ("tls.dir", "--tls", text(&self.tls)),
            ("tls.plaintext", "--insecure", self.insecure.then(|| "accept".into())),
            ("block_cache_mb", "--block-cache-mb", count(self.block_cache_mb)),
            ("row_cache_mb", "--row-cache-mb", count(self.row_cache_mb)),
            ("write_buffer_mb", "--write-buffer-mb", count(self.write_buffer_mb)),
            ("worker_threads", "--worker-threads", count(self.worker_threads)),
            ("log.level", "--log-level", text(&self.log_level)),
            ("log.format", "--log-format", text(&self.log_format)),
        ]
        .into_iter()
        .filter_map(|(key, flag, value)| Some((key, flag, value?)))
        .collect()
    }
}
