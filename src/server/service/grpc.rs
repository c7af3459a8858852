//! The gRPC port: its services, its limits, and how it is opened and closed.

use std::future::{pending, ready};
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::Either;
use futures::stream::{self, FuturesUnordered, StreamExt};
use tokio::net::TcpListener;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::body::Body;
use tonic::codegen::http;
use tonic::service::{Routes, RoutesBuilder};
use tonic::transport::Server;
use tonic_health::ServingStatus;
use tonic_health::pb::health_server::HealthServer;
use tonic_health::server::{HealthReporter, HealthService};
use tower::{Service, service_fn};
use trivet_base::runtime::{self, Attempts, Clock, Instant, Task};
use trivet_base::types::{self, Limits};
use trivet_node::PeerService;
use trivet_node::security::TrustedProxies;
use trivet_wire as wire;
use trivet_wire::proto::queue::v1::leases_server::LeasesServer;
use trivet_wire::proto::queue::v1::queue_server::QueueServer;
use trivet_wire::proto::{DESCRIPTORS, v1};

use super::admin::{Table, View};
use super::apply::Apply;
use super::approval::Approval;
use super::auth::Auth;
use super::backup::Backup;
use super::cluster::Cluster;
use super::descriptors;
use super::edge::Edge;
use super::entry_point::EntryPoint;
use super::explain::{self, Explained};
use super::guard::guarded;
use super::in_process::InProcess;
use super::inbound::{SHORT_MESSAGE_BYTES_MAX, metered, request_bytes_max};
use super::kv::Kv;
use super::library::Library;
use super::link::Links;
use super::listen::{self, Connection, ConnectionSwitch, GrpcConnections};
use super::mirror::Mirror;
use super::orders::{self, Orders, OrdersRoutes};
use super::outbound::counted;
use super::parts::Caller;
use super::queue::Queues;
use super::queue_gauges;
use super::rule::Rule;
use super::serving::Serving;
use super::settings::Settings;
use super::zone::Zones;

/// Maximum number of concurrent unary calls and streams on one connection. Further ones wait at the client. A client
/// that does not pipeline its calls can need several hundred.
const STREAMS_PER_CONNECTION_MAX: u32 = 1_024;
/// Maximum number of calls on one connection that were cancelled before the node could accept them. Beyond it, the
/// HTTP/2 library closes the connection with all its other calls. While a node pauses, calls with short deadlines
/// expire and new ones take their places, so the limit is above that of concurrent calls.
const CANCELLED_STREAMS_MAX: usize = 4 * STREAMS_PER_CONNECTION_MAX as usize;
/// HTTP/2 flow-control windows: how many bytes a client may send on a stream and on a connection before the node has
/// read them. They are large enough that a pipelined stream does not have to wait, and they limit the memory that a
/// connection can use.
const STREAM_WINDOW_BYTES: u32 = 2 << 20;
const CONNECTION_WINDOW_BYTES: u32 = 4 << 20;
/// The largest HTTP/2 frame that is accepted. A few large frames cost less than many small ones.
const FRAME_BYTES_MAX: u32 = 256 << 10;
/// If a connection is silent for this long, the node sends a ping.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(10);
/// If the client does not answer the ping within this time, the connection is closed.
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long connections may take to end after they were aborted.
const ABORT_TIMEOUT: Duration = Duration::from_secs(1);

/// How long a closing port waits for handshakes before it asks all connections to end.
const HANDSHAKES_TIMEOUT: Duration = Duration::from_millis(500);
/// How long a stopping node serves connections that it has asked to end, and how often it looks whether they have.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(2);
const LEAVE_INTERVAL: Duration = Duration::from_millis(5);

/// The health name that says whether the node can answer reads at the level `any`.
const HEALTH_OF_ANY: &str = "trivet.level.any";
/// The health name that says whether the node is ready and its cluster accepts writes.
const HEALTH_OF_WRITES: &str = "trivet.writes";
/// The names under which health is reported: one for each service, and the empty name for the whole server.
const HEALTH_NAMES: [&str; 17] = [
    "",
    "trivet.v1.Kv",
    "trivet.v1.Table",
    "trivet.v1.View",
    "trivet.v1.Cluster",
    "trivet.v1.Rule",
    "trivet.v1.Auth",
    "trivet.v1.Approval",
    "trivet.v1.Backup",
    "trivet.v1.Link",
    "trivet.v1.Mirror",
    "trivet.v1.Zone",
    "trivet.v1.Settings",
    "trivet.v1.Apply",
    "trivet.orders.v1.Orders",
    "trivet.queue.v1.Queue",
    "trivet.queue.v1.Leases",
];

