//! Turns approvals on and off, and stores, approves, uses and removes plans.
//!
//! The caller has checked identities and rights. Each change can be repeated after a lost answer.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Draft, Write};
use crate::access::{Credential, Need, Plan, PlanStep, Proposer, Right};
use crate::catalog::directory::Directory;
use crate::catalog::plans::{CurrentPlan, PlanState};
use crate::catalog::rows::{RowKey, encode_row};
use crate::types::{Error, Reason, Result};

/// How long a plan lasts after its proposal.
pub const PLAN_LASTS_MS: u64 = 24 * 3_600_000;
/// Maximum number of steps of a plan.
pub const PLAN_STEPS_MAX: usize = 2_048;
/// Maximum size of the row of a plan.
const PLAN_BYTES_MAX: usize = 1 << 20;
/// Maximum number of stored plans. Every node keeps all of them in memory.
const PLANS_MAX: usize = 128;
/// Maximum size of the rows of all plans.
const PLANS_BYTES_MAX: usize = 8 << 20;
/// Maximum number of open plans of one proposer.
const OPEN_PLANS_MAX: usize = 16;

/// One change of the approvals.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PlanChange {
    /// Turns approvals on, or turns them off and removes all plans.
    Require(bool),
    /// Stores a plan, unless its proposer has an equal one that is open and unused.
    Propose {
        /// A new random id.
        id: String,
        /// The only caller that may use the plan.
        proposer: Proposer,
        /// The hash of the steps.
        hash: String,
        /// The requests that need approval.
        steps: Vec<PlanStep>,
    },
    /// Adds an approval.
    Approve {
        /// The id of the plan.
        id: String,
        /// The user who approves.
        user: String,
    },
    /// Removes the plan with this id.
    Withdraw(String),
    /// Starts the equal step of an approved plan of this caller.
    Start(Proposer, PlanStep),
    /// Records the outcome of a started step. A step that has failed can run again.
    Finish {
        /// The id of the plan.
        id: String,
        /// The position of the step.
        at: usize,
        /// Whether the call has succeeded.
        succeeded: bool,
    },
}

/// The result of a [`PlanChange`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PlanOutcome {
    /// The change is made.
    Done,
    /// The proposal is stored under this id.
    Stored(String),
    /// The step at this position of the plan with this id may run.
    Started(String, usize),
    /// No open plan has the step. The text says why the request cannot run.
    Unplanned(String),
}

/// Returns the result of a change, and its write if the catalog changes.
///
/// Errors: `APPROVAL_REQUIRED` for a step of an open plan that cannot run yet; `PERMISSION_DENIED` if the proposer
/// approves; `PRECONDITION_FAILED` for the approval of a stale or used plan; `UNKNOWN_DOCUMENT`; `INVALID_REQUEST`.
pub fn change_plans(directory: &Directory, change: &PlanChange, now_ms: u64) -> Result<(PlanOutcome, Option<Write>)> {
    let stored = directory.approvals();
    let mut draft = Draft::new(directory);
    let mut plans = directory.plans(now_ms);
    let mut on = stored.on;
    let mut outcome = PlanOutcome::Done;

    match change {
        PlanChange::Require(true) => {
            check_two_can_approve(directory, now_ms)?;
            on = true;
        }
        PlanChange::Require(false) => {
            on = false;
            plans.clear();
        }
        PlanChange::Propose { .. } if !on => {
            return Err(Error::invalid("approvals are off: make the change without a proposal"));
        }
        PlanChange::Propose { id, proposer, hash, steps } => {
            let objects = steps.iter().flat_map(PlanStep::all_objects);
            let seen =
                objects.filter_map(|object| Some((object.clone(), directory.state_of_object(object)?))).collect();
            let expires_ms = now_ms + PLAN_LASTS_MS;
            let plan = Plan { proposer: proposer.clone(), expires_ms, hash: hash.clone(), steps: steps.clone(), seen };
            outcome = PlanOutcome::Stored(store_plan(&mut draft, &mut plans, id, &plan)?);
        }
        PlanChange::Approve { id, user } => {
            directory.plan(id, now_ms)?;
            plans.iter_mut().filter(|current| current.id == id).try_for_each(|current| approve(current, user))?;
        }
        PlanChange::Withdraw(id) => plans.retain(|current| current.id != id),
        PlanChange::Start(proposer, step) => outcome = start_step(&mut plans, proposer, step)?,
        PlanChange::Finish { id, at, succeeded } => match plans.iter_mut().find(|current| current.id == id) {
            Some(current) if *succeeded => current.use_step(*at),
            Some(current) => current.progress.started.retain(|started| started != at),
            None => {}
        },
    }

    write_differences(&mut draft, &plans);
    if draft.is_empty() && on == stored.on {
        return Ok((outcome, None));
    }

    // Every change rewrites these rows, so that no concurrent change of plans or users can take effect too.
    draft.put(&RowKey::Access("approvals".into()), &on);
    draft.put(&RowKey::Access("settings".into()), &directory.policy().settings);
    Ok((outcome, Some(draft.finish()?)))
}

/// Without two such users, only a node certificate could change users or turn approvals off again.
fn check_two_can_approve(directory: &Directory, now_ms: u64) -> Result<()> {
    let policy = directory.policy();
    if policy.settings.enforced != Some(true) {
        return Err(Error::invalid("approvals need callers with an identity: run `trivet auth enforce` first"));
    }

    let able = policy.users.iter().filter(|&(name, user)| {
        let credential = Credential::Certificate(name.clone());
        user.password_hash.is_some()
            && policy.identify(&credential, now_ms).is_ok_and(|user| user.meets(Need::Cluster(Right::Users)))
    });
    match able.count() {
        2.. => Ok(()),
        count => Err(Error::invalid(format!(
            "approvals need two users with a password and the right 'users', and the cluster has {count}: \
             run `trivet user create NAME --role admin` first"
        ))),
    }
}

