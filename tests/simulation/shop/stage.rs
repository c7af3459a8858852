//! Runs one seed of a shop: one or two clusters on one network, each with its own nemesis, and all actors.

use std::sync::Arc;
use std::time::Duration;

use futures::future::{join_all, select_all, try_join_all};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Clock, Task, sleep, spawn};
use trivet_base::types::{Error, MIRROR_HOLD_MS_DEFAULT, Reason, Result as Answered};
use trivet_client::{Client, Options};
use trivet_wire::admin::NewTable;

use super::backups::Archive;
use super::buyer::Buyer;
use super::journal::Journal;
use super::operator::ShopOperator;
use super::{ShopPlan, TABLES, auditor, judge, renamer, runners, takeovers};
use crate::cluster::Cluster;
use crate::entropy::Random;
use crate::invariants::Watch;
use crate::nemesis::Nemesis;
use crate::network::{Host, Network};
use crate::plan::Plan;
use crate::run::{Report, connect, insist, recover};

/// The host of the commands and of the first buyer.
pub const CLIENT_HOST: Host = 101;
/// The pause before a failed call or command is repeated.
pub const RETRY_PAUSE: Duration = Duration::from_millis(250);

const BUYERS: u64 = 3;
/// Time limit for the opening of the shop, and for all work that is left after the faults.
const DONE_WITHIN: Duration = Duration::from_secs(180);

/// What all actors share. The lists have one entry for each region.
#[derive(Clone)]
pub struct Shop {
    pub plan: ShopPlan,
    pub journal: Arc<Mutex<Journal>>,
    pub report: Report,
    pub network: Network,
    pub hosts: Vec<Vec<Host>>,
    pub addresses: Vec<Vec<String>>,
    /// Clients that no random partition cuts off.
    pub clients: Vec<Client>,
    /// The largest error of a node's clock, in milliseconds.
    pub skew_ms: u64,
    /// Cancelled when the storm is over.
    pub calm: CancellationToken,
    /// Cancelled when the operator has finished.
    pub closed: CancellationToken,
}

impl Shop {
    /// Starts a process on a host.
    pub fn start_process(&self, host: Host) -> Scope {
        let scope = Scope::start();
        self.network.place(scope, host);
        scope
    }

    /// Repeats a call until it succeeds. The trace shows its errors.
    pub async fn insist<T>(&self, call: impl AsyncFn() -> Answered<T>) -> T {
        loop {
            match call().await {
                Ok(answer) => return answer,
                Err(error) => self.report.event(format_args!("the operator waits: {}", error.message)),
            }
            sleep(RETRY_PAUSE).await;
        }
    }
}

/// The true time. Only nodes have wrong clocks.
pub fn now_ms() -> u64 {
    Clock::system().wall_ms()
}

/// A cluster with its faults and its invariants.
struct WatchedCluster {
    cluster: Cluster,
    watch: Watch,
    nemesis: Nemesis,
}

impl WatchedCluster {
    fn start(seed: u64, plan: &Plan, network: &Network, report: &Report) -> WatchedCluster {
        let random = |purpose| Random::new(seed, purpose + plan.first_node);
        let cluster = Cluster::start(plan, network.clone(), report.clone(), random(1_000));
        let nemesis = Nemesis::new(plan, random(1_100), report.clone(), &cluster);
        WatchedCluster { cluster, watch: Watch::new(report.clone()), nemesis }
    }

    async fn weather_storm(&mut self, report: &Report) -> Result<(), String> {
        let WatchedCluster { cluster, watch, nemesis } = self;
        nemesis.storm(cluster, watch).await;
        nemesis.heal(cluster);
        recover(cluster, watch, nemesis, report).await
    }
}

/// Checks the invariants until one is violated, or until [`DONE_WITHIN`] has passed.
async fn keep_watching(regions: &mut [WatchedCluster]) {
    select_all(regions.iter_mut().map(|it| Box::pin(it.nemesis.pass(&mut it.cluster, &mut it.watch, DONE_WITHIN))))
        .await;
}

