//! Asks the cluster to keep the history that a backup needs: while the backup runs, and with `--hold` until the next one.
//!
//! Without a hold, the history of a table ends after its window (`--history`). A backup that takes longer fails, and a
//! backup that starts later contains all rows. Clusters below feature level 1 have no holds.

use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::types::{Error, Timestamp};
use trivet_client::Client;
use trivet_wire::admin::HistoryHold;

use super::place::Place;

/// How long the hold of a running backup lasts after its last renewal.
const RUNNING: Duration = Duration::from_secs(15 * 60);
/// How often it is renewed.
const RENEW_EVERY: Duration = Duration::from_secs(60);

/// The hold of the backups in one place.
pub struct Hold<'a> {
    client: &'a Client,
    place: &'a Place,
    tables: Vec<String>,
    /// How long to keep the history for the next backup.
    next: Option<Duration>,
}

impl<'a> Hold<'a> {
    /// A hold of the history of these tables.
    pub fn new(client: &'a Client, place: &'a Place, tables: Vec<String>, next: Option<Duration>) -> Hold<'a> {
        Hold { client, place, tables, next }
    }

    async fn set(&self, from: Timestamp, lasts: Duration) -> Result<(), Error> {
        let (place, tables) = (self.place.shown().to_owned(), self.tables.clone());
        // If the user wants a next backup and this one fails, the status of the cluster says that a backup is overdue.
        let awaits_next = self.next.is_some();
        self.client.admin().hold_history(HistoryHold { place, tables, from, lasts, awaits_next }).await
    }

    /// How long the hold of the running backup lasts. If the backup fails, the next one can still continue the last.
    fn lasts(&self) -> Duration {
        self.next.unwrap_or_default().max(RUNNING)
    }

    /// Keeps the history from this version on while the backup runs. If the cluster cannot do that, the backup works
    /// without a hold.
    pub async fn begin(&self, from: Timestamp) {
        if let Err(error) = self.set(from, self.lasts()).await
            && self.next.is_some()
        {
            eprintln!(
                "note: the history is not kept for the next backup, which may therefore contain all rows: {}",
                error.message
            );
        }
    }

    /// Renews the hold until the backup ends. Failures do no harm unless they last longer than the hold.
    pub async fn renew(&self, from: Timestamp) {
        loop {
            sleep(RENEW_EVERY).await;
            let _ = self.set(from, self.lasts()).await;
        }
    }

    /// The backup is complete: keeps the history since its version for the next one, or ends the hold.
    pub async fn finish(&self, version: Timestamp) {
        // Without a hold, the next backup works too, but may contain all rows.
        let _ = self.set(version, self.next.unwrap_or_default()).await;
    }
}
