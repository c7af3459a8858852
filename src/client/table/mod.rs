//! Operations on the data of one table.
//!
//! This file has the handle, with its gets and writes. Every write ends in [`Table::batch`]. `scan` reads page by page,
//! `lookup` selects the rows of a view, and `edits` changes parts of a value.

pub mod edits;
pub mod lookup;
pub mod scan;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::try_join_all;
use trivet_base::keyspace::{bounds_of_view, key_of_view};
use trivet_base::types::{
    Action, Answer, Class, Condition, Error, Operation, Outcome, Page, Read, ReadLevel, Request, Response, Result,
    ScanBounds, ScanRequest, ShardId, Test, Timestamp, TraceParent, Versioned, Write,
};

use crate::Decided;
use crate::fallback::Fallback;
use crate::options::TIMEOUT_MAX;
use crate::origin::CallOrigin;
use crate::routing::core::Core;
use crate::routing::map::Anchor;
use crate::session::SeenVersions;
use crate::table::scan::Scan;
use crate::{Changes, ReadFrom};

/// Maximum number of keys in one read request. Even if each value has 1 MiB, the response takes only half of the
/// largest allowed message.
const KEYS_PER_CALL: usize = 32;
/// Maximum number of bytes of values that [`Table::history`] returns.
const HISTORY_BYTES_MAX: usize = 62 << 20;

/// A handle to one table. It is cheap to clone. Methods such as [`Table::within`] and [`Table::at`] return a changed
/// copy.
#[derive(Clone)]
pub struct Table {
    pub(super) core: Arc<Core>,
    pub(super) name: Arc<str>,
    session: Option<Arc<SeenVersions>>,
    pub(super) timeout: Duration,
    level: ReadLevel,
    pub(super) read_from: ReadFrom,
    pub(super) origin: CallOrigin,
    pub(super) fallback: Fallback,
    pub(super) max_source_age: Option<Duration>,
    /// Whether the near cache may answer with values that have a time to live, although they may have expired.
    pub(super) checks_expiry_itself: bool,
}

impl Table {
    pub(super) fn new(
        core: Arc<Core>,
        name: Arc<str>,
        session: Option<Arc<SeenVersions>>,
        origin: CallOrigin,
    ) -> Table {
        let timeout = origin.timeout.unwrap_or(core.options.deadline);
        let read_from = core.options.read_from;
        let level = ReadLevel::default();
        let fallback = Fallback::default();
        Table {
            core,
            name,
            session,
            timeout,
            level,
            read_from,
            origin,
            fallback,
            max_source_age: None,
            checks_expiry_itself: false,
        }
    }

    /// The name that the calls of this handle use. After a rename, it may belong to another table.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns a handle whose calls have this timeout, including all retries. Each page of a scan counts as a call.
    pub fn within(&self, timeout: Duration) -> Table {
        Table { timeout: timeout.min(TIMEOUT_MAX), ..self.clone() }
    }

    /// Returns a handle whose reads have this level. In a session, the default level (`Linearizable`) only requires a
    /// state at least as new as what the session has seen.
    pub fn at(&self, level: ReadLevel) -> Table {
        Table { level, ..self.clone() }
    }

    /// Returns a handle whose gets, scans and lookups fail with `SOURCE_BEHIND` unless the answer has a
    /// [source age](trivet_base::types::Header::source_age) of at most `age`. Only tables that a link or a mirror feeds
    /// and their views have one. A read does not wait for the link. [`Table::or_older`] does not relax the bound, but
    /// [`Table::or_value`] replaces the error.
    pub fn max_source_age(&self, age: Duration) -> Table {
        Table { max_source_age: Some(age), ..self.clone() }
    }

    /// Returns a handle whose reads are answered by the selected replica, if that replica can prove the requested
    /// freshness.
    pub fn read_from(&self, read_from: ReadFrom) -> Table {
        Table { read_from, ..self.clone() }
    }

    /// Returns a handle whose calls have this class. If the cluster is overloaded, it refuses less important calls
    /// first. Without a class, counts and scans without a limit of at most 100 rows are [`Class::Bulk`], and all other
    /// calls [`Class::Normal`].
    pub fn class(&self, class: Class) -> Table {
        Table { origin: CallOrigin { class: Some(class), ..self.origin.clone() }, ..self.clone() }
    }

