//! The table of the data routes. The dispatcher, the OpenAPI document and the test of the access model all read it.

use super::methods;
use super::parameters::{BOUNDS, CHANGES, KEY, LEVEL, PAGE, Parameter, TTL};

/// The work of a route.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RouteAction {
    Describe,
    Read,
    Put,
    Delete,
    Increment,
    Follow,
}

/// A route that is not a gRPC method.
pub(super) struct Route {
    pub(super) verb: &'static str,
    /// The path. `{table}` and `{key}` each match one segment.
    pub(super) path: &'static str,
    pub(super) action: RouteAction,
    pub(super) parameters: &'static [&'static [Parameter]],
    /// The name of the operation in OpenAPI.
    pub(super) name: &'static str,
}

const fn route(
    verb: &'static str,
    path: &'static str,
    action: RouteAction,
    parameters: &'static [&'static [Parameter]],
    name: &'static str,
) -> Route {
    Route { verb, path, action, parameters, name }
}

pub(super) const ROUTES: &[Route] = &[
    route("GET", "/v1/tables/{table}/rows/{key}", RouteAction::Read, &[LEVEL], "getRow"),
    route("PUT", "/v1/tables/{table}/rows/{key}", RouteAction::Put, &[TTL], "putRow"),
    route("DELETE", "/v1/tables/{table}/rows/{key}", RouteAction::Delete, &[], "deleteRow"),
    route("POST", "/v1/tables/{table}/rows/{key}/increment", RouteAction::Increment, &[TTL], "incrementRow"),
    route("GET", "/v1/tables/{table}/rows", RouteAction::Read, &[KEY, BOUNDS, PAGE, LEVEL], "getRows"),
    route("PUT", "/v1/tables/{table}/rows", RouteAction::Put, &[KEY, TTL], "putRowByQuery"),
    route("DELETE", "/v1/tables/{table}/rows", RouteAction::Delete, &[KEY], "deleteRowByQuery"),
    route("POST", "/v1/tables/{table}/increment", RouteAction::Increment, &[KEY, TTL], "incrementRowByQuery"),
    route("GET", "/v1/tables/{table}/changes", RouteAction::Follow, &[BOUNDS, CHANGES], "followChanges"),
    route("GET", "/openapi.json", RouteAction::Describe, &[], "describe"),
];

/// The segments of a path that match `{table}` and `{key}`, still percent-encoded.
#[derive(Default)]
pub(super) struct Segments<'a> {
    pub(super) table: &'a str,
    pub(super) key: Option<&'a str>,
}

impl Route {
    /// `None` if the path is not that of this route.
    pub(super) fn matches<'a>(&self, path: &'a str) -> Option<Segments<'a>> {
        let mut given = path.split('/');
        let mut found = Segments::default();
        for pattern in self.path.split('/') {
            match (pattern, given.next()?) {
                ("{table}", table) => found.table = table,
                ("{key}", key) => found.key = Some(key),
                (pattern, segment) if pattern == segment => {}
                _ => return None,
            }
        }
        given.next().is_none().then_some(found)
    }
}

/// All data routes as `(HTTP method, path)`: those of rows, `/openapi.json`, and every unary gRPC method.
pub fn routes() -> Vec<(&'static str, &'static str)> {
    let methods = methods::all().map(|method| ("POST", method.path.as_str()));
    ROUTES.iter().map(|route| (route.verb, route.path)).chain(methods).collect()
}
