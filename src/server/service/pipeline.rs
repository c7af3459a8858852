//! The pipelined stream: many calls on one stream, executed concurrently and answered as soon as they are ready.
//!
//! Most of a node's traffic comes through these streams. To keep the cost per call low, a call has no task and no
//! channel of its own. Instead, each stream is one state machine, polled by the task that writes the connection's
//! frames. Each poll starts the calls that have arrived, advances every call that can continue, and sends all answers
//! that are ready in one message. Calls that wait for the same proposal or the same confirmation of leadership are
//! woken together, so their answers are sent together. Plain gets even share one future (`gets`). A stream with many
//! calls of services runs half of them in a second task (`helper`).
//!
//! Overload: if calls that can continue wait too long for their turn, the node asks the client to have fewer calls in
//! progress on this stream ([`Window`]). To measure the wait, a probe runs among the calls: it sleeps for a short time,
//! then waits for its turn like a call.
//!
//! The stream also tells the client the rules of operators: when it begins, and whenever they change. Another entry
//! among the calls waits for these changes. Every message names the evacuated nodes.
//!
//! Limits: a stream has at most [`CALLS_MAX`] calls and [`BYTES_MAX`] bytes of requests in progress. At the limit, the
//! node stops reading from the stream, and HTTP/2's flow control makes the sender wait. If more than [`FLUSH_BYTES`] of
//! answers or [`FLUSH_GETS`] gets are ready, further answers go into the next message. `inbound` reads the calls, and
//! refuses those for which the node has no memory. Large reads wait for the stream's share of the memory for reads.
//!
//! The stream ends when the client has closed its side and every answer is sent. When the node stops, it still reads
//! calls for [`LINGER`] and refuses each of them, so that the callers know that these calls had no effect. Then the
//! stream ends with NOT_READY. When the client disconnects, its calls are dropped. To find out the outcomes of its
//! writes, the client repeats them with the same request ids.

mod gets;
mod helper;
mod work;

use std::collections::VecDeque;
use std::future::Future;
use std::net::IpAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::{FuturesUnordered, Stream, StreamExt};
use prost::Message;
use tokio_util::sync::WaitForCancellationFutureOwned;
use tonic::Status;
use trivet_base::limits::Window;
use trivet_base::runtime::{self, Instant};
use trivet_base::types::Timestamp;
use trivet_node::security::Permit;
use trivet_wire::proto::v1::{self, Answer, Call, PipelineResponse};
use trivet_wire::{self as wire, to_failure, to_status};

use self::gets::{GetBatch, PlainGet};
use self::helper::{OWN_CALLS_MIN, StreamHelper};
use self::work::{EntryResult, EntryWork, FinishedEntry, StartedEntry, serve_entry};
use super::edge::{Edge, stopping_error};
use super::inbound::{Arrivals, Reservation};
use super::library::Library;
use super::metrics::Method;
use super::orders::StreamServices;
use super::outbound::StreamShare;
use super::parts::{ASK_FOR_LESS, Caller, SizeLimit};

/// Maximum number of calls in progress on one stream. This is enough for hundreds of concurrent callers. A higher limit
/// would not help, because one log entry contains no more commands than this.
pub const CALLS_MAX: usize = 1_024;
/// Maximum number of bytes of requests in progress on one stream: several of the largest batches.
pub const BYTES_MAX: usize = 32 << 20;
/// Once the collected answers have this size, they are sent as one message, and further answers go into the next one.
/// At this size, the fixed cost of a message does not matter, and every client accepts it.
pub const FLUSH_BYTES: usize = 1 << 20;
/// Replaces [`FLUSH_BYTES`] while the budget of answers is exhausted, so that small answers do not add up to large messages.
const SCARCE_FLUSH_BYTES: usize = 16 << 10;
/// Once this many gets are answered, the stream sends them before it continues. One confirmation of leadership wakes all
/// waiting gets. If they left in one message, client and node would take turns, and each would idle while the other works.
pub const FLUSH_GETS: usize = 32;
/// Maximum number of batches of gets that are being filled. With many more Raft groups, few gets share one anyway.
const OPEN_BATCHES_MAX: usize = 8;
/// How long a probe sleeps.
const PROBE_INTERVAL: Duration = Duration::from_millis(20);
/// How long a stopping node still reads calls in order to refuse them: some round trips.
const LINGER: Duration = Duration::from_millis(250);

