//! Brings the orders that a promotion has lost into the new primary, each with one transaction.
//!
//! A replay compares states, and repeats no calls. So it needs no record of its progress, and a second run changes nothing.
//!
//! - A missing order is written with its business key. Unless it was cancelled, a checkout takes its stock and its debit
//!   again. An unpaid one gets a held timeout, because its payment may have found no order here.
//! - An order that exists gets the steps and changes that it lacks. Steps are equal if they lead to the same status, so a
//!   payment that the shop has entered again counts as the lost one. Changes are equal if they have the same request id.
//! - If both clusters have taken an order in different directions, only a person can decide.

use std::cmp::Ordering;
use std::collections::HashMap;
use std::time::Duration;

use bytes::Bytes;
use serde_json::value::RawValue;
use trivet_base::text;
use trivet_base::types::{Action, Error, Operation, ReadLevel, Reason, Result, Test, Transaction};
use trivet_client::queue;
use trivet_client::queue::{DELAY_MAX, NewJob, Queue};
use trivet_wire::orders::checks::{check_document_count, check_order_id};
use trivet_wire::orders::own_fields::SERVICE_FIELDS;
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE, TIMEOUTS_TABLE};
use trivet_wire::orders::{Amount, Change, Found, Order, PAY_WITHIN_DEFAULT, Replayed, Status, Step};
use trivet_wire::proto::orders::v1;

use crate::changes::stock;
use crate::changes::stock::TakenStock;
use crate::rows::reservation::{Reservation, erased_key};
use crate::rows::{document, keys};
use crate::timeouts::timeout_job;
use crate::{Shop, checkout_hint};

/// Maximum number of transactions for one order, while other writes keep changing its rows.
const ATTEMPTS_MAX: usize = 8;

/// One run of a replay.
struct Replay<'a> {
    orders: &'a Shop,
    dry_run: bool,
    /// In a dry run: what the orders so far would have added to each stock and balance.
    planned: HashMap<(String, Bytes), i64>,
}

/// The transaction that brings back one order.
struct ReplayWrite {
    transaction: Transaction,
    jobs: Vec<(Queue, NewJob)>,
    result: Replayed,
}

/// A lost order, as a request has it.
struct Lost {
    order: Order,
    message: v1::LostOrder,
}

impl Shop {
    /// Brings back lost orders, one after the other. A dry run only reads. After an error, repeat the call.
    pub async fn replay(&self, request: v1::ReplayOrdersRequest) -> Result<v1::ReplayOrdersResponse> {
        check_document_count(request.orders.len())?;
        let planned = request.planned.into_iter().map(|it| ((it.table, it.key), it.delta)).collect();
        let mut replay = Replay { orders: self, dry_run: request.dry_run, planned };

        let mut results = Vec::new();
        for message in request.orders {
            let order = document::decode::<Order>(ORDERS, &message.document)
                .ok()
                .filter(|order| check_order_id(&order.order_id).is_ok());
            let order =
                order.ok_or_else(|| Error::invalid("a lost order has no valid document: use the file of a rejoin"))?;
            results.push(Box::pin(replay.order(&Lost { order, message })).await?.into());
        }

        let planned = replay.planned.into_iter().map(|((table, key), delta)| v1::PlannedAddition { table, key, delta });
        Ok(v1::ReplayOrdersResponse { results, planned: planned.collect() })
    }
}

