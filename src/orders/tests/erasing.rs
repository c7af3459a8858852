//! What an erasure removes and keeps, when it refuses, and its repetition after a restore.

use trivet_wire::orders::{ArchiveParams, Imported};

use super::*;

const ANA: &str = "ana@example.com";
const OWN_FIELDS: &str = r#"{"vat": 1.990, "address": {"country": "AT", "street": "Ring 1"},
    "parcels": [{"weight": 2, "to": "Ring 1"}, "Ring 1"]}"#;

/// A submission whose business key and request id name its user.
fn order_of_ana(cart: &str) -> NewOrder {
    let mut new = new_order(&format!("{ANA} {cart}"), &format!("{ANA} {cart}"));
    new.submission.user_id = ANA.to_owned();
    new
}

async fn place(store: &Store, cart: &str, own: &OwnFields, way: &[&str]) -> String {
    let id = store.create_with(&order_of_ana(cart), own).await.expect("created").found.order.order_id;
    store.lead(&id, way).await;
    id
}

/// Checks that the erasure fails and changes nothing. Returns the message.
async fn refusal(store: &Store) -> String {
    let before = store.contents();
    let error = store.erase(EraseParams::of(ANA)).await.expect_err("refused");
    assert_eq!(store.contents(), before, "{error}");
    error.message
}

#[tokio::test(start_paused = true)]
async fn an_erasure_keeps_the_money_and_the_named_fields_of_live_and_archived_orders() {
    let store = Store::with_checkouts().await;
    let own = fields(OWN_FIELDS).with_currency("EUR").with_item(0, fields(r#"{"rate": 19, "engraving": "Ring 1"}"#));
    let archived = place(&store, "first", &own, &["cancelled"]).await;
    store.orders.archive(&ArchiveParams::default()).await.expect("archived");
    let live = place(&store, "second", &own, &["paid", "shipped", "completed"]).await;
    let mut refund = Update::new(&live, "r", ANA).refunding(amount("2")).setting(fields(r#"{"pickup": "Ring 1"}"#));
    refund.note = "lost at Ring 1".to_owned();
    store.update(&refund).await.expect("refunded");

    let message = refusal(&store).await;
    assert!(message.contains("address, items.engraving, items.rate, parcels"), "{message}");
    store.keep(&["vat", "address.country", "parcels.weight", "items.rate"]).await;
    let erased = store.erase(EraseParams::of(ANA)).await.expect("erased");
    assert_eq!(
        Vec::from_iter(erased.removed_fields),
        ["address.street", "items.engraving", "parcels", "parcels.to", "pickup"]
    );

    // A provider may repeat its message at any time.
    store.update(&refund).await.expect("a repeat");
    refused(store.update(&refund.refunding(amount("3"))).await, Reason::RequestMismatch);

    for id in [&archived, &live] {
        let order = store.found(id).await.order;
        assert_eq!(
            order.own_fields().to_string(),
            r#"{"address":{"country":"AT"},"parcels":[{"weight":2}],"vat":1.990}"#
        );
        assert_eq!(order.fields.of_item(0).to_string(), r#"{"rate":19}"#);
    }
    let totals = store.totals(&erased.new_user_id.expect("a random id")).await;
    assert_eq!(
        [totals.currency, Some(totals.stats.spent), totals.total_refunded].map(Option::unwrap),
        ["EUR", "10.50", "2.00"]
    );
    assert_eq!([store.rows_with("example"), store.rows_with("Ring")].concat(), []);
}

#[tokio::test(start_paused = true)]
async fn an_erased_order_of_either_release_is_not_created_again() {
    for level in LEVELS {
        let store = Store::at(level).await;
        let id = place(&store, "cart", &OwnFields::default(), &["cancelled"]).await;
        let exported = store.text("orders", &id);
        if level == Level::PREVIOUS {
            assert!(refusal(&store).await.contains("level"));
            store.upgrade().await;
        }
        store.erase(EraseParams::of(ANA)).await.expect("erased");

        let new = order_of_ana("cart");
        refused(store.create(&new).await, Reason::KeyTaken);
        refused(store.checkout(&Checkout::of(new.clone())).await, Reason::KeyTaken);
        assert_eq!(store.orders.import(vec![exported.into()]).await.expect("answered")[0].imported, Imported::Present);
        let found = store.orders.get_by_key(&new.submission.business_key, ReadLevel::Linearizable).await;
        assert_eq!((found.expect("found").body.order.order_id, store.rows_with("example")), (id, vec![]));
    }
}

#[tokio::test(start_paused = true)]
async fn an_erasure_waits_for_open_orders_so_that_each_debit_returns_to_its_payer() {
    let store = Store::shop([9, 0, 0]).await;
    store.direct(|tables| tables.put(USER_BALANCES, ANA, "500"));
    place(&store, "closed", &OwnFields::default(), &["cancelled"]).await;
    let fields = OwnFields::default().without_stock(0).with_currency("EUR");
    let cart = Checkout { debit: amount("5"), fields, ..Checkout::of(order_of_ana("open")) };
    let id = ordered(store.checkout(&cart).await).found.order.order_id;
    store.update(&Update::new(&id, "gift", "shop").for_user("42")).await.expect("moved");

    assert!(refusal(&store).await.contains("it is awaiting_payment"));
    store.lead(&id, &["cancelled"]).await;
    refused(store.transition(&step(&id, Status::Paid, "late")).await, Reason::PreconditionFailed);
    assert!(refusal(&store).await.contains("it has a late payment"));

    store.lead(&id, &["refunding", "refunded"]).await;
    store.erase(EraseParams::of(ANA)).await.expect("erased");
    assert_eq!([ANA, "42"].map(|user| store.text(USER_BALANCES, user)), ["500", "0"]);
    assert_eq!((store.found(&id).await.order.user_id.as_str(), store.rows_with("example")), ("42", vec![]));
}

#[tokio::test(start_paused = true)]
async fn an_erasure_holds_after_a_restore_of_an_open_order_and_of_older_settings() {
    let store = Store::with_checkouts().await;
    assert_eq!(store.erase(EraseParams::again()).await, Ok(Erased::default()));
    let id = place(&store, "cart", &fields(OWN_FIELDS), &["paid"]).await;
    store.update(&Update::new(&id, "account", "shop").for_user("account@example.com")).await.expect("moved");
    let backup = store.backup();

    store.lead(&id, &["shipped", "completed"]).await;
    store.keep(&["vat"]).await;
    let new_user_id = store.erase(EraseParams::of("account@example.com")).await.expect("erased").new_user_id;
    store.restore(&backup);

    for params in [EraseParams::again().dry_run(), EraseParams::again()] {
        assert_ne!(store.rows_with("example"), []);
        assert_eq!(store.erase(params).await.expect("repeated").order_ids, std::slice::from_ref(&id));
    }
    let order = store.found(&id).await.order;
    assert_eq!((order.own_fields(), Some(order.user_id)), (fields(r#"{"vat": 1.990}"#), new_user_id));
    assert_eq!(store.rows_with("example"), []);
    assert_eq!(store.erase(EraseParams::again()).await, Ok(Erased::default()));
}
