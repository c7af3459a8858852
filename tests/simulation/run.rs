//! Runs one seed: bootstraps a cluster, causes faults while clients work, repairs the faults, and judges the results.

use std::collections::BTreeMap;
use std::fmt::{self, Write as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::runtime::simulation::{self, Scope, Settings};
use trivet_base::runtime::{Clock, Instant, sleep, timeout};
use trivet_base::types::{Kind, Reason, Result as Answered, ShardId, Timestamp};
use trivet_client::{Client, Connection, Options};
use trivet_wire::admin::NewTable;

use super::cluster::Cluster;
use super::crowd;
use super::cuts;
use super::deferral;
use super::entropy::{self, Random};
use super::flood;
use super::follow::Follower;
use super::invariants::{self, Watch};
use super::links::stage::Linking;
use super::money::{self, Banking};
use super::names::{self, Renaming};
use super::nemesis::{DRAINS_ENDED_EVERY, Nemesis};
use super::network::Network;
use super::oracle::{self, Clocks, Found, Versions};
use super::owners;
use super::plan::Plan;
use super::queue::Queueing;
use super::rules::Ruling;
use super::scenario::Scenario;
use super::shop;
use super::transactions::{self, stage::Transacting};
use super::views::{self, stage::Clerks};
use super::workload::{self, History, TABLE, Worker};

/// Initial time of the wall clocks, a day in 2026, in milliseconds since 1970.
const BEGAN_MS: u64 = 1_790_000_000_000;
/// Time limit for a new cluster to serve.
const FORMED_WITHIN: Duration = Duration::from_secs(60);
/// How long a run waits for the first guests. There are none if no two shards are on the same nodes.
const GATHERED_WITHIN: Duration = Duration::from_secs(8);
/// Time limit, after the faults are repaired, for every node to be ready and every shard to have a leader.
const RECOVERED_WITHIN: Duration = Duration::from_secs(40);
/// Time limit for the replicas to become equal.
const CONVERGED_WITHIN: Duration = Duration::from_secs(40);
/// Calls per client that a repaired cluster must answer at the first attempt.
const FINAL_CALLS: u64 = 10;
/// Number of clients that follow the changes of the table.
const FOLLOWERS: u64 = 2;
/// Time limit for the followers to receive all changes.
const FOLLOWED_WITHIN: Duration = Duration::from_secs(40);
/// Maximum number of versions read per key. No run creates that many.
const VERSIONS_MAX: usize = 4_096;
/// Lines of the trace that are printed with a violation.
const TRACE_TAIL: usize = 60;

/// Trace, counts and violation of a run. Clones share their state.
#[derive(Clone)]
pub struct Report {
    state: Arc<Mutex<State>>,
    began: Instant,
}

#[derive(Default)]
struct State {
    trace: String,
    counts: BTreeMap<String, u64>,
    violation: Option<String>,
}

impl Report {
    /// Microseconds since the run began.
    pub fn micros(&self) -> u64 {
        u64::try_from((now() - self.began).as_micros()).expect("runs are short")
    }

    /// Adds a line to the trace.
    pub fn event(&self, what: fmt::Arguments<'_>) {
        let micros = self.micros();
        let mut state = self.state.lock();
        let _ = writeln!(state.trace, "{:>10.6} {what}", micros as f64 / 1e6);
    }

    /// Counts an event. Over a batch of runs, each kind of event must reach a minimum count.
    pub fn count(&self, what: &str) {
        let mut state = self.state.lock();
        match state.counts.get_mut(what) {
            Some(count) => *count += 1,
            None => drop(state.counts.insert(what.to_owned(), 1)),
        }
    }

    /// How often an event was counted so far.
    pub fn counted(&self, what: &str) -> u64 {
        self.state.lock().counts.get(what).copied().unwrap_or(0)
    }

    /// Records a violation. Only the first one is kept.
    pub fn violation(&self, what: String) {
        self.event(format_args!("VIOLATION: {what}"));
        self.state.lock().violation.get_or_insert(what);
    }

    /// Whether there is no violation yet.
    pub fn goes_on(&self) -> bool {
        self.state.lock().violation.is_none()
    }
}

/// Result of a run.
pub struct Verdict {
    /// The first violation, if any.
    pub violation: Option<String>,
    /// The whole trace.
    pub trace: String,
    /// How often each event happened.
    pub counts: BTreeMap<String, u64>,
    /// The plan of the seed.
    pub plan: Plan,
}

impl Verdict {
    /// The last lines of the trace.
    pub fn tail(&self) -> String {
        let lines: Vec<&str> = self.trace.lines().collect();
        lines[lines.len().saturating_sub(TRACE_TAIL)..].join("\n")
    }
}

#[allow(clippy::disallowed_methods, reason = "inside the simulation this is simulated time")]
fn now() -> Instant {
    Instant::now()
}

/// Runs a seed on a thread of its own. Call it only once per process, see [`entropy`].
pub fn run(seed: u64, scenario: Option<Scenario>) -> Verdict {
    entropy::seed(seed);
    let thread = std::thread::Builder::new().name("simulation".to_owned()).stack_size(16 << 20);
    let running = thread.spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        let runtime = runtime.expect("a runtime can be built");
        let verdict = runtime.block_on(simulate(seed, scenario));
        // The nodes reference each other, so a clean shutdown of the runtime would not free them. The process ends soon
        // anyway.
        std::mem::forget(runtime);
        verdict
    });
    running.expect("a thread can be started").join().expect("the harness does not panic")
}

