//! Checks a restore of a moment between two backups.
//!
//! It fails if the backups lack rows of the moment. Settings, views and rules come from the earlier backup, because the
//! time of their change is not known. Each one that differs in the later backup gets a note.

use std::collections::BTreeSet;

use trivet_base::types::Timestamp;

use super::state::{RowCoverage, StateAtMoment, TableAtMoment, time_of};
use super::{Restore, RestoreRequest};
use crate::error::{BackupError, Cause, Result};
use crate::extras::{self, RULES, Rules};
use crate::listing::Backups;
use crate::manifest::{Backup, TableSettings};
use crate::time;

/// The only release that has mirrors, but does not name them in its manifests.
const RELEASE_WITHOUT_ROLES: &str = "0.4.0";

/// Fails if the rows of a table at the moment are not known. Returns notes about its name and settings.
pub fn check_table(state: &StateAtMoment<'_>, source: &TableAtMoment<'_>) -> Result<Vec<String>> {
    let name = &source.name;
    let (next, why) = match source.coverage {
        RowCoverage::Exactly => {
            check_own_history(state, source)?;

            let renamed = source.later_name.iter().map(|later| format!("{name} is called {later} in the next backup"));
            let altered = differing_settings(source.settings, &source.entry.settings)
                .map(|settings| change_note(&format!("the settings of {name} ({settings})")));
            return Ok(renamed.chain(altered).collect());
        }
        RowCoverage::Unknown(next) => (next, "the next backup starts a new chain with all its rows".to_owned()),
        RowCoverage::Gone(next) => (next, why_gone(source, next)),
    };

    let later = match (&source.later_name, next.table(name)) {
        (None, None) => String::new(),
        _ => format!(" or --as-of {}", time_of(next)),
    };
    Err(BackupError::new(
        Cause::Refused,
        format!(
            "no backup has the changes of {name} up to {}, because {why}: use --as-of {}{later}, or leave {name} out{}",
            time::show_time_ms(state.time_ms),
            time_of(source.backup),
            export_advice(source)
        ),
    ))
}

/// Fails if the cluster may have been a mirror at the moment. The versions of that time tell only when a row was copied,
/// so the rows up to one of them may lack earlier writes and parts of transactions.
fn check_own_history(state: &StateAtMoment<'_>, source: &TableAtMoment<'_>) -> Result<()> {
    let Some(next) = state.next else { return Ok(()) };
    let later = &source.backup.manifest;
    let own_from = later.history_from.as_deref().map(time::parse_version).transpose().map_err(BackupError::internal)?;
    let is_own = !later.of_mirror && own_from.map_or(!state.base.manifest.of_mirror, |from| from <= source.upto);
    if is_own {
        return Ok(());
    }

    let mut text = format!(
        "the backups lack the state at {}, because their cluster was a mirror at that time or later: use --as-of {} or \
         --as-of {}",
        time::show_time_ms(state.time_ms),
        time_of(state.base),
        time_of(next)
    );
    if let Some(from) = own_from {
        text += &format!(", or any time from {} on", time::show_time_ms(from.millis()));
    }
    Err(BackupError::new(Cause::Refused, text))
}

/// Checks a moment between backups of version 0.4.0, whose manifests do not record the role of their cluster.
/// Fails if a later backup or the cluster itself knows that it was a mirror. Otherwise returns a note.
pub async fn check_unrecorded_role(
    job: &Restore<'_>,
    backups: &Backups,
    state: &StateAtMoment<'_>,
    moment: Timestamp,
) -> Result<Option<String>> {
    let Some(next) = state.next.filter(|next| next.manifest.trivet == RELEASE_WITHOUT_ROLES) else { return Ok(None) };
    let listed = format!("use --as-of {} or --as-of {}", time_of(state.base), time_of(next));

    let own_backups = backups.iter().filter(|backup| backup.manifest.cluster == next.manifest.cluster);
    let mirror_since_ms =
        own_backups.filter(|backup| backup.version > moment).filter_map(|backup| backup.manifest.mirror_since_ms).min();
    let is_in_backups = mirror_since_ms.is_some_and(|since_ms| since_ms <= moment.millis());

    let is_origin = job.client.cluster().to_string() == next.manifest.cluster;
    let schema = if is_origin { job.client.admin().mirror_schema(None).await.ok() } else { None };
    let is_in_catalog = schema.is_some_and(|schema| schema.takeovers.lacking_state_at(moment).is_some());

    if is_in_backups || is_in_catalog {
        let time = time::show_time_ms(state.time_ms);
        let text = format!("the backups lack the state at {time}, because their cluster was a mirror then: {listed}");
        return Err(BackupError::new(Cause::Refused, text));
    }

    Ok(Some(format!(
        "backups of version {RELEASE_WITHOUT_ROLES} do not record whether they come from a mirror. If these do, this \
         moment can lack earlier writes and parts of transactions: {listed}"
    )))
}

