//! Counts the bad documents in a view's sources, by reason, while the client waits for the answer.
//!
//! A bad document is one that the definition of the view cannot use. The leaders of the source shards check the current
//! documents against the definition. They compute no rows and compare nothing, so this takes about a second, while a
//! comparison (`verify`) takes minutes. The result covers documents that were just written. The check has a time limit:
//! if there are more documents than it can read in that time, the result covers only the first ones.
//!
//! The documents of a source with joins lie in the view's own shards. Their leaders examine them at the last cut.
//!
//! The result for a shard is reused until the shard changes, but at least for [`KEPT_FOR`] times the duration of the
//! examination. So repeated requests use at most a tenth of one thread's time. A node runs one examination at a time.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::Instant;
use trivet_base::types::{Edition, ReadLevel, Result, ShardId, TableId, Timestamp};
use trivet_projection::{Census, Definition, Surveyor};
use trivet_shard::{PageRequest, Shard};
use trivet_storage::mvcc::Version;

use super::projector::{CompiledView, on_view_thread};
use super::rounds::documents_at_cut;
use super::verify::page_request;
use crate::membership::Member;
use crate::peers::ask::{ASK_TIMEOUT, Question};

/// A result is reused for this many times the duration of its examination, even if the shard has changed.
const KEPT_FOR: u32 = 10;
/// Rows read at once.
const PAGE_ROWS: usize = 1_000;

/// Asks a node to examine the source documents of `views`, in the source shards that the node leads.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct CensusAsk {
    views: Vec<TableId>,
    /// Time limit for all views together, in milliseconds.
    time_ms: u64,
}

impl Question for CensusAsk {
    const KIND: &'static str = "view_census";
    type Answer = Vec<ShardCensus>;
}

/// Findings about the documents of one source shard, for one view.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ShardCensus {
    view: TableId,
    source: TableId,
    shard: ShardId,
    census: Census,
    /// Whether all documents were examined.
    complete: bool,
}

/// Findings about the documents of one source, for one view.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SourceCensus {
    /// The counts of documents, with the reasons why some are bad.
    pub census: Census,
    /// Whether all documents were examined.
    pub complete: bool,
}

/// The stored result of an examination.
struct KeptCensus {
    version: Timestamp,
    edition: Edition,
    made: Instant,
    took: Duration,
    found: ShardCensus,
}

/// Examines the source documents of views, and stores the results for repeated requests.
pub struct Censuses {
    member: Arc<Member>,
    /// The stored results of this node, by view, source and shard.
    kept: tokio::sync::Mutex<HashMap<(TableId, TableId, ShardId), KeptCensus>>,
}

impl Censuses {
    /// Creates a `Censuses` without stored results.
    pub fn new(member: Arc<Member>) -> Censuses {
        Censuses { member, kept: tokio::sync::Mutex::default() }
    }

    /// Examines the documents of the sources of these views. Returns for each view the findings about its sources, in
    /// the order of its definition. `time` limits how long documents are examined.
    pub async fn of_views(&self, views: &[Arc<TableEntry>], time: Duration) -> HashMap<TableId, Vec<SourceCensus>> {
        let directory = self.member.directory();
        let ids = views.iter().map(|view| view.descriptor.id).collect();
        let question = CensusAsk { views: ids, time_ms: u64::try_from(time.as_millis()).unwrap_or(u64::MAX) };
        let living =
            directory.nodes().map(|row| row.id).filter(|&node| node == self.member.id() || self.member.is_alive(node));
        let asked = living.map(|node| self.member.peers().ask_for(node, &question, time + ASK_TIMEOUT));

        // A shard without an answer makes the result incomplete.
        let reported = join_all(asked).await.into_iter().filter_map(Result::<Vec<ShardCensus>>::ok).flatten();
        let mut reported: HashMap<(TableId, TableId, ShardId), ShardCensus> =
            reported.map(|found| ((found.view, found.source, found.shard), found)).collect();

        let mut all = HashMap::new();
        for entry in views {
            let of_source = |DeclaredSource { table, stored_in }| {
                let mut sum = SourceCensus { complete: true, ..SourceCensus::default() };
                for shard in directory.table(stored_in).into_iter().flat_map(|source| source.shards.iter()) {
                    match reported.remove(&(entry.descriptor.id, table, shard.id)) {
                        Some(found) => {
                            sum.complete &= found.complete;
                            sum.census.add(found.census);
                        }
                        None => sum.complete = false,
                    }
                }
                sum
            };
            all.insert(entry.descriptor.id, declared_sources(entry).into_iter().map(of_source).collect());
        }
        all
    }

