//! Reads the metrics of the nodes, as Prometheus does: with TLS, it uses HTTPS and a token.

use std::process::Stdio;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tokio::process::Command;
use trivet_wire::tls::NODE_NAME;

use super::{ANSWER_WITHIN, Cluster, get};

/// A reader of the metrics of a cluster.
pub struct Scraper {
    cluster: Arc<Cluster>,
    /// The token, if the cluster uses TLS.
    token: Option<String>,
}

impl Scraper {
    /// Creates a token if the cluster needs one. The cluster must be healthy.
    pub async fn of(cluster: Arc<Cluster>) -> Result<Scraper> {
        if cluster.access.certificate.is_none() {
            return Ok(Scraper { cluster, token: None });
        }
        Command::new("curl").arg("--version").output().await.context("a run with TLS needs the package curl")?;
        let mut command = Command::new(&cluster.ground.binary);
        command.args(["token", "create", "metrics", "--role", "viewer", "-o", "json"]);
        let said = command.envs(cluster.access.environment()).stdin(Stdio::null()).output().await?;
        ensure!(said.status.success(), "trivet token create failed: {}", String::from_utf8_lossy(&said.stderr));
        let created: Value = serde_json::from_slice(&said.stdout)?;
        let token = created["token"].as_str().context("trivet token create printed no token")?.to_owned();
        Ok(Scraper { cluster, token: Some(token) })
    }

    /// The ids of the nodes.
    pub fn nodes(&self) -> Vec<u64> {
        self.cluster.ids()
    }

    /// A node's response to `/metrics`; `None` if it does not respond.
    pub async fn read(&self, id: u64) -> Option<String> {
        let node = self.cluster.fixed(id);
        let Some((token, certificate)) = self.token.as_ref().zip(node.certificate.as_ref()) else {
            return tokio::time::timeout(ANSWER_WITHIN, get(node.http, "/metrics")).await.ok()?.ok();
        };
        let host = format!("{NODE_NAME}:{}", node.http.port());
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--noproxy", "*", "--cacert"]).arg(certificate.directory.join("ca.crt"));
        curl.arg("--resolve").arg(format!("{host}:{}", node.http.ip()));
        curl.arg("--header").arg(format!("Authorization: Bearer {token}")).arg(format!("https://{host}/metrics"));
        curl.stdin(Stdio::null()).kill_on_drop(true);
        String::from_utf8(tokio::time::timeout(ANSWER_WITHIN, curl.output()).await.ok()?.ok()?.stdout).ok()
    }
}
