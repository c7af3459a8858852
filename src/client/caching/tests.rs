//! Tests of `get_or_load` with a fake node that stores one key, and a wall clock that the test sets.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use futures::future::{join_all, lazy, pending};
use parking_lot::Mutex;
use tokio::sync::oneshot;
use trivet_base::runtime::{Clock, ManualClock, Task, sleep, spawn};
use trivet_base::types::{
    Action, Answer, Observed, Outcome, Reason, Request, Response, Test, Timestamp, Versioned, Write,
};

use super::entry::{CacheEntry, CachedContent};
use super::*;
use crate::fake::{Act, FakeNode, header};
use crate::tests::{fail, one_shard};
use crate::{Client, Options};

const START_MS: u64 = 1_800_000_000_000;
const MINUTE: Duration = Duration::from_secs(60);

type Got = Result<Loaded, LoadError>;

#[derive(Default)]
struct Store {
    row: Option<Versioned>,
    ttl_ms: Option<u64>,
    /// The writes so far. On a busy machine, the client may repeat one.
    outcomes: Vec<(Write, Outcome)>,
    reads: usize,
    read_error: Option<Reason>,
    write_error: Option<Reason>,
}

impl Store {
    fn answer(&mut self, request: &Request) -> Act {
        let response = match (request, self.read_error, self.write_error) {
            (Request::Write(_), _, Some(reason)) | (Request::Read(_), Some(reason), _) => return fail(reason),
            (Request::Write(write), ..) => Response::Written(Answer { header: header(1, 1), body: self.apply(write) }),
            _ => {
                self.reads += 1;
                Response::Values(vec![Answer { header: header(1, 1), body: self.row.clone() }])
            }
        };
        Act::Answer(Ok(response))
    }

    fn apply(&mut self, write: &Write) -> Outcome {
        if let Some((_, outcome)) = self.outcomes.iter().find(|(earlier, _)| earlier == write) {
            return outcome.clone();
        }
        let timestamp = Timestamp(self.outcomes.len() as u64 + 1);
        let unchanged = self.row.as_ref().map_or(Test::Absent, |row| Test::Version(row.timestamp));
        let applied = write.conditions.iter().all(|condition| condition.test == unchanged);
        match &write.operations[0].action {
            _ if !applied => {}
            Action::Put { value, ttl_ms } => {
                self.row = Some(Versioned { timestamp, value: value.clone(), expires_ms: None });
                self.ttl_ms = *ttl_ms;
            }
            _ => self.row = None,
        }
        let observed = (!applied).then(|| Observed { condition: 0, current: self.row.clone() });
        let outcome = Outcome { applied, timestamp, integers: Vec::new(), observed };
        self.outcomes.push((write.clone(), outcome.clone()));
        outcome
    }
}

struct Setup {
    node: FakeNode,
    store: Arc<Mutex<Store>>,
    clock: Clock,
    time: Arc<ManualClock>,
}

impl Setup {
    async fn new() -> (Setup, Table) {
        let store = Arc::new(Mutex::new(Store::default()));
        let served = store.clone();
        let node = FakeNode::start(move |seen| served.lock().answer(&seen.request));
        node.set_topology(one_shard(&[&node]));
        let (clock, time) = Clock::manual(START_MS);
        let setup = Setup { node, store, clock, time };
        let table = setup.another_client().await;
        (setup, table)
    }

    async fn another_client(&self) -> Table {
        let options = Options { share_reads: false, deadline: MINUTE, ..Options::default() };
        let endpoints = [self.node.address.clone()];
        Client::connect_with(&endpoints, options, self.clock.clone()).await.expect("connected").table("t")
    }

    fn text(&self) -> Option<String> {
        self.store.lock().row.as_ref().map(|row| String::from_utf8_lossy(&row.value).into_owned())
    }

    fn set_seconds(&self, seconds: u64) {
        self.time.set_wall_ms(START_MS + 1_000 * seconds);
    }