    /// Examines the source shards that this node leads. Skips views that its catalog does not have.
    pub async fn answer(&self, question: CensusAsk) -> Result<Vec<ShardCensus>> {
        // The time limit includes the wait for other examinations.
        let until = self.member.clock().now() + Duration::from_millis(question.time_ms);

        // The lock stays held until the end, so the node runs one examination at a time.
        let mut kept = self.kept.lock().await;
        let directory = self.member.directory();
        kept.retain(|(view, _, shard), _| {
            directory.table(*view).is_some() && self.member.replicas().get(*shard).is_some()
        });

        let mut all = Vec::new();
        for entry in question.views.iter().filter_map(|view| directory.table(*view)) {
            let Some(view) = entry.descriptor.view.as_ref().filter(|view| !view.edition.is_retired()) else { continue };
            let edition = view.edition;
            for (number, DeclaredSource { table, stored_in }) in declared_sources(entry).into_iter().enumerate() {
                let is_joined = stored_in != table;
                let Some(source) = directory.table(stored_in) else { continue };
                let shards = source.shards.iter().filter_map(|shard| self.member.replicas().get(shard.id));
                for shard in shards.filter(|shard| shard.is_leader()) {
                    let key = (entry.descriptor.id, table, shard.id());
                    let state = shard.state();
                    let version = if is_joined { state.rounds.cut.local } else { state.last_timestamp };
                    let began = self.member.clock().now();

                    let known = kept.get(&key).filter(|kept| {
                        let is_newest = kept.found.complete && kept.version == version;
                        kept.edition == edition && (is_newest || began < kept.made + kept.took * KEPT_FOR)
                    });
                    if let Some(known) = known {
                        all.push(known.found.clone());
                        continue;
                    }

                    // A shard without a result makes the census incomplete. Joined documents exist only from the first
                    // cut on.
                    if began >= until || (is_joined && version == Timestamp::ZERO) {
                        continue;
                    }

                    let compiled = CompiledView::for_view(entry).await?;
                    let (census, complete) = match is_joined {
                        true => self.examine_joined(compiled, number, entry, &shard, until).await?,
                        false => self.examine(compiled, (number, source), &shard, until).await?,
                    };

                    let (view, source, shard) = key;
                    let found = ShardCensus { view, source, shard, census, complete };
                    let made = self.member.clock().now();
                    kept.insert(key, KeptCensus { version, edition, made, took: made - began, found: found.clone() });
                    all.push(found);
                }
            }
        }
        Ok(all)
    }

    /// Examines the documents of a shard, one page at a time. Returns the findings, and whether they cover all
    /// documents.
    async fn examine(
        &self,
        compiled: Arc<CompiledView>,
        (number, source): (usize, &TableEntry),
        shard: &Shard,
        until: Instant,
    ) -> Result<(Census, bool)> {
        let mut surveyor = surveyor_of(compiled.clone(), number).await?;
        let state = shard.state();

        let mut from = Some(state.start.clone());
        let mut is_cut_short = false;
        while let Some(start) = from.take_if(|_| self.member.clock().now() < until) {
            let request = page_request(start, state.end.clone(), state.last_timestamp, PAGE_ROWS);
            // Read the current state: a shard without writes has no version to read at.
            let request = PageRequest { level: ReadLevel::Any, ..request };
            let page = shard.scan(state.epoch, request, until + ASK_TIMEOUT).await?.body;
            from = page.next;

            let layout = source.layout.clone();
            let clock = self.member.clock().clone();
            let step = move |(surveyor, rows): &mut (Surveyor, std::vec::IntoIter<(Bytes, Version)>)| {
                let Some((key, version)) = rows.next() else { return Ok(false) };
                if let Some(value) = version.value.as_deref() {
                    surveyor.add(&layout.decode(&key)?, value);
                }
                Ok(clock.now() < until)
            };

            let left;
            (surveyor, left) = compiled.repeat(self.member.clock(), (surveyor, page.rows.into_iter()), step).await?;
            is_cut_short |= !left.as_slice().is_empty();
        }
        Ok((surveyor.census(), from.is_none() && !is_cut_short))
    }

    /// Like [`Self::examine`], for the joined documents in a shard of the view.
    async fn examine_joined(
        &self,
        compiled: Arc<CompiledView>,
        number: usize,
        view: &TableEntry,
        shard: &Shard,
        until: Instant,
    ) -> Result<(Census, bool)> {
        let plan = compiled.plan()?;
        let input = plan.steps[plan.main].inputs[number];
        let mut surveyor = surveyor_of(compiled.clone(), number).await?;
        let state = shard.state();

        let mut from = Some(state.start.clone());
        while let Some(start) = from.clone().filter(|_| self.member.clock().now() < until) {
            let page =
                documents_at_cut(&self.member, view, input, (&start, &state.end), state.rounds.cut.local, PAGE_ROWS);
            // An error would discard the findings about the other views too.
            let Ok((documents, next)) = page.await else { break };

            let clock = self.member.clock().clone();
            let step = move |(surveyor, documents): &mut (Surveyor, std::vec::IntoIter<(Bytes, Bytes)>)| {
                let Some((key, value)) = documents.next() else { return Ok(false) };
                surveyor.add(&key, &value);
                Ok(clock.now() < until)
            };
            let left;
            (surveyor, left) = compiled.repeat(self.member.clock(), (surveyor, documents.into_iter()), step).await?;
            if left.as_slice().is_empty() {
                from = next;
            }
        }
        Ok((surveyor.census(), from.is_none()))
    }
}

async fn surveyor_of(view: Arc<CompiledView>, source: usize) -> Result<Surveyor> {
    on_view_thread(move || Surveyor::compile(&view.definition, source, view.projector.clone(), view.edition)).await
}

/// A source in the definition of a view.
struct DeclaredSource {
    table: TableId,
    /// The table that has its documents: the view itself if they are joined.
    stored_in: TableId,
}

/// The sources of a view, without the tables that it only joins or fetches.
fn declared_sources(entry: &TableEntry) -> Vec<DeclaredSource> {
    let Some(view) = &entry.descriptor.view else { return Vec::new() };
    let sources = Definition::parse_without_expressions(&view.definition).into_iter().flat_map(|read| read.sources);
    let declared = sources.zip(&view.sources).map(|(source, &table)| DeclaredSource {
        table,
        stored_in: if source.joins.is_empty() { table } else { entry.descriptor.id },
    });
    declared.collect()
}
