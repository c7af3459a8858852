//! Where a link continues, and where it must refuse to.

use tokio::net::{TcpListener, TcpStream};

use super::fixture::{Fixture, definition};
use super::statements::{REMOVE_UNLOGGED, UNLOGGED};
use crate::harness::eventually;
use crate::links::servers::{Engine, Server};

pub async fn unusual_gtids_resume(fixture: &Fixture) {
    let mariadb = [
        "gtid_domain_id = 7",
        "server_id = 9",
        "gtid_seq_no = 5000",
        "gtid_domain_id = 8",
        "server_id = 8",
        "gtid_domain_id = 7",
    ];
    let mysql = ["5", "tag:300", "9", "7", "tag:1", "other:2"]
        .map(|it| format!("gtid_next = 'ffeeddcc-0000-4000-8000-000000000001:{it}'"));
    fixture.server.sql(UNLOGGED).await;
    for (n, setting) in fixture.choose(mariadb.map(String::from), mysql).iter().enumerate() {
        if n == 3 {
            fixture.assert_equal().await;
            fixture.pause().await;
        }
        fixture.server.sql(&format!("SET {setting}; INSERT INTO t (id, v) VALUES (1000 + {n}, 'gtid')")).await;
    }
    fixture.resume();
    fixture.assert_equal().await;
    fixture.server.sql(REMOVE_UNLOGGED).await;
}

pub async fn a_lost_log_stops_the_link(fixture: &Fixture) {
    let (server, reset) = (&fixture.server, fixture.choose("RESET MASTER", "RESET BINARY LOGS AND GTIDS"));
    fixture.pause().await;
    server.sql("UPDATE t SET v = 'purged'").await;
    fixture.purge().await;
    fixture.refuses_to_resume("has purged").await;

    server.sql(&format!("{reset}; UPDATE t SET v = 'reset'")).await;
    let second = server.value("SELECT UNIX_TIMESTAMP()").await;
    fixture.stops_until_sweep("lacks transactions").await;

    // After this reset, the server has the link's GTID again, for another transaction.
    fixture.pause().await;
    eventually("a new file gets another time", || async {
        if server.value("SELECT UNIX_TIMESTAMP()").await == second { Err(&second) } else { Ok(()) }
    })
    .await;
    server.sql(&format!("{reset}; UPDATE t SET v = 'again'; DELETE FROM t WHERE id = 1")).await;
    fixture.refuses_to_resume("lacks transactions").await;
}

pub async fn transactions_without_gtids() {
    let Some(fixture) = Fixture::linked(Engine::Mysql).await else { return };
    let Fixture { site, server } = &fixture;
    let modes = |modes: [&str; 3]| modes.map(|mode| format!("SET GLOBAL gtid_mode = {mode}")).join("; ");
    let off = modes(["ON_PERMISSIVE", "OFF_PERMISSIVE", "OFF"]);
    let on = modes(["OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"]);
    fixture.follows("INSERT INTO t (id, v) VALUES (2, 'with a GTID')").await;

    // No transaction follows the gap.
    fixture.pause().await;
    server.sql(&format!("{off}; INSERT INTO t (id, v) VALUES (3, 'without'); DELETE FROM t WHERE id = 1; {on}")).await;
    fixture.resume();
    fixture.assert_equal().await;

    // The link meets the wrong setting, and stops until it is corrected.
    fixture.pause().await;
    server.sql(&format!("{off}; INSERT INTO t (id, v) VALUES (4, 'without')")).await;
    site.run("link resume t");
    fixture.stops("gtid_mode").await;
    server.sql(&format!("{on}; INSERT INTO t (id, v) VALUES (5, 'with a GTID')")).await;
    fixture.resume();
    fixture.assert_equal().await;

    // The link has passed the gap, so its next start copies nothing.
    server.sql(UNLOGGED).await;
    fixture.pause().await;
    fixture.resume();
    fixture.follows("UPDATE t SET v = 'later' WHERE id = 2").await;
}