async fn simulate(seed: u64, scenario: Option<Scenario>) -> Verdict {
    let plan = Plan::draw(&mut Random::new(seed, 1), [5, 6, 7, 8, 9].map(|stream| Random::new(seed, stream)));
    let plan = match scenario {
        Some(scenario) => scenario.force(plan, Random::new(seed, 10)),
        None => plan,
    };
    let settings = Settings { seed, wall_ms: BEGAN_MS, put_off_per_mille: plan.put_off_per_mille };
    let _entered = simulation::enter(settings);
    let report = Report { state: Arc::default(), began: now() };
    report_panics(&report);
    report.event(format_args!("seed {seed}: {plan:?}"));
    let shown = plan.clone();
    let result = match (&plan.shop, &plan.cuts, &plan.owners) {
        _ if matches!(scenario, Some(Scenario::KilledBusyLeader)) => {
            Box::pin(deferral::phases(seed, &plan, &report)).await
        }
        (Some(shop), ..) => Box::pin(shop::stage::phases(seed, &plan, shop, &report)).await,
        (_, Some(cuts), _) => Box::pin(cuts::stage::phases(seed, &plan, cuts, &report)).await,
        (.., Some(owners)) => Box::pin(owners::stage::phases(seed, &plan, owners, &report)).await,
        (None, None, None) => phases(seed, plan, &report).await,
    };
    if let Err(violation) = result {
        report.violation(violation);
    }
    let mut state = report.state.lock();
    let State { trace, counts, violation } = std::mem::take(&mut *state);
    Verdict { violation, trace, counts, plan: shown }
}

/// Makes every panic a violation, even in a task whose result is dropped.
fn report_panics(report: &Report) {
    let report = report.clone();
    std::panic::set_hook(Box::new(move |panic| {
        if simulation::active() && std::env::var_os("TRIVET_BACKTRACE").is_some() {
            eprintln!("{}", std::backtrace::Backtrace::force_capture());
        }
        report.state.lock().violation.get_or_insert(format!("a panic: {panic}"));
    }));
}

