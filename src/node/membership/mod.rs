//! This node as a member of its cluster, and what it knows about the others.
//!
//! - [`Member`]: the node's identity, storage, replicas, catalog cache and connections. All modules above use it.
//! - `identity`: the cluster and the node that a data directory belongs to; written once.
//! - `lineage`: rejects an old copy of a data directory, with the help of the other nodes, which remember each start.
//! - [`recovery`]: what a node stores about a recovery from a lost quorum.
//! - `neighbours`: finds the other members when their addresses have changed.
//! - `catalog_cache`: keeps this node's copy of the catalog up to date.
//! - `level`: the mark of the store, which shuts out the builds that do not know its feature level.
//! - `records`: stores named records about this node in its data directory.
//! - `damage`: the damage that is known in this node's data.
//! - `outage`: errors that name the table and the nodes that are down.
//! - `leaders`: finds the leader of a shard and sends it a request; `leader_hints`: remembers where it was.
//! - `fences`: fences a shard whose table gives up its name.
//! - `reach`: whether this node reaches the majorities that it needs to serve.
//! - `clocks`: compares the wall clocks of the members.
//! - `feed_times`: when the feeds of links were proposed, which proves the source age of answers.
//! - `quiet_spans`: the ranges of views that recent changes have left as they are.
//!
//! Invariants: the identity of a data directory never changes. A node that starts again proves to the others that its
//! data directory is the newest one before any of its replicas takes part.
//!
//! Out of scope: becoming a member (`node::formation`), because that creates a replica.

mod catalog_cache;
mod clocks;
mod damage;
pub(crate) mod feed_times;
mod fences;
mod identity;
mod leader_hints;
mod leaders;
pub mod level;
pub mod lineage;
mod member;
pub mod metrics;
mod neighbours;
mod options;
mod outage;
pub(crate) mod quiet_spans;
mod reach;
pub mod records;
pub mod recovery;

pub(crate) use catalog_cache::read as read_catalog;
pub use clocks::MemberClocks;
pub use damage::{Damage, DamageAsk, DamageReport};
pub use fences::{FenceAsk, FenceStep, FencedRange};
pub use identity::Identity;
pub use leaders::RevisionAsk;
pub use member::Member;
pub use neighbours::{Around, Given, Who};
pub use options::{Bootstrap, MemberOptions};
pub use reach::Reach;

use std::sync::Arc;

use trivet_base::runtime::spawn;

/// Starts the background tasks of a member.
pub fn start(member: &Arc<Member>, clocks: &Arc<MemberClocks>, reach: &Arc<Reach>) {
    spawn(clocks::run(clocks.clone()));
    spawn(catalog_cache::run(member.clone()));
    spawn(reach::run(reach.clone()));
}

/// Starts a background task that searches for the other members whenever the catalog has no leader.
pub fn keep_looking_for_others(member: &Arc<Member>, reach: &Arc<Reach>) {
    spawn(neighbours::run(member.clone(), reach.clone()));
}
