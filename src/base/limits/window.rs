//! Limits how many calls of one stream a node works on at the same time.
//!
//! If a node works on too many calls, each of them waits long for its turn on the processor, and many callers give up
//! before they get an answer. So the node measures this wait. While it is long, the window of a stream is the number of
//! calls that the node answers within [`ANSWER_MAX`]. Calls beyond the window wait at the client, where they cost the node
//! nothing and can expire or be refused.

use std::time::{Duration, Instant};

/// Shortest time between two changes of the window.
const INTERVAL: Duration = Duration::from_millis(100);
/// Number of measurements that a change needs, so that a short stall of the machine changes nothing.
const SAMPLES: u32 = 3;
/// If every call that could continue waits longer than this for its turn, the node is busy.
const TURN_MAX: Duration = Duration::from_millis(10);
/// How long a busy node may take to answer a call. With fewer calls in progress, log entries would be smaller and
/// throughput lower. With more, calls would wait until their callers give up.
const ANSWER_MAX: Duration = Duration::from_millis(200);
/// The smallest and the largest window.
const LEAST: f64 = 4.0;
const GREATEST: f64 = 1_024.0;
/// Growth of a window while the client uses it and the node is not busy.
const GROWTH: f64 = 1.5;
/// Part that remains of a large window in each interval while the client does not use it. If many clients had large
/// windows, a sudden overload would fill all of them.
const UNUSED: f64 = 0.9;
/// Smallest and largest change of the window of a busy node.
const CHANGE: (f64, f64) = (0.4, 1.3);
/// Weight of the newest interval in the average number of answers.
const NEWEST: f64 = 0.4;
/// Added to the window of a busy node, so that clients get equal windows in the long run.
const FAIRNESS: f64 = 1.0;

/// The window of one stream.
#[derive(Debug)]
pub struct Window {
    size: f64,
    /// The shortest wait since the last change, and the number of measurements.
    shortest: Duration,
    samples: u32,
    /// Number of answers since the last change, and the average number per second.
    answered: u32,
    rate: f64,
    /// The largest number of calls in progress since the last change.
    most: usize,
    since: Instant,
}

impl Window {
    /// The window of a new stream.
    pub const FIRST: usize = 128;

    /// Whether a node is busy if every call waits at least this long for its turn.
    pub fn is_busy(shortest: Duration) -> bool {
        shortest > TURN_MAX
    }

    /// The window of a new stream.
    pub fn new(now: impl Into<Instant>) -> Window {
        Window {
            size: Window::FIRST as f64,
            shortest: Duration::MAX,
            samples: 0,
            answered: 0,
            rate: 0.0,
            most: 0,
            since: now.into(),
        }
    }

    /// How many calls the client may have in progress.
    pub fn size(&self) -> usize {
        self.size as usize
    }

    /// Whether the client may soon need a larger window, while it has `calls` in progress.
    pub fn is_tight(&self, calls: usize) -> bool {
        self.size < GREATEST && self.is_used(calls)
    }

    fn is_used(&self, calls: usize) -> bool {
        calls as f64 * 2.0 >= self.size
    }

    /// Forgets the measurements since the last change, because the stream was idle.
    pub fn begin(&mut self, now: impl Into<Instant>) {
        self.shortest = Duration::MAX;
        self.samples = 0;
        self.answered = 0;
        self.most = 0;
        self.since = now.into();
    }

    /// Notes how many calls are in progress.
    pub fn note_calls(&mut self, calls: usize) {
        self.most = self.most.max(calls);
    }

    /// Counts an answer for the rate from which a busy node derives the window.
    pub fn note_answer(&mut self) {
        self.answered += 1;
    }

    /// Notes how long a call that could continue has waited for its turn. When the window is adapted, returns the shortest
    /// wait since the last time.
    pub fn note_wait(&mut self, wait: Duration, now: impl Into<Instant>) -> Option<Duration> {
        let now = now.into();
        self.shortest = self.shortest.min(wait);
        self.samples += 1;
        let passed = now.saturating_duration_since(self.since);
        if self.samples < SAMPLES || passed < INTERVAL {
            return None;
        }

        let rate = f64::from(self.answered) / passed.as_secs_f64();
        self.rate = if self.rate == 0.0 { rate } else { self.rate + NEWEST * (rate - self.rate) };

        let shortest = self.shortest;
        let size = if Window::is_busy(shortest) {
            // By Little's law, the node answers this many calls in progress in time.
            let in_time = self.rate * ANSWER_MAX.as_secs_f64();
            self.size * (in_time / self.size).clamp(CHANGE.0, CHANGE.1) + FAIRNESS
        } else if self.is_used(self.most) {
            self.size * GROWTH
        } else {
            self.size.min((self.size * UNUSED).max(Window::FIRST as f64))
        };
        self.size = size.clamp(LEAST, GREATEST);

        self.begin(now);
        Some(shortest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A client with many callers, and a node that answers a limited number of calls per second.
    struct Load {
        window: Window,
        now: Instant,
    }

    impl Load {
        #[allow(clippy::disallowed_methods)]
        fn new() -> Load {
            let now = Instant::now();
            Load { window: Window::new(now), now }
        }

        /// Runs for some seconds. The client keeps `callers` calls in progress, if the window allows it.
        fn run(&mut self, seconds: u32, callers: usize, answers_per_s: f64) {
            let step = INTERVAL / SAMPLES + Duration::from_millis(1);
            for _ in 0..seconds * 30 {
                self.now += step;
                let calls = callers.min(self.window.size());
                self.window.note_calls(calls);
                (0..(answers_per_s * step.as_secs_f64()) as u32).for_each(|_| self.window.note_answer());
                // A call needs several turns until it is answered.
                self.window.note_wait(Duration::from_secs_f64(calls as f64 / answers_per_s / 8.0), self.now);
            }
        }
    }

    #[test]
    fn a_busy_node_gets_as_many_calls_as_it_can_answer_in_time() {
        let mut load = Load::new();
        load.run(3, 10_000, 20_000.0);
        assert_eq!(load.window.size(), GREATEST as usize);
        load.run(3, 10_000, 1_000.0);
        assert!((160..=240).contains(&load.window.size()), "{:?}", load.window);
        load.run(3, 10_000, 40.0);
        assert!(load.window.size() <= 12, "{:?}", load.window);
        load.run(3, 10_000, 20_000.0);
        assert_eq!(load.window.size(), GREATEST as usize);
    }

    #[test]
    fn a_window_is_large_only_while_the_client_uses_it() {
        let mut load = Load::new();
        load.run(3, 600, 20_000.0);
        assert!(load.window.size() >= 600, "{:?}", load.window);
        load.run(3, 10, 20_000.0);
        assert!(load.window.size() == Window::FIRST && !load.window.is_tight(10) && load.window.is_tight(100));
    }

    #[test]
    #[allow(clippy::disallowed_methods)]
    fn a_short_stall_does_not_shrink_a_window() {
        let mut now = Instant::now();
        let mut window = Window::new(now);
        now += Duration::from_secs(5);
        assert_eq!(window.note_wait(Duration::from_secs(5), now), None, "one measurement is not enough");
        for _ in 0..2 {
            now += Duration::from_millis(20);
            window.note_wait(Duration::from_millis(1), now);
        }
        assert_eq!(window.size(), Window::FIRST);
    }
}
