//! The certificate of this node: reads and checks its files, and replaces it when they change.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use parking_lot::Mutex;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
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
    name: String,
    clock: Clock,
    current: ArcSwap<Loaded>,
    outgoing: Tls,
    /// Why the files that were read last cannot be used.
    rejected: Mutex<Option<String>>,
}

struct Loaded {
    pem: Pem,
    acceptors: Acceptors,
    read_ms: u64,
    /// When the first certificate of the chain expires, or the last authority.
    expires_ms: u64,
}

impl Certificates {
    /// Reads the files in a directory. `name` is the DNS name of node certificates.
    ///
    /// Errors: `INVALID_REQUEST` if a file cannot be used, or if other nodes would refuse the certificate.
    pub fn load(directory: &Path, name: &str, clock: Clock) -> Result<Arc<Certificates>> {
        let loaded = Loaded::check(read(directory)?, directory, name, clock.machine_ms())?;
        let outgoing = Tls::of_node(loaded.pem.clone(), name)?;
        let (directory, name, current) = (directory.to_owned(), name.to_owned(), ArcSwap::from_pointee(loaded));
        Ok(Arc::new(Certificates { directory, name, clock, current, outgoing, rejected: Mutex::default() }))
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

    /// A warning if the certificate in use expires soon.
    pub fn expiry_warning(&self) -> Option<String> {
        let (expires_ms, now_ms) = (self.expires_ms(), self.clock.machine_ms());
        let verb = if expires_ms > now_ms { "expires" } else { "has expired" };
        let soon = Duration::from_millis(expires_ms.saturating_sub(now_ms)) < WARNED_BEFORE;
        soon.then(|| format!("the certificate in {} {verb} at {}", self.directory.display(), minute(expires_ms)))
    }

    /// Why the newest files are not in use.
    pub fn rejection(&self) -> Option<String> {
        self.rejected.lock().clone()
    }

    /// Reads the files again. If they have changed and are valid, new connections use them. Waits for the disk.
    pub(super) fn renew(&self) {
        let old = self.current.load_full();
        let renewed = read(&self.directory).and_then(|pem| {
            if pem != old.pem {
                let new = Loaded::check(pem, &self.directory, &self.name, self.clock.machine_ms())?;
                tracing::info!(expires = minute(new.expires_ms), "using new certificates");
                self.outgoing.replace(new.pem.clone());
                self.current.store(Arc::new(new));
            }
            Ok(())
        });
        let rejected = renewed.err().map(|error| {
            let (read, until) = (minute(old.read_ms), minute(old.expires_ms));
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

fn read(directory: &Path) -> Result<Pem> {
    Pem::read(&directory.join(CA_FILE), Some(directory))
}

impl Loaded {
    /// Verifies the node's certificate as other nodes will: as that of a server, and as that of a client.
    fn check(pem: Pem, directory: &Path, name: &str, now_ms: u64) -> Result<Loaded> {
        let refused = |flaw: String| Error::invalid(format!("{} {flaw}", directory.join(CERTIFICATE_FILE).display()));
        let (own, intermediates) = pem.chain().split_first().expect("a directory has a certificate");
        WebPkiServerVerifier::builder_with_provider(pem.roots.clone(), pem::provider())
            .build()
            .expect("there is an authority")
            .verify_server_cert(own, intermediates, &dns_name(name)?, &[], unix_time(now_ms))
            .map_err(|error| refused(pem::flaw(&error)))?;
        let acceptors = Acceptors::new(&pem, name);
        if acceptors.identify(pem.chain(), now_ms).map_err(refused)? != Credential::Node {
            return Err(refused(format!("must list the DNS name {name} itself, not a wildcard")));
        }
        let last_authority = pem.authorities.iter().map(expiry_ms).max();
        let expires_ms = pem.chain().iter().map(expiry_ms).chain(last_authority).min().unwrap_or_default();
        Ok(Loaded { pem, acceptors, read_ms: now_ms, expires_ms })
    }
}

fn minute(ms: u64) -> String {
    let time = i64::try_from(ms).ok().and_then(chrono::DateTime::from_timestamp_millis).unwrap_or_default();
    time.format("%Y-%m-%d %H:%M UTC").to_string()
}
