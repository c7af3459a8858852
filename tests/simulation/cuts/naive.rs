//! Computes the visible rows of each view from whole tables, with nested loops.
//!
//! It uses no part of Trivet's projection, and handles only the documents of [`super::writer`]. Throughout, `None`
//! means that a document is bad or left out.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{LINES, ORDERS, PRODUCTS, ShopView, USERS};
use crate::views::naive::ordering;

/// Documents by their keys.
pub type Documents = BTreeMap<String, Value>;

/// The tables at one version.
#[derive(Default)]
pub struct Tables {
    /// The documents of each table.
    pub stored: BTreeMap<&'static str, Documents>,
    /// The keys that have expired, but are not yet deleted. Only a fetch misses them, like any read of the table.
    pub expired: BTreeSet<String>,
}

impl Tables {
    /// The visible rows of a view.
    pub fn rows(&self, view: ShopView) -> Documents {
        match view {
            ShopView::Demand => self.demand(),
            ShopView::Parts => self.parts(),
            ShopView::UserOrders => self.each(ORDERS, |key, order| self.user_order(key, order)),
            ShopView::CityOrders => self.each(ORDERS, |key, order| self.city_order(key, order)),
            ShopView::BestSellers => self.best_sellers(),
            ShopView::Referrals => self.each(USERS, |key, user| self.referral(key, user)),
            ShopView::Totals => self.totals(),
            ShopView::BrandDays => self.brand_days(),
            ShopView::ProductSales => self.each(PRODUCTS, |key, product| self.product_sales(key, &product)),
            ShopView::BrandMargins => self.brand_margins(),
        }
    }

    fn demand(&self) -> Documents {
        let lines = self.each(LINES, |_, line| Some((tag(&line["product_id"])?, line)));
        let row = |(product, lines): (String, Vec<Value>)| {
            let quantities = || numbers(&lines, "/quantity");
            // A text sorts after all numbers, and adds nothing to a sum.
            let text = lines.iter().map(|line| &line["quantity"]).find(|quantity| quantity.is_string()).cloned();
            let row = json!({
                "product_id": product, "lines": lines.len(), "sold": sum(quantities()),
                "least": quantities().min().map(Value::from).or(text.clone()),
                "most": text.or(quantities().max().map(Value::from)),
            });
            (format!("{{{product}}}"), row)
        };
        grouped(lines).map(row).collect()
    }

    fn parts(&self) -> Documents {
        let of_source = |source: usize, table, field: &str| -> Documents {
            self.each(table, |key, part| Some((format!("{{{}}}/{source}/{key}", tag(&part[field])?), part)))
        };
        of_source(0, ORDERS, "id").into_iter().chain(of_source(1, LINES, "order_id")).collect()
    }

    fn user_order(&self, key: &str, mut order: Value) -> Option<(String, Value)> {
        let mut lines = self.lines_of(&order);
        for line in &mut lines {
            let mut product = only(self.fetch(PRODUCTS, &line["product_id"]), &["title", "seller_id"]);
            if product.is_object() {
                product["seller"] = only(self.fetch(USERS, &product["seller_id"]), &["city"]);
            }
            line["product"] = product;
        }

        order["lines"] = lines.into();
        order["customer"] = only(self.fetch(USERS, &order["user_id"]), &["name"]);
        Some((format!("{{{}}}:{}/{key}", tag(&order["user_id"])?, ordering(order["day"].as_u64()?, true)), order))
    }

    fn city_order(&self, key: &str, order: Value) -> Option<(String, Value)> {
        let customer = self.join_by_key(USERS, &order["user_id"])?;
        let mut lines = self.lines_of(&order);
        for line in &mut lines {
            line["product"] = only(self.join_by_key(PRODUCTS, &line["product_id"])?, &["title"]);
        }
        lines.retain(|line| line["position"].as_u64() < Some(4));

        let key = format!("{{{}}}:{}/{key}", tag(&customer["city"])?, ordering(order["day"].as_u64()?, true));
        Some((key, json!({"day": order["day"], "customer": only(customer, &["name"]), "lines": lines})))
    }

