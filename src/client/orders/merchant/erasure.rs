//! Erases a user from the orders: removes own fields and notes, and replaces the user's id with a random one.
//!
//! An erasure scans the tables, because no view knows archived orders, interrupted submissions and request ids. It scans the
//! archive after the live orders, so it also finds an order that is archived meanwhile. One transaction changes an order with
//! the other rows that describe it. An erased row no longer passes the filter, so a new run continues an interrupted one.
//!
//! The business key stays, so that a repeated submission creates no second order.

use std::collections::BTreeSet;

use bytes::Bytes;
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};
use trivet_base::access::{Keys, Need, Right};
use trivet_base::runtime::random_u64;
use trivet_base::text;
use trivet_base::types::{
    Action, Answer, Comparison, Error, FieldTest, ReadLevel, Reason, Result, Row, ScanBounds, ScanRequest, Test,
    Transaction, Versioned,
};

use super::scans::{ScanProgress, TableScan};
use super::selection::field_test;
use crate::orders::create::Reservation;
use crate::orders::keys::{self, ID_BYTES_MAX};
use crate::orders::own_fields::{CHANGES_FIELD, ERASED_FIELD};
use crate::orders::returns::TakenStock;
use crate::orders::schema::{ORDER_KEYS, ORDERS, ORDERS_ARCHIVE};
use crate::orders::{Change, Order, Orders, OwnFields, archive, document};

/// The tables that an erasure changes.
const ERASED_TABLES: [&str; 3] = [ORDERS, ORDERS_ARCHIVE, ORDER_KEYS];
/// Number of rows that are erased at the same time.
const ROWS_AT_ONCE: usize = 16;
/// Maximum number of transactions for one row, while other writes keep changing it.
const ATTEMPTS_MAX: usize = 8;

/// A request to erase a user.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct EraseParams {
    /// The user to erase.
    pub user_id: String,
    /// Return the orders that would be erased, and change nothing.
    pub dry_run: bool,
    /// The token of the call before; `None` for the first call.
    pub page_token: Option<Bytes>,
}

impl EraseParams {
    /// The request for the first call.
    pub fn of(user_id: &str) -> EraseParams {
        EraseParams { user_id: user_id.to_owned(), dry_run: false, page_token: None }
    }

    /// The same request as a dry run.
    pub fn dry_run(self) -> EraseParams {
        EraseParams { dry_run: true, ..self }
    }

    /// The rights that the request needs. An erasure destroys data as a truncation does, so it needs the same right.
    #[doc(hidden)]
    pub fn needs(dry_run: bool) -> Vec<Need<'static>> {
        let mut needs = Vec::from(ERASED_TABLES.map(|table| Need::Table(Right::Read, table, Keys::ALL)));
        if !dry_run {
            needs.extend(ERASED_TABLES.map(|table| Need::Table(Right::Write, table, Keys::ALL)));
            needs.push(Need::Table(Right::Schema, ORDERS, Keys::ALL));
        }
        needs
    }

    fn scans(&self) -> Vec<TableScan> {
        let test = |path: &str, comparison| field_test(path, comparison, &self.user_id.as_str().into());
        let has_user = |path: &str| vec![test(path, Comparison::Equal)];
        let had_user = |prefix: &str| {
            let former = test(&format!("{prefix}{CHANGES_FIELD}.former_user_id"), Comparison::Equal);
            vec![former, test(&format!("{prefix}user_id"), Comparison::NotEqual)]
        };
        let scan = |(table, tests): (&'static str, Vec<FieldTest>)| {
            let bounds = ScanBounds::All.filter(tests);
            TableScan { table, request: ScanRequest { bounds, rows_max: ROWS_AT_ONCE, ..ScanRequest::default() } }
        };

        let orders = [
            (ORDERS, has_user("user_id")),
            (ORDERS, had_user("")),
            (ORDERS_ARCHIVE, has_user("order.user_id")),
            (ORDERS_ARCHIVE, had_user("order.")),
        ];
        let submissions = [(ORDER_KEYS, has_user("submission.user_id")), (ORDER_KEYS, has_user("user_id"))];
        orders.into_iter().chain(submissions.into_iter().filter(|_| !self.dry_run)).map(scan).collect()
    }
}

/// What an erasure has done, or would do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Erased {
    /// The orders of the user, live or archived, and those that have moved from the user to another one.
    pub order_ids: Vec<String>,
    /// How many of them are not [closed](crate::orders::Status::is_closed).
    pub open: u32,
    /// The random id that they have in place of the user's. `None` in a dry run.
    pub new_user_id: Option<String>,
    /// The token for the next call; `None` when the erasure is complete.
    pub page_token: Option<Bytes>,
}

/// The random part of the new user id.
#[derive(Serialize, Deserialize)]
struct Pseudonym(u64);

