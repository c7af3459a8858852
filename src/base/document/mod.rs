//! Patches of JSON documents, and tests of their fields.
//!
//! Every replica runs this code when it applies a log entry. So its results, limits and error messages are part of the
//! log's format and must never change. For the same reason it has its own JSON scanner: an update of a library must not
//! change which documents are valid. Error messages are stored with the outcome of a request and quote no user data.
//!
//! A document is a JSON object in UTF-8. A patch copies all bytes that it does not change, so the other fields keep
//! their order, digits, escapes and white space. If an object has a name twice, the last one counts, as in views.
//!
//! A path is a list of steps with dots between them, such as `address.city`. In a list, a step is an index from 0. A
//! backslash makes the next dot or backslash a part of the name.
//!
//! One scan checks a document and finds the fields of all changes or tests. Only the removal of a name that an object
//! repeats scans the rest of that object again. Apart from the result, the memory depends on the paths alone.
//!
//! Filters of scans share the scanner, but no log entry contains them, so they can give SQL's results: `filter` runs
//! the tests (`predicate`), and `evidence` finds those that cannot work.

mod compare;
mod evidence;
mod filter;
mod json_types;
mod number;
mod patch;
mod path;
mod path_tree;
mod predicate;
mod scan;
mod shared_lists;
#[cfg(test)]
mod tests;
mod tree;
mod unordered_text;

pub use compare::{TestedField, check_test, holds, passes, tested_fields};
pub use evidence::Evidence;
pub use filter::{RowFilter, pass_all};
pub use json_types::JsonTypes;
pub use number::Number;
pub use patch::{check_change, check_changes, patched};
pub use predicate::{Predicate, check_filter_test};
pub use unordered_text::UnorderedText;

/// Maximum number of changes in one patch.
pub const CHANGES_MAX: usize = 128;
/// Maximum number of tests of a filter. Each runs for every examined row.
pub const FILTER_TESTS_MAX: usize = 16;
/// Maximum number of values of one test with `in`.
pub const FILTER_VALUES_MAX: usize = 100;
/// Maximum number of objects and lists that are nested in a document, including the document itself.
pub const DEPTH_MAX: usize = 128;
/// Maximum number of steps of a path.
pub const STEPS_MAX: usize = 16;
/// Longest path, in bytes.
pub const PATH_BYTES_MAX: usize = 1_024;
/// Maximum number of digits of the two numbers of an addition and of their sum, all with equally many decimal places.
pub const DIGITS_MAX: u32 = 38;
