//! The calls of one connection that are queued or waiting for their answers.
//!
//! A call's id is its key in a slot map. Such keys are never reused, so a late answer to an abandoned call matches no
//! other call. A call is *queued* until a stream takes it. Then it counts as *sent*, even if the stream breaks before a
//! byte was transmitted. A sent call may have had an effect.

use std::collections::HashSet;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use futures::Stream;
use parking_lot::Mutex;
use slotmap::{DefaultKey, Key, KeyData, SlotMap};
use tokio::sync::{Notify, oneshot};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::{Class, Error, Rank, Reason, Result};
use trivet_wire::proto::v1;
use trivet_wire::{encode_timeout, waits_for_changes};

use super::queue::{QueuedCall, SendQueue};
use crate::metrics;

/// Maximum number of calls that are queued or unanswered on one connection. Further calls fail with `OVERLOADED`, so
/// that they do not slow down an overloaded node even more.
const IN_FLIGHT_MAX: usize = 8_192;
/// Number of further places for critical calls, so that less important calls cannot crowd them out.
const CRITICAL_RESERVE: usize = 4_096;
/// Maximum number of bytes of queued calls. The queue only becomes this long while the connection is being opened, or
/// if the node does not read from it.
const QUEUE_BYTES_MAX: usize = 32 << 20;
/// Maximum number of calls in one message. A node decodes a message completely before it answers the first call, so
/// messages must stay small.
const FLUSH_CALLS_MAX: usize = 512;
/// Maximum number of bytes of a message with several calls. It is small for the same reason as [`FLUSH_CALLS_MAX`].
const FLUSH_BYTES_MAX: usize = 256 << 10;
/// Suggested pause before the retry of a call that was refused.
const OVERLOADED_RETRY_AFTER: Duration = Duration::from_millis(200);
/// A node counts as unhealthy for this long after a call timed out and the node had sent nothing in the meantime.
const SILENT_FOR: Duration = Duration::from_secs(1);

/// Value of `unhealthy_until` for a node that cannot be reached.
const UNREACHABLE: u64 = u64::MAX;

/// The table of calls in flight.
pub(super) struct CallsInFlight {
    address: Arc<str>,
    clock: Clock,
    created: Instant,
    state: Mutex<CallTable>,
    /// The node counts as unhealthy until this many microseconds after `created`; 0 if it is healthy.
    unhealthy_until: AtomicU64,
    /// Wakes the sweeper, the task that fails overdue calls. It sleeps while no call is in flight.
    pub(super) busy: Notify,
}

struct CallTable {
    waiters: SlotMap<DefaultKey, CallWaiter>,
    /// Number of `waiters` whose calls are still queued. The queue can also contain abandoned calls.
    queued: usize,
    queue: SendQueue,
    /// Number of calls that were sent on the current stream and not answered. Abandoned calls count, because the node
    /// still works on them. The calls in `polls` do not count.
    working: usize,
    /// The ids of the sent calls that wait for changes. They need no work for most of the time.
    polls: HashSet<u64>,
    /// Serial number of the current stream. Only this stream takes calls from the queue, even if an older one still
    /// exists.
    stream: u64,
    /// Wakes the stream when a call is queued.
    stream_waker: Option<Waker>,
    /// The error for new calls while the node cannot be reached.
    refusal: Option<Error>,
    /// Number of messages received from the node. If it does not change while a call waits, the node is unresponsive
    /// and not just slow.
    received: u64,
    /// Whether the sweeper is running.
    sweeping: bool,
    /// Whether calls were queued since the last sweep.
    fresh: bool,
}

struct CallWaiter {
    answer: oneshot::Sender<Result<v1::Answer>>,
    deadline: Instant,
    write: bool,
    /// Value of `CallTable::received` when the call was sent. None while the call is queued.
    sent: Option<u64>,
    /// Value of `CallTable::received` when the call was queued.
    queued: u64,
    rank: Rank,
}

