//! Submits an order, which is three rows. One transaction writes them if none of them exists.
//!
//! Otherwise, and under a small limit on writes, a submission makes three conditional writes. Each write only succeeds
//! if its row does not exist. So if a submission stops after any of them, a repeat can finish it.
//!
//! ```text
//! 1  order_keys  request/REQUEST  if absent   the submission                          kept for a week
//! 2  order_keys  key/BUSINESS     if absent   order id, request id, time, submission  kept forever
//! 3  orders      ORDER ID         if absent   the document, made from row 2 alone     only if there is no fence
//! ```
//!
//! - *Row 1 detects a reused request id.* It rejects different content under the same request id, whatever the business
//!   key. It has no other purpose.
//! - *Row 2 decides.* The request that writes it has created the order, although the order cannot be read yet: its id,
//!   time and content are fixed from then on. Every other request with this business key finds the row. If the request
//!   has different content, it is rejected. If it has the same content, it finishes the order and returns it, marked as
//!   a duplicate if another request had written row 2.
//! - *Row 3 depends only on row 2.* So any request can write it, any number of times.
//!
//! A crash before row 2 leaves no order, only row 1, which expires. A crash between rows 2 and 3 is repaired by the
//! next submission with the same business key, under any request id. No other call has to wait for this repair.
//! The exception is a row 2 that an import has written: only the import has the whole document (see `import`).
//!
//! An archived order must not be created again. So a request that finds row 2 looks for the order in `orders` *and
//! then* in the archive before it writes row 3. If the order is in neither table, it did not exist when the request
//! read `orders`, because archiving never deletes an order before it copies it.
//!
//! Until the write of row 3 arrives, another request may create the order, and the order may even be archived.
//! Archiving leaves a fence for an hour (see `archive`), and this row prevents the write. After that hour, shards
//! reject the write themselves, because they accept no requests older than 15 minutes.
//!
//! Two order ids of one slot are equal with a chance of 1 in 2^60. That never overwrites an order. The transaction draws
//! another id if a live order has it, and the three writes end with an error. The archive is not consulted, because it
//! would add a shard to every submission: the new order then hides the archived one, whose row `archive` keeps.

use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::runtime::random_u64;
use trivet_base::types::{
    Action, Answer, Condition, Error, Operation, Outcome, Read, ReadLevel, Reason, Request, RequestId, Result, Test,
    Transaction, Versioned, Write,
};

use super::document::{self, NewOrder, Order, Step, Submission};
use super::own_fields::CREDIT_FIELD;
use super::read::Found;
use super::returns::TakenStock;
use super::schema::{ORDER_KEYS, ORDERS};
use super::state::Status;
use super::{Amount, Orders, OwnFields, keys, setup_hint, unfinished};
use crate::Table;

/// How long a request id is remembered: longer than any caller keeps repeating a call.
const CLAIM_TTL: Duration = Duration::from_secs(7 * 86_400);
/// Indexes of the conditions in [`Reservation::transaction`].
pub(super) const RESERVATION_CONDITION: usize = 0;
const ORDER_CONDITION: usize = 1;
pub(super) const CLAIM_CONDITION: usize = 2;
/// Maximum number of order ids that one submission draws.
const DRAWS_MAX: usize = 3;

/// The response to a submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Created {
    /// The order as it is now.
    pub found: Found,
    /// Whether another request had already submitted the order.
    pub duplicate: bool,
}

/// The row that reserves a business key. It fixes the id, the time and the content of the order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Reservation {
    pub(super) order_id: String,
    pub(super) request_id: String,
    /// The caller that the request id belongs to, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) request_owner: Option<String>,
    pub(super) created_ms: u64,
    pub(super) submission: Submission,
    /// Whether an import has written this row. Its submission then has no time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) imported: bool,
    #[serde(default, skip_serializing_if = "OwnFields::is_wholly_empty")]
    #[serde(
        serialize_with = "OwnFields::serialize_with_items",
        deserialize_with = "OwnFields::deserialize_with_items"
    )]
    pub(super) fields: OwnFields,
    /// Set if a checkout has written this row.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) checkout: Option<CheckoutTerms>,
    /// Whether an erasure has removed the user and the own fields.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) erased: bool,
}

