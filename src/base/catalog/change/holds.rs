//! Keeps the history of tables for backups.

use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{HoldRow, RowKey};
use crate::types::{Error, Result};

impl HoldRow {
    /// The name of the hold whose `from` is the version of the last complete backup. It has no tables, so it keeps no
    /// history.
    #[doc(hidden)]
    pub const LAST_BACKUP: &str = "trivet.last-backup";
}

/// Maximum number of places for which history is kept.
const HOLDS_MAX: usize = 32;
/// How long the status of the cluster mentions an overdue backup, in milliseconds: a week.
const OVERDUE_MS_MAX: u64 = 7 * 24 * 3_600 * 1_000;
/// Maximum length of the name of a place, in bytes.
const PLACE_BYTES_MAX: usize = 512;

/// Replaces the hold for the backups in a place, or removes it if `hold` is `None`. Also removes holds that have ended.
/// Returns `None` if nothing changes.
///
/// Errors: `INVALID_REQUEST` if the name of the place is too long, or if there are too many holds.
pub fn hold_history(directory: &Directory, place: &str, hold: Option<&HoldRow>, now_ms: u64) -> Result<Option<Write>> {
    let key = RowKey::Hold(place.to_owned());
    let mut draft = Draft::new(directory);

    // The hold of an overdue backup stays for a while, so that the status can report it.
    let mentioned_ms = |other: &HoldRow| if other.awaits_next { OVERDUE_MS_MAX } else { 0 };
    let has_ended = |other: &HoldRow| other.until_ms.saturating_add(mentioned_ms(other)) <= now_ms;
    let others = directory.holds().filter(|(name, _)| *name != place);
    let (ended, others): (Vec<_>, Vec<_>) = others.partition(|(_, other)| has_ended(other));
    for (name, _) in ended {
        draft.delete(&RowKey::Hold(name.to_owned()));
    }

    let Some(hold) = hold else {
        if directory.version(&key).is_some() {
            draft.delete(&key);
        }
        return draft.finish_if_changed();
    };

    if place.is_empty() || place.len() > PLACE_BYTES_MAX {
        return Err(Error::invalid(format!("the name of a place has 1 to {PLACE_BYTES_MAX} bytes")));
    }
    let places = others.iter().filter(|(name, _)| *name != HoldRow::LAST_BACKUP).count();
    if places >= HOLDS_MAX && place != HoldRow::LAST_BACKUP {
        return Err(Error::invalid(format!(
            "history is kept for {HOLDS_MAX} places already: take a backup with --hold 0s in one that is not used any more"
        )));
    }

    draft.put(&key, hold);
    draft.finish().map(Some)
}
