//! A checkout: one transaction that takes the stock, debits a balance, creates the order and queues its jobs.
//!
//! ```text
//! orders, order_keys     the three rows of a submission (`create`)   each only if absent
//! orders                 {ORDER ID}/taken                            what a cancellation returns (`returns`)
//! product_stock          PRODUCT                                     minus the quantity, not below 0
//! user_balances          USER                                        minus the debit, not below 0
//! queue.order_timeouts   a job that is due at the end of the time to pay
//! queue.NAME             the caller's jobs
//! ```
//!
//! The transaction reads nothing, so checkouts of the same product never make each other start again. Its first
//! key is the stock of the best seller. A transaction takes no locks in the shard of its first key.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::{Action, Answer, Error, Failed, Operation, ReadLevel, Reason, Result, Versioned};

use super::create::{self, CLAIM_CONDITION, CheckoutTerms, Created, RESERVATION_CONDITION, Reservation};
use super::document::{self, NewOrder};
use super::read::Found;
use super::returns::TakenStock;
use super::schema::{ORDER_KEYS, ORDERS, PRODUCT_STOCK, TIMEOUTS};
use super::{Amount, Orders, OwnFields, checkout_hint, keys};
use crate::Decided;
use crate::queue::{DELAY_MAX, NewJob, Queue};

/// Default of [`Checkout::pay_within`].
pub const PAY_WITHIN_DEFAULT: Duration = Duration::from_secs(30 * 60);
/// Maximum number of different products in a checkout. Each is one operation of its transaction.
pub const CHECKOUT_PRODUCTS_MAX: usize = 200;
/// Maximum number of jobs of a checkout. With them, an order of the most products still fits into one transaction.
pub const CHECKOUT_JOBS_MAX: usize = 8;
/// Maximum number of transactions in one call. Another one is needed if the request id is known but has no order, or if
/// the random order id is taken.
const ATTEMPTS_MAX: usize = 4;
/// A timeout that fails is repeated about once an hour for a year, because its stock must not stay taken.
const TIMEOUT_ATTEMPTS_MAX: u32 = 10_000;

/// A request for a checkout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkout {
    /// The order and the request id. The order needs at least one item.
    pub order: NewOrder,
    /// The own fields of the order and of its items. They also mark the items [without stock](OwnFields::without_stock).
    pub fields: OwnFields,
    /// The amount to take from the user's balance. With 0, the user needs no balance.
    pub debit: Amount,
    /// After this time, [`Orders::expire`] cancels the order unless it is paid.
    pub pay_within: Duration,
    /// The jobs to put, at most one for each queue.
    pub jobs: Vec<CheckoutJob>,
}

/// A job that a checkout puts. Its key is the order id.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct CheckoutJob {
    /// The name of the queue. A missing queue is created.
    pub queue: String,
    /// The bytes that the worker of the job receives.
    pub body: Bytes,
    /// The job is due after this time.
    pub delay: Duration,
}

/// The response to a checkout. Only `Ordered` can have changed anything.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "the checkout may have been refused"]
pub enum CheckedOut {
    /// The order exists, and has taken its stock once.
    Ordered(Box<Created>),
    /// Too few pieces of a product are left. If several products are short, this is the first by id.
    Short {
        /// The product's key in the table `product_stock`.
        product_id: String,
        /// The number of pieces in all items with this product.
        wanted: u64,
        /// The number of pieces in stock.
        available: i64,
    },
    /// The user's balance is less than the debit.
    BalanceTooLow {
        /// The balance, in hundredths.
        available: i64,
    },
}

impl Checkout {
    /// A checkout without own fields, debit or jobs.
    pub fn of(order: NewOrder) -> Checkout {
        let fields = OwnFields::default();
        let debit = Amount::default();
        Checkout { order, fields, debit, pay_within: PAY_WITHIN_DEFAULT, jobs: Vec::new() }
    }

    fn check(&self) -> Result<()> {
        let products: BTreeSet<&str> = self.order.submission.items.iter().map(|item| &*item.product_id).collect();
        let queues: BTreeSet<&str> = self.jobs.iter().map(|job| job.queue.as_str()).collect();

        let wrong = if self.order.submission.items.is_empty() {
            "a checkout needs at least one item".to_owned()
        } else if products.len() > CHECKOUT_PRODUCTS_MAX {
            let count = products.len();
            format!(
                "the checkout has {count} different products; at most {CHECKOUT_PRODUCTS_MAX} are allowed: split it"
            )
        } else if self.debit > self.order.submission.amount {
            "the debit is greater than the amount of the order: lower it".to_owned()
        } else if self.pay_within.is_zero() || self.pay_within > DELAY_MAX {
            format!("the time to pay must be more than 0 and at most {} days", DELAY_MAX.as_secs() / 86_400)
        } else if self.jobs.len() > CHECKOUT_JOBS_MAX {
            format!("the checkout has {} jobs; at most {CHECKOUT_JOBS_MAX} are allowed", self.jobs.len())
        } else if queues.len() < self.jobs.len() {
            "two jobs name the same queue, but the key of both is the order id: use one job for each queue".to_owned()
        } else if queues.contains(TIMEOUTS) {
            format!("the queue {TIMEOUTS} is reserved for timeouts: use another queue")
        } else {
            return Ok(());
        };
        Err(Error::invalid(wrong))
    }
}

