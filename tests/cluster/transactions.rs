//! Transactions as users see them: by the client, the command line and bare gRPC, on both ways to commit.
//!
//! The tables `a` and `b` share a carrier, so their transactions are one log entry. The table `solo` has one replica, so
//! each transaction with it has two phases.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use futures::future::join_all;
use tokio::task::JoinHandle;
use trivet_base::types::{
    Action, Error, Failed, FieldChange, FieldEdit, ReadLevel, Reason, RequestId, Test, Timestamp, Transaction,
    Versioned,
};
use trivet_client::Client;
use trivet_client::queue::{NewJob, Take};
use trivet_wire::proto::queue::v1::{self as queue, queue_client::QueueClient};
use trivet_wire::proto::v1;

use crate::harness::{Cluster, Finished, HEALTHY_WITHIN, eventually, fresh_id, if_absent, now_ms, set};
use crate::load::connect;

const VIEW: &str = "name = 'by_user'\nkind = 'rekeyed'\n[[sources]]\ntable = 'docs'\npartition_by = 'user'\n";
const RULE: &str = "[frozen]\nmatch = { table = 'solo', verb = 'write' }\nrefuse = true\n";

async fn three_tables(cluster: Cluster) -> (Cluster, Client) {
    cluster.create_hash_table("a", 2).await;
    cluster.create_hash_table("b", 1).await;
    cluster.trivet(&["table", "create", "solo", "--hash", "--replication", "1"]).ok();
    let client = connect(&cluster).await;
    (cluster, client)
}

fn add(delta: i64) -> Action {
    Action::Increment { delta }
}

fn take(count: i64) -> Action {
    Action::Add { delta: -count, min: Some(0), max: None, ttl_ms: None }
}

fn number(found: Option<Versioned>) -> i64 {
    found.map_or(0, |found| String::from_utf8_lossy(&found.value).parse().expect("a number"))
}

async fn read(client: &Client, table: &str, key: &str) -> i64 {
    number(client.table(table).get(key.to_owned()).await.expect("a read").body)
}

fn own_id(sequence: u64) -> Option<RequestId> {
    Some(RequestId { client: 7, sequence, issued_ms: now_ms() })
}

/// Runs a command whose last argument is a file with this content.
fn with_file(cluster: &Cluster, arguments: &[&str], content: &str) -> Finished {
    let path = cluster.root().join("input");
    std::fs::write(&path, content).expect("written");
    cluster.trivet(&[arguments, &[path.to_str().expect("text")]].concat())
}

#[tokio::test(flavor = "multi_thread")]
async fn transactions_are_whole_and_take_effect_once_with_one_carrier_and_with_two_phases() {
    let (cluster, client) = three_tables(Cluster::relaxed(3).await).await;
    assert_eq!(cluster.gathered("a").await, cluster.gathered("b").await);
    for other in ["b", "solo"] {
        a_transaction_takes_effect_once_or_not_at_all(&cluster, &client, other).await;
        closures_and_followers_see_only_whole_transfers(&client, other).await;
        a_job_is_put_once_although_the_floor_has_moved(&client, other).await;
    }
    an_error_of_a_closure_never_follows_from_an_inconsistent_view(&client).await;
    the_command_line_and_grpc_put_jobs_and_name_what_failed(&cluster, &client).await;
    a_repeat_is_refused_after_its_outcome_was_truncated(&cluster, &client).await;
    bad_transactions_change_nothing(&cluster, &client).await;
}

async fn a_repeat_is_refused_after_its_outcome_was_truncated(cluster: &Cluster, client: &Client) {
    let both = Transaction::default().then("emptied", "k", add(1)).then("a", "kept", add(1));
    // An id may be older than a table that replaces none.
    let repeated = Transaction { request: own_id(3), ..both.clone() };
    cluster.create_hash_table("emptied", 1).await;
    client.commit(repeated.clone()).await.expect("an outcome");
    cluster.trivet(&["table", "truncate", "emptied", "--yes"]).ok();
    eventually("the node knows the new table", || async {
        let answer = client.commit(repeated.clone()).await;
        if answer.as_ref().is_err_and(|error| error.reason == Reason::RequestExpired) { Ok(()) } else { Err(answer) }
    })
    .await;
    assert_eq!(client.commit(both).await.expect("a new request").body.integers, [Some(1), Some(2)]);
}

