//! Keeps the benchmarks that create orders away from a real shop, where those would count as sales.

use serde_json::Value;
use trivet_base::types::{Reason, Row, ScanBounds};
use trivet_client::Client;
use trivet_client::orders::schema::{ORDERS, ORDERS_ARCHIVE};

use trivet_cli::common::exit::{Ended, Stop};

/// Number of rows that are read from each table. More would distort the measurement that follows.
const SAMPLE_ROWS: u64 = 1_000;

/// Refuses a cluster that has an order which no benchmark has made, among its first [`SAMPLE_ROWS`] live or archived ones.
pub async fn refuse(client: &Client) -> Ended<()> {
    for table in [ORDERS, ORDERS_ARCHIVE] {
        let rows = match client.table(table).scan(ScanBounds::All).limit(SAMPLE_ROWS).collect().await {
            Err(error) if error.reason == Reason::UnknownTable => continue,
            rows => rows?,
        };
        if rows.iter().any(is_real_order) {
            return Err(Stop::usage(format!(
                "the table {table} has orders that no benchmark has made, and those of this one would count as sales: \
                 run it on a cluster of its own, such as `trivet dev`"
            )));
        }
    }
    Ok(())
}

/// `bench job` and `bench orders` have users of their own. `bench sale` has a product of its own.
fn is_real_order(row: &Row) -> bool {
    let document: Value = row.value.as_ref().and_then(|value| serde_json::from_slice(value).ok()).unwrap_or_default();
    // The archive has the order inside its document.
    let order = if document["user_id"].is_null() { &document["order"] } else { &document };
    let begins = |text: &Value, prefix| text.as_str().is_some_and(|text| text.starts_with(prefix));

    let user = &order["user_id"];
    let is_of_sale = begins(user, "buyer-") && begins(&order["items"][0]["product_id"], "sale-");
    !user.is_null() && !begins(user, "bench-") && !is_of_sale
}