    async fn wait_for_reads(&self, reads: usize) {
        while self.store.lock().reads < reads {
            sleep(Duration::from_millis(1)).await;
        }
    }
}

/// Fresh for exactly a minute, and usable for another one.
fn exact() -> Caching {
    Caching { spread: 0.0, load_timeout: MINUTE, ..Caching::new(MINUTE) }
}

async fn get(table: &Table, loaded: Result<Option<&'static str>, &'static str>) -> Got {
    table.get_or_load("k", exact(), async move { loaded.map(|value| value.map(Bytes::from)) }).await
}

/// Starts a call, and waits until its loader runs. The sender gives the loader its result.
async fn slow_call(table: &Table) -> (Task<Got>, oneshot::Sender<Option<Bytes>>) {
    let (begin, begun) = oneshot::channel();
    let (finish, finished) = oneshot::channel();
    let loader = async move {
        begin.send(()).expect("the test waits");
        finished.await
    };
    let table = table.clone();
    let call = spawn(async move { table.get_or_load("k", exact(), loader).await });
    begun.await.expect("the loader runs");
    (call, finish)
}

/// Starts a call, and waits until it has read the key.
async fn waiting_call(setup: &Setup, table: &Table, value: &'static str) -> Task<Got> {
    let (reads, caller) = (setup.store.lock().reads, table.clone());
    let call = spawn(async move { get(&caller, Ok(Some(value))).await });
    setup.wait_for_reads(reads + 1).await;
    // A later answer on the same stream lets the call go on first.
    table.get("k").await.expect("an answer");
    call
}

#[track_caller]
fn assert_got(got: Got, value: Option<&'static str>, source: Source) {
    assert_eq!(got.expect("a result"), Loaded { value: value.map(Bytes::from), source });
}

fn reason(got: Got) -> Option<Reason> {
    match got.expect_err("an error") {
        LoadError::Trivet(error) => Some(error.reason),
        LoadError::Loader(_) => None,
    }
}

#[tokio::test(start_paused = true)]
async fn a_value_is_loaded_once_and_again_after_its_time_to_live() {
    let (setup, table) = Setup::new().await;
    assert_got(get(&table, Ok(Some("a"))).await, Some("a"), Source::Loader);
    assert_eq!(setup.text().as_deref(), Some("trivet-cache/1 value 1800000060000 0\na"));
    assert_eq!(setup.store.lock().ttl_ms, Some(120_000));
    setup.set_seconds(59);
    assert_got(get(&table, Ok(Some("b"))).await, Some("a"), Source::Cache);
    setup.set_seconds(60);
    assert_got(get(&table, Ok(Some("b"))).await, Some("b"), Source::Loader);
}

#[tokio::test(start_paused = true)]
async fn an_absent_key_is_remembered_for_its_own_time() {
    let (setup, table) = Setup::new().await;
    assert_got(get(&table, Ok(None)).await, None, Source::Loader);
    assert_got(get(&table, Ok(Some("a"))).await, None, Source::Cache);
    setup.set_seconds(30);
    let forgetful = Caching { absent_ttl: Duration::ZERO, ..exact() };
    assert_got(table.get_or_load("k", forgetful, async { Ok::<_, &str>(None) }).await, None, Source::Loader);
    assert_eq!(setup.text(), None);
}

#[tokio::test(start_paused = true)]
async fn the_callers_of_several_clients_share_one_load() {
    let (setup, table) = Setup::new().await;
    let tables = [table, setup.another_client().await, setup.another_client().await];
    let loads = Arc::new(AtomicUsize::new(0));
    let calls = (0..60).map(|number| {
        let loads = loads.clone();
        tables[number % 3].get_or_load("k", exact(), async move {
            loads.fetch_add(1, Ordering::SeqCst);
            sleep(Duration::from_millis(30)).await;
            Ok::<_, &str>(Some(Bytes::from("a")))
        })
    });
    for got in join_all(calls).await {
        assert_eq!(got.expect("a value").value, Some(Bytes::from("a")));
    }
    assert_eq!(loads.load(Ordering::SeqCst), 1);
}

