//! Notices the statements that replace or empty a table without an event in the log.
//!
//! | sign | shows | used |
//! |---|---|---|
//! | A table has a newer creation time. | the restore of a dump, and most forms of `ALTER TABLE` | always |
//! | The server has counted further statements. | also `TRUNCATE` and renames, but not their tables | with filters |
//! | Fewer statements run than at any time since. | the end of one that has waited for a backup's lock | with filters |
//!
//! `TRUNCATE` keeps the creation time, and InnoDB shows its table ids only with the right `PROCESS`.
//!
//! A *finding* becomes a part of the end of the log, so no mark passes it. The reader of the log handles it after all
//! earlier events, because a logged statement can explain a creation time. The cursor stores the signs across restarts.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use trivet_base::runtime::Instant;

use super::catalog::Catalog;
use super::server::Server;
use super::session::unexpected;
use crate::context::Failure;
use crate::source::{Cursor, Point, Span};

/// The stream whose end has the number of findings, then their last [`Signs`].
const FINDINGS: &str = "@findings";
const COUNTERS: &str =
    "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_truncate', 'Com_alter_table', 'Com_rename_table')";
const RUNNING: &str = "SHOW GLOBAL STATUS LIKE 'Threads_running'";
/// A sign counts for this long. The server counts a statement before it locks the table, a dump locks a table after it
/// has created it, and creation times have whole seconds.
const SETTLE_SECONDS: u32 = 2;
/// The pauses between the reads of creation times are on average this many times as long as the reads, up to the maximum.
const PAUSE_FACTOR: u32 = 50;
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// How long a finding waits for a statement that explains it. The server logs `OPTIMIZE TABLE` only after the rebuilt
/// table has become visible.
const STATEMENT_WAIT: Duration = Duration::from_millis(500);
/// Maximum number of findings that wait for the log. Further ones join the last.
const FINDINGS_MAX: usize = 16;

#[derive(Clone, Copy, PartialEq, Eq)]
struct Signs {
    /// The findings cover all creation times up to this second.
    created: u32,
    /// A checksum of the counters. Zero without filters.
    counters: u32,
}

impl Signs {
    fn from_bits(bits: u64) -> Signs {
        Signs { created: (bits >> 32) as u32, counters: bits as u32 }
    }

    fn bits(self) -> u64 {
        (u64::from(self.created) << 32) | u64::from(self.counters)
    }
}

/// Tables that may have changed without events.
pub struct UnloggedChange {
    /// The tables with new creation times, in the server's seconds.
    pub created: BTreeMap<usize, u32>,
    /// Whether a filtered statement may have changed any table.
    pub covers_all: bool,
    /// Its place in the cursor.
    pub span: Span,
    /// The end of the log after the signs were read.
    after: Cursor,
    found_at: Instant,
}

impl UnloggedChange {
    /// Its place in the cursor if logged statements explain it. The next start no longer knows these statements, so it
    /// must not find their creation times again.
    pub fn explained_span(&self) -> Span {
        let Point(count, bits) = self.span.end;
        let mut signs = Signs::from_bits(bits);
        signs.created = self.created.values().copied().fold(signs.created, u32::max);
        Span { end: Point(count, signs.bits()), ..self.span.clone() }
    }
}

struct WatchState {
    count: u64,
    signs: Signs,
    /// Until when the last change of the counters counts.
    settles_at: Instant,
    /// The fewest running statements since that change.
    running_min: Option<u32>,
    /// The time at which the pauses make up for all reads so far.
    rested_at: Instant,
}

/// Watches the linked tables of one server.
#[derive(Default)]
pub struct UnloggedWatch {
    /// Wakes the reader of the log for a new finding.
    pub has_found: Notify,
    /// `None` until the log is open.
    state: tokio::sync::Mutex<Option<WatchState>>,
    findings: Mutex<VecDeque<UnloggedChange>>,
}

impl UnloggedWatch {
    /// Continues with the signs in `from`, and returns the span that stores them. Some shards already have `applied`.
    pub async fn resume(
        &self,
        server: &Server,
        catalog: &Catalog,
        from: &Cursor,
        applied: &Cursor,
        has_moved: bool,
    ) -> Result<Span, Failure> {
        let stored = from.end(FINDINGS).map(|Point(_, bits)| Signs::from_bits(bits));
        // The signs of another server say nothing about this one.
        let signs = match stored.filter(|_| !has_moved) {
            Some(signs) => signs,
            None => {
                let created = created_after(server, catalog, 0).await?.0.into_values().max().unwrap_or(0);
                Signs { created, counters: counters(server, catalog).await? }
            }
        };

        let now = catalog.scope.context.clock.now();
        let count = applied.end(FINDINGS).unwrap_or_default().0 + 1;
        let state = WatchState { count, signs, settles_at: now, running_min: None, rested_at: now };
        Ok(self.state.lock().await.insert(state).span())
    }

    /// Reads the signs, and returns the end of the log with all findings.
    pub async fn end(&self, server: &Server, catalog: &Catalog) -> Result<Cursor, Failure> {
        let mut state = self.state.lock().await;
        let Some(state) = state.as_mut() else { return server.end().await };
        let covers_all = state.read_counters(server, catalog).await?;
        let created = state.read_creations(server, catalog).await?;

        let mut end = server.end().await?;
        if covers_all || !created.is_empty() {
            state.count += 1;
            let found_at = catalog.scope.context.clock.now();
            self.add(UnloggedChange { created, covers_all, span: state.span(), after: end.clone(), found_at });
        }
        end.add(&state.span());
        Ok(end)
    }

