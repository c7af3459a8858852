//! Changes an order: reads the order, checks the request (`update`), and writes it with compare-and-swap. If another
//! write came in between, it tries again.
//!
//! The first read takes this node's replica: if the write finds the same version, the read was current. Every other
//! result, such as a refusal or a repeat, rests on a linearizable read.
//!
//! The write that changes the status also adds the step to the trace, with its request id. So a repeated request finds
//! its own step there and returns it. That works even if the first response was lost or the order has moved on since. A
//! different step under the same request id is rejected. Request ids must be unique only within one order.
//! A request that does more than change the status is found in the list of changes in the same way.
//!
//! A change that returns stock (see `stock`), moves the order or puts jobs is a transaction. Every other one is a write in one shard.

use bytes::Bytes;
use trivet_base::types::{
    Answer, Error, Failed, Outcome, ReadLevel, Reason, Result, Test, Timestamp, Transaction, Write,
};
use trivet_wire::orders::own_fields::CHANGES_FIELD;
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS};
use trivet_wire::orders::{Change, Found, Moved, Order, Step, Steps, Update, UpdateJob, Updated};

use crate::changes::stock::StockEffect;
use crate::changes::update;
use crate::reads::unknown_order;
use crate::rows::{document, keys};
use crate::{Shop, checkout_hint, setup_hint};

/// Maximum number of attempts while other writes keep changing the order. An attempt only fails if another write
/// succeeded.
const ATTEMPTS_MAX: usize = 16;
/// Any state fulfils this level.
const UNCONFIRMED: ReadLevel = ReadLevel::Any;

/// The response to a change, with the step of the trace if the request changes only the status.
type Changed = (Updated, Option<Step>);

/// What a request needs, given one state of its order.
enum UpdatePlan {
    Write(PlannedWrite),
    /// An earlier attempt has made the change.
    Repeat(Answer<Changed>),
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

impl Shop {
    /// Like [`Shop::update`], for a request that changes only the status. It also returns the step of the trace.
    pub async fn transition(&self, update: &Update) -> Result<Answer<Moved>> {
        let Answer { header, body: (Updated { found, repeated, .. }, step) } = self.change(update).await?;
        let step = step.ok_or_else(|| Error::internal("a step was made but is missing in the trace"))?;
        Ok(Answer { header, body: Moved { found, step, repeated } })
    }

    /// Moves an order to a status, a named step or another user, refunds a part of it, sets own fields, and puts jobs,
    /// together or not at all. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: `INVALID_REQUEST`; `UNKNOWN_DOCUMENT`; `PRECONDITION_FAILED` if the order does not allow the change;
    /// `REQUEST_MISMATCH` if the request id was used for another change; `CONFLICT` if other writes kept changing the order.
    pub async fn update(&self, params: &Update) -> Result<Answer<Updated>> {
        let Answer { header, body: (updated, _) } = self.change(params).await?;
        Ok(Answer { header, body: updated })
    }

    async fn change(&self, params: &Update) -> Result<Answer<Changed>> {
        params.check()?;

        let orders = self.critical(&params.order_id).continuing();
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
                    return Ok(Answer { header, body: (Updated::new(found, false), planned.step) });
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
        update::check_conditions(params, &answer.body)?;

        let steps = match &params.to {
            Some(to) => self.steps_for(to).await?,
            None => Steps::default(),
        };
        let next = update::applied(params, order, &steps, self.id_owner.as_deref(), self.now_ms())?;
        let step = next.trace.get(order.trace.len()).cloned();

        let value = document::rewritten(stored, order, &next, self.id_owner.as_deref())?;
        let effect = StockEffect::between(order, &next);
        Ok(UpdatePlan::Write(PlannedWrite { version: *version, order: next, value, step, effect }))
    }

    /// The response to a request whose id the order has recorded; `None` for a new request.
    async fn as_repeat(&self, found: &Found, stored: &[u8], params: &Update) -> Result<Option<Changed>> {
        let is_of_request = |change: &&Change| {
            let owners = change.request_owner.as_deref().zip(self.id_owner.as_deref());
            change.request_id == params.request_id && owners.is_none_or(|(first, own)| first == own)
        };
        let changes: Vec<Change> = found.order.service_field(CHANGES_FIELD)?;
        let step = self.earlier_step(&found.order.trace, stored, &params.request_id).await?;

        let is_same = match (changes.iter().find(is_of_request), step) {
            (Some(change), _) => update::made_change(params, change),
            (None, Some(step)) => update::made_step(params, step),
            (None, None) => return Ok(None),
        };
        if !is_same {
            let text = "this request id was used for another step of this order: use a new request id";
            return Err(Error::new(Reason::RequestMismatch, text));
        }
        Ok(Some((Updated::new(found.clone(), true), step.cloned())))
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
                    Box::pin(claims.get(keys::claim(self.id_owner.as_deref(), request_id))).await?.body.is_some()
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
        let Update { order_id: id, jobs, .. } = params;
        let put = document::put(planned.value.clone());
        let transaction = Transaction::default().when(ORDERS, keys::order(id), Test::Version(planned.version));
        let transaction = transaction.then(ORDERS, keys::order(id), put);
        let mut transaction = self.with_stock_effect(transaction, &planned.order, planned.effect).await?;
        if params.user_id.is_some() {
            // Without a mark, a move leaves no row for erasures. An upgrade adds that, unless its scan has begun.
            if !self.tables().is_marked && !self.newest_tables().await?.is_marked {
                transaction = transaction.when(ORDER_KEYS, keys::FORMAT, Test::Absent);
            }
            transaction = self.noting_moves(transaction, id, planned.order.changes().pop().as_slice());
        }

        if jobs.is_empty() && transaction.keys().all(|(table, _)| table == ORDERS) {
            let conditions = transaction.conditions.into_iter().map(|(_, condition)| condition).collect();
            let operations = transaction.operations.into_iter().map(|(_, operation)| operation).collect();
            let written = self.table(ORDERS).batch(Write { request: None, conditions, operations }).await?;
            return Ok(if written.body.applied { Attempt::Applied(written) } else { Attempt::Outdated });
        }

        let mut puts = Vec::new();
        for job in jobs {
            puts.push((self.queue(&job.queue)?, update::new_job(job, id)));
        }
        let written = Box::pin(self.commit(transaction.clone(), &puts)).await.map_err(checkout_hint)?;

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
