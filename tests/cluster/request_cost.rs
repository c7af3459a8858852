//! No definition, document or request takes a node's memory without a bound, or stops its other calls.

use bytes::Bytes;
use futures::StreamExt;
use tonic::Request;
use trivet_base::types::{Limits, Reason};
use trivet_wire::admin::NewView;
use trivet_wire::error_of_status;
use trivet_wire::proto::v1::{BatchGetRequest, Call, PipelineRequest, answer, call};

use crate::harness::{Cluster, get, put, refused};
use crate::load::connect;

fn definition(name: &str, filter: &str) -> String {
    format!(
        "name = '{name}'\nkind = 'aggregate'\nshards = 1\n[[sources]]\ntable = 't'\npartition_by = 'team'\n\
         where = {filter:?}\n[aggregates]\nmost = 'max(n)'"
    )
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn views_refuse_invalid_patterns_and_skip_documents_that_cost_too_much() {
    let cluster = Cluster::with_table(1).await;
    let client = connect(&cluster).await;
    let emails = |count: usize| (0..count).map(|n| format!("a{n}@example.org")).collect::<Vec<_>>();
    for (key, at, count) in [
        ("utc", "2025-12-31T23:30:00Z", 100),
        ("offset", "2026-01-01T01:30:00+02:00", 100),
        ("long", "2025-06-01T00:00:00Z", 5_000),
    ] {
        let document = serde_json::json!({"team": key, "n": 1, "at": at, "emails": emails(count)});
        client.table("t").put(key, document.to_string()).await.expect("written");
    }
    for (filter, says) in [("key.matches('^(?!test)')", "look-around"), ("doc.team = 1", "column 10: compare with ==")]
    {
        let request = NewView { dry_run: true, ..NewView::of(&definition("v", filter)) };
        let error = client.admin().create_view(request).await.expect_err(filter);
        assert!(error.reason == Reason::InvalidRequest && error.message.contains(says), "{error}");
    }
    let filter = r"timestamp(doc.at).getFullYear() == 2025
        && doc.emails.all(e, e.matches(r'^[\w.+-]{1,64}@[\w.-]+$') && e in doc.emails)";
    let file = cluster.root().join("v.toml");
    std::fs::write(&file, format!("\u{feff}on_bad_document = 'skip'\n{}", definition("v", filter))).expect("written");
    let create = ["view", "create", file.to_str().expect("text"), "--wait=60s"];
    cluster.trivet(&create).ok();
    let check = client.admin().verify_view("v", None, false).await.expect("compared");
    assert_eq!((check.differing(), check.unfit), (0, 1), "{check:?}");
    assert_eq!(cluster.trivet(&["scan", "v", "--count"]).ok().trim(), "2");
    assert!(check.unfit_samples[0].key == "long" && check.unfit_samples[0].why.contains("steps"), "{check:?}");
    let again = cluster.trivet(&create).said();
    assert!(again.contains("TABLE_EXISTS: the view v exists") && again.contains("--replace"), "{again}");
}

#[tokio::test(flavor = "multi_thread")]
async fn long_answers_and_long_names_are_refused_and_a_gateway_names_the_user_of_a_pipelined_stream() {
    let cluster = Cluster::with_table(1).await;
    let mut kv = cluster.kv(1);
    kv.put(put("t", "big", vec![b'x'; 1 << 20])).await.expect("written");
    let keys = vec![Bytes::from("big"); 1_024];
    let refusal = kv.batch_get(BatchGetRequest { table: "t".into(), keys, ..Default::default() }).await;
    // Only the check that stops during the read does not know the whole length.
    let refusal = error_of_status(&refusal.expect_err("a gibibyte"), false);
    assert!(refusal.reason == Reason::InvalidRequest && refusal.message.contains("would have more"), "{refusal}");

    let long = "u".repeat(Limits::USER_BYTES_MAX + 1);
    let mut unary = Request::new(get("t", "k"));
    unary.metadata_mut().insert("trivet-user", long.parse().expect("ASCII"));
    refused(kv.get(unary).await, "INVALID_REQUEST");
    for command in [&["table", "create", "z", "--hash"][..], &["table", "alter", "t"]] {
        let said =
            cluster.trivet(&[command, &["--read-replicas=1", "--read-replica-zone", &long, "--dry-run"]].concat());
        assert!(said.code != 0 && said.said().contains("at most 64"), "{}", said.said());
    }

    let file = cluster.root().join("rules.toml");
    std::fs::write(&file, "[crawler]\nmatch = { user = 'crawler' }\nrefuse = true").expect("written");
    cluster.trivet(&["rule", "apply", file.to_str().expect("text")]).ok();
    for (gateway, own, reason) in [
        (None, "", None),
        (None, long.as_str(), Some("INVALID_REQUEST")),
        (Some("crawler"), "", Some("REFUSED_BY_RULE")),
        (Some("crawler"), "customer", Some("REFUSED_BY_RULE")),
        (Some("customer"), "crawler", None),
    ] {
        let call = Call { id: 1, user: own.into(), call: Some(call::Call::Get(get("t", "k"))), ..Call::default() };
        let mut request = Request::new(futures::stream::iter([PipelineRequest { calls: vec![call] }]));
        if let Some(user) = gateway {
            request.metadata_mut().insert("trivet-user", user.parse().expect("ASCII"));
        }
        let responses: Vec<_> = kv.pipeline(request).await.expect("a stream").into_inner().collect().await;
        let mut answers = responses.into_iter().flat_map(|response| response.expect("no failure").answers);
        let failure = match answers.next().expect("an answer").answer {
            Some(answer::Answer::Failure(failure)) => Some(failure.reason),
            _ => None,
        };
        assert_eq!(failure.as_deref(), reason, "{gateway:?}, {own:.10}");
    }
}

/// The rows of each view have more than the 64 MiB of one pass. The re-keyed view has only one tag.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn views_that_do_not_fit_into_one_pass_are_compared_completely() {
    const DOCUMENTS: u64 = 68;
    let cluster = Cluster::with_table(1).await;
    let client = connect(&cluster).await;
    let text = "x".repeat(1_000_000);
    for number in 0..DOCUMENTS {
        let document = format!(r#"{{"id":{number},"team":1,"text":"{text}"}}"#);
        client.table("t").put(number.to_string(), document).await.expect("written");
    }
    for (kind, source) in [("rekeyed", "partition_by = 'team'"), ("merged", "partition_by = 'id'\nas = 'all'")] {
        let file = cluster.root().join("v.toml");
        let definition = format!("name = '{kind}'\nkind = '{kind}'\nshards = 2\n[[sources]]\ntable = 't'\n{source}");
        std::fs::write(&file, definition).expect("written");
        cluster.trivet(&["view", "create", file.to_str().expect("text"), "--wait"]).ok();
        let admin = client.admin().within(std::time::Duration::from_secs(60));
        let check = admin.verify_view(kind, None, false).await.expect("compared");
        // A merged view also has an internal row for each document.
        let rows = if kind == "merged" { 2 * DOCUMENTS } else { DOCUMENTS };
        assert_eq!((check.rows, check.differing()), (rows, 0), "{kind}: {check:?}");
    }
}
