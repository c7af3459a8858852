//! Nodes that start a link runner as their child process, and the metrics of links.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use rustix::process::{Pid, Resource, Rlimit, Signal, kill_process, prlimit};

use crate::harness::{Cluster, Finished, binary_path, eventually};
use crate::links::servers::{Engine, Server};
use crate::security::{PASSWORD, Secured};

/// Gives some nodes the connection `archive` to a directory, and defines the link `out` from the table `t` to it.
pub fn prepare(cluster: &mut Cluster, nodes: &[u64]) {
    let (directory, file) = (cluster.root().join("archive"), cluster.root().join("connections.toml"));
    fs::create_dir(&directory).expect("a directory");
    fs::write(&file, format!("[archive]\nurl = 'file://{}'\ntables = ['t']", directory.display())).expect("written");
    let link = "[links.out]\nfrom = { table = 't' }\nto = { connection = 'archive', interval = '100ms' }";
    fs::write(cluster.root().join("link.toml"), link).expect("written");
    for id in nodes {
        cluster.node_mut(*id).settings.push(format!("links.connections={}", file.display()));
    }
}

/// Creates the table `t`, and the link as soon as a runner offers its connection.
pub async fn create_link(cluster: &Cluster, run: impl Fn(&str) -> Finished) {
    run("table create t --hash --shards 1").ok();
    create_when_offered(cluster, run).await;
}

async fn create_when_offered(cluster: &Cluster, run: impl Fn(&str) -> Finished) {
    eventually("the link is created", || async {
        let created = run(&format!("link create {}", cluster.root().join("link.toml").display()));
        if created.code == 0 { Ok(()) } else { Err(created) }
    })
    .await;
}

/// Runs a command whose arguments are separated by spaces.
pub fn run(cluster: &Cluster, line: &str) -> Finished {
    cluster.trivet(&line.split(' ').chain(["--deadline", "60s"]).collect::<Vec<_>>())
}

/// Writes a row, and asserts that the link writes it to a file.
pub fn assert_delivers(cluster: &Cluster, run: impl Fn(&str) -> Finished, key: &str) {
    run(&format!("put t {key} 1")).ok();
    run("link wait out --timeout 60s").ok();
    let files = fs::read_dir(cluster.root().join("archive/out/records")).expect("a directory").flatten();
    let paths: Vec<_> = files.map(|file| file.path()).collect();
    for path in paths.iter().chain([&cluster.root().join("archive/out")]) {
        assert!(!fs::metadata(path).is_ok_and(|found| found.mode() & 0o007 != 0), "all users can read {path:?}");
    }
    let records: String = paths.iter().map(text_of).collect();
    assert!(records.contains(&format!("\"{key}\"")), "{key} is not in {records}");
}

fn text_of(path: impl AsRef<Path>) -> String {
    String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned()
}

/// Waits until a node has started this many runners, and returns the process id of the last one.
async fn runner(cluster: &Cluster, node: u64, number: usize) -> i32 {
    eventually("the node starts a runner", || async {
        let log = cluster.node(node).log_tail(usize::MAX);
        let mut pids = log.lines().filter_map(|line| line.split_once("started the link runner pid=")?.1.parse().ok());
        pids.nth(number - 1).ok_or(number)
    })
    .await
}

/// A process that has ended has no command line, even before it is reaped.
fn is_running(pid: i32) -> bool {
    text_of(format!("/proc/{pid}/cmdline")).contains("--until-stdin-closes")
}

async fn logs(cluster: &Cluster, node: u64, words: &str) {
    eventually(words, || async { cluster.node(node).log_tail(usize::MAX).contains(words).then_some(()).ok_or(()) })
        .await;
}

