//! Reads of plain gRPC callers that accept an older state (`or_older_ms`). The Rust client does the same itself.

use std::time::Duration;

use trivet_base::types::{Error, Request, Response, Result};
use trivet_node::router::Context;

use super::edge::Edge;
use super::parts::SizeLimit;

impl SizeLimit {
    /// Executes a read. If that fails within half of its time, or if `at_once` is set, accepts a state of this age from
    /// any replica.
    pub async fn execute_or_older(
        &self,
        edge: &Edge,
        table: &str,
        request: Request,
        context: Context,
        age: Duration,
        at_once: bool,
    ) -> Result<Response> {
        let (Some(level), Some(older)) = (request.level(), request.older(age)) else {
            return self.execute(edge, table, request, context).await;
        };

        if !at_once {
            let now = edge.clock().now();
            let half = context.deadline.saturating_duration_since(now) / 2;
            let first = self.execute(edge, table, request, Context { deadline: now + half, ..context }).await;
            if !first.as_ref().is_err_and(Error::is_outage) {
                return first;
            }
        }

        self.execute(edge, table, older, context).await.map(|response| response.degraded(level))
    }
}
