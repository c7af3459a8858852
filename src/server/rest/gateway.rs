//! The state that all data routes share.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};
use trivet_base::access;
use trivet_node::security::Peer;

use crate::service::InProcess;

/// Whether the HTTP port serves data and administration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HttpData {
    /// Only over TLS, or if the port listens on a loopback address. Operators often expose the port for metrics alone.
    Auto,
    /// Always.
    On,
    /// Never.
    Off,
}

/// The gRPC services of a node, and the settings of the data routes.
pub struct Gateway {
    pub(super) services: InProcess,
    setting: HttpData,
    on_loopback: bool,
    public_tables: Vec<String>,
}

impl Gateway {
    /// The gateway of the HTTP port at `address`. `public_tables` are names or patterns, as in grants.
    pub fn new(services: InProcess, address: SocketAddr, setting: HttpData, public_tables: Vec<String>) -> Gateway {
        Gateway { services, setting, on_loopback: address.ip().to_canonical().is_loopback(), public_tables }
    }

    /// Whether the settings let this peer use the data routes.
    pub fn is_open_to(&self, peer: &Peer) -> bool {
        match self.setting {
            HttpData::Auto => self.on_loopback || peer.tls,
            HttpData::On => true,
            HttpData::Off => false,
        }
    }

    /// Whether shared caches may store the rows of this table.
    pub(super) fn is_public(&self, table: &str) -> bool {
        self.public_tables.iter().any(|pattern| access::matches(pattern, table))
    }
}
