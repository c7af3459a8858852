//! Which links a caller sees, and what the audit log records about them.

use serde_json::json;
use trivet_base::types::{Link, LinkAction};

use super::Secured;

fn link(table: &str, connection: &str) -> Link {
    serde_json::from_value(json!({ "from": { "table": table }, "to": { "connection": connection } })).expect("a link")
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_see_the_links_of_their_tables_and_changes_are_recorded_without_secrets() {
    let cluster = Secured::of(1);
    for (table, role) in [("a", "shop"), ("b", "other"), ("trivet.links", "runner")] {
        cluster.admin(&format!("table create {table} --hash --shards 1"));
        cluster.admin(&format!("role create {role} --allow read --table {table}"));
    }
    cluster.admin(r#"put trivet.links {runners}/one {"connections":{"search":{"kind":"webhook","tables":["a"]}}}"#);
    let admin = cluster.client(&cluster.token("ops", "admin")).await.admin();
    assert_eq!(admin.create_link("out", &link("a", "search")).await, Ok(true));
    assert_eq!(admin.change_link("out", LinkAction::Pause).await, Ok(()));
    assert!(admin.create_link("wrong", &link("a", "shop:hunter2@localhost")).await.is_err());

    let id = admin.links().await.expect("links")[0].row.id;
    cluster.admin(&format!("put trivet.links {{{id}}}/status {}", json!({"verification": {"examples": ["key"]}})));

    for (role, seen, keys) in [("shop", 1, 1), ("other", 0, 0), ("runner", 1, 1), ("viewer", 1, 0)] {
        let links = cluster.client(&cluster.token(role, role)).await.admin().links().await.expect(role);
        assert_eq!(links.len(), seen, "{role}");
        let examples = links.iter().flat_map(|report| &report.status.verification).flat_map(|found| &found.examples);
        assert_eq!(examples.count(), keys, "{role}");
        assert!(links.iter().all(|report| report.row.paused && report.row.link == link("a", "search")));
    }
    let log = cluster.read("node1/audit.log");
    for (method, words) in [("Link/CreateLink", "search"), ("Link/ChangeLink", "Pause")] {
        assert!(log.lines().any(|line| line.contains(method) && line.contains(words)), "{method}: {log}");
    }
    assert!(!log.contains("hunter2"), "{log}");
}
