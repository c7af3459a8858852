//! State that all calls share: a limit on the calls in progress, access to the node, and metrics.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tonic::metadata::MetadataMap;
use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::{Class, Error, Limits, Rank, Reason, Request, RequestId, Response, Result};
use trivet_node::router::Context;
use trivet_node::rules::Rules;

use super::attempts::TransactionAttempts;
use super::deadline;
use super::entry_point::EntryPoint;
use super::inbound::RequestBudget;
use super::metrics::{Meters, Method};
use super::outbound::{AnswerBudget, MeteredRead, ReadAccount, ReadOrigin};
use super::processor::Processor;

/// Maximum number of calls in progress on all connections together, unless `overload.calls_max` lowers it. It limits
/// their memory. Overload is noticed much earlier ([`Processor`], `pipeline`).
pub const CALLS_MAX: usize = trivet_node::Tuning::CALLS_MAX;
/// Further slots for administrative calls, so that an operator can raise a limit that clients have reached.
const ADMINISTRATION_SLOTS: usize = 1_024;
/// Suggested wait for callers that were refused because of too many calls.
const OVERLOADED_RETRY_AFTER: Duration = Duration::from_millis(100);

static CLIENT_ACCOUNT: ReadAccount = ReadAccount { origin: ReadOrigin::Client, stream: None };

/// State and functions shared by all gRPC services. Clones are cheap and refer to the same state.
#[derive(Clone)]
pub struct Edge {
    shared: Arc<EdgeState>,
}

struct EdgeState {
    entry_point: EntryPoint,
    limits: Limits,
    budget: Arc<RequestBudget>,
    answers: AnswerBudget,
    attempts: TransactionAttempts,
    clock: Clock,
    stopping: CancellationToken,
    in_flight: AtomicUsize,
    idle: Notify,
    meters: Meters,
    processor: Processor,
}

trivet_base::thread_safe!(EdgeState: entry_point, limits, budget, answers, attempts, clock, stopping, in_flight, idle, meters, processor);

/// Counts one call as in progress until it is dropped.
pub struct CallSlot<'a> {
    shared: &'a EdgeState,
}

impl Drop for CallSlot<'_> {
    fn drop(&mut self) {
        self.shared.meters.in_flight.decrement(1);
        let before = self.shared.in_flight.fetch_sub(1, Ordering::AcqRel);
        assert!(before > 0, "a call ends, but none counts as in progress");
        if before == 1 {
            self.shared.idle.notify_waiters();
        }
    }
}

impl Edge {
    /// Creates the shared state. `entry_point` gives access to the node.
    pub fn new(entry_point: EntryPoint, limits: Limits, clock: Clock) -> Edge {
        let budget = RequestBudget::new(&limits);
        let shared = EdgeState {
            entry_point,
            limits,
            budget,
            answers: AnswerBudget::default(),
            attempts: TransactionAttempts::default(),
            processor: Processor::new(clock.clone()),
            clock,
            stopping: CancellationToken::new(),
            in_flight: AtomicUsize::new(0),
            idle: Notify::new(),
            meters: Meters::look_up(),
        };
        Edge { shared: Arc::new(shared) }
    }

    /// The limits on requests.
    pub fn limits(&self) -> &Limits {
        &self.shared.limits
    }

    /// The memory that all requests in flight share.
    pub fn budget(&self) -> &Arc<RequestBudget> {
        &self.shared.budget
    }

    /// The memory of the answers that wait for their readers.
    pub fn answers(&self) -> &AnswerBudget {
        &self.shared.answers
    }

    /// Runs a call within the memory for reads. See [`MeteredRead::account`].
    pub fn metered<'a>(&'a self, account: Option<&'a ReadAccount>, deadline: Instant) -> MeteredRead<'a> {
        MeteredRead { memory: self.answers().reads(), account, clock: self.clock(), deadline }
    }

