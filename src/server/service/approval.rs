//! `trivet.v1.Approval`: stores, lists, approves and withdraws plans.
//!
//! `guard` has admitted the caller. The rights for a plan are those for its steps, which this service checks.

use std::collections::BTreeSet;
use std::sync::Arc;

use tonic::{Extensions, Request, Response, Status};
use trivet_base::access::{Need, Principal, Proposer, Right};
use trivet_base::catalog::change::{PLAN_LASTS_MS, PLAN_STEPS_MAX, PlanChange};
use trivet_base::catalog::{CurrentPlan, Directory};
use trivet_base::types::{Error, Reason, Result};
use trivet_control::change_plans;
use trivet_node::Node;
use trivet_node::security::Permit;
use trivet_wire::proto::v1::{self, approval_server};

use super::deadline::Effect;
use super::edge::Edge;
use super::guard::effects::effects_of;
use super::guard::fields::{escaped, lines_of};
use super::guard::plans::{self, record_of, require_rights};
use super::guard::steps::step_of;
use super::inbound::MessageShape;
use super::parts::Caller;

/// Maximum number of characters of a title, before they are escaped. The details of a step are never shortened.
const TITLE_MAX: usize = 200;

type Answered<A> = Result<Response<A>, Status>;

/// Answers each call from the newest catalog. Without TLS, it refuses all calls.
pub struct Approval(pub Edge);

/// One call, on a node that has the newest plans.
struct ApprovalCall {
    node: Arc<Node>,
    permit: Arc<Permit>,
}

impl Approval {
    async fn call(&self, extensions: &Extensions) -> Result<ApprovalCall> {
        let (Some(permit), Some((node, _))) = (Caller::permit(extensions), self.0.entry_point().node()) else {
            return Err(Error::invalid("approvals need TLS: start the nodes with --tls DIR (`trivet cert` makes one)"));
        };
        plans::catch_up(node).await?;
        Ok(ApprovalCall { node: node.clone(), permit })
    }
}

#[tonic::async_trait]
impl approval_server::Approval for Approval {
    async fn set_approvals(&self, request: Request<v1::SetApprovalsRequest>) -> Answered<v1::SetApprovalsResponse> {
        let (metadata, caller, message) = request.into_parts();
        self.0.administer(&metadata, Effect::Change, async |_| self.call(&caller).await?.set(message.on).await).await
    }

    async fn propose(&self, request: Request<v1::ProposeRequest>) -> Answered<v1::PlanInfo> {
        let (metadata, caller, message) = request.into_parts();
        self.0
            .administer(&metadata, Effect::Change, async |_| {
                // The steps are messages within the message, so nothing has counted their lists yet.
                for step in &message.steps {
                    MessageShape::of_method(&step.method).weigh(&step.request, self.0.limits())?;
                }
                self.call(&caller).await?.propose(&message).await
            })
            .await
    }

    async fn list_plans(&self, request: Request<v1::ListPlansRequest>) -> Answered<v1::ListPlansResponse> {
        let (metadata, caller, message) = request.into_parts();
        self.0.administer(&metadata, Effect::None, async |_| self.call(&caller).await?.list(&message.id)).await
    }

    async fn approve(&self, request: Request<v1::ApproveRequest>) -> Answered<v1::PlanInfo> {
        let (metadata, caller, message) = request.into_parts();
        self.0
            .administer(&metadata, Effect::Change, async |_| self.call(&caller).await?.approve(&message.id).await)
            .await
    }

    async fn withdraw(&self, request: Request<v1::WithdrawRequest>) -> Answered<v1::WithdrawResponse> {
        let (metadata, caller, message) = request.into_parts();
        self.0
            .administer(&metadata, Effect::Change, async |_| self.call(&caller).await?.withdraw(&message.id).await)
            .await
    }
}

impl ApprovalCall {
    fn now_ms(&self) -> u64 {
        self.node.clock().wall_ms()
    }

    async fn set(&self, on: bool) -> Result<v1::SetApprovalsResponse> {
        change_plans(&self.node, PlanChange::Require(on)).await.map(|_| v1::SetApprovalsResponse {})
    }

    async fn propose(&self, message: &v1::ProposeRequest) -> Result<v1::PlanInfo> {
        if message.check_only && (self.permit.is_node() || !self.node.directory().approvals().on) {
            return Ok(v1::PlanInfo::default());
        }
        if message.steps.len() > PLAN_STEPS_MAX {
            return Err(Error::invalid(format!("a plan has at most {PLAN_STEPS_MAX} steps: propose it in parts")));
        }

        // The plan leaves out the requests that need no approval.
        let mut steps = Vec::new();
        for proposed in &message.steps {
            steps.extend(step_of(&proposed.method, &proposed.request, self.now_ms())?.map(|(step, _)| step));
        }
        if steps.is_empty() && !message.check_only {
            return Err(Error::invalid("no step needs approval: make the change without a proposal"));
        }

        self.permit.check(|caller| require_rights(caller, &self.node.directory(), &steps))?;
        if message.check_only {
            return plans::require_approved(&self.node, &self.permit, steps).map(|()| v1::PlanInfo::default());
        }

        let id = plans::propose(&self.node, &self.permit, steps).await?;
        let directory = self.node.directory();
        plan_details(&directory.plan(&id, self.now_ms())?, &directory)
    }