    /// Returns a handle whose calls are made on behalf of this end user. An overloaded cluster serves some users
    /// completely and refuses others, so that those that it serves can finish what they have begun.
    pub fn on_behalf_of(&self, user: impl Into<Arc<str>>) -> Table {
        Table { origin: CallOrigin { user: Some(user.into()), ..self.origin.clone() }, ..self.clone() }
    }

    /// Returns a handle whose calls belong to this span of a distributed trace. If the span is sampled, nodes with a
    /// `trace.endpoint` export a child span for each call.
    pub fn traced(&self, parent: TraceParent) -> Table {
        Table { origin: CallOrigin { trace: Some(parent), ..self.origin.clone() }, ..self.clone() }
    }

    pub(super) fn with_fallback(&self, fallback: Fallback) -> Table {
        Table { fallback, ..self.clone() }
    }

    /// Returns a handle whose reads are linearizable, whatever this one accepts.
    pub(super) fn strict(&self) -> Table {
        Table { session: None, level: ReadLevel::Linearizable, max_source_age: None, ..self.exactly() }
    }

    /// Whether the table is a view, according to the client's map of the cluster.
    pub fn is_view(&self) -> bool {
        self.core.is_view(&self.name)
    }

    /// Whether replicas other than the leader may answer all reads of this handle.
    pub(super) fn any_replica(&self) -> bool {
        self.read_from != ReadFrom::Leader
    }

    /// The key in its stored form. In the keys of a view, the tag is encoded.
    fn stored(&self, key: Bytes) -> Bytes {
        if self.core.is_view(&self.name) { key_of_view(&key) } else { key }
    }

    /// Reads one key at the level of the handle.
    pub async fn get(&self, key: impl Into<Bytes>) -> Result<Answer<Option<Versioned>>> {
        let key = self.stored(key.into());
        let level = self.level_for(&key);
        self.get_stored(key, level).await
    }

    /// Reads one key at exactly this level.
    pub async fn get_with(&self, key: impl Into<Bytes>, level: ReadLevel) -> Result<Answer<Option<Versioned>>> {
        self.get_stored(self.stored(key.into()), level).await
    }

    /// Reads one key, given in its stored form.
    async fn get_stored(&self, key: Bytes, level: ReadLevel) -> Result<Answer<Option<Versioned>>> {
        match level {
            ReadLevel::MaxAge(age) if self.core.near.is_some() && !self.origin.beyond_cut => {
                Box::pin(self.get_near(key, age)).await
            }
            _ => self.get_from_cluster(key, level).await,
        }
    }

    /// Reads one key, given in its stored form, without the near cache.
    pub(super) async fn get_from_cluster(&self, key: Bytes, level: ReadLevel) -> Result<Answer<Option<Versioned>>> {
        let request = Request::Read(Read { keys: vec![key.clone()], level, any_replica: self.any_replica() });
        match self.values(&request, &key).await {
            Ok(mut values) => values.pop().ok_or_else(|| bad_response("no value")),
            Err(error) => self.default_for(&key, level, &error).ok_or(error),
        }
    }

    /// Reads one key, whose value may be left out if it has the version `known`. So the answer must reach neither the
    /// near cache nor another caller.
    pub(super) async fn get_omitting(&self, key: Bytes, known: Timestamp) -> Result<Answer<Option<Versioned>>> {
        let key = self.stored(key);
        let read = Read { keys: vec![key.clone()], level: self.level_for(&key), any_replica: self.any_replica() };
        let table = Table { origin: CallOrigin { unless_version: Some(known), ..self.origin.clone() }, ..self.clone() };

        let response = table.read_alone(&Request::Read(read), &key, self.core.clock.now() + self.timeout).await?;
        let Response::Values(mut values) = response else { return Err(bad_response("not the value of the key")) };
        values.pop().inspect(|value| self.note(&value.header)).ok_or_else(|| bad_response("no value"))
    }

    /// Reads many keys, which may lie in different shards. The answers come in the order of the keys, each with its own
    /// header. Shards are read concurrently, so the answers do not form a consistent snapshot. Each key has the
    /// fallbacks of [`Table::get`].
    pub async fn batch_get(&self, keys: &[Bytes]) -> Result<Vec<Answer<Option<Versioned>>>> {
        let keys: Vec<Bytes> = keys.iter().map(|key| self.stored(key.clone())).collect();
        match self.level {
            ReadLevel::MaxAge(age) if self.core.near.is_some() && !self.origin.beyond_cut => {
                Box::pin(self.batch_get_near(&keys, age)).await
            }
            _ => self.batch_get_from_cluster(&keys).await,
        }
    }

