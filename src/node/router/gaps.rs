//! Fails the read of a partition that lacks a document or a value.
//!
//! The check follows the read, on the same replica and at the same version. It reads nothing unless the shard has had a
//! gap in a slot like the partition's (`GapSlots`).

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::SlotRange;
use trivet_base::runtime::Instant;
use trivet_base::text::show;
use trivet_base::types::{Error, ReadLevel, Reason, Result, ScanBounds, Timestamp};
use trivet_projection::{Gap, GapSearch, split_key};
use trivet_shard::{PageRequest, Served, Shard, ShardPage};

use super::entry_point::Router;

/// Maximum number of rows in one read of a check. A complete partition has at most one for each source.
const READ_ROWS_MAX: usize = 16;

/// The search for gaps after one read.
pub(super) struct GapCheck<'a> {
    router: &'a Router,
    view: &'a TableEntry,
    shard: &'a Shard,
    /// The version that the read has shown.
    at: Timestamp,
    deadline: Instant,
}

impl Router {
    /// The check for a read at this level. `None` for a table, and for a shard that has never had a gap.
    pub(super) fn gap_check<'a, T>(
        &'a self,
        (view, shard): (&'a TableEntry, &'a Shard),
        served: &Served<T>,
        level: ReadLevel,
        deadline: Instant,
    ) -> Option<GapCheck<'a>> {
        let descriptor = view.descriptor.view.as_ref()?;
        let state = shard.state();
        if state.gap_slots.is_empty() {
            return None;
        }

        let at = match level {
            ReadLevel::AsOf(at) if !descriptor.has_cuts() => at,
            _ => served.as_of,
        };
        Some(GapCheck { router: self, view, shard, at: at.min(state.last_timestamp), deadline })
    }

    /// Returns a page that still has its hidden rows, unless it has passed or touched a partition with a gap.
    ///
    /// Errors: `VIEW_INCOMPLETE`.
    pub(super) async fn without_gaps(
        &self,
        replica: (&TableEntry, &Shard),
        served: Served<ShardPage>,
        (bounds, level): (&ScanBounds, ReadLevel),
        deadline: Instant,
    ) -> Result<Served<ShardPage>> {
        if let Some(check) = self.gap_check(replica, &served, level, deadline) {
            Box::pin(check.of_page(bounds, &served.body)).await?;
        }
        Ok(served)
    }
}

impl GapCheck<'_> {
    /// Checks the partitions of encoded keys.
    ///
    /// Errors: `VIEW_INCOMPLETE`.
    pub(super) async fn of_keys(self, keys: &[Bytes]) -> Result<()> {
        let keys = keys.iter().map(|key| self.view.layout.decode_shared(key)).collect::<Result<Vec<_>>>()?;
        let tags = keys.iter().filter_map(|key| tag_in(key)).collect();
        self.of_partitions(tags).await
    }

    async fn of_page(self, bounds: &ScanBounds, page: &ShardPage) -> Result<()> {
        let bounds = bounds.unfiltered();
        if let Some(tag) = only_tag(bounds) {
            return self.of_partitions(vec![tag]).await;
        }

        // The page has all rows of the partitions inside it. An error must reveal nothing beyond the bounds.
        let mut search = GapSearch::default();
        let mut ends: Vec<Bytes> = Vec::new();
        for (place, (encoded, version)) in page.rows.iter().enumerate() {
            let key = self.view.layout.decode_shared(encoded)?;
            if tag_in(&key).is_some_and(|tag| overlaps(bounds, tag)) {
                self.examine(&mut search, &key, version.value.as_deref())?;
                ends.extend((place == 0 || place + 1 == page.rows.len()).then_some(key));
            }
        }
        let tags = ends.iter().filter_map(|key| tag_in(key)).collect();
        self.of_partitions(tags).await
    }

    async fn of_partitions(&self, mut tags: Vec<&[u8]>) -> Result<()> {
        tags.sort_unstable();
        tags.dedup();
        let slots = self.shard.state().gap_slots;
        let layout = &self.view.layout;

        for tag in tags {
            let (start, end) = GapSearch::range_of(tag);
            let end = layout.encode(&end);
            let mut unread = Some(layout.encode(&start)).filter(|start| slots.contains(SlotRange::slot_of(start)));

            let mut search = GapSearch::default();
            while let Some(start) = unread {
                let request = PageRequest {
                    start,
                    end: end.clone(),
                    reverse: false,
                    count_only: false,
                    rows_max: READ_ROWS_MAX,
                    bytes_max: self.router.limits.page_bytes_max,
                    level: ReadLevel::AsOf(self.at),
                };
                let page = self.shard.scan_settled(request, self.at, self.deadline).await?.body;
                for (encoded, version) in &page.rows {
                    self.examine(&mut search, &layout.decode_shared(encoded)?, version.value.as_deref())?;
                }
                unread = page.next;
            }
        }
        Ok(())
    }

    fn examine(&self, search: &mut GapSearch, key: &Bytes, value: Option<&[u8]>) -> Result<()> {
        let Some(Gap { source, key: document, why, .. }) = search.add(key, value.unwrap_or_default()) else {
            return Ok(());
        };

        let directory = self.router.member.directory();
        let sources = self.view.descriptor.view.as_ref().map_or(&[][..], |view| &view.sources[..]);
        let table = source.and_then(|source| directory.table(*sources.get(source)?));
        let (cause, remedy) = match table.map(|table| &table.descriptor.name) {
            Some(table) => (format!("the document {document} of {table}"), "correct or delete the document"),
            None => (format!("its group [{document}]"), "correct the documents of the group"),
        };

        let name = &self.view.descriptor.name;
        let tag = show(tag_in(key).unwrap_or_default());
        let text = format!(
            "the partition {tag} of {name} is incomplete because of {cause}: {why}; {remedy}, or replace the view by one \
             that can use it, excludes it with where, or has on_bad_document = \"skip\""
        );
        Err(Error::new(Reason::ViewIncomplete, text))
    }
}

fn tag_in(key: &[u8]) -> Option<&[u8]> {
    split_key(key).map(|(tag, _)| tag).filter(|tag| !tag.is_empty())
}

/// The tag of all keys within these bounds, if they have only one.
fn only_tag(bounds: &ScanBounds) -> Option<&[u8]> {
    match bounds {
        ScanBounds::Tag(tag) => Some(tag),
        ScanBounds::Prefix(prefix) => tag_in(prefix),
        ScanBounds::Range(Some(from), Some(to)) => tag_in(from).filter(|tag| tag_in(to) == Some(*tag)),
        _ => None,
    }
}

/// Whether bounds over several tags can contain a key with this one.
fn overlaps(bounds: &ScanBounds, tag: &[u8]) -> bool {
    let key = |rest: &[u8]| [b"{", tag, b"}", rest].concat();
    match bounds {
        ScanBounds::Prefix(prefix) => key(b"").starts_with(prefix),
        ScanBounds::Range(from, to) => {
            from.as_ref().is_none_or(|from| *from < key(b"\xff")) && to.as_ref().is_none_or(|to| *to > key(b""))
        }
        _ => true,
    }
}
