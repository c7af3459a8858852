//! Private database servers in the zone +08:00. `cluster/databases.py` runs them, and describes their users.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};

use mysql_async::prelude::Queryable;
use tempfile::TempDir;
use tokio_postgres::{NoTls, SimpleQueryMessage};

use crate::harness::{free_port, root};

/// The exit code of the script if the engine is not installed.
const EXIT_MISSING: i32 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Engine {
    Mariadb,
    Mysql,
    Postgres,
}

/// How a server differs from the usual one.
#[derive(Clone, Default)]
pub struct Options {
    /// Settings such as `binlog_row_image=MINIMAL`.
    pub settings: Vec<String>,
    /// Whether the server has a certificate for `localhost`, signed by `ca.pem` in its directory.
    pub tls: bool,
    /// Whether the data is initialised anew. Otherwise all PostgreSQL servers have the same system id.
    pub fresh: bool,
    /// The major version of PostgreSQL, 14 or 18, instead of the system's.
    pub version: Option<u32>,
}

pub struct Server {
    pub engine: Engine,
    pub port: u16,
    /// Applies to the next start.
    pub options: Options,
    directory: TempDir,
    script: Option<Child>,
}

impl Server {
    /// Starts a server. Returns `None` and reports a skipped test if the engine is not installed.
    pub async fn start(engine: Engine) -> Option<Server> {
        Server::start_with(engine, Options::default()).await
    }

    pub async fn start_with(engine: Engine, options: Options) -> Option<Server> {
        let directory = tempfile::tempdir().expect("a directory");
        let mut server = Server { engine, port: free_port(), options, directory, script: None };
        if server.launch().await.is_none() {
            println!("skipped: links with {} (it needs the server and python3)", server.name());
            return None;
        }
        Some(server)
    }

    /// The name of the engine and its version in the script.
    fn name(&self) -> String {
        let version = self.options.version.map(|version| version.to_string());
        format!("{:?}{}", self.engine, version.unwrap_or_default()).to_lowercase()
    }

    async fn launch(&mut self) -> Option<()> {
        let mut command = Command::new("python3");
        command.arg(root().join("cluster/databases.py")).arg("serve").arg(self.name());
        let zone = if self.engine == Engine::Postgres { "timezone=<+08>-08" } else { "default_time_zone=+08:00" };
        command.arg(self.directory()).args(["--until-stdin-closes", "--port", &self.port.to_string(), "--set", zone]);
        command.args(self.options.settings.iter().flat_map(|setting| ["--set", setting]));
        command.args(self.options.tls.then_some("--tls")).args(self.options.fresh.then_some("--fresh"));
        let script = self.script.insert(command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().ok()?);
        let output = BufReader::new(script.stdout.take().expect("a pipe"));
        if tokio::task::spawn_blocking(|| output.lines().next()).await.expect("no panic").is_none() {
            assert_eq!(script.wait().expect("a child").code(), Some(EXIT_MISSING), "{:?} did not start", self.engine);
            return None;
        }
        Some(())
    }

    /// Ends the server as a crash would, and waits for its end.
    pub fn kill(&mut self) {
        if let Some(mut script) = self.script.take() {
            // Waiting closes the input.
            let _ = script.wait();
        }
    }

    /// Kills the server if it runs, and starts it on the same port. Without the folder `data`, it starts empty.
    pub async fn restart(&mut self) {
        self.kill();
        self.launch().await.expect("the engine is still installed");
    }

    /// Holds the folder `data`, and the files `log` and `password`.
    pub fn directory(&self) -> &Path {
        self.directory.path()
    }

    /// The password of the users `trivet` and `writer`.
    pub fn password(&self) -> String {
        std::fs::read_to_string(self.directory().join("password")).expect("a password file").trim().to_owned()
    }

    /// The section of a connections file for a source that may feed these tables.
    pub fn connection(&self, name: &str, tables: &[&str]) -> String {
        self.connection_as("trivet", name, tables)
    }

    /// Like [`Server::connection`], for another user with the same password.
    pub fn connection_as(&self, user: &str, name: &str, tables: &[&str]) -> String {
        let (directory, port) = (self.directory().display(), self.port);
        let scheme = if self.engine == Engine::Postgres { "postgres" } else { "mysql" };
        let (host, tls) = match self.options.tls {
            true => ("localhost", format!("ca_file = '{directory}/ca.pem'")),
            false => ("127.0.0.1", "tls = false".to_owned()),
        };
        format!(
            "[{name}]\nurl = '{scheme}://{user}@{host}:{port}/shop'\npassword_file = '{directory}/password'\n\
             {tls}\ntables = {tables:?}\n"
        )
    }

