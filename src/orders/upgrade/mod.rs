//! Takes over a shop of an earlier release, or one that a backup of such a release has brought back.
//!
//! One node does it, once the cluster has the feature level. Each step can be repeated, so the next node starts again.
//!
//! 1. It marks the tables. From then on, calls write the current format, and only the service writes at all.
//! 2. It converts the rows (`previous` describes them). No order's row changes.
//! 3. It notes that in the row `shop/format`. From then on, timeouts run by default, and users can be erased.
//! 4. It creates the views of the archive, and notes that in the same row, so it never brings back a dropped one.
//! 5. It replaces the views that have their previous form.

pub mod previous;

use std::time::Duration;

use futures::{StreamExt, TryStreamExt, stream};
use trivet_base::keyspace::CursorCut;
use trivet_base::types::{
    Action, Condition, Level, Operation, ReadLevel, Reason, Result, Row, ScanRequest, Test, Transaction, Write,
};
use trivet_wire::admin::NewView;
use trivet_wire::orders::tables::{
    ARCHIVE_BY_USER, ARCHIVE_STATS, INDEX_BY_CHANGE, INDEX_BY_STATUS, INDEX_OF_ARCHIVE, ORDER_KEYS, ORDERS,
    ORDERS_ARCHIVE, TIMEOUTS_TABLE, USER_STATS,
};
use trivet_wire::orders::{Found, Order, Status};

use crate::archive::found_in;
use crate::rows::reservation::Reservation;
use crate::rows::{document, keys, reservation};
use crate::setup::views;
use crate::setup::views::Fit;
use crate::{Shop, archive};

/// How long a node assumes that the rows still have the current format. Only a rollback or a restore changes that.
const FORMAT_KEPT: Duration = Duration::from_secs(1);
/// The number of rows that are read at once, and that are converted at the same time.
const PAGE_ROWS: usize = 500;
const ROWS_AT_ONCE: usize = 32;
/// The values of the row `shop/format`: during step 2, and before and after step 4.
const BEGUN: &str = r#"{"rows":0}"#;
const ROWS_UPGRADED: &str = r#"{"rows":1}"#;
const ALL_UPGRADED: &str = r#"{"rows":1,"views":1}"#;

/// The format of the shop's rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Nodes of the previous release can read and write them.
    Previous,
    /// The tables are marked, but can still have rows of earlier releases.
    Upgrading,
    Current,
}

impl Shop {
    pub(crate) async fn format(&self) -> Result<Format> {
        let now = self.shared.clock.now();
        if self.tables().is_marked && self.shared.current_until.lock().is_some_and(|until| now < until) {
            return Ok(Format::Current);
        }

        if self.row(ORDER_KEYS, keys::FORMAT).await?.is_some_and(|row| row.value != BEGUN) {
            *self.shared.current_until.lock() = Some(now + FORMAT_KEPT);
            return Ok(Format::Current);
        }
        let tables = self.tables();
        let may_be_marked = !tables.is_marked && tables.directory.level().level >= Level::TABLE_SETS;
        let tables = if may_be_marked { self.newest_tables().await? } else { tables };
        Ok(if tables.is_marked { Format::Upgrading } else { Format::Previous })
    }

    /// Upgrades the shop of the cluster, if it has one that needs it. Otherwise this reads at most one row.
    pub async fn upgrade(&self) -> Result<()> {
        let tables = self.tables();
        if !tables.has_shop() || tables.directory.level().level < Level::TABLE_SETS {
            return Ok(());
        }
        if self.lacks_marks() {
            self.mark_tables().await?;
        }

        let shop = self.continuing();
        let progress = self.row(ORDER_KEYS, keys::FORMAT).await?;
        if progress.as_ref().is_none_or(|row| row.value == BEGUN) {
            Box::pin(shop.upgrade_rows()).await?;
        }

        // A restore or a file of configuration creates this view last, and may bring those of the archive.
        if progress.is_none_or(|row| row.value != ALL_UPGRADED) && tables.has(USER_STATS) {
            Box::pin(self.create_views_of_archive()).await?;
            shop.table(ORDER_KEYS).put(keys::FORMAT, ALL_UPGRADED).await?;
        }
        Box::pin(self.replace_previous_views()).await
    }

    async fn upgrade_rows(&self) -> Result<()> {
        let begin = Transaction::default().when(ORDER_KEYS, keys::FORMAT, Test::Absent);
        self.commit(begin.then(ORDER_KEYS, keys::FORMAT, document::put(BEGUN.into())), &[]).await?;
        self.move_steps().await?;

        // Orders move only from the live ones to the archive, so these two scans meet each of them.
        let ran_timeouts = self.row(ORDERS, keys::PREVIOUS_EXPIRY).await?.is_some();
        self.convert_each(ORDERS, |row| self.upgrade_live_row(row, ran_timeouts)).await?;
        self.convert_each(ORDERS_ARCHIVE, |row| self.upgrade_archived_row(row)).await?;
        self.convert_each(ORDER_KEYS, |row| self.upgrade_key_row(row)).await?;

        // The former settings count until the new format does.
        let mut transaction =
            Transaction::default().then(ORDER_KEYS, keys::FORMAT, document::put(ROWS_UPGRADED.into()));
        for setting in keys::PREVIOUS_SETTINGS {
            transaction = transaction.then(ORDERS, setting, Action::Delete);
        }
        self.commit(transaction, &[]).await.map(drop)
    }

    /// Copies the named steps to their place, unless they were set there meanwhile.
    async fn move_steps(&self) -> Result<()> {
        let steps = self.previous_steps().await?.body;
        if !steps.0.is_empty() {
            let transaction = Transaction::default().when(ORDER_KEYS, keys::STEPS, Test::Absent);
            self.commit(transaction.then(ORDER_KEYS, keys::STEPS, document::put(document::encode(&steps)?)), &[])
                .await?;
        }
        Ok(())
    }