    /// Reads many keys, given in their stored form. Only an outage makes it use the near cache.
    pub(super) async fn batch_get_from_cluster(&self, keys: &[Bytes]) -> Result<Vec<Answer<Option<Versioned>>>> {
        let mut groups: Vec<(Option<ShardId>, Vec<usize>)> = Vec::new();
        for (at, key) in keys.iter().enumerate() {
            let shard = self.core.shard_of(&self.name, key).map(|(shard, _)| shard);
            match groups.iter_mut().rev().find(|(of, group)| *of == shard && group.len() < KEYS_PER_CALL) {
                Some((_, group)) => group.push(at),
                None => groups.push((shard, vec![at])),
            }
        }

        let asked = groups.iter().map(|(_, group)| async move {
            let mut values = Vec::with_capacity(group.len());
            // If the values do not fit in one message, the node returns only those of the first keys. Request the rest
            // again.
            while values.len() < group.len() {
                let wanted: Vec<Bytes> = group[values.len()..].iter().map(|&at| keys[at].clone()).collect();
                let anchor = wanted[0].clone();
                let level = self.level_for(&anchor);
                let any_replica = self.any_replica();
                let request = Request::Read(Read { keys: wanted, level, any_replica });
                match self.values(&request, &anchor).await {
                    Ok(found) => values.extend(found),
                    Err(error) => {
                        for &at in &group[values.len()..] {
                            values.push(self.substitute_for(&keys[at], level, &error).ok_or_else(|| error.clone())?);
                        }
                    }
                }
            }
            Ok::<_, Error>(values)
        });
        let answered = try_join_all(asked).await?;

        // The answers return to the order of the keys.
        let mut answers: Vec<Option<Answer<Option<Versioned>>>> = vec![None; keys.len()];
        for ((_, group), values) in groups.iter().zip(answered) {
            if values.len() != group.len() {
                return Err(bad_response("more values than keys"));
            }
            for (&at, value) in group.iter().zip(values) {
                answers[at] = Some(value);
            }
        }
        answers.into_iter().map(|answer| answer.ok_or_else(|| bad_response("too few values"))).collect()
    }

    /// Sets one key.
    pub async fn put(&self, key: impl Into<Bytes>, value: impl Into<Bytes>) -> Result<Answer<Outcome>> {
        self.single(key.into(), Action::Put { value: value.into(), ttl_ms: None }).await
    }

    /// Sets one key with a time to live of at least one millisecond. The time to live starts at the version's
    /// timestamp.
    pub async fn put_ttl(
        &self,
        key: impl Into<Bytes>,
        value: impl Into<Bytes>,
        ttl: Duration,
    ) -> Result<Answer<Outcome>> {
        self.single(key.into(), put_for(value.into(), ttl)).await
    }

    /// Deletes one key. Succeeds also if the key does not exist.
    pub async fn delete(&self, key: impl Into<Bytes>) -> Result<Answer<Outcome>> {
        self.single(key.into(), Action::Delete).await
    }

    /// Adds `delta` to the key's value, which must be a decimal integer, and returns the sum. A missing key counts as
    /// zero.
    pub async fn increment(&self, key: impl Into<Bytes>, delta: i64) -> Result<Answer<i64>> {
        let answer = self.single(key.into(), Action::Increment { delta }).await?;
        match answer.body.integers.first() {
            Some(&Some(sum)) => Ok(Answer { header: answer.header, body: sum }),
            _ => Err(bad_response("no sum")),
        }
    }

    /// Adds `delta` to the key's value, which must be a decimal integer, but only if the sum is at least `min`. A
    /// missing key counts as zero. For example, a `delta` of -1 with a `min` of 0 takes one item from a stock that is
    /// not empty.
    ///
    /// [`Outcome::applied`] says whether the value was changed. If it was, [`Outcome::integers`] holds the sum as its
    /// only element. Otherwise [`Outcome::observed`] holds the current value.
    pub async fn increment_at_least(&self, key: impl Into<Bytes>, delta: i64, min: i64) -> Result<Decided<Outcome>> {
        self.single(key.into(), Action::Add { delta, min: Some(min), max: None, ttl_ms: None }).await.map(Decided::from)
    }

