//! While approvals are on, a change needs two users.

use prost::Message;
use serde_json::{Value, json};
use trivet_base::types::Reason;
use trivet_client::{Admin, login};
use trivet_wire::access::LoginRequest;
use trivet_wire::proto::v1::{self, apply_client::ApplyClient, table_client::TableClient};

use super::model::view;
use super::{PASSWORD, Secured};
use crate::harness::{Finished, eventually, refused};

/// A cluster with the table `h`, the administrators ana and bob, and the operator eve. Each has a file with a login.
struct Team(Secured);

impl Team {
    async fn of(nodes: u64) -> Team {
        let cluster = Secured::of(nodes);
        cluster.admin("table create h --hash --shards 1");
        for (user, role) in [("ana", "admin"), ("eve", "operator"), ("bob", "admin")] {
            cluster.refuses("--cert tls auth approvals on", 1, "approvals need two users");
            cluster.admin(&format!("user create {user} --role {role} --password-file password"));
            log_in(&cluster, user, user).await;
        }
        let team = Team(cluster);
        assert_eq!(team.run("ana", "auth approvals on").ok(), "approvals are on\n");
        team
    }

    fn run(&self, who: &str, line: &str) -> Finished {
        self.0.run(&format!("--ca ca --token-file {who} {line}"))
    }

    #[track_caller]
    fn refuses(&self, who: &str, line: &str, code: i32, words: &str) {
        self.0.refuses(&format!("--ca ca --token-file {who} {line}"), code, words);
    }

    /// Tries a change, and returns the plan that the refusal names.
    #[track_caller]
    fn propose(&self, who: &str, line: &str) -> String {
        let ended = self.run(who, line);
        assert!(ended.code == 7 && ended.err.contains("APPROVAL_REQUIRED"), "{line}: {ended:?}");
        plan_in(&ended.err)
    }

    #[track_caller]
    fn approve(&self, who: &str, id: &str) -> String {
        self.run(who, &format!("approve {id} --yes")).ok()
    }

    /// Has ana propose a change and bob approve it.
    #[track_caller]
    fn approved(&self, line: &str) -> String {
        let id = self.propose("ana", line);
        self.approve("bob", &id);
        id
    }

    async fn admin(&self, who: &str) -> Admin {
        self.0.client(&self.0.read(who)).await.admin()
    }
}

pub async fn log_in(cluster: &Secured, user: &str, file: &str) {
    let request = LoginRequest { user: user.into(), password: PASSWORD.into(), new_password: None };
    let issued = login(&cluster.0.endpoints(), cluster.tls(), request, std::time::Duration::from_secs(60)).await;
    cluster.write(file, &issued.expect("logged in").token);
}

#[track_caller]
fn plan_in(text: &str) -> String {
    text.split_once("trivet approve ").unwrap_or_else(|| panic!("no plan is in {text}")).1[..12].to_owned()
}

