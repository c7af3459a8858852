//! The HTTP client of all sinks, and their pauses between retries.

use std::time::Duration;

use reqwest::redirect::Policy;
use reqwest::{Client, ClientBuilder};

use crate::connections::{Secrets, Trust};
use trivet_base::runtime::Backoff;

/// The first and the longest pause after a failure.
const PAUSE_FIRST: Duration = Duration::from_millis(50);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// How long it may take to connect.
const CONNECT_MAX: Duration = Duration::from_secs(10);

/// The pauses between the attempts of one request.
pub fn pauses() -> Backoff {
    Backoff::new(PAUSE_FIRST, PAUSE_MAX)
}

/// Builds an HTTP client that follows no redirect and uses no proxy. It trusts the certificates in `ca_file`, or else
/// the system's. The call blocks while it loads the system's certificates.
pub fn client(builder: ClientBuilder, uses_tls: bool, secrets: &Secrets) -> Result<Client, String> {
    // An error means that a provider is installed already.
    let _ = trivet_base::runtime::cryptography().install_default();
    let builder = builder.redirect(Policy::none()).no_proxy().http1_only().connect_timeout(CONNECT_MAX);
    let builder = builder.user_agent(concat!("trivet/", env!("CARGO_PKG_VERSION")));

    let Some(pem) = &secrets.ca else {
        let builder = if uses_tls { builder } else { builder.tls_certs_only([]) };
        let advice = "this machine trusts no authority: install the package ca-certificates, or set `ca_file`";
        return builder.build().map_err(|_| advice.into());
    };
    let client = builder.tls_backend_preconfigured(Trust::from_pem(pem)?.into_config()).build();
    client.map_err(|_| "the HTTP client cannot use `ca_file`: check its certificates".into())
}
