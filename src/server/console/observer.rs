//! Collects what the console shows, at a bounded cost.
//!
//! All browsers share each answer, so their number does not change the load of the other nodes. Without a browser, the
//! observer reads only local state, and asks the other nodes only after a change or while the cluster is unhealthy. It also
//! copies their samples at long intervals. The events and charts of a failover are therefore known afterwards.

use std::sync::{Arc, Weak};
use std::time::Duration;

use serde::Serialize;
use trivet_base::runtime::{Clock, Instant, sleep, spawn, spawn_blocking};
use trivet_base::types::{NodeId, Timestamp};
use trivet_control::Control;
use trivet_node::Node;
use trivet_node::monitor::SamplesAsk;
use trivet_wire::admin::{SlowEntry, TableLoads};

use super::ages::{self, ViewAge};
use super::charts::{ChartWindow, Charts};
use super::copies::SampleCopies;
use super::events::Events;
use super::history::{HistoryPoint, MetricsReading, Sampler};
use super::links::LinkList;
use super::picture::Picture;

/// How long an answer is shared. Pages refresh once a second.
const SHARED_FOR: Duration = Duration::from_millis(900);
/// Interval between two checks of the local state.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// Pause after a survey without a browser, for each node. All nodes together survey once in this time on average.
const PAUSE_PER_NODE: Duration = Duration::from_secs(2);
/// The console shows the slow calls up to this age.
pub(super) const SLOW_CALLS_WITHIN: Duration = Duration::from_secs(3_600);
/// Pause between two copies of the samples without a browser, for each node. So each node receives one request in this
/// time, however large the cluster is.
const COPY_PAUSE_PER_NODE: Duration = Duration::from_secs(3);
/// How long a node may need to take a sample. The charts end before a sample that may still be missing.
const SAMPLE_DELAY_MS: u64 = 1_000;

/// The entries of all slow logs, and the nodes that sent none.
type SlowEntries = (Vec<SlowEntry>, Vec<NodeId>);
type Metrics = Arc<dyn Fn() -> String + Send + Sync>;

/// The response of `/api/v1/cluster`.
#[derive(Default, Serialize)]
pub(super) struct ClusterSurvey {
    #[serde(flatten)]
    picture: Picture,
    events: Events,
    backups: Vec<ExpectedBackup>,
}

/// A directory or bucket that expects its next backup.
#[derive(Serialize)]
struct ExpectedBackup {
    place: String,
    due_ms: u64,
}

/// The response of `/api/v1/tables`.
#[derive(Default, Serialize)]
pub(super) struct TableSurvey {
    #[serde(flatten)]
    loads: TableLoads,
    views: Vec<ViewAge>,
}

/// The response of `/api/v1/history`.
#[derive(Serialize)]
pub(super) struct NodeHistory {
    points: Vec<HistoryPoint>,
    events: Events,
}

type SharedAnswer<T> = tokio::sync::Mutex<NewestAnswer<T>>;

/// The newest answer to one question of the pages.
#[derive(Default)]
struct NewestAnswer<T> {
    value: Arc<T>,
    /// `None` if the next reader must ask the cluster.
    shared_until: Option<Instant>,
}

/// The state of a node's console.
pub(super) struct Observer {
    node: Weak<Node>,
    control: Weak<Control>,
    clock: Clock,
    survey: SharedAnswer<ClusterSurvey>,
    tables: SharedAnswer<TableSurvey>,
    links: SharedAnswer<LinkList>,
    slow_entries: SharedAnswer<SlowEntries>,
    copies: SharedAnswer<SampleCopies>,
}

impl Observer {
    /// Starts the background tasks. They end soon after the node begins to stop.
    pub fn start(node: &Arc<Node>, control: &Arc<Control>, metrics: Metrics) -> Arc<Observer> {
        let observer = Arc::new(Observer {
            node: Arc::downgrade(node),
            control: Arc::downgrade(control),
            clock: node.clock().clone(),
            survey: SharedAnswer::default(),
            tables: SharedAnswer::default(),
            links: SharedAnswer::default(),
            slow_entries: SharedAnswer::default(),
            copies: SharedAnswer::default(),
        });

        spawn(observer.clone().record(metrics));
        spawn(observer.clone().watch());
        spawn(observer.clone().keep_copies());
        observer
    }

    fn running(&self) -> Option<Arc<Node>> {
        self.node.upgrade().filter(|node| !node.member().life().is_stopping())
    }

    /// Returns the shared answer, or replaces it by that of `ask`, which gets the last one. Returns `None` as soon as
    /// the node begins to stop, so that no request keeps the storage open.
    async fn share<T, F>(
        &self,
        shared: &SharedAnswer<T>,
        ask: impl FnOnce(Arc<Node>, Arc<Control>, Arc<T>) -> F,
    ) -> Option<Arc<T>>
    where
        F: Future<Output = T>,
    {
        let mut newest = shared.lock().await;
        // A node without a cluster can still report what it waits for.
        let knows_cluster = |node: &Arc<Node>| node.member().identity().is_none() || node.member().has_loaded_catalog();
        let node = self.running().filter(knows_cluster)?;
        let control = self.control.upgrade()?;

        if newest.shared_until.is_none_or(|until| until <= self.clock.now()) {
            tokio::select! {
                () = node.member().life().stopping() => return None,
                answer = ask(node.clone(), control, newest.value.clone()) => {
                    newest.value = Arc::new(answer);
                    newest.shared_until = Some(self.clock.now() + SHARED_FOR);
                }
            }
        }
        Some(newest.value.clone())
    }

