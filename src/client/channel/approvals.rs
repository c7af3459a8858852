//! The calls of the service `trivet.v1.Approval`.
//!
//! A repeat of any of them is harmless. So they count as reads, which the client sends to another node after a failure.

use std::time::Duration;

use trivet_base::runtime::Instant;
use trivet_base::types::Result;
use trivet_wire::proto::v1::{self, approval_client::ApprovalClient};
use trivet_wire::{Channel, RESPONSE_BYTES_MAX};

use super::Connection;
use super::unary::{CallKind, plain, timed};

impl Connection {
    async fn approval(&self, deadline: Instant) -> Result<(ApprovalClient<Channel>, Duration)> {
        let (channel, timeout) = self.channel(deadline).await?;
        Ok((ApprovalClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX), timeout))
    }

    /// Turns approvals on or off.
    pub(crate) async fn set_approvals(&self, on: bool, deadline: Instant) -> Result<()> {
        let (mut service, timeout) = self.approval(deadline).await?;
        plain(service.set_approvals(timed(v1::SetApprovalsRequest { on }, timeout)).await, CallKind::Read).map(drop)
    }

    /// Stores a plan.
    pub(crate) async fn propose(&self, request: &v1::ProposeRequest, deadline: Instant) -> Result<v1::PlanInfo> {
        let (mut service, timeout) = self.approval(deadline).await?;
        plain(service.propose(timed(request.clone(), timeout)).await, CallKind::Read)
    }

    /// Returns one plan, or all if the id is empty.
    pub(crate) async fn list_plans(&self, id: &str, deadline: Instant) -> Result<v1::ListPlansResponse> {
        let (mut service, timeout) = self.approval(deadline).await?;
        plain(service.list_plans(timed(v1::ListPlansRequest { id: id.into() }, timeout)).await, CallKind::Read)
    }

    /// Approves a plan.
    pub(crate) async fn approve(&self, id: &str, deadline: Instant) -> Result<v1::PlanInfo> {
        let (mut service, timeout) = self.approval(deadline).await?;
        plain(service.approve(timed(v1::ApproveRequest { id: id.into() }, timeout)).await, CallKind::Read)
    }

    /// Removes a plan.
    pub(crate) async fn withdraw(&self, id: &str, deadline: Instant) -> Result<()> {
        let (mut service, timeout) = self.approval(deadline).await?;
        plain(service.withdraw(timed(v1::WithdrawRequest { id: id.into() }, timeout)).await, CallKind::Read).map(drop)
    }
}
