//! Imports: business keys, repeats, conflicts and interruptions; and the fields that the service does not know.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::types::Reason;
use trivet_wire::orders::{ArchiveParams, Imported};

use super::*;

/// The document of a paid order with the content of [`new_order`], and with fields of a shop.
fn document(id: &str, business_key: &str) -> Bytes {
    let rest = concat!(
        r#""user_id":"42","status":"paid","amount":12.5,"items":[{"product_id":"p-1","quantity":2,"size":"XL"}],"#,
        r#""created_ms":5,"updated_ms":6,"rate":1.10,"serial":123456789012345678901234567890,"#,
        r#""trace":[{"from":null,"to":"paid","at_ms":6,"who":"till","request_id":"r","desk":4}],"to":{"status":"x"}"#
    );
    format!(r#"{{"order_id":"{id}","business_key":"{business_key}",{rest}}}"#).into()
}

impl Store {
    async fn import(&self, id: &str, business_key: &str) -> Result<Imported> {
        self.orders.import(vec![document(id, business_key)]).await.map(|mut all| all.remove(0).imported)
    }

    async fn archive_all(&self) {
        let params = ArchiveParams { older_than: Duration::ZERO, ..ArchiveParams::default() };
        assert_eq!(self.orders.archive(&params).await.expect("archived").body.order_ids.len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn an_imported_order_owns_its_business_key() {
    let store = Store::start().await;
    store.direct(|tables| tables.put("orders", "x-2", document("x-2", "cart-2")));
    assert_eq!(store.import("x-1", "cart-1").await, Ok(Imported::Written));
    assert_eq!(store.import("x-2", "cart-2").await, Ok(Imported::Present));
    for (id, business_key, created_ms) in [("x-1", "cart-1", None), ("x-2", "cart-2", Some(5))] {
        let mut new = new_order(id, business_key);
        new.submission.created_ms = created_ms;
        let created = store.create(&new).await.expect("a duplicate");
        assert_eq!((created.duplicate, &*created.found.order.order_id), (true, id));
        refused(store.create(&other_content(business_key, business_key)).await, Reason::KeyTaken);
    }
    assert_eq!(store.keys("orders"), ["x-1", "x-2"]);
}

#[tokio::test(start_paused = true)]
async fn transitions_archiving_and_repeated_imports_keep_every_field_of_an_order() {
    let store = Store::start().await;
    store.import("x-1", "cart-1").await.expect("imported");
    assert_eq!(store.text("orders", "x-1"), document("x-1", "cart-1"));
    let mut steps = String::new();
    for (from, to) in [(Status::Paid, Status::Shipped), (Status::Shipped, Status::Completed)] {
        store.transition(&step("x-1", to, to.as_str())).await.expect("allowed");
        let rest = format!(r#""who":"shop","note":"a test","request_id":"{to}""#);
        steps.push_str(&format!(r#",{{"from":"{from}","to":"{to}","at_ms":{NOW_MS},{rest}}}"#));
        assert_eq!(store.import("x-1", "cart-1").await, Ok(Imported::Present));
    }
    let expected = String::from_utf8_lossy(&document("x-1", "cart-1"))
        .replace(r#""status":"paid""#, r#""status":"completed""#)
        .replace(r#""updated_ms":6"#, &format!(r#""updated_ms":{NOW_MS}"#))
        .replace(r#""desk":4}"#, &format!(r#""desk":4}}{steps}"#));
    assert_eq!(store.text("orders", "x-1"), expected);

    store.archive_all().await;
    assert!(store.text("orders_archive", "x-1").contains(&expected));
    store.pass_ms(2 * 3_600_000);
    assert_eq!(store.import("x-1", "cart-1").await, Ok(Imported::Present));
    assert!(store.keys("orders").is_empty(), "an archived order stays archived");
}

#[tokio::test(start_paused = true)]
async fn an_order_that_is_archived_during_its_import_is_not_written_again() {
    let store = Store::start().await;
    store.before_write(0, |tables| {
        let copy = [br#"{"version":"1","archived_ms":1,"order":"#, &document("x-1", "cart-1")[..], b"}"].concat();
        tables.put("orders_archive", "x-1", copy);
    });
    assert_eq!(store.import("x-1", "cart-1").await, Ok(Imported::Present));
    assert_eq!(store.text("orders", "x-1"), "");
}

#[tokio::test(start_paused = true)]
async fn an_import_rejects_invalid_and_conflicting_orders_and_writes_the_others() {
    let store = Store::start().await;
    let submitted = store.order_moved_through("cart-0", &[]).await;
    store.import("x-1", "cart-1").await.expect("imported");
    let shipped =
        String::from_utf8_lossy(&document("x-5", "cart-5")).replace(r#""status":"paid""#, r#""status":"shipped""#);
    let cases = [
        (Bytes::from_static(br#"{"order_id":"x-9"}"#), "missing field `business_key`"),
        (document("x-2", "cart-0"), &*submitted),
        (document("x-1", "cart-3"), "order x-1 exists with another business key"),
        (document("x/4", "cart-4"), "without braces and slashes"),
        (shipped.into(), "does not lead to its status"),
    ];
    let documents: Vec<Bytes> = cases.iter().map(|case| case.0.clone()).chain([document("x-6", "cart-6")]).collect();
    let outcomes = store.orders.import(documents).await.expect("no error of the cluster");
    let mut results = Vec::from_iter(outcomes.into_iter().map(|outcome| outcome.imported));
    assert_eq!(results.pop(), Some(Imported::Written));
    for (result, (_, expected)) in results.iter().zip(&cases) {
        assert!(matches!(result, Imported::Rejected(why) if why.contains(expected)), "{result:?}");
    }
    assert_eq!(store.keys("orders"), [&*submitted, "x-1", "x-6"]);
    assert!(!store.create(&new_order("r-3", "cart-3")).await.expect("the key is still free").duplicate);
}

#[tokio::test(start_paused = true)]
async fn an_interrupted_import_writes_an_order_with_its_business_key_or_nothing() {
    for (fault, rows, repeated) in [(Fault::Lost, 0, Imported::Written), (Fault::Unanswered, 1, Imported::Present)] {
        let store = Store::at(Level::PREVIOUS).await;
        store.fail(0, fault);
        store.import("x-1", "cart-1").await.expect_err("interrupted");
        assert_eq!((store.keys("orders").len(), store.keys(ORDER_KEYS).len()), (rows, rows));
        assert_eq!(store.import("x-1", "cart-1").await, Ok(repeated));
        assert_eq!(store.text("orders", "x-1"), document("x-1", "cart-1"));
    }
}

#[tokio::test(start_paused = true)]
async fn an_import_that_has_only_reserved_its_key_is_finished_by_a_repeat_and_not_by_a_submission() {
    let store = Store::at(Level::PREVIOUS).await;
    store.import("x-1", "cart-1").await.expect("imported");
    store.direct(|tables| tables.delete("orders", b"x-1"));

    let message = refused(store.create(&new_order("r-1", "cart-1")).await, Reason::KeyTaken);
    assert!(message.contains("trivet order import"), "{message}");
    assert_eq!(store.import("x-1", "cart-1").await, Ok(Imported::Written));
    assert_eq!(store.text("orders", "x-1"), document("x-1", "cart-1"));
}

#[tokio::test(start_paused = true)]
async fn an_order_id_can_be_the_name_of_a_field_in_a_reservation() {
    let store = Store::start().await;
    for id in ["submission", "digest"] {
        assert_eq!(store.import(id, id).await, Ok(Imported::Written));
        assert_eq!(store.create(&new_order(id, id)).await.expect("a duplicate").found.order.order_id, id);
    }
}
