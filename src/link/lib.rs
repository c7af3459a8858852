//! Links: copies the rows of a table to another system, and then follows their changes.
//!
//! ```text
//!  table --reader--> records --sink--> webhook, files, S3
//!                       |
//!                    position, status, dead letters --> the table trivet.links
//! ```
//!
//! The crate uses only the client, and runs in a process of its own, the *runner*. So no row and no answer of another
//! system can end a node. Each link runs under a lease, whose token fences the writes of former runners. The catalog
//! knows a connection only by its name; [`Connections`] has its address, and the tables that may use it.
//!
//! Invariants
//! - The saved position never passes a record that is neither delivered nor a saved dead letter.
//! - One runner sends the versions of a key in order. After a restart, it may repeat those after the saved position.

pub mod bucket;
mod connections;
mod letters;
mod position;
mod reader;
mod record;
mod runner;
mod sink;

pub use connections::Connections;
pub use letters::{DeadLetter, dead_letters};
pub use runner::Runner;
pub use sink::check;
