//! A webhook that checks each request, keeps its records, and fails as the test chooses.

use std::collections::{BTreeMap, HashMap};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use rand::RngExt;
use rand::rngs::SmallRng;
use ring::hmac;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::files::hex;
use super::records::Record;
use crate::harness::now_ms;

pub const SECRET: &str = "signing-secret-of-the-test-0123456789";
pub const TOKEN: &str = "bearer-token-of-the-test";
/// The path of a webhook often is a secret too.
pub const PATH: &str = "/private-path-of-the-test";
/// The value that the receiver refuses, unless it is lenient.
pub const BAD_VALUE: &str = "card-4111";
pub const FAILURES: [Reply; 5] =
    [Reply::Status(500), Reply::Status(503), Reply::Status(429), Reply::Close, Reply::ApplyAndClose];
const FAILING_SHARE: f64 = 0.04;
const RECORDS_MAX: usize = 500;
/// Tests move the clock of a runner by less than this.
const CLOCK_OFFSET_SECONDS_MAX: u64 = 48 * 3_600;

/// What the receiver does with a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reply {
    Apply,
    ApplyAndClose,
    Close,
    Status(u16),
    Redirect(u16, SocketAddr),
}

/// The settings of a receiver, and all that it has seen.
#[derive(Default)]
pub struct State {
    /// The reply to every request.
    pub forced: Option<Reply>,
    /// Chooses the requests that get one of [`FAILURES`].
    pub random: Option<SmallRng>,
    /// Requests wait while the receiver has this many records.
    pub capacity: Option<usize>,
    pub is_lenient: bool,
    /// The applied records, in the order of their arrival.
    pub records: Vec<Record>,
    pub connections: usize,
    pub replies: BTreeMap<Reply, usize>,
    /// The requests that broke the protocol.
    pub violations: Vec<String>,
}

impl State {
    pub fn is_full(&self) -> bool {
        self.capacity.is_some_and(|capacity| self.records.len() >= capacity)
    }

    fn receive(&mut self, records: Vec<Record>) -> Reply {
        let fails = self.random.as_mut().is_some_and(|random| random.random_bool(FAILING_SHARE));
        // Choose the least used kind of failure, so that a short test covers every kind.
        let failure = FAILURES.into_iter().min_by_key(|failure| self.replies.get(failure)).filter(|_| fails);
        let is_bad = records.iter().filter_map(Record::row).any(|row| row.value == Some(BAD_VALUE.into()));
        let usual = if is_bad && !self.is_lenient { Reply::Status(422) } else { Reply::Apply };
        let reply = self.forced.or(failure).unwrap_or(usual);
        if matches!(reply, Reply::Apply | Reply::ApplyAndClose) {
            self.records.extend(records);
        }
        *self.replies.entry(reply).or_default() += 1;
        reply
    }
}

/// A webhook for the link `hook`. It ends with the runtime of the test.
#[derive(Clone)]
pub struct Receiver {
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl Receiver {
    pub async fn start() -> Receiver {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let receiver = Receiver { address: listener.local_addr().expect("bound"), state: Arc::default() };
        let served = receiver.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                served.state().connections += 1;
                tokio::spawn(served.clone().serve(BufReader::new(stream)));
            }
        });
        receiver
    }

    pub fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    async fn serve(self, mut stream: BufReader<TcpStream>) -> Option<()> {
        loop {
            let request = Request::read(&mut stream).await?;
            let records = request.records().map_err(|violation| self.state().violations.push(violation)).ok()?;
            while self.state().is_full() {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
            let reply = self.state().receive(records);
            let (status, location) = match reply {
                Reply::Close | Reply::ApplyAndClose => return None,
                Reply::Apply => (200, String::new()),
                Reply::Status(status) => (status, String::new()),
                Reply::Redirect(status, to) => (status, format!("location: http://{to}{PATH}\r\n")),
            };
            // The error pages of many servers repeat parts of the request.
            let body = if status == 200 { String::new() } else { format!("cannot POST {PATH} with {TOKEN}") };
            let answer = format!("HTTP/1.1 {status} Reply\r\n{location}content-length: {}\r\n\r\n{body}", body.len());
            stream.write_all(answer.as_bytes()).await.ok()?;
        }
    }
}

#[derive(Default)]
struct Request {
    line: String,
    headers: HashMap<String, String>,
    body: Vec<u8>,
}

impl Request {
    /// `None` if the connection ends first.
    async fn read(stream: &mut BufReader<TcpStream>) -> Option<Request> {
        let mut request = Request::default();
        stream.read_line(&mut request.line).await.ok()?;
        loop {
            let mut line = String::new();
            stream.read_line(&mut line).await.ok()?;
            let Some((name, value)) = line.strip_suffix("\r\n")?.split_once(':') else { break };
            request.headers.insert(name.to_lowercase(), value.trim().to_owned());
        }
        request.body = vec![0; request.header("content-length").parse().unwrap_or(0)];
        stream.read_exact(&mut request.body).await.ok()?;
        Some(request)
    }

    fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }

    fn records(&self) -> Result<Vec<Record>, String> {
        let time = self.header("trivet-timestamp");
        let signed = [time.as_bytes(), b".", &self.body].concat();
        let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, SECRET.as_bytes()), &signed);
        let has_valid_head = self.line == format!("POST {PATH} HTTP/1.1\r\n")
            && self.header("content-type") == "application/json"
            && self.header("authorization") == format!("Bearer {TOKEN}")
            && self.header("trivet-signature") == format!("sha256={}", hex(signature))
            && time.parse().is_ok_and(|time: u64| time.abs_diff(now_ms() / 1_000) < CLOCK_OFFSET_SECONDS_MAX);
        if !has_valid_head {
            return Err(format!("wrong head: {} {:?}", self.line, self.headers));
        }
        let body: Value = serde_json::from_slice(&self.body).map_err(|error| error.to_string())?;
        let records = body["records"].as_array().filter(|all| body["link"] == "hook" && all.len() <= RECORDS_MAX);
        records.and_then(|all| all.iter().map(Record::parse).collect()).ok_or_else(|| format!("wrong body: {body}"))
    }
}
