//! Returns what a checkout has taken, once, when its order is cancelled or is not paid in time.
//!
//! The row `{ORDER ID}/taken` of the table `orders` lists the pieces and the debit. It exists from the checkout until
//! the order leaves `awaiting_payment`:
//!
//! - A payment deletes it in the batch that changes the status.
//! - A cancellation deletes it in the transaction that changes the status and returns the stock. The transaction
//!   requires that the row is unchanged, so it takes effect once.
//! - Stored data can have the row beside a paid or cancelled order. The order's timeout then finishes that step.
//!
//! `cancelled` is final and only follows `awaiting_payment`. So only a named step returns the stock of a paid order (`stock`).

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use serde::{Deserialize, Serialize};
use trivet_base::runtime::random_u64;
use trivet_base::types::{Action, Error, Operation, ReadLevel, Reason, Result, Test, Transaction, Versioned};

use super::document::{self, Move, Order, Submission};
use super::schema::{ORDERS, PRODUCT_STOCK, TIMEOUTS, USER_BALANCES};
use super::{Amount, Orders, OwnFields, Status, TimeoutHold, TransitionParams, checkout_hint, keys};
use crate::queue::{Job, Queue, TAKE_MAX, Take};

/// The name of the timeout in traces.
pub(super) const WHO: &str = "timeout";

/// The nodes take over no timeouts that are overdue for longer. The shop may have served their orders since.
const OVERDUE_MAX: Duration = Duration::from_secs(10 * 60);
/// Maximum number of timeouts that are read to find the oldest.
const OVERDUE_COUNTED_MAX: u64 = 4_096;
/// Maximum number of attempts to cancel an order while other writes keep changing it.
const CANCELLATIONS_MAX: usize = 8;

/// What a checkout takes.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct TakenStock {
    /// The number of pieces, by product id.
    pub(super) products: BTreeMap<String, u64>,
    /// Not called `user_id`, so that a view of orders by user cannot take this row for an order.
    pub(super) buyer: String,
    debit: Amount,
}

impl TakenStock {
    pub(super) fn for_checkout(submission: &Submission, fields: &OwnFields, debit: Amount) -> TakenStock {
        let mut products = BTreeMap::new();
        for (_, item) in submission.items.iter().enumerate().filter(|(index, _)| fields.has_stock(*index)) {
            *products.entry(item.product_id.clone()).or_default() += u64::from(item.quantity);
        }
        TakenStock { products, buyer: submission.user_id.clone(), debit }
    }

    /// The operations that take the pieces of each product, and then the debit.
    pub(super) fn taking(&self) -> impl Iterator<Item = (String, Operation)> {
        self.additions(-1, Some(0))
    }

    /// The operations that undo those of [`TakenStock::taking`].
    pub(super) fn giving_back(&self) -> impl Iterator<Item = (String, Operation)> {
        self.additions(1, None)
    }

    pub(super) fn only_pieces(self) -> TakenStock {
        TakenStock { debit: Amount::default(), ..self }
    }

    pub(super) fn only_debit(self) -> TakenStock {
        TakenStock { products: BTreeMap::new(), ..self }
    }

    fn additions(&self, sign: i64, min: Option<i64>) -> impl Iterator<Item = (String, Operation)> {
        let pieces = self.products.iter().map(|(id, &count)| (PRODUCT_STOCK, id, count));
        let money = (USER_BALANCES, &self.buyer, self.debit.hundredths());
        pieces.chain([money]).filter(|(_, _, count)| *count > 0).map(move |(table, id, count)| {
            let delta = sign * i64::try_from(count).unwrap_or(i64::MAX);
            let action = Action::Add { delta, min, max: None, ttl_ms: None };
            (table.to_owned(), Operation { key: id.clone().into(), action })
        })
    }
}

/// Extends a transaction, so that it returns what `row` lists and deletes the row.
pub(super) fn returning(transaction: Transaction, order_id: &str, row: &Versioned) -> Result<Transaction> {
    let taken: TakenStock = document::decode(ORDERS, &row.value)?;
    let key = keys::taken(order_id);
    let mut transaction =
        transaction.when(ORDERS, key.clone(), Test::Version(row.timestamp)).then(ORDERS, key, Action::Delete);
    // As the first key, a stock is not locked.
    transaction.operations.splice(..0, taken.giving_back());
    Ok(transaction)
}

/// What [`Orders::expire`] has done with an order whose time to pay has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Expired {
    /// The order was unpaid. It is now cancelled, and its stock and debit are returned.
    Cancelled,
    /// The order was cancelled, but still had its stock and debit. They are now returned.
    Returned,
    /// The order was paid, has already returned its stock, or no longer expires; or its timeout waits for an operator.
    Unchanged,
    /// The attempt has failed. The queue repeats it later.
    Failed(Error),
}

impl Orders {
    /// Handles some of the checkouts whose time to pay has ended, and returns their order ids. Waits up to `wait` for the
    /// first. Call it in a loop, in any number of processes, or let the nodes do it: see [`Orders::expire_on_nodes`].
    ///
    /// After a restore, a promotion or a recovery, the earlier checkouts wait for `trivet order expire --release`.
    pub async fn expire(&self, wait: Duration) -> Result<Vec<(String, Expired)>> {
        let queue = self.queue(TIMEOUTS)?.existing();
        let jobs = queue.take(&Take { limit: TAKE_MAX, wait, ..Take::default() }).await?;
        if !jobs.is_empty() {
            Box::pin(TimeoutHold::new(self)?.notice_recovery()).await?;
        }
        Ok(join_all(jobs.into_iter().map(|job| self.run_timeout(&queue, job))).await)
    }

