//! Write-behind to real databases. The cases of an engine share one server and one node, and most run at once.

mod alterations;
mod faults;
mod isolation;
mod ownership;
mod pool;
mod refusals;
mod repairs;
mod round_trip;
mod values;

use std::sync::Arc;

use tokio::task::JoinSet;
use trivet_client::{Client, Table};

use super::servers::{Engine, Server};
use super::site::Site;
use crate::harness::{Cluster, HEALTHY_WITHIN, eventually};
use crate::load::connect;

/// Each table has one link, with the same name.
const TABLES: [&str; 9] = ["types", "odd", "spelled", "letters", "owned", "restored", "checked", "kept", "large"];
/// The same for [`routine_cases`].
const ROUTINE_TABLES: [&str; 10] =
    ["checked", "guarded", "widened", "filled", "pairs", "numbered", "batched", "altered", "occupied", "ledger"];

struct Shop {
    site: Site,
    server: Server,
    client: Client,
}

fn definition(name: &str, to: &str) -> String {
    format!("[links.{name}]\nfrom = {{ table = '{name}' }}\nto = {{ connection = 'db', {to} }}\n")
}

/// The link to the SQL table with the same name and the key `id`.
fn plain(name: &str) -> String {
    definition(name, &format!("table = 'shop.{name}', key = '{{id}}'"))
}

impl Shop {
    async fn start(engine: Engine, tables: &[&str]) -> Option<Shop> {
        let (server, cluster) = tokio::join!(Server::start(engine), Cluster::of(1));
        let server = server?;
        let shards = |table: &str| if matches!(table, "model" | "batched") { 2 } else { 1 };
        let creations: Vec<_> = tables.iter().map(|&table| cluster.create_hash_table(table, shards(table))).collect();
        futures::future::join_all(creations).await;
        let connections = server.connection_as("writer", "db", tables) + &server.connection("reader", tables);
        let shop = Shop { client: connect(&cluster).await, site: Site::with(cluster, &connections).await, server };
        shop.server.sql("CREATE TABLE checked (id INT PRIMARY KEY)").await;
        shop.follow_advice(&plain("checked"), "trivet_links").await;
        Some(shop)
    }

    /// `link check` must fail with these words, and pass after the statements that it prints.
    async fn follow_advice(&self, definition: &str, words: &str) {
        let checked = self.site.check(definition);
        assert!(checked.code != 0 && checked.said().contains(words), "{checked:?}");
        for statement in checked.said().lines().filter(|line| line.ends_with(';')) {
            self.server.sql(statement).await;
        }
        self.site.check(definition).ok();
    }

    fn either<T>(&self, mysql: T, postgres: T) -> T {
        if self.server.engine == Engine::Postgres { postgres } else { mysql }
    }

    /// The type of a key column that holds texts.
    fn exact_text(&self) -> &str {
        match self.server.engine {
            Engine::Mariadb => "VARCHAR(40) COLLATE utf8mb4_nopad_bin",
            Engine::Mysql => "VARCHAR(40) COLLATE utf8mb4_0900_bin",
            Engine::Postgres => "VARCHAR(40)",
        }
    }

    fn table(&self, name: &str) -> Table {
        self.client.table(name).within(HEALTHY_WITHIN)
    }

    async fn put(&self, table: &str, key: &str, value: &str) {
        self.table(table).put(key.to_owned(), value.to_owned()).await.expect("written");
    }

    /// Runs `link alter`.
    fn alter(&self, name: &str, definition: &str) {
        self.site.write(&format!("{name}.toml"), definition);
        self.site.run(&format!("link alter {name}.toml")).ok();
    }

    /// The result of a query, such as `1,a 2,b`.
    async fn shown(&self, query: &str) -> String {
        self.server.query(query).await.iter().map(|row| row.join(",")).collect::<Vec<_>>().join(" ")
    }

    /// Runs `link wait`, and returns the keys and reasons of the dead letters.
    async fn settle(&self, link: &str) -> Vec<(String, String)> {
        let waited = self.site.wait(link);
        let letters = self.letters(link).await;
        assert_eq!(waited.code, if letters.is_empty() { 0 } else { 6 }, "{waited:?}");
        letters
    }

    async fn letters(&self, link: &str) -> Vec<(String, String)> {
        let links = self.client.admin().links().await.expect("the links");
        let id = links.iter().find(|found| found.name == link).expect("the link").row.id;
        let letters = trivet_link::dead_letters(&self.client, id).await.expect("the letters");
        letters.into_iter().map(|letter| (String::from_utf8_lossy(&letter.key).into_owned(), letter.reason)).collect()
    }

    /// Runs `link wait`. Exactly these keys must have dead letters, with these words.
    async fn assert_letters(&self, link: &str, expected: &[(&str, &str)]) {
        let found = self.settle(link).await;
        assert!(are_expected(&found, expected), "{link}: {found:#?}");
    }