#[tokio::test(start_paused = true)]
async fn a_failed_loader_leaves_the_old_value_until_that_is_too_old() {
    let (setup, table) = Setup::new().await;
    assert_eq!(get(&table, Err("down")).await.expect_err("no old value").to_string(), "the loader has failed: down");
    assert_eq!(setup.text(), None, "the claim is released");
    assert_got(get(&table, Ok(Some("a"))).await, Some("a"), Source::Loader);
    setup.set_seconds(119);
    assert_got(get(&table, Err("down")).await, Some("a"), Source::Stale);
    assert_eq!(setup.text().as_deref(), Some("trivet-cache/1 value 1800000060000 0\na"));
    assert_eq!(setup.store.lock().ttl_ms, Some(1_000));
    setup.set_seconds(120);
    assert_eq!(reason(get(&table, Err("down")).await), None);
}

#[tokio::test(start_paused = true)]
async fn a_loader_that_hangs_or_panics_has_failed() {
    let (setup, table) = Setup::new().await;
    let hasty = Caching { load_timeout: Duration::from_millis(5), ..exact() };
    let hung = table.get_or_load("k", hasty, pending::<Result<Option<Bytes>, &str>>()).await;
    assert!(hung.expect_err("a timeout").to_string().ends_with("raise load_timeout"));
    let panicking = lazy(|_| -> Result<Option<Bytes>, &str> { panic!("for a test") });
    assert_eq!(reason(table.get_or_load("k", exact(), panicking).await), None);
    assert_eq!(setup.text(), None);
}

#[tokio::test(start_paused = true)]
async fn a_load_that_began_before_a_delete_reaches_neither_the_table_nor_later_callers() {
    let (setup, table) = Setup::new().await;
    let (first, finish) = slow_call(&table).await;
    table.delete("k").await.expect("deleted");
    let later = waiting_call(&setup, &table, "new").await;
    finish.send(Some("old".into())).expect("the loader waits");
    assert_got(first.await.expect("no panic"), Some("old"), Source::Loader);
    assert_got(later.await.expect("no panic"), Some("new"), Source::Loader);
    assert_got(get(&table, Err("unused")).await, Some("new"), Source::Cache);
}

#[tokio::test(start_paused = true)]
async fn a_deleted_value_does_not_replace_a_failed_load() {
    let (setup, table) = Setup::new().await;
    assert_got(get(&table, Ok(Some("a"))).await, Some("a"), Source::Loader);
    setup.set_seconds(60);
    let (call, finish) = slow_call(&table).await;
    table.delete("k").await.expect("deleted");
    drop(finish);
    assert_eq!(reason(call.await.expect("no panic")), None);
    assert_eq!(setup.text(), None);
}

#[tokio::test(start_paused = true)]
async fn another_client_takes_over_an_expired_claim_and_keeps_its_value() {
    let (setup, table) = Setup::new().await;
    let (slow, finish) = slow_call(&table).await;
    assert_eq!(setup.text().as_deref(), Some("trivet-cache/1 empty 0 1800000060000\n"));
    setup.set_seconds(60);
    assert_got(get(&setup.another_client().await, Ok(Some("new"))).await, Some("new"), Source::Loader);
    finish.send(Some("old".into())).expect("the loader waits");
    assert_got(slow.await.expect("no panic"), Some("old"), Source::Loader);
    assert_got(get(&table, Err("unused")).await, Some("new"), Source::Cache);
}