    /// Opens sessions without borrowing the server.
    pub fn admin(&self) -> Admin {
        Admin { engine: self.engine, directory: self.directory().display().to_string(), port: self.port }
    }

    pub async fn session(&self) -> Session {
        self.admin().session().await.expect("the server accepts a session")
    }

    /// Runs [`Session::sql`] in a new session.
    pub async fn sql(&self, statements: &str) {
        self.session().await.sql(statements).await;
    }

    /// Runs [`Session::query`] in a new session.
    pub async fn query(&self, statements: &str) -> Vec<Vec<String>> {
        self.session().await.query(statements).await
    }

    /// The first value of the first row.
    pub async fn value(&self, statement: &str) -> String {
        let first = self.query(statement).await.into_iter().flatten().next();
        first.unwrap_or_else(|| panic!("no row: {statement}"))
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            let log = std::fs::read(self.directory().join("log")).unwrap_or_default();
            let end = String::from_utf8_lossy(&log[log.len().saturating_sub(2_000)..]);
            eprintln!("the end of the log of {:?}:\n{end}", self.engine);
        }
    }
}

/// The address of the administrator's socket.
#[derive(Clone)]
pub struct Admin {
    engine: Engine,
    directory: String,
    port: u16,
}

impl Admin {
    /// Opens a session in which names refer to `shop`.
    pub async fn session(&self) -> Result<Session, String> {
        self.session_in("shop").await
    }

    pub async fn session_in(&self, database: &str) -> Result<Session, String> {
        if self.engine == Engine::Postgres {
            let socket = tokio::net::UnixStream::connect(format!("{}/.s.PGSQL.{}", self.directory, self.port)).await;
            let (socket, mut config) = (socket.map_err(|error| error.to_string())?, tokio_postgres::Config::new());
            let connected = config.user("root").dbname(database).connect_raw(socket, NoTls).await;
            let (client, connection) = connected.map_err(|error| format!("{error:?}"))?;
            tokio::spawn(connection);
            return Ok(Session::Postgres(client));
        }
        let options = mysql_async::OptsBuilder::default().socket(Some(format!("{}/socket", self.directory)));
        let options = options.tcp_port(self.port).user(Some("root")).db_name(Some(database));
        mysql_async::Conn::new(options).await.map(Session::Mysql).map_err(|error| error.to_string())
    }
}

/// A session of the administrator.
pub enum Session {
    Mysql(mysql_async::Conn),
    Postgres(tokio_postgres::Client),
}

impl Session {
    /// Runs statements that must succeed. Semicolons separate them; PostgreSQL runs them in one transaction.
    pub async fn sql(&mut self, statements: &str) {
        self.query(statements).await;
    }

    /// Like [`Session::sql`], but returns the rows of all statements as text. A null is `NULL`.
    pub async fn query(&mut self, statements: &str) -> Vec<Vec<String>> {
        self.try_query(statements).await.unwrap_or_else(|error| panic!("{statements:.500}: {error}"))
    }

    /// Like [`Session::query`], for statements that may fail.
    pub async fn try_query(&mut self, statements: &str) -> Result<Vec<Vec<String>>, String> {
        match self {
            Session::Mysql(connection) => mysql_rows(connection, statements).await.map_err(|error| error.to_string()),
            Session::Postgres(client) => {
                let messages = client.simple_query(statements).await.map_err(|error| format!("{error:?}"))?;
                let rows = messages.iter().filter_map(|message| {
                    let SimpleQueryMessage::Row(row) = message else { return None };
                    Some((0..row.len()).map(|index| row.get(index).unwrap_or("NULL").to_owned()).collect())
                });
                Ok(rows.collect())
            }
        }
    }
}

async fn mysql_rows(connection: &mut mysql_async::Conn, statements: &str) -> mysql_async::Result<Vec<Vec<String>>> {
    let text = |value| match value {
        mysql_async::Value::Bytes(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        other => other.as_sql(true),
    };
    let (mut result, mut rows) = (connection.query_iter(statements).await?, Vec::new());
    while !result.is_empty() {
        rows.extend(result.map(|row| row.unwrap().into_iter().map(text).collect::<Vec<_>>()).await?);
    }
    result.drop_result().await?;
    Ok(rows)
}
