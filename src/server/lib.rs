//! The composition root, which starts a node from a configuration and stops it.
//!
//! Promise: if a node cannot start, the process prints the reason in one precise line and exits with 2 for an invalid
//! configuration, or with 1 for any other reason. A node that receives SIGTERM or SIGINT transfers its leaderships,
//! completes the calls in flight, and exits with 0.
//!
//! - [`flags`](Flags), [`layers`](load), [`config`](Config): the configuration from flags, environment and file.
//! - [`running`](start): starts the parts of a node in this order: storage, log writer, node, control, gRPC server. It
//!   binds both ports first, so that a port in use is found before anything is changed. /readyz shows the progress.
//!   Stopping uses the opposite order.
//! - `settings`: overrides the configuration with the settings of the cluster while the node runs.
//! - `memory_budget`: sets the limits of the caches, and shows their sizes as metrics.
//! - `capacity`: reads the system for the capacity report, and shows the report as metrics.
//! - [`signals`](run): runs a node as a process until a signal stops it.
//! - [`links`](Links): the link runner beside that process, and the metrics of links.
//!
//! Invariants: a part serves only while the parts that it depends on are running. A signal never loses an acknowledged
//! write. A second signal ends the process at once.
//!
//! This module does not restart a node after a failure. The service manager that started the process does that.

// The compiler proves that the nested futures of the calls of orders are `Send`.
#![recursion_limit = "256"]

pub mod console;
pub mod ops;
pub mod rest;
pub mod service;
pub mod testing;

mod capacity;
mod config;
mod damaged_store;
mod flags;
mod instructions;
mod layers;
mod links;
mod memory_budget;
pub mod metrics;
mod monitoring;
mod readiness;
mod running;
mod security;
mod settings;
mod signals;
#[cfg(test)]
mod tests;
mod tls;

pub use config::{Config, Log, Timers};
pub use flags::Flags;
pub use instructions::check_processor;
pub use layers::{ConfigError, load, print};
pub use links::Links;
pub use running::{Listeners, Running, start, start_on};
pub use signals::{run, serve};
pub use tls::{Audit, Plaintext, Tls};

/// Why a node did not start, or cannot continue. The message is one line. Only an invalid configuration has several:
/// one for each invalid value.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The configuration is invalid.
    #[error("{0}")]
    Config(#[from] ConfigError),
    /// The node cannot listen on a port.
    #[error("cannot serve {purpose} at {address}: {why}")]
    Listen {
        /// `gRPC` or `HTTP`.
        purpose: &'static str,
        /// The configured address, `host:port`.
        address: String,
        /// The cause, and what to do about it.
        why: String,
    },
    /// The data directory cannot be used.
    #[error("{0}")]
    Storage(#[from] trivet_storage::Error),
    /// The node cannot start as configured, or cannot continue.
    #[error("{0}")]
    Node(#[from] trivet_base::types::Error),
    /// Any other operation of the operating system failed.
    #[error("{what}: {source}")]
    System {
        /// The operation that failed.
        what: String,
        /// The error of the system.
        source: std::io::Error,
    },
}

impl Error {
    /// The exit code of a process that fails with this error: 2 for an invalid configuration, otherwise 1.
    pub fn exit_code(&self) -> u8 {
        match self {
            Error::Config(_) => 2,
            _ => 1,
        }
    }
}
