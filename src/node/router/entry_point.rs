//! The entry point for requests about data: `(table, Request) -> Response`, on any node.
//!
//! The node uses its catalog cache to find the shard that owns the key. If the local replica can answer, it does: a
//! leader answers everything, and any other replica answers a read if it can prove that its data is fresh enough.
//! Otherwise the node forwards the request, once, to the node that leads the shard. A forwarded request is marked
//! `forwarded`, and is answered or refused but never forwarded again. So no request travels in circles, and a client
//! without any routing still reaches every key through any node.
//!
//! If an error proves that the request had no effect (not the leader, changed range, no connection), the node retries
//! until the deadline (`routing`). A write with an unknown outcome is retried only under its request id, which makes
//! the retry safe. Without a request id the caller receives `RESULT_UNDETERMINED`.
//!
//! Scans, which cross shards, are served page by page in `paging`, and changes in `changes`. Each page is routed in the
//! same way.
//!
//! Each call copies its future several times, and a future has the size of its largest branch. So this module and the
//! modules that it calls box the branches that few calls take, such as scans and retries. The test
//! `the_async_future_of_a_pipelined_call_takes_at_most_4_kib_of_memory` limits the size.

use std::collections::HashMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::Either::{Left, Right};
use futures::future::{FutureExt, TryFutureExt, join_all};
use parking_lot::Mutex;
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{SlotRange, of_view};
use trivet_base::read_allowance;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Instant, Wait, waiting};
use trivet_base::types::{
    Answer, Error, Header, Limits, Page, Read, ReadLevel, Reason, Request, Response, Result, Row, ShardDescriptor,
    TABLE_NAME_BYTES_MAX, Timestamp, Versioned,
};
use trivet_shard::{Served, Shard, SourceProof};

use super::budget::{ReadBudget, ShardBudget, groups_at_once};
use super::catalog::Confirmations;
use super::cuts::KnownCuts;
use super::fetch::Fetchers;
use super::freshness::{Freshness, ReachedLevel};
use super::metrics::RequestCounters;
use super::names::AtFence;
use super::routing::{Context, RoutePolicy, Routed, Routing};
use super::scan_history::ScanPins;
use super::source_age::{is_fed, learn_source_age, source_age};
use super::view_formats::ViewFormats;
use crate::membership::Member;
use crate::replicas::Fitness;
use crate::transactions::Transactions;

/// How long this node treats a table as unknown after the catalog's leader has confirmed that it does not exist.
const UNKNOWN_TABLE_KEPT: Duration = Duration::from_millis(200);
/// Number of unknown names remembered. Limits the memory that a flood of wrong names can use.
const UNKNOWN_TABLES_MAX: usize = 1_024;

/// The entry point for requests about data.
pub struct Router {
    pub(super) member: Arc<Member>,
    pub(super) routing: Arc<Routing>,
    pub(super) freshness: Arc<Freshness>,
    pub(super) limits: Limits,
    pub(super) view_formats: ViewFormats,
    pub(super) fetchers: Fetchers,
    pub(super) fitness: Arc<Fitness>,
    pub(super) transactions: Arc<Transactions>,
    pub(super) requests: RequestCounters,
    /// When each unknown table name was last looked up.
    unknown_tables: Mutex<HashMap<String, Instant>>,
    pub(super) catalog: Confirmations,
    pub(super) cuts: KnownCuts,
    pub(super) scan_pins: ScanPins,
}

trivet_base::thread_safe!(
    Router: member, routing, freshness, limits, view_formats, fitness, transactions, requests, unknown_tables,
    catalog, cuts, fetchers, scan_pins
);

impl Router {
    /// Creates the router of a node. It refuses writes while the node is not fit to lead ([`Fitness`]).
    pub fn new(
        member: Arc<Member>,
        routing: Arc<Routing>,
        freshness: Arc<Freshness>,
        fitness: Arc<Fitness>,
        limits: Limits,
    ) -> Router {
        Router {
            transactions: Transactions::new(member.clone(), fitness.clone()),
            member,
            routing,
            freshness,
            limits,
            fitness,
            requests: RequestCounters::look_up(),
            unknown_tables: Mutex::default(),
            catalog: Confirmations::default(),
            view_formats: ViewFormats::default(),
            fetchers: Fetchers::default(),
            cuts: KnownCuts::default(),
            scan_pins: ScanPins::default(),
        }
    }

