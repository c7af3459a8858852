//! The configurations for HAProxy and nginx, run by the real programs. Only addresses and paths are replaced.

use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use tonic::transport::Endpoint;
use trivet_client::AccessToken;
use trivet_wire::proto::v1::kv_client::KvClient;
use trivet_wire::{Channel, Credentials};

use super::file;
use crate::harness::{Cluster, eventually, finish, free_port, get, get_any, http, put, refused};
use crate::security::Secured;

/// Number of concurrent callers of each proxy.
const CALLERS: usize = 3;

/// A running proxy. Dropping it kills it.
struct Proxy {
    name: &'static str,
    grpc: u16,
    console: u16,
    process: Child,
}

impl Proxy {
    fn start(name: &'static str, source: &str, cluster: &Secured) -> Proxy {
        let (grpc, console, root) = (free_port(), free_port(), cluster.path(""));
        let mut text = std::fs::read_to_string(file(source)).expect("a shipped file");
        for id in cluster.0.ids() {
            let node = cluster.0.node(id);
            text = text.replace(&format!("10.0.0.{id}:7401"), &node.address());
            text = text.replace(&format!("10.0.0.{id}:7501"), &format!("127.0.0.1:{}", node.http));
        }
        for (shipped, port) in [(7401, grpc), (7501, console)] {
            text = text.replace(&format!("bind :{shipped}"), &format!("bind 127.0.0.1:{port}"));
            text = text.replace(&format!("listen {shipped}"), &format!("listen 127.0.0.1:{port}"));
        }
        assert!(!text.contains(":7401") && !text.contains(":7501"), "{text}");
        text = text.replace(&format!("/etc/{name}/"), &root);
        let mut command = Command::new(name);
        if name == "nginx" {
            let kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
            let paths = kinds.map(|kind| format!("{kind}_temp_path {root}{kind};")).concat();
            let main = format!("daemon off; master_process off; pid {root}nginx.pid; events {{}}");
            text = format!("{main} http {{ access_log off; {paths}\n{text} }}");
            command.args(["-e", "stderr", "-p", &root, "-c"]);
        } else {
            command.args(["-db", "-f"]);
        }
        cluster.write(name, &text);
        let process = command.arg(cluster.path(name)).stdin(Stdio::null()).spawn().expect("the proxy starts");
        Proxy { name, grpc, console, process }
    }

    async fn connect(&self, cluster: &Secured, token: &str) -> KvClient<Channel> {
        let address = format!("127.0.0.1:{}", self.grpc);
        let credentials = Credentials::new(Some(cluster.tls()), AccessToken::new(token).ok()).expect("with TLS");
        let endpoint = Endpoint::from_shared(format!("http://{address}")).expect("an address");
        KvClient::new(eventually(self.name, || Channel::connect_as(&credentials, &address, &endpoint)).await)
    }