    /// Runs a read of queues within the memory for reads. The call has this metadata, and begins now.
    pub fn metered_library_read(&self, metadata: &MetadataMap) -> MeteredRead<'_> {
        self.metered_until(self.clock().now() + deadline::granted(deadline::requested(metadata)))
    }

    /// Like [`Edge::metered_library_read`], for a call that ends at this time.
    pub fn metered_until(&self, deadline: Instant) -> MeteredRead<'_> {
        self.metered(Some(&CLIENT_ACCOUNT), deadline)
    }

    /// The transactions that a further attempt may continue.
    pub fn attempts(&self) -> &TransactionAttempts {
        &self.shared.attempts
    }

    /// The node's clock, to which all deadlines of calls refer.
    pub fn clock(&self) -> &Clock {
        &self.shared.clock
    }

    /// The handles of the metrics that every call updates.
    pub fn meters(&self) -> &Meters {
        &self.shared.meters
    }

    /// Decides which unary calls the node refuses because of overload.
    pub fn processor(&self) -> &Processor {
        &self.shared.processor
    }

    /// Access to the node.
    pub fn entry_point(&self) -> &EntryPoint {
        &self.shared.entry_point
    }

    /// The rules for calls. `None` in tests without a node.
    pub fn rules(&self) -> Option<&Arc<Rules>> {
        self.shared.entry_point.node().map(|(node, _)| node.rules())
    }

    /// The ids of the evacuated nodes.
    pub fn evacuated(&self) -> Vec<u64> {
        let directory = self.shared.entry_point.node().map(|(node, _)| node.directory());
        let Some(directory) = directory.filter(|known| !known.zones().evacuations.is_empty()) else {
            return Vec::new();
        };

        let now_ms = self.shared.clock.wall_ms();
        directory.nodes().filter(|row| directory.evacuation_of(row.id, now_ms).is_some()).map(|row| row.id.0).collect()
    }

    /// The rank of a call of this class that arrives now.
    pub fn rank_of(&self, class: Class, user: Option<&str>) -> Rank {
        match user {
            Some(user) => Rank::of_user(class, user, self.shared.clock.wall_ms()),
            None => self.shared.processor.any_rank(class),
        }
    }

    /// Fires when the service begins to stop.
    pub fn stopping(&self) -> &CancellationToken {
        &self.shared.stopping
    }

    /// Reserves a slot for one call. If no slot is free, or the node is stopping, returns the error for the caller.
    pub fn admit(&self) -> Result<CallSlot<'_>> {
        self.admit_up_to(self.calls_max())
    }

    /// Like [`Edge::admit`], for an administrative call. The setting `overload.calls_max` does not limit it.
    pub fn admit_administration(&self) -> Result<CallSlot<'_>> {
        self.admit_up_to(CALLS_MAX + ADMINISTRATION_SLOTS)
    }

    fn calls_max(&self) -> usize {
        self.entry_point().node().map_or(CALLS_MAX, |(node, _)| node.tuning().calls_max.load(Ordering::Relaxed))
    }

    fn admit_up_to(&self, calls_max: usize) -> Result<CallSlot<'_>> {
        let shared = &*self.shared;
        if shared.stopping.is_cancelled() {
            return Err(stopping_error());
        }

        if shared.in_flight.fetch_add(1, Ordering::AcqRel) >= calls_max {
            shared.in_flight.fetch_sub(1, Ordering::AcqRel);
            let text = format!("{calls_max} calls are in progress on this node: retry later, or use another node");
            return Err(Error::new(Reason::Overloaded, text).with_retry_after(OVERLOADED_RETRY_AFTER));
        }

        shared.meters.in_flight.increment(1);
        Ok(CallSlot { shared })
    }

    /// Executes one request. The caller must count the call with [`Edge::answered`].
    pub async fn answer(&self, table: &str, request: &Request, context: Context) -> Result<Response> {
        let admitted = self.admit();
        let result = match admitted {
            Ok(_slot) if self.shared.clock.now() >= context.deadline => {
                self.shared.meters.abandoned.increment(1);
                let text = "the deadline passed before the node could begin with the call; use a longer deadline";
                Err(Error::new(Reason::DeadlineExceeded, text))
            }
            Ok(_slot) => {
                let result = self.shared.entry_point.execute_borrowed(table, request, context).await;
                if let (Err(error), Some(id)) = (&result, request_id(request)) {
                    log_write_failure(error, id);
                }
                result
            }
            Err(error) => Err(error),
        };

        if let Err(error) = &result {
            self.shared.meters.failed(error);
        }
        result
    }

    /// If a unary call was refused because of overload, counts that and waits before the error is sent.
    pub async fn hold_back(&self, error: &Error, rank: Rank, deadline: Instant) {
        if error.reason == Reason::Overloaded {
            self.shared.meters.refused(rank.class());
            let held = self.shared.processor.hold_refusal(deadline);
            self.shared.stopping.run_until_cancelled(held).await;
        }
    }

    /// Counts a call that is answered now, and records its duration since `started`.
    pub fn answered(&self, method: Method, started: Instant) {
        self.shared.meters.answered(method, self.shared.clock.now() - started);
    }

    /// Refuses new calls from now on and waits for those in flight, at most until `deadline`. Returns whether all calls
    /// were completed.
    pub async fn drain(&self, deadline: Instant) -> bool {
        self.shared.stopping.cancel();
        loop {
            let idle = self.shared.idle.notified();
            tokio::pin!(idle);
            // Register before reading the count, so that the end of the last call is not missed.
            idle.as_mut().enable();
            if self.shared.in_flight.load(Ordering::Acquire) == 0 {
                return true;
            }

            if trivet_base::runtime::timeout_at(deadline, idle).await.is_none() {
                return self.shared.in_flight.load(Ordering::Acquire) == 0;
            }
        }
    }
}