    /// If the key passes the test `expected`, sets it to `new`, or deletes it if `new` is `None`. [`Outcome::applied`]
    /// says whether the test passed. If it failed, [`Outcome::observed`] holds the current value.
    pub async fn compare_and_swap(
        &self,
        key: impl Into<Bytes>,
        expected: Test,
        new: Option<Bytes>,
    ) -> Result<Decided<Outcome>> {
        let action = match new {
            Some(value) => Action::Put { value, ttl_ms: None },
            None => Action::Delete,
        };
        self.swap(key.into(), expected, action).await
    }

    /// Like [`Table::compare_and_swap`], but the new value has a time to live, as in [`Table::put_ttl`].
    pub async fn compare_and_swap_ttl(
        &self,
        key: impl Into<Bytes>,
        expected: Test,
        new: impl Into<Bytes>,
        ttl: Duration,
    ) -> Result<Decided<Outcome>> {
        self.swap(key.into(), expected, put_for(new.into(), ttl)).await
    }

    /// Restores one key to its state at version `to`, by writing a new version.
    pub async fn rollback(&self, key: impl Into<Bytes>, to: Timestamp) -> Result<Answer<Outcome>> {
        self.single(key.into(), Action::Rollback { to }).await
    }

    /// Applies an atomic batch to one shard. If the batch has no request id, this method adds one. A caller that
    /// provides an id must not use it for any other batch.
    pub async fn batch(&self, mut write: Write) -> Result<Answer<Outcome>> {
        let first = write.operations.first().map(|operation| &operation.key);
        let first = first.or(write.conditions.first().map(|condition| &condition.key));
        let anchor = first.cloned().unwrap_or_default();
        let written = self.near_keys(&write);

        // All attempts send this id, so the shard applies the write at most once.
        write.request.get_or_insert_with(|| self.core.request_id());
        let request = Request::Write(write);

        // A consumer of changes that this client has just created must see this write.
        self.core.starting_consumers.settled(&self.name).await;
        let result = self.execute(&request, Anchor::Key(&anchor)).await;

        // The attempts to buy a sold-out item change nothing, and must not keep its stock out of the cache. But a
        // failed condition shows that a copy may be outdated.
        if result.as_ref().err().is_none_or(|error| error.kind().leaves_open()) {
            self.forget_near(&written);
        }

        match result? {
            Response::Written(answer) => {
                self.note(&answer.header);
                Ok(answer)
            }
            _ => Err(bad_response("not a write response")),
        }
    }

    /// Scans the keys within the bounds, page by page.
    pub fn scan(&self, bounds: ScanBounds) -> Scan {
        Scan::new(self.clone(), ScanRequest { bounds, ..ScanRequest::default() })
    }

    /// Runs the scan that `request` describes: `rows_max` is the page size (0: the server's maximum), and `cursor` is
    /// the start position. If the request has the default level, the scan uses the level of the handle.
    pub fn scan_with(&self, request: ScanRequest) -> Scan {
        Scan::new(self.clone(), request)
    }

    /// Reads one page of a scan at exactly the level of the request. To get the next page, pass the cursor of this one.
    pub async fn scan_page(&self, request: ScanRequest) -> Result<Answer<Page>> {
        let any_replica = request.any_replica || self.any_replica();
        let bounds =
            if self.core.is_view(&self.name) { bounds_of_view(&request.bounds) } else { request.bounds.clone() };
        let request = Request::Scan(ScanRequest { any_replica, bounds, ..request });
        let Request::Scan(asked) = &request else { return Err(bad_response("the request is not a scan")) };
        self.page(&request, Anchor::Page(asked)).await
    }

    /// Counts the keys within the bounds. Each page has its own deadline. Logs the [warnings](Scan::warnings) of a filter.
    pub async fn count(&self, bounds: ScanBounds) -> Result<u64> {
        let mut scan = self.scan_with(ScanRequest { bounds, count_only: true, ..ScanRequest::default() });
        let mut count = 0;
        while let Some(page) = scan.next_page().await? {
            count += page.body.count;
        }
        Ok(count)
    }

