//! Sets of tables: their protection, and the backups, restores and rollbacks that take them whole.

use serde_json::json;
use trivet_base::types::{Action, Reason, SetMember, Test, Transaction};
use trivet_wire::proto::v1::PutRequest;

use crate::harness::{Cluster, Node, eventually};
use crate::mirror::pair::{Pair, Region};

const TABLES: [&str; 3] = ["sales", "keys", "stock"];
const VIEW: &str = "name = 'v'\nkind = 'rekeyed'\nshards = 1\nsources = [{ table = 'sales', partition_by = 'n' }]\n";
const PROTECTED: &str = "belongs to the service shop";
/// The exit code of a write to a table that the caller may not write.
const READ_ONLY: i32 = 7;

async fn start() -> Region {
    Region::new("shop", Cluster::of_nodes(1, Node::relax_timers)).await
}

/// Creates the [`TABLES`] with their first row, and the view `v`.
async fn create_tables(shop: &Region) {
    for table in TABLES {
        shop.run(&format!("table create {table} --hash --shards 1")).ok();
    }
    sell(shop, 1).await;
    shop.write("v.toml", VIEW);
    shop.run("view create v.toml --wait").ok();
}

fn marks() -> [(&'static str, SetMember); 4] {
    let member = || SetMember::of("shop");
    [("sales", member().protected().in_family()), ("keys", member().protected()), ("stock", member()), ("v", member())]
}

async fn mark(shop: &Region) {
    shop.client.admin().mark_sets(&marks()).await.expect("marked");
    eventually("the view has workers", || async { if has_cuts(shop).await { Err("cuts") } else { Ok(()) } }).await;
}

async fn has_cuts(shop: &Region) -> bool {
    let all = shop.client.admin().mirror_schema(None).await.expect("a schema").tables.expect("tables");
    all.iter().any(|it| it.table.has_cuts())
}

async fn marked_shop() -> Region {
    let shop = start().await;
    create_tables(&shop).await;
    mark(&shop).await;
    shop
}

/// Adds a row to all tables, as their service would.
async fn sell(shop: &Region, number: u32) {
    let put = Action::Put { value: json!({"n": number}).to_string().into(), ttl_ms: None };
    let sale =
        TABLES.iter().fold(Transaction::default(), |sale, table| sale.then(*table, number.to_string(), put.clone()));
    shop.client.overriding_protection().commit(sale).await.expect("sold");
}

async fn row_counts(shop: &Region) -> Vec<usize> {
    let mut counts = Vec::new();
    for table in TABLES {
        counts.push(shop.rows(table).await.len());
    }
    counts
}

/// Whether the members have their marks, and no other table has one.
async fn has_marks(shop: &Region) -> bool {
    let mut tables = shop.client.admin().tables().await.expect("listed");
    tables.retain(|details| details.table.set.is_some());
    let has = |(name, member): &(&str, SetMember)| {
        tables.iter().any(|details| details.table.name == *name && details.table.is_marked_as(member))
    };
    tables.len() == marks().len() && marks().iter().all(has)
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_cannot_write_or_reshape_a_protected_table() {
    let shop = marked_shop().await;
    shop.write("rows.jsonl", "{\"n\":7}\n");
    for line in [
        "put sales 1 paid",
        "del sales 1",
        "del sales 1 --prefix",
        "incr keys count 1",
        "patch sales 1 --set n=2",
        "rollback sales 1 --to 0",
        "rollback sales --prefix 1 --to 0",
        "import sales rows.jsonl --key {n}",
        "bench --table sales --mix write --ops 1",
        "table alter sales --ttl 1h --yes",
        "table truncate keys --yes",
        "table rename keys other --yes",
    ] {
        shop.fails(line, READ_ONLY, PROTECTED);
    }

    let unary = PutRequest { table: "sales".into(), key: "1".into(), value: "paid".into(), ..Default::default() };
    let refused = shop.cluster.kv(1).put(unary).await.expect_err("refused");
    assert!(refused.message().contains("upgrade the program"), "{refused}");

    // A condition may name a protected table, but no operation.
    let restock = Transaction::default().when("sales", "2", Test::Absent).then("stock", "1", Action::Delete);
    let refused = shop.client.commit(restock.clone().then("keys", "1", Action::Delete)).await.expect_err("refused");
    assert_eq!((refused.reason, row_counts(&shop).await), (Reason::ReadOnlyTable, vec![1, 1, 1]));
    assert!(shop.client.commit(restock).await.expect("committed").body.applied);

    let described = shop.run("table describe sales -o json").json();
    assert_eq!(described["set"], json!({"name": "shop", "protected": true, "family": true}));
    shop.run("table drop keys --yes").ok();
    shop.fails("table create keys --hash", READ_ONLY, "restore PLACE --table sales --replace");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_marked_view_loses_its_default_cuts_and_keeps_its_mark() {
    let shop = start().await;
    create_tables(&shop).await;
    assert!(has_cuts(&shop).await);

    mark(&shop).await;
    shop.run("view create v.toml --replace --wait").ok();
    assert!(has_marks(&shop).await && !has_cuts(&shop).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_and_a_restore_of_one_table_take_its_whole_set() {
    let shop = marked_shop().await;
    let taken = shop.run("backup place --table sales");
    assert!(taken.code == 0 && taken.err.contains("so it also has keys, stock, v"), "{taken:?}");
    sell(&shop, 2).await;

    shop.fails("restore place --table stock --replace", 1, "add --table keys --table sales");
    shop.fails("restore place --without keys --replace", 1, "only restored whole");
    shop.run("restore place --table sales=copy").ok();
    shop.run("put copy 3 free").ok();
    assert_eq!(row_counts(&shop).await, [2, 2, 2]);

    // The restore also brings back a dropped member.
    shop.run("table drop keys --yes").ok();
    shop.run("restore place --table sales --replace").ok();
    assert!(has_marks(&shop).await);
    assert_eq!(row_counts(&shop).await, [1, 1, 1]);

    let other = start().await;
    other.run(&format!("restore {} --table keys", shop.cluster.root().join("place").display())).ok();
    assert!(has_marks(&other).await);
    assert_eq!(row_counts(&other).await, [1, 1, 1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backup_without_marks_replaces_a_set_whole_or_not_at_all() {
    let shop = start().await;
    create_tables(&shop).await;
    for line in ["backup one --table sales", "backup two --table sales --table keys", "backup all"] {
        shop.run(line).ok();
    }
    mark(&shop).await;
    sell(&shop, 2).await;

    shop.fails("restore one --replace", 1, "the backup lacks keys, stock");
    shop.fails("restore two --replace", 2, "the backup lacks stock");
    assert_eq!(row_counts(&shop).await, [2, 2, 2]);

    shop.run("restore all --table sales --replace").ok();
    assert_eq!(row_counts(&shop).await, [1, 1, 1]);
    shop.fails("put keys 1 x", READ_ONLY, PROTECTED);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollback_of_one_table_takes_its_whole_set() {
    let shop = marked_shop().await;
    let before = shop.client.snapshot(&TABLES).await.expect("a snapshot").0;
    sell(&shop, 2).await;

    let rollback = format!("rollback sales --all --to {before}");
    shop.fails(&rollback, 2, "deletes 1 key of stock");
    assert!(shop.run(&format!("{rollback} --dry-run")).ok().contains("delete   keys 2"));
    shop.run(&format!("rollback stock 2 --to {before}")).ok();
    assert_eq!(row_counts(&shop).await, [2, 2, 1]);

    sell(&shop, 3).await;
    assert_eq!(shop.run(&format!("{rollback} --yes -o json")).json()["deleted"], 5);
    assert_eq!(row_counts(&shop).await, [1, 1, 1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mirror_follows_the_marks_and_the_restore_of_a_set() {
    let Pair { east, west } = Pair::mirrored(1).await;
    create_tables(&east).await;
    mark(&east).await;
    east.run("backup place --table sales").ok();
    sell(&east, 2).await;

    let follows = async |counts: [usize; 3]| {
        west.catch_up();
        eventually("the mirror has the marks", || async { has_marks(&west).await.then_some(()).ok_or("no") }).await;
        assert_eq!(row_counts(&west).await, counts);
    };
    follows([2, 2, 2]).await;
    east.run("restore place --table sales --replace").ok();
    follows([1, 1, 1]).await;

    west.switch().await;
    west.fails("put sales 1 paid", READ_ONLY, PROTECTED);
}
