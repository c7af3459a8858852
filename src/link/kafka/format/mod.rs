//! Turns the bytes of a record into a change of a row.
//!
//! | file | job |
//! |---|---|
//! | `decoder` | the rules that the formats share, and those of `json` |
//! | `debezium` | the rules of the format `debezium` |
//! | `history` | what the earlier events of Debezium have shown |
//! | `envelope` | recognises change events that the format `json` stores whole |
//! | `mapping` | keys and documents: `to.key`, `to.exclude` and `from.types` |
//! | `schema` | the encodings of fields |
//! | `values` | converts decimals, times and embedded JSON |
//! | `object` | splits an object without parsing its numbers |
//! | `warnings` | what an operator should know about records that are no dead letters |

mod debezium;
mod decoder;
mod envelope;
mod history;
mod mapping;
mod object;
mod schema;
mod values;
mod warnings;

pub use self::decoder::RecordDecoder;
pub use self::envelope::document_without_excluded;
pub use self::warnings::LastingWarning;
