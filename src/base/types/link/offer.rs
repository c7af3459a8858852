//! The connections that a runner offers. They are the allow list of links.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Link;
use crate::types::{Error, Result};

/// The kind of system behind a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ConnectionKind {
    /// An HTTP server.
    Webhook,
    /// A directory.
    Files,
    /// A bucket.
    S3,
}

/// A connection without its address and its secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectionOffer {
    /// The kind of system.
    pub kind: ConnectionKind,
    /// The tables that may use the connection.
    pub tables: Vec<String>,
}

/// The connections of one runner.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunnerOffer {
    /// The connections, by name.
    pub connections: BTreeMap<String, ConnectionOffer>,
}

impl RunnerOffer {
    /// Checks that the runner may run this link.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn permits(&self, link: &Link) -> Result<()> {
        let (name, table) = (&link.to.connection, &link.from.table);
        let Some(connection) = self.connections.get(name) else {
            return Err(Error::invalid(format!("there is no connection '{name}': add it to the connections file")));
        };
        if !connection.tables.contains(table) {
            return Err(Error::invalid(format!(
                "the connection '{name}' does not allow the table '{table}': add it to `tables` in the connections file"
            )));
        }
        if connection.kind == ConnectionKind::Webhook && (link.to.path.is_some() || link.to.interval.is_some()) {
            return Err(Error::invalid(format!(
                "the connection '{name}' is a webhook: remove `to.path` and `to.interval`, which are for files"
            )));
        }
        Ok(())
    }
}
