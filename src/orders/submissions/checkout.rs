//! A checkout: one transaction that takes the stock, debits a balance, creates the order and queues its jobs.
//!
//! ```text
//! orders, order_keys     the three rows of a submission (`create`)   each only if absent
//! product_stock          PRODUCT                                     minus the quantity, not below 0
//! user_balances          USER or {USER}/CURRENCY (`balances`)        minus the debit, not below 0
//! queue.order_timeouts   a job that is due at the end of the time to pay
//! queue.NAME             the caller's jobs
//! ```
//!
//! The transaction reads nothing, so checkouts of the same product never make each other start again. Its first
//! key is the stock of the best seller. A transaction takes no locks in the shard of its first key.

use trivet_base::types::{Action, Answer, Error, Failed, Operation, Result};
use trivet_client::queue;
use trivet_client::queue::{DELAY_MAX, NewJob, Queue};
use trivet_wire::orders::tables::{PRODUCT_STOCK, TIMEOUTS, TIMEOUTS_TABLE};
use trivet_wire::orders::{CheckedOut, Checkout, CheckoutJob, Created, Found, ids};

use super::create::{ATTEMPTS_MAX, mismatch};
use crate::changes::stock::TakenStock;
use crate::rows::keys;
use crate::rows::reservation::{CLAIM_CONDITION, ERASED_CONDITION, RESERVATION_CONDITION};
use crate::rows::reservation::{Reservation, Submitted};
use crate::timeouts::timeout_job;
use crate::{Shop, checkout_hint};

/// Maximum number of order ids that a checkout draws to find one whose timeout lies in its Raft group.
const DRAWS_MAX: usize = 128;

impl Shop {
    /// Takes the stock of all items, debits the balance, creates the order and puts its jobs, together or not at all.
    /// This happens once for each business key. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: those of [`Shop::create`]; `KEY_TAKEN` also if the business key has an order without a checkout or with
    /// another debit; `NOT_AN_INTEGER` if a stock or the balance is no integer.
    pub async fn checkout(&self, checkout: &Checkout) -> Result<Answer<CheckedOut>> {
        self.check_submission(&checkout.order, &checkout.fields)?;
        checkout.check(DELAY_MAX)?;
        self.critical(&checkout.order.submission.user_id).check_out(checkout).await.map_err(checkout_hint)
    }

    async fn check_out(&self, checkout: &Checkout) -> Result<Answer<CheckedOut>> {
        let new = &checkout.order;
        let user_id = &new.submission.user_id;
        let mut taken = TakenStock::new(&new.submission.items, &checkout.fields, user_id.clone(), checkout.debit);
        // A commit creates missing queues. So fail before it if the cluster is not set up for checkouts.
        if !self.tables().has(PRODUCT_STOCK) {
            self.table(PRODUCT_STOCK).get(new.submission.items[0].product_id.clone()).await?;
        }

        // A shard reports the first operation that fails, so the products stay in the order of their ids. An operation
        // without effect names the best seller first.
        let best_seller = self.shared.recent_sales.add(taken.products.keys().map(String::as_str));
        let anchor = taken.products.keys().nth(best_seller).filter(|_| best_seller > 0).map(|id| adding_nothing(id));
        let first_taking = usize::from(best_seller > 0);

        let mut claims = true;
        for _ in 0..ATTEMPTS_MAX {
            let payer = self.payer_of(checkout).await?;
            let balance_currency = payer.currency.as_deref();
            taken.balance = keys::balance(user_id, balance_currency);
            let takings: Vec<_> = anchor.iter().cloned().chain(taken.taking()).collect();

            let request_owner = self.id_owner.as_deref();
            let debit = Some(checkout.debit);
            let submitted =
                Submitted { new, fields: &checkout.fields, request_owner, imported: false, debit, balance_currency };
            let order = submitted.order(self.id_beside_its_timeout(user_id), self.now_ms());
            let transaction = payer.noted_in(self.creating(submitted, &order, claims)?, user_id);
            let mut transaction = self.noting_taken(transaction, &order.order_id, &taken)?;
            transaction.operations.splice(..0, takings.iter().cloned());

            let jobs = self.jobs(checkout, &order.order_id)?;
            let Answer { header, body: outcome } = self.commit(transaction.clone(), &jobs).await?;

            // The part that has failed tells a repeat from a shortage.
            let failed = transaction.failed(&outcome);
            let current = outcome.observed.and_then(|observed| observed.current);
            let body = match (failed, current) {
                _ if outcome.applied => {
                    let found = Found::live(order, outcome.timestamp);
                    CheckedOut::Ordered(Box::new(Created { found, duplicate: false }))
                }
                (Some(Failed::Condition(RESERVATION_CONDITION | ERASED_CONDITION)), Some(row)) => {
                    let Answer { header, body } =
                        Box::pin(self.submitted_before(submitted, &Reservation::decode(&row.value)?)).await?;
                    return Ok(Answer { header, body: CheckedOut::Ordered(Box::new(body)) });
                }
                // Without a claim, the note on the balance has this index.
                (Some(Failed::Condition(CLAIM_CONDITION)), Some(row))
                    if claims && !submitted.has_claim(&row.value)? =>
                {
                    return Err(mismatch());
                }
                (Some(Failed::Condition(CLAIM_CONDITION)), _) => {
                    claims = false;
                    continue;
                }
                (Some(Failed::Operation(at)), row) if (first_taking..takings.len()).contains(&at) => {
                    let available = row.and_then(|row| std::str::from_utf8(&row.value).ok()?.parse().ok()).unwrap_or(0);
                    match taken.products.iter().nth(at - first_taking) {
                        Some((id, &wanted)) => CheckedOut::Short { product_id: id.clone(), wanted, available },
                        None => CheckedOut::BalanceTooLow { available },
                    }
                }
                // An order or a job has this order id, or the plain balance has just got its currency.
                _ => continue,
            };
            return Ok(Answer { header, body });
        }

        Err(Error::internal("a checkout has found no unused order id"))
    }

    fn jobs(&self, checkout: &Checkout, order_id: &str) -> Result<Vec<(Queue, NewJob)>> {
        let mut jobs = vec![(self.queue(TIMEOUTS)?, timeout_job(order_id, checkout.pay_within))];
        for CheckoutJob { queue, body, delay } in &checkout.jobs {
            jobs.push((self.queue(queue)?, NewJob::new(order_id, body.clone()).after(*delay)));
        }
        Ok(jobs)
    }

    /// Draws an order id whose timeout lies in the Raft group of its user's slot. The id chooses the lane of the queue.
    fn id_beside_its_timeout(&self, user_id: &str) -> String {
        let tables = self.tables();
        let home = tables.group_of(TIMEOUTS_TABLE, &ids::view_row(user_id));
        let mut draws = std::iter::repeat_with(|| ids::new_order_id(user_id)).take(DRAWS_MAX);
        let found = draws.find(|id| tables.group_of(TIMEOUTS_TABLE, &queue::job_key(id)) == home);
        found.unwrap_or_else(|| ids::new_order_id(user_id))
    }
}

/// An operation that leaves the stock of a product as it is.
fn adding_nothing(product_id: &str) -> (String, Operation) {
    let action = Action::Add { delta: 0, min: None, max: None, ttl_ms: None };
    (PRODUCT_STOCK.to_owned(), Operation { key: product_id.to_owned().into(), action })
}
