//! The totals of a user over live orders, which is one row of a view, or also over archived ones.
//!
//! Two aggregate views advance separately, so they could count an order twice while it is being archived. So this file
//! reads the user's rows of two lists, and counts each order id once. It reads the live orders first: archiving never
//! deletes an order before it copies it, so no order is missed.

use std::collections::HashMap;

use futures::{StreamExt, TryStreamExt, stream};
use serde::Deserialize;
use serde_json::value::RawValue;
use trivet_base::types::{Answer, Error, Header, ReadLevel, Reason, Result, ScanBounds};

use super::keys::{self, ID_BYTES_MAX};
use super::read::{UserStats, older, two_places};
use super::schema::{ARCHIVE_BY_USER, ORDERS_BY_USER, USER_STATS};
use super::{Amount, Orders, Status, document, setup_hint};

/// Maximum number of orders of one user, including cancelled and refunded ones.
pub const TOTALS_ORDERS_MAX: usize = 100_000;
/// Maximum number of orders that one call reads at a time.
const READS_AT_ONCE: usize = 16;
/// The sum of no amounts.
const NOTHING: &str = "0.00";

/// The totals of a user, with the credit notes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Totals {
    /// The number of orders, which includes credit notes, and what the user has spent.
    pub stats: UserStats,
    /// The sum of the credit notes, as a decimal number. `None` if 0.4 or an older release has created the view
    /// `user_stats`, or if archived orders count and the caller may read only the views.
    pub credited: Option<String>,
}

impl Totals {
    /// Totals with this sum of credit notes.
    pub fn new(stats: UserStats, credited: Option<String>) -> Totals {
        Totals { stats, credited }
    }

    /// What the user has spent, minus the credit notes. It can be negative.
    pub fn net(&self) -> Option<String> {
        let hundredths = |sum: &str| {
            let (whole, places) = sum.split_once('.').filter(|(_, places)| places.len() == 2)?;
            format!("{whole}{places}").parse::<i128>().ok()
        };
        hundredths(&self.stats.spent)?.checked_sub(hundredths(self.credited.as_ref()?)?).map(decimal)
    }
}

fn decimal(hundredths: i128) -> String {
    let sign = if hundredths < 0 { "-" } else { "" };
    let size = hundredths.unsigned_abs();
    format!("{sign}{}.{:02}", size / 100, size % 100)
}

fn sum(amounts: impl Iterator<Item = Amount>) -> String {
    decimal(amounts.map(|amount| i128::from(amount.hundredths())).sum())
}

/// The row of a user in the view `user_stats`.
#[derive(Default, Deserialize)]
struct StatsRow {
    orders: u64,
    spent: Option<Box<RawValue>>,
    first: Option<u64>,
    last: Option<u64>,
    trivet_credit: Option<Box<RawValue>>,
}

/// The fields of an order that the totals need.
#[derive(Deserialize)]
struct CountedOrder {
    order_id: String,
    status: Status,
    amount: Amount,
    created_ms: u64,
    trivet_credit: Option<Amount>,
}

/// A row of the view of the archive.
#[derive(Deserialize)]
struct ArchivedRow {
    order: CountedOrder,
}

impl Orders {
    /// Returns the number and the total amount of a user's orders, without cancelled and refunded ones. An unknown user
    /// has 0 orders.
    pub async fn user_stats(&self, user_id: &str, level: ReadLevel) -> Result<Answer<UserStats>> {
        let Answer { header, body } = self.totals(user_id, level).await?;
        Ok(Answer { header, body: body.stats })
    }

    /// Like [`Orders::user_stats`], with the sum of the credit notes.
    pub async fn totals(&self, user_id: &str, level: ReadLevel) -> Result<Answer<Totals>> {
        keys::check_text("the user id", user_id, ID_BYTES_MAX)?;
        let Answer { header, body } = self.view_row(&self.table(USER_STATS), user_id, level).await?;
        let row = body.as_ref().map_or(Ok(StatsRow::default()), |row| document::decode(USER_STATS, &row.value))?;

        let credited = row.trivet_credit.as_deref().map(RawValue::get).or(body.is_none().then_some(NOTHING));
        let stats = UserStats {
            user_id: user_id.to_owned(),
            orders: row.orders,
            spent: two_places(row.spent.as_deref().map_or(NOTHING, RawValue::get)),
            first_ms: row.first,
            last_ms: row.last,
            version: body.map(|row| row.timestamp),
        };
        Ok(Answer { header, body: Totals { stats, credited: credited.map(two_places) } })
    }

