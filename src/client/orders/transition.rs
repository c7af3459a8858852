//! Changes an order: reads the order, checks the request (`update`), and writes it with compare-and-swap. If another
//! write came in between, it tries again.
//!
//! The write that changes the status also adds the step to the trace, with its request id. So a repeated request finds
//! its own step there and returns it. That works even if the first response was lost or the order has moved on since. A
//! different step under the same request id is rejected. Request ids must be unique only within one order.
//! A request that does more than change the status is found in the list of changes (`changes`) in the same way.
//!
//! The first step also decides what becomes of the stock that a checkout has taken (see `returns`).

use bytes::Bytes;
use trivet_base::types::{
    Action, Answer, Condition, Error, Operation, Outcome, ReadLevel, Reason, Result, Test, Timestamp, Transaction,
    Write,
};

use super::changes::Change;
use super::document::{self, Move, Step};
use super::own_fields::CHANGES_FIELD;
use super::read::Found;
use super::schema::{ORDER_KEYS, ORDERS};
use super::steps::Steps;
use super::update::Update;
use super::{Orders, Status, checkout_hint, hint, keys, returns};

/// Maximum number of attempts while other writes keep changing the order. An attempt only fails if another write
/// succeeded.
const ATTEMPTS_MAX: usize = 16;

/// A request to change the status of an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransitionParams {
    /// The id of the order.
    pub order_id: String,
    /// The requested step.
    pub step: Move,
    /// If given, the step is only made if the order has this version.
    pub if_version: Option<Timestamp>,
}

/// The response to a transition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moved {
    /// The current order. If the request is a repeat, later requests may have changed the order since the step.
    pub found: Found,
    /// The step that the request made.
    pub step: Step,
    /// Whether an earlier attempt of this request had already made the step.
    pub repeated: bool,
}

/// The response to an update.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Updated {
    /// The current order. If the request is a repeat, later requests may have changed the order since.
    pub found: Found,
    /// Whether an earlier attempt of this request had already made the change.
    pub repeated: bool,
    /// The step of the trace, which is known if the request changes only the status.
    step: Option<Step>,
}

impl Orders {
    /// Changes the status of an order. If the outcome is unknown, repeat the call with the same request id.
    /// A cancellation also returns what the order's checkout has taken.
    ///
    /// Errors: `INVALID_REQUEST`; `UNKNOWN_DOCUMENT`; `PRECONDITION_FAILED` if the current status does not allow the
    /// step, the order's version differs from `if_version`, or the order is archived; `REQUEST_MISMATCH` if the request
    /// id was used for a different step of the order; `CONFLICT` if other writes kept changing the order.
    pub async fn transition(&self, params: &TransitionParams) -> Result<Answer<Moved>> {
        let Move { to, who, note, request_id } = &params.step;
        let update = Update::new(&params.order_id, request_id, who).moving_to(to.as_str());
        let update = Update { note: note.clone(), if_version: params.if_version, ..update };

        let Answer { header, body: Updated { found, repeated, step } } = self.update(&update).await?;
        let step = step.ok_or_else(|| Error::internal("a step was made but is missing in the trace"))?;
        Ok(Answer { header, body: Moved { found, step, repeated } })
    }

    /// Moves an order to a status or named step, refunds a part of it, and sets own fields, in one write. If the outcome
    /// is unknown, repeat the call with the same request id.
    ///
    /// Errors: those of [`Orders::transition`]; `PRECONDITION_FAILED` also if the order is not paid, or its amount is less
    /// than the refund.
    pub async fn update(&self, params: &Update) -> Result<Answer<Updated>> {
        params.check()?;
        if params.plain_status().is_none() {
            self.require_order_changes("named steps, partial refunds and changes of own fields").await?;
        }

        let orders = self.critical(&params.order_id);
        for _ in 0..ATTEMPTS_MAX {
            if let Some(answer) = orders.attempt(params).await? {
                return Ok(answer);
            }
        }
        let text =
            format!("other writes changed the order during all {ATTEMPTS_MAX} attempts: read it, then try again");
        Err(Error::new(Reason::Conflict, text))
    }