    async fn convert_each<F: Future<Output = Result<()>>>(
        &self,
        table: &'static str,
        convert: impl Fn(Row) -> F,
    ) -> Result<()> {
        let mut cursor = None;
        loop {
            let request = ScanRequest { rows_max: PAGE_ROWS, cursor, ..ScanRequest::default() };
            let page = Box::pin(self.table(table).scan_page(request)).await?.body;
            stream::iter(page.rows).map(&convert).buffer_unordered(ROWS_AT_ONCE).try_collect::<()>().await?;

            // A conversion needs the newest version of its row.
            cursor = page.cursor.map(CursorCut::remove_from);
            if cursor.is_none() {
                return Ok(());
            }
        }
    }

    async fn upgrade_live_row(&self, row: Row, ran_timeouts: bool) -> Result<()> {
        if let Some(order_id) = previous::order_of_taken(&row.key) {
            let order = match self.find(order_id, ReadLevel::Linearizable).await {
                // A row that is no order must not stop the upgrade.
                Err(error) if error.reason == Reason::PreconditionFailed => None,
                found => found?.map(|answer| answer.body.order),
            };

            // The shop may have served this order without marking it as paid. Later checkouts have no such row.
            let is_unpaid = order.as_ref().is_some_and(|order| order.status == Status::AwaitingPayment);
            if is_unpaid && !ran_timeouts && self.tables().has(TIMEOUTS_TABLE) {
                self.timeouts()?.hold(order_id).await?;
            }
            return self.settle_taken(order_id, order.as_ref()).await.map(drop);
        }

        if !previous::is_bookkeeping(&row.key) {
            return self.note_former_users(ORDERS, &row).await;
        }
        if row.expires_ms.is_some() {
            self.table(ORDERS).delete(row.key).await?;
        }
        Ok(())
    }

    async fn upgrade_archived_row(&self, row: Row) -> Result<()> {
        let Some(live) = self.row(ORDERS, row.key.clone()).await? else {
            return self.note_former_users(ORDERS_ARCHIVE, &row).await;
        };

        // An interrupted run of an early release has left the order in both tables, where the totals would count it twice.
        let copy = archive::read(row.value.as_deref().unwrap_or_default()).map(|found| found.order.business_key);
        if copy.is_ok() && copy == document::decode::<Order>(ORDERS, &live.value).map(|order| order.business_key) {
            let transaction = Transaction::default()
                .when(ORDERS, row.key.clone(), Test::Version(live.timestamp))
                .when(ORDERS_ARCHIVE, row.key.clone(), Test::Version(row.timestamp))
                .then(ORDERS_ARCHIVE, row.key, Action::Delete);
            self.commit(transaction, &[]).await?;
        }
        Ok(())
    }

    /// Writes the rows that lead an erasure from the former users of an order to it.
    async fn note_former_users(&self, table: &'static str, row: &Row) -> Result<()> {
        let value = row.value.as_deref().unwrap_or_default();
        if memchr::memmem::find(value, b"former_user_id").is_none() {
            return Ok(());
        }
        let Ok((Found { order, .. }, _)) = found_in(table, value, row.timestamp) else { return Ok(()) };

        let transaction = self.noting_moves(Transaction::default(), &order.order_id, &order.changes());
        if !transaction.operations.is_empty() {
            self.commit(transaction, &[]).await?;
        }
        Ok(())
    }

    /// Replaces a submission by its digest. A row that has changed meanwhile was erased, and is converted too.
    async fn upgrade_key_row(&self, row: Row) -> Result<()> {
        let value = row.value.unwrap_or_default();
        let converted = match row.key.split(|byte| *byte == b'/').next() {
            Some(b"key") => Reservation::decode(&value).and_then(|reservation| document::encode(&reservation)),
            Some(b"request") => reservation::current_claim(&value),
            _ => return Ok(()),
        };
        let Some(converted) = converted.ok().filter(|converted| *converted != value) else { return Ok(()) };

        let ttl_ms = row.expires_ms.map(|expires_ms| expires_ms.saturating_sub(self.now_ms()).max(1));
        let conditions = vec![Condition { key: row.key.clone(), test: Test::Version(row.timestamp) }];
        let operations = vec![Operation { key: row.key, action: Action::Put { value: converted, ttl_ms } }];
        self.table(ORDER_KEYS).batch(Write { request: None, conditions, operations }).await.map(drop)
    }

    async fn create_views_of_archive(&self) -> Result<()> {
        let tables = self.newest_tables().await?;
        let of_index = [INDEX_OF_ARCHIVE, INDEX_BY_CHANGE].into_iter().filter(|_| tables.has(INDEX_BY_STATUS));
        for name in [ARCHIVE_BY_USER, ARCHIVE_STATS].into_iter().chain(of_index).filter(|name| !tables.has(name)) {
            self.create_view(name, Level::TABLE_SETS).await?;
        }
        self.mark_tables().await
    }

    /// Begins to replace the views in their previous form, unless they have a replacement already.
    async fn replace_previous_views(&self) -> Result<()> {
        let tables = self.tables();
        for name in views::VIEWS.into_iter().filter(|name| tables.fit(name) == Some(&Fit::Previous)) {
            let Some((table, view)) = tables.descriptor(name).zip(tables.view(name)) else { continue };
            let mut all_views = tables.directory.tables().filter_map(|other| other.descriptor.view.as_ref());
            if !all_views.any(|other| other.replaces == Some(table.id)) {
                let definition = views::in_current_form(name, &view.definition);
                self.client.admin().create_view(NewView { replace: true, ..NewView::of(&definition) }).await?;
            }
        }
        Ok(())
    }
}
