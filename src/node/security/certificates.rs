//! The certificate of this node: reads and checks its files, and replaces it when they change.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use rustls::RootCertStore;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
use rustls::sign::CertifiedKey;
use tokio::net::TcpStream;
use trivet_base::access::Credential;
use trivet_base::runtime::Clock;
use trivet_base::types::{Error, Result};
use trivet_wire::Tls;
use trivet_wire::pem::{self, CA_FILE, CERTIFICATE_FILE, Pem};
use trivet_wire::tls::dns_name;

use super::handshake::{Acceptors, MaybeTls, Peer, Port, expiry_ms, unix_time};
use super::metrics::CERTIFICATE_EXPIRY;

/// How long before a certificate expires the node warns.
const WARNED_BEFORE: Duration = Duration::from_secs(21 * 24 * 3_600);

/// The certificate of this node and the authorities that it trusts.
pub struct Certificates {
    directory: PathBuf,
    /// The directory with the certificate of the console, if it has one of its own.
    console: Option<PathBuf>,
    name: String,
    clock: Clock,
    current: ArcSwap<LoadedCertificates>,
    outgoing: Tls,
    /// Why the files that were read last cannot be used.
    rejected: Mutex<Option<String>>,
}

struct LoadedCertificates {
    files: CertificateFiles,
    acceptors: Acceptors,
    read_ms: u64,
    /// When the first certificate of the chain expires, including the authority that has signed it.
    expires_ms: u64,
    /// Whether that certificate is the authority's.
    authority_expires_first: bool,
    /// When the first certificate of the console's chain expires.
    console_expires_ms: Option<u64>,
}

/// The content of the files.
struct CertificateFiles {
    pem: Pem,
    console: Option<Arc<CertifiedKey>>,
}

impl CertificateFiles {
    fn read(directory: &Path, console: Option<&Path>) -> Result<CertificateFiles> {
        let pem = Pem::read(&directory.join(CA_FILE), Some(directory))?;
        Ok(CertificateFiles { pem, console: console.map(pem::certified_key).transpose()? })
    }
}

impl PartialEq for CertificateFiles {
    fn eq(&self, other: &CertificateFiles) -> bool {
        self.pem == other.pem
            && self.console.as_ref().map(|own| &own.cert) == other.console.as_ref().map(|own| &own.cert)
    }
}

impl Certificates {
    /// Reads the files in a directory. `name` is the DNS name of node certificates.
    ///
    /// Errors: `INVALID_REQUEST` if a file cannot be used, or if other nodes would refuse the certificate.
    pub fn load(directory: &Path, name: &str, clock: Clock) -> Result<Arc<Certificates>> {
        Certificates::load_with_console(directory, None, name, clock)
    }

    /// Like [`Certificates::load`]. `console` is a directory with a further certificate and key for the HTTP port. Any
    /// authority may have issued it.
    pub fn load_with_console(
        directory: &Path,
        console: Option<&Path>,
        name: &str,
        clock: Clock,
    ) -> Result<Arc<Certificates>> {
        let loaded = LoadedCertificates::check(
            CertificateFiles::read(directory, console)?,
            directory,
            name,
            clock.machine_ms(),
        )?;
        Ok(Arc::new(Certificates {
            directory: directory.to_owned(),
            console: console.map(Path::to_owned),
            name: name.to_owned(),
            clock,
            outgoing: Tls::of_node(loaded.files.pem.clone(), name)?,
            current: ArcSwap::from_pointee(loaded),
            rejected: Mutex::default(),
        }))
    }

    /// The TLS of the connections that this node opens.
    pub fn outgoing(&self) -> &Tls {
        &self.outgoing
    }

    /// Completes the handshake that a caller has begun. Has no timeout.
    pub async fn accept(&self, port: Port, stream: TcpStream) -> std::io::Result<(MaybeTls, Peer)> {
        self.current.load_full().acceptors.accept(port, stream, self.clock.machine_ms()).await
    }

    /// Whether a peer's certificate has expired since its handshake, or its authority is no longer trusted.
    pub fn has_lapsed(&self, peer: &Peer) -> bool {
        self.current.load().acceptors.has_lapsed(peer, self.clock.machine_ms())
    }

    /// When the certificate in use expires, in milliseconds since 1970.
    pub fn expires_ms(&self) -> u64 {
        self.current.load().expires_ms
    }

