//! Submits an order with three conditional writes, usually to three shards. Each write only succeeds if its row does
//! not exist. So if a submission stops after any of them, a repeat can finish it.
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
//!
//! An archived order must not be created again. So a request that finds row 2 looks for the order in `orders` *and
//! then* in the archive before it writes row 3. If the order is in neither table, it did not exist when the request
//! read `orders`, because archiving copies an order before it deletes it.
//!
//! Until the write of row 3 arrives, another request may create the order, and the order may even be archived.
//! Archiving leaves a fence for an hour (see `archive`), and this row prevents the write. After that hour, shards
//! reject the write themselves, because they accept no requests older than 15 minutes.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_base::runtime::random_u64;
use trivet_base::types::{
    Action, Answer, Condition, Error, Operation, Outcome, ReadLevel, Reason, RequestId, Result, Test, Versioned, Write,
};

use super::document::{self, NewOrder, Order, Step, Submission};
use super::read::Found;
use super::schema::{ORDER_KEYS, ORDERS};
use super::state::Status;
use super::{Orders, hint, keys, unfinished};

/// How long a request id is remembered: longer than any caller keeps repeating a call.
const CLAIM_TTL: Duration = Duration::from_secs(7 * 86_400);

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
struct Reservation {
    order_id: String,
    request_id: String,
    created_ms: u64,
    submission: Submission,
}

impl Reservation {
    /// The order in its initial state.
    fn order(&self) -> Order {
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
        }
    }
}

impl Orders {
    /// Submits an order. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: `INVALID_REQUEST`; `REQUEST_MISMATCH` if the request id was used for a different submission; `KEY_TAKEN`
    /// if the business key belongs to an order with different content.
    pub async fn create(&self, new: &NewOrder) -> Result<Answer<Created>> {
        let now_ms = self.clock.wall_ms();
        new.check(now_ms)?;
        // The request id contains the current time. So shards reject the write of row 3 if this process was suspended
        // for so long that the fence may have expired.
        let request = RequestId { client: random_u64(), sequence: 1, issued_ms: now_ms };
        let orders = self.critical(&new.submission.user_id);
        orders.claim(new).await.map_err(hint)?;
        let (reservation, fresh) = orders.reserve(new).await.map_err(hint)?;
        let duplicate = reservation.request_id != new.request_id;
        let to_answer =
            |answer: Answer<Found>| Answer { header: answer.header, body: Created { found: answer.body, duplicate } };
        orders.finish(&reservation, fresh, request).await.map(to_answer).map_err(|error| unfinished(hint(error)))
    }

    /// Writes row 1, or checks that the existing row has the same content.
    async fn claim(&self, new: &NewOrder) -> Result<()> {
        let key = keys::claim(&new.request_id);
        let value = document::encode(&new.submission)?;
        let ttl_ms = Some(CLAIM_TTL.as_millis() as u64);
        let write = Write {
            request: None,
            conditions: vec![Condition { key: key.clone(), test: Test::Absent }],
            operations: vec![Operation { key, action: Action::Put { value, ttl_ms } }],
        };
        let answer = self.table(ORDER_KEYS).batch(write).await?;
        let Some(current) = conflicting_row(&answer.body)? else { return Ok(()) };
        match document::decode::<Submission>(ORDER_KEYS, &current.value)? == new.submission {
            true => Ok(()),
            false => Err(mismatch()),
        }
    }

    /// Writes row 2, or reads the existing row. Returns the reservation, and whether this call has written it.
    async fn reserve(&self, new: &NewOrder) -> Result<(Reservation, bool)> {
        let reservation = Reservation {
            order_id: keys::new_order_id(),
            request_id: new.request_id.clone(),
            created_ms: new.submission.created_ms.unwrap_or_else(|| self.clock.wall_ms()),
            submission: new.submission.clone(),
        };
        let key = keys::reservation(&new.submission.business_key);
        let value = document::encode(&reservation)?;
        let answer = self.table(ORDER_KEYS).compare_and_swap(key, Test::Absent, Some(value)).await?;
        let Some(current) = conflicting_row(&answer.body)? else { return Ok((reservation, true)) };
        let taken: Reservation = document::decode(ORDER_KEYS, &current.value)?;
        if taken.submission == new.submission {
            return Ok((taken, false));
        }
        if taken.request_id == new.request_id {
            return Err(mismatch());
        }
        let text = format!(
            "the business key belongs to order {}, which has different content: check that order, or use another \
             business key",
            taken.order_id
        );
        Err(Error::new(Reason::KeyTaken, text))
    }

    /// Finishes a submission whose row 2 exists. Returns the current order.
    async fn finish(&self, reservation: &Reservation, fresh: bool, request: RequestId) -> Result<Answer<Found>> {
        if !fresh && let Some(answer) = self.find(&reservation.order_id, ReadLevel::Linearizable).await? {
            return checked(answer, reservation);
        }
        self.write_first(reservation, request).await
    }

    /// Writes row 3, or reads the order if it already exists.
    async fn write_first(&self, reservation: &Reservation, request: RequestId) -> Result<Answer<Found>> {
        let order = reservation.order();
        let (key, fence) = (keys::order(&order.order_id), keys::fence(&order.order_id));
        let write = Write {
            request: Some(request),
            conditions: vec![
                Condition { key: key.clone(), test: Test::Absent },
                Condition { key: fence, test: Test::Absent },
            ],
            operations: vec![Operation { key, action: Action::Put { value: document::encode(&order)?, ttl_ms: None } }],
        };
        let Answer { header, body: outcome } = self.table(ORDERS).batch(write).await?;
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

/// Rejects an order that has the id of this reservation but another business key. This happens only if two random ids
/// of 80 bits are equal, or if a user has edited the row.
fn checked(answer: Answer<Found>, reservation: &Reservation) -> Result<Answer<Found>> {
    if answer.body.order.business_key == reservation.submission.business_key {
        return Ok(answer);
    }
    let text = format!(
        "order {} has a business key that differs from its reservation's: repair or remove its row in table orders",
        reservation.order_id
    );
    Err(Error::new(Reason::PreconditionFailed, text))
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
