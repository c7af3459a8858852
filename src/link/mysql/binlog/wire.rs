//! The connection that receives the log: packets, the login, and a few commands.
//!
//! `caching_sha2_password` needs the password itself only while the server has not cached it. The source's other
//! connections log in first and fill that cache, so this one needs no RSA, and sends the password only over TLS.

use std::io;

use bytes::{Buf, BufMut, BytesMut};
use mysql_async::{DriverError, Error, Result, ServerError};
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::input::Input;
use crate::connections::Database;

/// A packet of this size continues in the next one.
const PACKET_BYTES_MAX: usize = 0xff_ffff;
/// The free space for one read from the socket.
const READ_BYTES: usize = 256 << 10;
/// Maximum number of server replies during a login: an authentication switch, a password request, and the result.
const LOGIN_STEPS_MAX: usize = 3;
/// Long passwords, protocol 4.1, its login, and named login methods.
const CAPABILITIES: u32 = 1 | (1 << 9) | (1 << 15) | (1 << 19);
const CAPABILITY_TLS: u32 = 1 << 11;
const UTF8MB4: u8 = 45;
const COM_QUERY: u8 = 3;
const NATIVE: &[u8] = b"mysql_native_password";
const CACHING: &[u8] = b"caching_sha2_password";

trait Socket: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Socket for T {}

/// A connection. Its callers set the timeouts.
pub struct ReplicaConnection {
    socket: Box<dyn Socket>,
    received: BytesMut,
    sequence: u8,
    /// Whether the next packet continues a message.
    continues: bool,
}

impl ReplicaConnection {
    /// Connects and logs in.
    pub async fn open(database: &Database, password: &[u8], tls: Option<TlsConnector>) -> Result<ReplicaConnection> {
        let socket = TcpStream::connect((database.host.as_str(), database.port)).await?;
        socket.set_nodelay(true)?;
        let mut wire =
            ReplicaConnection { socket: Box::new(socket), received: BytesMut::new(), sequence: 0, continues: false };
        let (method, nonce) = greeting(&wire.receive().await?).ok_or_else(unexpected)?;

        let mut login = Vec::new();
        login.put_u32_le(CAPABILITIES | if tls.is_some() { CAPABILITY_TLS } else { 0 });
        login.put_u32_le(1 << 30);
        login.put_u8(UTF8MB4);
        login.put_bytes(0, 23);

        if let Some(tls) = &tls {
            wire.send(&login).await?;
            // Bytes from before the handshake are not authenticated.
            wire.received.clear();
            let name = ServerName::try_from(database.host.clone()).map_err(io::Error::other)?;
            wire.socket = Box::new(tls.connect(name, wire.socket).await?);
        }

        let proof = scramble(method, password, &nonce)?;
        wire.send(&[&login, database.user.as_bytes(), &[0, proof.len() as u8], &proof, method, &[0]].concat()).await?;

        for _ in 0..LOGIN_STEPS_MAX {
            match &wire.receive().await?[..] {
                [0, ..] => return Ok(wire),
                // The cache has the password, or lacks it.
                [1, 3] => {}
                [1, 4] if tls.is_some() => wire.send(&[password, &[0]].concat()).await?,
                [0xfe, change @ ..] => {
                    let mut change = Input(change);
                    let (method, nonce) = change.terminated().zip(change.take(20)).ok_or_else(unexpected)?;
                    wire.send(&scramble(method, password, nonce)?).await?;
                }
                _ => break,
            }
        }
        Err(unexpected())
    }

    /// Runs a statement that returns one value or no result.
    pub async fn query(&mut self, statement: &str) -> Result<Vec<u8>> {
        self.command(&[&[COM_QUERY], statement.as_bytes()].concat()).await?;
        if self.receive().await?.first() == Some(&0) {
            return Ok(Vec::new());
        }

        let _column = self.receive().await?;
        let _end_of_columns = self.receive().await?;
        let row = self.receive().await?;
        let _end_of_rows = self.receive().await?;
        Input(&row).string().map(Vec::from).ok_or_else(unexpected)
    }