#[tokio::test(start_paused = true)]
async fn a_claim_by_a_clock_that_is_ahead_delays_a_load_only_by_its_timeout() {
    let (_setup, table) = Setup::new().await;
    table.put("k", "trivet-cache/1 empty 0 9999999999999999999\n").await.expect("stored");
    let hasty = Caching { load_timeout: Duration::from_millis(30), ..exact() };
    assert_got(table.get_or_load("k", hasty, async { Ok::<_, &str>(None) }).await, None, Source::Loader);
}

#[tokio::test(start_paused = true)]
async fn a_load_continues_after_its_first_caller_is_cancelled() {
    let (setup, table) = Setup::new().await;
    let (first, finish) = slow_call(&table).await;
    let second = waiting_call(&setup, &table, "unused").await;
    first.abort();
    assert!(first.await.expect_err("cancelled").is_cancelled());
    finish.send(Some("a".into())).expect("the loader still waits");
    assert_eq!(second.await.expect("no panic").expect("a value").value, Some(Bytes::from("a")));
}

#[tokio::test(start_paused = true)]
async fn the_loader_answers_alone_during_an_outage() {
    let (setup, table) = Setup::new().await;
    let table = table.within(Duration::from_millis(100)).or_value("default");
    setup.store.lock().write_error = Some(Reason::NoQuorum);
    assert_got(get(&table, Ok(Some("a"))).await, Some("a"), Source::Loader);
    setup.store.lock().read_error = Some(Reason::NoQuorum);
    assert_got(get(&table, Ok(Some("b"))).await, Some("b"), Source::Loader);
    assert_eq!(setup.text(), None);
}

#[tokio::test(start_paused = true)]
async fn mistakes_are_errors_and_run_no_loader() {
    let (setup, table) = Setup::new().await;
    let bad_options = [
        Caching::new(Duration::ZERO),
        Caching::new(Duration::MAX),
        Caching { load_timeout: Duration::ZERO, ..exact() },
        Caching { spread: f64::NAN, ..exact() },
        Caching { spread: 1.5, ..exact() },
    ];
    for caching in bad_options {
        assert_eq!(
            reason(table.get_or_load("k", caching, async { Err("unused") }).await),
            Some(Reason::InvalidRequest)
        );
    }
    assert_eq!(setup.store.lock().reads, 0);
    setup.store.lock().write_error = Some(Reason::PermissionDenied);
    assert_eq!(reason(get(&table, Err("unused")).await), Some(Reason::PermissionDenied));
    setup.store.lock().write_error = None;
    table.put("k", "an order").await.expect("stored");
    assert_eq!(reason(get(&table, Err("unused")).await), Some(Reason::InvalidRequest));
    assert_eq!(setup.text().as_deref(), Some("an order"));
}

#[test]
fn lifetimes_are_spread_below_the_time_to_live() {
    let caching = Caching::new(Duration::from_secs(1));
    let drawn: BTreeSet<u64> = (0..1_000).map(|_| caching.draw_lifetime_ms(false)).collect();
    assert!(drawn.len() > 50 && drawn.iter().all(|lifetime| (900..=1_000).contains(lifetime)), "{drawn:?}");
}

#[test]
fn entries_keep_any_bytes_and_other_values_are_refused() {
    for content in [
        CachedContent::Empty,
        CachedContent::Absent,
        CachedContent::Value(Bytes::new()),
        CachedContent::Value(b"\n\xff"[..].into()),
    ] {
        let entry = CacheEntry { content, fresh_until_ms: 7, loading_until_ms: 8 };
        assert_eq!(CacheEntry::decode(&entry.encode()), Some(entry));
    }
    let lines =
        ["value 1 0", "value 1\n", "value 1 0 0\n", "value +1 0\n", "value  1\n", "absent 1 0\nx", "other 1 0\n"];
    for line in lines.into_iter().chain(["value 10000000000000000000 0\n"]) {
        assert_eq!(CacheEntry::decode(&format!("trivet-cache/1 {line}").into()), None, "{line:?}");
    }
    assert_eq!(CacheEntry::decode(&"trivet-cache/2 value 1 0\n".into()), None);
}
