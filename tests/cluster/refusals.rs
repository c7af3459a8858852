//! Orders, queues and leases refuse what a direct call would refuse, and a refusal leaves nothing behind.

use tonic::transport::Endpoint;
use trivet_base::types::{Action, Failed, Reason, RequestId, Test, Transaction};
use trivet_client::Client;
use trivet_client::queue::{NewJob, table_of_queue};
use trivet_wire::proto::orders::v1::{CreateOrderRequest, orders_client::OrdersClient};
use trivet_wire::proto::queue::v1::{self as queue, leases_client::LeasesClient, queue_client::QueueClient};
use trivet_wire::proto::v1::{TableCondition, TableOperation, TransactRequest};

use crate::harness::{Cluster, fresh_id, if_absent, now_ms, reason, refused, set};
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
    for table in ["t", "orders", "queue.closed"] {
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
    // After a timeout or a change of leaders, a client repeats a call, which then counts again. A new user tries again.
    const USERS_MAX: usize = 5;
    let cluster = Cluster::relaxed_with_table(3).await;
    let client = client(&cluster).await;
    let ways = [Way::Client, Way::Service, Way::ConditionsOnly];
    let users =
        Vec::from_iter(ways.iter().flat_map(|way| (0..USERS_MAX).map(move |number| format!("{way:?}{number}"))));
    let rules = [
        ("all", "", "2/day per user"),
        ("keys", "table = 't', ", "2/day per key"),
        ("queues", "table = 'queue.*', ", "2/h per user"),
    ];
    let rules = rules
        .map(|(name, table, limit)| format!("[{name}]\nmatch = {{ {table}user = {users:?} }}\nlimit = '{limit}'\n"));
    apply(&client, &rules.concat()).await;

    let expected = [Ok(true), Ok(true), Err("RATE_LIMITED".to_owned())];
    for (way, users) in ways.into_iter().zip(users.chunks(USERS_MAX)) {
        let mut outcomes = Vec::new();
        for user in users {
            let commit = |node| commit_with_job(&cluster, &client, way, user, node);
            outcomes = vec![commit(1).await];
            if outcomes[0].is_ok() {
                move_floors(&client, user).await;
                outcomes.extend([commit(2).await, commit(3).await]);
            }
            if outcomes == expected {
                break;
            }
        }
        assert_eq!(outcomes, expected, "{way:?}: a new queue, a moved floor, and a third call");
    }
}

/// How a caller commits a transaction with a job.
#[derive(Clone, Copy, Debug)]
enum Way {
    Client,
    Service,
    /// The rehearsal and the attempt can then have different coordinators.
    ConditionsOnly,
}

/// Commits a transaction on the key and the queue that have the name of the user. Returns whether it is applied.
async fn commit_with_job(cluster: &Cluster, client: &Client, way: Way, user: &str, node: u64) -> Result<bool, String> {
    let (id, key) = (fresh_id(), format!("j{node}"));
    let transaction = match way {
        Way::Client => {
            let request = Some(RequestId { client: id.client, sequence: id.sequence, issued_ms: id.issued_ms });
            Transaction { request, ..Default::default() }.then("t", user.to_owned(), Action::Increment { delta: 1 })
        }
        Way::ConditionsOnly => Transaction::default().when("t", user.to_owned(), Test::Absent),
        Way::Service => {
            let operations = vec![TableOperation { table: "t".into(), operation: Some(set(user, "v")) }];
            let conditions = vec![TableCondition { table: "t".into(), condition: Some(if_absent(format!("{user}-"))) }];
            let transaction = Some(TransactRequest { operations, conditions, request: Some(id) });
            let jobs = vec![queue::PutRequest { queue: user.into(), key, ..Default::default() }];
            let asked = of_user(user, queue::PutInTransactionRequest { transaction, jobs });
            let answer = QueueClient::new(cluster.bare(node)).put_in_transaction(asked).await;
            return answer.map(|answer| answer.into_inner().applied).map_err(|status| reason(&status));
        }
    };

    let client = client.on_behalf_of(user);
    let jobs = [(client.queue(user).expect("a name"), NewJob::new(key, "").priority(node as u32))];
    let answer = client.commit_with_jobs(transaction, &jobs).await;
    answer.map(|answer| answer.body.applied).map_err(|error| error.reason.as_str().to_owned())
}

/// Sets the floors of all lanes of a queue, as workers do.
async fn move_floors(client: &Client, queue: &str) {
    let table = client.table(&*table_of_queue(queue));
    for lane in 0..16 {
        table.put(format!("floor/{{{lane:x}}}"), "1").await.expect("written");
    }
}
