//! The routes of the console: its files, and the JSON that its pages read.

use std::sync::Arc;

use axum::extract::State;
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::map_response;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use axum::{Json, Router};
use serde_json::json;
use trivet_base::types::Reason;

use super::observer::Observer;

/// Only the console's own files may run or be loaded. With trusted types, browsers refuse to parse strings as markup.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

/// A handler that serves a file of `web/`.
macro_rules! embedded {
    ($name:literal, $kind:literal) => {
        || async { ([(header::CONTENT_TYPE, concat!($kind, "; charset=utf-8"))], include_str!(concat!("web/", $name))) }
    };
}

/// Builds the list of routes and the router from one table, so that they cannot differ.
macro_rules! routes {
    (scripts: $($script:literal),*; $($path:literal => $handler:expr,)*) => {
        /// The paths of the routes of the console that accept GET and HEAD. [`CALLS`](super::CALLS) has the others.
        pub const ROUTES: &[&str] = &[$($path,)* $(concat!("/console/", $script),)*];

        pub(super) fn router(observer: Arc<Observer>) -> Router {
            Router::new()
                $(.route($path, get($handler)))*
                $(.route(concat!("/console/", $script), get(embedded!($script, "text/javascript"))))*
                .merge(super::calls::router())
                .layer(map_response(protect))
                .with_state(observer)
        }
    };
}

routes! {
    scripts: "api.js", "chart.js", "dom.js", "format.js", "history.js", "links.js", "login.js", "main.js", "map.js",
        "overview.js", "parts.js", "slow.js", "tables.js",
        "actions/dialog.js", "actions/drain.js", "actions/pause.js", "actions/revive.js", "actions/switch.js",
        "browse/bytes.js", "browse/columns.js", "browse/definition.js", "browse/find.js", "browse/key.js",
        "browse/loader.js", "browse/queues.js", "browse/rows.js", "browse/rule.js", "browse/rules.js",
        "browse/values.js",
        "orders/count.js", "orders/list.js", "orders/order.js", "orders/parts.js";
    "/console" => || async { Redirect::to("console/") },
    "/console/" => embedded!("index.html", "text/html"),
    "/console/icon.svg" => embedded!("icon.svg", "image/svg+xml"),
    "/console/monitoring.css" => embedded!("monitoring.css", "text/css"),
    "/console/style.css" => embedded!("style.css", "text/css"),
    "/api/v1/charts" => super::queries::charts,
    "/api/v1/cluster" => cluster,
    "/api/v1/history" => history,
    "/api/v1/links" => links,
    "/api/v1/slow" => super::queries::slow,
    "/api/v1/tables" => tables,
}

async fn protect(mut response: Response) -> Response {
    for (name, value) in [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        // Responses must not outlive a logout, nor scripts an upgrade.
        (header::CACHE_CONTROL, "no-store"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

async fn cluster(State(observer): State<Arc<Observer>>) -> Response {
    observer.survey().await.map_or_else(not_serving, |survey| Json(&*survey).into_response())
}

async fn history(State(observer): State<Arc<Observer>>) -> Response {
    Json(observer.history().await).into_response()
}

async fn links(State(observer): State<Arc<Observer>>) -> Response {
    observer.links().await.map_or_else(not_serving, |links| Json(&*links).into_response())
}

async fn tables(State(observer): State<Arc<Observer>>) -> Response {
    observer.tables().await.map_or_else(not_serving, |tables| Json(&*tables).into_response())
}

fn not_serving() -> Response {
    let body = json!({ "reason": Reason::NotReady.as_str(), "message": "the node is starting or stopping" });
    (StatusCode::SERVICE_UNAVAILABLE, Json(body)).into_response()
}
