//! The rows that reserve a business key and claim a request id.
//!
//! Both have a digest instead of the submission. So they are small, and say nothing about a person.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::keyspace::{ending_in_slot, slot};
use trivet_base::types::{Action, Result, Test, Timestamp, Transaction};
use trivet_wire::orders::own_fields::{CREDIT_FIELD, with_sorted_fields};
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS};
use trivet_wire::orders::{Amount, Change, NewOrder, Order, OwnFields, Status, Step, Submission};

use crate::Shop;
use crate::rows::digest::{Digest, digest_of};
use crate::rows::{document, keys};
use crate::upgrade::previous;

/// How long a request id is remembered: longer than any caller keeps repeating a call.
const CLAIM_TTL: Duration = Duration::from_secs(7 * 86_400);
/// Indexes of the conditions in [`Shop::creating`].
pub const RESERVATION_CONDITION: usize = 0;
pub const ERASED_CONDITION: usize = 2;
pub const CLAIM_CONDITION: usize = 3;
/// The beginning of the business key of an erased order, and its length.
const ERASED_PREFIX: &str = "erased-";
const ERASED_KEY_BYTES: usize = ERASED_PREFIX.len() + 32 + 4;

/// The row that reserves a business key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reservation {
    pub order_id: String,
    /// See [`Submitted::digest`]. `None` after an erasure.
    pub digest: Option<String>,
    /// The caller that the request id of the submission belongs to, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request_owner: Option<String>,
    /// Whether an import has made the order.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub imported: bool,
    /// What the checkout has taken from the balance. `None` if no checkout has made the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub debit: Option<Amount>,
    /// The currency of the balance that has paid the debit. `None` for the plain balance.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub balance_currency: Option<String>,
}

/// The row that claims a request id.
#[derive(Serialize, Deserialize)]
struct Claim {
    digest: String,
}

/// A submission, a checkout or an import.
#[derive(Clone, Copy)]
pub struct Submitted<'a> {
    pub new: &'a NewOrder,
    pub fields: &'a OwnFields,
    pub request_owner: Option<&'a str>,
    pub imported: bool,
    pub debit: Option<Amount>,
    pub balance_currency: Option<&'a str>,
}

impl Reservation {
    /// Decodes a row of any release.
    pub fn decode(row: &[u8]) -> Result<Reservation> {
        match previous::has_submission(row) {
            true => previous::reservation(row),
            false => document::decode(ORDER_KEYS, row),
        }
    }
}

impl Submitted<'_> {
    /// The digest of the content. That of an import leaves out the time and the own fields, which a later submission of
    /// the same order need not repeat.
    pub fn digest(&self) -> String {
        let submission = &self.new.submission;
        if self.imported {
            let mut digest = Digest::of(submission, None);
            digest.add(self.fields.get(CREDIT_FIELD).unwrap_or_default());
            return digest.finish();
        }

        let mut digest = Digest::of(submission, submission.created_ms);
        let of_items = (0..submission.items.len()).map(|index| self.fields.of_item(index));
        for fields in [self.fields].into_iter().chain(of_items) {
            digest.add_number(Some(fields.iter().count() as u64));
            for (name, json) in fields.iter() {
                digest.add(name);
                digest.add(&with_sorted_fields(json));
            }
        }
        digest.finish()
    }

    pub fn reservation(&self, order_id: &str) -> Reservation {
        Reservation {
            order_id: order_id.to_owned(),
            digest: Some(self.digest()),
            request_owner: self.request_owner.map(str::to_owned),
            imported: self.imported,
            debit: self.debit,
            balance_currency: self.balance_currency.map(str::to_owned),
        }
    }

    /// The order in its initial state.
    pub fn order(&self, order_id: String, now_ms: u64) -> Order {
        let Submission { business_key, user_id, amount, items, created_ms } = self.new.submission.clone();
        let created_ms = created_ms.unwrap_or(now_ms);
        let first = Step {
            from: None,
            to: Status::AwaitingPayment,
            at_ms: created_ms,
            who: user_id.clone(),
            note: String::new(),
            request_id: self.new.request_id.clone(),
        };
        Order {
            order_id,
            business_key,
            user_id,
            status: Status::AwaitingPayment,
            amount,
            items,
            created_ms,
            updated_ms: created_ms,
            trace: vec![first],
            fields: self.fields.clone(),
        }
    }

    /// Whether the claim of this request id belongs to the same submission.
    pub fn has_claim(&self, row: &[u8]) -> Result<bool> {
        let stored: Claim = document::decode(ORDER_KEYS, &current_claim(row)?)?;
        Ok(stored.digest == claim_of(&self.new.submission).digest)
    }
}