/// Answers the calls that arrive on `incoming` from this caller.
pub fn pipeline<S>(
    library: Library,
    caller: Option<Caller>,
    incoming: S,
) -> impl Stream<Item = Result<PipelineResponse, Status>> + Send
where
    S: Stream<Item = Result<Arrivals, Status>> + Send + Unpin + 'static,
{
    let edge = library.edge().clone();
    let stopping = Box::pin(edge.stopping().clone().cancelled_owned());
    edge.meters().pipelines.increment(1);
    let mut pipeline = Pipeline {
        incoming: Some(incoming),
        waiting: VecDeque::new(),
        waiting_bytes: 0,
        refused: Vec::new(),
        memory: edge.budget().reservation(),
        reads: edge.answers().reads().stream_share(),
        running: FuturesUnordered::new(),
        helper: None,
        calls: 0,
        running_bytes: 0,
        window: Window::new(edge.clock().now()),
        announced: Window::FIRST,
        probing: false,
        active: false,
        may_have_new_rules: true,
        rules_sent: 0,
        flushing: false,
        stopping: StopState::Awaited(stopping),
        failure: None,
        address: caller.as_ref().map(|caller| caller.peer.address),
        permit: caller.as_ref().and_then(|caller| caller.permit.clone()),
        services: Arc::new(StreamServices { library, caller }),
        edge,
    };

    pipeline.follow_rules();
    pipeline
}

enum StopState {
    Awaited(Pin<Box<WaitForCancellationFutureOwned>>),
    Lingering(Pin<Box<dyn Future<Output = ()> + Send>>),
    Due,
}

struct Pipeline<S> {
    edge: Edge,
    services: Arc<StreamServices>,
    /// `None` after the client has closed its side.
    incoming: Option<S>,
    /// Calls that were received, but cannot start yet because of the limits, with their sizes and times of arrival.
    waiting: VecDeque<(Call, usize, Instant)>,
    waiting_bytes: usize,
    /// The answers to calls that were refused on arrival. The stream reads no further calls until it has sent them.
    refused: Vec<Answer>,
    /// The memory of the waiting and the running calls.
    memory: Reservation,
    /// The memory that the running reads may reserve.
    reads: StreamShare,
    running: FuturesUnordered<BoxFuture<'static, FinishedEntry>>,
    helper: Option<StreamHelper>,
    /// Number of running calls, including those of the helper.
    calls: usize,
    running_bytes: usize,
    window: Window,
    /// The window that the client knows.
    announced: usize,
    /// Whether a probe runs.
    probing: bool,
    /// Whether a call has been started since the probe began.
    active: bool,
    /// Whether the rules may be newer than those that the client knows.
    may_have_new_rules: bool,
    /// The revision of the rules that the client knows.
    rules_sent: u64,
    /// Whether the next poll must let the connection send the last message.
    flushing: bool,
    /// The address of the client.
    address: Option<IpAddr>,
    /// The identity of the client, on a node with TLS.
    permit: Option<Arc<Permit>>,
    stopping: StopState,
    /// The error that ended the client's side. It is sent to the client after the last answer.
    failure: Option<Status>,
}

impl<S: Stream<Item = Result<Arrivals, Status>> + Unpin> Pipeline<S> {
    fn is_full(&self) -> bool {
        self.calls >= CALLS_MAX || self.running_bytes >= BYTES_MAX
    }