/// The part of a checkout that a repeat must not change, besides the order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct CheckoutTerms {
    pub(super) debit: Amount,
}

impl Reservation {
    /// Whether a submission has the content of this order. For an imported order, it may name the time or omit it,
    /// and own fields do not count.
    pub(super) fn has_content(&self, other: &Reservation) -> bool {
        let with_time = || Submission { created_ms: Some(self.created_ms), ..self.submission.clone() };
        let has_credit = self.fields.get(CREDIT_FIELD) == other.fields.get(CREDIT_FIELD);
        match self.imported {
            true => has_credit && (self.submission == other.submission || with_time() == other.submission),
            false => self.submission == other.submission && self.fields.has_content(&other.fields),
        }
    }

    /// Whether the request with this id and owner has written the row. An id without an owner belongs to all callers.
    pub(super) fn is_of_request(&self, request_id: &str, owner: Option<&str>) -> bool {
        let has_owner = self.request_owner.as_deref().zip(owner).is_none_or(|(first, owner)| first == owner);
        !self.imported && self.request_id == request_id && has_owner
    }

    /// The error for a request that has this business key, but different content.
    pub(super) fn conflict(&self, wanted: &Reservation) -> Error {
        if self.is_of_request(&wanted.request_id, wanted.request_owner.as_deref()) {
            return mismatch();
        }

        let text = format!(
            "the business key belongs to order {}, which has different content: check that order, or use another \
             business key",
            self.order_id
        );
        Error::new(Reason::KeyTaken, text)
    }

    /// Refuses a submission whose content can no longer be compared.
    pub(super) fn check_not_erased(&self) -> Result<()> {
        if !self.erased {
            return Ok(());
        }
        let id = &self.order_id;
        let text = format!("the business key belongs to order {id}, whose user was erased: use another business key");
        Err(Error::new(Reason::KeyTaken, text))
    }

    /// What the checkout has taken, if one has written this row.
    pub(super) fn taken_stock(&self) -> Option<TakenStock> {
        self.checkout.as_ref().map(|terms| TakenStock::for_checkout(&self.submission, &self.fields, terms.debit))
    }

    /// The transaction that writes this row, its order and, under the key `claim`, row 1. No fence needs a condition, because
    /// the order id is new.
    pub(super) fn transaction(&self, order: &Order, claim: Option<Bytes>) -> Result<Transaction> {
        let rows = [
            (ORDER_KEYS, keys::reservation(&self.submission.business_key), document::encode(self)?, None),
            (ORDERS, keys::order(&self.order_id), document::encode(order)?, None),
        ];
        let claim_row = match claim {
            Some(key) => {
                Some((ORDER_KEYS, key, document::encode(&self.submission)?, Some(CLAIM_TTL.as_millis() as u64)))
            }
            None => None,
        };

        let mut transaction = Transaction::default();
        for (table, key, value, ttl_ms) in rows.into_iter().chain(claim_row) {
            transaction = transaction.when(table, key.clone(), Test::Absent);
            transaction = transaction.then(table, key, Action::Put { value, ttl_ms });
        }

        // The shard of the first operation coordinates and takes no locks, for which fresh lists would wait. The
        // conditions keep their order, because the first one that fails is reported.
        transaction.operations.swap(RESERVATION_CONDITION, ORDER_CONDITION);
        Ok(transaction)
    }