/// The business key that an order gets in an erasure. It lies in the same slot, so a submission tests both in one shard.
pub fn erased_key(business_key: &str) -> String {
    let mut erased = String::with_capacity(ERASED_KEY_BYTES);
    erased.extend([ERASED_PREFIX, &digest_of(&[business_key])]);
    erased.extend(ending_in_slot(&keys::reservation(&erased), slot(&keys::reservation(business_key))));
    erased
}

/// Whether [`erased_key`] has made a business key.
pub fn is_erased_key(business_key: &str) -> bool {
    business_key.len() == ERASED_KEY_BYTES && business_key.starts_with(ERASED_PREFIX)
}

fn claim_of(submission: &Submission) -> Claim {
    Claim { digest: Digest::of(submission, submission.created_ms).finish() }
}

/// A claim of any release in the current format.
pub fn current_claim(row: &[u8]) -> Result<Bytes> {
    match previous::claimed_submission(row) {
        Some(submission) => document::encode(&claim_of(&submission)),
        None => Ok(Bytes::copy_from_slice(row)),
    }
}

impl Shop {
    /// The row that reserves the business key of an order, in the format that all nodes can read.
    pub(crate) fn reservation_row(&self, submitted: Submitted<'_>, order: &Order) -> Result<Bytes> {
        match self.tables().is_marked {
            true => document::encode_short(&submitted.reservation(&order.order_id)),
            false => previous::reservation_row(submitted, order),
        }
    }

    /// The transaction that writes a new order with its reservation and, if `claims`, the claim of its request id.
    pub(crate) fn creating(&self, submitted: Submitted<'_>, order: &Order, claims: bool) -> Result<Transaction> {
        let NewOrder { request_id, submission } = submitted.new;
        let key = keys::reservation(&submission.business_key);
        let id = keys::order(&order.order_id);

        // The shard of the first operation coordinates and takes no locks, for which fresh lists would wait. The first
        // condition that fails is reported.
        let transaction = Transaction::default()
            .when(ORDER_KEYS, key.clone(), Test::Absent)
            .when(ORDERS, id.clone(), Test::Absent)
            .when(ORDER_KEYS, keys::reservation(&erased_key(&submission.business_key)), Test::Absent)
            .then(ORDERS, id, document::put(document::encode(order)?))
            .then(ORDER_KEYS, key, document::put(self.reservation_row(submitted, order)?));
        if !claims {
            return Ok(transaction);
        }

        let value = if self.tables().is_marked {
            document::encode_short(&claim_of(submission))
        } else {
            document::encode(submission)
        };
        let claim = Action::Put { value: value?, ttl_ms: Some(CLAIM_TTL.as_millis() as u64) };
        let key = keys::claim(submitted.request_owner, request_id);
        Ok(transaction.when(ORDER_KEYS, key.clone(), Test::Absent).then(ORDER_KEYS, key, claim))
    }

    /// The reservation of an order with its version. `None` if its business key has none, or one of another order.
    pub(crate) async fn reservation_of(&self, order: &Order) -> Result<Option<(Reservation, Timestamp)>> {
        let Some(row) = self.row(ORDER_KEYS, keys::reservation(&order.business_key)).await? else { return Ok(None) };
        let reservation = Reservation::decode(&row.value)?;
        Ok((reservation.order_id == order.order_id).then_some((reservation, row.timestamp)))
    }

    /// Extends a transaction by a row for each user that has lost the order through these changes.
    pub(crate) fn noting_moves(&self, mut transaction: Transaction, order_id: &str, changes: &[Change]) -> Transaction {
        let former: BTreeSet<&str> = changes.iter().filter_map(|change| change.former_user_id.as_deref()).collect();
        for user_id in former.into_iter().filter(|_| self.tables().is_marked) {
            transaction = transaction.then(ORDER_KEYS, keys::moved(user_id, order_id), document::put(Bytes::new()));
        }
        transaction
    }
}