impl Replay<'_> {
    /// Brings back one order. After an error, repeat the call.
    async fn order(&mut self, lost: &Lost) -> Result<Replayed> {
        match self.write(lost).await {
            // These errors concern only this order.
            Err(error) if matches!(error.reason, Reason::PreconditionFailed | Reason::NotAnInteger) => {
                Ok(Replayed::Refused(error.message))
            }
            replayed => replayed.map_err(checkout_hint),
        }
    }

    async fn write(&mut self, lost: &Lost) -> Result<Replayed> {
        for _ in 0..ATTEMPTS_MAX {
            let planned = match self.orders.find_stored(&lost.order.order_id, ReadLevel::Linearizable).await? {
                Some((found, stored)) => self.plan_update(lost, &found.body, stored).await?,
                None => self.plan_creation(lost).await?,
            };
            let Some(ReplayWrite { transaction, jobs, result }) = planned else { return Ok(Replayed::Present) };

            self.check_counters(&transaction).await?;
            if self.dry_run || self.orders.commit(transaction, &jobs).await?.body.applied {
                return Ok(result);
            }
        }
        Err(refusal("other writes keep changing its rows, or a queue has one of its jobs already: try again"))
    }

    async fn plan_creation(&self, lost: &Lost) -> Result<Option<ReplayWrite>> {
        let Order { order_id: id, business_key, status, .. } = &lost.order;
        let key = keys::reservation(business_key);
        let current = self.orders.table(ORDER_KEYS).get_with(key.clone(), ReadLevel::Linearizable).await?.body;
        let test = current.as_ref().map_or(Test::Absent, |row| Test::Version(row.timestamp));
        let Some(value) = current.map(|row| row.value).or_else(|| lost.message.reservation.clone()) else {
            return Err(refusal("neither this cluster nor the file has its creation: use `trivet order import`"));
        };

        let reservation = Reservation::decode(&value)?;
        if reservation.order_id != *id {
            if *status == Status::Cancelled {
                return Ok(None);
            }
            let other = &reservation.order_id;
            return Err(refusal(format!("it is {status}, but its business key now belongs to order {other}")));
        }

        if self.orders.row(ORDER_KEYS, keys::reservation(&erased_key(business_key))).await?.is_some() {
            return Err(refusal("its business key belongs to an order whose user was erased"));
        }

        let value = if self.orders.tables().is_marked { document::encode(&reservation)? } else { value };
        let transaction = Transaction::default()
            .when(ORDER_KEYS, key.clone(), test)
            .when(ORDERS, keys::order(id), Test::Absent)
            .when(ORDERS_ARCHIVE, keys::order(id), Test::Absent)
            .then(ORDERS, keys::order(id), document::put(lost.message.document.clone()))
            .then(ORDER_KEYS, key, document::put(value));
        let mut transaction = self.orders.noting_moves(transaction, id, &lost.order.changes());

        let now_ms = self.orders.now_ms();
        if let Some(taken) = TakenStock::held_by(&lost.order, &reservation) {
            transaction.operations.splice(..0, taken.taking());
            if taken.debit != Amount::default() && reservation.balance_currency.is_none() {
                let buyer = stock::buyer_of(&lost.order);
                transaction = self.orders.plain_payer(&buyer, &lost.order.fields).await?.noted_in(transaction, &buyer);
            }

            if *status == Status::AwaitingPayment {
                transaction = self.orders.noting_taken(transaction, id, &taken)?;
            }
            if *status == Status::AwaitingPayment && stock::state_of(&lost.order).is_none() {
                let timeout =
                    timeout_job(id, lost.message.timeout_ms.map_or(PAY_WITHIN_DEFAULT, |due_ms| until(due_ms, now_ms)));
                let rows = queue::putting_held(timeout, now_ms)?;
                transaction.operations.extend(rows.into_iter().map(|row| (TIMEOUTS_TABLE.to_owned(), row)));
            }
        }

        let jobs = self.puts_of(lost.message.jobs.iter())?;
        Ok(Some(ReplayWrite { transaction, jobs, result: Replayed::Created }))
    }

    async fn plan_update(&self, lost: &Lost, found: &Found, stored: Bytes) -> Result<Option<ReplayWrite>> {
        let Found { order: here, version, archived } = found;
        let next = merged(here, &lost.order)?;
        if next == *here {
            return Ok(None);
        }
        if *archived {
            return Err(refusal(format!("it is archived here as {}, and cannot change", here.status)));
        }

        let id = &here.order_id;
        let value = rewritten(stored, here, &next, &lost.message.document)?;
        let transaction = Transaction::default().when(ORDERS, keys::order(id), Test::Version(*version)).then(
            ORDERS,
            keys::order(id),
            document::put(value),
        );
        let transaction = self.orders.with_stock_effect(transaction, here, &next).await?;

        let lost_changes = changes_missing_in(here, &lost.order);
        let transaction = self.orders.noting_moves(transaction, id, &lost_changes);
        let lost_requests: Vec<String> = lost_changes.into_iter().map(|it| it.request_id).collect();
        let is_lost = |job: &&v1::LostJob| job.request_id.as_ref().is_some_and(|id| lost_requests.contains(id));
        let jobs = self.puts_of(lost.message.jobs.iter().filter(is_lost))?;
        Ok(Some(ReplayWrite { transaction, jobs, result: Replayed::Updated }))
    }

    fn puts_of<'j>(&self, jobs: impl Iterator<Item = &'j v1::LostJob>) -> Result<Vec<(Queue, NewJob)>> {
        let now_ms = self.orders.now_ms();
        let mut puts = Vec::new();
        for v1::LostJob { queue, key, body, due_ms, .. } in jobs {
            puts.push((
                self.orders.queue(queue)?,
                NewJob::new(key.as_str(), body.clone()).after(until(*due_ms, now_ms)),
            ));
        }
        Ok(puts)
    }

    /// Refuses a transaction that would take more than a stock or a balance has. A dry run remembers what it adds.
    async fn check_counters(&mut self, transaction: &Transaction) -> Result<()> {
        let mut additions = Vec::new();
        for (table, Operation { key, action }) in &transaction.operations {
            let Action::Add { delta, .. } = *action else { continue };
            let row = self.orders.client.table(table.as_str()).get(key.clone()).await?.body;
            let shown = text::show(key);
            let stored = row.map_or(Some(0), |row| std::str::from_utf8(&row.value).ok()?.parse::<i64>().ok());
            let stored = stored.ok_or_else(|| refusal(format!("{table} {shown} is no integer: correct it")))?;

            let counter = (table.clone(), key.clone());
            let available = stored.saturating_add(self.planned.get(&counter).copied().unwrap_or(0));
            if delta < 0 && available.saturating_add(delta) < 0 {
                return Err(refusal(format!("it takes {} of {table} {shown}, which has {available}", -delta)));
            }
            additions.push((counter, delta));
        }

        if self.dry_run {
            for (counter, delta) in additions {
                let sum = self.planned.entry(counter).or_default();
                *sum = sum.saturating_add(delta);
            }
        }
        Ok(())
    }
}