/// Stores a plan, and returns its id. The oldest used and stale plans make space for it.
fn store_plan(draft: &mut Draft<'_>, plans: &mut Vec<CurrentPlan<'_>>, id: &str, plan: &Plan) -> Result<String> {
    let is_own = |current: &&CurrentPlan<'_>| current.plan.proposer == plan.proposer && current.state().is_open();
    let own: Vec<_> = plans.iter().filter(is_own).collect();

    // A repeated proposal returns the stored plan, which keeps its approvals.
    if let Some(equal) = own.iter().find(|own| own.plan.steps == plan.steps && own.progress.used.is_empty()) {
        return Ok(equal.id.to_owned());
    }
    if draft.directory.approvals().plans.contains_key(id) {
        return Err(Error::new(Reason::Conflict, "another plan has the new id; try again"));
    }

    let bytes = encode_row(plan).len();
    if plan.steps.len() > PLAN_STEPS_MAX || bytes > PLAN_BYTES_MAX {
        return Err(Error::invalid(format!(
            "a plan has at most {PLAN_STEPS_MAX} steps and {PLAN_BYTES_MAX} stored bytes: propose it in parts"
        )));
    }
    let full =
        |holder| Error::invalid(format!("{holder} has too many open plans: run `trivet plan withdraw ID` first"));
    if own.len() >= OPEN_PLANS_MAX {
        return Err(full(plan.proposer.name()));
    }

    let mut total = bytes + plans.iter().map(|current| encode_row(current.plan).len()).sum::<usize>();
    while plans.len() >= PLANS_MAX || total > PLANS_BYTES_MAX {
        let ended = plans.iter().position(|current| !current.state().is_open()).ok_or_else(|| full("the cluster"))?;
        total -= encode_row(plans.remove(ended).plan).len();
    }

    draft.put(&key("plan", id), plan);
    Ok(id.to_owned())
}

fn approve(current: &mut CurrentPlan<'_>, user: &str) -> Result<()> {
    let id = current.id;
    if current.plan.proposer == Proposer::User(user.to_owned()) {
        let text = format!("{user} has proposed plan {id}: ask another user to approve it");
        return Err(Error::new(Reason::PermissionDenied, text));
    }
    if !current.state().is_open() {
        let cause = staleness(current).unwrap_or_else(|| format!("plan {id} is used"));
        return Err(Error::new(Reason::PreconditionFailed, format!("{cause}: ask for a new proposal")));
    }

    current.progress.approvers.insert(user.to_owned());
    Ok(())
}

/// Starts the step in the first plan of this proposer that lets it run now.
fn start_step(plans: &mut [CurrentPlan<'_>], proposer: &Proposer, step: &PlanStep) -> Result<PlanOutcome> {
    let mut cause = "this change needs approval".to_owned();
    let mut refusal = None;
    for current in plans.iter_mut().filter(|one| one.plan.proposer == *proposer && one.plan.steps.contains(step)) {
        let id = current.id;
        let Some((at, _)) = current.unused().find(|(_, unused)| *unused == step) else {
            cause = format!("plan {id} has already made this change, and a repeat needs approval");
            continue;
        };

        // Steps that share an object run in the order of the plan, unless both only read it.
        let objects: BTreeSet<&String> = step.objects.iter().collect();
        let first = current.unused().find(|(_, other)| {
            other.all_objects().any(|object| objects.contains(object))
                || other.objects.iter().any(|object| step.reads.contains(object))
        });
        if let Some(stale) = staleness(current) {
            cause = stale;
        } else if current.state() == PlanState::Waiting {
            refusal = Some(format!("plan {id} waits for approval: ask another user to run `trivet approve {id}`"));
        } else if let Some((first, _)) = first.filter(|(first, _)| *first < at) {
            refusal = Some(format!("step {} of plan {id} must run first: see `trivet plan show {id}`", first + 1));
        } else {
            current.progress.started.insert(at);
            return Ok(PlanOutcome::Started(id.to_owned(), at));
        }
    }

    refusal.map_or(Ok(PlanOutcome::Unplanned(cause)), |text| Err(Error::new(Reason::ApprovalRequired, text)))
}

/// Explains why a plan is stale. `None` if it is not.
fn staleness(current: &CurrentPlan<'_>) -> Option<String> {
    let object = current.changed_object()?.trim_start_matches("access/");
    let object = object.replace("table-id/", "table/").replacen('/', " ", 1);
    Some(format!("plan {} is stale, because {} has changed", current.id, object.escape_debug()))
}

/// Writes the progress of these plans, and removes all others, such as the expired ones.
fn write_differences(draft: &mut Draft<'_>, plans: &[CurrentPlan<'_>]) {
    let stored = draft.directory.approvals();
    for id in stored.plans.keys() {
        match plans.iter().find(|current| current.id == id) {
            Some(current) if current.progress == *stored.progress.get(id).cloned().unwrap_or_default() => {}
            Some(current) => draft.put(&key("progress", id), &current.progress),
            None => {
                draft.delete(&key("plan", id));
                if stored.progress.contains_key(id) {
                    draft.delete(&key("progress", id));
                }
            }
        }
    }
}

fn key(kind: &str, id: &str) -> RowKey {
    RowKey::Access(format!("{kind}/{id}"))
}
