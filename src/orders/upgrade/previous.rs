//! The rows of releases up to 0.6. A shop has them until its upgrade, and keeps writing them until its tables are marked,
//! because nodes of 0.6 read them.
//!
//! | table | key | value |
//! |---|---|---|
//! | `orders` | `{ORDER ID}/taken` | until payment or cancellation: what the checkout has taken |
//! | `orders` | `{ORDER ID}/archived` | for an hour after archiving: a fence against a delayed submission in three writes |
//! | `orders` | `{/shop}/steps`, `{/shop}/whole_steps`, `{/shop}/expiry` | the settings of the shop |
//! | `order_keys` | `key/BUSINESS KEY` | the order's id, with its whole submission |
//! | `order_keys` | `request/REQUEST ID` | the submission |

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use trivet_base::types::{Action, Answer, Error, Result, Test, Transaction};
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS};
use trivet_wire::orders::{Amount, Expired, NewOrder, Order, OwnFields, Status, Steps, Submission};

use crate::changes::steps;
use crate::changes::stock::TakenStock;
use crate::rows::reservation::{Reservation, Submitted};
use crate::rows::{document, keys};
use crate::{Shop, checkout_hint};

/// How long a fence lasts. Delayed requests are accepted for up to 15 minutes, and clocks may differ by some minutes.
const FENCE_TTL: Duration = Duration::from_secs(3_600);

/// The row that reserves a business key.
#[derive(Serialize, Deserialize)]
struct FullReservation {
    order_id: String,
    request_id: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    request_owner: Option<String>,
    created_ms: u64,
    submission: Submission,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    imported: bool,
    /// The own fields. Those of the items stand in the field `items`, by their indexes.
    #[serde(default, skip_serializing_if = "OwnFields::is_empty")]
    fields: OwnFields,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    checkout: Option<CheckoutTerms>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    erased: bool,
}

#[derive(Serialize, Deserialize)]
struct CheckoutTerms {
    debit: Amount,
}

/// Whether a row of `orders` is no order.
pub fn is_bookkeeping(key: &[u8]) -> bool {
    keys::PREVIOUS_SETTINGS.iter().any(|setting| key == setting.as_bytes())
        || (key.starts_with(b"{") && (key.ends_with(b"}/taken") || key.ends_with(b"}/archived")))
}

pub fn taken_key(order_id: &str) -> Bytes {
    ["{", order_id, "}/taken"].concat().into()
}

/// The order id in a key that [`taken_key`] has made; `None` for all other keys.
pub fn order_of_taken(key: &[u8]) -> Option<&str> {
    std::str::from_utf8(key).ok()?.strip_prefix('{')?.strip_suffix("}/taken")
}