    /// The same for letters that the link retries, for which `link wait` would use its whole timeout.
    async fn await_letters(&self, link: &str, expected: &[(&str, &str)]) {
        let version = self.client.snapshot(&[link]).await.expect("a snapshot");
        eventually("the link has its dead letters", || async {
            let links = self.client.admin().links().await.expect("the links");
            let has_passed = links.iter().any(|it| it.name == link && it.status.keep_from >= version);
            let found = self.letters(link).await;
            if has_passed && are_expected(&found, expected) { Ok(()) } else { Err(found) }
        })
        .await;
    }

    /// Runs `link verify`, and returns the numbers of missing, extra and different rows.
    fn verify(&self, link: &str) -> [u64; 3] {
        let finished = self.site.run(&format!("link verify {link} -o json"));
        let (code, link) = (finished.code, finished.json_whatever());
        let counts =
            ["missing", "extra", "different"].map(|name| link["verification"][name].as_u64().expect("a count"));
        assert_eq!(code, if counts == [0; 3] { 0 } else { 6 }, "{link}");
        counts
    }
}

fn are_expected(found: &[(String, String)], expected: &[(&str, &str)]) -> bool {
    let is_found = |(key, words): &(&str, &str)| found.iter().any(|one| one.0 == *key && one.1.contains(words));
    found.len() == expected.len() && expected.iter().all(is_found)
}

/// Lets all tasks end, so that one run shows every failure.
async fn finish(mut tasks: JoinSet<()>) {
    let mut failures = 0;
    while let Some(ended) = tasks.join_next().await {
        failures += usize::from(ended.is_err());
    }
    assert_eq!(failures, 0, "see the panics above");
}

async fn cases(engine: Engine) {
    let Some(shop) = Shop::start(engine, &TABLES).await.map(Arc::new) else { return };
    let mut cases = JoinSet::new();
    cases.spawn(values::are_stored_exactly_or_refused(shop.clone()));
    cases.spawn(values::names_and_keys_may_contain_sql(shop.clone()));
    cases.spawn(values::two_keys_never_share_a_row(shop.clone()));
    cases.spawn(refusals::check_refuses_unsuitable_tables(shop.clone()));
    cases.spawn(refusals::bad_rows_are_dead_letters_until_corrected(shop.clone()));
    cases.spawn(ownership::only_a_requested_sweep_removes_rows(shop.clone()));
    cases.spawn(ownership::a_restored_database_stops_the_link(shop.clone()));
    cases.spawn(refusals::rows_that_survive_their_deletion_are_dead_letters(shop.clone()));
    cases.spawn(refusals::packets_fit_and_reasons_name_the_cause(shop.clone()));
    finish(cases).await;
    shop.site.assert_hidden_by("letters", &[&shop.server.password(), refusals::PRIVATE]);
}

async fn routine_cases(engine: Engine) {
    let Some(shop) = Shop::start(engine, &ROUTINE_TABLES).await.map(Arc::new) else { return };
    let mut cases = JoinSet::new();
    cases.spawn(values::binary_keys_have_the_spelling_of_sources(shop.clone()));
    cases.spawn(isolation::only_an_error_that_depends_on_the_row_makes_a_dead_letter(shop.clone()));
    cases.spawn(isolation::a_bad_row_blocks_no_table_that_rejects_updates(shop.clone()));
    cases.spawn(alterations::a_widened_key_takes_puts_and_deletions(shop.clone()));
    cases.spawn(alterations::only_a_changed_exclude_sweeps(shop.clone()));
    cases.spawn(alterations::a_changed_exclude_removes_no_rows_of_others(shop.clone()));
    if engine == Engine::Postgres {
        cases.spawn(isolation::columns_that_the_database_fills_are_named(shop.clone()));
        cases.spawn(alterations::batch_rows_limits_each_transaction(shop.clone()));
    }
    finish(cases).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn triggers_and_alterations_block_no_row_for_mariadb() {
    routine_cases(Engine::Mariadb).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn triggers_and_alterations_block_no_row_for_postgres() {
    routine_cases(Engine::Postgres).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice versions"]
async fn triggers_and_alterations_block_no_row_for_mysql() {
    routine_cases(Engine::Mysql).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn rows_reach_mariadb_and_postgres_exactly_or_become_dead_letters() {
    finish(JoinSet::from_iter([Engine::Mariadb, Engine::Postgres].map(cases))).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice databases"]
async fn each_change_takes_effect_once_under_kills_and_a_frozen_runner() {
    finish(JoinSet::from_iter([Engine::Mariadb, Engine::Postgres].map(|engine| faults::run(engine, 1)))).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice versions"]
async fn rows_reach_mysql_exactly_or_become_dead_letters() {
    cases(Engine::Mysql).await;
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "long"]
    async fn each_change_takes_effect_once_over_several_rounds_of_faults() {
        let engines = [Engine::Mysql, Engine::Mariadb, Engine::Postgres];
        finish(JoinSet::from_iter(engines.map(|engine| faults::run(engine, 3)))).await;
    }
}