    fn best_sellers(&self) -> Documents {
        let lines = self.each(LINES, |_, line| {
            let line = self.with_order(line)?;
            let state = tag(&line["order"]["state"]).filter(|state| state != "test")?;
            Some(((state, tag(&line["product_id"])), line))
        });

        let mut rows = Documents::new();
        for ((state, product), lines) in grouped(lines) {
            let sold = sum(numbers(&lines, "/quantity"));
            // In a descending order, null has the inverted byte of its type.
            let by_sold = sold.map_or("ef".to_owned(), |sold| ordering(sold, true));
            let order = format!("{by_sold}:{}", text_ordering(product.as_deref()));
            let product = json!(product);
            let row = json!({
                "state": state, "product_id": product, "sold": sold, "buyers": distinct(&lines, "/order/user_id"),
                "last": numbers(&lines, "/order/day").max(), "product": only(self.fetch(PRODUCTS, &product), &["title"]),
            });
            rows.insert(format!("{{{state}}}:{order}/{product}"), row);
        }
        rows
    }

    fn referral(&self, key: &str, mut user: Value) -> Option<(String, Value)> {
        let is_neighbour = |other: &Value| other["referrer_id"] == key && matches(&other["city"], &user["city"]);
        let neighbours = self.each(USERS, |_, other| Some(other).filter(is_neighbour));

        user["neighbours"] = neighbours;
        user["referrer"] = only(self.join_by_key(USERS, &user["referrer_id"])?, &["name"]);
        Some((format!("{{{}}}/{key}", tag(&user["city"])?), user))
    }

    fn totals(&self) -> Documents {
        let lines: Vec<Value> = self.each(LINES, |_, line| {
            let mut line = self.with_order(line)?;
            line["buyer"] = self.join_by_key(USERS, &line["order"]["user_id"])?.clone();
            Some(line)
        });
        let row = json!({
            "lines": lines.len(), "sold": sum(numbers(&lines, "/quantity")),
            "first": numbers(&lines, "/order/day").min(),
            "names": distinct(&lines, "/buyer/name"), "products": distinct(&lines, "/product_id"),
        });
        (!lines.is_empty()).then(|| ("{all}".to_owned(), row)).into_iter().collect()
    }

    fn brand_days(&self) -> Documents {
        let orders: Vec<_> = self.each(ORDERS, |_, order| {
            let mut amounts = Vec::new();
            for line in self.lines_of(&order) {
                if let Some(product) = self.join_by_key(PRODUCTS, &line["product_id"]).filter(|it| !it.is_null()) {
                    let price = product["price"].as_u64()?;
                    let amount = line["quantity"].as_u64().map(|quantity| price * quantity);
                    amounts.push(((tag(&product["brand"])?, order["day"].as_u64()?), amount));
                }
            }
            Some(amounts)
        });

        let row = |((brand, day), amounts): ((String, u64), Vec<Option<u64>>)| {
            let revenue = sum(amounts.iter().flatten().copied());
            let row = json!({"brand": brand, "day": day, "items": amounts.len(), "revenue": revenue});
            (format!("{{{brand}}}:{}/{day}", ordering(day, false)), row)
        };
        grouped(orders.concat()).map(row).collect()
    }

    fn product_sales(&self, key: &str, product: &Value) -> Option<(String, Value)> {
        let lines: Vec<Value> = self.each(LINES, |_, line| (line["product_id"] == key).then_some(line));
        let sold = numbers(&lines, "/quantity").sum();
        let row = json!({"title": product["title"], "sold": sold, "count": lines.len()});
        Some((format!("{{{}}}:{}/{key}", tag(&product["brand"])?, ordering(sold, true)), row))
    }