    /// The order in its initial state.
    pub(super) fn order(&self) -> Order {
        let Submission { business_key, user_id, amount, items, .. } = self.submission.clone();
        let first = Step {
            from: None,
            to: Status::AwaitingPayment,
            at_ms: self.created_ms,
            who: user_id.clone(),
            note: String::new(),
            request_id: self.request_id.clone(),
        };
        Order {
            order_id: self.order_id.clone(),
            business_key,
            user_id,
            status: Status::AwaitingPayment,
            amount,
            items,
            created_ms: self.created_ms,
            updated_ms: self.created_ms,
            trace: vec![first],
            fields: self.fields.clone(),
        }
    }
}

impl Orders {
    /// Submits an order. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: `INVALID_REQUEST`; `REQUEST_MISMATCH` if the request id was used for a different submission; `KEY_TAKEN`
    /// if the business key belongs to an order with different content.
    pub async fn create(&self, new: &NewOrder) -> Result<Answer<Created>> {
        self.create_with(new, &OwnFields::default()).await
    }

    /// Like [`Orders::create`], for an order with own fields. They are part of its content.
    pub async fn create_with(&self, new: &NewOrder, fields: &OwnFields) -> Result<Answer<Created>> {
        self.check_submission(new, fields)?;
        self.submit(new, fields).await
    }

    /// Like [`Orders::create_with`], for a credit note: the shop owes the amount of the submission to the user, and the
    /// items are those that came back. The order has this amount as its [`Order::credit`].
    pub async fn create_credit_note(&self, new: &NewOrder, fields: &OwnFields) -> Result<Answer<Created>> {
        self.check_submission(new, fields)?;

        let mut new = new.clone();
        let mut fields = fields.clone();
        fields.set(CREDIT_FIELD, &std::mem::take(&mut new.submission.amount))?;
        self.submit(&new, &fields).await
    }

    /// Rejects an invalid submission.
    pub(super) fn check_submission(&self, new: &NewOrder, fields: &OwnFields) -> Result<()> {
        new.check(self.clock.wall_ms())?;
        fields.check(new.submission.items.len())
    }

    async fn submit(&self, new: &NewOrder, fields: &OwnFields) -> Result<Answer<Created>> {
        // The request id contains the current time. So shards reject the write of row 3 if this process was suspended
        // for so long that the fence may have expired.
        let request = RequestId { client: random_u64(), sequence: 1, issued_ms: self.clock.wall_ms() };
        let orders = self.critical(&new.submission.user_id);
        let mut reservation = self.reservation(new, fields);
        if let Some(answer) = orders.create_at_once(&mut reservation).await.map_err(setup_hint)? {
            return Ok(answer);
        }

        // Boxed, so that this rare path does not enlarge the future of every submission.
        Box::pin(orders.create_row_by_row(new, reservation, request)).await
    }

    /// Makes the three conditional writes. `request` identifies the last one.
    pub(super) async fn create_row_by_row(
        &self,
        new: &NewOrder,
        reservation: Reservation,
        request: RequestId,
    ) -> Result<Answer<Created>> {
        // Row 2 decides. An error after it must not claim that the call had no effect, so `unfinished` converts it.
        self.claim(new).await.map_err(setup_hint)?;
        let (reservation, fresh) = self.reserve(reservation).await.map_err(setup_hint)?;
        let duplicate = !reservation.is_of_request(&new.request_id, self.id_owner.as_deref());
        let to_answer =
            |answer: Answer<Found>| Answer { header: answer.header, body: Created { found: answer.body, duplicate } };
        self.finish(&reservation, fresh, request).await.map(to_answer).map_err(|error| unfinished(setup_hint(error)))
    }

    /// Row 2 for a new order.
    pub(super) fn reservation(&self, new: &NewOrder, fields: &OwnFields) -> Reservation {
        Reservation {
            order_id: keys::new_order_id(&new.submission.user_id),
            request_id: new.request_id.clone(),
            request_owner: self.id_owner.as_deref().map(str::to_owned),
            created_ms: new.submission.created_ms.unwrap_or_else(|| self.clock.wall_ms()),
            submission: new.submission.clone(),
            imported: false,
            fields: fields.clone(),
            checkout: None,
            erased: false,
        }
    }

