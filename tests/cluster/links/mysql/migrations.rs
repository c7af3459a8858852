//! Changes of primary keys and of excluded columns.

use super::fixture::{Fixture, definition};
use crate::links::servers::Engine;

pub async fn late_primary_key(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    let dump = "DROP TABLE t; CREATE TABLE t (id INT NOT NULL, v TEXT, hidden BLOB);
        INSERT INTO t (id, v) VALUES (2, 'kept'), (2, 'double')";
    fixture.server.sql(dump).await;
    fixture.waits("shop.t has no primary key").await;
    assert_ne!(fixture.site.run("link wait t --timeout 1s").code, 0);

    fixture.follows("DELETE FROM t WHERE v = 'double'; ALTER TABLE t ADD PRIMARY KEY (id)").await;
}

pub async fn new_key_with_unread_rows(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    let Fixture { site, server } = &fixture;
    fixture.pause().await;
    server.sql("INSERT INTO t (id) VALUES (2); ALTER TABLE t RENAME COLUMN id TO number").await;
    site.write("links.toml", &definition("t", "shop.t", "n{number}"));
    site.run("link alter --yes links.toml").ok();

    fixture.resume();
    site.wait("t").ok();
    assert_eq!(Vec::from_iter(fixture.documents("t").await.into_keys()), ["n1", "n2"]);
}

pub async fn new_exclusion_with_unread_rows(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    let Fixture { site, server } = &fixture;
    fixture.pause().await;
    server.sql("UPDATE t SET v = 'b', hidden = 'x'; ALTER TABLE t RENAME COLUMN hidden TO secret").await;
    site.write("links.toml", &(definition("t", "shop.t", "{id}") + "to.exclude = ['secret']"));
    site.run("link alter --yes links.toml").ok();

    fixture.resume();
    fixture.assert_equal().await;
    let history = site.run("history t 1").said();
    assert!(history.contains("_from") && !history.contains("hidden"), "{history}");
}

pub async fn unread_rename(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    let Fixture { site, server } = &fixture;
    fixture.pause().await;
    server.sql("ALTER TABLE t CHANGE hidden legacy LONGBLOB, ADD hidden BLOB").await;
    fixture.purge().await;
    fixture.refuses_to_resume("link sweep").await;

    // An operator can ask for the column.
    let entry = "tables.t = { from = 'shop.t', key = '{id}', include = ['legacy'] }";
    site.write("links.toml", &format!("[links.t]\nfrom.connections = ['db']\n{entry}"));
    site.run("link alter links.toml").ok();
    site.wait("t").ok();
    assert!(fixture.documents("t").await["1"].contains("legacy"));
}

pub async fn renamed_secrets(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    for statements in [
        "ALTER TABLE t CHANGE hidden Legacy LONGBLOB, ADD hidden BLOB AFTER Legacy; UPDATE t SET v = 'b'",
        "ALTER TABLE t RENAME COLUMN `hidden` TO `older`, ADD hidden BLOB AFTER Legacy",
        "CREATE TABLE _t_gho LIKE t; ALTER TABLE _t_gho CHANGE COLUMN hidden oldest BLOB, ADD hidden BLOB AFTER oldest",
        "INSERT INTO _t_gho (id, v) VALUES (2, 'c'); RENAME TABLE t TO _t_del, _t_gho TO t",
    ] {
        fixture.follows(statements).await;
        fixture.pause().await;
        fixture.resume();
    }

    fixture.server.sql("ALTER TABLE t ADD hidden_at INT AFTER oldest").await;
    fixture.site.wait("t").ok();

    // The new name is one that the link has copied.
    fixture.server.sql("ALTER TABLE t DROP v, CHANGE hidden v BLOB").await;
    fixture.site.wait("t").ok();
    assert_eq!(fixture.documents("t").await["2"], r#"{"id":2,"_from":"db/shop.t"}"#);
}
