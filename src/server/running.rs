//! A node in this process. Its parts are started one after the other and stopped in the opposite order.

use std::io;
use std::net::SocketAddr;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use tokio::net::TcpListener;
use trivet_base::runtime::{self, Attempts, Clock, Task};
use trivet_control::Control;
use trivet_node::membership::{Bootstrap, Identity};
use trivet_node::security::{SecurityOptions, TrustedProxies};
use trivet_node::{Node, NodeOptions, ProcessorTime, Processors, check_upgrade};
use trivet_raft as raft;
use trivet_storage::{self as storage, Engine, LogWriter, Rocks};

use super::config::{self, Config};
use super::links::RunnerSupervisor;
use super::readiness::{Readiness, check_node};
use super::settings::LiveSettings;
use super::settings::effects::{scrub, sizes};
use super::{ConfigError, Error, damaged_store, memory_budget, metrics};
use crate::ops::{self, Balancing, Checks, Endpoints, Http, Recorder};
use crate::rest::Gateway;
use crate::service::{EntryPoint, Grpc, GrpcOptions, Health, descriptors};

/// How often the gauges of storage and memory are updated.
const STORAGE_INTERVAL: Duration = Duration::from_secs(5);
/// How long connections may take to close after all calls were answered. The node then aborts the remaining ones,
/// because they may carry endless streams, such as those of other nodes.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);
/// How long [`Running::stop`] waits for tasks that still use the storage. After that, it returns without closing the
/// storage.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);
const RELEASE_INTERVAL: Duration = Duration::from_millis(5);

/// Both ports, bound but not served yet. Tests bind the ports of all nodes first, so that each node can be given the
/// addresses of the others.
pub struct Listeners {
    grpc: TcpListener,
    http: TcpListener,
}

impl Listeners {
    /// Binds the ports of a configuration.
    pub async fn bind(config: &Config) -> Result<Listeners, Error> {
        let grpc = listen("gRPC", &config.listen).await?;
        let http = listen("HTTP", &config.http).await?;
        Ok(Listeners { grpc, http })
    }

    /// The address of the gRPC port.
    pub fn grpc_addr(&self) -> io::Result<SocketAddr> {
        self.grpc.local_addr()
    }

    /// The address of the HTTP port.
    pub fn http_addr(&self) -> io::Result<SocketAddr> {
        self.http.local_addr()
    }
}

async fn listen(purpose: &'static str, address: &str) -> Result<TcpListener, Error> {
    let mut bound = TcpListener::bind(address).await;
    // `[::]` means every address of both families, also on a machine whose kernel has no IPv6.
    if let (Err(error), Some(port)) = (&bound, address.strip_prefix("[::]:"))
        && error.raw_os_error() == Some(rustix::io::Errno::AFNOSUPPORT.raw_os_error())
    {
        bound = TcpListener::bind(format!("0.0.0.0:{port}")).await;
    }

    bound.map_err(|error| {
        let why = match error.kind() {
            io::ErrorKind::AddrInUse => {
                "the port is in use, perhaps by another process of this node: stop it, or choose another port".into()
            }
            io::ErrorKind::PermissionDenied => "permission denied: choose port 1024 or higher".into(),
            io::ErrorKind::AddrNotAvailable => "this machine does not have this address: choose one of its own".into(),
            _ => error.to_string(),
        };
        Error::Listen { purpose, address: address.to_owned(), why }
    })
}

/// A node that runs in this process.
pub struct Running {
    config: Config,
    settings: Arc<LiveSettings>,
    clock: Clock,
    ready: Readiness,
    http: Http,
    grpc: Grpc,
    node: Arc<Node>,
    writer: LogWriter,
    storage: Arc<Rocks>,
    watching: Task<()>,
}

/// Starts a node. Returns when both ports are served. The node may need more time until it is ready for requests (see
/// [`Running::ready`]).
pub async fn start(config: Config) -> Result<Running, Error> {
    let listeners = Listeners::bind(&config).await?;
    start_on(config, listeners).await
}