    /// Starts the calls of the last message, as far as the limits allow.
    fn start_waiting(&mut self) {
        let mut batches: VecDeque<GetBatch> = VecDeque::new();
        // If no call is running, the next one may start even if it is larger than the limit. Otherwise it would never be
        // answered.
        while (self.calls == 0 || !self.is_full())
            && let Some((call, size, at)) = self.waiting.pop_front()
        {
            self.waiting_bytes -= size;
            let Some(get) = PlainGet::from_call(&call, &self.edge, self.address, self.permit.as_deref()) else {
                self.start(call, size, at);
                continue;
            };

            let position = batches.iter().position(|gets| gets.accepts(&get, FLUSH_GETS)).unwrap_or_else(|| {
                batches.push_back(GetBatch::new(at));
                batches.len() - 1
            });
            self.count(size);
            batches[position].push(call, get, size);
            if batches.len() > OPEN_BATCHES_MAX {
                self.start_batches(batches.pop_front());
            }
        }
        self.start_batches(batches);
    }

    fn start_batches(&mut self, batches: impl IntoIterator<Item = GetBatch>) {
        for gets in batches {
            let size = gets.bytes;
            let at = gets.at;
            let work = EntryWork::Gets(Box::new(gets), self.address, self.permit.clone());
            self.running.push(serve_entry(StartedEntry { edge: self.edge.clone(), work, size, at }));
        }
    }

    fn start(&mut self, call: Call, size: usize, at: Instant) {
        let handed_over = self.helper.as_ref().map_or(0, |helper| helper.calls);
        let own = self.calls - handed_over;
        self.count(size);

        let is_service = matches!(call.call, Some(v1::call::Call::Service(_)));
        let work = if is_service {
            let services = self.services.clone();
            EntryWork::Service(Box::pin(async move { services.serve(call, at).await }))
        } else {
            EntryWork::Call(Box::new(call), self.address, self.permit.clone(), self.reads.clone())
        };

        let entry = StartedEntry { edge: self.edge.clone(), work, size, at };
        if is_service && own >= OWN_CALLS_MIN && own > handed_over {
            self.helper.get_or_insert_with(|| StreamHelper::start(CALLS_MAX)).push(entry);
        } else {
            self.running.push(serve_entry(entry));
        }
    }

    /// Counts a call of this size as running.
    fn count(&mut self, size: usize) {
        self.calls += 1;
        self.running_bytes += size;
        self.active = true;
        if !self.probing {
            self.window.begin(self.edge.clock().now());
            self.probe();
        }

        let calls = self.calls;
        assert!(calls <= CALLS_MAX, "{calls} calls are in progress on one stream, more than {CALLS_MAX}");
        self.window.note_calls(calls);
    }

    fn probe(&mut self) {
        assert!(!self.probing, "a second probe starts");
        let at = self.edge.clock().now() + PROBE_INTERVAL;
        self.running.push(serve_entry(StartedEntry { edge: self.edge.clone(), work: EntryWork::Probe, size: 0, at }));
        self.probing = true;
        self.active = false;
    }

    /// Waits for the next change of the rules.
    fn follow_rules(&mut self) {
        if let Some(rules) = self.edge.rules() {
            let edge = self.edge.clone();
            let work = EntryWork::Rules(rules.changes());
            let at = self.edge.clock().now();
            self.running.push(serve_entry(StartedEntry { edge, work, size: 0, at }));
        }
    }

    /// The rules, if the client does not know the newest ones.
    fn new_rules(&mut self) -> Option<v1::RuleSet> {
        let rules = self.edge.rules()?;
        if let Some(permit) = &self.permit {
            // The client may have lost its identity since it opened the stream.
            permit.inspect(|_| ())?;
        }

        let revision = *rules.changes().borrow();
        if revision == self.rules_sent {
            return None;
        }
        self.rules_sent = revision;
        Some((&*rules.known()).into())
    }

