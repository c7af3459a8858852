//! The state that all data routes share.

use std::net::SocketAddr;

use axum::http::{HeaderMap, Version};
use serde::{Deserialize, Serialize};
use trivet_base::access;
use trivet_node::security::Peer;

use crate::service::{AnswerBudget, InProcess};

/// Headers that reverse proxies add to a request.
const PROXY_HEADERS: [&str; 4] = ["x-forwarded-for", "forwarded", "x-real-ip", "via"];

/// Whether the HTTP port serves data and administration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HttpData {
    /// Only over TLS with enforced authentication, or on a loopback address for requests that show no sign of a proxy.
    /// Operators often expose the port for metrics alone.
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

    /// Whether the settings let a request of this peer use the data routes.
    pub fn is_open_to(&self, peer: &Peer, version: Version, headers: &HeaderMap) -> bool {
        match self.setting {
            HttpData::Auto => {
                (self.on_loopback && !is_proxied(version, headers)) || (peer.tls && self.services.enforces_roles())
            }
            HttpData::On => true,
            HttpData::Off => false,
        }
    }

    /// The memory of the answers that wait for their readers.
    pub fn answers(&self) -> &AnswerBudget {
        self.services.answers()
    }

    /// Whether shared caches may store the rows of this table.
    pub(super) fn is_public(&self, table: &str) -> bool {
        self.public_tables.iter().any(|pattern| access::matches(pattern, table))
    }
}

/// Whether a request seems to have passed a reverse proxy. By default, nginx adds no header, but uses HTTP/1.0.
fn is_proxied(version: Version, headers: &HeaderMap) -> bool {
    version == Version::HTTP_10 || PROXY_HEADERS.iter().any(|name| headers.contains_key(*name))
}
