//! The actions of one case on its shop, and the reports of its link. `@` stands for the name of the case and its link.

use serde_json::Value;

use super::deployment::{Deployment, Setup, TABLES};
use crate::harness::{Finished, eventually};
use crate::links::servers::{Engine, Session};

/// The columns of the items under [`Setup::ListedColumns`].
pub const LISTED: &[&str] = &["order_id", "quantity", "note"];

#[derive(Clone, Copy)]
pub struct Case<'a> {
    pub deployment: &'a Deployment,
    pub name: &'a str,
}

/// A session that keeps all others from reading a table.
pub struct Lock {
    session: Session,
    unlock: &'static str,
}

impl Lock {
    pub async fn release(mut self) {
        self.session.sql(self.unlock).await;
    }
}

/// The statement that inserts the items of an order.
pub fn items_of(order: u32) -> String {
    format!("INSERT INTO @_items (id, order_id, quantity) VALUES ({order}1, {order}, 2), ({order}2, {order}, 3)")
}

/// The statement that inserts an order without its items.
pub fn head_of(order: u32) -> String {
    format!("INSERT INTO @_orders (id, user_id, pieces) VALUES ({order}, 1, 5)")
}

/// The transaction that places an order.
pub fn order(order: u32) -> String {
    format!("BEGIN; {}; {}; COMMIT", head_of(order), items_of(order))
}

