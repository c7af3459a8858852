//! The totals of a user over live and archived orders.
//!
//! An order is in both tables while it is being archived, and stays in both if that is interrupted. Two aggregate views
//! would count it twice. So this file reads the user's rows of two lists, and counts each order id once. It reads the
//! live orders first: archiving copies an order before it deletes it, so no order is missed.

use std::collections::HashMap;

use serde::Deserialize;
use trivet_base::types::{Answer, Error, Header, ReadLevel, Reason, Result, ScanBounds};

use super::keys::{self, ID_BYTES_MAX};
use super::read::{UserStats, older};
use super::schema::{ARCHIVE_BY_USER, ORDERS_BY_USER};
use super::{Amount, Orders, Status, document, hint};

/// Maximum number of orders of one user, including cancelled and refunded ones.
pub const TOTALS_ORDERS_MAX: usize = 100_000;

/// The fields of an order that the totals need.
#[derive(Deserialize)]
struct Counted {
    order_id: String,
    status: Status,
    amount: Amount,
    created_ms: u64,
}

/// A row of the view of the archive.
#[derive(Deserialize)]
struct ArchivedRow {
    order: Counted,
}

impl Orders {
    /// Like [`Orders::user_stats`], but also counts archived orders. The call reads one row for each order of the user.
    /// `level` applies to the live orders. The result has no version.
    ///
    /// Errors: `UNKNOWN_TABLE` if the view [`ARCHIVE_BY_USER`] is missing; `PRECONDITION_FAILED` for a row that is not a
    /// valid order, or a user with more than [`TOTALS_ORDERS_MAX`] orders.
    pub async fn user_stats_with_archived(&self, user_id: &str, level: ReadLevel) -> Result<Answer<UserStats>> {
        keys::check_text("the user id", user_id, ID_BYTES_MAX)?;
        let mut orders = HashMap::new();
        let live = self.add_rows(ORDERS_BY_USER, user_id, level, &mut orders).await.map_err(hint)?;
        let archived = self.add_rows(ARCHIVE_BY_USER, user_id, ReadLevel::Linearizable, &mut orders).await;
        let archived = archived.map_err(|error| super::with_advice(error, "`trivet order setup --archived-stats`"))?;
        orders.retain(|_, order| !matches!(order.status, Status::Cancelled | Status::Refunded));
        // The limits of amounts and of the number of orders keep this sum within 64 bits.
        let hundredths: u64 = orders.values().map(|order| order.amount.hundredths()).sum();
        let times = || orders.values().map(|order| order.created_ms);
        let stats = UserStats {
            user_id: user_id.to_owned(),
            orders: orders.len() as u64,
            spent: format!("{}.{:02}", hundredths / 100, hundredths % 100),
            first_ms: times().min(),
            last_ms: times().max(),
            version: None,
        };
        Ok(Answer { header: Header { source_age: live.source_age, ..older(live, archived) }, body: stats })
    }

    /// Adds the user's orders in a view, except those that are known. Returns the header of the oldest page.
    async fn add_rows(
        &self,
        view: &'static str,
        user_id: &str,
        level: ReadLevel,
        orders: &mut HashMap<String, Counted>,
    ) -> Result<Header> {
        let mut scan = self.table(view).at(level).scan(ScanBounds::Tag(keys::view_tag(user_id)));
        let mut oldest: Option<Header> = None;
        while let Some(Answer { header, body: page }) = scan.next_page().await? {
            oldest = Some(oldest.map_or(header.clone(), |oldest| older(oldest, header)));
            for value in page.rows.into_iter().filter_map(|row| row.value) {
                let order: Counted = match view {
                    ARCHIVE_BY_USER => document::decode::<ArchivedRow>(view, &value)?.order,
                    _ => document::decode(view, &value)?,
                };
                orders.entry(order.order_id.clone()).or_insert(order);
            }
            if orders.len() > TOTALS_ORDERS_MAX {
                let text = format!("the user has more than {TOTALS_ORDERS_MAX} orders: ask without archived orders");
                return Err(Error::new(Reason::PreconditionFailed, text));
            }
        }
        oldest.ok_or_else(|| Error::internal("totals were made without reading a page"))
    }
}
