//! Limits on retries, disk use and clock errors, as pure values.
//!
//! A limiter contains only numbers and the time of its last use. The caller passes the current time. So limiters start
//! no tasks, never wait and read no clock, and tests can pass any time. To share a limiter between tasks, put it behind
//! a lock; [`Admission`] can be shared as it is.
//!
//! - [`Admission`] decides which calls are refused while a queue is too long.
//! - [`Window`] limits how many calls of a stream are in progress at a node.
//! - [`Sliding`] counts calls in each period, and [`part`] divides a limit between nodes.
//! - [`Breaker`] decides when a switch turns itself off and on again.
//! - [`RetryBudget`] keeps a client's retries from making an outage worse.
//! - [`Reserve`] decides what the free disk space still allows.
//! - [`ClockJudge`] decides which members' wall clocks are wrong.
//!
//! Out of scope: limits on the size of single requests ([`Limits`](crate::types::Limits)), and what to do after a
//! refusal. The caller decides whether to wait, fail or send the request elsewhere.

mod admission;
mod breaker;
mod clocks;
mod quota;
mod reserve;
mod retry_budget;
mod window;

pub use admission::Admission;
pub use breaker::{Breaker, Health};
pub use clocks::{CLOCK_NOTED_MS, CLOCKS_AGREE_MS, ClockJudge, Clocks, Judgement, NEW_TIME_AFTER, apart, clocks_agree};
pub use quota::{Sliding, part};
pub use reserve::{FreeSpace, Reserve};
pub use retry_budget::RetryBudget;
pub use window::Window;