    /// Makes one attempt. Returns `None` if another write came in between.
    async fn attempt(&self, params: &Update) -> Result<Option<Answer<Updated>>> {
        let found = self.find_stored(&params.order_id, ReadLevel::Linearizable).await.map_err(hint)?;
        let Some((answer, stored)) = found else {
            return Err(unknown_order());
        };
        let Found { order, version, archived } = &answer.body;
        if let Some(repeat) = self.as_repeat(&answer.body, &stored, params).await? {
            return Ok(Some(Answer { header: answer.header, body: repeat }));
        }
        if *archived {
            let text = format!("the order is archived as {}: archived orders cannot change", order.status);
            return Err(Error::new(Reason::PreconditionFailed, text));
        }
        if params.if_version.is_some_and(|wanted| wanted != *version) {
            let text = format!(
                "`if_version` does not match: the order has version {version} and is {}; read it, then decide again",
                order.status
            );
            return Err(Error::new(Reason::PreconditionFailed, text));
        }

        let steps = match &params.to {
            Some(to) => self.steps_for(to).await?,
            None => Steps::default(),
        };
        let next = params.applied(order, &steps, self.id_owner.as_deref(), self.clock.wall_ms())?;
        let step = next.trace.get(order.trace.len()).cloned();

        let value = document::rewritten(&stored, order, &next, self.id_owner.as_deref())?;
        let written = self.write_step(&params.order_id, *version, value, step.as_ref()).await?;
        if !written.body.applied {
            return Ok(None);
        }
        let found = Found { order: next, version: written.body.timestamp, archived: false };
        Ok(Some(Answer { header: written.header, body: Updated { found, step, repeated: false } }))
    }

    /// The response to a request whose id the order has recorded; `None` for a new request.
    async fn as_repeat(&self, found: &Found, stored: &[u8], params: &Update) -> Result<Option<Updated>> {
        let is_of_request = |change: &&Change| {
            let owners = change.request_owner.as_deref().zip(self.id_owner.as_deref());
            change.request_id == params.request_id && owners.is_none_or(|(first, own)| first == own)
        };
        let changes: Vec<Change> = found.order.service_field(CHANGES_FIELD)?;
        let step = self.earlier_step(&found.order.trace, stored, &params.request_id).await?;

        let is_same = match (changes.iter().find(is_of_request), step) {
            (Some(change), _) => params.made_change(change),
            (None, Some(step)) => params.made_step(step),
            (None, None) => return Ok(None),
        };
        if !is_same {
            let text = "this request id was used for another step of this order: use a new request id";
            return Err(Error::new(Reason::RequestMismatch, text));
        }
        Ok(Some(Updated { found: found.clone(), repeated: true, step: step.cloned() }))
    }

    /// The step that has this request id, unless that id belongs to another owner.
    async fn earlier_step<'a>(&self, trace: &'a [Step], stored: &[u8], request_id: &str) -> Result<Option<&'a Step>> {
        for (at, step) in trace.iter().enumerate() {
            if step.request_id != request_id {
                continue;
            }
            let is_own = match self.id_owner.as_deref() {
                None => true,
                // The key of its claim names the owner of a submission.
                Some(_) if step.from.is_none() => {
                    self.table(ORDER_KEYS).get(self.claim_key(request_id)).await?.body.is_some()
                }
                Some(own) => {
                    document::request_owners(stored)?.into_iter().nth(at).flatten().is_none_or(|owner| owner == own)
                }
            };
            if is_own {
                return Ok(Some(step));
            }
        }
        Ok(None)
    }

    /// Writes the document of an order, if the order still has this version. `step` is its change of status, if any.
    async fn write_step(
        &self,
        id: &str,
        version: Timestamp,
        value: Bytes,
        step: Option<&Step>,
    ) -> Result<Answer<Outcome>> {
        let (key, test, action) = (keys::order(id), Test::Version(version), Action::Put { value, ttl_ms: None });
        if step.is_some_and(|step| step.to == Status::Cancelled)
            && let Some(taken) = self.taken(id).await?
        {
            let transaction = Transaction::default().when(ORDERS, key.clone(), test).then(ORDERS, key, action);
            return self.commit(returns::returning(transaction, id, &taken)?, &[]).await.map_err(checkout_hint);
        }
        let conditions = vec![Condition { key: key.clone(), test }];
        let mut operations = vec![Operation { key, action }];
        if step.is_some_and(|step| (step.from, step.to) == (Some(Status::AwaitingPayment), Status::Paid)) {
            operations.push(Operation { key: keys::taken(id), action: Action::Delete });
        }
        self.table(ORDERS).batch(Write { request: None, conditions, operations }).await
    }
}

/// The error for an id that no order has.
pub(super) fn unknown_order() -> Error {
    Error::new(Reason::UnknownDocument, "there is no live or archived order with this id: check the id")
}
