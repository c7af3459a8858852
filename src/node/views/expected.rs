//! Computes which rows the shards of a view should have at their current positions in the sources.
//!
//! Every pass reads all documents, even if it covers one shard or few of its rows. If the tag is one field, it reads
//! this field first. It projects the document only if it needs the rows of this tag, or if it has to count the document
//! as bad ([`ShardTotals::bad`]).

use std::sync::Arc;

use trivet_base::catalog::TableEntry;
use trivet_base::types::Result;
use trivet_projection::{Contribution, Derived, StepInput, Suspects, ViewSum, Window};

use super::bad_documents::BadDocument;
use super::metrics;
use super::projector::CompiledView;
use super::readings::{SourceReading, SourceRow};
use super::rounds::table_of;
use super::time_share::TimeShare;
use super::verify::{Comparison, SAMPLES_MAX};

/// The result of one pass over the sources. `shard` is the number of a shard among the compared ones.
pub(super) trait ExpectedRows: Send + 'static {
    /// Whether the pass may need rows with this tag.
    fn wants(&self, tag: &[u8]) -> bool;
    /// Adds the contribution of a document to a shard.
    fn add(&mut self, shard: usize, part: &Contribution);
    /// The totals of each shard, if the pass counts bad documents.
    fn totals(&mut self) -> Option<&mut [ShardTotals]>;
}

/// Findings about all documents of a view's shard.
pub(super) struct ShardTotals {
    /// The checksum of the rows that the documents imply.
    pub sum: ViewSum,
    /// Number of bad documents. The tag of a bad document may be unknown, so the document's key is used as its tag. The
    /// shard that owns this tag counts the document, so each one counts exactly once in the whole view.
    pub bad: u64,
    /// The first bad documents.
    pub bad_samples: Vec<BadDocument>,
    /// The first documents that the view uses only in part.
    pub partial_samples: Vec<BadDocument>,
}

impl ShardTotals {
    fn add_bad(&mut self, bad: BadDocument) {
        self.bad += 1;
        if self.bad_samples.len() < SAMPLES_MAX {
            self.bad_samples.push(bad);
        }
    }

    fn add_partial(&mut self, document: BadDocument) {
        if self.partial_samples.len() < SAMPLES_MAX {
            self.partial_samples.push(document);
        }
    }
}

impl ExpectedRows for Vec<ShardTotals> {
    fn wants(&self, _: &[u8]) -> bool {
        true
    }

    fn add(&mut self, shard: usize, part: &Contribution) {
        self[shard].sum.add(part);
    }

    fn totals(&mut self) -> Option<&mut [ShardTotals]> {
        Some(self)
    }
}

/// The correct content of the suspect rows, as many as one pass holds.
pub(super) struct SuspectRows {
    pub window: Window,
    /// The suspects of each shard.
    pub suspects: Vec<Suspects>,
}

impl ExpectedRows for SuspectRows {
    fn wants(&self, tag: &[u8]) -> bool {
        self.window.covers(tag)
    }

    fn add(&mut self, shard: usize, part: &Contribution) {
        self.suspects[shard].add_to(&mut self.window, part);
    }

    fn totals(&mut self) -> Option<&mut [ShardTotals]> {
        None
    }
}

impl Comparison {
    /// Adds all documents of the readings to `expected`.
    ///
    /// Errors: `HISTORY_TRIMMED`.
    pub(super) async fn expected<E: ExpectedRows>(
        &self,
        (entry, compiled): (&TableEntry, &CompiledView),
        readings: Vec<SourceReading>,
        mut expected: E,
        share: &mut TimeShare,
    ) -> Result<E> {
        for (reading, input) in self.readings_of_sources((entry, compiled), readings)? {
            let mut from = Some(reading.start.clone());
            while let Some(start) = from {
                let (page, next) = self.source_page(&reading, input.map(|input| (entry, input)), &start, share).await?;
                ::metrics::counter!(metrics::VIEW_SOURCE_ROWS_SCANNED).increment(page.len() as u64);
                from = next;

                let mut rows: Vec<_> = page.into_iter().map(|(key, version)| reading.scanned(key, version)).collect();
                if from.is_none() {
                    rows.extend(reading.changed());
                }
                expected = self.add_rows((entry, compiled), reading.clone(), rows, expected).await?;
                self.end_page(share).await;
            }
        }
        Ok(expected)
    }

    /// The readings of the projector's sources. In a view with cuts, each has its input, and several can read one
    /// table.
    fn readings_of_sources(
        &self,
        (entry, compiled): (&TableEntry, &CompiledView),
        readings: Vec<SourceReading>,
    ) -> Result<Vec<(Arc<SourceReading>, Option<StepInput>)>> {
        let Some(inputs) = &compiled.inputs else {
            return Ok(readings.into_iter().map(|reading| (Arc::new(reading), None)).collect());
        };

        let mut all = Vec::new();
        for (source, &input) in inputs.iter().enumerate() {
            let table = table_of(&self.member, entry, input)?.descriptor.id;
            let of_table = readings.iter().filter(|reading| reading.table == table);
            all.extend(of_table.map(|reading| (Arc::new(SourceReading { source, ..reading.clone() }), Some(input))));
        }
        Ok(all)
    }

    /// Projects rows of a source, and adds each contribution to the shard that has applied this version of the row.
    async fn add_rows<E: ExpectedRows>(
        &self,
        (entry, compiled): (&TableEntry, &CompiledView),
        reading: Arc<SourceReading>,
        rows: Vec<SourceRow>,
        expected: E,
    ) -> Result<E> {
        let projector = compiled.projector.clone();
        let layout = entry.layout.clone();
        let declared = entry.descriptor.view.as_ref().and_then(|view| view.sources.get(reading.source));
        let source = declared.copied().unwrap_or(reading.table);
        let mut rows = rows.into_iter();

        let step = move |expected: &mut E| {
            let Some(SourceRow { key, version, visible }) = rows.next() else { return Ok(false) };
            let Some(value) = version.value.as_deref() else { return Ok(true) };
            let value = &*projector.document_in(reading.source, value, version.timestamp);
            let owner = |tag: &[u8]| {
                let encoded = layout.encode(&[b"{", tag, b"}"].concat());
                let reader = reading.readers.iter().find(|reader| reader.keys.contains(&encoded))?;
                visible.contains(&reader.at).then_some(reader.shard)
            };

            let counted_by = expected.totals().and_then(|_| owner(&key));
            let is_wanted = |tag: &[u8]| expected.wants(tag) && owner(tag).is_some();
            if counted_by.is_none() && !projector.may_derive_tag(reading.source, value, is_wanted) {
                return Ok(true);
            }

            // The tags of one document can lie in ranges that are at different positions.
            let Derived { parts, bad, flaw, .. } = projector.derive(reading.source, &key, value);
            for (part, shard) in parts.iter().filter_map(|part| Some((part, owner(&part.tag)?))) {
                expected.add(shard, part);
            }
            if let Some((totals, shard)) = expected.totals().zip(counted_by) {
                let document = |why| BadDocument { source, key: key.to_vec(), why };
                match (bad, flaw) {
                    (Some(why), _) => totals[shard].add_bad(document(why)),
                    (None, Some(why)) => totals[shard].add_partial(document(why)),
                    (None, None) => {}
                }
            }
            Ok(true)
        };
        compiled.repeat(self.member.clock(), expected, step).await
    }
}
