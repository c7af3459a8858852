//! Reads certificates and keys from PEM files, and explains why a certificate is refused.

use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use rustls::{CertificateError, RootCertStore};
use trivet_base::types::{Error, Result};

/// The file with the certificates of the trusted authorities. The three names are those of a Kubernetes Secret.
pub const CA_FILE: &str = "ca.crt";
/// The file with the leaf certificate, followed by those of intermediate authorities.
pub const CERTIFICATE_FILE: &str = "tls.crt";
/// The file with the private key.
pub const KEY_FILE: &str = "tls.key";

/// Maximum size of a file. A bundle of all public authorities has about 200 KiB.
const FILE_BYTES_MAX: u64 = 4 << 20;
/// The keys that the cryptography supports.
const KEY_TYPES: &str = "ECDSA with P-256 or P-384, Ed25519, or RSA with 2048 to 4096 bits";

/// The cryptography of all connections.
pub fn provider() -> Arc<CryptoProvider> {
    Arc::new(trivet_base::runtime::cryptography())
}

/// The content of the files of a client or node.
#[derive(Clone)]
pub struct Pem {
    /// The certificates of the trusted authorities.
    pub authorities: Vec<CertificateDer<'static>>,
    /// The same certificates, prepared for verification.
    pub roots: Arc<RootCertStore>,
    /// The leaf certificate with its key.
    pub own: Option<Arc<CertifiedKey>>,
}

impl Pem {
    /// Reads the authorities from a file, and the leaf certificate and key from a directory.
    ///
    /// Errors: `INVALID_REQUEST` with the name of the file.
    pub fn read(ca: &Path, own: Option<&Path>) -> Result<Pem> {
        let authorities = certificates(ca)?;
        let mut roots = RootCertStore::empty();
        for authority in &authorities {
            roots.add(authority.clone()).map_err(|error| unusable(ca, error))?;
        }
        Ok(Pem { authorities, roots: Arc::new(roots), own: own.map(certified_key).transpose()? })
    }

    /// The leaf certificate, followed by those of intermediate authorities. Empty if there is none.
    pub fn chain(&self) -> &[CertificateDer<'static>] {
        self.own.as_ref().map_or(&[], |own| &own.cert)
    }
}

impl PartialEq for Pem {
    /// A certificate determines its key, so the keys need no comparison.
    fn eq(&self, other: &Pem) -> bool {
        self.authorities == other.authorities && self.chain() == other.chain()
    }
}

/// Reads the certificate and the key in a directory.
pub fn certified_key(directory: &Path) -> Result<Arc<CertifiedKey>> {
    let chain = certificates(&directory.join(CERTIFICATE_FILE))?;
    let path = directory.join(KEY_FILE);
    let key = PrivateKeyDer::from_pem_slice(&read(&path)?)
        .map_err(|_| unusable(&path, "it holds no unencrypted private key in PEM format"))?;

    CertifiedKey::from_der(chain, key, &provider()).map(Arc::new).map_err(|error| match error {
        rustls::Error::InconsistentKeys(_) => {
            Error::invalid(format!("{KEY_FILE} does not belong to {CERTIFICATE_FILE} in {}", directory.display()))
        }
        rustls::Error::InvalidCertificate(_) => {
            Error::invalid(format!("{} {}", directory.join(CERTIFICATE_FILE).display(), flaw(&error)))
        }
        _ => unusable(&path, format!("the type or size of the key is not supported: use {KEY_TYPES}")),
    })
}

/// Reads all certificates of a file. There is at least one.
pub fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>> {
    match CertificateDer::pem_slice_iter(&read(path)?).collect::<Result<Vec<_>, _>>() {
        Ok(found) if !found.is_empty() => Ok(found),
        _ => Err(unusable(path, "it holds no complete certificate in PEM format")),
    }
}

/// Reads a file without the byte order mark that some editors add.
fn read(path: &Path) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes));
    if read.map_err(|error| unusable(path, error))? as u64 > FILE_BYTES_MAX {
        return Err(unusable(path, "it is larger than 4 MiB, so it holds no certificate or key: check the path"));
    }
    Ok(bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).to_vec())
}

fn unusable(path: &Path, why: impl std::fmt::Display) -> Error {
    Error::invalid(format!("{} cannot be used: {why}", path.display()))
}

/// Says why a certificate is refused. The text continues a sentence that begins with the certificate.
pub fn flaw(error: &rustls::Error) -> String {
    use CertificateError as E;
    let rustls::Error::InvalidCertificate(flaw) = error else { return format!("is refused ({error})") };

    match flaw {
        E::Expired | E::ExpiredContext { .. } => "has expired: renew it with `trivet cert`".into(),
        E::NotValidYet | E::NotValidYetContext { .. } => "is not valid yet: check the clocks".into(),
        E::UnknownIssuer | E::BadSignature => {
            format!(
                "comes from another authority, or lacks an intermediate certificate: use the {CA_FILE} of this \
                 cluster, and append intermediates to {CERTIFICATE_FILE}"
            )
        }
        E::NotValidForNameContext { expected, .. } => {
            format!(
                "lacks the DNS name {}: `trivet cert node` issues one with it; for a proxy, set TRIVET_TLS_NAME to its name",
                expected.to_str()
            )
        }
        E::InvalidPurpose | E::InvalidPurposeContext { .. } => {
            "is for another purpose: a node needs serverAuth and clientAuth, a client needs clientAuth".into()
        }
        E::UnsupportedSignatureAlgorithmContext { .. } | E::UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => {
            format!("has an unsupported signature: sign it with SHA-256 or SHA-384, and a key of {KEY_TYPES}")
        }
        E::BadEncoding => "is damaged: issue it again".into(),
        E::Other(other) => path_flaw(&other.to_string()),
        other => format!("is refused ({other})"),
    }
}

/// Explains an error of webpki. rustls passes these errors on without their type, so only the name is left.
fn path_flaw(name: &str) -> String {
    let text = match name {
        "UnsupportedCertVersion" => {
            "has X.509 version 1: issue it with extensions, such as subjectAltName and extendedKeyUsage"
        }
        "CaUsedAsEndEntity" => "is that of an authority (CA:TRUE): let an authority issue one with CA:FALSE",
        "EndEntityUsedAsCa" => "was signed by a certificate that is not an authority: give that one CA:TRUE",
        "PathLenConstraintViolated" => "has more intermediate authorities than their pathlen allows: use fewer",
        "NameConstraintViolation" => "has a name that its authority must not issue: check the name constraints",
        "UnsupportedCriticalExtension" => "has an unknown critical extension: issue it without that extension",
        _ => return format!("is refused ({name})"),
    };
    text.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_endless_file_is_refused() {
        let error = certificates(Path::new("/dev/zero")).expect_err("no certificate");
        assert!(error.message.contains("larger than 4 MiB"), "{error}");
    }
}
