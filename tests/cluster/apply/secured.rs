//! Roles, rights and approvals.

use super::{assert_ends, view};
use crate::harness::Finished;
use crate::security::Secured;

fn apply(cluster: &Secured, text: &str, flags: &str) -> Finished {
    cluster.write("apply.toml", text);
    cluster.run(&format!("apply apply.toml {flags}"))
}

fn role(rights: &str) -> String {
    format!(
        "[roles.shop]\ngrants = [{{ tables = 'x*', prefix = 'eu/', allow = ['read'] }}, {{ tables = 't', allow = [{rights}] }}]\n"
    )
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn roles_follow_the_file_and_a_caller_sees_and_changes_only_its_own_objects() {
    let cluster = Secured::of(1);
    let file = |rights| format!("[tables.t]\n[tables.secret]\n[settings]\nlog.slow_ms = 300\n{}", role(rights));
    apply(&cluster, &file("'write', 'read'"), "--cert tls").ok();
    let shop = cluster.client(&cluster.token("app", "shop")).await;
    shop.table("t").put("k", "v").await.expect("allowed");
    assert_ends(&apply(&cluster, &file("'schema', 'read'"), "--cert tls"), 0, "2 steps done");
    assert!(shop.table("t").put("k", "v").await.is_err());
    apply(&cluster, &cluster.admin("apply --export"), "--cert tls --check --prune").ok();
    assert_ends(&apply(&cluster, "", "--cert tls --prune --yes"), 1, "app has the role shop");

    let seen = shop.admin().objects().await.expect("objects").objects;
    assert_eq!(seen.iter().map(|object| &object.name).collect::<Vec<_>>(), ["t"]);
    let as_shop = "--ca ca/ca.crt --token-file app";
    assert_ends(&cluster.run(&format!("apply --export {as_shop}")), 2, "you may not see all");
    assert!(cluster.run(&format!("apply --export --yes {as_shop}")).ok().contains("[tables.t]"));
    assert_ends(&apply(&cluster, "[tables.t]\nhistory = '2h'", as_shop), 0, "1 step done");
    assert_ends(&apply(&cluster, "[rules.r]", as_shop), 7, "steps done: 0 of 1");
    assert_ends(&apply(&cluster, &role("'read'"), as_shop), 7, "the right 'users'");
    assert!(cluster.read("node1/audit.log").lines().any(|line| line.contains("RunStep") && line.contains("Revoke")));
    cluster.admin("token revoke app");
    assert_ends(&apply(&cluster, "", "--cert tls --prune --yes"), 0, "drop role shop");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_proposed_file_is_applied_only_as_it_was_approved() {
    let cluster = Secured::of(1);
    apply(&cluster, &role("'read'"), "--cert tls").ok();
    for user in ["ana", "bob"] {
        cluster.admin(&format!("user create {user} --role admin --password-file password"));
    }
    cluster.token("deploy", "admin");
    cluster.admin("auth approvals on");
    let file = format!(
        "[tables.t]\n{}{}[rules.r]\nlimit = '9999/s'\nuntil = '2h'\n[settings]\nlog.slow_ms = 300\n[[rows]]\ntable = 't'\nkey = 'k'\nvalue.a = 1",
        view("v", "t", "a"),
        role("'write'")
    );
    let deploy = |text: &str, flags: &str| apply(&cluster, text, &format!("--ca ca/ca.crt --token-file deploy{flags}"));
    assert_ends(&deploy(&file, ""), 7, "--propose");
    let plan = deploy(&file, " --propose --json").json();
    let waiting = deploy(&file, "");
    assert_ends(&waiting, 7, "steps done: 0 of 7");
    assert!(waiting.said().contains("waits for approval") && !waiting.said().contains("--propose"), "{waiting:?}");
    // A token is no person, so its plan needs two users.
    for user in ["ana", "bob"] {
        cluster.run(&format!("login {user} --ca ca/ca.crt --password-file password")).ok();
        cluster.run(&format!("approve {} --yes --ca ca/ca.crt", plan["id"].as_str().expect("an id"))).ok();
    }
    assert_ends(&deploy(&file.replace("9999/s", "8888/s"), ""), 7, "steps done: 0 of 7");
    assert_ends(&deploy(&file, ""), 0, "7 steps done");
    assert_ends(&deploy(&file.replace("9999/s", "8888/s").replace("a = 1", "a = 2"), ""), 7, "steps done: 0 of 2");
    deploy(&file, " --check").ok();
    assert_ends(&deploy("[tables.t]\nhistory = '1m'", " --propose"), 0, "loss: older versions are deleted");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_caller_regains_the_right_for_a_row_and_loses_the_right_for_roles_last() {
    let cluster = Secured::of(1);
    let file = |a: &str, b: &str| {
        let role = |name, rights| format!("[roles.{name}]\ngrants = [{{ tables = '*', allow = [{rights}] }}]\n");
        format!("[tables.t]\n{}{}[[rows]]\ntable = 't'\nkey = 'k'\nvalue = {b}", role("a", a), role("b", b))
    };
    apply(&cluster, &file("'users', 'schema'", "'read'"), "--cert tls").ok();
    cluster.token("app", "a");
    let next = file("'read', 'write'", "'write'");
    assert_ends(&apply(&cluster, &next, "--ca ca/ca.crt --token-file app"), 0, "5 steps done");
    apply(&cluster, &next, "--cert tls --check").ok();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_that_ends_the_rule_against_a_row_and_revokes_the_right_for_it_changes_nothing() {
    let cluster = Secured::of(1);
    let file = |rights: &str, verb: &str| {
        let role = format!("[roles.a]\ngrants = [{{ tables = '*', allow = ['users', 'cluster', 'read', {rights}] }}]");
        format!("[tables.t]\n{role}\n[rules.r]\nmatch = {{ table = 't', verb = '{verb}' }}\nrefuse = true\n")
    };
    let first = file("'write'", "write");
    apply(&cluster, &first, "--cert tls").ok();
    cluster.token("app", "a");

    let next = format!("{}[[rows]]\ntable = 't'\nkey = 'k'\nvalue = 1", file("", "history"));
    for (mode, code) in [("--yes", 7), ("--dry-run", 0)] {
        let ended = apply(&cluster, &next, &format!("--ca ca/ca.crt --token-file app {mode}"));
        assert_ends(&ended, code, "cannot create row t k: PERMISSION_DENIED");
    }
    apply(&cluster, &first, "--cert tls --check").ok();
}

/// Gives the role `own` each of these pairs of tables and a right, except one.
fn grant_all_but(cluster: &Secured, grants: &[(&str, &str)], omitted: Option<usize>) {
    let kept = grants.iter().enumerate().filter(|(index, _)| Some(*index) != omitted);
    let kept: Vec<String> =
        kept.map(|(_, (tables, right))| format!("{{ tables = '{tables}', allow = ['{right}'] }}")).collect();
    let monitor = "{ tables = '*', allow = ['monitor'] }";
    apply(cluster, &format!("[roles.own]\ngrants = [{monitor}, {}]", kept.join(", ")), "--cert tls").ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_command_that_lacks_any_one_of_its_rights_changes_nothing() {
    let cluster = Secured::of(1);
    grant_all_but(&cluster, &[], None);
    cluster.token("app", "own");
    let row = "[[rows]]\ntable = 'u'\nkey = 'k'\nvalue = 1";
    cluster.write("all.toml", &format!("[tables.t]\n[tables.u]\n[rules.r]\n{}{row}", view("v", "t", "a")));
    let order = r#"{"order_id":"a","business_key":"c","user_id":"u","status":"completed","amount":1,"items":[],
        "created_ms":1700000000000,"updated_ms":1700000000000}"#;
    cluster.write("order.json", order);
    let state = || {
        let lines = ["apply --export", "scan order_keys --count", "scan orders_archive --count"];
        lines.map(|line| cluster.run(&format!("{line} --cert tls")).out)
    };

    let for_file = [
        ("t", "schema"),
        ("u", "schema"),
        ("v", "schema"),
        ("t", "read"),
        ("u", "read"),
        ("u", "write"),
        ("*", "cluster"),
    ];
    let for_setup = [
        ("order*", "schema"),
        ("product*", "schema"),
        ("user_stats", "schema"),
        ("orders", "read"),
        ("product_*", "read"),
    ];
    let for_orders = [("order*", "read"), ("order_keys", "write"), ("orders", "write")];
    let for_archive = [("order*", "read"), ("orders_archive", "write"), ("orders", "write")];
    for (command, grants) in [
        ("apply all.toml", &for_file[..]),
        ("order setup --shards 1 --products", &for_setup),
        ("order import order.json", &for_orders),
        ("order create --user u --key d --amount 1", &for_orders),
        ("order archive --older-than 1d", &for_archive),
    ] {
        let line = format!("{command} --ca ca/ca.crt --token-file app");
        for (omitted, grant) in grants.iter().enumerate() {
            grant_all_but(&cluster, grants, Some(omitted));
            let before = state();
            cluster.refuses(&line, 7, "PERMISSION_DENIED");
            assert_eq!(state(), before, "`{command}` without {grant:?}");
        }
        grant_all_but(&cluster, grants, None);
        cluster.run(&line).ok();
    }

    apply(&cluster, "[roles.own]\ngrants = [{ tables = '*', allow = ['cluster'] }]", "--cert tls").ok();
    for command in ["node drain 1", "node decommission 1", "shard merge 1 2", "shard move 1 --from 1 --to 2"] {
        cluster.refuses(&format!("{command} --wait=1s --ca ca/ca.crt --token-file app"), 7, "the right 'monitor'");
    }
}
