//! Applies claims and feeds.

use trivet_base::types::{Error, Fed, Feed, Outcome, Reason, Timestamp};
use trivet_storage as storage;
use trivet_storage::mvcc::Version;

use super::FeedCommand;
use crate::applying::ledger::{ApplyBatch, Ledger};
use crate::applying::outcomes::Verdict;

impl Ledger {
    /// Applies the command of a link. The caller has admitted the command.
    pub(crate) fn apply_link(
        &mut self,
        command: &FeedCommand,
        stamped: Timestamp,
        work: &mut ApplyBatch<'_>,
    ) -> storage::Result<Verdict> {
        if self.state.sealed_for.is_some() {
            return Ok(Err(self.wrong_epoch()));
        }
        if self.state.pending.has_locks() {
            return Ok(Err(Error::new(Reason::KeyLocked, "a transaction on the table has not ended yet; try again")));
        }

        match *command {
            FeedCommand::Claim { link, token, revision } => {
                let state = &mut self.state;
                Ok(state.feeds.claim(link, token, revision, (&state.start, &state.end)).map(|()| self.done()))
            }
            FeedCommand::Feed(ref feed) => self.apply_feed(feed, stamped, work),
        }
    }

    fn apply_feed(&mut self, feed: &Feed, stamped: Timestamp, work: &mut ApplyBatch<'_>) -> storage::Result<Verdict> {
        if !self.state.owns_all(&feed.start, &feed.end) {
            return Ok(Err(self.wrong_epoch()));
        }
        if feed.rows.iter().any(|(key, _)| !(&feed.start..&feed.end).contains(&key)) {
            return Ok(Err(Error::invalid("a key of the feed lies outside its range; nothing was changed")));
        }

        // A feed leaves no notices. The leaders end the checks of the owner once they know the link.
        if self.state.ownership.path.is_some() {
            return Ok(Err(owner_is_checked()));
        }

        // Compaction may have dropped a deletion before the horizon, and the repair would then restore the row.
        let is_trimmed = feed.seen.is_some_and(|seen| seen < self.state.horizon);
        let has_foreign_mark = feed.mark.is_some_and(|mark| mark > self.state.last_timestamp);
        if is_trimmed || has_foreign_mark || !self.state.feeds.advance(feed) {
            return Ok(Ok(Outcome { applied: false, ..self.done() }));
        }

        let timestamp = self.advance(stamped);
        let mut versions = Vec::with_capacity(feed.rows.len());
        for (key, value, expires_ms) in feed.rows_with_expiry() {
            // A repair must not overwrite a change that arrived after the runner had read the source.
            if let Some(seen) = feed.seen
                && work
                    .scratch
                    .newest(key, Timestamp::MAX, self.state.horizon)?
                    .is_some_and(|newest| newest.timestamp > seen)
            {
                continue;
            }

            // Views and compaction rely on this: no value expires before it was written.
            let value = value.clone().filter(|_| expires_ms.is_none_or(|expiry| expiry > timestamp.millis()));
            let expires_ms = expires_ms.filter(|_| value.is_some());
            versions.push((key.clone(), Version { timestamp, value, expires_ms }));
        }

        let skipped = i64::try_from(feed.rows.len() - versions.len()).ok();
        self.store_versions(timestamp, versions, None, work)?;
        Ok(Ok(Outcome { integers: vec![skipped], ..self.done() }))
    }
}

/// The refusal of a feed while other shards may have local views.
pub(super) fn owner_is_checked() -> Error {
    let text = "the table still has local views, which end once all its shards answer: try again, and see `trivet \
                cluster status` if this lasts";
    Error::new(Reason::KeyLocked, text)
}

/// Reads the outcome of a feed, whose only integer is the number of skipped rows.
pub(super) fn fed(outcome: &Outcome) -> Fed {
    let skipped = outcome.integers.first().and_then(|&skipped| u32::try_from(skipped?).ok());
    Fed { applied: outcome.applied, version: outcome.timestamp, skipped: skipped.unwrap_or(0), ..Fed::default() }
}
