//! Removes deletions and expired values, together with all older versions of their keys.
//!
//! The compaction filter may drop a deletion only in a compaction of all files, which never happens on a large table.
//! So the sweep reads the versions itself. If a key's newest version at or below the horizon is a deletion or an
//! expired value, the sweep deletes that version and all older ones. It deletes them in one batch, so that no crash can
//! make an older version visible again.
//!
//! Normal writes may run at the same time, because they never write below the horizon. Only an install does, and the
//! engine never runs an install and a sweep at the same time.

use bytes::Bytes;

use super::horizons::Trimmable;
use super::{Batch, Engine, Family, Horizons, Result, mvcc};

/// Changes per batch. A batch of this size occupies the write path for only a few hundred microseconds, so a sweep
/// hardly delays writers.
const BATCH_CHANGES_MAX: usize = 256;
/// If the sweep deletes more versions of a key than this, it deletes them as one range instead of one by one. Many
/// range deletions slow down readers, and many single deletions make the batch large.
const SINGLE_DELETIONS_MAX: usize = 32;

/// Sweeps the versions of `[start, end)`. Returns the number of keys removed.
pub(super) fn sweep(engine: &dyn Engine, horizons: &Horizons, start: &[u8], end: &[u8]) -> Result<u64> {
    let mut removed = 0;
    for span in horizons.effective().iter() {
        let from = span.start.as_ref().max(start);
        let to = span.end.as_ref().min(end);
        if from < to {
            removed += sweep_span(engine, horizons.trimmable(), from, to)?;
        }
    }
    Ok(removed)
}

fn sweep_span(engine: &dyn Engine, mut trimmable: Trimmable, start: &[u8], end: &[u8]) -> Result<u64> {
    let mut removed = 0;
    let mut batch = Batch::new();
    // The last key that has versions at or below the horizon. `to_delete` holds the versions of this key that must be
    // deleted.
    let mut current_key: Option<Vec<u8>> = None;
    let mut to_delete: Vec<Bytes> = Vec::new();

    let mut cursor = engine.bulk_cursor(Family::Data, start, end);
    cursor.seek_first();
    while let Some((key, stored)) = cursor.entry() {
        let (encoded, timestamp) = mvcc::split(key)?;
        let is_older = current_key.as_deref() == Some(encoded);
        if !is_older {
            // A batch may end only here, between two keys.
            removed += u64::from(delete(&mut batch, &mut to_delete));
            if batch.changes.len() >= BATCH_CHANGES_MAX {
                engine.write(std::mem::take(&mut batch))?;
            }
        }

        if let Some(horizon) = trimmable.horizon(encoded)
            && timestamp <= horizon.history
        {
            let is_garbage = if is_older {
                !to_delete.is_empty()
            } else {
                // A range deletion over versions of two keys would remove the live versions between them.
                assert!(
                    to_delete.is_empty(),
                    "the sweep begins a key with {} versions of another one left",
                    to_delete.len()
                );
                current_key = Some(encoded.to_vec());
                mvcc::lives_at(stored, horizon.expired_at()) == Some(false)
            };
            if is_garbage {
                to_delete.push(Bytes::copy_from_slice(key));
            }
        }
        cursor.next();
    }
    cursor.status()?;
    drop(cursor);

    removed += u64::from(delete(&mut batch, &mut to_delete));
    engine.write(batch)?;
    Ok(removed)
}

/// Adds deletions of one key's `versions` (newest first) to the batch, and empties the list. All versions of a key must
/// be deleted in the same batch. Returns false if the list is empty.
fn delete(batch: &mut Batch, versions: &mut Vec<Bytes>) -> bool {
    let any = !versions.is_empty();
    if let [newest, .., oldest] = &versions[..]
        && versions.len() > SINGLE_DELETIONS_MAX
    {
        let mut after = oldest.to_vec();
        after.push(0);
        batch.delete_range(Family::Data, newest.clone(), after);
        versions.clear();
    }

    for version in versions.drain(..) {
        batch.delete(Family::Data, version);
    }
    any
}