async fn phases(seed: u64, plan: Plan, report: &Report) -> Result<(), String> {
    let network = Network::new(Random::new(seed, 2), plan.weather);
    let mut cluster = Cluster::start(&plan, network, report.clone(), Random::new(seed, 3));
    let mut watch = Watch::new(report.clone());
    let mut nemesis = Nemesis::new(&plan, Random::new(seed, 4), report.clone(), &cluster);

    let clients = form(&plan, &mut cluster, &mut watch, &mut nemesis, report).await?;
    let history = workload::Shared::default();
    let stop = Arc::new(AtomicBool::new(false));
    // Whether all workers have ended. A worker that was told to stop may still have a write in flight, which the
    // followers must receive.
    let quiet = Arc::new(AtomicBool::new(false));
    let workers = (1..=plan.clients).map(|id| {
        let worker = Worker {
            id,
            client: clients[usize::try_from(id - 1).expect("small")].1.clone(),
            other: clients[usize::try_from(id % plan.clients).expect("small")].1.clone(),
            connections: cluster.addresses().into_iter().map(|node| Connection::new(node, Clock::system())).collect(),
            plan: plan.clone(),
            history: history.clone(),
            report: report.clone(),
            random: Random::new(seed, 100 + id),
            stop: stop.clone(),
            seen: BTreeMap::new(),
            versions: BTreeMap::new(),
            known: BTreeMap::new(),
            sequence: 0,
        };
        clients[usize::try_from(id - 1).expect("small")].0.spawn(worker.run())
    });
    let workers: Vec<_> = workers.collect();
    let followers = clients.iter().zip(1..=FOLLOWERS).map(|((scope, client), id)| {
        let follower = Follower {
            client: client.clone(),
            connections: cluster.addresses().into_iter().map(|node| Connection::new(node, Clock::system())).collect(),
            history: history.clone(),
            report: report.clone(),
            random: Random::new(seed, 200 + id),
            quiet: quiet.clone(),
            cursor: None,
        };
        scope.spawn(follower.run())
    });
    let followers: Vec<_> = followers.collect();
    let connections = || cluster.addresses().into_iter().map(|node| Connection::new(node, Clock::system())).collect();
    let staff =
        plan.views.as_ref().map(|views| Clerks::begin(seed, (views, plan.think), &clients, connections, &stop, report));
    let mut transacting =
        plan.transactions.as_ref().map(|plan| Transacting::begin(seed, plan, &clients, connections, &stop, report));
    let renaming =
        plan.names.map(|calls| Renaming::begin(seed, (calls, plan.storm), &clients, connections, &stop, report));
    let banking = plan.money.then(|| Banking::begin(seed, &clients, &stop, report));

    let flood = plan.flood.clone();
    let flood = flood.map(|flood| flood::begin(flood, &cluster.network, cluster.addresses(), report.clone()));

    let ruling = plan.rules.clone().map(|rules| Ruling::begin(rules, &clients, &stop, report));
    let crowd = if plan.crowd { crowd::begin(seed, &clients, &stop, report) } else { Vec::new() };
    if plan.crowd {
        super::read_index::begin(&cluster, &stop, report);
    }
    let queueing =
        plan.queue.then(|| Queueing::begin(seed, (&cluster.network, cluster.addresses()), &clients, &stop, report));
    let linking = match &plan.link {
        Some(link) => Some(Linking::begin(seed, link, &cluster, &clients[0], report).await?),
        None => None,
    };

    nemesis.storm(&mut cluster, &mut watch).await;
    nemesis.heal(&mut cluster);
    if !report.goes_on() {
        return Ok(());
    }
    recover(&mut cluster, &mut watch, &mut nemesis, report).await?;
    stop.store(true, Ordering::Relaxed);
    if let Some(transacting) = &mut transacting {
        let passing = async |cluster: &mut Cluster| nemesis.pass(cluster, &mut watch, Duration::from_millis(100)).await;
        transacting.finish(&mut cluster, passing).await?;
    }
    if let Some(linking) = linking {
        linking.finish(async || nemesis.pass(&mut cluster, &mut watch, Duration::from_millis(100)).await).await?;
    }
    for worker in workers.into_iter().chain(crowd) {
        timeout(Duration::from_secs(30), worker)
            .await
            .ok_or("a call outlives its deadline")?
            .map_err(|error| error.to_string())?;
    }
    quiet.store(true, Ordering::Relaxed);
    for follower in followers {
        timeout(FOLLOWED_WITHIN, follower)
            .await
            .ok_or("a follower does not receive all changes in time")?
            .map_err(|error| error.to_string())?;
    }
    let book = match staff {
        Some(staff) => Some(staff.finish().await?),
        None => None,
    };
    if let Some(ruling) = ruling {
        ruling.finish(&clients).await?;
    }
    if let Some(renaming) = renaming {
        renaming.finish(&clients[0].1).await?;
    }
    if let Some(banking) = banking {
        let client = clients[0].1.clone();
        let finished = clients[0].0.spawn(async move { banking.finish(&client).await });
        while !finished.is_finished() {
            nemesis.pass(&mut cluster, &mut watch, Duration::from_millis(100)).await;
            if !report.goes_on() {
                return Ok(());
            }
        }
        finished.await.map_err(|error| error.to_string())??;
    }
    if let Some(queueing) = queueing {
        queueing.finish(&clients[0].1, report).await?;
    }
    if let Some(flood) = flood {
        let flooded =
            timeout(Duration::from_secs(30), flood).await.ok_or("a call of the flood outlives its deadline")?;
        flood::judge(flooded.map_err(|error| error.to_string())?, &clients[0].1).await?;
    }
    serve(&clients, &history, report).await.map_err(|error| error + &replica_states(&cluster, |_| true))?;
    converge(&mut cluster, &mut watch, &mut nemesis, &clients, report).await?;

    if let (Some(views), Some(book)) = (&plan.views, book) {
        let passing = async |cluster: &mut Cluster| nemesis.pass(cluster, &mut watch, Duration::from_millis(100)).await;
        views::stage::settle(views, &mut cluster, passing, &clients[0], &book, report).await?;
        if !report.goes_on() {
            return Ok(());
        }
    }

    let versions = all_versions(&plan, &clients).await?;
    let clocks = Clocks { began_ms: BEGAN_MS, skews_ms: nemesis.skews_ms };
    if let Some(transacting) = transacting {
        transacting.judge(&clients[0], clocks).await?;
    }
    let mut history = history.lock();
    history.created = creation_of_table(&cluster).ok_or("no node knows the table")?;
    note_size(&history, &versions, report);
    oracle::judge(&plan, &history, &versions, clocks)
}

