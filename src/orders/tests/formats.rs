//! The stored form of reservations, claims and the rows of version 0.6. Later builds and older nodes read these bytes.

use std::time::Duration;

use trivet_base::types::Reason;
use trivet_wire::orders::tables::ORDERS;
use trivet_wire::orders::{ArchiveParams, Steps, Update};

use super::*;
use crate::rows::reservation::{Reservation, Submitted, current_claim};

/// The digests of [`new_order`]: as a submission, as an import, and in its claim.
const PLAIN: &str = "5be902760f619a71fd9701ea2f617665";
const IMPORTED: &str = "d5e2f869859ce406ff4d5dee82bb4ba8";
const CLAIMED: &str = "2e6811fd9a2ef0c4712fa809081f7f2a";
/// The digest of [`detailed_order`].
const DETAILED: &str = "797d0eb8137d67a8a49fad1c463eb95d";

/// The submissions of [`new_order`] and [`detailed_order`], as version 0.6 stores them.
const PLAIN_SUBMISSION: &str = concat!(
    r#"{"business_key":"cart-1","user_id":"42","amount":12.50,"#,
    r#""items":[{"product_id":"p-1","quantity":2}],"created_ms":null}"#
);
const DETAILED_SUBMISSION: &str = concat!(
    r#"{"business_key":"cart-1","user_id":"42","amount":12.50,"#,
    r#""items":[{"product_id":"p-1","quantity":2,"price":6.25}],"created_ms":5}"#
);
const DETAILED_FIELDS: &str = r#"{"address":{"zip":8010,"city":"Graz"},"items":{"0":{"size":"XL"}},"rate":1.10}"#;