/// One call of an erasure.
struct Erasure<'a> {
    orders: &'a Orders,
    user_id: &'a str,
    new_user_id: String,
    dry_run: bool,
}

impl Orders {
    /// Removes the own fields and notes of a user's orders, and replaces the user's id with a random one. Amounts, items
    /// and business keys stay. After an error, repeat the call: the remaining orders then get another random id.
    ///
    /// It needs the right `schema` on `orders`, and `read` and `write` on that table, `order_keys` and `orders_archive`.
    pub async fn erase(&self, params: &EraseParams) -> Result<Answer<Erased>> {
        let rights = self.client.admin().rights().await?;
        EraseParams::needs(params.dry_run).into_iter().try_for_each(|need| rights.require(need))?;

        let mut params = params.clone();
        let mut all = Erased::default();
        loop {
            let Answer { header, body: part } = self.erase_part(&params).await?;
            all.order_ids.extend(part.order_ids);
            all.open += part.open;

            params.page_token = part.page_token;
            if params.page_token.is_none() {
                return Ok(Answer { header, body: Erased { new_user_id: part.new_user_id, ..all } });
            }
        }
    }

    /// Does a limited part of [`Orders::erase`], for a caller whose rights are checked.
    #[doc(hidden)]
    pub async fn erase_part(&self, params: &EraseParams) -> Result<Answer<Erased>> {
        let EraseParams { user_id, dry_run, page_token } = params;
        keys::check_text("the user id", user_id, ID_BYTES_MAX)?;

        let fixed_params = format!("erase {dry_run} {user_id}");
        let mut progress = match page_token {
            Some(token) => ScanProgress::decode(&fixed_params, token)?,
            None => self.check_no_copies().await.map(|()| ScanProgress::new(Pseudonym(random_u64())))?,
        };
        let new_user_id = format!("erased-{:016x}", progress.state.0);
        let erasure = Erasure { orders: self, user_id, new_user_id, dry_run: *dry_run };

        let scans = params.scans();
        let mut erased = Erased::default();
        while let Some((table, page)) = progress.next_page(self, &scans).await? {
            let mut writes = Vec::new();
            for row in &page.rows {
                writes.push(erasure.erase_row(table, row));
            }
            for order in try_join_all(writes).await?.into_iter().flatten() {
                erased.open += u32::from(!order.status.is_closed());
                erased.order_ids.push(order.order_id);
            }
        }

        let Answer { header, body: page_token } = progress.finish(&fixed_params, &scans)?;
        let new_user_id = (!dry_run).then_some(erasure.new_user_id);
        Ok(Answer { header, body: Erased { new_user_id, page_token, ..erased } })
    }

    /// Refuses an erasure while a restore has left copies of the tables, which would keep the user.
    async fn check_no_copies(&self) -> Result<()> {
        let is_copy = |name: &String| {
            let split = name.split_once(".replaced-").or_else(|| name.split_once(".restoring-"));
            split.is_some_and(|(original, _)| ERASED_TABLES.contains(&original))
        };
        let tables = Box::pin(self.client.admin().tables()).await?;
        let copies: Vec<String> = tables.into_iter().map(|details| details.table.name).filter(is_copy).collect();
        if copies.is_empty() {
            return Ok(());
        }

        let text = format!(
            "a restore has left copies of the orders, which would keep the user: drop {} with their views, then erase",
            copies.join(", ")
        );
        Err(Error::new(Reason::PreconditionFailed, text))
    }
}

