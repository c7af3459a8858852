//! What all sources share. A *source* is one server or topic whose rows a link copies into a table.
//!
//! | file | job |
//! |---|---|
//! | `interface` | what the runner needs from a source |
//! | `event` | the events of a log, and their rows |
//! | `scope` | the tables that one source serves, and their definitions |
//! | `listed`, `described` | a table as a database lists it, and with its columns |
//! | `correction` | what prevents a link, with the statements that correct it |
//! | `cursor` | the part of a log that has been read, in one form for all kinds of logs |
//! | `shape` | builds the key and the document of a row from its columns |
//! | `layout` | tells changes of a schema that leave the documents valid from those that need a copy |
//! | `choice` | fixes the columns of a table without `include` |
//! | `secrets` | recognises the names of secrets |
//! | `exclusions` | keeps an excluded column out after a rename |
//! | `collations` | warns of keys that the database compares more loosely than Trivet |

mod choice;
mod collations;
mod correction;
mod cursor;
mod described;
mod event;
mod exclusions;
mod interface;
mod layout;
mod listed;
mod scope;
pub(crate) mod secrets;
mod shape;

pub use self::choice::ColumnChoice;
pub(crate) use self::collations::loose_keys_warning;
pub(crate) use self::correction::Correction;
pub use self::cursor::{COMMIT_STREAM, Cursor, Point, Span, has_transactions};
pub(crate) use self::described::{Cascade, DescribedTable, Listing, NAMES_MAX};
pub use self::event::*;
pub use self::exclusions::Exclusions;
pub use self::interface::*;
pub use self::layout::{DocumentLayout, FieldForm, KnownLayout, LayoutChange};
pub use self::listed::{LISTED_TABLES_MAX, ListedTable};
pub use self::scope::{KnownColumns, LinkPart, Scope};
pub use self::shape::{ALSO_FIELD, FROM_FIELD, Shape, write_base64, write_text};
