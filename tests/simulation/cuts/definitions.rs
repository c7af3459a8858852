//! The views of the shop. [`super::naive`] has the same ones as code.

use super::{LINES, ORDERS, PRODUCTS, USERS};

/// A view with cuts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShopView {
    /// Totals and extremes of each product, with `whole_transactions` and no steps.
    Demand,
    /// Each order and its lines as rows of one tag, from two sources.
    Parts,
    /// The orders of each user, with joined lines and fetched names and titles.
    UserOrders,
    /// The orders of each city, with nested joins.
    CityOrders,
    /// The products of each state by quantity, with distinct buyers and fetched titles.
    BestSellers,
    /// The users of each city, joined with their own table in both directions.
    Referrals,
    /// One row for the whole shop, with a join that starts from another join.
    Totals,
    /// The days of each brand, from the elements of a joined list.
    BrandDays,
    /// The products of each brand, with sums over their lines.
    ProductSales,
    /// A formula for each brand, from a join for each element of a list.
    BrandMargins,
}

impl ShopView {
    /// All views.
    pub const ALL: [ShopView; 10] = [
        ShopView::Demand,
        ShopView::Parts,
        ShopView::UserOrders,
        ShopView::CityOrders,
        ShopView::BestSellers,
        ShopView::Referrals,
        ShopView::Totals,
        ShopView::BrandDays,
        ShopView::ProductSales,
        ShopView::BrandMargins,
    ];

    /// The name of the view's table.
    pub fn name(self) -> &'static str {
        match self {
            ShopView::Demand => "demand",
            ShopView::Parts => "parts",
            ShopView::UserOrders => "user_orders",
            ShopView::CityOrders => "city_orders",
            ShopView::BestSellers => "best_sellers",
            ShopView::Referrals => "referrals",
            ShopView::Totals => "totals",
            ShopView::BrandDays => "brand_days",
            ShopView::ProductSales => "product_sales",
            ShopView::BrandMargins => "brand_margins",
        }
    }

    /// The tables that the definition names.
    pub fn tables(self) -> &'static [&'static str] {
        match self {
            ShopView::Demand => &[LINES],
            ShopView::Parts => &[ORDERS, LINES],
            ShopView::UserOrders | ShopView::CityOrders => &[ORDERS, LINES, USERS, PRODUCTS],
            ShopView::BestSellers | ShopView::BrandDays | ShopView::BrandMargins => &[ORDERS, LINES, PRODUCTS],
            ShopView::ProductSales => &[LINES, PRODUCTS],
            ShopView::Referrals => &[USERS],
            ShopView::Totals => &[ORDERS, LINES, USERS],
        }
    }

    /// The tags that have most of the rows.
    pub fn tags(self) -> &'static [&'static str] {
        match self {
            ShopView::Demand => &["p0", "p1", "p2"],
            ShopView::Parts => &["1", "2", "3", "4", "5"],
            ShopView::UserOrders => &["u0", "u1", "u2", "u3"],
            ShopView::CityOrders | ShopView::Referrals => &["oslo", "rome"],
            ShopView::BestSellers => &["open", "paid"],
            ShopView::Totals => &["all"],
            ShopView::BrandDays | ShopView::ProductSales | ShopView::BrandMargins => &["acme", "bolt"],
        }
    }

    /// The first field of the view's order, if that is a number.
    pub fn ordered_by(self) -> Option<&'static str> {
        match self {
            ShopView::UserOrders | ShopView::CityOrders | ShopView::BrandDays => Some("day"),
            ShopView::BestSellers | ShopView::ProductSales => Some("sold"),
            _ => None,
        }
    }

    /// The definition in TOML.
    pub fn definition(self, shards: u32) -> String {
        let body = match self {
            ShopView::Demand => DEMAND,
            ShopView::Parts => PARTS,
            ShopView::UserOrders => USER_ORDERS,
            ShopView::CityOrders => CITY_ORDERS,
            ShopView::BestSellers => BEST_SELLERS,
            ShopView::Referrals => REFERRALS,
            ShopView::Totals => TOTALS,
            ShopView::BrandDays => BRAND_DAYS,
            ShopView::ProductSales => PRODUCT_SALES,
            ShopView::BrandMargins => BRAND_MARGINS,
        };
        format!("name = '{}'\non_bad_document = 'skip'\nshards = {shards}{body}", self.name())
    }
}

