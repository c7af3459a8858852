//! Tests of the gRPC port with a fake node.

use futures::StreamExt;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::transport::Channel;
use tonic::{Code, Request};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;
use tonic_types::StatusExt;
use trivet_base::types::Reason;
use trivet_wire::error_of_status;
use trivet_wire::proto::v1::kv_client::KvClient;

use super::*;
use crate::service::testing::{self, Gate, ROWS};

async fn open(entry_point: EntryPoint) -> (Grpc, Channel) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let grpc = Grpc::serve(listener, entry_point, Limits::default(), Clock::system()).await.expect("it serves");
    let channel = Channel::from_shared(format!("http://{}", grpc.address())).expect("an address");
    let channel = channel.connect().await.expect("it accepts");
    (grpc, channel)
}

async fn gated() -> (Grpc, KvClient<Channel>, Arc<Gate>) {
    let (entry_point, gate) = testing::gated_node();
    let (grpc, channel) = open(entry_point).await;
    (grpc, KvClient::new(channel), gate)
}

fn get(key: &str) -> v1::GetRequest {
    v1::GetRequest { table: "t".into(), key: key.to_owned().into(), ..Default::default() }
}

fn soon() -> Instant {
    Clock::system().now() + Duration::from_secs(60)
}

#[tokio::test]
async fn unary_calls_are_answered_or_refused_with_a_reason() {
    let (grpc, channel) = open(testing::echo_node()).await;
    let mut kv = KvClient::new(channel).max_encoding_message_size(64 << 20);
    let answer = kv.get(get("k")).await.expect("an answer").into_inner();
    assert_eq!(answer.found.expect("a value").value, "k");
    assert_eq!(answer.header.expect("a header").node, 1);
    let put = |value: usize| v1::PutRequest {
        table: "t".into(),
        key: "k".into(),
        value: vec![0; value].into(),
        ..Default::default()
    };
    assert!(kv.put(put(1 << 20)).await.expect("an answer").into_inner().applied);

    let reason = |status: tonic::Status| error_of_status(&status, true).reason;
    assert_eq!(reason(kv.get(get("")).await.expect_err("refused")), Reason::EmptyKey);
    assert_eq!(reason(kv.put(put((1 << 20) + 1)).await.expect_err("refused")), Reason::ValueTooLarge);
    let flood = kv.put(put(20 << 20)).await.expect_err("too long");
    assert_eq!((flood.code(), reason(flood)), (Code::InvalidArgument, Reason::BatchTooLarge));
    assert!(kv.get(get("k")).await.is_ok(), "the connection still works");
    grpc.close(soon()).await;
}

#[tokio::test]
async fn messages_refused_by_the_grpc_library_get_an_error_with_a_trivet_reason() {
    let (grpc, channel) = open(testing::echo_node()).await;
    // Sends a message of the wrong type to a method.
    let send = async |path: &'static str| {
        let mut client = tonic::client::Grpc::new(channel.clone());
        client.ready().await.expect("open");
        let codec = tonic_prost::ProstCodec::<v1::RequestId, v1::GetResponse>::default();
        let message = v1::RequestId { client: 1, ..Default::default() };
        let path = path.parse().expect("a path");
        client.unary(Request::new(message), path, codec).await.expect_err("refused")
    };
    // The first field of a `GetRequest` is a string, but here it is a number.
    let malformed = send("/trivet.v1.Kv/Get").await;
    let no_method = send("/trivet.v1.Kv/Explode").await;
    let no_service = send("/other.Service/Call").await;
    for (status, code) in
        [(&malformed, Code::InvalidArgument), (&no_method, Code::Unimplemented), (&no_service, Code::Unimplemented)]
    {
        assert_eq!(status.code(), code, "{status:?}");
        let info = status.get_details_error_info().expect("an ErrorInfo");
        assert_eq!((info.reason.as_str(), info.domain.as_str()), ("INVALID_REQUEST", "trivet"));
        assert!(!status.message().is_empty());
    }
    assert!(malformed.message().contains("cannot be read"), "{malformed:?}");

    let mut kv = KvClient::new(channel);
    let (sender, receiver) = futures::channel::mpsc::unbounded();
    let mut answers = kv.pipeline(receiver).await.expect("a stream").into_inner();
    let flood = v1::GetRequest { key: vec![0; 2 * wire::REQUEST_BYTES_MAX].into(), ..get("k") };
    let call = v1::Call { id: 1, call: Some(v1::call::Call::Get(flood)), ..Default::default() };
    sender.unbounded_send(v1::PipelineRequest { calls: vec![call] }).expect("open");
    let flood = answers.message().await.expect_err("too long");
    assert_eq!(error_of_status(&flood, true).reason, Reason::BatchTooLarge, "{flood:?}");
    grpc.close(soon()).await;
}

