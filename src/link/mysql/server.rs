//! One server: its identity, the end of its log, and the part of the log that reads can see.
//!
//! A commit reaches the log, then becomes visible, and on MySQL only then joins `gtid_executed`. So that set proves that
//! a transaction is visible, but the end of MySQL's log also needs the offset in its file. MariaDB is the reverse: its
//! GTIDs give the end, and an offset gives the visible part.

use std::sync::Arc;
use std::time::Duration;

use mysql_async::prelude::Queryable;
use mysql_async::{Conn, Value};
use parking_lot::Mutex;
use trivet_base::runtime::sleep;

use super::connect::within;
use super::gtid::{Flavor, file_number, origin};
use super::session::{self, QUERY_TIMEOUT, answer, row, rows, texts, unexpected};
use super::xa::{XaCommits, prepared_ids};
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{Cursor, Point, Span};

/// The pause between two queries for the visible part.
const VISIBLE_PAUSE: Duration = Duration::from_millis(10);

/// A server, with a connection for short queries.
pub struct Server {
    /// Its address and its login.
    pub database: Database,
    /// Whether it is MySQL or MariaDB.
    pub flavor: Flavor,
    /// Its major and minor version.
    pub version: (u16, u16),
    /// Its whole version, as it prints it.
    pub release: String,
    /// Its `server_id`, which the events that it creates carry.
    pub id: u64,
    /// The XA commits that the link has read.
    pub xa_commits: Arc<Mutex<XaCommits>>,
    identity: String,
    conn: tokio::sync::Mutex<Conn>,
    last: Mutex<BinlogStatus>,
    adjustment: Mutex<Adjustment>,
}

/// How the cursors of a link differ from the server's GTIDs.
#[derive(Default)]
struct Adjustment {
    omitted: Cursor,
    added: Cursor,
}

#[derive(Clone, Default)]
struct BinlogStatus {
    /// All transactions that the server is known to have.
    history: Cursor,
    end: Cursor,
}

impl Server {
    /// Connects. Stops the link if the server is too old.
    pub async fn open(database: &Database) -> Result<Server, Failure> {
        let mut conn = session::open(database).await?;
        let [release, id] = row(&mut conn, "SELECT @@version, @@global.server_id").await?;
        let id = id.parse().map_err(|_| unexpected())?;

        let (flavor, oldest) =
            if release.contains("MariaDB") { (Flavor::Mariadb, (10, 5)) } else { (Flavor::Mysql, (8, 0)) };
        let [major, minor, _] = version_numbers(&release);
        let version = (major, minor);
        if version < oldest {
            let text = format!("the server has version {major}.{minor}: upgrade it to MySQL 8.0 or MariaDB 10.5");
            return Err(Failure::stop(text));
        }

        let [identity] = row(&mut conn, identity_query(flavor)).await?;
        Ok(Server {
            database: database.clone(),
            flavor,
            version,
            release,
            id,
            xa_commits: Arc::default(),
            identity,
            conn: conn.into(),
            last: Mutex::default(),
            adjustment: Mutex::default(),
        })
    }

    /// Opens a further connection to the same server.
    pub async fn session(&self) -> Result<Conn, Failure> {
        let mut conn = session::open(&self.database).await?;
        let [identity] = row(&mut conn, identity_query(self.flavor)).await?;
        self.recognize(identity.as_bytes()).map(|()| conn)
    }

    /// Checks the answer of another connection to [`identity_query`].
    pub fn recognize(&self, identity: &[u8]) -> Result<(), Failure> {
        let text = "the address leads to several servers: name one server in `url`, not a load balancer";
        if identity == self.identity.as_bytes() { Ok(()) } else { Err(Failure::restart(text.into())) }
    }

