//! Measures what a call waits for, without a parameter in every function on its way.
//!
//! A [`Stopwatch`] polls the future of a call. Code below wraps each of its waits in [`waiting`], which leaves a mark
//! in a thread-local cell when it returns `Pending`. The stopwatch reads the mark after the poll, and charges the time
//! until the end of the next poll to it. This costs one reading of the clock per poll, and no allocation or lock.

use std::cell::Cell;
use std::future::poll_fn;
use std::pin::Pin;
use std::time::Duration;

use tokio::time::Instant;

use super::clock::Clock;
use crate::types::{ShardId, TableId, TraceParent};

/// What a call can wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Its first turn on the processor, or a rule that delays it.
    Queue,
    /// The response to a request that this node has sent on its behalf.
    Forward,
    /// A leader of its shard, or the shard's new range.
    Leader,
    /// The confirmation that a replica is fresh enough for a read.
    Quorum,
    /// A majority of the replicas, which must store a write.
    Replication,
    /// The disk of this node.
    Disk,
    /// A view that has to catch up with its sources.
    View,
    /// Anything else.
    Other,
}

impl Wait {
    /// All waits, in the order of the variants.
    pub const ALL: [Wait; 8] = [
        Wait::Queue,
        Wait::Forward,
        Wait::Leader,
        Wait::Quorum,
        Wait::Replication,
        Wait::Disk,
        Wait::View,
        Wait::Other,
    ];

    /// The name in the slow log and in traces.
    pub fn as_str(self) -> &'static str {
        match self {
            Wait::Queue => "queue",
            Wait::Forward => "forward",
            Wait::Leader => "leader",
            Wait::Quorum => "quorum",
            Wait::Replication => "replication",
            Wait::Disk => "disk",
            Wait::View => "view",
            Wait::Other => "other",
        }
    }
}

thread_local! {
    static WAIT: Cell<Wait> = const { Cell::new(Wait::Other) };
    static PLACE: Cell<Option<(TableId, ShardId)>> = const { Cell::new(None) };
    static TRACE: Cell<Option<TraceParent>> = const { Cell::new(None) };
}

/// Charges the time in which `future` is pending to `wait`. If waits are nested, the outermost one counts.
pub fn waiting<F: Future + Unpin>(wait: Wait, mut future: F) -> impl Future<Output = F::Output> + Unpin {
    poll_fn(move |context| {
        let polled = Pin::new(&mut future).poll(context);
        if polled.is_pending() {
            WAIT.set(wait);
        }
        polled
    })
}

/// The times of one call.
#[derive(Debug)]
pub struct Stopwatch {
    last: Instant,
    wait: Wait,
    /// Microseconds by [`Wait`]. They saturate after an hour, far beyond the deadline of any call.
    waited_us: [u32; Wait::ALL.len()],
    place: Option<(TableId, ShardId)>,
}

impl Stopwatch {
    /// Starts to measure a call that arrived at this time.
    pub fn since(arrived: Instant) -> Stopwatch {
        Stopwatch { last: arrived, wait: Wait::Queue, waited_us: Default::default(), place: None }
    }

    /// Records the shard to which the current call is routed.
    pub fn note_place(table: TableId, shard: ShardId) {
        PLACE.set(Some((table, shard)));
    }

    /// The trace context for requests that are sent on behalf of the current call.
    pub fn current_trace() -> Option<TraceParent> {
        TRACE.get()
    }

    /// Runs one poll of the call, within this trace. The call may poll other calls that have their own stopwatches.
    pub fn lap<T>(&mut self, clock: &Clock, trace: Option<TraceParent>, poll: impl FnOnce() -> T) -> T {
        WAIT.set(Wait::Other);
        let outer_place = PLACE.replace(self.place);
        let outer_trace = TRACE.replace(trace);

        let polled = poll();

        TRACE.set(outer_trace);
        self.begin(WAIT.get(), clock.now());
        self.place = PLACE.replace(outer_place);
        polled
    }

    /// Ends the current wait and begins another.
    pub fn begin(&mut self, wait: Wait, now: Instant) {
        let waited = &mut self.waited_us[self.wait as usize];
        *waited = waited.saturating_add(micros(now.saturating_duration_since(self.last)));
        self.last = now;
        self.wait = wait;
    }

    /// The last shard to which the call was routed.
    pub fn place(&self) -> Option<(TableId, ShardId)> {
        self.place
    }

    /// The duration of the call until the end of its last poll, in microseconds.
    pub fn took_us(&self) -> u64 {
        self.waited_us.iter().copied().map(u64::from).sum()
    }

    /// The microseconds that were charged to a wait.
    pub fn waited_us(&self, wait: Wait) -> u64 {
        self.waited_us[wait as usize].into()
    }

    /// Moves at most `time` from one wait to another. Returns the moved microseconds.
    pub fn shift(&mut self, from: Wait, to: Wait, time: Duration) -> u64 {
        let moved = micros(time).min(self.waited_us[from as usize]);
        self.waited_us[from as usize] -= moved;
        self.waited_us[to as usize] = self.waited_us[to as usize].saturating_add(moved);
        moved.into()
    }
}

fn micros(time: Duration) -> u32 {
    u32::try_from(time.as_micros()).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use super::*;
    use crate::runtime::sleep;

    async fn timed(trace: Option<TraceParent>, call: impl Future<Output = ()>) -> Stopwatch {
        let clock = Clock::system();
        let mut call = pin!(call);
        let mut watch = Stopwatch::since(clock.now());
        sleep(Duration::from_millis(1)).await;
        poll_fn(|context| watch.lap(&clock, trace, || call.as_mut().poll(context))).await;
        watch
    }

    #[tokio::test(start_paused = true)]
    async fn calls_on_one_thread_keep_their_own_waits_shards_and_traces() {
        let pause = |ms| Box::pin(sleep(Duration::from_millis(ms)));
        let trace = Some(TraceParent { trace: [1; 16], span: [2; 8], sampled: true });
        let one = timed(trace, async {
            Stopwatch::note_place(TableId(1), ShardId(2));
            waiting(Wait::Disk, pause(10)).await;
            pause(5).await;
            waiting(Wait::View, waiting(Wait::Quorum, pause(20))).await;
            assert_eq!(Stopwatch::current_trace(), trace);
        });
        let two = timed(None, async {
            waiting(Wait::Forward, pause(12)).await;
            assert_eq!(Stopwatch::current_trace(), None);
        });
        let (one, two) = tokio::join!(one, two);
        let ms = |watch: &Stopwatch| Wait::ALL.map(|wait| watch.waited_us(wait) / 1_000);
        assert_eq!((ms(&one), one.place()), ([1, 0, 0, 0, 0, 10, 20, 5], Some((TableId(1), ShardId(2)))));
        assert_eq!((ms(&two), two.place()), ([1, 12, 0, 0, 0, 0, 0, 0], None));
        assert_eq!(Stopwatch::current_trace(), None);
    }
}
