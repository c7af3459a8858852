//! Erases a user from the orders, and keeps the books.
//!
//! An erasure goes through the user's orders twice. The first pass only looks for a reason to refuse, so a refusal changes
//! nothing. In the second, one transaction changes each order with the other rows that describe it. An erased order is no
//! longer found, so a new run continues an interrupted one.
//!
//! The user's live and archived orders are in two lists, and rows of `order_keys` name those that have moved to another user.
//! While a list is not available, an erasure scans the tables instead.
//!
//! | file | job |
//! |---|---|
//! | `fields` | which own fields stay |
//! | `rows` | erases one order |
//! | `record` | remembers each erasure, and repeats it after a restore |

mod fields;
mod record;
mod rows;

use futures::future::try_join_all;
use serde::{Deserialize, Serialize};
use trivet_base::access::{Keys, Need, Right};
use trivet_base::runtime::random_u64;
use trivet_base::text;
use trivet_base::types::{Answer, Comparison, Error, Level, Reason, Result, Row, ScanBounds, ScanRequest};
use trivet_wire::orders::checks::{ID_BYTES_MAX, check_text};
use trivet_wire::orders::tables::{ARCHIVE_BY_USER, ORDER_KEYS, ORDERS, ORDERS_ARCHIVE, ORDERS_BY_USER};
use trivet_wire::orders::{EraseParams, Erased};

pub use self::fields::KeptFields;
use self::rows::{ErasedOrder, Erasure, Pass};
use crate::merchant::positions::order_id_in;
use crate::merchant::scans::{ScanProgress, TableScan};
use crate::reads::field_test;
use crate::rows::keys;
use crate::setup::TABLES;
use crate::setup::catalog::ShopTables;
use crate::upgrade::Format;
use crate::{Shop, setup_hint};

/// Number of rows that are erased at the same time.
const ROWS_AT_ONCE: usize = 16;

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
    pass: Pass,
}

/// The scans that find the user. Orders move only from an earlier one to a later one.
fn scans(user_id: &str, has_lists: bool) -> Vec<TableScan> {
    let scan = |(table, bounds)| TableScan {
        table,
        request: ScanRequest { bounds, rows_max: ROWS_AT_ONCE, ..Default::default() },
    };
    let of_user = |table| (table, ScanBounds::Tag(keys::user_tag(user_id)));
    if has_lists {
        return [ORDERS_BY_USER, ARCHIVE_BY_USER, ORDER_KEYS].map(of_user).map(scan).into();
    }

    let test = |path: &str, comparison| field_test(path, comparison, &user_id.into());
    let has_user = |path: &str| ScanBounds::All.filter([test(path, Comparison::Equal)]);
    [(ORDERS, has_user("user_id")), (ORDERS_ARCHIVE, has_user("order.user_id")), of_user(ORDER_KEYS)].map(scan).into()
}

impl Shop {
    /// Does a limited part of an erasure. After an error, start again: the remaining orders then get another random id.
    ///
    /// Errors: `PRECONDITION_FAILED` if an order is open, or would lose a field before the shop has said which stay.
    pub async fn erase(&self, params: &EraseParams) -> Result<Answer<Erased>> {
        let EraseParams { user_id, dry_run, page_token, again, .. } = params;
        if *again {
            return Box::pin(self.erase_again(params)).await;
        }
        check_text("the user id", user_id, ID_BYTES_MAX)?;

        let fixed_params = format!("erase {dry_run} {user_id}");
        let mut progress = match page_token {
            Some(token) => ScanProgress::decode(&fixed_params, token)?,
            None => ScanProgress::new(self.begin_erasure(*dry_run).await?),
        };
        let shop = &self.continuing();
        let kept = shop.kept_fields().await?;
        let new_user_id = format!("erased-{:016x}", progress.state.pseudonym);
        let scans = scans(user_id, progress.state.has_lists);

        let mut erased = Erased::default();
        loop {
            let pass = progress.state.pass;
            let erasure = Erasure { shop, user_id, new_user_id: &new_user_id, kept: kept.as_ref(), pass };
            while let Some((table, page)) = progress.next_page(self, &scans).await? {
                if pass == Pass::Write && !page.rows.is_empty() {
                    shop.create_record().await?;
                }
                let orders = try_join_all(page.rows.iter().map(|row| erasure.erase_row(table, row))).await?;
                orders
                    .into_iter()
                    .flatten()
                    .filter(|_| pass != Pass::Check)
                    .for_each(|order| order.add_to(&mut erased));
            }

            if pass != Pass::Check || !progress.has_ended(&scans) {
                break;
            }
            progress = ScanProgress::new(ErasureState { pass: Pass::Write, ..progress.state });
        }

        let Answer { header, body: page_token } = progress.finish(&fixed_params, &scans)?;
        erased.new_user_id = (!dry_run).then_some(new_user_id);
        erased.page_token = page_token;
        Ok(Answer { header, body: erased })
    }

    async fn begin_erasure(&self, dry_run: bool) -> Result<ErasureState> {
        let tables = self.newest_tables().await?;
        check_no_copies(&tables)?;

        // Nodes of the previous release would not find a business key under its digest.
        if self.format().await.map_err(setup_hint)? != Format::Current {
            tables.directory.level().level.require(Level::ORDER_BOOKS, "erasures")?;
            let text =
                "the nodes are still converting the orders of an earlier release: erase the user in a few minutes";
            return Err(Error::new(Reason::NotReady, text));
        }

        let has_lists = tables.serves(ORDERS_BY_USER) && tables.serves(ARCHIVE_BY_USER);
        Ok(ErasureState { pseudonym: random_u64(), has_lists, pass: if dry_run { Pass::DryRun } else { Pass::Check } })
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
    async fn erase_row(&self, table: &'static str, row: &Row) -> Result<Option<ErasedOrder>> {
        let order_id = match (table, keys::order_of_moved(&row.key)) {
            (ORDER_KEYS, Some(order_id)) => order_id.to_owned(),
            (ORDER_KEYS, None) if self.pass == Pass::Write => {
                return self.shop.table(ORDER_KEYS).delete(row.key.clone()).await.map(|_| None);
            }
            (ORDER_KEYS, None) => return Ok(None),
            (ORDERS | ORDERS_ARCHIVE, _) => String::from_utf8_lossy(&row.key).into_owned(),
            _ => order_id_in(table, row)?,
        };

        let erased = self.erase_order(&order_id).await.map_err(|error| match error.reason {
            Reason::PreconditionFailed => Error {
                message: format!("cannot erase {}: {}", text::show(order_id.as_bytes()), error.message),
                ..error
            },
            _ => error,
        })?;
        // An order that has come back to the user was in a list before.
        Ok(erased.filter(|order| table != ORDER_KEYS || !order.belongs_to_user))
    }
}
