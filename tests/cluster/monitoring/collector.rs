//! A trace collector on a loopback port, which keeps the spans that it receives.

use std::sync::Arc;

use opentelemetry_proto::tonic::collector::trace::v1::trace_service_server::{TraceService, TraceServiceServer};
use opentelemetry_proto::tonic::collector::trace::v1::{ExportTraceServiceRequest, ExportTraceServiceResponse};
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::trace::v1::Span;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status};

use crate::harness::eventually;

#[derive(Clone, Default)]
pub struct Collector(Arc<Mutex<Vec<Span>>>);

impl Collector {
    /// Serves until the test ends.
    pub fn on(listener: TcpListener) -> Collector {
        let collector = Collector::default();
        let server = tonic::transport::Server::builder().add_service(TraceServiceServer::new(collector.clone()));
        tokio::spawn(server.serve_with_incoming(TcpListenerStream::new(listener)));
        collector
    }

    pub fn spans(&self) -> Vec<Span> {
        self.0.lock().clone()
    }

    /// Waits for a span with this property.
    pub async fn span(&self, wanted: impl Fn(&Span) -> bool) -> Span {
        eventually("the span arrives", || async {
            self.spans().into_iter().find(&wanted).ok_or_else(|| format!("{:?}", self.spans()))
        })
        .await
    }
}

#[tonic::async_trait]
impl TraceService for Collector {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        // Spans count only if they name their cluster and their scope.
        let resources = request.into_inner().resource_spans.into_iter().filter(|spans| {
            spans.resource.iter().flat_map(|resource| &resource.attributes).any(|pair| pair.key == "service.namespace")
        });
        let scopes = resources.flat_map(|resource| resource.scope_spans);
        let scopes = scopes.filter(|spans| spans.scope.as_ref().is_some_and(|scope| scope.name == "trivet"));
        self.0.lock().extend(scopes.flat_map(|scope| scope.spans));
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

/// An attribute of a span as JSON; null if it is missing.
pub fn attribute(span: &Span, key: &str) -> serde_json::Value {
    match span.attributes.iter().find(|pair| pair.key == key).and_then(|pair| pair.value.clone()?.value) {
        Some(Value::StringValue(text)) => text.into(),
        Some(Value::IntValue(number)) => number.into(),
        _ => serde_json::Value::Null,
    }
}
