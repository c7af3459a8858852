//! An encoded list has the same bytes as the list of parsed orders, whatever its rows contain.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;
use trivet_wire::order_page::{EncodedOrderPage, FieldWriter};
use trivet_wire::proto::orders::v1;

use super::store::Store;
use crate::orders::encoded_list::copy_row;
use crate::orders::read::ListPage;
use crate::orders::{ListParams, Listed, Status, list_encoded};

const ORDER: &str = concat!(
    r#"{"order_id":"o","business_key":"","user_id":"ü","status":"paid","amount":100000000009.90,"items":["#,
    r#"{"product_id":"t","quantity":429496729,"price":0.95,"a":1.50},{"product_id":"","quantity":0}],"#,
    r#""created_ms":0,"updated_ms":1844674407370955161,"trace":[{"from":null,"at_ms":2},{}],"#,
    r#""a":{"z":[true,-0.1," "],"a":false},"b":[]}"#
);
/// Texts that change the meaning or the validity of a document, with `|` between them.
const INSERTS: &str = concat!(
    "| |\n|0|9|-|.|e1|,|:|\"|\\|\\n|\\u0061|{|}|[|]|a|null|",
    r#","a":1|,"":1|,"trace":1|,"price":1.00|,"quantity":1|,"status":"paid"|,"trivet_credit":1.00|,"trivet_changes":[]"#,
    r#"|,"trivet_currency":"EUR"|,"trivet_currency":1|,"trivet_no_stock":true|,"trivet_erased":true"#
);

fn encoded(listed: Listed) -> FieldWriter {
    let mut orders = FieldWriter::default();
    for listed in listed.orders {
        orders.message(2, &v1::ListedOrder { order: Some(listed.order.into()), version: listed.version.0 });
    }
    orders
}

fn assert_same(row: &[u8], version: u64, params: &ListParams) {
    let mut parsed = Listed { orders: Vec::new(), page_token: None };
    let expected = parsed.add_row(row, Timestamp(version), params);

    let mut page = EncodedOrderPage::default();
    let status = page.add_row(row, Timestamp(version), params);
    assert_eq!((status, page.orders), (expected, encoded(parsed)), "{}", String::from_utf8_lossy(row));
}

fn is_copied(row: &[u8]) -> bool {
    copy_row(&mut FieldWriter::default(), row, Timestamp(1), &ListParams::default()).is_some()
}

fn edited(row: &[u8], at: usize, removed: usize, inserted: &str) -> Vec<u8> {
    [&row[..at], inserted.as_bytes(), &row[row.len().min(at + removed)..]].concat()
}

#[test]
fn every_small_edit_of_a_row_is_encoded_as_it_is_parsed() {
    assert!(is_copied(ORDER.as_bytes()));
    for at in 0..=ORDER.len() {
        for inserted in INSERTS.split('|') {
            for removed in [0, 1] {
                assert_same(&edited(ORDER.as_bytes(), at, removed, inserted), 7, &ListParams::default());
            }
        }
    }

    let deep = ORDER.replace("[]", &["[".repeat(100_000), "]".repeat(100_000)].concat());
    assert_same(deep.as_bytes(), 7, &ListParams::default());
}

#[test]
fn an_amount_that_is_copied_in_any_form_is_found() {
    planted::assert_found(Bug::AmountCopiedAsWritten, every_small_edit_of_a_row_is_encoded_as_it_is_parsed);
}

proptest! {
    #[test]
    fn any_row_is_encoded_as_it_is_parsed(
        user in "[a-z ü{}]{0,150}|.{0,8}",
        status in select(Status::ALL.to_vec()),
        amount in r"[0-9]{1,13}\.[0-9]{2}|[0-9.]{1,4}",
        version in any::<u64>(),
        statuses in proptest::collection::vec(select(Status::ALL.to_vec()), 0..3),
        edits in proptest::collection::vec((any::<Index>(), 0_usize..12, any::<Index>()), 0..3),
    ) {
        let params = ListParams { statuses, ..ListParams::default() };
        let text = ORDER.replace("paid", status.as_str()).replace("0.95", &amount).replace('ü', &user);
        let mut row = text.into_bytes();
        assert_same(&row, version, &params);

        let inserts: Vec<&str> = INSERTS.split('|').collect();
        for (at, removed, inserted) in edits {
            row = edited(&row, at.index(row.len()), removed, inserts[inserted.index(inserts.len())]);
            assert_same(&row, version, &params);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn written_orders_need_no_parser_and_encoded_pages_equal_parsed_ones() {
    let store = Store::start().await;
    let way = [Status::Paid, Status::Shipped, Status::Refunding];
    for steps in 0..=way.len() {
        let id = store.order_moved_through(&format!("cart-{steps}"), &way[..steps]).await;
        let row = store.direct(|tables| tables.get("orders", id.as_bytes())).expect("a row");
        assert!(is_copied(&row), "{row:?}");

        let text = String::from_utf8_lossy(&row).into_owned();
        store.direct(|tables| {
            tables.put("orders_by_user", format!("{{42}}:{steps}/compact"), text.clone());
            tables.put("orders_by_user", format!("{{42}}:{steps}/spaced"), format!("{text} "));
        });
    }

    for statuses in [Vec::new(), vec![Status::Paid, Status::Refunding]] {
        let mut params = ListParams { user_id: "42".to_owned(), statuses, page_size: 3, ..ListParams::default() };
        loop {
            let parsed = store.orders.list(&params).await.expect("a page").body;
            let page = list_encoded(&store.orders, &params).await.expect("a page").body;
            assert_eq!(page.page_token, parsed.page_token);
            assert_eq!(page.orders, encoded(parsed));

            params.page_token = page.page_token;
            if params.page_token.is_none() {
                break;
            }
        }
    }
}
