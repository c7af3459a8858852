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
use trivet_base::types::{Answer, Error, Failed, Level, Outcome, ReadLevel, Reason, Result, Test, Transaction, Write};
use trivet_wire::orders::own_fields::CHANGES_FIELD;
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE};
use trivet_wire::orders::{
    Change, Found, Moved, Order, Status, Step, Steps, Update, UpdateJob, Updated, refusal_by_order,
};

use crate::changes::update::ChangeContext;
use crate::changes::{payments, update};
use crate::reads::unknown_order;
use crate::rows::{document, keys};
use crate::{Shop, archive, checkout_hint, setup_hint};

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
    /// The state that the write replaces.
    before: Box<Found>,
    /// The test that its row is still the same. An archived order does not know the version of its row.
    unchanged: Test,
    order: Order,
    /// The row of `order`.
    value: Bytes,
    /// The change of status, if any.
    step: Option<Step>,
    /// Whether the write only records a late payment, so that the call fails after it.
    is_late_payment: bool,
}

/// What is known about the counters from which a request would take.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Counters {
    MaySuffice,
    /// An attempt has found too few pieces, or too little money.
    AreShort,
}

/// The result of one attempt to write.
enum Attempt<'a> {
    Applied(Answer<Outcome>),
    /// Another write has changed the order.
    Outdated,
    /// A stock or a balance is too low.
    Short,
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

    /// Moves an order to a status, a named step or another user, refunds money, takes items back, rejects a refund, sets
    /// own fields, and puts jobs, together or not at all. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: `INVALID_REQUEST`; `UNKNOWN_DOCUMENT`; `PRECONDITION_FAILED` if the order does not allow the change;
    /// `REQUEST_MISMATCH` if the request id was used for another change; `CONFLICT` if other writes kept changing the order.
    pub async fn update(&self, params: &Update) -> Result<Answer<Updated>> {
        let Answer { header, body: (updated, _) } = self.change(params).await?;
        Ok(Answer { header, body: updated })
    }

    async fn change(&self, params: &Update) -> Result<Answer<Changed>> {
        params.check()?;
        if !params.returns.is_empty() {
            Box::pin(self.require_books("returned items")).await?;
        }

        let orders = self.critical(&params.order_id).continuing();
        let mut unconfirmed = orders.plan_unconfirmed(params).await?;
        let mut counters = Counters::MaySuffice;
        for _ in 0..ATTEMPTS_MAX {
            let planned = match unconfirmed.take() {
                Some(planned) => planned,
                None => match Box::pin(orders.plan_confirmed(params, counters)).await? {
                    UpdatePlan::Write(planned) => planned,
                    UpdatePlan::Repeat(answer) => return Ok(answer),
                },
            };

            match orders.write_planned(&planned, params).await? {
                Attempt::Applied(Answer { header, body: outcome }) => {
                    let mut found = Found::live(planned.order, outcome.timestamp);
                    if planned.before.archived {
                        found = Found { order: found.order, ..*planned.before };
                    }
                    if planned.is_late_payment {
                        return Err(refusal_by_order(payments::conflict(&found.order), &found));
                    }
                    return Ok(Answer { header, body: (Updated::new(found, false), planned.step) });
                }
                Attempt::Outdated => {}
                Attempt::Short => counters = Counters::AreShort,
                // Another attempt of this request may have put the job.
                Attempt::JobExists(job) => match Box::pin(orders.plan_confirmed(params, counters)).await? {
                    UpdatePlan::Repeat(answer) => return Ok(answer),
                    UpdatePlan::Write(planned) => return Err(refusal_by_order(job_exists(job), &planned.before)),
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

        let found = Answer { header: read.header, body: Found::live(order, row.timestamp) };
        match self.plan(found, &row.value, params, Counters::MaySuffice).await {
            Ok(UpdatePlan::Write(planned)) => Ok(Some(planned)),
            Err(error) if error.is_outage() => Err(error),
            Ok(UpdatePlan::Repeat(_)) | Err(_) => Ok(None),
        }
    }

    /// Decides about a request from the current state of the order.
    async fn plan_confirmed(&self, params: &Update, counters: Counters) -> Result<UpdatePlan> {
        let found = self.find_stored(&params.order_id, ReadLevel::Linearizable).await.map_err(setup_hint)?;
        let (answer, stored) = found.ok_or_else(unknown_order)?;

        let current = answer.body.clone();
        self.plan(answer, &stored, params, counters).await.map_err(|error| match error.reason {
            Reason::PreconditionFailed => refusal_by_order(error, &current),
            _ => error,
        })
    }

    /// Decides about a request. `stored` is the row of the order.
    async fn plan(
        &self,
        answer: Answer<Found>,
        stored: &[u8],
        params: &Update,
        counters: Counters,
    ) -> Result<UpdatePlan> {
        let Found { order, version, archived } = &answer.body;
        if let Some(repeat) = self.as_repeat(&answer.body, stored, params).await? {
            return Ok(UpdatePlan::Repeat(Answer { header: answer.header, body: repeat }));
        }

        // A repeat is recognised first, so it also succeeds after the order was changed or archived.
        if *archived && !payments::concerns_archived(params, order) {
            return Err(update::refusal(format!(
                "the order is archived as {}: archived orders cannot change",
                order.status
            )));
        }
        update::check_conditions(params, &answer.body)?;

        let steps = match (&params.to, params.refund) {
            _ if *archived => Steps::default(),
            _ if params.rejects_refund => self.steps_for(Status::Refunding.as_str()).await?,
            (Some(to), _) => self.steps_for(to).await?,
            (None, Some(_)) => self.steps_for(Status::Refunded.as_str()).await?,
            (None, None) => Steps::default(),
        };
        let context = ChangeContext { steps: &steps, owner: self.id_owner.as_deref(), now_ms: self.now_ms() };

        let is_late = payments::is_late(params, order, &steps);
        if is_late && Box::pin(self.require_books("late payments")).await.is_err() {
            return Err(update::refusal(
                "the order is cancelled and cannot become paid: cancelled is final".to_owned(),
            ));
        }
        let is_late_payment = is_late && (*archived || counters == Counters::AreShort || !payments::can_revive(order));
        let next = if is_late_payment {
            let debit = Box::pin(self.reservation_of(order)).await?.and_then(|(reservation, _)| reservation.debit);
            payments::recorded(params, order, debit.unwrap_or_default(), &context)?
        } else {
            update::applied(params, order, &context)?
        };
        if counters == Counters::AreShort && (order.status, next.status) == (Status::Refunding, Status::Paid) {
            let text =
                "the order has returned its pieces, and the stock no longer has them: add them, or grant the refund";
            return Err(update::refusal(text.to_owned()));
        }

        let step = next.trace.get(order.trace.len()).cloned();
        let rewritten = |json: &[u8]| document::rewritten(json, order, &next, self.id_owner.as_deref());
        let (unchanged, value) = if *archived {
            let (_, json) = archive::found_in(ORDERS_ARCHIVE, stored, *version)?;
            (Test::Value(Bytes::copy_from_slice(stored)), archive::with_document(stored, &rewritten(json)?)?)
        } else {
            (Test::Version(*version), rewritten(stored)?)
        };
        Ok(UpdatePlan::Write(PlannedWrite {
            before: Box::new(answer.body),
            unchanged,
            order: next,
            value,
            step,
            is_late_payment,
        }))
    }

    /// Refuses a feature whose records the nodes of the previous release would misread.
    async fn require_books(&self, feature: &str) -> Result<()> {
        if self.tables().directory.level().level >= Level::ORDER_BOOKS {
            return Ok(());
        }
        self.newest_tables().await?.directory.level().level.require(Level::ORDER_BOOKS, feature)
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
            (Some(change), _) if change.late_payment.is_some() && params.refund.is_none() => {
                return Err(payments::conflict(&found.order));
            }
            (None, None) => return Ok(None),
            (change, step) if found.order.is_erased() => update::made_before_erasure(params, change, step),
            (Some(change), _) => update::made_change(params, change),
            (None, Some(step)) => update::made_step(params, step),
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
        let id = &params.order_id;
        let jobs = if planned.is_late_payment { &[] } else { &params.jobs[..] };
        let put = document::put(planned.value.clone());
        let table = if planned.before.archived { ORDERS_ARCHIVE } else { ORDERS };
        let transaction = Transaction::default().when(table, keys::order(id), planned.unchanged.clone());
        let transaction = transaction.then(table, keys::order(id), put);
        let mut transaction = self.with_stock_effect(transaction, &planned.before.order, &planned.order).await?;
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
        Ok(match transaction.failed(&written.body) {
            _ if written.body.applied => Attempt::Applied(written),
            Some(Failed::Operation(at)) if at < transaction.operations.len() => Attempt::Short,
            Some(Failed::Operation(at)) => {
                jobs.get(at - transaction.operations.len()).map_or(Attempt::Outdated, Attempt::JobExists)
            }
            _ => Attempt::Outdated,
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
