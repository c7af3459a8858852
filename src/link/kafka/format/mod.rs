//! Turns the bytes of a record into a change of a row.
//!
//! | file | job |
//! |---|---|
//! | `decoder` | the rules of the formats `json` and `debezium` |
//! | `mapping` | keys and documents: `to.key`, `to.exclude` and `from.types` |
//! | `schema` | the encodings of fields |
//! | `values` | converts decimals, times and embedded JSON |
//! | `object` | splits an object without parsing its numbers |

mod decoder;
mod mapping;
mod object;
mod schema;
mod values;

pub use self::decoder::Decoder;
