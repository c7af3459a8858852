//! The source age and its bound, on every replica and through every interface.

use std::time::{Duration, Instant};

use futures::TryStreamExt;
use futures::future::join_all;
use serde_json::Value;
use trivet_base::types::{self, Lookup, Reason};
use trivet_client::{Client, Options};
use trivet_wire::proto::orders::v1::{GetOrderRequest, ListUserOrdersRequest, orders_client::OrdersClient};
use trivet_wire::proto::v1::{self, ReadLevel, answer::Answer, read_level::Level};

use super::servers::{Engine, Server};
use super::site::Site;
use crate::harness::{Cluster, HEALTHY_WITHIN, eventually, get, reason, refused};
use crate::http::client::ask;

const VIEW: &str = "orders_by_user";
const HOUR: Duration = Duration::from_secs(3_600);
const LEVELS: [Level; 4] = [Level::Linearizable(true), Level::AtLeast(1), Level::MaxAgeMs(3_600_000), Level::Any(true)];
const SCHEMA: &str = "CREATE TABLE orders (order_id text PRIMARY KEY, business_key text, user_id text, status text,
    amount int, items jsonb, created_ms bigint, updated_ms bigint); ALTER TABLE orders REPLICA IDENTITY FULL;
    INSERT INTO orders VALUES ('o-1', 'cart', 'ana', 'paid', 0, '[]', 1, 1)";
const LINK: &str = "[links.in]\nfrom = { connections = ['db'], tables = 'shop.orders' }
    to = { table = 'orders', key = '{order_id}' }";

fn scan(table: &str, level: Option<ReadLevel>) -> v1::ScanRequest {
    v1::ScanRequest { table: table.into(), level, ..Default::default() }
}

fn source_age(header: Option<v1::Header>) -> Option<Duration> {
    header?.source_age_us.map(Duration::from_micros)
}

/// Reads the order on every replica at every level, until the source age proves a commit that has just ended. Such an
/// answer must have the committed amount.
async fn assert_proven_answers_have(cluster: &Cluster, amount: u64) {
    let committed = Instant::now();
    let read = async |node, table, level| {
        let level = Some(ReadLevel { level: Some(level), any_replica: true, ..Default::default() });
        let page = eventually(&format!("node {node} proves the commit in {table} at {level:?}"), || async {
            let since_commit = committed.elapsed();
            let page = cluster.kv(node).scan_page(scan(table, level)).await.map_err(|status| status.to_string())?;
            let page = page.into_inner();
            let own = page.header.filter(|header| header.node == node);
            if source_age(own).is_some_and(|age| age <= since_commit) { Ok(page) } else { Err(format!("{page:?}")) }
        })
        .await;
        let order: Value = serde_json::from_slice(page.rows[0].value()).expect("a document");
        assert_eq!(order["amount"], amount, "{table} at {level:?}: {page:?}");
    };
    let places = cluster.ids().into_iter().flat_map(|node| ["orders", VIEW].map(|table| (node, table)));
    join_all(places.flat_map(|(node, table)| LEVELS.map(|level| read(node, table, level)))).await;
}

