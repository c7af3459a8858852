//! The totals of a user over live orders, which is one row of a view, or also over archived ones.
//!
//! Two aggregate views advance separately, so they could count an order twice while it is being archived. So this file
//! reads the user's rows of two lists, and counts each order id once. It reads the live orders first: archiving never
//! deletes an order before it copies it, so no order is missed.
//!
//! The view `user_stats` adds amounts whatever their currency, and a further view would slow down every shop. So the totals
//! ask the user's list whether an order names a currency, and then add the orders of that list instead.

use std::collections::{BTreeMap, HashMap};

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use serde::Deserialize;
use serde_json::value::RawValue;
use trivet_base::types::{
    Answer, Comparison, Error, FieldTest, Header, ReadLevel, Reason, Result, ScanBounds, ScanRequest, Token,
};

use super::keys::{self, ID_BYTES_MAX};
use super::own_fields::CURRENCY_FIELD;
use super::read::{UserStats, older, two_places};
use super::schema::{ARCHIVE_BY_USER, ORDERS_ARCHIVE, ORDERS_BY_USER, USER_STATS};
use super::{Amount, Orders, Status, document, setup_hint};

/// Maximum number of orders of one user, including cancelled and refunded ones.
pub const TOTALS_ORDERS_MAX: usize = 100_000;
/// Maximum number of orders that one call reads at a time.
const READS_AT_ONCE: usize = 16;
/// Number of archived orders whose currencies one request reads.
const ARCHIVED_AT_ONCE: usize = 128;
/// The number of rows of a list that a node searches for a currency at once.
const SEARCHED_ROWS: usize = 128;
/// The sum of no amounts.
const NOTHING: &str = "0.00";

/// The totals of a user, with the credit notes. The sums cover only the orders in [`Totals::currency`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Totals {
    /// The number of orders, which includes credit notes, and what the user has spent.
    pub stats: UserStats,
    /// The sum of the credit notes, as a decimal number. `None` if 0.4 or an older release has created the view
    /// `user_stats`, or if archived orders count and the caller may read only the views.
    pub credited: Option<String>,
    /// The currency of the newest counted order, if it names one.
    pub currency: Option<String>,
    /// The totals in each currency, sorted by it. Empty if no order names a currency.
    pub currencies: Vec<CurrencyTotals>,
    /// The caller cannot read the user's list, so the sums add the orders of all currencies.
    pub may_mix_currencies: bool,
}

/// The totals of a user's orders in one currency. The sums are decimal numbers.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CurrencyTotals {
    /// The currency; `None` for the orders that name none.
    pub currency: Option<String>,
    /// Number of orders that are neither cancelled nor refunded.
    pub orders: u64,
    /// The sum of their amounts, after partial refunds.
    pub spent: String,
    /// The sum of the credit notes among them.
    pub credited: String,
    /// `spent` minus `credited`. It can be negative.
    pub net: String,
}

impl CurrencyTotals {
    fn of(currency: Option<&str>, orders: &[&CountedOrder]) -> CurrencyTotals {
        let spent = sum(orders.iter().map(|order| order.amount));
        let credited = sum(orders.iter().filter_map(|order| order.trivet_credit));
        CurrencyTotals {
            currency: currency.map(str::to_owned),
            orders: orders.len() as u64,
            spent: decimal(spent),
            credited: decimal(credited),
            net: decimal(spent - credited),
        }
    }
}

impl Totals {
    /// Totals with this sum of credit notes.
    pub fn new(stats: UserStats, credited: Option<String>) -> Totals {
        Totals { stats, credited, currency: None, currencies: Vec::new(), may_mix_currencies: false }
    }

