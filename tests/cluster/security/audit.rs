//! The audit log.

use serde_json::{Value, json};
use trivet_wire::proto::queue::v1::{PutRequest, queue_client::QueueClient};

use super::{PASSWORD, Secured};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn changes_are_recorded_without_secrets_or_refused() {
    let cluster = Secured::of(1);
    let (token, ops) = (cluster.token("ops", "admin"), "--ca ca --token-file ops");
    for line in [
        "table create prices --range",
        "put prices unrecorded 1",
        "user create ana --role viewer --password-file password",
        "auth audit --writes price*,queue.mails",
    ] {
        cluster.run(&format!("{ops} {line}")).ok();
    }
    cluster.refuses(&format!("{ops} table create prices --range"), 1, "TABLE_EXISTS");
    cluster.run("--ca ca login ana --password-file password").ok();
    cluster.refuses("--ca ca table drop prices --yes", 7, "ana lacks the right 'schema' on prices");
    cluster.refuses(&format!("{ops} role create r --allow read --table {}*", "a,".repeat(500)), 1, "too long");
    let job =
        PutRequest { queue: "mails".into(), key: "o-17".into(), body: "private-value".into(), ..Default::default() };
    QueueClient::new(cluster.channel(1, &token).await).put(job).await.expect("the service reaches its table");
    // This write waits for its record, and so for all records before it.
    cluster.run(&format!("{ops} put prices two\nlines private-value")).ok();

    let text = cluster.read("node1/audit.log");
    for secret in [PASSWORD, &token, "private-value", "unrecorded"] {
        assert!(!text.contains(secret), "{secret} is in {text}");
    }
    let records: Vec<Value> = text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    for wanted in [
        json!({ "event": "change", "caller": "node", "method": "/trivet.v1.Auth/Change" }),
        json!({ "event": "change", "caller": "token:ops", "method": "/trivet.v1.Table/Create", "address": "127.0.0.1" }),
        json!({ "event": "outcome", "outcome": "OK", "method": "/trivet.v1.Table/Create" }),
        json!({ "event": "outcome", "outcome": "TABLE_EXISTS" }),
        json!({ "event": "change", "caller": "token:ops", "request": "queue.mails o-17" }),
        json!({ "event": "login", "user": "ana" }),
        json!({ "event": "denied", "method": "/trivet.v1.Table/Drop" }),
        json!({ "event": "write", "caller": "token:ops", "table": "prices", "keys": ["two\nlines"] }),
    ] {
        let fields = wanted.as_object().expect("an object");
        assert!(
            records.iter().any(|record| fields.iter().all(|(name, value)| record[name] == *value)),
            "{wanted}: {text}"
        );
    }

    let log = cluster.path("node1/audit.log");
    std::fs::remove_file(&log).and_then(|()| std::os::unix::fs::symlink("/dev/full", &log)).expect("a full disk");
    cluster.refuses(
        &format!("{ops} put prices k v --deadline 3s"),
        4,
        "the audit log cannot be written (No space left",
    );
    let admin = cluster.client(&token).await.admin().within(std::time::Duration::from_secs(2));
    assert!(admin.drop_table("prices", false).await.is_err());
    assert_eq!(cluster.run(&format!("{ops} scan prices --count")).ok(), "2\n");
    cluster.status_shows("AUDIT_FAILS", true).await;
    std::fs::remove_file(&log).expect("removed");
    cluster.run(&format!("{ops} put prices k v")).ok();
    cluster.status_shows("AUDIT_FAILS", false).await;
}
