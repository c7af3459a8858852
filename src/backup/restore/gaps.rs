//! Finds what a backup lacks of its cluster. A restore asks before it continues without these parts.

use super::state::StateAtMoment;
use crate::extras::{LINKS, SETTINGS, TABLES, USERS, title};
use crate::manifest::Backup;

/// A sentence for each part that a restore of everything cannot bring back. The users come from `newest`.
pub fn of_backup(state: &StateAtMoment<'_>, newest: &Backup, has_users: bool) -> Vec<String> {
    let base = state.base;
    let lack = |backup: &Backup, kind: &str| {
        let why = backup.manifest.lacks.get(kind).map_or("the release that took it has left them out", String::as_str);
        format!("the backup {} lacks {}: {why}", backup.name, title(kind))
    };

    let parts = [(newest, USERS), (base, SETTINGS), (base, LINKS)].into_iter();
    let lacking = parts.filter(|(backup, kind)| !backup.manifest.extras.contains_key(*kind));
    let mut gaps: Vec<String> =
        lacking.filter(|(_, kind)| *kind != USERS || !has_users).map(|(backup, kind)| lack(backup, kind)).collect();
    gaps.extend(base.manifest.lacks.contains_key(TABLES).then(|| lack(base, TABLES)));

    // Without a recorded selection, a table that has gone may only have been left out by `--table`.
    if base.manifest.selection.is_none() {
        gaps.extend(state.absent.iter().map(|(_, why)| why.clone()));
    }
    gaps
}
