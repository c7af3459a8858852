//! Reads the fetched fields of a view's rows from their tables, as they were at the view's cut.
//!
//! A local replica of the table answers if it has reached the cut, and otherwise the shard's leader. The grants of the
//! view cover these fields, so the caller needs no right on the table.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use parking_lot::RwLock;
use trivet_base::catalog::TableEntry;
use trivet_base::read_allowance;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, sleep, timeout_at};
use trivet_base::types::{Error, Reason, Result, ShardDescriptor, ShardId, TableId, Timestamp, ViewCut};
use trivet_projection::{Definition, FetchPage, Fetcher, row_too_large};

use super::changes::HEADROOM;
use super::entry_point::Router;
use crate::membership::Member;
use crate::peers::ask::{HexBytes, Question};

/// A shard ends its answer after this many bytes of values.
const ANSWER_BYTES: usize = 256 << 10;
/// A read with a smaller allowance tells the shards how many bytes it may hold.
const LARGE_FETCH_BYTES: usize = 1 << 20;
/// Maximum number of shards that one page reads at the same time.
const SHARDS_AT_ONCE: usize = 8;
/// Pause after another shard has not answered.
const RETRY_WAIT: Duration = Duration::from_millis(20);

/// The compiled fetches of the views that have been read. A rename does not change them.
#[derive(Default)]
pub(super) struct Fetchers(RwLock<HashMap<TableId, Arc<Fetcher>>>);

/// Asks a replica for the values of encoded keys at the version of a cut.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct FetchAsk {
    shard: ShardId,
    keys: Vec<HexBytes>,
    at: Timestamp,
    /// The most that the asking read may hold.
    #[serde(default)]
    bytes_max: Option<usize>,
}

impl Question for FetchAsk {
    const KIND: &'static str = "fetch_for_view";
    /// The values of the first keys. Empty only if they exceed `bytes_max`.
    type Answer = Vec<Option<HexBytes>>;
}

impl FetchAsk {
    /// Answers the request.
    pub(crate) async fn answer(&self, member: &Member, deadline: Instant) -> Result<Vec<Option<HexBytes>>> {
        let shard = member.hosted(self.shard)?;
        let at = if planted::is(Bug::FetchReadsNewest) { shard.state().resolved() } else { self.at };
        let keys: Vec<Bytes> = self.keys.iter().map(|key| key.0.clone()).collect();

        // The round has done this already, unless the shard was recovered from an older replica since.
        shard.pass(at, deadline).await?;
        let bytes_max = self.bytes_max.unwrap_or(usize::MAX);
        let has_space = |bytes| Ok(bytes < ANSWER_BYTES.min(bytes_max));
        let values = shard.read_settled(&keys, at, deadline, has_space).await?.body;

        if values.iter().flatten().map(|found| found.value.len()).sum::<usize>() > bytes_max {
            return Ok(Vec::new());
        }
        Ok(values.into_iter().map(|found| Some(HexBytes(found?.value))).collect())
    }
}

impl Router {
    /// The compiled fetches of a view, from the cache if possible.
    pub(super) fn fetcher(&self, view: &TableEntry) -> Result<Arc<Fetcher>> {
        if let Some(known) = self.fetchers.0.read().get(&view.descriptor.id) {
            return Ok(known.clone());
        }

        let declared = view.descriptor.view.as_ref();
        let definition = Definition::parse_without_expressions(declared.map_or("", |view| &view.definition))?;
        let fetcher = Arc::new(Fetcher::compile(&definition, declared.map(|view| view.edition).unwrap_or_default())?);

        let directory = self.member.directory();
        let mut known = self.fetchers.0.write();
        known.retain(|id, _| directory.table(*id).is_some());
        known.insert(view.descriptor.id, fetcher.clone());
        Ok(fetcher)
    }

    /// The values of the first of these rows with their fetched fields: as many as fit into a page, and at least one.
    pub(super) async fn fetch(
        &self,
        view: &TableEntry,
        fetcher: &Fetcher,
        cut: &ViewCut,
        mut rows: &[(Bytes, Bytes)],
        deadline: Instant,
    ) -> Result<Vec<Bytes>> {
        let tables = view.descriptor.view.as_ref().map_or(&[][..], |view| &view.sources);
        loop {
            let attempt = || async move {
                let mut page = fetcher.begin(rows);
                while let Some((table, keys)) = page.next_keys() {
                    let table = self.current_entry(tables[table])?;
                    self.fetch_keys(&table, keys, cut.version_of(table.descriptor.id), &mut page, deadline).await?;
                }
                Ok(page.finish())
            };

            // No values means that the fetched fields exceed a page, so try again with half of the rows.
            let values = self.with_other_shards(view, deadline, attempt).await?;
            read_allowance::hold(values.iter().map(Bytes::len).sum()).await;
            match rows.len() {
                1 if values.is_empty() => return Err(row_too_large()),
                count @ 2.. if values.is_empty() => rows = &rows[..count / 2],
                _ => return Ok(values),
            }
        }
    }

