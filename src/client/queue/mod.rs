//! Job queues and leases. Like an application, this module uses only the client.
//!
//! Promises:
//! - A job that was put stays until a worker acknowledges it or a caller cancels it. Delivery is at least once.
//! - A queue accepts a key once, until [`DONE_KEPT`] after its job has ended.
//! - Each delivery of a job has a greater token. The queue accepts only the token of the newest delivery.
//! - A job whose last attempt fails becomes a dead letter.
//! - A take leases no job while it leaves a job with a higher priority that was due when the take began.
//!
//! A queue is the hash table `queue.NAME`. Its jobs are divided into 16 *lanes*. The rows of a lane share a tag, so each
//! step of a job is one atomic batch, and the version of the job's row decides between concurrent steps (`rows`). Wall
//! clocks only decide when a job is due. A wrong clock makes a job early, late or repeated, but never loses it.
//!
//! | file | job |
//! |---|---|
//! | `handle`, `table` | the handle of a queue, and its table, which the first use creates |
//! | `job`, `rows` | the states of a job, and how they are stored |
//! | `steps`, `put_many` | put, acknowledge, fail, renew, cancel, revive, reschedule |
//! | `transact`, `rehearsal` | put jobs as a part of a transaction |
//! | `take` | chooses the lanes from which a worker takes jobs |
//! | `visit`, `head` | find and lease the due jobs of a lane, without reading the deleted rows of past jobs |
//! | `priority` | finds the due jobs with the highest priority in all lanes |
//! | `receive` | delivers jobs as they become due, as far as the worker has granted credit |
//! | `waiting` | wake workers by the table's change stream |
//! | `work` | the loop of a worker |
//! | `hold` | takes jobs out of their schedules, and puts them back |
//! | `inspect` | counts and dead letters |
//! | `lease` | named locks with fencing tokens |
//! | `expiry` | the time by which work under a lease must have stopped |
//!
//! Out of scope: strict order within a priority, and delivery of one job to several consumers (follow the changes of a
//! table).
//!
//! ```no_run
//! # mod trivet { pub use {trivet_base::types, trivet_client::{self as client, queue}}; }
//! # async fn example(client: trivet::client::Client) -> trivet::types::Result<()> {
//! # async fn send(_: trivet::queue::Job) -> std::io::Result<()> { Ok(()) }
//! use std::time::Duration;
//! use trivet::queue::{NewJob, Work};
//!
//! let mails = client.queue("mails")?;
//! mails.put(NewJob::new("o-17", "remind user 42").after(Duration::from_secs(600))).await?;
//! mails.work(&Work::default(), |job| send(job)).await?;
//! # Ok(())
//! # }
//! ```

mod convert;
mod expiry;
mod handle;
mod head;
mod hold;
mod inspect;
mod job;
mod lease;
mod priority;
mod put_many;
mod receive;
mod rehearsal;
mod rows;
mod steps;
mod table;
mod take;
mod transact;
mod visit;
mod waiting;
mod work;

pub use expiry::Expiry;
pub use handle::{Queue, queue_of_table, table_of_queue};
pub use head::head_keys;
#[doc(hidden)]
pub use hold::{held_bounds, indexed_job, putting_held};
pub use hold::{held_key, is_held_key, schedule_bounds};
pub use inspect::{Counts, DEAD_PAGE_MAX, DeadLetters};
pub use job::{
    ATTEMPTS_DEFAULT, BODY_BYTES_MAX, DELAY_MAX, DONE_KEPT, Due, Job, KEY_BYTES_MAX, LEASE_DEFAULT, LEASE_MAX,
    LEASE_MIN, NewJob, PRIORITY_MAX, Receipt, Reschedule, State,
};
pub use lease::{Acquired, LEASES_TABLE, Lease, Leases, portable_lease};
pub use priority::is_announcement;
pub use receive::{Credit, Receiver};
#[doc(hidden)]
pub use rows::{job_in_row, job_key};
pub use take::{TAKE_MAX, Take};
pub use transact::next_attempt_id;
pub use work::{CONCURRENCY_MAX, Handled, Work};
