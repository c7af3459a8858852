//! One server: its identity, the end of its log, and the part of the log that reads can see.
//!
//! A commit reaches the log, then becomes visible, and on MySQL only then joins `gtid_executed`. So that set proves that
//! a transaction is visible, but the end of MySQL's log also needs the offset in its file. MariaDB is the reverse: its
//! GTIDs give the end, and an offset gives the visible part.

use std::sync::Arc;
use std::time::Duration;

use mysql_async::Conn;
use parking_lot::Mutex;
use trivet_base::runtime::sleep;

use super::connect::within;
use super::gtid::{Flavor, file_number};
use super::session::{self, QUERY_TIMEOUT, row, rows, unexpected};
use crate::connections::Database;
use crate::context::Failure;
use crate::source::{Cursor, Point, Span};

/// The pause between two queries for the visible part.
const VISIBLE_PAUSE: Duration = Duration::from_millis(10);

/// A server, with a connection for short queries.
pub struct Server {
    /// Its address and its login.
    pub database: Database,
    /// Its kind.
    pub flavor: Flavor,
    /// Its major and minor version.
    pub version: (u16, u16),
    identity: String,
    conn: tokio::sync::Mutex<Conn>,
    last: Mutex<Status>,
}

#[derive(Clone, Default)]
struct Status {
    /// All transactions that the server is known to have.
    history: Cursor,
    end: Cursor,
}

impl Server {
    /// Connects. Stops the link if the server is too old.
    pub async fn open(database: &Database) -> Result<Server, Failure> {
        let mut conn = session::open(database).await?;
        let [name] = row(&mut conn, "SELECT @@version").await?;
        let (flavor, oldest) =
            if name.contains("MariaDB") { (Flavor::Mariadb, (10, 5)) } else { (Flavor::Mysql, (8, 0)) };
        let mut numbers = name.split('.').map(|number| number.parse().unwrap_or(0));
        let version @ (major, minor) = (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0));
        if version < oldest {
            let text = format!("the server has version {major}.{minor}: upgrade it to MySQL 8.0 or MariaDB 10.5");
            return Err(Failure::stop(text));
        }
        let [identity] = row(&mut conn, identity_query(flavor)).await?;
        Ok(Server { database: database.clone(), flavor, version, identity, conn: conn.into(), last: Mutex::default() })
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

    /// The cursor at which a new link begins.
    pub async fn begin(&self) -> Result<Cursor, Failure> {
        let status = self.status().await?;
        Ok(status.end.intersection(&status.history))
    }

    /// The end of the log.
    pub async fn end(&self) -> Result<Cursor, Failure> {
        Ok(self.status().await?.end)
    }

    /// The end that the server has reported last.
    pub fn last_end(&self) -> Cursor {
        self.last.lock().end.clone()
    }

    /// Whether the server has each transaction of which `applied` has a part.
    pub async fn has(&self, applied: &Cursor) -> Result<bool, Failure> {
        let parse = |text: &str| self.flavor.parse(text).ok_or_else(unexpected);
        if self.flavor == Flavor::Mariadb {
            let [replicated] = row(&mut *self.conn.lock().await, "SELECT @@global.gtid_slave_pos").await?;
            return Ok(self.flavor.has(&self.status().await?.history.union(&parse(&replicated)?), applied));
        }
        // A logged transaction that still waits for its commit is listed as `UUID:NUMBER#THREAD`.
        let [owned] = row(&mut *self.conn.lock().await, "SELECT @@global.gtid_owned").await?;
        let mut parts = owned.split('#');
        let mut owned = parts.next().unwrap_or_default().to_owned();
        owned.extend(parts.map(|part| part.trim_start_matches(|c: char| c.is_ascii_digit())));
        Ok(self.flavor.has(&self.status().await?.history.union(&parse(&owned).unwrap_or_default()), applied))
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
            Ok(())
        };
        let text = "a logged transaction does not become visible: check the server's semi-synchronous replicas";
        within(QUERY_TIMEOUT, wait).await.map_err(|_| Failure::restart(text.into()))?
    }

    async fn snapshot(&self) -> Result<Point, Failure> {
        match &rows(&mut *self.conn.lock().await, "SHOW STATUS LIKE 'binlog_snapshot_%'").await?[..] {
            [[_, file], [_, offset]] => point(file, offset),
            _ => Err(unexpected()),
        }
    }

    async fn status(&self) -> Result<Status, Failure> {
        let parse = |text: &str| self.flavor.parse(text).ok_or_else(unexpected);
        let mut conn = self.conn.lock().await;
        let status = if let Some(offsets) = self.offsets() {
            let [file, offset, _, _, executed] = row(&mut conn, self.log_query()).await?;
            let history = parse(&executed)?;
            let mut end = history.clone();
            end.add(&Span::until(&offsets, point(&file, &offset)?));
            Status { history, end }
        } else {
            let query = "SELECT @@gtid_binlog_pos, @@gtid_binlog_state, @@log_slave_updates OR @@gtid_slave_pos = ''";
            let [end, history, logs_all] = row(&mut conn, query).await?;
            if logs_all != "1" {
                return Err(Failure::restart("the server has become a replica: run `trivet link check`".into()));
            }
            let end = parse(&end)?;
            Status { history: parse(&history)?.union(&end), end }
        };
        let former = std::mem::replace(&mut *self.last.lock(), status.clone());
        let text = "the server's GTIDs have gone back: check whether its binary log was reset";
        if status.history.includes(&former.history) { Ok(status) } else { Err(Failure::restart(text.into())) }
    }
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
