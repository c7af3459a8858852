//! Opens connections, and describes their errors. The server's own messages can contain values and addresses.

use std::time::Duration;

use mysql_async::{Conn, DriverError, Error, OptsBuilder, SslOpts};
use trivet_base::runtime::timeout;

use crate::connections::{Database, Trust};
use crate::context::Failure;
use crate::sink::cause;

/// The time for a connection, its TLS handshake and its login.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(15);
/// Keeps idle connections in the tables of firewalls.
const KEEPALIVE: Duration = Duration::from_secs(60);

/// Opens a connection that uses UTF-8 and UTC.
pub async fn connect(database: &Database) -> Result<Conn, Failure> {
    connect_with(database, OptsBuilder::default()).await
}

/// The same with further options.
pub async fn connect_with(database: &Database, options: OptsBuilder) -> Result<Conn, Failure> {
    let secrets = database.files.load().await.map_err(Failure::restart)?;
    let mut tls = None;
    if database.uses_tls {
        tls = Some(tls_options(&database.trust(&secrets).await.map_err(Failure::restart)?));
    }
    let password = secrets.password.map(String::from_utf8).transpose();
    let password = password.map_err(|_| Failure::restart("`password_file` is not UTF-8: correct it".into()))?;

    let options = options
        .ip_or_hostname(&database.host)
        .tcp_port(database.port)
        .user(Some(&database.user))
        .pass(password)
        .db_name(database.name.as_ref())
        .prefer_socket(false)
        .tcp_keepalive(Some(KEEPALIVE))
        .ssl_opts(tls)
        .init(vec!["SET NAMES utf8mb4, time_zone = '+00:00', autocommit = 1"]);
    within(CONNECT_TIMEOUT, Conn::new(options)).await?.map_err(failure)
}

/// The library takes no verifier, so it cannot accept a server's certificate that is marked as an authority.
fn tls_options(trust: &Trust) -> SslOpts {
    let roots = trust.authorities.iter().map(|certificate| certificate.to_vec().into()).collect();
    let options = SslOpts::default().with_disable_built_in_roots(true).with_root_certs(roots);
    if trust.verifies_name {
        return options;
    }

    // mysql_async 0.37 recognises a wrong name by this word in the error. The text of rustls lacks the word, but it
    // repeats the expected name. Only the error about the name does, and it follows the check of the authority.
    options.with_danger_skip_domain_validation(true).with_danger_tls_hostname_override(Some("NotValidForName"))
}

/// Waits for an answer of the server.
pub async fn within<T>(limit: Duration, call: impl Future<Output = T>) -> Result<T, Failure> {
    let seconds = limit.as_secs();
    timeout(limit, call).await.ok_or_else(|| {
        Failure::restart(format!("the database has not answered for {seconds} s: check its load and the network"))
    })
}

/// A name as an identifier of SQL.
pub fn quoted(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}

/// The number of an error that the server has sent.
pub fn code(error: &Error) -> Option<u16> {
    if let Error::Server(error) = error { Some(error.code) } else { None }
}

/// Whether the user lacks a right on a database, a table, a column or the server.
pub fn is_denied(error: &Error) -> bool {
    matches!(code(error), Some(1044 | 1142 | 1143 | 1227))
}

/// Describes an error. Each may pass by itself, so callers handle those that must stop the link.
pub fn failure(error: Error) -> Failure {
    Failure::restart(match &error {
        Error::Server(answer) => format!("the database answered with error {}: {}", answer.code, advice(&error)),
        Error::Io(_) | Error::Driver(DriverError::ConnectionClosed) => cause::describe_socket_error(&error)
            .unwrap_or("the database has closed the connection: check its log".into()),
        Error::Driver(DriverError::NoClientSslFlagFromServer) => {
            "the database offers no TLS: give it a certificate, or set `tls = false` in the connection".into()
        }
        Error::Driver(
            DriverError::UnknownAuthPlugin { .. }
            | DriverError::CleartextPluginDisabled
            | DriverError::MysqlOldPasswordDisabled,
        ) => "links lack the user's login method: use caching_sha2_password or mysql_native_password".into(),
        _ => "the server has sent an unexpected answer: check that `url` names MySQL or MariaDB".into(),
    })
}

fn advice(error: &Error) -> &'static str {
    match code(error).unwrap_or_default() {
        _ if is_denied(error) => "the user lacks a right; run `trivet link check`",
        1045 | 1698 => "it refuses the login; check the user, `password_file` and `tls`",
        1129 | 1130 => "it refuses this machine; check the host of the user's account",
        1820 | 1862 | 3118 | 4151 => "the account has expired or is locked; renew it with ALTER USER",
        3159 => "it requires TLS; remove `tls = false`",
        1040 | 1203 | 1226 => "it has too many connections; raise the limit of the server or the user",
        1049 | 1054 | 1146 => "a database, a table or a column is missing; check `url`, and run `trivet link check`",
        1053 | 1317 | 1927 => "it is shutting down, or has ended the connection; check its log",
        1205 | 1213 => "another session holds a lock; check for long transactions",
        1236 => "it cannot read its binary log; if that lasts, run `trivet link sweep`",
        1290 | 1836 => "it is read-only; connect to the primary",
        _ => "look up that number in its manual, and check its log",
    }
}
