//! Plans which ranges of the sources a comparison reads, and at which versions.
//!
//! The ranges of a view are often at different versions of a source. One scan at the oldest of these versions serves
//! them all, together with the few changes since.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;
use trivet_base::keyspace::{Layout, Watermark};
use trivet_base::types::{TableId, Timestamp};
use trivet_storage::mvcc::Version;

/// A range of a view's shard, and the version of the source that it has applied.
#[derive(Clone)]
pub(super) struct ReadingRange {
    /// The number of the shard among the compared ones.
    pub shard: usize,
    pub keys: Range<Bytes>,
    pub at: Timestamp,
}

/// One scan of a range of a source.
#[derive(Clone)]
pub(super) struct SourceReading {
    /// The source's number in the definition.
    pub source: usize,
    pub table: TableId,
    pub start: Bytes,
    pub end: Bytes,
    pub readers: Vec<ReadingRange>,
    /// The versions after [`SourceReading::oldest`] by user key, oldest first.
    pub changes: BTreeMap<Bytes, Vec<Version>>,
}

/// A version of a source row.
pub(super) struct SourceRow {
    pub key: Bytes,
    pub version: Version,
    /// The readers whose versions lie in this range see the row.
    pub visible: Range<Timestamp>,
}

impl SourceReading {
    /// The readings for shards with these watermarks, without changes. `None` if a range is between two versions of a
    /// source, because it is copying the source's initial state or searching for changes.
    pub fn for_watermarks(sources: &[Layout], shards: &[&[Watermark]]) -> Option<Vec<SourceReading>> {
        let mut readings = Vec::new();
        for (source, layout) in sources.iter().enumerate() {
            let (first, last) = layout.table_range();
            let parts = shards.iter().copied().flatten().flat_map(|section| section.within(&first, &last));
            let bounds: BTreeSet<Bytes> = parts.flat_map(|part| [part.start, part.end]).collect();

            for (start, end) in bounds.iter().cloned().zip(bounds.iter().skip(1).cloned()) {
                let readers = readers_of(shards, &start, &end)?;
                if !readers.is_empty() {
                    readings.push(SourceReading {
                        source,
                        table: layout.table,
                        start,
                        end,
                        readers,
                        changes: BTreeMap::new(),
                    });
                }
            }
        }
        Some(readings)
    }

    /// The version of the scan.
    pub fn oldest(&self) -> Timestamp {
        self.readers.iter().map(|reader| reader.at).min().unwrap_or_default()
    }

    /// The version up to which the reading needs changes.
    pub fn newest(&self) -> Timestamp {
        self.readers.iter().map(|reader| reader.at).max().unwrap_or_default()
    }

    /// One reading for each version. These need no changes.
    pub fn by_version(mut self) -> Vec<SourceReading> {
        let mut versions: BTreeMap<Timestamp, Vec<ReadingRange>> = BTreeMap::new();
        for reader in std::mem::take(&mut self.readers) {
            versions.entry(reader.at).or_default().push(reader);
        }
        versions.into_values().map(|readers| SourceReading { readers, ..self.clone() }).collect()
    }

    /// A row of the scan, which is visible until its first change.
    pub fn scanned(&self, key: Bytes, version: Version) -> SourceRow {
        let next = self.changes.get(&key).and_then(|later| later.first());
        SourceRow { key, version, visible: Timestamp::ZERO..replaced_at(next) }
    }

    /// The rows that the changes have written.
    pub fn changed(&self) -> Vec<SourceRow> {
        let mut rows = Vec::new();
        for (key, versions) in &self.changes {
            for (place, version) in versions.iter().enumerate() {
                let visible = version.timestamp..replaced_at(versions.get(place + 1));
                rows.push(SourceRow { key: key.clone(), version: version.clone(), visible });
            }
        }
        rows
    }
}

fn replaced_at(next: Option<&Version>) -> Timestamp {
    next.map_or(Timestamp::MAX, |next| next.timestamp)
}

/// The sections that have applied something from a range of a source. Each must have one position in the whole range.
fn readers_of(shards: &[&[Watermark]], start: &Bytes, end: &Bytes) -> Option<Vec<ReadingRange>> {
    let mut readers = Vec::new();
    for (shard, sections) in shards.iter().enumerate() {
        for section in *sections {
            let part = section.parts.get(section.parts.partition_point(|part| part.end <= *start));
            let position =
                part.filter(|part| part.start < *end).and_then(|part| part.position.clone()).unwrap_or_default();
            if position.step.is_some() {
                return None;
            }
            if position.after > Timestamp::ZERO {
                readers.push(ReadingRange {
                    shard,
                    keys: section.start.clone()..section.end.clone(),
                    at: position.after,
                });
            }
        }
    }
    Some(readers)
}

#[cfg(test)]
mod tests {
    use trivet_base::keyspace::Part;
    use trivet_base::types::{Partitioning, Position};

    use super::*;

    const SOURCE: Layout = Layout { table: TableId(7), partitioning: Partitioning::Hash };

    /// One shard is at version 10 of the whole source. The other is at 10 of one part, and at 30 of the rest.
    fn readings() -> Vec<SourceReading> {
        let (first, last) = SOURCE.table_range();
        let middle = SOURCE.encode(b"k");
        let part = |start: &Bytes, end: &Bytes, at| Part {
            start: start.clone(),
            end: end.clone(),
            position: Some(Position::after(Timestamp(at))),
        };

        let one = Watermark { start: "a".into(), end: "b".into(), parts: vec![part(&first, &last, 10)] };
        let parts = vec![part(&first, &middle, 10), part(&middle, &last, 30)];
        let other = Watermark { start: "b".into(), end: "c".into(), parts };
        SourceReading::for_watermarks(&[SOURCE], &[&[one], &[other]]).unwrap()
    }

    #[test]
    fn shards_at_different_versions_share_one_scan_of_each_range() {
        let summary = |readings: Vec<SourceReading>| -> Vec<_> {
            readings.iter().map(|reading| (reading.readers.len(), reading.oldest().0, reading.newest().0)).collect()
        };
        assert_eq!(summary(readings()), [(2, 10, 10), (2, 10, 30)]);
        assert_eq!(summary(readings().remove(1).by_version()), [(1, 10, 10), (1, 30, 30)]);
    }

    #[test]
    fn a_reader_sees_exactly_one_version_of_a_changed_row() {
        let version = |at| Version { timestamp: Timestamp(at), value: None, expires_ms: None };
        let mut reading = readings().remove(1);
        reading.changes.insert("k".into(), vec![version(20), version(30)]);
        let mut rows = reading.changed();
        rows.push(reading.scanned("k".into(), version(5)));

        for (at, expected) in [(10, 5), (19, 5), (20, 20), (29, 20), (30, 30)] {
            let seen = rows.iter().filter(|row| row.visible.contains(&Timestamp(at)));
            assert_eq!(seen.map(|row| row.version.timestamp.0).collect::<Vec<_>>(), [expected]);
        }
    }
}
