//! Clients that follow the changes of the table, while shards are split, move and change leaders.
//!
//! A follower stores only a cursor and the changes that it received up to this cursor. It gets pages through the
//! routing client or from any single node. Sometimes it aborts a request and starts again at its cursor, and sometimes
//! it pauses until no node keeps the recent changes in memory for it any more. After the last write it continues until
//! a page proves that no acknowledged change is missing.
//!
//! Then [`judge`] checks the changes. Every version that was written since the follower began must be among them
//! exactly once. The versions of each key must be in order, each with the version that it replaced. No page may be
//! older than the age that it stated.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{Clock, sleep, timeout};
use trivet_base::types::{
    Answer, Change, ChangesPage, ChangesRequest, Error, Kind, Reason, Request, Response, Result, ScanBounds, Timestamp,
    Versioned,
};
use trivet_client::{Client, Connection};

use super::entropy::Random;
use super::oracle::{Found, MadeAt, Versions};
use super::run::Report;
use super::workload::{Fate, History, Shared, TABLE};

/// Maximum number of changes of one shard in a page.
const PAGE_MAX: u64 = 12;

/// One page of changes. An empty page without an age is removed if the next page is empty too.
#[derive(Clone, Debug)]
pub struct Leaf {
    /// When the page was requested, in microseconds since the run began.
    pub from: u64,
    /// The page's changes.
    pub changes: Vec<Change>,
    /// The age that the page stated, in microseconds.
    pub age: Option<u64>,
}

/// Everything that one follower received.
#[derive(Clone, Debug, Default)]
pub struct ReceivedChanges {
    /// When the follower's first page arrived. The follower must receive everything written from then on.
    pub begun: u64,
    /// The follower's pages, in order.
    pub pages: Vec<Leaf>,
}

/// A running follower.
pub struct Follower {
    /// The follower's routing client.
    pub client: Client,
    /// Direct connections to the nodes, one for each.
    pub connections: Vec<Connection>,
    /// The shared history, in which the follower records its pages.
    pub history: Shared,
    /// Report of the run.
    pub report: Report,
    /// Source of the follower's random choices.
    pub random: Random,
    /// Whether all writes have ended.
    pub quiet: Arc<AtomicBool>,
    /// The follower's current cursor; `None` before the first page.
    pub cursor: Option<Bytes>,
}

impl Follower {
    /// Follows the changes until a page proves that all acknowledged changes were received.
    pub async fn run(mut self) {
        let mut following = ReceivedChanges::default();
        let mut stopped = None;
        loop {
            if self.quiet.load(Ordering::Relaxed) {
                stopped.get_or_insert_with(|| self.report.micros());
            }
            let choice = self.random.below(100);
            match choice {
                _ if self.cursor.is_none() || choice < 45 => self.by_one_node(&mut following).await,
                45..90 => self.by_the_client(&mut following).await,
                _ if stopped.is_none() => {
                    let pause = self.random.span(Duration::ZERO, Duration::from_secs(3));
                    sleep(pause).await;
                }
                _ => {}
            }
            let Some(last) = following.pages.last() else { continue };
            // The follower has received all changes that were acknowledged before the time `proven`.
            let proven = last.age.and_then(|age| last.from.checked_sub(age));
            if let (Some(stopped), Some(proven)) = (stopped, proven)
                && proven > stopped
            {
                break;
            }
        }
        self.report.count("followers that received all changes");
        self.history.lock().followings.push(following);
    }

    /// Reads some pages with the routing client, then drops the stream.
    async fn by_the_client(&mut self, following: &mut ReceivedChanges) {
        let every = self.random.span(Duration::from_millis(20), Duration::from_secs(1));
        let mut changes = self.client.table(TABLE).changes(ScanBounds::All).with_previous().every(every);
        if let Some(cursor) = &self.cursor {
            changes = changes.resume(cursor.clone());
        }
        let mut followed = changes.page(self.page_size()).follow();
        for _ in 0..self.random.within(1, 12) {
            let from = self.report.micros();
            let time_limit = self.random.span(Duration::from_millis(5), Duration::from_secs(2));
            match timeout(time_limit, followed.next_page()).await {
                Some(result) => self.take(from, result, following),
                // An aborted wait loses nothing: the next call returns the same changes.
                None => continue,
            }
            if self.random.per_mille(100) {
                let pause = self.random.span(Duration::ZERO, Duration::from_millis(300));
                sleep(pause).await;
            }
        }
    }

    /// Requests one page from any node.
    async fn by_one_node(&mut self, following: &mut ReceivedChanges) {
        let connection = self.random.pick(&self.connections).clone();
        let request = ChangesRequest {
            cursor: self.cursor.clone(),
            with_previous: true,
            changes_max: self.page_size(),
            wait: self.random.span(Duration::ZERO, Duration::from_millis(300)),
            ..ChangesRequest::default()
        };
        let timeout = self.random.span(Duration::from_millis(400), Duration::from_secs(2));
        let (from, deadline) = (self.report.micros(), Clock::system().now() + timeout);
        let page = match connection.call(TABLE, &Request::Changes(request), deadline, false).await {
            Ok(Response::Changes(page)) => Ok(page),
            Ok(other) => Err(Error::internal(format!("a request for changes got the response {other:?}"))),
            Err(error) => Err(error),
        };
        let failed = page.is_err();
        self.take(from, page, following);
        if failed {
            // Pause before the next attempt, because calls to a node that is known to be unreachable fail immediately.
            let pause = self.random.span(Duration::from_millis(1), Duration::from_millis(20));
            sleep(pause).await;
        }
    }

