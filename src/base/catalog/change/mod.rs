//! Changes of the catalog. Each function takes a [`Directory`] and a request, and returns a [`Write`] on the system
//! table. The functions are pure.
//!
//! Each write is conditional. It takes effect only if the rows that it replaces or relies on, and the counters from
//! which it allocates ids, have not changed since the directory was read. Otherwise the sender reads the catalog again
//! and builds the change again. So two changes that touch the same row, or allocate ids of the same kind, cannot
//! overwrite each other.
//!
//! The keys of a write are user keys of the system table. The sender adds the request id.
//!
//! Out of scope: whether a change is useful. These functions refuse only changes that the directory shows to be
//! impossible.

mod access;
mod alter;
mod carriers;
mod copies;
mod fences;
mod holds;
mod levels;
mod link_conflicts;
mod links;
mod locality;
mod merges;
mod migrations;
mod mirror;
mod names;
mod nodes;
mod plans;
mod recovery;
mod replicas;
mod rules;
mod sets;
mod settings;
mod splits;
mod tables;
#[cfg(test)]
mod tests;
mod votes;
mod zones;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

pub use access::{change_access, enforce_from_the_start, renew_token};
pub use alter::{Alteration, Renaming, alter_table, alter_table_with_locality, rename_tables};
pub use carriers::{JOINING_MAX, begin_joining, begin_leaving, create_carrier, finish_exchange, remove_carrier};
pub use copies::{REPLICATION_DEFAULT, add_replica, note_desired, remove_replica};
pub use fences::{Fenced, ReleasedName, begin_fence, finish_fence, forget_requests, lift_fences, released_names};
pub use holds::hold_history;
pub use levels::{check_level, set_level};
pub use links::{
    LINKS_MAX, advance_links, alter_link, change_link, check_link, create_link, dismiss_dead_letters, end_first_copies,
    no_runner, restore_link,
};
pub use locality::{FAMILY_TABLES_MAX, LocalityChange};
pub use merges::{abandon_merge, begin_merge, finish_merge};
pub use migrations::{end_migration, finish_migration, replacement_of};
pub use mirror::{advance_mirror, change_mirror};
pub use names::forget_names;
pub use nodes::{
    SYSTEM_HISTORY_MS, SYSTEM_TABLE, admit_node, bootstrap_cluster, join_node, remove_node, replace_incarnation,
    set_balancing, set_node_state, system_shard,
};
pub use plans::{PLAN_LASTS_MS, PLAN_STEPS_MAX, PlanChange, PlanOutcome, change_plans};
pub use recovery::{adopt_survivor, note_recovery};
pub use replicas::{REPLACEMENTS_MAX, add_system_replica, move_replica, replace_stale_replicas};
pub use rules::{RULES_MAX, set_rules};
pub use sets::mark_sets;
pub use settings::set_settings;
pub use splits::{begin_split, finish_split};
pub use tables::{
    Creation, NewTable, REMOVALS_MAX, REPLICATION_MAX, SHARDS_MAX, change_view, create_table, create_table_cut_at,
    drop_table, finish_drop, mark_ready, name_of_next, replace_former_view, unknown_table, view_named,
};
pub use votes::{SYSTEM_VOTERS_MAX, assign_votes};
pub use zones::{check_drain, current_zones, plan_zones, set_zones};

use super::directory::Directory;
use super::rows::{Counter, RowKey, encode_row};
use crate::types::{Action, Condition, Error, Operation, Reason, Result, ShardDescriptor, ShardId, Test, Write};

/// Maximum number of conditions and operations of one change, together. This is the default limit of any batch
/// ([`Limits`](crate::types::Limits)). It holds for changes of the catalog even if another limit is configured for
/// batches.
pub const CHANGE_MAX: usize = 1_024;

/// A write under construction, computed from one state of the catalog.
struct Draft<'a> {
    directory: &'a Directory,
    relied_on: BTreeSet<RowKey>,
    conditions: Vec<Condition>,
    operations: Vec<Operation>,
    /// The next free ids after those allocated by this draft.
    counters: BTreeMap<Counter, u64>,
}