/// The order `here` with the steps and changes that only `lost` has.
fn merged(here: &Order, lost: &Order) -> Result<Order> {
    if here.is_erased() != lost.is_erased() {
        return Err(refusal(
            "only one cluster has erased its user: run `trivet order erase` here, and check the order",
        ));
    }
    if here.business_key != lost.business_key || here.items != lost.items {
        return Err(refusal("another order has its id"));
    }
    if here.trace.iter().zip(&lost.trace).any(|(one, other)| one.to != other.to) {
        return Err(refusal(format!("it is {} in the file, but has become {} here", lost.status, here.status)));
    }

    let lost_changes = changes_missing_in(here, lost);
    let has_own_changes = !changes_missing_in(lost, here).is_empty();
    if let Some(first) = lost_changes.first().filter(|_| has_own_changes) {
        let request = text::show(first.request_id.as_bytes());
        return Err(refusal(format!("it has other changes here, which may repeat the lost request {request}")));
    }

    // A whole refund on one side has paid out the part that the other side has refunded.
    let steps = lost.trace.len().cmp(&here.trace.len());
    let refunds_twice = match steps {
        Ordering::Less => here.status == Status::Refunded && lost.refunded() > here.refunded(),
        Ordering::Greater => lost.status == Status::Refunded && here.refunded() > lost.refunded(),
        Ordering::Equal => false,
    };
    if refunds_twice {
        return Err(refusal("one cluster has refunded all of it, and the other a part"));
    }

    // Together, they would be an order that ships although its stock has returned.
    let is_revived =
        |order: &Order| order.trace.iter().any(|it| (it.from, it.to) == (Some(Status::Cancelled), Status::Paid));
    if [here, lost].into_iter().any(is_revived) && here.late_payment().or(lost.late_payment()).is_some() {
        return Err(refusal(
            "a late payment has revived it in one cluster, and was recorded for a refund in the other",
        ));
    }

    let mut next = here.clone();
    for step in lost.trace.iter().skip(here.trace.len()) {
        append(&mut next, Step { at_ms: step.at_ms.max(here.updated_ms), ..step.clone() });
    }
    if !lost_changes.is_empty() {
        next.amount = lost.amount;
        next.user_id.clone_from(&lost.user_id);
        lost_changes.iter().try_for_each(|change| next.fields.merge(&change.fields))?;
        for name in SERVICE_FIELDS {
            next.fields.remove(name);
            if let Some(json) = lost.fields.get(name) {
                next.fields.insert(name.to_owned(), document::decode::<&RawValue>(ORDERS, json.as_bytes())?);
            }
        }
    }
    let is_behind = steps != Ordering::Less && !has_own_changes;
    let is_ahead = steps != Ordering::Greater && lost_changes.is_empty();
    let (state_here, state_lost) = (stock::state_of(here), stock::state_of(lost));
    let state = match (is_behind, is_ahead) {
        (true, false) => state_lost,
        (false, true) => state_here,
        _ => state_here.max(state_lost),
    };
    stock::set_state(&mut next, state)?;

    let content = |order: &Order| (order.status, order.amount, order.items.clone(), order.own_fields());
    if is_behind && content(&next) != content(lost) {
        return Err(refusal("its document differs in a way that no step or change explains"));
    }
    Ok(next)
}

/// The changes of `other` that `order` lacks.
fn changes_missing_in(order: &Order, other: &Order) -> Vec<Change> {
    let known = order.changes();
    let mut missing = other.changes();
    missing.retain(|change| known.iter().all(|own| own.request_id != change.request_id));
    missing
}

fn append(order: &mut Order, step: Step) {
    order.status = step.to;
    order.updated_ms = step.at_ms;
    order.trace.push(step);
}

/// The `stored` document of `here`, changed into that of `next`. The new steps keep the owners of their request ids.
fn rewritten(mut stored: Bytes, here: &Order, next: &Order, lost: &[u8]) -> Result<Bytes> {
    let mut before = here.clone();
    for (step, owner) in next.trace.iter().zip(document::request_owners(lost)?).skip(here.trace.len()) {
        let mut after = before.clone();
        append(&mut after, step.clone());
        stored = document::rewritten(&stored, &before, &after, owner.as_deref())?;
        before = after;
    }
    document::rewritten(&stored, &before, next, None)
}

/// The delay of a job that is due at this time.
fn until(due_ms: u64, now_ms: u64) -> Duration {
    Duration::from_millis(due_ms.saturating_sub(now_ms)).min(DELAY_MAX)
}

fn refusal(text: impl Into<String>) -> Error {
    Error::new(Reason::PreconditionFailed, text.into())
}
