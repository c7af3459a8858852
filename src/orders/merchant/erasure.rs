//! Erases a user from the orders: removes own fields and notes, and replaces the user's id with a random one.
//!
//! The user's live and archived orders are in two lists, and rows of `order_keys` name those that have moved to another user.
//! Until a shop is upgraded, or while a list is not available, an erasure scans the tables instead. One transaction changes
//! an order with the other rows that describe it. An erased order is no longer found, so a new run continues an interrupted one.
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
    Action, Answer, Comparison, Error, Reason, Result, Row, ScanBounds, ScanRequest, Test, Transaction, Versioned,
};
use trivet_wire::orders::checks::{ID_BYTES_MAX, check_text};
use trivet_wire::orders::own_fields::{CHANGES_FIELD, ERASED_FIELD, NO_STOCK_FIELD, SERVICE_FIELDS, is_currency};
use trivet_wire::orders::tables::{ARCHIVE_BY_USER, ORDER_KEYS, ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER};
use trivet_wire::orders::{Change, EraseParams, Erased, Order, OwnFields, Status, Step};

use super::positions::order_id_in;
use super::scans::{ScanProgress, TableScan};
use crate::archive::found_in;
use crate::changes::stock;
use crate::changes::stock::TakenStock;
use crate::reads::field_test;
use crate::rows::reservation::Reservation;
use crate::rows::{document, keys};
use crate::setup::TABLES;
use crate::setup::catalog::ShopTables;
use crate::upgrade::{Format, previous};
use crate::{Shop, archive, setup_hint};

/// Number of rows that are erased at the same time.
const ROWS_AT_ONCE: usize = 16;
/// Maximum number of transactions for one row, while other writes keep changing it.
const ATTEMPTS_MAX: usize = 8;
/// The own fields in which an import keeps the amounts of an item.
const ITEM_AMOUNTS: [&str; 2] = ["total", "exact_price"];

/// The rights that an erasure needs. It destroys data as a truncation does, so it needs the same right.
pub fn erasure_needs(dry_run: bool) -> Vec<Need<'static>> {
    let mut needs = Vec::from(TABLES.map(|table| Need::Table(Right::Read, table, Keys::ALL)));
    if !dry_run {
        needs.extend(TABLES.map(|table| Need::Table(Right::Write, table, Keys::ALL)));
        needs.push(Need::Table(Right::Schema, ORDERS, Keys::ALL));
    }
    needs
}

/// What an erasure remembers between calls.
#[derive(Serialize, Deserialize)]
struct ErasureState {
    /// The random part of the new user id.
    pseudonym: u64,
    /// Whether it finds the orders in the user's lists. Otherwise it scans the tables.
    has_lists: bool,
}

/// The scans that find the user. Orders move only from an earlier one to a later one.
fn scans(params: &EraseParams, has_lists: bool) -> Vec<TableScan> {
    let scan = |(table, bounds)| TableScan {
        table,
        request: ScanRequest { bounds, rows_max: ROWS_AT_ONCE, ..Default::default() },
    };
    if has_lists {
        let of_user = |table| (table, ScanBounds::Tag(keys::user_tag(&params.user_id)));
        return [ORDERS_BY_USER, ARCHIVE_BY_USER, ORDER_KEYS].map(of_user).map(scan).into();
    }

    let test = |path: &str, comparison| field_test(path, comparison, &params.user_id.as_str().into());
    let has_user = |path: &str| ScanBounds::All.filter([test(path, Comparison::Equal)]);
    let had_user = |prefix: &str| {
        let former = test(&format!("{prefix}{CHANGES_FIELD}.former_user_id"), Comparison::Equal);
        ScanBounds::All.filter([former, test(&format!("{prefix}user_id"), Comparison::NotEqual)])
    };

    let orders = [
        (ORDERS, has_user("user_id")),
        (ORDERS, had_user("")),
        (ORDERS_ARCHIVE, has_user("order.user_id")),
        (ORDERS_ARCHIVE, had_user("order.")),
    ];
    let submissions = [(ORDER_KEYS, has_user("submission.user_id")), (ORDER_KEYS, has_user("user_id"))];
    orders.into_iter().chain(submissions.into_iter().filter(|_| !params.dry_run)).map(scan).collect()
}

/// One call of an erasure.
struct Erasure<'a> {
    orders: &'a Shop,
    user_id: &'a str,
    new_user_id: String,
    dry_run: bool,
}

