//! Compares a shop with its ledger.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::Timestamp;
use trivet_wire::orders::{Imported, PageParams, ScanParams, Selection, sum_of_hundredths};

use super::ledger::{Ledger, PRODUCTS};
use crate::tests::*;

/// The copy of the orders that another system keeps.
#[derive(Default)]
pub struct SyncedOrders {
    orders: BTreeMap<String, Found>,
    greatest_ms: u64,
}

impl SyncedOrders {
    /// Checks that a restore has ended the sync, and begins a new one.
    pub async fn restart(&mut self, store: &Store) {
        if self.greatest_ms > 0 {
            let params = PageParams::of(Selection::all().changed_since(self.greatest_ms));
            refused(store.orders.page(&params).await, Reason::CursorTrimmed);
        }
        *self = Self::default();
    }

    /// Asks for the orders that have changed since the greatest time that it has seen.
    pub async fn catch_up(&mut self, store: &Store, by_pages: bool) {
        let selection = Selection::all().changed_since(self.greatest_ms);
        let mut page_params = PageParams::of(selection.clone());
        page_params.page_size = 3;
        let mut scan_params = ScanParams::default();
        scan_params.selection = selection;

        let since_ms = self.greatest_ms;
        loop {
            let page =
                if by_pages { store.orders.page(&page_params).await } else { store.orders.export(&scan_params).await };
            let page = page.expect("read").body;
            for found in page.orders {
                let changed_ms = found.order.changed_ms().filter(|ms| *ms >= since_ms).expect("a selected time");
                self.greatest_ms = self.greatest_ms.max(changed_ms);
                self.orders.insert(found.order.order_id.clone(), found);
            }

            let Some(token) = page.page_token else { return };
            page_params.page_token = Some(token.clone());
            scan_params.page_token = Some(token);
        }
    }
}

pub fn check_counters(store: &Store, ledger: &Ledger, context: &str) {
    let stock = PRODUCTS.map(|product| store.text(PRODUCT_STOCK, product));
    assert_eq!(stock, ledger.counters.stock.map(|pieces| pieces.to_string()), "{context}");

    let keys =
        BTreeSet::from_iter(store.keys(USER_BALANCES).into_iter().chain(ledger.counters.balances.keys().cloned()));
    for key in keys {
        let stored = store.text(USER_BALANCES, &key);
        let expected = ledger.counters.balances.get(&key).copied().unwrap_or(0);
        assert_eq!(if stored.is_empty() { Ok(0) } else { stored.parse() }, Ok(expected), "{context}: {key}");
    }
}

pub async fn check_orders(store: &Store, ledger: &Ledger, synced: &SyncedOrders, context: &str) {
    assert_eq!(store.keys("orders").len() + store.keys("orders_archive").len(), ledger.orders.len(), "{context}");
    assert_eq!(synced.orders.len(), ledger.orders.len(), "{context}");

    for (id, entry) in &ledger.orders {
        let found = store.found(id).await;
        let order = &found.order;
        assert_eq!(
            (order.status, &order.user_id, found.archived, order.is_erased(), order.is_closed(), &order.returned()[..]),
            (entry.status, &entry.user, entry.is_archived, entry.is_erased, entry.is_closed(), &entry.returned[..]),
            "{context}: {order:?}"
        );
        assert_eq!(
            money_of(order),
            [entry.cart.amount, entry.received, entry.refunded, entry.kept()],
            "{context}: {order:?}"
        );
        assert_eq!(
            (order.fields.get("vat"), order.fields.get("mail").is_none()),
            (Some("19"), entry.is_erased),
            "{context}"
        );

        let refunds = order.refunds();
        assert_eq!(refunds.iter().map(|refund| refund.amount.hundredths()).sum::<u64>(), entry.refunded, "{context}");
        let named =
            |product| refunds.iter().flat_map(|refund| &refund.returns).filter(move |it| it.product_id == product);
        assert_eq!(
            PRODUCTS.map(|product| named(product).map(|it| it.quantity).sum::<u32>()),
            entry.returned,
            "{context}"
        );

        // After a restore, a sync has a later time than the row.
        let copy = &synced.orders[id];
        let [copy, found] = [copy, &found].map(|it| (it.order.clone().written_at(Timestamp::default()), it.archived));
        assert_eq!(copy, found, "{context}: the sync has missed a change");
    }
}

pub async fn check_totals(store: &Store, ledger: &Ledger, context: &str) {
    for user in BTreeSet::from_iter(ledger.orders.values().map(|entry| &entry.user)) {
        let mut sums: BTreeMap<Option<String>, [u64; 3]> = BTreeMap::new();
        for entry in ledger.orders.values().filter(|entry| entry.user == *user) {
            let is_sale = !entry.is_late && ![Status::Cancelled, Status::Refunded].contains(&entry.status);
            let [orders, spent, refunded] = sums.entry(entry.cart.currency.map(str::to_owned)).or_default();
            *orders += u64::from(is_sale);
            *spent += if is_sale { entry.cart.amount - entry.refunded } else { 0 };
            *refunded += entry.refunded;
        }

        let totals = store.totals(user).await;
        let main = (totals.currency, totals.stats.orders, totals.stats.spent, totals.total_refunded.expect("a sum"));
        let mut found = Vec::from_iter(
            totals.currencies.into_iter().map(|it| (it.currency, it.orders, it.spent, it.total_refunded)),
        );
        if found.is_empty() {
            found.push(main);
        }

        let text = |sum: u64| sum_of_hundredths(sum.into());
        let expected = sums
            .into_iter()
            .map(|(currency, [orders, spent, refunded])| (currency, orders, text(spent), text(refunded)));
        let [found, expected] = [found, expected.collect()].map(|mut rows| {
            rows.retain(|(_, orders, _, refunded)| *orders > 0 || refunded != "0.00");
            rows
        });
        assert_eq!(found, expected, "{context}: {user}");
    }
}

/// Another shop must accept each order, and get the same totals.
pub async fn check_import(store: &Store, ledger: &Ledger, context: &str) {
    let other = Store::start().await;
    other.pass_ms(store.orders.now_ms() - NOW_MS);
    for id in ledger.orders.keys() {
        let document = serde_json::to_vec(&store.found(id).await.order).expect("JSON");
        let outcome = other.orders.import(vec![document.into()]).await.expect("answered").remove(0);
        assert_eq!(outcome.imported, Imported::Written, "{context}: {id}");
    }
    check_totals(&other, ledger, context).await;
}
