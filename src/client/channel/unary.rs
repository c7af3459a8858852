//! Unary calls: the data calls of clients without pipelining, and the timeouts and errors of all unary calls.

use std::error::Error as _;

use tonic::{ConnectError, Request as Message, Response as Reply, Status};
use trivet_base::runtime::Instant;
use trivet_base::types::{
    Allowance, Check, Class, Error, Reason, Request, Response, Result, Timestamp, TraceParent, percent_encoded,
};
use trivet_wire::proto::v1::{self, call::Call, kv_client::KvClient};
use trivet_wire::unary::call_method;
use trivet_wire::{CLASS_HEADER, Channel, USER_HEADER, encode_call, error_of_status};

use super::transport::with_response_limit;
use super::{Connection, estimate_bytes, late};
use crate::metrics;
use crate::origin::CallOrigin;

/// Whether a call may change something. This decides the error for a call that gets no response.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CallKind {
    /// The call can be repeated without a second effect.
    Read,
    /// Without a response, the call fails with `RESULT_UNDETERMINED`.
    Write,
}

impl Connection {
    /// Sends `request` for `table` as a unary call. The errors are those of [`Connection::call`]. A write without a
    /// response fails with `RESULT_UNDETERMINED`, unless there was no connection.
    pub async fn call_unary(&self, table: &str, request: &Request, deadline: Instant) -> Result<Response> {
        self.call_unary_for(&CallOrigin::default(), table, request, deadline).await
    }

