//! Finds the route of a request, and passes the request to it.

use axum::body::Body;
use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use trivet_base::types::Error;

use super::body::BodyLimit;
use super::caller::{Caller, HttpArrival};
use super::parameters::{self, BOUNDS, DIALECT, PAGE, Parameters};
use super::plain_json::Dialect;
use super::reads::RowRead;
use super::refusal::Refusal;
use super::routes::{ROUTES, Route, RouteAction, Segments};
use super::writes::RowWrite;
use super::{conditions, events, methods, openapi};

/// Whether a path belongs to the data routes. They check the caller's rights themselves, through the gRPC services.
pub fn is_data_path(path: &str) -> bool {
    path.starts_with("/v1/") || path.starts_with("/trivet.") || path == "/openapi.json"
}

/// Answers a request for a data path.
pub async fn serve(arrival: HttpArrival, request: Request) -> Result<Response, Refusal> {
    let (request, body) = request.into_parts();
    dispatch(Caller::new(arrival, &request)?, &request, body).await
}

async fn dispatch(caller: Caller, request: &Parts, body: Body) -> Result<Response, Refusal> {
    let path = request.uri.path();
    let verb = if request.method == "HEAD" { "GET" } else { request.method.as_str() };
    let mut of_verb = ROUTES.iter().filter(|route| route.verb == verb);
    if let Some((route, segments)) = of_verb.find_map(|route| Some((route, route.matches(path)?))) {
        return serve_route(caller, route, segments, request, body).await;
    }

    // Any other path can only be that of a gRPC method.
    match methods::find(path) {
        Ok(method) if verb == "POST" => {
            let is_plain = Parameters::parse(request.uri.query(), &[DIALECT])?.flag("plain")?;
            let dialect = if is_plain { Dialect::Plain } else { Dialect::Proto };
            let limit = BodyLimit::of_message(caller.gateway.services.limits());
            let (json, memory) = limit.read(&caller, &method.path, &request.headers, body).await?;
            caller.transcode(method, json, dialect, Some(memory)).await
        }
        Ok(_) => Ok(no_route(path, vec!["POST"])),
        Err(_) => {
            let of_path = ROUTES.iter().filter(|route| route.matches(path).is_some());
            Ok(no_route(path, of_path.map(|route| route.verb).collect()))
        }
    }
}

async fn serve_route(
    caller: Caller,
    route: &'static Route,
    segments: Segments<'_>,
    request: &Parts,
    body: Body,
) -> Result<Response, Refusal> {
    let parameters = Parameters::parse(request.uri.query(), route.parameters)?;
    let headers = &request.headers;
    let table = String::from_utf8_lossy(&parameters::decode("table", segments.table)?).into_owned();
    let key = segments.key.map(|key| parameters::decode("key", key)).transpose()?.or_else(|| parameters.bytes("key"));

    if route.verb == "GET" && key.is_none() {
        conditions::require_none(headers)?;
    }

    let caller = caller.without_conditions();
    match (route.action, key) {
        (RouteAction::Describe, _) => {
            caller.admit(route.path).await?;
            Ok(([(header::CONTENT_TYPE, "application/json")], openapi::document()).into_response())
        }
        (RouteAction::Follow, _) => Box::pin(events::follow(caller, table, &parameters, headers)).await,
        (RouteAction::Read, None) => RowRead::new(&caller, table, &parameters)?.page(&parameters).await,
        (RouteAction::Read, Some(_)) if parameters.has_any(BOUNDS) || parameters.has_any(PAGE) => {
            Err(Error::invalid("`key` selects one row: leave out the parameters of a page").into())
        }
        (RouteAction::Read, Some(key)) => RowRead::new(&caller, table, &parameters)?.row(key, headers).await,
        (_, None) => Err(Error::invalid("the request names no row: add its key to the path, or send `?key=`").into()),
        (RouteAction::Delete, Some(key)) => RowWrite::new(&caller, table, key, headers)?.delete().await,
        (RouteAction::Put, Some(key)) => {
            let write = RowWrite::new(&caller, table, key, headers)?;
            let ttl_ms = parameters.millis("ttl")?;
            let limit = BodyLimit::of_value(caller.gateway.services.limits());
            let (value, _) = limit.read(&caller, route.path, headers, body).await?;
            write.put(value, ttl_ms).await
        }
        (RouteAction::Increment, Some(key)) => {
            let write = RowWrite::new(&caller, table, key, headers)?;
            let ttl_ms = parameters.millis("ttl")?;
            let (json, _) = BodyLimit::SMALL.read(&caller, route.path, headers, body).await?;
            write.increment(&json, ttl_ms).await
        }
    }
}

/// The response to a request without a route. `allowed` has the HTTP methods of its path.
fn no_route(path: &str, mut allowed: Vec<&str>) -> Response {
    if allowed.is_empty() {
        let text = match methods::instead_of_stream(path) {
            Some(other) => format!("{path} is a stream, which needs gRPC: over HTTP, use {other}"),
            None => format!("there is no route {path}: see /openapi.json, and write a slash in a key as %2F"),
        };
        return Refusal::with_status(StatusCode::NOT_FOUND, Error::invalid(text)).into_response();
    }

    if allowed.contains(&"GET") {
        allowed.push("HEAD");
    }
    let allowed = allowed.join(", ");
    let error = Error::invalid(format!("this path does not take the request's method: use {allowed}"));
    ([(header::ALLOW, allowed)], Refusal::with_status(StatusCode::METHOD_NOT_ALLOWED, error)).into_response()
}