async fn a_transaction_takes_effect_once_or_not_at_all(cluster: &Cluster, client: &Client, other: &str) {
    let key = format!("once-{other}");
    let filling = Transaction { request: own_id(1), ..Transaction::default() };
    let filling = filling.then("a", key.clone(), add(5)).then(other, key.clone(), add(2));
    let answers = join_all((0..4).map(|_| client.commit(filling.clone()))).await;
    let outcomes: Vec<_> = answers.into_iter().map(|answer| answer.expect("an outcome").body).collect();
    assert!(outcomes.iter().all(|outcome| *outcome == outcomes[0]), "{outcomes:?}");
    assert_eq!((outcomes[0].applied, &outcomes[0].integers[..]), (true, &[Some(5), Some(2)][..]));
    for table in ["a", other] {
        let found = client.table(table).get(key.clone()).await.expect("a read").body.expect("written");
        assert_eq!(found.timestamp, outcomes[0].timestamp, "{table}");
    }
    let changed = client.commit(filling.then(other, key.clone(), add(1))).await;
    assert_eq!(changed.expect_err("the id is used").reason, Reason::RequestMismatch);

    let taking = Transaction::default().then("a", key.clone(), take(3)).then(other, key.clone(), take(3));
    for (test, failed) in [(Test::Present, Failed::Operation(1)), (Test::Absent, Failed::Condition(0))] {
        let taking = taking.clone().when(other, key.clone(), test);
        let outcome = client.commit(taking.clone()).await.expect("an outcome").body;
        assert_eq!(taking.failed(&outcome), Some(failed));
        assert_eq!(number(outcome.observed.expect("not applied").current), 2);
    }
    let beyond = v1::operation::Action::Add(v1::Add { delta: 1, max: Some(2), ..Default::default() });
    let beyond = v1::Operation { key: key.clone().into(), action: Some(beyond) };
    let request = v1::TransactRequest {
        request: Some(fresh_id()),
        conditions: vec![v1::TableCondition { table: "a".into(), condition: Some(if_absent("none")) }],
        operations: vec![on("a", set(&key, "0")), on(other, beyond)],
    };
    let response = cluster.kv(2).transact(request).await.expect("an outcome").into_inner();
    assert_eq!(response.observed.expect("not applied").operation, Some(1));
    assert_eq!((read(client, "a", &key).await, read(client, other, &key).await), (5, 2));
}

fn on(table: &str, operation: v1::Operation) -> v1::TableOperation {
    v1::TableOperation { table: table.into(), operation: Some(operation) }
}

