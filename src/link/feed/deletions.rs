//! Keeps a sweep from deleting most of a table whose source still has the rows.
//!
//! A sweep deletes a row for two reasons: the source has a bad row under its key, or a look-up does not find it.

use std::collections::BTreeSet;

use bytes::Bytes;
use trivet_base::types::LinkCause;

use super::compare::RowFinding;
use super::position::SweepTally;
use super::servers::PartSources;
use super::writer::FeedWriter;
use crate::context::Failure;
use crate::source::{Schema, SourceRow};

/// Fewer deletions than this never count as most of a table.
pub const DELETIONS_MIN: u64 = 10;
/// The number of rows with which look-ups are tested.
const TESTED_ROWS_MAX: usize = 100;

impl FeedWriter<'_> {
    /// Counts the bad rows that would lose their documents. Stops the link if they are most of the rows so far.
    pub async fn check_bad_rows(&mut self, findings: &[RowFinding], tally: &mut SweepTally) -> Result<(), Failure> {
        let bad: Vec<&RowFinding> = findings.iter().filter(|finding| finding.value.is_err()).collect();
        for slice in bad.chunks(self.slice_rows()) {
            let keys = slice.iter().filter_map(|finding| finding.key.valid()).cloned().collect();
            tally.spoiled += self.read(keys).await?.len() as u64;
        }

        let is_most = tally.spoiled >= DELETIONS_MIN && 2 * tally.spoiled > tally.read;
        let Some(reason) = bad.first().and_then(|finding| finding.value.as_ref().err()) else { return Ok(()) };
        if !is_most || self.position.plan.may_delete_bad_rows {
            return Ok(());
        }

        self.position.plan.has_asked = true;
        self.flush_all().await?;
        let link = &self.context.name;
        let text = format!(
            "the link would delete most rows of {}, because it cannot copy their new state ({} of {} so far; {reason}): \
             correct the rows and run `trivet link resume {link}`, exclude the column with `trivet link alter`, or run \
             `trivet link sweep {link}` to delete them",
            self.table.name(),
            tally.spoiled,
            tally.read
        );
        Err(Failure::stop(text).because(LinkCause::WouldDeleteRows))
    }
}

/// Fails if look-ups miss most of the first rows of a table, so that they cannot prove that a row is gone.
pub async fn test_look_ups(sources: &PartSources, table: usize, schema: &Schema) -> Result<(), Failure> {
    let with_document = |row: SourceRow| Some((row.key.valid()?.clone(), row.value.ok()?));
    let first_rows =
        async || sources.read(table, None).await.map(|chunk| chunk.rows.into_iter().filter_map(with_document));

    let sample: Vec<(Bytes, Bytes)> = first_rows().await?.take(TESTED_ROWS_MAX).collect();
    let found = sources.look_up(table, schema, sample.iter().map(|(_, document)| document).collect()).await?;
    let is_missed =
        |(index, (key, _)): &(usize, &(Bytes, Bytes))| !found.rows.contains_key(key) && !found.unknown.contains(index);
    let missed: BTreeSet<&Bytes> = sample.iter().enumerate().filter(is_missed).map(|(_, (key, _))| key).collect();

    // The rows may just have been deleted.
    if 2 * missed.len() <= sample.len()
        || 2 * first_rows().await?.filter(|(key, _)| missed.contains(key)).count() <= sample.len()
    {
        return Ok(());
    }

    let text = format!(
        "the link would delete most rows of {}, because {} does not find its own rows by their primary key: check the \
         types of the key's columns, and the indexes of the table",
        sources.part().link.table(),
        sources.origins()[table]
    );
    Err(Failure::restart(text).because(LinkCause::WouldDeleteRows))
}
