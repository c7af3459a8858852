//! Options of a client.

use std::time::Duration;

use trivet_wire::{AccessToken, Tls};

/// Longest timeout. A longer one, such as `Duration::MAX`, would overflow the deadline.
pub(crate) const TIMEOUT_MAX: Duration = Duration::from_secs(365 * 86_400);

/// Selects the replica that answers reads. How fresh the response must be depends only on the read's level. A replica
/// that cannot prove this freshness forwards the read to the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum ReadFrom {
    /// The leader. Only reads with the level `any` or `max_age` are spread over all replicas.
    #[default]
    Leader,
    /// The replica with the lowest latency in the client's zone. If there is none in that zone, the one with the lowest
    /// latency of all. The client occasionally reads from the other replicas to measure their latency.
    Nearest,
    /// The replica with the fewest calls of this client in flight.
    LeastLoaded,
}

/// Options of a client. The defaults suit most programs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// Timeout of a data call, including all retries. The default is five seconds. An election takes about two seconds,
    /// so with a much shorter timeout, calls fail during elections.
    pub deadline: Duration,
    /// Timeout of an administrative operation, such as creating a table or computing a checksum.
    pub admin_deadline: Duration,
    /// If true (the default), sends calls in batches over one stream per node. If false, sends each call as a separate
    /// unary call, as clients in other languages do. At most 256 of these are in progress, and further ones wait.
    pub pipelined: bool,
    /// Selects the replica that answers reads. [`Table::read_from`](crate::Table::read_from) overrides it for one
    /// handle.
    pub read_from: ReadFrom,
    /// The client's zone, for [`ReadFrom::Nearest`].
    pub zone: Option<String>,
    /// Memory for a near cache, in bytes. It answers reads of keys with the level `max_age` from recent answers,
    /// as long as these are young enough, without asking the cluster. The default is 0: no cache.
    pub near_cache_bytes: usize,
    /// If true (the default), callers that read the same key at the same time share their reads. Each answer is as fresh
    /// as without sharing. Only pipelined clients share reads.
    pub share_reads: bool,
    /// Connects with TLS, and perhaps with a client certificate. The default is plaintext.
    pub tls: Option<Tls>,
    /// The token that proves the client's identity. It needs `tls`.
    pub token: Option<AccessToken>,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            deadline: Duration::from_secs(5),
            admin_deadline: Duration::from_secs(30),
            pipelined: true,
            read_from: ReadFrom::default(),
            zone: None,
            near_cache_bytes: 0,
            share_reads: true,
            tls: None,
            token: None,
        }
    }
}
