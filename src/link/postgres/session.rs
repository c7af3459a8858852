//! A session that sends and receives all values as text. It is unusable once one of its futures has been dropped.

use std::sync::Arc;
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use postgres_protocol::IsNull;
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{ChannelBinding, SCRAM_SHA_256, ScramSha256};
use postgres_protocol::message::frontend;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use trivet_base::runtime::timeout;

use super::charset::Charset;
use super::connection::{self, CONNECT_MAX, Socket};
use super::errors::{DENIED, Error, UNDEFINED};
use super::pgoutput::Input;
use crate::connections::Database;
use crate::source::CHUNK_BYTES_MAX;

/// The further settings of a source. Its markers wait for no standby, and a policy that hides rows causes an error.
/// Its queries are planned once, and use indexes whatever the statistics say.
const SOURCE_SETTINGS: &str = "-c search_path=pg_catalog -c synchronous_commit=local -c row_security=off \
                               -c wal_sender_timeout=60s -c client_min_messages=error -c array_nulls=on \
                               -c plan_cache_mode=force_generic_plan -c enable_seqscan=off";
/// How long a server may be silent. It is longer than `statement_timeout`, and than half of `wal_sender_timeout`.
pub const SILENCE_MAX: Duration = Duration::from_secs(45);
/// The server's own limit for a message, which holds at most one change.
const MESSAGE_BYTES_MAX: usize = 1 << 30;
/// The free space for one read from the socket.
const READ_BYTES: usize = 64 << 10;
/// The number of rows in the first page of a result, whose sizes are unknown, and the most in any later page.
const PAGE_ROWS_FIRST: usize = 32;
const PAGE_ROWS_MAX: usize = 992;

/// Receives the columns of a row, and says whether it wants more rows.
pub type Visitor<'a> = &'a mut (dyn FnMut(&[Option<&[u8]>]) -> bool + Send);

/// A connection after its login.
pub struct PostgresSession {
    socket: Box<dyn Socket>,
    received: BytesMut,
    unsent: BytesMut,
    /// The prepared statements. The index is the name.
    prepared: Vec<&'static str>,
    /// How long the server may be silent during a query.
    pub silence_max: Duration,
    /// When the server has started. It distinguishes servers behind one address.
    pub started: String,
    /// The number of decimals of the type `money` in this database.
    pub money_scale: u8,
    /// Converts statements and their results. The caller converts the values of [`PostgresSession::fetch`] and of the
    /// log.
    pub charset: Arc<Charset>,
}

impl PostgresSession {
    /// Logs in with this `application_name`. A session for replication accepts only [`PostgresSession::command`].
    pub async fn open(database: &Database, name: &str, replicates: bool) -> Result<PostgresSession, Error> {
        let open = async {
            let (socket, secrets) = connection::open(database).await?;
            let mut session = PostgresSession {
                socket,
                received: BytesMut::new(),
                unsent: BytesMut::new(),
                prepared: Vec::new(),
                silence_max: SILENCE_MAX,
                started: String::new(),
                money_scale: 0,
                charset: Arc::default(),
            };

            let options = format!("{} {SOURCE_SETTINGS}", connection::login_options());
            let parameters = [
                ("user", database.user.as_str()),
                ("database", database.name.as_ref().unwrap_or(&database.user)),
                ("application_name", name),
                ("replication", if replicates { "database" } else { "false" }),
                ("client_encoding", "UTF8"),
                ("options", &options),
            ];
            frontend::startup_message(parameters, &mut session.unsent)?;

            session.log_in(&database.user, secrets.password.as_deref()).await?;
            session.values().await?;
            session.set_up().await?;
            Ok(session)
        };
        timeout(CONNECT_MAX, Box::pin(open)).await.ok_or_else(Error::silent)?
    }

    async fn log_in(&mut self, user: &str, password: Option<&[u8]>) -> Result<(), Error> {
        let mut scram = None::<ScramSha256>;
        loop {
            let (tag, body) = self.receive().await?;
            let mut input = Input(&body);
            match (tag, input.u32()?, password, &mut scram) {
                (b'E', ..) => return Err(refusal(&body)),
                // A server that has begun SCRAM must prove that it knows the password.
                (b'R', 0, _, None) => return Ok(()),
                (b'R', 3, Some(password), None) => frontend::password_message(password, &mut self.unsent)?,
                (b'R', 5, Some(password), None) => {
                    let hash = md5_hash(user.as_bytes(), password, input.u32()?.to_be_bytes());
                    frontend::password_message(hash.as_bytes(), &mut self.unsent)?;
                }
                (b'R', 10, Some(password), None) => {
                    let exchange = scram.insert(ScramSha256::new(password, ChannelBinding::unsupported()));
                    frontend::sasl_initial_response(SCRAM_SHA_256, exchange.message(), &mut self.unsent)?;
                }
                (b'R', 11, _, Some(exchange)) => {
                    exchange.update(input.0).map_err(|_| Error::login())?;
                    frontend::sasl_response(exchange.message(), &mut self.unsent)?;
                }
                (b'R', 12, _, Some(exchange)) => {
                    exchange.finish(input.0).map_err(|_| Error::login())?;
                    scram = None;
                }
                (b'R', ..) => return Err(Error::login()),
                _ => return Err(Error::malformed()),
            }
        }
    }

