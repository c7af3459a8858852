//! Tests every promise of the service on a node in memory, and interrupts calls at every write.

mod archiving;
mod checking_out;
mod courses;
mod creating;
mod encoding;
mod formats;
mod ids;
mod importing;
mod merchant_model;
mod model;
mod moving;
mod odd_fields;
mod own_process;
mod reading;
mod replaying;
mod store;
mod updating;
mod upgrading;

use prost::Message;
use trivet_base::types::{Answer, Level, Result};
use trivet_wire::orders::encoded_page::encode_page;
use trivet_wire::orders::tables::{ORDER_KEYS, PRODUCT_STOCK, USER_BALANCES};
use trivet_wire::orders::{
    Amount, CheckedOut, Checkout, Created, Item, ListParams, Listed, Move, Moved, NewOrder, OwnFields, Status,
    Submission, TransitionParams,
};
use trivet_wire::proto::orders::v1;

use self::courses::Course;
use self::store::{Fault, NOW_MS, Store, refused};
use crate::rows::keys;

/// Both levels that a cluster of this release can have.
const LEVELS: [Level; 2] = [Level::PREVIOUS, Level::NEWEST];

/// A seeded source of numbers below a bound.
fn numbers(mut state: u64) -> impl FnMut(u64) -> u64 {
    move |below| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % below
    }
}

impl Fault {
    fn any(random: &mut impl FnMut(u64) -> u64) -> Fault {
        [Fault::Lost, Fault::Unanswered][random(2) as usize]
    }
}

#[track_caller]
fn ordered(result: Result<CheckedOut>) -> Created {
    match result {
        Ok(CheckedOut::Ordered(created)) => *created,
        other => panic!("no order: {other:?}"),
    }
}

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
    async fn shop(counts: [i64; 3]) -> Store {
        Store::shop_at(Level::NEWEST, counts).await
    }

    /// Like [`Store::shop`], in a cluster at this level.
    async fn shop_at(level: Level, [a, b, balance]: [i64; 3]) -> Store {
        let store = Store::at(level).await;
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
        self.create_with(new, &OwnFields::default()).await
    }

    async fn create_with(&self, new: &NewOrder, fields: &OwnFields) -> Result<Created> {
        self.orders.create(new.clone(), fields.clone(), false).await.map(|answer| answer.body)
    }

    /// Writes the claim and the reservation of a submission, as version 0.6 leaves them if it stops before the order.
    fn reserve_without_order(&self, new: &NewOrder, order_id: &str) {
        let NewOrder { request_id, submission } = new;
        let claim = serde_json::to_string(submission).expect("JSON");
        let start = format!(r#""order_id":"{order_id}","request_id":"{request_id}","created_ms":{NOW_MS}"#);
        self.direct(|tables| {
            let reservation = format!(r#"{{{start},"submission":{claim}}}"#);
            tables.put(ORDER_KEYS, keys::reservation(&submission.business_key), reservation);
            tables.put(ORDER_KEYS, keys::claim(None, request_id), claim);
        });
    }

    /// A page of a user's orders, as a client reads it.
    async fn list(&self, params: &ListParams) -> Result<Answer<Listed>> {
        let mut encoded = Vec::new();
        encode_page(self.orders.list(params).await?, &mut encoded);
        v1::ListUserOrdersResponse::decode(&encoded[..]).expect("a message").try_into()
    }

    /// Raises the level, and upgrades the shop.
    async fn upgrade(&self) {
        self.raise_level();
        self.orders.upgrade().await.expect("upgraded");
    }

    fn keys(&self, table: &str) -> Vec<String> {
        self.direct(|tables| tables.keys(table))
    }

    /// The value of a row, or an empty text.
    fn text(&self, table: &str, key: impl AsRef<[u8]>) -> String {
        let value = self.direct(|tables| tables.get(table, key.as_ref())).unwrap_or_default();
        String::from_utf8_lossy(&value).into_owned()
    }

    async fn transition(&self, params: &TransitionParams) -> Result<Moved> {
        self.orders.transition(&params.into()).await.map(|answer| answer.body)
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
