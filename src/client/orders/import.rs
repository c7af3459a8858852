//! Imports existing orders as they are: with their ids, their statuses, and all fields of their documents.
//!
//! ```text
//! 1  orders_archive  ORDER ID       read        an archived order is not written again
//! 2  order_keys      key/BUSINESS   if absent   as for a submission (`create`), marked as imported
//! 3  orders          ORDER ID       if absent   the document, byte for byte, only if there is no fence
//! ```
//!
//! An import never changes an order that exists, so it can be repeated at any time. It reserves the business keys of
//! such orders too. If an order is archived between steps 1 and 3, its fence prevents the write.

use bytes::Bytes;
use futures::future::try_join_all;
use trivet_base::runtime::random_u64;
use trivet_base::types::{Error, ReadLevel, Reason, RequestId, Result, Test, Versioned};

use super::create::Reservation;
use super::document::{self, NewOrder, Order, Submission};
use super::schema::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE};
use super::{Orders, OwnFields, archive, flaws, hint, keys};

/// Maximum number of documents in one call.
pub const IMPORT_DOCUMENTS_MAX: usize = 128;
/// Maximum number of characters in the explanation of an invalid document, which may quote a value.
const WHY_CHARS_MAX: usize = 200;
/// The request id in the reservations of imported orders.
const IMPORT_REQUEST: &str = "import";

/// What an import has done with one document.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Imported {
    /// The order was written.
    Written,
    /// A live or archived order has this id and this business key. It was left unchanged.
    Present,
    /// The document is not a valid order, or its id or business key belongs to another order. The text says which.
    Rejected(String),
}

impl Orders {
    /// Imports orders from JSON documents, and reserves their business keys. Returns one result for each document.
    /// After an error, repeat the call.
    ///
    /// Errors: `INVALID_REQUEST` for more than [`IMPORT_DOCUMENTS_MAX`] documents.
    pub async fn import(&self, documents: &[Bytes]) -> Result<Vec<Imported>> {
        if documents.len() > IMPORT_DOCUMENTS_MAX {
            return Err(Error::invalid(format!("one call imports at most {IMPORT_DOCUMENTS_MAX} orders")));
        }
        // The request ids contain the time before step 1, so shards reject a write that could outlive a fence.
        let (client, issued_ms) = (random_u64(), self.clock.wall_ms());
        let checked: Vec<_> = documents.iter().map(|document| reservation_of(document, issued_ms)).collect();
        let ids: Vec<Bytes> = checked.iter().flatten().map(|reservation| keys::order(&reservation.order_id)).collect();
        let mut copies = self.table(ORDERS_ARCHIVE).batch_get(&ids).await.map_err(hint)?.into_iter();
        let mut imports = Vec::with_capacity(documents.len());
        for ((checked, document), sequence) in checked.into_iter().zip(documents).zip(1..) {
            let copy = if checked.is_ok() { copies.next().and_then(|answer| answer.body) } else { None };
            imports.push(self.import_one(checked, document, copy, RequestId { client, sequence, issued_ms }));
        }
        try_join_all(imports).await.map_err(hint)
    }

    /// Makes steps 2 and 3. `copy` is the row of the order in the archive.
    async fn import_one(
        &self,
        checked: std::result::Result<Reservation, String>,
        document: &Bytes,
        copy: Option<Versioned>,
        request: RequestId,
    ) -> Result<Imported> {
        let imported = match checked {
            Ok(reservation) => self.write_imported(&reservation, document, copy, request).await,
            Err(why) => return Ok(Imported::Rejected(why)),
        };
        match imported {
            // These errors concern only this order.
            Err(error) if matches!(error.reason, Reason::KeyTaken | Reason::PreconditionFailed) => {
                Ok(Imported::Rejected(error.message))
            }
            imported => imported,
        }
    }

    async fn write_imported(
        &self,
        reservation: &Reservation,
        document: &Bytes,
        copy: Option<Versioned>,
        request: RequestId,
    ) -> Result<Imported> {
        let (id, business_key) = (&reservation.order_id, &reservation.submission.business_key);
        let (key, value) = (keys::reservation(business_key), document::encode(reservation)?);
        if let Some(current) = self.put_key(key.clone(), value.clone(), None).await? {
            let taken: Reservation = document::decode(ORDER_KEYS, &current.value)?;
            if taken.order_id != *id {
                let text = format!("the business key of order {id} belongs to order {}", taken.order_id);
                return Err(Error::new(Reason::KeyTaken, text));
            }
        }
        let existing = match copy {
            Some(copy) => archive::read(&copy.value).map(|(order, _)| order),
            None => {
                let outcome = self.put_order(id, document.clone(), request).await?.body;
                match outcome.observed {
                    _ if outcome.applied => return Ok(Imported::Written),
                    Some(observed) if observed.condition == 0 => {
                        document::decode(ORDERS, &observed.current.map(|row| row.value).unwrap_or_default())
                    }
                    _ => Ok(self.existing(id, ReadLevel::Linearizable).await?.body.order),
                }
            }
        };
        if existing.as_ref().is_ok_and(|order: &Order| order.business_key == *business_key) {
            return Ok(Imported::Present);
        }
        // The reservation would lead submissions to an order that is not theirs.
        self.table(ORDER_KEYS).compare_and_swap(key, Test::Value(value), None).await?;
        existing?;
        Err(Error::new(Reason::KeyTaken, format!("order {id} exists with another business key")))
    }
}

/// Checks a document as a submission is checked. Returns the row that reserves its business key, or what is wrong.
fn reservation_of(document: &[u8], now_ms: u64) -> std::result::Result<Reservation, String> {
    let order: Order = serde_json::from_slice(document).map_err(|error| {
        let why = flaws::wrong_field(document).unwrap_or_else(|| error.to_string());
        let why: String = why.chars().take(WHY_CHARS_MAX).collect();
        format!("not a valid order: {why}")
    })?;
    flaws::check_units(&order)?;

    let Order { order_id, business_key, user_id, status, amount, items, created_ms, trace, .. } = order;
    let submission = Submission { business_key, user_id, amount, items, created_ms: Some(created_ms) };
    let new = NewOrder { request_id: IMPORT_REQUEST.to_owned(), submission };
    keys::check_order_id(&order_id).and_then(|()| new.check(now_ms)).map_err(|error| error.message)?;
    if trace.last().is_some_and(|last| last.to != status) {
        return Err(format!("the last step in the trace of order {order_id} does not lead to its status {status}"));
    }
    let submission = Submission { created_ms: None, ..new.submission };
    let (request_id, fields) = (new.request_id, OwnFields::default());
    Ok(Reservation {
        order_id,
        request_id,
        request_owner: None,
        created_ms,
        submission,
        imported: true,
        fields,
        checkout: None,
    })
}
