//! Bounds the memory of answers, while they are read and while they wait for their readers.
//!
//! Promise: a read reserves memory before it holds much. Each large frame of a response then counts until its connection
//! has sent it. While the budget is exhausted, the node refuses large reads, pauses streams, and closes the connections
//! that do not read. It refuses a call with an effect only before the effect.
//!
//! - `reads`: the memory of the reads in progress, and the queue for it.
//! - `budget`: the bytes that wait, and their limits.
//! - `kinds`: the kinds of methods, each of which has its own limit.
//! - `counted`: puts both in front of a service. A stream also pauses itself, because only it can repeat a page.
//! - `messages`: encodes a stream without keeping its large buffers.
//! - `recipient`: the large frames of one connection, and whether it sends them.
//!
//! Out of scope: answers of a few KiB, which the number of streams limits, and the traffic of Raft.

mod budget;
mod counted;
mod kinds;
mod messages;
mod reads;
mod recipient;

pub use budget::AnswerBudget;
pub use counted::counted;
pub use kinds::CallKind;
pub use messages::streamed;
pub use reads::{MeteredRead, ReadAccount, ReadOrigin, StreamShare};
pub use recipient::{Recipient, Watched, show_progress};
