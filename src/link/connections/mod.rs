//! The connections file: the systems that a runner may reach, and the tables that may use each.
//!
//! Any value in the file may be a secret, even by mistake. So errors name only connections, fields and line numbers.
//! Only links open the files and directories that a connection names, so a missing one affects no other connection.

mod cluster;
mod database;
mod fields;
#[cfg(feature = "kafka")]
mod kafka;
mod secrets;
mod target;
#[cfg(test)]
mod tests;
mod tls;

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

use trivet_base::runtime::Clock;
use trivet_base::types::{ConnectionOffer, Error, Link, PeerOffer, Result, RunnerOffer};
use trivet_client::Client;

pub use self::cluster::Cluster;
pub use self::database::Database;
use self::fields::ConnectionFields;
#[cfg(feature = "kafka")]
pub use self::kafka::Kafka;
pub use self::secrets::{ReloadingClient, Secrets};
pub use self::target::{ConnectionTarget, S3, Webhook};
pub use self::tls::Trust;

/// Maximum size of the file. The offer is smaller, and must fit into one row.
const FILE_BYTES_MAX: u64 = 256 << 10;
/// Maximum number of connections.
const CONNECTIONS_MAX: usize = 256;

/// The connections of a runner. The default has none, and so permits no link.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Connections {
    systems: BTreeMap<String, Connection>,
    clusters: BTreeMap<String, Cluster>,
}

/// Another system, with the tables whose links may use it.
#[derive(Clone, PartialEq, Eq)]
pub struct Connection {
    /// The other system.
    pub target: ConnectionTarget,
    tables: Vec<String>,
}

impl Connection {
    fn offer(&self) -> ConnectionOffer {
        ConnectionOffer { kind: self.target.kind(), tables: self.tables.clone() }
    }
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.offer().fmt(f)
    }
}

impl Connections {
    /// Reads a connections file. Relative paths in it count from its folder.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn read(path: &Path) -> Result<Connections> {
        let read = secrets::read(path, FILE_BYTES_MAX).and_then(|bytes| parse(&bytes, path.parent().unwrap_or(path)));
        read.map_err(|why| Error::invalid(format!("cannot use the connections file {}: {why}", path.display())))
    }

    /// Reads the text of a connections file. Relative paths in it count from the working directory.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn parse(text: &str) -> Result<Connections> {
        parse(text.as_bytes(), Path::new("")).map_err(Error::invalid)
    }

    /// The connections without their addresses and secrets.
    pub fn offer(&self) -> RunnerOffer {
        RunnerOffer {
            connections: self.systems.iter().map(|(name, it)| (name.clone(), it.offer())).collect(),
            clusters: self.clusters.keys().map(|name| (name.clone(), PeerOffer::default())).collect(),
            level: Some(trivet_base::types::Level::NEWEST),
        }
    }

    /// Connects to the Trivet cluster behind a connection.
    ///
    /// Errors: `INVALID_REQUEST`; those of [`Client::connect`].
    pub async fn connect(&self, name: &str) -> Result<Client> {
        let text = format!("there is no connection '{name}' to a Trivet cluster: add it to the connections file");
        self.clusters.get(name).ok_or_else(|| Error::invalid(text))?.connect(&Clock::system()).await
    }

    /// The connections to other clusters, by name.
    pub(crate) fn clusters(&self) -> &BTreeMap<String, Cluster> {
        &self.clusters
    }

    /// The system behind a connection, whatever tables it permits. `None` for a cluster.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub(crate) fn target(&self, name: &str) -> Result<Option<&ConnectionTarget>> {
        Link::check_connection_name(name)?;
        if !self.systems.contains_key(name) && !self.clusters.contains_key(name) {
            return Err(Error::invalid(format!("there is no connection '{name}': add it to the connections file")));
        }
        Ok(self.systems.get(name).map(|connection| &connection.target))
    }

    /// The tables whose links may use a connection.
    pub(crate) fn allowed_tables(&self, name: &str) -> &[String] {
        self.systems.get(name).map_or(&[], |connection| &connection.tables)
    }

    /// The connections of a link by name, if the link may use them.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub(crate) fn for_link(&self, link: &Link) -> Result<BTreeMap<String, Connection>> {
        let find = |name: &String| Some((name.clone(), self.systems.get(name)?.clone()));
        let used = Connections {
            systems: link.connections().iter().filter_map(find).collect(),
            clusters: self.clusters.clone(),
        };
        used.offer().permits(link).map(|_| used.systems)
    }
}

fn parse(bytes: &[u8], folder: &Path) -> Result<Connections, String> {
    let text = std::str::from_utf8(bytes).map_err(|_| "it is not UTF-8: save it in that encoding")?;
    let file = text.parse::<toml::Table>().map_err(|error| {
        let before = text.bytes().take(error.span().map_or(0, |span| span.start));
        let line = 1 + before.filter(|byte| *byte == b'\n').count();
        format!("line {line} is not valid TOML: check its quotes and brackets, and that it repeats no name")
    })?;
    if file.len() > CONNECTIONS_MAX {
        return Err(format!("it has more than {CONNECTIONS_MAX} connections: divide them among several runners"));
    }

    let mut connections = Connections::default();
    for (name, value) in file {
        let toml::Value::Table(table) = value else {
            return Err("a field belongs to no connection: begin each connection with a line such as [search]".into());
        };
        Link::check_connection_name(&name).map_err(|error| error.message)?;

        let fields = ConnectionFields { table, folder };
        let failed = |why| format!("connection '{name}': {why}");
        if let Some(url) = fields.url("url").map_err(failed)?.filter(|url| url.scheme() == "trivet") {
            let cluster = Cluster::parse(&url, &fields).map_err(failed)?;
            connections.clusters.insert(name, cluster);
            continue;
        }

        let target = ConnectionTarget::parse(&fields).map_err(failed)?;
        // `link check --schema` finds the tables of a database. Until the file lists them, it permits no link.
        let is_database = matches!(target, ConnectionTarget::Mysql(_) | ConnectionTarget::Postgres(_));
        let tables = if is_database && fields.lacks_tables() { Vec::new() } else { fields.tables().map_err(failed)? };
        connections.systems.insert(name, Connection { target, tables });
    }
    Ok(connections)
}