async fn closures_and_followers_see_only_whole_transfers(client: &Client, other: &'static str) {
    const CALLERS: i64 = 3;
    const TRANSFERS: i64 = 4;
    let mut followed = client.follow_transactions(&["a", other], None).await.expect("the tables exist");
    let transfers = (0..CALLERS).map(|_| {
        let client = client.clone();
        tokio::spawn(async move {
            let mut versions = Vec::new();
            for _ in 0..TRANSFERS {
                let transfer = client.transact(|tx| async move {
                    let (from, to) = (number(tx.get("a", other).await?), number(tx.get(other, "to").await?));
                    tx.put("a", other, (from - 1).to_string());
                    tx.increment(other, "to", 1);
                    assert_eq!(number(tx.get(other, "to").await?), to + 1);
                    Ok(from + to)
                });
                let committed = transfer.await.expect("a transfer");
                let audit = client.transact(|tx| async move {
                    Ok(number(tx.get("a", other).await?) + number(tx.get(other, "to").await?))
                });
                assert_eq!((committed.value, audit.await.expect("an audit").value), (0, 0));
                versions.push(committed.version);
            }
            versions
        })
    });
    let mut versions: Vec<Timestamp> = join_all(transfers).await.into_iter().flat_map(Result::unwrap).collect();
    versions.sort_unstable();
    assert_eq!(read(client, other, "to").await, CALLERS * TRANSFERS);

    let (mut seen, deadline) = (Vec::new(), Instant::now() + HEALTHY_WITHIN);
    while seen.len() < versions.len() {
        assert!(Instant::now() < deadline, "the follower has only {seen:?} of {versions:?}");
        for group in followed.next_page().await.expect("a page").groups {
            let tables: Vec<&str> = group.changes.iter().map(|(table, _)| &**table).collect();
            assert_eq!(tables, ["a", other]);
            seen.push(group.version);
        }
    }
    assert_eq!(seen, versions);
    let mut resumed = client.follow_transactions(&["a", other], Some(versions[4])).await.expect("the tables exist");
    let mut first = None;
    while first.is_none() && Instant::now() < deadline {
        first = resumed.next_page().await.expect("a page").groups.first().map(|group| group.version);
    }
    assert_eq!(first, Some(versions[5]));
}