/// Sends one connection of each check to the other server.
async fn a_load_balancer_is_refused(fixture: &Fixture, other: &Server) {
    let Fixture { site, server } = fixture;
    let set_password =
        |of: &Server| format!("SET sql_log_bin = 0; ALTER USER trivet IDENTIFIED BY '{}'", of.password());
    other.sql(&set_password(server)).await;
    for stray in 1..4 {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let (address, ports) = (listener.local_addr().expect("an address"), [server.port, other.port]);
        let balancer = tokio::spawn(async move {
            for number in 0..4 {
                let (mut client, _) = listener.accept().await.expect("a client");
                let mut target =
                    TcpStream::connect(("127.0.0.1", ports[usize::from(number == stray)])).await.expect("a server");
                tokio::spawn(async move { tokio::io::copy_bidirectional(&mut client, &mut target).await });
            }
        });
        site.write(
            "balanced.toml",
            &server.connection("db", &["t"]).replace(&format!("127.0.0.1:{}", ports[0]), &address.to_string()),
        );
        site.fails("link check links.toml --connections balanced.toml", 1, "several servers");
        balancer.abort();
    }
    other.sql(&set_password(other)).await;
}

pub async fn failover(engine: Engine) {
    let Some(mut fixture) = Fixture::linked(engine).await else { return };
    let replica = fixture.spare().await;
    replica.sql(UNLOGGED).await;
    fixture.follows("INSERT INTO t (id, v) VALUES (2, 'primary')").await;
    a_load_balancer_is_refused(&fixture, &replica).await;
    let mut primary = fixture.switch_to(replica).await;
    fixture.waits("lacks transactions").await;

    primary.sql("UPDATE t SET v = 'late' WHERE id = 1").await;
    fixture.server.replicate(&primary).await;
    fixture.server.catch_up(&primary).await;
    fixture.server.sql("STOP REPLICA; RESET REPLICA ALL").await;
    primary.kill();
    fixture.follows("INSERT INTO t (id, v) VALUES (3, 'promoted')").await;
    fixture.server.sql(&format!("{REMOVE_UNLOGGED}; FLUSH ENGINE LOGS")).await;
    fixture.server.restart().await;
    fixture.follows("DELETE FROM t WHERE id = 2").await;
    if fixture.is_mysql() {
        fixture.server.sql("SET GLOBAL gtid_purged = '+ffeeddcc-0000-4000-8000-000000000001:1-9'").await;
        fixture.stops("has purged").await;
    }

    fixture.server.options.settings = vec!["log_slave_updates=OFF".into(), "skip_log_bin".into()];
    fixture.server.restart().await;
    let said = fixture.site.check(&definition("t", "shop.t", "{id}")).said();
    assert!(said.contains("_updates = ON") && said.contains("log_bin = binlog"), "{said}");
}

pub async fn large_transactions(engine: Engine) {
    let Some(fixture) = Fixture::linked(engine).await else { return };
    let Fixture { site, server } = &fixture;
    server.sql(&format!("{UNLOGGED}; SET GLOBAL max_allowed_packet = 67108864")).await;
    // Each event needs several packets, also if it is compressed.
    let noise = "SET group_concat_max_len = 30000000; SELECT GROUP_CONCAT(RANDOM_BYTES(1000)) INTO @noise FROM plain";
    let numbers: Vec<_> = (2..20_002).map(|n| format!("({n})")).collect();
    server.sql(&format!("INSERT INTO plain VALUES {}", numbers.join(","))).await;
    fixture.follows(&format!("{noise}; UPDATE t SET v = 'large', hidden = @noise WHERE id = 1")).await;
    fixture.compress().await;
    fixture.follows("UPDATE t SET v = 'compressed', hidden = NULL WHERE id = 1").await;

    let rows = || site.describe("t")["rows"].as_u64().expect("a number");
    let before = rows();
    server.sql("INSERT INTO t (id, v) SELECT n, REPEAT('x', 2000) FROM plain").await;
    eventually("the first row arrives", || async {
        if site.run("get t 2").code == 0 { Ok(()) } else { Err("absent") }
    })
    .await;
    fixture.pause().await;
    println!("paused after {} rows", fixture.documents("t").await.len());
    fixture.resume();
    fixture.assert_equal().await;
    assert_eq!(rows() - before, 20_000);

    if fixture.is_mysql() {
        return;
    }
    let late = "BEGIN; DELETE FROM t WHERE id = -1; SAVEPOINT s; UPDATE t SET v = REPEAT('y', 1000);
        INSERT INTO plain VALUES (0); ROLLBACK TO s; COMMIT";
    server.sql(late).await;
    fixture.stops_until_sweep("has rolled back").await;
}