/// Whether a reservation has the previous format. Only the name of a field has a colon after it.
pub fn has_submission(row: &[u8]) -> bool {
    memchr::memmem::find(row, br#""submission":"#).is_some()
}

/// What a reservation in the previous format says.
pub fn reservation(row: &[u8]) -> Result<Reservation> {
    let FullReservation {
        order_id, request_id, request_owner, submission, imported, mut fields, checkout, erased, ..
    } = document::decode(ORDER_KEYS, row)?;
    let of_items: BTreeMap<usize, OwnFields> =
        document::decode(ORDER_KEYS, fields.get("items").unwrap_or("{}").as_bytes())?;
    fields.remove("items");
    let fields = of_items.into_iter().fold(fields, |fields, (index, of_item)| fields.with_item(index, of_item));

    let new = &NewOrder { request_id, submission };
    let debit = checkout.map(|terms| terms.debit);
    let submitted = Submitted {
        new,
        fields: &fields,
        request_owner: request_owner.as_deref(),
        imported,
        debit,
        balance_currency: None,
    };
    let mut reservation = submitted.reservation(&order_id);
    reservation.digest.take_if(|_| erased);
    Ok(reservation)
}

pub fn reservation_row(submitted: Submitted<'_>, order: &Order) -> Result<Bytes> {
    let NewOrder { request_id, submission } = submitted.new.clone();
    let mut fields = submitted.fields.clone();
    let of_items = (0..submission.items.len()).map(|index| (index, submitted.fields.of_item(index)));
    let of_items: BTreeMap<usize, &OwnFields> = of_items.filter(|(_, fields)| !fields.is_empty()).collect();
    if !of_items.is_empty() {
        fields.set("items", &of_items)?;
    }

    document::encode(&FullReservation {
        order_id: order.order_id.clone(),
        request_id,
        request_owner: submitted.request_owner.map(str::to_owned),
        created_ms: order.created_ms,
        submission,
        imported: submitted.imported,
        fields,
        checkout: submitted.debit.map(|debit| CheckoutTerms { debit }),
        erased: false,
    })
}

/// The submission in a claim of the previous format.
pub fn claimed_submission(row: &[u8]) -> Option<Submission> {
    serde_json::from_slice(row).ok()
}

impl Shop {
    /// Extends the transaction of a checkout by the row from which nodes of 0.6 return its stock.
    pub(crate) fn noting_taken(
        &self,
        transaction: Transaction,
        order_id: &str,
        taken: &TakenStock,
    ) -> Result<Transaction> {
        if self.tables().is_marked {
            return Ok(transaction);
        }
        Ok(transaction.then(ORDERS, taken_key(order_id), document::put(document::encode(taken)?)))
    }

    /// Extends the transaction that archives an order by the fence, which clients and nodes of 0.6 test.
    pub(crate) fn with_fence(&self, transaction: Transaction, order_id: &str) -> Transaction {
        if self.tables().is_marked {
            return transaction;
        }
        let fence = Action::Put { value: Bytes::from_static(b"{}"), ttl_ms: Some(FENCE_TTL.as_millis() as u64) };
        transaction.then(ORDERS, format!("{{{order_id}}}/archived"), fence)
    }

    /// Deletes the row `taken` of an order. The earliest releases cancel without returning the stock, which this does then.
    pub(crate) async fn settle_taken(&self, order_id: &str, order: Option<&Order>) -> Result<Expired> {
        let key = taken_key(order_id);
        let Some(row) = self.row(ORDERS, key.clone()).await? else { return Ok(Expired::Unchanged) };
        let transaction = Transaction::default().when(ORDERS, key.clone(), Test::Version(row.timestamp));
        let mut transaction = transaction.then(ORDERS, key, Action::Delete);

        // A late payment can have moved the order on. A revived one has taken its stock anew.
        let was_cancelled = |order: &Order| order.trace.iter().any(|step| step.to == Status::Cancelled);
        let returns = order.is_some_and(|order| order.status == Status::Cancelled || was_cancelled(order));
        if returns {
            transaction.operations.splice(..0, document::decode::<TakenStock>(ORDERS, &row.value)?.giving_back());
        }
        let outcome = self.continuing().commit(transaction, &[]).await.map_err(checkout_hint)?.body;
        Ok(if returns && outcome.applied { Expired::Returned } else { Expired::Unchanged })
    }

    /// The named steps at their former place. Version 0.6 splits them: the first row has only their plain part, and a second
    /// row has the whole. That row counts only while the first one matches it.
    pub(crate) async fn previous_steps(&self) -> Result<Answer<Steps>> {
        let rows =
            self.table(ORDERS).batch_get(&[keys::PREVIOUS_STEPS.into(), keys::PREVIOUS_WHOLE_STEPS.into()]).await?;
        let Ok([Answer { header, body: part }, whole]) = <[_; 2]>::try_from(rows) else {
            return Err(Error::internal("a read of two rows has another number of answers"));
        };

        let part = steps::decoded(part.as_ref())?;
        let whole = steps::decoded(whole.body.as_ref())?;
        Ok(Answer { header, body: if steps::plain_part(&whole) == part { whole } else { part } })
    }
}
