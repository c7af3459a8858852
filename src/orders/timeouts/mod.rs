//! Cancels the checkouts that are not paid in time. Each has a job in the queue `order_timeouts`.
//!
//! The queue leases each timeout, and a repeat has no second effect. So any node can run them. `hold` stops the timeouts
//! that could cancel an order which was paid after all.

mod hold;

use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use trivet_base::runtime::random_u64;
use trivet_base::types::{Action, Error, ReadLevel, Reason, Result, Transaction};
use trivet_client::queue::{Job, NewJob, Queue, TAKE_MAX, Take};
use trivet_wire::orders::checks::check_order_id;
use trivet_wire::orders::tables::{ORDER_KEYS, ORDERS, TIMEOUTS};
use trivet_wire::orders::{Expired, Found, Order, Status, Update};

use crate::changes::stock;
use crate::rows::{document, keys};
use crate::upgrade::Format;
use crate::{Shop, checkout_hint};

/// The name of the timeout in traces.
pub(crate) const WHO: &str = "timeout";
/// The nodes take over no timeouts that are overdue for longer. The shop may have served their orders since.
const OVERDUE_MAX: Duration = Duration::from_secs(10 * 60);
/// Maximum number of timeouts that are read to find the oldest.
const OVERDUE_COUNTED_MAX: u64 = 4_096;
/// Maximum number of attempts to cancel an order while other writes keep changing it.
const CANCELLATIONS_MAX: usize = 8;
/// A timeout that fails is repeated about once an hour for a year, because its stock must not stay taken.
const TIMEOUT_ATTEMPTS_MAX: u32 = 10_000;

/// The job that ends the time to pay of an order.
pub(crate) fn timeout_job(order_id: &str, pay_within: Duration) -> NewJob {
    NewJob::new(order_id, "").after(pay_within).attempts(TIMEOUT_ATTEMPTS_MAX)
}

impl Shop {
    /// Handles some of the checkouts whose time to pay has ended, and returns their order ids. Waits up to `wait` for the
    /// first.
    ///
    /// After a restore, a promotion or a recovery, the earlier checkouts wait for `trivet order expire --release`.
    pub async fn expire(&self, wait: Duration) -> Result<Vec<(String, Expired)>> {
        let queue = self.queue(TIMEOUTS)?.existing();
        let jobs = queue.take(&Take { limit: TAKE_MAX, wait, ..Take::default() }).await?;
        if !jobs.is_empty() {
            Box::pin(self.notice_recovery()).await?;
        }
        Ok(join_all(jobs.into_iter().map(|job| self.run_timeout(&queue, job))).await)
    }

    /// Stops the nodes from running the timeouts, or lets them do it again.
    ///
    /// Errors: `PRECONDITION_FAILED` if timeouts have long been overdue meanwhile.
    pub async fn expire_on_nodes(&self, on: bool) -> Result<()> {
        let is_marked = self.mark_if_possible().await?;
        if on && !self.expires_on_nodes().await? {
            self.check_none_overdue().await?;
        }

        let set = |exists: bool| if exists { document::put(Bytes::from_static(b"{}")) } else { Action::Delete };
        let transaction = match is_marked {
            true => Transaction::default().then(ORDER_KEYS, keys::TIMEOUTS_OFF, set(!on)),
            false => Transaction::default().then(ORDERS, keys::PREVIOUS_EXPIRY, set(on)),
        };
        self.continuing().commit(transaction, &[]).await.map(drop).map_err(checkout_hint)
    }

    async fn check_none_overdue(&self) -> Result<()> {
        let counts = self.queue(TIMEOUTS)?.existing().count(Some(OVERDUE_COUNTED_MAX)).await.map_err(checkout_hint)?;
        if counts.oldest > OVERDUE_MAX {
            let text = format!(
                "timeouts are overdue by up to {} minutes, so the nodes would cancel old orders that still await payment: \
                 move those that you keep to paid, run `trivet order expire --once`, and try again",
                counts.oldest.as_secs() / 60
            );
            return Err(Error::new(Reason::PreconditionFailed, text));
        }
        Ok(())
    }

    /// Whether the nodes run the timeouts. Before an upgrade has held the earlier ones, they do so only on request.
    pub async fn expires_on_nodes(&self) -> Result<bool> {
        let is_default = self.format().await.map_err(checkout_hint)? == Format::Current;
        let is_wanted = is_default || self.row(ORDERS, keys::PREVIOUS_EXPIRY).await.map_err(checkout_hint)?.is_some();
        Ok(is_wanted && self.row(ORDER_KEYS, keys::TIMEOUTS_OFF).await?.is_none())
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

    /// Ends the time to pay of an order. A repeat has no second effect. `None` if the timeout was held after its take.
    async fn time_out(&self, queue: &Queue, order_id: &str) -> Result<Option<Expired>> {
        if check_order_id(order_id).is_err() {
            return Ok(Some(Expired::Unchanged));
        }

        for _ in 0..CANCELLATIONS_MAX {
            let found = self.find(order_id, ReadLevel::Linearizable).await.map_err(checkout_hint)?;
            let Some(Found { order, version, .. }) = found.map(|answer| answer.body) else {
                return Ok(Some(Expired::Unchanged));
            };
            // A node that had not heard of an upgrade yet can have written the row of an earlier release.
            if order.status != Status::AwaitingPayment {
                return self.settle_taken(order_id, Some(&order)).await.map(Some);
            }
            if !self.can_expire(&order).await? {
                return Ok(Some(Expired::Unchanged));
            }
            if queue.is_held(order_id).await? {
                return Ok(None);
            }

            let mut cancellation =
                Update::new(order_id, &format!("{WHO}-{:016x}", random_u64()), WHO).moving_to("cancelled");
            cancellation.note = "not paid in time".to_owned();
            cancellation.if_version = Some(version);
            match self.update(&cancellation).await {
                Ok(_) => return Ok(Some(Expired::Cancelled)),
                // A payment, another cancellation or a step that ends the timeout may have come first.
                Err(error) if error.reason == Reason::PreconditionFailed => {}
                Err(error) => return Err(error),
            }
        }
        Err(Error::new(Reason::Conflict, "other writes keep changing the order, or it cannot be cancelled"))
    }

    /// Whether an order is an unpaid checkout whose timeout no step has ended. An order records nothing if the step got its
    /// effect later.
    async fn can_expire(&self, order: &Order) -> Result<bool> {
        if self.unpaid_since(order).await?.is_none() {
            return Ok(false);
        }
        let Some(step) = order.step() else { return Ok(true) };
        Ok(!self.steps().await?.body.0.get(&step).is_some_and(|rule| rule.ends_timeout))
    }

    /// For an unpaid checkout that still has its timeout: a time that is not after the checkout, in milliseconds since 1970.
    async fn unpaid_since(&self, order: &Order) -> Result<Option<u64>> {
        if order.status != Status::AwaitingPayment || stock::state_of(order).is_some() {
            return Ok(None);
        }
        let of_checkout = self.reservation_of(order).await?.filter(|(reservation, _)| reservation.debit.is_some());
        Ok(of_checkout.map(|(_, version)| version.millis().min(order.created_ms)))
    }
}