impl Erasure<'_> {
    /// Erases the user from a row that a scan has found. Returns the row's order, if it has one.
    async fn erase_row(&self, table: &'static str, row: &Row) -> Result<Option<Order>> {
        let result = match table {
            ORDER_KEYS => self.erase_submission(row).await.map(|()| None),
            _ => self.erase_order(table, &row.key).await,
        };
        result.map_err(|error| match error.reason {
            Reason::PreconditionFailed => {
                Error { message: format!("cannot erase {}: {}", text::show(&row.key), error.message), ..error }
            }
            _ => error,
        })
    }

    /// Erases a request id, or a reservation whose order is missing.
    async fn erase_submission(&self, row: &Row) -> Result<()> {
        if row.key.starts_with(b"request/") {
            return self.orders.table(ORDER_KEYS).delete(row.key.clone()).await.map(drop);
        }

        for _ in 0..ATTEMPTS_MAX {
            let transaction = self.with_reservation(Transaction::default(), row.key.clone(), false).await?;
            if transaction.operations.is_empty() || self.orders.commit(transaction, &[]).await?.body.applied {
                return Ok(());
            }
        }
        Err(contended())
    }

    /// Erases the user from a live or archived order. Returns the order as it was.
    async fn erase_order(&self, table: &'static str, key: &Bytes) -> Result<Option<Order>> {
        for _ in 0..ATTEMPTS_MAX {
            let Some(row) = self.read(table, key.clone()).await? else { return Ok(None) };
            let order = match table {
                ORDERS => document::decode(ORDERS, &row.value)?,
                _ => archive::read(&row.value)?.0,
            };

            let transaction = self.erasing(table, key, &row, &order).await?;
            if self.dry_run || self.orders.commit(transaction, &[]).await?.body.applied {
                return Ok(Some(order));
            }
        }
        Err(contended())
    }

    /// The transaction that erases the user from an order, from its reservation and from what its checkout has taken.
    async fn erasing(&self, table: &'static str, key: &Bytes, row: &Versioned, order: &Order) -> Result<Transaction> {
        // The guest who has placed an order of the user is the same person.
        let mut ids = BTreeSet::from([self.user_id.to_owned()]);
        if order.user_id == self.user_id {
            ids.extend(order.changes().into_iter().filter_map(|change| change.former_user_id));
        }

        let erased = document::encode(&self.erased(order.clone(), &ids)?)?;
        let value = if table == ORDERS { erased } else { archive::with_document(&row.value, &erased)? };
        let mut transaction = replacing(Transaction::default(), table, key.clone(), row, value);

        let taken_key = keys::taken(&order.order_id);
        if let Some(row) = self.read(ORDERS, taken_key.clone()).await? {
            let mut taken: TakenStock = document::decode(ORDERS, &row.value)?;
            self.rename(&mut taken.buyer, &ids);
            transaction = replacing(transaction, ORDERS, taken_key, &row, document::encode(&taken)?);
        }
        self.with_reservation(transaction, keys::reservation(&order.business_key), order.user_id == self.user_id).await
    }

    /// Extends a transaction, so that it erases a reservation and deletes its request id, if the user has submitted
    /// the order or has it now.
    async fn with_reservation(&self, transaction: Transaction, key: Bytes, has_order: bool) -> Result<Transaction> {
        let Some(row) = self.read(ORDER_KEYS, key.clone()).await? else { return Ok(transaction) };
        let mut reservation: Reservation = document::decode(ORDER_KEYS, &row.value)?;
        if !has_order && reservation.submission.user_id != self.user_id {
            return Ok(transaction);
        }

        reservation.submission.user_id.clone_from(&self.new_user_id);
        reservation.fields.erase();
        reservation.erased = true;

        let claim = match &reservation.request_owner {
            Some(owner) => keys::claim_of(owner, &reservation.request_id),
            None => keys::claim(&reservation.request_id),
        };
        let transaction = replacing(transaction, ORDER_KEYS, key, &row, document::encode(&reservation)?);
        Ok(if reservation.imported { transaction } else { transaction.then(ORDER_KEYS, claim, Action::Delete) })
    }

    /// An order without these user ids. If it belongs to the user, it also loses its own fields and notes.
    fn erased(&self, mut order: Order, ids: &BTreeSet<String>) -> Result<Order> {
        let mut changes: Vec<Change> = order.service_field(CHANGES_FIELD)?;
        if order.user_id == self.user_id {
            order.fields.erase();
            order.fields.set(ERASED_FIELD, &true)?;
            order.trace.iter_mut().for_each(|step| step.note.clear());
            for change in &mut changes {
                change.note.clear();
                change.fields = OwnFields::default();
            }
        }

        self.rename(&mut order.user_id, ids);
        order.trace.iter_mut().for_each(|step| self.rename(&mut step.who, ids));
        for Change { who, user_id, former_user_id, .. } in &mut changes {
            [who].into_iter().chain(user_id).chain(former_user_id).for_each(|id| self.rename(id, ids));
        }

        if !changes.is_empty() {
            order.fields.set(CHANGES_FIELD, &changes)?;
        }
        Ok(order)
    }

    fn rename(&self, id: &mut String, ids: &BTreeSet<String>) {
        if ids.contains(id) {
            id.clone_from(&self.new_user_id);
        }
    }

    async fn read(&self, table: &'static str, key: Bytes) -> Result<Option<Versioned>> {
        Ok(Box::pin(self.orders.table(table).get_with(key, ReadLevel::Linearizable)).await?.body)
    }
}

/// Extends a transaction, so that it replaces the value of a row if that is unchanged.
fn replacing(transaction: Transaction, table: &str, key: Bytes, row: &Versioned, value: Bytes) -> Transaction {
    let transaction = transaction.when(table, key.clone(), Test::Version(row.timestamp));
    transaction.then(table, key, Action::Put { value, ttl_ms: None })
}

fn contended() -> Error {
    Error::new(Reason::Conflict, "other writes keep changing an order of the user: repeat the erasure")
}