/// Like [`start`], on ports that are already bound.
pub async fn start_on(config: Config, listeners: Listeners) -> Result<Running, Error> {
    super::instructions::check_processor()?;

    let Listeners { grpc, http } = listeners;
    let grpc_addr = grpc.local_addr().map_err(system_error("the gRPC port has no address"))?;
    let http_addr = http.local_addr().map_err(system_error("the HTTP port has no address"))?;
    let address = reachable(&config.advertise, &config.advertise, grpc_addr.port());
    let http_address = reachable(&config.http, &config.advertise, http_addr.port());

    let clock = Clock::steady();
    let security = config.security(&clock)?;
    let proxies = TrustedProxies::parse(&config.trusted_proxies)
        .map_err(|why| ConfigError { problems: vec![format!("trusted_proxies: {why}")] })?;

    let recorder = Recorder::install();
    metrics::declare();
    memory_budget::apply(&config);

    // The HTTP port serves before the storage opens, so that probes can follow a slow start.
    let live = Checks::new();
    let ready = Readiness::default();
    ready.fail("storage", "the storage is being opened");
    // The other checks do not exist until the node does.
    ready.fail("started", "the node is starting");
    let title = format!("trivet {} · node {} · gRPC {address}", env!("CARGO_PKG_VERSION"), config.id.0);
    let endpoints = Endpoints {
        title,
        recorder: recorder.clone(),
        live: live.clone(),
        ready: ready.all.clone(),
        certificates: security.as_ref().map(|security| security.certificates.clone()),
        hosts: config.console_hosts(),
    };
    let balancing =
        Balancing { ready_for_any: ready.any.clone(), probes: ready.probes.clone(), proxies: proxies.clone() };
    let http = Http::serve_node(http, endpoints, balancing, ready.writes.clone())
        .map_err(system_error("the HTTP port cannot be served"))?;

    let options_for = |store: &dyn Engine| {
        node_options(&config, address.clone(), http_address.clone(), security.clone(), store, &clock)
    };
    if let Some(earlier) = with_storage(&config, Rocks::inspect_earlier).await? {
        check_upgrade(&options_for(&*earlier)?, earlier).await?;
    }

    let engine = with_storage(&config, Rocks::open).await?;
    ready.require("storage", || Ok(()));
    let started_node = Arc::new(OnceLock::new());
    let writer = LogWriter::start_with(engine.clone(), damaged_store::fatal_hook(&config, started_node.clone()))?;

    let options = options_for(&*engine)?;
    // If the node does not start, stop the writer. Otherwise the writer's thread would still hold the store, and close
    // it only while the process is exiting.
    let started = Node::start_as(config.join_as, options, engine.clone(), writer.clone()).await;
    let node = started.inspect_err(|_| writer.stop())?;
    started_node.get_or_init(|| Arc::downgrade(&node));

    let control = Control::start(node.clone());
    if let Some(keeper) = node.gatekeeper() {
        http.identify_with(keeper, &control);
    }
    super::security::report(&node);
    super::monitoring::start(&config, &node, &control, &recorder);
    let settings = LiveSettings::start(&config, &node);
    check_node(&live, &ready, &node);
    let rendered = recorder.clone();
    http.mount(crate::console::start(&node, &control, move || rendered.render()));

    let entry_point = EntryPoint::Node(node.clone(), control);
    let on_health_check = probe_recorder(ready.clone(), clock.clone());
    let grpc =
        Grpc::serve_with(grpc, entry_point, config.limits, clock.clone(), GrpcOptions { proxies, on_health_check })
            .await
            .map_err(system_error("the gRPC port cannot be served"))?;
    http.serve_data(Gateway::new(grpc.in_process(), http_addr, config.http_data, config.http_public_tables.clone()));

    ready.require("started", || Ok(()));
    let watching =
        runtime::spawn(watch(recorder, ready.clone(), grpc.health(), Arc::downgrade(&node), Arc::downgrade(&engine)));
    tracing::info!(node = config.id.0, grpc = %grpc_addr, http = %http_addr, data = %config.data.display(), "serving");
    Ok(Running { config, settings, clock, ready, http, grpc, node, writer, storage: engine, watching })
}

/// Converts an error of the operating system. `what` says what has failed.
fn system_error(what: &'static str) -> impl FnOnce(io::Error) -> Error {
    move |source| Error::System { what: what.to_owned(), source }
}

