//! Newtypes for ids and counters, so that integers of different meaning cannot be mixed up.

use std::fmt;

macro_rules! id {
    ($(#[$doc:meta])* $name:ident($inner:ty), $prefix:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize, serde::Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub $inner);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!($prefix, "{}"), self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }
    };
}

id! {
    /// A node: one process with one data directory. The operator chooses its id.
    NodeId(u64), "n"
}
id! {
    /// A table or view. Ids are never reused. 0 is the system table. No table has an id from [`TableId::RESERVED`] up.
    TableId(u32), "t"
}
id! {
    /// A shard: one contiguous range of encoded keys, with a Raft group of its own or in that of a carrier. Shard 0
    /// holds the system table.
    ShardId(u64), "s"
}
id! {
    /// A member of a shard's Raft group. Its id is never reused: a node that has lost its disk gets new replicas with
    /// new ids.
    ReplicaId(u64), "r"
}
id! {
    /// A shard's epoch. It increases whenever the shard's range or its carrier changes. A request with an older epoch
    /// is refused with `WRONG_EPOCH`.
    Epoch(u64), "e"
}
id! {
    /// One of 65,536 hash slots.
    Slot(u16), ""
}

impl TableId {
    /// The system table (the catalog).
    pub const SYSTEM: TableId = TableId(0);
    /// Tables never get this id or a higher one. Such ids are the key prefixes of internal records that a replica
    /// stores beside its versions (`keyspace::side`).
    pub const RESERVED: u32 = 0xFFFF_FF00;
    /// The table of all carriers: shards that own no keys, and whose logs serve other shards. It has no row.
    pub const CARRIERS: TableId = TableId(0xFFFF_FF02);
}

impl ShardId {
    /// The shard of the system table.
    pub const SYSTEM: ShardId = ShardId(0);
}

/// A random number that identifies a data directory. A node whose disk was wiped keeps its node id, but gets a new
/// incarnation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize, serde::Deserialize)]
#[serde(transparent)]
pub struct Incarnation(pub u64);

/// A random number that identifies a cluster. Every message between nodes carries it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize, serde::Deserialize)]
#[serde(transparent)]
pub struct ClusterId(pub u64);

macro_rules! hex {
    ($name:ident) => {
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{:016x}", self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }
    };
}
hex!(Incarnation);
hex!(ClusterId);
