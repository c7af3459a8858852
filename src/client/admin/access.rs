//! Logins, and the administration of roles, users and tokens.

use std::time::Duration;

use trivet_base::types::{Error, Result};
use trivet_wire::Tls;
use trivet_wire::access::{AccessChange, AccessList, CallersResponse, IssuedToken, LoginRequest, WhoAmIResponse};

use crate::admin::{Admin, READ_ATTEMPT_MAX};
use crate::channel::Connection;

/// Exchanges a password for a token that lasts twelve hours. Tries the endpoints in turn, each for at most `timeout`.
///
/// Errors: `UNAUTHENTICATED` for a wrong name or password; `RATE_LIMITED` after several of them.
pub async fn login(endpoints: &[String], tls: Tls, request: LoginRequest, timeout: Duration) -> Result<IssuedToken> {
    let credentials = tls.into();
    let mut first = None;
    for address in endpoints {
        match Connection::login(address, &credentials, request.clone(), timeout).await {
            Err(error) if error.is_outage() => first = first.or(Some(error)),
            answer => return answer,
        }
    }
    Err(first.unwrap_or_else(|| Error::invalid("no endpoint is given: name at least one node as host:port")))
}

impl Admin {
    /// Returns the identity of this client.
    pub async fn who_am_i(&self) -> Result<WhoAmIResponse> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.who_am_i(until).await }).await
    }

    /// Returns all roles, users and tokens, without secrets.
    pub async fn access(&self) -> Result<AccessList> {
        self.ask(Some(READ_ATTEMPT_MAX), |node, until| async move { node.list_access(until).await }).await
    }

    /// Changes a role, a user, a token or a setting. Returns the new token, if the change creates one.
    pub async fn change_access(&self, change: AccessChange) -> Result<Option<IssuedToken>> {
        let change = &change;
        let issued =
            self.ask(None, |node, until| async move { node.change_access(change.clone(), until).await }).await?;
        Ok(Some(issued).filter(|issued| !issued.token.is_empty()))
    }

    /// Returns the callers without an identity of the last hour.
    pub async fn callers(&self) -> Result<CallersResponse> {
        self.ask(None, |node, until| async move { node.callers(until).await }).await
    }

    /// Revokes the token of this client if a login has issued it.
    pub async fn logout(&self) -> Result<()> {
        self.ask(None, |node, until| async move { node.logout(until).await }).await
    }
}
