//! Tests `--where` and `--null` on reports that mix orders with other lines.

use serde_json::json;

use super::exports::documents;
use super::{ORDER, gives, read, read_and_count};

const REPORT: &str = "\
Type,order_id,user_id,status,created_ms,product_id,quantity,price,Weight
Payout,--,--,--,yesterday,--,--,-90,unknown
Order,1,ana,paid,1700000000,tea,2,4.50,250
Fee,1,--,--,1700900000,--,--,-0.35,none taken
Order,1,--,--,--,cup,1,3,--
";
const ONLY_ORDERS: &str = "--where doc.Type=='Order'";

#[test]
fn skipped_lines_are_counted_and_have_no_effect_on_the_orders() {
    let options = format!("{ONLY_ORDERS} --null=--");
    assert_eq!(read_and_count(REPORT, &options).map(|(found, skipped)| (found.len(), skipped)), Ok((1, 2)));

    let order = documents(REPORT, &options).remove(0);
    assert_eq!(
        json!([order["amount"], order["items"][0]["Weight"], order["items"][1]["Weight"]]),
        json!([12.0, 250, null])
    );
    assert_eq!(documents(REPORT, "--null -- --where has(doc.quantity)&&doc.quantity>0"), [order]);
    assert!(!documents(REPORT, &format!("{options} --omit Type"))[0].to_string().contains("Type"));

    gives(REPORT, ONLY_ORDERS, "line 5: user_id: '--' differs from 'ana'");
    gives(REPORT, "--null=--", "line 2: order_id is empty");
}

#[test]
fn a_condition_that_seems_wrong_imports_nothing() {
    for (condition, expected) in [
        ("doc.Kind=='Order'", "the header has no column 'Kind'"),
        ("!has(doc.Kind)", "the header has no column 'Kind'"),
        ("doc.type=='Order'", "--where: the file has no column 'type': write 'Type'"),
        ("Type=Order", "--where reads no column"),
        ("doc.Type=='Order'&&", "--where: "),
        ("doc.Type=='order'", "--where keeps nothing, and skips 4 lines"),
        ("doc.Type", "line 2: --where: the result is neither true nor false"),
        // The order would lose its second item.
        ("doc.Type=='Order'&&doc.status=='paid'", "line 5: --where: the condition reads an empty value"),
    ] {
        let found = read(REPORT, &format!("--null=-- --where {condition}"));
        assert!(found.as_ref().is_err_and(|why| why.contains(expected)), "{condition}: {found:?}");
    }
    gives(&format!("{REPORT}Fee,1"), &format!("{ONLY_ORDERS} --null=--"), "line 6: the row has 2 fields");
}

#[test]
fn a_condition_selects_json_documents_and_leaves_them_unchanged() {
    let file = format!("{{\"fee\":0.35,\"product_id\":\"p\"}}\n{ORDER}\n");
    assert_eq!(read_and_count(&file, "--where !has(doc.fee)"), Ok((vec![Ok(ORDER.to_owned())], 1)));
    gives(ORDER, "--where !has(doc.fees)", "--where reads 'fees', which no line of the file has");
    gives(&file, "--null=--", "--null needs a CSV file");
}

#[test]
fn the_items_of_a_skipped_order_are_skipped_with_it() {
    let orders =
        "Type,order_id,user_id,status,created_ms\nFee,1,,,\nOrder,1,u,paid,1700000000\nQuote,2,,,\nPayout,,,,\n";
    let items = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&items, "order_id,product_id,quantity,price\n2,p,1,1\n1,p,1,5\n2,q,x,1\n3,p,1,1\n")
        .expect("written");

    let options = format!("{ONLY_ORDERS} --items {}", items.path().display());
    let (found, skipped) = read_and_count(orders, &options).expect("readable files");
    assert_eq!(skipped, 5);
    let [Ok(order), Err(orphan)] = &found[..] else { panic!("{found:?}") };
    assert!(order.contains(r#""amount":5.00"#) && orphan.contains("no order has this id"), "{found:?}");
}

#[test]
fn a_refund_line_does_not_count_as_a_second_sale() {
    let report = "order_id,user_id,status,created_ms,product_id,quantity,price\n1,ana,paid,1700000000,tea,2,4.50\n";
    gives(
        &format!("{report}1,ana,paid,1700000000,tea,1,-4.50\n"),
        "",
        "negative money for the product that line 2 sells",
    );
    assert_eq!(documents(&format!("{report}1,ana,paid,1700000000,voucher,1,-4.50\n"), "")[0]["amount"], json!(4.5));
}