/// An order with a time, a price, and own fields of itself and of its item.
fn detailed_order() -> (NewOrder, OwnFields) {
    let mut new = new_order("r-1", "cart-1");
    new.submission.created_ms = Some(5);
    new.submission.items[0].price = Amount::of_hundredths(625);
    let fields = OwnFields::parse(r#"{"rate": 1.10, "address": {"zip": 8010, "city": "Graz"}}"#).expect("an object");
    (new, fields.with_item(0, OwnFields::default().with_text("size", "XL")))
}

/// Checks out [`detailed_order`] with a debit of 2.00, as the caller `till`. Returns the order id.
async fn check_out_in_detail(store: &Store) -> String {
    store.direct(|tables| tables.put(PRODUCT_STOCK, "p-1", "9"));
    let (new, fields) = detailed_order();
    let cart = Checkout { fields, debit: Amount::parse("2").expect("an amount"), ..Checkout::of(new) };
    let till = store.orders.called_by(&store.orders.client, Some("till"));
    ordered(till.checkout(&cart).await.map(|answer| answer.body)).found.order.order_id
}

/// If a digest changes, the repeat of an earlier submission is refused.
#[test]
fn digests_are_stable() {
    let plain = (new_order("r-1", "cart-1"), OwnFields::default());
    let cases = [(&plain, false, PLAIN), (&plain, true, IMPORTED), (&detailed_order(), false, DETAILED)];
    for ((new, fields), imported, expected) in cases {
        assert_eq!(
            Submitted { new, fields, request_owner: None, imported, debit: None, balance_currency: None }.digest(),
            expected
        );
    }
}

#[test]
fn the_rows_of_the_previous_release_convert_to_the_same_digests() {
    let detailed = format!(r#"{DETAILED_SUBMISSION},"fields":{DETAILED_FIELDS},"checkout":{{"debit":2.00}}"#);
    for (submission, expected) in [
        (PLAIN_SUBMISSION.to_owned(), format!(r#""{PLAIN}""#)),
        (format!(r#"{PLAIN_SUBMISSION},"imported":true"#), format!(r#""{IMPORTED}","imported":true"#)),
        (format!(r#"{PLAIN_SUBMISSION},"request_owner":"till""#), format!(r#""{PLAIN}","request_owner":"till""#)),
        (format!(r#"{PLAIN_SUBMISSION},"erased":true"#), "null".to_owned()),
        (detailed, format!(r#""{DETAILED}","debit":2.00"#)),
    ] {
        let row = format!(r#"{{"order_id":"o","request_id":"r","created_ms":5,"submission":{submission}}}"#);
        let converted = Reservation::decode(row.as_bytes()).expect("a reservation");
        let text = serde_json::to_string(&converted).expect("JSON");
        assert_eq!(text, format!(r#"{{"order_id":"o","digest":{expected}}}"#));
        assert_eq!(Reservation::decode(text.as_bytes()), Ok(converted));
    }

    let claim = format!(r#"{{"digest":"{CLAIMED}"}}"#);
    for row in [PLAIN_SUBMISSION, &claim] {
        assert_eq!(current_claim(row.as_bytes()).expect("a claim"), claim);
    }
}

#[tokio::test(start_paused = true)]
async fn a_marked_shop_stores_only_orders_and_digests() {
    let store = Store::start().await;
    let id = store.create(&new_order("r-1", "cart-1")).await.expect("created").found.order.order_id;
    assert_eq!(store.text(ORDER_KEYS, "key/cart-1"), format!(r#"{{"order_id":"{id}","digest":"{PLAIN}"}}"#));
    assert_eq!(store.text(ORDER_KEYS, "request/r-1"), format!(r#"{{"digest":"{CLAIMED}"}}"#));

    let store = Store::shop([0, 0, 900]).await;
    let id = check_out_in_detail(&store).await;
    store.orders.set_steps(Steps::default().with_step("packed", Status::Paid, &["paid"])).await.expect("valid");
    let rest = format!(r#""digest":"{DETAILED}","request_owner":"till","debit":2.00"#);
    assert_eq!(store.text(ORDER_KEYS, "key/cart-1"), format!(r#"{{"order_id":"{id}",{rest}}}"#));
    assert_eq!(store.keys(ORDER_KEYS), ["key/cart-1", "request/till/r-1", "shop/format", "shop/steps"]);
    assert_eq!(store.keys(ORDERS), [id]);
}

#[tokio::test(start_paused = true)]
async fn below_the_newest_level_a_submission_has_the_rows_of_the_previous_release() {
    let store = Store::at(Level::PREVIOUS).await;
    let id = store.create(&new_order("r-1", "cart-1")).await.expect("created").found.order.order_id;

    let start = format!(r#""order_id":"{id}","request_id":"r-1","created_ms":{NOW_MS}"#);
    assert_eq!(store.text(ORDER_KEYS, "key/cart-1"), format!(r#"{{{start},"submission":{PLAIN_SUBMISSION}}}"#));
    assert_eq!(store.text(ORDER_KEYS, "request/r-1"), PLAIN_SUBMISSION);
    assert_eq!(store.direct(|tables| tables.expiry(ORDER_KEYS, b"request/r-1")), Some(NOW_MS + 7 * 86_400_000));
    assert_eq!(store.keys(ORDERS), [id]);
}

#[tokio::test(start_paused = true)]
async fn below_the_newest_level_checkouts_settings_and_the_archive_have_the_rows_of_the_previous_release() {
    let store = Store::shop_at(Level::PREVIOUS, [0, 0, 900]).await;
    let id = check_out_in_detail(&store).await;
    let start = format!(r#""order_id":"{id}","request_id":"r-1","request_owner":"till","created_ms":5"#);
    let rest = format!(r#""submission":{DETAILED_SUBMISSION},"fields":{DETAILED_FIELDS},"checkout":{{"debit":2.00}}"#);
    assert_eq!(store.text(ORDER_KEYS, "key/cart-1"), format!("{{{start},{rest}}}"));
    assert_eq!(store.text(ORDER_KEYS, "request/till/r-1"), DETAILED_SUBMISSION);
    assert_eq!(store.text(ORDERS, format!("{{{id}}}/taken")), r#"{"products":{"p-1":2},"buyer":"42","debit":2.00}"#);

    store.orders.set_steps(Steps::default().with_step("packed", Status::Paid, &["paid"])).await.expect("valid");
    store.orders.expire_on_nodes(true).await.expect("no backlog");
    assert_eq!(store.text(ORDERS, "{/shop}/steps"), r#"{"packed":{"status":"paid","after":["paid"]}}"#);

    store.orders.update(&Update::new(&id, "move", "shop").for_user("ana")).await.expect("moved");
    store.pass_ms(3_600_000);
    store.orders.expire(Duration::ZERO).await.expect("cancelled");
    let (document, version) = (store.text(ORDERS, &id), store.orders.row(ORDERS, id.clone()).await);
    store.orders.archive(&ArchiveParams::default()).await.expect("archived");

    let fence = format!("{{{id}}}/archived");
    let version = version.expect("read").expect("a row").timestamp;
    let copy = format!(r#"{{"order":{document},"version":"{version}","archived_ms":{}}}"#, NOW_MS + 3_600_000);
    assert_eq!(store.text("orders_archive", &id), copy);
    assert_eq!(store.direct(|tables| tables.expiry(ORDERS, fence.as_bytes())), Some(NOW_MS + 2 * 3_600_000));
    assert_eq!(store.keys(ORDERS), ["{/shop}/expiry", "{/shop}/steps", &fence]);
    assert_eq!(store.keys(ORDER_KEYS), ["key/cart-1", "request/till/r-1"]);
}

#[tokio::test(start_paused = true)]
async fn a_digest_depends_on_each_part_of_the_content_but_not_on_the_order_of_fields() {
    let store = Store::start().await;
    let (new, fields) = detailed_order();
    store.create_with(&new, &fields).await.expect("created");
    let again = NewOrder { request_id: "r-2".into(), ..new };

    let changes: [fn(&mut Submission); 6] = [
        |it| it.user_id.push('0'),
        |it| it.created_ms = None,
        |it| it.items[0].price = None,
        |it| it.items[0].quantity = 3,
        |it| it.items[0].product_id.push('0'),
        |it| it.items.push(it.items[0].clone()),
    ];
    for change in changes {
        let mut other = again.clone();
        change(&mut other.submission);
        refused(store.create_with(&other, &fields).await, Reason::KeyTaken);
    }

    let with_item = |json| OwnFields::parse(json).expect("an object").with_item(0, fields.of_item(0).clone());
    let on_the_order = fields.clone().with_item(0, OwnFields::default()).with_text("size", "XL");
    for other in [with_item(r#"{"rate":1.1,"address":{"zip":8010,"city":"Graz"}}"#), on_the_order] {
        refused(store.create_with(&again, &other).await, Reason::KeyTaken);
    }
    let sorted = with_item(r#"{"address":{"city":"Graz","zip":8010},"rate":1.10}"#);
    assert!(store.create_with(&again, &sorted).await.expect("the same content").duplicate);
}