#[tokio::test]
async fn a_scan_stream_returns_all_rows_up_to_the_row_limit() {
    let (grpc, channel) = open(testing::echo_node()).await;
    let mut kv = KvClient::new(channel);
    let mut rows = async |limit: u64| {
        let question = v1::ScanRequest { table: "t".into(), limit, ..Default::default() };
        let mut pages = kv.scan(question).await.expect("pages").into_inner();
        let mut keys = Vec::new();
        let mut last = None;
        while let Some(page) = pages.message().await.expect("no failure") {
            keys.extend(page.rows.into_iter().map(|row| String::from_utf8_lossy(&row.key).into_owned()));
            last = page.cursor;
        }
        (keys, last)
    };
    let all: Vec<_> = (0..ROWS).map(|n| n.to_string()).collect();
    assert_eq!(rows(0).await, (all.clone(), None));
    assert_eq!(rows(99).await, (all.clone(), None));
    assert_eq!(rows(4).await, (all[..4].to_vec(), Some("4".into())), "the scan can continue from the cursor");
    let unnamed = kv.scan(v1::ScanRequest::default()).await.expect_err("no table");
    assert_eq!(unnamed.code(), Code::InvalidArgument);
    grpc.close(soon()).await;
}

/// The margin is only 10 ms, so the test uses paused time, and therefore no socket.
#[tokio::test(start_paused = true)]
async fn the_server_ends_a_call_before_its_client_times_out() {
    let (entry_point, gate) = testing::gated_node();
    let clock = Clock::system();
    let timeout = Duration::from_millis(200);
    let kv = Kv::new(Library::new(Edge::new(entry_point, Limits::default(), clock.clone())));
    let mut request = Request::new(get("slow"));
    request.set_timeout(timeout);
    let started = clock.now();
    let status = v1::kv_server::Kv::get(&kv, request).await.expect_err("the gate stays closed");
    assert_eq!((error_of_status(&status, true).reason, gate.inside()), (Reason::DeadlineExceeded, 1));
    let waited = clock.now() - started;
    assert!(timeout / 2 < waited && waited < timeout, "the call ended after {waited:?}");
}

#[tokio::test]
async fn the_grpc_port_serves_health_checks_and_reflection() {
    let (grpc, channel) = open(testing::echo_node()).await;
    let mut health = HealthClient::new(channel.clone());
    for (serving, expected) in [(None, 2), (Some(true), 1), (Some(false), 2)] {
        if let Some(serving) = serving {
            grpc.set_serving(serving).await;
        }
        for service in ["", "trivet.v1.Kv", "trivet.v1.View", "trivet.v1.Cluster", "trivet.orders.v1.Orders"] {
            let question = HealthCheckRequest { service: service.into() };
            let answer = health.check(question).await.expect("known").into_inner();
            assert_eq!(answer.status, expected, "{service}");
        }
    }
    macro_rules! services {
        ($version:ident) => {{
            use tonic_reflection::pb::$version as pb;
            let mut client = pb::server_reflection_client::ServerReflectionClient::new(channel.clone());
            let question = pb::ServerReflectionRequest {
                host: String::new(),
                message_request: Some(pb::server_reflection_request::MessageRequest::ListServices(String::new())),
            };
            let answers = client.server_reflection_info(futures::stream::iter([question])).await.expect("served");
            let answer = answers.into_inner().message().await.expect("no failure").expect("an answer");
            let Some(pb::server_reflection_response::MessageResponse::ListServicesResponse(list)) =
                answer.message_response
            else {
                panic!("a list")
            };
            list.service.into_iter().map(|service| service.name).collect::<Vec<_>>()
        }};
    }
    for names in [services!(v1), services!(v1alpha)] {
        let ours =
            ["trivet.v1.Kv", "trivet.v1.Table", "trivet.v1.View", "trivet.v1.Cluster", "trivet.orders.v1.Orders"];
        for name in ours.into_iter().chain(["grpc.health.v1.Health"]) {
            assert!(names.iter().any(|listed| listed == name), "{name} is missing in {names:?}");
        }
        assert!(!names.iter().any(|listed| listed.contains("internal")), "{names:?}");
    }
    grpc.close(soon()).await;
}

