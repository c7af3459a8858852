//! Checks the result of a sale against the tables.

use serde_json::{Value, json};
use trivet_base::types::{Result, ScanBounds};
use trivet_client::Table;
use trivet_client::orders::schema::ORDERS;

use super::shop::Shop;
use crate::retry::retry_during_outage;

/// The state after a sale. Each list names buyers, sorted.
#[derive(Clone)]
pub struct SaleProof {
    items: u32,
    /// The number of items that are left; `None` if the row is missing or is not a number.
    stock: Option<i64>,
    winners: Vec<String>,
    orders: Vec<String>,
}

/// Reads the stock, and every row of the table of orders.
pub async fn collect(shop: &Shop, items: u32) -> Result<SaleProof> {
    let stock = retry_during_outage(|| shop.stock.get(shop.item.clone())).await?.body;
    let stock = stock.and_then(|row| std::str::from_utf8(&row.value).ok()?.parse().ok());

    let of_order = |value: &[u8]| {
        let order: Value = serde_json::from_slice(value).ok()?;
        (order["items"][0]["product_id"] == *shop.item)
            .then(|| order["user_id"].as_str().unwrap_or_default().to_owned())
    };
    let all_orders = shop.client.table(ORDERS);
    let orders = retry_during_outage(|| buyers(&all_orders, &of_order)).await?;
    Ok(SaleProof { items, stock, winners: shop.board.winners(), orders })
}

async fn buyers(table: &Table, of: &dyn Fn(&[u8]) -> Option<String>) -> Result<Vec<String>> {
    let mut scan = table.scan(ScanBounds::All);
    let mut buyers = Vec::new();
    while let Some(page) = scan.next_page().await? {
        buyers.extend(page.body.rows.iter().filter_map(|row| of(row.value.as_ref()?)));
    }
    buyers.sort();
    Ok(buyers)
}

impl SaleProof {
    /// Whether all items are sold, and exactly the buyers who were promised one have one order.
    pub fn holds(&self) -> bool {
        let is_sold_out = self.stock == Some(0) && self.winners.len() == self.items as usize;
        is_sold_out && self.orders == self.winners
    }

    pub fn json(&self) -> Value {
        json!({
            "items": self.items,
            "stock": self.stock,
            "winners": self.winners.len(),
            "orders": self.orders.len(),
            "proven": self.holds(),
        })
    }

    pub fn render(&self) -> String {
        let items = self.items;
        let stock = self.stock.map_or("missing".to_owned(), |stock| stock.to_string());
        let [winners, orders] = [&self.winners, &self.orders].map(Vec::len);

        let verdict = match self.holds() {
            true => "proven: each item has exactly one order, for the buyer who was promised it",
            false => "MISMATCH: the orders differ from the items or from the promises to the buyers",
        };
        format!("{items} items, {winners} promised, {orders} orders, stock {stock}\n{verdict}\n")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_proof_fails_for_a_lost_doubled_or_misdirected_order() {
        let list = |names: &str| names.chars().map(String::from).collect::<Vec<_>>();
        let good = SaleProof { items: 2, stock: Some(0), winners: list("ab"), orders: list("ab") };
        assert!(good.holds());
        for wrong in ["a", "aa", "abb", "ac"] {
            assert!(!SaleProof { orders: list(wrong), ..good.clone() }.holds(), "{wrong}");
        }
        assert!(!SaleProof { stock: Some(-1), ..good.clone() }.holds() && !SaleProof { items: 1, ..good }.holds());
    }
}
