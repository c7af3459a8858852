//! A connection to one node.
//!
//! Promise: each call completes exactly once, at most [`SWEEP`] after its deadline. An error says truthfully whether
//! the call may have had an effect. A call that was never sent fails as unavailable. A write that was sent and got no
//! response fails with `RESULT_UNDETERMINED`.
//!
//! How a call is sent: [`Connection::call`] encodes it and adds it to the table of calls in flight ([`flight`]). The
//! connection has one pipelined stream ([`transport`]), which sends all queued calls in one message. So concurrent callers
//! share messages, system calls and wake-ups without a batching timer. Answers are matched to their calls by id, with
//! one lock per message. A call needs no task and no timer of its own. Instead, each connection has one sweeper task,
//! which fails the calls whose deadline has passed. It runs only while calls are in flight.
//!
//! The node says how many calls it wants to work on at the same time. Further calls wait at the client ([`queue`]).
//!
//! The connection is opened on first use and reopened after each break, with growing pauses. If an attempt to connect
//! fails, calls fail at once until an attempt succeeds. If calls time out and the node sends no other responses either,
//! the node counts as unhealthy for a short time, and the client prefers other nodes.
//!
//! Other calls are unary: `unary` sends the data calls of clients without pipelining, and `admin_calls` sends
//! administrative requests. `admin_methods` offers some of these requests as methods of [`Connection`].
//!
//! This module does not select the node and does not retry. The [`Client`](crate::Client) does both.

mod admin_calls;
mod admin_methods;
#[cfg(test)]
pub(crate) mod fake;
#[cfg(test)]
pub(crate) mod fake_network;
mod flight;
mod queue;
#[cfg(test)]
mod tests;
mod transport;
pub(crate) mod unary;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use transport::{ConnectCause, ConnectFailure, Transport};

use crate::routing::known_rules::KnownRules;
use trivet_base::read_allowance;
use trivet_base::runtime::{Clock, Instant, Stopwatch};
use trivet_base::types::{
    Action, Class, Condition, Error, Operation, Rank, Reason, Request, Response, Result, ScanBounds, TableRef,
    Timestamp, TraceParent,
};
use trivet_wire::channel::Meant;
use trivet_wire::proto::v1::{self, answer::Answer::NeededBytes};
use trivet_wire::{self as wire, Credentials, REQUEST_BYTES_MAX};

/// Interval at which the sweeper looks for overdue calls while calls are in flight. A call ends at most this long after
/// its deadline. Each sweep takes a few microseconds.
pub const SWEEP: Duration = Duration::from_millis(10);

/// Smoothing factor of the latency estimate: a new measurement has a weight of one divided by this number.
const LATENCY_KEEPS: u64 = 8;

/// Maximum number of bytes of one call. A longer call must not be sent, because the server ends the whole stream if a
/// message exceeds its limit. This limit is one mebibyte below that of the server, to leave space for the encoding.
const CALL_BYTES_MAX: usize = REQUEST_BYTES_MAX - (1 << 20);

/// A connection to one node. Clones share it, and it is closed when the last clone is dropped.
#[derive(Clone)]
pub struct Connection {
    handle: Arc<ConnectionInner>,
}

trivet_base::thread_safe!(Connection: handle);

/// The end user and the importance of a call.
#[derive(Clone, Copy, Debug)]
pub struct Caller<'a> {
    /// How important the call is.
    pub rank: Rank,
    /// How important the call is according to the rules, if they say so. The call waits for the node with this rank.
    /// The node applies the rules itself.
    pub ruled: Option<Rank>,
    /// The end user, if the caller names one. Only rules use it.
    pub user: Option<&'a str>,
    /// The trace context. Without one, a request that a node sends on behalf of a call gets the context of that call.
    pub trace: Option<&'a TraceParent>,
}

/// How a node treats a pipelined call.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct CallOptions {
    /// The node must not forward the call.
    pub forwarded: bool,
    /// A read gets the stored rows, whatever the role of the cluster.
    pub beyond_cut: bool,
    /// A write asks to change a protected table.
    pub overrides_protection: bool,
    /// A read of one key gets an empty value if the key has this version.
    pub unless_version: Option<Timestamp>,
}