    /// Like [`Orders::user_stats`], but also counts archived orders. The call reads one row for each order of the user.
    /// `level` applies to the live orders. The result has no version.
    ///
    /// Errors: `UNKNOWN_TABLE` if the view [`ARCHIVE_BY_USER`] is missing; `PRECONDITION_FAILED` for a row that is not a
    /// valid order, or a user with more than [`TOTALS_ORDERS_MAX`] orders.
    pub async fn user_stats_with_archived(&self, user_id: &str, level: ReadLevel) -> Result<Answer<UserStats>> {
        Ok(self.count_all(user_id, level).await?.0)
    }

    /// Like [`Orders::user_stats_with_archived`], with the sum of the credit notes.
    pub async fn totals_with_archived(&self, user_id: &str, level: ReadLevel) -> Result<Answer<Totals>> {
        let (Answer { header, body: stats }, mut orders) = self.count_all(user_id, level).await?;
        orders.retain(|order| order.amount == Amount::default());

        let credits = stream::iter(orders).map(|order| self.credit_of(order)).buffer_unordered(READS_AT_ONCE);
        let credited = match credits.try_collect::<Vec<_>>().await {
            Err(error) if error.reason == Reason::PermissionDenied => None,
            credits => Some(sum(credits?.into_iter().flatten())),
        };
        Ok(Answer { header, body: Totals { stats, credited } })
    }

    /// The view of the archive has no credits, so only its document tells a credit note from an order over 0.
    async fn credit_of(&self, order: CountedOrder) -> Result<Option<Amount>> {
        if order.trivet_credit.is_some() {
            return Ok(order.trivet_credit);
        }
        let found = self.find(&order.order_id, ReadLevel::Linearizable).await?;
        Ok(found.and_then(|found| found.body.order.credit()))
    }

    /// The totals over live and archived orders, and the orders that they count.
    async fn count_all(&self, user_id: &str, level: ReadLevel) -> Result<(Answer<UserStats>, Vec<CountedOrder>)> {
        keys::check_text("the user id", user_id, ID_BYTES_MAX)?;
        let mut orders = HashMap::new();
        let live = self.add_rows(ORDERS_BY_USER, user_id, level, &mut orders).await.map_err(setup_hint)?;
        let archived = self.add_rows(ARCHIVE_BY_USER, user_id, ReadLevel::Linearizable, &mut orders).await;
        let archived = archived.map_err(|error| super::with_advice(error, "`trivet order setup --archived-stats`"))?;
        orders.retain(|_, order| !matches!(order.status, Status::Cancelled | Status::Refunded));

        let times = || orders.values().map(|order| order.created_ms);
        let stats = UserStats {
            user_id: user_id.to_owned(),
            orders: orders.len() as u64,
            spent: sum(orders.values().map(|order| order.amount)),
            first_ms: times().min(),
            last_ms: times().max(),
            version: None,
        };
        let header = Header { source_age: live.source_age, ..older(live, archived) };
        Ok((Answer { header, body: stats }, orders.into_values().collect()))
    }

    /// Adds the user's orders in a view, except those that are known. Returns the header of the oldest page.
    async fn add_rows(
        &self,
        view: &'static str,
        user_id: &str,
        level: ReadLevel,
        orders: &mut HashMap<String, CountedOrder>,
    ) -> Result<Header> {
        let mut scan = self.table(view).at(level).scan(ScanBounds::Tag(keys::view_tag(user_id)));
        let mut oldest: Option<Header> = None;
        while let Some(Answer { header, body: page }) = scan.next_page().await? {
            oldest = Some(oldest.map_or(header.clone(), |oldest| older(oldest, header)));
            for value in page.rows.into_iter().filter_map(|row| row.value) {
                let order: CountedOrder = match view {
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