/// The calls that have left the queue while one message was filled.
struct DequeuedCalls {
    calls: Vec<v1::Call>,
    /// Not sent, because the node is overloaded.
    refused: Vec<CallWaiter>,
    /// Not sent, because their deadlines have passed.
    expired: Vec<CallWaiter>,
}

impl CallsInFlight {
    pub(super) fn new(address: Arc<str>, clock: &Clock) -> CallsInFlight {
        CallsInFlight {
            address,
            clock: clock.clone(),
            created: clock.now(),
            state: Mutex::new(CallTable::new(clock.now())),
            unhealthy_until: AtomicU64::new(0),
            busy: Notify::new(),
        }
    }

    /// Queues a call with this rank and assigns its id. The returned future resolves to the answer.
    pub(super) fn submit(
        &self,
        mut call: v1::Call,
        weight: usize,
        write: bool,
        deadline: Instant,
        rank: Rank,
    ) -> Result<PendingAnswer<'_>> {
        if write {
            call.seen = self.clock.newest_seen().0;
        }
        let now = self.clock.now();
        let (answer, receiver) = oneshot::channel();

        let mut state = self.state.lock();
        if let Some(refusal) = &state.refusal {
            return Err(refusal.clone());
        }
        if !state.queue.admits(rank, now) {
            return Err(self.overloaded());
        }
        state.drop_abandoned(weight, rank);
        if state.is_full(weight, rank) {
            let text = format!("too many calls to {} are in flight: retry when some have completed", self.address);
            return Err(Error::new(Reason::Overloaded, text));
        }

        let waiter = CallWaiter { answer, deadline, write, sent: None, queued: state.received, rank };
        let id = state.waiters.insert(waiter).data().as_ffi();
        call.id = id;
        state.queue.push(QueuedCall { call, weight, rank, since: now, deadline });
        state.queued += 1;
        state.fresh = true;
        let wake_sweeper = !std::mem::replace(&mut state.sweeping, true);
        let stream_waker = state.waker_if_sendable();
        drop(state);