    /// Notes how long the probe has waited for its turn since `due`. A client that reads slowly also delays the probe,
    /// and then gets a smaller window, because it cannot receive more answers anyway. Continues to measure while calls
    /// arrive, or while calls wait and the window can grow.
    fn end_probe(&mut self, due: Instant) {
        let now = self.edge.clock().now();
        self.probing = false;
        self.window.note_calls(self.calls);
        if let Some(shortest) = self.window.note_wait(now.saturating_duration_since(due), now) {
            self.edge.meters().turn_wait.record(shortest);
            self.edge.entry_point().note_wait(shortest);
        }

        if self.active || self.window.is_tight(self.calls) {
            self.probe();
        }
    }

    /// Starts the calls that have arrived, as far as the limits allow.
    fn poll_incoming(&mut self, cx: &mut Context<'_>) {
        loop {
            self.start_waiting();
            if self.is_full() || !self.waiting.is_empty() || !self.refused.is_empty() {
                return;
            }

            let Some(incoming) = &mut self.incoming else { return };
            match incoming.poll_next_unpin(cx) {
                Poll::Ready(Some(Ok(arrivals))) => self.receive(arrivals),
                Poll::Ready(Some(Err(status))) => {
                    self.failure = Some(wire::explain(&status).unwrap_or(status));
                    self.incoming = None;
                }
                Poll::Ready(None) => self.incoming = None,
                Poll::Pending => return,
            }
        }
    }

    /// Queues calls that have arrived.
    fn receive(&mut self, Arrivals { calls, refused, mut memory }: Arrivals) {
        let seen = calls.iter().map(|(call, _)| call.seen).max().unwrap_or_default();
        self.edge.clock().observe(Timestamp(seen));

        let now = self.edge.clock().now();
        self.waiting.extend(calls.into_iter().map(|(call, size)| (call, size, now)));
        self.waiting_bytes += memory.bytes();
        self.memory.absorb(&mut memory);
        self.refused = refused;
    }

    /// The next entry that has ended, in the helper or in this task.
    fn poll_finished(&mut self, cx: &mut Context<'_>) -> Poll<Option<FinishedEntry>> {
        match self.helper.as_mut().map(|helper| helper.poll_finished(cx)) {
            Some(Poll::Ready(Some(finished))) => Poll::Ready(Some(finished)),
            _ => self.running.poll_next_unpin(cx),
        }
    }

    /// Collects the answers that are ready, up to the size of one message.
    fn poll_running(&mut self, cx: &mut Context<'_>) -> Vec<Answer> {
        let mut answers = std::mem::take(&mut self.refused);
        let mut bytes = 0;
        let mut gets = 0;
        let mut discarded_bytes = 0;
        let mut now = None;
        let bytes_max = if self.edge.answers().is_exhausted() { SCARCE_FLUSH_BYTES } else { FLUSH_BYTES };

        while bytes < bytes_max
            && !self.flushing
            && let Poll::Ready(Some(finished)) = self.poll_finished(cx)
        {
            let known = answers.len();
            self.running_bytes -= finished.size;
            match finished.done {
                EntryResult::Answer(answer) => answers.push(answer),
                EntryResult::Gets(batch) => {
                    answers.extend(batch.answers);
                    // `start` counts the returned gets as running again.
                    self.calls -= batch.returned.len();
                    for call in batch.returned {
                        let size = call.encoded_len();
                        self.start(call, size, finished.at);
                    }
                }
                EntryResult::Probe => self.end_probe(finished.at),
                EntryResult::Rules => {
                    self.follow_rules();
                    self.may_have_new_rules = true;
                }
            }

            for answer in &mut answers[known..] {
                self.calls -= 1;
                self.window.note_answer();
                if let Some(method) = finished.method {
                    let now = *now.get_or_insert_with(|| self.edge.clock().now());
                    self.edge.meters().answered(method, now - finished.at);
                }

                let size = answer.encoded_len();
                match SizeLimit::on_stream(false).check(size, ASK_FOR_LESS) {
                    Ok(()) => bytes += size,
                    Err(error) => answer.answer = Some(v1::answer::Answer::Failure(to_failure(&error))),
                }
                gets += usize::from(matches!(finished.method, Some(Method::Get)));
                if let Some(v1::answer::Answer::NeededBytes(needed)) = answer.answer {
                    discarded_bytes += needed as usize;
                }
            }
            // A request for memory is short, but has cost a large read. Hundreds in one message would all be late.
            self.flushing = gets >= FLUSH_GETS || discarded_bytes >= FLUSH_BYTES;
        }

        assert!(gets < 2 * FLUSH_GETS, "one message answers {gets} gets, as many as two full batches");
        self.memory.shrink_to(self.waiting_bytes + self.running_bytes);
        answers
    }

