//! Changes of the SQL table, and of the link's definition.

use std::ops::Range;
use std::sync::Arc;

use super::{Shop, definition, plain};

fn with(name: &str, fields: &str) -> String {
    definition(name, &format!("table = 'shop.{name}', key = '{{id}}', {fields}"))
}

pub async fn a_widened_key_takes_puts_and_deletions(shop: Arc<Shop>) {
    shop.server.sql("CREATE TABLE widened (id INT PRIMARY KEY, n INT)").await;
    shop.put("widened", "1", "{}").await;
    shop.site.create(&plain("widened")).ok();
    shop.assert_letters("widened", &[]).await;

    // The session now has statements for one row with the narrow types.
    shop.table("widened").delete("1").await.expect("deleted");
    shop.assert_letters("widened", &[]).await;
    let widen = |column: &str| {
        format!("ALTER TABLE widened {} {column} {} BIGINT", shop.either("MODIFY", "ALTER"), shop.either("", "TYPE"))
    };
    shop.server.sql(&format!("{}; INSERT INTO widened VALUES (3000000000, 0)", widen("id"))).await;
    shop.put("widened", "3000000000", "{}").await;
    shop.table("widened").delete("3000000000").await.expect("deleted");
    shop.assert_letters("widened", &[]).await;
    assert_eq!(shop.shown("SELECT * FROM widened").await, "");

    shop.put("widened", "4000000000", r#"{"n": 1}"#).await;
    shop.assert_letters("widened", &[]).await;
    shop.server.sql(&widen("n")).await;
    shop.put("widened", "4000000000", r#"{"n": 5000000000}"#).await;
    shop.assert_letters("widened", &[]).await;
    assert_eq!(shop.shown("SELECT * FROM widened").await, "4000000000,5000000000");
}

pub async fn only_a_changed_exclude_sweeps(shop: Arc<Shop>) {
    shop.server.sql("CREATE TABLE altered (id INT PRIMARY KEY, n INT, late INT)").await;
    shop.put("altered", "1", r#"{"n": 1, "late": 1}"#).await;
    shop.put("altered", "2", "no JSON").await;
    shop.site.create(&with("altered", "exclude = ['late']")).ok();
    shop.assert_letters("altered", &[("2", "JSON")]).await;

    // A sweep would repair this row, and bring the dismissed letter back.
    shop.server.sql("UPDATE altered SET n = 0").await;
    shop.site.run("link bad altered --dismiss").ok();
    shop.alter("altered", &(with("altered", "exclude = ['late'], batch_rows = 2") + "max_lag = '1h'"));
    shop.put("altered", "3", r#"{"n": 3, "late": 3}"#).await;
    shop.assert_letters("altered", &[]).await;
    assert_eq!(shop.shown("SELECT * FROM altered ORDER BY id").await, "1,0,NULL 3,3,NULL");

    shop.alter("altered", &plain("altered"));
    shop.assert_letters("altered", &[("2", "JSON")]).await;
    assert_eq!(shop.shown("SELECT * FROM altered ORDER BY id").await, "1,1,1 3,3,3");
}

pub async fn a_changed_exclude_removes_no_rows_of_others(shop: Arc<Shop>) {
    shop.server.sql("CREATE TABLE occupied (id INT PRIMARY KEY); INSERT INTO occupied VALUES (1)").await;
    shop.site.create(&plain("occupied"));
    shop.site.fails("link wait occupied", 1, "has rows that this link has not written");

    shop.site.write("occupied.toml", &with("occupied", "exclude = ['n']"));
    assert!(shop.site.run("link alter occupied.toml").said().contains("altered link"));
    shop.site.fails("link wait occupied", 1, "has rows that this link has not written");
    assert_eq!(shop.shown("SELECT id FROM occupied").await, "1");

    shop.site.run("link sweep occupied").ok();
    shop.assert_letters("occupied", &[]).await;
    assert_eq!(shop.shown("SELECT id FROM occupied").await, "");
}

async fn fill(shop: &Shop, keys: Range<u32>) {
    for key in keys {
        shop.put("batched", &key.to_string(), "{}").await;
    }
}

pub async fn batch_rows_limits_each_transaction(shop: Arc<Shop>) {
    let tables = "CREATE TABLE batched (id INT PRIMARY KEY); CREATE TABLE batches (operation TEXT, transaction BIGINT);
        CREATE FUNCTION note_batch() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN INSERT INTO shop.batches VALUES (TG_OP, txid_current()); RETURN NULL; END';
        CREATE TRIGGER noted AFTER INSERT OR DELETE ON batched FOR EACH ROW EXECUTE FUNCTION note_batch()";
    shop.server.sql(tables).await;

    // The rows of a sweep, a backlog of changes in two shards, and the extra rows that a sweep removes.
    fill(&shop, 0..20).await;
    shop.site.create(&with("batched", "batch_rows = 3")).ok();
    shop.assert_letters("batched", &[]).await;
    shop.site.run("link pause batched").ok();
    fill(&shop, 20..40).await;
    shop.site.run("link resume batched").ok();
    shop.assert_letters("batched", &[]).await;
    shop.server.sql("SET session_replication_role = replica; INSERT INTO batched SELECT generate_series(40, 49)").await;
    shop.site.run("link sweep batched").ok();
    shop.assert_letters("batched", &[]).await;

    let sizes = "SELECT operation, count(*) AS size FROM batches GROUP BY operation, transaction";
    let summary = format!("SELECT operation, sum(size), max(size) FROM ({sizes}) s GROUP BY 1 ORDER BY 1");
    assert_eq!(shop.shown(&summary).await, "DELETE,10,3 INSERT,40,3");
}