struct ConnectionInner {
    transport: Arc<Transport>,
    started: AtomicBool,
    /// See [`Connection::latency_us`].
    latency_us: AtomicU64,
    /// Counts the calls without a rank of their own, to draw a rank for each.
    drawn: AtomicU64,
}

impl Drop for ConnectionInner {
    fn drop(&mut self) {
        self.transport.close();
    }
}

impl Connection {
    /// Creates a connection to the node at `address` (`host:port`). It connects on the first call.
    pub fn new(address: impl Into<Arc<str>>, clock: Clock) -> Connection {
        Connection::meant_for(Meant::default(), Credentials::default(), Arc::default(), address, clock)
    }

    /// Like [`Connection::new`], but once `meant` holds a cluster id, only nodes of that cluster answer the calls.
    /// `rules` receives the rules that the node sends.
    #[doc(hidden)]
    pub fn meant_for(
        meant: Meant,
        credentials: Credentials,
        rules: Arc<KnownRules>,
        address: impl Into<Arc<str>>,
        clock: Clock,
    ) -> Connection {
        let transport = Arc::new(Transport::new(address.into(), clock, meant, credentials, rules));
        let started = AtomicBool::new(false);
        let latency_us = AtomicU64::new(0);
        let drawn = AtomicU64::new(0);
        Connection { handle: Arc::new(ConnectionInner { transport, started, latency_us, drawn }) }
    }

    /// The connection of a node to its own administrative services. It has no pipelined stream.
    pub(crate) fn inside(services: wire::Channel, clock: Clock) -> Connection {
        let connection = Connection::new("this node", clock);
        connection.handle.started.store(true, Ordering::Relaxed);
        connection.transport().use_channel(services);
        connection
    }

    /// The node's address, as given to [`Connection::new`].
    pub fn address(&self) -> &str {
        &self.transport().address
    }

    /// Whether a call is likely to succeed. False if the last attempt to connect failed. Also false for a short time
    /// after a call timed out and the node had sent nothing in the meantime.
    pub fn is_healthy(&self) -> bool {
        self.transport().flight.is_healthy(&self.transport().clock)
    }

    /// Whether the node is connected now.
    pub(super) fn is_open(&self) -> bool {
        self.transport().is_open()
    }

    /// Whether the last attempt to connect failed.
    pub(super) fn is_down(&self) -> bool {
        self.transport().is_down()
    }

    /// Connects without a call.
    pub(super) fn open_in_background(&self) {
        self.started();
    }

    /// Why the last attempt to connect failed; `None` if it did not fail. The text continues a sentence that begins
    /// with the node's address.
    pub(super) fn failure_text(&self) -> Option<String> {
        self.transport().failure().map(|failed| failed.why)
    }

    /// The error that ends all attempts to connect to these nodes: one of them refuses the client's identity, or the
    /// client refuses the certificates of all.
    pub(super) fn refusal(all: &[Connection]) -> Option<Error> {
        let mut distrusted = Vec::new();
        for connection in all {
            match connection.transport().failure() {
                Some(ConnectFailure { cause: ConnectCause::Refused(error), .. }) => return Some(error),
                Some(ConnectFailure { cause: ConnectCause::Distrusted, why }) => {
                    distrusted.push(format!("the node at {} {why}", connection.address()))
                }
                _ => {}
            }
        }

        distrusted.first().filter(|_| distrusted.len() == all.len()).map(|why| Error::new(Reason::Unauthenticated, why))
    }

    /// Smoothed latency of recent calls in microseconds; 0 if there were none.
    pub(super) fn latency_us(&self) -> u64 {
        self.handle.latency_us.load(Ordering::Relaxed)
    }

    /// Adds a measurement to the latency estimate. Two concurrent updates may lose one measurement, which is harmless.
    pub(super) fn note_latency(&self, took: Duration) {
        let took = u64::try_from(took.as_micros()).unwrap_or(u64::MAX).max(1);
        let smoothed = match self.latency_us() {
            0 => took,
            before => before.saturating_mul(LATENCY_KEEPS - 1).saturating_add(took) / LATENCY_KEEPS,
        };
        self.handle.latency_us.store(smoothed.max(1), Ordering::Relaxed);
    }

    /// Number of calls that are queued or sent and not answered yet.
    pub(super) fn calls_in_flight(&self) -> usize {
        self.transport().flight.calls_in_flight()
    }

