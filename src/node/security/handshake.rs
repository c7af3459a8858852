//! The node's side of TLS: completes handshakes, and identifies callers by their certificates.
//!
//! The handshake only proves that the caller has the key of its certificate. The chain is verified right afterwards,
//! and the result is stored in the [`Peer`]. So a caller with a bad certificate gets a sentence as the error of each
//! call, instead of a TLS alert that gRPC libraries report as a broken connection.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use rustls::client::danger::HandshakeSignatureValid;
use rustls::client::verify_server_name;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{
    ClientHello, NoServerSessionStorage, ParsedCertificate, ResolvesServerCert, WebPkiClientVerifier,
};
use rustls::sign::CertifiedKey;
use rustls::{DigitallySignedStruct, DistinguishedName, RootCertStore, ServerConfig, SignatureScheme};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;
use trivet_base::access::{Credential, check_name};
use trivet_base::types::{Error, Reason, Result};
use trivet_wire::pem::{self, Pem};
use x509_parser::extensions::GeneralName;
use x509_parser::parse_x509_certificate;

/// An accepted connection, in plaintext or with TLS.
pub type MaybeTls = Either<TcpStream, Box<TlsStream<TcpStream>>>;

/// The ports of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Port {
    /// Speaks HTTP/2, and asks for a client certificate.
    Grpc,
    /// Speaks HTTP/1.1. It asks for no certificate, because browsers would open a dialog.
    Http,
}

/// Whether the first bytes of a connection begin a TLS handshake.
pub fn is_handshake(head: &[u8]) -> bool {
    matches!(head, [0x16] | [0x16, 0x03, ..])
}

/// The other end of a connection.
#[derive(Debug)]
pub struct Peer {
    /// The address of the caller. An IPv4 address is never mapped into IPv6.
    pub address: IpAddr,
    /// Whether the connection uses TLS.
    pub tls: bool,
    /// The identity that the certificate proves, or why it proves none.
    pub(super) credential: Result<Credential>,
    verified: Option<VerifiedChain>,
}

/// A chain that was valid at the handshake.
#[derive(Debug)]
struct VerifiedChain {
    chain: Vec<CertificateDer<'static>>,
    expires_ms: u64,
    /// The authorities against which the chain was verified last.
    roots: ArcSwap<RootCertStore>,
}

impl Peer {
    /// The other end of a connection without TLS.
    pub fn plaintext(address: IpAddr) -> Peer {
        // An IPv4 client of a port that accepts IPv6 too has a mapped address.
        Peer { address: address.to_canonical(), tls: false, credential: Ok(Credential::Anonymous), verified: None }
    }

    /// The same connection, for a request that a proxy has forwarded from this address.
    pub(super) fn at(&self, address: IpAddr) -> Peer {
        Peer { address, tls: self.tls, credential: self.credential.clone(), verified: None }
    }
}

/// Accepts TLS with one set of certificates.
pub(super) struct Acceptors {
    grpc: TlsAcceptor,
    http: TlsAcceptor,
    verifier: Arc<dyn ClientCertVerifier>,
    roots: Arc<RootCertStore>,
    node_name: String,
}

impl Acceptors {
    pub(super) fn new(pem: &Pem, console: Option<Arc<CertifiedKey>>, node_name: &str) -> Acceptors {
        let verifier = WebPkiClientVerifier::builder_with_provider(pem.roots.clone(), pem::provider());
        let verifier = verifier.build().expect("there is an authority");

        let acceptor = |clients: Arc<dyn ClientCertVerifier>, protocol: &[u8], console| {
            let own = CertificateByName { node: pem.own.clone().expect("a node has a certificate"), console };
            let mut config = ServerConfig::builder_with_provider(pem::provider())
                .with_safe_default_protocol_versions()
                .expect("ring supports the default versions")
                .with_client_cert_verifier(clients)
                .with_cert_resolver(Arc::new(own));
            config.alpn_protocols = vec![protocol.to_vec()];
            // Connections last long, so resuming sessions would save little.
            config.session_storage = Arc::new(NoServerSessionStorage {});
            config.send_tls13_tickets = 0;
            TlsAcceptor::from(Arc::new(config))
        };

        Acceptors {
            grpc: acceptor(Arc::new(KeyOnlyVerifier(verifier.clone())), b"h2", None),
            http: acceptor(WebPkiClientVerifier::no_client_auth(), b"http/1.1", console),
            verifier,
            roots: pem.roots.clone(),
            node_name: node_name.to_owned(),
        }
    }

