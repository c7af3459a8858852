//! A call that has not done its work does not answer 200.

use serde_json::{Value, json};

use super::client::{JSON, ask};
use crate::harness::Cluster;

/// An erasure reads at most 16 pages of 16 rows in one part, and each order has several rows.
const ORDERS: usize = 300;

async fn call(cluster: &Cluster, method: &str, body: Value) -> (u16, Value) {
    let request = format!("POST /trivet.{method}?plain=true");
    let headers = [JSON, "trivet-timeout: 60s"];
    let reply = ask(cluster.node(1).http, &request, &headers, body.to_string().as_bytes()).await;
    (reply.status, reply.json())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unapplied_write_gives_409_or_412_with_its_response() {
    let cluster = Cluster::with_table(1).await;
    let write = async |method: &str, body: Value| {
        let (status, response) = call(&cluster, &format!("v1.Kv/{method}"), body).await;
        (status, response["applied"].as_bool())
    };

    let create = json!({
        "conditions": [{ "table": "t", "condition": { "key": "n", "ifAbsent": true } }],
        "operations": [{ "table": "t", "operation": { "key": "n", "increment": 1 } }],
    });
    assert_eq!(write("Transact", create.clone()).await, (200, Some(true)));
    assert_eq!(write("Transact", create).await, (412, Some(false)));
    assert_eq!(write("CompareAndSwap", json!({ "table": "t", "key": "n", "absent": true })).await, (412, Some(false)));
    let take = json!({ "table": "t", "key": "n", "delta": -2, "min": 0 });
    assert_eq!(write("IncrementAtLeast", take).await, (412, Some(false)));
    let add = json!({ "table": "t", "operations": [{ "key": "n", "add": { "delta": -2, "min": 0 } }] });
    assert_eq!(write("Batch", add).await, (409, Some(false)));

    let lease = json!({ "name": "l", "holder": "ana", "leaseMs": 600_000 });
    let (status, granted) = call(&cluster, "queue.v1.Leases/Acquire", lease.clone()).await;
    assert_eq!(status, 200, "{granted}");
    let (status, busy) = call(&cluster, "queue.v1.Leases/Acquire", lease).await;
    assert_eq!((status, &busy["lease"]["holder"]), (409, &json!("ana")));
    for expected in [200, 412] {
        let release = json!({ "name": "l", "token": granted["lease"]["token"] });
        assert_eq!(call(&cluster, "queue.v1.Leases/Release", release).await.0, expected);
    }

    for (body, expected) in [("first", 200), ("first", 200), ("second", 409)] {
        let job = json!({ "queue": "q", "key": "k", "body": body });
        assert_eq!(call(&cluster, "queue.v1.Queue/Put", job).await.0, expected, "{body}");
    }

    let document = ask(cluster.node(1).http, "GET /openapi.json", &[], b"").await.json();
    let responses = document["paths"]["/trivet.v1.Kv/Transact"]["post"]["responses"].as_object().expect("responses");
    assert!(responses.contains_key("409") && responses.contains_key("412"), "{responses:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_refused_checkout_gives_409_and_an_erasure_gives_200_only_at_its_end() {
    let cluster = Cluster::of(1).await;
    cluster.trivet(&["order", "setup", "--checkout", "--shards", "1"]).ok();

    let items = json!([{ "productId": "tea", "quantity": 1 }]);
    let order = json!({ "requestId": "r", "businessKey": "cart", "userId": "ana", "amount": "5", "items": items });
    let (status, short) = call(&cluster, "orders.v1.Orders/Checkout", json!({ "order": order })).await;
    assert_eq!((status, &short["shortage"]), (409, &json!({ "productId": "tea", "wanted": "1", "available": "0" })));

    let file = cluster.root().join("orders.csv");
    let lines: String = (0..ORDERS).map(|number| format!("{number},erin,completed,5,1700000000000\n")).collect();
    std::fs::write(&file, format!("order_id,user_id,status,amount,created_ms\n{lines}")).expect("written");
    cluster.trivet(&["order", "import", &file.to_string_lossy(), "--default", "items=[]"]).ok();

    // Only a very slow machine needs a second call.
    let mut request = json!({ "userId": "erin" });
    let mut erased = 0;
    loop {
        let (status, response) = call(&cluster, "orders.v1.Orders/EraseUser", request.clone()).await;
        erased += response["orderIds"].as_array().expect("a response").len();
        if status == 200 {
            break;
        }
        assert_eq!(status, 409, "{response}");
        request["pageToken"] = response["pageToken"].clone();
    }
    assert_eq!(erased, ORDERS);
}