    /// Returns the versions of one key that are older than `before`, newest first. `rows_max` limits their number. If
    /// it is 0, reading stops after the first page that has the server's maximum number of rows. All versions are held
    /// in memory; use [`Table::history_page`] to read them page by page.
    ///
    /// Errors: `INVALID_REQUEST` if the values exceed 62 MiB.
    pub async fn history(
        &self,
        key: impl Into<Bytes>,
        before: Option<Timestamp>,
        rows_max: usize,
    ) -> Result<Answer<Page>> {
        let key = key.into();
        let mut all = self.history_page(key.clone(), before, rows_max).await?;
        while all.body.cursor.is_some() && (rows_max == 0 || all.body.rows.len() < rows_max) {
            let bytes: usize = all.body.rows.iter().map(|row| row.value.as_ref().map_or(0, Bytes::len)).sum();
            if bytes > HISTORY_BYTES_MAX {
                let text =
                    format!("the versions exceed {HISTORY_BYTES_MAX} bytes: request fewer, or read page by page");
                return Err(Error::invalid(text));
            }

            let before = all.body.rows.last().map(|row| row.timestamp);
            let next = self.history_page(key.clone(), before, rows_max.saturating_sub(all.body.rows.len())).await?;
            all.header = next.header;
            all.body.rows.extend(next.body.rows);
            all.body.cursor = next.body.cursor;
        }

        all.body.count = all.body.rows.len() as u64;
        all.body.cursor = None;
        Ok(all)
    }

    /// Reads one page of [`Table::history`]. A page with long values can end early; it then has a cursor. To get the
    /// next page, pass the version of the last row as `before`.
    pub async fn history_page(
        &self,
        key: impl Into<Bytes>,
        before: Option<Timestamp>,
        rows_max: usize,
    ) -> Result<Answer<Page>> {
        let key = self.stored(key.into());
        let request = Request::History { key: key.clone(), before, rows_max };
        self.page(&request, Anchor::Key(&key)).await
    }

    /// Follows the changes of the keys within the bounds, starting now: see [`Changes`].
    pub fn changes(&self, bounds: ScanBounds) -> Changes {
        Changes::new(self.clone(), bounds)
    }

    async fn page(&self, request: &Request, anchor: Anchor<'_>) -> Result<Answer<Page>> {
        match self.execute(request, anchor).await? {
            Response::Page(answer) => {
                self.note(&answer.header);
                Ok(answer)
            }
            _ => Err(bad_response("not a page")),
        }
    }

    async fn swap(&self, key: Bytes, expected: Test, action: Action) -> Result<Decided<Outcome>> {
        let conditions = vec![Condition { key: key.clone(), test: expected }];
        self.batch(Write { request: None, conditions, operations: vec![Operation { key, action }] })
            .await
            .map(Decided::from)
    }

    pub(super) async fn single(&self, key: Bytes, action: Action) -> Result<Answer<Outcome>> {
        let operations = vec![Operation { key, action }];
        self.batch(Write { request: None, conditions: Vec::new(), operations }).await
    }

    /// Sends a read of several keys. The response may contain only the values of the first keys, but at least one.
    async fn values(&self, request: &Request, key: &[u8]) -> Result<Vec<Answer<Option<Versioned>>>> {
        match self.execute(request, Anchor::Key(key)).await? {
            Response::Values(values) if !values.is_empty() => {
                values.iter().for_each(|value| self.note(&value.header));
                Ok(values)
            }
            _ => Err(bad_response("not the values of the keys")),
        }
    }

    /// The level at which this handle reads a key.
    fn level_for(&self, key: &[u8]) -> ReadLevel {
        match (&self.session, self.level) {
            (Some(seen), ReadLevel::Linearizable) => {
                ReadLevel::AtLeast(seen.token(self.core.shard_of(&self.name, key)))
            }
            (_, level) => level,
        }
    }

    /// The level at which this handle scans.
    pub(super) fn level_of_scan(&self) -> ReadLevel {
        match (&self.session, self.level) {
            (Some(seen), ReadLevel::Linearizable) => ReadLevel::AtLeast(seen.token(None)),
            (_, level) => level,
        }
    }

    pub(super) fn note(&self, header: &trivet_base::types::Header) {
        if let Some(seen) = &self.session {
            seen.note(header);
        }
    }
}

fn put_for(value: Bytes, ttl: Duration) -> Action {
    Action::Put { value, ttl_ms: Some(crate::table::edits::millis(ttl)) }
}

/// The error for a response that does not match the request, because of a bug in the server or in this program.
fn bad_response(what: &str) -> Error {
    Error::internal(format!("unexpected response: {what}"))
}