    fn brand_margins(&self) -> Documents {
        let orders: Vec<_> = self.each(ORDERS, |_, order| {
            let mut lines = Vec::new();
            for line in self.lines_of(&order) {
                let product = self.join_by_key(PRODUCTS, &line["product_id"])?;
                lines.extend(tag(&product["brand"]).map(|brand| (brand, line)));
            }
            Some(lines)
        });

        let row = |(brand, lines): (String, Vec<Value>)| {
            let margin = sum(numbers(&lines, "/quantity")).map(|sold| 2 * sold + lines.len() as u64);
            let row = json!({"brand": brand, "margin": margin});
            (format!("{{{brand}}}"), row)
        };
        grouped(orders.concat()).map(row).collect()
    }

    /// Maps the JSON objects of a table, in the order of their keys.
    fn each<T, C: FromIterator<T>>(&self, table: &str, map: impl Fn(&str, Value) -> Option<T>) -> C {
        let objects = self.stored[table].iter().filter(|(_, document)| document.is_object());
        objects.filter_map(|(key, document)| map(key, document.clone())).collect()
    }

    fn get(&self, table: &str, key: &Value) -> &Value {
        key.as_str().and_then(|key| self.stored[table].get(key)).unwrap_or(&Value::Null)
    }

    fn fetch(&self, table: &str, key: &Value) -> &Value {
        if self.expired.iter().any(|expired| key == expired) { &Value::Null } else { self.get(table, key) }
    }

    /// Unlike a fetch, a join passes on that its match is bad.
    fn join_by_key(&self, table: &str, key: &Value) -> Option<&Value> {
        Some(self.get(table, key)).filter(|found| found.is_object() || found.is_null())
    }

    fn lines_of(&self, order: &Value) -> Vec<Value> {
        let mut lines: Vec<Value> =
            self.each(LINES, |_, line| matches(&line["order_id"], &order["id"]).then_some(line));
        lines.sort_by_key(|line| line["position"].as_u64());
        lines
    }

    fn with_order(&self, mut line: Value) -> Option<Value> {
        let mut orders: Vec<Value> =
            self.each(ORDERS, |_, order| matches(&line["order_id"], &order["id"]).then_some(order));
        line["order"] = orders.pop().unwrap_or_default();
        orders.is_empty().then_some(line)
    }
}

/// The text of a value in a tag. `3`, `3.0` and `"3"` have the same.
fn tag(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned).or_else(|| value.as_f64().map(|number| number.to_string()))
}

/// Whether two join values match. Two nulls do not.
fn matches(one: &Value, other: &Value) -> bool {
    tag(one).is_some() && tag(one) == tag(other)
}

/// As in SQL, the sum of nothing is null.
fn sum(numbers: impl Iterator<Item = u64>) -> Option<u64> {
    numbers.reduce(|one, other| one + other)
}

/// These fields of an object; null for anything else.
fn only(document: &Value, fields: &[&str]) -> Value {
    let kept = fields.iter().filter_map(|&field| Some((field, document.get(field)?.clone())));
    if document.is_object() { kept.collect() } else { Value::Null }
}

fn grouped<K: Ord, T>(members: Vec<(K, T)>) -> impl Iterator<Item = (K, Vec<T>)> {
    let mut groups: BTreeMap<K, Vec<T>> = BTreeMap::new();
    for (group, member) in members {
        groups.entry(group).or_default().push(member);
    }
    groups.into_iter()
}

fn numbers(documents: &[Value], pointer: &str) -> impl Iterator<Item = u64> {
    documents.iter().filter_map(move |document| document.pointer(pointer)?.as_u64())
}

fn distinct(documents: &[Value], pointer: &str) -> usize {
    documents.iter().filter_map(|document| document.pointer(pointer)?.as_str()).collect::<BTreeSet<_>>().len()
}

/// Encodes a text or null as hex digits that sort in ascending order.
fn text_ordering(text: Option<&str>) -> String {
    let bytes = text.map_or(vec![0x10], |text| [&[0x40], text.as_bytes(), &[0, 0]].concat());
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
