//! Decides which local table follows which table of the primary. This module does no I/O.
//!
//! A local table follows the id of its source through all renames. If that id is gone, and a new table has the name and
//! the partitioning, the source was truncated or restored: the local table follows the new one. Otherwise the source was
//! dropped, and the local table may be the last copy of its rows.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{TableDescriptor, TableId};

/// The name of a new table whose real name is still taken begins with this.
const INCOMING: &str = "mirror.incoming-";
/// The name of a table that is dropped after the next cut begins with this.
pub const OUTGOING: &str = "mirror.outgoing-";
/// A restore appends `RESTORING` to the names of new tables and `REPLACED` to those of replaced ones, then a number.
const RESTORING: &str = ".restoring-";
const REPLACED: &str = ".replaced-";

/// The local tables for the next cut.
pub struct TablePairing<'a> {
    /// Each table of the primary, with its local table unless that must be created.
    pub pairs: Vec<(&'a TableDescriptor, Option<&'a TableDescriptor>)>,
    /// The local tables without a source, except for the temporary ones of restores and of the runner.
    pub orphans: Vec<&'a TableDescriptor>,
}

/// The temporary name of the local table for this source.
pub fn incoming(source: TableId) -> String {
    format!("{INCOMING}{}", source.0)
}

/// Pairs the tables. `followed` has the last source of each local table. The tables in `kept` get no other source.
pub fn pair_tables<'a>(
    sources: &[&'a TableDescriptor],
    locals: &[&'a TableDescriptor],
    followed: &BTreeMap<TableId, TableId>,
    kept: &BTreeSet<TableId>,
) -> TablePairing<'a> {
    let by_source: BTreeMap<_, _> = locals.iter().filter_map(|&it| Some((*followed.get(&it.id)?, it))).collect();
    let mut free: BTreeMap<&str, _> = locals.iter().map(|&local| (local.name.as_str(), local)).collect();

    // First pair by the id of the source, and then the remaining tables by name.
    let by_id = |&source: &&'a TableDescriptor| {
        (source, by_source.get(&source.id).and_then(|local| free.remove(local.name.as_str())))
    };
    let mut pairs: Vec<_> = sources.iter().map(by_id).collect();
    for (source, local) in pairs.iter_mut().filter(|(_, local)| local.is_none()) {
        let fits = |local: &&TableDescriptor| local.partitioning == source.partitioning && !kept.contains(&local.id);
        let names = [incoming(source.id), source.name.clone()];
        let name = names.iter().find(|name| free.get(name.as_str()).is_some_and(fits));
        *local = name.and_then(|name| free.remove(name.as_str()));
    }

    let is_restored = |name: &str| {
        let mut holders = pairs.iter().filter(|(source, _)| source.name == name).filter_map(|(_, local)| *local);
        holders.any(|local| ends_with(&local.name, RESTORING))
    };
    let is_temporary = |name: &str| [OUTGOING, RESTORING, REPLACED].iter().any(|word| ends_with(name, word));
    let is_orphan = |it: &&TableDescriptor| kept.contains(&it.id) || !(is_temporary(&it.name) || is_restored(&it.name));

    let paired = pairs.iter().filter(|(_, local)| local.is_some()).count();
    assert_eq!(paired + free.len(), locals.len(), "each local table follows at most one source");
    let orphans = free.into_values().filter(is_orphan).collect();
    TablePairing { pairs, orphans }
}

/// Whether a name ends with this word and a number.
fn ends_with(name: &str, word: &str) -> bool {
    name.rsplit_once(word).is_some_and(|(_, end)| !end.is_empty() && end.bytes().all(|byte| byte.is_ascii_hexdigit()))
}