    /// The transactions that this node drives.
    pub fn transactions(&self) -> &Arc<Transactions> {
        &self.transactions
    }

    /// Executes one request about the data of one table.
    ///
    /// Errors: `UNKNOWN_TABLE`, `CROSS_SHARD`, `INVALID_CURSOR` and the refusals of the shard. `NOT_LEADER` and
    /// `WRONG_EPOCH` are returned only for forwarded requests; for other requests, the node retries until the deadline.
    pub async fn execute(&self, table: &str, request: Request, context: Context) -> Result<Response> {
        self.execute_borrowed(table, &request, context).await
    }

    /// Like [`Router::execute`], for a caller that may repeat the request.
    #[doc(hidden)]
    pub async fn execute_borrowed(&self, table: &str, request: &Request, context: Context) -> Result<Response> {
        loop {
            let revision = self.member.directory().revision();
            let entry = self.table(table, context.deadline).await?;
            if context.table.is_some_and(|meant| meant != entry.descriptor.id) {
                let text = format!("the name {table} now belongs to another table: look the table up again");
                return Err(Error::new(Reason::ShardNotHere, text));
            }
            self.check_name_history(&entry, request, context)?;
            if let Some(check) = self.check_copied_history(&entry, request, context) {
                check.await?;
            }
            if let Some(check) = self.check_first_copies(&entry, request, context) {
                check.await?;
            }

            match self.dispatch(&entry, request, context).await {
                Err(error) if self.may_have_other_tables(request, &error, revision, context) => {}
                response => return response.inspect(|response| self.member.clock().observe(response.as_of())),
            }
        }
    }

    /// Whether a request should look its tables up again, because a name may have changed hands since `revision`.
    fn may_have_other_tables(&self, request: &Request, error: &Error, revision: Timestamp, context: Context) -> bool {
        // A follower of changes must learn that its table has ended.
        !matches!(request, Request::Changes(_))
            && matches!(error.reason, Reason::UnknownTable | Reason::ShardNotHere)
            && self.member.directory().revision() > revision
            && self.member.clock().now() < context.deadline
    }