    /// Writes all rows in one transaction. Returns `None` if it has changed nothing, and the single writes must follow.
    /// Replaces the order id of `reservation` if it is taken.
    async fn create_at_once(&self, reservation: &mut Reservation) -> Result<Option<Answer<Created>>> {
        // A small limit on writes may never admit the whole transaction, but it admits the writes one by one.
        let key = keys::reservation(&reservation.submission.business_key);
        if only_writes_are_limited(&self.table(ORDER_KEYS), &key) {
            return Ok(None);
        }

        for _ in 0..DRAWS_MAX {
            let order = reservation.order();
            let claim = Some(self.claim_key(&reservation.request_id));
            let Answer { header, body: outcome } = self.commit(reservation.transaction(&order, claim)?, &[]).await?;
            if outcome.applied {
                let found = Found { order, version: outcome.timestamp, archived: false };
                return Ok(Some(Answer { header, body: Created { found, duplicate: false } }));
            }
            match outcome.observed.map(|observed| (observed.condition as usize, observed.current)) {
                Some((ORDER_CONDITION, _)) => {}
                // The single writes would store the erased user again, with the request id.
                Some((RESERVATION_CONDITION, Some(row))) => {
                    return document::decode::<Reservation>(ORDER_KEYS, &row.value)?.check_not_erased().map(|()| None);
                }
                _ => return Ok(None),
            }

            // The single writes would bind the business key to the other order for ever.
            reservation.order_id = keys::new_order_id(&reservation.submission.user_id);
        }
        Err(Error::internal("a submission has found no unused order id"))
    }

    /// Writes row 1, or checks that the existing row has the same content.
    async fn claim(&self, new: &NewOrder) -> Result<()> {
        let key = self.claim_key(&new.request_id);
        let value = document::encode(&new.submission)?;
        let Some(current) = self.put_key(key, value, Some(CLAIM_TTL)).await? else { return Ok(()) };
        check_claim(new, &current)
    }

    /// Writes row 2, or reads the existing row. Returns the reservation, and whether this call has written it.
    async fn reserve(&self, reservation: Reservation) -> Result<(Reservation, bool)> {
        let key = keys::reservation(&reservation.submission.business_key);
        let value = document::encode(&reservation)?;
        let Some(current) = self.put_key(key, value, None).await? else { return Ok((reservation, true)) };

        let taken: Reservation = document::decode(ORDER_KEYS, &current.value)?;
        taken.check_not_erased()?;
        match taken.has_content(&reservation) {
            true => Ok((taken, false)),
            false => Err(taken.conflict(&reservation)),
        }
    }

    /// Writes a row of `order_keys` if it does not exist. Otherwise returns the existing row.
    pub(super) async fn put_key(&self, key: Bytes, value: Bytes, ttl: Option<Duration>) -> Result<Option<Versioned>> {
        let action = Action::Put { value, ttl_ms: ttl.map(|ttl| ttl.as_millis() as u64) };
        let write = Write {
            request: None,
            conditions: vec![Condition { key: key.clone(), test: Test::Absent }],
            operations: vec![Operation { key: key.clone(), action }],
        };

        let table = self.table(ORDER_KEYS);
        // Otherwise a repeat would use up a small limit on writes for the steps that are done, and never finish.
        if only_writes_are_limited(&table, &key)
            && let Some(row) = table.get_with(key, ReadLevel::Linearizable).await?.body
        {
            return Ok(Some(row));
        }
        Ok(conflicting_row(&table.batch(write).await?.body)?.cloned())
    }

