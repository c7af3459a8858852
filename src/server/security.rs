//! Sets up the security of a node from its configuration, and reports its problems.

use std::net::ToSocketAddrs;
use std::sync::Arc;
use std::time::Duration;

use trivet_base::runtime::{Clock, sleep, spawn};
use trivet_base::types::{ProblemCode, split_address};
use trivet_node::Node;
use trivet_node::security::{Certificates, SecurityOptions};

use super::config::Config;
use super::layers::ConfigError;
use super::tls::{Plaintext, Tls};

/// How often the problems are updated.
const REPORT_EVERY: Duration = Duration::from_secs(1);

impl Config {
    /// Reads and checks the certificates. `None` if TLS is off, which only loopback addresses allow by default.
    pub(super) fn security(&self, clock: &Clock) -> Result<Option<SecurityOptions>, ConfigError> {
        let Tls { dir, console_dir, name, plaintext } = &self.tls;
        if dir.as_os_str().is_empty() {
            return if *plaintext == Plaintext::Accept { Ok(None) } else { self.check_loopback().map(|()| None) };
        }

        let console = Some(console_dir.as_path()).filter(|path| !path.as_os_str().is_empty());
        let certificates = Certificates::load_with_console(dir, console, name, clock.clone())
            .map_err(|error| ConfigError { problems: vec![format!("tls: {}", error.message)] })?;

        let accepts_plaintext = *plaintext == Plaintext::Accept;
        let audit_file = self.data.join(&self.audit.file);
        Ok(Some(SecurityOptions { certificates, accepts_plaintext, audit_file }))
    }

    /// Fails if other machines could reach a port. A host that does not resolve fails when its port is bound.
    fn check_loopback(&self) -> Result<(), ConfigError> {
        let mut problems = Vec::new();
        for (key, address) in [("listen", &self.listen), ("http", &self.http)] {
            let mut resolved = address.to_socket_addrs().into_iter().flatten();
            if resolved.any(|resolved| !resolved.ip().to_canonical().is_loopback()) {
                problems.push(format!(
                    "{key}: other machines can reach {address}, and TLS is off: give --tls DIR (`trivet cert` makes \
                     one), or --insecure to serve every caller"
                ));
            }
        }
        if problems.is_empty() { Ok(()) } else { Err(ConfigError { problems }) }
    }

    /// The host names under which the console answers without TLS.
    pub(super) fn console_hosts(&self) -> Vec<String> {
        let own = [&self.http, &self.advertise].into_iter().filter_map(|address| split_address(address).ok());
        own.map(|(host, _)| host.to_owned()).chain(self.http_hosts.iter().cloned()).collect()
    }
}

/// Reports the problems of the node's security until it stops.
pub(super) fn report(node: &Arc<Node>) {
    let Some(keeper) = node.gatekeeper().cloned() else { return };

    let node = node.clone();
    spawn(async move {
        let update = async {
            loop {
                let open = (!keeper.enforces()).then(|| "callers without an identity are admitted".to_owned());
                node.notices().set(ProblemCode::AuthNotEnforced, open);
                node.notices().set(ProblemCode::CertificateExpires, keeper.certificates().expiry_warning());
                node.notices().set(ProblemCode::CertificateRejected, keeper.certificates().rejection());
                node.notices().set(ProblemCode::AuditFails, keeper.audit_failure());
                sleep(REPORT_EVERY).await;
            }
        };
        node.member().life().run_until_stopping(update).await;
    });
}