    pub(super) async fn accept(&self, port: Port, stream: TcpStream, now_ms: u64) -> io::Result<(MaybeTls, Peer)> {
        let address = stream.peer_addr()?.ip().to_canonical();
        let stream = if port == Port::Grpc { &self.grpc } else { &self.http }.accept(stream).await?;

        let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
        let credential = self
            .identify(chain, now_ms)
            .map_err(|flaw| Error::new(Reason::Unauthenticated, format!("the caller's certificate {flaw}")));
        let verified = chain.iter().map(expiry_ms).min().filter(|_| credential.is_ok()).map(|expires_ms| {
            VerifiedChain { chain: chain.to_vec(), expires_ms, roots: ArcSwap::new(self.roots.clone()) }
        });
        Ok((Either::Right(Box::new(stream)), Peer { address, tls: true, credential, verified }))
    }

    /// Verifies a caller's chain. The error continues a sentence that begins with the certificate.
    pub(super) fn identify(&self, chain: &[CertificateDer<'_>], now_ms: u64) -> Result<Credential, String> {
        let Some((own, intermediates)) = chain.split_first() else { return Ok(Credential::Anonymous) };
        self.verifier.verify_client_cert(own, intermediates, unix_time(now_ms)).map_err(|error| pem::flaw(&error))?;

        let (_, parsed) = parse_x509_certificate(own).map_err(|error| format!("cannot be read ({error})"))?;
        let is_node = |name: &GeneralName<'_>| match name {
            GeneralName::DNSName(name) => name.eq_ignore_ascii_case(&self.node_name),
            _ => false,
        };
        let alternative_names = parsed.subject_alternative_name().ok().flatten();
        if alternative_names.is_some_and(|names| names.value.general_names.iter().any(is_node)) {
            return Ok(Credential::Node);
        }

        match parsed.subject().iter_common_name().map(|name| name.as_str()).collect::<Vec<_>>()[..] {
            [Ok(name)] if check_name(name).is_ok() => Ok(Credential::Certificate(name.to_owned())),
            _ => Err(format!("has neither the DNS name {} nor a user's name as its common name", self.node_name)),
        }
    }

    pub(super) fn has_lapsed(&self, peer: &Peer, now_ms: u64) -> bool {
        let Some(verified) = &peer.verified else { return false };
        if now_ms <= verified.expires_ms && Arc::ptr_eq(&verified.roots.load(), &self.roots) {
            return false;
        }

        // The chain has expired or the authorities have changed, so it is verified again.
        let is_valid = self.identify(&verified.chain, now_ms).is_ok();
        if is_valid {
            verified.roots.store(self.roots.clone());
        }
        !is_valid
    }
}

/// When a certificate expires, in milliseconds since 1970; 0 if it cannot be read.
pub(super) fn expiry_ms(certificate: &CertificateDer<'_>) -> u64 {
    let seconds = parse_x509_certificate(certificate).map_or(0, |(_, parsed)| parsed.validity().not_after.timestamp());
    u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000)
}

pub(super) fn unix_time(ms: u64) -> UnixTime {
    UnixTime::since_unix_epoch(Duration::from_millis(ms))
}

/// Presents the console's certificate to callers that ask for one of its names, and the node's to all others.
#[derive(Debug)]
struct CertificateByName {
    node: Arc<CertifiedKey>,
    console: Option<Arc<CertifiedKey>>,
}

impl ResolvesServerCert for CertificateByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let console = || {
            let console = self.console.as_ref()?;
            let name = ServerName::try_from(hello.server_name()?).ok()?;
            verify_server_name(&ParsedCertificate::try_from(console.cert.first()?).ok()?, &name).ok()?;
            Some(console)
        };
        Some(console().unwrap_or(&self.node).clone())
    }
}

/// Checks that the caller has the key of its certificate, and leaves the chain to [`Acceptors::identify`].
#[derive(Debug)]
struct KeyOnlyVerifier(Arc<dyn ClientCertVerifier>);

impl ClientCertVerifier for KeyOnlyVerifier {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        // With hints, some clients would silently withhold the certificate of another authority.
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.0.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.0.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
