//! The totals of a user: one row for each currency in `user_stats`, and as many in `orders_archive_stats`.
//!
//! The two views advance separately, so an order that is being archived could count twice, or not at all. The totals are
//! therefore read between two reads of the archive's rows. If these agree, no counted order has moved meanwhile.
//!
//! While a view is missing or being built, as during an upgrade, the totals add up the orders themselves.

use std::collections::{BTreeMap, HashSet};

use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use trivet_base::types::{
    Answer, Comparison, Error, Header, Level, Lookup, ReadLevel, Reason, Result, Row, ScanBounds, ScanRequest,
    Timestamp, Token,
};
use trivet_wire::orders::checks::{ID_BYTES_MAX, check_text};
use trivet_wire::orders::tables::{ARCHIVE_BY_USER, ARCHIVE_STATS, ORDERS_ARCHIVE, ORDERS_BY_USER, USER_STATS};
use trivet_wire::orders::{
    CurrencyTotals, Order, Status, Totals, TotalsParams, UserStats, hundredths_of_sum, listed_order, sum_of_hundredths,
};

use super::{field_test, older};
use crate::merchant::positions::order_id_in;
use crate::rows::{document, keys};
use crate::{Shop, archive, setup_hint};

/// Maximum number of attempts while the orders of the user are being archived.
const ATTEMPTS_MAX: usize = 64;
/// Maximum number of full pages that totals scan of an archive without views.
const ARCHIVE_PAGES_MAX: usize = 4;
/// The number of archived orders that are read at once.
const ARCHIVED_AT_ONCE: usize = 64;

/// The totals of some orders in one currency. A row of the views has this form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
struct Sums {
    #[serde(default, deserialize_with = "currency")]
    trivet_currency: Option<String>,
    orders: u64,
    #[serde(default, deserialize_with = "hundredths")]
    total_refunded: i128,
    #[serde(default, deserialize_with = "hundredths")]
    spent: i128,
    #[serde(default, deserialize_with = "hundredths")]
    trivet_credit: i128,
    first: Option<u64>,
    last: Option<u64>,
}

/// An earlier release can have stored any value as the currency.
fn currency<'de, D: Deserializer<'de>>(json: D) -> Result<Option<String>, D::Error> {
    Ok(serde_json::from_str(<&RawValue>::deserialize(json)?.get()).ok())
}

fn hundredths<'de, D: Deserializer<'de>>(json: D) -> Result<i128, D::Error> {
    let sum = Option::<&RawValue>::deserialize(json)?.map_or(Some(0), |sum| hundredths_of_sum(sum.get()));
    sum.ok_or_else(|| serde::de::Error::custom("no sum of amounts"))
}

/// The sums in each currency.
#[derive(Default, PartialEq, Eq)]
struct SumsByCurrency(BTreeMap<Option<String>, Sums>);

impl SumsByCurrency {
    fn add(&mut self, more: Sums) {
        let sums = self.0.entry(more.trivet_currency).or_default();
        sums.orders += more.orders;
        sums.spent += more.spent;
        sums.total_refunded += more.total_refunded;
        sums.trivet_credit += more.trivet_credit;
        sums.first = sums.first.into_iter().chain(more.first).min();
        sums.last = sums.last.max(more.last);
    }

    fn add_order(&mut self, order: &Order) {
        let total_refunded = order.money().total_refunded.hundredths().into();
        let refunds = Sums { trivet_currency: order.currency(), total_refunded, ..Sums::default() };
        match order.status {
            Status::Cancelled if total_refunded == 0 => {}
            Status::Cancelled | Status::Refunded => self.add(refunds),
            _ if order.late_payment().is_some() => self.add(refunds),
            _ => self.add(Sums {
                orders: 1,
                spent: order.amount.hundredths().into(),
                trivet_credit: order.credit().unwrap_or_default().hundredths().into(),
                first: Some(order.created_ms),
                last: Some(order.created_ms),
                ..refunds
            }),
        }
    }

    fn add_all(&mut self, other: SumsByCurrency) {
        other.0.into_iter().for_each(|(trivet_currency, sums)| self.add(Sums { trivet_currency, ..sums }));
    }

