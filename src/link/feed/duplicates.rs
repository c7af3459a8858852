//! Stops a table while two of its source tables have a row with the same key, because one row would hide the other.
//!
//! A row that moves between tables looks the same for a moment, or for as long as a log lags. So a document that names
//! several tables is only a suspect. The link looks its key up in these tables, and stops if two keep having it. A copy
//! ends only after this check, so a new table with such rows never answers.
//!
//! A stopped table is stale and gets no rows, like any table that waits. It is copied again once no key is left.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::sleep;
use trivet_base::types::ScanBounds;

use super::feeder::Feeder;
use super::position::CopyCause;
use super::suspects::{SUSPECTS_MAX, Suspects};
use super::writer::{FeedWriter, KEY_CHARS_SHOWN};
use crate::context::Failure;

/// How long two tables may have a key, because its row may be moving.
const MOVE_MAX: Duration = Duration::from_secs(10);
/// The pause between two look-ups of the same keys.
const LOOK_UP_WAIT: Duration = Duration::from_millis(250);

/// A key with two source tables that have it.
struct Duplicate {
    key: Bytes,
    tables: [usize; 2],
}

/// Checks the collisions so far, and stops or releases the table. Returns whether its keys are known to be unique.
pub async fn check_keys(feeder: &Feeder<'_>) -> Result<bool, Failure> {
    let (collisions, suspects) = {
        let mut writer = feeder.writer.lock().await;
        if !writer.position.plan.has_suspects() {
            return Ok(true);
        }
        if writer.source_obstacle().is_some() {
            return Ok(false);
        }
        (writer.position.plan.counts.collisions, std::mem::take(&mut writer.suspects))
    };

    let found = find_duplicate(feeder, suspects).await;
    let mut writer = feeder.writer.lock().await;
    writer.suspects.are_unknown |= !matches!(found, Ok(None));
    match found? {
        Some(duplicate) => writer.stop_at(duplicate),
        None => {
            writer.position.plan.duplicate = None;
            writer.position.plan.checked_collisions = collisions;
        }
    }
    Ok(writer.position.plan.duplicate.is_none())
}

async fn find_duplicate(feeder: &Feeder<'_>, suspects: Suspects) -> Result<Option<Duplicate>, Failure> {
    for keys in [Vec::from_iter(suspects.proven), Vec::from_iter(suspects.keys)] {
        if let Some(duplicate) = lasting_duplicate(feeder, keys).await? {
            return Ok(Some(duplicate));
        }
    }
    if !suspects.are_unknown {
        return Ok(None);
    }

    let table = feeder.writer.lock().await.table.clone();
    let mut scan = table.scan(ScanBounds::All);
    while let Some(page) = scan.next_page().await? {
        let writer = feeder.writer.lock().await;
        let shared = page.body.rows.into_iter().filter(|row| writer.origins.holders(row.value.as_ref()).len() > 1);
        let keys: Vec<Bytes> = shared.map(|row| row.key).collect();
        drop(writer);

        for keys in keys.chunks(SUSPECTS_MAX) {
            if let Some(duplicate) = lasting_duplicate(feeder, keys.to_vec()).await? {
                return Ok(Some(duplicate));
            }
        }
    }
    Ok(None)
}

/// One of these keys that two tables have for longer than a move. A stopped table needs no such wait.
async fn lasting_duplicate(feeder: &Feeder<'_>, mut keys: Vec<Bytes>) -> Result<Option<Duplicate>, Failure> {
    let clock = &feeder.context.clock;
    let until = clock.now() + MOVE_MAX;
    while !keys.is_empty() {
        let mut duplicates = look_up(feeder, &keys).await?;
        keys = duplicates.iter().map(|duplicate| duplicate.key.clone()).collect();
        if keys.is_empty() {
            break;
        }

        sleep(LOOK_UP_WAIT).await;
        if clock.now() >= until || feeder.writer.lock().await.position.plan.duplicate.is_some() {
            return Ok(Some(duplicates.swap_remove(0)));
        }
    }
    Ok(None)
}

/// The keys that two of the tables in their documents have now.
async fn look_up(feeder: &Feeder<'_>, mut keys: &[Bytes]) -> Result<Vec<Duplicate>, Failure> {
    let mut holders: BTreeMap<Bytes, Vec<usize>> = BTreeMap::new();
    while !keys.is_empty() {
        let writer = feeder.writer.lock().await;
        let slice;
        (slice, keys) = keys.split_at(keys.len().min(writer.slice_rows()));
        let stored = writer.read(slice.to_vec()).await?;

        let mut by_table: BTreeMap<usize, Vec<(&Bytes, &Bytes)>> = BTreeMap::new();
        for (key, row) in slice.iter().filter_map(|key| Some((key, stored.get(key)?))) {
            let tables = writer.origins.holders(Some(&row.value));
            for table in tables.iter().filter(|_| tables.len() > 1) {
                by_table.entry(*table).or_default().push((key, &row.value));
            }
        }
        let schemas = writer.schemas.clone();
        drop(writer);

        for (table, rows) in by_table {
            let Some(schema) = &schemas[table] else { continue };
            let documents = rows.iter().map(|(_, document)| *document).collect();
            let found = feeder.sources.look_up(table, schema, documents).await?.rows;
            for (key, _) in rows.into_iter().filter(|(key, _)| found.contains_key(*key)) {
                holders.entry(key.clone()).or_default().push(table);
            }
        }
    }

    let duplicate = |(key, tables): (Bytes, Vec<usize>)| Some(Duplicate { key, tables: *tables.first_chunk()? });
    Ok(holders.into_iter().filter_map(duplicate).collect())
}

impl FeedWriter<'_> {
    fn stop_at(&mut self, Duplicate { key, tables }: Duplicate) {
        let [one, other] = tables.map(|table| self.origins.name(table).unwrap_or_default());
        let shown = String::from_utf8_lossy(&key);
        let text = format!(
            "{one} and {other} both have a row with the key '{shown:.KEY_CHARS_SHOWN$}', so {} takes no changes: \
             delete one of the rows, or put `{{_from}}` into the key and run `trivet link alter`",
            self.table.name()
        );

        let plan = &mut self.position.plan;
        plan.duplicate = Some(text);
        (0..self.sources.count()).for_each(|table| plan.make_stale(table, CopyCause::Other));
        self.suspects.proven = Some(key);
    }
}
