//! Refuses requests for a moment before the history of a table.
//!
//! A table that was truncated, restored or created again is a new table under an old name. Its shards know no earlier
//! versions, so they would answer that there were no rows. The catalog says when the table began (`HistoryRow`).
//!
//! A table that was renamed or restored in the place of another one does have earlier versions, but they would pass for
//! those of the former table. The catalog says since when the name stands for it (`NameHistoryRow`).
//!
//! A moment in the first millisecond of 1970, such as version 0, means "the beginning" and passes this check.

use trivet_base::catalog::{RowKey, TableEntry};
use trivet_base::types::{Error, ReadLevel, Reason, Request, RequestId, Result, TableId, Timestamp};
use trivet_shard::Shard;

use super::copied_history::named_moments;
use super::entry_point::Router;
use super::routing::Context;

impl Router {
    /// When a table was created. Zero if that is not known, or if the creator's clock was far ahead.
    pub(super) fn created(&self, table: TableId) -> Timestamp {
        let created = self.member.directory().created(table);
        if self.member.clock().is_near(created) { created } else { Timestamp::ZERO }
    }

    /// Checks that the names in a request stood for their present tables at the moments that it names. A cursor needs
    /// no check, because it contains the id of its table. Mirrors and views follow tables by their ids too.
    ///
    /// Errors: `HISTORY_TRIMMED`; `CURSOR_TRIMMED` for a follower of changes.
    pub(super) fn check_name_history(&self, entry: &TableEntry, request: &Request, context: Context) -> Result<()> {
        if context.beyond_cut {
            return Ok(());
        }

        let check = |name: &str, at: Timestamp, reason: Reason, advice: &str| {
            let Some(since) = self.named_since(name).filter(|&since| is_before(at, since)) else { return Ok(()) };
            let text = format!(
                "a rename, restore or rebuild gave the name {name} to another table at version {since}, and {at} is \
                 earlier: {advice}"
            );
            Err(Error::new(reason, text))
        };
        let check_moment = |name: &str, at: Timestamp| {
            check(name, at, Reason::HistoryTrimmed, "choose a later moment, or restore a backup")
        };

        let name = entry.descriptor.name.as_str();
        match (request, request.level()) {
            (_, Some(ReadLevel::AsOf(at))) => check_moment(name, at),
            (Request::Changes(changes), _) => {
                let advice = "read all rows again and follow from there, or follow after version 0";
                let after = changes.after.filter(|_| changes.cursor.is_none());
                after.map_or(Ok(()), |after| check(name, after, Reason::CursorTrimmed, advice))
            }
            _ => named_moments(name, request).iter().try_for_each(|moment| check_moment(moment.table, moment.at)),
        }
    }

    /// The version before which a name stood for another table, unless it comes from a clock that was far ahead.
    fn named_since(&self, name: &str) -> Option<Timestamp> {
        self.member.directory().named_since(name).filter(|&since| self.member.clock().is_near(since))
    }

    /// Checks the level of a read of this shard, like [`Router::check_moment`]. Returns the level for the shard.
    pub(super) fn check_level(&self, entry: &TableEntry, shard: &Shard, level: ReadLevel) -> Result<ReadLevel> {
        let ReadLevel::AsOf(at) = level else { return Ok(level) };
        let state = shard.state();
        self.check_moment(entry, state.last_timestamp.min(state.rounds.visible_until()), at)?;

        // An empty shard reports the table's creation as its version. That version must stay readable and empty, even
        // if the leader's clock has not reached it, or has stamped earlier versions since.
        let is_creation = at == self.member.directory().created(entry.descriptor.id);
        Ok(if is_creation { ReadLevel::AsOf(Timestamp::ZERO) } else { level })
    }

    /// Checks that a moment lies within the history of the table. `newest` is the last timestamp of the shard.
    ///
    /// Errors: `HISTORY_TRIMMED` if the name of the table stood for another table at this moment, or for none.
    pub(super) fn check_moment(&self, entry: &TableEntry, newest: Timestamp, at: Timestamp) -> Result<()> {
        let table = entry.descriptor.id;
        // A table that has replaced another one was filled before it got the name. Its responses name a version of that
        // time, which must stay readable.
        let in_place = self.member.directory().replaced_at(table).unwrap_or_default();
        let in_place = Some(in_place).filter(|&version| self.member.clock().is_near(version)).unwrap_or_default();
        // The version of the catalog's row may be ahead, so the shards' own report of that moment comes first.
        let in_place = self.named_since(&entry.descriptor.name).map_or(in_place, |since| since.min(in_place));
        let begins = in_place.min(newest).max(self.created(table));
        if !is_before(at, begins) {
            return Ok(());
        }

        let name = &entry.descriptor.name;
        let text = format!(
            "{name} was created, emptied, restored or rebuilt at version {begins}, and {at} is earlier: choose a later \
             moment, or restore a backup"
        );
        Err(Error::new(Reason::HistoryTrimmed, text))
    }

    /// Checks the id of a transaction whose first key lies in this table. The outcome of an earlier request may have
    /// gone with the former table, while its effects on other tables remain. This check relies on the client's clock,
    /// and covers only changes without a fence; `names` covers the others.
    ///
    /// Errors: `REQUEST_EXPIRED`.
    pub(super) fn check_request(&self, entry: &TableEntry, request: RequestId) -> Result<()> {
        let directory = self.member.directory();
        let fences_since = directory.version(&RowKey::Level);
        let replaced =
            directory.replaced_at(entry.descriptor.id).filter(|&at| fences_since.is_none_or(|since| at < since));
        if replaced.is_none_or(|at| at.millis() <= request.issued_ms || !self.member.clock().is_near(at)) {
            return Ok(());
        }

        let text = format!(
            "{} was emptied or restored after the time in the request id, and knows no earlier outcomes: check in the \
             other tables whether the transaction took effect, and use a new id if it did not",
            entry.descriptor.name
        );
        Err(Error::new(Reason::RequestExpired, text))
    }

    /// Checks the position of a follower of changes. A position before the table's creation stems from a former table
    /// of this name, or from another cluster.
    ///
    /// Errors: `CURSOR_TRIMMED`.
    pub(super) fn check_position(&self, entry: &TableEntry, after: Timestamp) -> Result<()> {
        let created = self.created(entry.descriptor.id);
        if !is_before(after, created) {
            return Ok(());
        }

        let name = &entry.descriptor.name;
        let text = format!(
            "{name} was created, emptied, restored or rebuilt at version {created}, and has no changes from {after} until \
             then: read all rows again and follow from there, or follow after version 0, which returns all its rows"
        );
        Err(Error::new(Reason::CursorTrimmed, text))
    }
}

fn is_before(at: Timestamp, begins: Timestamp) -> bool {
    at.millis() > 0 && at < begins
}