    /// Sends `request` for `table` over the pipelined stream and waits for the response until `deadline`. If
    /// `forwarded` is true, the node must answer or refuse the request itself and not forward it.
    ///
    /// Errors: those that the node returns; `NOT_READY` if the node is unreachable; `OVERLOADED` if too many calls are
    /// in flight, or if the node is overloaded; `DEADLINE_EXCEEDED` for a read without a response, or for a write that
    /// was never sent; `RESULT_UNDETERMINED` for a write that was sent and got no response. Dropping the future
    /// abandons the call.
    pub async fn call<'a>(
        &self,
        table: impl Into<TableRef<'a>>,
        request: &Request,
        deadline: Instant,
        forwarded: bool,
    ) -> Result<Response> {
        let caller =
            Caller { rank: Rank::drawn(Class::of(request), &self.handle.drawn), ruled: None, user: None, trace: None };
        self.call_for(table, request, deadline, forwarded, caller).await
    }

    /// Like [`Connection::call`], but the caller sets the rank and the end user of the call.
    pub async fn call_for<'a>(
        &self,
        table: impl Into<TableRef<'a>>,
        request: &Request,
        deadline: Instant,
        forwarded: bool,
        caller: Caller<'_>,
    ) -> Result<Response> {
        self.call_with(table, request, deadline, caller, CallOptions { forwarded, ..CallOptions::default() }).await
    }

    /// Like [`Connection::call_for`], for a call that a node forwards.
    #[doc(hidden)]
    pub async fn forward(
        &self,
        table: TableRef<'_>,
        request: &Request,
        deadline: Instant,
        beyond_cut: bool,
        caller: Caller<'_>,
    ) -> Result<Response> {
        let options = CallOptions { forwarded: true, beyond_cut, ..CallOptions::default() };
        self.call_with(table, request, deadline, caller, options).await
    }

    /// Like [`Connection::call_for`], with all options.
    pub(crate) async fn call_with<'a>(
        &self,
        table: impl Into<TableRef<'a>>,
        request: &Request,
        deadline: Instant,
        caller: Caller<'_>,
        options: CallOptions,
    ) -> Result<Response> {
        let transport = self.started();
        let table = table.into();
        let write = request.is_write();

        loop {
            let timeout = deadline.saturating_duration_since(transport.clock.now());
            if timeout.is_zero() {
                return Err(late(transport));
            }

            // Only a read that a node sends has an allowance.
            let allowed = read_allowance::current().filter(|_| !write);
            let weight = estimate_bytes(request)?;
            let reserved_bytes = allowed.unwrap_or_default() as u64;
            let call = v1::Call { reserved_bytes, ..encode_call(table, request, timeout, caller, options) };
            let waiting =
                transport.flight.submit(call, weight, write, deadline, caller.ruled.unwrap_or(caller.rank))?;

            let needed = match waiting.await? {
                v1::Answer { answer: Some(NeededBytes(needed)), .. } if allowed.is_some() => needed,
                answer => return wire::decode_answer(answer, write),
            };
            read_allowance::hold(needed as usize).await;
        }
    }

    /// Sends the call of a service over the pipelined stream, and returns its encoded response. `call` lacks its timeout.
    pub(crate) async fn call_pipelined_service(
        &self,
        call: v1::Call,
        rank: Rank,
        is_change: bool,
        deadline: Instant,
    ) -> Result<Bytes> {
        let transport = self.started();
        let timeout = deadline.saturating_duration_since(transport.clock.now());
        if timeout.is_zero() {
            return Err(late(transport));
        }

        let call = v1::Call { deadline_ms: wire::encode_timeout(timeout), ..call };
        let weight = checked_weight(prost::Message::encoded_len(&call))?;
        match transport.flight.submit(call, weight, is_change, deadline, rank)?.await?.answer {
            Some(v1::answer::Answer::Service(response)) => Ok(response),
            Some(v1::answer::Answer::Failure(failure)) => Err(wire::error_of_failure(failure, is_change)),
            _ => Err(Error::internal("unexpected response: not that of a service")),
        }
    }

    fn transport(&self) -> &Arc<Transport> {
        &self.handle.transport
    }

    /// Returns the transport, and starts its tasks if they do not run yet.
    fn started(&self) -> &Arc<Transport> {
        let started = &self.handle.started;
        if !started.load(Ordering::Relaxed) && !started.swap(true, Ordering::Relaxed) {
            transport::start(self.transport());
        }
        self.transport()
    }
}