/// Why the next backup does not contain a table under its name.
fn why_gone(source: &TableAtMoment<'_>, next: &Backup) -> String {
    match (&source.later_name, next.table(&source.name)) {
        _ if next.manifest.cluster != source.backup.manifest.cluster => {
            "the next backup comes from another cluster".to_owned()
        }
        (Some(later), _) => format!("it is called {later} in the next backup"),
        (None, Some(_)) => "it was truncated or replaced before the next backup".to_owned(),
        (None, None) => "the next backup does not contain it".to_owned(),
    }
}

/// How to get the rows from the cluster, if the table has survived there.
fn export_advice(source: &TableAtMoment<'_>) -> String {
    let name = match (&source.coverage, &source.later_name) {
        (RowCoverage::Unknown(_), _) => &source.name,
        (_, Some(later)) => later,
        _ => return String::new(),
    };
    format!(". While the cluster still has the history, `trivet export {name} --as-of TIME` returns these rows")
}

/// The settings that an operator has changed. Shards split and merge by themselves, so they do not count.
fn differing_settings(one: &TableSettings, other: &TableSettings) -> Option<String> {
    let settings = [
        ("history", one.history_ms != other.history_ms),
        ("default time to live", one.default_ttl_ms != other.default_ttl_ms),
        ("replication", one.replication != other.replication),
        ("read replicas", one.read_replicas != other.read_replicas),
        ("zone of the read replicas", one.read_replica_zone != other.read_replica_zone),
        ("owner", one.locality.owner != other.locality.owner),
        ("family", one.locality.family != other.locality.family),
    ];
    let names: Vec<&str> = settings.into_iter().filter(|(_, differs)| *differs).map(|(name, _)| name).collect();
    (!names.is_empty()).then(|| names.join(", "))
}

fn change_note(what: &str) -> String {
    format!("{what} changed between two backups, at an unknown time: the restore follows the earlier backup")
}

/// The note for a view that differs between the two backups.
pub fn view_note(state: &StateAtMoment<'_>, name: &str) -> Option<String> {
    let [earlier, later] = [&state.views, &state.later_views].map(|views| views.iter().find(|view| view.name == name));
    let [earlier, later] =
        [earlier, later].map(|view| view.map(|view| (&view.definition, view.replication, view.history_ms)));
    (state.next.is_some() && earlier != later).then(|| change_note(&format!("the view {name}")))
}

/// The note for the rules that differ in the next backup.
pub async fn rules_note(job: &Restore<'_>, state: &StateAtMoment<'_>) -> Option<String> {
    let read = |backup| extras::read::<Rules>(job.reader, backup, RULES);
    let Ok(later) = read(state.next?).await else {
        return Some("the rules are those of the earlier backup; those of the next one cannot be read".to_owned());
    };

    let earlier = read(state.base).await.ok()??;
    let later = later?;
    let all = earlier.keys().chain(later.keys());
    let names: BTreeSet<&str> = all.filter(|name| earlier.get(*name) != later.get(*name)).map(String::as_str).collect();
    (!names.is_empty()).then(|| change_note(&format!("the rules ({})", Vec::from_iter(names).join(", "))))
}

/// Fails if a table had rows at the moment, but only the next backup contains it. The restore would miss these rows.
pub async fn check_new_tables(job: &Restore<'_>, state: &StateAtMoment<'_>, request: &RestoreRequest) -> Result<()> {
    let (Some(next), Some(moment)) = (state.next, request.as_of) else { return Ok(()) };
    let is_missed =
        |name: &String| request.tables.is_empty() && state.is_absent(name) && !request.without.contains(name);

    for table in next.manifest.tables.iter().filter(|table| is_missed(&table.name)) {
        let name = &table.name;
        job.meter.set(format!("finding out when {name} was created"));
        for file in &table.files {
            let oldest: Option<Timestamp> = job.reader.rows(next, file).await?.iter().map(|row| row.timestamp).min();
            if oldest.is_some_and(|oldest| oldest <= moment) {
                return Err(BackupError::new(
                    Cause::Refused,
                    format!(
                        "{name} had rows at {}, but its first backup is later: use --as-of {} or --as-of {}, or add \
                     --without {name}",
                        time::show_time_ms(state.time_ms),
                        time_of(state.base),
                        time_of(next)
                    ),
                ));
            }
        }
    }
    Ok(())
}