    /// Like [`Connection::call_unary`], and says why the call is made.
    pub(crate) async fn call_unary_for(
        &self,
        origin: &CallOrigin,
        table: &str,
        request: &Request,
        deadline: Instant,
    ) -> Result<Response> {
        estimate_bytes(request)?;
        let (channel, timeout) = self.channel(deadline).await?;
        let kind = if request.is_write() { CallKind::Write } else { CallKind::Read };
        let call = encode_call(0, table, request, timeout, false).call;
        let mut kv = with_response_limit(KvClient::new(channel));

        ::metrics::counter!(metrics::CALLS).increment(1);
        match call {
            Some(Call::Get(mut message)) => {
                message.unless_version = origin.unless_version.map(|version| version.0);
                into_result(kv.get(data_message(message, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::BatchGet(message)) => {
                into_result(kv.batch_get(data_message(message, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::Write(message)) => {
                let reply = kv.batch(self.with_seen(data_message(message, timeout, origin)?)).await;
                into_result(reply, kind)?.try_into()
            }
            Some(Call::Transact(message)) => {
                into_result(kv.transact(self.with_seen(data_message(message, timeout, origin)?)).await, kind)?
                    .try_into()
            }
            Some(Call::Claim(message)) => {
                into_result(kv.claim(data_message(message, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::Feed(message)) => {
                into_result(kv.feed(self.with_seen(data_message(*message, timeout, origin)?)).await, kind)?.try_into()
            }
            Some(Call::ScanPage(message)) => {
                into_result(kv.scan_page(data_message(message, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::Lookup(message)) => {
                into_result(kv.lookup(data_message(message, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::FilteredScan(message)) => {
                into_result(kv.filtered_scan(data_message(*message, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::FilteredLookup(message)) => {
                into_result(kv.filtered_lookup(data_message(*message, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::History(message)) => {
                into_result(kv.history(data_message(message, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::Changes(message)) => {
                into_result(kv.changes_page(data_message(message, timeout, origin)?).await, kind)?.try_into()
            }
            Some(Call::Service(_)) | None => Err(Error::internal("the request was not encoded as a call")),
        }
    }

    /// Adds the newest version that this client has seen to a write, which then gets a later one.
    fn with_seen<T>(&self, mut message: Message<T>) -> Message<T> {
        message.metadata_mut().insert(Timestamp::SEEN_HEADER, self.transport().clock.newest_seen().0.into());
        message
    }

    /// Has the node choose a snapshot of these tables.
    pub(crate) async fn snapshot(&self, tables: &[String], beyond_cut: bool, deadline: Instant) -> Result<Timestamp> {
        let (channel, timeout) = self.channel(deadline).await?;
        let message = with_timeout(v1::SnapshotRequest { tables: tables.to_vec(), beyond_cut }, timeout);
        Ok(Timestamp(into_result(KvClient::new(channel).snapshot(message).await, CallKind::Read)?.version))
    }

    /// Asks whether the user of `origin` may do an action now. A repeat may count twice, but never allows too much.
    pub(crate) async fn check(&self, origin: &CallOrigin, check: Check, deadline: Instant) -> Result<Allowance> {
        let (channel, timeout) = self.channel(deadline).await?;
        let message = data_message(v1::CheckRequest::from(check), timeout, origin)?;
        into_result(call_method(channel, message).await, CallKind::Read).map(Into::into)
    }

    /// Makes a unary call of the method with this path.
    pub(crate) async fn call_unary_service<Q, A>(
        &self,
        origin: &CallOrigin,
        method: &'static str,
        request: Q,
        kind: CallKind,
        deadline: Instant,
    ) -> Result<A>
    where
        Q: prost::Message + 'static,
        A: prost::Message + Default + 'static,
    {
        let (channel, timeout) = self.channel(deadline).await?;
        let message = self.with_seen(data_message(request, timeout, origin)?);

        let mut grpc = tonic::client::Grpc::new(channel).max_decoding_message_size(trivet_wire::RESPONSE_BYTES_MAX);
        let unready = |error| Error::new(Reason::NotReady, format!("{} takes no calls ({error})", self.address()));
        grpc.ready().await.map_err(unready)?;
        let path = tonic::codegen::http::uri::PathAndQuery::from_static(method);
        into_result(grpc.unary(message, path, tonic_prost::ProstCodec::default()).await, kind)
    }

    /// Waits for the channel. Returns it with the time that remains until the deadline.
    pub(super) async fn channel(&self, deadline: Instant) -> Result<(Channel, std::time::Duration)> {
        let transport = self.started();
        let channel = transport.channel(deadline).await?;
        let timeout = deadline.saturating_duration_since(transport.clock.now());
        if timeout.is_zero() { Err(late(transport)) } else { Ok((channel, timeout)) }
    }
}

/// A data call, with its timeout and the reason why it is made.
fn data_message<Q>(message: Q, timeout: std::time::Duration, origin: &CallOrigin) -> Result<Message<Q>> {
    let mut message = with_timeout(message, timeout);

    let class = origin.class.map(Class::as_str);
    for (name, value) in [(CLASS_HEADER, class), (USER_HEADER, origin.user.as_deref())] {
        if let Some(value) = value {
            let invalid = |_| Error::internal(format!("the metadata {name} cannot be sent"));
            let value = percent_encoded(value.as_bytes()).parse().map_err(invalid)?;
            message.metadata_mut().insert(name, value);
        }
    }

    if let Some(value) = origin.trace.and_then(|trace| trace.to_string().parse().ok()) {
        message.metadata_mut().insert(TraceParent::HEADER, value);
    }
    Ok(message)
}

pub(super) fn with_timeout<Q>(message: Q, timeout: std::time::Duration) -> Message<Q> {
    let mut message = Message::new(message);
    message.set_timeout(timeout);
    message
}

pub(super) fn into_result<T>(reply: Result<Reply<T>, Status>, kind: CallKind) -> Result<T> {
    reply.map(Reply::into_inner).map_err(|status| {
        // Without a connection, nothing was sent.
        error_of_status(&status, kind == CallKind::Write && !never_connected(&status))
    })
}

fn never_connected(status: &Status) -> bool {
    let mut cause = status.source();
    while let Some(error) = cause {
        if error.is::<ConnectError>() {
            return true;
        }
        cause = error.source();
    }
    false
}
