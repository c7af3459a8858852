//! Recognizes the orders of Shopify's REST API and webhooks, and chooses the options for them.
//!
//! `total_price` and `quantity` include what was later removed or refunded, and their `current_…` forms do not. Only the
//! transactions in `refunds` show how much money went back. They are in the buyer's currency, so all amounts use that.

use trivet_client::orders::own_fields::{CURRENCY_FIELD, LATE_PAYMENT_FIELD};

use super::{PAID_WORDS, ShopifyOptions};
use crate::orders::import::mapping::{MappingOptions, REFUNDED_FIELD};
use crate::orders::import::record::FileRecord;

/// The sum of the refunds that have succeeded; null without any.
const REFUNDS: &str = r#"doc.refunds.sum(r, r.transactions.sum(t, t.kind == "refund" && t.status == "success" ? decimal(t.amount) : null))"#;
/// A cancelled order whose money went back is `refunded`.
const IS_CANCELLED: &str = r#"doc.cancelled_at != null && doc.financial_status != "refunded""#;

/// Whether a document is an order of Shopify, which may be wrapped in `{"order": …}`.
pub fn is_order(record: &FileRecord<'_>) -> bool {
    ["", "order."].into_iter().any(|prefix| {
        let has = |name: &str| record.cell(name, &format!("{prefix}{name}")).is_some();
        ["id", "financial_status", "created_at", "total_price", "line_items"].into_iter().all(has) && !has("order_id")
    })
}

/// The options. They leave each field that `given` maps to the user.
pub fn options(given: &MappingOptions) -> ShopifyOptions {
    let guest = if given.has_default("user_id") { "" } else { r#", "guest-" + string(doc.id)"# };
    let is_paid = format!("doc.financial_status in {PAID_WORDS}");
    let is_shipped = format!(r#"doc.fulfillment_status == "fulfilled" && {is_paid}"#);

    // A cancellation removes all items, and a refund without items can leave the current total as it is.
    let total = money("total_price");
    let current = format!("doc.cancelled_at != null ? null : {}", money("current_total_price"));
    let amount = format!("min({current}, {total} - min(coalesce({REFUNDS}, 0), {total}))");

    // The text is no currency, so it rejects the order.
    let currency = "coalesce(doc.total_price_set.presentment_money.currency_code, doc.currency)";
    let is_mixed = format!("doc.refunds.exists(r, r.transactions.exists(t, t.currency != {currency}))");

    let fields = [
        ("order_id", "id".to_owned()),
        ("created_ms", "created_at".to_owned()),
        ("updated_ms", "updated_at".to_owned()),
        ("user_id", format!("coalesce(string(doc.customer.id), lower(doc.email), doc.phone{guest})")),
        ("status", format!(r#"{IS_CANCELLED} ? "cancelled" : {is_shipped} ? "shipped" : doc.financial_status"#)),
        ("amount", amount),
        (REFUNDED_FIELD, REFUNDS.to_owned()),
        (LATE_PAYMENT_FIELD, format!("doc.cancelled_at != null && {is_paid} && {total} > 0 ? {total} : null")),
        (CURRENCY_FIELD, format!(r#"{is_mixed} ? "a refund in another currency" : {currency}"#)),
        ("items", "line_items".to_owned()),
        ("product_id", "coalesce(doc.sku, doc.name, doc.title)".to_owned()),
        ("price", money("price")),
        ("items.trivet_returned", "doc.quantity - doc.current_quantity".to_owned()),
    ];
    ShopifyOptions::new(fields.map(|(field, origin)| (field, Some(origin))), Vec::new(), given)
}

/// The expression for an amount in the buyer's currency.
fn money(field: &str) -> String {
    format!("decimal(coalesce(doc.{field}_set.presentment_money.amount, doc.{field}))")
}