/// Reads with a bound through each interface. Returns the source ages, or the reasons of the refusals.
async fn read_everywhere(site: &Site, client: &Client, max: Duration) -> Vec<Result<Option<Duration>, String>> {
    let max_ms = max.as_millis() as u64;
    let level = Some(ReadLevel { max_source_age_ms: Some(max_ms), ..Default::default() });
    let (mut kv, mut orders) = (site.cluster.kv(2), OrdersClient::new(site.cluster.bare(3)));
    let one = v1::GetRequest { level, ..get("orders", "o-1") };
    let keys = vec!["o-1".into(), "absent".into()];
    let many = v1::BatchGetRequest { table: "orders".into(), keys, level, partial: false };
    let lenient = level.map(|level| ReadLevel { or_older_ms: u64::MAX, ..level });
    let list = ListUserOrdersRequest { user_id: "ana".into(), level, ..Default::default() };
    let grpc = [
        kv.get(one.clone()).await.map(|answer| answer.into_inner().header),
        kv.batch_get(many).await.map(|answer| answer.into_inner().answers[1].header),
        kv.scan_page(scan(VIEW, lenient)).await.map(|answer| answer.into_inner().header),
        match kv.scan(scan("orders", level)).await {
            Ok(pages) => pages.into_inner().message().await.map(|page| page?.header),
            Err(status) => Err(status),
        },
        orders
            .get_order(GetOrderRequest { order_id: "o-1".into(), level, ..Default::default() })
            .await
            .map(|one| one.into_inner().header),
        orders.list_user_orders(list).await.map(|answer| answer.into_inner().header),
    ];
    let mut all = Vec::from(grpc.map(|result| result.map(source_age).map_err(|status| reason(&status))));

    let calls = vec![v1::Call { call: Some(v1::call::Call::Get(one)), ..Default::default() }];
    let stream = kv.pipeline(futures::stream::iter([v1::PipelineRequest { calls }])).await.expect("a stream");
    let responses: Vec<_> = stream.into_inner().try_collect().await.expect("no failure");
    all.push(match responses.into_iter().flat_map(|response| response.answers).find_map(|answer| answer.answer) {
        Some(Answer::Get(answer)) => Ok(source_age(answer.header)),
        Some(Answer::Failure(failure)) => Err(failure.reason),
        other => Err(format!("{other:?}")),
    });

    let [table, view] = ["orders", VIEW].map(|name| client.table(name).max_source_age(max));
    let rust = [
        table.get("o-1").await.map(|answer| answer.header.source_age),
        table.get_with("o-1", types::ReadLevel::MaxAge(HOUR)).await.map(|answer| answer.header.source_age),
        view.lookup(Lookup::of(["ana"])).next_page().await.map(|page| page?.header.source_age),
    ];
    all.extend(rust.map(|result| result.map_err(|error| error.reason.as_str().to_owned())));

    let path = format!("GET /v1/tables/{VIEW}/rows?tag=ana&max_age=2h&max_source_age={max_ms}ms");
    let reply = ask(site.cluster.node(1).http, &path, &[], b"").await;
    all.push(
        reply.header("trivet-source-age-us").parse().map(Duration::from_micros).map(Some).map_err(|_| reply.text()),
    );
    if let Some(seconds) = reply.header("cache-control").strip_prefix("private, max-age=") {
        let [stale_at, age] = [seconds, reply.header("age")].map(|text| text.parse::<u64>().expect("seconds"));
        assert!(stale_at - age <= max.as_secs(), "a cache may keep the response beyond the bound: {reply:?}");
    }

    for line in ["get orders o-1", "order stats ana"] {
        let finished = site.run(&format!("{line} --max-source-age {max_ms}ms -o json"));
        all.push(match finished.code {
            0 => Ok(finished.json()["header"]["source_age_ms"].as_f64().map(|ms| Duration::from_secs_f64(ms / 1e3))),
            _ => Err(finished.said()),
        });
    }
    all
}

async fn all_interfaces_refuse(site: &Site, client: &Client, max: Duration) {
    eventually("all interfaces refuse the read", || async {
        let all = read_everywhere(site, client, max).await;
        let is_refused =
            all.iter().all(|one| one.as_ref().is_err_and(|why| why.contains(Reason::SourceBehind.as_str())));
        if is_refused { Ok(()) } else { Err(all) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn answers_prove_their_source_age_and_reads_can_bound_it() {
    let (server, cluster) = tokio::join!(Server::start(Engine::Postgres), Cluster::of(3));
    let Some(mut server) = server else { return };
    server.sql(SCHEMA).await;
    cluster.create_hash_table("orders", 2).await;
    let site = Site::with(cluster, &server.connection("db", &["orders"])).await;
    let cluster = &site.cluster;
    let options = Options { near_cache_bytes: 1 << 20, deadline: HEALTHY_WITHIN, ..Options::default() };
    let client = Client::connect(&cluster.endpoints(), options).await.expect("connected");

    // A set-up protects the table against new links.
    site.create(LINK).ok();
    site.run("link wait in").ok();
    site.run("order setup").ok();
    assert_proven_answers_have(cluster, 0).await;
    cluster.transfer("orders", "o-1", cluster.leader("orders", "o-1").await.0 % 3 + 1).await;
    server.sql("UPDATE orders SET amount = 1").await;
    assert_proven_answers_have(cluster, 1).await;
    eventually("all interfaces state a source age", || async {
        let all = read_everywhere(&site, &client, HOUR).await;
        if all.iter().all(|one| matches!(one, Ok(Some(_)))) { Ok(()) } else { Err(all) }
    })
    .await;
    let version = client.table("orders").get("o-1").await.expect("read").header.as_of.0;
    let past = ReadLevel { level: Some(Level::AsOf(version)), max_source_age_ms: Some(u64::MAX), ..Default::default() };
    refused(cluster.kv(1).get(v1::GetRequest { level: Some(past), ..get("orders", "o-1") }).await, "SOURCE_BEHIND");

    server.kill();
    let killed = Instant::now();
    all_interfaces_refuse(&site, &client, Duration::from_secs(1)).await;
    let down = killed.elapsed();
    // A new leader knows no source age, but the near cache does.
    let ages: Vec<_> = read_everywhere(&site, &client, HOUR).await.into_iter().flatten().collect();
    assert!(!ages.is_empty() && ages.iter().all(|age| *age >= Some(down)), "down for {down:?}: {ages:?}");

    site.run("link drop in --yes").ok();
    all_interfaces_refuse(&site, &crate::load::connect(cluster).await, HOUR).await;
}
