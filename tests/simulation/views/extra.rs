//! The fourth view of a seed, which has a row for each item of an order, totals by merchant and day, or a counter as a
//! part. Like [`super::naive`], this computes its expected rows without any part of Trivet's projection.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::Value;

use super::naive::{self, Rows};
use super::{ORDERS, PROFILES, STOCK, table_of};

/// The name of the view.
pub const EXTRA: &str = "extra";

/// The kind of the view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extra {
    /// The items of each merchant, or with `distinct` its orders.
    Items {
        /// Whether an order has one row for each merchant.
        distinct: bool,
    },
    /// Totals by merchant and day, with computed fields. Its time zone is twelve hours ahead, unlike that of any build.
    Sales {
        /// Whether an order counts once for each merchant.
        distinct: bool,
    },
    /// Each profile with the counter that has the same number in its key.
    Stock,
}

/// The list of up to three items of an order. Two of them often have the same merchant.
pub fn items(placed: u64, cents: u64) -> String {
    let item = |at: u64| format!(r#"{{"shop":"m{}","n":{}}}"#, (placed >> at) % 3, 1 + (cents >> (2 + at)) % 7);
    format!("[{}]", (0..cents % 4).map(item).collect::<Vec<_>>().join(","))
}

/// The indexes and quantities of the items of an order, by merchant.
fn by_shop(document: &[u8]) -> BTreeMap<String, Vec<(usize, u64)>> {
    let document: Value = serde_json::from_slice(document).expect("an order is JSON");
    let mut shops: BTreeMap<String, Vec<(usize, u64)>> = BTreeMap::new();
    for (index, item) in document["items"].as_array().expect("an order has items").iter().enumerate() {
        let (shop, n) = (item["shop"].as_str().expect("a merchant"), item["n"].as_u64().expect("a quantity"));
        shops.entry(shop.to_owned()).or_default().push((index, n));
    }
    shops
}

impl Extra {
    /// The fields of the definition after its name, shards and policy, in TOML.
    pub fn definition(self) -> String {
        let orders = |distinct: bool| {
            format!(
                "[[sources]]\ntable = '{ORDERS}'\nwhere = \"doc.state != 'test'\"\nfor_each = 'items'\n\
                 distinct = {distinct}"
            )
        };
        match self {
            Extra::Items { distinct } => format!(
                "kind = 'rekeyed'\n{}\npartition_by = 'items.shop'\norder_by = ['-placed']\ninclude = ['w', 'items.n']",
                orders(distinct)
            ),
            Extra::Sales { distinct } => format!(
                "kind = 'aggregate'\n{}\npartition_by = ['items.shop', {{ day = 'int(doc.placed / 5000)' }}]\n\
                 fields.worth = \"item.n * decimal('1.000000000000000001')\"\n\
                 fields.late = \"date(timestamp(doc.placed % 24 * 3600), 'Europe/London') == '1970-01-02' ? item.n : 0\"\n\
                 [time_zones]\n'Europe/London' = '43200'\n\
                 [aggregates]\nrows = 'count'\nmean = 'avg(items.n)'\nmost = 'max(items.n)'\n\
                 worth = 'sum(worth)'\nlate = 'sum(late)'",
                orders(distinct)
            ),
            Extra::Stock => format!(
                "kind = 'merged'\n[[sources]]\ntable = '{PROFILES}'\nas = 'who'\n\
                 partition_by = {{ id = 'key.substring(1, 2)' }}\n[[sources]]\ntable = '{STOCK}'\nas = 'stock'\n\
                 counter = true\npartition_by = {{ id = \"key.split('s')[1]\" }}"
            ),
        }
    }

    /// All rows of the view, including hidden rows.
    pub fn rows(self, documents: &BTreeMap<&Bytes, &Bytes>) -> Rows {
        match self {
            Extra::Items { distinct } => item_rows(documents, distinct),
            Extra::Sales { distinct } => sales(documents, distinct),
            Extra::Stock => stock(documents),
        }
    }
}

fn item_rows(documents: &BTreeMap<&Bytes, &Bytes>, distinct: bool) -> Rows {
    let mut rows = Rows::new();
    for (key, document) in documents {
        let Some(naive::Order { placed, w, .. }) = naive::order(document) else { continue };
        for (shop, items) in by_shop(document) {
            let row = format!("{{{shop}}}:{}/{}", naive::ordering(placed, true), String::from_utf8_lossy(key));
            let kept: Vec<String> = items.iter().map(|(_, n)| format!(r#"{{"n":{n}}}"#)).collect();
            if distinct {
                rows.insert(row.into(), format!(r#"{{"w":{w},"items":[{}]}}"#, kept.join(",")).into());
                continue;
            }
            for ((index, _), item) in items.iter().zip(kept) {
                rows.insert(format!("{row}/00{index}").into(), format!(r#"{{"w":{w},"items":{item}}}"#).into());
            }
        }
    }
    rows
}

fn sales(documents: &BTreeMap<&Bytes, &Bytes>, distinct: bool) -> Rows {
    const ONE: u128 = 1_000_000_000_000_000_000;
    let mut rows = Rows::new();
    let mut groups: BTreeMap<(String, u64), (usize, Vec<u64>, u64)> = BTreeMap::new();
    for (key, document) in documents {
        let Some(order) = naive::order(document) else { continue };
        let is_late = order.placed % 24 >= 12;
        for (shop, items) in by_shop(document) {
            let (day, most) = (order.placed / 5_000, items.iter().map(|(_, n)| *n).max().expect("an item"));
            let (order, key) = (naive::ordering(most, false), String::from_utf8_lossy(key));
            rows.insert(format!("{{{shop},{day}}}\u{1}m2:{order}/{key}").into(), most.to_string().into());
            let (count, numbers, late) = groups.entry((shop, day)).or_default();
            *late += if is_late { items.iter().map(|(_, n)| *n).sum() } else { 0 };
            *count += if distinct { 1 } else { items.len() };
            numbers.extend(items.iter().map(|(_, n)| *n));
        }
    }
    for ((shop, day), (count, numbers, late)) in groups {
        let (sum, values) = (u128::from(numbers.iter().sum::<u64>()), numbers.len() as u128);
        let worth = format!("{sum}.{sum:018}").trim_end_matches('0').to_owned();
        let units = (2 * sum * ONE + values) / (2 * values);
        let mean = format!("{}.{:018}", units / ONE, units % ONE);
        let (mean, most) = (mean.trim_end_matches('0').trim_end_matches('.'), numbers.iter().max().expect("an item"));
        let totals = format!("{count} {sum} {values} {worth} {values} {late} {values}");
        rows.insert(format!("{{{shop},{day}}}\u{1}t").into(), totals.into());
        let row = format!(
            r#"{{"shop":"{shop}","day":"{day}","rows":{count},"mean":{mean},"most":{most},"worth":{worth},"late":{late}}}"#
        );
        rows.insert(format!("{{{shop},{day}}}").into(), row.into());
    }
    rows
}

fn stock(documents: &BTreeMap<&Bytes, &Bytes>) -> Rows {
    let mut rows = Rows::new();
    let mut pages: BTreeMap<String, Vec<String>> = BTreeMap::new();
    // The keys of profiles sort before those of counters, as their parts do.
    for (key, value) in documents.iter().filter(|(key, _)| table_of(key) != ORDERS) {
        let (place, part) = if table_of(key) == PROFILES { (0, "who") } else { (1, "stock") };
        let key = String::from_utf8_lossy(key);
        rows.insert(format!("{{{}}}\u{1}p{place}/{key}", &key[1..]).into(), Bytes::copy_from_slice(value));
        pages.entry(key[1..].to_owned()).or_default().push(format!(r#""{part}":{}"#, String::from_utf8_lossy(value)));
    }
    for (id, parts) in pages {
        rows.insert(format!("{{{id}}}").into(), format!("{{{}}}", parts.join(",")).into());
    }
    rows
}
