//! Switches on a real cluster: the long poll, plans, and switches that turn themselves off.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::join_all;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tonic::Request;
use trivet_wire::proto::v1::{self, rule_client::RuleClient};

use crate::harness::{Cluster, eventually, fresh_id, get, increment, put, refused};
use crate::rules::{apply, client};

async fn switches(cluster: &Cluster, node: u64, asked: v1::SwitchesRequest) -> v1::SwitchesResponse {
    let ask = || async { RuleClient::new(cluster.bare(node)).switches(asked.clone()).await };
    eventually("the node knows the rules", ask).await.into_inner()
}

/// Waits for the answer that follows this one.
async fn next(cluster: &Cluster, node: u64, last: &v1::SwitchesResponse) -> v1::SwitchesResponse {
    let (after_revision, after_time_ms) = (last.revision, last.time_ms);
    switches(cluster, node, v1::SwitchesRequest { after_revision, after_time_ms, wait_ms: 30_000, user: String::new() })
        .await
}

fn on(answer: &v1::SwitchesResponse) -> Vec<&str> {
    answer.switches.iter().filter(|switch| switch.on).map(|switch| &*switch.name).collect()
}

fn run(cluster: &Cluster, line: &str) -> crate::harness::Finished {
    cluster.trivet(&line.split(' ').collect::<Vec<_>>())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_switch_that_is_on_for_a_time_is_off_afterwards() {
    let cluster = Cluster::of(1).await;
    run(&cluster, "rule on half-price --share 10% --for 1h").ok();

    // An export shows no drift, and creates the same switch again.
    let listed = || run(&cluster, "rule list -o json").json();
    let apply = |text: &str, flags: &str| {
        let path = cluster.root().join("switch.toml");
        std::fs::write(&path, text).expect("written");
        run(&cluster, &format!("apply {} --switches {flags}", path.display()))
    };
    let exported = run(&cluster, "apply --export").ok();
    let before = listed();
    apply(&exported, "--check").ok();
    let changed = apply(&exported.replace("on = false", "on = true"), "--yes");
    assert!(changed.code != 0 && changed.err.contains("another `afterwards`"), "{changed:?}");

    apply("[rules.half-price]\nuntil = '2020-01-01T00:00:00Z'\nafterwards = { on = false }", "--yes").ok();
    assert_eq!(listed()["half-price"], serde_json::json!({"on": false}));
    run(&cluster, "rule drop half-price").ok();
    apply(&exported, "--yes").ok();
    assert_eq!(listed(), before);

    run(&cluster, "rule on half-price --for 1s").ok();

    // Released clients know only this stored form.
    eventually("the switch is off", || async {
        let rule = run(&cluster, "rule list -o json").json()["half-price"].clone();
        if rule == serde_json::json!({"on": false}) { Ok(()) } else { Err(rule) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_until_of_a_switch_ends_its_trial_and_a_file_does_not_begin_it_again() {
    let cluster = Cluster::of(1).await;
    let path = cluster.root().join("trials.toml");
    let apply = |command: &str, text: &str| {
        std::fs::write(&path, text).expect("written");
        run(&cluster, &format!("{command} {}", path.display()))
    };
    let new = "[rules.new]\nshare = '10%'\nuntil = '1s'\n";
    let wider = "[rules.wider]\nshare = '50%'\nuntil = '1s'\n";
    let past = "[rules.past]\nshare = '10%'\nuntil = 2020-01-01T00:00:00Z\n";

    run(&cluster, "rule on wider --share 10%").ok();
    apply("rule apply", &wider.replace("rules.", "")).ok();
    apply("apply", &[new, past].concat()).ok();
    eventually("the trials have ended", || async {
        let rules = run(&cluster, "rule list -o json").json();
        let states = [&rules["new"]["on"], &rules["past"]["on"], &rules["wider"]];
        let expected = serde_json::json!([false, false, {"share_per_mille": 100}]);
        if serde_json::json!(states) == expected { Ok(()) } else { Err(rules) }
    })
    .await;

    let ended = run(&cluster, "rule list -o json").json();
    apply("apply --check", &[new, past].concat()).ok();
    let again = apply("apply", wider);
    assert!(again.code != 0 && again.err.contains("its trial may be over"), "{again:?}");
    assert_eq!(run(&cluster, "rule list -o json").json(), ended);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_plan_turns_its_switches_in_one_change_and_a_long_poll_follows_them() {
    let mut cluster = Cluster::relaxed(3).await;
    let client = client(&cluster).await;
    let rules = "[ads]\n[new-cart]\nshare = '10%'\n[queue]\non = false\n[peak]\nplan = { off = ['ads', 'new-cart'], on = 'queue' }";
    apply(&client, rules).await;
    let of_user = |user: &str| v1::SwitchesRequest { user: user.into(), ..Default::default() };
    let calm = switches(&cluster, 1, of_user("user-12")).await;
    assert_eq!(on(&calm), ["ads", "new-cart"]);
    let other = switches(&cluster, 1, of_user("user-42")).await;
    assert_eq!([&calm, &other].map(|answer| answer.switches[1].on_for_user), [true, false]);

    let preview = run(&cluster, "rule on peak --dry-run -o json").json();
    assert_eq!((&preview["ads"]["on"], &preview["queue"]["planned"]["was_on"]), (&false.into(), &false.into()));
    for (line, code, why) in
        [("rule on peek", 3, "did you mean peak?"), ("rule drop ads", 1, "it needs the rule 'ads'")]
    {
        let stopped = run(&cluster, line);
        assert!(stopped.code == code && stopped.err.contains(why), "{stopped:?}");
    }
    let asked = v1::SwitchesRequest { after_revision: calm.revision, wait_ms: 50, ..Default::default() };
    assert_eq!(on(&switches(&cluster, 1, asked).await), on(&calm), "nothing has changed");

    let turning = cluster.spawn(&["rule", "on", "peak"]);
    let peak = next(&cluster, 1, &calm).await;
    crate::harness::wait(turning, Duration::from_secs(60)).ok();
    assert_eq!(on(&peak), ["peak", "queue"]);
    assert_eq!(peak.switches[0].reason, "the plan peak has turned it off");
    apply(&client, rules).await;
    run(&cluster, "rule on new-cart").ok();
    assert_eq!(on(&next(&cluster, 2, &peak).await), ["new-cart", "peak", "queue"], "only the operator's word counts");

    // The next leader of the catalog must end the plan.
    let (leader, _) = cluster.leader("system", "cluster").await;
    run(&cluster, "rule on peak --for 1s").ok();
    cluster.kill(leader);
    let node = if leader == 1 { 2 } else { 1 };
    eventually("the plan has ended", || async {
        let answer = switches(&cluster, node, v1::SwitchesRequest::default()).await;
        if on(&answer) == ["ads", "new-cart"] { Ok(()) } else { Err(answer) }
    })
    .await;

    // The end of a pause changes no row, and ends a long poll all the same.
    run(&cluster, "rule off ads --for 1s").ok();
    let mut answer = switches(&cluster, node, v1::SwitchesRequest::default()).await;
    if let Some(until_ms) = answer.switches[0].off_until_ms {
        answer = next(&cluster, node, &answer).await;
        assert!(answer.time_ms < until_ms + 25_000, "the node has waited for the end of the poll");
    }
    assert_eq!(on(&answer), ["ads", "new-cart"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_switch_turns_itself_off_while_its_table_is_down_unless_an_operator_decides() {
    let mut cluster = Cluster::with_table(3).await;
    let client = client(&cluster).await;
    run(&cluster, "table create solo --hash --replication 1").ok();
    let auto = |name: &str, table: &str| {
        format!(
            "[{name}]\nauto_off = {{ table = '{table}', errors = '20%', min_calls = 3, after = '0s', pause = '1s' }}\n"
        )
    };
    let rules = ["auto", "forced-on", "forced-off"].map(|name| auto(name, "solo")).concat() + &auto("mistakes", "t");
    apply(&client, &rules).await;
    cluster.kv(1).put(put("t", "text", "no number")).await.expect("written");
    let (victim, _) = cluster.leader("solo", "k").await;
    let node = if victim == 1 { 2 } else { 1 };
    // Keeps both tables busy until these switches are on.
    let until_on = async |cluster: &Cluster, expected: &[&str]| -> BTreeMap<String, String> {
        eventually("the switches have their state", || async {
            let read = async || {
                let mut request = Request::new(get("solo", "k"));
                request.set_timeout(Duration::from_millis(500));
                cluster.kv(node).get(request).await
            };
            join_all((0..5).map(|_| read())).await;
            for _ in 0..5 {
                refused(cluster.kv(node).increment(increment("t", "text", 1, fresh_id())).await, "NOT_AN_INTEGER");
            }
            let answer = switches(cluster, node, v1::SwitchesRequest::default()).await;
            let reasons = answer.switches.iter().map(|switch| (switch.name.clone(), switch.reason.clone())).collect();
            if on(&answer) == expected { Ok(reasons) } else { Err(answer) }
        })
        .await
    };

    cluster.kill(victim);
    let reasons = until_on(&cluster, &["mistakes"]).await;
    assert!(reasons["auto"].contains("calls to solo failed, more than 20%"), "{reasons:?}");
    assert!(run(&cluster, "rule list").ok().contains("off by itself since"));
    eventually("the client follows", || async { (!client.is_on("auto")).then_some(()).ok_or("not yet") }).await;
    run(&cluster, "rule on forced-on").ok();
    run(&cluster, "rule off forced-off").ok();
    // While the new switch turns itself off, the one that the operator has turned on has as much time to do so.
    apply(&client, &(auto("later", "solo").replace("'0s'", "'2s'") + &auto("auto", "solo"))).await;
    until_on(&cluster, &["forced-on", "mistakes"]).await;

    cluster.start(victim);
    until_on(&cluster, &["auto", "forced-on", "later", "mistakes"]).await;
    eventually("auto_off applies again", || async {
        let listed = run(&cluster, "rule list -o json").json();
        if listed["forced-on"]["overruled"].is_null() { Ok(()) } else { Err(listed) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn calls_that_a_node_gives_up_before_it_routes_them_turn_a_switch_off() {
    let cluster = Cluster::with_table(1).await;
    apply(&client(&cluster).await, "[auto]\nauto_off = { table = 't', errors = '20%', min_calls = 3, after = '0s' }")
        .await;
    // The deadline has passed when the node begins with the call, as under overload. A gRPC client would not send it.
    let request =
        "GET /v1/tables/t/rows/k HTTP/1.1\r\nhost: localhost\r\ngrpc-timeout: 0n\r\nconnection: close\r\n\r\n";
    eventually("the switch is off", || async {
        let mut stream = TcpStream::connect(("127.0.0.1", cluster.node(1).http)).await.expect("the port is open");
        stream.write_all(request.as_bytes()).await.expect("written");
        let mut refusal = String::new();
        stream.read_to_string(&mut refusal).await.expect("an answer");
        assert!(refusal.contains("before the node could begin"), "{refusal}");
        let answer = switches(&cluster, 1, v1::SwitchesRequest::default()).await;
        if matches!(&answer.switches[..], [auto] if !auto.on) { Ok(()) } else { Err(answer) }
    })
    .await;
}
