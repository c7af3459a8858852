//! The calls of the service `trivet.v1.Auth`.

use std::time::Duration;

use trivet_base::runtime::{self, Instant};
use trivet_base::types::{Error, Reason, Result};
use trivet_wire::access::{AccessChange, AccessList, CallersResponse, IssuedToken, LoginRequest, WhoAmIResponse};
use trivet_wire::proto::v1::{self, auth_client::AuthClient};
use trivet_wire::{Credentials, RESPONSE_BYTES_MAX};

use super::Connection;
use super::link::{Failed, open};
use super::unary::{CallKind, plain, timed};

impl Connection {
    /// Returns the identity that the node sees.
    pub async fn who_am_i(&self, deadline: Instant) -> Result<WhoAmIResponse> {
        let (channel, timeout) = self.channel(deadline).await?;
        plain(AuthClient::new(channel).who_am_i(timed(v1::WhoAmIRequest {}, timeout)).await, CallKind::Read)
    }

    /// Returns all roles, users and tokens.
    pub async fn list_access(&self, deadline: Instant) -> Result<AccessList> {
        let (channel, timeout) = self.channel(deadline).await?;
        let mut auth = AuthClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX);
        plain(auth.list(timed(v1::ListAccessRequest {}, timeout)).await, CallKind::Read)
    }

    /// Changes a role, a user, a token or a setting.
    pub async fn change_access(&self, change: AccessChange, deadline: Instant) -> Result<IssuedToken> {
        let (channel, timeout) = self.channel(deadline).await?;
        plain(
            AuthClient::new(channel).change(timed(v1::AccessChange { change: Some(change) }, timeout)).await,
            CallKind::Write,
        )
    }

    /// Returns the callers without an identity.
    pub async fn callers(&self, deadline: Instant) -> Result<CallersResponse> {
        let (channel, timeout) = self.channel(deadline).await?;
        plain(AuthClient::new(channel).callers(timed(v1::CallersRequest {}, timeout)).await, CallKind::Read)
    }

    /// Revokes the token of this connection if a login has issued it.
    pub async fn logout(&self, deadline: Instant) -> Result<()> {
        let (channel, timeout) = self.channel(deadline).await?;
        plain(AuthClient::new(channel).logout(timed(v1::LogoutRequest {}, timeout)).await, CallKind::Write).map(drop)
    }

    /// Logs in at one node. This needs a connection without a pipelined stream, which requires an identity.
    pub(crate) async fn login(
        address: &str,
        credentials: &Credentials,
        request: LoginRequest,
        timeout: Duration,
    ) -> Result<IssuedToken> {
        let unavailable = |why: &str| Error::new(Reason::NotReady, format!("the node at {address} {why}"));
        let call = async {
            let channel = open(address, credentials).await.map_err(|Failed { why, .. }| unavailable(&why))?;
            plain(AuthClient::new(channel).login(timed(request, timeout)).await, CallKind::Read)
        };
        runtime::timeout(timeout, call).await.unwrap_or_else(|| Err(unavailable("does not answer")))
    }
}