fn node_options(
    config: &Config,
    address: String,
    http_address: String,
    security: Option<SecurityOptions>,
    engine: &dyn Engine,
    clock: &Clock,
) -> Result<NodeOptions, Error> {
    Ok(NodeOptions {
        id: config.id,
        address,
        http_address,
        zone: config.zone.clone(),
        bootstrap: bootstrap(config, engine)?,
        timers: timers(config),
        log: raft::LogBounds::default(),
        limits: config.limits,
        replace_lost_after: Duration::from_millis(config.timers.replace_lost_ms),
        sizes: sizes(config),
        scrub: scrub(config),
        processors: Some(processors(config)),
        security,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        clock: clock.clone(),
    })
}

/// Records each call of grpc.health.v1 that finds the node ready, like a probe of /readyz.
fn probe_recorder(ready: Readiness, clock: Clock) -> Arc<dyn Fn() + Send + Sync> {
    Arc::new(move || {
        if ready.all.pass() {
            ready.probes.note(clock.now());
        }
    })
}

impl Running {
    /// The address of the gRPC port.
    pub fn grpc_addr(&self) -> SocketAddr {
        self.grpc.address()
    }

    /// The address of the HTTP port.
    pub fn http_addr(&self) -> SocketAddr {
        self.http.address()
    }

    /// The member of the cluster behind the ports.
    pub fn node(&self) -> &Arc<Node> {
        &self.node
    }

    /// The checks that must all pass for /readyz to return 200.
    pub fn ready(&self) -> &Checks {
        &self.ready.all
    }

    /// Starts the link runner, if the configuration has one.
    pub(super) fn start_link_runner(&self) -> Option<RunnerSupervisor> {
        let endpoint = reachable(&self.config.advertise, &self.config.advertise, self.grpc_addr().port());
        self.config.links.is_on().then(|| RunnerSupervisor::start(&self.config, &endpoint, self.clock.clone()))
    }

    /// Stops the node in order: it reports that it is not ready, gives load balancers time to notice that, and
    /// transfers its leaderships while it still serves. Then it sends its callers away, completes the calls in flight,
    /// closes the ports and makes everything durable. Returns when the storage is closed, so that the directory can be
    /// opened again.
    pub async fn stop(self) {
        let Running { config: _, settings, clock, ready, http, grpc, node, writer, storage, watching } = self;
        let config = settings.effective();
        ready.fail("stopping", "the node is stopping");
        watching.abort();
        grpc.set_serving(false).await;

        let has_failed = node.fatal().borrow().is_some();
        let delay_ms = config.timers.stop_delay_ms;
        if delay_ms > 0 && !has_failed && ready.probes.are_regular(clock.now()) {
            tracing::info!("serving for {delay_ms} ms more (timers.stop_delay_ms), until load balancers have noticed");
            runtime::sleep(Duration::from_millis(delay_ms)).await;
        }

        // The gRPC port still accepts calls during the handover.
        node.handover().hand_over().await;
        if !has_failed {
            grpc.stop_accepting().await;
        }
        let drain = Duration::from_millis(config.timers.drain_ms);
        if !grpc.drain(clock.now() + drain).await {
            tracing::warn!(
                "some calls did not finish within {} ms (timers.drain_ms) and are aborted",
                config.timers.drain_ms
            );
        }

        node.stop().await;
        grpc.close(clock.now() + CLOSE_TIMEOUT).await;
        let stopped = writer.clone();
        if runtime::spawn_blocking(move || stopped.stop()).await.is_err() {
            tracing::error!("the log writer did not stop cleanly");
        }

        http.close().await;
        drop((node, writer, ready));
        release(storage, &clock).await;
    }
}

/// Waits until no task uses the storage, then closes it.
async fn release(storage: Arc<Rocks>, clock: &Clock) {
    let mut attempts = Attempts::within(clock, RELEASE_TIMEOUT, RELEASE_INTERVAL);
    while Arc::strong_count(&storage) > 1 {
        if !attempts.wait_for_next().await {
            tracing::warn!(
                "the storage was not closed in time, because {} tasks still use it; no acknowledged write is lost",
                Arc::strong_count(&storage) - 1
            );
            return;
        }
    }

    // Closing writes to the disk, so it runs on a thread for blocking work.
    if runtime::spawn_blocking(move || drop(storage)).await.is_err() {
        tracing::error!("the storage was not closed cleanly; no acknowledged write is lost");
    }
}