    /// The next finding, if this part of the log has all events before it. `explains` says whether a statement so far
    /// accounts for a table's creation time. Each further finding and each heartbeat causes another call.
    pub fn take(&self, read: &Cursor, now: Instant, explains: impl Fn(usize, u32) -> bool) -> Option<UnloggedChange> {
        let mut findings = self.findings.lock();
        let next = findings.front().filter(|finding| read.includes(&finding.after))?;

        let is_explained = next.created.iter().all(|(table, second)| explains(*table, *second));
        if !is_explained && now < next.found_at + STATEMENT_WAIT {
            return None;
        }
        findings.pop_front()
    }

    fn add(&self, mut finding: UnloggedChange) {
        let mut findings = self.findings.lock();
        if findings.len() == FINDINGS_MAX
            && let Some(last) = findings.pop_back()
        {
            finding.created = last.created.into_iter().chain(finding.created).collect();
            finding.covers_all |= last.covers_all;
        }
        findings.push_back(finding);
        self.has_found.notify_one();
    }
}

impl WatchState {
    fn span(&self) -> Span {
        Span::until(&FINDINGS.into(), Point(self.count, self.signs.bits()))
    }

    /// Whether the counters have changed lately, or a counted statement may have ended.
    async fn read_counters(&mut self, server: &Server, catalog: &Catalog) -> Result<bool, Failure> {
        let counters = counters(server, catalog).await?;
        let now = catalog.scope.context.clock.now();
        if std::mem::replace(&mut self.signs.counters, counters) != counters {
            self.settles_at = now + Duration::from_secs(SETTLE_SECONDS.into());
            self.running_min = Some(u32::MAX);
        }
        let Some(running_min) = self.running_min else { return Ok(false) };

        let rows: Vec<[String; 2]> = server.rows(RUNNING).await?;
        let running: u32 = rows.first().and_then(|[_, count]| count.parse().ok()).ok_or_else(unexpected)?;
        self.running_min = Some(running_min.min(running));
        Ok(now < self.settles_at || running < running_min)
    }

    /// The tables with new creation times. It is empty during a pause.
    async fn read_creations(&mut self, server: &Server, catalog: &Catalog) -> Result<BTreeMap<usize, u32>, Failure> {
        let clock = &catalog.scope.context.clock;
        let began = clock.now();
        // A single slow read causes no pause.
        if self.rested_at > began + PAUSE_MAX {
            return Ok(BTreeMap::new());
        }

        let (created, second) = created_after(server, catalog, self.signs.created).await?;
        self.rested_at = self.rested_at.max(began) + PAUSE_MAX.min((clock.now() - began) * PAUSE_FACTOR);

        let settled = created.values().filter(|time| time.saturating_add(SETTLE_SECONDS) < second);
        self.signs.created = settled.max().copied().unwrap_or(self.signs.created);
        Ok(created)
    }
}

async fn counters(server: &Server, catalog: &Catalog) -> Result<u32, Failure> {
    if catalog.filters.lock().are_empty() {
        return Ok(0);
    }
    let rows: Vec<[String; 2]> = server.rows(COUNTERS).await?;
    Ok(crc32fast::hash(rows.concat().concat().as_bytes()))
}

/// The creation times after a second, and the server's second at that read. After a step of its clock, a time can lie in
/// the future. That must not hide the tables that are created until then.
async fn created_after(
    server: &Server,
    catalog: &Catalog,
    second: u32,
) -> Result<(BTreeMap<usize, u32>, u32), Failure> {
    let (condition, parameters) = catalog.names.condition();
    let query = format!(
        "SELECT TABLE_SCHEMA, TABLE_NAME, UNIX_TIMESTAMP(CREATE_TIME), UNIX_TIMESTAMP() FROM information_schema.TABLES \
         WHERE {condition}"
    );

    let mut created = BTreeMap::new();
    let mut now = second;
    for [schema, name, time, read_at] in server.rows_with(&query, parameters).await? {
        now = read_at.parse().map_err(|_| unexpected())?;
        if let Some(time) = time.parse().ok().filter(|time| second < *time && *time <= now) {
            created.extend(catalog.names.find(&schema, &name).iter().map(|table| (*table, time)));
        }
    }
    Ok((created, now))
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn a_finding_waits_briefly_for_the_statement_that_explains_it() {
        let found_at = Clock::system().now();
        for (waited, is_explained, is_taken) in
            [(Duration::ZERO, false, false), (Duration::ZERO, true, true), (STATEMENT_WAIT, false, true)]
        {
            let watch = UnloggedWatch::default();
            let span = Span::until(&FINDINGS.into(), Point(1, 0));
            let after = Cursor::default();
            watch.add(UnloggedChange { created: [(0, 7)].into(), covers_all: false, span, after, found_at });

            let taken = watch.take(&Cursor::default(), found_at + waited, |_, _| is_explained);
            assert_eq!(taken.is_some(), is_taken, "after {waited:?}");
        }
    }
}