/// The parts of the gRPC port that serve load balancers.
#[derive(Clone)]
pub struct GrpcOptions {
    /// The proxies that may name their callers.
    pub proxies: TrustedProxies,
    /// Called for each call of grpc.health.v1.
    pub on_health_check: Arc<dyn Fn() + Send + Sync>,
}

/// The open gRPC port.
pub struct Grpc {
    address: SocketAddr,
    edge: Edge,
    connections: GrpcConnections,
    closing: CancellationToken,
    health: HealthReporter,
    routes: axum::Router,
    served: Task<()>,
}

impl Grpc {
    /// Starts to serve clients and other nodes on this listener. `entry_point` gives access to this node. The health
    /// service reports the node as not serving until [`Grpc::set_serving`] changes that.
    pub async fn serve(
        listener: TcpListener,
        entry_point: EntryPoint,
        limits: Limits,
        clock: Clock,
    ) -> io::Result<Grpc> {
        let options = GrpcOptions { proxies: TrustedProxies::default(), on_health_check: Arc::new(|| ()) };
        Grpc::serve_with(listener, entry_point, limits, clock, options).await
    }

    /// Like [`Grpc::serve`], for a node that may be behind a load balancer.
    pub async fn serve_with(
        listener: TcpListener,
        entry_point: EntryPoint,
        limits: Limits,
        clock: Clock,
        options: GrpcOptions,
    ) -> io::Result<Grpc> {
        let address = listener.local_addr()?;
        let edge = Edge::new(entry_point, limits, clock.clone());
        let health = HealthReporter::new();
        let keeper = edge.entry_point().node().and_then(|(node, _)| node.gatekeeper().cloned());
        let connections = GrpcConnections::new(keeper, descriptors::connections_max(), clock);
        let closing = CancellationToken::new();
        let incoming = listen::accept(listener, connections.clone(), closing.clone());

        let library = Library::new(edge.clone());
        spawn_background_tasks(&edge, &library);

        let routes = routes(&edge, &library, &health)?.prepare();
        let served =
            runtime::spawn(serve_port(incoming, connections.clone(), closing.clone(), routes.clone(), options));

        let routes = routes.into_axum_router();
        let grpc = Grpc { address, edge, connections, closing, health, routes, served };
        grpc.set_serving(false).await;
        Ok(grpc)
    }

    /// The address on which the port listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The services of this port, for calls that arrive at the HTTP port.
    pub(crate) fn in_process(&self) -> InProcess {
        InProcess::new(self.routes.clone(), self.edge.clone())
    }

    /// Sets whether grpc.health.v1 reports this node as serving.
    pub async fn set_serving(&self, serving: bool) {
        set_health(&self.health, serving).await;
        self.health().set_serving_any(serving).await;
        self.health().set_serving_writes(serving).await;
    }

    /// A handle to set what grpc.health.v1 reports.
    pub fn health(&self) -> Health {
        Health { reporter: self.health.clone(), connections: self.connections.clone() }
    }

    /// Closes the listening socket, sends GOAWAY on all connections, and serves their calls until they have ended, but
    /// only for a short time. gRPC clients and proxies then send new calls to other nodes, and no call fails. The
    /// streams of other nodes and of Rust clients continue.
    pub async fn stop_accepting(&self) {
        self.closing.cancel();
        let attempts = Attempts::within(self.edge.clock(), LEAVE_TIMEOUT, LEAVE_INTERVAL);
        attempts.poll(|| ready(self.connections.have_left()), |&have_left| have_left).await;
    }

    /// Refuses new calls and waits for those in flight, at most until `deadline`. Returns whether all calls were
    /// completed. The traffic between nodes continues.
    pub async fn drain(&self, deadline: Instant) -> bool {
        self.edge.drain(deadline).await
    }

    /// Closes the port. Asks the connections to end, and aborts those that are still open at `deadline`.
    pub async fn close(self, deadline: Instant) {
        self.edge.stopping().cancel();
        self.closing.cancel();

        let stop = self.served.abort_handle();
        let mut served = self.served;
        if runtime::timeout_at(deadline, &mut served).await.is_none() {
            self.connections.abort();
            if runtime::timeout(ABORT_TIMEOUT, &mut served).await.is_none() {
                stop.abort();
            }
        }
    }
}

/// Sets what grpc.health.v1 reports.
#[derive(Clone)]
pub struct Health {
    reporter: HealthReporter,
    connections: GrpcConnections,
}

