//! Measures each call, and passes the measurement to the slow log, the traces and the counts by table.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};
use std::time::Duration;

use trivet_base::limits::Health;
use trivet_base::runtime::{Instant, Stopwatch, Wait, spawn};
use trivet_base::types::{Kind, Problem, ProblemCode, Reason, Result, TableId, TraceParent};
use trivet_storage::LogWriter;
use trivet_wire::admin::{SlowCall, SlowEntry};

use super::otlp::{self, Collector};
use super::rows::RowEstimates;
use super::samples::Samples;
use super::slow::{SlowAsk, SlowLog};
use super::subject::HasSubject;
use super::tables::{HealthAsk, NodeLoad, Rates, TableCalls};
use super::traces::{Trace, Tracer};
use crate::membership::Member;

/// The failure of a call whose caller stopped waiting.
const CANCELLED: &str = "CANCELLED";

/// The settings of the slow log and of traces.
#[derive(Clone, Debug)]
pub struct MonitorOptions {
    /// A call that takes this many milliseconds is slow; 0 turns the slow log off.
    pub slow_ms: u64,
    /// The receiver of spans; `None` turns traces off.
    pub collector: Option<Collector>,
    /// One in this many calls without a trace context begins a trace; 0 means none.
    pub sample_one_in: u64,
}

/// How a call uses its table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Usage {
    /// The call counts as a read of its table.
    Read,
    /// The call counts as a write of its table.
    Write,
    /// It waits for changes, jobs or a lease, so it is never slow and is not counted for a table.
    Poll,
}

/// The facts about a call that are known when it arrives.
#[derive(Clone, Copy, Debug)]
pub struct Arrival {
    /// When the call arrived.
    pub at: Instant,
    /// The name of the method.
    pub method: &'static str,
    /// How the call uses its table.
    pub usage: Usage,
    /// Whether another node forwarded the call.
    pub forwarded: bool,
    /// The trace context that the caller sent.
    pub parent: Option<TraceParent>,
}

/// The measurements of this node's calls.
pub struct Monitor {
    member: Arc<Member>,
    writer: LogWriter,
    slow_us: AtomicU64,
    slow: SlowLog,
    tables: Arc<TableCalls>,
    rows: Arc<RowEstimates>,
    tracer: OnceLock<Tracer>,
    samples: Samples,
}

impl Monitor {
    /// Creates a monitor. It logs and exports nothing before [`Monitor::start`].
    pub fn new(member: Arc<Member>, writer: LogWriter) -> Monitor {
        Monitor {
            member,
            writer,
            slow_us: AtomicU64::new(u64::MAX),
            slow: SlowLog::default(),
            tables: Arc::default(),
            rows: Arc::default(),
            tracer: OnceLock::new(),
            samples: Samples::default(),
        }
    }

    /// Applies the settings and starts the background tasks, which end when the node stops. Call it once.
    pub fn start(&self, options: MonitorOptions) {
        self.set_slow_ms(options.slow_ms);
        let member = self.member.clone();
        let tables = self.tables.clone();
        spawn(async move { member.life().run_until_stopping(tables.run(&member)).await });

        if let Some(collector) = options.collector {
            let (tracer, spans) = Tracer::new(options.sample_one_in);
            assert!(self.tracer.set(tracer).is_ok(), "a monitor is started only once");
            let member = self.member.clone();
            spawn(async move { member.life().run_until_stopping(otlp::run(collector, &member, spans)).await });
        }
    }

    /// Changes [`MonitorOptions::slow_ms`].
    pub fn set_slow_ms(&self, slow_ms: u64) {
        self.slow_us.store(if slow_ms == 0 { u64::MAX } else { slow_ms.saturating_mul(1_000) }, Ordering::Relaxed);
    }

    /// Changes [`MonitorOptions::sample_one_in`], if the monitor was started with a collector.
    pub fn set_sample_one_in(&self, calls: u64) {
        if let Some(tracer) = self.tracer.get() {
            tracer.sample_one_in.store(calls, Ordering::Relaxed);
        }
    }

    /// The latest slow calls of this node, newest first.
    pub fn slow_entries(&self, question: SlowAsk) -> Vec<SlowEntry> {
        self.slow.latest(question, self.member.clock().now())
    }

    /// The last hour of the main metrics of this node and of the others.
    pub fn samples(&self) -> &Samples {
        &self.samples
    }

    /// The calls that clients have sent to this node in the last five seconds, for all tables together.
    pub fn rates(&self) -> Rates {
        let add = |all: Rates, one: Rates| Rates { reads: all.reads + one.reads, writes: all.writes + one.writes };
        self.tables.rates().into_values().fold(Rates::default(), add)
    }

