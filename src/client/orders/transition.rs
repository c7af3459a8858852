//! Changes an order: reads the order, checks the request (`update`), and writes it with compare-and-swap. If another
//! write came in between, it tries again.
//!
//! The first read does not wait for a quorum: if the write finds the same version, the read was current. Every other
//! result, such as a refusal or a repeat, rests on a linearizable read.
//!
//! The write that changes the status also adds the step to the trace, with its request id. So a repeated request finds
//! its own step there and returns it. That works even if the first response was lost or the order has moved on since. A
//! different step under the same request id is rejected. Request ids must be unique only within one order.
//! A request that does more than change the status is found in the list of changes (`changes`) in the same way.
//!
//! The first step also decides what becomes of the stock that a checkout has taken (see `returns`).

use bytes::Bytes;
use trivet_base::types::{
    Action, Answer, Condition, Error, Operation, Outcome, ReadLevel, Reason, Result, Test, Timestamp, Token,
    Transaction, Write,
};

use super::changes::Change;
use super::document::{self, Move, Order, Step};
use super::own_fields::CHANGES_FIELD;
use super::read::Found;
use super::schema::{ORDER_KEYS, ORDERS};
use super::steps::Steps;
use super::update::Update;
use super::{Orders, Status, checkout_hint, keys, returns, setup_hint};

/// Maximum number of attempts while other writes keep changing the order. An attempt only fails if another write
/// succeeded.
const ATTEMPTS_MAX: usize = 16;
/// Any state fulfils this level. Unlike a read at `any`, it goes to the leader.
const UNCONFIRMED: ReadLevel = ReadLevel::AtLeast(Token { timestamp: Timestamp::ZERO });

/// A request to change the status of an order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransitionParams {
    /// The order to change. It must not be archived.
    pub order_id: String,
    /// The new status, with the request id and the texts for the trace.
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

/// What a request needs, given one state of its order.
enum UpdatePlan {
    Write(PlannedWrite),
    /// An earlier attempt has made the change.
    Repeat(Answer<Updated>),
}

/// The next state of an order.
struct PlannedWrite {
    /// The version that the write replaces.
    version: Timestamp,
    order: Order,
    /// The row of `order`.
    value: Bytes,
    /// The change of status, if any.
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
        let mut unconfirmed = orders.plan_unconfirmed(params).await?;
        for _ in 0..ATTEMPTS_MAX {
            let planned = match unconfirmed.take() {
                Some(planned) => planned,
                None => match Box::pin(orders.plan_confirmed(params)).await? {
                    UpdatePlan::Write(planned) => planned,
                    UpdatePlan::Repeat(answer) => return Ok(answer),
                },
            };

            let PlannedWrite { version, order, value, step } = planned;
            let written = orders.write_step(&params.order_id, version, value, step.as_ref()).await?;
            if written.body.applied {
                let found = Found { order, version: written.body.timestamp, archived: false };
                return Ok(Answer { header: written.header, body: Updated { found, step, repeated: false } });
            }
        }

        let text =
            format!("other writes changed the order during all {ATTEMPTS_MAX} attempts: read it, then try again");
        Err(Error::new(Reason::Conflict, text))
    }

    /// Plans the write from a state of the order that may be outdated. `None` if that state leads to no write.
    async fn plan_unconfirmed(&self, params: &Update) -> Result<Option<PlannedWrite>> {
        let read = self.table(ORDERS).get_with(keys::order(&params.order_id), UNCONFIRMED).await.map_err(setup_hint)?;
        let Some(row) = read.body else { return Ok(None) };
        let Ok(order) = document::decode(ORDERS, &row.value) else { return Ok(None) };

        let found = Answer { header: read.header, body: Found { order, version: row.timestamp, archived: false } };
        match self.plan(found, &row.value, params).await {
            Ok(UpdatePlan::Write(planned)) => Ok(Some(planned)),
            Err(error) if error.is_outage() => Err(error),
            Ok(UpdatePlan::Repeat(_)) | Err(_) => Ok(None),
        }
    }

    /// Decides about a request from the current state of the order.
    async fn plan_confirmed(&self, params: &Update) -> Result<UpdatePlan> {
        let found = self.find_stored(&params.order_id, ReadLevel::Linearizable).await.map_err(setup_hint)?;
        let (answer, stored) = found.ok_or_else(unknown_order)?;
        self.plan(answer, &stored, params).await
    }

    /// Decides about a request. `stored` is the row of the order.
    async fn plan(&self, answer: Answer<Found>, stored: &[u8], params: &Update) -> Result<UpdatePlan> {
        let Found { order, version, archived } = &answer.body;
        if let Some(repeat) = self.as_repeat(&answer.body, stored, params).await? {
            return Ok(UpdatePlan::Repeat(Answer { header: answer.header, body: repeat }));
        }

        // A repeat is recognised first, so it also succeeds after the order was changed or archived.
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

        let value = document::rewritten(stored, order, &next, self.id_owner.as_deref())?;
        Ok(UpdatePlan::Write(PlannedWrite { version: *version, order: next, value, step }))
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
                    let claims = self.table(ORDER_KEYS);
                    Box::pin(claims.get(self.claim_key(request_id))).await?.body.is_some()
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
        let key = keys::order(id);
        let test = Test::Version(version);
        let action = Action::Put { value, ttl_ms: None };

        // The stock lies in other tables, so only its return needs a transaction.
        if step.is_some_and(|step| step.to == Status::Cancelled)
            && let Some(taken) = Box::pin(self.taken(id)).await?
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
