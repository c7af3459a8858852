//! Decides whether a request for rows may run: first the rights of its sender, then the rules.
//!
//! Every way in ends at [`Edge::clear`]: unary calls, pipelined calls, the pages of a scan, streams of changes, and HTTP.
//! Orders, queues and leases arrive as pipelined calls of a node, with the address, class and end user of their caller. Only
//! the gets of a batch skip it, because they join one only if it would neither refuse nor count them.

use trivet_base::types::{Request, Result};
use trivet_node::router::Context;
use trivet_node::security::Permit;

use super::edge::Edge;
use super::steering::{CallSender, Steered};

impl Edge {
    /// Refuses a request, or determines how to execute it. `permit` is `None` on a node without TLS.
    ///
    /// Errors: `UNAUTHENTICATED`, `PERMISSION_DENIED`, and those of the rules. The metrics count each.
    pub async fn clear(
        &self,
        permit: Option<&Permit>,
        sender: CallSender<'_>,
        table: &str,
        request: &Request,
        context: &Context,
    ) -> Result<Steered> {
        if let Some(permit) = permit {
            let allowed = if context.forwarded { permit.admit_node() } else { permit.allow(table, request).await };
            allowed.inspect_err(|error| self.meters().failed(error))?;
        }

        // The forwarding node has applied the rules already, and a mirror is exempt from them.
        if context.forwarded || self.is_work_of_mirror(request, context.beyond_cut, permit) {
            return Ok(Steered::unchanged(context.rank));
        }
        if let Some(rules) = self.rules().filter(|_| request.is_write()) {
            rules.check_quotas(table, request).inspect_err(|error| self.meters().failed(error))?;
        }
        self.steer_request(table, request, sender, context.rank, context.deadline).await
    }
}