/// The error for calls to a node that is stopping.
pub fn stopping_error() -> Error {
    Error::new(Reason::NotReady, "this node is stopping: use another node")
}

fn request_id(request: &Request) -> Option<RequestId> {
    match request {
        Request::Write(write) => write.request,
        Request::Transact(transaction) => transaction.request,
        _ => None,
    }
}

/// Logs the request id of a write that failed with an internal error, so that an operator can find this write.
fn log_write_failure(error: &Error, id: RequestId) {
    if matches!(error.reason, Reason::Internal | Reason::Corruption) {
        let client = format_args!("{:016x}", id.client);
        let sequence = id.sequence;
        tracing::error!(%client, sequence, reason = error.reason.as_str(), "a write failed with an internal error");
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime;

    use super::*;
    use crate::service::testing::{self, read};

    /// Executes a read of one key.
    async fn call(edge: &Edge, request: Request, timeout: Duration) -> Result<Response> {
        edge.answer("t", &request, Context::new(edge.clock().now() + timeout, Rank::TOP)).await
    }

    #[tokio::test(start_paused = true)]
    async fn draining_refuses_new_calls_and_waits_for_those_in_flight() {
        let (entry_point, gate) = testing::gated_node();
        let clock = Clock::system();
        let edge = Edge::new(entry_point, Limits::default(), clock.clone());
        let old = runtime::spawn({
            let edge = edge.clone();
            async move { call(&edge, read("k"), Duration::from_secs(5)).await }
        });
        gate.entered().await;

        assert!(!edge.drain(clock.now() + Duration::from_millis(20)).await, "one call is in flight");
        let refused = call(&edge, read("k"), Duration::from_secs(5)).await;
        let refused = refused.expect_err("stopping");
        assert_eq!(refused.reason, Reason::NotReady);

        let drained = runtime::spawn({
            let edge = edge.clone();
            let deadline = clock.now() + Duration::from_secs(5);
            async move { edge.drain(deadline).await }
        });
        gate.open();
        assert!(drained.await.expect("no panic"));
        assert!(old.await.expect("no panic").is_ok());
    }

    #[tokio::test(start_paused = true)]
    async fn calls_beyond_the_concurrency_limit_are_refused_until_running_calls_end() {
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let places: Vec<_> = (0..CALLS_MAX).map(|_| edge.admit().expect("a place")).collect();
        let refused = edge.admit().err().expect("no place left");
        assert_eq!(refused.reason, Reason::Overloaded);
        assert!(refused.retry_after.is_some());
        drop(places);
        assert!(edge.admit().is_ok());
    }
}
