//! Asks the cluster to keep the history that a backup needs: while the backup runs, and until the next one.
//!
//! Without a hold, the history of a table ends after its window (`--history`). A backup that takes longer fails, and a
//! backup that starts later contains all rows.

use std::time::Duration;

use trivet_base::catalog::HoldRow;
use trivet_base::types::{Error, Timestamp};
use trivet_client::{Admin, Client};
use trivet_wire::admin::HistoryHold;

use crate::meter::Meter;
use crate::place::Place;
use crate::seal::checksum;

/// How long the history is kept for the next backup without `--hold`: enough for a nightly job.
const NEXT_HOLD_DEFAULT: Duration = Duration::from_secs(25 * 3_600);
/// How long the hold of a running backup lasts after its last renewal.
const RUNNING_HOLD: Duration = Duration::from_secs(15 * 60);
/// How often a running backup renews its hold.
pub const RENEW_EVERY: Duration = Duration::from_secs(60);
/// How long a request waits for a catalog that has not answered the last one.
const SILENT_CATALOG_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the cluster remembers its last backup: a hundred years.
const REMEMBERED: Duration = Duration::from_secs(100 * 365 * 86_400);
/// Maximum length of the name of a hold, in bytes. The catalog accepts no longer one.
const NAME_BYTES_MAX: usize = 512;

/// The hold of the backups in one place.
pub struct BackupHold<'a> {
    admin: Admin,
    place: &'a Place,
    tables: Vec<String>,
    /// How long to keep the history for the next backup.
    next: Duration,
    /// Whether a user has announced the next backup with `--hold`. The cluster then reports it if it is overdue.
    awaits_next: bool,
}

impl<'a> BackupHold<'a> {
    /// A hold of the history of these tables.
    pub fn new(
        client: &Client,
        place: &'a Place,
        tables: Vec<String>,
        next: Option<Duration>,
        is_catalog_silent: bool,
    ) -> BackupHold<'a> {
        let admin = if is_catalog_silent { client.admin().within(SILENT_CATALOG_TIMEOUT) } else { client.admin() };
        let awaits_next = next.is_some_and(|next| !next.is_zero());
        BackupHold { admin, place, tables, next: next.unwrap_or(NEXT_HOLD_DEFAULT), awaits_next }
    }

    async fn set(&self, place: &str, from: Timestamp, lasts: Duration) -> Result<(), Error> {
        let place = name_of(place);
        let tables = self.tables.clone();
        let awaits_next = self.awaits_next;
        self.admin.hold_history(HistoryHold { place, tables, from, lasts, awaits_next }).await
    }

    /// How long the hold of the running backup lasts. If the backup fails, the next one can still continue the last.
    fn lasts(&self) -> Duration {
        self.next.max(RUNNING_HOLD)
    }

    /// Keeps the history from this version on while the backup runs. If the cluster cannot do that, the backup works
    /// without a hold.
    pub async fn begin(&self, from: Timestamp, meter: &Meter) {
        meter.set("waiting for the catalog to keep the history".to_owned());
        if let Err(error) = self.set(self.place.canonical(), from, self.lasts()).await
            && !self.next.is_zero()
        {
            meter.note(&format!(
                "the history is not kept for the next backup, which may therefore contain all rows: {}",
                error.message
            ));
        }
    }

    /// Renews the hold. Failures do no harm unless they last longer than the hold.
    pub async fn renew(&self, from: Timestamp) {
        let _ = self.set(self.place.canonical(), from, self.lasts()).await;
    }

    /// The backup is complete: keeps the history since its version for the next one, or ends the hold. Also
    /// records the version for the metric of the last backup.
    pub async fn finish(&self, version: Timestamp) {
        // Without a hold, the next backup works too, but may contain all rows.
        let _ = self.set(self.place.canonical(), version, self.next).await;

        let place = HoldRow::LAST_BACKUP.to_owned();
        let record = HistoryHold { place, tables: Vec::new(), from: version, lasts: REMEMBERED, awaits_next: false };
        // Without the record, the metric shows an older backup.
        let _ = self.admin.hold_history(record).await;

        // 0.3.0 names a hold as the user wrote the place. That hold would become overdue.
        if self.place.shown() != self.place.canonical() {
            let _ = self.set(self.place.shown(), version, Duration::ZERO).await;
        }
    }
}

/// The name of the hold for a place. A long name is truncated, and stays unique by its checksum.
fn name_of(place: &str) -> String {
    if place.len() <= NAME_BYTES_MAX {
        return place.to_owned();
    }
    // A character has at most four bytes.
    let start: String = place.chars().take(NAME_BYTES_MAX / 8).collect();
    format!("{start}…{}", checksum(place.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_places_get_different_names_that_the_catalog_accepts() {
        let [one, other] = ["a", "b"].map(|end| name_of(&("🗄".repeat(600) + end)));
        assert!(one != other && one.len() <= NAME_BYTES_MAX);
    }
}
