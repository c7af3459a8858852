//! Answers the reads of a mirror at its cut.
//!
//! The shards of a mirror are fed independently, so only a cut is a consistent state. The level of a read selects a cut
//! (`cuts`), and the read becomes one of that version. Its `age` is the time since the cut was known to be the newest,
//! and its source age is the time since the runner requested the cut, plus the source age that the table had on the
//! primary.
//!
//! A view follows the stored rows of its sources, so it is read as usual and may be ahead of the cut. Its source age is
//! that of the newest cut that it provably contains. A view with cuts advances only to the cut (`source_cuts`).

use std::sync::Arc;
use std::time::Duration;

use trivet_base::catalog::TableEntry;
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{
    Answer, ChangesPage, ChangesRequest, Error, Header, MirrorCut, MirrorRow, ReadLevel, Reason, Request, Response,
    Result, TableId, Timestamp, is_mirrored,
};

use super::changes::HEADROOM;
use super::cuts::KnownCut;
use super::entry_point::Router;
use super::roles::for_each_header;
use super::routing::Context;

impl Router {
    /// Whether the reads of this table show a cut.
    pub fn answers_at_cut(&self, table: &str) -> bool {
        let directory = self.member.directory();
        let row = directory.table_by_name(table).and_then(|entry| directory.feeding_mirror(entry.descriptor.id));
        row.is_some_and(|row| row.role.reads_at_cut())
    }

    /// The newest cut, as a snapshot of these tables, or of all tables if there are no names. `None` if they need an
    /// ordinary snapshot.
    ///
    /// Errors: `SOURCE_BEHIND` if there is no cut with these tables.
    pub async fn snapshot_at_cut(&self, tables: &[String], deadline: Instant) -> Result<Option<Timestamp>> {
        loop {
            let directory = self.member.directory();
            let Some(row) = directory.mirror().filter(|row| row.role.reads_at_cut()) else { return Ok(None) };

            // The ordinary snapshot refuses views and unknown names.
            let table = |name: &String| directory.table_by_name(name).filter(|entry| entry.descriptor.view.is_none());
            let Some(mut entries) = tables.iter().map(table).collect::<Option<Vec<_>>>() else { return Ok(None) };
            entries.retain(|entry| is_mirrored(&entry.descriptor.name));
            if entries.is_empty() && !tables.is_empty() {
                return Ok(None);
            }

            let known = match self.confirmed_cut(row, self.member.clock().now(), deadline).await {
                Err(_) if self.check_role(row).is_err() => continue,
                known => known?,
            };
            entries.iter().try_for_each(|entry| cut_with(&known, entry).map(|_| ()))?;
            return known.version().map(Some).ok_or_else(no_cut);
        }
    }

    /// Answers any kind of read. `context` must be [beyond the cut](Context::beyond_cut).
    pub(super) async fn read_at_cut(
        &self,
        row: &MirrorRow,
        entry: &Arc<TableEntry>,
        request: Request,
        context: Context,
    ) -> Result<Response> {
        let level = match &request {
            Request::Changes(changes) if changes.cursor.is_some() => ReadLevel::Any,
            request => request.level().unwrap_or_default(),
        };
        let known = self.cut_for(row, entry, level, context.deadline).await?;
        let cut = cut_with(&known, entry)?;
        if entry.descriptor.view.is_some() {
            return self.read_view(cut, entry, request, context).await;
        }

        let at = if let ReadLevel::AsOf(at) = level { at } else { cut.local };
        if at > cut.local {
            return Err(Error::invalid(format!(
                "version {at} is later than the mirror's cut {}: read without a version, or use that of a snapshot",
                cut.local
            )));
        }
        self.check_read_of_mirror((row, cut), entry, &request, context).await?;

        // From here on, the request is an ordinary read of a past version.
        let mut request = request;
        match request {
            Request::Read(ref mut read) => read.level = ReadLevel::AsOf(at),
            Request::Scan(ref mut scan) => scan.level = ReadLevel::AsOf(at),
            Request::History { ref mut before, .. } => {
                *before = Some(before.unwrap_or(Timestamp::MAX).min(Timestamp(at.0.saturating_add(1))))
            }
            Request::Changes(changes) => {
                let page = self.changes_to_cut(row, known.clone(), entry, changes, context);
                return Box::pin(page).await.map(Response::Changes);
            }
            Request::Write(_) | Request::Transact(_) | Request::Claim(_) | Request::Feed(_) => {}
        }

        let mut response = self.read_stored(entry, request, context).await?;
        for_each_header(&mut response, |header| self.describe(header, entry, &known, at));
        Ok(response)
    }