impl<'a> Draft<'a> {
    fn new(directory: &'a Directory) -> Draft<'a> {
        Draft {
            directory,
            relied_on: BTreeSet::new(),
            conditions: Vec::new(),
            operations: Vec::new(),
            counters: BTreeMap::new(),
        }
    }

    /// Makes the change depend on a row: it takes effect only if the row still has the version that the directory
    /// shows, or is still absent.
    fn rely_on(&mut self, key: &RowKey) {
        if self.relied_on.insert(key.clone()) {
            let test = self.directory.version(key).map_or(Test::Absent, Test::Version);
            self.conditions.push(Condition { key: key.encode(), test });
        }
    }

    /// Creates or replaces a row. The change takes effect only if no other write has changed the row since the
    /// directory was read.
    fn put<T: serde::Serialize>(&mut self, key: &RowKey, row: &T) {
        self.rely_on(key);
        self.put_fresh(key, row);
    }

    /// Like [`Draft::put`], for the row of a shard or carrier.
    fn put_shard(&mut self, row: &ShardDescriptor) {
        self.put(&RowKey::Shard(row.table, row.id), row);
    }

    /// Creates a row under an id that this draft allocated. The change needs no condition for this, because no other
    /// write can have created the row.
    fn put_fresh<T: serde::Serialize>(&mut self, key: &RowKey, row: &T) {
        assert!(
            self.relied_on.contains(key) || self.directory.version(key).is_none(),
            "{key:?} has a new id but exists"
        );
        let action = Action::Put { value: encode_row(row), ttl_ms: None };
        self.operations.push(Operation { key: key.encode(), action });
    }

    /// Deletes a row. The change takes effect only if no other write has changed the row since the directory was read.
    fn delete(&mut self, key: &RowKey) {
        self.rely_on(key);
        self.operations.push(Operation { key: key.encode(), action: Action::Delete });
    }

    /// Allocates the next free id of a kind. The id is used up once the change takes effect.
    fn take(&mut self, counter: Counter) -> u64 {
        let next = self.counters.entry(counter).or_insert_with(|| self.directory.next_id(counter));
        let taken = *next;
        *next += 1;
        taken
    }

    fn is_empty(&self) -> bool {
        self.operations.is_empty() && self.counters.is_empty()
    }

    /// Like [`Draft::finish`], but returns `None` if the draft changes nothing.
    fn finish_if_changed(self) -> Result<Option<Write>> {
        if self.is_empty() { Ok(None) } else { self.finish().map(Some) }
    }

    /// Stores the counters from which ids were allocated, and returns the write.
    fn finish(mut self) -> Result<Write> {
        for (counter, next) in std::mem::take(&mut self.counters) {
            self.put(&RowKey::Counter(counter), &next);
        }

        let size = self.conditions.len() + self.operations.len();
        if size > CHANGE_MAX {
            return Err(Error::invalid(format!(
                "the change is too large ({size} conditions and rows; at most {CHANGE_MAX} are allowed): \
                 request less at a time"
            )));
        }
        Ok(Write { request: None, conditions: self.conditions, operations: self.operations })
    }
}

/// The rows that a change puts, as keys and values. A new cluster needs them before the change can be written: its
/// initial members must host shard 0 in order to write the row of shard 0.
pub fn rows_of(write: &Write) -> impl Iterator<Item = (Bytes, Bytes)> {
    write.operations.iter().filter_map(|operation| match &operation.action {
        Action::Put { value, .. } => Some((operation.key.clone(), value.clone())),
        _ => None,
    })
}

fn unknown_shard(shard: ShardId) -> Error {
    Error::new(Reason::UnknownShard, format!("there is no shard {shard}"))
}

/// Refuses to split, merge or move a carrier.
fn refuse_carrier(shard: &ShardDescriptor) -> Result<()> {
    if shard.is_carrier() {
        return Err(Error::invalid(format!("{} is a carrier: split, merge or move its guests instead", shard.id)));
    }
    Ok(())
}

/// Refuses to split, merge or move a guest, which has to leave its carrier first. This is the last check of a change,
/// so that no guest leaves for a request that is invalid.
fn refuse_guest(shard: &ShardDescriptor) -> Result<()> {
    let Some(carrier) = shard.carrier else { return Ok(()) };
    Err(Error::new(Reason::Conflict, format!("{} has not left its carrier {carrier} yet; try again", shard.id)))
}