        // The tasks are woken without the lock, because they need it first.
        if let Some(stream_waker) = stream_waker {
            stream_waker.wake();
        }
        if wake_sweeper {
            self.busy.notify_one();
        }
        Ok(PendingAnswer { flight: self, id, receiver, done: false })
    }

    /// Delivers the answers of one message to their callers.
    pub(super) fn deliver(&self, message: v1::PipelineResponse) {
        let v1::PipelineResponse { answers, window, .. } = message;
        let mut matched = Vec::with_capacity(answers.len());

        let mut state = self.state.lock();
        state.received += 1;
        state.queue.note_answers(window, answers.len());
        for answer in answers {
            if state.polls.is_empty() || !state.polls.remove(&answer.id) {
                state.working = state.working.saturating_sub(1);
            }
            // Answers to abandoned calls are dropped.
            if let Some(waiter) = state.take(answer.id) {
                matched.push((waiter, answer));
            }
        }
        let stream_waker = state.waker_if_sendable();
        drop(state);
        if let Some(stream_waker) = stream_waker {
            stream_waker.wake();
        }

        self.mark_healthy();
        for (waiter, answer) in matched {
            // The caller may have abandoned the call in the meantime.
            let _ = waiter.answer.send(Ok(answer));
        }
    }

    /// Fails the calls whose deadline has passed, and refuses queued calls if the node is overloaded. Returns false if
    /// no calls are left.
    pub(super) fn sweep(&self, now: Instant) -> bool {
        let mut state = self.state.lock();
        let overdue = state.remove(|waiter, _| waiter.deadline <= now);
        let refused = state.remove(|waiter, queue| {
            let had_no_effect = waiter.sent.is_none() || planted::is(Bug::RefusedAfterSending);
            had_no_effect && !queue.still_admits(waiter.rank)
        });

        // An unresponsive node keeps its window full and gets no further calls. So a call that timed out in the queue
        // is evidence too.
        let stuck = state.working > 0 && !state.queue.has_next(state.working);
        let silent = (overdue.iter())
            .any(|waiter| waiter.sent == Some(state.received) || (stuck && waiter.queued == state.received));

        state.assert_counts();
        let busy = !state.waiters.is_empty() || std::mem::take(&mut state.fresh);
        state.sweeping = busy;
        drop(state);

        if silent {
            let until = (now + SILENT_FOR).saturating_duration_since(self.created);
            let until = u64::try_from(until.as_micros()).unwrap_or(UNREACHABLE - 1);
            self.unhealthy_until.fetch_max(until, Ordering::Relaxed);
        }
        if !overdue.is_empty() {
            ::metrics::counter!(metrics::TIMED_OUT).increment(overdue.len() as u64);
        }

        for waiter in refused {
            let _ = waiter.answer.send(Err(self.overloaded()));
        }
        for waiter in overdue {
            let error = if waiter.sent.is_some() && waiter.write {
                self.undetermined("did not answer in time")
            } else {
                self.late()
            };
            let _ = waiter.answer.send(Err(error));
        }
        busy
    }

    /// Registers a new stream. From now on, this stream takes all calls from the queue.
    pub(super) fn open(self: &Arc<Self>) -> OutgoingCalls {
        let mut state = self.state.lock();
        state.stream += 1;
        state.begin_stream(self.clock.now());
        OutgoingCalls { flight: self.clone(), stream: state.stream, has_yielded: false }
    }

    /// Fails all calls that were sent on the broken stream. Queued calls wait for the next stream.
    pub(super) fn fail_sent_calls(&self, why: &str) {
        let mut state = self.state.lock();
        // Invalidates the broken stream, so that it takes no more calls.
        state.stream += 1;
        state.begin_stream(self.clock.now());
        let lingering = state.stream_waker.take();

        let lost = state.remove(|waiter, _| waiter.sent.is_some());
        let left = state.waiters.len();
        let queued = state.queued;
        assert!(left == queued, "{left} calls are left after a stream broke, but {queued} count as queued");
        drop(state);

        if let Some(lingering) = lingering {
            lingering.wake();
        }
        for waiter in lost {
            let error = if waiter.write { self.undetermined(why) } else { self.unavailable(why) };
            let _ = waiter.answer.send(Err(error));
        }
    }

    /// Fails all queued calls, because the node cannot be reached. New calls fail as well until [`Self::accept`].
    pub(super) fn refuse(&self, error: Error) {
        let mut state = self.state.lock();
        state.refusal = Some(error.clone());
        let queued = state.queue.clear();
        let waiters: Vec<_> = queued.into_iter().filter_map(|id| state.take(id)).collect();
        assert!(state.queued == 0, "{} queued calls were not in the queue, so they got no error", state.queued);
        drop(state);

        self.unhealthy_until.store(UNREACHABLE, Ordering::Relaxed);
        for waiter in waiters {
            let _ = waiter.answer.send(Err(error.clone()));
        }
    }

    /// Marks the node as reachable.
    pub(super) fn accept(&self) {
        self.state.lock().refusal = None;
        self.mark_healthy();
    }

    /// Number of queued and unanswered calls.
    pub(super) fn calls_in_flight(&self) -> usize {
        self.state.lock().waiters.len()
    }

    pub(super) fn is_healthy(&self, clock: &Clock) -> bool {
        match self.unhealthy_until.load(Ordering::Relaxed) {
            0 => true,
            UNREACHABLE => false,
            until => clock.now().saturating_duration_since(self.created) >= Duration::from_micros(until),
        }
    }

    fn mark_healthy(&self) {
        if self.unhealthy_until.load(Ordering::Relaxed) != 0 {
            self.unhealthy_until.store(0, Ordering::Relaxed);
        }
    }

    /// The error for a write that was sent and may have taken effect.
    fn undetermined(&self, why: &str) -> Error {
        let text = format!("the write was sent to {}, which {why}: it may or may not have taken effect", self.address);
        Error::new(Reason::ResultUndetermined, text)
    }

    /// The error for a call whose deadline has passed and that had no effect.
    fn late(&self) -> Error {
        let text = format!("the node at {} did not answer in time: retry, or allow more time", self.address);
        Error::new(Reason::DeadlineExceeded, text)
    }

    /// The error for a call that was refused because calls wait too long for the node.
    fn overloaded(&self) -> Error {
        let text =
            format!("the node at {} is overloaded and serves more important calls first: retry later", self.address);
        Error::new(Reason::Overloaded, text).with_retry_after(OVERLOADED_RETRY_AFTER)
    }

    /// The error for a call that had no effect.
    pub(super) fn unavailable(&self, why: &str) -> Error {
        let text = format!("the node at {} {why}: try another node", self.address);
        Error::new(Reason::NotReady, text)
    }

    fn forget(&self, id: u64) {
        self.state.lock().take(id);
    }
}