    /// Sends a command, which restarts the numbering of the packets.
    pub async fn command(&mut self, command: &[u8]) -> Result<()> {
        self.sequence = 0;
        self.send(command).await
    }

    /// The next bytes of the log, if a packet has arrived.
    pub fn log_bytes(&mut self) -> Result<Option<BytesMut>> {
        let continues = self.continues;
        let Some(mut packet) = self.packet()? else { return Ok(None) };
        // The server ends the log only when it shuts down.
        if continues || packet.try_get_u8() == Ok(0) {
            Ok(Some(packet))
        } else {
            Err(DriverError::ConnectionClosed.into())
        }
    }

    /// Waits for more bytes.
    pub async fn fill(&mut self) -> Result<()> {
        self.received.reserve(READ_BYTES);
        let count = self.socket.read_buf(&mut self.received).await?;
        if count == 0 { Err(DriverError::ConnectionClosed.into()) } else { Ok(()) }
    }

    /// Waits for a packet.
    pub async fn receive(&mut self) -> Result<BytesMut> {
        loop {
            if let Some(packet) = self.packet()? {
                return Ok(packet);
            }
            self.fill().await?;
        }
    }

    fn packet(&mut self) -> Result<Option<BytesMut>> {
        let mut input = Input(&self.received);
        let header = input.little(3).zip(input.byte()).filter(|(length, _)| input.take(*length).is_some());
        let Some((length, sequence)) = header else { return Ok(None) };

        self.received.advance(4);
        self.sequence = sequence.wrapping_add(1);
        let packet = self.received.split_to(length as usize);

        let is_continuation = std::mem::replace(&mut self.continues, packet.len() == PACKET_BYTES_MAX);
        match (is_continuation, &packet[..]) {
            (false, [0xff, low, high, message @ ..]) => {
                let code = u16::from_le_bytes([*low, *high]);
                let message = String::from_utf8_lossy(message).into_owned();
                Err(Error::Server(ServerError { code, message, state: String::new() }))
            }
            _ => Ok(Some(packet)),
        }
    }

    async fn send(&mut self, payload: &[u8]) -> Result<()> {
        if payload.len() >= PACKET_BYTES_MAX {
            return Err(DriverError::PacketTooLarge.into());
        }
        self.socket.write_all(&[&payload.len().to_le_bytes()[..3], &[self.sequence], payload].concat()).await?;
        self.sequence = self.sequence.wrapping_add(1);
        Ok(self.socket.flush().await?)
    }
}

fn unexpected() -> Error {
    DriverError::UnexpectedPacket { payload: Vec::new() }.into()
}

/// The login method to try first, and the two parts of the server's nonce.
fn greeting(packet: &[u8]) -> Option<(&'static [u8], Vec<u8>)> {
    let mut input = Input(packet);
    let _versions = input.terminated()?;
    let _connection = input.take(4)?;
    let first = input.take(8)?;
    let _capabilities = input.take(19)?;
    let second = input.take(12)?;
    let _zero = input.byte()?;
    Some((if input.0.starts_with(CACHING) { CACHING } else { NATIVE }, [first, second].concat()))
}

fn scramble(method: &[u8], password: &[u8], nonce: &[u8]) -> Result<Vec<u8>> {
    let algorithm = match method {
        _ if password.is_empty() => return Ok(Vec::new()),
        NATIVE => &SHA1_FOR_LEGACY_USE_ONLY,
        CACHING => &SHA256,
        _ => return Err(DriverError::UnknownAuthPlugin { name: String::from_utf8_lossy(method).into() }.into()),
    };

    let once = digest(algorithm, password);
    let twice = digest(algorithm, once.as_ref());
    let parts = if method == NATIVE { [nonce, twice.as_ref()] } else { [twice.as_ref(), nonce] };
    Ok(once.as_ref().iter().zip(digest(algorithm, &parts.concat()).as_ref()).map(|(a, b)| a ^ b).collect())
}