    /// Whether the stream must end because the node is stopping: [`LINGER`] has passed since the node began to stop.
    fn poll_stop(&mut self, cx: &mut Context<'_>) -> bool {
        loop {
            match &mut self.stopping {
                StopState::Awaited(signal) => match signal.as_mut().poll(cx) {
                    Poll::Ready(()) => self.stopping = StopState::Lingering(Box::pin(runtime::sleep(LINGER))),
                    Poll::Pending => return false,
                },
                StopState::Lingering(time) => match time.as_mut().poll(cx) {
                    Poll::Ready(()) => self.stopping = StopState::Due,
                    Poll::Pending => return false,
                },
                StopState::Due => return true,
            }
        }
    }
}

impl<S: Stream<Item = Result<Arrivals, Status>> + Unpin> Stream for Pipeline<S> {
    type Item = Result<PipelineResponse, Status>;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = &mut *self;
        if std::mem::take(&mut this.flushing) {
            // gRPC joins messages until the stream has none ready.
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }

        loop {
            this.poll_incoming(cx);
            let answers = this.poll_running(cx);

            let window = this.window.size();
            // If all calls wait for something else, no answer would tell the client that it may send more.
            let wider = window > this.announced;
            let informs = std::mem::take(&mut this.may_have_new_rules);
            let rules = if informs { this.new_rules() } else { None };
            if !answers.is_empty() || wider || rules.is_some() || (informs && !this.edge.evacuated().is_empty()) {
                this.announced = window;
                if !answers.is_empty() {
                    this.edge.meters().flush_answers.record(answers.len() as f64);
                }
                let window = u32::try_from(window).unwrap_or(u32::MAX);
                let evacuated = this.edge.evacuated();
                return Poll::Ready(Some(Ok(PipelineResponse { answers, window, rules, evacuated })));
            }

            if this.calls > 0 {
                // The task is woken when a running call completes. Then it can also start calls that the limits have
                // delayed.
                this.poll_stop(cx);
                return Poll::Pending;
            }

            // Bytes that are counted without a call would keep the stream at its limit.
            assert!(this.running_bytes == 0, "no call runs, but {} bytes count as in progress", this.running_bytes);
            if !this.waiting.is_empty() {
                continue;
            }

            if this.incoming.is_none() {
                return Poll::Ready(this.failure.take().map(Err));
            }
            if this.poll_stop(cx) {
                this.incoming = None;
                this.failure = None;
                return Poll::Ready(Some(Err(to_status(&stopping_error()))));
            }
            return Poll::Pending;
        }
    }
}

impl<S> Drop for Pipeline<S> {
    fn drop(&mut self) {
        self.edge.meters().pipelines.decrement(1);
    }
}

#[cfg(test)]
mod tests {
    use futures::channel::mpsc;
    use trivet_base::runtime::Clock;
    use trivet_base::types::Limits;
    use trivet_wire::proto::v1::{GetRequest, answer, call};

    use super::*;
    use crate::service::inbound::RequestBudget;
    use crate::service::testing;

