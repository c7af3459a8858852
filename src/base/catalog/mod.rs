//! The cluster's own state, as typed rows of a table.
//!
//! Nodes, tables, shards and desired replicas are rows of the system table (table 0, ordered by key, with one shard:
//! shard 0). Keys are text and values are JSON, so `trivet scan system` prints them in readable form. A write takes
//! effect only if the rows have not changed since it was computed. So if two controllers both believe that they lead,
//! at most one of their conflicting changes takes effect.
//!
//! ```text
//! cluster                            ClusterRow       the id of the cluster
//! node/{id:020}                      NodeRow          one node and the data directory it runs on
//! left/{id:020}                      LeftRow          a decommissioned node, whose data directory must not come back
//! table/{id:010}                     TableDescriptor  one table
//! table_name/{name}                  table id         names of tables that serve requests
//! fence/{id:010}                     name             a table that is about to give up its name
//! former_requests/{name}             SeenRequests     the request ids that the former tables of a name have seen
//! name_history/{name}                NameHistoryRow   the last table that had a name, and since when
//! shard/{table:010}/{id:020}         ShardDescriptor  one shard or carrier: range, epoch, desired replicas
//! counter/{table|shard|replica}      number           the next free id of its kind; never decreases
//! balancing                          BalancingRow     whether automatic balancing is paused
//! zones                              ZonesRow         the evacuations and the preferred zone
//! recovery                           RecoveryRow      the last recovery from a lost quorum, and its open entries
//! level                              LevelRow         the feature level of the cluster
//! hold/{place}                       HoldRow          history that the backups in a place still need
//! link/{name}                        LinkRow          a link, and the history that it still needs
//! mirror                             MirrorRow        the cluster's role in a pair of a primary and its mirror
//! write_floor                        Takeovers        bounds for request ids and versions, and the times as a mirror
//! locality/{id}                      LocalityRow      the family and the owner of a table
//! rule/{name}                        Rule             what happens to some calls, or a switch of an application
//! setting/{key}                      text             the value of a configuration key for all nodes
//! access/…                           Policy           roles, users, tokens and plans; clients cannot read the values
//! ```
//!
//! How the catalog changes: `control`, on the node that leads shard 0, passes its [`Directory`] and the requested
//! change to a function in [`change`]. The function returns a [`Write`](crate::types::Write), which `control` sends to
//! the system table. If a condition failed, the directory was out of date: `control` reads it again and builds the
//! change again. Every node receives the changed rows and brings its replicas to the desired state.
//!
//! Invariants
//! - A [`Directory`] is immutable; [`Directory::apply`] returns the next one from changed rows and their versions.
//! - A table serves requests only after its shard rows have covered its whole key range without gap or overlap.
//! - Ids of tables, shards and replicas come from counters, are allocated by compare-and-swap, and are never reused.
//! - Unknown kinds of rows and unknown fields of known rows are ignored, so that a newer node may add some.
//!
//! Out of scope: deciding on the desired state (control and placement do that), and the actual state (a shard's own log
//! is authoritative for its range and members). Everything here is pure.

mod access;
pub mod change;
mod directory;
mod locality;
mod mirror;
mod plans;
mod rows;
mod view_tables;
mod zones;

pub use access::hide_secrets;
pub use directory::{Directory, Load, TableEntry};
pub use plans::{CurrentPlan, PlanState};
pub use rows::{
    BalancingRow, ClusterRow, Counter, HistoryRow, HoldRow, LeftRow, LevelRow, LocalityRow, LostNode, NextIds, NodeRow,
    NodeState, RecoveredReplica, RecoveredShard, RecoveryRow, RowKey, decode_row, encode_row,
};

pub use crate::types::SeenRequests;
pub use view_tables::{rename_tables_of_view, tables_of_view};
pub use zones::ZonesRow;