    /// Selects the work for a request. Writes, and gets of a table, neither clone the request nor box their future.
    fn dispatch<'a>(
        &'a self,
        entry: &'a Arc<TableEntry>,
        request: &'a Request,
        context: Context,
    ) -> impl Future<Output = Result<Response>> + 'a {
        // Convert the keys to the form in which the view stores them.
        let is_view = entry.descriptor.view.is_some();
        let stored = || if is_view { of_view(request.clone()) } else { request.clone() };

        self.requests.counter_for(request).increment(1);
        let boxed = match request {
            Request::Scan(_) if self.scans_at_cuts(entry, request, &context) => {
                self.scan_one_cut(entry, stored(), context).boxed()
            }
            _ if self.depends_on_role(entry, request, &context) => self.read_by_role(entry, stored(), context).boxed(),
            Request::Write(write) => return Left(Left(self.write(entry, write, context).map_ok(Response::Written))),
            Request::Read(read) if !is_view => {
                return Left(Right(self.read(entry, read, context).map_ok(Response::Values)));
            }
            Request::Transact(transaction) => {
                self.transact(entry, transaction, context).map_ok(Response::Written).boxed()
            }
            Request::Claim(claim) => self.claim(entry, claim.clone(), context).boxed(),
            Request::Feed(feed) => self.feed(entry, feed, context).boxed(),
            Request::Read(_) | Request::Scan(_) | Request::History { .. } | Request::Changes(_) => {
                self.read_stored(entry, stored(), context).boxed()
            }
        };
        Right(boxed)
    }

    /// Returns the table with this name. If the node does not know the name, its catalog cache may be outdated. So the
    /// node requests the newest revision from the catalog's leader before it reports an unknown table.
    ///
    /// Errors: `UNKNOWN_TABLE`, or the reason why the catalog could not be read.
    pub async fn table(&self, name: &str, deadline: Instant) -> Result<Arc<TableEntry>> {
        let known = self.member.directory().table_by_name(name).cloned();
        match known {
            Some(entry) => Ok(entry),
            None => Box::pin(self.table_in_newest_catalog(name, deadline)).await,
        }
    }

    async fn table_in_newest_catalog(&self, name: &str, deadline: Instant) -> Result<Arc<TableEntry>> {
        let unknown =
            || Error::new(Reason::UnknownTable, format!("there is no table '{name}'; `trivet table list` shows them"));
        // No table has such a name, and remembering it would take memory.
        if name.len() > TABLE_NAME_BYTES_MAX {
            return Err(unknown());
        }

        let now = self.member.clock().now();
        let asked_lately = {
            let mut tables = self.unknown_tables.lock();
            if tables.len() >= UNKNOWN_TABLES_MAX {
                tables.retain(|_, asked| now.saturating_duration_since(*asked) < UNKNOWN_TABLE_KEPT);
            }
            tables.get(name).is_some_and(|asked| now.saturating_duration_since(*asked) < UNKNOWN_TABLE_KEPT)
        };
        if asked_lately {
            return Err(unknown());
        }

        self.member.catch_up_with_catalog(deadline).await?;
        if let Some(entry) = self.member.directory().table_by_name(name) {
            return Ok(entry.clone());
        }

        let mut tables = self.unknown_tables.lock();
        if tables.len() < UNKNOWN_TABLES_MAX {
            tables.insert(name.to_owned(), now);
        }
        Err(unknown())
    }

    /// Reads keys of one table. Groups them again if a shard has split or merged meanwhile.
    pub(super) async fn read(
        &self,
        entry: &Arc<TableEntry>,
        read: &Read,
        context: Context,
    ) -> Result<Vec<Answer<Option<Versioned>>>> {
        let mut entry = entry.clone();
        loop {
            match self.read_by(&entry, read, context).await {
                Err(error) if error.reason == Reason::WrongEpoch && !context.forwarded => {
                    entry = self.newer(entry, error, context)?;
                }
                done => return done,
            }
        }
    }

    /// Returns the current entry of a table, so that a request that was planned with an outdated entry can be planned
    /// again. Returns `error` if no time is left or there is no newer entry.
    pub(super) fn newer(&self, entry: Arc<TableEntry>, error: Error, context: Context) -> Result<Arc<TableEntry>> {
        let newer = self.member.directory().table(entry.descriptor.id).cloned();
        newer.filter(|newer| newer.shards != entry.shards && self.member.clock().now() < context.deadline).ok_or(error)
    }

    /// Reads each key from its shard. `entry` determines the shards.
    async fn read_by(
        &self,
        entry: &Arc<TableEntry>,
        read: &Read,
        context: Context,
    ) -> Result<Vec<Answer<Option<Versioned>>>> {
        let encoded: Vec<Bytes> = read.keys.iter().map(|key| entry.layout.encode(key)).collect();
        match encoded.len() {
            1 => self.read_group(entry, read, encoded, &[0], None, context).await,
            _ => Box::pin(self.read_groups(entry, read, encoded, context)).await,
        }
    }

    /// Groups the keys by shard, and reads as many groups concurrently as the memory allows.
    async fn read_groups(
        &self,
        entry: &Arc<TableEntry>,
        read: &Read,
        encoded: Vec<Bytes>,
        context: Context,
    ) -> Result<Vec<Answer<Option<Versioned>>>> {
        let mut groups: Vec<(Arc<ShardDescriptor>, Vec<usize>)> = Vec::new();
        for (position, key) in encoded.iter().enumerate() {
            let shard = entry.shards.locate(key);
            match groups.iter_mut().find(|(known, _)| known.id == shard.id) {
                Some((_, positions)) => positions.push(position),
                None => groups.push((shard.clone(), vec![position])),
            }
        }

        let budget = ReadBudget::default();
        let mut answers: Vec<Option<Answer<Option<Versioned>>>> = vec![None; read.keys.len()];
        let mut left = &groups[..];
        while !left.is_empty() {
            let at_once = groups_at_once(left.iter().map(|(_, keys)| keys.len()), self.limits.value_bytes_max);
            let (now, later) = left.split_at(at_once);
            left = later;

            let reads = now.iter().map(|(_, positions)| {
                let keys = positions.iter().map(|&position| encoded[position].clone()).collect();
                let budget = &budget;
                let share = budget.share();
                async move {
                    let group = self.read_group(entry, read, keys, positions, Some(&share), context).await?;
                    // Values from another node are not counted yet.
                    share.hold(group.iter().flat_map(|answer| &answer.body).map(|found| found.value.len()).sum())?;
                    read_allowance::hold(budget.bytes()).await;
                    Ok::<_, Error>(group)
                }
            });
            let reads: Vec<_> = reads.collect();

            for ((_, positions), group) in now.iter().zip(join_all(reads).await) {
                for (&position, answer) in positions.iter().zip(group?) {
                    answers[position] = Some(answer);
                }
            }
        }

        Ok(answers.into_iter().map(|answer| answer.expect("each key belongs to one group")).collect())
    }

    /// Reads keys that lie in one shard.
    async fn read_group(
        &self,
        entry: &Arc<TableEntry>,
        read: &Read,
        keys: Vec<Bytes>,
        positions: &[usize],
        share: Option<&ShardBudget<'_>>,
        context: Context,
    ) -> Result<Vec<Answer<Option<Versioned>>>> {
        let level = if planted::is(Bug::FollowerRead) { ReadLevel::Any } else { read.level };
        let any_replica = self.copies_may_answer(level, read.any_replica);
        let keys = &keys;
        let hold = move |bytes| share.map_or(Ok(()), |share| share.hold(bytes));

        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| async move {
            let level = self.check_level(entry, &shard, level)?;
            let served = match &entry.descriptor.view {
                _ if serves_sealed(entry, &shard, level) => Box::pin(shard.read_sealed(keys, hold)).await,
                None => shard.read_within(descriptor.epoch, keys, level, context.deadline, hold).await,
                Some(view) => {
                    self.transactions().count_view_read(entry.descriptor.id, level);
                    let shard = &shard;
                    let descriptor = &descriptor;
                    Box::pin(async move {
                        let slot = SlotRange::slot_of(&keys[0]);
                        let slot = keys.iter().all(|key| SlotRange::slot_of(key) == slot).then_some(slot);
                        let reach = self.freshness.reach_rows(entry, view, shard, slot, level, context.deadline);
                        let reached = waiting(Wait::View, pin!(reach)).await?;
                        let served = if view.has_cuts() {
                            Box::pin(self.read_view_cut((entry, shard), keys, reached.level, context.deadline, hold))
                                .await?
                        } else {
                            shard.read_within(descriptor.epoch, keys, reached.level, context.deadline, hold).await?
                        };
                        Ok(self.aged(served, reached))
                    })
                    .await
                }
            };
            let gaps = served.as_ref().ok().and_then(|it| self.gap_check((entry, &shard), it, level, context.deadline));
            if let Some(check) = gaps.map(|gaps| Box::pin(gaps.of_keys(keys))) {
                check.await?;
            }
            self.check_claim(descriptor.table, &shard, context.beyond_cut).and(served)
        };
        let remote = || {
            let keys = positions.iter().map(|&position| read.keys[position].clone()).collect();
            Request::Read(Read { keys, level, any_replica: read.any_replica })
        };

        let policy = RoutePolicy {
            any_replica,
            repeatable: true,
            only_anchor: keys.len() == 1,
            at_fence: AtFence::for_level(level),
        };
        match self.routing.route_with(entry, &keys[0], policy, context, local, remote).await? {
            Routed::Here(served, descriptor) => {
                // The caller matches values to keys by position.
                let values = served.body.len();
                let keys = keys.len();
                assert!(values == keys, "{} returned {values} values for {keys} keys", descriptor.id);

                if let Some(learning) = learn_source_age(&self.member, &served, descriptor.id, context.deadline) {
                    learning.await;
                }
                let header = self.header(&served, &descriptor);
                Ok(served.body.into_iter().map(|body| Answer { header: header.clone(), body }).collect())
            }
            Routed::There(Response::Values(answers)) if answers.len() == keys.len() => Ok(answers),
            Routed::There(_) => Err(mismatched()),
        }
    }

    /// The newest versions of a key, up to the limits of a page. The page has a cursor if it ended because of the size
    /// of the values.
    pub(super) async fn history(
        &self,
        entry: &Arc<TableEntry>,
        key: Bytes,
        before: Option<Timestamp>,
        rows_max: usize,
        context: Context,
    ) -> Result<Answer<Page>> {
        let encoded = entry.layout.encode(&key);
        let limits = &self.limits;
        let rows_max = rows_max.clamp(1, limits.page_rows_max);
        let bytes_max = limits.page_bytes_max;

        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| {
            let encoded = encoded.clone();
            let before = before.unwrap_or(Timestamp::MAX);
            async move {
                let served =
                    shard.history(descriptor.epoch, encoded, before, (rows_max, bytes_max), context.deadline).await;
                self.check_claim(descriptor.table, &shard, context.beyond_cut).and(served)
            }
        };
        let remote = || Request::History { key: key.clone(), before, rows_max };

        let policy = RoutePolicy { any_replica: false, repeatable: true, only_anchor: true, at_fence: AtFence::Retry };
        match self.routing.route_with(entry, &encoded, policy, context, local, remote).await? {
            Routed::Here(served, descriptor) => {
                let header = self.header(&served, &descriptor);
                let rows = served.body.into_iter().map(|version| Row {
                    key: key.clone(),
                    timestamp: version.timestamp,
                    value: version.value,
                    expires_ms: version.expires_ms,
                });
                Ok(Answer { header, body: page_of_history(rows.collect(), bytes_max) })
            }
            Routed::There(Response::Page(answer)) => Ok(answer),
            Routed::There(_) => Err(mismatched()),
        }
    }

    /// Replaces the age of a response from a view by the age that the view's sources prove. The age relative to the
    /// view's own leader says nothing about the sources.
    pub(super) fn aged<T>(&self, served: Served<T>, reached: ReachedLevel) -> Served<T> {
        let now = self.member.clock().now();
        let source = reached.source_time.map_or(SourceProof::None, SourceProof::Time);
        Served { age: reached.proven.map(|asked| now.saturating_duration_since(asked)), source, ..served }
    }

    /// The header of an answer from a local replica.
    pub(super) fn header<T>(&self, served: &Served<T>, descriptor: &ShardDescriptor) -> Header {
        let identity = self.member.identity().expect("a node with replicas is a member");
        Header {
            cluster: identity.cluster,
            node: identity.node,
            shard: descriptor.id,
            epoch: served.epoch,
            role: served.role,
            // A shard without versions has been empty since the creation of its table.
            as_of: if served.as_of == Timestamp::ZERO { self.created(descriptor.table) } else { served.as_of },
            age: served.age,
            degraded: false,
            source_age: source_age(&self.member, served, descriptor.id),
        }
    }

    /// The header of a response for which no shard was queried.
    pub(super) fn idle_header(&self, entry: &TableEntry) -> Header {
        let identity = self.member.identity().expect("a node with a catalog is a member");
        let first = entry.shards.iter().next().expect("a table has shards");
        Header {
            cluster: identity.cluster,
            node: identity.node,
            shard: first.id,
            epoch: first.epoch,
            role: trivet_base::types::Role::Follower,
            as_of: Timestamp::ZERO,
            age: None,
            degraded: false,
            // No change can concern an empty range.
            source_age: is_fed(&self.member.directory(), entry).then_some(Duration::ZERO),
        }
    }
}

