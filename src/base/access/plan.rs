//! Plans: changes that wait for the approval of a second user, and how far their proposer has carried them out.
//!
//! A [`Plan`] never changes. It has the requests, and the state that their objects had at the proposal. Its
//! [`PlanProgress`] has the approvers and the used steps. An *object* is a name such as `table/orders`, and its *state*
//! is a text that changes when a request changes the object.
//!
//! A step is *started* before its call runs, and *used* after it. If the node fails in between, the objects show what
//! has happened: a started step whose objects have changed counts as used, and any other one may run again. A
//! change of an object that the step only reads has another cause, and makes the plan stale.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::types::hex_bytes;

/// Whether changes need approval, and the stored plans.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Approvals {
    /// Whether changes need approval.
    pub on: bool,
    /// The plans by id, including expired ones that are not removed yet.
    pub plans: BTreeMap<String, Arc<Plan>>,
    /// The progress of the plans that a user has approved, by id.
    pub progress: BTreeMap<String, Arc<PlanProgress>>,
}

/// The caller that has proposed a plan. No other caller can use the plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Proposer {
    /// A user who has logged in.
    User(String),
    /// `token:NAME` or `certificate:NAME`.
    Program(String),
}

impl Proposer {
    /// The name in lists and in the audit log.
    pub fn name(&self) -> &str {
        let (Proposer::User(name) | Proposer::Program(name)) = self;
        name
    }

    /// Number of users who must approve. The cluster cannot know who holds the secret of a program: it may be the first
    /// approver.
    pub fn approvals_needed(&self) -> usize {
        match self {
            Proposer::User(_) => 1,
            Proposer::Program(_) => 2,
        }
    }
}

/// One request of a plan.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanStep {
    /// The path of the gRPC method.
    pub method: String,
    /// The encoded request, without secrets.
    #[serde(with = "hex_bytes")]
    pub request: Vec<u8>,
    /// The objects that the request changes: `table/NAME`, `audit`, or the key of a catalog row. A request that can
    /// give a name to another table also changes `table-id/NAME`.
    pub objects: Vec<String>,
    /// The objects that the request relies on and never changes, such as the `table-id/NAME` of a view's source.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reads: Vec<String>,
}

impl PlanStep {
    /// The objects that the request changes or relies on.
    pub(crate) fn all_objects(&self) -> impl Iterator<Item = &String> {
        self.objects.iter().chain(&self.reads)
    }
}

/// The requests that a caller has proposed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plan {
    /// The only caller that may use the plan.
    pub proposer: Proposer,
    /// When the plan expires, in milliseconds since 1970.
    pub expires_ms: u64,
    /// The SHA-256 of the steps, in hex.
    pub hash: String,
    /// The steps. Two of them run in this order if one changes an object of the other.
    pub steps: Vec<PlanStep>,
    /// The states of the objects that existed at the proposal.
    pub seen: BTreeMap<String, String>,
}

/// What has happened to a plan since its proposal.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanProgress {
    /// The users who have approved the plan.
    pub approvers: BTreeSet<String>,
    /// The positions of the steps whose calls have no known outcome.
    pub started: BTreeSet<usize>,
    /// The positions of the used steps.
    pub used: BTreeSet<usize>,
    /// The states in which used steps have left the objects of later steps.
    pub left: BTreeMap<String, Option<String>>,
}
