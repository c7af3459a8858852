//! This node, as the client inside it sees it. Orders, queues and leases reach the router through here, with plain values.

use std::sync::Arc;

use futures::future::BoxFuture;
use tonic::service::Routes;
use tower::ServiceExt;
use trivet_base::catalog::Directory;
use trivet_base::runtime::Instant;
use trivet_base::types::{Response, Result};
use trivet_client::{OwnCall, OwnNode};
use trivet_node::router::Context;
use trivet_orders::ShopNode;
use trivet_wire::channel::Simulated;
use trivet_wire::proto::v1;

use super::admin::{Table, View};
use super::edge::Edge;
use super::kv::Kv;
use super::library::Library;
use super::metrics::Method;
use super::parts::SizeLimit;
use super::row_call::{ReadOptions, RowCall};
use super::rule::Rule;

/// Executes requests with all rights. Limits, rules and metrics apply as to those of any client.
pub struct ThisNode(pub Edge);

impl ThisNode {
    /// The administrative services that the libraries call. No guard stands before them.
    pub fn services(&self) -> trivet_wire::Channel {
        let edge = &self.0;
        let routes = Routes::new(v1::kv_server::KvServer::new(Kv::new(Library::new(edge.clone()))))
            .add_service(v1::table_server::TableServer::new(Table::new(edge.clone())))
            .add_service(v1::view_server::ViewServer::new(View::new(edge.clone())))
            .add_service(v1::rule_server::RuleServer::new(Rule::new(edge.clone())));
        Simulated::new(ServiceExt::<axum::http::Request<tonic::body::Body>>::map_err(routes, Into::into)).into()
    }

    /// A read uses the allowance of the call that it serves.
    async fn serve(&self, own: OwnCall<'_>) -> Result<Response> {
        let edge = &self.0;
        let call = RowCall {
            method: Method::of(own.request),
            arrived: edge.clock().now(),
            table: own.table.into(),
            user: own.user.map(str::to_owned),
            address: own.address,
            service: own.service,
            permit: None,
            context: Context::new(own.deadline, own.rank),
            options: ReadOptions { size_limit: SizeLimit::on_stream(true), older: None, max_source_age: None },
            account: None,
            is_pipelined: true,
        };

        let result = async {
            let request =
                trivet_wire::checked(own.request, edge.limits()).inspect_err(|error| edge.meters().failed(error))?;
            let steered = call.clear(edge, &request).await?;
            call.execute(edge, request, steered, own.trace).await
        };
        let result = result.await;
        edge.answered(call.method, call.arrived);
        result
    }
}

impl OwnNode for ThisNode {
    fn execute<'a>(&'a self, call: OwnCall<'a>) -> BoxFuture<'a, Result<Response>> {
        Box::pin(self.serve(call))
    }

    fn directory(&self) -> Arc<Directory> {
        self.0.entry_point().node().map_or_else(|| Arc::new(Directory::empty()), |(node, _)| node.directory())
    }

    fn catch_up(&self, deadline: Instant) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            let Some((node, _)) = self.0.entry_point().node() else { return Ok(()) };
            node.member().catch_up_with_catalog(deadline).await.map(drop)
        })
    }
}

impl ShopNode for ThisNode {
    fn recovered_ms(&self) -> u64 {
        let Some((node, _)) = self.0.entry_point().node() else { return 0 };
        let recorded_ms = node.directory().recovery().map(|recovery| recovery.made_ms);
        recorded_ms.max(node.member().recovery().map(|recovery| recovery.made_ms)).unwrap_or(0)
    }
}