    /// The main sums are those in the currency of the newest order.
    fn into_totals(self, user_id: &str, version: Option<Timestamp>) -> Totals {
        let newest = self.0.iter().max_by_key(|(_, sums)| sums.last);
        let main = newest.map(|(_, sums)| sums.clone()).unwrap_or_default();
        let stats = UserStats {
            user_id: user_id.to_owned(),
            orders: self.0.values().map(|sums| sums.orders).sum(),
            spent: sum_of_hundredths(main.spent),
            first_ms: self.0.values().filter_map(|sums| sums.first).min(),
            last_ms: main.last,
            version,
        };

        let mut totals = Totals::new(stats, Some(sum_of_hundredths(main.trivet_credit)));
        totals.total_refunded = Some(sum_of_hundredths(main.total_refunded));
        totals.currency = newest.and_then(|(currency, _)| currency.clone());
        if self.0.keys().any(Option::is_some) {
            totals.currencies = self.0.into_iter().map(currency_totals).collect();
        }
        totals
    }
}

fn currency_totals((currency, sums): (Option<String>, Sums)) -> CurrencyTotals {
    let mut totals = CurrencyTotals::default();
    totals.currency = currency;
    totals.orders = sums.orders;
    totals.spent = sum_of_hundredths(sums.spent);
    totals.credited = sum_of_hundredths(sums.trivet_credit);
    totals.total_refunded = sum_of_hundredths(sums.total_refunded);
    totals.ordered = sum_of_hundredths(sums.spent + sums.total_refunded);
    totals.net = sum_of_hundredths(sums.spent - sums.trivet_credit);
    totals
}

fn at_least(timestamp: Timestamp) -> ReadLevel {
    ReadLevel::AtLeast(Token { timestamp })
}

impl Shop {
    /// Returns the number and the total amount of a user's orders, without cancelled and refunded ones.
    ///
    /// Errors: `INVALID_REQUEST`; `CONFLICT` if the user's orders kept moving into the archive.
    pub async fn totals(&self, params: &TotalsParams) -> Result<Answer<Totals>> {
        let TotalsParams { user_id, level, .. } = params;
        check_text("the user id", user_id, ID_BYTES_MAX)?;
        let tables = self.tables();
        tables.check_view(USER_STATS)?;

        let with_archived = params.with_archived.unwrap_or(tables.directory.level().level >= Level::TABLE_SETS);
        if !tables.is_current(USER_STATS) || (with_archived && !tables.is_current(ARCHIVE_STATS)) {
            return Box::pin(self.totals_of_orders(params, with_archived)).await.map_err(setup_hint);
        }

        let mut archived = SumsByCurrency::default();
        let mut level = *level;
        for _ in 0..ATTEMPTS_MAX {
            let Answer { header, body: (mut sums, version) } = self.sums_in(USER_STATS, user_id, level).await?;
            if !with_archived {
                return Ok(Answer { header, body: sums.into_totals(user_id, version) });
            }

            // The archive must have every order that has left the rows above.
            let after_live = match level {
                ReadLevel::Linearizable | ReadLevel::AsOf(_) => level,
                _ => at_least(header.as_of),
            };
            let (after, archive_version) = self.sums_in(ARCHIVE_STATS, user_id, after_live).await?.body;
            if after == archived {
                sums.add_all(archived);
                return Ok(Answer { header, body: sums.into_totals(user_id, version) });
            }

            // The next read of the live orders must lack all that have arrived in the archive.
            archived = after;
            let arrived = archive_version.unwrap_or_default();
            level = match level {
                ReadLevel::Linearizable | ReadLevel::AsOf(_) => level,
                ReadLevel::Any => at_least(arrived),
                ReadLevel::AtLeast(token) => at_least(arrived.max(token.timestamp)),
                ReadLevel::MaxAge(_) => at_least(arrived.max(header.as_of)),
            };
        }
        Err(Error::new(Reason::Conflict, "the orders of the user are being archived: repeat the call"))
    }

    /// The rows of a user in a view of totals, and their newest version.
    async fn sums_in(
        &self,
        view: &'static str,
        user_id: &str,
        level: ReadLevel,
    ) -> Result<Answer<(SumsByCurrency, Option<Timestamp>)>> {
        let mut sums = SumsByCurrency::default();
        let mut version = None;
        let header = self.for_each_row(view, Lookup::of([user_id]).into(), level, |row| {
            version = version.max(Some(row.timestamp));
            document::decode(view, row.value.as_deref().unwrap_or_default()).map(|row| sums.add(row))
        });
        Ok(Answer { header: header.await?, body: (sums, version) })
    }