    /// Writes the first document of an order, unless the order (condition 0) or its fence exists.
    pub(super) async fn put_order(&self, order_id: &str, value: Bytes, request: RequestId) -> Result<Answer<Outcome>> {
        let key = keys::order(order_id);
        let write = Write {
            request: Some(request),
            conditions: vec![
                Condition { key: key.clone(), test: Test::Absent },
                Condition { key: keys::fence(order_id), test: Test::Absent },
            ],
            operations: vec![Operation { key, action: Action::Put { value, ttl_ms: None } }],
        };
        self.table(ORDERS).batch(write).await
    }

    /// Finishes a submission whose row 2 exists. Returns the current order.
    async fn finish(&self, reservation: &Reservation, fresh: bool, request: RequestId) -> Result<Answer<Found>> {
        if !fresh && let Some(answer) = self.find(&reservation.order_id, ReadLevel::Linearizable).await? {
            return checked(answer, reservation);
        }

        if reservation.imported {
            let text = format!(
                "the business key belongs to order {}, whose import has not finished: run `trivet order import` again",
                reservation.order_id
            );
            return Err(Error::new(Reason::KeyTaken, text));
        }
        self.write_first(reservation, request).await
    }

    /// Writes row 3, or reads the order if it already exists.
    async fn write_first(&self, reservation: &Reservation, request: RequestId) -> Result<Answer<Found>> {
        let order = reservation.order();
        let Answer { header, body: outcome } =
            self.put_order(&order.order_id, document::encode(&order)?, request).await?;
        if outcome.applied {
            return Ok(Answer { header, body: Found { order, version: outcome.timestamp, archived: false } });
        }

        // Another request has written the order, which may have changed or been archived since.
        match self.find(&reservation.order_id, ReadLevel::Linearizable).await? {
            Some(answer) => checked(answer, reservation),
            None => Err(Error::internal(
                "an order was not written because its id is taken, but there is no live or archived order with this id",
            )),
        }
    }
}

/// Rejects a submission whose request id has a row 1 with different content.
pub(super) fn check_claim(new: &NewOrder, claim: &Versioned) -> Result<()> {
    match document::decode::<Submission>(ORDER_KEYS, &claim.value)? == new.submission {
        true => Ok(()),
        false => Err(mismatch()),
    }
}

/// Rejects an order that has the id of this reservation but another business key. This happens only if two random ids
/// are equal, or if a user has edited the row.
pub(super) fn checked(answer: Answer<Found>, reservation: &Reservation) -> Result<Answer<Found>> {
    if answer.body.order.business_key == reservation.submission.business_key {
        return Ok(answer);
    }

    let text = format!(
        "order {} has a business key that differs from its reservation's: repair or remove its row in table orders",
        reservation.order_id
    );
    Err(Error::new(Reason::PreconditionFailed, text))
}

/// Whether a rule restricts this caller's writes to a table, but not its reads.
fn only_writes_are_limited(table: &Table, key: &Bytes) -> bool {
    let class = table.origin.class;
    let user = table.origin.user.as_deref();
    let now_ms = table.core.clock.wall_ms();

    let restricts =
        |request: Request| table.core.topologies.rules().restrict(&table.name, &request, class, user, now_ms);
    let read = || Read { keys: vec![key.clone()], level: ReadLevel::Linearizable, any_replica: false };
    restricts(Request::Write(Write { request: None, conditions: Vec::new(), operations: Vec::new() }))
        && !restricts(Request::Read(read()))
}

/// The existing row that prevented a conditional write; `None` if the write was applied.
fn conflicting_row(outcome: &Outcome) -> Result<Option<&Versioned>> {
    if outcome.applied {
        return Ok(None);
    }
    let current = outcome.observed.as_ref().and_then(|observed| observed.current.as_ref());
    current.map(Some).ok_or_else(|| {
        Error::internal("a conditional write failed, but its outcome does not contain the conflicting row")
    })
}

fn mismatch() -> Error {
    let text = "this request id was used for a submission with different content: use a new request id";
    Error::new(Reason::RequestMismatch, text)
}