fn creation_of_table(cluster: &Cluster) -> Option<Timestamp> {
    let mut directories = cluster.members.iter().filter_map(|member| Some(member.node()?.directory()));
    directories.find_map(|directory| Some(directory.created(directory.table_by_name(TABLE)?.descriptor.id)))
}

fn note_size(history: &History, versions: &Versions, report: &Report) {
    let found: usize = versions.values().map(BTreeMap::len).sum();
    report.event(format_args!(
        "judging {} writes, {} reads, {} scans and {} walks by {found} versions",
        history.writes.len(),
        history.reads.len(),
        history.scans.len(),
        history.walks.len()
    ));
}

/// Size of the near caches, in bytes: enough for all keys.
const NEAR_BYTES: usize = 1 << 20;

/// The clients, each with the scope in which it runs.
pub type Clients = Vec<(Scope, Client)>;

/// Connects a client, however long that takes.
pub async fn connect(addresses: &[String], options: Options) -> Client {
    loop {
        match Client::connect(addresses, options.clone()).await {
            Ok(client) => return client,
            Err(_) => sleep(Duration::from_millis(200)).await,
        }
    }
}

/// Repeats an admin request until it succeeds, or until it fails with `done` because an earlier attempt has succeeded.
pub async fn insist<T, F: Future<Output = Answered<T>>>(done: Reason, request: impl Fn() -> F) -> Result<(), String> {
    loop {
        match request().await.map(drop) {
            Err(error) if error.reason == Reason::InvalidRequest || error.kind() == Kind::Corrupt => {
                return Err(format!("a table cannot be changed: {error}"));
            }
            Err(error) if error.reason != done => sleep(Duration::from_millis(200)).await,
            _ => return Ok(()),
        }
    }
}

/// Waits until the cluster serves, then creates the clients and the tables.
pub async fn form(
    plan: &Plan,
    cluster: &mut Cluster,
    watch: &mut Watch,
    nemesis: &mut Nemesis,
    report: &Report,
) -> Result<Clients, String> {
    let mut clients = Vec::new();
    let addresses = cluster.addresses();
    let forming = Scope::current();
    let mut tasks = Vec::new();
    for id in 1..=plan.clients {
        let scope = Scope::start();
        cluster.network.place(scope, 100 + id);
        let addresses = addresses.clone();
        let near_cache_bytes = if plan.near { NEAR_BYTES } else { 0 };
        let options = Options { deadline: Duration::from_secs(5), near_cache_bytes, ..Options::default() };
        tasks.push((scope, scope.spawn(async move { connect(&addresses, options).await })));
    }
    let (nodes, shards, read_replicas) = (plan.nodes, plan.shards, plan.read_replicas);
    let (views, transactions, skew_ms) = (plan.views.clone(), plan.transactions.clone(), plan.skew_ms);
    let changes_names = plan.names.is_some();
    let moves_money = plan.money;
    let reporting = report.clone();
    let formed = forming.spawn(async move {
        for (scope, task) in tasks {
            let client = task.await.map_err(|error| error.to_string())?;
            clients.push((scope, client));
        }
        let client = clients[0].1.clone();
        loop {
            if client
                .admin()
                .status()
                .await
                .is_ok_and(|status| status.is_complete() && status.nodes.len() as u64 == nodes)
            {
                break;
            }
            sleep(Duration::from_millis(100)).await;
        }
        // After an unknown outcome the request is repeated. If the first request has succeeded, the repeat fails with
        // `TableExists`.
        let request = NewTable { read_replicas, ..NewTable::hash(TABLE, shards) };
        while let Err(error) = client.admin().create_table(request.clone()).await {
            match error.kind() {
                _ if error.reason == Reason::TableExists => break,
                _ if error.reason == Reason::NotEnoughNodes => sleep(Duration::from_millis(200)).await,
                Kind::Invalid | Kind::Corrupt => return Err(format!("the table cannot be created: {error}")),
                _ => sleep(Duration::from_millis(200)).await,
            }
        }
        if let Some(plan) = &views {
            views::stage::create_sources(&client, plan).await?;
            if plan.created_after.is_none() {
                views::stage::create_views(client.clone(), plan.clone(), reporting).await?;
            }
        }
        if let Some(plan) = &transactions {
            transactions::stage::create(&client, plan, skew_ms).await?;
        }
        if changes_names {
            names::create(&client).await?;
        }
        if moves_money {
            money::create(&client).await?;
        }
        Ok(clients)
    });
    let until = now() + FORMED_WITHIN;
    while !formed.is_finished() {
        nemesis.pass(cluster, watch, Duration::from_millis(50)).await;
        if now() >= until || !report.goes_on() {
            return Err(format!("the cluster does not form within {FORMED_WITHIN:?}"));
        }
    }
    report.event(format_args!("the cluster serves"));
    // In a run with carriers, the faults begin when the first shards have joined one.
    let until = now() + GATHERED_WITHIN;
    while plan.gather_after.is_some()
        && report.counted("shards that joined a carrier") == 0
        && now() < until
        && report.goes_on()
    {
        nemesis.pass(cluster, watch, Duration::from_millis(100)).await;
    }
    formed.await.map_err(|error| error.to_string())?
}

