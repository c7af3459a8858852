//! A client that follows the changes of a table and checks that it receives every version once.
//!
//! It reads page after page with the Rust client. After the signal to stop, it continues until a page proves that it
//! has received every write that was acknowledged before the signal. Then it compares the changes with the histories of
//! the keys.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use bytes::Bytes;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use trivet_base::types::{Change, ScanBounds, Timestamp};
use trivet_client::Table;

use crate::harness::eventually;

/// Time limit for a follower to receive all changes.
pub const END_WITHIN: Duration = Duration::from_secs(60);
/// Interval at which the server sends a page when nothing changes.
pub const EVERY: Duration = Duration::from_millis(200);
/// Maximum number of versions that one request for the history of a key returns.
const PAGE: usize = 1_000;

/// A running client that follows a table.
pub struct Follower {
    table: Table,
    /// Version of each key when following began.
    begun: BTreeMap<Bytes, Timestamp>,
    stop: watch::Sender<Option<Instant>>,
    task: JoinHandle<Result<Vec<Change>, String>>,
}

impl Follower {
    /// Starts to follow the table. The follower must receive everything written from now on.
    pub async fn start(table: &Table) -> Follower {
        let mut followed = table.changes(ScanBounds::All).with_previous().every(EVERY).follow();
        let first = eventually("a first page of changes arrives", || async {
            // Each attempt follows the table anew, so that retries do not change the position of `followed`.
            table.changes(ScanBounds::All).every(EVERY).follow().next_page().await
        });
        first.await;
        let first = followed.next_page().await;
        let rows = eventually("the table can be scanned", || table.scan(ScanBounds::All).collect()).await;
        let begun = rows.into_iter().map(|row| (row.key, row.timestamp)).collect();
        let (stop, stopped) = watch::channel(None::<Instant>);
        let task = tokio::spawn(async move {
            let mut received = first.map_err(|error| error.to_string())?.body.changes;
            loop {
                let page = followed.next_page().await.map_err(|error| error.to_string())?;
                received.extend(page.body.changes);
                let stopped = *stopped.borrow();
                let Some(stopped) = stopped else { continue };
                let proven = page.header.age.and_then(|age| Instant::now().checked_sub(age));
                if proven.is_some_and(|proven| proven > stopped) {
                    return Ok(received);
                }
                if stopped.elapsed() > END_WITHIN {
                    return Err(format!(
                        "it did not receive all changes in time; the age of the last page was {:?}",
                        page.header.age
                    ));
                }
            }
        });
        Follower { table: table.clone(), begun, stop, task }
    }

    /// Reads the remaining changes, and returns which changes of these keys were missing or wrong.
    pub async fn finish(self, keys: &[String]) -> Vec<String> {
        self.stop.send_replace(Some(Instant::now()));
        let received = match self.task.await.expect("the follower does not panic") {
            Ok(received) => received,
            Err(error) => return vec![format!("the follower failed: {error}")],
        };
        let mut by_key: BTreeMap<Bytes, Vec<Change>> = BTreeMap::new();
        for change in received {
            by_key.entry(change.key.clone()).or_default().push(change);
        }
        let mut wrong = Vec::new();
        for key in keys {
            let begun = self.begun.get(key.as_bytes()).copied();
            let mut stored = versions(&self.table, key).await;
            stored.retain(|(version, _)| Some(*version) > begun);
            let mut received = by_key.remove(key.as_bytes()).unwrap_or_default();
            received.retain(|change| Some(change.timestamp) > begun);
            let seen: Vec<_> = received.iter().map(|change| (change.timestamp, change.value.clone())).collect();
            if seen != stored {
                let at = seen.iter().zip(&stored).position(|(one, other)| one != other);
                wrong.push(format!(
                    "{key} has {} versions, the follower received {}; they differ from number {:?} on",
                    stored.len(),
                    seen.len(),
                    at.unwrap_or(seen.len().min(stored.len()))
                ));
            }
            let replaced = received.iter().map(|change| change.previous.as_ref().map(|before| before.timestamp));
            let before = std::iter::once(None)
                .chain(received.iter().map(|change| change.value.as_ref().map(|_| change.timestamp)));
            if !replaced.eq(before.take(received.len())) {
                wrong.push(format!("a change of {key} names another replaced version than the change before it"));
            }
        }
        wrong
    }
}

/// All versions of a key, oldest first.
async fn versions(table: &Table, key: &str) -> Vec<(Timestamp, Option<Bytes>)> {
    let mut all = Vec::new();
    let mut before = None;
    loop {
        let page = eventually("a history can be read", || table.history(key.to_owned(), before, PAGE)).await;
        let rows = page.body.rows;
        before = rows.last().map(|row| row.timestamp);
        let last = rows.len() < PAGE;
        all.extend(rows.into_iter().map(|row| (row.timestamp, row.value)));
        if last {
            all.reverse();
            return all;
        }
    }
}
