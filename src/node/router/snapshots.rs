//! Keeps all pages of a linearizable scan at one version, its *snapshot*, so that it shows each transaction whole.
//!
//! | the scan reads | its snapshot |
//! |---|---|
//! | one range in one shard | the version of its first read, which costs nothing |
//! | any other part of a table | the newest version of the shards that it reads; each of them then passes that version |
//! | one partition of a view without cuts | the version of its first read |
//!
//! The cursor carries the snapshot. A cursor without one is only a position, and each page after it shows the newest
//! rows. Scans at weaker levels have no snapshot, because they must work while another shard is down. Views with cuts and
//! mirrors have their cuts instead (`cut_scans`).

use std::time::Duration;

use trivet_base::catalog::TableEntry;
use trivet_base::catalog::change::unknown_table;
use trivet_base::keyspace::{CursorCut, KeyRange, SlotRange};
use trivet_base::runtime::{Instant, sleep, timeout_at};
use trivet_base::types::{Error, Header, Level, Page, ReadLevel, Reason, Result, ScanBounds, ScanRequest, Timestamp};

use super::entry_point::Router;
use super::newest::NewestAnswer;
use super::routing::Context;
use super::source_age::{SourceAge, is_fed};
use super::source_versions::newest_of_table;

/// Pause before the shards are asked again for their newest versions.
const RETRY_WAIT: Duration = Duration::from_millis(20);

/// How far the snapshot of a scan is known.
pub(super) enum ScanSnapshot {
    /// The scan has none.
    None,
    /// The first read will choose it, if one shard has all these keys.
    Open(KeyRange),
    /// This page has chosen it. The scan has every write that was acknowledged before that time.
    Chosen(CursorCut, Instant),
    /// An earlier page has chosen it.
    Carried(CursorCut),
}

impl ScanSnapshot {
    /// What the cursors of the scan carry.
    pub fn cut(&self) -> Option<CursorCut> {
        match self {
            ScanSnapshot::None | ScanSnapshot::Open(_) => None,
            ScanSnapshot::Chosen(cut, _) | ScanSnapshot::Carried(cut) => Some(*cut),
        }
    }

    /// Gives a failed read of a later page its next step.
    pub fn explain(&self, entry: &TableEntry, error: Error) -> Error {
        if error.reason != Reason::HistoryTrimmed || self.cut().is_none() {
            return error;
        }
        let name = &entry.descriptor.name;
        let text = format!(
            "the first page of this scan shows a state that has left the history of {name}: begin the scan again, and \
             pause less than a minute between its pages"
        );
        Error::new(Reason::HistoryTrimmed, text)
    }
}

impl Router {
    /// Finds the snapshot for a page. `keys` spans the `ranges` that the scan has not read yet.
    pub(super) async fn scan_snapshot(
        &self,
        entry: &TableEntry,
        scan: &ScanRequest,
        (keys, ranges): (KeyRange, usize),
        context: Context,
    ) -> Result<ScanSnapshot> {
        if entry.descriptor.has_cuts() || context.beyond_cut {
            return Ok(ScanSnapshot::None);
        }
        if let Some(cut) = scan.cursor.as_deref().and_then(CursorCut::in_cursor).filter(|cut| cut.began_ms.is_some()) {
            let names_another = matches!(scan.level, ReadLevel::AsOf(at) if at != cut.version);
            return Ok(if names_another { ScanSnapshot::None } else { ScanSnapshot::Carried(cut) });
        }

        // A forwarded request has a cursor also for the first page, and its answer comes from one shard.
        let begins = scan.level == ReadLevel::Linearizable
            && (scan.cursor.is_none() || context.forwarded)
            && *scan.bounds.unfiltered() != ScanBounds::Stored
            && self.member.directory().level().level >= Level::SCAN_SNAPSHOTS;
        let is_one_read = ranges == 1 && entry.shards.overlapping(&keys.start, &keys.end).nth(1).is_none();

        match &entry.descriptor.view {
            _ if !begins => Ok(ScanSnapshot::None),
            _ if context.forwarded => Ok(ScanSnapshot::Open(keys)),
            Some(_) if SlotRange::of_keys(&keys.start, &keys.end).only().is_some() => Ok(ScanSnapshot::Open(keys)),
            Some(_) => Ok(ScanSnapshot::None),
            None if is_one_read => Ok(ScanSnapshot::Open(keys)),
            None => Box::pin(self.choose_snapshot(entry, keys, context)).await,
        }
    }

