//! Tests every promise of the service on a node in memory, and interrupts calls at every write.

mod archiving;
mod books;
mod checking_out;
mod courses;
mod creating;
mod currencies;
mod encoding;
mod erasing;
mod formats;
mod ids;
mod importing;
mod merchant_model;
mod model;
mod moving;
mod odd_fields;
mod own_process;
mod paying_late;
mod reading;
mod refunding;
mod replaying;
mod store;
mod syncing;
mod updating;
mod upgrading;

use std::time::Duration;

use prost::Message;
use trivet_base::runtime::simulation;
use trivet_base::types::{Answer, Level, ReadLevel, Reason, Result};
use trivet_wire::orders::encoded_page::encode_page;
use trivet_wire::orders::tables::{ORDER_KEYS, PRODUCT_STOCK, USER_BALANCES};
use trivet_wire::orders::{
    Amount, CheckedOut, Checkout, Created, EraseParams, Erased, Found, Item, ListParams, Listed, Move, Moved, NewOrder,
    Order, OwnFields, SetUp, Status, Submission, Totals, TotalsParams, TransitionParams, Update,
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

/// Seeds the random numbers of the service too, such as the first lane of a queue, until the result is dropped.
fn seed_service(seed: u64) -> simulation::Entered {
    simulation::enter(simulation::Settings { seed, wall_ms: NOW_MS, put_off_per_mille: 0 })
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

fn amount(text: &str) -> Amount {
    Amount::parse(text).expect("an amount")
}

fn fields(json: &str) -> OwnFields {
    OwnFields::parse(json).expect("an object")
}

/// What was ordered, received, refunded and kept, in hundredths.
fn money_of(order: &Order) -> [u64; 4] {
    let money = order.money();
    [money.ordered, money.received, money.total_refunded, money.kept].map(Amount::hundredths)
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
        let encoded = encode_page(self.orders.list(params).await?);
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

    async fn update(&self, update: &Update) -> Result<Order> {
        self.orders.update(update).await.map(|answer| answer.body.found.order)
    }

    /// Moves an order through these places. The name of each is its request id.
    async fn lead(&self, id: &str, way: &[&str]) {
        for to in way {
            self.update(&Update::new(id, to, "shop").moving_to(to)).await.expect("allowed");
        }
    }

    /// Checks that an order refuses a request, and that no row changes. Returns the message.
    async fn refuses(&self, update: &Update) -> String {
        let before = self.contents();
        let error = self.update(update).await.expect_err("refused");
        assert_eq!(Found::of_refusal(&error), Some(self.found(&update.order_id).await), "{error}");
        assert_eq!((error.reason, self.contents()), (Reason::PreconditionFailed, before), "{error}");
        error.message
    }

    async fn found(&self, id: &str) -> Found {
        self.orders.get(id, ReadLevel::Linearizable).await.expect("found").body
    }

    async fn totals(&self, user_id: &str) -> Totals {
        self.orders.totals(&TotalsParams::of(user_id, ReadLevel::Linearizable)).await.expect("counted").body
    }

    /// Lets the time to pay of all checkouts end.
    async fn time_out(&self) {
        self.pass_ms(2 * 3_600_000);
        self.orders.expire(Duration::ZERO).await.expect("no fault");
    }

    /// Names the own fields that erasures keep.
    async fn keep(&self, paths: &[&str]) {
        let keep = Some(paths.iter().map(|path| (*path).to_owned()).collect());
        self.orders.set_up(&SetUp { keep, ..SetUp::default() }).await.expect("set up");
    }

    /// Makes all calls of an erasure.
    async fn erase(&self, mut params: EraseParams) -> Result<Erased> {
        let mut erased = Erased::default();
        loop {
            erased.add(self.orders.erase(&params).await?.body);
            params.page_token.clone_from(&erased.page_token);
            if params.page_token.is_none() {
                return Ok(erased);
            }
        }
    }

    /// The rows that have a text in their key or value. The balances are the shop's own rows, so they do not count.
    fn rows_with(&self, text: &str) -> Vec<(String, bytes::Bytes, bytes::Bytes)> {
        let has_text = |bytes: &[u8]| memchr::memmem::find(bytes, text.as_bytes()).is_some();
        let mut rows = self.contents();
        rows.retain(|(table, key, value)| table != USER_BALANCES && (has_text(key) || has_text(value)));
        rows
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