    /// Sends a request with a wrong token from this address, which claims another one. Returns the HTTP status.
    fn denied_from(&self, cluster: &Secured, address: &str, port: u16, path: &str) -> String {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--noproxy", "*", "--output", "/dev/null", "--write-out", "%{http_code}"]);
        curl.args(["--interface", address, "--cacert", &cluster.path("ca/ca.crt")]);
        curl.args(["--header", "x-forwarded-for: 127.0.0.66", "--header", "authorization: Bearer wrong"]);
        if port == self.grpc {
            curl.args(["--header", "content-type: application/grpc", "--data", ""]);
        }
        finish(curl.arg(format!("https://127.0.0.1:{port}{path}"))).out
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Writes and reads without retries until `done`. Returns the failures.
async fn call(mut kv: KvClient<Channel>, key: String, done: Arc<AtomicBool>, rounds: Arc<AtomicU64>) -> Vec<String> {
    let mut failures = Vec::new();
    while !done.load(Ordering::Relaxed) && failures.len() < 10 {
        let results = [kv.put(put("t", &key, "v")).await.map(drop), kv.get(get("t", &key)).await.map(drop)];
        failures.extend(results.into_iter().filter_map(Result::err).map(|status| format!("{key}: {status}")));
        rounds.fetch_add(1, Ordering::Relaxed);
        tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    }
    failures
}

async fn restart_each_node_under_load(cluster: &mut Secured, clients: &[(&str, KvClient<Channel>)]) {
    let (done, rounds) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
    let mut callers = Vec::new();
    for (name, kv) in clients {
        let caller = |number| call(kv.clone(), format!("{name}-{number}"), done.clone(), rounds.clone());
        callers.extend((0..CALLERS).map(caller).map(tokio::spawn));
    }
    for id in cluster.0.ids() {
        assert_eq!(tokio::task::block_in_place(|| cluster.0.stop(id)), 0);
        cluster.0.start(id);
        let (port, before) = (cluster.0.node(id).http, rounds.load(Ordering::Relaxed));
        eventually("the node is back, and calls continue", || async {
            let (status, body) = http(port, "/readyz").await;
            let continues =
                rounds.load(Ordering::Relaxed) > before + 20 || callers.iter().any(|task| task.is_finished());
            if status == 200 && continues { Ok(()) } else { Err(body) }
        })
        .await;
    }
    done.store(true, Ordering::Relaxed);
    let failures = futures::future::try_join_all(callers).await.expect("no panic").concat();
    assert!(failures.is_empty(), "{failures:#?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn behind_the_shipped_proxies_restarts_fail_no_call_and_old_reads_survive_the_quorum() {
    if ["haproxy", "nginx", "curl"].iter().any(|program| Command::new(program).arg("-V").output().is_err()) {
        return println!("skipped: the proxies (they need haproxy, nginx and curl)");
    }
    let settings = ["trusted_proxies=127.0.0.1", "timers.stop_delay_ms=3000"].map(String::from);
    let mut cluster = Secured::prepare(Cluster::of_nodes(3, |node| node.settings.extend(settings.clone()))).start();
    cluster.admin("table create t --hash --shards 2");
    let token = cluster.token("shop", "admin");
    // The client of this test expects the name of node certificates.
    cluster.write("trivet.pem", &(cluster.read("tls/tls.crt") + &cluster.read("tls/tls.key")));
    cluster.write("trivet-ca.crt", &cluster.read("ca/ca.crt"));
    let proxies = [("haproxy", "proxies/haproxy.cfg"), ("nginx", "proxies/nginx.conf")]
        .map(|(name, source)| Proxy::start(name, source, &cluster));

    let mut clients = Vec::new();
    for (number, proxy) in proxies.iter().enumerate() {
        let mut kv = proxy.connect(&cluster, &token).await;
        kv.put(put("t", "large", vec![7; 1 << 20])).await.expect("a value of the largest size passes");
        refused(kv.get(get(&"z".repeat(3_000), "k")).await, "UNKNOWN_TABLE");
        clients.push((proxy.name, kv));

        let [browser, program] = [20, 30].map(|first| format!("127.0.0.{}", first + number));
        assert_eq!(proxy.denied_from(&cluster, &browser, proxy.console, "/metrics"), "401");
        assert_eq!(proxy.denied_from(&cluster, &program, proxy.grpc, "/trivet.v1.Kv/Get"), "200");
        eventually("the audit logs have the addresses of both callers", || async {
            let logs = [1, 2, 3].map(|id| cluster.read(&format!("node{id}/audit.log"))).concat();
            if logs.contains(&browser) && logs.contains(&program) { Ok(()) } else { Err(logs) }
        })
        .await;
    }

    restart_each_node_under_load(&mut cluster, &clients).await;

    cluster.0.kill(2);
    cluster.0.kill(3);
    let port = cluster.0.node(1).http;
    eventually("HAProxy has no ready node", || async {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--noproxy", "*", "--cacert", &cluster.path("ca/ca.crt")]);
        // Only the survivor's own answer names the check that fails.
        let said = finish(curl.arg(format!("https://127.0.0.1:{}/readyz", proxies[0].console))).out;
        if said.contains("leader: ") { Ok(()) } else { Err(said) }
    })
    .await;
    assert_eq!(http(port, "/readyz?level=any").await.0, 200);
    // HAProxy needs two failed checks before it leaves the backend of the ready nodes.
    let until = tokio::time::Instant::now() + std::time::Duration::from_millis(1_500);
    while tokio::time::Instant::now() < until {
        for (name, kv) in &mut clients {
            assert!(kv.get(get_any("t", "large")).await.expect(name).into_inner().found.is_some());
        }
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
    }
}
