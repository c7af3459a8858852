//! Reads one page of a source shard and computes its effects on ranges of the view.
//!
//! A page contains either rows of the source's initial state, or changes since a position. Each entry has the old and
//! the new version of one row. The effects are computed only once, for all ranges of the view that are at the same
//! position. A bad document is one that the definition of the view cannot use. It counts as absent, or the view stops
//! at it (`bad_documents`).

use std::borrow::Cow;

use bytes::Bytes;
use trivet_base::keyspace::KeyRange;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Error, Position, ReadLevel, Reason, Result, Step, Timestamp};
use trivet_projection::{Effect, Projector, coalesce};
use trivet_shard::{FollowRequest, PageRequest};
use trivet_storage::changes::PageLimits;
use trivet_storage::mvcc::Version;

use super::bad_documents::BadDocument;
use super::feed::ViewFeed;
use super::worker::ViewWorker;
use super::{faults, metrics};
use crate::peers::ask::ASK_TIMEOUT;

/// Maximum size of the effects of a page with several changes, in bytes. With `for_each`, effects can be a thousand
/// times as large as their documents.
const EFFECTS_BYTES_MAX: usize = 4 << 20;

/// The effects of one page of the source on the view.
pub(super) struct PageEffects {
    /// The effects on each range of the view.
    pub effects: Vec<Vec<Bytes>>,
    /// Bad documents at which the view may have to stop, with their encoded keys and versions.
    pub bad: Vec<(Bytes, Timestamp, BadDocument)>,
    /// If the effects exceed [`EFFECTS_BYTES_MAX`]: how many changes fit. The page must be read again with that limit.
    pub fitting: Option<usize>,
}

/// A row of the source before and after a change.
pub(super) struct ChangedRow {
    key: Bytes,
    before: Option<Version>,
    after: Option<Version>,
}

impl ChangedRow {
    /// Approximate size in a page, in bytes.
    pub fn bytes(&self) -> usize {
        let of = |version: &Option<Version>| {
            version.iter().flat_map(|version| &version.value).map(Bytes::len).sum::<usize>()
        };
        self.key.len() + of(&self.before) + of(&self.after)
    }
}

/// The document that a view sees in a version. `None` for a deletion, and for a value that expires at or before
/// `expiring_after`, because no deletion would report its expiry.
fn document<'a>(
    projector: &Projector,
    source: usize,
    version: Option<&'a Version>,
    expiring_after: Timestamp,
) -> Option<Cow<'a, [u8]>> {
    let is_seen = |expires_ms: u64| expires_ms > expiring_after.millis();
    let seen = version.filter(|version| version.expires_ms.is_none_or(is_seen))?;
    Some(projector.document_in(source, seen.value.as_deref()?, seen.timestamp))
}

impl ViewWorker {
    /// Reads the next page of a feed. Returns the changed rows and the feed's position after the page.
    pub(super) async fn page(
        &self,
        feed: &ViewFeed,
        limits: PageLimits,
        until: Option<Timestamp>,
    ) -> Result<(Vec<ChangedRow>, Position)> {
        let (start, end) = feed.source.bounds();
        let epoch = self.shard.state().epoch;
        let now = self.maintenance.member.clock().now();

        let step = match &feed.position {
            Position { step: Some(step), .. } if step.whole => Some(step.clone()),
            position if *position == Position::BEGINNING => {
                // At its beginning, a feed gets the current state of the source. If the source is empty, wait for a
                // write.
                let mut applied = self.shard.applied();
                if self.shard.state().last_timestamp == Timestamp::ZERO {
                    let _ = timeout_at(now + self.changes_wait(), applied.changed()).await;
                    return Ok((Vec::new(), feed.position.clone()));
                }

                // A former leader would copy an old state, and a delivery mark would then skip the changes since.
                self.shard.confirm(now + ASK_TIMEOUT).await?;
                let upto = self.shard.state().last_timestamp;
                Some(Step { upto, before: end.clone(), whole: true })
            }
            _ => None,
        };

        if let Some(Step { upto, before, .. }) = step {
            let request = PageRequest {
                start,
                end: before,
                reverse: true,
                count_only: false,
                rows_max: limits.changes_max,
                bytes_max: limits.bytes_max,
                level: ReadLevel::AsOf(upto),
            };
            let page = self.shard.scan_stored(epoch, request, now + ASK_TIMEOUT).await?.body;

            let to = match page.next {
                Some(before) => Position { step: Some(Step { upto, before, whole: true }), ..Position::BEGINNING },
                None => Position::after(upto),
            };
            let rows =
                page.rows.into_iter().map(|(key, version)| ChangedRow { key, before: None, after: Some(version) });
            return Ok((rows.collect(), to));
        }

        let position = feed.position.clone();
        let request = FollowRequest { start, end, position, with_replaced: true, limits, until, with_progress: true };
        let deadline = match until {
            Some(_) => now,
            None if self.owes_updates(feed) => feed.skips_until.unwrap_or(now),
            None => now + self.changes_wait(),
        };

        let page = self.shard.changes(epoch, request, deadline).await?.body;
        let changes = page.changes.into_iter().map(|change| ChangedRow {
            key: change.key,
            before: change.replaced,
            after: Some(change.version),
        });
        Ok((changes.collect(), page.position))
    }

