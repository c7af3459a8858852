//! The stream of append requests to one follower.
//!
//! Append requests to one replica are pipelined. Up to a window of them are in flight, and their responses are
//! processed in request order, which the transport keeps. openraft sets no deadline for such a stream, so this module
//! sets a timeout for each response. Otherwise a connection that silently loses messages would stop replication
//! forever.
//!
//! An append request without entries only announces the commit index, and the next request with entries announces it
//! too. So an empty request waits (`commit_delay`), and is dropped if a request with entries follows. Because of this,
//! followers may apply entries later. A read at a follower that must see a certain version then waits longer, or asks
//! the leader.

use std::collections::VecDeque;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures::{FutureExt, Stream, StreamExt};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{NetworkError, RPCError};
use openraft::network::{NetStreamAppend, RPCOption};
use openraft::raft::{AppendError, AppendResult};
use openraft::{OptionalSend, RPCTypes};
use trivet_base::runtime::{self, Instant};

use super::deferral::{Deferral, Pause};
use super::{Network, PendingResponse, ReplicaClient, RpcError, Traffic, bad_response, rpc_error};
use crate::commit_delay::CommitDelay;
use crate::transport::{Kind, TransportError};
use crate::types::{AppendRequest, LogId, TypeConfig};
use crate::{codec, metrics};

/// Limit of append requests in flight to one replica.
const WINDOW_REQUESTS: usize = 32;
/// Bytes in flight to one replica at which no further request is sent.
const WINDOW_BYTES: usize = 4 << 20;

impl NetStreamAppend<TypeConfig> for ReplicaClient {
    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<TypeConfig>, RpcError>>, RpcError>>
    where
        S: Stream<Item = AppendRequest> + OptionalSend + Unpin + 'static,
    {
        let stream: BoxStream<'s, _> = Box::pin(AppendStream {
            peer: self.clone(),
            input: Some(input),
            in_flight: VecDeque::new(),
            bytes: 0,
            deadline: None,
            timer: None,
            ended: false,
            has_matched: false,
            commit_delay: CommitDelay::new(self.network.follower_needs.clone()),
            commit_notice: None,
            deferral: Deferral::default(),
        });
        std::future::ready(Ok(stream)).boxed()
    }
}

/// An append request in flight.
struct AppendInFlight {
    previous: Option<LogId>,
    last: Option<LogId>,
    bytes: usize,
    sent: Instant,
    answer: PendingResponse,
}

type Timer = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Sends append requests, and returns their responses in the same order.
struct AppendStream<S> {
    peer: ReplicaClient,
    input: Option<S>,
    in_flight: VecDeque<AppendInFlight>,
    bytes: usize,
    /// Time from which the response to the oldest request is overdue.
    deadline: Option<Instant>,
    /// Wakes the task at or before `deadline`. It is set again only when it expires, not for every response.
    timer: Option<Timer>,
    ended: bool,
    /// Whether the follower has accepted a request of this stream.
    has_matched: bool,
    commit_delay: CommitDelay,
    /// A request that only announces a commit index, with a timer. It is sent when the timer expires, unless a request
    /// with entries comes first.
    commit_notice: Option<(AppendRequest, Timer)>,
    deferral: Deferral,
}

impl<S: Stream<Item = AppendRequest> + Unpin> AppendStream<S> {
    /// Sends the available requests until the window is full, unless the leader has paused them (`deferral`).
    fn fill(&mut self, context: &mut Context<'_>) {
        match self.deferral.poll(context) {
            Pause::Lasts => return,
            Pause::HasEnded => self.commit_delay.note_pause(self.peer.network.clock.now()),
            Pause::None => {}
        }

        let mut has_sent_entries = false;
        while let Some(input) = &mut self.input {
            if self.in_flight.len() >= WINDOW_REQUESTS || self.bytes >= WINDOW_BYTES {
                return;
            }
            match input.poll_next_unpin(context) {
                Poll::Ready(Some(request)) => {
                    has_sent_entries |= !request.entries.is_empty();
                    self.send_or_delay(request);
                }
                Poll::Ready(None) => self.input = None,
                Poll::Pending => break,
            }
        }

        // Send the delayed commit index if it is due, or if no further request can carry it.
        if let Some((_, timer)) = &mut self.commit_notice
            && (self.input.is_none() || timer.poll_unpin(context).is_ready())
            && let Some((request, _)) = self.commit_notice.take()
        {
            self.send(request);
        }

        // Only new entries begin a pause, so the follower of an idle group still gets the last commit index.
        let can_wait = self.input.is_some() && self.commit_notice.is_none();
        if has_sent_entries && can_wait && self.commit_delay.is_busy_without_readers() {
            let Network { log, follower_needs, .. } = &self.peer.network;
            self.deferral.begin(log, follower_needs, context);
        }
    }

