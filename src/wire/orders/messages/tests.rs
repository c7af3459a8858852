//! What one side writes, the other one reads.

use std::time::Duration;

use trivet_base::types::ReadLevel;

use crate::orders::*;
use crate::proto::orders::v1;

const DOCUMENT: &str = concat!(
    r#"{"order_id":"o-1","business_key":"k","user_id":"ben","status":"paid","amount":10.00,"items":[{"product_id":"tea","#,
    r#""quantity":2,"price":6.25,"size":"L"},{"product_id":"post","quantity":1,"trivet_no_stock":true}],"created_ms":5,"#,
    r#""updated_ms":6,"trace":[{"from":null,"to":"awaiting_payment","at_ms":5,"who":"ana","request_id":"r"},"#,
    r#"{"from":"awaiting_payment","to":"paid","at_ms":6,"who":"till","note":"n","request_id":"p"}],"rate":1.10,"#,
    r#""trivet_changes":[{"at_ms":7,"who":"w","request_id":"u","to":"packed","refund":2.50,"fields":{"rate":1.10},"#,
    r#""user_id":"ben","former_user_id":"ana","jobs":["mails/paid"]}],"trivet_currency":"EUR","trivet_refunded":2.50,"#,
    r#""trivet_steps":{"paid":"packed"}}"#
);

fn order() -> Order {
    serde_json::from_str(DOCUMENT).expect("an order")
}

#[test]
fn an_order_keeps_its_document_and_a_listed_one_its_revision() {
    let received = Order::try_from(v1::Order::from(order())).expect("readable");
    assert_eq!(serde_json::to_string(&received).expect("JSON"), DOCUMENT);

    let listed = listed_order(DOCUMENT.as_bytes()).expect("an order");
    let received = Order::try_from(v1::Order::from(listed.clone())).expect("readable");
    assert_eq!((received.revision(), received.step()), (order().revision(), order().step()));
    assert_eq!(received, listed);
}

#[test]
fn a_node_reads_the_request_that_a_client_has_made() {
    let Order { business_key, user_id, amount, items, .. } = order();
    let submission = Submission { business_key, user_id, amount, items, created_ms: Some(5) };
    let fields = order().own_fields().with_currency("EUR");
    let jobs = vec![CheckoutJob { queue: "q".into(), body: "b".into(), delay: Duration::from_secs(3) }];
    let checkout =
        Checkout { fields, debit: amount, jobs, ..Checkout::of(NewOrder { request_id: "r".into(), submission }) };
    assert_eq!(v1::CheckoutRequest::from(&checkout).try_into(), Ok(checkout));

    let update = Update::new("o-1", "r", "w").moving_to("packed").refunding(amount).for_user("cy").if_revision(3);
    let update = update.putting(UpdateJob::new("q", "b").named("n"));
    assert_eq!(v1::UpdateOrderRequest::from(&update).try_into(), Ok(update));

    let selection = Selection::all().in_status(Status::Paid).since(1).until(2).of_user("u").live_only().at_step("s");
    let page = PageParams::of(selection.filter(["rate > 1".parse().expect("a test")])).at("token".into());
    assert_eq!(v1::ListOrdersRequest::from(&page).try_into(), Ok(page));

    for with_archived in [None, Some(false), Some(true)] {
        let totals = TotalsParams { with_archived, ..TotalsParams::of("u", ReadLevel::Any) };
        assert_eq!(v1::UserStatsRequest::from(&totals).try_into(), Ok(totals));
    }
}

#[test]
fn sums_are_read_and_written_with_two_decimal_places() {
    for (sum, written) in
        [("0", "0.00"), ("12.5", "12.50"), ("-0.05", "-0.05"), ("70000000000000", "70000000000000.00")]
    {
        assert_eq!(hundredths_of_sum(sum).map(sum_of_hundredths).as_deref(), Some(written));
    }
}