impl Case<'_> {
    pub fn is_postgres(&self) -> bool {
        self.deployment.server.engine == Engine::Postgres
    }

    pub fn has_own_publication(&self) -> bool {
        self.is_postgres() && self.deployment.setup != Setup::SharedPublication
    }

    pub fn choose<T>(&self, mysql: T, postgres: T) -> T {
        if self.is_postgres() { postgres } else { mysql }
    }

    pub fn named(&self, text: &str) -> String {
        text.replace('@', self.name)
    }

    pub async fn sql(&self, statements: &str) {
        println!("{}", self.named(statements));
        self.deployment.server.sql(&self.named(statements)).await;
    }

    pub async fn query(&self, statement: &str) -> Vec<Vec<String>> {
        self.deployment.server.query(&self.named(statement)).await
    }

    /// Commits statements on one table, and locks it before the link can read their result.
    pub async fn change_and_lock(&self, table: &str, statements: &str) -> Lock {
        let server = &self.deployment.server;
        let mut session = server.session().await;
        println!("under a lock: {}", self.named(statements));
        if !self.is_postgres() {
            session.sql(&self.named(&format!("LOCK TABLES @_{table} WRITE; {statements}"))).await;
            return Lock { session, unlock: "UNLOCK TABLES" };
        }

        // A commit releases its locks, so a second session queues for the table.
        let lock = self.named(&format!("BEGIN; LOCK TABLE @_{table}"));
        let mut writer = server.session().await;
        writer.sql(&format!("{lock}; {}", self.named(statements))).await;
        let commit = async {
            let queued = format!("relation = '@_{table}'::regclass AND mode = 'AccessExclusiveLock' AND NOT granted");
            self.until(&format!("SELECT 1 FROM pg_locks WHERE {queued}")).await;
            writer.sql("COMMIT").await;
        };
        futures::join!(session.sql(&lock), commit);
        Lock { session, unlock: "COMMIT" }
    }

    /// Runs the statements of a dump up to its `UNLOCK TABLES`.
    pub async fn begin_reload(&self, statements: &str) -> Lock {
        let mut session = self.deployment.server.session().await;
        session.sql(&self.named(statements)).await;
        Lock { session, unlock: "UNLOCK TABLES" }
    }

    /// Waits until a query returns a row.
    pub async fn until(&self, query: &str) {
        eventually(&self.named(query), || async { self.query(query).await.pop().ok_or("no row") }).await;
    }

    /// The definition with which the link was created. Further entries can be appended.
    pub fn definition(&self) -> String {
        self.definition_with(if self.deployment.setup == Setup::ListedColumns { LISTED } else { &[] })
    }

    /// A definition in which the items include these columns, or all if the list is empty.
    pub fn definition_with(&self, columns: &[&str]) -> String {
        let mut definition = "[links.@]\nfrom.connections = ['db']\n".to_owned();
        if self.has_own_publication() {
            definition += "from.publication = '@'\n";
        }
        for table in TABLES {
            definition += &format!("tables.@_{table}.from = 'shop.@_{table}'\ntables.@_{table}.key = '{{id}}'\n");
        }
        if !columns.is_empty() {
            definition += &format!("tables.@_items.include = {columns:?}\n");
        }
        definition
    }

    pub fn run(&self, line: &str) -> Finished {
        self.deployment.site.run(&self.named(line))
    }

    /// Runs a command whose last argument is a file with this text.
    pub fn run_with_file(&self, line: &str, text: &str) -> Finished {
        self.deployment.site.write(&self.named("@.toml"), &self.named(text));
        self.run(&format!("{line} @.toml"))
    }

    #[track_caller]
    pub fn wait(&self) {
        self.deployment.site.wait(self.name).ok();
    }

    /// Pauses the link, and waits until its runner has ended the work.
    pub async fn pause(&self) {
        self.run("link pause @").ok();
        self.described("the link is paused", |link| link["state"] == "paused").await;
    }

    #[track_caller]
    pub fn resume(&self) {
        self.run("link resume @").ok();
    }

    pub async fn described(&self, what: &str, condition: impl Fn(&Value) -> bool) -> Value {
        self.deployment.site.described(self.name, &format!("{}: {what}", self.name), condition).await
    }

    /// Waits until the link and the cluster report that only this table waits, with an error that has these words.
    pub async fn reports(&self, table: &str, words: &[&str]) {
        let table = self.named(&format!("@_{table}"));
        let has_words = |error: &str| words.iter().all(|word| error.contains(&self.named(word)));
        let is_reported = |link: &Value| {
            let copies = link["copies"].as_array().expect("a list");
            let waiting: Vec<&Value> = copies.iter().filter(|copy| copy["error"].is_string()).collect();
            matches!(waiting[..], [copy] if copy["table"] == table && copy["error"].as_str().is_some_and(has_words))
        };
        let link = self.described(&format!("{table} waits with {words:?}"), is_reported).await;
        assert_ne!(link["state"], "stopped", "{link}");

        eventually(&format!("the cluster reports {table}"), || async {
            let status = self.run("cluster status -o json").json_whatever();
            let findings = status["findings"].as_array().expect("a list");
            let is_lag = |finding: &Value| finding["code"] == "LINK_LAGS" && finding.to_string().contains(&table);
            if findings.iter().any(is_lag) { Ok(()) } else { Err(status["findings"].to_string()) }
        })
        .await;
    }

    /// How often the link has begun to copy each of [`TABLES`].
    pub fn copies(&self) -> [usize; 3] {
        TABLES.map(|table| self.logged("the link copies a table", table))
    }

    /// How often the link has begun to fill in the documents of a table.
    pub fn updates(&self, table: &str) -> usize {
        self.logged("the link updates the documents of a table", table)
    }

    fn logged(&self, message: &str, table: &str) -> usize {
        let table = self.named(&format!("@_{table}"));
        self.deployment.site.log().lines().filter(|line| line.contains(message) && line.contains(&table)).count()
    }

    /// How often the link has queried the rows of the items. It needs [`Setup::ListedColumns`].
    pub fn reads_of_items(&self) -> usize {
        let path = self.deployment.server.directory().join(self.choose("data/statements.log", "log"));
        let log = String::from_utf8_lossy(&std::fs::read(path).expect("a log")).replace(['`', '"'], "");

        // With LIMIT 0, the link only waits for DDL.
        let source = self.named(" FROM shop.@_items ");
        log.lines()
            .filter(|line| line.contains("SELECT") && line.contains(&source) && !line.contains("LIMIT 0"))
            .count()
    }
}
