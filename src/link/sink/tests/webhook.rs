//! Tests of the sink for webhooks.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;

use parking_lot::Mutex;

use super::server::{Reply, Request, Server, serve, tls};
use super::*;

fn setup(server: &Server, more: &str) -> Setup {
    Setup::new(&format!("url = '{}/{SECRET}?{SECRET}'\nallow_http = true\nsecret_file = 'secret'\n{more}", server.url))
}

fn versions(request: &Request) -> Vec<u64> {
    serde_json::from_slice::<Value>(&request.body).unwrap()["records"].as_array().unwrap().iter().map(version).collect()
}

async fn send(setup: &Setup, records: Vec<Record>) -> Result<Sent, Failure> {
    soon(setup.resumed(0).await.send(&records, &at(records.len() as u64))).await
}

/// A receiver that answers with these statuses, and then accepts all requests.
async fn scripted(statuses: Vec<u16>) -> Server {
    let mut statuses = statuses.into_iter();
    serve(None, move |_| Reply::Status(statuses.next().unwrap_or(200))).await
}

#[tokio::test]
async fn requests_carry_the_current_token_and_a_signature_with_the_current_secret() {
    let server = scripted(vec![]).await;
    let mut setup = setup(&server, "token_file = 'token'");
    setup.context.clock = Clock::manual(1_700_000_000_999).0;
    let mut sink = setup.resumed(0).await;
    // `openssl dgst -sha256 -hmac` computes the same signatures.
    for (secret, signature) in [
        ("one\n", "sha256=2b2924354823bcace22c0b901c629f568d915ccdb8c282908302a30c84403f06"),
        ("two\r\n", "sha256=5d134f4fd4de1d2546c6b4cb195b66aeb4451c66b4d6a404fe507c5ff41dbac7"),
    ] {
        setup.write("secret", secret);
        setup.write("token", secret);
        assert_eq!(soon(sink.send(&[Record::SweepBegin(Timestamp(7))], &at(1))).await, DELIVERED);
        let request = server.requests.lock().pop().unwrap();
        assert!(request.head.starts_with("POST /hunter2?hunter2 "));
        assert_eq!(request.body, br#"{"link":"out","records":[{"type":"sweep_begin","table":"t","version":"7"}]}"#);
        assert_eq!(
            ["content-type", "trivet-timestamp", "trivet-signature", "authorization"].map(|name| request.header(name)),
            ["application/json", "1700000000", signature, &format!("Bearer {}", secret.trim())].map(Some)
        );
    }
}

#[tokio::test]
async fn requests_have_a_standard_signature_for_each_secret() {
    let server = scripted(vec![500]).await;
    let mut setup = setup(&server, "second_secret_file = 'second'");
    setup.context.clock = Clock::manual(1_700_000_000_999).0;
    setup.write("secret", "whsec_b2xkIHNlY3JldA==\n");
    setup.write("second", "no base64\n");
    for version in [7, 8] {
        assert_eq!(send(&setup, vec![Record::SweepBegin(Timestamp(version))]).await, DELIVERED);
    }

    // The Python package standardwebhooks computes the same signatures.
    let requests = server.requests.lock();
    let signatures = "v1,Ut8zO9GHHfk8AMz69qE1NuFhUIi4CZ5Dj9bsZcoyqzI= v1,WQeiLEA80llrndbIWUL+iP9vMUQPx9ZIfmkbr8IOXd0=";
    assert_eq!(
        ["webhook-id", "webhook-timestamp", "webhook-signature"].map(|name| requests[0].header(name)),
        ["msg_5a3dc27a0b51e68118dd8a0ab96a1904", "1700000000", signatures].map(Some)
    );
    let ids: Vec<_> = requests.iter().map(|request| request.header("webhook-id")).collect();
    assert!(ids[0] == ids[1] && ids[1] != ids[2], "only a repetition has the same id");
}

#[tokio::test]
async fn batch_rows_limits_each_request() {
    let server = scripted(vec![]).await;
    let mut setup = setup(&server, "");
    setup.context.link.to.batch_rows = Some(7);
    assert_eq!(send(&setup, rows(0..200, 1)).await, DELIVERED);
    let sizes: Vec<usize> = server.requests.lock().iter().map(|request| versions(request).len()).collect();
    assert_eq!((sizes.iter().max(), sizes.iter().sum()), (Some(&7), 200));
}

#[tokio::test]
async fn batches_shrink_to_what_the_receiver_accepts_and_grow_again() {
    for status in [413, 504] {
        let limit = Arc::new(Mutex::new(100));
        let shared = limit.clone();
        let reply =
            move |request: &Request| Reply::Status(if versions(request).len() > *shared.lock() { status } else { 200 });
        let server = serve(None, reply).await;
        let setup = setup(&server, "");
        let mut sink = setup.resumed(0).await;
        let records = rows(1_000..1_400, 1);
        let mut sizes = async |calls: usize| {
            for _ in 0..calls {
                assert_eq!(soon(sink.send(&records, &at(400))).await, DELIVERED);
            }
            Vec::from_iter(server.requests.lock().drain(..).map(|request| versions(&request).len()))
        };

        let (accepted, failed): (Vec<usize>, Vec<usize>) = sizes(20).await.into_iter().partition(|size| *size <= 100);
        assert_eq!(accepted.iter().sum::<usize>(), 20 * 400);
        assert!(failed.iter().filter(|size| **size < 400).count() <= 7, "the sink remembers the size: {failed:?}");

        *limit.lock() = 400;
        assert!(sizes(25).await.iter().any(|size| *size > 150), "{status}");
    }
}

#[tokio::test]
async fn sporadic_failures_do_not_shrink_batches() {
    let server = scripted([502, 200, 503, 503, 200].repeat(3)).await;
    let setup = setup(&server, "");
    let mut sink = setup.resumed(0).await;
    for _ in 0..6 {
        assert_eq!(soon(sink.send(&rows(0..100, 1), &at(100))).await, DELIVERED);
    }
    let sizes: Vec<usize> = server.requests.lock().iter().map(|request| versions(request).len()).collect();
    assert_eq!(sizes, [100; 15]);
}

#[tokio::test]
async fn batches_are_bounded_and_small_calls_need_few_requests() {
    let server = scripted(vec![]).await;
    let setup = setup(&server, "");
    for (count, bytes, expected) in
        [(0, 1, 0..=0), (500, 1, 1..=1), (4_500, 1, 9..=16), (2, 524_280, 2..=2), (1, 1 << 20, 1..=1)]
    {
        assert_eq!(send(&setup, rows(0..count, bytes)).await, DELIVERED);
        let sizes: Vec<usize> = server.requests.lock().drain(..).map(|request| versions(&request).len()).collect();
        assert!(expected.contains(&sizes.len()) && sizes.iter().all(|size| *size <= 500), "{sizes:?}");
        assert_eq!(sizes.iter().sum::<usize>() as u64, count);
    }
}

#[tokio::test]
async fn only_bad_rows_are_refused_and_keys_keep_their_order_under_failures() {
    let bad = [(0, 400), (1, 413), (700, 422), (1_199, 400)];
    let accepted = Arc::new(Mutex::new(Vec::new()));
    let mut count = 0;
    let shared = accepted.clone();
    let reply = move |request: &Request| {
        count += 1;
        let versions = versions(request);
        match (count, bad.iter().find(|(version, _)| versions.contains(version))) {
            (2, _) => Reply::Close,
            (10 | 20 | 30 | 40, _) => Reply::Status([307, 401, 429, 500][count / 10 - 1]),
            (_, Some((_, status))) => Reply::Status(*status),
            (_, None) => {
                shared.lock().extend(versions);
                Reply::Status(202)
            }
        }
    };
    let sent = send(&setup(&serve(None, reply).await, ""), rows(0..1_200, 1)).await;
    let Ok(Sent::Delivered(refused)) = sent else { panic!("{sent:?}") };
    assert_eq!(refused.iter().map(|row| row.index as u64).collect::<Vec<_>>(), bad.map(|(version, _)| version));
    assert_eq!(refused[0].reason, "the receiver answered 400 Bad Request");
    let mut newest = BTreeMap::new();
    assert!(accepted.lock().iter().all(|&version| newest.insert(version % 97, version) < Some(version)));
    assert_eq!(accepted.lock().len(), 1_200 - bad.len());
}

#[tokio::test]
async fn a_receiver_that_refuses_everything_causes_no_dead_letter_whenever_it_is_repaired() {
    for refusals in 1..=6 {
        let setup = setup(&scripted(vec![400; refusals]).await, "");
        assert_eq!(send(&setup, rows(0..2, 1)).await, DELIVERED, "{refusals}");
        assert_eq!(setup.context.error.get().is_some_and(|failure| failure.text.contains("empty list")), refusals > 2);
    }
}

#[tokio::test]
async fn a_refused_marker_stops_the_link() {
    let setup = setup(&scripted(vec![422, 200, 422]).await, "");
    assert_stops(send(&setup, vec![Record::SweepEnd(Timestamp(1))]).await, "trivet link resume out");
}

#[tokio::test]
async fn one_lane_probes_a_receiver_that_is_down() {
    let status = Arc::new(Mutex::new(503));
    let shared = status.clone();
    let server = serve(None, move |_| Reply::Status(*shared.lock())).await;
    let setup = setup(&server, "");
    let mut call = pin!(send(&setup, rows(0..3_500, 1)));
    let ends_with_probes = || {
        let requests = server.requests.lock();
        let is_same_lane = |pair: &[Request]| versions(&pair[0])[0] == versions(&pair[1])[0];
        requests.len() > 8 && requests.windows(2).rev().take(3).all(is_same_lane)
    };
    until(&mut call, ends_with_probes).await;
    assert!(server.requests.lock().len() <= 16, "eight lanes, four retries before the fifth failure, four probes");
    *status.lock() = 200;
    assert_eq!(call.await, DELIVERED);
}

#[tokio::test]
async fn the_sink_waits_as_long_as_the_receiver_requests() {
    let mut first = Some(Reply::Full(429, "Retry-After: 200\r\n", Vec::new()));
    let server = serve(None, move |_| first.take().unwrap_or(Reply::Status(200))).await;
    let setup = setup(&server, "");
    let mut sink = setup.open();
    let records = rows(0..1, 1);
    let after = at(1);
    let mut call = sink.send(&records, &after);
    setup.until_error(&mut call, "429").await;
    tokio::time::pause();
    assert_eq!(timeout(Duration::from_secs(150), &mut call).await, None);
    assert_eq!(server.requests.lock().len(), 1);
    sleep(Duration::from_secs(50)).await;
    tokio::time::resume();
    assert_eq!(soon(call).await, DELIVERED);
}

#[tokio::test]
async fn the_check_posts_once_and_says_what_to_correct() {
    for (status, words) in [(307, "no redirect"), (400, "empty list"), (401, "`token_file`"), (599, "answered 599:")] {
        let server = scripted(vec![status]).await;
        setup(&server, "").assert_check_says(words).await;
        assert_eq!(server.requests.lock().iter().map(|it| versions(it).len()).collect::<Vec<_>>(), [0]);
    }
    setup(&serve(None, |_| Reply::Close).await, "").assert_check_says("cannot reach the receiver").await;
    setup(&serve(None, |_| Reply::Silence).await, "timeout = '20ms'").assert_check_says("timed out").await;
    let setup = setup(&serve(None, |_| Reply::Endless).await, "token_file = 'hunter2'\ntimeout = '10m'");
    setup.assert_check_says("cannot use `token_file`").await;
    for (token, words) in [("\n", "is empty"), ("hunter2\n\n", "line break")] {
        setup.write(SECRET, token);
        setup.assert_check_says(words).await;
    }
    setup.write(SECRET, "token");
    assert_eq!(setup.check().await, Ok(()), "an endless response is not read to its end");
}

#[tokio::test]
async fn tls_verifies_the_authority_and_the_name() {
    let (right, right_pem) = tls("127.0.0.1");
    let (other, other_pem) = tls("other.invalid");
    let misnamed = setup(&serve(Some(other), |_| Reply::Status(200)).await, "ca_file = 'ca'");
    misnamed.write("ca", &other_pem);
    misnamed.assert_check_says("another name").await;
    let server = serve(Some(right), |_| Reply::Status(200)).await;
    setup(&server, "").assert_check_says("set `ca_file`").await;
    let setup = setup(&server, "ca_file = 'ca'");
    for (ca, words) in [(SECRET, "no usable certificate"), (&other_pem, "`ca_file`")] {
        setup.write("ca", ca);
        setup.assert_check_says(words).await;
    }
    setup.write("ca", &right_pem);
    assert_eq!(setup.check().await, Ok(()));
    assert_eq!(server.requests.lock().len(), 1);
}