    fn get(id: u64, key: &str) -> Call {
        let get = GetRequest { table: "t".into(), key: key.to_owned().into(), ..Default::default() };
        Call { id, call: Some(call::Call::Get(get)), ..Call::default() }
    }

    fn message(calls: Vec<Call>) -> Result<Arrivals, Status> {
        let calls = calls.into_iter().map(|call| (call, 0)).collect();
        Ok(Arrivals { calls, refused: Vec::new(), memory: RequestBudget::new(&Limits::default()).reservation() })
    }

    fn ids(response: Option<Result<PipelineResponse, Status>>) -> Vec<u64> {
        let answers = response.expect("not the end").expect("no failure").answers;
        let mut ids: Vec<_> = answers.into_iter().map(|answer| answer.id).collect();
        ids.sort_unstable();
        ids
    }

    /// The future of each call is copied several times, so it must be small. With 14 KB, the copies take a fifth of a
    /// node's processor time.
    #[test]
    fn the_async_future_of_a_pipelined_call_takes_at_most_4_kib_of_memory() {
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let at = edge.clock().now();
        let work = EntryWork::Call(Box::new(get(1, "k")), None, None, edge.answers().reads().stream_share());
        let size = size_of_val(&*serve_entry(StartedEntry { edge, work, size: 0, at }));
        assert!(size <= 4_096, "{size} bytes: box the branches that few calls take");
    }

    #[tokio::test(start_paused = true)]
    async fn answers_that_are_ready_are_sent_in_one_message() {
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let (sender, receiver) = mpsc::unbounded();
        let mut stream = Box::pin(pipeline(Library::new(edge), None, receiver));
        sender.unbounded_send(message(vec![get(1, "a"), get(2, "b")])).expect("open");
        sender.unbounded_send(message(vec![get(3, "c")])).expect("open");
        assert_eq!(ids(stream.next().await), [1, 2, 3]);
        sender.unbounded_send(message(vec![get(4, "d")])).expect("open");
        drop(sender);
        assert_eq!(ids(stream.next().await), [4]);
        assert!(stream.next().await.is_none(), "the client closed and everything is answered");
    }