    /// Adds up the user's list and, after it, the archive. An order that is in both counts once.
    async fn totals_of_orders(&self, params: &TotalsParams, with_archived: bool) -> Result<Answer<Totals>> {
        let TotalsParams { user_id, level, .. } = params;
        self.tables().check_view(ORDERS_BY_USER)?;
        let mut sums = SumsByCurrency::default();
        let mut live_ids = HashSet::new();
        let mut version = None;

        let header = self.for_each_row(ORDERS_BY_USER, ScanBounds::Tag(keys::user_tag(user_id)), *level, |row| {
            let order = row
                .value
                .as_deref()
                .and_then(listed_order)
                .ok_or_else(|| document::no_order(ORDERS_BY_USER, &row.key))?;
            version = version.max(Some(row.timestamp));
            sums.add_order(&order);
            live_ids.extend(with_archived.then_some(order.order_id));
            Ok(())
        });
        let header = header.await?;

        if with_archived {
            let archived = self.archived_orders_of(user_id).await?;
            archived.iter().filter(|order| !live_ids.contains(&order.order_id)).for_each(|order| sums.add_order(order));
        }
        Ok(Answer { header, body: sums.into_totals(user_id, version) })
    }

    /// The archived orders of a user. Their list has only a part of each, so this reads the archive too.
    async fn archived_orders_of(&self, user_id: &str) -> Result<Vec<Order>> {
        let tables = self.tables();
        let has_list = tables.check_view(ARCHIVE_BY_USER).is_ok() && tables.is_built(ARCHIVE_BY_USER);
        if !has_list {
            return self.search_archive(user_id).await;
        }

        let mut keys = Vec::new();
        let list = ScanBounds::Tag(keys::user_tag(user_id));
        let listed = self.for_each_row(ARCHIVE_BY_USER, list, ReadLevel::Linearizable, |row| {
            keys.push(keys::order(&order_id_in(ARCHIVE_BY_USER, &row)?));
            Ok(())
        });
        listed.await?;

        let mut orders = Vec::new();
        for some in keys.chunks(ARCHIVED_AT_ONCE) {
            let rows = Box::pin(self.table(ORDERS_ARCHIVE).batch_get(some)).await?;
            for row in rows.into_iter().filter_map(|answer| answer.body) {
                orders.push(archive::read(&row.value)?.order);
            }
        }
        Ok(orders)
    }

    /// Scans a small archive for the orders of a user.
    async fn search_archive(&self, user_id: &str) -> Result<Vec<Order>> {
        let bounds = ScanBounds::All.filter([field_test("order.user_id", Comparison::Equal, &user_id.into())]);
        let mut request = ScanRequest { bounds, ..ScanRequest::default() };
        let mut orders = Vec::new();
        let shards = self.tables().directory.table_by_name(ORDERS_ARCHIVE).map_or(0, |table| table.shards.len());

        for _ in 0..shards + ARCHIVE_PAGES_MAX {
            let page = Box::pin(self.table(ORDERS_ARCHIVE).scan_page(request.clone())).await?.body;
            for row in page.rows {
                orders.push(archive::read(row.value.as_deref().unwrap_or_default())?.order);
            }
            request.cursor = page.cursor;
            if request.cursor.is_none() {
                return Ok(orders);
            }
        }

        let text = "the views of the archive are missing or being built: run `trivet order setup --archived-stats` and try \
                    again later, or ask for the totals of the live orders only";
        Err(Error::new(Reason::PreconditionFailed, text))
    }

    /// Passes each row of a scan to `visit`. Returns the header of the oldest page.
    async fn for_each_row(
        &self,
        table: &'static str,
        bounds: ScanBounds,
        level: ReadLevel,
        mut visit: impl FnMut(Row) -> Result<()>,
    ) -> Result<Header> {
        let mut request = ScanRequest { bounds, level, ..ScanRequest::default() };
        let mut oldest: Option<Header> = None;
        loop {
            let Answer { header, body: page } = Box::pin(self.table(table).scan_page(request.clone())).await?;
            page.rows.into_iter().try_for_each(&mut visit)?;

            let header = oldest.take().map_or(header.clone(), |oldest| older(oldest, header));
            request.cursor = page.cursor;
            if request.cursor.is_none() {
                return Ok(header);
            }
            oldest = Some(header);
        }
    }
}
