//! Identifies the callers of a node that runs with TLS, and records what they do.
//!
//! Promise: while authentication is enforced, a call runs only if its caller has proved an identity whose roles allow
//! it. Every call and every page of a stream is checked against the current policy, so a revocation also ends open
//! streams.
//!
//! - `certificates` reads, checks and renews the node's certificate. `handshake` accepts TLS and identifies the
//!   [`Peer`]. `proxies` finds the caller behind a proxy.
//! - `gatekeeper` knows whether authentication is enforced, and follows the policy in the catalog.
//! - `permit` admits a caller and checks its calls; `data` says what a request for rows needs.
//! - `secrets` creates tokens; `passwords` hashes passwords and limits guesses.
//! - `audit` writes the audit log; `callers` counts the callers without an identity.
//!
//! A node without TLS has no [`Gatekeeper`], and its calls pass no check.

mod audit;
mod callers;
mod certificates;
mod data;
mod gatekeeper;
mod handshake;
pub mod metrics;
mod passwords;
mod permit;
mod proxies;
mod secrets;

pub use callers::{CallerCount, CallersAsk};
pub use certificates::Certificates;
pub use gatekeeper::{Gatekeeper, SecurityOptions};
pub use handshake::{MaybeTls, Peer, Port, is_handshake};
pub use permit::{Permit, refusal_of_plaintext};
pub use proxies::TrustedProxies;
pub use secrets::{NewSecret, login_name};
