//! Finds and repairs the wrong rows of the shards whose checksum differs.
//!
//! The search computes only the rows in the differing buckets of the checksum. So it reads the sources once, unless
//! these rows exceed [`PASS_BYTES`]; the next pass then begins with the first row that did not fit. Each pass compares
//! the shards at the version that they have when it begins.
//!
//! A row is repaired only if it has not changed since that version ([`Repair`]). Otherwise the next comparison checks
//! it.

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::types::{Error, Reason, Result};
use trivet_projection::Window;
use trivet_shard::{Repair, ViewCommand};
use trivet_storage::budget::COMPARISONS;

use super::differences::Differences;
use super::expected::SuspectRows;
use super::metrics;
use super::projector::CompiledView;
use super::readings::SourceReading;
use super::time_share::TimeShare;
use super::verify::{ComparedShard, Comparison, OnDifference, ShardMoment, ViewCheck};

/// Approximate size of the rows held in one pass, in bytes, if the memory budget has that much free.
const PASS_BYTES: usize = 64 << 20;
/// A pass gets at least one of this many parts of the share of comparisons, even if others have taken all of it.
const PASS_PARTS_MAX: usize = 8;
/// The least size of a pass, in bytes.
const PASS_BYTES_MIN: usize = 1 << 20;
/// Maximum number of rows that one command repairs.
const REPAIR_ROWS: usize = 200;
/// A command takes no more rows to repair once their values have this many bytes.
const REPAIR_BYTES: usize = 1 << 20;

impl Comparison {
    /// Adds the differing rows to the results of the shards, which are in the order of their keys.
    pub(super) async fn search(
        &self,
        (entry, compiled): (&TableEntry, &CompiledView),
        compared: &mut [ComparedShard],
        on_difference: OnDifference,
        share: &mut TimeShare,
    ) -> Result<()> {
        let mut differing: Vec<_> = compared.iter_mut().filter(|shard| !shard.suspects.is_empty()).collect();
        let mut next = (!differing.is_empty()).then(Bytes::new);
        while let Some(start) = next {
            differing.retain(|shard| start < shard.moment.end);
            let shards = differing
                .iter()
                .map(|shard| self.member.hosted(shard.moment.shard.id()))
                .collect::<Result<Vec<_>>>()?;
            let moments = self.moments(&shards).await?;
            if !moments.iter().map(|now| &now.end).eq(differing.iter().map(|shard| &shard.moment.end)) {
                let text = format!(
                    "a shard of {} was split or merged during the comparison; try again",
                    entry.descriptor.name
                );
                return Err(Error::new(Reason::ViewBehind, text));
            }

            // A repair relies only on scans, and not on the changes from which the wrong rows were made.
            let readings = self.readings(entry, &moments)?.into_iter().flat_map(SourceReading::by_version).collect();
            let memory = COMPARISONS.reserve(PASS_BYTES_MIN.max(COMPARISONS.limit() / PASS_PARTS_MAX), PASS_BYTES);
            let rows = SuspectRows {
                window: Window::new(
                    compiled.projector.clone(),
                    entry.layout.clone(),
                    start.clone(),
                    false,
                    memory.bytes(),
                ),
                suspects: differing.iter().map(|shard| shard.suspects.clone()).collect(),
            };
            let mut window = self.expected((entry, compiled), readings, rows, share).await?.window;
            next = window.end().cloned();

            for (shard, moment) in differing.iter_mut().zip(&moments) {
                let found = Differences::new(entry.layout.clone(), window, shard.suspects.clone());
                let found = self.differences((entry, compiled), moment, &start, found, on_difference, share).await?;
                report_differences(entry, moment, &found.check);
                shard.check.add(found.check);
                window = found.window;
            }
        }
        Ok(())
    }

    /// Compares the rows of a shard with those in the window, and repairs them page by page if requested.
    async fn differences(
        &self,
        (entry, compiled): (&TableEntry, &CompiledView),
        moment: &ShardMoment,
        window_start: &Bytes,
        mut found: Differences,
        on_difference: OnDifference,
        share: &mut TimeShare,
    ) -> Result<Differences> {
        let end = found.window.end().map_or(&moment.end, |end| end.min(&moment.end)).clone();
        let mut from = Some(window_start.max(&moment.start).clone()).filter(|start| *start < end);
        while let Some(start) = from {
            let page = self.stored_page(moment, start, end.clone(), share).await?;
            from = page.next;

            let mut rows = page.rows.into_iter();
            let last_before = from.is_none().then(|| end.clone());
            let step = move |found: &mut Differences| match (rows.next(), &last_before) {
                (Some((key, version)), _) => found.add_stored(key, version.value).map(|()| true),
                (None, Some(end)) => found.add_missing_before(end).map(|()| false),
                (None, None) => Ok(false),
            };
            found = compiled.repeat(self.member.clock(), found, step).await?;

            let wrong = std::mem::take(&mut found.wrong);
            if on_difference == OnDifference::Repair {
                found.check.repaired += self.repair_rows(entry, moment, wrong).await?;
            }
            self.end_page(share).await;
        }
        Ok(found)
    }

    /// Repairs rows in groups, with one command for each group. Returns the number of rows in the groups that were
    /// repaired completely.
    async fn repair_rows(
        &self,
        entry: &TableEntry,
        moment: &ShardMoment,
        wrong: Vec<(Bytes, Option<Bytes>)>,
    ) -> Result<u64> {
        let mut repaired = 0;
        let mut left = &wrong[..];
        while !left.is_empty() {
            let mut bytes = 0;
            let full = left.iter().take(REPAIR_ROWS).position(|(_, value)| {
                bytes += value.as_ref().map_or(0, Bytes::len);
                bytes >= REPAIR_BYTES
            });
            let rows;
            (rows, left) = left.split_at(full.map_or(left.len().min(REPAIR_ROWS), |last| last + 1));

            let command = ViewCommand::Repair(Repair { seen: moment.at, rows: rows.to_vec() });
            // Rows that have changed meanwhile stay as they are. The next comparison checks them.
            if self.shards.send(entry, &rows[0].0, &command).await? {
                repaired += rows.len() as u64;
            }
        }
        Ok(repaired)
    }
}

/// Updates the metrics and logs the differences.
fn report_differences(entry: &TableEntry, moment: &ShardMoment, check: &ViewCheck) {
    ::metrics::counter!(metrics::VIEW_MISMATCHES).increment(check.differing());
    ::metrics::counter!(metrics::VIEW_REPAIRS).increment(check.repaired);
    if check.differing() > 0 {
        let ViewCheck { missing, invented, other, repaired, .. } = check;
        tracing::error!(
            view = entry.descriptor.name, shard = %moment.shard.id(), missing, invented, other, repaired,
            "a view differs from its sources"
        );
    }
}
