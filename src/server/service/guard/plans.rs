//! Lets a change pass only as a step of an approved plan, while approvals are on.
//!
//! The leader of shard 0 starts the step before the call runs, and finishes it afterwards. The guard stores any other
//! change as a plan of one step and refuses it. So every command and every library can propose a change by trying it.

use std::time::Duration;

use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use trivet_base::access::{PlanStep, Principal, Proposer};
use trivet_base::catalog::change::{self, PlanChange, PlanOutcome};
use trivet_base::catalog::{CurrentPlan, Directory, PlanState};
use trivet_base::runtime::{secret_bytes, timeout};
use trivet_base::types::hex_bytes::encode as hex;
use trivet_base::types::{Error, Kind, Reason, Result};
use trivet_control::{ApprovedStep, change_plans, step_is_done};
use trivet_node::Node;
use trivet_node::security::Permit;
use trivet_wire::proto::v1;

use super::record::{Access, decode};
use super::rights::RightsScope;
use super::steps::{RUN_STEP, step_of};
use super::{methods, mirror};

/// How long a call waits for the newest catalog.
const CATALOG_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a response waits for the catalog to record the outcome of its step. Without that record, the state of the
/// step's objects shows whether it has run.
const FINISH_TIMEOUT: Duration = Duration::from_secs(3);
/// Number of random bytes in the id of a plan.
const ID_BYTES: usize = 6;
/// The advice if `trivet apply` sends a step that is in no open plan.
const PROPOSE_FILE: &str = "run `trivet apply FILE --propose`";

/// Why a change is not refused.
pub(super) enum Clearance {
    /// The change needs no approval.
    Exempt,
    /// The change is a step of an approved plan, which the catalog's leader has started.
    Started(StartedStep),
    /// The call repeats a step of `trivet apply` whose result exists. It succeeds without running.
    Repeated,
}

/// A step of an approved plan, whose call may run.
pub(super) struct StartedStep {
    id: String,
    at: usize,
    /// The fields for the audit log.
    pub(super) record: Value,
}

/// Decides on a change for which the caller has the rights.
///
/// Errors: `APPROVAL_REQUIRED`. After any error, the change has not run.
pub(super) async fn clear(node: &Node, permit: &Permit, method: &str, request: &[u8]) -> Result<Clearance> {
    decide(node, permit, method, request).await.map_err(|error| {
        permit.deny(&error, Value::Null);
        match error.kind() {
            Kind::Undetermined => Error::new(Reason::NoQuorum, "the approval could not be checked: retry the call"),
            _ => error,
        }
    })
}

async fn decide(node: &Node, permit: &Permit, method: &str, request: &[u8]) -> Result<Clearance> {
    let needed = if permit.is_node() { None } else { step_of(method, request, node.clock().wall_ms()).transpose() };
    let Some(needed) = needed else { return Ok(Clearance::Exempt) };

    // This node may have missed that approvals were turned on.
    catch_up(node).await?;
    if !node.directory().approvals().on {
        return Ok(Clearance::Exempt);
    }

    if method == RUN_STEP && decode::<v1::RunStepRequest>(request)?.mirror.is_some() {
        return mirror::require_runner(permit).map(|()| Clearance::Exempt);
    }
    if method == mirror::CHANGE_MIRROR && mirror::is_harmless(&node.directory(), &decode(request)?) {
        return Ok(Clearance::Exempt);
    }

    // An invalid request fails only here, because its service reports the error while approvals are off.
    let (step, summary) = needed?;
    let proposer = proposer(permit)?;
    let cause = match change_plans(node, PlanChange::Start(proposer.clone(), step.clone())).await? {
        PlanOutcome::Started(id, at) => {
            let mut record = record_of(&node.directory().plan(&id, node.clock().wall_ms())?);
            record["step"] = (at + 1).into();
            return Ok(Clearance::Started(StartedStep { id, at, record }));
        }
        PlanOutcome::Unplanned(cause) => cause,
        other => return Err(unexpected(&other)),
    };

    // No approved plan has this step. A file must be proposed whole; any other request becomes a plan by itself.
    let refusal = |advice: String| Err(Error::new(Reason::ApprovalRequired, format!("{cause}: {advice}")));
    if method == RUN_STEP {
        let expected = decode::<v1::RunStepRequest>(request)?.step.unwrap_or_default().expected;
        if step_is_done(&node.directory(), &expected) {
            return Ok(Clearance::Repeated);
        }
        return refusal(PROPOSE_FILE.into());
    }

    summary.check_table(&node.directory())?;
    let others = if proposer.approvals_needed() == 1 { "another user" } else { "two users" };
    match propose(node, permit, vec![step]).await {
        Ok(id) => refusal(format!("ask {others} to run `trivet approve {id}`, then repeat the call")),
        Err(error) if error.reason == Reason::InvalidRequest => refusal(error.message),
        Err(error) => Err(error),
    }
}