impl Health {
    /// Asks the connected clients to connect again, so that a load balancer can give them another node.
    pub(crate) fn dismiss_clients(&self) {
        self.connections.dismiss_clients();
    }

    /// Sets whether this node is reported as serving.
    pub async fn set_serving(&self, serving: bool) {
        set_health(&self.reporter, serving).await;
    }

    /// Sets whether this node is reported as serving reads at the level `any`.
    pub async fn set_serving_any(&self, serving: bool) {
        self.reporter.set_service_status(HEALTH_OF_ANY, status(serving)).await;
    }

    /// Sets whether this node is reported as accepting writes.
    pub(crate) async fn set_serving_writes(&self, serving: bool) {
        self.reporter.set_service_status(HEALTH_OF_WRITES, status(serving)).await;
    }
}

/// Starts the tasks that run until the service begins to stop.
fn spawn_background_tasks(edge: &Edge, library: &Library) {
    runtime::spawn({
        let edge = edge.clone();
        async move {
            edge.stopping().run_until_cancelled(edge.processor().watch(|wait| edge.entry_point().note_wait(wait))).await
        }
    });
    runtime::spawn({
        let edge = edge.clone();
        async move { edge.stopping().run_until_cancelled(edge.answers().watch()).await }
    });

    runtime::spawn({
        let library = library.clone();
        async move { library.edge().stopping().run_until_cancelled(queue_gauges::report(&library)).await }
    });
    runtime::spawn({
        let library = library.clone();
        async move { library.edge().stopping().run_until_cancelled(orders::run_in_background(&library)).await }
    });
}

fn status(serving: bool) -> ServingStatus {
    if serving { ServingStatus::Serving } else { ServingStatus::NotServing }
}

/// Serves the connections of the port until it is closed and they have ended.
async fn serve_port(
    mut incoming: ReceiverStream<io::Result<Connection>>,
    connections: GrpcConnections,
    closing: CancellationToken,
    routes: Routes,
    options: GrpcOptions,
) {
    let mut closed = pin!(async {
        closing.cancelled().await;
        runtime::sleep(HANDSHAKES_TIMEOUT).await;
    });

    let mut served = FuturesUnordered::new();
    loop {
        tokio::select! {
            () = &mut closed => break,
            Some(()) = served.next() => {}
            connection = incoming.next() => match connection {
                Some(Ok(connection)) => served.push(serve_connection(connection, routes.clone(), options.clone())),
                Some(Err(error)) => tracing::debug!(%error, "cannot accept a connection"),
                // The port is closed, and the last handshake has ended.
                None => break,
            },
        }
    }

    drop(incoming);
    connections.dismiss_all();
    while served.next().await.is_some() {}
}

/// Serves one connection until it ends. It gets a server of its own, because tonic sends GOAWAY only on all connections
/// of a server, when the stream of its connections ends.
async fn serve_connection(connection: Connection, mut routes: Routes, options: GrpcOptions) {
    let switch = ConnectionSwitch::of(&connection);
    let until_dismissed = stream::pending().take_until(switch.dismissed());
    let incoming = stream::once(ready(io::Result::Ok(connection))).chain(until_dismissed);

    // The routes are always ready, so they need not be polled before a call.
    let service = service_fn(move |request| match arrive(request, &switch, &options) {
        Ok(request) => Either::Left(routes.call(request)),
        Err(error) => Either::Right(ready(Ok(wire::to_status(&error).into_http()))),
    });
    if let Err(error) = server().serve_with_incoming_shutdown(service, incoming, pending()).await {
        tracing::error!(%error, "a connection of the gRPC port cannot be served");
    }
}

/// Admits each request before it is routed. Replaces the address of a trusted proxy by that of its caller.
fn arrive(
    request: http::Request<Body>,
    switch: &ConnectionSwitch,
    options: &GrpcOptions,
) -> types::Result<http::Request<Body>> {
    let (mut parts, body) = request.into_parts();
    switch.admit_call(parts.uri.path(), &parts.headers)?;
    if parts.uri.path() == "/grpc.health.v1.Health/Check" {
        (options.on_health_check)();
    }

    if let Some(caller) = parts.extensions.get_mut::<Caller>() {
        let forwarded_for = parts.headers.get_all(TrustedProxies::HEADER).iter().map(http::HeaderValue::as_bytes);
        if let Some(peer) = options.proxies.caller(&caller.peer, forwarded_for) {
            caller.peer = Arc::new(peer);
        }
    }
    Ok(http::Request::from_parts(parts, body))
}

