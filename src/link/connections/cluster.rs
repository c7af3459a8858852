//! The settings of a connection to another Trivet cluster, and the client for it.

use std::fmt;
use std::time::Duration;

use reqwest::Url;
use toml::Value;
use trivet_base::runtime::{Clock, spawn_blocking};
use trivet_base::types::{Error, Result};
use trivet_client::{AccessToken, Client, Options, Tls};
use trivet_wire::tls::{NODE_NAME, dns_name};

use super::fields::ConnectionFields;
use super::secrets::SecretFiles;

/// Maximum number of further endpoints.
const ENDPOINTS_MAX: usize = 100;
/// How long a new client tries to reach a node.
const CONNECT_MAX: Duration = Duration::from_secs(3);
/// The timeout of each call. It covers an election in the other cluster.
const CALL_MAX: Duration = Duration::from_secs(8);

/// The settings of another cluster.
#[derive(Clone, PartialEq, Eq)]
pub struct Cluster {
    endpoints: Vec<String>,
    node_name: String,
    /// The token, and the trusted authorities. Without authorities, the connection uses no TLS.
    pub files: SecretFiles,
}

impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cluster").finish_non_exhaustive()
    }
}

impl Cluster {
    pub(super) fn parse(url: &Url, fields: &ConnectionFields<'_>) -> Result<Cluster, String> {
        fields.only("a Trivet cluster", &["url", "endpoints", "token_file", "ca_file", "node_name", "tls"])?;
        let wrong = "write `url` like trivet://HOST:7401, and list further nodes in `endpoints`";
        let mut endpoints = vec![address(url).ok_or(wrong)?];
        if let Some(list) = fields.table.get("endpoints") {
            let wrong = || format!("`endpoints` must list up to {ENDPOINTS_MAX} addresses, such as [\"east2:7401\"]");
            endpoints.extend(addresses(list).ok_or_else(wrong)?);
        }

        let files = fields.secret_files()?;
        let uses_tls = fields.uses_tls()?;
        if uses_tls && files.ca.is_none() {
            return Err("`ca_file` is missing: name the ca.crt of the other cluster, or add `tls = false`".into());
        }
        if !uses_tls && files.token.is_some() {
            return Err("`token_file` needs TLS: replace `tls = false` with `ca_file`".into());
        }

        let node_name = fields.text("node_name")?.unwrap_or(NODE_NAME).to_owned();
        dns_name(&node_name).map_err(|_| format!("`node_name` must be a DNS name, such as {NODE_NAME}"))?;
        Ok(Cluster { endpoints, node_name, files })
    }

    /// Reads the secrets, and connects to the cluster that has these addresses now.
    pub async fn connect(&self, clock: &Clock) -> Result<Client> {
        let secrets = self.files.load().await.map_err(Error::invalid)?;
        let token = secrets.token.map(|token| AccessToken::new(&String::from_utf8_lossy(&token))).transpose()?;

        let ca = self.files.ca.clone();
        let node_name = self.node_name.clone();
        let tls = spawn_blocking(move || ca.map(|ca| Tls::new(&ca, None, &node_name)).transpose().ok()).await;
        let invalid = || Error::invalid("`ca_file` has no valid certificate: use a file in PEM format");
        let tls = tls.ok().flatten().ok_or_else(invalid)?;

        let options = Options { deadline: CALL_MAX, admin_deadline: CALL_MAX, tls, token, ..Options::default() };
        Client::connect_within(&self.endpoints, options, clock.clone(), CONNECT_MAX).await
    }
}

fn addresses(list: &Value) -> Option<Vec<String>> {
    let one = |value: &Value| {
        let text = value.as_str().filter(|text| !text.contains('@'))?;
        address(&Url::parse(&format!("trivet://{text}")).ok()?)
    };
    list.as_array().filter(|list| list.len() <= ENDPOINTS_MAX)?.iter().map(one).collect()
}

fn address(url: &Url) -> Option<String> {
    let host = url.host_str()?;
    let port = url.port().filter(|port| *port != 0)?;
    let is_bare = matches!(url.path(), "" | "/") && url.query().is_none() && url.fragment().is_none();
    (is_bare && !host.contains(',')).then(|| format!("{host}:{port}"))
}
