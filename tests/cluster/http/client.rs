//! A small HTTP client, which sends exactly the bytes that a test gives it.

use std::collections::BTreeMap;
use std::io;

use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

use crate::harness::HEALTHY_WITHIN;

pub const JSON: &str = "content-type: application/json";

/// A connection to a loopback port.
pub struct Connection(BufReader<TcpStream>);

/// A response.
#[derive(Debug)]
pub struct Reply {
    pub status: u16,
    headers: BTreeMap<String, String>,
    pub body: bytes::Bytes,
}

/// A block of a stream of server-sent events, as its fields.
pub type Event = BTreeMap<String, String>;

/// Sends one request, such as `GET /livez`, on a new connection.
pub async fn ask(port: u16, request: &str, headers: &[&str], body: &[u8]) -> Reply {
    try_to_ask(port, request, headers, body).await.unwrap_or_else(|error| panic!("{request}: {error}"))
}

pub async fn try_to_ask(port: u16, request: &str, headers: &[&str], body: &[u8]) -> io::Result<Reply> {
    let asked = async { Connection::open(port).await?.send(request, headers, body).await };
    tokio::time::timeout(HEALTHY_WITHIN, asked).await?
}

/// Percent-encodes every byte that is no letter or digit.
pub fn encoded(bytes: &[u8]) -> String {
    let one = |byte: &u8| if byte.is_ascii_alphanumeric() { char::from(*byte).into() } else { format!("%{byte:02X}") };
    bytes.iter().map(one).collect::<Vec<String>>().concat()
}

impl Connection {
    pub async fn open(port: u16) -> io::Result<Connection> {
        let stream = TcpStream::connect(("127.0.0.1", port)).await?;
        stream.set_nodelay(true)?;
        Ok(Connection(BufReader::new(stream)))
    }

    /// Opens a stream of events. With HTTP/1.0, its body has no chunks.
    pub async fn follow(port: u16, path: &str, last_id: &str) -> Connection {
        let mut connection = Connection::open(port).await.expect("connected");
        let request = format!("GET {path} HTTP/1.0\r\nhost: localhost\r\nlast-event-id: {last_id}\r\n\r\n");
        connection.write(request.as_bytes()).await.expect("written");
        let head = connection.head().await.expect("a response");
        assert_eq!((head.status, head.header("content-type")), (200, "text/event-stream"), "{head:?}");
        connection
    }

    pub async fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.get_mut().write_all(bytes).await
    }

    /// Sends a request. Adds `host` and `content-length`, unless `headers` decide them.
    pub async fn send(&mut self, request: &str, headers: &[&str], body: &[u8]) -> io::Result<Reply> {
        let lacks = |name: &str| !headers.iter().any(|header| header.starts_with(name));
        let mut head = format!("{request} HTTP/1.1\r\n");
        head.extend(headers.iter().flat_map(|header| [*header, "\r\n"]));
        if lacks("host:") {
            head += "host: localhost\r\n";
        }
        if lacks("content-length:") && lacks("transfer-encoding:") {
            head += &format!("content-length: {}\r\n", body.len());
        }
        self.write(&[head.as_bytes(), b"\r\n", body].concat()).await?;
        let mut reply = self.head().await?;
        if !request.starts_with("HEAD") && reply.status != 304 {
            let mut body = vec![0_u8; reply.header("content-length").parse().unwrap_or(0)];
            self.0.read_exact(&mut body).await?;
            reply.body = body.into();
        }
        Ok(reply)
    }

    /// Reads the status line and the headers of a response.
    pub async fn head(&mut self) -> io::Result<Reply> {
        let status = self.line().await?.get(9..12).and_then(|code| code.parse().ok()).expect("a status");
        Ok(Reply { status, headers: self.fields().await?, body: bytes::Bytes::new() })
    }

    /// Reads the next block of a stream of events.
    pub async fn event(&mut self) -> io::Result<Event> {
        self.fields().await
    }

    /// Reads lines of the form `name: value`, up to an empty one.
    async fn fields(&mut self) -> io::Result<BTreeMap<String, String>> {
        let mut fields = BTreeMap::new();
        while let Some((name, value)) = self.line().await?.split_once(':') {
            fields.insert(name.to_ascii_lowercase(), value.trim().to_owned());
        }
        Ok(fields)
    }

    async fn line(&mut self) -> io::Result<String> {
        let mut line = String::new();
        if self.0.read_line(&mut line).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(line)
    }
}

impl Reply {
    /// The value of a header; empty if it is absent.
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }

    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Asserts that the request failed with this status and reason.
    #[track_caller]
    pub fn fails(&self, status: u16, reason: &str) {
        let error = self.json();
        assert_eq!((self.status, error["reason"].as_str()), (status, Some(reason)), "{self:?}");
        assert!(error["kind"].is_string() && error["message"].as_str().is_some_and(|text| text.len() > 10), "{error}");
    }
}
