//! Reads a replica of a view with cuts. Every answer shows one cut, whatever level the read has.

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{Error, ReadLevel, Reason, Result, ScanBounds, ShardId, Timestamp, Versioned, ViewCut};
use trivet_projection::{CUT_KEY, hidden_range_around, hides};
use trivet_shard::{PageRequest, Served, Shard, ShardPage, decode_cut};

use super::anchor::anchor_of;
use super::entry_point::Router;
use crate::membership::Member;
use crate::peers::ask::{HexBytes, Question};

/// Asks the anchor of a view for the cut that it had at a version.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct CutAtAsk {
    anchor: ShardId,
    key: HexBytes,
    at: Timestamp,
}

impl Question for CutAtAsk {
    const KIND: &'static str = "view_cut_at";
    type Answer = ViewCut;
}

impl CutAtAsk {
    /// Answers the request.
    pub(crate) async fn answer(&self, member: &Member, deadline: Instant) -> Result<ViewCut> {
        let anchor = member.hosted(self.anchor)?;
        let keys = std::slice::from_ref(&self.key.0);
        let mut served = if self.at <= anchor.state().last_timestamp {
            anchor.read_settled(keys, self.at, deadline, |_| Ok(true)).await?
        } else {
            anchor.read(anchor.epoch(), keys, ReadLevel::AsOf(self.at), deadline).await?
        };
        let row = served.body.pop().flatten();
        row.map_or(Ok(ViewCut::default()), |row| decode_cut(&row.value))
    }
}

impl Router {
    /// The newest cut of a view at or before one of the view's versions.
    async fn view_cut_at(&self, view: &TableEntry, at: Timestamp, deadline: Instant) -> Result<ViewCut> {
        let anchor = anchor_of(view);
        let question = CutAtAsk { anchor: anchor.id, key: HexBytes(view.layout.encode(CUT_KEY)), at };
        if let Ok(cut) = question.answer(&self.member, deadline).await {
            return Ok(cut);
        }

        let late = || Err(Error::new(Reason::DeadlineExceeded, "the cut of the view was not read in time; try again"));
        timeout_at(deadline, self.member.ask_shard_leader(anchor, &question)).await.unwrap_or_else(late)
    }

    /// The cut that a replica shows at a level which it has reached.
    async fn shown_cut(
        &self,
        view: &TableEntry,
        shard: &Shard,
        level: ReadLevel,
        deadline: Instant,
    ) -> Result<ViewCut> {
        let state = shard.state();
        let cut = state.rounds.cut.clone();
        match level {
            ReadLevel::AsOf(at) if at != cut.local => {
                self.with_other_shards(view, deadline, || async {
                    self.view_cut_at(&*self.current_entry(view.descriptor.id)?, at, deadline).await
                })
                .await
            }
            _ if planted::is(Bug::ReadIgnoresCut) => Ok(ViewCut { local: state.last_timestamp, ..cut }),
            _ => Ok(cut),
        }
    }

    /// Reads encoded keys. `hold` is as for [`Shard::read_within`].
    pub(super) async fn read_view_cut(
        &self,
        (view, shard): (&TableEntry, &Shard),
        keys: &[Bytes],
        level: ReadLevel,
        deadline: Instant,
        hold: impl Fn(usize) -> Result<()>,
    ) -> Result<Served<Vec<Option<Versioned>>>> {
        let cut = self.shown_cut(view, shard, level, deadline).await?;
        let mut served = shard.read_settled(keys, cut.local, deadline, |bytes| hold(bytes).map(|()| true)).await?;
        let fetcher = self.fetcher(view)?;
        if fetcher.is_empty() {
            return Ok(served);
        }

        let mut rows = Vec::new();
        for (key, found) in keys.iter().zip(&served.body) {
            if let Some(found) = found {
                rows.push((view.layout.decode_shared(key)?, found.value.clone()));
            }
        }

        let mut values: Vec<Bytes> = Vec::with_capacity(rows.len());
        while values.len() < rows.len() {
            let fetched = self.fetch(view, &fetcher, &cut, &rows[values.len()..], deadline).await;
            values.extend(fetched.map_err(|error| explain_old_cut(error, view, shard, level))?);
            hold(values.iter().map(Bytes::len).sum())?;
        }

        // Fetched fields change without a new version of the row, so the cut is its version.
        for (found, value) in served.body.iter_mut().flatten().zip(values) {
            found.value = value;
            found.timestamp = cut.local;
        }
        Ok(served)
    }

    /// Reads one page at the cut. The page ends early if the fetched fields make it too large.
    pub(super) async fn scan_view_cut(
        &self,
        view: &TableEntry,
        shard: &Shard,
        request: PageRequest,
        bounds: &ScanBounds,
        deadline: Instant,
    ) -> Result<Served<ShardPage>> {
        let PageRequest { level, reverse, .. } = request;
        let cut = self.shown_cut(view, shard, level, deadline).await?;
        let served = shard.scan_settled(request, cut.local, deadline).await?;
        let mut served = self.without_gaps((view, shard), served, (bounds, level), deadline).await?;

        // The client can read its cursor, so the next page begins beyond the hidden keys.
        if let Some((start, end)) = served.body.next.as_deref().and_then(hidden_range_around) {
            served.body.next = Some(if reverse { start } else { end });
        }

        let fetcher = self.fetcher(view)?;
        if fetcher.is_empty() {
            return Ok(served);
        }

        let page = &mut served.body;
        let mut rows = Vec::with_capacity(page.rows.len());
        for (encoded, version) in std::mem::take(&mut page.rows) {
            let key = view.layout.decode_shared(&encoded)?;
            if !hides(&key) {
                rows.push((key, version.value.clone().unwrap_or_default()));
                page.rows.push((encoded, version));
            }
        }
        let fetched = self.fetch(view, &fetcher, &cut, &rows, deadline).await;
        let values = fetched.map_err(|error| explain_old_cut(error, view, shard, level))?;

        // The remaining rows did not fit. The position of a reverse scan is an exclusive end.
        if values.len() < rows.len() {
            page.next = Some(page.rows[values.len() - usize::from(reverse)].0.clone());
            page.rows.truncate(values.len());
        }

        for ((_, version), value) in page.rows.iter_mut().zip(values) {
            version.value = Some(value);
            version.timestamp = cut.local;
        }
        Ok(served)
    }
}

/// Replaces the error for a fetched table that has lost the history of the cut. A reader that has named no version only
/// needs a newer cut.
fn explain_old_cut(error: Error, view: &TableEntry, shard: &Shard, level: ReadLevel) -> Error {
    if error.reason != Reason::HistoryTrimmed || matches!(level, ReadLevel::AsOf(_)) {
        return error;
    }

    let text = outlived_history(view);
    if shard.is_leader() {
        return Error::new(Reason::ViewBehind, text);
    }
    Error::new(Reason::TooStale, text).with_leader(shard.leader().map(|(_, node)| node))
}

/// Why a view cannot show its current cut.
pub(super) fn outlived_history(view: &TableEntry) -> String {
    let name = &view.descriptor.name;

    format!("{name} is older than the history of a table that it fetches from: see `trivet view describe {name}`")
}
