//! Requests of a node for the table in which runners report. All reads are linearizable.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::timeout;
use trivet_base::types::{
    Error, LINKS_TABLE, Operation, Page, Rank, Read, ReadLevel, Reason, Request, Response, Result, ScanBounds,
    ScanRequest, Versioned, Write,
};
use trivet_node::Node;
use trivet_node::router::{Context, mismatched};

/// Timeout of a request. A client that waits for the cluster's status asks another node after two seconds.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);
/// Additional time in which the router can name the cause of a timeout.
const CAUSE_TIMEOUT: Duration = Duration::from_millis(200);
/// Maximum number of rows in a page.
const PAGE_ROWS_MAX: usize = 500;

/// The values of these keys, in their order.
pub async fn read(node: &Node, keys: Vec<Bytes>) -> Result<Vec<Option<Versioned>>> {
    let mut values = Vec::new();
    for keys in keys.chunks(node.options().limits.batch_get_keys_max) {
        let read = Read { keys: keys.to_vec(), level: ReadLevel::Linearizable, any_replica: false };
        let Response::Values(answers) = execute(node, Request::Read(read)).await? else { return Err(mismatched()) };
        values.extend(answers.into_iter().map(|answer| answer.body));
    }
    Ok(values)
}

/// One page of rows. One batch can delete them all.
pub async fn page(node: &Node, bounds: ScanBounds, cursor: Option<Bytes>) -> Result<Page> {
    let rows_max = PAGE_ROWS_MAX.min(node.options().limits.batch_operations_max);
    match execute(node, Request::Scan(ScanRequest { bounds, cursor, rows_max, ..ScanRequest::default() })).await? {
        Response::Page(page) => Ok(page.body),
        _ => Err(mismatched()),
    }
}

/// Writes a batch, whose keys share a tag.
pub async fn write(node: &Node, operations: Vec<Operation>) -> Result<()> {
    execute(node, Request::Write(Write { operations, ..Write::default() })).await.map(drop)
}

async fn execute(node: &Node, request: Request) -> Result<Response> {
    let context = Context::new(node.clock().now() + REQUEST_TIMEOUT, Rank::TOP);
    let response =
        timeout(REQUEST_TIMEOUT + CAUSE_TIMEOUT, Box::pin(node.router().execute(LINKS_TABLE, request, context)));
    let response =
        response.await.unwrap_or_else(|| Err(Error::new(Reason::DeadlineExceeded, "it did not answer in time")));
    response.map_err(|error| Error { message: format!("{LINKS_TABLE} is unavailable: {}", error.message), ..error })
}
