//! Tables with rows that the link has not written.

use std::sync::Arc;

use super::{Shop, definition, plain};

/// More than a page of keys.
const FOREIGN_ROWS: u64 = 2_100;

pub async fn only_a_requested_sweep_removes_rows(shop: Arc<Shop>) {
    let rows: Vec<String> = (0..FOREIGN_ROWS).map(|number| format!("({}, {number}, 0)", 10 + number % 3)).collect();
    let fill = format!("INSERT INTO owned VALUES {}", rows.join(","));
    shop.server.sql(&format!("CREATE TABLE owned (a INT, b INT, n INT, PRIMARY KEY (a, b)); {fill}")).await;
    for key in ["1/1", "1/2", "99/1"] {
        shop.put("owned", key, r#"{"n": 1}"#).await;
    }
    let to = "table = 'shop.owned', key = '{a}/{b}'";
    assert!(shop.site.check(&definition("owned", to)).said().contains("has rows"));
    shop.site.create(&definition("owned", to));
    shop.site.fails("link wait owned", 1, "connection 'db': shop.owned has rows that this link has not written");
    assert_eq!(shop.server.value("SELECT count(*) FROM owned").await, FOREIGN_ROWS.to_string());
    shop.site.run("link sweep owned").ok();
    shop.assert_letters("owned", &[]).await;
    assert_eq!(shop.shown("SELECT * FROM owned ORDER BY a, b").await, "1,1,1 1,2,1 99,1,1");
    assert!(shop.site.check(&definition("checked", to)).said().contains("belongs to the link owned"));

    shop.server.sql(&format!("DELETE FROM owned WHERE b = 2; UPDATE owned SET n = NULL WHERE b = 1; {fill}")).await;
    assert_eq!(shop.verify("owned"), [1, FOREIGN_ROWS, 2]);
    shop.site.run("link verify owned --repair").ok();
    assert_eq!(shop.shown("SELECT * FROM owned ORDER BY a, b").await, "1,1,1 1,2,1 99,1,1");
}

pub async fn a_restored_database_stops_the_link(shop: Arc<Shop>) {
    let partitions = shop
        .either("PARTITIONS 2", "; CREATE TABLE part PARTITION OF restored FOR VALUES WITH (MODULUS 1, REMAINDER 0)");
    shop.server.sql(&format!("CREATE TABLE restored (id INT PRIMARY KEY) PARTITION BY HASH (id) {partitions}")).await;
    shop.put("restored", "1", "{}").await;
    shop.site.create(&plain("restored")).ok();
    shop.assert_letters("restored", &[]).await;
    let old = shop.server.value("SELECT progress FROM trivet_links WHERE target = 'restored'").await;
    shop.put("restored", "2", "{}").await;
    shop.assert_letters("restored", &[]).await;
    let restore = format!("UPDATE trivet_links SET progress = '{old}' WHERE target = 'restored'");
    shop.server.sql(&format!("DELETE FROM restored WHERE id = 2; {restore}")).await;
    shop.site.fails("link wait restored", 1, "as after a restore");

    // The sweep skips this change.
    shop.table("restored").delete("1").await.expect("deleted");
    shop.site.run("link sweep restored").ok();
    shop.assert_letters("restored", &[]).await;
    assert_eq!(shop.shown("SELECT id FROM restored").await, "2");

    // The token alone stops a runner that still has its lease and its session.
    shop.server.sql(&format!("UPDATE trivet_links SET token = '{}' WHERE target = 'restored'", u64::MAX)).await;
    shop.put("restored", "3", "{}").await;
    shop.site.described("restored", "it is fenced", |link| link["error"].to_string().contains("has taken")).await;
    assert_eq!(shop.shown("SELECT id FROM restored").await, "2");
}
