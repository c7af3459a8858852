//! Opens connections, with or without TLS.

use std::time::Duration;

use bytes::BytesMut;
use postgres_protocol::escape::escape_identifier;
use postgres_protocol::message::frontend;
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_postgres::config::SslMode;
use tokio_postgres::{Client, Config, NoTls};
use trivet_base::runtime::{spawn, timeout};

use super::errors::{Error, failure, is_disconnected};
use crate::connections::{Database, Secrets};
use crate::context::Failure;

/// How long it may take to connect and to log in.
pub const CONNECT_MAX: Duration = Duration::from_secs(15);

/// The settings of all sessions. They override those of the server, the database and the role.
const SETTINGS: [(&str, &str); 10] = [
    ("TimeZone", "UTC"),
    ("DateStyle", "ISO,YMD"),
    ("IntervalStyle", "iso_8601"),
    ("extra_float_digits", "3"),
    ("bytea_output", "hex"),
    ("standard_conforming_strings", "on"),
    ("statement_timeout", "30s"),
    ("lock_timeout", "0"),
    ("jit", "off"),
    ("default_transaction_isolation", "read committed"),
];

/// A connection with or without TLS.
pub trait Socket: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Socket for T {}

/// A name as SQL writes it.
pub fn quoted(name: &str) -> String {
    escape_identifier(name)
}

/// The settings of all sessions, as the parameter `options` of a login.
pub fn login_options() -> String {
    SETTINGS.map(|(name, value)| format!("-c {name}={}", value.replace(' ', "\\ "))).join(" ")
}

/// Reads the secrets, and opens a connection that is ready for the login.
pub async fn open(database: &Database) -> Result<(Box<dyn Socket>, Secrets), Error> {
    let secrets = database.files.load().await.map_err(Error::Broken)?;
    let mut socket = TcpStream::connect((database.host.as_str(), database.port)).await?;
    socket.set_nodelay(true)?;
    if !database.uses_tls {
        return Ok((Box::new(socket), secrets));
    }

    let mut request = BytesMut::new();
    frontend::ssl_request(&mut request);
    socket.write_all(&request).await?;
    // Only one byte is read, so that no unencrypted byte can count as a part of the session.
    match socket.read_u8().await? {
        b'S' => {}
        b'N' => return Err(Error::Broken("the server offers no TLS: turn on its `ssl`, or set `tls = false`".into())),
        _ => return Err(Error::malformed()),
    }

    let name = ServerName::try_from(database.host.clone())
        .map_err(|_| Error::Broken("the host is no valid name for TLS: correct `url`".into()))?;
    let connector = database.connector(&secrets).await.map_err(Error::Broken)?;
    Ok((Box::new(connector.connect(name, socket).await?), secrets))
}

/// Opens a session in UTC with ISO dates. It ends when the client is dropped.
pub async fn connect(database: &Database) -> Result<Client, Failure> {
    let login = async {
        let (socket, secrets) = open(database).await?;
        let mut config = Config::new();
        // The socket has negotiated TLS already.
        config.user(&database.user).application_name("trivet").ssl_mode(SslMode::Disable);
        config.dbname(database.name.as_ref().unwrap_or(&database.user));
        if let Some(password) = &secrets.password {
            config.password(password);
        }
        config.connect_raw(socket, NoTls).await.map_err(|error| {
            if error.code().is_some() || is_disconnected(&error) { failure(error) } else { Error::login().into() }
        })
    };

    let (client, connection) = timeout(CONNECT_MAX, login).await.ok_or_else(Error::silent)??;
    spawn(async move { drop(connection.await) });

    // PgBouncer refuses or ignores the options of a login.
    let settings = SETTINGS.map(|(name, value)| format!("SET {name} = '{value}';")).concat();
    timeout(CONNECT_MAX, client.batch_execute(&settings)).await.ok_or_else(Error::silent)?.map_err(failure)?;
    Ok(client)
}
