//! The routes of the slow calls and of the charts, which take parameters.

use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::Uri;
use trivet_base::types::{Error, NodeId, Reason, Result};
use trivet_node::monitor::SAMPLES_KEPT_MS;
use trivet_wire::admin::{SlowEntry, SlowFilter, SlowReport};
use trivet_wire::proto::v1;

use super::charts::Charts;
use super::observer::{Observer, SLOW_CALLS_WITHIN};
use crate::rest::{Caller, Refusal, decode};

/// The number of slow calls in a response, unless the parameter `limit` is given.
const SLOW_CALLS_DEFAULT: u32 = 200;

/// `/api/v1/slow`. It has keys and senders only with `details=true`, and only as far as `Cluster.SlowCalls` shows them
/// to this caller. A port that serves no data never shows them.
pub(super) async fn slow(
    State(observer): State<Arc<Observer>>,
    caller: Result<Caller, Refusal>,
    uri: Uri,
) -> Result<Json<SlowReport>, Refusal> {
    let filter = filter_of(&uri)?;
    if let (Ok(caller), Some(true)) = (caller, parameter(&uri, "details")?) {
        let request = v1::SlowCallsRequest::from(filter);
        let response: v1::SlowCallsResponse = caller.call("/trivet.v1.Cluster/SlowCalls", &request).await?;
        return Ok(Json(response.into()));
    }

    // All browsers share these entries, and no service has checked this caller's right to their keys.
    let (mut entries, missing) = Arc::unwrap_or_clone(observer.slow_entries().await.ok_or_else(stopping)?);
    entries.iter_mut().for_each(SlowEntry::hide);
    Ok(Json(SlowReport::of(entries, missing, &filter)))
}

/// `/api/v1/charts`.
pub(super) async fn charts(State(observer): State<Arc<Observer>>, uri: Uri) -> Result<Json<Charts>, Refusal> {
    let span_ms = parameter(&uri, "last")?.map_or(SAMPLES_KEPT_MS, |seconds: u64| seconds.saturating_mul(1_000));
    let node = parameter(&uri, "node")?.map(NodeId);
    Ok(Json(observer.charts(span_ms, node).await.ok_or_else(stopping)?))
}

fn filter_of(uri: &Uri) -> Result<SlowFilter> {
    let mut filter = SlowFilter::default();
    filter.last = SLOW_CALLS_WITHIN;
    filter.limit = parameter(uri, "limit")?.unwrap_or(SLOW_CALLS_DEFAULT);
    filter.at_least = Duration::from_millis(parameter(uri, "at_least_ms")?.unwrap_or(0));
    filter.node = parameter(uri, "node")?.map(NodeId);
    filter.method = parameter(uri, "method")?;
    filter.table = parameter(uri, "table")?;
    filter.cause = parameter(uri, "cause")?;
    filter.caller = parameter(uri, "caller")?;
    filter.user = parameter(uri, "user")?;
    filter.key = parameter(uri, "key")?;
    filter.check().map(|()| filter)
}

/// The value of a parameter of the query. An empty one counts as absent.
fn parameter<T: FromStr>(uri: &Uri, name: &str) -> Result<Option<T>> {
    let mut pairs = uri.query().unwrap_or_default().split('&').filter_map(|pair| pair.split_once('='));
    let Some((_, value)) = pairs.find(|(found, value)| *found == name && !value.is_empty()) else { return Ok(None) };
    let value = decode(name, &value.replace('+', " "))?;
    let invalid = |_| Error::invalid(format!("the parameter `{name}` has an invalid value: correct or remove it"));
    String::from_utf8_lossy(&value).parse().map(Some).map_err(invalid)
}

fn stopping() -> Error {
    Error::new(Reason::NotReady, "the node is stopping")
}