async fn set_health(reporter: &HealthReporter, serving: bool) {
    for name in HEALTH_NAMES {
        reporter.set_service_status(name, status(serving)).await;
    }
}

fn server() -> Server {
    Server::builder()
        .max_concurrent_streams(STREAMS_PER_CONNECTION_MAX)
        .http2_max_pending_accept_reset_streams(Some(CANCELLED_STREAMS_MAX))
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .max_frame_size(FRAME_BYTES_MAX)
        .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
        .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT))
}

/// The services on the network of a simulation: all except approvals, orders, queues, health and reflection.
pub fn services(entry_point: EntryPoint, limits: Limits, clock: Clock) -> Routes {
    core_services(&Library::new(Edge::new(entry_point, limits, clock))).routes()
}

/// Wraps a service: limits the memory of its messages, adds reasons to its errors, and refuses the calls that the node
/// cannot judge.
macro_rules! bounded {
    ($edge:expr, $service:expr) => {
        counted(
            $edge.clone(),
            Serving {
                service: Explained(metered(
                    $service
                        .max_decoding_message_size(request_bytes_max($edge.limits()))
                        .max_encoding_message_size(wire::RESPONSE_BYTES_MAX),
                    $edge.clone(),
                )),
                node: $edge.entry_point().node().map(|(node, _)| node.clone()),
            },
        )
    };
}

fn core_services(library: &Library) -> RoutesBuilder {
    let edge = library.edge();
    let mut routes = Routes::builder();
    routes
        .add_service(bounded!(edge, v1::kv_server::KvServer::new(Kv::new(library.clone()))))
        .add_service(bounded!(edge, v1::table_server::TableServer::new(Table::new(edge.clone()))))
        .add_service(bounded!(edge, v1::view_server::ViewServer::new(View::new(edge.clone()))))
        .add_service(bounded!(edge, v1::cluster_server::ClusterServer::new(Cluster::new(edge.clone()))))
        .add_service(bounded!(edge, v1::apply_server::ApplyServer::new(Apply(edge.clone()))))
        .add_service(bounded!(edge, v1::link_server::LinkServer::new(Links(edge.clone()))))
        .add_service(bounded!(edge, v1::mirror_server::MirrorServer::new(Mirror(edge.clone()))))
        .add_service(bounded!(edge, v1::auth_server::AuthServer::new(Auth(edge.clone()))))
        .add_service(bounded!(edge, v1::backup_server::BackupServer::new(Backup(edge.clone()))))
        .add_service(bounded!(edge, v1::zone_server::ZoneServer::new(Zones(edge.clone()))))
        .add_service(bounded!(edge, v1::settings_server::SettingsServer::new(Settings(edge.clone()))))
        .add_service(bounded!(edge, v1::rule_server::RuleServer::new(Rule::new(edge.clone()))));

    if let Some((node, _)) = edge.entry_point().node() {
        routes.add_service(PeerService::server(node.clone()));
    }
    routes
}

fn routes(edge: &Edge, library: &Library, health: &HealthReporter) -> io::Result<Routes> {
    let reflection = || {
        tonic_reflection::server::Builder::configure()
            .register_encoded_file_descriptor_set(DESCRIPTORS)
            .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
    };
    let health = HealthServer::new(HealthService::from_health_reporter(health.clone()));
    let reflection_v1 = reflection().build_v1().map_err(io::Error::other)?;
    let reflection_v1alpha = reflection().build_v1alpha().map_err(io::Error::other)?;

    let mut routes = core_services(library);
    routes
        .add_service(bounded!(edge, v1::approval_server::ApprovalServer::new(Approval(edge.clone()))))
        .add_service(bounded!(edge, OrdersRoutes::new(Orders(library.clone()))))
        .add_service(bounded!(edge, QueueServer::new(Queues(library.clone()))))
        .add_service(bounded!(edge, LeasesServer::new(Queues(library.clone()))))
        .add_service(health.max_decoding_message_size(SHORT_MESSAGE_BYTES_MAX))
        .add_service(reflection_v1.max_decoding_message_size(SHORT_MESSAGE_BYTES_MAX))
        .add_service(reflection_v1alpha.max_decoding_message_size(SHORT_MESSAGE_BYTES_MAX));

    // The guard wraps all routes, so no service can be added without it.
    let routes = routes.routes().into_axum_router().fallback(explain::unknown_service);
    Ok(Routes::from(match edge.entry_point().node() {
        Some((node, _)) => guarded(routes, node, edge),
        None => routes,
    }))
}

#[cfg(test)]
mod tests;
