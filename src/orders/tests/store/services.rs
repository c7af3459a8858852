//! The gRPC methods of the node in memory: those with which a shop changes the catalog and takes snapshots.

use std::sync::Arc;

use futures::future::ready;
use tonic::body::Body;
use tonic::codegen::{StdError, http};
use tonic::server::Grpc;
use tonic::{Request, Response};
use tonic_prost::ProstCodec;
use tower::service_fn;
use trivet_base::types::Result;
use trivet_wire::channel::Simulated;
use trivet_wire::proto::v1;
use trivet_wire::unary::AdminRequest;
use trivet_wire::{Channel, to_status};

use super::node::{MemoryNode, State};

/// The channel to the methods of a node.
pub fn of(node: Arc<MemoryNode>) -> Channel {
    let route = move |request: http::Request<Body>| {
        let node = node.clone();
        async move {
            Ok::<_, StdError>(match request.uri().path() {
                v1::CreateTableRequest::PATH => serve(node, request, create_table).await,
                v1::DescribeTableRequest::PATH => serve(node, request, describe_table).await,
                v1::CreateViewRequest::PATH => serve(node, request, create_view).await,
                v1::MarkSetsRequest::PATH => serve(node, request, mark).await,
                "/trivet.v1.Kv/Snapshot" => serve(node, request, snapshot).await,
                other => panic!("orders never call {other}"),
            })
        }
    };
    Simulated::new(service_fn(route)).into()
}

async fn serve<Q: prost::Message + Default + 'static, A: prost::Message + 'static>(
    node: Arc<MemoryNode>,
    request: http::Request<Body>,
    method: fn(&mut State, Q) -> Result<A>,
) -> http::Response<Body> {
    let call = move |request: Request<Q>| {
        ready(
            method(&mut node.state.lock(), request.into_inner()).map(Response::new).map_err(|error| to_status(&error)),
        )
    };
    Grpc::new(ProstCodec::<A, Q>::default()).unary(service_fn(call), request).await
}

fn create_table(state: &mut State, request: v1::CreateTableRequest) -> Result<v1::TableInfo> {
    state.write(|state| state.catalog.create_table(&request.name, request.shards, request.set.map(Into::into)))?;
    describe_table(state, v1::DescribeTableRequest { name: request.name })
}

fn describe_table(state: &mut State, request: v1::DescribeTableRequest) -> Result<v1::TableInfo> {
    let id = state.catalog.table(&request.name)?.descriptor.id.0;
    Ok(v1::TableInfo { id, name: request.name, partitioning: v1::Partitioning::Hash.into(), ..Default::default() })
}

fn create_view(state: &mut State, request: v1::CreateViewRequest) -> Result<v1::ViewInfo> {
    let name = state.write(|state| state.catalog.create_view(&request.definition, request.replace))?;
    let table = Some(describe_table(state, v1::DescribeTableRequest { name })?);
    Ok(v1::ViewInfo { table, state: v1::ViewState::Ready.into(), ..Default::default() })
}

fn mark(state: &mut State, request: v1::MarkSetsRequest) -> Result<v1::MarkSetsResponse> {
    let mut marks = request.marks.into_iter();
    state.write(|state| marks.try_for_each(|mark| state.catalog.mark(&mark.name, mark.set.map(Into::into))))?;
    Ok(v1::MarkSetsResponse {})
}

fn snapshot(state: &mut State, _: v1::SnapshotRequest) -> Result<v1::SnapshotResponse> {
    Ok(v1::SnapshotResponse { version: state.snapshot().0 })
}