#[tokio::test]
async fn invalid_connections_do_not_affect_other_clients() {
    let (grpc, channel) = open(testing::echo_node()).await;
    let mut stranger = TcpStream::connect(grpc.address()).await.expect("it listens");
    stranger.write_all(b"GET /metrics HTTP/1.1\r\nhost: x\r\n\r\n").await.expect("it reads");
    let mut received = String::new();
    stranger.read_to_string(&mut received).await.expect("text");
    assert!(received.starts_with("HTTP/1.1 400 "), "{received}");
    // This connection starts correctly and then sends garbage.
    let mut garbler = TcpStream::connect(grpc.address()).await.expect("it listens");
    garbler.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n").await.expect("it reads");
    garbler.write_all(&[0xab; 9_000]).await.expect("it reads");
    let mut rest = Vec::new();
    let _ = garbler.read_to_end(&mut rest).await;
    assert!(KvClient::new(channel).get(get("k")).await.is_ok());
    grpc.close(soon()).await;
}

#[tokio::test]
async fn a_client_that_sends_an_authority_with_several_addresses_is_served() {
    let (grpc, _) = open(testing::echo_node()).await;
    let mut client = TcpStream::connect(grpc.address()).await.expect("it listens");
    // The preface, an empty SETTINGS frame, and a HEADERS frame with a call to the path `/`, which also ends the
    // stream.
    let mut block = vec![0x83, 0x86, 0x84, 0x41, 17];
    block.extend_from_slice(b"10.0.0.1:1,b.c:22");
    let mut hello = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0".to_vec();
    hello.extend_from_slice(&[0, 0, block.len() as u8, 1, 5, 0, 0, 0, 1]);
    hello.extend_from_slice(&block);
    client.write_all(&hello).await.expect("it reads");
    let answered = loop {
        let mut head = [0; 9];
        client.read_exact(&mut head).await.expect("a frame");
        let mut payload = vec![0; usize::from(head[1]) << 8 | usize::from(head[2])];
        client.read_exact(&mut payload).await.expect("all of it");
        // The first frame of the stream is either the headers of a response or a reset.
        if head[5..] == [0, 0, 0, 1] {
            break head[3];
        }
    };
    assert_eq!(answered, 1);
    grpc.close(soon()).await;
}

#[tokio::test]
async fn a_pipelined_stream_may_answer_out_of_order_and_ends_when_the_client_closes_it() {
    let (grpc, mut kv, gate) = gated().await;
    let (sender, receiver) = futures::channel::mpsc::unbounded();
    let mut answers = kv.pipeline(receiver).await.expect("a stream").into_inner();
    let call = |id, key: &str| v1::Call { id, call: Some(v1::call::Call::Get(get(key))), ..Default::default() };
    let send = |calls| sender.unbounded_send(v1::PipelineRequest { calls }).expect("open");
    send(vec![call(1, "slow"), call(2, "quick")]);
    assert_eq!(answers.message().await.expect("no failure").expect("an answer").answers[0].id, 2);
    gate.open();
    assert_eq!(answers.message().await.expect("no failure").expect("an answer").answers[0].id, 1);
    drop(sender);
    assert!(answers.message().await.expect("a clean end").is_none());
    grpc.close(soon()).await;
}