    /// A warning if the certificate of the node or of its console expires soon.
    pub fn expiry_warning(&self) -> Option<String> {
        let loaded = self.current.load();
        let now_ms = self.clock.machine_ms();
        let warning = |whose: &str, directory: &Path, expires_ms: u64| {
            let verb = if expires_ms > now_ms { "expires" } else { "has expired" };
            let soon = Duration::from_millis(expires_ms.saturating_sub(now_ms)) < WARNED_BEFORE;
            soon.then(|| format!("the {whose}certificate in {} {verb} at {}", directory.display(), minute(expires_ms)))
        };

        let whose = if loaded.authority_expires_first { "authority of the " } else { "" };
        let of_node = warning(whose, &self.directory, loaded.expires_ms);
        let console = self.console.as_deref().zip(loaded.console_expires_ms);
        let of_console = console.and_then(|(directory, expires_ms)| warning("console's ", directory, expires_ms));
        let of_console = of_console.map(|text| format!("{text}: get a new one from its issuer"));
        of_node.into_iter().chain(of_console).reduce(|first, second| format!("{first}; {second}"))
    }

    /// Why the newest files are not in use.
    pub fn rejection(&self) -> Option<String> {
        self.rejected.lock().clone()
    }

    /// Reads the files again. If they have changed and are valid, new connections use them. Waits for the disk.
    pub(super) fn renew(&self) {
        let old = self.current.load_full();
        let renewed = CertificateFiles::read(&self.directory, self.console.as_deref()).and_then(|files| {
            if files != old.files {
                let new = LoadedCertificates::check(files, &self.directory, &self.name, self.clock.machine_ms())?;
                tracing::info!(expires = minute(new.expires_ms), "using new certificates");
                self.outgoing.replace(new.files.pem.clone());
                self.current.store(Arc::new(new));
            }
            Ok(())
        });

        let rejected = renewed.err().map(|error| {
            let read = minute(old.read_ms);
            let until = minute(old.expires_ms);
            format!("{}; the certificate read at {read} stays in use until {until}", error.message)
        });
        let known = std::mem::replace(&mut *self.rejected.lock(), rejected.clone());
        if let Some(why) = rejected.filter(|why| Some(why) != known.as_ref()) {
            tracing::warn!("{why}");
        }

        ::metrics::gauge!(CERTIFICATE_EXPIRY).set(Duration::from_millis(self.expires_ms()));
    }
}

impl fmt::Debug for Certificates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Certificates").field(&self.directory).finish()
    }
}

impl LoadedCertificates {
    /// Verifies the node's certificate as other nodes will: as that of a server, and as that of a client.
    fn check(files: CertificateFiles, directory: &Path, name: &str, now_ms: u64) -> Result<LoadedCertificates> {
        let refused = |flaw: String| Error::invalid(format!("{} {flaw}", directory.join(CERTIFICATE_FILE).display()));
        let pem = &files.pem;
        let server_name = dns_name(name)?;
        let (own, intermediates) = pem.chain().split_first().expect("a directory has a certificate");

        let verify = |roots: Arc<RootCertStore>| {
            WebPkiServerVerifier::builder_with_provider(roots, pem::provider())
                .build()
                .expect("there is an authority")
                .verify_server_cert(own, intermediates, &server_name, &[], unix_time(now_ms))
        };
        verify(pem.roots.clone()).map_err(|error| refused(pem::flaw(&error)))?;

        let acceptors = Acceptors::new(pem, files.console.clone(), name);
        if acceptors.identify(pem.chain(), now_ms).map_err(refused)? != Credential::Node {
            return Err(refused(format!("must list the DNS name {name} itself, not a wildcard")));
        }

        // rustls ignores the dates of an authority, but OpenSSL checks those of the one that has signed.
        let signers = pem.authorities.iter().filter(|authority| {
            let mut alone = RootCertStore::empty();
            alone.add((*authority).clone()).is_ok() && verify(Arc::new(alone)).is_ok()
        });
        let authority_ms = signers.map(expiry_ms).max().unwrap_or(u64::MAX);
        let chain_ms = pem.chain().iter().map(expiry_ms).min().unwrap_or_default();

        let expires_ms = chain_ms.min(authority_ms);
        let authority_expires_first = authority_ms <= chain_ms;
        let console_expires_ms = files.console.as_ref().and_then(|console| console.cert.iter().map(expiry_ms).min());
        Ok(LoadedCertificates {
            files,
            acceptors,
            read_ms: now_ms,
            expires_ms,
            authority_expires_first,
            console_expires_ms,
        })
    }
}

fn minute(ms: u64) -> String {
    let time = i64::try_from(ms).ok().and_then(chrono::DateTime::from_timestamp_millis).unwrap_or_default();
    time.format("%Y-%m-%d %H:%M UTC").to_string()
}
