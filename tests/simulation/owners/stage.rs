//! Runs one seed: creates the family and the views, causes faults while all actors work, and judges the journal.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Clock, sleep, spawn};
use trivet_base::types::Reason;
use trivet_client::{Client, Connection, Options};
use trivet_wire::admin::NewTable;

use super::journal::Journal;
use super::schema::{BUYER, ORDERS, PAYMENTS};
use super::{OwnerPlan, judge};
use crate::cluster::{Cluster, RunningNodes};
use crate::counters::{ATTACHED, LOCAL_READS, NOTICES, NodeCounters, RESETS};
use crate::entropy::Random;
use crate::invariants::Watch;
use crate::nemesis::Nemesis;
use crate::network::Network;
use crate::plan::Plan;
use crate::run::{Report, connect, insist, recover};
use crate::view_admin::{RETRY_PAUSE, ViewAdmin};

/// Short, so that the other shards change while one has no leader.
const WRITE_TIMEOUT: Duration = Duration::from_millis(1_500);
/// Time limit for the creation of the tables, and for all work that is left after the faults.
const DONE_WITHIN: Duration = Duration::from_secs(60);

/// A writer, a reader or the operator.
pub struct OwnerActor {
    pub plan: OwnerPlan,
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

impl OwnerActor {
    /// The operator's commands for views.
    pub fn view_admin(&self) -> ViewAdmin<'_> {
        ViewAdmin { client: &self.client, report: &self.report }
    }

    async fn create_family(&mut self) -> Result<(), String> {
        let admin = self.client.admin();
        while !admin.status().await.is_ok_and(|it| it.is_complete() && it.nodes.len() == self.connections.len()) {
            sleep(RETRY_PAUSE).await;
        }

        let all_nodes = self.plan.has_payments_apart.then_some(self.connections.len() as u32);
        for (table, replication) in [(ORDERS, None), (PAYMENTS, all_nodes)] {
            let new = NewTable { replication, ..NewTable::hash(table, self.plan.shards) };
            insist(Reason::TableExists, || admin.create_table(new.clone())).await?;
        }
        if !self.plan.has_payments_apart {
            self.view_admin().insist(async || admin.set_family(PAYMENTS, Some(ORDERS)).await).await;
        }

        // These orders have no notices, as in a table that is older than its owner.
        self.fill_orders().await;
        for &view in &self.plan.views {
            self.create_view(view).await?;
        }
        if !self.plan.is_owned_late {
            self.set_owner(Some(BUYER)).await;
        }

        self.read_all_views().await;
        self.view_admin().insist(async || self.settled_views().await).await;
        Ok(())
    }
}

/// Runs all phases of a seed.
pub async fn phases(seed: u64, plan: &Plan, owner_plan: &OwnerPlan, report: &Report) -> Result<(), String> {
    let counters = NodeCounters::install();
    let network = Network::new(Random::new(seed, 2), plan.weather);
    let mut cluster = Cluster::start(plan, network.clone(), report.clone(), Random::new(seed, 3));
    let mut watch = Watch::sparse(report.clone());
    let mut nemesis = Nemesis::new(plan, Random::new(seed, 4), report.clone(), &cluster);

    let addresses = cluster.addresses();
    let nodes = cluster.running.clone();
    let journal = Arc::<Mutex<Journal>>::default();
    let stop = CancellationToken::new();
    let actor = |client: &Client, purpose: u64| OwnerActor {
        plan: owner_plan.clone(),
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
        let mut operator = actor(&connect(&addresses, Options::default()).await, 1_600);
        operator.create_family().await?;

        // No partition cuts off the operator's host.
        let mut clients = vec![spawn(actor(&operator.client, 1_601).keep_reading())];
        if owner_plan.has_stalls && !owner_plan.trims_history() {
            clients.push(spawn(actor(&operator.client, 1_602).keep_stalling()));
        }
        for host in 101..=100 + plan.clients {
            let scope = Scope::start();
            network.place(scope, host);
            let addresses = addresses.clone();
            let options = Options { deadline: WRITE_TIMEOUT, ..Options::default() };
            let client = scope.spawn(async move { connect(&addresses, options).await });
            let client = client.await.map_err(|error| error.to_string())?;
            clients.push(scope.spawn(actor(&client, 1_600 + host).keep_writing()));
            clients.push(scope.spawn(actor(&client, 1_700 + host).keep_reading()));
        }
        Ok::<_, String>((operator, clients))
    };
    let opened = nemesis.pass_during(&mut cluster, &mut watch, DONE_WITHIN, Box::pin(opening)).await;
    let (mut operator, clients) = opened.ok_or("the views do not become ready and local")??;
    report.event(format_args!("the faults begin"));

    let recovered = CancellationToken::new();
    let faults = async {
        let [reads, attached] = [LOCAL_READS, ATTACHED].map(|name| counters.sum(name));
        nemesis.storm(&mut cluster, &mut watch).await;
        (reads..counters.sum(LOCAL_READS)).for_each(|_| report.count("local reads under faults"));
        (attached..counters.sum(ATTACHED)).for_each(|_| report.count("attached effects under faults"));

        nemesis.heal(&mut cluster);
        recover(&mut cluster, &mut watch, &mut nemesis, report).await?;
        recovered.cancel();
        nemesis.pass_without_drains(&mut cluster, &mut watch, DONE_WITHIN).await;
        Err("the views, the notices or the family do not come to rest after the faults".to_owned())
    };
    let work = async {
        operator.do_chores().await?;
        recovered.cancelled().await;
        stop.cancel();
        join_all(clients).await;
        operator.check_at_rest().await
    };
    tokio::select! {
        failed = Box::pin(faults) => return failed,
        ended = Box::pin(work) => ended?,
    }

    for (counter, event) in [(NOTICES, "notices"), (RESETS, "workers that reset their views")] {
        (0..counters.sum(counter)).for_each(|_| report.count(event));
    }
    judge::judge(&journal.lock(), &operator.stored_versions(usize::MAX), report)?;
    counters.check_mismatches()
}
