//! Checks every request to the HTTP port, and logs browsers in and out.
//!
//! Probes, the start page, the files of the console and the login are open. The data routes need the rights of their gRPC
//! methods. Every other path needs the right `monitor`, so a new path is closed by default. A browser keeps its token in
//! a cookie that scripts and other sites cannot use.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock, Weak};

use axum::body::HttpBody;
use axum::extract::{ConnectInfo, DefaultBodyLimit, Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, Version, header, uri::Authority};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use parking_lot::RwLock;
use serde_json::json;
use trivet_base::access::{Need, Right};
use trivet_base::types::{Error, Reason, Result};
use trivet_control::{Control, LOGIN_LASTS};
use trivet_node::security::{Gatekeeper, Permit, TrustedProxies};
use trivet_wire::access::LoginRequest;

use super::connections::ActiveRequest;
use super::listener::Visitor;
use crate::rest::{self, Gateway, HttpArrival, Refusal};
use crate::service::Recipient;

/// The name of the cookie. Browsers accept a cookie with this prefix only over TLS, and only for the host that sets it.
const COOKIE: &str = "__Host-trivet=";
/// Maximum size of a login request.
const LOGIN_BYTES_MAX: usize = 4 << 10;
const LOGIN: &str = "/api/v1/login";
const LOGOUT: &str = "/api/v1/logout";
const SESSION: &str = "/api/v1/session";

/// The settings and the parts of the node that the checks need.
pub(super) struct HttpGuard {
    /// Whether the node runs with TLS.
    pub(super) tls: bool,
    /// The host names under which the console answers without TLS.
    pub(super) hosts: Vec<String>,
    /// The proxies that may name their callers.
    pub(super) proxies: TrustedProxies,
    /// Set once a node with TLS has started. The references are weak, so that the port does not keep the node alive.
    pub(super) node: OnceLock<(Weak<Gatekeeper>, Weak<Control>)>,
    /// Present while the node serves data.
    pub(super) gateway: RwLock<Option<Arc<Gateway>>>,
}

/// Adds the routes of logins, and guards all routes.
pub(super) fn guarded(routes: Router, guard: Arc<HttpGuard>) -> Router {
    let logins = Router::new()
        .route(LOGIN, post(login).layer(DefaultBodyLimit::max(LOGIN_BYTES_MAX)))
        .route(LOGOUT, post(logout))
        .route(SESSION, get(session));
    routes.merge(logins.with_state(guard.clone())).layer(from_fn_with_state(guard, check))
}

async fn check(
    State(guard): State<Arc<HttpGuard>>,
    ConnectInfo(mut visitor): ConnectInfo<Visitor>,
    request: Request,
    next: Next,
) -> Response {
    let busy = visitor.activity.begin();
    let forwarded_for = request.headers().get_all(TrustedProxies::HEADER).iter().map(HeaderValue::as_bytes);
    if let Some(caller) = guard.proxies.caller(&visitor.peer, forwarded_for) {
        visitor.peer = Arc::new(caller);
    }

    let path = request.uri().path();
    let recipient = visitor.recipient.clone();
    let is_report = request.method() == Method::GET && (path.starts_with("/api/") || path == "/openapi.json");
    let response = if rest::is_data_path(path) {
        guard.serve_data(visitor, &busy, request).await.into_response()
    } else {
        guard.serve_page(visitor, request, next).await.into_response()
    };

    let mut response = guard.count(response, recipient, is_report).await.into_response();
    let headers = response.headers_mut();
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    response.map(|body| busy.until_end_of(body))
}

async fn require_monitor(permit: &Permit) -> Result<()> {
    permit.admit().await?;
    permit.check(|caller| caller.require(Need::Cluster(Right::Monitor)))
}

impl HttpGuard {
    /// Counts a response for the budget of answers. The budget may refuse a report, which has passed no gRPC service.
    async fn count(&self, response: Response, recipient: Arc<Recipient>, is_report: bool) -> Result<Response, Refusal> {
        let budget = self.gateway.read().as_ref().map(|gateway| gateway.answers().clone());
        let Some(budget) = budget else { return Ok(response) };

        let (head, body) = response.into_parts();
        if is_report {
            budget.admit(|| body.size_hint().lower() as usize)?;
        }
        Ok(Response::from_parts(head, budget.count_http(body, recipient).await?))
    }

    /// Serves a data route. The cookie does not count here, so no page can act with the login of a browser.
    async fn serve_data(&self, visitor: Visitor, busy: &ActiveRequest, request: Request) -> Result<Response, Refusal> {
        if !visitor.peer.tls {
            self.check_host(request.headers())?;
        }
        busy.check_limit()?;

        let authorization = request.headers().get(header::AUTHORIZATION).cloned();
        let gateway = self.gateway.read().clone();
        let mut response = rest::serve(HttpArrival { gateway, peer: visitor.peer, authorization }, request).await?;
        // Without this, a page of another site could show a value as an image.
        response.headers_mut().insert("cross-origin-resource-policy", HeaderValue::from_static("same-origin"));
        Ok(response)
    }

