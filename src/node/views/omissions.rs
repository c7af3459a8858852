//! Reads how many documents and values the views leave out, and reports that in the status and the metrics.
//!
//! Each step of a view counts its omissions in one hidden row, so the exact numbers cost one read for each step. The
//! leader of the view's anchor reads them in the background. A status takes its last result, and waits for no shard.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::stream::{self, StreamExt};
use parking_lot::Mutex;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::{Instant, sleep, timeout_at};
use trivet_base::types::{Error, Problem, ProblemCode, ReadLevel, Reason, Result, ShardId, TableId, Timestamp};
use trivet_projection::Omissions;
use trivet_wire::admin::ViewOmissions;

use super::metrics;
use super::projector::CompiledView;
use crate::membership::Member;
use crate::peers::ask::{HexBytes, Question};
use crate::router::anchor_of;

/// Interval at which a node reads the omissions of the views that it reports.
const REPORT_INTERVAL: Duration = Duration::from_secs(3);
/// Time limit for reading the omissions of one view for a report.
const REPORT_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of views that one caller reads at the same time.
const VIEWS_AT_ONCE: usize = 16;

/// Asks the leader of a view's shard for the omissions of one step.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct OmissionsAsk {
    shard: ShardId,
    key: HexBytes,
    /// The version of a cut. `None` asks for the rows that readers see now.
    at: Option<Timestamp>,
}

impl Question for OmissionsAsk {
    const KIND: &'static str = "view_omissions";
    /// The omissions, and the version of their cut if the view has cuts.
    type Answer = (Omissions, Option<Timestamp>);
}

impl OmissionsAsk {
    /// Answers the request.
    pub(crate) async fn answer(&self, member: &Member, deadline: Instant) -> Result<(Omissions, Option<Timestamp>)> {
        let shard = member.hosted(self.shard)?;
        if !shard.is_leader() {
            return Err(shard.not_leader());
        }

        let keys = std::slice::from_ref(&self.key.0);
        let at = self.at.or(Some(shard.state().rounds.visible_until()).filter(|cut| *cut < Timestamp::MAX));
        let mut served = match at {
            Some(at) => shard.read_settled(keys, at, deadline, |_| Ok(true)).await?,
            None => shard.read(shard.epoch(), keys, ReadLevel::Any, deadline).await?,
        };

        let omissions =
            served.body.pop().flatten().map_or(Some(Omissions::default()), |row| Omissions::parse(&row.value));
        let text = "the count of a view's omissions cannot be decoded: run `trivet view verify --repair`";
        Ok((omissions.ok_or_else(|| Error::new(Reason::Corruption, text))?, at))
    }
}

/// The last result for a view that this node reports.
struct Report {
    name: String,
    omissions: ViewOmissions,
}

/// Reads the omissions of views.
pub struct OmissionCounts {
    member: Arc<Member>,
    /// For each view that has been read, the encoded keys of the rows with its counts.
    keys: Mutex<BTreeMap<TableId, Vec<Bytes>>>,
    reports: Mutex<BTreeMap<TableId, Report>>,
}

impl OmissionCounts {
    pub(super) fn new(member: Arc<Member>) -> OmissionCounts {
        OmissionCounts { member, keys: Mutex::default(), reports: Mutex::default() }
    }

    /// The omissions of those views that count them, and whose shards answer within `time`.
    pub async fn of_views(&self, views: &[Arc<TableEntry>], time: Duration) -> BTreeMap<TableId, ViewOmissions> {
        let deadline = self.member.clock().now() + time;
        self.read_all(views, || deadline).await
    }

    /// The problems of the views that this node reports.
    pub(super) fn problems(&self) -> Vec<Problem> {
        let reports = self.reports.lock();
        let sentences = reports.values().filter_map(|report| report.omissions.sentence(&report.name));
        sentences.map(|sentence| Problem::new(ProblemCode::ViewOmits, sentence)).collect()
    }