/// Whether a read is answered from the last state of a replica that is sealed for a merge or for a carrier. A node that
/// is cut off keeps its replica sealed, and `any` must work there too. A view that is being built has no state to show.
/// A view with cuts reads its cut from a sealed replica as from any other.
pub(super) fn serves_sealed(entry: &TableEntry, shard: &Shard, level: ReadLevel) -> bool {
    level == ReadLevel::Any
        && shard.is_sealed()
        && entry.descriptor.view.as_ref().is_none_or(|view| view.ready && !view.has_cuts())
}

/// Ends the page after the version at which the total size of the values reaches `bytes_max`. The cursor of a truncated
/// page is the version before which the next page starts.
fn page_of_history(mut rows: Vec<Row>, bytes_max: usize) -> Page {
    let mut bytes = 0;
    let full = rows.iter().position(|row| {
        bytes += row.value.as_ref().map_or(0, Bytes::len);
        bytes >= bytes_max
    });

    let cursor = full.map(|last| {
        rows.truncate(last + 1);
        Bytes::from(rows[last].timestamp.to_string())
    });
    Page { count: rows.len() as u64, rows, cursor, ..Page::default() }
}

/// The error for a response that does not belong to the request.
pub fn mismatched() -> Error {
    Error::internal("another node sent a response of the wrong kind; check that all nodes run compatible versions")
}
