//! Submits an order. One transaction writes the order, the reservation of its business key and the claim of its request id,
//! if none of them exists.
//!
//! - *The reservation decides.* A request that finds it gets the existing order if it has the same content, and an error
//!   otherwise.
//! - *The claim detects a reused request id*, whatever the business key. It has no other purpose.
//!
//! Two order ids of one slot are equal with a chance of 1 in 2^60. The transaction draws another id if a live order has it.
//! The archive is not consulted, because it would add a shard to every submission: the new order then hides the archived
//! one, whose row `archive` keeps.

use trivet_base::types::{Answer, Error, ReadLevel, Reason, Result, Test, Transaction};
use trivet_wire::orders::own_fields::CREDIT_FIELD;
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE};
use trivet_wire::orders::{Created, Found, NewOrder, OwnFields, ids};

use crate::reads::{check_business_key, unknown_order};
use crate::rows::reservation::{CLAIM_CONDITION, ERASED_CONDITION, RESERVATION_CONDITION};
use crate::rows::reservation::{Reservation, Submitted};
use crate::rows::{document, keys};
use crate::{Shop, setup_hint};

/// Maximum number of transactions in one call. Another one is needed if the request id is known but has no order, or if
/// the random order id is taken.
pub const ATTEMPTS_MAX: usize = 4;

impl Shop {
    /// Submits an order, or with `is_credit_note` a credit note over its amount.
    ///
    /// Errors: `INVALID_REQUEST`; `REQUEST_MISMATCH` if the request id was used for a different submission; `KEY_TAKEN`
    /// if the business key belongs to an order with different content.
    pub async fn create(
        &self,
        mut new: NewOrder,
        mut fields: OwnFields,
        is_credit_note: bool,
    ) -> Result<Answer<Created>> {
        self.check_submission(&new, &fields)?;
        if is_credit_note {
            fields.set(CREDIT_FIELD, &std::mem::take(&mut new.submission.amount))?;
        }

        let request_owner = self.id_owner.as_deref();
        let submitted = Submitted {
            new: &new,
            fields: &fields,
            request_owner,
            imported: false,
            debit: None,
            balance_currency: None,
        };
        self.critical(&new.submission.user_id).submit(submitted).await.map_err(setup_hint)
    }

    /// Rejects an invalid submission.
    pub(crate) fn check_submission(&self, new: &NewOrder, fields: &OwnFields) -> Result<()> {
        new.check(self.now_ms())?;
        fields.check(new.submission.items.len())
    }

    async fn submit(&self, submitted: Submitted<'_>) -> Result<Answer<Created>> {
        let mut claims = true;
        for _ in 0..ATTEMPTS_MAX {
            let order = submitted.order(ids::new_order_id(&submitted.new.submission.user_id), self.now_ms());
            let Answer { header, body: outcome } = self.commit(self.creating(submitted, &order, claims)?, &[]).await?;
            if outcome.applied {
                let found = Found::live(order, outcome.timestamp);
                return Ok(Answer { header, body: Created { found, duplicate: false } });
            }

            match outcome.observed.map(|observed| (observed.condition as usize, observed.current)) {
                // Boxed, so that this rare path does not enlarge the future of every submission.
                Some((RESERVATION_CONDITION | ERASED_CONDITION, Some(row))) => {
                    return Box::pin(self.submitted_before(submitted, &Reservation::decode(&row.value)?)).await;
                }
                Some((CLAIM_CONDITION, Some(row))) if !submitted.has_claim(&row.value)? => return Err(mismatch()),
                Some((CLAIM_CONDITION, _)) => claims = false,
                _ => {}
            }
        }
        Err(Error::internal("a submission has found no unused order id"))
    }

    /// Answers a submission or a checkout whose business key is reserved.
    pub(crate) async fn submitted_before(
        &self,
        submitted: Submitted<'_>,
        reserved: &Reservation,
    ) -> Result<Answer<Created>> {
        let id = &reserved.order_id;
        let taken = |why: &str| Error::new(Reason::KeyTaken, format!("the business key belongs to order {id}, {why}"));
        let Some(digest) = &reserved.digest else {
            return Err(taken("whose user was erased: use another business key"));
        };
        if submitted.debit.is_some() && reserved.debit.is_none() {
            return Err(taken(
                "which was submitted without a checkout and has taken no stock: use another business key",
            ));
        }

        let existing = self.find(id, ReadLevel::Linearizable).await?;
        let order = existing.as_ref().map(|answer| &answer.body.order);
        let has_time = |ms| order.is_none_or(|order| order.created_ms == ms);
        let has_content = *digest == Submitted { imported: reserved.imported, ..submitted }.digest()
            && (!reserved.imported || submitted.new.submission.created_ms.is_none_or(has_time))
            && submitted.debit.is_none_or(|debit| reserved.debit == Some(debit));

        // A request id without an owner belongs to all callers.
        let owners = reserved.request_owner.as_deref().zip(submitted.request_owner);
        let first_step = order.and_then(|order| order.trace.first()).filter(|_| !reserved.imported);
        let is_repeat = first_step.is_some_and(|step| step.request_id == submitted.new.request_id)
            && owners.is_none_or(|(first, own)| first == own);
        let is_reused = if is_repeat { !has_content } else { self.is_claimed_by_another(submitted).await? };
        if is_reused {
            return Err(mismatch());
        }
        if !has_content {
            return Err(taken("which has different content: check that order, or use another business key"));
        }

        match existing {
            Some(Answer { header, body: found }) => {
                check_business_key(&found.order, &submitted.new.submission.business_key)?;
                Ok(Answer { header, body: Created { found, duplicate: !is_repeat } })
            }
            None if reserved.imported => Err(taken("whose import has not finished: run `trivet order import` again")),
            None if reserved.debit.is_some() => Err(unknown_order()),
            None => self.finish_interrupted(submitted, id).await,
        }
    }

    /// Whether a submission with different content has used the request id.
    async fn is_claimed_by_another(&self, submitted: Submitted<'_>) -> Result<bool> {
        let claim = self.row(ORDER_KEYS, keys::claim(submitted.request_owner, &submitted.new.request_id)).await?;
        Ok(claim.is_some_and(|row| submitted.has_claim(&row.value) == Ok(false)))
    }

    /// Writes the order of a submission that had only reserved its key when an earlier release was interrupted.
    async fn finish_interrupted(&self, submitted: Submitted<'_>, order_id: &str) -> Result<Answer<Created>> {
        let order = submitted.order(order_id.to_owned(), self.now_ms());
        let key = keys::order(order_id);
        let transaction = Transaction::default()
            .when(ORDERS, key.clone(), Test::Absent)
            .when(ORDERS_ARCHIVE, key.clone(), Test::Absent)
            .then(ORDERS, key, document::put(document::encode(&order)?));
        self.commit(transaction, &[]).await?;

        let Answer { header, body: found } = self.existing(order_id, ReadLevel::Linearizable).await?;
        check_business_key(&found.order, &order.business_key)?;
        let duplicate = found.order.trace.first().is_none_or(|step| step.request_id != submitted.new.request_id);
        Ok(Answer { header, body: Created { found, duplicate } })
    }
}

pub fn mismatch() -> Error {
    let text = "this request id was used for a submission with different content: use a new request id";
    Error::new(Reason::RequestMismatch, text)
}
