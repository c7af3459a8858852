//! The changes of a table as server-sent events.
//!
//! Each change is one event. The last event of a page has the page's cursor as its `id`, so `Last-Event-ID` resumes the
//! stream on any node. A page without changes sends only its `id`, which also shows that the connection is alive. An
//! error ends the stream with an event of the type `failure`.
//!
//! The next page is requested only when the connection has accepted the previous one.

use std::convert::Infallible;

use axum::body::Body;
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
use futures::stream::{self, StreamExt};
use trivet_base::types::{Error, Result, Timestamp};
use trivet_wire::proto::v1::{self, changes_request};

use super::caller::{Caller, decoded, single};
use super::parameters::{Bounds, Parameters, parse_cursor, show_cursor};
use super::refusal::Refusal;
use super::rows::JsonRow;
use crate::service::ResponseMessages;

const CHANGES: &str = "/trivet.v1.Kv/Changes";
/// The second header keeps nginx from buffering the events.
const HEADERS: [(&str, &str); 2] = [("content-type", "text/event-stream"), ("x-accel-buffering", "no")];

/// The state of a stream.
enum EventStream {
    /// The start position is known, and the gRPC stream is not open yet.
    Positioned(Box<(Caller, v1::ChangesRequest)>),
    Open(ResponseMessages),
}

/// Starts a stream. An error before the first event is an ordinary error response.
pub(super) async fn follow(
    caller: Caller,
    table: String,
    parameters: &Parameters,
    headers: &HeaderMap,
) -> Result<Response, Refusal> {
    let mut request = v1::ChangesRequest {
        table,
        bounds: parameters.bounds()?.map(|bounds| match bounds {
            Bounds::Tag(tag) => changes_request::Bounds::Tag(tag),
            Bounds::Prefix(prefix) => changes_request::Bounds::Prefix(prefix),
            Bounds::Range(range) => changes_request::Bounds::Range(range),
        }),
        cursor: parameters.cursor()?,
        after: parameters.number("after")?,
        with_previous: parameters.flag("with_previous")?,
        ..v1::ChangesRequest::default()
    };

    // A client reconnects with its first URL, so the header overrides the parameters.
    if let Some(id) = single(headers, "last-event-id")?.filter(|id| !id.is_empty()) {
        request.cursor = parse_cursor(id)?;
        request.after = None;
    }

    // The stream would skip all writes until that time, and look healthy meanwhile.
    if let Some(after) = request.after.filter(|&after| !caller.gateway.services.clock().is_near(Timestamp(after))) {
        let text = format!("version {after} lies in the future: send the version of a row, or leave `after` out");
        return Err(Error::invalid(text).into());
    }

    let (first, source) = if request.cursor.is_empty() && request.after.is_none() {
        // The client needs an id before the first change. Otherwise it would reconnect at a later "now", and miss some.
        let start: v1::ChangesResponse = caller.unary("/trivet.v1.Kv/ChangesPage", &request).await?;
        request.cursor = start.cursor.clone();
        (Some(Ok(events_of(&start)?)), EventStream::Positioned(Box::new((caller, request))))
    } else {
        (None, EventStream::Open(caller.open(CHANGES, &request).await?))
    };

    let rest = stream::try_unfold(source, next_page);
    let text = stream::iter(first).chain(rest).map(|events| Ok::<_, Infallible>(events.unwrap_or_else(failure)));
    Ok((HEADERS, Body::from_stream(text)).into_response())
}

async fn next_page(source: EventStream) -> Result<Option<(String, EventStream)>> {
    let mut messages = match source {
        EventStream::Positioned(start) => start.0.open(CHANGES, &start.1).await?,
        EventStream::Open(messages) => messages,
    };
    let Some(message) = messages.next().await? else { return Ok(None) };
    Ok(Some((events_of(&decoded(message)?)?, EventStream::Open(messages))))
}

fn events_of(page: &v1::ChangesResponse) -> Result<String> {
    let mut text = String::new();
    for (at, change) in page.changes.iter().enumerate() {
        // JSON escapes line breaks, so no value can end its event early.
        let json = serde_json::to_string(&JsonRow::from(change)).map_err(|error| Error::internal(error.to_string()))?;
        text.extend([if at == 0 { "data: " } else { "\ndata: " }, &json, "\n"]);
    }
    text.extend(["id: ", &show_cursor(&page.cursor), "\n\n"]);
    Ok(text)
}

fn failure(error: Error) -> String {
    format!("event: failure\ndata: {}\n\n", Refusal::from(error).json())
}
