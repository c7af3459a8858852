//! Divides the file descriptors of the process, so that connections cannot take those of the storage.
//!
//! | user | share of the limit of open files |
//! |---|---|
//! | the HTTP port, with two descriptors for each connection | a half |
//! | the gRPC port | a quarter |
//! | table files | an eighth |
//! | logs, snapshots and connections to other nodes | an eighth |

use rustix::process::{Resource, getrlimit};

/// The lowest limit of open files with which a node starts.
pub const DESCRIPTORS_MIN: usize = 1_024;
/// Maximum number of connections that clients can occupy on one port. Each costs some tens of KiB.
const CLIENT_CONNECTIONS_MAX: usize = 4_096;
/// Number of further connections of each port, for probes and other nodes.
const RESERVED_CONNECTIONS: usize = 256;

/// The number of files that this process may open.
pub fn limit() -> usize {
    let limit = getrlimit(Resource::Nofile).current;
    limit.and_then(|limit| usize::try_from(limit).ok()).unwrap_or(usize::MAX)
}

/// Maximum number of open connections of one port.
pub fn connections_max() -> usize {
    (limit() / 4).min(CLIENT_CONNECTIONS_MAX + RESERVED_CONNECTIONS)
}

/// How many of a port's `connections` clients can occupy. The others are its reserve.
pub fn for_clients(connections: usize) -> usize {
    connections * CLIENT_CONNECTIONS_MAX / (CLIENT_CONNECTIONS_MAX + RESERVED_CONNECTIONS)
}

/// Maximum number of table files that the storage may keep open.
pub fn table_files_max() -> usize {
    limit() / 8
}
