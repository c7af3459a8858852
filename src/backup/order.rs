//! The order of backups, from the oldest data to the newest.
//!
//! Each backup has a number that is greater than all numbers in its place. So the order depends on no clock and on no
//! cluster. Only a mirror can back up older data later. Its backup moves before the newer ones of other clusters.
//!
//! Backups of 0.3.0 have no number, and their version is that of the last write, which a truncation or an exchange of
//! names can move back. Their order is inferred from the times of their files and from their tables. The next numbered
//! backup records it, so that it survives a copy of the place.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use crate::manifest::Backup;
use crate::time;

/// File times count as original only if the first backup was written at most this long after the newest version in
/// the place, in milliseconds. A later copy has later times.
const ORIGINAL_WITHIN_MS: u64 = 3_600_000;
/// Two backups are written at least this many milliseconds apart. Files that are closer together were copied.
const APART_MS_MIN: u64 = 10;

/// Sorts backups, oldest first. `written_ms` has the time of the manifest file of each.
pub fn sorted(all: Vec<Backup>, written_ms: &HashMap<String, u64>) -> Vec<Backup> {
    let (mut numbered, others): (Vec<_>, Vec<_>) = all.into_iter().partition(Backup::is_numbered);
    numbered.sort_by_cached_key(|backup| (backup.manifest.sequence, backup.time_ms()));

    let others = by_file_times(by_content(others), written_ms);
    let index: HashMap<String, usize> = others.iter().enumerate().map(|(at, it)| (it.name.clone(), at)).collect();
    let mut others: Vec<Option<Backup>> = others.into_iter().map(Some).collect();

    // A numbered backup names the unnumbered ones that came before it.
    let mut all = Vec::new();
    for backup in numbered {
        all.extend(backup.manifest.follows.iter().filter_map(|name| others[*index.get(name)?].take()));
        all.push(backup);
    }

    // No numbered backup has seen the rest, so 0.3.0 has taken them later.
    all.extend(others.into_iter().flatten());
    move_lagging_mirrors(&mut all);
    all
}

/// Moves each backup of a mirror before the backups of other clusters that have later data. Its time is that of the
/// primary's clock, so the times can be compared. The backups of one cluster keep their order, which their chains need.
fn move_lagging_mirrors(all: &mut [Backup]) {
    for at in 0..all.len() {
        let backup = &all[at];
        if !backup.manifest.of_mirror {
            continue;
        }

        let time_ms = backup.time_ms();
        let is_newer = |other: &&Backup| other.manifest.cluster != backup.manifest.cluster && other.time_ms() > time_ms;
        let newer = all[..at].iter().rev().take_while(is_newer).count();
        all[at - newer..=at].rotate_right(1);
    }
}

/// The newest backup of the last one's mirror, if that has taken over. An old primary cannot know of a promotion until it
/// is fenced, so its later backups may lack all writes since.
pub fn of_successor(all: &[Backup]) -> Option<&Backup> {
    let own_since = |backup: &Backup| time::parse_version(backup.manifest.history_from.as_deref()?).ok();
    let last = all.last()?;
    let mirror = last.manifest.mirrored_by.as_ref()?;
    let of_mirror = all.iter().rfind(|backup| backup.manifest.cluster == *mirror)?;
    (own_since(of_mirror) > own_since(last)).then_some(of_mirror)
}

/// The order by version. Folders of the same version differ by a number, which grows in length.
fn version_key(backup: &Backup) -> (u64, usize, &str) {
    (backup.version.0, backup.name.len(), &backup.name)
}

/// The sort key of a backup without a number. The indexes are those of the order by version.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct InferredPosition {
    /// The index of the backup after which this one belongs, or else its own.
    anchor: usize,
    /// A backup that has moved comes after its anchor.
    has_moved: bool,
    index: usize,
}

/// Sorts by version, except that a table that was emptied comes after all backups of the table that it replaced.
fn by_content(mut all: Vec<Backup>) -> Vec<Backup> {
    all.sort_by(|one, other| version_key(one).cmp(&version_key(other)));

    // For each name of a table in a cluster: the last backup with each of its ids.
    let mut last: HashMap<(&str, &str), BTreeMap<u32, usize>> = HashMap::new();
    for (at, backup) in all.iter().enumerate() {
        for table in &backup.manifest.tables {
            last.entry((&backup.manifest.cluster, &table.name)).or_default().insert(table.id, at);
        }
    }

    let mut anchors: HashMap<String, InferredPosition> = HashMap::new();
    for (at, backup) in all.iter().enumerate() {
        let mut anchor = at;
        for table in &backup.manifest.tables {
            let earlier = match &table.continues {
                Some(name) => anchors.get(name).map(|base| base.anchor),
                None if table.files.is_empty() => {
                    let ids = &last[&(backup.manifest.cluster.as_str(), table.name.as_str())];
                    ids.range(..table.id).map(|(_, at)| *at).max()
                }
                None => None,
            };
            anchor = anchor.max(earlier.unwrap_or(0));
        }

        let has_moved_here = |base: &InferredPosition| base.anchor == anchor && base.has_moved;
        let has_moved = anchor != at || backup.continued().filter_map(|name| anchors.get(name)).any(has_moved_here);
        anchors.insert(backup.name.clone(), InferredPosition { anchor, has_moved, index: at });
    }

    all.sort_by_key(|backup| anchors[&backup.name]);
    all
}

/// Sorts by the times of the files if these seem to be original, and otherwise keeps the order.
fn by_file_times(mut all: Vec<Backup>, written_ms: &HashMap<String, u64>) -> Vec<Backup> {
    let written = |backup: &Backup| written_ms.get(&backup.name).copied().unwrap_or(0);
    let mut timed: Vec<&Backup> = all.iter().collect();
    timed.sort_by_key(|backup| written(backup));

    let newest_ms = all.iter().map(|backup| backup.version.millis()).max().unwrap_or(0);
    let is_early = timed.first().is_some_and(|first| written(first) <= newest_ms + ORIGINAL_WITHIN_MS);
    // Buckets keep only whole seconds, so equal times are no sign of a copy.
    let are_apart = timed.windows(2).all(|pair| !(1..APART_MS_MIN).contains(&(written(pair[1]) - written(pair[0]))));
    if is_early && are_apart && is_possible(&timed) {
        all.sort_by_key(written);
    }
    all
}

/// Whether backups can have been taken in this order: each continues only earlier ones, and the version of the same
/// tables never goes back.
fn is_possible(order: &[&Backup]) -> bool {
    let mut later: BTreeSet<&str> = order.iter().map(|backup| backup.name.as_str()).collect();
    let mut last = HashMap::new();
    order.iter().all(|backup| {
        later.remove(backup.name.as_str());
        let ids: BTreeSet<u32> = backup.manifest.tables.iter().map(|table| table.id).collect();
        let before = last.insert((&backup.manifest.cluster, ids), version_key(backup));
        before < Some(version_key(backup)) && backup.continued().all(|name| !later.contains(name))
    })
}