    /// Serves any other route.
    async fn serve_page(&self, visitor: Visitor, mut request: Request, next: Next) -> Result<Response, Refusal> {
        let path = request.uri().path();
        let token = authorization(request.headers());
        if (path.starts_with("/api/") || path == "/metrics") && !visitor.peer.tls {
            self.check_host(request.headers())?;
        }

        let is_probe = matches!(path, "/livez" | "/readyz");
        if self.tls && !is_probe {
            let name = if path == "/metrics" { "/metrics" } else { "/console" };
            let permit = self.permit(&visitor, name, token.clone())?;
            // Without this, the console would ask for a password over plaintext.
            if !visitor.peer.tls && !permit.keeper().admits_plaintext() {
                return Err(Error::new(Reason::Unauthenticated, "this node accepts TLS only: use https://").into());
            }
            if !matches!(path, "/" | "/console" | LOGIN | LOGOUT | SESSION) && !path.starts_with("/console/") {
                require_monitor(&permit).await?;
            }
        }

        if path.starts_with("/api/") {
            let authorization = token.and_then(|token| HeaderValue::try_from(token).ok());
            let gateway = self.gateway.read().clone();
            request.extensions_mut().insert(HttpArrival { gateway, peer: visitor.peer.clone(), authorization });
        }
        request.extensions_mut().insert(ConnectInfo(visitor));
        Ok(next.run(request).await)
    }

    fn started(&self) -> Result<(Arc<Gatekeeper>, Arc<Control>)> {
        if !self.tls {
            return Err(Error::invalid("this node runs without TLS, so it has no logins"));
        }
        let started = self.node.get().and_then(|(keeper, control)| keeper.upgrade().zip(control.upgrade()));
        started.ok_or_else(|| Error::new(Reason::NotReady, "this node is starting or stopping: use another node"))
    }

    fn permit(&self, visitor: &Visitor, path: &'static str, authorization: Option<Vec<u8>>) -> Result<Permit> {
        Ok(Permit::new(self.started()?.0, visitor.peer.clone(), path, authorization.as_deref()))
    }

    /// Refuses unknown host names. A foreign site could point its own name at this node, and then use the port from
    /// its visitor's browser (DNS rebinding). With TLS, the certificate prevents that.
    fn check_host(&self, headers: &HeaderMap) -> Result<()> {
        if headers.get_all(header::HOST).iter().count() != 1 {
            return Err(Error::invalid("the request needs exactly one header `Host`"));
        }

        let authority = headers.get(header::HOST).and_then(|host| Authority::try_from(host.as_bytes()).ok());
        let host = authority.as_ref().map_or("", Authority::host);
        let mut names = self.hosts.iter().map(String::as_str).chain(["localhost"]);
        if host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok() || names.any(|name| name.eq_ignore_ascii_case(host))
        {
            return Ok(());
        }
        let text = "this node does not know the host name: use its IP address, or add the name to `http_hosts`";
        Err(Error::new(Reason::PermissionDenied, text))
    }
}

/// The header `authorization`, or the cookie in the same form.
fn authorization(headers: &HeaderMap) -> Option<Vec<u8>> {
    let cookies = headers.get_all(header::COOKIE).iter().flat_map(|line| line.as_bytes().split(|&byte| byte == b';'));
    let mut tokens = cookies.filter_map(|cookie| cookie.trim_ascii().strip_prefix(COOKIE.as_bytes()));
    headers.get(header::AUTHORIZATION).map(|header| header.as_bytes().to_vec()).or_else(|| tokens.next().map(bearer))
}

fn bearer(token: &[u8]) -> Vec<u8> {
    [b"Bearer ", token].concat()
}

fn with_cookie(token: &str, seconds: u64) -> Response {
    let cookie = format!("{COOKIE}{token}; Path=/; Max-Age={seconds}; Secure; HttpOnly; SameSite=Strict");
    ([(header::SET_COOKIE, cookie)], Json(json!({}))).into_response()
}

#[derive(serde::Deserialize)]
#[serde(untagged)]
enum Login {
    Password { user: String, password: String },
    Token { token: String },
}

/// `Json` requires its content type, which the form of another site cannot send.
async fn login(
    State(guard): State<Arc<HttpGuard>>,
    ConnectInfo(visitor): ConnectInfo<Visitor>,
    Json(login): Json<Login>,
) -> Result<Response, Refusal> {
    let token = match login {
        Login::Token { token } => token.trim().to_owned(),
        Login::Password { user, password } => {
            let request = LoginRequest { user, password, new_password: None };
            guard.started()?.1.login(&guard.permit(&visitor, LOGIN, None)?, request).await?.token
        }
    };

    require_monitor(&guard.permit(&visitor, LOGIN, Some(bearer(token.as_bytes())))?).await?;
    Ok(with_cookie(&token, LOGIN_LASTS.as_secs()))
}

async fn logout(
    State(guard): State<Arc<HttpGuard>>,
    ConnectInfo(visitor): ConnectInfo<Visitor>,
    headers: HeaderMap,
) -> Result<Response, Refusal> {
    guard.started()?.1.logout(&guard.permit(&visitor, LOGOUT, authorization(&headers))?).await?;
    Ok(with_cookie("", 0))
}

async fn session(
    State(guard): State<Arc<HttpGuard>>,
    ConnectInfo(visitor): ConnectInfo<Visitor>,
    version: Version,
    headers: HeaderMap,
) -> Response {
    let permit = guard.permit(&visitor, SESSION, authorization(&headers)).ok();
    let named = permit.as_ref().filter(|permit| !permit.is_anonymous());
    let keeper = permit.as_ref().map(Permit::keeper);
    let gateway = guard.gateway.read().clone();

    Json(json!({
        "name": named.and_then(|permit| permit.inspect(|caller| caller.name.to_owned())),
        "enforced": keeper.is_some_and(|keeper| keeper.enforces()),
        "tls": visitor.peer.tls,
        "data": gateway.is_some_and(|gateway| gateway.is_open_to(&visitor.peer, version, &headers)),
        "certificate_expires_ms": keeper.map(|keeper| keeper.certificates().expires_ms()),
    }))
    .into_response()
}
