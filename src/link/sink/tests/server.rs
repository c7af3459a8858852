//! A small HTTP server on loopback, whose answers a test chooses.

use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use trivet_base::runtime::spawn;

use super::SECRET;

#[derive(Clone)]
pub struct Request {
    pub head: String,
    pub body: Vec<u8>,
}

impl Request {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }
}

pub enum Reply {
    /// This status, with a body that no error may repeat.
    Status(u16),
    /// A status, lines of headers, and a body.
    Full(u16, &'static str, Vec<u8>),
    /// The status 200 with a body that never ends.
    Endless,
    Close,
    Silence,
}

/// The server ends with the runtime of its test.
pub struct Server {
    pub url: String,
    pub requests: Arc<Mutex<Vec<Request>>>,
}

pub async fn serve(tls: Option<TlsAcceptor>, reply: impl FnMut(&Request) -> Reply + Send + 'static) -> Server {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("{}://{}", if tls.is_some() { "https" } else { "http" }, listener.local_addr().unwrap());
    let server = Server { url, requests: Arc::default() };
    let requests = server.requests.clone();
    let reply = Arc::new(Mutex::new(reply));
    let handle = move |request: Request| {
        requests.lock().push(request.clone());
        reply.lock()(&request)
    };
    spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let tls = tls.clone();
            let handle = handle.clone();
            spawn(async move {
                match tls {
                    Some(tls) => answer(tls.accept(stream).await.ok()?, handle).await,
                    None => answer(stream, handle).await,
                }
            });
        }
    });
    server
}

async fn answer(stream: impl AsyncRead + AsyncWrite + Unpin, handle: impl Fn(Request) -> Reply) -> Option<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut request = Request { head: String::new(), body: Vec::new() };
        while !request.head.ends_with("\r\n\r\n") {
            stream.read_line(&mut request.head).await.ok().filter(|bytes| *bytes > 0)?;
        }
        request.body = vec![0; request.header("content-length").map_or(0, |length| length.parse().unwrap())];
        stream.read_exact(&mut request.body).await.ok()?;
        let (status, headers, body) = match handle(request) {
            Reply::Status(status) => (status, "Location: /moved\r\n", SECRET.into()),
            Reply::Full(status, headers, body) => (status, headers, body),
            Reply::Endless => {
                stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await.ok()?;
                return tokio::io::copy(&mut tokio::io::repeat(0), &mut stream).await.ok().map(drop);
            }
            Reply::Close => return None,
            Reply::Silence => continue,
        };
        let head = format!("HTTP/1.1 {status} {SECRET}\r\n{headers}Content-Length: {}\r\n\r\n", body.len());
        stream.write_all(&[head.into_bytes(), body].concat()).await.ok()?;
        stream.flush().await.ok()?;
    }
}

/// TLS with a new certificate for this name, and that certificate in PEM format.
pub fn tls(name: &str) -> (TlsAcceptor, String) {
    let made = rcgen::generate_simple_self_signed([name.to_owned()]).unwrap();
    let builder = rustls::ServerConfig::builder_with_provider(trivet_wire::pem::provider());
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let key = made.signing_key.serialize_der().try_into().unwrap();
    (Arc::new(builder.with_single_cert(vec![made.cert.der().clone()], key).unwrap()).into(), made.cert.pem())
}