async fn a_job_is_put_once_although_the_floor_has_moved(client: &Client, other: &str) {
    let mails = client.queue(&format!("mails-{other}")).expect("a name");
    // The keys share a lane. Its first take raises its floor.
    let job = |key: &str| [(mails.clone(), NewJob::new(format!("{{lane}}{key}"), "body"))];
    let counting = Transaction::default().then(other, "mails", add(1));
    let take_one = || async {
        let taken = mails.take(&Take { limit: 9, lease: Duration::from_secs(600), wait: HEALTHY_WITHIN }).await;
        taken.expect("a take").into_iter().map(|job| job.key).collect::<Vec<_>>()
    };
    assert!(client.commit_with_jobs(counting.clone(), &job("1")).await.expect("an outcome").body.applied);
    assert_eq!(take_one().await, ["{lane}1"]);
    let table = client.table(format!("queue.mails-{other}"));
    let floors = table.count(trivet_base::types::ScanBounds::Prefix("floor/".into())).await.expect("a count");
    assert!(floors > 0, "the floor has not moved");

    let repeated = Transaction { request: own_id(2), ..counting.clone() };
    let first = client.commit_with_jobs(repeated.clone(), &job("2")).await.expect("an outcome").body;
    assert_eq!((first.applied, &first.integers[..]), (true, &[Some(2)][..]));
    assert_eq!(take_one().await, ["{lane}2"]);
    assert_eq!(client.commit_with_jobs(repeated, &job("2")).await.expect("an outcome").body, first);

    let known = client.commit_with_jobs(counting.clone(), &job("2")).await.expect("an outcome").body;
    assert_eq!(counting.failed(&known), Some(Failed::Operation(1)));
    let too_many = counting.then(other, "mails", take(9));
    let refused = client.commit_with_jobs(too_many.clone(), &job("3")).await.expect("an outcome").body;
    assert_eq!(too_many.failed(&refused), Some(Failed::Operation(1)));
    assert_eq!(mails.get("{lane}3").await.expect_err("not put").reason, Reason::UnknownDocument);
    assert_eq!(read(client, other, "mails").await, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_job_creates_its_queue_although_an_attempt_has_timed_out() {
    let cluster = Cluster::relaxed(1).await;
    cluster.create_hash_table("a", 1).await;
    let client = connect(&cluster).await.within(HEALTHY_WITHIN);
    assert_eq!(read(&client, "a", "mails").await, 0);
    let mails = client.queue("mails").expect("a name");
    let jobs = [(mails.clone(), NewJob::new("welcome", "body"))];

    cluster.pause(1);
    let commit = client.commit_with_jobs(Transaction::default().then("a", "mails", add(1)), &jobs);
    let outage = async {
        client.table("a").within(Duration::from_secs(3)).get("mails").await.expect_err("the node is paused");
        cluster.resume(1);
    };
    let (committed, ()) = tokio::join!(commit, outage);

    assert!(committed.expect("an outcome").body.applied);
    assert_eq!(read(&client, "a", "mails").await, 1);
    assert_eq!(mails.get("welcome").await.expect("the job").body, "body");
}

async fn an_error_of_a_closure_never_follows_from_an_inconsistent_view(client: &Client) {
    let runs = &AtomicU64::new(0);
    let result = client.transact(|tx| async move {
        let first = number(tx.get("a", "pair").await?);
        if runs.fetch_add(1, Ordering::Relaxed) == 0 {
            client.commit(Transaction::default().then("a", "pair", add(1)).then("solo", "pair", add(1))).await?;
        }
        let second = number(tx.get("solo", "pair").await?);
        tx.put("a", "pair", "99");
        Err::<(), _>(Error::invalid(format!("{first} and {second}")))
    });
    assert_eq!(result.await.expect_err("the closure fails").message, "1 and 1");
    assert_eq!((runs.load(Ordering::Relaxed), read(client, "a", "pair").await), (2, 1));
}

async fn the_command_line_and_grpc_put_jobs_and_name_what_failed(cluster: &Cluster, client: &Client) {
    let before = client.snapshot(&["a", "solo"]).await.expect("a snapshot").to_string();
    let file = r#"{"table": "a", "put": "order", "value": {"total": 2.50}}
        {"table": "solo", "increment": "seats", "max": 1}
        {"queue": "mails-b", "job": "cli"}"#;
    let id = format!("{}-first", now_ms());
    let said = with_file(cluster, &["transact", "--request-id", &id], file).ok();
    assert!(said.starts_with("applied 3 operations, version "), "{said}");
    assert_eq!(with_file(cluster, &["transact", "--request-id", &id], file).ok(), said);
    let again = with_file(cluster, &["transact"], file);
    assert_eq!((again.code, again.out.trim()), (3, "not applied: line 3: the queue mails-b already knows this job"));
    let beyond = with_file(cluster, &["transact", "-o", "json"], &file.replace("cli", "other")).json_whatever();
    assert_eq!((&beyond["observed"]["line"], &beyond["observed"]["operation"]), (&2.into(), &1.into()));

    let watch = ["watch", "a,solo", "--transactions", "--limit", "1", "-o", "json", "--after", &before];
    let group = cluster.trivet(&watch).json();
    let values: Vec<_> = group["changes"].as_array().expect("changes").iter().map(|change| &change["value"]).collect();
    assert_eq!(values, [r#"{"total":2.50}"#, "1"]);

    let operations = vec![on("solo", set("paid", "1"))];
    let request = queue::PutInTransactionRequest {
        transaction: Some(v1::TransactRequest { operations, ..Default::default() }),
        jobs: vec![queue::PutRequest { queue: "mails-b".into(), key: "grpc".into(), ..Default::default() }],
    };
    let mut queues = QueueClient::new(cluster.bare(1));
    assert!(queues.put_in_transaction(request.clone()).await.expect("an outcome").into_inner().applied);
    let known = queues.put_in_transaction(request).await.expect("an outcome").into_inner();
    assert_eq!(known.observed.expect("not applied").operation, Some(1));
}

async fn bad_transactions_change_nothing(cluster: &Cluster, client: &Client) {
    cluster.create_hash_table("docs", 1).await;
    with_file(cluster, &["view", "create"], VIEW).ok();
    client.table("solo").put("word", "seven").await.expect("written");
    let good = || Transaction::default().then("a", "untouched", add(1)).then("solo", "untouched", add(1));
    let put = |bytes: usize| Action::Put { value: vec![b'x'; bytes].into(), ttl_ms: None };
    let puts = |count, bytes| (0..count).fold(good(), |all, key: u32| all.then("b", key.to_string(), put(bytes)));
    let patch = || Action::Patch { changes: vec![FieldChange { path: "n".into(), edit: FieldEdit::Remove }] };
    for (transaction, reason, words) in [
        (Transaction::default(), Reason::BatchTooLarge, "at least one"),
        (puts(255, 1), Reason::BatchTooLarge, "at most 256"),
        (puts(4, 1 << 20), Reason::BatchTooLarge, "at most 4194304"),
        (good().then("by_user", "{u}k", put(1)), Reason::ReadOnlyTable, "view"),
        (good().when("by_user", "{u}k", Test::Absent), Reason::ReadOnlyTable, "view"),
        (Transaction::default().when("by_user", "{u}k", Test::Absent), Reason::ReadOnlyTable, "view"),
        (good().then("system", "k", put(1)), Reason::ReadOnlyTable, "system"),
        (good().then("missing", "k", put(1)), Reason::UnknownTable, "missing"),
        (good().then("solo", "word", patch()), Reason::NotADocument, ""),
        (good().then("b", "absent", patch()), Reason::NotADocument, ""),
        (good().then("solo", "word", add(1)), Reason::NotAnInteger, "integer"),
    ] {
        let error = client.commit(transaction.clone()).await.expect_err(words);
        assert!(error.reason == reason && error.message.contains(words), "{reason:?}: {error}");
        if !reason.is_verdict() && transaction.anchor().is_some() {
            let jobs = [(client.queue("never").expect("a name"), NewJob::new("job", ""))];
            assert_eq!(client.commit_with_jobs(transaction, &jobs).await.expect_err(words).reason, reason);
        }
    }
    let file = "{\"table\": \"a\", \"delete\": \"k\"}\n{\"table\": \"solo\", \"increment\": \"word\"}";
    let said = with_file(cluster, &["transact"], file).err;
    assert!(said.contains("NOT_AN_INTEGER") && said.contains("see line 2"), "{said}");
    assert_eq!(client.admin().table("queue.never").await.expect_err("no queue").reason, Reason::UnknownTable);
    let reading = client.transact(|tx| async move { tx.get("by_user", "{u}k").await }).await;
    assert_eq!(reading.expect_err("a view").reason, Reason::ReadOnlyTable);

    with_file(cluster, &["rule", "apply"], RULE).ok();
    let testing = Transaction::default().when("solo", "word", Test::Present).then("b", "probe", add(1));
    eventually("the rule refuses a write to the second table", || async {
        let probe = client.commit(testing.clone().then("solo", "probe", add(1))).await;
        probe.err().filter(|error| error.reason == Reason::RefusedByRule).ok_or("applied")
    })
    .await;
    assert!(client.commit(testing).await.expect("the rule allows reads").body.applied);
    assert_eq!((read(client, "a", "untouched").await, read(client, "solo", "untouched").await), (0, 0));
    assert_eq!(read(client, "b", "0").await, 0);
}

/// Callers that each add 1 to their own key in several tables, again and again.
struct Counting {
    stop: Arc<AtomicBool>,
    applied: Arc<AtomicU64>,
    /// Each returns how many of its transactions were applied, and how many may have been.
    callers: Vec<JoinHandle<(i64, i64)>>,
}

impl Counting {
    const CALLERS: usize = 16;

    fn start(client: &Client, tables: &'static [&'static str], name: &str) -> Counting {
        let (stop, applied) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let caller = |number| {
            let (client, stop, applied) = (client.clone(), stop.clone(), applied.clone());
            let key = format!("{name}-{number}");
            let all = tables.iter().fold(Transaction::default(), |all, table| all.then(*table, key.clone(), add(1)));
            tokio::spawn(async move {
                let (mut certain, mut open) = (0, 0);
                while !stop.load(Ordering::Relaxed) {
                    match client.commit(all.clone()).await {
                        Ok(_) => certain += 1,
                        Err(error) => {
                            assert!(error.reason != Reason::Internal, "{error}");
                            open += i64::from(error.kind().leaves_open());
                            continue;
                        }
                    }
                    applied.fetch_add(1, Ordering::Relaxed);
                }
                (certain, open)
            })
        };
        Counting { callers: (0..Counting::CALLERS).map(caller).collect(), stop, applied }
    }

    async fn advances(&self) {
        let wanted = self.applied.load(Ordering::Relaxed) + 2 * Counting::CALLERS as u64;
        let count = || async { (self.applied.load(Ordering::Relaxed) >= wanted).then_some(()).ok_or("too few") };
        eventually("transactions are applied", count).await;
    }

    /// Checks that the tables agree with each other and with the answers, and that no key is still locked.
    async fn finish(self, client: &Client, tables: &[&str], name: &str) {
        self.stop.store(true, Ordering::Relaxed);
        let counts = join_all(self.callers).await;
        let version = client.snapshot(tables).await.expect("a snapshot");
        for (caller, counted) in counts.into_iter().enumerate() {
            let (certain, open) = counted.expect("the caller ends");
            let mut found = BTreeMap::new();
            for table in tables {
                let key = format!("{name}-{caller}");
                let read = client.table(*table).get_with(key.clone(), ReadLevel::AsOf(version)).await;
                found.insert(*table, number(read.expect("a read").body));
                client.table(*table).delete(key).await.expect("no lock is left");
            }
            let first = found[tables[0]];
            let is_right = found.values().all(|sum| *sum == first) && (certain..=certain + open).contains(&first);
            assert!(is_right, "{found:?} after {certain} applied and {open} undetermined transactions");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn transactions_stay_whole_when_their_coordinator_is_killed_or_a_table_is_dropped() {
    const KILLS_MAX: usize = 5;
    let (mut cluster, client) = three_tables(Cluster::of(3).await).await;
    let (coordinator, shard) = cluster.leader("solo", "k").await;
    let counting = Counting::start(&client, &["solo", "a", "b"], "killed");
    let repeated = Transaction { request: own_id(1), ..Transaction::default() };
    let repeated = repeated.then("a", "repeated", add(1)).then("solo", "repeated", add(1));
    let first = client.commit(repeated.clone()).await.expect("an outcome").body;
    // A kill can fall between two rounds of the callers, when none holds a lock.
    let mut stuck = None;
    for _ in 0..KILLS_MAX {
        counting.advances().await;
        cluster.kill(coordinator);
        let deadline = Instant::now() + Duration::from_secs(15);
        while stuck.is_none() && Instant::now() < deadline {
            let status = cluster.cluster(cluster.some_node()).status(v1::StatusRequest {}).await;
            let findings = status.map(|status| status.into_inner().findings).unwrap_or_default();
            stuck = findings.into_iter().find(|problem| problem.code == "TRANSACTION_STUCK");
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        assert_eq!(client.commit(repeated.clone()).await.expect("a repeat needs only its first table").body, first);
        if let Some(problem) = &stuck {
            // The transaction could still commit under the old name. After the refusal, the table serves again.
            let locked = if format!("{problem:?}").contains("keys of a ") { "a" } else { "b" };
            let refusal = cluster.trivet(&["table", "rename", locked, "other"]);
            assert!(refusal.code != 0 && refusal.err.contains("waits for another shard"), "{refusal:?}");
            cluster.trivet(&["put", locked, "after-the-refusal", "1"]).ok();
        }
        cluster.start(coordinator);
        if stuck.is_some() {
            break;
        }
    }
    let stuck = format!("{:?}", stuck.expect("the status names a stuck transaction"));
    assert!(stuck.contains(&format!("shard {shard}")), "{stuck}");
    counting.advances().await;
    counting.finish(&client, &["solo", "a", "b"], "killed").await;

    let as_coordinator = Counting::start(&client, &["solo", "a", "b"], "first");
    let as_participant = Counting::start(&client, &["a", "b", "solo"], "last");
    as_coordinator.advances().await;
    as_participant.advances().await;
    cluster.trivet(&["table", "drop", "solo", "--yes"]).ok();
    tokio::join!(
        as_coordinator.finish(&client, &["a", "b"], "first"),
        as_participant.finish(&client, &["a", "b"], "last")
    );
    cluster.healthy().await;
}
