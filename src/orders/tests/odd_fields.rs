//! Own fields at the limits of JSON. Each way into an order refuses such a value, or stores it so that every reader works.

use bytes::Bytes;
use trivet_base::types::{ReadLevel, Reason};
use trivet_wire::orders::checks::FIELD_DEPTH_MAX;
use trivet_wire::orders::tables::{ORDERS, ORDERS_ARCHIVE};
use trivet_wire::orders::{
    ArchiveParams, Counted, EraseParams, Imported, PageParams, ScanParams, Selection, TotalsParams, Update,
};

use super::*;

/// How a value gets into an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Way {
    Submission,
    SubmittedItem,
    Checkout,
    Update,
    Import,
    ImportedItem,
    ImportedStep,
}

const WAYS: [Way; 7] = [
    Way::Submission,
    Way::SubmittedItem,
    Way::Checkout,
    Way::Update,
    Way::Import,
    Way::ImportedItem,
    Way::ImportedStep,
];

fn nested(levels: usize) -> String {
    format!("{}1{}", "[".repeat(levels), "]".repeat(levels))
}

/// An unpaid order with a field `odd` in the place of a way.
fn document(way: Way, value: &[u8]) -> Bytes {
    let field = |place| if way == place { [br#","odd":"#, value].concat() } else { Vec::new() };
    let parts: [&[u8]; 8] = [
        br#"{"order_id":"x","business_key":"cart","user_id":"42","status":"awaiting_payment","amount":12.50,"#,
        br#""created_ms":5,"updated_ms":5,"items":[{"product_id":"a","quantity":1"#,
        &field(Way::ImportedItem),
        br#"}],"trace":[{"from":null,"to":"awaiting_payment","at_ms":5,"who":"till","request_id":"r""#,
        &field(Way::ImportedStep),
        b"}]",
        &field(Way::Import),
        b"}",
    ];
    parts.concat().into()
}

async fn is_imported(store: &Store, document: Bytes) -> bool {
    store.orders.import(vec![document]).await.expect("answered").remove(0).imported == Imported::Written
}

/// Whether the shop stores the value in the order `cart`. A refusal must write nothing.
async fn is_stored(store: &Store, way: Way, value: &str) -> bool {
    let cart = checkout("r", "cart", &[("a", 1)]);
    if way == Way::Update {
        store.create(&cart.order).await.expect("created");
    }
    let writes = store.writes();

    let fields = OwnFields::parse(&format!(r#"{{"odd":{value}}}"#)).expect("valid JSON");
    let result = match way {
        Way::Submission => store.create_with(&cart.order, &fields).await.map(drop),
        Way::SubmittedItem => {
            store.create_with(&cart.order, &OwnFields::default().with_item(0, fields)).await.map(drop)
        }
        Way::Checkout => store.checkout(&Checkout { fields, ..cart }).await.map(drop),
        Way::Update => {
            store.orders.update(&Update::new(&store.keys(ORDERS)[0], "set", "shop").setting(fields)).await.map(drop)
        }
        _ if is_imported(store, document(way, value.as_bytes())).await => Ok(()),
        _ => Err(trivet_base::types::Error::invalid("rejected")),
    };

    if let Err(error) = &result {
        assert_eq!((error.reason, store.writes()), (Reason::InvalidRequest, writes), "{way:?}: {error}");
    }
    result.is_ok()
}

/// Leads the order `cart` into the archive and erases its user. Each reader must find it on the way.
async fn assert_readable(store: &Store, value: &str, case: &str) {
    let shop = &store.orders;
    let id = shop.get_by_key("cart", ReadLevel::Linearizable).await.expect(case).body.order.order_id;
    let listed = store.list(&ListParams { user_id: "42".into(), ..ListParams::default() }).await.expect(case).body;
    assert_eq!(listed.orders.len(), 1, "{case}");
    for to in [Status::Paid, Status::Shipped, Status::Completed] {
        store.transition(&step(&id, to, to.as_str())).await.expect(case);
    }

    for table in [ORDERS, ORDERS_ARCHIVE] {
        let row = store.text(table, &id);
        assert!(row.contains(value) && serde_json::from_str::<serde_json::Value>(&row).is_ok(), "{case}");
        let mut totals = TotalsParams::of("42", ReadLevel::Linearizable);
        totals.with_archived = Some(true);
        assert_eq!(shop.totals(&totals).await.expect(case).body.stats.spent, "12.50", "{case}");

        for selection in [Selection::all().with_archived(), Selection::all().with_archived().of_user("42")] {
            let mut scan = ScanParams::default();
            scan.selection = selection.clone();
            assert_eq!(shop.count(&scan).await.expect(case).body, Counted::Complete(1), "{case}");
            assert_eq!(shop.export(&scan).await.expect(case).body.orders.len(), 1, "{case}");
            assert_eq!(shop.page(&PageParams::of(selection)).await.expect(case).body.orders.len(), 1, "{case}");
        }
        shop.archive(&ArchiveParams::default()).await.expect(case);
    }
    store.upgrade().await;
    store.keep(&[]).await;
    assert_eq!(shop.erase(&EraseParams::of("42")).await.expect(case).body.order_ids, [id], "{case}");
}

#[tokio::test(start_paused = true)]
async fn half_characters_very_deep_nesting_and_numbers_beyond_a_double_are_refused() {
    let store = Store::shop([9, 9, 9_000]).await;
    let texts = [r#""a \ud83c""#, r#"["\udf89"]"#, r#"{"\ud83c":1}"#, "1e309", "[-1e999999999999999999999]", "1e-999"];
    let long = [nested(FIELD_DEPTH_MAX + 4), nested(5_000), "9".repeat(400)];
    for value in texts.into_iter().chain(long.iter().map(String::as_str)) {
        for way in WAYS {
            assert!(!is_stored(&store, way, value).await, "{way:?}: {value}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_import_refuses_bytes_that_are_no_text() {
    let store = Store::start().await;
    for way in [Way::Import, Way::ImportedItem, Way::ImportedStep] {
        assert!(!is_imported(&store, document(way, b"\"half of \xf0\x9f\"")).await, "{way:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn values_at_the_limits_are_stored_as_they_are_written_and_hide_no_order() {
    let values =
        [r#""\ud83c\udf89 🎉""#, "[1e308,-1e-300,123456789012345678901234567890.10]", &nested(FIELD_DEPTH_MAX)];
    for (level, value) in values.into_iter().flat_map(|value| LEVELS.map(|level| (level, value))) {
        for way in WAYS {
            let case = format!("{level:?}, {way:?}: {value}");
            let store = Store::shop_at(level, [9, 9, 9_000]).await;
            assert!(is_stored(&store, way, value).await, "{case}");
            assert_readable(&store, value, &case).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_order_with_the_deepest_recorded_change_can_be_imported_again() {
    let store = Store::start().await;
    let value = nested(FIELD_DEPTH_MAX);
    assert!(!is_stored(&store, Way::Update, &nested(FIELD_DEPTH_MAX + 1)).await);
    assert!(is_stored(&store, Way::Update, &value).await);

    let other = Store::start().await;
    assert!(is_imported(&other, store.text(ORDERS, &store.keys(ORDERS)[0]).into()).await);
    assert_readable(&other, &value, "imported").await;
}