impl Shop {
    /// Does a limited part of an erasure. After an error, start again: the remaining orders then get another random id.
    pub async fn erase(&self, params: &EraseParams) -> Result<Answer<Erased>> {
        let EraseParams { user_id, dry_run, page_token, .. } = params;
        check_text("the user id", user_id, ID_BYTES_MAX)?;

        let fixed_params = format!("erase {dry_run} {user_id}");
        let mut progress = match page_token {
            Some(token) => ScanProgress::decode(&fixed_params, token)?,
            None => ScanProgress::new(self.begin_erasure().await?),
        };
        let new_user_id = format!("erased-{:016x}", progress.state.pseudonym);
        let erasure = Erasure { orders: &self.continuing(), user_id, new_user_id, dry_run: *dry_run };

        let scans = scans(params, progress.state.has_lists);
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
        erased.new_user_id = (!dry_run).then_some(erasure.new_user_id);
        erased.page_token = page_token;
        Ok(Answer { header, body: erased })
    }

    async fn begin_erasure(&self) -> Result<ErasureState> {
        let tables = self.newest_tables().await?;
        check_no_copies(&tables)?;

        let has_views = tables.serves(ORDERS_BY_USER) && tables.serves(ARCHIVE_BY_USER);
        let has_lists = has_views && self.format().await.map_err(setup_hint)? == Format::Current;
        Ok(ErasureState { pseudonym: random_u64(), has_lists })
    }
}

/// Refuses an erasure while a restore has left copies of the tables, which would keep the user.
fn check_no_copies(tables: &ShopTables) -> Result<()> {
    let is_copy = |name: &&str| {
        let split = name.split_once(".replaced-").or_else(|| name.split_once(".restoring-"));
        split.is_some_and(|(original, _)| TABLES.contains(&original))
    };
    let copies: Vec<&str> =
        tables.directory.tables().map(|table| table.descriptor.name.as_str()).filter(is_copy).collect();
    if copies.is_empty() {
        return Ok(());
    }

    let text = format!(
        "a restore has left copies of the orders, which would keep the user: drop {} with their views, then erase",
        copies.join(", ")
    );
    Err(Error::new(Reason::PreconditionFailed, text))
}

