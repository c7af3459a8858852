//! Decides whether a request for rows may run: first the rights of its sender, then the protection of its tables, then
//! the rules.
//!
//! Every way in ends at [`Edge::clear`]: unary calls, pipelined calls, the pages of a scan, streams of changes, and HTTP.
//! Orders, queues and leases come from the client inside the node, with the address, class and end user of their caller. Only
//! the gets of a batch skip it, because they join one only if it would neither refuse nor count them.

use trivet_base::access::{Keys, Need, Right};
use trivet_base::types::{Reason, Request, Result};
use trivet_client::ServiceWork;
use trivet_node::router::Context;
use trivet_node::security::Permit;

use super::edge::Edge;
use super::steering::{CallSender, Steered};

impl Edge {
    /// Refuses a request, or determines how to execute it. `permit` is `None` on a node without TLS.
    ///
    /// Errors: `UNAUTHENTICATED`, `PERMISSION_DENIED`, `READ_ONLY_TABLE`, and those of the rules. The metrics count each.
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
        if request.is_write() && sender.service.is_none() {
            let checked = self.check_protection(permit, table, request, context).await;
            checked.inspect_err(|error| self.meters().failed(error))?;
        }
        if let Some(rules) = self.rules().filter(|_| request.is_write()) {
            let is_begun = sender.service == Some(ServiceWork::Begun);
            rules.check_quotas(table, request, is_begun).inspect_err(|error| self.meters().failed(error))?;
        }
        self.steer_request(table, request, sender, context.rank, context.deadline).await
    }

    /// Refuses a batch or transaction with an operation on a protected table. Its conditions may name such a table.
    async fn check_protection(
        &self,
        permit: Option<&Permit>,
        table: &str,
        request: &Request,
        context: &Context,
    ) -> Result<()> {
        match request {
            Request::Write(write) if !write.operations.is_empty() => self.check_table(permit, table, context).await,
            Request::Transact(transaction) => {
                for operations in transaction.operations.chunk_by(|one, next| one.0 == next.0) {
                    self.check_table(permit, &operations[0].0, context).await?;
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }

    async fn check_table(&self, permit: Option<&Permit>, table: &str, context: &Context) -> Result<()> {
        let Some((node, _)) = self.entry_point().node() else { return Ok(()) };
        let entry = match node.router().table(table, context.deadline).await {
            // The router reports this after the rules and its own checks.
            Err(error) if error.reason == Reason::UnknownTable => return Ok(()),
            entry => entry?,
        };

        let Some(member) = entry.descriptor.reserved_for().filter(|_| context.overrides_protection) else {
            return entry.descriptor.check_unprotected();
        };
        let mut needs = member.protected_tables.iter().map(|table| Need::Table(Right::Schema, table, Keys::ALL));
        permit.map_or(Ok(()), |permit| permit.check(|caller| needs.try_for_each(|need| caller.require(need))))
    }
}