    /// The query for the file, the offset, the two filters and MySQL's GTIDs of the log.
    pub fn log_query(&self) -> &'static str {
        if self.flavor == Flavor::Mysql && self.version >= (8, 2) {
            "SHOW BINARY LOG STATUS"
        } else {
            "SHOW MASTER STATUS"
        }
    }

    /// The stream whose points are the files and offsets of this server's log. Only MySQL needs it.
    pub fn offsets(&self) -> Option<Arc<str>> {
        (self.flavor == Flavor::Mysql).then(|| format!("@{}", self.identity).into())
    }

    /// Whether the transactions of a stream were first committed on this server.
    pub fn is_own(&self, stream: &str) -> bool {
        match self.flavor {
            Flavor::Mysql => stream.starts_with(&self.identity),
            Flavor::Mariadb => origin(stream).is_some_and(|(_, server)| u64::from(server) == self.id),
        }
    }

    /// Runs a short query without parameters.
    pub async fn rows<const N: usize>(&self, query: &str) -> Result<Vec<[String; N]>, Failure> {
        rows(&mut *self.conn.lock().await, query).await
    }

    /// Runs a short query with parameters.
    pub async fn rows_with<const N: usize>(
        &self,
        query: &str,
        parameters: Vec<String>,
    ) -> Result<Vec<[String; N]>, Failure> {
        Ok(answer(self.conn.lock().await.exec(query, parameters)).await?.iter().map(texts).collect())
    }

    /// The end of the log.
    pub async fn end(&self) -> Result<Cursor, Failure> {
        Ok(self.adjusted(&self.status().await?.end))
    }

    /// The end that the server has reported last.
    pub fn last_end(&self) -> Cursor {
        self.adjusted(&self.last.lock().end)
    }

    /// Makes all later ends omit one part, and include another one.
    pub fn adjust_ends(&self, omitted: Cursor, added: Cursor) {
        *self.adjustment.lock() = Adjustment { omitted, added };
    }

    fn adjusted(&self, end: &Cursor) -> Cursor {
        let adjustment = self.adjustment.lock();
        end.difference(&adjustment.omitted).union(&adjustment.added)
    }

    /// The transactions up to the end of the log.
    pub async fn logged(&self) -> Result<Cursor, Failure> {
        Ok(self.status().await?.history)
    }

    /// The same with those that the server has only replicated, or is still committing.
    pub async fn history(&self) -> Result<Cursor, Failure> {
        if self.flavor == Flavor::Mariadb {
            let replicated = self.gtids("SELECT @@global.gtid_slave_pos").await?;
            return Ok(self.logged().await?.union(&replicated));
        }

        // A logged transaction that still waits for its commit is listed as `UUID:NUMBER#THREAD`.
        let [owned] = row(&mut *self.conn.lock().await, "SELECT @@global.gtid_owned").await?;
        let mut parts = owned.split('#');
        let mut owned = parts.next().unwrap_or_default().to_owned();
        owned.extend(parts.map(|part| part.trim_start_matches(|c: char| c.is_ascii_digit())));
        Ok(self.logged().await?.union(&self.flavor.parse(&owned).unwrap_or_default()))
    }

    /// The transactions that MySQL has, but no longer in its log.
    pub async fn purged(&self) -> Result<Cursor, Failure> {
        self.gtids("SELECT @@global.gtid_purged").await
    }

    /// The numbers and the names of the files of the log, in their order.
    pub async fn files(&self) -> Result<Vec<(u64, String)>, Failure> {
        let numbered = |[name]: [String; 1]| Ok((file_number(&name).ok_or_else(unexpected)?.into(), name));
        self.rows("SHOW BINARY LOGS").await?.into_iter().map(numbered).collect()
    }

    /// The type and the description of the events that begin a file. In MySQL, the last one begins its first transaction.
    pub async fn first_events(&self, file: &str) -> Result<Vec<(String, String)>, Failure> {
        let events: Vec<[String; 6]> =
            self.rows(&format!("SHOW BINLOG EVENTS IN {} LIMIT 3", Value::from(file).as_sql(false))).await?;
        Ok(events.into_iter().map(|[_, _, kind, _, _, text]| (kind, text)).collect())
    }

    /// The transactions before a file. `None` if the file does not list them.
    pub async fn logged_before(&self, file: &str) -> Result<Option<Cursor>, Failure> {
        let events = self.first_events(file).await?;
        let list = events.iter().find(|(kind, _)| kind == "Gtid_list" || kind == "Previous_gtids");
        Ok(list.and_then(|(_, text)| self.flavor.parse(text.trim_matches(['[', ']']))))
    }

    /// MariaDB's last GTID of each domain before a file.
    pub async fn position_before(&self, file: &str) -> Result<Cursor, Failure> {
        self.gtids(&format!("SELECT BINLOG_GTID_POS({}, 4)", Value::from(file).as_sql(false))).await
    }

    async fn gtids(&self, query: &str) -> Result<Cursor, Failure> {
        let [text] = row(&mut *self.conn.lock().await, query).await?;
        self.flavor.parse(&text).ok_or_else(unexpected)
    }

    /// Waits until new reads see each transaction of which `applied` has a part.
    pub async fn wait_until_visible(&self, applied: &Cursor) -> Result<(), Failure> {
        let wait = async {
            if self.flavor == Flavor::Mysql {
                while !self.flavor.has(&self.status().await?.history, applied) {
                    sleep(VISIBLE_PAUSE).await;
                }
                return Ok(());
            }

            // The server would read a whole file to convert an offset to GTIDs. The end includes `applied`.
            let [file, offset] = row(&mut *self.conn.lock().await, self.log_query()).await?;
            while self.snapshot().await? < point(&file, &offset)? {
                sleep(VISIBLE_PAUSE).await;
            }
            self.wait_for_xa_commits().await
        };

        let text = "a logged transaction does not become visible: check the server's semi-synchronous replicas";
        within(QUERY_TIMEOUT, wait).await.map_err(|_| Failure::restart(text.into()))?
    }

    async fn wait_for_xa_commits(&self) -> Result<(), Failure> {
        let count = self.xa_commits.lock().count();
        let are_visible = || self.xa_commits.lock().are_visible(count);
        while !are_visible() {
            let prepared = prepared_ids(&mut *self.conn.lock().await).await?;
            self.xa_commits.lock().confirm(count, &prepared);
            if !are_visible() {
                sleep(VISIBLE_PAUSE).await;
            }
        }
        Ok(())
    }

    async fn snapshot(&self) -> Result<Point, Failure> {
        match &rows(&mut *self.conn.lock().await, "SHOW STATUS LIKE 'binlog_snapshot_%'").await?[..] {
            [[_, file], [_, offset]] => point(file, offset),
            _ => Err(unexpected()),
        }
    }

    async fn status(&self) -> Result<BinlogStatus, Failure> {
        let parse = |text: &str| self.flavor.parse(text).ok_or_else(unexpected);
        let mut conn = self.conn.lock().await;
        let status = if let Some(offsets) = self.offsets() {
            let [file, offset, _, _, executed] = row(&mut conn, self.log_query()).await?;
            let history = parse(&executed)?;
            let mut end = history.clone();
            end.add(&Span::until(&offsets, point(&file, &offset)?));
            BinlogStatus { history, end }
        } else {
            let query = "SELECT @@gtid_binlog_pos, @@gtid_binlog_state, @@log_slave_updates OR @@gtid_slave_pos = ''";
            let [end, history, logs_all] = row(&mut conn, query).await?;
            if logs_all != "1" {
                return Err(Failure::restart("the server has become a replica: run `trivet link check`".into()));
            }
            // With the last GTID of each server, no mark flows while the link lacks one that precedes its position.
            let end = parse(&history)?.union(&parse(&end)?);
            BinlogStatus { history: end.clone(), end }
        };

        // GTIDs only accumulate, unless the log was reset.
        let former = std::mem::replace(&mut *self.last.lock(), status.clone());
        let text = "the server's GTIDs have gone back: check whether its binary log was reset";
        if status.history.includes(&former.history) { Ok(status) } else { Err(Failure::restart(text.into())) }
    }
}

/// The first three numbers of a version, such as `8.0.25-log`.
pub fn version_numbers(release: &str) -> [u16; 3] {
    let mut numbers = release.split(|c: char| !c.is_ascii_digit()).map(|number| number.parse().unwrap_or(0));
    std::array::from_fn(|_| numbers.next().unwrap_or(0))
}

/// A query whose one value differs between servers.
pub fn identity_query(flavor: Flavor) -> &'static str {
    match flavor {
        Flavor::Mysql => "SELECT @@server_uuid LIMIT 1",
        Flavor::Mariadb => "SELECT HEX(CONCAT_WS(' ', @@global.server_id, @@hostname, @@port, @@datadir)) LIMIT 1",
    }
}

fn point(file: &str, offset: &str) -> Result<Point, Failure> {
    let (file, offset) = file_number(file).zip(offset.parse().ok()).ok_or_else(unexpected)?;
    Ok(Point(file.into(), offset))
}