#[tokio::test]
async fn calls_that_expire_while_the_node_pauses_do_not_close_their_connection() {
    let (grpc, _) = open(testing::echo_node()).await;
    let mut bytes = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0".to_vec();
    let last = 1_001_u32;
    for stream in (1..=last).step_by(2) {
        // A HEADERS frame with a call to the path `/`. All calls but the last are cancelled by RST_STREAM.
        bytes.extend([&[0, 0, 3, 1, 5][..], &stream.to_be_bytes(), &[0x83, 0x86, 0x84]].concat());
        if stream != last {
            bytes.extend([&[0, 0, 4, 3, 0][..], &stream.to_be_bytes(), &[0, 0, 0, 8]].concat());
        }
    }
    let mut client = TcpStream::connect(grpc.address()).await.expect("it listens");
    client.write_all(&bytes).await.expect("it reads");
    loop {
        let mut head = [0; 9];
        client.read_exact(&mut head).await.expect("a frame");
        let mut payload = vec![0; usize::from(head[1]) << 8 | usize::from(head[2])];
        client.read_exact(&mut payload).await.expect("all of it");
        assert_ne!(head[3], 7, "GOAWAY: {}", String::from_utf8_lossy(&payload));
        if head[3] == 1 && head[5..] == last.to_be_bytes() {
            break;
        }
    }
    grpc.close(soon()).await;
}

#[tokio::test]
async fn draining_completes_calls_in_flight_and_refuses_new_ones() {
    let (grpc, kv, gate) = gated().await;
    let mut caller = kv.clone();
    let slow = runtime::spawn(async move { caller.get(get("slow")).await });
    gate.entered().await;
    let address = grpc.address();
    let mut other = kv.clone();
    let drained = runtime::spawn(async move { (grpc.drain(soon()).await, grpc) });
    tokio::task::yield_now().await;
    let refused = other.get(get("quick")).await.expect_err("stopping");
    assert_eq!(error_of_status(&refused, false).reason, Reason::NotReady);
    gate.open();
    let (all, grpc) = drained.await.expect("no panic");
    assert!(all);
    assert!(slow.await.expect("no panic").is_ok());
    grpc.close(soon()).await;
    assert!(TcpStream::connect(address).await.is_err());
}

#[tokio::test]
async fn closing_the_server_aborts_connections_that_are_still_open_at_the_deadline() {
    let (grpc, mut kv, gate) = gated().await;
    let (sender, receiver) = futures::channel::mpsc::unbounded();
    let mut answers = kv.pipeline(receiver).await.expect("a stream").into_inner();
    let call = v1::Call { id: 1, call: Some(v1::call::Call::Get(get("slow"))), ..Default::default() };
    sender.unbounded_send(v1::PipelineRequest { calls: vec![call] }).expect("open");
    gate.entered().await;

    tokio::time::pause();
    let began = Clock::system().now();
    grpc.close(began + Duration::from_millis(50)).await;
    assert!(Clock::system().now() - began < Duration::from_secs(2));
    tokio::time::resume();

    assert!(answers.next().await.is_none_or(|answer| answer.is_err()));
}

#[tokio::test(start_paused = true)]
async fn a_scan_pauses_while_its_next_page_does_not_fit_into_the_budget_of_answers() {
    let large_rows = EntryPoint::Fake(Arc::new(|request, context| {
        Box::pin(async move {
            let mut response = testing::echo_node().execute("t", request, context).await?;
            if let trivet_base::types::Response::Page(page) = &mut response {
                page.body.rows[0].value = Some(vec![0; 100_000].into());
            }
            Ok(response)
        })
    }));
    let edge = Edge::new(large_rows, Limits::default(), Clock::system());
    let use_budget = || edge.answers().count(vec![0; 128 << 20].into(), None);
    let scan = Request::new(v1::ScanRequest { table: "t".into(), ..Default::default() });
    let mut pages = Kv::new(Library::new(edge.clone())).scan_pages(scan).await.expect("it begins");
    pages.next().await.expect("open").expect("the first page");

    let unread = use_budget();
    assert!(runtime::timeout(Duration::from_secs(30), pages.next()).await.is_none(), "a page has passed");
    drop(unread);
    assert_eq!(pages.next().await.expect("open").expect("the second page").rows[0].key, "3");

    let _unread = use_budget();
    let refusal = pages.next().await.expect("open").expect_err("the pause has a bound");
    assert_eq!(error_of_status(&refusal, true).reason, Reason::Overloaded);
}