    /// Selects the cut for a read at this level. A read is never refused because of a cached cut.
    async fn cut_for(
        &self,
        row: &MirrorRow,
        entry: &TableEntry,
        level: ReadLevel,
        deadline: Instant,
    ) -> Result<KnownCut> {
        let now = self.member.clock().now();
        let suffices = |known: &KnownCut| {
            cut_with(known, entry).is_ok_and(|cut| match level {
                ReadLevel::Linearizable => false,
                ReadLevel::MaxAge(age) => known.confirmed.is_some_and(|at| now.saturating_duration_since(at) <= age),
                ReadLevel::AtLeast(token) => token.timestamp <= cut.local,
                ReadLevel::AsOf(at) => at <= cut.local,
                ReadLevel::Any => true,
            })
        };

        let mut known = self.cuts.newest_for(row).filter(suffices);
        if known.is_none() && level == ReadLevel::Any {
            known = Some(Box::pin(self.any_cut(row, deadline)).await?).filter(suffices);
        }
        match known {
            Some(known) => Ok(known),
            None => Box::pin(self.confirmed_cut(row, now, deadline)).await,
        }
    }

    /// Reads a view as usual, and gives the answer the source age of the newest cut that it provably contains.
    async fn read_view(
        &self,
        cut: &MirrorCut,
        entry: &Arc<TableEntry>,
        request: Request,
        context: Context,
    ) -> Result<Response> {
        let level = request.level();
        let began = self.member.clock().now();
        let mut response = self.read_stored(entry, request, context).await?;

        for_each_header(&mut response, |header| {
            let tables = tables_of(entry);
            let until_ms = match level {
                Some(ReadLevel::Linearizable) => self.cuts.complete_until_ms(tables, |times| times.local <= cut.local),
                Some(_) => (header.age.and_then(|age| began.checked_sub(age)))
                    .and_then(|proven| self.cuts.complete_until_ms(tables, |times| times.learned <= proven)),
                // The age of a history or of changes says nothing about the sources.
                None => None,
            };
            header.source_age = self.time_since(until_ms);
        });
        Ok(response)
    }

    /// Returns a page of the changes up to the cut. If there are none, waits for further cuts.
    async fn changes_to_cut(
        &self,
        row: &MirrorRow,
        mut known: KnownCut,
        entry: &Arc<TableEntry>,
        mut request: ChangesRequest,
        context: Context,
    ) -> Result<Answer<ChangesPage>> {
        let clock = self.member.clock();
        let latest = context.deadline.checked_sub(2 * HEADROOM).unwrap_or(context.deadline);
        let wait_end = latest.min(clock.now() + request.wait);
        let last = request.until.unwrap_or(Timestamp::MAX);

        loop {
            let until = cut_with(&known, entry)?.local.min(last);
            request.until = Some(until);
            if request.cursor.is_none() {
                request.after.get_or_insert(until);
            }
            let mut page = self.changes(entry, request.clone(), context).await?;

            let reached = page.body.complete_until().unwrap_or_default();
            if page.body.changes.is_empty() && reached >= until && reached < last {
                let has_changed = timeout_at(wait_end, self.cuts.changed(&known)).await.is_some();
                // After a change of the role, the caller continues with the cursor of this page.
                if let Some(newer) = self.cuts.newest_for(row) {
                    known = newer;
                    if has_changed {
                        request.wait = wait_end.saturating_duration_since(clock.now());
                        request.cursor = Some(page.body.cursor);
                        request.after = None;
                        continue;
                    }
                }
            }

            self.describe(&mut page.header, entry, &known, reached);
            return Ok(page);
        }
    }

    /// Sets the version and the ages of an answer that contains everything up to `at`.
    fn describe(&self, header: &mut Header, entry: &TableEntry, known: &KnownCut, at: Timestamp) {
        let newest = known.cut.as_ref().filter(|cut| cut.local <= at);
        header.as_of = known.version().unwrap_or_default();
        header.age = newest.and(known.confirmed).map(|then| self.member.clock().now().saturating_duration_since(then));
        header.source_age = self.time_since(self.cuts.complete_until_ms(tables_of(entry), |times| times.local <= at));
    }

    /// The time since a reading of the wall clock, rounded up.
    fn time_since(&self, wall_ms: Option<u64>) -> Option<Duration> {
        Some(Duration::from_millis(self.member.clock().wall_ms().saturating_sub(wall_ms?) + 1))
    }
}

/// The cut, if it contains this table, or the sources of this view.
fn cut_with<'a>(known: &'a KnownCut, entry: &TableEntry) -> Result<&'a MirrorCut> {
    let cut = known.cut.as_deref().ok_or_else(no_cut)?;
    let table = &entry.descriptor;
    if tables_of(entry).iter().all(|id| cut.tables.contains_key(id)) {
        return Ok(cut);
    }

    let text = format!("the mirror has not finished copying {}: `trivet mirror wait` waits for that", table.name);
    Err(Error::new(Reason::SourceBehind, text))
}

/// The table itself, or the sources of a view.
fn tables_of(entry: &TableEntry) -> &[TableId] {
    let table = &entry.descriptor;
    table.view.as_ref().map_or(std::slice::from_ref(&table.id), |view| &view.sources)
}

fn no_cut() -> Error {
    let text = "this cluster is a mirror that has not finished its first copy: `trivet mirror wait` waits for that";
    Error::new(Reason::SourceBehind, text)
}