    #[tokio::test(start_paused = true)]
    async fn a_second_task_answers_half_of_many_service_calls() {
        let service = |id| Call { id, call: Some(call::Call::Service(v1::ServiceCall::default())), ..Call::default() };
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let tasks = || tokio::runtime::Handle::current().metrics().num_alive_tasks();
        let (sender, receiver) = mpsc::unbounded();
        let mut stream = Box::pin(pipeline(Library::new(edge), None, receiver));
        let without_helper = tasks();

        sender.unbounded_send(message((0..OWN_CALLS_MIN as u64).map(service).collect())).expect("open");
        assert_eq!(ids(stream.next().await).len(), OWN_CALLS_MIN);
        assert_eq!(tasks(), without_helper, "a few calls need no helper");

        let many = 3 * CALLS_MAX as u64;
        sender.unbounded_send(message((0..many).map(service).collect())).expect("open");
        drop(sender);
        let mut answered = ids(stream.next().await);
        assert_eq!(answered.len(), CALLS_MAX / 2, "the helper has not run yet");
        assert_eq!(tasks(), without_helper + 1);

        while let Some(response) = stream.next().await {
            answered.extend(ids(Some(response)));
        }
        answered.sort_unstable();
        assert!(answered.into_iter().eq(0..many), "each call has one answer");

        drop(stream);
        runtime::sleep(PROBE_INTERVAL).await;
        assert_eq!(tasks(), without_helper, "the helper ends with its stream");
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_call_delays_no_other_call_and_is_answered_after_the_client_stops_sending() {
        let (entry_point, gate) = testing::gated_node();
        let edge = Edge::new(entry_point, Limits::default(), Clock::system());
        let (sender, receiver) = mpsc::unbounded();
        let mut stream = Box::pin(pipeline(Library::new(edge), None, receiver));
        sender.unbounded_send(message(vec![get(1, "slow"), get(2, "quick"), get(3, "")])).expect("open");
        drop(sender);
        assert_eq!(ids(stream.next().await), [2, 3]);
        gate.open();
        assert_eq!(ids(stream.next().await), [1]);
        assert!(stream.next().await.is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn an_invalid_call_does_not_affect_others() {
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let mut nothing = get(2, "k");
        nothing.call = None;
        let calls = vec![get(1, "k"), nothing];
        let mut stream = Box::pin(pipeline(Library::new(edge), None, futures::stream::iter([message(calls)])));
        let answers = stream.next().await.expect("an answer").expect("no failure").answers;
        let of = |id| answers.iter().find(|a| a.id == id).and_then(|a| a.answer.clone()).expect("answered");
        assert!(matches!(of(1), answer::Answer::Get(_)));
        assert!(matches!(of(2), answer::Answer::Failure(failure) if failure.reason == "INVALID_REQUEST"));
    }

    #[tokio::test(start_paused = true)]
    async fn a_stream_queues_calls_beyond_its_concurrency_limit() {
        let (entry_point, gate) = testing::gated_node();
        let edge = Edge::new(entry_point, Limits::default(), Clock::system());
        let (sender, receiver) = mpsc::unbounded();
        let mut stream = Box::pin(pipeline(Library::new(edge), None, receiver));
        let many = (0..CALLS_MAX as u64 + 5).map(|id| get(id, "slow")).collect();
        sender.unbounded_send(message(many)).expect("open");
        sender.unbounded_send(message(vec![get(9_999, "quick")])).expect("open");
        drop(sender);
        assert!(futures::poll!(stream.next()).is_pending());
        assert_eq!(gate.inside(), CALLS_MAX);
        gate.open();
        let mut seen = 0;
        while let Some(response) = stream.next().await {
            seen += response.expect("no failure").answers.len();
        }
        assert_eq!(seen, CALLS_MAX + 6);
    }

    #[tokio::test(start_paused = true)]
    async fn the_client_learns_that_it_may_send_more_although_all_calls_wait() {
        let (entry_point, _gate) = testing::gated_node();
        let edge = Edge::new(entry_point, Limits::default(), Clock::system());
        let (sender, receiver) = mpsc::unbounded();
        let mut stream = Box::pin(pipeline(Library::new(edge), None, receiver));
        let calls = Window::FIRST as u64;
        sender.unbounded_send(message((0..calls).map(|id| get(id, "slow")).collect())).expect("open");
        let mut windows = vec![Window::FIRST as u32];
        while windows.last() < Some(&(2 * calls as u32)) {
            let received = stream.next().await.expect("open").expect("no failure");
            assert!(received.answers.is_empty() && Some(&received.window) > windows.last(), "{received:?}");
            windows.push(received.window);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_client_learns_to_send_less_if_calls_wait_long_for_their_turn() {
        let (entry_point, gate) = testing::gated_node();
        let edge = Edge::new(entry_point, Limits::default(), Clock::system());
        let (sender, receiver) = mpsc::unbounded();
        let mut stream = Box::pin(pipeline(Library::new(edge), None, receiver));
        sender.unbounded_send(message(vec![get(1, "slow")])).expect("open");
        // Between two turns of the stream, the processor is busy with other tasks for 100 ms.
        for turn in 0..20 {
            sender.unbounded_send(message(vec![get(10 + turn, "quick")])).expect("open");
            assert_eq!(ids(stream.next().await), [10 + turn]);
            assert!(futures::poll!(stream.next()).is_pending());
            runtime::sleep(Duration::from_millis(100)).await;
        }
        gate.open();
        let received = stream.next().await.expect("open").expect("no failure");
        assert!((received.window as usize) < Window::FIRST / 4, "{received:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn the_first_of_many_gets_leave_before_the_others_are_executed() {
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let calls = (0..FLUSH_GETS as u64 + 5).map(|id| get(id, "k")).collect();
        let mut stream = Box::pin(pipeline(Library::new(edge), None, futures::stream::iter([message(calls)])));
        assert_eq!(ids(stream.next().await).len(), FLUSH_GETS);
        assert!(futures::poll!(stream.next()).is_pending(), "the connection gets a turn to send");
        assert_eq!(ids(stream.next().await).len(), 5);
    }

    #[tokio::test(start_paused = true)]
    async fn many_large_answers_are_spread_over_several_messages() {
        let value = bytes::Bytes::from(vec![0; FLUSH_BYTES / 2]);
        let edge = Edge::new(testing::constant_node(value), Limits::default(), Clock::system());
        let calls = (0..5).map(|id| get(id, "k")).collect();
        let mut stream = Box::pin(pipeline(Library::new(edge), None, futures::stream::iter([message(calls)])));
        let mut sizes = Vec::new();
        while let Some(response) = stream.next().await {
            sizes.push(response.expect("no failure").answers.len());
        }
        assert_eq!(sizes, [2, 2, 1]);
    }

    #[tokio::test(start_paused = true)]
    async fn reads_beyond_the_reservation_of_their_sender_ask_for_memory_one_by_one() {
        let large = crate::service::EntryPoint::Fake(Arc::new(|_, _| {
            Box::pin(async {
                trivet_base::read_allowance::hold(FLUSH_BYTES).await;
                unreachable!("the sender has reserved less")
            })
        }));
        let edge = Edge::new(large, Limits::default(), Clock::system());
        let calls = (0..3).map(|id| Call { reserved_bytes: 1_000, ..get(id, "k") }).collect();
        let stream = pipeline(Library::new(edge), None, futures::stream::iter([message(calls)]));

        let messages: Vec<_> = stream.map(|response| response.expect("no failure").answers).collect().await;
        let needed = |id| vec![Answer { id, answer: Some(answer::Answer::NeededBytes(FLUSH_BYTES as u64)) }];
        assert_eq!(messages, [0, 1, 2].map(needed));
    }

    #[tokio::test(start_paused = true)]
    async fn an_unreadable_message_ends_the_stream_after_all_pending_answers() {
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let broken = Err(Status::internal("failed to decode"));
        let mut stream =
            Box::pin(pipeline(Library::new(edge), None, futures::stream::iter([message(vec![get(1, "k")]), broken])));
        assert_eq!(ids(stream.next().await), [1]);
        let status = stream.next().await.expect("the failure").expect_err("a failure");
        assert!(status.message().ends_with("failed to decode"), "{status:?}");
        assert_eq!(wire::error_of_status(&status, true).reason, trivet_base::types::Reason::InvalidRequest);
        assert!(stream.next().await.is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn a_stopping_node_refuses_new_calls_and_then_ends_the_stream() {
        let clock = Clock::system();
        let edge = Edge::new(testing::echo_node(), Limits::default(), clock.clone());
        let (sender, receiver) = mpsc::unbounded();
        let mut stream = Box::pin(pipeline(Library::new(edge.clone()), None, receiver));
        assert!(futures::poll!(stream.next()).is_pending());
        assert!(edge.drain(clock.now()).await);
        assert!(futures::poll!(stream.next()).is_pending());
        sender.unbounded_send(message(vec![get(1, "k")])).expect("still open");
        let answers = stream.next().await.expect("an answer").expect("no failure").answers;
        let Some(answer::Answer::Failure(failure)) = &answers[0].answer else { panic!("refused") };
        assert_eq!(failure.reason, "NOT_READY");
        let status = stream.next().await.expect("the end").expect_err("says why");
        assert_eq!(status.code(), tonic::Code::Unavailable);
        assert!(stream.next().await.is_none());
    }
}