impl StartedStep {
    /// The step, as the leader of shard 0 checks it.
    pub(super) fn approved(&self) -> ApprovedStep {
        ApprovedStep { plan: self.id.clone(), at: self.at }
    }

    /// Records the outcome of the call, if that is known.
    pub(super) async fn finish(self, node: &Node, error: Option<&Error>) {
        if error.is_some_and(|error| error.kind().leaves_open() || error.is_outage()) {
            return;
        }

        let finish = PlanChange::Finish { id: self.id.clone(), at: self.at, succeeded: error.is_none() };
        if !matches!(timeout(FINISH_TIMEOUT, change_plans(node, finish)).await, Some(Ok(_))) {
            tracing::warn!(plan = %self.id, step = self.at + 1, "cannot record the outcome of an approved step");
        }
    }
}

/// Waits until the catalog cache has the newest plans.
pub async fn catch_up(node: &Node) -> Result<()> {
    node.member().catch_up_with_catalog(node.clock().now() + CATALOG_TIMEOUT).await
}

/// Stores steps for which the caller has the rights, and returns the id of their plan.
pub async fn propose(node: &Node, permit: &Permit, steps: Vec<PlanStep>) -> Result<String> {
    let mut hash = Sha256::new();
    for part in steps.iter().flat_map(|step| [step.method.as_bytes(), &step.request[..]]) {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }

    let id = hex(&secret_bytes::<ID_BYTES>());
    let hash = hex(&hash.finalize());
    match change_plans(node, PlanChange::Propose { id, proposer: proposer(permit)?, hash, steps }).await? {
        PlanOutcome::Stored(id) => {
            permit.note("proposed", record_of(&node.directory().plan(&id, node.clock().wall_ms())?));
            Ok(id)
        }
        other => Err(unexpected(&other)),
    }
}

/// Checks that each step is an unused step of an approved plan of the caller. Starts none.
pub fn require_approved(node: &Node, permit: &Permit, steps: Vec<PlanStep>) -> Result<()> {
    let directory = node.directory();
    let now_ms = node.clock().wall_ms();
    let proposer = proposer(permit)?;

    let mut approved = Vec::new();
    let mut waiting = Vec::new();
    for current in directory.plans(now_ms).into_iter().filter(|current| current.plan.proposer == proposer) {
        let unused = current.plan.steps.iter().enumerate().filter(|(at, _)| !current.progress.used.contains(at));
        match current.state() {
            PlanState::Approved => approved.extend(unused.map(|(_, step)| step)),
            PlanState::Waiting => waiting.extend(unused.map(|(_, step)| step)),
            PlanState::Stale | PlanState::Used => {}
        }
    }

    // A step that no plan has comes first, because the approval of a waiting plan would not be enough.
    let lacking = steps.into_iter().filter(|step| !approved.contains(&step)).min_by_key(|step| waiting.contains(&step));
    let Some(step) = lacking else { return Ok(()) };

    // A trial on the catalog cache gives the reason that the leader would give.
    let error = match change::change_plans(&directory, &PlanChange::Start(proposer, step), now_ms) {
        Ok((PlanOutcome::Unplanned(why), _)) => Error::new(Reason::ApprovalRequired, format!("{why}: {PROPOSE_FILE}")),
        Ok((other, _)) => unexpected(&other),
        Err(error) => error,
    };
    permit.deny(&error, Value::Null);
    Err(error)
}

/// Checks that a caller could make all these calls if approvals were off.
pub fn require_rights(caller: &Principal<'_>, directory: &Directory, steps: &[PlanStep]) -> Result<()> {
    steps.iter().try_for_each(|step| match methods::find(&step.method).map(|record| record.access) {
        Some(Access::Message(check)) => {
            check(&RightsScope { caller, directory }, step.request.clone().into()).map(drop)
        }
        _ => Err(Error::invalid(format!("this node does not know {}: upgrade it", step.method))),
    })
}

/// The fields of a plan in the audit log.
pub fn record_of(current: &CurrentPlan<'_>) -> Value {
    let CurrentPlan { id, plan, progress, .. } = current;
    json!({ "plan": id, "hash": plan.hash, "proposer": plan.proposer.name(), "approvers": progress.approvers })
}

fn proposer(permit: &Permit) -> Result<Proposer> {
    let text = "only users and tokens can have plans: log in; a node certificate needs no approval";
    permit.check(|_| permit.proposer().ok_or_else(|| Error::invalid(text)))
}

fn unexpected(outcome: &PlanOutcome) -> Error {
    Error::internal(format!("the catalog's leader has answered {outcome:?}"))
}