    fn list(&self, id: &str) -> Result<v1::ListPlansResponse> {
        let directory = self.node.directory();
        let plans = if id.is_empty() {
            let mut all = directory.plans(self.now_ms());
            all.retain(|current| self.permit.inspect(|caller| self.sees(caller, &directory, current)) == Some(Ok(())));
            all.iter().map(|current| plan_outline(current, 1)).collect()
        } else {
            vec![plan_details(&self.visible(&directory, id)?, &directory)?]
        };
        Ok(v1::ListPlansResponse { on: directory.approvals().on, plans })
    }

    async fn approve(&self, id: &str) -> Result<v1::PlanInfo> {
        let directory = self.node.directory();
        let steps = &directory.plan(id, self.now_ms())?.plan.steps;
        let user = self.permit.check(|caller| match self.permit.proposer() {
            Some(Proposer::User(user)) => require_rights(caller, &directory, steps).map(|()| user),
            _ => {
                Err(Error::new(Reason::PermissionDenied, "tokens and certificates cannot approve: run `trivet login`"))
            }
        })?;

        let changed = change_plans(&self.node, PlanChange::Approve { id: id.to_owned(), user }).await;
        changed.inspect_err(|error| self.permit.deny(error, serde_json::Value::Null))?;

        let directory = self.node.directory();
        let approved = directory.plan(id, self.now_ms())?;
        self.permit.note("approved", record_of(&approved));
        plan_details(&approved, &directory)
    }

    async fn withdraw(&self, id: &str) -> Result<v1::WithdrawResponse> {
        let record = record_of(&self.visible(&self.node.directory(), id)?);
        change_plans(&self.node, PlanChange::Withdraw(id.to_owned())).await?;
        self.permit.note("withdrawn", record);
        Ok(v1::WithdrawResponse {})
    }

    fn visible<'a>(&self, directory: &'a Directory, id: &str) -> Result<CurrentPlan<'a>> {
        let current = directory.plan(id, self.now_ms())?;
        self.permit.check(|caller| self.sees(caller, directory, &current)).map(|()| current)
    }

    fn sees(&self, caller: &Principal<'_>, directory: &Directory, current: &CurrentPlan<'_>) -> Result<()> {
        if caller.meets(Need::Cluster(Right::Users)) || self.permit.proposer().as_ref() == Some(&current.plan.proposer)
        {
            return Ok(());
        }
        require_rights(caller, directory, &current.plan.steps)
    }
}

/// A plan with the titles of its first steps.
fn plan_outline(current: &CurrentPlan<'_>, steps_max: usize) -> v1::PlanInfo {
    let CurrentPlan { id, plan, progress, .. } = current;
    let steps = plan.steps.iter().enumerate().take(steps_max).map(|(at, step)| {
        let read = step_of(&step.method, &step.request, plan.expires_ms.saturating_sub(PLAN_LASTS_MS)).ok().flatten();
        let title = read.map_or_else(|| step.method.clone(), |(_, summary)| summary.title);
        let title = match title.char_indices().nth(TITLE_MAX) {
            Some((end, _)) => escaped(&title[..end]) + "…",
            None => escaped(&title),
        };
        v1::PlanStepInfo { title, details: Vec::new(), used: progress.used.contains(&at) }
    });

    v1::PlanInfo {
        id: (*id).to_owned(),
        hash: plan.hash.clone(),
        proposer: plan.proposer.name().to_owned(),
        approvers: progress.approvers.iter().cloned().collect(),
        approvals_missing: current.approvals_missing() as u32,
        state: current.state().as_str().to_owned(),
        expires_ms: plan.expires_ms,
        step_count: plan.steps.len() as u32,
        steps: steps.collect(),
    }
}

/// A plan with all fields of all steps, and the effects of those that can still run.
fn plan_details(current: &CurrentPlan<'_>, directory: &Directory) -> Result<v1::PlanInfo> {
    let mut info = plan_outline(current, usize::MAX);

    let is_open = current.state().is_open();
    let mut changed = BTreeSet::<&String>::new();
    for (shown, step) in info.steps.iter_mut().zip(&current.plan.steps) {
        shown.details = lines_of(step)?;
        if is_open && !shown.used {
            let is_next = step.objects.iter().all(|object| !changed.contains(object));
            shown.details.extend(effects_of(step, directory, is_next)?);
            changed.extend(&step.objects);
        }
    }
    Ok(info)
}
