//! The configuration of TLS and of the audit log.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use trivet_wire::tls::NODE_NAME;

/// TLS on both ports, and between nodes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tls {
    /// The directory with `ca.crt`, `tls.crt` and `tls.key`; if empty, TLS and authentication are off.
    pub dir: PathBuf,
    /// A directory with a further `tls.crt` and `tls.key` from any authority, such as a public one. The HTTP port
    /// presents this certificate to callers that ask for one of its names.
    pub console_dir: PathBuf,
    /// The DNS name that all node certificates have, and no other certificates.
    pub name: String,
    /// Whether callers without TLS are served. On a node without TLS, `accept` means the same as `--insecure`.
    pub plaintext: Plaintext,
}

/// How a node treats callers without TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Plaintext {
    /// A node with TLS refuses them. A node without TLS starts only on loopback addresses.
    Refuse,
    /// The node serves them until `trivet auth enforce`.
    Accept,
}

/// The audit log of a node with TLS.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Audit {
    /// The file. A relative path begins at the data directory.
    pub file: PathBuf,
}

impl Default for Tls {
    fn default() -> Tls {
        Tls { dir: PathBuf::new(), console_dir: PathBuf::new(), name: NODE_NAME.into(), plaintext: Plaintext::Refuse }
    }
}

impl Default for Audit {
    fn default() -> Audit {
        Audit { file: "audit.log".into() }
    }
}
