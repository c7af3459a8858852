//! Remembers each erasure in the table `trivet.erasures`, and repeats it after a restore or a rollback.
//!
//! That table belongs to no set, and a restore leaves it as it is. A row names an order, and has only a digest of the user.

use futures::future::try_join_all;
use serde::{Deserialize, Serialize};
use trivet_base::types::{Answer, ERASURES_TABLE, Error, Result, Row, ScanRequest, Transaction};
use trivet_wire::admin::NewTable;
use trivet_wire::orders::tables::ORDERS;
use trivet_wire::orders::{EraseParams, Erased};

use super::fields::KeptFields;
use super::rows::{ErasedOrder, Erasure, Pass, users_of};
use crate::archive::found_in;
use crate::merchant::scans::{ScanProgress, TableScan};
use crate::rows::digest::digest_of;
use crate::rows::{document, keys};
use crate::setup::made;
use crate::{Shop, setup_hint};

/// Number of rows that are repeated at the same time.
const ROWS_AT_ONCE: usize = 64;

/// That a user was erased from an order. The shop's setting is copied, because a restore can bring an older one.
#[derive(Serialize, Deserialize)]
struct RecordedErasure {
    new_user_id: String,
    kept: KeptFields,
}

fn key_of(order_id: &str, user_id: &str) -> String {
    format!("{order_id}/{}", digest_of(&[order_id, user_id]))
}

/// Extends the transaction that erases a user id from an order by its record.
pub fn noting(transaction: Transaction, order_id: &str, user_id: &str, erasure: &Erasure<'_>) -> Result<Transaction> {
    let kept = erasure.kept.cloned().unwrap_or_default();
    let value = document::encode(&RecordedErasure { new_user_id: erasure.new_user_id.to_owned(), kept })?;
    Ok(transaction.then(ERASURES_TABLE, key_of(order_id, user_id), document::put(value)))
}

impl Shop {
    pub(super) async fn create_record(&self) -> Result<()> {
        if !self.tables().has(ERASURES_TABLE) {
            made(self.client.admin().create_table_from(&NewTable::hash(ERASURES_TABLE, 1).encode()).await)?;
            self.newest_tables().await?;
        }
        Ok(())
    }

    /// Does a limited part of the repetition of all erasures. It returns the orders that had come back.
    pub(super) async fn erase_again(&self, params: &EraseParams) -> Result<Answer<Erased>> {
        if !params.user_id.is_empty() {
            return Err(Error::invalid("the request names a user, and asks to repeat all erasures: choose one"));
        }
        let fixed_params = format!("erase again {}", params.dry_run);
        let token = params.page_token.as_ref();
        let mut progress =
            token.map_or(Ok(ScanProgress::new(())), |token| ScanProgress::decode(&fixed_params, token))?;

        let shop = &self.continuing();
        let tables = self.newest_tables().await?;
        if token.is_none() && !params.dry_run && tables.is_marked {
            shop.note_rewind().await?;
        }
        if !tables.has(ERASURES_TABLE) {
            let header = shop.table(ORDERS).get(keys::FORMAT).await.map_err(setup_hint)?.header;
            return Ok(Answer { header, body: Erased::default() });
        }

        let request = ScanRequest { rows_max: ROWS_AT_ONCE, ..ScanRequest::default() };
        let scans = [TableScan { table: ERASURES_TABLE, request }];
        let pass = if params.dry_run { Pass::DryRun } else { Pass::Repeat };
        let mut erased = Erased::default();
        while let Some((_, page)) = progress.next_page(self, &scans).await? {
            let orders = try_join_all(page.rows.iter().map(|row| shop.repeat(row, pass))).await.map_err(setup_hint)?;
            orders.into_iter().flatten().for_each(|order| order.add_to(&mut erased));
        }

        let Answer { header, body: page_token } = progress.finish(&fixed_params, &scans)?;
        erased.page_token = page_token;
        Ok(Answer { header, body: erased })
    }

    /// Repeats the erasure in a row of the record, if its order has that user again.
    async fn repeat(&self, recorded: &Row, pass: Pass) -> Result<Option<ErasedOrder>> {
        let key = String::from_utf8_lossy(&recorded.key);
        let order_id = key.split_once('/').map_or(&*key, |(order_id, _)| order_id);
        let Some((table, row)) = self.row_of_order(order_id).await? else { return Ok(None) };
        let users = users_of(&found_in(table, &row.value, row.timestamp)?.0.order);
        let Some(user_id) = users.iter().find(|user_id| key_of(order_id, user_id) == key) else { return Ok(None) };

        let RecordedErasure { new_user_id, kept } =
            document::decode(ERASURES_TABLE, recorded.value.as_deref().unwrap_or_default())?;
        Erasure { shop: self, user_id, new_user_id: &new_user_id, kept: Some(&kept), pass }.erase_order(order_id).await
    }
}
