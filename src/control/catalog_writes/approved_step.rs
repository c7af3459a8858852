//! Lets an approved step change the catalog only once.
//!
//! Several copies of a request can start the same step, because each of them may be the retry of a failed one. So the task
//! that serves a copy names the step in its requests to the leader of shard 0, which checks it with each write.

use serde::{Deserialize, Serialize};
use trivet_base::catalog::Directory;
use trivet_base::types::{Error, Reason, Result};

tokio::task_local! {
    static STEP: Option<ApprovedStep>;
}

/// A step of an approved plan.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ApprovedStep {
    /// The id under which the catalog stores the plan.
    pub plan: String,
    /// The index of the step in the plan, from 0.
    pub at: usize,
}

/// Runs `work`. With a step, its changes of the catalog fail once the step has taken effect.
pub fn as_approved_step<F: Future>(step: Option<ApprovedStep>, work: F) -> impl Future<Output = F::Output> {
    STEP.scope(step, work)
}

/// The step that this task serves.
pub fn current() -> Option<ApprovedStep> {
    STEP.try_with(Clone::clone).ok().flatten()
}

/// Checks that this task may change this state of the catalog.
///
/// Errors: `APPROVAL_REQUIRED`.
pub fn check(directory: &Directory) -> Result<()> {
    let Some(ApprovedStep { plan, at }) = current() else { return Ok(()) };

    // The start of the step has checked the expiry, so the time does not matter here.
    if directory.plan(&plan, 0).is_ok_and(|current| current.is_pending(at)) {
        return Ok(());
    }

    let text =
        format!("plan {plan} has already made this change, or is stale or withdrawn: see `trivet plan show {plan}`");
    Err(Error::new(Reason::ApprovalRequired, text))
}