    /// The totals of these orders, without the cancelled and refunded ones.
    fn of(user_id: &str, orders: &CountedOrders) -> Totals {
        let counted = || orders.values().filter(|order| order.counts());
        let mut by_currency: BTreeMap<Option<&str>, Vec<&CountedOrder>> = BTreeMap::new();
        for order in counted() {
            by_currency.entry(order.currency()).or_default().push(order);
        }

        let newest = counted().max_by_key(|order| (order.created_ms, &order.order_id));
        let currency = newest.and_then(CountedOrder::currency);
        let main = CurrencyTotals::of(currency, by_currency.get(&currency).map_or(&[], Vec::as_slice));
        let stats = UserStats {
            user_id: user_id.to_owned(),
            orders: counted().count() as u64,
            spent: main.spent,
            first_ms: counted().map(|order| order.created_ms).min(),
            last_ms: newest.map(|order| order.created_ms),
            version: None,
        };

        let has_currency = by_currency.keys().any(Option::is_some);
        let groups = by_currency.iter().filter(|_| has_currency);
        let currencies = groups.map(|(currency, orders)| CurrencyTotals::of(*currency, orders)).collect();
        Totals { stats, credited: Some(main.credited), currency: main.currency, currencies, may_mix_currencies: false }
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

/// The sum in hundredths.
fn sum(amounts: impl Iterator<Item = Amount>) -> i128 {
    amounts.map(|amount| i128::from(amount.hundredths())).sum()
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
    /// A released client can have stored any value under this name.
    trivet_currency: Option<serde_json::Value>,
    #[serde(skip)]
    is_archived: bool,
}

/// The orders of a user, by their ids.
type CountedOrders = HashMap<String, CountedOrder>;

impl CountedOrder {
    fn counts(&self) -> bool {
        !matches!(self.status, Status::Cancelled | Status::Refunded)
    }

    fn currency(&self) -> Option<&str> {
        self.trivet_currency.as_ref()?.as_str()
    }
}

/// A row of the archive or of its view.
#[derive(Deserialize)]
struct ArchivedRow {
    order: CountedOrder,
}

impl Orders {
    /// Returns the number and the total amount of a user's orders, without cancelled and refunded ones. An unknown user
    /// has 0 orders. If the orders name several currencies, the amount covers one of them: see [`Orders::totals`].
    pub async fn user_stats(&self, user_id: &str, level: ReadLevel) -> Result<Answer<UserStats>> {
        let Answer { header, body } = self.totals(user_id, level).await?;
        Ok(Answer { header, body: body.stats })
    }

    /// Like [`Orders::user_stats`], with the sum of the credit notes, and with the totals in each currency.
    ///
    /// Errors: `PRECONDITION_FAILED` for a user with currencies and more than [`TOTALS_ORDERS_MAX`] orders.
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

        // The list must have every order that the row has counted.
        let level = match level {
            ReadLevel::Any | ReadLevel::MaxAge(_) => ReadLevel::AtLeast(Token { timestamp: header.as_of }),
            exact => exact,
        };
        let has_currency = match stats.orders == 0 {
            true => Some(false),
            false => Box::pin(self.names_a_currency(user_id, level)).await?,
        };
        if has_currency != Some(true) {
            let totals = Totals::new(stats, credited.map(two_places));
            return Ok(Answer { header, body: Totals { may_mix_currencies: has_currency.is_none(), ..totals } });
        }

        let mut orders = CountedOrders::new();
        let listed = Box::pin(self.add_rows(ORDERS_BY_USER, user_id, level, &mut orders)).await?;
        let mut totals = Totals::of(user_id, &orders);
        totals.stats.version = stats.version;
        Ok(Answer { header: older(header, listed), body: totals })
    }

    /// Whether a live order of the user names a currency. `None` if the caller can only read the totals.
    async fn names_a_currency(&self, user_id: &str, level: ReadLevel) -> Result<Option<bool>> {
        if self.client.locate(ORDERS_BY_USER, b"").is_none() {
            return Ok(None);
        }

        let test =
            FieldTest { path: CURRENCY_FIELD.to_owned(), comparison: Comparison::Present, operand: Bytes::new() };
        let bounds = ScanBounds::Tag(keys::view_tag(user_id)).filter([test]);
        let mut request =
            ScanRequest { bounds, level, count_only: true, rows_max: SEARCHED_ROWS, ..Default::default() };
        loop {
            let page = match self.table(ORDERS_BY_USER).scan_page(request.clone()).await {
                Err(error) if matches!(error.reason, Reason::UnknownTable | Reason::PermissionDenied) => {
                    return Ok(None);
                }
                // The list has only the fixed fields of orders.
                Err(error) if error.reason == Reason::InvalidRequest => return Ok(Some(false)),
                page => page?.body,
            };
            if page.count > 0 || page.cursor.is_none() {
                return Ok(Some(page.count > 0));
            }
            request.cursor = page.cursor;
        }
    }

    /// Like [`Orders::user_stats`], but also counts archived orders. The call reads one row for each order of the user.
    /// `level` applies to the live orders. The result has no version.
    ///
    /// Errors: `UNKNOWN_TABLE` if the view [`ARCHIVE_BY_USER`] is missing; `PRECONDITION_FAILED` for a row that is not a
    /// valid order, or a user with more than [`TOTALS_ORDERS_MAX`] orders.
    pub async fn user_stats_with_archived(&self, user_id: &str, level: ReadLevel) -> Result<Answer<UserStats>> {
        let Answer { header, body: orders } = self.all_orders(user_id, level).await?;
        Ok(Answer { header, body: Totals::of(user_id, &orders).stats })
    }

    /// Like [`Orders::user_stats_with_archived`], with the sum of the credit notes, and with the totals in each currency.
    pub async fn totals_with_archived(&self, user_id: &str, level: ReadLevel) -> Result<Answer<Totals>> {
        let Answer { header, body: mut orders } = self.all_orders(user_id, level).await?;

        let mut reads = Vec::new();
        for order in orders.values_mut() {
            if order.counts() && order.amount == Amount::default() && order.trivet_credit.is_none() {
                reads.push(self.add_credit(order));
            }
        }
        let knows_credits = match stream::iter(reads).buffer_unordered(READS_AT_ONCE).try_collect::<()>().await {
            Err(error) if error.reason == Reason::PermissionDenied => false,
            read => read.map(|()| true)?,
        };

        let totals = Totals::of(user_id, &orders);
        Ok(Answer { header, body: Totals { credited: totals.credited.filter(|_| knows_credits), ..totals } })
    }

    /// The view of the archive has no credits, so only its document tells a credit note from an order over 0.
    async fn add_credit(&self, order: &mut CountedOrder) -> Result<()> {
        let found = self.find(&order.order_id, ReadLevel::Linearizable).await?;
        order.trivet_credit = found.and_then(|found| found.body.order.credit());
        Ok(())
    }

    /// The live and archived orders of a user.
    async fn all_orders(&self, user_id: &str, level: ReadLevel) -> Result<Answer<CountedOrders>> {
        keys::check_text("the user id", user_id, ID_BYTES_MAX)?;
        let mut orders = CountedOrders::new();
        let live = self.add_rows(ORDERS_BY_USER, user_id, level, &mut orders).await.map_err(setup_hint)?;
        let archived = self.add_rows(ARCHIVE_BY_USER, user_id, ReadLevel::Linearizable, &mut orders).await;
        let archived = archived.map_err(|error| super::with_advice(error, "`trivet order setup --archived-stats`"))?;

        match Box::pin(self.add_archived_currencies(&mut orders)).await {
            // The caller may read only the views.
            Err(error) if error.reason == Reason::PermissionDenied => {}
            added => added?,
        }
        Ok(Answer { header: Header { source_age: live.source_age, ..older(live, archived) }, body: orders })
    }

    /// The view of the archive has no currencies, so this reads the archived documents.
    async fn add_archived_currencies(&self, orders: &mut CountedOrders) -> Result<()> {
        let mut archived: Vec<&mut CountedOrder> = orders.values_mut().collect();
        archived.retain(|order| order.is_archived && order.counts());

        let archive = self.table(ORDERS_ARCHIVE).at(ReadLevel::Linearizable);
        for some in archived.chunks_mut(ARCHIVED_AT_ONCE) {
            let keys: Vec<Bytes> = some.iter().map(|order| keys::order(&order.order_id)).collect();
            for (order, answer) in some.iter_mut().zip(archive.batch_get(&keys).await?) {
                let Some(row) = answer.body else { continue };
                order.trivet_currency =
                    document::decode::<ArchivedRow>(ORDERS_ARCHIVE, &row.value)?.order.trivet_currency;
            }
        }
        Ok(())
    }

    /// Adds the user's orders in a view, except those that are known. Returns the header of the oldest page.
    async fn add_rows(
        &self,
        view: &'static str,
        user_id: &str,
        level: ReadLevel,
        orders: &mut CountedOrders,
    ) -> Result<Header> {
        let mut scan = self.table(view).at(level).scan(ScanBounds::Tag(keys::view_tag(user_id)));
        let mut oldest: Option<Header> = None;
        while let Some(Answer { header, body: page }) = scan.next_page().await? {
            oldest = Some(oldest.map_or(header.clone(), |oldest| older(oldest, header)));
            for value in page.rows.into_iter().filter_map(|row| row.value) {
                let order: CountedOrder = match view {
                    ARCHIVE_BY_USER => {
                        CountedOrder { is_archived: true, ..document::decode::<ArchivedRow>(view, &value)?.order }
                    }
                    _ => document::decode(view, &value)?,
                };
                orders.entry(order.order_id.clone()).or_insert(order);
            }

            if orders.len() > TOTALS_ORDERS_MAX {
                let text = format!(
                    "the user has more than {TOTALS_ORDERS_MAX} orders, which is too many for totals by currency or with \
                     archived orders: export the orders, or create a view of your own"
                );
                return Err(Error::new(Reason::PreconditionFailed, text));
            }
        }
        oldest.ok_or_else(|| Error::internal("totals were made without reading a page"))
    }
}
