//! How clients reach a cluster: its addresses, and its certificates if it uses TLS.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use trivet_base::runtime::Clock;
use trivet_client::{Client, Connection, Options};
use trivet_wire::{Credentials, Tls};

/// The certificate that the nodes and clients of a cluster share.
#[derive(Clone)]
pub struct Certificate {
    /// The directory with its files.
    pub directory: PathBuf,
    tls: Tls,
}

impl Certificate {
    /// Creates an authority and a node certificate below `directory`, as an operator does.
    pub fn create(binary: &Path, directory: &Path) -> Result<Certificate> {
        std::fs::create_dir_all(directory).with_context(|| format!("{}", directory.display()))?;
        for arguments in [&["ca", "--out", "ca"][..], &["node", "--ca", "ca", "--out", "node"]] {
            let said = Command::new(binary).arg("cert").args(arguments).current_dir(directory).output()?;
            ensure!(said.status.success(), "trivet cert failed: {}", String::from_utf8_lossy(&said.stderr));
        }
        let directory = directory.join("node");
        Ok(Certificate { tls: Tls::with_certificate(&directory)?, directory })
    }
}

/// What a client needs to call a cluster.
#[derive(Clone)]
pub struct Access {
    /// `host:port` of each node.
    pub endpoints: Vec<String>,
    /// The certificate, if the cluster uses TLS.
    pub certificate: Option<Certificate>,
}

impl Access {
    fn tls(&self) -> Option<Tls> {
        self.certificate.as_ref().map(|certificate| certificate.tls.clone())
    }

    /// Connects a client with these options.
    pub async fn client(&self, options: Options) -> trivet_base::types::Result<Client> {
        Client::connect(&self.endpoints, Options { tls: self.tls(), ..options }).await
    }

    /// One connection to each node.
    pub fn connections(&self, clock: &Clock) -> Vec<Connection> {
        let credentials = self.tls().map(Credentials::from).unwrap_or_default();
        let to = |node: &String| {
            Connection::meant_for(Default::default(), credentials.clone(), Arc::default(), node.as_str(), clock.clone())
        };
        self.endpoints.iter().map(to).collect()
    }

    /// The environment in which a command calls the cluster.
    pub fn environment(&self) -> Vec<(&'static str, String)> {
        let certificate = self.certificate.iter().map(|made| ("TRIVET_CERT", made.directory.display().to_string()));
        certificate.chain([("TRIVET_ENDPOINTS", self.endpoints.join(","))]).collect()
    }
}