    fn send_or_delay(&mut self, request: AppendRequest) {
        let timer = self.commit_notice.take().map(|(_, timer)| timer);
        if !request.entries.is_empty() {
            self.commit_delay.note_entries(self.peer.network.clock.now());
        } else if let Some(timer) = timer.or_else(|| self.commit_delay.timer()) {
            // A later commit index replaces the earlier one, but does not restart the timer.
            self.commit_notice = Some((request, timer));
            return;
        }
        self.send(request);
    }

    fn send(&mut self, mut request: AppendRequest) {
        let last_entry = request.entries.last().map(|entry| entry.id);
        let now = self.peer.network.clock.now();
        request.leader_commit = self.commit_delay.announce(request.leader_commit, last_entry, now);

        let previous = request.prev_log_id;
        let last = codec::last_of(&request);

        // Record the commit index before the follower can see it: direct confirmations rely on that.
        self.peer.network.log.promises().note_committed(request.leader_commit);
        let payload = codec::encode_append(&request, self.peer.network.log.held());
        let bytes = payload.len();
        let answer = self.peer.send(Kind::Append, payload);

        self.commit_delay.note_bytes(bytes);
        if let Some(last) = last_entry {
            self.deferral.note_sent(last.index);
            self.peer.network.follower_needs.note_sent(last, request.entries.len(), bytes);
        }

        self.bytes += bytes;
        self.in_flight.push_back(AppendInFlight { previous, last, bytes, sent: now, answer });
        if self.deadline.is_none() {
            self.reset_deadline();
        }
    }

    fn reset_deadline(&mut self) {
        let network = &self.peer.network;
        self.deadline = (!self.in_flight.is_empty()).then(|| network.clock.now() + self.peer.append_timeout());
    }

    /// Whether the response to the oldest request is overdue. If it is not, the task is woken when the deadline has
    /// passed.
    fn overdue(&mut self, context: &mut Context<'_>) -> bool {
        let Some(deadline) = self.deadline else { return false };
        loop {
            let timer = self.timer.get_or_insert_with(|| Box::pin(runtime::sleep_until(deadline)));
            if timer.poll_unpin(context).is_pending() {
                return false;
            }
            self.timer = None;
            if self.peer.network.clock.now() >= deadline {
                return true;
            }
        }
    }

    fn end(&mut self) {
        self.ended = true;
        self.input = None;
        self.commit_notice = None;
        self.in_flight.clear();
    }
}

impl<S: Stream<Item = AppendRequest> + Unpin> Stream for AppendStream<S> {
    type Item = Result<AppendResult<TypeConfig>, RpcError>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = &mut *self;
        if this.ended {
            return Poll::Ready(None);
        }

        this.fill(context);
        let Some(oldest) = this.in_flight.front_mut() else {
            return if this.input.is_none() { Poll::Ready(None) } else { Poll::Pending };
        };
        let Poll::Ready(answer) = oldest.answer.poll_unpin(context) else {
            if this.overdue(context) {
                if this.peer.traffic == Traffic::Log {
                    ::metrics::counter!(metrics::APPENDS_OVERDUE).increment(1);
                }
                this.end();
                return Poll::Ready(Some(Err(this.peer.timeout(RPCTypes::AppendEntries, this.peer.append_timeout()))));
            }
            return Poll::Pending;
        };

        let AppendInFlight { previous, last, bytes, sent, .. } =
            this.in_flight.pop_front().expect("the queue was just found not to be empty");
        this.bytes -= bytes;
        this.reset_deadline();
        let answer = answer.unwrap_or(Err(TransportError::Closed)).map_err(rpc_error);
        let appended =
            answer.and_then(|payload| codec::decode_append_response(payload, previous, last).map_err(bad_response));

        // If the follower did not accept the whole request, the requests sent after it cannot succeed either.
        if !matches!(&appended, Ok(Ok(matched)) if *matched == last) {
            this.end();
        } else if let Some(last) = last.filter(|_| last > previous) {
            let Network { clock, log, .. } = &this.peer.network;
            let now = clock.now();
            this.commit_delay.note_acknowledged(now);
            this.deferral.note_acknowledged(last.index, now.saturating_duration_since(sent), log);
        }

        // A conflict after a match means that the follower has processed two requests out of order, which can happen
        // while its replica starts. Report a network error, or openraft would conclude that an entry is lost.
        if this.has_matched && matches!(appended, Ok(Err(AppendError::Conflict { .. }))) {
            let cause = NetworkError::from_string("the follower received the requests out of order");
            return Poll::Ready(Some(Err(RPCError::Network(cause))));
        }
        this.has_matched |= matches!(appended, Ok(Ok(_)));
        Poll::Ready(Some(appended))
    }
}