impl CallTable {
    fn new(now: Instant) -> CallTable {
        CallTable {
            waiters: SlotMap::new(),
            queued: 0,
            queue: SendQueue::new(now),
            working: 0,
            polls: HashSet::new(),
            stream: 0,
            stream_waker: None,
            refusal: None,
            received: 0,
            sweeping: false,
            fresh: false,
        }
    }

    /// The node works on none of the calls of an earlier stream.
    fn begin_stream(&mut self, now: Instant) {
        self.working = 0;
        self.polls.clear();
        self.queue.reset(now);
    }

    /// Asserts that the counters agree with the calls. Wrong counters would refuse calls with `OVERLOADED` forever.
    fn assert_counts(&self) {
        let queued = self.queued;
        let waiters = self.waiters.len();
        let entries = self.queue.len();
        let bytes = self.queue.bytes();
        assert!(
            queued <= waiters.min(entries),
            "{queued} calls count as queued, but there are {waiters} callers and {entries} queue entries"
        );
        assert!(entries > 0 || bytes == 0, "the queue of calls is empty, but {bytes} bytes count as queued");
    }

    fn is_full(&self, weight: usize, rank: Rank) -> bool {
        let places = IN_FLIGHT_MAX + if rank.class() == Class::Critical { CRITICAL_RESERVE } else { 0 };
        self.waiters.len() >= places || (self.queue.bytes() + weight > QUEUE_BYTES_MAX && self.queued > 0)
    }

    /// Removes abandoned calls from the queue, if they are more than half of it or if it has no space for another call
    /// of this size.
    fn drop_abandoned(&mut self, weight: usize, rank: Rank) {
        let abandoned = self.queue.len() - self.queued;
        if abandoned > self.queued.max(FLUSH_CALLS_MAX) || (abandoned > 0 && self.is_full(weight, rank)) {
            let waiters = &self.waiters;
            self.queue.retain(|call| waiters.contains_key(key(call.id)));
        }
    }

    /// Removes the calls that satisfy `chosen`, and returns their waiters.
    fn remove(&mut self, chosen: impl Fn(&CallWaiter, &SendQueue) -> bool) -> Vec<CallWaiter> {
        let chosen = self.waiters.iter().filter(|(_, waiter)| chosen(waiter, &self.queue));
        let ids: Vec<_> = chosen.map(|(key, _)| key.data().as_ffi()).collect();
        ids.into_iter().filter_map(|id| self.take(id)).collect()
    }

    /// Removes the waiter of a call, if the call has not ended.
    fn take(&mut self, id: u64) -> Option<CallWaiter> {
        let waiter = self.waiters.remove(key(id))?;
        self.queued -= usize::from(waiter.sent.is_none());
        Some(waiter)
    }