/// Encodes a call, without its id.
fn encode_call(
    table: TableRef<'_>,
    request: &Request,
    timeout: Duration,
    caller: Caller<'_>,
    options: CallOptions,
) -> wire::proto::v1::Call {
    let mut call = wire::encode_call(0, table, request, timeout, options.forwarded);
    call.beyond_cut = options.beyond_cut;
    call.overrides_protection = options.overrides_protection;
    if let Some(wire::proto::v1::call::Call::Get(get)) = &mut call.call {
        get.unless_version = options.unless_version.map(|version| version.0);
    }

    call.rank = caller.rank.number().into();
    call.user = caller.user.map(str::to_owned).unwrap_or_default();
    if let Some(trace) = caller.trace.copied().or_else(Stopwatch::current_trace) {
        call.traceparent = trace.to_string();
    }
    call
}

/// The error for a call whose deadline passed before it was sent.
fn late(transport: &Transport) -> Error {
    Error::new(
        Reason::DeadlineExceeded,
        format!("the deadline passed before the call was sent to {}", transport.address),
    )
}

/// Returns an upper estimate of the size of a request on the wire. Fails if the request is too large for any server.
fn estimate_bytes(request: &Request) -> Result<usize> {
    /// Upper bound for the protobuf tags, lengths and numbers that accompany one key and its value.
    const OVERHEAD_BYTES: usize = 48;
    let tested = |condition: &Condition| condition.key.len() + condition.test.bytes() + OVERHEAD_BYTES;
    let changed = |operation: &Operation| {
        let fields = if let Action::Patch { changes } = &operation.action { changes.len() } else { 0 };
        operation.key.len() + operation.action.bytes() + OVERHEAD_BYTES * (1 + fields)
    };

    let weight = match request {
        Request::Read(read) => read.keys.iter().map(|key| key.len() + OVERHEAD_BYTES).sum(),
        Request::Write(write) => write.conditions.iter().map(tested).chain(write.operations.iter().map(changed)).sum(),
        Request::Transact(transaction) => {
            let conditions = transaction.conditions.iter().map(|(table, condition)| table.len() + tested(condition));
            let operations = transaction.operations.iter().map(|(table, operation)| table.len() + changed(operation));
            conditions.chain(operations).map(|bytes| bytes + OVERHEAD_BYTES).sum()
        }
        Request::Scan(scan) => bounds_bytes(&scan.bounds) + scan.cursor.as_ref().map_or(0, Bytes::len) + OVERHEAD_BYTES,
        Request::Changes(changes) => {
            bounds_bytes(&changes.bounds) + changes.cursor.as_ref().map_or(0, Bytes::len) + OVERHEAD_BYTES
        }
        Request::History { key, .. } => key.len() + OVERHEAD_BYTES,
        Request::Claim(claim) => claim.start.len() + OVERHEAD_BYTES,
        Request::Feed(feed) => feed.bytes() + OVERHEAD_BYTES * (2 + feed.rows.len()),
    };
    checked_weight(weight)
}

fn checked_weight(weight: usize) -> Result<usize> {
    if weight > CALL_BYTES_MAX {
        let text = format!(
            "the request has {weight} bytes, but servers accept at most {CALL_BYTES_MAX}: split it into smaller ones"
        );
        return Err(Error::new(Reason::BatchTooLarge, text));
    }
    Ok(weight)
}

fn bounds_bytes(bounds: &ScanBounds) -> usize {
    match bounds {
        ScanBounds::All | ScanBounds::Stored => 0,
        ScanBounds::Lookup(lookup) => lookup.bytes(),
        ScanBounds::Filtered(_) => {
            bounds_bytes(bounds.unfiltered()) + bounds.tests().iter().map(|test| test.bytes()).sum::<usize>()
        }
        ScanBounds::Tag(key) | ScanBounds::Prefix(key) => key.len(),
        ScanBounds::Range(from, to) => [from, to].into_iter().flatten().map(Bytes::len).sum(),
    }
}
