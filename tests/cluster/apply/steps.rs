//! A step takes effect only while its objects are as the plan saw them, and it can be repeated.

use trivet_base::types::Reason;
use trivet_wire::proto::v1::apply_client::ApplyClient;
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{ApplyRulesRequest, ExpectedObject, ObjectKind, RunStepRequest, Step};

use super::{apply, client, run};
use crate::harness::Cluster;

/// A step that creates a rule.
fn creation(name: &str, definition: &str) -> Step {
    let kind = ObjectKind::Rule.into();
    let expected = vec![ExpectedObject { kind, name: name.into(), after: definition.into(), ..Default::default() }];
    let request = ApplyRulesRequest { definitions: format!(r#"{{"{name}": {definition}}}"#), ..Default::default() };
    Step { expected, request: Some(Request::ApplyRules(request)) }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_stale_step_is_refused_and_a_repeated_one_succeeds() {
    let cluster = Cluster::of(3).await;
    let admin = client(&cluster).await.admin();
    for change in ["table alter t --history 2h", "table truncate t --yes", "table rename t u"] {
        apply(&cluster, "[tables.t]", "--yes").ok();
        let table = admin.objects().await.expect("objects").objects.into_iter().find(|it| it.name == "t").expect("t");
        let (mut step, before) = (creation("stale", "{}"), table.definition);
        step.expected.push(ExpectedObject {
            kind: table.kind,
            name: table.name,
            id: table.id,
            after: before.clone(),
            before,
        });
        run(&cluster, change).ok();
        assert_eq!(
            admin.run_step(&step).await.map_err(|error| error.reason),
            Err(Reason::PreconditionFailed),
            "{change}"
        );
    }
    assert!(admin.rules().await.expect("rules").rules.is_empty());

    let rival = |node: u64| creation("r", &format!(r#"{{"share_per_mille":{node},"until":"1h"}}"#));
    let send = async |node| {
        ApplyClient::new(cluster.bare(node))
            .run_step(RunStepRequest { step: Some(rival(node)), ..Default::default() })
            .await
    };
    let answers = futures::future::join_all([1, 2, 3].map(&send)).await;
    let mut winners = Vec::new();
    for (node, answer) in (1..).zip(answers) {
        let repeated = admin.run_step(&rival(node)).await;
        assert!(answer.is_err() || repeated.is_ok(), "node {node}: {repeated:?}");
        winners.extend(repeated.map(|()| node));
    }
    assert_eq!(winners, [u64::from(admin.rules().await.expect("rules").rules["r"].share_per_mille)]);
}