    /// The calls that clients send to this node, and the sizes of the shards that it leads.
    pub async fn load(&self) -> NodeLoad {
        NodeLoad { shards: self.rows.sizes(&self.member).await, rates: self.tables.rates() }
    }

    /// The recent calls that clients have sent to this node for these tables.
    pub fn health(&self, question: &HealthAsk) -> BTreeMap<TableId, Health> {
        self.tables.health(question)
    }

    /// The calls that clients have sent to this node since it started, for all tables together.
    pub fn all_calls(&self) -> Health {
        self.tables.all_calls()
    }

    /// The metrics by table, as Prometheus text.
    pub fn table_metrics(&self) -> String {
        self.tables.render()
    }

    /// The problem `DISK_SLOW`, if this node has it.
    pub fn slow_disk(&self) -> Option<Problem> {
        let sentence = self.writer.slowness(self.member.clock().now())?;
        Some(Problem::of_node(ProblemCode::DiskSlow, self.member.id(), &sentence))
    }

    fn finish(&self, call: &mut CallMeasurement<'_>, failure: Option<&'static str>) {
        let took_us = call.watch.took_us();
        let counts = call.usage != Usage::Poll;

        // The node that has forwarded a call counts it.
        let table = call.watch.place().map(|(table, _)| table).or_else(|| self.shed_table(call, failure?));
        if let Some(table) = table.filter(|_| counts && !call.forwarded) {
            self.tables.count(table, call.usage, failure.is_some(), took_us);
            if failure.is_some_and(is_fault) {
                self.tables.count_fault(table);
            }
        }

        let slow = counts && took_us >= self.slow_us.load(Ordering::Relaxed);
        if slow || call.trace.is_some() {
            self.log_and_export(call, failure, slow);
        }
    }

    /// The table of a call that overload has ended before it was routed.
    #[cold]
    fn shed_table(&self, call: &CallMeasurement<'_>, failure: &str) -> Option<TableId> {
        let is_shed = matches!(Reason::parse(failure), Some(Reason::Overloaded | Reason::DeadlineExceeded));
        let name = call.subject.filter(|_| is_shed)?.counted_table()?;
        self.member.directory().table_by_name(name).map(|entry| entry.descriptor.id)
    }

    #[cold]
    fn log_and_export(&self, call: &mut CallMeasurement<'_>, failure: Option<&'static str>, slow: bool) {
        let now = self.member.clock().now();
        let tracer = self.tracer.get();
        let logged = slow && self.slow.admits(now);

        // Each entry of the slow log gets a trace, even if its call was not sampled.
        if logged && tracer.is_some() && call.trace.is_none() {
            call.trace = Some(Box::new(CallTrace::new(Trace::root())));
        }

        let span = tracer.zip(call.trace.as_deref().filter(|traced| traced.trace.own.sampled).cloned());
        if !logged && span.is_none() {
            return;
        }

        let mut subject = call.subject.map(HasSubject::subject).unwrap_or_default();
        let record = self.describe(call, subject.table, failure, now);
        if logged {
            // The rights on the table of the record decide who sees the key.
            subject.key = subject.key.filter(|_| record.table.as_deref() == Some(subject.table));
            self.slow.add(SlowEntry::new(record.clone(), subject.into()), now);
        }

        if let Some((tracer, CallTrace { trace, state })) = span {
            tracer.export(trace, state, record, self.member.clock());
        }
    }

    fn describe(
        &self,
        call: &mut CallMeasurement<'_>,
        table: &str,
        failure: Option<&'static str>,
        now: Instant,
    ) -> SlowCall {
        let watch = &mut call.watch;
        let directory = self.member.directory();
        let took_us = watch.took_us();

        // A write waits for the disk and for the followers at the same time. The disk is charged while it is slow.
        let delayed = self.writer.slow_within(Duration::from_micros(watch.waited_us(Wait::Replication)), now);
        let delayed_us = watch.shift(Wait::Replication, Wait::Disk, delayed);
        let causes = [(delayed_us, ProblemCode::DiskSlow), (watch.waited_us(Wait::Leader), ProblemCode::NoLeader)];

        let waits = Wait::ALL.into_iter().filter(|wait| watch.waited_us(*wait) > 0);
        let mut waits: Vec<_> = waits.map(|wait| (wait.as_str().to_owned(), watch.waited_us(wait))).collect();
        waits.sort_by_key(|(_, us)| Reverse(*us));

        // A transaction is routed to several tables, and a call for orders or queues to none.
        let named = directory.table_by_name(table).map(|entry| entry.descriptor.id);
        let table = named.or(watch.place().map(|(table, _)| table));

        SlowCall {
            time_ms: self.member.clock().wall_ms(),
            node: self.member.id(),
            method: call.method.to_owned(),
            table: table.and_then(|table| Some(directory.table(table)?.descriptor.name.clone())),
            shard: watch.place().filter(|(routed, _)| Some(*routed) == table).map(|(_, shard)| shard),
            forwarded: call.forwarded,
            took_us,
            waits,
            failure: failure.map(str::to_owned),
            problem: causes.iter().find(|(us, _)| *us > took_us / 2).map(|(_, code)| code.as_str().to_owned()),
            trace: call.trace.as_ref().map(|traced| traced.trace.own.trace_id()),
        }
    }
}

