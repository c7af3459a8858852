//! The statements and the refusals of `link check`, logins, and TLS.

use super::{Fixture, Options, definition};

impl Fixture {
    #[track_caller]
    pub fn refuses(&self, definition: &str, causes: &[&str]) -> String {
        let checked = self.site.check(definition);
        for cause in causes {
            assert!(checked.code != 0 && checked.said().contains(cause), "{cause}: {checked:?}");
        }
        checked.said()
    }

    /// Runs the statements that `link check` prints.
    pub async fn correct(&self, definition: &str, causes: &[&str]) {
        let mut session = self.server.session().await;
        for statement in self.refuses(definition, causes).lines().filter(|line| line.ends_with(';')) {
            session.sql(statement).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn the_printed_statements_prepare_a_database() {
    let settings = [
        "wal_level=replica",
        "max_slot_wal_keep_size=-1",
        "max_replication_slots=0",
        "synchronous_standby_names=*",
        "synchronous_commit=local",
    ];
    let options = Options { settings: settings.map(String::from).into(), ..Options::default() };
    let Some(mut it) = Fixture::start(&["t"], options).await else { return };
    let setup = "CREATE UNLOGGED TABLE t_0 (id int PRIMARY KEY, v text); ALTER TABLE t_0 ENABLE ROW LEVEL SECURITY;
        CREATE TABLE t_1 (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE \"Odd one\" PARTITION OF t_1 DEFAULT;
        INSERT INTO t_0 VALUES (1);
        ALTER ROLE trivet NOREPLICATION; REVOKE ALL ON t_0 FROM trivet; REVOKE ALL ON SCHEMA shop FROM trivet";
    it.server.sql(setup).await;
    let link = definition("t", "t_{0..1}") + "from.publication = 'Mine'\n";
    it.correct(&link, &["wal_level", "max_slot_wal_keep_size", "max_replication_slots", "synchronous standby"]).await;
    it.server.options.settings.clear();
    it.server.restart().await;
    it.site.check(&link).ok();

    // Version 14 has neither row filters nor column lists.
    let has_filters = it.version().await > 14;
    for filter in if has_filters { &["WHERE (id > 5)", "(id)"][..] } else { &[] } {
        it.server.sql(&format!("ALTER PUBLICATION \"Mine\" SET TABLE t_0 {filter}")).await;
        it.correct(&link, &["row filters or column lists", "lacks tables"]).await;
    }
    it.server.sql("ALTER PUBLICATION \"Mine\" SET (publish = 'insert', publish_via_partition_root = false)").await;
    it.correct(&link, &["omits operations", "names partitions"]).await;
    assert_eq!(it.server.value("SELECT count(*) FROM pg_replication_slots").await, "0");
    it.site.create(&link).ok();
    it.server.sql("INSERT INTO t_1 VALUES (1)").await;
    it.assert_equal("t", &["t_0", "t_1"]).await;

    let cases = [
        ("CREATE TABLE bad_0 (id int)", "bad_0 has no primary key"),
        ("CREATE TABLE bad_1 (id int PRIMARY KEY DEFERRABLE)", "bad_1 is deferrable"),
        ("CREATE TABLE bad_2 (id int PRIMARY KEY); CREATE TABLE child () INHERITS (bad_2)", "inherit from shop.bad_2"),
        ("CREATE VIEW bad_3 AS SELECT 1 AS id", "bad_3 is no table"),
        ("CREATE TABLE bad_4 (id int[] PRIMARY KEY)", "type _int4: use another primary key"),
        ("CREATE TABLE bad_5 (id int PRIMARY KEY GENERATED ALWAYS AS (1) STORED)", "bad_5 has a generated column"),
        ("CREATE TABLE bad_6 (id jsonb PRIMARY KEY)", "type jsonb: use another primary key"),
        ("CREATE TABLE bad_7 PARTITION OF t_1 FOR VALUES IN (7)", "sends shop.bad_7 as shop.t_1"),
    ];
    it.server.sql(&cases.map(|case| case.0).join(";")).await;
    it.refuses(&definition("t", "bad_{0..7}"), &cases.map(|case| case.1));
    it.site.write("connections.toml", &it.server.connection("db", &["t"]).replace("tls = false", ""));
    it.refuses(&link, &["offers no TLS"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn each_kind_of_login_works_over_verified_tls() {
    let Some(it) = Fixture::start(&["t"], Options { tls: true, ..Options::default() }).await else { return };
    let rules = "local all root trust\nhostssl all hashed samehost md5\nhostssl all plain samehost password\n\
                 hostssl all trivet samehost scram-sha-256\n";
    std::fs::write(it.server.directory().join("data/pg_hba.conf"), rules).expect("written");
    let (password, link) = (it.server.password(), definition("t", "t"));
    let rights = format!("REPLICATION IN ROLE trivet PASSWORD '{password}'");
    it.server
        .sql(&format!(
            "SELECT pg_reload_conf(); CREATE TABLE t (id int PRIMARY KEY); SET password_encryption = md5;
        CREATE USER hashed {rights}; CREATE USER plain {rights}"
        ))
        .await;
    it.site.create(&link).ok();
    it.server.sql("INSERT INTO t VALUES (1)").await;
    it.assert_equal("t", &["t"]).await;
    for user in ["hashed", "plain"] {
        it.site.write("connections.toml", &it.server.connection_as(user, "db", &["t"]));
        it.site.check(&link).ok();
    }
    for (old, new, cause) in [
        ("localhost", "127.0.0.1", "for another name"),
        ("ca_file", "# ca_file", "`ca_file`"),
        ("ca_file", "tls = false # ca_file", "pg_hba.conf"),
        ("password_file", "# password_file", "set `password_file`"),
        ("/password'", "/ca.pem'", "refuses the password"),
        ("/shop'", "/absent'", "database does not exist"),
    ] {
        it.site.write("connections.toml", &it.server.connection("db", &["t"]).replace(old, new));
        assert!(!it.refuses(&link, &[cause]).contains("127.0.0.1"));
    }
    it.site.assert_hidden_by("t", &[&password]);
}
