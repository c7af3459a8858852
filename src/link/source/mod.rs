//! What all sources share. A *source* is one server or topic whose rows a link copies into a table.
//!
//! | file | job |
//! |---|---|
//! | `interface` | what the runner needs from a source |
//! | `cursor` | the part of a log that has been read, in one form for all kinds of logs |
//! | `shape` | builds the key and the document of a row from its columns |

mod cursor;
mod interface;
mod shape;

pub use self::cursor::{Cursor, Point, Span};
pub use self::interface::*;
pub use self::shape::{ALSO_FIELD, FROM_FIELD, Shape, write_base64, write_text};
