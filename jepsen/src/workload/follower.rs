//! Clients that follow the changes of a table, each with its own behaviour.
//!
//! A follower keeps only what it has *committed*: the cursor of the last page that it has processed and, for some
//! followers, a model, which is the follower's own copy of the table. Both are stored together, as a database would do
//! it. When the follower disconnects, it loses everything else, and continues from its cursor. If the changes after the
//! cursor are no longer stored (`CURSOR_TRIMMED`), the follower starts again with new changes, and reads the table
//! again if it has a model.
//!
//! In the history each page is one operation with the follower's name as its key: `begin` without a cursor, `resume`
//! for the first page after a disconnect, `page` for all others. The answer is a list of rows: key, version, value, and
//! the replaced version with its value, or null. Further fields are the age of the page, and `committed`: false for a
//! page that the follower received, but lost before it processed it. If the follower disconnects before a page arrives,
//! the operation fails with `DROPPED`. `scan` is the content of the table with which a new model starts, and `model` is
//! the final model.
//!
//! `check::changes` has the rules that these operations must follow.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use anyhow::ensure;
use bytes::Bytes;
use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};
use trivet_base::types::{Change, ChangesRequest, Reason, ScanRequest};
use trivet_client::Followed;

use super::access::TableAccess;
use super::worker::{lose, provenance, with};
use crate::history::{Process, Stopwatch};

/// Longest wait for a page, if the follower does not disconnect earlier. A page comes every second, even if nothing has
/// changed.
const TIMEOUT: Duration = Duration::from_secs(8);
/// How long a node waits for changes before it responds.
const WAIT: Duration = Duration::from_millis(500);
/// Pause after a request that was not answered.
const PAUSE: Duration = Duration::from_millis(50);
/// Maximum number of changes of one shard in a page, for a slow follower.
const FEW: usize = 4;
/// Maximum number of changes of one shard in a page, for the other followers.
const MANY: usize = 200;
/// Rows of a page when a table is scanned.
const ROWS: usize = 200;
/// Time limit for a follower to receive all changes, when there are no faults and no writes.
const END: Duration = Duration::from_secs(40);

/// How a follower behaves during the whole run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Habit {
    /// The follower uses the routing client, and reads as fast as it can.
    KeepsUp,
    /// The follower requests single pages from one node. That node gets the changes that it lacks from other nodes.
    Bound(usize),
    /// The follower reads small pages and makes long pauses.
    Slow,
    /// The follower uses the routing client, and disconnects all the time, even while it waits for a page.
    Reconnects,
    /// The follower maintains a copy of the table (a model), and is killed at any time, even between receiving a page
    /// and committing it.
    Killed,
}

/// The state that a follower keeps when it is killed.
#[derive(Clone, Default)]
struct Committed {
    cursor: Option<Bytes>,
    /// The newest version of each key, and its value; null for a deletion.
    model: BTreeMap<String, (u64, Value)>,
}

/// A client that follows the changes of a table.
pub struct Follower {
    /// The follower's name, which begins with the letter of its table.
    pub name: String,
    /// How the follower behaves.
    pub habit: Habit,
    /// The follower's access to the table.
    pub table_access: Arc<TableAccess>,
    /// The clock of the history.
    pub clock: Stopwatch,
    /// Records the follower's operations in the history, under a process number.
    pub process: Process,
    /// The random number generator for its behaviour.
    pub random: StdRng,
    /// Range of the follower's long pauses in milliseconds, if its habit has long pauses.
    pub pauses_ms: Range<u64>,
    committed: Committed,
    followed: Option<Followed>,
}

/// How a follower requests and treats its next page.
#[derive(Clone, Copy)]
struct PageBehaviour {
    changes: usize,
    timeout: Duration,
    commits: bool,
}

impl Follower {
    /// A follower that has not started.
    pub fn new(
        name: String,
        habit: Habit,
        table_access: Arc<TableAccess>,
        clock: Stopwatch,
        process: Process,
        random: StdRng,
    ) -> Self {
        let (committed, followed) = (Committed::default(), None);
        Follower { name, habit, table_access, clock, process, random, pauses_ms: 1_000..4_000, committed, followed }
    }