/// Opens the shop, causes faults while all actors work, and judges the journal.
pub async fn phases(seed: u64, plan: &Plan, shop_plan: &ShopPlan, report: &Report) -> Result<(), String> {
    let network = Network::new(Random::new(seed, 2), plan.weather);
    let first_nodes: &[Host] = if shop_plan.has_mirror() { &[1, 11] } else { &[1] };
    let start = |&first_node| WatchedCluster::start(seed, &Plan { first_node, ..plan.clone() }, &network, report);
    let mut regions: Vec<_> = first_nodes.iter().map(start).collect();

    let mut shop = Shop {
        plan: shop_plan.clone(),
        journal: Arc::default(),
        report: report.clone(),
        network,
        hosts: regions.iter().map(|it| it.cluster.members.iter().map(|member| member.id).collect()).collect(),
        addresses: regions.iter().map(|it| it.cluster.addresses()).collect(),
        clients: Vec::new(),
        skew_ms: plan.skew_ms.max(plan.jump_ms),
        calm: CancellationToken::new(),
        closed: CancellationToken::new(),
    };
    let actors = tokio::select! {
        actors = open(seed, &mut shop) => actors?,
        () = keep_watching(&mut regions) => return Err("the shop does not open in time".to_owned()),
    };

    let faults = async {
        try_join_all(regions.iter_mut().map(|region| region.weather_storm(report))).await?;
        shop.calm.cancel();
        keep_watching(&mut regions).await;
        Err("the shop does not finish its work after the faults".to_owned())
    };
    let work = async {
        let files = tempfile::tempdir().expect("a temporary directory can be created");
        let mut operator = ShopOperator { shop: shop.clone(), random: Random::new(seed, 1_200), files };
        operator.run(Archive::open(seed, plan, &shop)).await;
        close(&shop, actors).await;
    };
    tokio::select! {
        failed = faults => failed,
        () = Box::pin(work) => judge::judge(&shop.journal.lock(), shop.skew_ms, report),
    }
}

/// Creates the tables and the mirror. Returns the actors that end when the shop closes.
async fn open(seed: u64, shop: &mut Shop) -> Result<Vec<Task<()>>, String> {
    for addresses in &shop.addresses {
        let client = connect(addresses, Options::default()).await;
        while !client.admin().status().await.is_ok_and(|it| it.is_complete() && it.nodes.len() == addresses.len()) {
            sleep(RETRY_PAUSE).await;
        }
        shop.clients.push(client);
    }
    let admin = shop.clients[0].admin();
    for name in TABLES {
        insist(Reason::TableExists, || admin.create_table(NewTable::hash(name, 1))).await?;
        if shop.plan.has_owners {
            shop.insist(async || admin.set_owner(name, Some("user")).await).await;
        }
    }

    let mut actors = vec![spawn(renamer::run(shop.clone(), Random::new(seed, 1_201)))];
    for host in CLIENT_HOST..CLIENT_HOST + BUYERS {
        actors.push(shop.start_process(host).spawn(Buyer::run(shop.clone(), Random::new(seed, host))));
    }
    actors.extend((0..shop.clients.len()).map(|region| spawn(auditor::run(shop.clone(), region))));

    if let Some(mirror) = shop.clients.get(1) {
        spawn(runners::run(shop.clone(), 0, Random::new(seed, 1_202)));
        spawn(runners::run(shop.clone(), 1, Random::new(seed, 1_203)));
        spawn(takeovers::keep_resuming(shop.clone()));
        shop.insist(async || mirror.admin().create_mirror(runners::PEER, MIRROR_HOLD_MS_DEFAULT).await).await;
    }
    Ok(actors)
}

/// Ends the actors, audits the last state of all regions, and finds the versions of the purchases without an answer.
async fn close(shop: &Shop, actors: Vec<Task<()>>) {
    shop.closed.cancel();
    join_all(actors).await;

    let (_, primary) = takeovers::settle(shop).await;
    let last = shop.insist(async || auditor::audit(shop, primary).await).await;
    if shop.plan.has_mirror() {
        let catches_up = async || {
            let cut = auditor::audit(shop, 1 - primary).await?;
            if cut >= last { Ok(()) } else { Err(Error::invalid("the mirror lags")) }
        };
        shop.insist(catches_up).await;
    }

    let purchases = shop.journal.lock().purchases.clone();
    let unanswered = purchases.iter().enumerate().filter(|(_, purchase)| purchase.version.is_none());
    let lookups = unanswered.map(|(id, purchase)| async move {
        let version = shop.insist(async || auditor::version_of(&shop.clients[purchase.region], id).await).await;
        shop.journal.lock().purchases[id].version = version;
    });
    join_all(lookups).await;
}
