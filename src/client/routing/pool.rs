//! The connections of a client to nodes and endpoints.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use trivet_base::runtime::Clock;
use trivet_wire::Credentials;
use trivet_wire::channel::Meant;

use crate::Connection;
use crate::routing::known_rules::KnownRules;

/// The client's connections by address. If a node has the address of an endpoint that the client was given, both share
/// a connection. Connections are kept when the cluster map is replaced.
pub(crate) struct ConnectionPool {
    clock: Clock,
    credentials: Credentials,
    /// The id of the client's cluster, taken from the first map. Connections send it with each call. So if a node of
    /// another cluster has taken over an address, it refuses the calls.
    pub(crate) meant: Meant,
    /// The rules that the nodes have sent.
    pub(crate) rules: Arc<KnownRules>,
    connections: Mutex<HashMap<Arc<str>, Connection>>,
}

impl ConnectionPool {
    pub(crate) fn new(clock: Clock, credentials: Credentials) -> ConnectionPool {
        ConnectionPool {
            clock,
            credentials,
            meant: Meant::default(),
            rules: Arc::default(),
            connections: Mutex::default(),
        }
    }

    pub(crate) fn connection(&self, address: &str) -> Connection {
        let mut connections = self.connections.lock();
        if let Some(connection) = connections.get(address) {
            return connection.clone();
        }

        let connection = self.new_connection(address);
        connections.insert(address.into(), connection.clone());
        connection
    }

    /// A connection that is not in the pool.
    pub(crate) fn new_connection(&self, address: &str) -> Connection {
        Connection::meant_for(
            self.meant.clone(),
            self.credentials.clone(),
            self.rules.clone(),
            address,
            self.clock.clone(),
        )
    }

    /// Uses this connection for its address from now on.
    pub(crate) fn replace(&self, connection: Connection) {
        self.connections.lock().insert(connection.address().into(), connection);
    }

    /// Drops all connections except those whose address satisfies `keep`.
    pub(crate) fn retain(&self, keep: impl Fn(&str) -> bool) {
        self.connections.lock().retain(|address, _| keep(address));
    }
}