/// Waits until only `reporter` has series of links, and these count two rows.
async fn only_reporter_is(cluster: &Cluster, reporter: Option<u64>) {
    eventually("only the catalog's leader has the series", || async {
        if let Some(to_node) = reporter {
            let request = trivet_wire::proto::v1::TransferLeaderRequest { shard: 0, to_node };
            cluster.cluster(to_node).transfer_leader(request).await.map_err(|status| status.to_string())?;
        }
        for id in cluster.ids() {
            let page = cluster.metrics(id).await;
            let series: Vec<&str> = page.lines().filter(|line| line.starts_with("trivet_link_")).collect();
            match series[..] {
                [] if reporter != Some(id) => {}
                [lag, r#"trivet_link_rows_total{link="out"} 2"#, r#"trivet_link_bad_rows{link="out"} 0"#, _, _, _]
                    if reporter == Some(id) && lag.starts_with(r#"trivet_link_lag_seconds{link="out"} "#) => {}
                _ => return Err(format!("node {id}: {series:?}")),
            }
        }
        Ok(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn nodes_keep_their_runners_alive_report_on_links_and_leave_no_process_behind() {
    let installed = tempfile::tempdir_in(binary_path().parent().expect("a directory")).expect("a directory");
    let program = installed.path().join("trivet");
    fs::hard_link(binary_path(), &program).expect("a second name of the binary");
    let mut cluster = Cluster::of_nodes(3, |node| node.program.clone_from(&program));
    prepare(&mut cluster, &[1, 2]);
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    // An upgrade removes the file of the running nodes.
    drop(installed);
    let trivet = |line: &str| run(&cluster, line);
    create_link(&cluster, trivet).await;
    assert_delivers(&cluster, trivet, "before");

    let (holder, other) = match trivet("link describe out -o json").json()["runner"].as_str() {
        Some("node-1") => (1, 2),
        Some("node-2") => (2, 1),
        name => panic!("the runner is {name:?}"),
    };
    let aborted = runner(&cluster, holder, 1).await;
    assert_eq!(text_of(format!("/proc/{aborted}/oom_score_adj")), "1000\n");
    let aborted = Pid::from_raw(aborted).expect("a process id");
    prlimit(Some(aborted), Resource::Core, Rlimit { current: Some(0), maximum: Some(0) }).expect("no core file");
    kill_process(aborted, Signal::ABORT).expect("a signal");
    logs(&cluster, holder, "SIGABRT").await;
    assert_delivers(&cluster, trivet, "after");
    assert!(cluster.ids().into_iter().all(|id| cluster.node(id).is_running()));

    only_reporter_is(&cluster, Some(1)).await;
    only_reporter_is(&cluster, Some(3)).await;
    trivet("link drop out --yes").ok();
    only_reporter_is(&cluster, None).await;

    let (restarted, untouched) = (runner(&cluster, holder, 2).await, runner(&cluster, other, 1).await);
    assert!(is_running(restarted) && is_running(untouched));
    assert_eq!(cluster.stop(holder), 0);
    assert!(!is_running(restarted), "a node waits for the end of its runner");
    cluster.kill(other);
    eventually("the runner of a killed node ends", || async { (!is_running(untouched)).then_some(()).ok_or(()) }).await;
    assert!(!cluster.node(3).log_tail(usize::MAX).contains("link runner"), "node 3 lacks the setting");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn the_runner_of_a_secured_node_has_only_its_own_token() {
    let mut secured = Secured::prepare(Cluster::unstarted(1));
    prepare(&mut secured.0, &[1]);
    let check = "serve --id 1 --data unused --check-config --set links.connections=absent.toml";
    secured.refuses(check, 0, "warning: links.connections: cannot read absent.toml");
    secured.refuses(&format!("{check} --tls tls"), 2, "links.token_file: is required with TLS");
    secured.refuses(&format!("{check} --set links.token_file=token"), 2, "links.token_file: needs TLS");

    let (token, certificate) = (secured.path("token"), secured.path("tls"));
    let node = secured.0.node_mut(1);
    node.settings.push(format!("links.token_file={token}"));
    node.environment.extend([("TRIVET_CERT", certificate.into()), ("TRIVET_TOKEN", PASSWORD.into())]);
    let secured = secured.start();
    let (cluster, trivet) = (&secured.0, |line: &str| secured.run(&format!("--cert tls --deadline 60s {line}")));
    logs(cluster, 1, "links.token_file: cannot read").await;

    secured.admin("role create runner --table trivet.links --allow read,write,schema");
    secured.admin("role grant runner --table t --allow read");
    let issue = |name: &str| {
        secured.token(name, "runner");
        fs::rename(secured.path(name), &token).expect("renamed");
    };
    issue("first");
    create_link(cluster, trivet).await;
    assert_delivers(cluster, trivet, "before");
    logs(cluster, 1, "link runner: this runner has the link").await;
    feeds_with_the_documented_rights(&secured, trivet).await;
    let audit = secured.read("node1/audit.log");
    assert!(audit.contains(r#""caller":"token:first""#) && !audit.contains(r#""denied""#), "{audit}");

    issue("second");
    let pid = runner(cluster, 1, 2).await;
    secured.admin("token revoke first");
    assert_delivers(cluster, trivet, "after");
    let given = text_of(format!("/proc/{pid}/cmdline")) + &text_of(format!("/proc/{pid}/environ"));
    let names = given.split('\0').filter_map(|entry| entry.split('=').next());
    let names: Vec<&str> = names.filter(|name| name.starts_with("TRIVET_") || *name == "--cert").collect();
    assert_eq!(names, ["TRIVET_TLS_NAME"]);
}

/// Lets the node's runner copy, verify and repair a table of MariaDB.
async fn feeds_with_the_documented_rights(secured: &Secured, trivet: impl Fn(&str) -> Finished) {
    let Some(server) = Server::start(Engine::Mariadb).await else { return };
    server.sql("CREATE TABLE shop.t (id INT PRIMARY KEY); INSERT INTO shop.t VALUES (1), (2)").await;
    secured.admin("table create fed --hash --shards 1");
    secured.admin("role grant runner --table fed --allow read,write,schema");
    let connections = format!("{}\n{}", secured.read("connections.toml"), server.connection("db", &["fed"]));
    fs::write(secured.path("next.toml"), connections).expect("written");
    fs::rename(secured.path("next.toml"), secured.path("connections.toml")).expect("renamed");
    let link = "[links.in]\nfrom = { connections = ['db'], tables = 'shop.t' }\nto = { table = 'fed', key = '{id}' }";
    fs::write(secured.path("link.toml"), link).expect("written");
    create_when_offered(&secured.0, &trivet).await;
    trivet("link wait in --timeout 60s").ok();
    server.sql("SET sql_log_bin = 0; DELETE FROM shop.t WHERE id = 2").await;
    assert!(trivet("link verify in --repair --timeout 60s").ok().contains("extra: 2"));
    trivet("link drop in --yes").ok();
}
