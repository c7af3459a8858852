//! Infrequent requests between nodes, as small JSON documents: identity, joining, reports and commands.
//!
//! A request is a type that implements [`Question`], defined beside the code that answers it. Table data is sent this
//! way only for views.
//!
//! Nodes of the previous release send and answer the same requests. So never change the name of a request or the existing
//! fields of its document; new fields need a default.

use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use serde::Serialize;
use serde::de::DeserializeOwned;
use trivet_base::catalog::NodeRow;
use trivet_base::types::{ClusterId, Error, Incarnation, Level, NodeId, Result, ShardDescriptor, ShardId, hex_bytes};

/// Default timeout of a request.
pub const ASK_TIMEOUT: Duration = Duration::from_secs(3);

/// A request to another node.
pub trait Question: Serialize + Sync {
    /// The name that identifies the kind of request.
    const KIND: &'static str;
    /// The type of the response.
    type Answer: Serialize + DeserializeOwned + Send;
}

/// Answers the requests of other nodes.
pub trait Answers: Send + Sync + 'static {
    /// Answers one request; an unknown kind is an error.
    fn answer<'a>(&'a self, kind: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes>>;
}

/// Whether a sender that names no cluster may send this kind of request.
pub fn open_to_strangers(kind: &str) -> bool {
    kind == Introduction::KIND || kind == JoinAsk::KIND
}

/// A key or a value in a request or a response.
#[derive(Clone, Debug)]
pub struct HexBytes(pub Bytes);

impl Serialize for HexBytes {
    fn serialize<S: serde::Serializer>(&self, to: S) -> std::result::Result<S::Ok, S::Error> {
        hex_bytes::serialize(&self.0, to)
    }
}

impl<'de> serde::Deserialize<'de> for HexBytes {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> std::result::Result<HexBytes, D::Error> {
        hex_bytes::deserialize(from).map(|bytes| HexBytes(bytes.into()))
    }
}

/// Encodes a request or a response as JSON.
pub fn encode<T: Serialize>(value: &T) -> Bytes {
    serde_json::to_vec(value).expect("requests and responses are plain data").into()
}

/// Decodes the JSON of a request or a response.
pub fn decode<T: DeserializeOwned>(body: &[u8]) -> Result<T> {
    serde_json::from_slice(body).map_err(|error| {
        Error::invalid(format!(
            "a message from another node cannot be decoded ({error}); check that all nodes run compatible versions"
        ))
    })
}

/// Encodes the response to a request of type `Q`.
pub fn reply<Q: Question>(answer: Result<Q::Answer>) -> Result<Bytes> {
    answer.map(|answer| encode(&answer))
}

/// Requests the identity of a node. A sender that is a member includes its own identity; other senders send an empty
/// body.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Introduction {
    /// The sender's cluster.
    pub cluster: ClusterId,
    /// The sender's id.
    pub node: NodeId,
    /// The address at which other nodes reach the sender, `host:port`.
    pub address: String,
}

impl Question for Introduction {
    const KIND: &'static str = "identity";
    type Answer = IdentityAnswer;
}

/// The identity of a node, with its addresses and clocks.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct IdentityAnswer {
    /// The node's id.
    pub node: NodeId,
    /// The node's cluster, if it is a member of one.
    pub cluster: Option<ClusterId>,
    /// Random id of the node's data directory. A wiped node gets a new one.
    pub incarnation: Incarnation,
    /// The address at which others should reach the node.
    #[serde(default)]
    pub address: String,
    /// The addresses of the other nodes, as far as the node knows them. Only sent to members of its cluster.
    #[serde(default)]
    pub others: Vec<String>,
    /// The wall clock of the node's machine, in milliseconds since 1970.
    #[serde(default)]
    pub machine_ms: Option<u64>,
    /// The wall time with which the node stamps versions, if a majority of the members has confirmed it.
    #[serde(default)]
    pub wall_ms: Option<u64>,
}

/// Asks to become a member, or announces a member's current addresses.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct JoinAsk {
    /// The sender's cluster; `None` if its data directory is empty.
    pub cluster: Option<ClusterId>,
    /// The row that the catalog should contain for the sender.
    pub row: NodeRow,
    /// Whether another member has already forwarded the request. It is forwarded only once: during an election, members
    /// could otherwise forward it to each other, or to themselves, without end.
    #[serde(default)]
    pub passed_on: bool,
    /// The newest feature level that the sender's build knows.
    #[serde(default)]
    pub level: Level,
}

impl Question for JoinAsk {
    const KIND: &'static str = "join";
    type Answer = JoinAnswer;
}

/// The response to [`JoinAsk`].
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JoinAnswer {
    /// The receiver is not a member of any cluster.
    Empty {
        /// The receiver's id.
        node: NodeId,
    },
    /// The sender of the request is now a member.
    Member {
        /// The cluster that the sender has joined.
        cluster: ClusterId,
        /// Shard 0, with the sender among its replicas.
        system: Box<ShardDescriptor>,
        /// All nodes of the catalog.
        nodes: Vec<NodeRow>,
        /// The feature level with which the sender must mark its data directory.
        #[serde(default)]
        level: Level,
    },
}

/// Asks a node for the newest feature level that its build knows. With `mark`, the node first marks its store, so that
/// builds that do not know this level refuse it.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct LevelAsk {
    /// The level to mark the store with.
    pub mark: Option<Level>,
}

impl Question for LevelAsk {
    const KIND: &'static str = "level";
    type Answer = LevelAnswer;
}

/// The response to [`LevelAsk`].
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct LevelAnswer {
    /// The newest feature level that the node's build knows.
    pub newest: Level,
    /// Identifies the node's data directory.
    pub incarnation: Incarnation,
    /// The feature level of the cluster, if the node has read the catalog. The previous release omits it.
    #[serde(default)]
    pub active: Option<Level>,
}

/// The body of requests that name a shard only.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ShardAsk {
    /// The shard that the request concerns.
    pub shard: ShardId,
    /// Unused. Nodes of 0.6.0 require the field.
    #[serde(default)]
    argument: u64,
}

impl From<ShardId> for ShardAsk {
    fn from(shard: ShardId) -> ShardAsk {
        ShardAsk { shard, argument: 0 }
    }
}