    /// Applies the settings that depend on the server. The texts of SQL_ASCII arrive unchecked, so that an invalid one
    /// becomes a dead letter instead of an error.
    async fn set_up(&mut self) -> Result<(), Error> {
        let sql = "SELECT pg_postmaster_start_time(), scale(0::money::numeric); SET lc_monetary = 'C';
            SELECT set_config('client_encoding', 'SQL_ASCII', false) WHERE getdatabaseencoding() = 'SQL_ASCII';
            SELECT set_config(name, '0', false) FROM unnest('{idle_session_timeout,transaction_timeout}'::text[]) name
            WHERE current_setting(name, true) IS NOT NULL";
        let [started, scale] = self.command(sql).await?;
        self.money_scale = scale.parse().map_err(|_| Error::malformed())?;
        self.started = started;
        Ok(())
    }

    /// Reads the characters of the database's encoding. If the user may not use PL/pgSQL, the server keeps converting.
    pub async fn load_charset(&mut self) -> Result<Charset, Error> {
        let [name] = self.command("SELECT getdatabaseencoding()").await?;
        if matches!(name.as_str(), "UTF8" | "SQL_ASCII") {
            return Ok(Charset::default());
        }

        match self.command(include_str!("charset.sql")).await {
            Ok([list]) => Ok(Charset::new(name, serde_json::from_str(&list).map_err(|_| Error::malformed())?)),
            Err(error) if error.is(DENIED) || error.is(UNDEFINED) => Ok(Charset::default()),
            Err(error) => Err(error),
        }
    }

    /// Takes the conversion of texts over from the server.
    pub async fn use_charset(&mut self, charset: &Arc<Charset>) -> Result<(), Error> {
        if !charset.name.is_empty() {
            let [] = self.command("SET client_encoding = 'SQL_ASCII'").await?;
        }
        self.charset = charset.clone();
        Ok(())
    }

    /// Runs statements without parameters, and returns the first values of their results.
    pub async fn command<const N: usize>(&mut self, sql: &str) -> Result<[String; N], Error> {
        self.queue(b'Q', &format!("{sql}\0"))?;
        let mut values = self.values().await?;
        values.truncate(N);
        values.try_into().map_err(|_| Error::malformed())
    }

    /// Runs a query whose result is one JSON value. No row counts as `null`.
    pub async fn query<T: DeserializeOwned>(&mut self, sql: &'static str, parameters: &[&str]) -> Result<T, Error> {
        let index = self.prepared.iter().position(|known| *known == sql).unwrap_or(self.prepared.len());
        if index == self.prepared.len() {
            self.prepare(&index.to_string(), sql)?;
            frontend::sync(&mut self.unsent);
            self.values().await?;
            self.prepared.push(sql);
        }

        let parameters: Vec<_> = parameters.iter().map(|text| self.charset.encode(text)).collect();
        self.bind(&index.to_string(), &parameters)?;
        frontend::execute("", 0, &mut self.unsent)?;
        frontend::sync(&mut self.unsent);
        serde_json::from_str(self.values().await?.first().map_or("null", String::as_str))
            .map_err(|_| Error::malformed())
    }

    /// Reads the rows of a query in pages, so that the server sends few rows that `visit` does not want.
    pub async fn fetch(&mut self, sql: &str, parameters: &[Vec<u8>], visit: Visitor<'_>) -> Result<(), Error> {
        self.prepare("", sql)?;
        self.bind("", parameters)?;

        let mut page_rows = PAGE_ROWS_FIRST;
        let mut wants_more = true;
        let mut result = Ok(());
        'pages: while wants_more {
            frontend::execute("", page_rows as i32, &mut self.unsent)?;
            frontend::flush(&mut self.unsent);
            let mut page_bytes = 1;
            loop {
                match self.receive().await? {
                    (b'D', body) if wants_more => {
                        page_bytes += body.len();
                        wants_more = visit(&Input(&body).row()?);
                    }
                    (b's', _) => break,
                    (b'C', _) => break 'pages,
                    (b'E', body) => {
                        result = Err(refusal(&self.charset.decode(&body)));
                        break 'pages;
                    }
                    _ => {}
                }
            }

            // Size the next page to about a quarter of a chunk.
            page_rows = (CHUNK_BYTES_MAX / 4 * page_rows / page_bytes).clamp(1, PAGE_ROWS_MAX);
        }