    /// Follows the changes until the stop signal.
    pub async fn run(mut self, mut stop: watch::Receiver<bool>) -> Follower {
        loop {
            let whim = self.whim();
            let received = self.page(whim).await;
            let pause = if received.is_some() { self.pause(whim) } else { PAUSE };
            // If the sender of the stop signal is gone, the follower stops too.
            if timeout(pause, stop.wait_for(|stop| *stop)).await.is_ok() {
                return self;
            }
        }
    }

    /// Continues until a page proves that the follower has all changes from before `moment`. Returns an error if this
    /// takes too long.
    pub async fn come_to_end(mut self, moment: u64) -> anyhow::Result<()> {
        let deadline = Instant::now() + END;
        // Reconnect, so that slow followers read large pages too.
        self.followed = None;
        let whim = PageBehaviour { changes: MANY, timeout: TIMEOUT, commits: true };
        while self.page(whim).await.flatten().is_none_or(|proven| proven <= moment) {
            let who = &self.name;
            ensure!(
                Instant::now() < deadline,
                "no page proved that {who} has all changes, although all faults have ended"
            );
            sleep(PAUSE).await;
        }
        if self.habit == Habit::Killed {
            let pending = self.process.invoke("model", &self.name, Value::Null);
            let rows = self.committed.model.iter().filter(|(_, (_, value))| !value.is_null());
            pending.ok(rows.map(|(key, (version, value))| json!([key, version, value])).collect());
        }
        Ok(())
    }

    fn whim(&mut self) -> PageBehaviour {
        let random = &mut self.random;
        let mut whim = PageBehaviour { changes: MANY, timeout: TIMEOUT, commits: true };
        match self.habit {
            Habit::KeepsUp | Habit::Bound(_) => {}
            Habit::Slow => whim.changes = FEW,
            Habit::Reconnects => {
                whim.changes = random.random_range(1..MANY);
                whim.timeout = Duration::from_millis(random.random_range(2..1_000));
            }
            Habit::Killed => match random.random_range(0..100) {
                0..15 => whim.commits = false,
                15..30 => whim.timeout = Duration::from_millis(random.random_range(2..500)),
                _ => {}
            },
        }
        whim
    }

    fn pause(&mut self, whim: PageBehaviour) -> Duration {
        let random = &mut self.random;
        let millis = match self.habit {
            Habit::KeepsUp => random.random_range(0..100),
            Habit::Slow => random.random_range(self.pauses_ms.clone()),
            // After a kill, the follower sometimes waits for a long time before it continues.
            Habit::Killed if !whim.commits && random.random_range(0..8) == 0 => {
                random.random_range(self.pauses_ms.clone())
            }
            Habit::Reconnects if random.random_range(0..2) == 0 => {
                self.followed = None;
                0
            }
            _ => random.random_range(0..250),
        };
        Duration::from_millis(millis)
    }

    /// Waits for a page and commits it, unless the follower is killed before that. Returns `None` if no page came.
    ///
    /// If the page states its age, returns a time on the history's clock: the follower has all changes from before it.
    async fn page(&mut self, whim: PageBehaviour) -> Option<Option<u64>> {
        let f = match (&self.committed.cursor, &self.followed) {
            (None, _) => "begin",
            (Some(_), None) if !matches!(self.habit, Habit::Bound(_)) => "resume",
            _ => "page",
        };
        let from = self.clock.now_ns();
        let pending = self.process.invoke(f, &self.name, Value::Null);
        let cursor = self.committed.cursor.clone();
        let answer = match self.habit {
            Habit::Bound(node) => {
                let (changes_max, with_previous, wait) = (whim.changes, true, WAIT);
                let request = ChangesRequest { cursor, changes_max, with_previous, wait, ..ChangesRequest::default() };
                let access = self.table_access.bound(node);
                let attempt = access.attempt()?;
                attempt.changes(request).await
            }
            _ => {
                let followed = self.followed.get_or_insert_with(|| {
                    let changes = self.table_access.changes().with_previous().page(whim.changes);
                    match cursor {
                        Some(cursor) => changes.resume(cursor).follow(),
                        None => changes.follow(),
                    }
                });
                let Ok(answer) = timeout(whim.timeout, followed.next_page()).await else {
                    pending.fail("DROPPED");
                    self.followed = None;
                    return None;
                };
                answer
            }
        };
        let answer = match answer {
            Ok(answer) => answer,
            Err(error) => {
                pending.fail(error.reason.as_str());
                if error.reason == Reason::CursorTrimmed {
                    (self.committed, self.followed) = (Committed::default(), None);
                }
                return None;
            }
        };
        let (changes, mut extra) = (answer.body.changes, provenance(&answer.header));
        let age_us = answer.header.age.map(|age| u64::try_from(age.as_micros()).unwrap_or(u64::MAX));
        if let Some(age_us) = age_us {
            extra.insert("age_us".into(), age_us.into());
        }
        if !whim.commits {
            extra = with(extra, "committed", false);
        }
        pending.ok_with(changes.iter().map(row).collect(), extra);
        // The stated age is rounded down to microseconds, so the page may be one microsecond older.
        let proven = age_us.and_then(|age_us| from.checked_sub(age_us.saturating_add(1).saturating_mul(1_000)));
        if !whim.commits {
            self.followed = None;
            return Some(proven);
        }
        let mut next = self.committed.clone();
        let begins = next.cursor.replace(answer.body.cursor).is_none();
        if self.habit == Habit::Killed {
            let received =
                changes.iter().map(|change| (text(&change.key), (change.timestamp.0, sight(change.value.as_deref()))));
            apply_rows(&mut next.model, received);
            if begins {
                let Some(rows) = self.table().await else {
                    self.followed = None;
                    return None;
                };
                apply_rows(&mut next.model, rows);
            }
        }
        self.committed = next;
        Some(proven)
    }

