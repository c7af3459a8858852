//! Compares the stored plans with the rest of the catalog.

use super::directory::Directory;
use super::rows::RowKey;
use crate::access::{Plan, PlanProgress, PlanStep};
use crate::types::{Error, Reason, Result, TableDescriptor};

/// Whether the steps of a plan can run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PlanState {
    /// The proposer can use the steps.
    Approved,
    /// An approval is missing.
    Waiting,
    /// Another change has touched an object of an unused step.
    Stale,
    /// All steps are used.
    Used,
}

impl PlanState {
    /// The name in lists and in the audit log.
    pub fn as_str(self) -> &'static str {
        match self {
            PlanState::Approved => "approved",
            PlanState::Waiting => "waiting",
            PlanState::Stale => "stale",
            PlanState::Used => "used",
        }
    }

    /// Whether steps can run now or after an approval.
    pub fn is_open(self) -> bool {
        matches!(self, PlanState::Approved | PlanState::Waiting)
    }
}

/// A plan that has not expired, in one state of the catalog.
pub struct CurrentPlan<'a> {
    /// The random id by which commands name the plan.
    pub id: &'a str,
    /// The stored proposal, which never changes.
    pub plan: &'a Plan,
    /// The progress. Started steps that have taken effect count as used, and dropped users are no approvers.
    pub progress: PlanProgress,
    directory: &'a Directory,
}

impl Directory {
    /// The plans that have not expired, the oldest first.
    pub fn plans(&self, now_ms: u64) -> Vec<CurrentPlan<'_>> {
        let mut plans: Vec<_> = self.approvals().plans.keys().filter_map(|id| self.plan(id, now_ms).ok()).collect();
        plans.sort_by_key(|current| current.plan.expires_ms);
        plans
    }

    /// The plan with this id, unless it has expired.
    ///
    /// Errors: `UNKNOWN_DOCUMENT`.
    pub fn plan(&self, id: &str, now_ms: u64) -> Result<CurrentPlan<'_>> {
        let found = self.approvals().plans.get_key_value(id).filter(|(_, plan)| plan.expires_ms > now_ms);
        let text = "no plan has this id: it may have expired or been withdrawn; `trivet plan list` shows the plans";
        let (id, plan) = found.ok_or_else(|| Error::new(Reason::UnknownDocument, text))?;

        let progress = self.approvals().progress.get(id).map(|stored| (**stored).clone()).unwrap_or_default();
        let mut current = CurrentPlan { id, plan, progress, directory: self };
        current.progress.approvers.retain(|user| self.policy().users.contains_key(user));

        // A node may have failed after the call of a step, and before it recorded the outcome.
        for at in current.progress.started.clone() {
            if plan.steps.get(at).is_some_and(|step| current.has_taken_effect(step)) {
                current.use_step(at);
            }
        }
        Ok(current)
    }

    /// The state of an object; `None` if it does not exist. The cluster itself rewrites the rows of tables, links and
    /// access settings, so their versions would make plans stale without a cause.
    pub(super) fn state_of_object(&self, object: &str) -> Option<String> {
        match object.split_once('/').unwrap_or((object, "")) {
            (kind @ ("table" | "table-id"), name) => {
                let table = self.descriptor(self.named(name)?)?;
                // A view counts as replaced from the start of its replacement.
                let next = self.named(&format!("{name}.next")).and_then(|id| self.descriptor(id));
                let next = next.filter(|next| next.view.as_ref().is_some_and(|view| view.replaces == Some(table.id)));

                let TableDescriptor { history_ms, default_ttl_ms, read_replicas, read_replica_zone, .. } = table;
                let id = next.unwrap_or(table).id.0;
                let voters = table.desired_replication.unwrap_or(table.replication);
                let state = (id, voters, history_ms, default_ttl_ms, read_replicas, read_replica_zone);
                let state = match self.locality(table.id) {
                    Some(locality) => serde_json::json!((state, locality)),
                    // The stored plans of 0.5.0 have this form.
                    None => serde_json::json!(state),
                };
                Some(if kind == "table" { state.to_string() } else { id.to_string() })
            }
            ("link", name) => self.link(name).map(|row| match row.requests.alterations {
                // The stored plans of 0.4.0 have only the id.
                0 => row.id.to_string(),
                alterations => format!("{} {alterations}", row.id),
            }),
            ("mirror", _) => self.mirror().map(|row| format!("{} {}", row.link, row.resumes)),
            ("audit", _) => Some(self.policy().settings.audited.join(",")),
            _ => self.version(&RowKey::parse(object.as_bytes()).ok()??).map(|version| version.0.to_string()),
        }
    }
}

impl<'a> CurrentPlan<'a> {
    /// Whether the steps can run.
    pub fn state(&self) -> PlanState {
        if self.unused().next().is_none() {
            PlanState::Used
        } else if self.changed_object().is_some() {
            PlanState::Stale
        } else if self.approvals_missing() > 0 {
            PlanState::Waiting
        } else {
            PlanState::Approved
        }
    }

    /// How many more users must approve.
    pub fn approvals_missing(&self) -> usize {
        self.plan.proposer.approvals_needed().saturating_sub(self.progress.approvers.len())
    }

    /// Whether the step at this position is unused, and its objects are as its approvers saw them.
    #[doc(hidden)]
    pub fn is_pending(&self, at: usize) -> bool {
        self.unused().any(|(position, step)| position == at && !step.all_objects().any(|one| self.has_changed(one)))
    }

    /// An object that makes the plan stale.
    pub(super) fn changed_object(&self) -> Option<&'a str> {
        self.unused().flat_map(|(_, step)| step.all_objects()).map(String::as_str).find(|one| self.has_changed(one))
    }

    /// The unused steps, with their positions.
    pub(super) fn unused(&self) -> impl Iterator<Item = (usize, &'a PlanStep)> {
        self.plan.steps.iter().enumerate().filter(|(at, _)| !self.progress.used.contains(at))
    }

    /// Marks a step as used. Later steps then expect its objects as they are now.
    pub(super) fn use_step(&mut self, at: usize) {
        self.progress.started.remove(&at);
        let Some(step) = self.plan.steps.get(at).filter(|_| self.progress.used.insert(at)) else { return };
        for object in &step.objects {
            if self.unused().any(|(_, later)| later.all_objects().any(|own| own == object)) {
                self.progress.left.insert(object.clone(), self.directory.state_of_object(object));
            } else {
                self.progress.left.remove(object);
            }
        }
    }

    fn has_taken_effect(&self, step: &PlanStep) -> bool {
        let any_changed = |objects: &[String]| objects.iter().any(|object| self.has_changed(object));
        any_changed(&step.objects) && !any_changed(&step.reads)
    }

    fn has_changed(&self, object: &str) -> bool {
        let expected = self.progress.left.get(object).map_or(self.plan.seen.get(object), Option::as_ref);
        expected != self.directory.state_of_object(object).as_ref()
    }
}