    /// The snapshot that the first read of a scan has chosen. It began at this time.
    pub(super) fn snapshot_of_read(&self, read: &Header, began: Instant) -> ScanSnapshot {
        self.chosen(read.as_of, read.source_age, began)
    }

    /// Asks all shards with these keys for their newest versions, until the deadline.
    pub(super) async fn choose_snapshot(
        &self,
        entry: &TableEntry,
        keys: KeyRange,
        context: Context,
    ) -> Result<ScanSnapshot> {
        let name = &entry.descriptor.name;
        let clock = self.member.clock();
        let mut failure = Error::new(Reason::DeadlineExceeded, "a shard has not answered");

        loop {
            let directory = self.member.directory();
            let table = directory.table_by_name(name).filter(|now| now.descriptor.id == entry.descriptor.id);
            let table = table.ok_or_else(|| unknown_table(name))?;

            let began = clock.now();
            let asked = newest_of_table(&self.member, &directory, table, keys.clone(), false);
            match timeout_at(context.deadline, asked).await {
                Some(Ok(answers)) => {
                    let version = answers.iter().map(|answer| answer.at).max().unwrap_or_default();
                    let source_age = greatest_source_age(&answers).filter(|_| is_fed(&directory, table));
                    return Ok(self.chosen(version, source_age, began));
                }
                // The role of the cluster has changed, and the caller begins again.
                Some(Err(error)) if error.reason == Reason::Conflict && directory.mirror().is_some() => {
                    return Err(error);
                }
                Some(Err(error)) => failure = error,
                None => {}
            }

            if clock.now() + 2 * RETRY_WAIT >= context.deadline {
                let down = table.shards.overlapping(&keys.start, &keys.end).find(|it| self.member.seems_down(it));
                let (reason, cause) = match (down, failure.reason) {
                    (Some(down), _) => {
                        (Reason::NoQuorum, format!("{} has no majority", self.member.name_shard(down.id)))
                    }
                    (None, Reason::KeyLocked | Reason::NoQuorum) => (failure.reason, failure.message),
                    (None, _) => (Reason::DeadlineExceeded, failure.message),
                };
                let text = format!("a snapshot of {name} needs all shards of the scan, but {cause}; try again later");
                return Err(Error::new(reason, text));
            }
            sleep(RETRY_WAIT).await;
        }
    }

    fn chosen(&self, version: Timestamp, source_age: Option<Duration>, began: Instant) -> ScanSnapshot {
        let clock = self.member.clock();
        let elapsed = clock.now().saturating_duration_since(began);
        let began_ms = clock.wall_ms().saturating_sub(elapsed.as_millis() as u64);

        let source_complete_ms = source_complete_ms(began_ms, source_age);
        ScanSnapshot::Chosen(CursorCut { version, source_complete_ms, began_ms: Some(began_ms) }, began)
    }

    /// Gives a page the version and the ages of its snapshot, and passes that on in the cursor.
    pub(super) fn finish_page(
        &self,
        entry: &TableEntry,
        snapshot: &ScanSnapshot,
        (header, page): (&mut Header, &mut Page),
        context: Context,
    ) {
        let Some(cut) = snapshot.cut() else { return };
        let clock = self.member.clock();

        if cut.version != Timestamp::ZERO {
            header.as_of = cut.version;
        }
        header.source_age = header.source_age.or_else(|| source_age_since(cut, clock.wall_ms()));
        if let ScanSnapshot::Chosen(_, began) = snapshot {
            header.age = header.age.or_else(|| Some(clock.now().saturating_duration_since(*began)));
        }

        if let Some(cursor) = page.cursor.as_mut().filter(|_| !context.forwarded) {
            *cursor = cut.add_to(cursor);
            self.keep_history(entry, cut.version);
        }
    }
}

/// `None` unless all shards know their source age.
fn greatest_source_age(answers: &[NewestAnswer]) -> Option<Duration> {
    match answers.iter().map(|answer| answer.source_age).max()? {
        SourceAge::Known(age) => Some(age),
        SourceAge::Forgotten | SourceAge::Unmarked => None,
    }
}

/// The time from which the source age of a read counts, rounded down.
pub(super) fn source_complete_ms(began_ms: u64, source_age: Option<Duration>) -> Option<u64> {
    source_age.map(|age| began_ms.saturating_sub(age.as_millis() as u64 + 1))
}

/// The source age of a page at this cut, rounded up.
pub(super) fn source_age_since(cut: CursorCut, now_ms: u64) -> Option<Duration> {
    cut.source_complete_ms.map(|complete_ms| Duration::from_millis(now_ms.saturating_sub(complete_ms) + 1))
}