    /// Reads the whole table.
    async fn table(&mut self) -> Option<Vec<(String, (u64, Value))>> {
        let pending = self.process.invoke("scan", &self.name, Value::Null);
        let access = self.table_access.routing();
        let (mut rows, mut cursor) = (Vec::new(), None);
        loop {
            match access.page(ScanRequest { rows_max: ROWS, cursor, ..ScanRequest::default() }).await {
                Ok(page) => {
                    let page = page.body;
                    let shown =
                        page.rows.iter().map(|row| (text(&row.key), (row.timestamp.0, sight(row.value.as_deref()))));
                    rows.extend(shown);
                    cursor = page.cursor;
                }
                Err(lost) => {
                    lose(pending, &lost);
                    return None;
                }
            }
            if cursor.is_none() {
                pending.ok(rows.iter().map(|(key, (version, value))| json!([key, version, value])).collect());
                return Some(rows);
            }
        }
    }
}

/// Adds rows to a model. Scanned rows and received changes may overlap, so the newer version of a key wins.
fn apply_rows(model: &mut BTreeMap<String, (u64, Value)>, rows: impl IntoIterator<Item = (String, (u64, Value))>) {
    for (key, (version, value)) in rows {
        let newest = model.entry(key).or_insert((0, Value::Null));
        if version > newest.0 {
            *newest = (version, value);
        }
    }
}

fn text(key: &[u8]) -> String {
    String::from_utf8_lossy(key).into_owned()
}

/// A stored value as the history records it, without the blanks that pad it. If it is not a serial number, it is
/// recorded as text, and the checker reports it.
pub fn sight(value: Option<&[u8]>) -> Value {
    let Some(text) = value.map(String::from_utf8_lossy) else { return Value::Null };
    text.trim_end().parse::<i64>().map_or_else(|_| json!(text), |serial| json!(serial))
}

fn row(change: &Change) -> Value {
    let previous = change.previous.as_ref().map(|previous| json!([previous.timestamp.0, sight(Some(&previous.value))]));
    json!([text(&change.key), change.timestamp.0, sight(change.value.as_deref()), previous])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_recorded_as_numbers_if_possible_and_otherwise_as_text() {
        assert_eq!(sight(Some(b"17    ")), json!(17));
        assert_eq!(sight(Some(b"x ")), json!("x "));
        assert_eq!(sight(None), Value::Null);
    }

    #[test]
    fn a_clients_copy_of_a_table_keeps_the_newest_version_of_each_key() {
        let mut model = BTreeMap::from([("k".to_owned(), (5, json!(1)))]);
        let rows = [(4, json!(2)), (7, Value::Null), (6, json!(3))];
        apply_rows(&mut model, rows.map(|row| ("k".to_owned(), row)));
        assert_eq!(model["k"], (7, Value::Null));
    }
}