/// Returns the address at which others reach a port. Port 0 is replaced by the bound port. A host that means "every
/// address" is replaced by the advertised host.
fn reachable(text: &str, advertise: &str, bound_port: u16) -> String {
    let host_of = |text: &str| text.rsplit_once(':').map_or_else(|| text.to_owned(), |(host, _)| host.to_owned());
    let unspecified = trivet_base::types::split_address(text).is_ok_and(|(host, _)| config::is_unspecified(host));
    let host = host_of(if unspecified { advertise } else { text });
    match trivet_base::types::split_address(text) {
        Ok((_, port)) if port != 0 => format!("{host}:{port}"),
        _ => format!("{host}:{bound_port}"),
    }
}

/// Creates the data directory if it is missing, and opens its store with `open`.
async fn with_storage<T: Send + 'static>(
    config: &Config,
    open: fn(&storage::Options) -> storage::Result<T>,
) -> Result<T, Error> {
    let mut options = storage::Options::new(config.data.join(storage::STORE));
    // The configuration limits these sizes, so the shifts cannot overflow.
    options.block_cache_bytes = (config.block_cache_mb as usize) << 20;
    options.row_cache_bytes = (config.row_cache_mb as usize) << 20;
    options.write_buffer_bytes = (config.write_buffer_mb as usize) << 20;
    options.open_files_max = options.open_files_max.min(descriptors::table_files_max());
    options.node = config.id.0;

    let data = config.data.clone();
    let opened = runtime::spawn_blocking(move || {
        create_private(&data).and_then(|()| create_private(&data.join(storage::STORE))).map_err(|source| {
            let hint = match source.kind() {
                io::ErrorKind::ReadOnlyFilesystem => " (under systemd, add it to ReadWritePaths)",
                _ => "",
            };
            Error::System { what: format!("the data directory {} cannot be created{hint}", data.display()), source }
        })?;
        Ok(open(&options)?)
    });
    opened.await.map_err(|error| Error::System {
        what: "storage cannot be opened".into(),
        source: io::Error::other(error.to_string()),
    })?
}

/// Creates a directory that only its owner may enter. An existing directory keeps the mode that the operator chose.
fn create_private(path: &Path) -> io::Result<()> {
    path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(path)
}

/// Decides how the node becomes a member of a cluster. If the data directory already belongs to a cluster, neither
/// `found` nor `join` is needed.
fn bootstrap(config: &Config, engine: &dyn Engine) -> Result<Bootstrap, Error> {
    if let Some(addresses) = damaged_store::addresses_to_rejoin(config) {
        return Ok(Bootstrap::Join { addresses });
    }
    if !config.found.is_empty() {
        return Ok(Bootstrap::Found { peers: config.founders() });
    }

    if config.join.is_empty() && Identity::load(engine)?.is_none() {
        let problem = format!(
            "configuration: {} does not belong to a cluster yet: use --found to create one, or --join to join one",
            config.data.display()
        );
        return Err(Error::Config(ConfigError { problems: vec![problem] }));
    }
    Ok(Bootstrap::Join { addresses: config.join.clone() })
}

fn processors(config: &Config) -> Processors {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let threads = u32::try_from(config.workers(cores)).unwrap_or(u32::MAX);
    let read = || {
        let ops::ProcessorTime { cores, used_ms, idle_ms, all_ms } = ops::processor_time()?;
        Some(ProcessorTime { cores, used_ms, idle_ms, all_ms })
    };
    Processors { threads, read }
}

fn timers(config: &Config) -> raft::Timers {
    let timers = &config.timers;
    raft::Timers {
        heartbeat: Duration::from_millis(timers.heartbeat_ms),
        election_min: Duration::from_millis(timers.election_min_ms),
        election_max: Duration::from_millis(timers.election_max_ms),
    }
}

/// Keeps grpc.health.v1 equal to /readyz, adds histogram samples to their buckets, and updates the gauges of sizes.
async fn watch(recorder: Recorder, ready: Readiness, health: Health, node: Weak<Node>, storage: Weak<Rocks>) {
    let note = async {
        // `gauges` reads from the file system, so it runs on a thread for blocking work.
        while let Some(engine) = storage.upgrade()
            && let Ok(gauges) = runtime::spawn_blocking(move || engine.gauges()).await
        {
            for (name, value) in gauges {
                ::metrics::gauge!(name).set(value);
            }
            memory_budget::maintain();
            runtime::sleep(STORAGE_INTERVAL).await;
        }
    };
    tokio::join!(ready.publish(health, node), note, recorder.fold_samples());
}