/// After the faults are repaired, waits until every node is ready and every shard has a leader.
pub async fn recover(
    cluster: &mut Cluster,
    watch: &mut Watch,
    nemesis: &mut Nemesis,
    report: &Report,
) -> Result<(), String> {
    let until = now() + RECOVERED_WITHIN;
    let mut next_reminder = now() + DRAINS_ENDED_EVERY;
    loop {
        if now() >= next_reminder {
            nemesis.end_drains(cluster);
            next_reminder = now() + DRAINS_ENDED_EVERY;
        }

        let nodes: Vec<_> = cluster.members.iter().map(|member| (member.id, member.node())).collect();
        let unready = nodes.iter().filter_map(|(id, node)| match node {
            Some(node) => {
                let ready = node.is_ready().and_then(|()| node.clock().check_uncontested());
                ready.err().map(|error| format!("node {id}: {error}"))
            }
            None => Some(format!("node {id} has not started")),
        });
        let mut problems: Vec<String> = unready.collect();
        let replicas: Vec<_> = nodes.iter().filter_map(|(_, node)| Some(node.as_ref()?.replicas().all())).collect();
        let shards: std::collections::BTreeSet<ShardId> = replicas.iter().flatten().map(|shard| shard.id()).collect();
        for shard in shards {
            let of_shard = replicas.iter().flatten().filter(|replica| replica.id() == shard);
            if !of_shard.clone().any(|replica| replica.group().status().is_leader()) {
                problems.push(format!("{shard} has no leader"));
            }
            // After a node has lost its disk, its shards lack a replica until new replicas have joined.
            if of_shard.count() < nodes.len().min(3) {
                problems.push(format!("{shard} lacks a replica"));
            }
        }
        if problems.is_empty() {
            report.event(format_args!("every node is ready"));
            return Ok(());
        }
        if now() >= until {
            let replicas = replica_states(cluster, |_| true);
            return Err(format!(
                "{RECOVERED_WITHIN:?} after all faults were repaired: {}{replicas}",
                problems.join("; ")
            ));
        }
        nemesis.pass(cluster, watch, Duration::from_millis(100)).await;
        if !report.goes_on() {
            return Ok(());
        }
    }
}

/// Checks that a repaired cluster answers every client at the first attempt.
async fn serve(clients: &Clients, history: &workload::Shared, report: &Report) -> Result<(), String> {
    for (scope, client) in clients {
        let (client, report) = (client.clone(), report.clone());
        let number = history.lock().writes.len();
        let served = scope.spawn(async move {
            let table = client.table(TABLE);
            for call in 0..FINAL_CALLS {
                let key = format!("final{call}");
                let written = table.put(key.clone(), format!("{number}")).await;
                let written = written.map_err(|error| format!("a healed cluster refuses a write: {error}"))?;
                let read = table.get(key).await.map_err(|error| format!("a healed cluster refuses a read: {error}"))?;
                let read = read.body.map(|found| found.timestamp);
                if read != Some(written.body.timestamp) {
                    return Err(format!("wrote version {:?} and read {read:?}", written.body.timestamp));
                }
                report.count("calls after the faults");
            }
            Ok(())
        });
        served.await.map_err(|error| error.to_string())??;
    }
    Ok(())
}