impl Orders {
    /// Takes the stock of all items, debits the balance, creates the order and puts its jobs, together or not at all.
    /// This happens once for each business key. If the outcome is unknown, repeat the call with the same request id.
    ///
    /// Errors: those of [`Orders::create`]; `KEY_TAKEN` also if the business key has an order without a checkout or with
    /// another debit; `NOT_AN_INTEGER` if a stock or the balance is no integer.
    pub async fn checkout(&self, checkout: &Checkout) -> Result<Decided<CheckedOut>> {
        self.check_submission(&checkout.order, &checkout.fields)?;
        checkout.check()?;
        let orders = self.critical(&checkout.order.submission.user_id);
        orders.check_out(checkout).await.map(Decided::from).map_err(checkout_hint)
    }

    async fn check_out(&self, checkout: &Checkout) -> Result<Answer<CheckedOut>> {
        let new = &checkout.order;
        let taken = TakenStock::for_checkout(&new.submission, &checkout.fields, checkout.debit);
        // A commit creates missing queues. So fail before it if the cluster is not set up for checkouts.
        if self.client.locate(PRODUCT_STOCK, b"").is_none() {
            self.table(PRODUCT_STOCK).get(new.submission.items[0].product_id.clone()).await?;
        }

        // A shard reports the first operation that fails, so the products stay in the order of their ids. An operation
        // without effect names the best seller first.
        let best_seller = self.recent_sales.add(taken.products.keys().map(String::as_str));
        let anchor = taken.products.keys().nth(best_seller).filter(|_| best_seller > 0).map(|id| adding_nothing(id));
        let takings: Vec<_> = anchor.into_iter().chain(taken.taking()).collect();
        let first_taking = usize::from(best_seller > 0);

        let mut is_claimed = false;
        for _ in 0..ATTEMPTS_MAX {
            let terms = Some(CheckoutTerms { debit: checkout.debit });
            let reservation = Reservation { checkout: terms, ..self.reservation(new, &checkout.fields) };
            let order = reservation.order();
            let note = Action::Put { value: document::encode(&taken)?, ttl_ms: None };
            let claim = (!is_claimed).then(|| self.claim_key(&new.request_id));
            let mut transaction =
                reservation.transaction(&order, claim)?.then(ORDERS, keys::taken(&order.order_id), note);
            transaction.operations.splice(..0, takings.iter().cloned());

            let jobs = self.jobs(checkout, &order.order_id)?;
            let Answer { header, body: outcome } = self.commit(transaction.clone(), &jobs).await?;

            // The part that has failed tells a repeat from a shortage.
            let failed = transaction.failed(&outcome);
            let current = outcome.observed.and_then(|observed| observed.current);
            let body = match (failed, current) {
                _ if outcome.applied => {
                    let found = Found { order, version: outcome.timestamp, archived: false };
                    CheckedOut::Ordered(Box::new(Created { found, duplicate: false }))
                }
                (Some(Failed::Condition(RESERVATION_CONDITION)), Some(row)) => {
                    return self.checked_out_before(&reservation, &row).await;
                }
                (Some(Failed::Condition(CLAIM_CONDITION)), Some(row)) => {
                    create::check_claim(new, &row)?;
                    is_claimed = true;
                    continue;
                }
                (Some(Failed::Operation(at)), row) if (first_taking..takings.len()).contains(&at) => {
                    let available = row.and_then(|row| std::str::from_utf8(&row.value).ok()?.parse().ok()).unwrap_or(0);
                    match taken.products.iter().nth(at - first_taking) {
                        Some((id, &wanted)) => CheckedOut::Short { product_id: id.clone(), wanted, available },
                        None => CheckedOut::BalanceTooLow { available },
                    }
                }
                // An order or a job has this order id.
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

    /// Answers a checkout whose business key is reserved by `row`.
    async fn checked_out_before(&self, wanted: &Reservation, row: &Versioned) -> Result<Answer<CheckedOut>> {
        let existing: Reservation = document::decode(ORDER_KEYS, &row.value)?;
        let id = &existing.order_id;
        existing.check_not_erased()?;
        if existing.checkout.is_none() {
            let text = format!(
                "the business key belongs to order {id}, which was submitted without a checkout and has taken no \
                 stock: use another business key"
            );
            return Err(Error::new(Reason::KeyTaken, text));
        }
        if !existing.has_content(wanted) || existing.checkout != wanted.checkout {
            return Err(existing.conflict(wanted));
        }

        let answer = self.existing(id, ReadLevel::Linearizable).await?;
        let Answer { header, body: found } = create::checked(answer, &existing)?;
        let duplicate = !existing.is_of_request(&wanted.request_id, wanted.request_owner.as_deref());
        let created = Created { found, duplicate };
        Ok(Answer { header, body: CheckedOut::Ordered(Box::new(created)) })
    }
}

/// The job that ends the time to pay of an order.
pub(super) fn timeout_job(order_id: &str, pay_within: Duration) -> NewJob {
    NewJob::new(order_id, "").after(pay_within).attempts(TIMEOUT_ATTEMPTS_MAX)
}

/// An operation that leaves the stock of a product as it is.
fn adding_nothing(product_id: &str) -> (String, Operation) {
    let action = Action::Add { delta: 0, min: None, max: None, ttl_ms: None };
    (PRODUCT_STOCK.to_owned(), Operation { key: product_id.to_owned().into(), action })
}
