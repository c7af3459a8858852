//! Checks the manifests, chains and files of all backups in a place.

use trivet_base::types::{Limits, Row};

use crate::damage::DamageSurvey;
use crate::error::{Cause, Result};
use crate::extras::{self, Access, USERS};
use crate::listing::{Backups, none_in};
use crate::meter::Meter;
use crate::rows::BackupReader;

/// Maximum number of damaged files that the command names.
const DAMAGE_SHOWN_MAX: usize = 20;

/// Checks all manifests, chains and files of a place. Damage is a part of the result, and no error.
pub async fn verify(reader: &BackupReader, backups: &Backups, meter: &Meter) -> Result<Verification> {
    for name in backups.unfinished() {
        meter.note(&format!("{name} has no manifest: this backup is unfinished, or its manifest was lost"));
    }

    let mut survey = DamageSurvey::new(reader, backups, meter);
    let mut found = check(reader, backups, meter, &mut survey).await?;
    found.is_newest_undamaged = found.damage.is_empty() || advise(backups, &mut survey, &mut found.damage).await?;
    Ok(found)
}

/// Adds what to do about damage to `lines`. Returns whether the newest backup can be restored.
async fn advise<'a>(backups: &'a Backups, survey: &mut DamageSurvey<'a>, lines: &mut Vec<String>) -> Result<bool> {
    if backups.damaged().iter().any(|damaged| damaged.is_newer) {
        // Any folder may belong to the chain of a backup that this release cannot read.
        return Ok(false);
    }

    let affected = survey.affected_folders().await?;
    let newest = backups.newest().filter(|newest| backups.damaged_after(newest).next().is_none());
    let first = match newest {
        Some(newest) if !affected.contains(newest.name.as_str()) => "",
        _ => "take a backup with --full, and then ",
    };
    lines.push(format!(
        "if there is no other copy, {first}remove these folders, which are damaged or need a damaged or missing one; \
         their undamaged tables go with them: {}",
        Vec::from_iter(affected).join(" ")
    ));

    let Some(newest) = newest else { return Ok(false) };
    let is_undamaged = survey.is_restorable(newest, |_| true, |_| true).await?;
    let state = if is_undamaged { "is undamaged" } else { "cannot be restored completely" };
    lines.push(format!("the newest backup, as of {}, {state}", newest.manifest.time));
    Ok(is_undamaged)
}

/// The result of [`verify`]: the size of the backups, and their damage.
#[derive(Debug, Default)]
pub struct Verification {
    /// Number of files of rows.
    pub files: u64,
    /// Number of versions and deletions.
    pub rows: u64,
    /// Limits with which a cluster accepts all rows.
    pub limits: Limits,
    /// A sentence for each damaged manifest, chain and file, up to a limit, and then the remedy.
    pub damage: Vec<String>,
    /// Whether the newest backup can be restored completely.
    pub is_newest_undamaged: bool,
}

/// Checks all manifests, chains and files, and records the state of each file in `survey`.
async fn check<'a>(
    reader: &BackupReader,
    backups: &'a Backups,
    meter: &Meter,
    survey: &mut DamageSurvey<'a>,
) -> Result<Verification> {
    let mut damage: Vec<String> = backups.damaged().iter().map(|damaged| damaged.message.clone()).collect();
    if backups.newest().is_none() && damage.is_empty() {
        return Err(none_in(&reader.place));
    }

    // Damage is collected, and gives `false`. Any other error ends the check.
    let mut record = |result: Result<()>| match result {
        Err(error) if error.cause == Cause::Damaged => {
            let message = error.to_string();
            if damage.len() < DAMAGE_SHOWN_MAX && !damage.contains(&message) {
                damage.push(message);
            }
            Ok(false)
        }
        other => other.map(|()| true),
    };

    let mut checked = Verification::default();
    for (at, backup) in backups.iter().enumerate() {
        for table in &backup.manifest.tables {
            record(backups.chain(backup, &table.name).map(drop))?;
            for file in &table.files {
                checked.files += 1;
                checked.rows += file.rows;
                let count = backups.iter().count();
                meter.set(format!("checking backup {} of {count}: {}, file {}", at + 1, table.name, checked.files));
                let is_undamaged = record(if file.encrypted && reader.keys.is_empty() {
                    reader.check(backup, file).await
                } else {
                    let rows = reader.rows(backup, file).await;
                    rows.map(|rows| rows.iter().for_each(|row| admit(&mut checked.limits, row)))
                })?;
                survey.record(backup, file, is_undamaged);
            }
        }

        for (kind, file) in &backup.manifest.extras {
            let is_undamaged = record(if file.encrypted && reader.keys.is_empty() {
                reader.check(backup, file).await
            } else if kind == USERS {
                extras::read::<Access>(reader, backup, kind).await.map(drop)
            } else {
                reader.bytes(backup, file).await.map(drop)
            })?;
            survey.record(backup, file, is_undamaged);
        }
    }
    Ok(Verification { damage, ..checked })
}

/// Raises limits so that they admit a row.
fn admit(limits: &mut Limits, row: &Row) {
    let key = row.key.len();
    let value = row.value.as_ref().map_or(0, |value| value.len());
    limits.key_bytes_max = limits.key_bytes_max.max(key);
    limits.value_bytes_max = limits.value_bytes_max.max(value);
    limits.batch_bytes_max = limits.batch_bytes_max.max(key + value);
}
