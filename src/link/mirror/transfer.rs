//! Brings the rows of local tables to a snapshot of the primary.
//!
//! A table gets the changes since the last cut. If it has another source than at the cut, or if these changes are
//! trimmed, it is compared whole and gets the difference. Such a *copy* saves the keys that it has left. The next runner
//! first feeds the changes since the copy's snapshot, and then continues with these keys at its own snapshot.

use std::time::Duration;

use futures::future::try_join;
use futures::{StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;
use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::{MirrorCut, Reason, Result, TableDescriptor, Timestamp};
use trivet_client::Client;
use trivet_client::bulk::{is_history_gone, is_table_replaced};

use super::compare::{Compared, KeySpan, Mismatch, SPANS_MAX, compare_spans, spans};
use super::rows::TableSnapshot;
use super::status::StatusReporter;
use super::store::{MirrorProgress, MirrorStore, TableCopy};
use super::writer::MirrorWriter;

/// Maximum number of tables whose changes are read at once, each with two pages in memory.
pub const TABLES_MAX: usize = 64;
/// Maximum number of tables that are copied at once.
const COPIES_MAX: usize = 4;
/// Maximum number of copies that the status names.
const NAMES_MAX: usize = 20;
/// How often the progress of the copies is saved.
const SAVE_EVERY: Duration = Duration::from_millis(500);

/// A table of the primary at the snapshot, and its claimed local table.
pub struct TransferTarget {
    /// The table of the primary.
    pub source: TableSnapshot,
    /// The table of the mirror that gets the rows.
    pub table: TableDescriptor,
    /// Holds the claim of the local table.
    pub writer: MirrorWriter,
}

/// The transfer of one round.
pub struct Transfer<'a> {
    /// A client of the mirror.
    pub local: &'a Client,
    /// Decides when the progress is saved again.
    pub clock: &'a Clock,
    /// Gets the numbers of rows.
    pub reporter: &'a StatusReporter,
    /// Saves the progress of the copies for the next runner.
    pub store: &'a MirrorStore,
    /// The last cut, unless all tables are to be compared.
    pub cut: Option<&'a MirrorCut>,
    /// The progress, and when it was last saved.
    pub progress: Mutex<(&'a mut MirrorProgress, Instant)>,
}

impl Transfer<'_> {
    /// Makes each local table equal to its source.
    pub async fn run(&self, targets: &mut [TransferTarget]) -> Result<()> {
        match self.feed_all(targets).await {
            Ok(()) => Ok(()),
            Err(error) => self.save_after(Duration::ZERO).await.and(Err(error)),
        }
    }

    async fn feed_all(&self, targets: &mut [TransferTarget]) -> Result<()> {
        let replays: Vec<_> = targets.iter_mut().map(|target| self.catch_up(target)).collect();
        let mut replays = stream::iter(replays).buffer_unordered(TABLES_MAX);
        let mut results = Vec::new();
        while let Some(result) = replays.next().await {
            match result {
                Err(error) if !is_table_replaced(&error) => {
                    return Err(error);
                }
                // A table that is often truncated must not interrupt the long replay of another one each time.
                result => results.push(result),
            }
        }

        let mut left = results.into_iter().collect::<Result<Vec<_>>>()?;
        left.retain(|(_, pending)| !pending.is_empty());
        let mut names: Vec<String> = left.iter().map(|(target, _)| target.source.table.name.clone()).collect();
        let copies: Vec<_> = left.into_iter().map(|(target, pending)| self.copy(target, pending)).collect();
        let mut copies = stream::iter(copies).buffer_unordered(COPIES_MAX);
        loop {
            self.reporter.status.lock().copying = names.iter().take(NAMES_MAX).cloned().collect();
            let Some(copied) = copies.try_next().await? else { return Ok(()) };
            names.retain(|name| *name != copied);
        }
    }

    /// Feeds the changes that a table lacks. Returns the keys that must be compared.
    async fn catch_up<'t>(&self, target: &'t mut TransferTarget) -> Result<(&'t mut TransferTarget, Vec<KeySpan>)> {
        let local = target.table.id;
        let source = target.source.table.id;
        let begun = self.progress.lock().0.copies.get(&local).cloned();
        let at_cut =
            || Some(TableCopy { source: *self.cut?.tables.get(&local)?, at: self.cut?.source, pending: vec![] });

        if let Some(known) = begun.or_else(at_cut).filter(|known| known.source == source) {
            match self.replay(target, known.at).await {
                Ok(()) => {
                    let copy = TableCopy { at: target.source.at, ..known.clone() };
                    self.progress.lock().0.copies.insert(local, copy);
                    return Ok((target, known.pending));
                }
                Err(error) if is_history_gone(&error) => {
                    tracing::warn!(table = target.table.name, "the primary lacks the history: the mirror compares");
                }
                Err(error) => return Err(error),
            }
        }

        let all = spans(&target.source).await?;
        Ok((target, all))
    }

    async fn replay(&self, target: &mut TransferTarget, after: Timestamp) -> Result<()> {
        let mut pages = target.source.changes(after);
        let mut page = pages.try_next().await?;
        while let Some(rows) = page {
            let count = rows.len() as u64;
            // A comparison may follow a failed read, so no feed may remain in flight then.
            let (next, ()) = try_join(async { Ok(pages.try_next().await) }, target.writer.write(rows)).await?;
            self.reporter.status.lock().rows += count;
            page = next?;
        }
        Ok(())
    }

    /// Compares these keys and feeds the difference. Returns the name of the source.
    async fn copy(
        &self,
        TransferTarget { source, table, writer }: &mut TransferTarget,
        pending: Vec<KeySpan>,
    ) -> Result<String> {
        let now = self.local.beyond_cut().snapshot(&[&table.name]).await?;
        let mut steps =
            compare_spans(source, &TableSnapshot::new(self.local, table, now), &pending).ready_chunks(SPANS_MAX);
        let mut copy = TableCopy { source: source.table.id, at: source.at, pending };
        while let Some(results) = steps.next().await {
            let mut repairs = Vec::new();
            let mut count = 0;
            for result in results {
                let Compared { rows, mismatches, rest } = result?;
                repairs.extend(mismatches.into_iter().map(Mismatch::repair));
                count += rows;
                copy.pending.retain(|span| span.end != rest.end);
                copy.pending.extend(Some(rest).filter(|rest| rest.start < rest.end));
            }

            // Write before saving, so that the saved progress never passes an unwritten row.
            writer.write(repairs).await?;
            self.progress.lock().0.copies.insert(table.id, copy.clone());
            self.save_after(SAVE_EVERY).await?;
            self.reporter.note_copied(count);
        }
        Ok(source.table.name.clone())
    }

    /// Saves the progress if the last save is this old.
    async fn save_after(&self, age: Duration) -> Result<()> {
        let progress = {
            let (progress, saved) = &mut *self.progress.lock();
            if self.clock.now() < *saved + age {
                return Ok(());
            }
            *saved = self.clock.now();
            MirrorProgress::clone(progress)
        };

        match self.store.save(&progress, None).await {
            // With very long keys, the next runner continues from an older progress.
            Err(error) if error.reason == Reason::ValueTooLarge => Ok(()),
            saved => saved,
        }
    }
}
