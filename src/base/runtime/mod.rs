//! Time, randomness and tasks.
//!
//! All sources of nondeterminism enter here, so that a simulation can control them: the monotonic clock and the wall
//! clock ([`Clock`]), random numbers ([`random_u64`]), tasks and timers ([`spawn`], [`sleep`]). Other modules must not
//! call the system's own functions for these; Clippy checks this (`.clippy.toml`). Monotonic time measures ages and
//! deadlines. Wall time is only a proposal for the timestamps of versions: the state machine of a shard makes sure that
//! its timestamps grow. A clock also knows the newest version that its owner has seen (`seen`).
//!
//! In a [`simulation`], time, randomness and the order of tasks come from one seed. [`planted`] lists the faults that a
//! test build can have on purpose.
//!
//! [`Guarded`] is a stream that holds a permit while it is open, and that can be closed from outside. Both servers,
//! gRPC and HTTP, use it. [`Lifecycle`] notifies the tasks of a node when the node stops.
//! [`Stopwatch`] measures what a call waits for. [`Pool`] limits the threads of one kind of blocking work.
//! [`Live`] is a value that an operator can change while tasks use it. [`Attempts`] waits for a condition or retries a
//! call until a deadline, and [`Backoff`] computes growing pauses. [`files`] replaces a file in one step.
//! [`error_log`] writes to the standard error without waiting for its reader.

mod attempts;
mod backoff;
mod clock;
pub mod error_log;
pub mod files;
mod guarded;
mod lifecycle;
mod live;
pub mod planted;
mod pool;
mod secrets;
mod seen;
pub mod simulation;
mod stopwatch;
mod suspension;
mod tasks;
mod thread_safe;
mod timekeeper;

pub use attempts::{Attempts, Pauses};
pub use backoff::{Backoff, jitter};
pub use clock::{Clock, ManualClock};
pub use guarded::{Guard, Guarded};
pub use lifecycle::Lifecycle;
pub use live::Live;
pub use pool::Pool;
pub use secrets::{cryptography, secret_bytes};
pub use seen::SEEN_AHEAD_MAX_MS;
pub use stopwatch::{Stopwatch, Wait, waiting};
pub use tasks::{
    Task, block_in_place, random_u64, sleep, sleep_until, spawn, spawn_blocking, timeout, timeout_at, yield_if_busy,
    yield_now,
};
pub use timekeeper::{Timekeeper, lead_of};
pub use tokio::time::Instant;
