//! The caller's side of TLS, and the token that a caller sends.
//!
//! A caller verifies the name that all node certificates share, not the address of the node. So nodes may move.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fmt, io};

use parking_lot::Mutex;
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use rustls::sign::SingleCertAndKey;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_util::either::Either;
use tonic::codegen::http::HeaderValue;
use trivet_base::types::{Error, Result};

use super::names::dial;
use super::pem::{self, CA_FILE, Pem};

/// The DNS name by which a certificate proves that it belongs to a node, unless `tls.name` sets another one.
pub const NODE_NAME: &str = "node.trivet";

/// The authorities that a caller trusts, and its own certificate. Clones share them.
///
/// Each new connection reads the files again, so a program needs no restart after a renewal.
#[derive(Clone)]
pub struct Tls(Arc<TlsState>);

struct TlsState {
    name: ServerName<'static>,
    /// The file of the authorities and the directory of the caller's certificate. `None` for a node, which checks new
    /// files before it uses them.
    files: Option<(PathBuf, Option<PathBuf>)>,
    current: Mutex<(Pem, TlsConnector)>,
    /// Whether a node that does not speak TLS is called in plaintext.
    falls_back: AtomicBool,
    /// Whether that has happened.
    has_fallen_back: AtomicBool,
}

/// A handshake has failed because of the node's certificate. The text continues a sentence that begins with the node.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Distrust(String);

impl Tls {
    /// Trusts the authorities in this file, and presents no certificate.
    pub fn with_ca(file: impl AsRef<Path>) -> Result<Tls> {
        Tls::new(file.as_ref(), None, NODE_NAME)
    }

    /// Uses `ca.crt`, `tls.crt` and `tls.key` in this directory.
    pub fn with_certificate(directory: impl AsRef<Path>) -> Result<Tls> {
        Tls::new(&directory.as_ref().join(CA_FILE), Some(directory.as_ref()), NODE_NAME)
    }

    /// Trusts the authorities in `ca`, presents the certificate in the directory `own`, and expects that node
    /// certificates have the DNS name `node_name`.
    ///
    /// Errors: `INVALID_REQUEST` if a file cannot be used.
    pub fn new(ca: &Path, own: Option<&Path>, node_name: &str) -> Result<Tls> {
        Tls::from_pem(Pem::read(ca, own)?, node_name, Some((ca.to_owned(), own.map(Path::to_owned))))
    }

    /// The TLS of a node. It changes only through [`Tls::replace`].
    #[doc(hidden)]
    pub fn of_node(pem: Pem, node_name: &str) -> Result<Tls> {
        Tls::from_pem(pem, node_name, None)
    }

    fn from_pem(pem: Pem, node_name: &str, files: Option<(PathBuf, Option<PathBuf>)>) -> Result<Tls> {
        let name = dns_name(node_name)?;
        let connector = connector(&pem);
        Ok(Tls(Arc::new(TlsState {
            name,
            files,
            current: Mutex::new((pem, connector)),
            falls_back: AtomicBool::new(false),
            has_fallen_back: AtomicBool::new(false),
        })))
    }

    /// Uses these certificates for new connections.
    #[doc(hidden)]
    pub fn replace(&self, pem: Pem) {
        let mut current = self.0.current.lock();
        if current.0 != pem {
            let connector = connector(&pem);
            *current = (pem, connector);
        }
    }

    /// Allows or forbids plaintext to nodes that do not speak TLS. Nodes allow it while a cluster changes to TLS.
    #[doc(hidden)]
    pub fn fall_back(&self, allowed: bool) {
        self.0.falls_back.store(allowed, Ordering::Relaxed);
    }

    /// Whether this node has met a node that does not speak TLS.
    #[doc(hidden)]
    pub fn has_fallen_back(&self) -> bool {
        self.0.has_fallen_back.load(Ordering::Relaxed)
    }