        frontend::sync(&mut self.unsent);
        result.and(self.values().await.map(drop))
    }

    /// The last two bytes leave the types of the parameters to the server.
    fn prepare(&mut self, statement: &str, sql: &str) -> Result<(), Error> {
        self.queue(b'P', &format!("{statement}\0{sql}\0\0\0"))
    }

    /// Adds a message with SQL, which `frontend` can write only in UTF-8.
    fn queue(&mut self, tag: u8, body: &str) -> Result<(), Error> {
        let body = self.charset.encode(body);
        let length = i32::try_from(size_of::<i32>() + body.len()).map_err(|_| Error::too_large())?;
        self.unsent.put_u8(tag);
        self.unsent.put_i32(length);
        self.unsent.put_slice(&body);
        Ok(())
    }

    fn bind(&mut self, statement: &str, parameters: &[impl AsRef<[u8]>]) -> Result<(), Error> {
        let write = |value: &[u8], out: &mut BytesMut| {
            out.extend_from_slice(value);
            Ok(IsNull::No)
        };
        frontend::bind("", statement, [], parameters.iter().map(AsRef::as_ref), write, [], &mut self.unsent)
            .map_err(|_| Error::too_large())
    }

    /// Collects all values except NULL, until the server is ready for a query or begins to send its log.
    async fn values(&mut self) -> Result<Vec<String>, Error> {
        let mut values = Vec::new();
        loop {
            match self.receive().await? {
                (b'D', body) => {
                    let row = Input(&body).row()?.into_iter().flatten();
                    values.extend(row.map(|value| self.charset.decode_lossy(value)));
                }
                (b'E', body) => {
                    while self.receive().await.is_ok_and(|(tag, _)| tag != b'Z') {}
                    return Err(refusal(&self.charset.decode(&body)));
                }
                (b'Z' | b'W', _) => return Ok(values),
                _ => {}
            }
        }
    }

    /// Ends the session, so that the server logs no lost connection.
    pub async fn close(mut self) {
        frontend::terminate(&mut self.unsent);
        let _ = self.send().await;
    }

    /// Sends a message of the replication protocol.
    pub async fn send_data(&mut self, data: &[u8]) -> Result<(), Error> {
        frontend::CopyData::new(data)?.write(&mut self.unsent);
        self.send().await
    }

    async fn send(&mut self) -> Result<(), Error> {
        let sending = async {
            self.socket.write_all_buf(&mut self.unsent).await?;
            self.socket.flush().await
        };
        Ok(timeout(SILENCE_MAX, sending).await.ok_or_else(Error::silent)??)
    }

    /// Sends the waiting messages, and receives one.
    async fn receive(&mut self) -> Result<(u8, Bytes), Error> {
        if !self.unsent.is_empty() {
            self.send().await?;
        }
        loop {
            if let Some(message) = self.buffered()? {
                return Ok(message);
            }
            timeout(self.silence_max, self.fill()).await.ok_or_else(Error::silent)??;
        }
    }

    /// Waits for more bytes. This future may be dropped.
    pub async fn fill(&mut self) -> Result<(), Error> {
        if self.received.capacity() - self.received.len() < READ_BYTES / 4 {
            self.received.reserve(READ_BYTES);
        }
        if self.socket.read_buf(&mut self.received).await? == 0 { Err(Error::closed()) } else { Ok(()) }
    }

    /// The tag and the body of the next message, if all its bytes have arrived.
    pub fn buffered(&mut self) -> Result<Option<(u8, Bytes)>, Error> {
        let Some(&[tag, length @ ..]) = self.received.first_chunk::<5>() else { return Ok(None) };
        let length = u32::from_be_bytes(length) as usize;
        if !(4..=MESSAGE_BYTES_MAX).contains(&length) {
            return Err(Error::malformed());
        }
        Ok((self.received.len() > length).then(|| (tag, self.received.split_to(length + 1).freeze().slice(5..))))
    }
}

/// Parses the body of an error message.
pub fn refusal(body: &[u8]) -> Error {
    let field = |tag: &[u8]| {
        let found = body.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(tag));
        String::from_utf8_lossy(found.unwrap_or_default()).into_owned()
    };
    Error::Refused(field(b"C"), field(b"M"))
}
