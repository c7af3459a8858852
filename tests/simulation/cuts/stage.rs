//! Runs one seed: creates the tables and the views, causes faults while all actors work, and judges the journal.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Clock, sleep, spawn};
use trivet_base::types::{Reason, Result as Answered};
use trivet_client::{Client, Connection, Options};
use trivet_wire::admin::{NewTable, NewView};

use super::journal::Journal;
use super::{CutPlan, LINES, judge};
use crate::cluster::{Cluster, RunningNodes};
use crate::counters::NodeCounters;
use crate::entropy::Random;
use crate::invariants::Watch;
use crate::nemesis::Nemesis;
use crate::network::{Host, Network};
use crate::plan::Plan;
use crate::run::{Report, connect, insist, recover};
use crate::view_admin::{RETRY_PAUSE, ViewAdmin};

/// Each of these hosts has a writer and a reader. No partition cuts off the operator.
const CLIENT_HOSTS: [Host; 2] = [101, 102];
/// Short, so that the other tables change while one has no leader.
const WRITE_TIMEOUT: Duration = Duration::from_millis(800);
/// Time limit for the creation of the shop, and for all work that is left after the faults.
const DONE_WITHIN: Duration = Duration::from_secs(60);
/// Interval at which the journal gets the newest cuts, and how many of them. No round is that fast.
const NOTE_EVERY: Duration = Duration::from_millis(20);
const NOTED_CUTS: usize = 4;

/// A writer, a reader or the operator.
pub struct Actor {
    pub plan: CutPlan,
    pub client: Client,
    /// One for each node.
    pub connections: Vec<Connection>,
    pub nodes: RunningNodes,
    pub journal: Arc<Mutex<Journal>>,
    pub counters: NodeCounters,
    pub report: Report,
    pub random: Random,
    /// Cancelled when writers and readers must stop.
    pub stop: CancellationToken,
}

impl Actor {
    /// The operator's commands for views.
    pub fn view_admin(&self) -> ViewAdmin<'_> {
        ViewAdmin { client: &self.client, report: &self.report }
    }

    /// Repeats a step until it succeeds. The trace shows its errors.
    pub async fn insist<T>(&mut self, mut step: impl AsyncFnMut(&mut Actor) -> Answered<T>) -> T {
        loop {
            match step(self).await {
                Ok(answer) => return answer,
                Err(error) => self.report.event(format_args!("the operator waits: {error}")),
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Creates the views, and waits until they are ready.
    async fn create_views(&mut self) -> Result<(), String> {
        let admin = self.client.admin();
        for view in &self.plan.views {
            // A view with fewer voters might not survive a lost disk.
            let request = NewView { replication: Some(3), ..NewView::of(&view.definition(self.plan.view_shards)) };
            insist(Reason::TableExists, || admin.create_view(request.clone())).await?;
        }

        self.read_all_views().await;
        self.journal.lock().are_views_built = true;
        Ok(())
    }

    /// Reads each view linearizably, however long that takes.
    pub async fn read_all_views(&mut self) {
        for view in self.plan.views.clone() {
            self.insist(async |actor| actor.read_whole(view).await).await;
        }
    }

    async fn create_shop(&mut self) -> Result<(), String> {
        let admin = self.client.admin();
        while !admin.status().await.is_ok_and(|it| it.is_complete() && it.nodes.len() == self.connections.len()) {
            sleep(RETRY_PAUSE).await;
        }

        for table in self.plan.tables() {
            let shards = if table == LINES { self.plan.line_shards } else { 1 };
            insist(Reason::TableExists, || admin.create_table(NewTable::hash(table, shards))).await?;
        }
        self.insist(Actor::fill_tables).await;

        if self.plan.is_created_late { Ok(()) } else { self.create_views().await }
    }

    async fn keep_noting_cuts(self) {
        loop {
            self.note_cuts(NOTED_CUTS);
            sleep(NOTE_EVERY).await;
        }
    }
}

/// Runs all phases of a seed.
pub async fn phases(seed: u64, plan: &Plan, cut_plan: &CutPlan, report: &Report) -> Result<(), String> {
    let counters = NodeCounters::install();
    let network = Network::new(Random::new(seed, 2), plan.weather);
    let mut cluster = Cluster::start(plan, network.clone(), report.clone(), Random::new(seed, 3));
    let mut watch = Watch::sparse(report.clone());
    let mut nemesis = Nemesis::new(plan, Random::new(seed, 4), report.clone(), &cluster);

    let (addresses, nodes) = (cluster.addresses(), cluster.running.clone());
    let (journal, stop) = (Arc::<Mutex<Journal>>::default(), CancellationToken::new());
    let actor = |client: &Client, purpose: u64| Actor {
        plan: cut_plan.clone(),
        client: client.clone(),
        connections: addresses.iter().map(|node| Connection::new(node.clone(), Clock::system())).collect(),
        nodes: nodes.clone(),
        journal: journal.clone(),
        counters: counters.clone(),
        report: report.clone(),
        random: Random::new(seed, purpose),
        stop: stop.clone(),
    };

    let opening = async {
        let mut operator = actor(&connect(&addresses, Options::default()).await, 1_300);
        spawn(actor(&operator.client, 1_301).keep_noting_cuts());
        operator.create_shop().await?;

        let mut clients = vec![spawn(actor(&operator.client, 1_302).keep_reading_any_cut())];
        for host in CLIENT_HOSTS {
            let (scope, addresses) = (Scope::start(), addresses.clone());
            network.place(scope, host);
            let options = Options { deadline: WRITE_TIMEOUT, ..Options::default() };
            let client = scope.spawn(async move { connect(&addresses, options).await });
            let client = client.await.map_err(|error| error.to_string())?;
            clients.push(scope.spawn(actor(&client, 1_300 + host).keep_writing()));
            clients.push(scope.spawn(actor(&client, 1_400 + host).keep_reading()));
        }
        Ok::<_, String>((operator, clients))
    };
    let opened = nemesis.pass_during(&mut cluster, &mut watch, DONE_WITHIN, Box::pin(opening)).await;
    let (mut operator, clients) = opened.ok_or("the tables and views do not become ready")??;

    let recovered = CancellationToken::new();
    let faults = async {
        nemesis.storm(&mut cluster, &mut watch).await;
        nemesis.heal(&mut cluster);
        stop.cancel();
        recover(&mut cluster, &mut watch, &mut nemesis, report).await?;
        recovered.cancel();
        nemesis.pass_without_drains(&mut cluster, &mut watch, DONE_WITHIN).await;
        Err("the views do not catch up after the faults".to_owned())
    };
    let work = async {
        if cut_plan.is_created_late {
            operator.create_views().await?;
        }
        operator.do_chores().await;
        join_all(clients).await;
        recovered.cancelled().await;
        operator.check_at_rest().await
    };
    let ended = tokio::select! {
        failed = Box::pin(faults) => failed,
        ended = Box::pin(work) => ended,
    };

    operator.note_cuts(usize::MAX);
    let verdict = ended.and_then(|()| judge::judge(cut_plan, &journal.lock(), &operator.table_histories(), report));
    let verdict = verdict.and_then(|()| counters.check_mismatches());
    if verdict.is_err() {
        operator.trace_stored_versions();
    }
    verdict
}
