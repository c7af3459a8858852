//! The HTTP port: metrics, health checks, and a page that lists them. The console and the data routes are added once the
//! node has started.
//!
//! `listener` accepts the connections, and `guard` checks each request.
//!
//! A probe needs only the status of a health check, 200 or 503. For people, the body names the failed checks. With
//! `?verbose` it lists every check as JSON.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::extract::{RawQuery, Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Json, Router};
use parking_lot::RwLock;
use serde_json::{Map, Value, json};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;
use trivet_base::runtime::{self, Clock, Task};
use trivet_control::Control;
use trivet_node::security::{Certificates, Gatekeeper, TrustedProxies};

use super::connections::HttpConnections;
use super::guard::{HttpGuard, guarded};
use super::listener::{BoundedListener, Visitor};
use super::{Checks, Probes, Recorder};
use crate::rest::Gateway;

/// How long the port waits for responses in flight when it closes.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// The content served by the HTTP port.
#[derive(Clone)]
pub struct Endpoints {
    /// The first line of the page. It identifies the node.
    pub title: String,
    /// The source of /metrics.
    pub recorder: Recorder,
    /// Whether the process works. /livez returns 503 if a check fails.
    pub live: Checks,
    /// Whether the node can serve requests. /readyz returns 503 if a check fails.
    pub ready: Checks,
    /// The node's certificate; `None` without TLS.
    pub certificates: Option<Arc<Certificates>>,
    /// The host names under which the console answers without TLS, besides `localhost`.
    pub hosts: Vec<String>,
}

/// The parts of the HTTP port that serve load balancers.
#[derive(Clone)]
pub struct Balancing {
    /// The checks of /readyz?level=any: whether the node can answer reads from its own replicas.
    pub ready_for_any: Checks,
    /// Records the probes of /readyz that pass.
    pub probes: Probes,
    /// The proxies that may name their callers.
    pub proxies: TrustedProxies,
}

/// A running HTTP port.
pub struct Http {
    address: SocketAddr,
    closing: CancellationToken,
    served: Task<()>,
    connections: Arc<HttpConnections>,
    pages: MountedRoutes,
    guard: Arc<HttpGuard>,
}

/// Further routes, which exist only once the node has started.
type MountedRoutes = Arc<OnceLock<Router>>;

impl Http {
    /// Serves HTTP on this listener until [`Http::close`] is called.
    pub fn serve(listener: TcpListener, endpoints: Endpoints) -> io::Result<Http> {
        let ready_for_any = endpoints.ready.clone();
        let balancing = Balancing { ready_for_any, probes: Probes::default(), proxies: TrustedProxies::default() };
        Http::serve_with(listener, endpoints, balancing)
    }

    /// Like [`Http::serve`], for a node that may be behind a load balancer.
    pub fn serve_with(listener: TcpListener, endpoints: Endpoints, balancing: Balancing) -> io::Result<Http> {
        let writes = endpoints.ready.clone();
        Http::serve_node(listener, endpoints, balancing, writes)
    }

    /// Like [`Http::serve_with`], with the checks of /readyz?writes.
    pub(crate) fn serve_node(
        listener: TcpListener,
        endpoints: Endpoints,
        balancing: Balancing,
        writes: Checks,
    ) -> io::Result<Http> {
        let address = listener.local_addr()?;
        let closing = CancellationToken::new();
        let signal = closing.clone().cancelled_owned();
        let bounded = BoundedListener::new(listener, endpoints.certificates.clone());
        let connections = bounded.connections();

        let pages = MountedRoutes::default();
        let tls = endpoints.certificates.is_some();
        let hosts = endpoints.hosts.clone();
        let proxies = balancing.proxies.clone();
        let guard = Arc::new(HttpGuard { tls, hosts, proxies, node: OnceLock::new(), gateway: RwLock::new(None) });
        let routes = guarded(router(endpoints, balancing, writes, pages.clone()), guard.clone());

        let serve = axum::serve(bounded, routes.into_make_service_with_connect_info::<Visitor>())
            .with_graceful_shutdown(signal);
        let served = runtime::spawn(async move {
            if let Err(error) = serve.await {
                tracing::error!(%error, "the HTTP port has failed: metrics and health checks are unavailable until the node is restarted");
            }
        });

        Ok(Http { address, closing, served, connections, pages, guard })
    }

    /// Lets the port identify its callers. Until then, a port with TLS answers only probes.
    pub fn identify_with(&self, keeper: &Arc<Gatekeeper>, control: &Arc<Control>) {
        let _ = self.guard.node.set((Arc::downgrade(keeper), Arc::downgrade(control)));
    }

