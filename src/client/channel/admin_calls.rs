//! Sends an administrative request to one node, and turns a missing response into a truthful error.

use std::time::Duration;

use trivet_base::runtime::{self, Instant};
use trivet_base::types::{Error, Reason, Result};
use trivet_wire::access::{IssuedToken, LoginRequest};
use trivet_wire::unary::{AdminRequest, call_method};
use trivet_wire::{Credentials, REVISION_HEADER};

use super::Connection;
use super::transport::{ConnectFailure, open};
use super::unary::{CallKind, into_result, with_timeout};

impl Connection {
    /// Sends a request to this node once, without a retry.
    pub(crate) async fn send<R: AdminRequest>(
        &self,
        request: R,
        kind: CallKind,
        deadline: Instant,
    ) -> Result<R::Response> {
        let (channel, timeout) = self.channel(deadline).await?;
        into_result(call_method(channel, with_timeout(request, timeout)).await, kind)
    }

    /// Sends a request that may take a name from a table. The request states the node's revision of the catalog. So
    /// even if it arrives late, it does not affect a later table of that name.
    pub(crate) async fn send_change_of_name<R: AdminRequest>(
        &self,
        request: R,
        deadline: Instant,
    ) -> Result<R::Response> {
        let revision = match self.topology(deadline).await {
            Ok(topology) => Some(topology.revision),
            Err(error) if error.is_outage() => return Err(error),
            // For example, a mock has no topology.
            Err(_) => None,
        };

        let (channel, timeout) = self.channel(deadline).await?;
        let mut message = with_timeout(request, timeout);
        if let Some(revision) = revision {
            message.metadata_mut().insert(REVISION_HEADER, revision.into());
        }
        into_result(call_method(channel, message).await, CallKind::Write)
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
            let channel = open(address, credentials).await.map_err(|ConnectFailure { why, .. }| unavailable(&why))?;
            into_result(call_method(channel, with_timeout(request, timeout)).await, CallKind::Read)
        };
        runtime::timeout(timeout, call).await.unwrap_or_else(|| Err(unavailable("does not answer")))
    }
}
