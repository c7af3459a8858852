//! An encoded list has the same bytes as the list of parsed orders, whatever its rows contain.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Timestamp;
use trivet_wire::orders::encoded_page::FieldWriter;
use trivet_wire::orders::{ListParams, Status, listed_order};
use trivet_wire::proto::orders::v1;

use super::store::Store;
use crate::reads::encoding::{add_row, copy_row};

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

fn assert_same(row: &[u8], version: u64) {
    let mut parsed = FieldWriter::default();
    let expected = listed_order(row).map(|it| parsed.message(2, &v1::ListedOrder { order: Some(it.into()), version }));

    let mut page = FieldWriter::default();
    let added = add_row(&mut page, row, Timestamp(version));
    assert_eq!((added, page), (expected, parsed), "{}", String::from_utf8_lossy(row));
}

fn is_copied(row: &[u8]) -> bool {
    copy_row(&mut FieldWriter::default(), row, Timestamp(1)).is_some()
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
                assert_same(&edited(ORDER.as_bytes(), at, removed, inserted), 7);
            }
        }
    }

    let deep = ORDER.replace("[]", &["[".repeat(100_000), "]".repeat(100_000)].concat());
    assert_same(deep.as_bytes(), 7);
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
        edits in proptest::collection::vec((any::<Index>(), 0_usize..12, any::<Index>()), 0..3),
    ) {
        let text = ORDER.replace("paid", status.as_str()).replace("0.95", &amount).replace('ü', &user);
        let mut row = text.into_bytes();
        assert_same(&row, version);

        let inserts: Vec<&str> = INSERTS.split('|').collect();
        for (at, removed, inserted) in edits {
            row = edited(&row, at.index(row.len()), removed, inserts[inserted.index(inserts.len())]);
            assert_same(&row, version);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn written_orders_need_no_parser_and_encoded_pages_equal_parsed_ones() {
    let store = Store::start().await;
    let way = [Status::Paid, Status::Shipped, Status::Refunding];
    let mut newest_first = Vec::new();
    for steps in 0..=way.len() {
        store.pass_ms(1);
        let id = store.order_moved_through(&format!("cart-{steps}"), &way[..steps]).await;
        let row = store.text("orders", &id);
        assert!(is_copied(row.as_bytes()), "{row}");
        newest_first.insert(0, listed_order(row.as_bytes()).expect("an order"));

        if steps % 2 == 1 {
            store.direct(|tables| tables.put("orders", id, row.replacen(':', ": ", 1)));
        }
    }

    let params = ListParams { user_id: "42".to_owned(), ..ListParams::default() };
    let page = store.list(&params).await.expect("a page").body;
    assert_eq!(Vec::from_iter(page.orders.into_iter().map(|listed| listed.order)), newest_first);
}
