//! Sends spans to an OpenTelemetry collector, by OTLP over gRPC. A batch that fails is dropped, not repeated.

use std::time::Duration;

use opentelemetry_proto::tonic as otel;
use otel::collector::trace::v1::ExportTraceServiceRequest;
use otel::collector::trace::v1::trace_service_client::TraceServiceClient;
use otel::common::v1::any_value::Value;
use otel::common::v1::{AnyValue, InstrumentationScope, KeyValue};
use otel::resource::v1::Resource;
use otel::trace::v1::{ResourceSpans, ScopeSpans, Span, SpanFlags, Status, span::SpanKind, status::StatusCode};
use tokio::sync::mpsc;
use tonic::transport::Endpoint;
use trivet_base::runtime::{Instant, sleep, timeout};
use trivet_base::types::{ProblemCode, split_target};

use super::metrics;
use super::traces::EndedCall;
use crate::membership::Member;

/// Maximum number of spans in one request.
const BATCH_SPANS_MAX: usize = 1_024;
/// Pause after each request. It lets spans gather, and limits the export to about 10,000 spans a second.
const PAUSE: Duration = Duration::from_millis(100);
/// Timeout of a request, including the connection.
const EXPORT_TIMEOUT: Duration = Duration::from_secs(5);
/// Minimum time between two log lines about a failing collector.
const COMPLAIN_EVERY: Duration = Duration::from_secs(60);

/// The checked address of a collector.
#[derive(Clone, Debug)]
pub struct Collector(Endpoint);

impl Collector {
    /// Parses `host:port` or `http://host:port`. An empty text means no collector.
    pub fn parse(text: &str) -> Result<Option<Collector>, String> {
        if text.is_empty() {
            return Ok(None);
        }
        if text.starts_with("https://") {
            return Err("spans are sent without TLS: run a collector beside the node, and give its host:port".into());
        }

        let address = text.strip_prefix("http://").unwrap_or(text);
        split_target(address)?;
        let endpoint = Endpoint::from_shared(format!("http://{address}"))
            .map_err(|_| format!("`{text}` is not an address of the form host:port"))?;
        Ok(Some(Collector(endpoint)))
    }
}

/// Exports the queued spans.
pub(super) async fn run(Collector(endpoint): Collector, member: &Member, mut queue: mpsc::Receiver<EndedCall>) {
    let mut client = TraceServiceClient::new(endpoint.connect_lazy());
    let mut batch = Vec::new();
    let mut dropped = 0;
    let mut complained = None::<Instant>;

    while queue.recv_many(&mut batch, BATCH_SPANS_MAX).await > 0 {
        let count = batch.len() as u64;
        let request = request(member, batch.drain(..).map(span).collect());
        let (lost, why) = match timeout(EXPORT_TIMEOUT, client.export(request)).await {
            Some(Ok(response)) => {
                let partial = response.into_inner().partial_success.unwrap_or_default();
                (u64::try_from(partial.rejected_spans).unwrap_or(0).min(count), partial.error_message)
            }
            Some(Err(status)) => (count, status.message().to_owned()),
            None => {
                // The connection may be dead without an error.
                client = TraceServiceClient::new(endpoint.connect_lazy());
                (count, "no response".to_owned())
            }
        };

        dropped += lost;
        let now = member.clock().now();
        if lost > 0 && complained.is_none_or(|at| now - at >= COMPLAIN_EVERY) {
            let collector = endpoint.uri();
            tracing::warn!(%collector, dropped, why, "the trace collector accepts no spans: start it, or correct trace.endpoint");
            dropped = 0;
            complained = Some(now);
        }

        ::metrics::counter!(metrics::SPANS_SENT).increment(count - lost);
        ::metrics::counter!(metrics::SPANS_DROPPED).increment(lost);
        sleep(PAUSE).await;
    }
}

fn request(member: &Member, spans: Vec<Span>) -> ExportTraceServiceRequest {
    let mut attributes = vec![
        text("service.name", "trivet"),
        text("service.version", &member.options().version),
        text("service.instance.id", &member.id().to_string()),
    ];
    // Node ids repeat in other clusters. Namespace, name and instance together are unique.
    attributes.extend(member.identity().map(|identity| text("service.namespace", &identity.cluster.to_string())));

    let version = member.options().version.clone();
    let scope = Some(InstrumentationScope { name: "trivet".into(), version, ..Default::default() });
    let resource = Some(Resource { attributes, ..Resource::default() });
    let scope_spans = vec![ScopeSpans { scope, spans, ..ScopeSpans::default() }];
    ExportTraceServiceRequest { resource_spans: vec![ResourceSpans { resource, scope_spans, ..Default::default() }] }
}

fn span(EndedCall { trace, state, call, at_us }: EndedCall) -> Span {
    let texts = [
        ("db.system.name", Some("trivet")),
        ("db.operation.name", Some(&call.method)),
        ("db.collection.name", call.table.as_deref()),
        ("error.type", call.failure.as_deref()),
        ("trivet.problem", call.problem.as_deref()),
        ("trivet.remedy", call.problem.as_deref().and_then(ProblemCode::named).map(ProblemCode::remedy)),
    ];
    let mut attributes: Vec<_> = texts.into_iter().filter_map(|(key, value)| Some(text(key, value?))).collect();
    attributes.extend(call.shard.map(|shard| number("trivet.shard", shard.0)));
    attributes.extend(call.waits.iter().map(|(name, us)| number(&format!("trivet.wait.{name}_us"), *us)));

    // A parent is always the span of another process.
    let remote = if trace.parent.is_some() { SpanFlags::ContextIsRemoteMask as u32 } else { 0 };
    Span {
        trace_state: state,
        flags: u32::from(trace.own.sampled) | SpanFlags::ContextHasIsRemoteMask as u32 | remote,
        trace_id: trace.own.trace.to_vec(),
        span_id: trace.own.span.to_vec(),
        parent_span_id: trace.parent.map(Vec::from).unwrap_or_default(),
        name: call.table.map_or_else(|| call.method.clone(), |table| format!("{} {table}", call.method)),
        kind: SpanKind::Server.into(),
        start_time_unix_nano: at_us.saturating_sub(call.took_us).saturating_mul(1_000),
        end_time_unix_nano: at_us.saturating_mul(1_000),
        attributes,
        status: call.failure.map(|message| Status { message, code: StatusCode::Error.into() }),
        ..Span::default()
    }
}

fn text(key: &str, value: &str) -> KeyValue {
    attribute(key, Value::StringValue(value.to_owned()))
}

fn number(key: &str, value: u64) -> KeyValue {
    attribute(key, Value::IntValue(i64::try_from(value).unwrap_or(i64::MAX)))
}

fn attribute(key: &str, value: Value) -> KeyValue {
    KeyValue { key: key.to_owned(), value: Some(AnyValue { value: Some(value) }), ..KeyValue::default() }
}
