//! Invariants of every run, whatever its workloads: no errors in the logs, no node exits by itself, calls end in time,
//! and replicas are equal. Each invariant has a number (`I1`, `I2`, …). The problems that it finds begin with this
//! number.

use std::time::Duration;

use trivet_client::{Client, Options};

use crate::cluster::{Access, Cluster, HEALTHY_WITHIN};
use crate::history::History;
use crate::nemesis::Nemesis;

/// Every shard must accept a write within this time after the last fault has ended.
pub(super) const RECOVERED_WITHIN: Duration = Duration::from_secs(10);
/// Maximum duration of an operation: two calls of 4 s each (a read, and a write that depends on it), plus 1 s.
const OPERATION_MAX: Duration = Duration::from_secs(9);
/// Maximum number of unexpected lines to show from the log of a node.
const SHOWN: usize = 3;
/// Operations to which [`OPERATION_MAX`] does not apply, because they make many calls, each with its own deadline. Each
/// entry is the name of a history (`None` for all) and the name of the operation. Most of them read a table or a view
/// page by page, `load` writes its rows one by one, and `verify` checks a view shard by shard. The steps of a queue
/// repeat their writes after conflicts. The roles of a mirror change by commands.
const MANY_CALLS: [(Option<&str>, &str); 16] = [
    (None, "scan"),
    (None, "final"),
    (Some("bank-tables"), "backup"),
    (Some("mirror"), "cut"),
    (Some("mirror"), "fence"),
    (Some("mirror"), "promote"),
    (Some("mirror"), "rejoin"),
    (Some("mirror"), "snapshot"),
    (Some("mirror"), "switch"),
    (Some("queue"), "ack"),
    (Some("queue"), "put"),
    (Some("queue"), "take"),
    (Some("scan"), "load"),
    (Some("set"), "read"),
    (Some("views"), "settle"),
    (Some("views"), "verify"),
];

/// I1: no log contains a panic, or an ERROR line that the faults do not explain.
pub(super) fn logs(cluster: &Cluster, nemeses: &[std::sync::Arc<dyn Nemesis>]) -> Vec<String> {
    let excuses: Vec<&str> = nemeses.iter().flat_map(|nemesis| nemesis.excuses().iter().copied()).collect();
    let mut problems = Vec::new();
    for node in &cluster.fixed {
        let text = node.logged();
        let bad: Vec<&str> = text.lines().filter(|line| is_bad(line, &excuses)).collect();
        for line in bad.iter().take(SHOWN) {
            problems.push(format!("I1: unexpected line in the log of n{}: {line}", node.id));
        }
        if bad.len() > SHOWN {
            problems.push(format!("I1: {} more unexpected lines in the log of n{}", bad.len() - SHOWN, node.id));
        }
    }
    problems
}

/// Number of times that shards have joined or left a carrier, by the logs of the nodes.
pub(super) fn changes_of_guests(cluster: &Cluster) -> usize {
    let is_change = |line: &&str| line.contains("a change of guests has ended") && line.contains("done=true");
    cluster.fixed.iter().map(|node| node.logged().lines().filter(is_change).count()).sum()
}

fn is_bad(line: &str, excuses: &[&str]) -> bool {
    let crashed = ["panicked at", "SIGSEGV", "SIGABRT", "AddressSanitizer", "stack overflow"];
    let is_error = line.contains(" ERROR ") && !excuses.iter().any(|excuse| line.contains(excuse));
    is_error || crashed.iter().any(|crash| line.contains(crash))
}

/// I1: no node exits by itself. If a fault makes a node exit, the nemesis of that fault checks the exit, and it does
/// not count here.
pub(super) fn exits(cluster: &Cluster) -> Vec<String> {
    let exits = cluster.exits();
    exits
        .iter()
        .map(|exit| {
            let seconds = exit.at_ns as f64 / 1e9;
            format!(
                "I1: n{} exited by itself with code {} at {seconds:.1} s; its last log line: {}",
                exit.node, exit.code, exit.said
            )
        })
        .collect()
}

/// I7: every operation ends within its deadlines.
pub(super) fn deadlines(history: &History) -> Vec<String> {
    let many_calls =
        |f: &str| MANY_CALLS.iter().any(|(name, verb)| *verb == f && name.is_none_or(|name| name == history.name));
    let single = history.operations.iter().filter(|operation| !many_calls(&operation.f));
    let took = single.filter_map(|operation| Some((operation, operation.end?.checked_sub(operation.start)?)));
    let late: Vec<_> = took.filter(|(_, took)| *took > OPERATION_MAX.as_nanos() as u64).collect();
    late.first()
        .map(|(first, took)| {
            format!(
                "I7: {} operations of {} took longer than {OPERATION_MAX:?}; the first took {:.1} s: {first}",
                late.len(),
                history.name,
                *took as f64 / 1e9
            )
        })
        .into_iter()
        .collect()
}

/// I3: all replicas of a shard have the same content at the same applied position.
pub(super) async fn checksums(access: &Access) -> Vec<String> {
    let deadline = tokio::time::Instant::now() + HEALTHY_WITHIN;
    let mut problems = vec!["I3: no node has listed the shards".to_owned()];
    while tokio::time::Instant::now() < deadline {
        problems = match access.client(Options::default()).await {
            Ok(client) => unequal(&client).await,
            Err(error) => vec![format!("I3: {error}")],
        };
        if problems.is_empty() {
            break;
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    problems
}

async fn unequal(client: &Client) -> Vec<String> {
    let admin = client.admin().within(Duration::from_secs(15));
    let tables = match admin.tables().await {
        Ok(tables) => tables,
        Err(error) => return vec![format!("I3: {error}")],
    };
    let mut problems = Vec::new();
    for table in tables {
        for shard in &table.shards {
            match admin.checksum(shard.id).await {
                Err(error) => problems.push(format!("I3: {} {}: {error}", table.table.name, shard.id)),
                Ok(report) if report.equal && report.replicas.len() >= shard.replicas.len() => {}
                Ok(report) => {
                    problems.push(format!("I3: replicas of {} {} differ: {report:?}", table.table.name, shard.id));
                }
            }
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::history::{Extra, Kind, Operation};

    #[test]
    fn injected_faults_excuse_error_lines_in_the_log_but_never_panics() {
        let line = "2026-01-01T00:00:00Z ERROR trivet::storage: cannot make the log durable";
        assert!(is_bad(line, &[]));
        assert!(!is_bad(line, &["cannot make the log durable"]));
        assert!(is_bad("thread 'main' panicked at src/x.rs: cannot make the log durable", &["cannot make"]));
        assert!(!is_bad("2026-01-01T00:00:00Z  INFO trivet: no ERROR here".replace(" ERROR ", "-").as_str(), &[]));
    }

    #[test]
    fn only_operations_that_make_many_calls_may_exceed_the_time_limit() {
        let late = |name: &str, f: &str, seconds: u64| {
            let operation = Operation {
                process: 1,
                f: f.to_owned(),
                key: "k".to_owned(),
                input: Value::Null,
                output: Value::Null,
                start: 5,
                end: Some(5 + seconds * 1_000_000_000),
                outcome: Kind::Ok,
                extra: Extra::new(),
            };
            !deadlines(&History { name: name.to_owned(), operations: vec![operation], faults: vec![] }).is_empty()
        };
        assert!(late("register", "read", 10) && !late("register", "read", 9));
        assert!(late("set", "add", 10) && !late("set", "read", 10));
        assert!(!late("scan", "scan", 10) && !late("register", "final", 10));
    }
}
