//! The connections that a runner offers. They are the allow list of links.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Link;
use crate::types::{ClusterId, Error, Level, Result};

/// The kind of system behind a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ConnectionKind {
    /// An HTTP server that receives the changes.
    Webhook,
    /// A directory on the runner's machine.
    Files,
    /// A bucket of an object store with the S3 API.
    S3,
    /// A MySQL or MariaDB server.
    Mysql,
    /// A database of a PostgreSQL server.
    Postgres,
    /// A Kafka cluster.
    Kafka,
}

impl ConnectionKind {
    /// Whether links write files into folders of such a connection.
    pub fn has_folders(self) -> bool {
        matches!(self, ConnectionKind::Files | ConnectionKind::S3)
    }

    fn in_words(self) -> &'static str {
        match self {
            ConnectionKind::Webhook => "a webhook",
            ConnectionKind::Files => "a directory",
            ConnectionKind::S3 => "a bucket",
            ConnectionKind::Mysql => "MySQL",
            ConnectionKind::Postgres => "PostgreSQL",
            ConnectionKind::Kafka => "Kafka",
        }
    }

    /// What must change in a link so that it fits this kind. `None` if it fits.
    fn correction(self, link: &Link) -> Option<&'static str> {
        use ConnectionKind::{Files, Kafka, Mysql, Postgres, S3, Webhook};
        let Link { from, to, .. } = link;
        Some(match self {
            Webhook | Files | S3 if link.is_source() => "name only databases or Kafka in `from.connections`",
            Webhook | Files | S3 if to.topic.is_some() => "remove `to.topic`, which is for Kafka",
            Webhook | Files | S3 if !to.table.is_empty() => "remove `to.table` and `to.key`, which are for databases",
            Webhook if to.path.is_some() || to.interval.is_some() => {
                "remove `to.path` and `to.interval`, which are for files"
            }
            Files | S3 if to.batch_rows.is_some() => "remove `to.batch_rows`: `to.interval` limits a file",
            Mysql | Postgres if from.topic.is_some() => "set `from.tables` in place of `from.topic`",
            Mysql | Postgres if link.sql_tables().is_none() => "set `to.table` and `to.key`",
            Mysql if from.publication.is_some() => "remove `from.publication`, which is for PostgreSQL",
            Postgres if from.cascades.is_some() => "remove `from.cascades`, because its log contains cascaded changes",
            Kafka if link.is_source() && from.topic.is_none() => "set `from.topic` in place of `from.tables`",
            Kafka if link.topic().is_none() => "set `to.topic`",
            _ => return None,
        })
    }
}

/// A connection without its address and its secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectionOffer {
    /// The kind of system.
    pub kind: ConnectionKind,
    /// The tables that may use the connection.
    pub tables: Vec<String>,
}

/// A connection to another Trivet cluster. Both fields are `None` until the runner has tried it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerOffer {
    /// The cluster that has answered last.
    pub cluster: Option<ClusterId>,
    /// Why the last attempt to reach the cluster has failed.
    pub error: Option<String>,
}

impl PeerOffer {
    /// Whether this cluster answers at the connection. False for `None`.
    pub fn reaches(&self, cluster: Option<ClusterId>) -> bool {
        cluster.is_some() && self.cluster == cluster && self.error.is_none()
    }
}

/// The connections of one runner.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunnerOffer {
    /// The connections, by name.
    pub connections: BTreeMap<String, ConnectionOffer>,
    /// The connections to other clusters, by name. Only a mirror uses them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub clusters: BTreeMap<String, PeerOffer>,
    /// The newest feature level that the runner knows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub level: Option<Level>,
}

impl RunnerOffer {
    /// Checks that the runner may run this link.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn permits(&self, link: &Link) -> Result<()> {
        let mut first = None;
        for name in link.connections() {
            let kind = self.kind_for(name, link.table())?;
            link.table_names().try_for_each(|table| self.kind_for(name, table).map(drop))?;

            let is = format!("the connection '{name}' is {}", kind.in_words());
            let (other, expected) = *first.get_or_insert((name, kind));
            if kind != expected {
                let text =
                    format!("{is}, but '{other}' is {}: give a link connections of one kind", expected.in_words());
                return Err(Error::invalid(text));
            }
            if let Some(correction) = kind.correction(link) {
                return Err(Error::invalid(format!("{is}: {correction}")));
            }
        }
        Ok(())
    }

    /// The kind of a connection, if it allows this table.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn kind_for(&self, name: &str, table: &str) -> Result<ConnectionKind> {
        if self.clusters.contains_key(name) {
            let text = format!("the connection '{name}' is a Trivet cluster: use it with `trivet mirror create`");
            return Err(Error::invalid(text));
        }

        let Some(connection) = self.connections.get(name) else {
            return Err(Error::invalid(format!("there is no connection '{name}': add it to the connections file")));
        };
        if !connection.tables.iter().any(|allowed| allowed == table) {
            return Err(Error::invalid(format!(
                "the connection '{name}' does not allow the table '{table}': add it to `tables` in the connections file"
            )));
        }
        Ok(connection.kind)
    }
}
