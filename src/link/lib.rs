//! Links: copies rows between a table and another system, and then follows their changes.
//!
//! ```text
//!  MySQL, PostgreSQL, Kafka --source--> events --feed--> table
//!  table --reader--> records --sink--> webhook, files, S3, MySQL, PostgreSQL, Kafka
//!  another cluster --mirror--> all tables
//!  progress, dead letters --> the table trivet.links
//! ```
//!
//! The crate uses only the client, and runs in a process of its own, the *runner*. So no row and no answer of another
//! system can end a node. Each link runs under a lease, whose token fences the writes of former runners. The catalog
//! knows a connection only by its name; [`Connections`] has its address, and the tables that may use it.
//!
//! Invariants
//! - The saved position never passes a record that is neither delivered nor a saved dead letter.
//! - One runner sends the versions of a key in order. After a restart, it may repeat those after the saved position.
//! - Each change of a source takes effect once, because the shards store rows and position together.

pub mod bucket;
mod connections;
mod context;
mod feed;
pub mod file_store;
#[cfg(feature = "kafka")]
mod kafka;
mod letters;
mod listing;
pub mod mirror;
mod mysql;
mod position;
mod postgres;
mod preparation;
mod progress;
mod reader;
mod record;
mod runner;
mod sink;
pub mod source;
mod sql;
mod systems;

pub use connections::Connections;
pub use context::{Context, Failure, LastError, Notes};
pub use letters::{DeadLetter, dead_letters};
pub use listing::{DerivedFile, Selection, derive_file};
pub use preparation::{Preparation, prepare};
pub use progress::create_table as create_links_table;
pub use runner::Runner;
pub use systems::check;