    pub(super) async fn connect(&self, address: &str) -> io::Result<Either<Box<TlsStream<TcpStream>>, TcpStream>> {
        let stream = dial(address).await?;

        // During a renewal the files may not fit together. The last usable ones stay in use.
        if let Some(Ok(pem)) = self.0.files.as_ref().map(|(ca, own)| Pem::read(ca, own.as_deref())) {
            self.replace(pem);
        }

        let connector = self.0.current.lock().1.clone();
        let error = match connector.connect(self.0.name.clone(), stream).await {
            Ok(stream) => return Ok(Either::Left(Box::new(stream))),
            Err(error) => error,
        };

        if let Some(invalid @ rustls::Error::InvalidCertificate(_)) =
            error.get_ref().and_then(|cause| cause.downcast_ref())
        {
            return Err(io::Error::other(Distrust(format!("presents a certificate that {}", pem::flaw(invalid)))));
        }

        // A node without TLS closes the connection when it sees a handshake.
        if !matches!(error.kind(), io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset) {
            return Err(error);
        }
        if self.0.falls_back.load(Ordering::Relaxed) {
            let stream = dial(address).await?;
            self.0.has_fallen_back.store(true, Ordering::Relaxed);
            return Ok(Either::Right(stream));
        }
        Err(io::Error::other("it has ended the TLS handshake: check that it runs with --tls"))
    }
}

/// Parses the DNS name of node certificates.
#[doc(hidden)]
pub fn dns_name(name: &str) -> Result<ServerName<'static>> {
    let parsed = name.to_owned().try_into().map(ServerName::DnsName);
    parsed.map_err(|_| Error::invalid(format!("'{name}' is not a DNS name, such as {NODE_NAME}")))
}

fn connector(pem: &Pem) -> TlsConnector {
    let builder = ClientConfig::builder_with_provider(pem::provider())
        .with_safe_default_protocol_versions()
        .expect("ring supports the default versions")
        .with_root_certificates(pem.roots.clone());
    let mut config = match &pem.own {
        Some(own) => builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(own.clone()))),
        None => builder.with_no_client_auth(),
    };

    config.alpn_protocols = vec![b"h2".to_vec()];
    // A resumed session would skip the check of the node's certificate.
    config.resumption = rustls::client::Resumption::disabled();
    Arc::new(config).into()
}

impl fmt::Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tls").field("name", &self.0.name).field("files", &self.0.files).finish()
    }
}

impl PartialEq for Tls {
    fn eq(&self, other: &Tls) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for Tls {}

/// A token from `trivet token create` or from a login. `Debug` does not show it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessToken(pub(super) HeaderValue);

impl AccessToken {
    /// Accepts the text of a token. Surrounding white space is ignored.
    pub fn new(text: &str) -> Result<AccessToken> {
        let text = text.trim_start_matches('\u{feff}').trim();
        let header = HeaderValue::try_from(format!("Bearer {text}")).ok();
        let mut header = header
            .filter(|_| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic()))
            .ok_or_else(|| Error::invalid("a token is one word of ASCII, as `trivet token create` prints it"))?;
        header.set_sensitive(true);
        Ok(AccessToken(header))
    }
}

/// How a caller secures its connections and proves its identity. The default is plaintext without an identity.
#[derive(Clone, Debug, Default)]
pub struct Credentials {
    pub(super) tls: Option<Tls>,
    pub(super) token: Option<AccessToken>,
    pub(super) is_forwarding: bool,
}

impl Credentials {
    /// Combines TLS and a token.
    ///
    /// Errors: `INVALID_REQUEST` for a token without TLS.
    pub fn new(tls: Option<Tls>, token: Option<AccessToken>) -> Result<Credentials> {
        if token.is_some() && tls.is_none() {
            return Err(Error::invalid("a token is never sent without TLS: give --ca FILE, or set `Options::tls`"));
        }
        Ok(Credentials { tls, token, is_forwarding: false })
    }

    /// The same credentials, for a connection on which a node forwards calls. A full port still admits it.
    #[doc(hidden)]
    pub fn for_forwarding(self) -> Credentials {
        Credentials { is_forwarding: true, ..self }
    }

    /// Whether a running node calls with its own certificate.
    pub fn is_node(&self) -> bool {
        self.tls.as_ref().is_some_and(|tls| tls.0.files.is_none())
    }
}

impl From<Tls> for Credentials {
    fn from(tls: Tls) -> Credentials {
        Credentials { tls: Some(tls), ..Credentials::default() }
    }
}