    /// Reads these keys of a table into `page`. Stops early if the page becomes too large.
    async fn fetch_keys(
        &self,
        table: &TableEntry,
        keys: Vec<Bytes>,
        at: Timestamp,
        page: &mut FetchPage<'_>,
        deadline: Instant,
    ) -> Result<()> {
        let mut by_shard = BTreeMap::new();
        for key in keys {
            let encoded = table.layout.encode(&key);
            let shard = table.shards.locate(&encoded);
            let unread = by_shard.entry(shard.id).or_insert_with(|| UnreadKeys {
                shard,
                keys: Vec::new(),
                question: FetchAsk { shard: shard.id, keys: Vec::new(), at, bytes_max: None },
            });
            unread.keys.push(key);
            unread.question.keys.push(HexBytes(encoded));
        }

        let mut bytes = 0;
        while !by_shard.is_empty() && !page.is_too_large() {
            read_allowance::hold(bytes).await;
            let bytes_max = read_allowance::current().filter(|&allowed| allowed < LARGE_FETCH_BYTES);
            by_shard.values_mut().for_each(|unread| unread.question.bytes_max = bytes_max);

            let reads: Vec<_> =
                by_shard.values().take(SHARDS_AT_ONCE).map(|unread| unread.read(&self.member, deadline)).collect();
            let answers = try_join_all(reads).await?;
            if answers.iter().any(Vec::is_empty) {
                read_allowance::hold(LARGE_FETCH_BYTES).await;
            }

            for (unread, values) in by_shard.values_mut().zip(answers) {
                let count = values.len().min(unread.keys.len());
                unread.question.keys.drain(..count);
                for (key, value) in unread.keys.drain(..count).zip(values) {
                    bytes += value.as_ref().map_or(0, |value| value.0.len());
                    page.add(&key, value.as_ref().map(|value| &value.0));
                }
            }
            by_shard.retain(|_, unread| !unread.keys.is_empty());
        }
        Ok(())
    }

    /// The entry that the catalog cache has now for a view or one of its tables.
    pub(super) fn current_entry(&self, table: TableId) -> Result<Arc<TableEntry>> {
        let entry = self.member.directory().table(table).cloned();
        entry.ok_or_else(|| Error::new(Reason::UnknownTable, "the view was dropped"))
    }

    /// Repeats the part of a view's read that needs other shards. Their errors must not reach the routing, which would
    /// take them for errors of the view's own shard.
    pub(super) async fn with_other_shards<T, F: Future<Output = Result<T>>>(
        &self,
        view: &TableEntry,
        deadline: Instant,
        attempt: impl Fn() -> F,
    ) -> Result<T> {
        let time_left = deadline.saturating_duration_since(self.member.clock().now());
        let latest = deadline - HEADROOM.min(time_left / 4);
        let is_final =
            |reason| matches!(reason, Reason::HistoryTrimmed | Reason::UnknownTable | Reason::InvalidRequest);

        loop {
            let cause = match timeout_at(latest, Box::pin(attempt())).await {
                Some(Err(error)) if !is_final(error.reason) => error.message,
                Some(result) => return result,
                None => "it has not answered in time; try again".to_owned(),
            };
            if self.member.clock().now() + RETRY_WAIT >= latest {
                let text = format!("this read of {} needs another shard: {cause}", view.descriptor.name);
                return Err(Error::new(Reason::ViewBehind, text).with_retry_after(RETRY_WAIT));
            }
            sleep(RETRY_WAIT).await;
        }
    }
}

/// The keys of a fetch that one shard has yet to answer.
struct UnreadKeys<'a> {
    shard: &'a ShardDescriptor,
    keys: Vec<Bytes>,
    question: FetchAsk,
}

impl UnreadKeys<'_> {
    async fn read(&self, member: &Member, deadline: Instant) -> Result<Vec<Option<HexBytes>>> {
        let is_here =
            member.current_replica(self.shard).is_some_and(|here| here.state().last_timestamp >= self.question.at);
        if is_here && let Ok(values) = self.question.answer(member, deadline).await {
            return Ok(values);
        }
        Box::pin(member.ask_shard_leader(self.shard, &self.question)).await
    }
}