const DEMAND: &str = r#"
kind = "aggregate"
whole_transactions = true
aggregates = { lines = "count", sold = "sum(quantity)", least = "min(quantity)", most = "max(quantity)" }
sources = [{ table = "lines", partition_by = "product_id" }]
"#;

const PARTS: &str = r#"
kind = "rekeyed"
whole_transactions = true
sources = [{ table = "orders", partition_by = "id" }, { table = "lines", partition_by = "order_id" }]
"#;

const USER_ORDERS: &str = r#"
kind = "rekeyed"
[[sources]]
table = "orders"
partition_by = "user_id"
order_by = ["-day"]
fetch.customer = { table = "users", key = "{user_id}", include = ["name"] }
[sources.join.lines]
table = "lines"
on = { order_id = "id" }
many = true
order_by = ["position"]
[sources.join.lines.fetch.product]
table = "products"
key = "{product_id}"
include = ["title", "seller_id"]
fetch.seller = { table = "users", key = "{seller_id}", include = ["city"] }
"#;

const CITY_ORDERS: &str = r#"
kind = "rekeyed"
[[sources]]
table = "orders"
partition_by = "customer.city"
order_by = ["-day"]
include = ["day", "customer.name", "lines"]
join.customer = { table = "users", on = { "$key" = "user_id" } }
[sources.join.lines]
table = "lines"
on = { order_id = "id" }
many = true
where = "doc.position < 4"
order_by = ["position"]
join.product = { table = "products", on = { "$key" = "product_id" }, include = ["title"] }
"#;

const BEST_SELLERS: &str = r#"
kind = "aggregate"
order_by = ["-sold"]
[[sources]]
table = "lines"
join.order = { table = "orders", on = { id = "order_id" } }
fetch.product = { table = "products", key = "{product_id}", include = ["title"] }
where = "doc.order != null && doc.order.state != 'test'"
partition_by = "order.state"
group_by = ["product_id"]
[aggregates]
sold = "sum(quantity)"
buyers = "count_distinct(order.user_id)"
last = "max(order.day)"
"#;

const REFERRALS: &str = r#"
kind = "rekeyed"
[[sources]]
table = "users"
partition_by = "city"
join.referrer = { table = "users", on = { "$key" = "referrer_id" }, include = ["name"] }
join.neighbours = { table = "users", on = { referrer_id = "$key", city = "city" }, many = true }
"#;

const TOTALS: &str = r#"
kind = "aggregate"
[[sources]]
table = "lines"
join.order = { table = "orders", on = { id = "order_id" } }
join.buyer = { table = "users", on = { "$key" = "order.user_id" } }
partition_by = []
[aggregates]
lines = "count"
sold = "sum(quantity)"
first = "min(order.day)"
names = "count_distinct(buyer.name)"
products = "count_distinct(product_id)"
"#;

const BRAND_DAYS: &str = r#"
kind = "aggregate"
aggregates = { items = "count", revenue = "sum(amount)" }
[[sources]]
table = "orders"
for_each = "lines"
where = "item.product != null"
fields.amount = "item.product.price * item.quantity"
partition_by = "lines.product.brand"
group_by = ["day"]
[sources.join.lines]
table = "lines"
on = { order_id = "id" }
many = true
join.product = { table = "products", on = { "$key" = "product_id" } }
"#;

const PRODUCT_SALES: &str = r#"
kind = "rekeyed"
[[sources]]
table = "products"
join.lines = { table = "lines", on = { product_id = "$key" }, many = true }
fields = { sold = "coalesce(sum(doc.lines.quantity), 0)", count = "size(doc.lines)" }
partition_by = "brand"
order_by = ["-sold"]
include = ["title", "sold", "count"]
"#;

const BRAND_MARGINS: &str = r#"
kind = "aggregate"
aggregates.margin = "2 * sum(lines.quantity) + count"
[[sources]]
table = "orders"
for_each = "lines"
join.product = { table = "products", on = { "$key" = "lines.product_id" } }
join.lines = { table = "lines", on = { order_id = "id" }, many = true }
where = "has(doc.product)"
partition_by = "product.brand"
"#;
