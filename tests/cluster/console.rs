//! The web console in a browser.

mod actions;
mod browser;
mod charts;
mod data;
mod links;
mod orders;
mod other_sites;
mod roles;
mod slow;

use std::time::Duration;

use serde_json::Value;
use trivet_server::console::ROUTES;

use crate::harness::{Cluster, Shim, eventually, get, http, put};
use crate::load::Load;
use crate::security::{PASSWORD, Secured};
use browser::Browser;

/// Opens the console of a node.
async fn open(browser: &Browser, cluster: &Cluster, node: u64) {
    let served = || async { (http(cluster.node(node).http, "/console/").await.0 == 200).then_some(()).ok_or(()) };
    eventually("the console is served", served).await;
    browser.open(&format!("http://127.0.0.1:{}/console", cluster.node(node).http)).await;
}

async fn log_in(browser: &Browser, user: &str) {
    browser.fill("user", user).await;
    browser.fill("password", PASSWORD).await;
    browser.click("[type=submit]:enabled").await;
    browser.shows(".session", user).await;
}

async fn start_all(cluster: &mut Cluster) {
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
}

/// Creates the table `orders` and a view of it. Keys, values, split points and the definition contain `secret`.
fn create_shop(cluster: &Cluster) {
    cluster.trivet(&["table", "create", "orders", "--range", "--split", "secret-5"]).ok();
    cluster.trivet(&["put", "orders", "secret-1", r#"{"user": "secret-ana"}"#]).ok();
    let file = cluster.root().join("view.toml");
    let definition = "name = 'orders_by_user'\nkind = 'rekeyed'\nshards = 3\n[[sources]]\ntable = 'orders'\n\
                      where = 'doc.user != \"secret\"'\npartition_by = 'user'";
    std::fs::write(&file, definition).expect("written");
    cluster.trivet(&["view", "create", &file.to_string_lossy(), "--wait"]).ok();
}

fn is_positive(text: &str) -> bool {
    text.contains(|digit| ('1'..='9').contains(&digit))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_console_explains_a_failover_a_lost_quorum_and_the_end_of_its_own_node() {
    let Some(browser) = Browser::start().await else { return };
    let mut cluster = Cluster::of(3).await;
    cluster.create_hash_table("carts", 12).await;
    create_shop(&cluster);
    let load = Load::start(&cluster, "carts", 1).await;
    open(&browser, &cluster, 1).await;
    browser.shows("h1", "The cluster is healthy").await;
    browser.until(".figure strong", "requests", |figures| is_positive(&figures[2])).await;
    browser.check("healthy-overview").await;
    browser.visit("history").await;
    eventually("a call to this node", || async { cluster.kv(1).get(get("carts", "c-1")).await }).await;
    // These charts find their metrics by names that the compiler does not check.
    for chart in ["calls_per_second", "call_p99_ms", "sync_p99_ms", "cores", "memory_bytes"] {
        let figure = format!("[data-chart={chart}] strong");
        browser.until(&figure, "a value", |texts| is_positive(&texts.concat())).await;
    }
    browser.until("[data-chart=failures_per_second] strong", "a value", |texts| texts[0] != "–").await;
    browser.visit("map").await;
    browser.counts(".node .leader", 18).await;
    browser.shows(".notice", "leads most shards on purpose").await;
    // The carrier has one leader for all its guests, which may be another node.
    let first = cluster.shards("carts").await[0].id.to_string();
    cluster.trivet(&["cluster", "pause"]).ok();
    cluster.trivet(&["shard", "transfer", &first, "--to", "3"]).ok();
    browser.shows("[data-node='3'] .leader", "").await;

    cluster.kill(3);
    browser.shows("h1", "Node 3 does not respond. All data is still served.").await;
    browser.shows(".events", "Node 3 stopped responding. It led").await;
    browser.shows(".events", "from node 3, with all acknowledged writes").await;
    browser.counts("[data-node='3'] .gone", 18).await;
    browser.click(".node .leader.new").await;
    browser.shows(".details", "took over from node").await;
    browser.counts("[aria-pressed=true]", 3).await;
    browser.check("failover-shard").await;
    browser.click(".details button").await;
    browser.check_all("failover").await;
    load.finish().await;

    cluster.kill(2);
    browser.visit("overview").await;
    browser.shows("h1", "17 of 17 shards and the catalog cannot serve").await;
    browser.shows(".problems", "NODE_DOWN").await;
    browser.check_all("no-quorum").await;

    assert_eq!(cluster.stop(1), 0);
    assert!(!cluster.node(1).log_tail(50).contains("storage was not closed"));
    browser.visit("map").await;
    browser.shows("h1", "Node 1, which serves this page, does not respond").await;
    browser.counts(&format!(".banner a[href='//127.0.0.1:{}/console/#map']", cluster.node(2).http), 1).await;
    browser.check("node-gone").await;

    start_all(&mut cluster).await;
    browser.shows("h1", "The cluster is healthy").await;
    browser.counts(".stale", 0).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn hostile_names_are_shown_as_text() {
    let Some(browser) = Browser::start().await else { return };
    let zones =
        ["<img src=x onerror=document.body.remove()>", "=cmd|' /C calc'!A0 \u{202e}</td><script>", &"W".repeat(64)];
    let mut cluster =
        Cluster::of_nodes(3, |node| node.environment.push(("TRIVET_ZONE", zones[node.id as usize - 1].into())));
    cluster.start(1);
    open(&browser, &cluster, 1).await;
    browser.shows("h1", "Waiting for the other nodes").await;
    browser.check_all("alone").await;
    cluster.start(2);
    cluster.start(3);
    cluster.healthy().await;
    for name in ["constructor", &"w".repeat(128)] {
        cluster.create_hash_table(name, 1).await;
    }
    let place = cluster.root().join("<img src=y>");
    cluster.trivet(&["backup", &place.to_string_lossy(), "--hold", "1h"]).ok();

    browser.visit("overview").await;
    browser.shows(".facts", "img").await;
    for page in ["overview", "map"] {
        browser.visit(page).await;
        for zone in zones {
            browser.shows("main", zone).await;
        }
        browser.counts("main img, main script", 0).await;
    }
    browser.check_all("hostile").await;

    let markup = "(() => { try { document.body.innerHTML = '<p>'; } catch (error) { return error.name; } })()";
    assert_eq!(browser.value(markup).await, "TypeError", "the policy forbids markup even to the page's own scripts");
    for route in ROUTES {
        let headers = browser.value(&format!("fetch({route:?}).then((got) => Object.fromEntries(got.headers))")).await;
        let policy = headers["content-security-policy"].as_str().unwrap_or_default();
        assert!(policy.contains("default-src 'none'") && policy.contains("frame-ancestors 'none'"), "{route}");
        assert_eq!(headers["x-content-type-options"], "nosniff", "{route}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_lagging_view_and_a_slow_disk_are_shown_without_keys_or_values() {
    let Some(browser) = Browser::start().await else { return };
    let mut cluster = Cluster::unstarted(1);
    let Some(shim) = Shim::of_node(&mut cluster, 1) else { return };
    start_all(&mut cluster).await;
    create_shop(&cluster);
    let write = || async { cluster.kv(1).put(put("orders", "secret-2", r#"{"user": "secret-bo"}"#)).await };
    open(&browser, &cluster, 1).await;
    browser.visit("tables").await;
    browser.shows("[data-name=Age]", "Current\nat most").await;
    cluster.trivet(&["view", "pause", "orders_by_user"]).ok();
    browser.shows("[data-name=State]", "Paused").await;

    shim.delay_syncs(Duration::from_millis(400));
    let looking = async {
        browser.shows("[data-name=Age]", "Behind\nat most").await;
        browser.fill("search", "by_user").await;
        browser.counts("tbody tr", 1).await;
        browser.visit("overview").await;
        browser.shows(".problems", "DISK_SLOW").await;
        browser.shows(".remedy", &trivet_base::types::ProblemCode::DiskSlow.remedy().replace('`', "")).await;
        browser.check("slow-disk-overview").await;
        browser.visit("slow").await;
        browser.shows("tbody tr", "put orders").await;
        browser.shows("tbody tr", "DISK_SLOW").await;
        browser.check("slow-disk-slow").await;
    };
    tokio::select! {
        () = looking => {}
        () = async { loop { eventually("a write", write).await; } } => {}
    }
    for route in ROUTES.iter().filter(|route| route.starts_with("/api/")) {
        let (status, body) = http(cluster.node(1).http, route).await;
        let leaks = ["secret", "736563726574", "115,101,99,114"].iter().any(|secret| body.contains(secret));
        assert!(status == 200 && !leaks, "{route}: {body}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_map_shows_a_thousand_shards() {
    let Some(browser) = Browser::start().await else { return };
    let cluster = Cluster::of(1).await;
    for number in 0..10 {
        cluster.create_hash_table(&format!("shop{number}"), 100).await;
    }
    open(&browser, &cluster, 1).await;
    browser.visit("map").await;
    browser.counts(".dense .leader", 1_001).await;
    browser.check("thousand-map").await;
    browser.click("option[value=shop3]").await;
    browser.counts(".node .tile", 100).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_node_records_a_failure_while_no_browser_is_open() {
    let mut cluster = Cluster::with_table(3).await;
    let port = cluster.node(1).http;
    // Unlike `/api/v1/cluster`, this route causes no survey.
    let recorded = |text: &'static str| {
        eventually(text, move || async move {
            let history: Value = serde_json::from_str(&http(port, "/api/v1/history").await.1).expect("JSON");
            if history["events"].to_string().contains(text) { Ok(()) } else { Err(history) }
        })
    };
    eventually("the node has seen the healthy cluster", || async {
        let (_, body) = http(port, "/api/v1/cluster").await;
        if body.contains(r#""healthy":true"#) { Ok(()) } else { Err(body) }
    })
    .await;
    cluster.pause(3);
    recorded("Node 3 stopped responding").await;
    cluster.crash(3);
    recorded("Node 3 responds again").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_secured_console_needs_a_login_with_a_password_or_a_token() {
    let Some(browser) = Browser::start().await else { return };
    let secured = Secured::of(1);
    secured.admin("user create ana --role viewer --password-file password");
    secured.admin("role create shop --table orders --allow read");
    let (screen, checkout) = (secured.token("screen", "viewer"), secured.token("checkout", "shop"));
    let submit = async |name, text| {
        browser.fill(name, text).await;
        browser.click("[type=submit]:enabled").await;
    };
    browser.open(&format!("https://127.0.0.1:{}/", secured.0.node(1).http)).await;
    browser.fill("user", "ana").await;
    submit("password", "not her password").await;
    browser.shows("[role=alert]", "password").await;
    browser.check("login").await;
    submit("password", PASSWORD).await;
    browser.shows(".session", "ana").await;
    for fact in ["TLS", "Required", "Valid for"] {
        browser.shows(".facts", fact).await;
    }
    browser.check_all("secured").await;
    assert_eq!(browser.value("document.cookie").await, "");

    browser.click(".session button").await;
    browser.click(".login [type=button]").await;
    submit("token", &checkout).await;
    browser.shows("[role=alert]", "heckout").await;
    submit("token", &screen).await;
    browser.shows(".session", "screen").await;
    secured.admin("token revoke screen");
    browser.shows("h1", "Log in").await;
    browser.counts("nav", 0).await;
}
