//! Tests every promise of the module `orders` on an in-memory node, and interrupts calls at every write.

mod archiving;
mod checking_out;
mod creating;
mod encoding;
mod ids;
mod importing;
mod model;
mod moving;
mod own_process;
mod reading;
mod replaying;
mod store;
mod updating;

use store::{Fault, NOW_MS, Store, refused};

use super::schema::{PRODUCT_STOCK, USER_BALANCES};
use super::{Amount, CheckedOut, Checkout, Created, Item, Move, Moved, NewOrder, Status, Submission, TransitionParams};
use trivet_base::runtime::random_u64;
use trivet_base::types::{RequestId, Result};

/// A submission with this request id and business key.
fn new_order(request_id: &str, business_key: &str) -> NewOrder {
    NewOrder {
        request_id: request_id.to_owned(),
        submission: Submission {
            business_key: business_key.to_owned(),
            user_id: "42".to_owned(),
            amount: Amount::parse("12.50").expect("an amount"),
            items: vec![Item { product_id: "p-1".into(), quantity: 2, price: None }],
            created_ms: None,
        },
    }
}

/// Like [`new_order`], with different content.
fn other_content(request_id: &str, business_key: &str) -> NewOrder {
    let mut new = new_order(request_id, business_key);
    new.submission.amount = Amount::parse("99").expect("an amount");
    new
}

/// A checkout of these products and quantities by user 42. It debits 12.50.
fn checkout(request_id: &str, business_key: &str, items: &[(&str, u32)]) -> Checkout {
    let mut new = new_order(request_id, business_key);
    let item = |&(id, quantity): &(&str, u32)| Item { product_id: id.to_owned(), quantity, price: None };
    new.submission.items = items.iter().map(item).collect();
    Checkout { debit: new.submission.amount, ..Checkout::of(new) }
}

fn step(order_id: &str, to: Status, request_id: &str) -> TransitionParams {
    let step = Move { to, who: "shop".into(), note: "a test".into(), request_id: request_id.to_owned() };
    TransitionParams { order_id: order_id.to_owned(), step, if_version: None }
}

impl Store {
    /// Starts a node with a stock of the products `a` and `b`, and a balance of user 42.
    async fn shop([a, b, balance]: [i64; 3]) -> Store {
        let store = Store::with_checkouts().await;
        store.direct(|tables| {
            tables.put(PRODUCT_STOCK, "a", a.to_string());
            tables.put(PRODUCT_STOCK, "b", b.to_string());
            tables.put(USER_BALANCES, "42", balance.to_string());
        });
        store
    }

    /// The current values of the numbers that [`Store::shop`] has written.
    fn counts(&self) -> [i64; 3] {
        [(PRODUCT_STOCK, "a"), (PRODUCT_STOCK, "b"), (USER_BALANCES, "42")].map(|(table, key)| {
            let value = self.direct(|tables| tables.get(table, key.as_bytes())).expect("a row");
            String::from_utf8_lossy(&value).parse().expect("a number")
        })
    }

    async fn checkout(&self, checkout: &Checkout) -> Result<CheckedOut> {
        self.orders.checkout(checkout).await.map(|answer| answer.body)
    }

    async fn create(&self, new: &NewOrder) -> Result<Created> {
        self.orders.create(new).await.map(|answer| answer.body)
    }

    /// Submits an order with the three writes, as under a small limit on writes.
    async fn create_row_by_row(&self, new: &NewOrder) -> Result<Created> {
        let request = RequestId { client: random_u64(), sequence: 1, issued_ms: self.orders.clock.wall_ms() };
        let reservation = self.orders.reservation(new, &super::OwnFields::default());
        self.orders.create_row_by_row(new, reservation, request).await.map(|answer| answer.body)
    }

    async fn transition(&self, params: &TransitionParams) -> Result<Moved> {
        self.orders.transition(params).await.map(|answer| answer.body)
    }

    /// Creates an order and moves it through these statuses. Returns its id.
    async fn order_moved_through(&self, business_key: &str, way: &[Status]) -> String {
        let new = new_order(&format!("create {business_key}"), business_key);
        let id = self.create(&new).await.expect("created").found.order.order_id;
        for (to, number) in way.iter().zip(1..) {
            let params = step(&id, *to, &format!("{business_key} {number}"));
            self.transition(&params).await.expect("allowed");
        }
        id
    }
}
