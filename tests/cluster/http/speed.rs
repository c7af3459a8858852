//! Compares the rates of the row routes with those of unary gRPC. It measures, so it runs only on request:
//! `cargo test --release --test cluster -- --ignored --nocapture http::speed`. `TRIVET_ROUNDS` multiplies its time.

use std::time::{Duration, Instant};

use super::client::Connection;
use crate::harness::{Cluster, get, put, rounds};

const CALLERS: usize = 64;
const VALUE: [u8; 100] = [b'v'; 100];

/// Returns the calls per second of callers that each return their number of calls.
async fn rate(time: Duration, callers: impl Iterator<Item = impl Future<Output = u32> + Send + 'static>) -> f64 {
    let counts = futures::future::try_join_all(callers.map(tokio::spawn)).await.expect("no call fails");
    f64::from(counts.iter().sum::<u32>()) / time.as_secs_f64()
}

#[tokio::test]
#[ignore = "a measurement"]
async fn rates_of_64_http_connections_and_of_64_unary_grpc_calls() {
    let cluster = Cluster::of(1).await;
    cluster.create_hash_table("t", 1).await;
    let (port, time) = (cluster.node(1).http, Duration::from_secs(rounds(1).into()));
    for verb in ["PUT", "GET"].repeat(3) {
        let until = Instant::now() + time;
        let callers = (0..CALLERS).map(|caller| async move {
            let mut connection = Connection::open(port).await.expect("connected");
            let (request, mut count) = (format!("{verb} /v1/tables/t/rows/k{caller}"), 0_u32);
            let body = if verb == "PUT" { &VALUE[..] } else { &[][..] };
            while Instant::now() < until {
                assert!(connection.send(&request, &[], body).await.expect("an answer").status < 300);
                count += 1;
            }
            count
        });
        let http = rate(time, callers).await;
        let mut line = format!("{verb}: HTTP {http:.0}/s");
        for connections in [CALLERS, 1] {
            let (clients, until) = (Vec::from_iter((0..connections).map(|_| cluster.kv(1))), Instant::now() + time);
            let callers = (0..CALLERS).map(|caller| {
                let (mut kv, key, mut count) = (clients[caller % connections].clone(), format!("k{caller}"), 0_u32);
                async move {
                    while Instant::now() < until {
                        if verb == "PUT" {
                            kv.put(put("t", &key, VALUE)).await.expect("written");
                        } else {
                            kv.get(get("t", &key)).await.expect("read");
                        }
                        count += 1;
                    }
                    count
                }
            });
            let grpc = rate(time, callers).await;
            line += &format!(", gRPC on {connections} connections {grpc:.0}/s (HTTP: {:.2}x)", http / grpc);
        }
        println!("{line}");
    }
}
