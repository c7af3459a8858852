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
//! A change that returns stock (see `stock`) or puts jobs is a transaction. Every other one is a write in one shard.

use bytes::Bytes;
use trivet_base::types::{
    Action, Answer, Condition, Error, Failed, Operation, Outcome, ReadLevel, Reason, Result, Test, Timestamp, Token,
    Transaction, Write,
};

use super::changes::Change;
use super::document::{self, Move, Order, Step};
use super::own_fields::CHANGES_FIELD;
use super::read::Found;
use super::schema::{ORDER_KEYS, ORDERS};
use super::steps::Steps;
use super::stock::StockEffect;
use super::update::{Update, UpdateJob};
use super::{Orders, checkout_hint, keys, setup_hint};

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
    effect: StockEffect,
}

/// The result of one attempt to write.
enum Attempt<'a> {
    Applied(Answer<Outcome>),
    /// Another write has changed the order.
    Outdated,
    /// The queue of this job knows its key.
    JobExists(&'a UpdateJob),
}

impl Orders {
    /// Changes the status of an order. If the outcome is unknown, repeat the call with the same request id.
    /// A cancellation also returns what the order's checkout has taken.
    ///
    /// Errors: `INVALID_REQUEST`; `UNKNOWN_DOCUMENT`; `PRECONDITION_FAILED` if the current status does not allow the
    /// step, the order's version differs from `if_version`, or the order is archived; `REQUEST_MISMATCH` if the request
    /// id was used for a different step of the order; `CONFLICT` if other writes kept changing the order.
    pub async fn transition(&self, params: &TransitionParams) -> Result<Answer<Moved>> {
        self.transition_by(&Update::from(params)).await
    }

    /// Like [`Orders::transition`], for an update that changes only the status. It can have further conditions.
    #[doc(hidden)]
    pub async fn transition_by(&self, update: &Update) -> Result<Answer<Moved>> {
        let Answer { header, body: Updated { found, repeated, step } } = self.update(update).await?;
        let step = step.ok_or_else(|| Error::internal("a step was made but is missing in the trace"))?;
        Ok(Answer { header, body: Moved { found, step, repeated } })
    }

    /// Moves an order to a status, a named step or another user, refunds a part of it, sets own fields, and puts jobs,
    /// together or not at all. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: those of [`Orders::transition`]; `PRECONDITION_FAILED` also if the order is not paid, its amount is less
    /// than the refund, or a queue knows the key of a job.
    pub async fn update(&self, params: &Update) -> Result<Answer<Updated>> {
        params.check()?;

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

            match orders.write_planned(&planned, params).await? {
                Attempt::Applied(Answer { header, body: outcome }) => {
                    let found = Found { order: planned.order, version: outcome.timestamp, archived: false };
                    return Ok(Answer { header, body: Updated { found, step: planned.step, repeated: false } });
                }
                Attempt::Outdated => {}
                // Another attempt of this request may have put the job.
                Attempt::JobExists(job) => match Box::pin(orders.plan_confirmed(params)).await? {
                    UpdatePlan::Repeat(answer) => return Ok(answer),
                    UpdatePlan::Write(_) => return Err(job_exists(job)),
                },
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
        params.check_conditions(&answer.body)?;

        let steps = match &params.to {
            Some(to) => self.steps_for(to).await?,
            None => Steps::default(),
        };
        let next = params.applied(order, &steps, self.id_owner.as_deref(), self.clock.wall_ms())?;
        let step = next.trace.get(order.trace.len()).cloned();

        let value = document::rewritten(stored, order, &next, self.id_owner.as_deref())?;
        let effect = StockEffect::between(order, &next);
        Ok(UpdatePlan::Write(PlannedWrite { version: *version, order: next, value, step, effect }))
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

    /// Writes the document of an order with its effects and jobs, if the order still has the version that was read.
    async fn write_planned<'a>(&self, planned: &PlannedWrite, params: &'a Update) -> Result<Attempt<'a>> {
        if !params.jobs.is_empty() || matches!(planned.effect, StockEffect::Cancel | StockEffect::Return) {
            return Box::pin(self.commit_planned(planned, params)).await;
        }

        let id = &params.order_id;
        let key = keys::order(id);
        let conditions = vec![Condition { key: key.clone(), test: Test::Version(planned.version) }];
        let mut operations =
            vec![Operation { key, action: Action::Put { value: planned.value.clone(), ttl_ms: None } }];
        if planned.effect == StockEffect::Keep {
            operations.push(Operation { key: keys::taken(id), action: Action::Delete });
        }

        let written = self.table(ORDERS).batch(Write { request: None, conditions, operations }).await?;
        Ok(if written.body.applied { Attempt::Applied(written) } else { Attempt::Outdated })
    }

    /// Like [`Orders::write_planned`], for a change that may concern other tables.
    async fn commit_planned<'a>(&self, planned: &PlannedWrite, params: &'a Update) -> Result<Attempt<'a>> {
        let Update { order_id: id, jobs, .. } = params;
        let put = Action::Put { value: planned.value.clone(), ttl_ms: None };
        let transaction = Transaction::default().when(ORDERS, keys::order(id), Test::Version(planned.version));
        let transaction = transaction.then(ORDERS, keys::order(id), put);
        let transaction = self.with_stock_effect(transaction, &planned.order, planned.effect).await?;

        // A cancellation without a checkout and without jobs stays in one shard.
        if jobs.is_empty() && transaction.operations.len() == 1 {
            let conditions = transaction.conditions.into_iter().map(|(_, condition)| condition).collect();
            let operations = transaction.operations.into_iter().map(|(_, operation)| operation).collect();
            let written = self.table(ORDERS).batch(Write { request: None, conditions, operations }).await?;
            return Ok(if written.body.applied { Attempt::Applied(written) } else { Attempt::Outdated });
        }

        let mut puts = Vec::new();
        for job in jobs {
            puts.push((self.queue(&job.queue)?, job.for_order(id)));
        }
        let written = self.commit(transaction.clone(), &puts).await.map_err(checkout_hint)?;

        // The jobs count as operations after those of the transaction.
        let failed_job = match transaction.failed(&written.body) {
            Some(Failed::Operation(at)) => at.checked_sub(transaction.operations.len()).and_then(|at| jobs.get(at)),
            _ => None,
        };
        Ok(match failed_job {
            _ if written.body.applied => Attempt::Applied(written),
            Some(job) => Attempt::JobExists(job),
            None => Attempt::Outdated,
        })
    }
}

fn job_exists(job: &UpdateJob) -> Error {
    let text = format!(
        "the queue still knows an earlier job {} of this order, so nothing has changed: give the new job another name",
        job.label()
    );
    Error::new(Reason::PreconditionFailed, text)
}

/// The error for an id that no order has.
pub(super) fn unknown_order() -> Error {
    Error::new(Reason::UnknownDocument, "there is no live or archived order with this id: check the id")
}