    /// Renews the reports until the node stops.
    pub(super) async fn keep_reporting(self: Arc<Self>) {
        let report = async {
            loop {
                self.report().await;
                sleep(REPORT_INTERVAL).await;
            }
        };
        tokio::select! {
            biased;
            () = self.member.life().stopping() => {}
            () = report => {}
        }
    }

    async fn report(&self) {
        let directory = self.member.directory();
        self.keys.lock().retain(|view, _| directory.table(*view).is_some());
        let leads = |view: &TableEntry| self.member.replicas().get(anchor_of(view).id).is_some_and(|it| it.is_leader());
        let views: Vec<_> = directory.tables().filter(|view| counts_omissions(view) && leads(view)).cloned().collect();
        let found = self.read_all(&views, || self.member.clock().now() + REPORT_TIMEOUT).await;

        let mut reports = self.reports.lock();
        let former = std::mem::take(&mut *reports);
        for view in views.iter().map(|view| &view.descriptor) {
            // An unavailable shard does not end a problem.
            let omissions = found.get(&view.id).or(former.get(&view.id).map(|report| &report.omissions));
            reports.extend(omissions.map(|&omissions| (view.id, Report { name: view.name.clone(), omissions })));
        }

        // A replacement takes over the name of a view, so the gauges go by names.
        let ended = former.values().map(|report| (&report.name, ViewOmissions::default()));
        let present = reports.values().map(|report| (&report.name, report.omissions));
        for (name, omissions) in ended.chain(present).collect::<BTreeMap<_, _>>() {
            ::metrics::gauge!(metrics::VIEW_OMITTED_DOCUMENTS, "view" => name.clone()).set(omissions.documents as f64);
            ::metrics::gauge!(metrics::VIEW_OMITTED_VALUES, "view" => name.clone()).set(omissions.values as f64);
        }
    }

    /// `deadline` gives the deadline for a view whose read begins now.
    async fn read_all(
        &self,
        views: &[Arc<TableEntry>],
        deadline: impl Fn() -> Instant,
    ) -> BTreeMap<TableId, ViewOmissions> {
        let deadline = &deadline;
        let mut reads = Vec::new();
        for view in views.iter().filter(|view| counts_omissions(view)) {
            reads.push(async move {
                let omissions = timeout_at(deadline(), self.read(view)).await?.ok()?;
                Some((view.descriptor.id, ViewOmissions::new(omissions.documents, omissions.values)))
            });
        }
        let found: Vec<_> = stream::iter(reads).buffer_unordered(VIEWS_AT_ONCE).collect().await;
        found.into_iter().flatten().collect()
    }

    /// Adds up the steps of a view. The first step's shard chooses the cut.
    async fn read(&self, view: &TableEntry) -> Result<Omissions> {
        let mut sum = Omissions::default();
        let mut at = None;
        for key in self.keys_of(view).await? {
            let shard = view.shards.locate(&key);
            let question = OmissionsAsk { shard: shard.id, key: HexBytes(key), at };
            let (omissions, cut) = self.member.ask_shard_leader(shard, &question).await?;
            sum += omissions;
            at = cut;
        }
        Ok(sum)
    }

    async fn keys_of(&self, view: &TableEntry) -> Result<Vec<Bytes>> {
        if let Some(known) = self.keys.lock().get(&view.descriptor.id) {
            return Ok(known.clone());
        }

        let steps = CompiledView::for_view(view).await?.steps();
        let keys = steps.iter().filter_map(|step| step.projector.omissions_key());
        let mut keys: Vec<Bytes> = keys.map(|key| view.layout.encode(&key)).collect();
        // Steps that share a row must not count it twice.
        keys.sort_unstable();
        keys.dedup();
        self.keys.lock().insert(view.descriptor.id, keys.clone());
        Ok(keys)
    }
}

/// Whether a table is a view that counts its omissions.
pub(super) fn counts_omissions(entry: &TableEntry) -> bool {
    entry.descriptor.view.as_ref().is_some_and(|view| !view.edition.is_retired())
}