    /// Makes the nodes run the timeouts of checkouts, or stops that. They follow within a few seconds.
    ///
    /// Errors: `PRECONDITION_FAILED` if timeouts have long been overdue, as in a shop that has never run them.
    pub async fn expire_on_nodes(&self, on: bool) -> Result<()> {
        if !on {
            return self.table(ORDERS).delete(keys::EXPIRY).await.map(drop).map_err(checkout_hint);
        }
        if self.expires_on_nodes().await? {
            return Ok(());
        }

        let counts = self.queue(TIMEOUTS)?.existing().count(Some(OVERDUE_COUNTED_MAX)).await.map_err(checkout_hint)?;
        if counts.oldest > OVERDUE_MAX {
            let text = format!(
                "timeouts are overdue by up to {} minutes, so the nodes would cancel old orders that still await payment: \
                 move those that you keep to paid, run `trivet order expire --once`, and try again",
                counts.oldest.as_secs() / 60
            );
            return Err(Error::new(Reason::PreconditionFailed, text));
        }

        self.table(ORDERS).put(keys::EXPIRY, "{}").await.map(drop).map_err(checkout_hint)
    }

    /// Whether the nodes run the timeouts of checkouts.
    pub async fn expires_on_nodes(&self) -> Result<bool> {
        let answer = self.table(ORDERS).get_with(keys::EXPIRY, ReadLevel::Linearizable).await;
        Ok(answer.map_err(checkout_hint)?.body.is_some())
    }

    async fn run_timeout(&self, queue: &Queue, job: Job) -> (String, Expired) {
        let result = self.time_out(queue, &job.key).await;
        let reported = match &result {
            Ok(Some(_)) => queue.ack(&job.receipt()).await.map(drop),
            Ok(None) => Box::pin(queue.hold(&job.key)).await,
            Err(error) => queue.fail(&job.receipt(), &error.to_string(), None).await.map(drop),
        };
        if let Err(error) = reported {
            tracing::debug!(%error, "the result of a timeout was not recorded, so the timeout runs again");
        }
        (job.key, result.map_or_else(Expired::Failed, |expired| expired.unwrap_or(Expired::Unchanged)))
    }

    /// The row that lists what an order has taken, unless the order has kept or returned that.
    pub(super) async fn taken(&self, order_id: &str) -> Result<Option<Versioned>> {
        Ok(self.table(ORDERS).get_with(keys::taken(order_id), ReadLevel::Linearizable).await?.body)
    }

    /// Ends the time to pay of an order. A repeat has no second effect. `None` if the timeout was held after its take.
    async fn time_out(&self, queue: &Queue, order_id: &str) -> Result<Option<Expired>> {
        let Some(row) = self.taken(order_id).await.map_err(checkout_hint)? else { return Ok(Some(Expired::Unchanged)) };
        if queue.is_held(order_id).await? {
            return Ok(None);
        }
        self.end_time_to_pay(order_id, &row).await.map(Some)
    }

    /// Cancels an unpaid order, or removes a row `taken` that has outlived the status `awaiting_payment`.
    async fn end_time_to_pay(&self, order_id: &str, row: &Versioned) -> Result<Expired> {
        let mut found = self.get(order_id, ReadLevel::Linearizable).await?.body;
        let mut attempts = 0;

        while found.order.status == Status::AwaitingPayment {
            if !self.can_expire(&found.order).await? {
                return Ok(Expired::Unchanged);
            }

            let note = "not paid in time".to_owned();
            let request_id = format!("{WHO}-{:016x}", random_u64());
            let step = Move { to: Status::Cancelled, who: WHO.to_owned(), note, request_id };
            let params = TransitionParams { order_id: order_id.to_owned(), step, if_version: Some(found.version) };
            let Err(error) = self.transition(&params).await else { return Ok(Expired::Cancelled) };

            // A payment, another cancellation or a step that ends the timeout may have come first.
            attempts += 1;
            if error.reason != Reason::PreconditionFailed || attempts == CANCELLATIONS_MAX {
                return Err(error);
            }
            found = self.get(order_id, ReadLevel::Linearizable).await?.body;
        }

        // A paid order keeps its stock. A cancelled one returns it, unless its row `taken` has changed meanwhile.
        if found.order.status != Status::Cancelled {
            self.table(ORDERS).delete(keys::taken(order_id)).await?;
            return Ok(Expired::Unchanged);
        }
        let transaction = returning(Transaction::default(), order_id, row)?;
        let outcome = self.commit(transaction, &[]).await.map_err(checkout_hint)?.body;
        Ok(if outcome.applied { Expired::Returned } else { Expired::Unchanged })
    }

    /// Whether no step has ended the timeout of an unpaid order. An order records nothing if the step got its effect
    /// later.
    async fn can_expire(&self, order: &Order) -> Result<bool> {
        if order.stock().is_some() {
            return Ok(false);
        }
        let Some(step) = order.step() else { return Ok(true) };
        Ok(!self.steps().await?.body.0.get(&step).is_some_and(|rule| rule.ends_timeout))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_row_of_taken_stock_has_no_field_of_an_order() {
        let taken = TakenStock { products: BTreeMap::new(), buyer: "u".into(), debit: Amount::default() };
        let row: BTreeMap<String, serde_json::Value> =
            serde_json::from_slice(&document::encode(&taken).expect("encoded")).expect("an object");
        assert_eq!(Vec::from_iter(row.keys()), ["buyer", "debit", "products"]);
    }
}