/// Whether the cluster has caused a failure, and not the caller. A call that its caller gave up on took too long.
fn is_fault(failure: &str) -> bool {
    Reason::parse(failure).is_none_or(|reason| {
        reason == Reason::Overloaded
            || matches!(reason.kind(), Kind::Unavailable | Kind::Undetermined | Kind::Corrupt | Kind::Internal)
    })
}

struct CallMeasurement<'a> {
    watch: Stopwatch,
    subject: Option<&'a dyn HasSubject>,
    method: &'static str,
    usage: Usage,
    forwarded: bool,
    /// Boxed, because few calls have a trace and the future of every call has space for this field.
    trace: Option<Box<CallTrace>>,
}

#[derive(Clone)]
struct CallTrace {
    trace: Trace,
    /// The caller's `tracestate`.
    state: String,
}

impl CallTrace {
    fn new(trace: Trace) -> CallTrace {
        CallTrace { trace, state: String::new() }
    }
}

/// The future of a call, which records its measurement when it completes or is dropped.
pub struct Measured<'a, F> {
    /// `None` once the measurement is recorded.
    monitor: Option<&'a Monitor>,
    call: CallMeasurement<'a>,
    work: F,
}

impl<'a, F> Measured<'a, F> {
    /// Measures `work`. Without a monitor, only runs it.
    pub fn new(monitor: Option<&'a Monitor>, arrival: Arrival, work: F) -> Measured<'a, F> {
        let Arrival { at, method, usage, forwarded, parent } = arrival;
        let trace = match monitor.and_then(|monitor| monitor.tracer.get()) {
            Some(tracer) => tracer.begin(parent, !forwarded && usage != Usage::Poll),
            None => parent.map(Trace::passed_on),
        };
        let trace = trace.map(CallTrace::new).map(Box::new);
        let call = CallMeasurement { watch: Stopwatch::since(at), subject: None, method, usage, forwarded, trace };
        Measured { monitor, call, work }
    }

    /// Names the table, the key and the sender of the call, for the slow log.
    pub fn about(mut self, subject: &'a dyn HasSubject) -> Measured<'a, F> {
        self.call.subject = Some(subject);
        self
    }

    /// Records a wait that the call has shared with others, from `since` until now.
    pub fn after(mut self, wait: Wait, since: Instant) -> Measured<'a, F> {
        self.call.watch.begin(wait, since);
        self
    }

    /// Adds the `tracestate` that came with the caller's trace context. The span of the call keeps it.
    pub fn with_trace_state(mut self, state: Option<String>) -> Measured<'a, F> {
        if let (Some(traced), Some(state)) = (&mut self.call.trace, state) {
            traced.state = state;
        }
        self
    }
}

impl<T, F: Future<Output = Result<T>> + Unpin> Future for Measured<'_, F> {
    type Output = Result<T>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Result<T>> {
        let this = self.get_mut();
        let work = Pin::new(&mut this.work);
        let Some(monitor) = this.monitor else { return work.poll(context) };

        let trace = this.call.trace.as_ref().map(|traced| traced.trace.own);
        let polled = this.call.watch.lap(monitor.member.clock(), trace, || work.poll(context));
        if let Poll::Ready(result) = &polled {
            this.monitor = None;
            monitor.finish(&mut this.call, result.as_ref().err().map(|error| error.reason.as_str()));
        }
        polled
    }
}

impl<F> Drop for Measured<'_, F> {
    fn drop(&mut self) {
        // The slowest calls end this way: their callers give up.
        if let Some(monitor) = self.monitor {
            self.call.watch.lap(monitor.member.clock(), None, || ());
            monitor.finish(&mut self.call, Some(CANCELLED));
        }
    }
}