    /// Serves these routes too. Only the first call has an effect.
    pub fn mount(&self, pages: Router) {
        let _ = self.pages.set(pages.fallback(not_found));
    }

    /// Serves the data routes until the port closes.
    pub(crate) fn serve_data(&self, gateway: Gateway) {
        *self.guard.gateway.write() = Some(Arc::new(gateway));
    }

    /// The address that the port listens on.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Closes the port. Responses in flight get a short time to finish, and then their connections are closed.
    pub async fn close(mut self) {
        self.closing.cancel();
        // A connection that stays open must not keep the node alive.
        *self.guard.gateway.write() = None;
        if runtime::timeout(CLOSE_TIMEOUT, &mut self.served).await.is_some() {
            return;
        }

        // Each connection has a task of its own, and its request holds the node.
        self.connections.close_all();
        let stop = self.served.abort_handle();
        if runtime::timeout(CLOSE_TIMEOUT, self.served).await.is_none() {
            stop.abort();
        }
    }
}

async fn not_found() -> Response {
    (StatusCode::NOT_FOUND, "not found; see / for the valid paths\n").into_response()
}

fn router(endpoints: Endpoints, balancing: Balancing, writes: Checks, pages: MountedRoutes) -> Router {
    Router::new()
        .route("/", get(page))
        .route("/metrics", get(metrics))
        .route("/livez", get(|State(e): State<Arc<Endpoints>>, RawQuery(query)| async move { health(&e.live, query) }))
        .route(
            "/readyz",
            get(|State(e): State<Arc<Endpoints>>, RawQuery(query)| async move {
                readiness(&e.ready, &writes, &balancing, query)
            }),
        )
        .fallback(|request: Request| async move {
            match pages.get() {
                Some(pages) => pages.clone().oneshot(request).await.into_response(),
                None => not_found().await,
            }
        })
        .with_state(Arc::new(endpoints))
}

async fn page(State(endpoints): State<Arc<Endpoints>>, headers: HeaderMap) -> Response {
    if headers.get(header::ACCEPT).is_some_and(|accept| accept.as_bytes().starts_with(b"text/html")) {
        return Redirect::temporary("console/").into_response();
    }

    format!(
        "{}\n\n\
         /metrics          Prometheus metrics\n\
         /livez            200 if the process works, else 503\n\
         /readyz           200 if the node is ready for requests, else 503\n\
         /readyz?level=any 200 if the node can answer reads at the level any, also without a quorum\n\
         /readyz?writes    200 if the node is ready and its cluster accepts writes, unlike a mirror\n\
         /livez?verbose    result of every check, as JSON (also /readyz?verbose)\n\n\
         A browser shows the console here. GET /openapi.json describes the routes for data and administration.\n\
         gRPC has another port.\n",
        endpoints.title
    )
    .into_response()
}

async fn metrics(State(endpoints): State<Arc<Endpoints>>) -> Response {
    // `version` is the version of the Prometheus text format.
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], endpoints.recorder.render()).into_response()
}

/// Whether a query has this parameter, with or without a value.
fn has_parameter(query: Option<&str>, name: &str) -> bool {
    query.is_some_and(|query| query.split('&').any(|word| word.split('=').next() == Some(name)))
}

fn readiness(ready: &Checks, writes: &Checks, balancing: &Balancing, query: Option<String>) -> Response {
    let checks = match query.as_deref() {
        query if has_parameter(query, "writes") => writes,
        Some(query) if query.split('&').any(|word| word == "level=any") => &balancing.ready_for_any,
        _ => ready,
    };

    let response = health(checks, query);
    if response.status().is_success() {
        balancing.probes.note(Clock::system().now());
    }
    response
}

