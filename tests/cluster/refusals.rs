//! Orders, queues and leases refuse what a direct call would refuse, and a refusal leaves nothing behind.

use tonic::transport::Endpoint;
use trivet::client::Client;
use trivet::queue::{NewJob, table_of_queue};
use trivet::types::{Action, Failed, Reason, RequestId, Test, Transaction};
use trivet::wire::proto::orders::v1::{CreateOrderRequest, orders_client::OrdersClient};
use trivet::wire::proto::queue::v1::{self as queue, leases_client::LeasesClient, queue_client::QueueClient};
use trivet::wire::proto::v1::{self, TableCondition, TableOperation, TransactRequest};

use crate::harness::{Cluster, if_absent, now_ms, reason, refused, set};
use crate::rules::{apply, client, of_user};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn rules_see_the_address_of_the_caller_of_orders_queues_and_leases() {
    let cluster = Cluster::with_table(1).await;
    cluster.trivet(&["order", "setup"]).ok();
    cluster.create_hash_table("queue.closed", 1).await;
    let client = client(&cluster).await;
    let tables = async || client.admin().tables().await.expect("listed").len();
    let before = tables().await;
    let closed = "table = ['t', 'orders', 'queue.closed*', 'trivet.leases']";
    apply(&client, &format!("[far]\nmatch = {{ {closed}, address = '127.0.0.9' }}\nrefuse = true")).await;

    let endpoint = Endpoint::from_shared(format!("http://{}", cluster.node(1).address())).expect("an address");
    let far = endpoint.local_address(Some([127, 0, 0, 9].into())).connect_lazy();
    let job = |name: &str, priority| queue::PutRequest {
        queue: name.into(),
        key: "j".into(),
        priority,
        ..Default::default()
    };
    let with_job = |priority| {
        let operations = vec![TableOperation { table: "t".into(), operation: Some(set("k", "v")) }];
        let transaction = Some(TransactRequest { operations, ..Default::default() });
        queue::PutInTransactionRequest { transaction, jobs: vec![job("open", priority)] }
    };
    let order = CreateOrderRequest {
        request_id: "r".into(),
        business_key: "b".into(),
        user_id: "u".into(),
        amount: "5".into(),
        ..Default::default()
    };
    let lease = queue::AcquireRequest { name: "l".into(), holder: "h".into(), ..Default::default() };

    let mut queues = QueueClient::new(far.clone());
    for priority in [0, 1] {
        refused(queues.put_in_transaction(with_job(priority)).await, "REFUSED_BY_RULE");
        refused(queues.put(job("closed", priority)).await, "REFUSED_BY_RULE");
        refused(queues.put(job("closed-too", priority)).await, "REFUSED_BY_RULE");
    }
    refused(OrdersClient::new(far.clone()).create_order(order.clone()).await, "REFUSED_BY_RULE");
    refused(LeasesClient::new(far).acquire(lease).await, "REFUSED_BY_RULE");

    assert_eq!(tables().await, before);
    for table in ["t", "orders", "order_keys", "queue.closed"] {
        assert_eq!(cluster.trivet(&["scan", table, "--count"]).ok().trim(), "0", "{table}");
    }
    OrdersClient::new(cluster.bare(1)).create_order(order).await.expect("another address passes");
    QueueClient::new(cluster.bare(1)).put_in_transaction(with_job(0)).await.expect("another address passes");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_failed_transaction_creates_no_queue_and_its_repeat_gets_the_first_outcome() {
    let cluster = Cluster::with_table(1).await;
    cluster.create_hash_table("u", 1).await;
    let client = client(&cluster).await;
    client.table("u").put("word", "seven").await.expect("written");
    let jobs = [(client.queue("mails").expect("a name"), NewJob::new("j", ""))];
    let commit = async |transaction: &Transaction| {
        let answer = client.commit_with_jobs(transaction.clone(), &jobs).await;
        answer.map(|answer| transaction.failed(&answer.body)).map_err(|error| error.reason)
    };

    let named = |sequence| Transaction {
        request: Some(RequestId { client: 7, sequence, issued_ms: now_ms() }),
        ..Default::default()
    };
    let add = |delta| Action::Add { delta, min: Some(0), max: None, ttl_ms: None };
    let failing = [
        (named(1).when("u", "n", Test::Present).then("t", "n", Action::Delete), Ok(Some(Failed::Condition(0)))),
        (named(2).when("u", "n", Test::Present).then("t", "n", add(1)), Ok(Some(Failed::Condition(0)))),
        (named(3).then("t", "n", add(1)).then("u", "n", add(-1)), Ok(Some(Failed::Operation(1)))),
        (named(4).then("t", "n", add(1)).then("u", "word", add(1)), Err(Reason::NotAnInteger)),
        (Transaction::default().when("u", "word", Test::Absent), Ok(Some(Failed::Condition(0)))),
    ];
    for (transaction, expected) in &failing {
        assert_eq!(commit(transaction).await, *expected);
        assert!(client.admin().table("queue.mails").await.is_err(), "{transaction:?} has created the queue");
    }

    // After this one, the first three would hold.
    let applied = named(5).when("u", "n", Test::Absent).then("t", "n", add(1)).then("u", "n", add(1));
    for _ in 0..2 {
        assert_eq!(commit(&applied).await, Ok(None));
    }
    for (transaction, expected) in &failing {
        assert_eq!(commit(transaction).await, *expected);
    }
    assert_eq!(commit(&applied.then("t", "n", add(1))).await, Err(Reason::RequestMismatch));
    assert_eq!(cluster.trivet(&["get", "t", "n"]).ok().trim(), "1");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_transaction_with_jobs_counts_once_for_each_limit() {
    let cluster = Cluster::relaxed_with_table(3).await;
    let client = client(&cluster).await;
    let limits = [
        ("all", "", "2/day per user"),
        ("keys", "table = 't', ", "2/day per key"),
        ("queues", "table = 'queue.*', ", "2/h per user"),
    ];
    let rules = limits.map(|(name, table, limit)| {
        format!("[{name}]\nmatch = {{ {table}user = ['rust', 'grpc', 'tests'] }}\nlimit = '{limit}'\n")
    });
    apply(&client, &rules.concat()).await;

    let add = || Action::Add { delta: 1, min: Some(0), max: None, ttl_ms: None };
    for (caller, user) in (1..).zip(["rust", "grpc", "tests"]) {
        let commit = async |sequence: u64| {
            let (id, key) = (RequestId { client: caller, sequence, issued_ms: now_ms() }, format!("j{sequence}"));
            if user == "grpc" {
                let operations = vec![TableOperation { table: "t".into(), operation: Some(set(user, "v")) }];
                let conditions = vec![TableCondition { table: "t".into(), condition: Some(if_absent("none")) }];
                let request = Some(v1::RequestId { client: caller, sequence, issued_ms: id.issued_ms });
                let transaction = Some(TransactRequest { operations, conditions, request });
                let jobs = vec![queue::PutRequest { queue: user.into(), key, ..Default::default() }];
                let asked = of_user(user, queue::PutInTransactionRequest { transaction, jobs });
                let answer = QueueClient::new(cluster.bare(sequence)).put_in_transaction(asked).await;
                return answer.map(|answer| answer.into_inner().applied).map_err(|status| reason(&status));
            }

            // Without operations, the rehearsal and the attempt can have different coordinators.
            let transaction = match user {
                "rust" => Transaction { request: Some(id), ..Default::default() }.then("t", user, add()),
                _ => Transaction::default().when("t", user, Test::Absent),
            };
            let client = client.on_behalf_of(user);
            let jobs = [(client.queue(user).expect("a name"), NewJob::new(key, ""))];
            let answer = client.commit_with_jobs(transaction, &jobs).await;
            answer.map(|answer| answer.body.applied).map_err(|error| error.reason.as_str().to_owned())
        };

        assert_eq!(commit(1).await, Ok(true), "{user} creates the queue");
        move_floors(&client, user).await;
        assert_eq!(commit(2).await, Ok(true), "{user} finds that the floor has moved");
        assert_eq!(commit(3).await, Err("RATE_LIMITED".to_owned()), "{user} has made two calls");
    }
}

/// Sets the floors of all lanes of a queue, as workers do.
async fn move_floors(client: &Client, queue: &str) {
    let table = client.table(&*table_of_queue(queue));
    for lane in 0..16 {
        table.put(format!("floor/{{{lane:x}}}"), "1").await.expect("written");
    }
}