    fn page_size(&mut self) -> usize {
        usize::try_from(self.random.within(1, PAGE_MAX)).expect("small")
    }

    fn take(&mut self, from: u64, page: Result<Answer<ChangesPage>>, following: &mut ReceivedChanges) {
        match page {
            Ok(Answer { header, body }) => {
                if self.cursor.is_none() {
                    following.begun = self.report.micros();
                }
                self.cursor = Some(body.cursor);
                self.report.count("pages of changes");
                let age = header.age.map(|age| u64::try_from(age.as_micros()).expect("not that old"));
                self.report.event(format_args!("received {} changes, age {age:?} us", body.changes.len()));
                if let Some(last) = following.pages.last()
                    && last.changes.is_empty()
                    && body.changes.is_empty()
                    && last.age.is_none()
                {
                    following.pages.pop();
                }
                following.pages.push(Leaf { from, changes: body.changes, age });
            }
            Err(error) if error.reason == Reason::CursorTrimmed => {
                // After a clock jump, the history window no longer covers the cursor. The follower starts again, and
                // the changes received so far are not judged.
                self.report.count("followers restarted because their cursor was too old");
                self.cursor = None;
                *following = ReceivedChanges::default();
            }
            Err(error) => {
                let passes = !matches!(error.kind(), Kind::Invalid | Kind::Corrupt | Kind::Internal);
                if !passes && error.reason != Reason::UnknownTable {
                    self.report.violation(format!("a follower got an unexpected error: {error}"));
                }
            }
        }
    }
}

/// Compares the changes that one follower received with the final histories of all keys.
pub fn judge(
    following: &ReceivedChanges,
    versions: &Versions,
    made_at: &MadeAt,
    history: &History,
) -> std::result::Result<(), String> {
    let mut received: BTreeMap<&Bytes, Vec<&Change>> = BTreeMap::new();
    for change in following.pages.iter().flat_map(|page| &page.changes) {
        received.entry(&change.key).or_default().push(change);
    }
    for (key, changes) in &received {
        for change in changes {
            let found = versions.get(*key).and_then(|versions| versions.get(&change.timestamp));
            let shown = Found { value: change.value.clone(), expires_ms: change.expires_ms };
            if found != Some(&shown) {
                return Err(format!("the follower received {change:?}, but the history has {found:?}"));
            }
        }
        for pair in changes.windows(2) {
            let [before, change] = pair else { unreachable!("pairs") };
            if before.timestamp >= change.timestamp {
                return Err(format!("the follower received {change:?} after {before:?}"));
            }
            let replaced = before.value.clone().map(|value| Versioned {
                timestamp: before.timestamp,
                value,
                expires_ms: before.expires_ms,
            });
            // If the replaced value had expired, it may have been removed already. Then the change does not contain it.
            let settled = before.expires_ms.is_some() && change.previous.is_none();
            if change.previous != replaced && !settled {
                return Err(format!("the follower received {change:?}, but it replaced {replaced:?}"));
            }
        }
    }
    // The write that made a version.
    let written = |key: &Bytes, version: Timestamp| {
        let id = made_at[&(key.clone(), version)];
        &history.writes[usize::try_from(id - 1).expect("an index")]
    };
    for (key, versions) in versions {
        for version in versions.keys() {
            let was_received =
                received.get(key).is_some_and(|received| received.iter().any(|change| change.timestamp == *version));
            if !was_received && written(key, *version).from > following.begun {
                return Err(format!("the follower never received version {version:?} of {key:?}"));
            }
        }
    }
    // No page may be older than the age that it stated.
    let mut late: BTreeMap<(&Bytes, Timestamp), u64> = BTreeMap::new();
    for (key, versions) in versions {
        for version in versions.keys() {
            let writing = written(key, *version);
            if let (Fate::Acked(done), true) = (&writing.fate, writing.from > following.begun) {
                late.insert((key, *version), done.at);
            }
        }
    }
    for page in &following.pages {
        for change in &page.changes {
            late.remove(&(&change.key, change.timestamp));
        }
        let Some(proven) = page.age.and_then(|age| page.from.checked_sub(age)) else { continue };
        if let Some(((key, version), acked)) = late.iter().find(|(_, acked)| **acked < proven) {
            return Err(format!(
                "a page requested at {} us stated an age of {:?} us, but the follower had not yet received version \
                 {version:?} of {key:?}, acknowledged at {acked} us",
                page.from, page.age
            ));
        }
    }
    Ok(())
}
