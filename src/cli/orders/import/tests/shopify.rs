//! Tests the money, the times and the names of Shopify's orders.

use serde_json::{Value, json};
use trivet_client::orders::Order;

use super::exports::{documents, mapping_and_notes};
use super::{gives, read};

const HEADER: &str = "Name,Id,Email,Financial Status,Total,Refunded Amount,Created at,Paid at,Fulfilled at,Cancelled at,\
                      Lineitem quantity,Lineitem name";
const AT: &str = "2024-05-01 10:00:00 -0700";
const AT_MS: u64 = 1_714_582_800_000;

/// The only order of a file.
#[track_caller]
fn order_of(file: &str) -> Order {
    let found = read(file, "").expect("a readable file");
    let [Ok(document)] = &found[..] else { panic!("{found:?}") };
    serde_json::from_str(document).expect("an order")
}

/// The status, and what was ordered, received, refunded and kept.
fn books(order: &Order) -> String {
    let money = order.money();
    format!("{} {} {} {} {}", order.status, money.ordered, money.received, money.total_refunded, money.kept)
}

/// An order of the API over 30.00, with these fields changed.
fn api_order(changed: Value) -> String {
    let mut order = json!({
        "id": 450_789_469, "customer": {"id": 207}, "email": "Ana@example.org", "currency": "EUR",
        "financial_status": "paid", "fulfillment_status": null, "cancelled_at": null,
        "created_at": "2024-05-01T10:00:00-07:00", "updated_at": "2024-05-01T10:00:05-07:00",
        "total_price": "30.00", "current_total_price": "30.00", "refunds": [],
        "line_items": [{"sku": "tea", "product_id": 5, "quantity": 3, "current_quantity": 3, "price": "10.00"}],
    });
    order.as_object_mut().expect("an object").extend(changed.as_object().expect("an object").clone());
    order.to_string()
}

fn refunds(amount: &str, currency: &str) -> Value {
    let transaction = |status| json!({"kind": "refund", "status": status, "amount": amount, "currency": currency});
    json!([{"transactions": []}, {"transactions": [transaction("failure"), transaction("success")]}])
}

#[test]
fn the_money_of_an_exported_order_adds_up() {
    for (payment, refund, cancelled_at, expected) in [
        ("paid", "0.00", "", "paid 20.00 20.00 0.00 20.00"),
        ("partially_refunded", "5.00", "", "paid 20.00 20.00 5.00 15.00"),
        ("refunded", "20.00", AT, "refunded 20.00 20.00 20.00 0.00"),
        ("pending", "0.00", "", "awaiting_payment 20.00 0.00 0.00 0.00"),
        ("voided", "0.00", AT, "cancelled 20.00 0.00 0.00 0.00"),
        ("paid", "0.00", AT, "cancelled 20.00 20.00 0.00 20.00"),
        ("partially_refunded", "5.00", AT, "cancelled 20.00 20.00 5.00 15.00"),
    ] {
        let file = format!("{HEADER}\n#1,7,a@b.c,{payment},20.00,{refund},{AT},,,{cancelled_at},1,Tea\n");
        assert_eq!(books(&order_of(&file)), expected, "{file}");
    }
}

#[test]
fn the_latest_time_of_an_exported_order_is_its_update() {
    // In another zone, the later time sorts first as a text.
    let later = "2024-05-01 09:00:00 -0900";
    for (times, expected) in [
        (",,".to_owned(), AT_MS),
        ("2024-05-01 09:59:58 -0700,,".to_owned(), AT_MS),
        (format!("{later},,"), AT_MS + 3_600_000),
        (format!("{AT},{later},"), AT_MS + 3_600_000),
        (format!("{AT},{AT},{later}"), AT_MS + 3_600_000),
    ] {
        let file = format!("{HEADER}\n#1,7,a@b.c,paid,20,0,{AT},{times},1,Tea\n#1,,a@b.c,,,,{AT},,,,1,Cup\n");
        assert_eq!(order_of(&file).updated_ms, expected, "{file}");
        assert_eq!(documents(&file, "--map updated_ms=Created~at")[0]["updated_ms"], AT_MS);
    }
}

