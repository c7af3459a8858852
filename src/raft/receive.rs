//! Messages from other replicas.
//!
//! Messages must reach openraft's core in the order of their arrival. The first step of every message's handler is to
//! queue the message at the core. So this module polls the handler once, immediately on arrival, without another task
//! or queue in between. The caller gets a future that waits for the response.
//!
//! A direct confirmation of the present leader changes nothing, so it does not reach the core (`confirm`).

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::FutureExt;
use futures::future::BoxFuture;
use openraft::raft::{AppendError, TransferLeaderError};
use tokio::sync::oneshot;

use super::codec::{self, CodecError};
use super::group::GroupInner;
use super::transport::Kind;
use super::types::VoteResponse;

type Handler = Pin<Box<dyn Future<Output = Result<Bytes, String>> + Send>>;

/// Passes a message to the core, and sends the response through `answer`: at once, or in the returned future.
pub fn dispatch(
    inner: &GroupInner,
    kind: Kind,
    payload: Bytes,
    answer: oneshot::Sender<Result<Bytes, String>>,
) -> Option<BoxFuture<'static, ()>> {
    if kind == Kind::Append
        && codec::decode_confirmation(payload.clone()).is_some_and(|vote| inner.log.promises().has_vote(&vote))
    {
        let _ = answer.send(Ok(codec::encode_append_response(&Ok(None), None)));
        return None;
    }

    let handler = match handler(inner, kind, payload) {
        Ok(handler) => handler,
        Err(error) => {
            let _ = answer.send(Err(error.to_string()));
            return None;
        }
    };

    // Without `unconstrained`, tokio's cooperative scheduling could make this poll return before the message is queued.
    let mut handler = tokio::task::unconstrained(handler);
    match handler.poll_unpin(&mut Context::from_waker(futures::task::noop_waker_ref())) {
        Poll::Ready(done) => {
            let _ = answer.send(done);
            None
        }
        // The message is queued, or waits for a place in the core's full queue, in the order of arrival.
        Poll::Pending => {
            let responding = async move {
                let _ = answer.send(handler.await);
            };
            Some(responding.boxed())
        }
    }
}

/// Whether a message contains entries for the receiver's log. (A heartbeat does not.)
pub fn carries_entries(kind: Kind, payload: &Bytes) -> bool {
    kind == Kind::Append && codec::decode_append(payload.clone()).is_ok_and(|(request, _)| !request.entries.is_empty())
}

/// Whether a message contains the first entries of a log. Later entries need no such check: an empty log refuses them
/// anyway, and from the refusal the leader learns what the replica lacks.
pub fn contains_first_entries(kind: Kind, payload: &Bytes) -> bool {
    let begins = |request: super::types::AppendRequest| request.prev_log_id.is_none() && !request.entries.is_empty();
    kind == Kind::Append && codec::decode_append(payload.clone()).is_ok_and(|(request, _)| begins(request))
}

/// Returns the handler of a message. A `ReadIndex` request is not for openraft's core. The shard answers it, so that
/// all waiting readers share one confirmation.
fn handler(inner: &GroupInner, kind: Kind, payload: Bytes) -> Result<Handler, CodecError> {
    let raft = inner.raft.clone();
    Ok(match kind {
        Kind::Append => {
            let (request, held) = codec::decode_append(payload)?;
            inner.log.note_held(held);
            let last = codec::last_of(&request);
            let leader_activity = inner.leader_activity.clone();
            Box::pin(async move {
                let response = raft.append_entries(request).await.map_err(|error| error.to_string())?;
                if !matches!(response, Err(AppendError::HigherVote(_))) {
                    leader_activity.note();
                }
                Ok(codec::encode_append_response(&response, last))
            })
        }
        Kind::Vote => {
            let request = codec::decode_vote_request(payload, inner.log.promises().vote())?;
            let refused_under = inner.refused_under.clone();
            Box::pin(async move {
                let candidate_log = request.last_log_id;
                let response = raft.vote(request).await.map_err(|error| error.to_string())?;
                if !response.vote_granted && response.last_log_id > candidate_log {
                    refused_under.send_replace(Some(response.vote));
                }
                Ok(codec::encode_vote_response(&response))
            })
        }
        Kind::PreVote => {
            let request = codec::decode_vote_request(payload, inner.log.promises().vote())?;
            Box::pin(async move {
                let response = raft.pre_vote(request).await.map_err(|error| error.to_string())?;
                Ok(codec::encode_vote_response(&response))
            })
        }
        Kind::ReadIndex => Box::pin(async {
            Err("requests for a confirmed index are answered by the shard, not by its Raft group".to_owned())
        }),
        Kind::Transfer => {
            let request = codec::decode_transfer(payload)?;
            Box::pin(async move {
                let from = *request.from_leader();
                let taken = raft.handle_transfer_leader(request).await.map_err(|error| error.to_string())?;
                // The response has the form of a vote response. If the transfer is refused, it contains the vote or the
                // log position that is the reason.
                Ok(codec::encode_vote_response(&match taken {
                    Ok(()) => VoteResponse::new(from, None, true),
                    Err(TransferLeaderError::VoteChanged { actual, .. }) => VoteResponse::new(actual, None, false),
                    Err(TransferLeaderError::LogNotFlushed { actual, .. }) => VoteResponse::new(from, actual, false),
                }))
            })
        }
    })
}
