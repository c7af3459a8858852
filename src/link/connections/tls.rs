//! Which certificates a connection accepts.
//!
//! A certificate must come from a trusted authority and list the host. There are two exceptions, and both need
//! `ca_file`: the file may hold the server's own certificate, and a database may do without the check of the name.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use tokio_rustls::TlsConnector;
use trivet_base::runtime::{cryptography, spawn_blocking};

use super::database::Database;
use super::secrets::Secrets;

/// The name of the authority that MySQL creates for itself ends with this.
const MYSQL_AUTHORITY: &[u8] = b"_Auto_Generated_CA_Certificate";

/// The rules for the certificate of one server.
#[derive(Debug)]
pub struct Trust {
    /// The trusted certificates. There is at least one.
    pub authorities: Vec<CertificateDer<'static>>,
    /// Whether the server's certificate must list the host.
    pub verifies_name: bool,
    roots: RootCertStore,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Trust {
    /// Trusts the content of `ca_file`.
    pub fn from_pem(pem: &[u8]) -> Result<Trust, String> {
        let certificates = CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>().unwrap_or_default();
        let unusable = "`ca_file` holds no usable certificate: store that of the authority in PEM format";
        Trust::new(certificates).ok_or_else(|| unusable.into())
    }

    async fn from_machine() -> Result<Trust, String> {
        let certificates = spawn_blocking(|| rustls_native_certs::load_native_certs().certs).await.unwrap_or_default();
        Trust::new(certificates).ok_or_else(|| "this machine trusts no certificate authority: set `ca_file`".into())
    }

    fn new(mut authorities: Vec<CertificateDer<'static>>) -> Option<Trust> {
        let mut roots = RootCertStore::empty();
        authorities.retain(|certificate| roots.add(certificate.clone()).is_ok());

        let algorithms = cryptography().signature_verification_algorithms;
        (!roots.is_empty()).then_some(Trust { authorities, verifies_name: true, roots, algorithms })
    }

    /// The settings of a client with these rules.
    pub fn into_config(self) -> ClientConfig {
        let config = ClientConfig::builder_with_provider(cryptography().into());
        let config = config.with_safe_default_protocol_versions().expect("ring has the default versions");
        config.dangerous().with_custom_certificate_verifier(Arc::new(self)).with_no_client_auth()
    }

    /// Whether a MySQL server has created each authority. Such an authority serves only that server, and its certificates
    /// list no host.
    fn is_generated_by_mysql(&self) -> bool {
        self.roots.roots.iter().all(|authority| authority.subject.ends_with(MYSQL_AUTHORITY))
    }
}

impl ServerCertVerifier for Trust {
    fn verify_server_cert(
        &self,
        presented: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let certificate = ParsedCertificate::try_from(presented)?;
        let is_trusted_itself = self.authorities.iter().any(|trusted| trusted[..] == presented[..]);

        let algorithms = self.algorithms.all;
        match verify_server_cert_signed_by_trust_anchor(&certificate, &self.roots, intermediates, now, algorithms) {
            // `openssl req -x509` marks a certificate as an authority. The library objects to that after it has checked
            // the dates.
            Err(Error::InvalidCertificate(CertificateError::Other(_))) if is_trusted_itself => {}
            verified => verified?,
        }

        match verify_server_name(&certificate, host) {
            Err(_) if !self.verifies_name => {}
            Err(Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented: names, .. }))
                if is_trusted_itself && names.is_empty() => {}
            verified => verified?,
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

impl Database {
    /// The rules for the server's certificate: with the authorities of `ca_file`, or else with those of the machine.
    pub async fn trust(&self, secrets: &Secrets) -> Result<Trust, String> {
        let Some(pem) = &secrets.ca else { return Trust::from_machine().await };
        let trust = Trust::from_pem(pem)?;
        let verifies_name = self.verifies_name.unwrap_or(!trust.is_generated_by_mysql());
        Ok(Trust { verifies_name, ..trust })
    }

    /// A connector that applies these rules.
    pub async fn connector(&self, secrets: &Secrets) -> Result<TlsConnector, String> {
        Ok(Arc::new(self.trust(secrets).await?.into_config()).into())
    }
}

#[cfg(test)]
mod tests {
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

    use super::*;

    const HOST: &str = "db.invalid";

    /// A self-signed certificate that is marked as an authority, and expires in this year.
    fn authority(subject: &str, hosts: &[&str], year: i32) -> CertifiedIssuer<'static, KeyPair> {
        let mut settings = CertificateParams::new(Vec::from_iter(hosts.iter().map(ToString::to_string))).unwrap();
        settings.distinguished_name.push(DnType::CommonName, subject);
        settings.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        settings.not_after = rcgen::date_time_ymd(year, 1, 1);
        CertifiedIssuer::self_signed(settings, KeyPair::generate().unwrap()).unwrap()
    }

    fn accepts(trust: &Trust, certificate: &CertificateDer<'_>) -> bool {
        let in_2030 = UnixTime::since_unix_epoch(std::time::Duration::from_secs(1_900_000_000));
        trust.verify_server_cert(certificate, &[], &HOST.try_into().unwrap(), &[], in_2030).is_ok()
    }

    #[test]
    fn a_trusted_certificate_is_accepted_unless_it_has_expired_or_lists_other_hosts() {
        let stranger = authority("db", &[HOST], 2040);
        let cases: [(&[&str], _, _); 4] =
            [(&[HOST], 2040, true), (&[], 2040, true), (&["other.invalid"], 2040, false), (&[HOST], 2020, false)];
        for (hosts, year, is_accepted) in cases {
            let own = authority("db", hosts, year);
            let trust = Trust::from_pem(own.pem().as_bytes()).unwrap();
            assert_eq!(accepts(&trust, own.der()), is_accepted, "{hosts:?} {year}");
            assert!(!accepts(&trust, stranger.der()));
        }
    }

    #[test]
    fn without_the_name_the_authority_is_still_verified() {
        let trusted = authority("one", &[], 2040);
        let other = authority("other", &[], 2040);
        let [signed, foreign] = [&trusted, &other]
            .map(|issuer| CertificateParams::default().signed_by(&KeyPair::generate().unwrap(), issuer).unwrap());

        let strict = Trust::from_pem(trusted.pem().as_bytes()).unwrap();
        assert!(!accepts(&strict, signed.der()));

        let lenient = Trust { verifies_name: false, ..strict };
        assert!(accepts(&lenient, signed.der()) && !accepts(&lenient, foreign.der()));
    }

    #[test]
    fn a_file_with_any_other_authority_does_not_count_as_generated_by_mysql() {
        let generated = authority("MySQL_Server_8.4.2_Auto_Generated_CA_Certificate", &[], 2040).pem();
        let mixed = format!("{generated}{}", authority("company", &[], 2040).pem());
        let answers = [generated, mixed].map(|pem| Trust::from_pem(pem.as_bytes()).unwrap().is_generated_by_mysql());
        assert_eq!(answers, [true, false]);
    }
}
