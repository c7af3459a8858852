//! Backups and restores of roles, users and tokens, and restores with limited rights.

use trivet_base::types::{Reason, SetMember};

use super::Secured;
use super::approvals::log_in;
use super::model::view;
use crate::harness::Cluster;

#[tokio::test(flavor = "multi_thread")]
async fn passwords_and_tokens_work_in_a_restored_cluster_and_revocations_stay_in_force() {
    let old = Secured::of(1);
    for line in [
        "table create stock --hash",
        "put stock p-1 25",
        "role create shop --allow read --table stock",
        "user create ana --role shop --password-file password",
        "user create bob --role admin --no-password",
        "auth audit --writes stock",
    ] {
        old.admin(line);
    }
    let token = old.token("till", "shop");
    old.token("nightly", "backup");
    old.run("--ca ca login ana --password-file password").ok();
    let (plain, place) = (old.path("plain"), old.path("place"));
    old.admin("role create keeper --allow read,backup --table *");
    old.token("keeper", "keeper");
    old.refuses(&format!("--ca ca --token-file keeper backup {plain} --users"), 7, "lacks the right 'users'");
    old.refuses(&format!("--ca ca --token-file keeper backup {plain}"), 0, "lacks the roles, users and tokens");
    old.admin("token revoke keeper");
    old.admin("role drop keeper");

    old.admin("cluster settings set split.mb=512");
    old.token("leaked", "shop");
    let back_up = || old.run(&format!("--ca ca --token-file nightly backup {place} -o json")).json();
    let first = back_up();
    assert!(first.get("lacks").is_none() && old.read("node1/audit.log").contains("ExportAccessRequest"), "{first}");
    old.admin("token revoke leaked");
    old.refuses(&format!("--cert tls restore {place} --replace --users"), 2, "revoked since: token leaked");
    old.refuses(&format!("--cert tls restore {place} --replace"), 0, "only --users restores them: token leaked");
    assert!(!old.admin("token list").contains("leaked"));
    back_up();

    let new = Secured::of(1);
    new.write("till", &token);
    new.refuses(&format!("--cert tls restore {plain} --users"), 3, "has no users");
    new.refuses(&format!("--cert tls restore {plain}"), 2, "keeper lacks the right 'users'");
    new.admin("user create bob --role viewer --no-password");
    let restored = new.run(&format!("--cert tls restore {place} --as-of {}", first["time"].as_str().expect("a time")));
    assert!(!new.admin("token list").contains("leaked"));
    assert!(new.admin("cluster settings list split.mb").contains("512"));
    assert!(restored.err.contains("the user bob stays as it is"), "{restored:?}");
    assert!(restored.ok().contains("restored 1 role, 1 user, 2 tokens, 1 audit pattern"));
    assert_eq!(new.run("--ca ca --token-file till get stock p-1").ok().trim(), "25");
    new.run("--ca ca login ana --password-file password").ok();
    new.refuses("--ca ca put stock p-1 0", 7, "ana lacks the right 'write'");
    let audit = new.read("node1/audit.log");
    assert!(audit.contains("StoredUser") && !audit.contains("argon2"), "{audit}");

    // The rights of this role do not cover the staging name.
    new.admin("role create copier --allow write,schema --table copy");
    new.token("copier", "copier");
    let copy = format!("--ca ca --token-file copier restore {place} --table stock=copy");
    new.refuses(&copy, 0, "cannot be continued");
    assert_eq!(new.admin("get copy p-1").trim(), "25");
    new.refuses(&format!("{copy} --replace"), 7, "copier lacks the right");

    let open = Cluster::with_table(1).await;
    let refused = open.trivet(&["backup", &old.path("open"), "--users"]);
    assert!(refused.code == 1 && refused.err.contains("need TLS"), "{refused:?}");
    let refused = open.trivet(&["restore", &plain, "--dry-run"]);
    assert!(refused.code == 0 && refused.err.contains("needs --yes"), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_that_lacks_a_right_changes_nothing_and_its_dry_run_agrees() {
    let cluster = Secured::of(1);
    for line in ["table create stock --hash --shards 1", "put stock p-1 25", "backup place"] {
        cluster.admin(line);
    }

    for (name, rights, code) in [
        ("first", "schema", 7),
        ("second", "read,schema", 7),
        ("third", "read,write", 7),
        ("fourth", "write,schema", 0),
    ] {
        cluster.admin(&format!("role create {name} --allow {rights} --table {name}*"));
        cluster.token(name, name);
        for option in [" --dry-run", ""] {
            let ended = cluster.run(&format!("--ca ca --token-file {name} restore place --table stock={name}{option}"));
            assert_eq!(ended.code, code, "{rights}{option}: {ended:?}");
        }
        assert_eq!(cluster.admin("table list").contains(name), code == 0, "{rights}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_restore_changes_nothing_until_its_one_plan_is_approved() {
    let cluster = Secured::of(1);
    for user in ["ana", "bob"] {
        cluster.admin(&format!("user create {user} --role admin --password-file password"));
        log_in(&cluster, user, user).await;
    }
    cluster.write("v.toml", &view("v"));
    cluster.write("rules.toml", "[beta]\non = false\n");
    for line in [
        "table create h --hash --shards 1",
        "view create v.toml --wait",
        "table create carts --hash --shards 1 --ttl 1h",
        "put carts k saved",
        "queue put mails k v",
        "rule apply rules.toml",
        "role create shop --table h --allow read",
        "user create dan --role shop --no-password",
        "cluster settings set split.mb=512",
        "backup place",
        "cluster settings reset split.mb",
        "put carts k later",
        "rule on beta",
        "user drop dan",
        "role drop shop",
        "auth approvals on",
    ] {
        cluster.admin(line);
    }

    let restore = "--ca ca --token-file ana restore place --replace --users --yes";
    cluster.refuses(&format!("{restore} --dry-run"), 0, "needs approval");
    assert!(!cluster.admin("plan list").contains("ana"));

    let propose = || {
        let ended = cluster.run(restore);
        assert_eq!(ended.code, 7, "{ended:?}");
        ended.err.split_once("trivet approve ").expect("a plan").1[..12].to_owned()
    };
    let id = propose();
    assert_eq!(propose(), id);
    assert!(!cluster.admin("table list").contains(".restoring-"));

    cluster.run(&format!("--ca ca --token-file bob approve {id} --yes")).ok();
    cluster.run(restore).ok();
    assert_eq!(cluster.admin("get carts k").trim(), "saved");
    assert_eq!(cluster.run(&format!("--cert tls plan show {id} --output json")).json()["state"], "used");
    assert_ne!(propose(), id);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn orders_go_back_in_time_only_for_a_caller_who_may_change_their_timeouts() {
    let cluster = Secured::of(1);
    cluster.admin("order setup --checkout");
    cluster.admin("role create clerk --allow read,write,schema --table order*");
    cluster.admin("role grant clerk --allow read,write,schema --table user_* --table product_*");
    cluster.token("clerk", "clerk");
    cluster.admin("backup place");

    for command in ["rollback orders --all --to 0 --yes", "restore place --table orders --replace --yes"] {
        cluster.refuses(&format!("--ca ca --token-file clerk {command}"), 7, "queue.order_timeouts");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_caller_with_the_right_schema_on_a_set_joins_it_or_overrides_its_protection() {
    let secured = Secured::of(1);
    for line in [
        "table create a --hash",
        "table create b --hash",
        "table create own --hash",
        "put a k 1",
        "role create part --allow read,write,schema --table a --table own",
        "role grant part --allow read,write --table b",
        "role create whole --allow read,write,schema --table a --table b",
    ] {
        secured.admin(line);
    }
    let part = secured.client(&secured.token("part", "part")).await;
    let whole = secured.client(&secured.token("whole", "whole")).await;
    let member = || SetMember::of("s").protected();
    whole.admin().mark_sets(&[("a", member()), ("b", member())]).await.expect("marked");

    let joined = part.admin().mark_sets(&[("own", member())]).await;
    let written = part.overriding_protection().table("a").delete("k").await.map(drop);
    assert_eq!([joined, written].map(|it| it.expect_err("refused").reason), [Reason::PermissionDenied; 2]);
    secured.refuses("--ca ca --token-file part rollback a --all --to 0 --yes", 7, "lacks the right 'schema'");
    secured.admin("backup marked --table a");
    secured.refuses("--ca ca --token-file whole rollback a --all --to 0 --yes", 0, "deleted 1 key");

    // Without rights on the staging names, the restore fills the tables in place and then marks them.
    for line in ["table drop a --yes", "table drop b --yes"] {
        secured.admin(line);
    }
    secured.refuses("--ca ca --token-file whole restore marked --table b", 0, "cannot rename tables");
    assert_eq!(secured.admin("get a k").trim(), "1");
    secured.refuses("--cert tls put a k 2", 7, "belongs to the service s");
}
