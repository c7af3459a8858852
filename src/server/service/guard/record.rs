//! What the node knows about one gRPC method. `methods` lists these records.

use bytes::Bytes;
use prost::Message;
use trivet_base::access::PlanStep;
use trivet_base::catalog::Directory;
use trivet_base::types::{Error, Result};

use super::rights::{Checked, RightsScope};
use super::steps::StepSummary;
use crate::service::outbound::CallKind;

/// Reads a request at a time in milliseconds since 1970. Returns the request without its secrets, and its summary.
/// Returns `None` if this request needs no approval, such as a dry run.
type StepReader = fn(&[u8], u64) -> Result<Option<(Vec<u8>, StepSummary)>>;
/// Describes the values that a step replaces. The arguments are those of `effects::effects_of`.
type StepEffects = fn(&PlanStep, &Directory, bool) -> Result<Vec<String>>;

/// The decisions about a method that apply before its handler runs.
pub struct MethodRecord {
    /// The path, such as `/trivet.v1.Kv/Get`.
    pub path: &'static str,
    /// Whether the method has an effect, and how large its answer can be.
    pub kind: CallKind,
    pub(super) access: Access,
    pub(super) approval: ApprovalRule,
    /// `None` if an approver sees only the fields of the request.
    pub(super) step_effects: Option<StepEffects>,
    /// The route through which the pages of the console call the method. `None` if they may not.
    pub console_route: Option<&'static str>,
    /// Whether a call over HTTP may have an `Idempotency-Key`.
    pub takes_idempotency_key: bool,
}

/// Which callers may call a method.
#[derive(Clone, Copy)]
pub(super) enum Access {
    /// All callers.
    Open,
    /// Only nodes.
    Nodes,
    /// All admitted callers.
    Identity,
    /// All admitted callers. The service then checks the keys of each request.
    Rows,
    /// The callers that pass this check of the request's message.
    Message(RightsCheck),
}

/// Checks the rights that an encoded request needs.
pub(super) type RightsCheck = fn(&RightsScope<'_>, Bytes) -> Checked;

/// Whether a call needs an approved plan while approvals are on.
#[derive(Clone, Copy)]
pub(super) enum ApprovalRule {
    /// Never. This is for reads, writes of rows, and what an operator does in an incident.
    Exempt,
    /// If the reader returns a step. The guard asks only about calls whose [`Access`] has the audit log record them.
    Required(StepReader),
    /// If the request inside of the `RunStepRequest` does.
    OfInnerRequest,
}

impl MethodRecord {
    pub(super) const fn new(
        path: &'static str,
        kind: CallKind,
        access: Access,
        approval: ApprovalRule,
    ) -> MethodRecord {
        MethodRecord {
            path,
            kind,
            access,
            approval,
            step_effects: None,
            console_route: None,
            takes_idempotency_key: false,
        }
    }

    pub(super) const fn with_step_effects(self, describe: StepEffects) -> MethodRecord {
        MethodRecord { step_effects: Some(describe), ..self }
    }

    pub(super) const fn with_idempotency_key(self) -> MethodRecord {
        MethodRecord { takes_idempotency_key: true, ..self }
    }
}

/// Decodes a request that its service has not seen yet.
pub(super) fn decode<M: Message + Default>(bytes: &[u8]) -> Result<M> {
    M::decode(bytes).map_err(unreadable)
}

pub(super) fn unreadable(error: prost::DecodeError) -> Error {
    Error::invalid(format!("the message cannot be read: {error}"))
}