impl Erasure<'_> {
    /// Erases the user from a row that a scan has found. Returns the row's order, if it has one.
    async fn erase_row(&self, table: &'static str, row: &Row) -> Result<Option<Order>> {
        let result = match (table, keys::order_of_moved(&row.key)) {
            // An order that has come back to the user was in a list before.
            (ORDER_KEYS, Some(order_id)) => {
                Ok(self.erase_order(order_id).await?.filter(|order| order.user_id != self.user_id))
            }
            (ORDER_KEYS, None) => self.erase_submission(row).await.map(|()| None),
            (ORDERS | ORDERS_ARCHIVE, _) => self.erase_order(&String::from_utf8_lossy(&row.key)).await,
            _ => self.erase_order(&order_id_in(table, row)?).await,
        };
        result.map_err(|error| match error.reason {
            Reason::PreconditionFailed => {
                Error { message: format!("cannot erase {}: {}", text::show(&row.key), error.message), ..error }
            }
            _ => error,
        })
    }

    /// Erases a row of an earlier release: the claim of a request id, or a reservation whose order is missing.
    async fn erase_submission(&self, row: &Row) -> Result<()> {
        if row.key.starts_with(b"request/") {
            return self.orders.table(ORDER_KEYS).delete(row.key.clone()).await.map(drop);
        }

        for _ in 0..ATTEMPTS_MAX {
            let transaction = self.with_reservation(Transaction::default(), row.key.clone(), None).await?;
            if transaction.operations.is_empty() || self.orders.commit(transaction, &[]).await?.body.applied {
                return Ok(());
            }
        }
        Err(contended())
    }

    /// Erases the user from a live or archived order. Returns the order as it was, unless it does not name the user.
    async fn erase_order(&self, order_id: &str) -> Result<Option<Order>> {
        let key = keys::order(order_id);
        let mut erased = None;
        // Before an upgrade, an order can be in both tables.
        for table in [ORDERS, ORDERS_ARCHIVE] {
            erased = self.erase_in(table, &key).await?.or(erased);
        }
        Ok(erased)
    }

    async fn erase_in(&self, table: &'static str, key: &Bytes) -> Result<Option<Order>> {
        for _ in 0..ATTEMPTS_MAX {
            let Some(row) = self.orders.row(table, key.clone()).await? else { return Ok(None) };
            let order = found_in(table, &row.value, row.timestamp)?.0.order;
            let was_user = |change: &Change| change.former_user_id.as_deref() == Some(self.user_id);
            if order.user_id != self.user_id && !order.changes().iter().any(was_user) {
                return Ok(None);
            }

            if self.dry_run
                || self.orders.commit(self.erasing(table, key, &row, &order).await?, &[]).await?.body.applied
            {
                return Ok(Some(order));
            }
        }
        Err(contended())
    }

    /// The transaction that erases the user from an order and from the other rows that describe it.
    async fn erasing(&self, table: &'static str, key: &Bytes, row: &Versioned, order: &Order) -> Result<Transaction> {
        // The guest who has placed an order of the user is the same person.
        let former_ids: BTreeSet<String> =
            order.changes().into_iter().filter_map(|change| change.former_user_id).collect();
        let mut ids = BTreeSet::from([self.user_id.to_owned()]);
        if order.user_id == self.user_id {
            ids.extend(former_ids.iter().cloned());
        }

        let erased = document::encode(&self.erased(order.clone(), &ids)?)?;
        let value = if table == ORDERS { erased } else { archive::with_document(&row.value, &erased)? };
        let mut transaction = replacing(Transaction::default(), table, key.clone(), row, value);
        for former_id in ids.intersection(&former_ids) {
            transaction = transaction.then(ORDER_KEYS, keys::moved(former_id, &order.order_id), Action::Delete);
        }

        let taken_key = previous::taken_key(&order.order_id);
        if order.status == Status::AwaitingPayment
            && let Some(row) = self.orders.row(ORDERS, taken_key.clone()).await?
        {
            let mut taken: TakenStock = document::decode(ORDERS, &row.value)?;
            self.rename(&mut taken.buyer, &ids);
            transaction = replacing(transaction, ORDERS, taken_key, &row, document::encode(&taken)?);
        }

        if !ids.contains(&stock::buyer_of(order)) {
            return Ok(transaction);
        }
        self.with_reservation(transaction, keys::reservation(&order.business_key), order.trace.first()).await
    }

    /// Extends a transaction, so that it erases a reservation, and deletes the claim of the request that has made this step.
    async fn with_reservation(
        &self,
        transaction: Transaction,
        key: Bytes,
        first: Option<&Step>,
    ) -> Result<Transaction> {
        let Some(row) = self.orders.row(ORDER_KEYS, key.clone()).await? else { return Ok(transaction) };
        let reservation = Reservation { digest: None, ..Reservation::decode(&row.value)? };
        let value = match self.orders.tables().is_marked || !previous::has_submission(&row.value) {
            true => document::encode(&reservation)?,
            false => previous::erased_reservation(&row.value, &self.new_user_id)?,
        };

        let transaction = replacing(transaction, ORDER_KEYS, key, &row, value);
        let Some(first) = first.filter(|_| !reservation.imported) else { return Ok(transaction) };
        Ok(transaction.then(
            ORDER_KEYS,
            keys::claim(reservation.request_owner.as_deref(), &first.request_id),
            Action::Delete,
        ))
    }

    /// An order without these user ids. If it belongs to the user, it also loses its own fields and notes.
    fn erased(&self, mut order: Order, ids: &BTreeSet<String>) -> Result<Order> {
        let mut changes: Vec<Change> = order.service_field(CHANGES_FIELD)?;
        if order.user_id == self.user_id {
            remove_personal_fields(&mut order.fields);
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
}

/// Removes all that can describe a person. The amounts need their currency, which older programs keep in an own field.
fn remove_personal_fields(fields: &mut OwnFields) {
    fields.retain(
        |name, json| SERVICE_FIELDS.contains(&name) || (name == "currency" && is_currency(json)),
        |name, json| name == NO_STOCK_FIELD || (ITEM_AMOUNTS.contains(&name) && json.parse::<f64>().is_ok()),
    );
}

/// Extends a transaction, so that it replaces the value of a row if that is unchanged.
fn replacing(transaction: Transaction, table: &str, key: Bytes, row: &Versioned, value: Bytes) -> Transaction {
    let transaction = transaction.when(table, key.clone(), Test::Version(row.timestamp));
    transaction.then(table, key, document::put(value))
}

fn contended() -> Error {
    Error::new(Reason::Conflict, "other writes keep changing an order of the user: repeat the erasure")
}
