//! A pair of clusters with TLS, an authority each, approvals, and the runners that their nodes start.

use trivet_base::types::Reason;
use trivet_wire::admin::NewTable;

use crate::harness::{Cluster, Finished, eventually};
use crate::security::Secured;
use crate::security::approvals::log_in;

/// A cluster with the administrators ana and bob, and with tokens for both runners.
async fn secured() -> Secured {
    let mut cluster = Secured::prepare(Cluster::unstarted(1));
    cluster.write("connections", "");
    let settings = ["connections", "token_file"].map(|key| format!("links.{key}={}", cluster.path(key)));
    cluster.0.node_mut(1).settings.extend(settings);
    let cluster = cluster.start();
    cluster.token("token_file", "mirror");
    cluster.token("peer", "mirror");
    for user in ["ana", "bob"] {
        cluster.admin(&format!("user create {user} --role admin,mirror --password-file password"));
        log_in(&cluster, user, user).await;
    }
    cluster.admin("auth approvals on");
    cluster
}

fn run(cluster: &Secured, who: &str, line: &str) -> Finished {
    cluster.run(&format!("--ca ca --token-file {who} {line} --deadline 30s"))
}

/// The command that approves the plan which an output names.
fn approval(ended: Finished) -> Result<String, Finished> {
    ended.said().split_once("trivet approve ").map(|(_, rest)| format!("approve {} --yes", &rest[..12])).ok_or(ended)
}

/// Has ana try a change and bob approve it. Returns what bob has read.
#[track_caller]
fn approve(cluster: &Secured, line: &str) -> String {
    run(cluster, "bob", &approval(run(cluster, "ana", line)).expect(line)).ok()
}

/// The switch must end before its request expires.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn pairing_and_drops_need_approval_and_neither_a_takeover_nor_the_runner_does() {
    let (east, west) = tokio::try_join!(tokio::spawn(secured()), tokio::spawn(secured())).expect("started");
    for (own, peer) in [(&east, &west), (&west, &east)] {
        let (address, ca, token) = (peer.0.node(1).address(), peer.path("ca/ca.crt"), peer.path("peer"));
        own.write(
            "connections",
            &format!("[peer]\nurl = 'trivet://{address}'\nca_file = '{ca}'\ntoken_file = '{token}'\n"),
        );
    }
    for cluster in [&east, &west] {
        eventually("the runner offers the connection", || async {
            let offer = run(cluster, "ana", "get trivet.links {runners}/node-1");
            offer.out.contains("\"peer\"").then_some(()).ok_or(offer)
        })
        .await;
    }
    for line in ["table create t --hash", "table create u --hash", "put t a 1", "put u a 1"] {
        east.admin(line);
    }
    approve(&west, "mirror create peer");
    let accept = approval(run(&west, "ana", "mirror create peer")).expect("the primary has stored a plan");
    run(&east, "ana", &accept).ok();
    assert_eq!(run(&east, "ana", "mirror status").code, 3);
    run(&east, "bob", &accept).ok();
    run(&west, "ana", "mirror wait").ok();
    assert_eq!(run(&west, "ana", "get t a").ok().trim(), "1");
    west.token("ops", "operator");
    run(&west, "ana", "mirror verify").ok();

    // A caller that lacks the right for any step of a command is refused before the first one.
    east.token("ops", "operator");
    for (cluster, who, line) in [
        (&west, "ops", "promote --accept-loss"),
        (&west, "ops", "promote --dry-run"),
        (&west, "ops", "resume --drop t"),
        (&west, "peer", "promote --dry-run"),
        (&east, "ops", "fence --yes"),
        (&east, "ops", "rejoin --save lost"),
        (&east, "peer", "rejoin --save lost"),
    ] {
        let admin = cluster.client(cluster.read("peer").trim()).await.admin();
        let state = async || admin.mirror().await.expect("a report").map(|it| (it.row.link, it.row.resumes));
        let before = state().await;
        cluster.refuses(&format!("--ca ca --token-file {who} mirror {line}"), 7, "PERMISSION_DENIED");
        assert_eq!(state().await, before, "{who}: {line}");
    }

    west.admin("role create app --table u --allow read");
    let app = west.client(&west.token("app", "app")).await.admin();
    assert_eq!(app.mirror_schema(None).await.expect("the role").tables, None);
    assert_eq!(app.mirror().await.expect("the role").expect("a row").cut, None);

    east.admin("table drop u --yes");
    assert_eq!(run(&west, "ana", "mirror wait").code, 1);
    assert!(approve(&west, "mirror resume --drop u").contains("the copy of u is deleted"));
    run(&west, "ana", "mirror resume --drop u").ok();
    run(&west, "ops", "mirror switch").ok();
    run(&west, "ana", "put t a 2").ok();
    run(&east, "ana", "mirror wait").ok();

    // Neither a login with the runner's role nor a token with all rights can pose as the runner.
    run(&west, "ana", "mirror fence --yes").ok();
    for token in [west.read("ana"), west.token("script", "admin")] {
        let admin = west.client(&token).await.admin();
        let link = admin.mirror().await.expect("a report").expect("a row").row.link;
        let dropped = admin.mirrored(link).drop_table("t").await;
        assert_eq!(dropped.map_err(|error| error.reason), Err(Reason::ApprovalRequired));
    }
    run(&east, "ana", "mirror promote --accept-loss").ok();
    east.status_shows("MIRROR_PEER_NOT_FENCED", false).await;
    // The user may not drop a table that is newer than the cut, and rejoins all the same.
    let runner = west.client(west.read("token_file").trim()).await.admin();
    let link = runner.mirror().await.expect("a report").expect("a row").row.link;
    runner.mirrored(link).create_table(NewTable::hash("late", 1), None).await.expect("created");
    let rejoined = run(&west, "ana", "mirror rejoin --save lost");
    assert!(rejoined.code == 0 && rejoined.said().contains("only a token with the role mirror"), "{rejoined:?}");
    run(&west, "ana", "mirror wait").ok();
    assert_eq!(run(&west, "ana", "get t a").ok().trim(), "2");

    approve(&east, "mirror drop --yes");
    run(&east, "ana", "mirror drop --yes").ok();
    let log = east.read("node1/audit.log");
    for words in [
        ["token:peer", "Accept", "approvers"],
        ["token:peer", "ChangeMirror", "HandOver"],
        ["ana", "ChangeMirror", "Promote"],
    ] {
        assert!(log.lines().any(|line| words.iter().all(|word| line.contains(word))), "{words:?}: {log}");
    }
}

#[test]
#[ignore = "slice mirror"]
fn a_cluster_can_have_its_own_role_named_mirror() {
    let cluster = Secured::of(1);
    cluster.admin("role create mirror --table t --allow read");
    cluster.admin("role grant mirror --table t --allow write");
    assert_eq!(cluster.admin("role list").matches("mirror").count(), 1);
    cluster.admin("role drop mirror");
    cluster.token("runner", "mirror");
    cluster.refuses("--cert tls role create mirror --table t --allow read", 1, "built in");
}
