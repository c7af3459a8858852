//! Behind a caching nginx, no answer is older than its `max_age`, and no degraded answer is cached.

use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use super::client::{Connection, ask};
use crate::harness::{Cluster, HEALTHY_WITHIN, eventually, free_port};

const MAX_AGE: Duration = Duration::from_secs(4);

/// A running nginx. Dropping it kills it.
struct Nginx(Child);

impl Nginx {
    /// Starts a cache in front of a node. It caches every response that does not forbid it.
    async fn start(cluster: &Cluster, node: u64, port: u16) -> Nginx {
        let (root, upstream) = (cluster.root().display().to_string(), cluster.node(node).http);
        let kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        let paths = kinds.map(|kind| format!("{kind}_temp_path {root}/{kind};")).concat();
        let text = format!(
            "daemon off; master_process off; pid {root}/nginx.pid; events {{}}
             http {{ access_log off; {paths} proxy_cache_path {root}/cache keys_zone=rows:1m;
               server {{ listen 127.0.0.1:{port}; location / {{
                 proxy_pass http://127.0.0.1:{upstream};
                 proxy_cache rows; proxy_cache_valid any 1h; proxy_cache_revalidate on;
                 add_header x-cache $upstream_cache_status always;
             }} }} }}"
        );
        let file = cluster.root().join("nginx.conf");
        std::fs::write(&file, text).expect("written");
        let mut command = Command::new("nginx");
        command.args(["-e", "stderr", "-p", &root, "-c"]).arg(file).stdin(Stdio::null());
        let nginx = Nginx(command.spawn().expect("nginx starts"));
        eventually("nginx listens", || Connection::open(port)).await;
        nginx
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn behind_nginx_no_answer_is_too_old_and_no_degraded_answer_is_cached() {
    if Command::new("nginx").arg("-v").output().is_err() {
        return println!("skipped: the HTTP cache (it needs nginx)");
    }
    let mut cluster = super::open_cluster(3).await;
    cluster.create_hash_table("prices", 1).await;
    cluster.create_hash_table("carts", 1).await;
    let (leader, _) = cluster.leader("prices", "p").await;
    let (follower, port, direct) = (leader % 3 + 1, free_port(), cluster.node(leader).http);
    let _nginx = Nginx::start(&cluster, follower, port).await;
    for row in ["prices/rows/fixed", "carts/rows/42"] {
        assert_eq!(ask(direct, &format!("PUT /v1/tables/{row}"), &[], b"v").await.status, 204);
    }
    for row in ["prices/rows/fixed", "carts/rows/42?max_age=1h"].repeat(2) {
        let reply = ask(port, &format!("GET /v1/tables/{row}"), &[], b"").await;
        assert!([200, 404].contains(&reply.status) && reply.header("x-cache") == "MISS", "{row}: {reply:?}");
    }

    // The row has the values 0, 1, 2 and so on. This list has the time at which each was acknowledged.
    let (mut acknowledged, mut hits, started) = (Vec::new(), 0, Instant::now());
    // The greatest duration accepts any age, so the replica needs no proof.
    let fixed = "GET /v1/tables/prices/rows/fixed?max_age=4s&or_older=18446744073709551615ms";
    while hits == 0 || started.elapsed() < MAX_AGE * 3 / 2 {
        assert!(started.elapsed() < HEALTHY_WITHIN, "nginx caches nothing");
        let value = acknowledged.len().to_string();
        assert_eq!(ask(direct, "PUT /v1/tables/prices/rows/p", &[], value.as_bytes()).await.status, 204);
        acknowledged.push(Instant::now());
        let asked = Instant::now();
        let reply = ask(port, "GET /v1/tables/prices/rows/p?max_age=4s", &[], b"").await;
        let next = if reply.status == 404 { 0 } else { reply.text().parse::<usize>().expect("a value") + 1 };
        let age = acknowledged.get(next).map_or(Duration::ZERO, |replaced| asked - *replaced);
        assert!(age <= MAX_AGE, "the value was replaced {age:?} before the read: {reply:?}");
        assert_eq!(reply.header("cache-control"), "public, max-age=0, s-maxage=4");
        hits += usize::from(reply.header("x-cache") == "HIT");
        ask(port, fixed, &[], b"").await;
        tokio::time::sleep(Duration::from_millis(50)).await;
    }

    for id in cluster.ids().into_iter().filter(|id| *id != follower) {
        cluster.kill(id);
    }
    // nginx has an expired copy of this row, and asks whether it may renew it.
    let read = || ask(port, fixed, &["trivet-timeout: 1s"], b"");
    for _ in 0..3 {
        let reply = eventually("the answer is degraded", || async {
            let reply = read().await;
            if reply.header("trivet-degraded") == "true" { Ok(reply) } else { Err(reply) }
        })
        .await;
        assert_eq!((reply.text().as_str(), reply.header("cache-control")), ("v", "no-store"));
        assert_ne!(read().await.header("x-cache"), "HIT");
    }
}