#[test]
fn two_exported_orders_with_one_name_are_never_merged() {
    let first = format!("#1,7,a@b.c,paid,20,0,{AT},,,,1,Tea");
    for second in [first.replace(",7,", ",8,"), first.replace(",7,", ",,").replace("10:00", "10:05")] {
        let file = format!("{HEADER}\n{first}\n{second}\n");
        for options in ["", "--omit Id", "--map items.Id=Id"] {
            gives(&file, options, "shows another order with the same name as that on line 2: rename one of them");
        }
        assert_eq!(documents(&file.replacen("#1", "#1-b", 1), "").len(), 2);
    }
}

#[test]
fn the_money_of_an_order_of_the_api_adds_up() {
    let at = "2024-05-02T10:00:00Z";
    for (payment, cancelled_at, current, refund, expected) in [
        ("paid", None, "30.00", None, "paid 30.00 30.00 0.00 30.00"),
        ("paid", None, "20.00", None, "paid 20.00 20.00 0.00 20.00"),
        ("pending", None, "30.00", None, "awaiting_payment 30.00 0.00 0.00 0.00"),
        ("partially_refunded", None, "20.00", Some("10.00"), "paid 30.00 30.00 10.00 20.00"),
        ("partially_refunded", None, "30.00", Some("4.50"), "paid 30.00 30.00 4.50 25.50"),
        ("refunded", Some(at), "0.00", Some("30.00"), "refunded 30.00 30.00 30.00 0.00"),
        ("voided", Some(at), "0.00", None, "cancelled 30.00 0.00 0.00 0.00"),
        ("paid", Some(at), "0.00", None, "cancelled 30.00 30.00 0.00 30.00"),
        ("partially_refunded", Some(at), "0.00", Some("25.00"), "cancelled 30.00 30.00 25.00 5.00"),
    ] {
        let file = api_order(json!({
            "financial_status": payment, "cancelled_at": cancelled_at, "current_total_price": current,
            "refunds": refund.map_or(json!([]), |amount| refunds(amount, "EUR")),
        }));
        assert_eq!(books(&order_of(&file)), expected, "{file}");
    }
}

#[test]
fn an_order_of_the_api_has_all_amounts_in_the_currency_of_its_buyer() {
    let yen = |amount| json!({"presentment_money": {"amount": amount, "currency_code": "JPY"}});
    let order = order_of(&api_order(json!({
        "total_price_set": yen("4800"), "current_total_price_set": yen("4800"), "refunds": refunds("800", "JPY"),
    })));
    assert_eq!((order.currency().as_deref(), &*books(&order)), (Some("JPY"), "paid 4800.00 4800.00 800.00 4000.00"));
    gives(&api_order(json!({"refunds": refunds("8", "JPY")})), "", "a refund in another currency");
}

#[test]
fn an_order_of_the_api_keeps_its_items_and_names_the_removed_pieces() {
    let item =
        |sku, quantity, left| json!({"sku": sku, "name": "Wrap", "quantity": quantity, "current_quantity": left});
    let order = order_of(&api_order(json!({"line_items": [item("tea", 3, 1), item("", 1, 0), item("cup", 2, 2)]})));
    let items = Vec::from_iter(order.items.iter().map(|item| (&*item.product_id, item.quantity)));
    assert_eq!((items, order.returned()), (vec![("tea", 3), ("Wrap", 1), ("cup", 2)], vec![2, 1, 0]));
    gives(&api_order(json!({"line_items": [item("tea", 1, 2)]})), "", "'-1' is not from 0 to the quantity 1");
}

#[test]
fn orders_of_the_api_are_recognized_in_each_wrapper_and_may_come_from_guests() {
    for form in ["@", "[@]", r#"{"orders": [@]}"#, r#"{"order": @}"#] {
        let order = order_of(&form.replace('@', &api_order(json!({"fulfillment_status": "fulfilled"}))));
        assert_eq!((&*order.user_id, order.status.as_str(), order.updated_ms), ("207", "shipped", AT_MS + 5_000));
    }
    assert_eq!(order_of(&api_order(json!({"customer": null}))).user_id, "ana@example.org");
    let guest = api_order(json!({"customer": null, "email": ""}));
    assert_eq!(order_of(&guest).user_id, "guest-450789469");

    let arguments = mapping_and_notes(&guest, &[]).0.expect("a recognized order");
    let options = Vec::from_iter(arguments.iter().map(|argument| argument.replace(' ', "~")));
    assert_eq!(read(&guest, &options.join(" ")), read(&guest, ""));
}