fn step(method: &str, request: &impl Message) -> v1::ProposedStep {
    v1::ProposedStep { method: format!("/trivet.v1.{method}"), request: request.encode_to_vec().into() }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn each_kind_of_change_runs_only_after_its_approval() {
    let team = Team::of(1).await;
    team.0.write("v.toml", &view("v"));
    team.0.write("rules.toml", "[closed]\nmatch.table = \"x\"\nrefuse = true\n");
    for (line, shown) in [
        ("table create t --range", "create table t"),
        ("table alter t --history 2h", "history_ms: 7200000"),
        ("table truncate t --yes", "truncate t, which deletes all its rows"),
        ("table rename t u", "rename t to u"),
        ("table drop u --yes", "drop u"),
        ("view create v.toml", "create view v"),
        ("rule apply rules.toml", "change rules: closed"),
        ("cluster settings set log.slow_ms=700", "value: 700"),
        ("role create shop --table h --allow read", "allow: read"),
        ("user create dan --role shop --password-file password", "password: (not stored"),
        ("token create app --role shop", "roles: shop"),
        ("token renew app --overlap 1h", "renew token app"),
        ("token revoke app", "revoke token app"),
        ("auth audit --writes h", "patterns: h"),
    ] {
        let id = team.propose("ana", line);
        let steps = team.approve("bob", &id);
        assert!(steps.contains(shown) && !steps.contains(PASSWORD), "{line}: {steps}");
        team.run("ana", line).ok();
        assert_eq!(team.run("ana", &format!("plan show {id} --output json")).json()["state"], "used", "{line}");
    }
    for line in ["rule off closed", "view pause v", "table create w --range --dry-run", "queue put mails k v"] {
        team.run("ana", line).ok();
    }
    team.refuses("ana", "table create h --hash", 1, "TABLE_EXISTS");
    assert!(!team.run("eve", "scan system --prefix access/").ok().contains("proposer"));

    let header = format!("authorization: Bearer {}\r\n", team.0.read("ana"));
    let link = json!({ "name": "out", "definition": r#"{"from": {"table": "h"}, "to": {"connection": "c"}}"# });
    let mut id = String::new();
    for (path, body) in [
        ("/trivet.v1.Link/CreateLink", link),
        ("/trivet.v1.Link/ChangeLink", json!({ "name": "out", "action": "LINK_ACTION_DROP" })),
        ("/trivet.v1.Backup/Rename", json!({ "tables": [{ "name": "h", "newName": "i" }] })),
        ("/trivet.v1.Backup/ImportAccess", json!({ "token": { "name": "x", "hash": "private" } })),
        ("/api/v1/call/trivet.v1.Rule/Apply", json!({ "drop": ["closed"], "switches": [{ "name": "s" }] })),
        ("/api/v1/call/trivet.v1.Rule/Apply", json!({ "drop": ["closed"] })),
    ] {
        let (status, answer) = team.0.http(true, &format!("POST {path}"), &header, &body.to_string()).await;
        assert!(status == 403 && answer.contains("APPROVAL_REQUIRED"), "{path}: {answer}");
        id = plan_in(&answer);
        assert!(!team.approve("bob", &id).contains("private"));
    }
    assert_eq!(team.0.http(true, "POST /trivet.v1.Rule/Apply", &header, r#"{"drop": ["closed"]}"#).await.0, 200);

    let log = team.0.read("node1/audit.log");
    assert!(!log.contains(PASSWORD) && !log.contains("private"));
    // The node may still be writing the last line.
    let records: Vec<Value> = log.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
    let hash = team.admin("ana").await.plan(&id).await.expect("a plan").hash;
    let approval = json!({ "plan": id, "hash": hash, "proposer": "ana", "approvers": ["bob"], "step": 1 });
    assert!(records.iter().any(|record| record["event"] == "change" && record["approval"] == approval), "{log}");
    let events: Vec<_> = records.iter().filter(|record| record["plan"] == id).map(|record| &record["event"]).collect();
    assert_eq!(events, ["proposed", "approved"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn one_user_cannot_approve_alter_or_reuse_a_plan_or_turn_approvals_off() {
    let team = Team::of(1).await;
    log_in(&team.0, "ana", "ana-again").await;
    // A token can have the name of another user.
    team.0.write("ci", &team.0.admin("token create bob --role admin"));
    team.0.run("cert client bob --ca ca --out certificate").ok();
    let truncate = "table truncate h --yes";
    let id = team.propose("ana", truncate);
    let approve = format!("approve {id} --yes");
    team.refuses("ana", &approve, 7, "ana has proposed");
    team.refuses("ana-again", &approve, 7, "ana has proposed");
    team.refuses("ci", &approve, 7, "cannot approve");
    team.0.refuses(&format!("--cert certificate {approve}"), 7, "cannot approve");
    team.0.refuses(&format!("--cert tls {approve}"), 7, "cannot approve");
    for line in [&approve, &format!("plan show {id}"), &format!("plan withdraw {id}")] {
        team.refuses("eve", line, 7, "eve lacks the right 'schema' on h");
    }
    assert!(!team.run("eve", "plan list").ok().contains(&id) && team.run("bob", "plan list").ok().contains(&id));
    team.refuses("bob", &format!("approve {id}"), 2, "truncate h");
    assert_eq!(team.propose("ana", truncate), id);

    team.approve("bob", &id);
    assert_ne!(team.propose("bob", truncate), id, "only the proposer can use a plan");
    let drop = team.approved("table drop h --yes");
    team.run("ana-again", truncate).ok();
    team.run("ana", "put h k new").ok();
    team.refuses("ana", truncate, 7, "has already made this change");
    team.refuses("ana", "table drop h --yes", 7, "is stale, because table h has changed");
    team.refuses("bob", &format!("approve {drop} --yes"), 3, "is stale");
    assert_eq!(team.run("ana", "scan h --count").ok(), "1\n");

    let create = "token create app --role viewer";
    let id = team.approved(create);
    assert_ne!(team.propose("ana", "token create app --role admin"), id);
    team.run("bob", &format!("plan withdraw {id}")).ok();
    assert_ne!(team.propose("ana", create), id);

    team.refuses("ana", "auth relax", 1, "approvals need callers with an identity");
    team.propose("ana", "user alter bob --password-file password");
    team.propose("ana", "auth approvals off");
    let id = team.propose("ci", "auth approvals off");
    for holder in ["ana", "ana-again"] {
        team.approve(holder, &id);
        team.refuses("ci", "auth approvals off", 7, "waits for approval");
    }
    team.approve("bob", &id);
    team.run("ci", "auth approvals off").ok();
    assert_eq!(team.admin("ana").await.plans().await, Ok(v1::ListPlansResponse::default()));
    team.run("ana", truncate).ok();
}

#[tokio::test(flavor = "multi_thread")]
async fn an_approved_file_is_applied_and_its_steps_can_be_sent_again() {
    let team = Team::of(1).await;
    team.0.admin("role create shop --table h --allow write");
    let file = |history: &str| {
        let role = "[roles.shop]\ngrants = [{ tables = \"t\", allow = [\"read\"] }]";
        team.0.write("shop.toml", &format!("[tables.t]\npartitioning = \"range\"\nhistory = \"{history}\"\n{role}\n"));
    };
    file("2h");
    team.refuses("ana", "apply shop.toml", 7, "--propose");
    let id = plan_in(&team.run("ana", "apply shop.toml --propose").ok());
    assert!(team.approve("bob", &id).contains("revoke rights from role shop"));
    file("3h");
    team.refuses("ana", "apply shop.toml", 7, "APPROVAL_REQUIRED");
    file("2h");
    team.run("ana", "apply shop.toml").ok();
    team.run("ana", "apply shop.toml --check").ok();

    team.0.admin("rule on sale");
    team.approved("rule drop sale");
    let rule = v1::ObjectKind::Rule.into();
    let mut apply = ApplyClient::new(team.0.channel(1, &team.0.read("ana")).await);
    let objects = apply.list_objects(v1::ListObjectsRequest::default()).await.expect("listed").into_inner().objects;
    let before = objects.into_iter().find(|object| object.kind == rule).expect("a rule").definition;
    let expected = vec![v1::ExpectedObject { kind: rule, name: "sale".into(), before, ..Default::default() }];
    let drop = v1::step::Request::ApplyRules(v1::ApplyRulesRequest { drop: vec!["sale".into()], ..Default::default() });
    let request = v1::RunStepRequest { step: Some(v1::Step { expected, request: Some(drop) }), ..Default::default() };
    apply.run_step(request.clone()).await.expect("approved");
    apply.run_step(request.clone()).await.expect("a repeat after a lost answer succeeds");
    team.0.admin("rule on sale");
    refused(apply.run_step(request).await, "APPROVAL_REQUIRED");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn an_approved_plan_completes_after_its_node_fails_during_a_step() {
    let mut team = Team::of(3).await;
    let ana = team.admin("ana").await;
    let alter = |hours: u64| v1::AlterTableRequest {
        name: "h".into(),
        history_ms: Some(hours * 3_600_000),
        ..Default::default()
    };
    let id = ana.propose((2..5).map(|hours| step("Table/Alter", &alter(hours))).collect()).await.expect("proposed").id;
    team.approve("bob", &id);
    team.refuses("ana", "table alter h --history 3h", 7, "step 1 of plan");
    let unknown = ana.propose(vec![step("Table/Explode", &())]).await;
    assert_eq!(unknown.map_err(|error| error.reason), Err(Reason::InvalidRequest));

    let leader = eventually("the catalog has a leader", || async {
        let shard = team.0.run("--cert tls shard describe 0 --output json").json_whatever();
        shard["leader"].as_u64().ok_or(shard)
    })
    .await;
    let tables = TableClient::new(team.0.channel(leader, &team.0.read("ana")).await);
    let first = async {
        while tables.clone().alter(alter(2)).await.is_err() {}
        std::future::pending().await
    };
    let started = eventually("the first step has started", || async {
        team.0.read(&format!("node{leader}/audit.log")).contains("\"step\":1").then_some(()).ok_or("no record")
    });
    tokio::select! { () = first => {}, () = started => {} }
    team.0.0.kill(leader);

    let tables = TableClient::new(team.0.channel(leader % 3 + 1, &team.0.read("ana")).await);
    for hours in 2..5 {
        eventually("the step is used", || async {
            let answer = tables.clone().alter(alter(hours)).await;
            let plan = ana.plan(&id).await;
            plan.is_ok_and(|plan| plan.steps[hours as usize - 2].used).then_some(()).ok_or(answer)
        })
        .await;
    }
    assert_eq!(ana.table("h").await.expect("a table").table.history_ms, 4 * 3_600_000);

    team.0.0.start(leader);
    team.0.healthy();
    let tables = TableClient::new(team.0.channel(leader, &team.0.read("ana")).await);
    eventually("the restarted node refuses a used step", || async {
        let refusal = tables.clone().alter(alter(2)).await.expect_err("the step is used");
        (refusal.code() == tonic::Code::PermissionDenied).then_some(()).ok_or(refusal)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_approval_of_a_view_or_link_covers_only_its_present_or_planned_table() {
    let team = Team::of(1).await;
    let ana = team.admin("ana").await;
    let view = r#"{"name":"v","kind":"rekeyed","shards":1,"sources":[{"table":"h","partition_by":"user"}]}"#;
    let view = v1::CreateViewRequest { definition: view.into(), ..Default::default() };
    let link = r#"{"from": {"table": "h"}, "to": {"connection": "c"}}"#;
    let link = v1::CreateLinkRequest::of("out", &serde_json::from_str(link).expect("a link"));
    let rename = v1::AlterTableRequest { name: "h".into(), new_name: Some("old".into()), ..Default::default() };
    for steps in [vec![step("View/Create", &view)], vec![step("Link/CreateLink", &link), step("Table/Alter", &rename)]]
    {
        team.approve("bob", &ana.propose(steps).await.expect("proposed").id);
    }
    team.refuses("ana", "table rename h old --yes", 7, "must run first");
    ana.propose(vec![step("Link/CreateLink", &link)]).await.expect("proposed");
    for line in ["table create private --range", "table rename h old --yes", "table rename private h --yes"] {
        team.0.admin(line);
    }
    let plans = ana.plans().await.expect("listed").plans;
    assert_eq!(Vec::from_iter(plans.iter().map(|plan| plan.state.as_str())), ["stale"; 3]);

    let view = "[views.w]\nkind = 'rekeyed'\nshards = 1\nsources = [{ table = 't', partition_by = 'user' }]";
    team.0.write("shop.toml", &format!("[tables.t]\npartitioning = 'range'\n{view}\n"));
    team.approve("bob", &plan_in(&team.run("ana", "apply shop.toml --propose").ok()));
    team.run("ana", "apply shop.toml").ok();
    team.run("ana", "view describe w").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn users_see_the_values_data_and_rules_that_a_change_removes() {
    let team = Team::of(1).await;
    team.0.admin("table alter h --history 2h");
    team.0
        .write("rules.toml", "[closed]\nmatch.table = 'h'\nrefuse = true\n[wide]\nmatch.table = 'h*'\nrefuse = true\n");
    team.0.admin("rule apply rules.toml");
    let shown = |line: &str| team.approve("bob", &team.propose("ana", line));
    let steps = shown("table alter h --history 1m --ttl 5s --yes");
    for text in ["current history: 2h", "current default ttl: none", "older than 1m is deleted", "expire after 5s"] {
        assert!(steps.contains(text), "{steps}");
    }
    assert!(!shown("table alter h --history 3h").contains("loses data"));
    let steps = shown("rule drop closed");
    assert!(steps.contains("current rule closed: {") && !steps.contains("wide"), "{steps}");
    let note = team.run("ana", "table rename h h2 --dry-run").err;
    assert!(note.contains("stop applying to the renamed table: closed\n"), "{note}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn concurrent_copies_of_an_approved_request_take_effect_once() {
    let team = Team::of(1).await;
    // Each copy computes a hash with a new salt, so each is a change.
    let user = v1::UserChange { name: "eve".into(), password: Some(PASSWORD.into()), ..Default::default() };
    let request = v1::AccessChange { change: Some(v1::access_change::Change::AlterUser(user)) };
    let plan = team.admin("ana").await.propose(vec![step("Auth/Change", &request)]).await.expect("proposed");
    team.approve("bob", &plan.id);

    let auth = v1::auth_client::AuthClient::new(team.0.channel(1, &team.0.read("ana")).await);
    let copies = (0..6).map(|_| async { auth.clone().change(request.clone()).await });
    let answers = futures::future::join_all(copies).await;
    assert_eq!(answers.iter().filter(|answer| answer.is_ok()).count(), 1, "{answers:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn one_approval_covers_the_families_and_owners_of_a_file_or_a_restore() {
    let team = Team::of(1).await;
    team.0.write("shop.toml", "[tables]\na.beside = 'h'\nb.beside = 'h'\nh.owner = 'user'");
    team.approve("bob", &plan_in(&team.run("ana", "apply shop.toml --propose").said()));
    team.run("ana", "apply shop.toml").ok();

    team.run("ana", "backup saved").ok();
    team.approved("restore saved --replace");
    team.run("ana", "restore saved --replace").ok();
    let restored = team.run("ana", "table describe h -o json").json();
    assert_eq!((&restored["owner"], &restored["family"]), (&json!("user"), &json!(["a", "b", "h"])));

    let outdated = team.approved("table alter h --owner shop");
    let steps = team.approve("bob", &team.propose("ana", "table alter h --no-owner"));
    assert!(steps.contains("current owner: user"), "{steps}");
    team.run("ana", "table alter h --no-owner").ok();
    assert_eq!(team.run("ana", &format!("plan show {outdated} -o json")).json()["state"], "stale");
}