fn health(checks: &Checks, query: Option<String>) -> Response {
    let findings = checks.run();
    let failed: Vec<_> = findings.iter().filter(|finding| finding.problem.is_some()).collect();
    let status = if failed.is_empty() { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };

    if has_parameter(query.as_deref(), "verbose") {
        let entry = |problem: &Option<String>| match problem {
            None => json!({ "ok": true }),
            Some(problem) => json!({ "ok": false, "problem": problem }),
        };
        let named: Map<String, Value> =
            findings.iter().map(|finding| (finding.name.to_owned(), entry(&finding.problem))).collect();
        return (status, Json(json!({ "ok": failed.is_empty(), "checks": named }))).into_response();
    }

    if failed.is_empty() {
        return (status, "ok\n").into_response();
    }
    let lines: String =
        failed.iter().map(|f| format!("{}: {}\n", f.name, f.problem.as_deref().unwrap_or_default())).collect();
    (status, lines).into_response()
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;

    use super::*;

    async fn start() -> (Http, Checks) {
        let ready = Checks::new();
        let endpoints = Endpoints {
            certificates: None,
            hosts: Vec::new(),
            title: "trivet node 7".into(),
            recorder: Recorder::install(),
            live: Checks::new(),
            ready: ready.clone(),
        };
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        (Http::serve(listener, endpoints).expect("it serves"), ready)
    }

    async fn ask(http: &Http, path: &str) -> (u16, String) {
        let mut stream = TcpStream::connect(http.address()).await.expect("it listens");
        let request = format!("GET {path} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.expect("it reads");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await.expect("it answers text");
        let (head, body) = answer.split_once("\r\n\r\n").expect("a head and a body");
        (head.split(' ').nth(1).expect("a status").parse().expect("a number"), body.to_owned())
    }

    #[tokio::test]
    async fn health_responses_name_the_failed_checks() {
        let (http, ready) = start().await;
        assert_eq!(ask(&http, "/readyz").await, (200, "ok\n".into()));
        ready.set("storage", || Ok(()));
        ready.fail("catalog", "the catalog has not been read yet");
        assert_eq!(ask(&http, "/readyz").await, (503, "catalog: the catalog has not been read yet\n".into()));
        let (status, body) = ask(&http, "/readyz?verbose").await;
        let body: Value = serde_json::from_str(&body).expect("JSON");
        assert_eq!(status, 503);
        assert_eq!(body["ok"], false);
        assert_eq!(body["checks"]["storage"]["ok"], true);
        assert_eq!(body["checks"]["catalog"]["problem"], "the catalog has not been read yet");
        assert_eq!(ask(&http, "/livez").await, (200, "ok\n".into()));
        http.close().await;
    }

    #[tokio::test]
    async fn all_endpoints_listed_on_the_http_start_page_respond() {
        let (http, _) = start().await;
        let (status, page) = ask(&http, "/").await;
        assert_eq!(status, 200);
        assert!(page.starts_with("trivet node 7\n"), "{page}");
        let paths: Vec<_> =
            page.lines().filter_map(|line| line.split_whitespace().next()).filter(|w| w.starts_with('/')).collect();
        assert_eq!(paths.len(), 6);
        for path in paths {
            assert_eq!(ask(&http, path).await.0, 200, "{path}");
        }
        assert!(ask(&http, "/metrics").await.1.contains("process_resident_memory_bytes"));
        assert_eq!(ask(&http, "/nothing").await.0, 404);
        http.close().await;
    }

    #[tokio::test]
    async fn idle_connections_do_not_block_a_probe() {
        let (http, _) = start().await;
        let mut idle = Vec::new();
        for _ in 0..crate::service::descriptors::connections_max() {
            let mut stream = TcpStream::connect(http.address()).await.expect("it listens");
            stream.write_all(b"GET /livez HTTP/1.1\r\nhost: x\r\n\r\n").await.expect("it reads");
            stream.read_u8().await.expect("it answers");
            idle.push(stream);
        }
        let probed = runtime::timeout(Duration::from_secs(30), async {
            assert_eq!(ask(&http, "/livez").await.0, 200);
            idle[0].read_to_end(&mut Vec::new()).await.expect("the connection that was idle longest ends");
        });
        assert!(probed.await.is_some());
        http.close().await;
    }

    #[tokio::test]
    async fn closing_the_port_ends_a_request_whose_body_never_arrives() {
        let (http, _) = start().await;
        let mut stream = TcpStream::connect(http.address()).await.expect("it listens");
        let head = "POST /api/v1/login HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\n\
                    content-length: 9\r\nexpect: 100-continue\r\n\r\n";
        stream.write_all(head.as_bytes()).await.expect("it reads");
        let mut status = [0; 12];
        stream.read_exact(&mut status).await.expect("it asks for the body");
        assert_eq!(&status, b"HTTP/1.1 100");
        http.close().await;
        let ended = runtime::timeout(Duration::from_secs(30), stream.read_to_end(&mut Vec::new())).await;
        assert!(ended.is_some(), "the connection is still open");
    }

    #[tokio::test]
    async fn a_stopped_http_server_refuses_new_connections() {
        let (http, _) = start().await;
        let address = http.address();
        let _idle = TcpStream::connect(address).await.expect("it listens");
        http.close().await;
        assert!(TcpStream::connect(address).await.is_err());
    }
}