/// The state of the replicas of some shards, one line each.
pub fn replica_states(cluster: &Cluster, of: impl Fn(ShardId) -> bool) -> String {
    let mut text = String::new();
    for node in cluster.members.iter().filter_map(|member| member.node()) {
        for shard in node.replicas().all().into_iter().filter(|shard| of(shard.id())) {
            let (state, status, wanted) = (shard.state(), shard.group().status(), node.directory());
            let wanted = wanted.shard(shard.id()).map(|wanted| (wanted.epoch, wanted.merge, wanted.replicas.clone()));
            let (epoch, sealed_for) = (state.epoch, state.sealed_for);
            text += &format!(
                "\n{}, {}: {epoch}, sealed for {sealed_for:?}, {status:?}, desired {wanted:?}",
                node.id(),
                shard.id()
            );
        }
    }
    text
}

/// Waits until all replicas of each shard have equal content. Compares the stores directly first, then the checksums
/// that Trivet reports.
async fn converge(
    cluster: &mut Cluster,
    watch: &mut Watch,
    nemesis: &mut Nemesis,
    clients: &Clients,
    report: &Report,
) -> Result<(), String> {
    let until = now() + CONVERGED_WITHIN;
    loop {
        let mut contents: BTreeMap<ShardId, Vec<(u64, u32)>> = BTreeMap::new();
        for member in &cluster.members {
            let Some(node) = member.node() else { continue };
            for shard in node.replicas().all() {
                let sum = invariants::content(&**member.engine(), shard.id())?;
                contents.entry(shard.id()).or_default().push((member.id, sum));
            }
        }
        let unequal: Vec<_> = contents.iter().filter(|(_, sums)| sums.iter().any(|sum| sum.1 != sums[0].1)).collect();
        if unequal.is_empty() {
            break;
        }
        if now() >= until {
            let said = replica_states(cluster, |shard| unequal.iter().any(|(id, _)| **id == shard));
            return Err(format!("{CONVERGED_WITHIN:?} after the last write replicas differ: {unequal:?}{said}"));
        }
        nemesis.pass(cluster, watch, Duration::from_millis(100)).await;
        if !report.goes_on() {
            return Ok(());
        }
    }
    let (scope, client) = &clients[0];
    let client = client.clone();
    let checked = scope.spawn(async move {
        let tables = client.admin().tables().await.map_err(|error| error.to_string())?;
        for shard in tables.into_iter().flat_map(|table| table.shards) {
            loop {
                let sums = client.admin().checksum(shard.id).await;
                let sums = sums.map_err(|error| format!("no checksum of {}: {error}", shard.id))?;
                // A replica that moves between two nodes may be missing on both for a while.
                let absent = sums.replicas.iter().any(|replica| replica.content.is_err());
                if absent && now() < until {
                    sleep(Duration::from_millis(200)).await;
                } else if sums.equal {
                    break;
                } else {
                    return Err(format!("checksums of {} differ: {:?}", shard.id, sums.replicas));
                }
            }
        }
        Ok(())
    });
    checked.await.map_err(|error| error.to_string())?
}

/// Reads the history of every key.
async fn all_versions(plan: &Plan, clients: &Clients) -> Result<Versions, String> {
    let (scope, client) = &clients[0];
    let (client, keys) = (client.clone(), workload::all_keys(plan));
    let read = scope.spawn(async move {
        let table = client.table(TABLE);
        let mut versions: BTreeMap<Bytes, BTreeMap<Timestamp, Found>> = BTreeMap::new();
        for key in keys {
            let page = table.history(key.clone(), None, VERSIONS_MAX).await;
            let page = page.map_err(|error| format!("no history of {key:?}: {error}"))?;
            let rows = page.body.rows.into_iter();
            let found = rows.map(|row| (row.timestamp, Found { value: row.value, expires_ms: row.expires_ms }));
            versions.insert(key, found.collect());
        }
        Ok(versions)
    });
    read.await.map_err(|error| error.to_string())?
}
