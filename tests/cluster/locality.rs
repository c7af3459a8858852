//! Families and owners as an operator meets them: their refusals, and the changes that they survive.

use serde_json::{Value, json};
use trivet_base::types::{Lookup, Reason, Result, ScanBounds};

use crate::harness::{Cluster, Node, eventually};
use crate::mirror::pair::{Pair, Region};

const VIEW: &str = "name = 'v'\nkind = 'rekeyed'\nshards = 2\nsources = [{ table = 't', partition_by = 'user' }]\n";

async fn start(nodes: u64) -> Region {
    Region::new("shop", Cluster::of_nodes(nodes, Node::relax_timers)).await
}

/// One node with the table `t`, a foreign row of ana, and the view `v` by user.
async fn with_view() -> Region {
    let shop = start(1).await;
    shop.run("table create t --hash --shards 2").ok();
    add_view(&shop);
    shop
}

fn add_view(shop: &Region) {
    shop.write("v.toml", VIEW);
    run_all(shop, &[r#"put t k {"user":"ana","city":"Ulm"}"#, "view create v.toml --wait"]);
}

#[track_caller]
fn run_all(shop: &Region, lines: &[&str]) {
    for line in lines {
        shop.run(line).ok();
    }
}

#[track_caller]
fn assert_locality(shop: &Region, table: &str, owner: Option<&str>, family: &[&str]) {
    let described = shop.run(&format!("table describe {table} -o json")).json();
    assert_eq!((&described["owner"], &described["family"]), (&json!(owner), &json!(family)), "{table}");
}

async fn becomes_local(shop: &Region, view: &str) {
    eventually("the view is local", || async {
        let described = shop.run(&format!("view describe {view} -o json")).json();
        if described["local"] == true { Ok(()) } else { Err(described) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_new_owner_names_its_local_views_and_can_be_removed() {
    let shop = with_view().await;
    shop.run("table alter t --owner user --dry-run").ok();
    assert_locality(&shop, "t", None, &[]);

    let altered = shop.run("table alter t --owner user").ok();
    assert!(altered.contains("  owner: user\n  local views: v\n"), "{altered}");
    becomes_local(&shop, "v").await;

    let useless = shop.run("table alter t --owner city");
    assert!(useless.code == 0 && useless.err.contains("warning: no view can become local"), "{useless:?}");
    assert!(shop.run("view describe v").ok().contains("  global: "));

    shop.run("table alter t --no-owner").ok();
    assert_locality(&shop, "t", None, &[]);
    assert_eq!(shop.run("scan v --tag ana --count").ok().trim(), "1");
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_without_cuts_are_local_and_follow_their_documents() {
    let shop = start(1).await;
    shop.write(
        "v.toml",
        "name = 'v'\nkind = 'aggregate'\nshards = 2\nwhole_transactions = false\n\
         aggregates = { orders = 'count', spent = 'sum(n)', least = 'min(n)' }\n\
         sources = [{ table = 't', partition_by = 'order.user', group_by = ['currency'] }]\n",
    );
    let put = |key: &str, fields: &str| shop.run(&format!(r#"put t {key} {{"order":{{"user":"ana"}},{fields}}}"#)).ok();
    let row = |currency: Option<&str>, orders: u32, spent: u32, least: u32| -> Value {
        json!({"user": "ana", "currency": currency, "orders": orders, "spent": spent, "least": least})
    };
    let rows = async |bounds: ScanBounds| -> Result<Vec<Value>> {
        let page = shop.client.table("v").scan(bounds).next_page().await?.expect("a page");
        let values = page.body.rows.into_iter().filter_map(|row| row.value);
        Ok(values.map(|value| serde_json::from_slice(&value).expect("JSON")).collect())
    };
    let lookup = || ScanBounds::from(Lookup::of(["ana"]));

    shop.run("table create t --hash --shards 2 --owner order.user").ok();
    put("{ana}1", r#""currency":"USD","n":5"#);
    put("{ana}2", r#""n":7"#);
    assert!(shop.run("view create v.toml --dry-run").ok().contains(r#""currency":"USD""#));
    shop.run("view create v.toml --wait").ok();
    becomes_local(&shop, "v").await;

    put("foreign", r#""currency":"USD","n":2"#);
    assert_eq!(rows(lookup()).await, Ok(vec![row(None, 1, 7, 7), row(Some("USD"), 2, 7, 2)]));

    put("foreign", r#""currency":"EUR","n":2"#);
    put("{ana}2", r#""currency":"EUR","n":7"#);
    let moved = Ok(vec![row(Some("EUR"), 2, 9, 2), row(Some("USD"), 1, 5, 5)]);
    assert_eq!(rows(lookup()).await, moved);
    assert_eq!(rows(ScanBounds::Tag("ana".into())).await, moved);
    assert_eq!(shop.run("lookup v ana --filter orders>1 --count").ok().trim(), "1");

    put("bad", r#""currency":"EUR","n":"many""#);
    assert_eq!(rows(lookup()).await.map_err(|error| error.reason), Err(Reason::ViewIncomplete));

    let rebuilt = ["del t bad", "view verify v", "view rebuild v --wait"];
    let restored = ["backup all", "view drop v", "table drop t --yes", "restore all"];
    for lines in [&rebuilt[..], &restored] {
        run_all(&shop, lines);
        becomes_local(&shop, "v").await;
        assert_eq!(rows(lookup()).await, moved);
        shop.run("view verify v").ok();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_bad_owner_or_family_changes_nothing() {
    let shop = with_view().await;
    run_all(&shop, &["table create r --range", "table create single --hash --replication 1", "table create u --hash"]);
    let before = shop.run("apply --export").ok();

    for (line, code, words) in [
        ("alter t --beside u --owner a..b", 1, "names a field"),
        ("alter t --beside u --owner lower(user)", 1, "without expressions"),
        ("alter t --beside u --owner usr", 1, "no document of t"),
        ("alter t --owner usr --dry-run", 1, "no document of t"),
        ("alter v --owner user", 1, "v is a view"),
        ("alter r --owner user", 1, "r is a range table"),
        ("alter system --owner user", 7, "system table"),
        ("alter t --owner user --beside r", 1, "r is a range table"),
        ("alter t --owner user --beside v", 1, "v is a view"),
        ("alter t --owner user --beside t", 1, "beside itself"),
        ("alter t --owner user --beside nothing", 3, "no table nothing"),
        ("alter t --owner user --beside single", 1, "same number of voters"),
        ("alter t --beside u --replication 1", 1, "same number of voters"),
        ("alter t --owner user --no-owner", 2, "cannot be used with"),
        ("create n --range --owner user", 1, "n is a range table"),
        ("create n --beside u --owner $.user", 1, "without expressions"),
        ("create n --beside nothing", 3, "no table nothing"),
    ] {
        shop.fails(&format!("table {line} --history 2h"), code, words);
    }
    assert_eq!(shop.run("apply --export").ok(), before);

    shop.run("table create n --beside single").ok();
    assert_locality(&shop, "n", None, &["n", "single"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn families_and_owners_survive_a_rename_a_truncation_and_the_drop_of_a_member() {
    let shop = start(1).await;
    run_all(&shop, &["table create a --hash", "table create b --beside a --owner user", "table create c --beside b"]);
    run_all(&shop, &["table rename b d --yes", "table truncate d --yes", "table drop a --yes"]);
    assert_locality(&shop, "d", Some("user"), &["c", "d"]);

    shop.client.admin().set_family("c", None).await.expect("left");
    assert_locality(&shop, "d", Some("user"), &[]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_restore_brings_back_families_and_owners_and_removes_none() {
    let shop = with_view().await;
    run_all(&shop, &["table create u --hash", "backup plain", "table alter t --beside u --owner user", "backup owned"]);

    shop.run("restore owned --table t=copy").ok();
    assert_locality(&shop, "copy", Some("user"), &[]);

    // The backup `plain` has neither a family nor an owner.
    for options in ["plain --table t", "plain", "owned"] {
        let replaced = &shop.run(&format!("restore {options} --replace -o json")).json()["replaced"];
        for former in ["v", "t", "u"].into_iter().filter_map(|name| replaced[name].as_str()) {
            shop.run(&format!("table drop {former} --yes")).ok();
        }
        assert_locality(&shop, "t", Some("user"), &["t", "u"]);
        becomes_local(&shop, "v").await;
    }

    run_all(&shop, &["table drop u --yes", "restore owned --table u"]);
    assert_locality(&shop, "u", None, &["t", "u"]);

    run_all(&shop, &["view drop v", "table drop t --yes", "table drop u --yes", "restore owned"]);
    assert_locality(&shop, "t", Some("user"), &["t", "u"]);
    becomes_local(&shop, "v").await;
    assert_eq!(shop.run("scan v --tag ana --count").ok().trim(), "1");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_file_changes_only_the_families_and_owners_that_it_names() {
    let shop = with_view().await;
    let apply = |text: &str| {
        shop.write("shop.toml", text);
        let steps = shop.run("apply shop.toml").ok();
        shop.run("apply shop.toml --check").ok();
        steps
    };

    for (fields, words) in [
        ("owner = 'usr'", "no document of t"),
        ("owner = 'a..b'", "names a field"),
        ("beside = 'r'", "r is a range table"),
        ("beside = 't'", "beside itself"),
        ("beside = 'nothing'", "no table nothing"),
    ] {
        shop.write("bad.toml", &format!("[tables.r]\npartitioning = 'range'\n[tables.t]\n{fields}"));
        shop.fails("apply bad.toml", 1, words);
    }
    shop.fails("table describe r", 3, "UNKNOWN_TABLE");

    let steps = apply("[tables]\na.beside = 'b'\nb.beside = 't'\nt.owner = 'user'");
    assert!(steps.contains("change table t\n  + owner = \"user\"\n"), "{steps}");
    let exported = shop.run("apply --export").ok();

    apply("[tables.t]\nhistory = '1h'\n[tables.a]");
    assert_locality(&shop, "t", Some("user"), &["a", "b", "t"]);

    apply("[tables.t]\nowner = ''\nbeside = ''");
    assert_locality(&shop, "t", None, &[]);

    apply(&exported);
    assert_locality(&shop, "t", Some("user"), &["a", "b", "t"]);

    apply("[tables]\nx.beside = 'y'\ny.beside = 'x'");
    assert_locality(&shop, "x", None, &["x", "y"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn a_mirror_copies_families_and_owners_and_uses_them_after_a_takeover() {
    let Pair { east, mut west } = Pair::mirrored(1).await;
    add_view(&east);
    run_all(&east, &["table create u --beside t --owner user", "table create w --beside t"]);
    west.catch_up();

    run_all(&east, &["table alter t --owner user", "table alter u --no-family --no-owner", "table truncate w --yes"]);
    // The second round follows the drop of the emptied copy.
    west.catch_up();
    west.catch_up();
    assert_locality(&west, "t", Some("user"), &["t", "w"]);
    assert_locality(&west, "u", None, &[]);
    assert_eq!(west.run("table describe t -o json").json()["owner_state"], "resting");
    west.fails("table alter t --no-owner", 7, "use the primary");

    west.switch().await;
    becomes_local(&west, "v").await;
    west.run(r#"put t other {"user":"ana"}"#).ok();
    east.catch_up();

    west.kill();
    east.run("mirror promote --accept-loss").ok();
    assert_locality(&east, "t", Some("user"), &["t", "w"]);
    becomes_local(&east, "v").await;
    assert_eq!(east.run("scan v --tag ana --count").ok().trim(), "2");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn order_setup_gives_only_a_new_table_its_owner() {
    let shop = start(1).await;
    shop.run("order setup --shards 2").ok();
    assert_locality(&shop, "orders", Some("user_id"), &[]);
    for view in ["orders_by_user", "user_stats"] {
        assert_eq!(shop.cluster.shards(view).await.len(), 2);
        becomes_local(&shop, view).await;
    }

    run_all(&shop, &["table alter orders --no-owner", "order setup"]);
    assert_locality(&shop, "orders", None, &[]);
    assert!(!shop.run("cluster status").out.contains("--owner"), "one node gains nothing");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice owners"]
async fn the_status_suggests_an_owner_and_a_description_needs_no_shard() {
    let mut shop = start(3).await;
    run_all(&shop, &["cluster pause", "table create t --hash --shards 3 --replication 1"]);
    add_view(&shop);
    assert!(!shop.run("cluster status").out.contains("--owner"), "the only row is foreign");

    run_all(&shop, &[r#"put t {ana}:1 {"user":"ana"}"#, r#"put t {ben}:1 {"user":"ben"}"#]);
    eventually("a healthy status has the note", || async {
        let status = shop.run("cluster status");
        if status.code == 0 && status.out.contains("`trivet table alter t --owner user`") {
            Ok(())
        } else {
            Err(status)
        }
    })
    .await;
    shop.run("table alter t --owner user").ok();
    assert!(!shop.run("cluster status").out.contains("--owner"));

    let lost = shop.cluster.shards("t").await[0].replicas[0].node;
    shop.cluster.kill(lost);
    let described = shop.run("table describe t").ok();
    assert!(described.contains("  owner: user\n  local views: unknown"), "{described}");
    shop.fails("table alter t --owner user --wait 1s", 5, "the change is stored");
}