    /// Makes the view stop at the first of these documents that is still the newest version of its key in the source.
    ///
    /// Errors: `VIEW_BEHIND` if there is such a document.
    pub(super) async fn stop_at(&self, bad: Vec<(Bytes, Timestamp, BadDocument)>) -> Result<()> {
        if bad.is_empty() {
            return Ok(());
        }
        assert!(self.stops, "{} skips bad documents, but is about to stop at one", self.entry.descriptor.name);

        let keys: Vec<Bytes> = bad.iter().map(|(key, ..)| key.clone()).collect();
        let deadline = self.maintenance.member.clock().now() + ASK_TIMEOUT;
        let newest = self.shard.read(self.shard.state().epoch, &keys, ReadLevel::Any, deadline).await?.body;
        assert!(newest.len() == keys.len(), "{} versions were read for {} bad documents", newest.len(), keys.len());
        let still = bad.into_iter().zip(newest).find_map(|((_, version, bad), newest)| {
            let is_newest = newest.is_some_and(|newest| newest.timestamp == version);
            (is_newest || planted::is(Bug::StopAtReplaced)).then_some(bad)
        });
        let Some(bad) = still else { return Ok(()) };

        let view = &self.entry.descriptor;
        let shard = self.shard.id();
        let name = &view.name;
        let why = bad.why.clone();
        let text = format!("{name} has stopped at a bad document; `trivet view describe {name}` shows which one");
        if self.maintenance.stops.note(view.id, shard, bad) {
            // Logs must not contain keys.
            tracing::error!(view = name, %shard, why, "{text}");
        }
        Err(Error::new(Reason::ViewBehind, text))
    }

    /// Computes the effects of changes on each of these ranges of the view.
    pub(super) async fn project(&self, changes: Vec<ChangedRow>, views: Vec<KeyRange>) -> Result<PageEffects> {
        let page = PageEffects { effects: vec![Vec::new(); views.len()], bad: Vec::new(), fitting: None };
        if changes.is_empty() {
            return Ok(page);
        }

        let projector = self.compiled.projector.clone();
        let layout = self.layout.clone();
        let view = self.entry.layout.clone();
        let source = self.source;
        let name = self.entry.descriptor.name.clone();
        let stops = self.stops;
        let table = self.table;
        let expiring_after = self.expiring_after;

        let mut changes = changes.into_iter();
        let mut all = Vec::new();
        let mut done = 0;
        let mut bytes = 0;
        let mut skipped = 0;
        let step = move |page: &mut PageEffects| {
            let Some(change) = changes.next() else {
                if skipped > 0 {
                    ::metrics::counter!(metrics::VIEW_BAD_DOCUMENTS, "view" => name.clone()).increment(skipped);
                }
                for effect in coalesce(std::mem::take(&mut all)) {
                    let anchor = view.encode(&[b"{", &effect.tag[..], b"}"].concat());
                    let place = views.iter().position(|range| range.contains(&anchor));
                    // Other feeds send the effects on other ranges.
                    if let Some(place) = place {
                        page.effects[place].push(effect.encode());
                    }
                }
                return Ok(false);
            };

            let key = layout.decode(&change.key)?;
            let before = document(&projector, source, change.before.as_ref(), expiring_after);
            let after = document(&projector, source, change.after.as_ref(), expiring_after);
            let mut projected = projector.effects(source, &key, before.as_deref(), after.as_deref());
            if planted::is(Bug::SkippedViewEvent)
                && let Some(after) = &after
            {
                faults::forget_former_partition(&projector, source, &key, after, &mut projected.effects);
            }

            if let (Some(why), Some(version)) = (projected.bad, &change.after) {
                tracing::debug!(view = name, why, "a document is bad for a view");
                if stops {
                    let bad = BadDocument { source: table, key: key.to_vec(), why };
                    page.bad.push((change.key.clone(), version.timestamp, bad));
                } else {
                    skipped += 1;
                }
            }

            // The first change always fits, so that every page makes progress.
            bytes += projected.effects.iter().map(Effect::bytes).sum::<usize>();
            if bytes > EFFECTS_BYTES_MAX && done > 0 {
                page.fitting = Some(done);
                return Ok(false);
            }
            done += 1;
            all.extend(projected.effects);
            Ok(true)
        };

        self.compiled.repeat(self.maintenance.member.clock(), page, step).await
    }
}
