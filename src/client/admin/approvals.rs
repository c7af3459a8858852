//! Changes that need the approval of a second user.

use trivet_base::types::{Error, Result};
use trivet_wire::proto::v1::{self, ListPlansResponse, PlanInfo, ProposeRequest, ProposedStep};

use crate::admin::Admin;

impl Admin {
    /// Turns approvals on or off.
    ///
    /// Errors: `INVALID_REQUEST` if no two users could approve; `APPROVAL_REQUIRED` for turning them off.
    pub async fn set_approvals(&self, on: bool) -> Result<()> {
        self.send_repeatable(v1::SetApprovalsRequest { on }).await.map(drop)
    }

    /// Stores these calls as a plan for a day. After its approval, this caller can make each of them once.
    ///
    /// Errors: `INVALID_REQUEST` if approvals are off, or if no step needs approval.
    pub async fn propose(&self, steps: Vec<ProposedStep>) -> Result<PlanInfo> {
        self.send_repeatable(ProposeRequest { steps, check_only: false }).await
    }

    /// Checks that the caller has every approval that these calls need. Stores nothing.
    ///
    /// Errors: `APPROVAL_REQUIRED`; `INVALID_REQUEST` without TLS.
    pub async fn check_approved(&self, steps: Vec<ProposedStep>) -> Result<()> {
        self.send_repeatable(ProposeRequest { steps, check_only: true }).await.map(drop)
    }

    /// Returns whether approvals are on, and the plans that this caller may see, each with its first step.
    pub async fn plans(&self) -> Result<ListPlansResponse> {
        self.send_repeatable(v1::ListPlansRequest::default()).await
    }

    /// Returns a plan with all its steps.
    ///
    /// Errors: `UNKNOWN_DOCUMENT`.
    pub async fn plan(&self, id: &str) -> Result<PlanInfo> {
        let found = self.send_repeatable(v1::ListPlansRequest { id: id.into() }).await?;
        found.plans.into_iter().find(|plan| plan.id == id).ok_or_else(|| Error::invalid("name the id of a plan"))
    }

    /// Approves the plan of another caller. This client needs the token of a login, and the rights for all steps.
    ///
    /// Errors: `PERMISSION_DENIED`; `UNKNOWN_DOCUMENT`; `PRECONDITION_FAILED` if the plan is stale or used.
    pub async fn approve(&self, id: &str) -> Result<PlanInfo> {
        self.send_repeatable(v1::ApproveRequest { id: id.into() }).await
    }

    /// Removes a plan. Its used steps stay in effect.
    ///
    /// Errors: `UNKNOWN_DOCUMENT`.
    pub async fn withdraw(&self, id: &str) -> Result<()> {
        self.send_repeatable(v1::WithdrawRequest { id: id.into() }).await.map(drop)
    }
}
