//! TLS for the connections to databases.

use std::sync::Arc;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use rustls::{ClientConfig, RootCertStore};
use tokio_rustls::TlsConnector;
use trivet_base::runtime::spawn_blocking;

use super::secrets::Secrets;

impl Secrets {
    /// The trusted authorities: those of `ca_file`, or else those of the machine. There is at least one.
    pub async fn authorities(&self) -> Result<Vec<CertificateDer<'static>>, String> {
        let (mut found, missing) = match &self.ca {
            Some(pem) => (
                CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>().unwrap_or_default(),
                "`ca_file` has no valid certificate: use a file in PEM format",
            ),
            None => (
                spawn_blocking(|| rustls_native_certs::load_native_certs().certs).await.unwrap_or_default(),
                "this machine trusts no certificate authority: set `ca_file`",
            ),
        };
        found.retain(|certificate| RootCertStore::empty().add(certificate.clone()).is_ok());
        if found.is_empty() { Err(missing.into()) } else { Ok(found) }
    }

    /// A connector that verifies the name and the authority of a server.
    pub async fn connector(&self) -> Result<TlsConnector, String> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(self.authorities().await?);
        let config = ClientConfig::builder_with_provider(trivet_base::runtime::cryptography().into());
        let config = config.with_safe_default_protocol_versions().expect("ring has the default versions");
        Ok(Arc::new(config.with_root_certificates(roots).with_no_client_auth()).into())
    }
}