    /// Takes the calls for one message from the queue, and marks them as sent.
    fn dequeue_message(&mut self, now: Instant) -> DequeuedCalls {
        let waiters = &self.waiters;
        self.queue.drop_abandoned(|id| waiters.contains_key(key(id)));

        let mut calls = Vec::with_capacity(self.queue.len().min(FLUSH_CALLS_MAX));
        let mut bytes = 0;
        let mut refused = Vec::new();
        let mut expired = Vec::new();
        while calls.len() < FLUSH_CALLS_MAX
            && let Some(weight) = self.queue.next_weight(self.working, now)
            && (calls.is_empty() || bytes + weight <= FLUSH_BYTES_MAX)
            && let Some(QueuedCall { mut call, weight, rank, .. }) = self.queue.pop(self.working, now)
        {
            let received = self.received;
            // An abandoned call is not sent.
            let Some(waiter) = self.waiters.get_mut(key(call.id)) else { continue };
            // The error of a refused or expired call promises that the call had no effect.
            assert!(waiter.sent.is_none(), "call {} is taken from the queue, but was sent already", call.id);

            if waiter.deadline <= now {
                expired.extend(self.take(call.id));
                continue;
            }
            if !self.queue.still_admits(rank) {
                refused.extend(self.take(call.id));
                continue;
            }

            // From here on, the call may have an effect.
            waiter.sent = Some(received);
            // The node learns how much time is left now, not when the call was queued.
            call.deadline_ms = encode_timeout(waiter.deadline.saturating_duration_since(now));
            self.queued -= 1;
            if waits_for_changes(&call) {
                self.polls.insert(call.id);
            } else {
                self.working += 1;
            }
            bytes += weight;
            calls.push(call);
        }

        self.queue.note_wait(now);
        DequeuedCalls { calls, refused, expired }
    }

    /// The waker of the stream, if a queued call may be sent.
    fn waker_if_sendable(&mut self) -> Option<Waker> {
        if self.queue.has_next(self.working) { self.stream_waker.take() } else { None }
    }
}

/// The key of a call with this id. If the call has ended, no entry has the key.
fn key(id: u64) -> DefaultKey {
    KeyData::from_ffi(id).into()
}

/// A future that resolves to the answer of a call. Dropping it before that abandons the call.
pub(super) struct PendingAnswer<'a> {
    flight: &'a CallsInFlight,
    id: u64,
    receiver: oneshot::Receiver<Result<v1::Answer>>,
    done: bool,
}

impl Future for PendingAnswer<'_> {
    type Output = Result<v1::Answer>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.receiver).poll(cx).map(|received| {
            self.done = true;
            // This does not fail, because every call that is removed from its slot gets an answer or an error.
            received.unwrap_or_else(|_| Err(Error::internal("the connection dropped the call")))
        })
    }
}

impl Drop for PendingAnswer<'_> {
    fn drop(&mut self) {
        if !self.done {
            self.flight.forget(self.id);
        }
    }
}

/// The messages of one pipelined stream. Each message contains the calls that are queued when it is made, up to the
/// size limits.
pub(super) struct OutgoingCalls {
    flight: Arc<CallsInFlight>,
    stream: u64,
    /// Whether this task has yielded once since the queue was last empty.
    has_yielded: bool,
}

impl Stream for OutgoingCalls {
    type Item = v1::PipelineRequest;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = &mut *self;
        let mut locked = this.flight.state.lock();
        let state = &mut *locked;
        if state.stream != this.stream {
            return Poll::Ready(None);
        }

        if !state.queue.has_next(state.working) {
            this.has_yielded = false;
            if !state.stream_waker.as_ref().is_some_and(|stream_waker| stream_waker.will_wake(cx.waker())) {
                state.stream_waker = Some(cx.waker().clone());
            }
            return Poll::Pending;
        }

        if !this.has_yielded {
            // If several callers are ready at the same time, the first one wakes this task before the others have run.
            // Yielding once lets them queue their calls, so that one message contains all of them.
            this.has_yielded = true;
            drop(locked);
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }

        let DequeuedCalls { calls, refused, expired } = state.dequeue_message(this.flight.clock.now());
        drop(locked);

        for waiter in refused {
            let _ = waiter.answer.send(Err(this.flight.overloaded()));
        }
        for waiter in expired {
            let _ = waiter.answer.send(Err(this.flight.late()));
        }

        if calls.is_empty() {
            // All these calls were abandoned or refused.
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }

        ::metrics::counter!(metrics::FLUSHES).increment(1);
        ::metrics::counter!(metrics::CALLS).increment(calls.len() as u64);
        Poll::Ready(Some(v1::PipelineRequest { calls }))
    }
}

#[cfg(test)]
mod tests {
    use futures::task::noop_waker;
    use trivet_base::types::Kind;

    use super::*;

    fn flight() -> (Arc<CallsInFlight>, Clock) {
        let clock = Clock::system();
        (Arc::new(CallsInFlight::new("node".into(), &clock)), clock)
    }

    fn submit<'a>(flight: &'a CallsInFlight, clock: &Clock, write: bool, millis: u64) -> PendingAnswer<'a> {
        let deadline = clock.now() + Duration::from_millis(millis);
        flight.submit(v1::Call::default(), 10, write, deadline, Rank::TOP).expect("accepted")
    }

    fn answered(id: u64) -> v1::PipelineResponse {
        v1::PipelineResponse { answers: vec![v1::Answer { id, answer: None }], ..Default::default() }
    }

    /// Returns the ids of the calls in the next message, or `None` if there is no message.
    fn take(calls: &mut OutgoingCalls) -> Option<Vec<u64>> {
        message(calls).map(|calls| calls.iter().map(|call| call.id).collect())
    }

    /// Returns the calls of the next message. Polls several times, because the stream yields to other tasks before it
    /// sends.
    fn message(calls: &mut OutgoingCalls) -> Option<Vec<v1::Call>> {
        let waker = noop_waker();
        let mut cx = Context::from_waker(&waker);
        for _ in 0..3 {
            if let Poll::Ready(message) = Pin::new(&mut *calls).poll_next(&mut cx) {
                return message.map(|message| message.calls);
            }
        }
        None
    }

    fn now<F: Future + Unpin>(mut future: F) -> Option<F::Output> {
        let waker = noop_waker();
        match Pin::new(&mut future).poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(output) => Some(output),
            Poll::Pending => None,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn queued_calls_share_a_message_and_get_their_own_answers() {
        let (flight, clock) = flight();
        let mut calls = flight.open();
        let one = submit(&flight, &clock, true, 1_000);
        let two = submit(&flight, &clock, true, 1_000);
        let ids = take(&mut calls).expect("a message");
        assert_eq!(ids, [one.id, two.id]);
        assert_eq!(take(&mut calls), None);
        flight.deliver(answered(two.id));
        assert_eq!(now(two).expect("answered").expect("well").id, ids[1]);
        assert!(now(one).is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_does_not_receive_the_late_response_to_a_previous_call() {
        let (flight, clock) = flight();
        let mut calls = flight.open();
        let first = submit(&flight, &clock, true, 1_000);
        let old = first.id;
        take(&mut calls);
        drop(first);
        let second = submit(&flight, &clock, true, 1_000);
        assert_eq!(second.id as u32, old as u32, "the same slot");
        flight.deliver(answered(old));
        assert!(now(second).is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn an_abandoned_queued_call_is_never_sent() {
        let (flight, clock) = flight();
        let mut calls = flight.open();
        drop(submit(&flight, &clock, true, 1_000));
        let kept = submit(&flight, &clock, true, 1_000);
        assert_eq!(take(&mut calls), Some(vec![kept.id]));
    }

    #[tokio::test(start_paused = true)]
    async fn a_broken_stream_makes_only_sent_writes_undetermined() {
        let (flight, clock) = flight();
        let mut calls = flight.open();
        let write = submit(&flight, &clock, true, 1_000);
        let read = submit(&flight, &clock, false, 1_000);
        take(&mut calls);
        let queued = submit(&flight, &clock, true, 1_000);
        flight.fail_sent_calls("went away");
        assert_eq!(take(&mut calls), None);
        assert_eq!(now(write).expect("failed").expect_err("lost").kind(), Kind::Undetermined);
        assert_eq!(now(read).expect("failed").expect_err("lost").kind(), Kind::Unavailable);
        let id = queued.id;
        let mut next = flight.open();
        assert_eq!(take(&mut next), Some(vec![id]), "the next stream sends the queued call");
    }

    #[tokio::test(start_paused = true)]
    async fn calls_to_an_unreachable_node_fail_at_once_with_a_definite_error() {
        let (flight, clock) = flight();
        let queued = submit(&flight, &clock, true, 1_000);
        flight.refuse(flight.unavailable("cannot be reached"));
        assert_eq!(now(queued).expect("failed").expect_err("refused").reason, Reason::NotReady);
        assert!(!flight.is_healthy(&clock));
        let deadline = clock.now() + Duration::from_secs(1);
        assert!(flight.submit(v1::Call::default(), 1, true, deadline, Rank::TOP).is_err());
        flight.accept();
        assert!(flight.is_healthy(&clock));
        assert!(flight.submit(v1::Call::default(), 1, true, deadline, Rank::TOP).is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn only_sent_writes_become_undetermined_at_the_deadline() {
        let (flight, clock) = flight();
        let mut calls = flight.open();
        let sent = submit(&flight, &clock, true, 1_000);
        let read = submit(&flight, &clock, false, 1_000);
        take(&mut calls);
        let queued = submit(&flight, &clock, true, 1_000);
        let patient = submit(&flight, &clock, true, 60_000);
        assert!(flight.sweep(clock.now() + Duration::from_secs(2)));
        assert_eq!(now(sent).expect("failed").expect_err("late").reason, Reason::ResultUndetermined);
        assert_eq!(now(read).expect("failed").expect_err("late").reason, Reason::DeadlineExceeded);
        assert_eq!(now(queued).expect("failed").expect_err("late").reason, Reason::DeadlineExceeded);
        assert!(!flight.is_healthy(&clock), "the node has sent nothing");
        drop(patient);
        flight.sweep(clock.now() + Duration::from_secs(2));
        assert!(!flight.sweep(clock.now() + Duration::from_secs(2)), "no call is in flight");
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_stays_healthy_if_one_call_times_out_but_others_are_answered() {
        let (flight, clock) = flight();
        let mut calls = flight.open();
        let slow = submit(&flight, &clock, true, 0);
        let quick = submit(&flight, &clock, true, 60_000);
        take(&mut calls);
        flight.deliver(answered(quick.id));
        flight.sweep(clock.now());
        assert!(now(slow).expect("failed").is_err());
        assert!(flight.is_healthy(&clock));
    }

    #[tokio::test(start_paused = true)]
    async fn the_number_of_calls_in_flight_is_bounded() {
        let (flight, clock) = flight();
        let mut held: Vec<_> = (0..IN_FLIGHT_MAX).map(|_| submit(&flight, &clock, false, 1_000)).collect();
        let deadline = clock.now() + Duration::from_secs(1);
        assert!(flight.submit(v1::Call::default(), 10, true, deadline, Rank::new(Class::Normal, 0)).is_err());
        held.extend((0..CRITICAL_RESERVE).map(|_| submit(&flight, &clock, false, 1_000)));
        let refused = flight.submit(v1::Call::default(), 10, true, deadline, Rank::TOP).err().expect("too many");
        assert_eq!(refused.reason, Reason::Overloaded);
        drop(held);
        let mut calls = flight.open();
        let one = submit(&flight, &clock, false, 1_000);
        assert_eq!(take(&mut calls), Some(vec![one.id]));
    }

    #[tokio::test(start_paused = true)]
    async fn a_message_has_a_limited_size_and_a_large_call_is_sent_alone() {
        let (flight, clock) = flight();
        let deadline = clock.now() + Duration::from_secs(1);
        let held = [FLUSH_BYTES_MAX / 2, FLUSH_BYTES_MAX / 2, 1, 3 * FLUSH_BYTES_MAX, 1]
            .map(|weight| flight.submit(v1::Call::default(), weight, true, deadline, Rank::TOP).expect("accepted"));
        let mut calls = flight.open();
        for expected in [2, 1, 1, 1] {
            assert_eq!(take(&mut calls).map(|ids| ids.len()), Some(expected));
        }
        drop(held);
    }

    #[tokio::test(start_paused = true)]
    async fn calls_beyond_the_window_wait_for_an_answer_even_if_the_sent_ones_are_abandoned() {
        let (flight, clock) = flight();
        let mut calls = flight.open();
        flight.deliver(v1::PipelineResponse { window: 2, ..Default::default() });
        let one = |millis| {
            let deadline = clock.now() + Duration::from_millis(millis);
            flight.submit(v1::Call::default(), 10, false, deadline, Rank::new(Class::Normal, 0)).expect("accepted")
        };
        let abandoned = [one(1_000), one(1_000)];
        let kept = [one(60_000), one(60_000)];
        let sent = take(&mut calls).expect("a message");
        assert_eq!(sent.len(), 2);
        flight.sweep(clock.now() + Duration::from_secs(2));
        drop(abandoned);
        assert_eq!(take(&mut calls), None);
        let message = v1::PipelineResponse { window: 2, ..answered(sent[0]) };
        flight.deliver(message);
        assert_eq!(take(&mut calls), Some(vec![kept[0].id]));
        flight.fail_sent_calls("went away");
        assert_eq!(take(&mut flight.open()), Some(vec![kept[1].id]), "the node works on nothing of the old stream");
    }

    #[tokio::test(start_paused = true)]
    async fn calls_that_wait_for_changes_do_not_use_up_the_window() {
        let (flight, clock) = flight();
        let deadline = clock.now() + Duration::from_secs(60);
        let poll = || v1::Call { call: Some(v1::call::Call::Changes(Default::default())), ..v1::Call::default() };
        let polls: Vec<_> = (0..300)
            .map(|_| flight.submit(poll(), 10, false, deadline, Rank::new(Class::Normal, 0)).expect("accepted"))
            .collect();
        let mut calls = flight.open();
        assert_eq!(take(&mut calls).map(|ids| ids.len()), Some(300));
        let read = submit(&flight, &clock, false, 1_000);
        assert_eq!(take(&mut calls), Some(vec![read.id]));
        flight.deliver(answered(polls[0].id));
        assert_eq!(flight.state.lock().working, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_carries_the_time_that_is_left_when_it_is_sent() {
        let (flight, clock) = flight();
        let waiting = submit(&flight, &clock, true, 1_000);
        trivet_base::runtime::sleep(Duration::from_millis(400)).await;
        let sent = message(&mut flight.open()).expect("a message");
        assert_eq!(sent[0].deadline_ms, 600);
        drop(waiting);
    }

    #[tokio::test(start_paused = true)]
    async fn a_message_contains_a_limited_number_of_calls() {
        let (flight, clock) = flight();
        let held: Vec<_> = (0..FLUSH_CALLS_MAX + 1).map(|_| submit(&flight, &clock, false, 1_000)).collect();
        let mut calls = flight.open();
        flight.deliver(v1::PipelineResponse::default());
        assert_eq!(take(&mut calls).map(|ids| ids.len()), Some(FLUSH_CALLS_MAX));
        assert_eq!(take(&mut calls).map(|ids| ids.len()), Some(1));
        drop(held);
    }
}