    /// The cluster as its nodes report it.
    pub async fn survey(&self) -> Option<Arc<ClusterSurvey>> {
        self.share(&self.survey, |node, control, last| async move {
            // Nodes report at once, even if the status then waits for a silent one.
            let at_ms = node.clock().wall_ms();
            let (status, mirror) = futures::join!(control.status(), control.mirror());
            let directory = node.directory();
            let mut picture = Picture::new(status, at_ms, &last.picture);
            picture.add_catalog(&directory, mirror.ok().flatten().and_then(|report| report.lag()));

            let mut events = last.events.clone();
            events.add(&last.picture, &picture);
            let regular = directory.holds().filter(|(_, hold)| hold.awaits_next);
            let backups =
                regular.map(|(place, hold)| ExpectedBackup { place: place.to_owned(), due_ms: hold.until_ms });
            ClusterSurvey { picture, events, backups: backups.collect() }
        })
        .await
    }

    /// The load of the tables and the age of the views.
    pub async fn tables(&self) -> Option<Arc<TableSurvey>> {
        self.share(&self.tables, |node, control, _| async move {
            let (loads, views) = futures::join!(control.table_loads(), ages::measure_views(&node));
            TableSurvey { loads, views }
        })
        .await
    }

    /// The links with their status.
    pub async fn links(&self) -> Option<Arc<LinkList>> {
        self.share(&self.links, |_, control, _| async move { LinkList::from_reports(control.links().await) }).await
    }

    /// The slow calls of all nodes, with their keys.
    pub async fn slow_entries(&self) -> Option<Arc<SlowEntries>> {
        self.share(&self.slow_entries, |_, control, _| async move { control.slow_entries(SLOW_CALLS_WITHIN).await })
            .await
    }

    /// The series of the cluster for the last `span_ms`, and those of one node or of each.
    pub async fn charts(&self, span_ms: u64, only: Option<NodeId>) -> Option<Charts> {
        let until_ms = self.copy().await?.requested_ms.saturating_sub(SAMPLE_DELAY_MS);
        let node = self.running()?;

        let known = node.monitor().samples();
        let members = node.directory().nodes().map(|row| row.id).collect::<Vec<_>>();
        let samples =
            known.nodes().into_iter().map(|node| (node, known.of(SamplesAsk { node, after_ms: 0 }))).collect();
        Some(Charts::from_samples(&samples, &members, ChartWindow { until_ms, span_ms, node: only }))
    }

    /// What this node has recorded. It asks no other node.
    pub async fn history(&self) -> NodeHistory {
        let events = self.survey.lock().await.value.events.clone();
        let own = |node: Arc<Node>| node.monitor().samples().of(SamplesAsk { node: node.id(), after_ms: 0 });
        NodeHistory { points: self.running().into_iter().flat_map(own).map(HistoryPoint::from).collect(), events }
    }

    async fn copy(&self) -> Option<Arc<SampleCopies>> {
        self.share(&self.copies, |node, _, last| async move { last.renew(&node).await }).await
    }

    async fn keep_copies(self: Arc<Self>) {
        while self.copy().await.is_some() {
            let nodes = self.running().map_or(0, |node| node.directory().nodes().count());
            sleep(COPY_PAUSE_PER_NODE * nodes.max(1) as u32).await;
        }
    }

    async fn record(self: Arc<Self>, metrics: Metrics) {
        let mut sampler = Sampler::default();
        while self.running().is_some() {
            let metrics = metrics.clone();
            // Rendering reads files in /proc.
            if let Ok(reading) = spawn_blocking(move || MetricsReading::parse(&metrics())).await
                && let Some(node) = self.running()
            {
                let monitor = node.monitor();
                let wall_ms = self.clock.wall_ms();
                let sample = sampler.take(self.clock.now(), wall_ms, reading, monitor.rates());
                monitor.samples().add(node.id(), sample, wall_ms);
            }
            sleep(Sampler::pause(self.clock.wall_ms())).await;
        }
    }

    async fn watch(self: Arc<Self>) {
        let mut surveyed = None;
        loop {
            sleep(CHECK_EVERY).await;
            let Some(signals) = self.running().map(|node| ChangeSignals::observe(&node)) else { return };

            if surveyed.as_ref() != Some(&signals) || !self.survey.lock().await.value.picture.healthy {
                // A shared answer may be older than the change.
                self.survey.lock().await.shared_until = None;
                self.survey().await;
                sleep(PAUSE_PER_NODE * signals.alive.len() as u32).await;
                surveyed = Some(signals);
            }
        }
    }
}

/// The local state that changes when something happens in the cluster.
#[derive(PartialEq, Eq)]
struct ChangeSignals {
    revision: Timestamp,
    alive: Vec<bool>,
    leaders: Vec<Option<NodeId>>,
    slow_disk: bool,
}

impl ChangeSignals {
    fn observe(node: &Node) -> ChangeSignals {
        let directory = node.directory();
        ChangeSignals {
            revision: directory.revision(),
            alive: directory.nodes().map(|row| node.member().is_alive(row.id)).collect(),
            leaders: node.replicas().of_tables().iter().map(|shard| shard.leader().map(|(_, node)| node)).collect(),
            slow_disk: node.monitor().slow_disk().is_some(),
        }
    }
}
